//! Accounts: each credential of the other program must be imported completely, and under the
//! correct key.

use crate::common::{one, problems};
use dynflare_import::{
    ImportFile, ImportFindingKind, ImportOptions, ImportedConfig, SecretPlacement, import,
};

/// Imports a file whose program is detected automatically.
fn read(text: &str, zones: &[&str]) -> ImportedConfig {
    let file = ImportFile { path: "file".into(), bytes: text.as_bytes().to_vec() };
    let hints = ImportOptions {
        zones: zones.iter().map(|zone| (*zone).to_owned()).collect(),
        ..ImportOptions::default()
    };
    let imported = import(&[file], &hints);
    imported.map_err(|(_, error)| error.message).expect("the file is valid")
}

/// The configuration including its secrets, without the header.
fn configuration(imported: &ImportedConfig) -> String {
    let text = imported.configuration(&SecretPlacement::Inline);
    text.split_once("version = 1\n\n").expect("a header").1.to_owned()
}

/// The findings of a kind.
fn found(imported: &ImportedConfig, kind: ImportFindingKind) -> Vec<&str> {
    let of_kind = imported.findings.iter().filter(|finding| finding.kind == kind);
    of_kind.map(|finding| finding.reason.as_str()).collect()
}

#[test]
fn ddclient_password_with_an_email_login_is_a_global_api_key() {
    let imported = read(
        "protocol=cloudflare, zone=example.net, login=me@example.org, password=0123456789abcdef \
         \\\n\
         domain.example.net\n",
        &[],
    );
    assert_eq!(
        configuration(&imported),
        "records = [\n    \"cloudflare:example.net:A:domain\", # line 2\n]\n\n\
         [providers.cloudflare] # line 1\nemail = \"me@example.org\"\nkey = \"0123456789abcdef\"\n"
    );
    let imported =
        read("protocol=cloudflare, zone=example.net, login=token, password=t a.example.net", &[]);
    assert!(
        configuration(&imported).ends_with("\n[providers.cloudflare] # line 1\ntoken = \"t\"\n")
    );
}

#[test]
fn ddns_go_has_a_token_or_a_classic_key_for_godaddy() {
    for (id, secret, expected) in [
        ("", "gd_pat_new", "token = \"gd_pat_new\"\n"),
        ("retired", "gd_pat_new", "token = \"gd_pat_new\"\n"),
        ("key", "classic", "api_key = \"key\"\napi_secret = \"classic\"\n"),
    ] {
        let file = format!(
            "dnsconf:\n- ipv4: {{enable: true, gettype: url, domains: ['home:example.org']}}\n  \
             dns: {{name: godaddy, id: '{id}', secret: {secret}}}\n"
        );
        let imported = one(&file);

        let text = configuration(&imported);
        assert!(text.contains(&format!("[providers.godaddy] # line 3\n{expected}")), "{text}");
        assert_eq!(problems(&imported), [""; 0], "{file}");
    }
}

#[test]
fn ddclient_passwords_extend_to_the_next_space() {
    for (line, password) in [
        ("login=me, password=Ab3,dEf9 a.example.com,b.example.com", "Ab3,dEf9"),
        ("login=me, password=Ab3,#dEf9, a.example.com, b.example.com # home", "Ab3,#dEf9"),
        ("login=me, password='Ab3, dEf9',a.example.com,b.example.com,#c.example.com", "Ab3, dEf9"),
        ("a.example.com,b.example.com me Ab3,dEf9", "Ab3,dEf9"),
        ("login=me, password=Ab3, a.example.com,b.example.com", "Ab3"),
    ] {
        let imported = read(&format!("protocol=noip, {line}\n"), &[]);
        let text = configuration(&imported);
        assert_eq!(imported.records, 2, "{line}: {text}");
        assert!(
            text.contains("noip:auto:A:a.example.com")
                && text.contains("noip:auto:A:b.example.com")
        );
        assert!(text.contains("username = \"me\""), "{line}: {text}");
        assert_eq!(imported.secrets[0].expose(), Some(password), "{line}");
    }
    let imported = read("protocol=duckdns, password=ab,cd myhost", &[]);
    assert!(
        configuration(&imported)
            .contains("[\n    \"duckdns:auto:A:myhost.duckdns.org\", # line 1\n]")
    );
    assert_eq!(imported.secrets[0].expose(), Some("ab,cd"));
}

