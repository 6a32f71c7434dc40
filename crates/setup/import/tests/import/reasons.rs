//! Files that are unusual but clear must be read. If something cannot be imported, the report names
//! the cause and its line.

use crate::common::{one, problems, records, try_files};
use dynflare_import::{ImportFile, ImportOptions, LIMIT, Tool, import};
use std::time::Duration;

#[test]
fn accepts_comments_in_json() {
    let imported = one(
        "// home\n{\n  # all of it\n  \"dns\": \"cloudflare\", \"token\": \"t\", // a token\n  \
                        \"ipv4\": [\"home.example.com\"], \"index4\": \"public\",\n}\n",
    );
    assert_eq!(records(&imported), ["cloudflare:auto:A:home.example.com 5"]);
}

#[test]
fn recognizes_the_older_format_of_ddns_go() {
    let imported =
        one("ipv4:\n  enable: true\n  gettype: url\n  url: https://api.ipify.org\n  domains: \
             [home.example.com]\n\
             dns:\n  name: cloudflare\n  secret: t\n");
    assert_eq!(records(&imported), ["cloudflare:auto:A:home.example.com 5"]);
    assert_eq!(imported.tool_names(0), " (ddns-go)");
}

#[test]
fn a_note_about_every_record_is_reported_once_with_its_lines() {
    let record = |name: usize| {
        format!(
            "{{\"provider\": \"cloudflare\", \"domain\": \"host{name}.example.org\", \"token\": \
             \"t\", \"ip_version\": \"ipv4\", \"colour\": 1}}"
        )
    };
    for (count, lines) in
        [(1, "2 `settings[0].colour`"), (2, "2 and 3 `colour`"), (3, "2, 3 and 4 `colour`")]
    {
        let records: Vec<String> = (0..count).map(record).collect();
        let imported = one(&format!("{{\"settings\": [\n{}\n]}}", records.join(",\n")));
        assert_eq!(imported.findings.len(), count, "programs get every finding");
        let expected =
            format!("Unknown settings:\n  file:{lines}: not a known setting of ddns-updater\n");
        assert_eq!(imported.report(), expected);
    }
    let records: Vec<String> = (0..40).map(record).collect();
    let imported = one(&format!("{{\"settings\": [\n{}\n]}}", records.join(",\n")));
    assert!(imported.report().contains(":2, 3, 4 and 37 more `colour`: "), "{}", imported.report());
    assert_eq!(imported.report().lines().count(), 2);
}

#[test]
fn an_import_without_records_always_has_a_reason() {
    let zone = "0123456789abcdef0123456789abcdef=example.com";
    let subdomains = r#"{"cloudflare": [{"authentication": {"api_token": "t"},
        "zone_id": "0123456789abcdef0123456789abcdef", "subdomains": []}], "a": true, "aaaa": true}"#;
    let disabled = subdomains.replace("[]", "[\"www\"]").replace(": true", ": false");
    for (text, reason) in [
        (subdomains, "2 cloudflare[0].subdomains: it is empty"),
        (disabled.as_str(), "2 cloudflare[0].subdomains: IPv4 and IPv6 are both disabled"),
        ("{\"settings\": []}", "1 settings: it is empty"),
        ("{\"dns\": \"cloudflare\",\n\"token\": \"t\"}", "1 dns: `ipv4` and `ipv6` are empty"),
        (
            "{\"provider\": \"Cloudflare\", \"login_token\": \"t\", \"domains\": []}",
            "1 file: it contains no hostnames",
        ),
        (
            "[[domains]]\ntype = \"noip\"\nusername = \"a\"\npassword = \"p\"\n",
            "2 domains[0].type: it has no domain",
        ),
        ("dnsconf: []\n", "1 file: it contains no hostnames"),
    ] {
        let imported = try_files(&[("file", text.as_bytes())], &[zone]).expect("the file is valid");
        assert_eq!(imported.records, 0, "{text}");
        assert!(problems(&imported)[0].starts_with(reason), "{text}: {:?}", problems(&imported));
    }
}

