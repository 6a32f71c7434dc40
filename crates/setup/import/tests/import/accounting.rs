//! No setting is lost silently: unknown settings and values are reported, and harmless ones do not
//! count as affecting records.

use crate::common::{configuration, one, problems, records, try_files};
use dynflare_import::{ImportError, ImportFinding, ImportedConfig};
use std::fs;
use std::path::Path;

/// The name and text of each sample.
fn samples() -> Vec<(String, String)> {
    let folder =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../tests/integration/import/samples");
    let paths = fs::read_dir(folder)
        .expect("a folder of the checkout")
        .map(|entry| entry.expect("an entry").path());
    let is_sample =
        |path: &Path| path.extension().is_none_or(|end| end != "toml" && end != "report");
    let read = |path: &Path| {
        let name = path.file_name().expect("a file").to_string_lossy().into_owned();
        (name, fs::read_to_string(path).expect("a sample"))
    };
    paths.filter(|path| is_sample(path)).map(|path| read(&path)).collect()
}

fn import(text: &str) -> Result<ImportedConfig, ImportError> {
    let zones = [
        "0123456789abcdef0123456789abcdef=example.org",
        "fedcba9876543210fedcba9876543210=example.net",
    ];
    try_files(&[("file", text.as_bytes())], &zones).map_err(|(_, error)| error)
}

/// The texts with an unknown setting at each position of a sample, each with the line of that
/// setting.
fn with_unknown_setting(name: &str, text: &str) -> Vec<(usize, String)> {
    let mut variants = Vec::new();
    let mut insert = |at: usize, setting: &str| {
        variants.push((
            text[..at].matches('\n').count() + 1,
            format!("{}{setting}{}", &text[..at], &text[at..]),
        ));
    };
    let starts = || std::iter::once(0).chain(text.match_indices('\n').map(|(at, _)| at + 1));
    let extension = name.rsplit('.').next().unwrap_or_default();
    let line = match (extension, name) {
        ("json", _) => None,
        ("yml" | "yaml", _) => {
            for at in starts() {
                let indent =
                    " ".repeat(text[at..].len() - text[at..].trim_start_matches(' ').len());
                let is_item = text[at..].trim_start_matches(' ').starts_with("- ");
                insert(
                    at,
                    &format!("{indent}{}\n", if is_item { "- ZEBRA=1" } else { "zebra: 1" }),
                );
            }
            None
        }
        ("sh" | "crontab", _) => Some("zebra --striped\n"),
        (_, "openwrt") => Some("option zebra 1\n"),
        _ => Some("zebra=1\n"),
    };
    if let Some(line) = line {
        starts().for_each(|at| insert(at, line));
    }
    for (marks, setting) in [
        (["{\"", "{ \"", "{\n"].as_slice(), "\"zebra\": 1, "),
        (&["curl ", "wget ", "dynflare "], "--zebra=1 "),
        (&["Environment="], "ZEBRA=1 "),
    ] {
        // A body of a webhook or a section of inadyn is not a table of JSON.
        let applies = !setting.starts_with('"') || matches!(extension, "json" | "yml" | "crontab");
        for (at, mark) in marks.iter().filter(|_| applies).flat_map(|mark| text.match_indices(mark))
        {
            insert(at + if mark.starts_with('{') { 1 } else { mark.len() }, setting);
        }
    }
    for mark in ["?domains=", "?hostname=", "?proxied=", "?comment="] {
        text.match_indices(mark).for_each(|(at, _)| insert(at + 1, "zebra=1&"));
    }
    variants
}

/// The lines in which no setting can affect a record.
const COVERED: &[(&str, std::ops::RangeInclusive<usize>)] = &[
    // Other commands and services.
    ("cloudflare.sh", 12..=12),
    ("curl.crontab", 9..=9),
    ("favonia.yml", 31..=31),
    // Items of `ports` and `security_opt`.
    ("ddns-updater.yml", 7..=7),
    ("timothymiller.yml", 6..=6),
    // Tables that are disabled, or reported as a whole.
    ("ddns-go.yaml", 58..=59),
    ("dness.conf", 5..=7),
    ("godns.json", 23..=31),
    ("newfuture.json", 33..=33),
    ("openwrt", 27..=32),
    ("timothymiller.json", 35..=35),
];