#[test]
fn imports_tokens_and_options_of_current_crontab_lines() {
    let imported = read(
        "0 * * * * CLOUDFLARE_API_TOKEN=abc dynflare -r cloudflare:example.com:A:x\n\
         */5 * * * * CLOUDFLARE_API_TOKEN_FILE=/etc/token dynflare -r \
         'cloudflare:example.org:A:y?zone_id=01&ttl=60'\n",
        &[],
    );
    let expected = "schedule = \"0 * * * *\" # line 1: crontab\n\
                    records = [\n    \"cloudflare:example.com:A:x\", # line 1\n    \
                    \"cloudflare-2:example.org:A:y?zone_id=01&ttl=60\", # line 2\n\
                    ]\n\
                    \n\
                    [providers.cloudflare] # line 1\n\
                    token = \"abc\"\n\
                    \n\
                    [providers.cloudflare-2] # line 2\n\
                    type = \"cloudflare\"\n\
                    token = \"file:/etc/token\"\n";
    let text = configuration(&imported);
    assert!(text.starts_with(expected), "{text}");
    let lost = found(&imported, ImportFindingKind::Lost);
    assert!(lost.len() == 1 && lost[0].ends_with("already set (line 1: crontab)"), "{lost:?}");
}

#[test]
fn variables_apply_to_the_crontab_commands_below_them() {
    let crontab = "MAILTO=me\n\
                   COLOUR=blue\n\
                   CF_API_TOKEN = \"abc\"\n\
                   @hourly dynflare -r cloudflare:example.com:A:x\n";
    let imported = read(crontab, &[]);
    assert!(configuration(&imported).contains("\ntoken = \"abc\"\n"), "{imported:?}");
    assert_eq!(found(&imported, ImportFindingKind::Unknown).len(), 1);
    for (value, token) in
        [("abc", "abc"), ("${TOKEN}", "env:TOKEN"), ("credential:token", "credential:token")]
    {
        let file = format!("RECORDS=cloudflare:example.com:A:x\nCLOUDFLARE_API_TOKEN={value}\n");
        let text = configuration(&read(&file, &[]));
        assert!(text.ends_with(&format!("\ntoken = \"{token}\"\n")), "{text}");
    }
}

#[test]
fn keeps_variables_for_credentials_and_reports_the_others() {
    let text = r#"{"cloudflare": [{"authentication": {"api_token": "${CF_DDNS_API_TOKEN}"},
        "zone_id": "${CF_DDNS_ZONE_ID}", "subdomains": ["", "www", "${CF_DDNS_NAME}"]}],
        "a": true, "aaaa": true, "ip4_provider": "cloudflare.trace", "ip6_provider": "none"}"#;
    let imported = read(text, &["CF_DDNS_ZONE_ID=example.org"]);
    let written = configuration(&imported);
    let expected = "records = [\n    \"cloudflare:example.org:A:@\", # line 2\n    \
                    \"cloudflare:example.org:A:www\", # line 2\n]\n\n\
                    [providers.cloudflare] # line 2\ntoken = \"env:CF_DDNS_API_TOKEN\"\n";
    assert!(written.starts_with(expected), "{written}");
    let missing = found(&imported, ImportFindingKind::Missing);
    assert_eq!(missing.len(), 1, "{missing:?}");
    assert!(missing.iter().any(|why| why.contains("`CF_DDNS_ZONE_ID`")), "{missing:?}");
    let lost = found(&imported, ImportFindingKind::Lost);
    assert!(lost.len() == 1 && lost[0].contains("`CF_DDNS_NAME`"), "{lost:?}");
    let nameless = read(text, &[]);
    assert_eq!(nameless.records, 0);
    let lost = found(&nameless, ImportFindingKind::Lost);
    assert!(lost.iter().any(|why| why.contains("`--zone ID=example.org`")), "{lost:?}");
}

#[test]
fn a_null_name_is_not_the_domain() {
    let text = r#"{"cloudflare": [{"authentication": {"api_token": "t"}, "zone_id": "01",
        "subdomains": [{"name": null}, {"name": "www"}]}], "aaaa": false}"#;
    let imported = read(text, &["example.org"]);

    assert_eq!(imported.records, 1);
    assert!(configuration(&imported).contains("\"cloudflare:example.org:A:www?"));
    let lost = found(&imported, ImportFindingKind::Lost);
    assert!(lost.len() == 1 && lost[0].contains("it has no `name`"), "{lost:?}");
}