#[test]
fn names_settings_of_ddclient_that_no_host_uses() {
    let imported = one(
        "use=web, protocol=noip, login=me, password=p me.ddns.net\ndaemon=300\nuse=if, if=wwan0\n",
    );
    let reason = "no host uses it: it only applies to hosts below it, and only with some protocols \
                  and address sources";
    assert_eq!(problems(&imported), [format!("3 use: {reason}"), format!("3 if: {reason}")]);
}

#[test]
fn names_settings_that_are_set_twice() {
    let reason = "it is set more than once, and only the last value is used";
    let json = "{\"cloudflare\": [{\"authentication\": {\"api_token\": \"t\"}, \"zone_id\": \
                \"0123456789abcdef0123456789abcdef\",\n\
                \"subdomains\": [\"www\"], \"zone_id\": \"fedcba9876543210fedcba9876543210\", \
                \"subdomains\": [\"shop\"]}], \"a\": true, \"aaaa\": false}";
    let zone = "fedcba9876543210fedcba9876543210=example.net";
    let imported =
        try_files(&[("config.json", json.as_bytes())], &[zone]).expect("the file is valid");
    assert!(
        records(&imported)[0].starts_with("cloudflare:example.net:A:shop?"),
        "{:?}",
        records(&imported)
    );
    let expected = [
        format!("1 cloudflare[0].zone_id: {reason}"),
        format!("2 cloudflare[0].subdomains: {reason}"),
    ];
    assert_eq!(problems(&imported), expected);
    let yaml = "dnsconf:\n  - dns: {name: duckdns}\n    dns: {name: cloudflare, secret: t}\n    \
                ipv4:\n      enable: true\n      domains: [a.example.org]\n";
    let env = "CF_API_TOKEN=t\nDOMAINS=b.example.org\nDOMAINS=a.example.org\nIP6_PROVIDER=none\n";
    let inadyn = "provider noip.com {\n username = me\n password = p\n hostname = b.example.org\n \
                  hostname = a.example.org\n}\n";
    for (text, setting) in [(yaml, "2 dnsconf[0].dns"), (env, "2 DOMAINS"), (inadyn, "4 hostname")]
    {
        let imported = one(text);
        assert!(records(&imported)[0].contains(":A:a.example.org"), "{:?}", records(&imported));
        assert_eq!(
            (imported.records, problems(&imported)),
            (1, vec![format!("{setting}: {reason}")])
        );
    }
}

#[test]
fn inadyn_only_uses_the_last_section_with_the_same_name() {
    let section = |host: &str| {
        format!("provider noip.com {{\n username = me\n password = p\n hostname = {host}\n}}\n")
    };
    let imported = one(&format!("{}{}", section("a.example.org"), section("b.example.org")));
    assert_eq!(records(&imported), ["noip:auto:A:b.example.org 9"]);
    assert!(
        problems(&imported)[0]
            .starts_with("1 provider: inadyn only uses the last section with this name")
    );
}

#[test]
fn names_the_line_of_a_missing_value() {
    let text = "period =\nprovider noip.com {\n hostname = a.example.org\n}\n";
    let (_, error) = try_files(&[("file", text.as_bytes())], &[]).expect_err("a value is missing");
    assert_eq!((error.line(), error.message.as_str()), (Some(1), "`period` has no value"));
}