#[test]
fn an_unknown_setting_is_reported_at_every_position_of_every_sample() {
    let (mut reported, mut silent) = (0, Vec::new());
    for (name, text) in samples() {
        let original = import(&text).expect("the sample is valid");
        for (line, variant) in with_unknown_setting(&name, &text) {
            let Ok(imported) = import(&variant) else { continue };
            let is_new = |finding: &ImportFinding| {
                original
                    .findings
                    .iter()
                    .all(|known| known.key() != finding.key() || known.reason != finding.reason)
            };
            let is_reported = imported.findings.len() > original.findings.len()
                || imported.findings.iter().any(is_new);
            // Headers, service accounts and Dynflare's own options are copied.
            if is_reported || configuration(&imported).contains("zebra") {
                reported += 1;
            } else if !COVERED
                .iter()
                .any(|(sample, lines)| *sample == name && lines.contains(&line))
            {
                silent.push(format!("{name}:{line}"));
            }
        }
    }
    assert_eq!(silent, [""; 0]);
    assert!(reported > 500, "most variants are valid: {reported}");
}

/// The settings that prevent using a file as it is.
fn obstacles(imported: &ImportedConfig) -> Vec<&str> {
    imported
        .findings
        .iter()
        .filter(|finding| finding.affects_records)
        .map(ImportFinding::key)
        .collect()
}