#[test]
fn a_credential_that_only_names_a_variable_is_read_from_it() {
    for text in [
        r#"{"cloudflare": [{"authentication": {"api_token": "${CF_API_TOKEN}"},
            "zone_id": "${CF_ZONE}", "subdomains": ["www"]}]}"#,
        r#"{"settings": [{"provider": "duckdns", "domain": "a.duckdns.org",
            "token": "${CF_API_TOKEN}"}]}"#,
        r#"{"dns": "cloudflare", "token": "${CF_API_TOKEN}", "ipv4": ["www.example.org"]}"#,
        "provider: Cloudflare\nlogin_token: ${CF_API_TOKEN}\n\
         domains: [{domain_name: example.org, sub_domains: [www]}]\n",
        "use=web\nprotocol=cloudflare, zone=example.org, password=${CF_API_TOKEN} www.example.org",
    ] {
        let written = configuration(&read(text, &["example.org"]));
        assert!(written.contains("\ntoken = \"env:CF_API_TOKEN\"\n"), "{written}");
        assert!(!written.contains("zone_id=CF") && !written.contains("zone_id=%24"), "{written}");
    }
}

#[test]
fn duckdns_names_of_godns_are_in_the_zone_duckdns_org() {
    let imported = read(
        r#"{"provider": "DuckDNS", "login_token": "t",
            "domains": [{"domain_name": "www.duckdns.org", "sub_domains": ["myname"]}]}"#,
        &[],
    );
    let text = configuration(&imported);
    assert!(text.contains("\"duckdns:duckdns.org:A:myname\""), "{text}");
}

#[test]
fn recognizes_the_provider_names_of_the_other_program() {
    for (line, table) in [
        ("dynadot, zone=example.org, password=p", "dynadot] # line 1\npassword = \"p\"\n"),
        ("ddnss, password=p", "ddnss] # line 1\nkey = \"p\"\n"),
        (
            "dynu, login=u, password=p",
            "dynu-dyndns] # line 1\npassword = \"p\"\nusername = \"u\"\n",
        ),
        (
            "simply.com, login=u, password=p",
            "simply-dyndns] # line 1\naccount = \"u\"\nkey = \"p\"\n",
        ),
    ] {
        let text = configuration(&read(&format!("protocol={line} home.example.org\n"), &[]));
        assert!(text.ends_with(&format!("[providers.{table}")), "{line}: {text}");
    }
    for (name, table) in [
        ("domene.shop", "domeneshop-dyndns] # line 1\nsecret = \"p\"\ntoken = \"u\"\n"),
        ("moniker.com", "keysystems] # line 1\npassword = \"p\"\n"),
        ("dyn", "dyn] # line 1\nclient_key = \"p\"\nusername = \"u\"\n"),
        ("dnsmadeeasy.com", "dnsmadeeasy-dynamic] # line 1\npassword = \"p\"\n# Fill in: "),
    ] {
        for bracket in [" {", "{", " # mine\n{"] {
            let section = format!(
                "provider {name}{bracket}\n username = u\n password = p\n hostname = \
                 home.example.org\n}}\n"
            );
            let text = configuration(&read(&section, &[]));
            assert!(text.contains(&format!("[providers.{table}")), "{section}: {text}");
        }
    }
}

#[test]
fn ordinary_files_for_namecheap_have_no_problems() {
    let inadyn = "allow-ipv6 = true\n\
                  provider namecheap.com {\n username = example.org\n password = made-up\n \
                  hostname = home\n checkip-server = dynamicdns.park-your-domain.com\n\
                  }\n";
    let ddclient = "server=dynamicdns.park-your-domain.com\n\
                    protocol=namecheap\n\
                    login=example.org, password=made-up\n\
                    home\n";
    for text in [inadyn, ddclient] {
        let imported = read(text, &[]);
        assert!(
            configuration(&imported).contains("\"namecheap-dynamic:example.org:A:home\""),
            "{text}"
        );
        assert_eq!(found(&imported, ImportFindingKind::Lost), [""; 0], "{text}");
    }
}

#[test]
fn hetzner_of_ddclient_is_the_cloud_api_unless_it_names_the_old_server() {
    let text = "protocol=hetzner, zone=example.org, password=secret home.example.org\n";
    let imported = one(text);
    assert!(configuration(&imported).contains("\"hetzner-cloud:example.org:A:home\""));
    assert!(imported.findings.iter().any(|finding| finding.reason.contains("no longer work")));

    let old = one(&format!("server=dns.hetzner.com/api/v1, {text}"));
    assert!(problems(&old).iter().any(|problem| problem.contains("shut down; remove `server`")));
    assert!(!configuration(&old).contains("\"hetzner-cloud:"));
}

#[test]
fn a_replaced_update_path_comes_with_the_limits_of_the_usual_request() {
    let imported = one("custom a {\n username = a\n password = p\n hostname = a.example.org\n \
         ddns-server = carol.selfhost.de\n ddns-path = \"/update?hostname=%h\"\n}\n");
    let mut reasons = imported.findings.iter().map(|finding| &finding.reason);
    let reason = reasons.find(|reason| reason.contains("instead of your path")).expect("a remark");
    assert!(reason.contains("it updates all hostnames of the DynDNS account"), "{reason}");
}