#[test]
fn characters_that_are_not_utf8_are_only_accepted_in_comments() {
    for (comment, value) in [
        (
            "# B\u{fc}ro\nprotocol=noip, login=me, password=p home.example.org # B\u{fc}ro\n",
            "\nlogin=\u{fc}\n",
        ),
        (
            "/* B\u{fc}ro */\nprovider noip.com { # B\u{fc}ro\n username = me\n password = p\n \
             hostname = a.example.org\n}\n",
            "\nperiod = \u{fc}\n",
        ),
        ("# B\u{fc}ro\nCF_API_TOKEN=t\nDOMAINS=a.example.org # B\u{fc}ro\n", "\nTTL=\u{fc}\n"),
        (
            "# B\u{fc}ro\n0 * * * * dynflare -r cloudflare:example.org:A:a\n",
            "\nCF_API_TOKEN=\u{fc}\n",
        ),
        (
            "[[domains]] # B\u{fc}ro\n\
             type = \"noip\"\n\
             username = \"a\"\n\
             hostname = \"a.example.org\"\n",
            "\npassword = \"\u{fc}\"\n",
        ),
        ("# B\u{fc}ro\ndnsconf:\n  - dns: {name: noip} # B\u{fc}ro\n", "\nlang: \u{fc}\n"),
        (
            "// B\u{fc}ro\n{\"settings\": [{\"provider\": \"duckdns\", \"domain\": \
             \"a.duckdns.org\", \"token\": \"t\"}]}\n",
            "",
        ),
    ] {
        let latin1 = |text: &str| {
            text.chars().map(|c| u8::try_from(u32::from(c)).expect("Latin-1")).collect::<Vec<u8>>()
        };
        assert!(try_files(&[("file", &latin1(comment))], &[]).is_ok(), "{comment}");
        if value.is_empty() {
            continue;
        }
        let text = format!("{comment}{value}");
        let (_, error) =
            try_files(&[("file", &latin1(&text))], &[]).expect_err("a value cannot be read");
        let line = comment.matches('\n').count() + 2;
        assert_eq!(
            (error.line(), error.hint.as_deref()),
            (Some(line), Some("save the file as UTF-8")),
            "{text}"
        );
    }
}

/// The processor time of this thread, which other tests cannot prolong.
fn processor_time() -> Duration {
    let status = std::fs::read_to_string("/proc/thread-self/stat").expect("Linux has this file");
    let after_name = status.rsplit_once(") ").expect("the name is in parentheses").1;

    // `utime`, in hundredths of a second (proc_pid_stat(5)).
    let ticks: u64 = after_name.split(' ').nth(11).expect("a field").parse().expect("a number");
    Duration::from_millis(10 * ticks)
}

#[test]
#[ignore = "slow"]
fn the_time_grows_only_linearly_with_the_size_of_the_file() {
    let lines = |line: &dyn Fn(usize) -> String| (0..25_000).map(line).collect::<String>();
    let hosts = lines(&|index| format!("h{index}.example.org\n"));
    let accounts = lines(&|index| format!("login=a{index}, password=p h{index}.example.org\n"));
    let sections = lines(&|index| {
        format!("provider noip.com:{index} {{\nusername=a\nhostname=h{index}.example.org\n}}\n")
    });
    let domains = lines(&|index| format!("      - h{index}.example.org\n"));
    let variables = lines(&|index| format!("A{index}=b\n"));
    for text in [
        format!("use=web\nprotocol=noip, login=a, password=p\n{hosts}"),
        format!("use=web\nprotocol=noip\n{accounts}"),
        sections,
        format!(
            "dnsconf:\n  - dns: {{name: cloudflare, secret: t}}\n    ipv4:\n      enable: \
             true\n      domains:\n{domains}"
        ),
        format!("CF_API_TOKEN=t\nDOMAINS=a.example.org\n{variables}"),
        format!("CF_API_TOKEN=t\nDOMAINS=\"a.example.org\n{domains}\"\n"),
    ] {
        let start = processor_time();
        assert!(one(&text).records > 0);
        let used = processor_time().saturating_sub(start);

        // With quadratic time, each of these takes about a minute.
        assert!(
            used > Duration::ZERO && used < Duration::from_secs(30),
            "{used:?} for {}",
            &text[..80]
        );
    }
}

#[test]
fn a_file_above_the_limit_is_refused_by_all_readers() {
    for &from in Tool::ALL {
        let file = ImportFile { path: "file".into(), bytes: vec![b'\n'; LIMIT + 1] };
        let options = ImportOptions { from: Some(from), ..ImportOptions::default() };
        let (_, error) = import(&[file], &options).expect_err("the file is too large");
        assert_eq!(error.message, "it is larger than 4 MiB");
    }
}