#[test]
fn a_value_that_is_not_understood_is_reported() {
    let openwrt = |option: &str| {
        format!(
            "config service\n\
             option enabled 1\n\
             option service_name duckdns.org\n\
             option domain a\n\
             option password t\n\
             option {option}\n"
        )
    };
    let ddns_go = |keys: &str| {
        format!(
            "dnsconf:\n- dns: {{name: cloudflare, secret: t}}\n  ipv4: {{domains: [a.example.org], \
             {keys}}}\n"
        )
    };
    let inadyn = |setting: &str| {
        format!(
            "{setting}\n\
             provider noip.com {{\n\
             username = a\n\
             password = p\n\
             hostname = a.example.org\n\
             }}\n"
        )
    };
    let host = "login=a, password=p a.example.org";
    for (text, key, count) in [
        (openwrt("use_ipv6 perhaps"), "use_ipv6", 0),
        (openwrt("ip_source modem"), "ip_source", 0),
        (openwrt("ip_source script"), "ip_script", 0),
        (openwrt("param_opt line=telecom"), "param_opt", 1),
        (format!("use=web, protocol=noip, server=dns.example.net, {host}"), "server", 1),
        ("CF_API_TOKEN=t\nDOMAINS=\"a.example.org\", \"b.example.org\"".to_owned(), "variable", 1),
        (
            "services:\n  a: {image: oznu/cloudflare-ddns, environment: {API_KEY: t, ZONE: \
             example.org, SUBDOMAIN: 01}}".to_owned(),
            "SUBDOMAIN",
            1,
        ),
        (openwrt("force_interval often"), "force_interval", 1),
        (ddns_go("enable: perhaps"), "enable", 0),
        (ddns_go("enable: true, gettype: modem"), "gettype", 0),
        (ddns_go("enable: true, gettype: netInterface"), "gettype", 0),
        (inadyn("allow-ipv6 = perhaps"), "allow-ipv6", 1),
        (inadyn("forced-update = often"), "forced-update", 1),
        (format!("use=wbe, protocol=noip, {host}"), "use", 0),
        (format!("use=web, protocol=dyndns2, wildcard=perhaps, {host}"), "wildcard", 1),
        (format!("use=web, protocol=noip, {host} b.example.org"), "host", 1),
        (format!("use=web, protocol=noip, {host} a p q"), "host", 1),
        ("API_KEY=t\nZONE=example.org\nRRTYPE=CNAME".to_owned(), "RRTYPE", 0),
        ("API_KEY=t\nZONE=example.org\nDELETE_ON_STOP=perhaps".to_owned(), "DELETE_ON_STOP", 1),
        ("API_KEY=t\nZONE=example.org\nproxied=true".to_owned(), "proxied", 1),
        ("API_KEY=t\nZONE=example.org\nSUBDOMAIN home".to_owned(), "variable", 1),
        (r#"{"settings": [{"provider": "duckdns", "domain": "a.duckdns.org", "token": "t", "ip_version": "6"}]}"#.to_owned(), "ip_version", 0),
        ("[[domains]]\n\
          type = \"noip\"\n\
          hostname = \"a.example.org\"\n\
          username = \"a\"\n\
          password = \"p\"\n\
          ip_types = [\"4\", \"v6\"]".to_owned(), "ip_types", 1),
        (
            "curl --interface wg0 'https://www.duckdns.org/update?domains=a&token=t'".to_owned(),
            "--interface", 0
        ),
        ("IP=$(tailscale ip -4)\ncurl \
            \"https://www.duckdns.org/update?domains=a&token=t&ip=$IP\"".to_owned(), "curl", 1),
        (
            "curl 'https://dynv6.com/api/update?zone=a.dynv6.net&token=t\
             &ipv6prefix=auto'".to_owned(), "?ipv6prefix", 1
        ),
        (
            "curl 'https://www.duckdns.org/update?domains=a&token=t'\n0 * * * * \
             /opt/ddns.sh".to_owned(), "command", 1
        ),
    ] {
        let imported = one(&text);
        assert!(obstacles(&imported).contains(&key), "{text}\n{}", imported.report());
        assert_eq!(imported.records, count, "{text}");
    }
}

#[test]
fn harmless_settings_do_not_affect_records() {
    let compose = |image: &str, variables: &str| {
        format!(
            "name: home\nservices:\n  web: {{image: nginx}}\n  ddns:\n    image: {image}\n    \
             restart: always\n    cap_drop: [all]\n    environment: {{TZ: \"${{TZ}}\", PUID: \
             $PUID, {variables}}}\n"
        )
    };
    let config = r#"CONFIG: '{"settings": [{"provider": "duckdns", "domain": "a.duckdns.org", "token": "t"}]}'"#;
    for text in [
        compose(
            "qmcgaw/ddns-updater",
            &format!("LISTENING_PORT: 8000, ROOTURL: /, DELAY: 5m, {config}"),
        ),
        compose(
            "favonia/cloudflare-ddns",
            "CF_API_TOKEN: t, DOMAINS: a.example.org, SHOUTRRR: $URL, UPDATE_CRON: $CRON",
        ),
        "docker run -dit --rm --name ddns --restart=always -e API_KEY=t -e ZONE=example.org \
         oznu/cloudflare-ddns >/dev/null"
            .to_owned(),
        "use=web, web-ssl-validate=no, curl=yes\n\
         protocol=noip, login=a, password=p, zone=example.org a.example.org"
            .to_owned(),
        "IP=`curl -s ifconfig.me`\ncurl -fsSL -m 5 \
         \"https://www.duckdns.org/update?domains=a&token=t&ip=$IP&verbose=true\"; echo done"
            .to_owned(),
        "config service\n\
         option enabled 1\n\
         option service_name cloudflare.com-v4\n\
         option domain a@example.org\n\
         option username Bearer\n\
         option password t\n\
         option param_opt 'zone_id=01 dns_record_id=02'"
            .to_owned(),
    ] {
        let imported = one(&text);
        assert_eq!((imported.records, obstacles(&imported)), (1, Vec::new()), "{text}");
    }
}

#[test]
fn ddns_updater_only_asks_for_the_families_that_the_provider_has() {
    let setting = |more: &str| {
        one(&format!(
            r#"{{"settings": [{{"provider": "namecheap", "domain": "example.com", "owner": "@", "password": "p"{more}}}]}}"#
        ))
    };
    assert_eq!(records(&setting("")), ["namecheap-dynamic:example.com:A:@ 1"]);
    assert_eq!(problems(&setting("")), [""; 0]);
    assert_eq!(obstacles(&setting(r#", "ip_version": "ipv6""#)), ["domain"]);
}

#[test]
fn inadyn_replaces_variables_except_in_single_quotes() {
    let password = |text: &str| {
        one(&format!(
            "provider no-ip.com {{\n\
             username = me\n\
             password = {text}\n\
             hostname = a.example.org\n\
             }}\n"
        ))
    };
    for (text, expected) in
        [("${PW}", "env:PW"), ("\"${PW}\"", "env:PW"), ("'a${PW}'", "a${PW}"), ("\"$PW\"", "$PW")]
    {
        let written = configuration(&password(text));
        assert!(written.contains(&format!("password = \"{expected}\"\n")), "{text}: {written}");
    }
    for text in ["\"a${PW}\"", "${PW:-b}"] {
        assert!(problems(&password(text))[0].contains("the variable `PW` filled in"), "{text}");
    }
}

#[test]
fn imports_the_first_of_several_proxies_unless_a_direct_connection_is_permitted() {
    let proxy = |value: &str| {
        let text = format!(
            r#"{{"dns": "cloudflare", "token": "t", "ipv4": ["a.example.com"], "index4": "public", "proxy": {value}}}"#
        );
        configuration(&one(&text))
            .lines()
            .find_map(|line| Some(line.strip_prefix("proxy = ")?.split(' ').next()?.to_owned()))
    };
    for value in [r#""127.0.0.1:1080;127.0.0.1:1081""#, r#"["127.0.0.1:1080", "127.0.0.1:1081"]"#] {
        assert_eq!(proxy(value).as_deref(), Some("\"http://127.0.0.1:1080\""), "{value}");
    }
    for value in [r#""DIRECT;127.0.0.1:1080""#, r#""127.0.0.1:1080;DIRECT""#] {
        assert_eq!(proxy(value), None, "{value}");
    }
}

#[test]
fn keeps_the_port_of_a_server_and_all_options_of_a_record() {
    for text in [
        "use=web, server=dns.example.net:8443, login=a, password=p a.example.org",
        "curl -u a:p 'https://dns.example.net:8443/nic/update?hostname=a.example.org'",
    ] {
        assert!(
            configuration(&one(text)).contains("\nserver = \"dns.example.net:8443\"\n"),
            "{text}"
        );
    }
    let imported = one(
        "0 * * * * CF_API_TOKEN=t dynflare 'a.example.org?tags=a:1,b:2&uplink=lte&paused=true'",
    );
    assert_eq!(records(&imported), ["a.example.org?tags=a:1,b:2&uplink=lte&paused=true 1"]);
}

#[test]
fn files_of_other_kinds_are_recognized_with_advice() {
    for (text, kind) in [
        (
            "apiVersion: apps/v1\n\
             kind: Deployment\n\
             spec:\n  containers:\n    - name: a\n      image: favonia/cloudflare-ddns\n",
            "Kubernetes",
        ),
        ("image:\n  repository: favonia/cloudflare-ddns\nenv:\n  DOMAINS: a.example.org\n", "Helm"),
        ("{ ... }:\n{\n  services.cloudflare-ddns = {\n    enable = true;\n  };\n}\n", "Nix"),
        (
            "- name: ddns\n  community.docker.docker_container:\n    image: oznu/cloudflare-ddns\n",
            "Ansible",
        ),
        ("FROM favonia/cloudflare-ddns\nENV DOMAINS=a.example.org\n", "Dockerfiles"),
    ] {
        let error = import(text).expect_err(text);
        assert!(
            error.message.starts_with("Dynflare cannot read") && error.message.contains(kind),
            "{error:?}"
        );
        assert!(
            !error.is_unknown_client
                && error.hint.is_some_and(|hint| hint.contains("`dynflare init`")),
            "{text}"
        );
    }
}

#[test]
fn names_of_files_and_settings_stay_in_comments() {
    let text = r#"{"settings": [{"provider": "duckdns", "domain": "a.duckdns.org", "token": "t", "a\nquorum = 1\u007f": 1}]}"#;
    let files = [
        ("a\npanel = 1\n.json", text.as_bytes()),
        ("b\u{1b}.env", b"PERIOD=1m\nUPDATE_COOLDOWN_PERIOD=1m"),
    ];
    let imported = try_files(&files, &[]).expect("the files are valid");
    let table: toml::Table = configuration(&imported).parse().expect("valid TOML");
    assert_eq!(table.keys().collect::<Vec<_>>(), ["interval", "providers", "records", "version"]);
    assert!(!imported.report().contains(['\u{1b}', '\u{7f}']), "{}", imported.report());
}

#[test]
fn limits_count_the_bytes_of_every_copy() {
    let long = "x".repeat(1_000_000);
    let service = "services:\n  ddns:\n    image: favonia/cloudflare-ddns\n";
    let lines = |line: &dyn Fn(usize) -> String| (0..5_000).map(line).collect::<String>();
    for text in [
        format!("x-text: &text {long}\nx-list: [{}]\n{service}", vec!["*text"; 5_000].join(", ")),
        format!(
            "{service}    labels: {long}\n{}",
            lines(&|index| format!("  s{index}: {{extends: ddns}}\n"))
        ),
        format!(
            "protocol=noip, password={long}\n{}",
            lines(&|index| format!("login=a{index} h{index}.example.org\n"))
        ),
    ] {
        let error =
            import(&text).map(|imported| imported.records).expect_err("the file is refused");
        assert!(error.message.ends_with("expand to more than 16 MiB"), "{error:?}");
    }
}
