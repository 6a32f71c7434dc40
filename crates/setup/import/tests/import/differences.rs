//! An import keeps the behaviour of the other client, or says what will change.

use crate::common::{configuration, files, one, problems, records};

const FAVONIA: &str = "CLOUDFLARE_API_TOKEN=t\nDOMAINS=vpn.example.com\n";
const OZNU: &str = "API_KEY=t\nZONE=example.com\n";
const INADYN: &str =
    "provider cloudflare.com {\nusername = example.com\npassword = t\nhostname = vpn.example.com\n";
const AT_PORKBUN: &str = "use=web\nprotocol=porkbun, apikey=a, secretapikey=b, \
                          root-domain=example.com vpn.example.com\n";

fn ddns_go(source: &str, parameters: &str) -> String {
    format!(
        "dnsconf:\n- ipv6: {{enable: true, {source}, domains: ['vpn.example.com{parameters}']}}\n  \
         dns: {{name: cloudflare, secret: t}}\n"
    )
}

/// The remarks about existing records, and whether each is also shown if the file is used directly.
fn remarks(text: &str) -> Vec<(String, bool)> {
    let imported = one(text);
    assert!(
        imported.findings.iter().all(|finding| !finding.affects_records),
        "{}",
        imported.report()
    );

    let findings =
        imported.findings.into_iter().filter(|finding| finding.reason.contains("existing"));
    findings.map(|finding| (finding.reason, finding.notice_level.is_some())).collect()
}

#[test]
fn an_option_that_treats_existing_records_differently_gets_a_remark() {
    let updater = r#"{"settings": [{"provider": "cloudflare", "domain": "example.com", "token": "t", "proxied": true}]}"#;
    for (text, expected, is_always_shown) in [
        (format!("{FAVONIA}PROXIED=true"), "turns on Cloudflare's proxy", true),
        (format!("{FAVONIA}PROXIED=is(vpn.example.com)"), "turns on Cloudflare's proxy", true),
        (format!("{FAVONIA}TTL=300"), "no longer only for new records", true),
        (format!("{FAVONIA}RECORD_COMMENT=home"), "keeps its comment", true),
        (format!("{FAVONIA}PROXIED=false"), "that is proxied stays proxied", false),
        (format!("{FAVONIA}DELETE_ON_STOP=true"), "existing ones are kept", false),
        (format!("{OZNU}PROXIED=true"), "turns on Cloudflare's proxy", true),
        (format!("{OZNU}PROXIED=false"), "that is proxied stays proxied", false),
        (format!("{INADYN}proxied = true\n}}"), "turns on Cloudflare's proxy", true),
        (format!("{INADYN}ttl = 300\n}}"), "only gets this value if", false),
        (ddns_go("gettype: url", "?proxied=true"), "turns on Cloudflare's proxy", true),
        (ddns_go("gettype: url", "?comment=wan1"), "no longer selects the record", true),
        (format!("max-interval=14d\n{AT_PORKBUN}"), "writes each existing record again", false),
        (format!("ttl=600\n{AT_PORKBUN}"), "warns if it differs", false),
        (updater.to_owned(), "turns on Cloudflare's proxy", true),
    ] {
        let found = remarks(&text);

        assert_eq!(found.len(), 1, "{text}: {found:?}");
        assert!(found[0].0.contains(expected), "{text}: {found:?}");
        assert_eq!(found[0].1, is_always_shown, "{text}");
    }
}

#[test]
fn an_option_with_the_same_effect_gets_no_remark() {
    for more in ["", "DELETE_ON_STOP=false"] {
        assert_eq!(remarks(&format!("{FAVONIA}{more}")), [], "{more}");
    }
}

#[test]
fn a_client_that_probably_had_no_ipv6_gets_the_setting_for_ipv4_only() {
    let compose = |more: &str| {
        format!(
            "services:\n  ddns:\n    image: favonia/cloudflare-ddns\n    environment:\n      \
             CF_API_TOKEN: t\n      DOMAINS: home.example.com\n{more}"
        )
    };
    let run = |options: &str| {
        format!(
            "docker run {options} -e CF_API_TOKEN=t -e DOMAINS=a.example.com \
             favonia/cloudflare-ddns"
        )
    };
    let networks = "networks:\n  default: {}\n  six: {enable_ipv6: true}\n";

    for (text, has_remark) in [
        (compose(""), true),
        (compose("    network_mode: bridge\n"), true),
        (compose(networks), true),
        (compose("    network_mode: host\n"), false),
        (compose("      IP6_PROVIDER: none\n"), false),
        (compose("networks:\n  default: {enable_ipv6: true}\n"), false),
        (compose(&format!("    networks: [six]\n{networks}")), false),
        (compose(&format!("    networks: {{six: {{}}}}\n{networks}")), false),
        (run(""), true),
        (run("--network host"), false),
        (FAVONIA.to_owned(), true),
    ] {
        let report = one(&text).report();
        assert_eq!(report.contains("set `IP6_PROVIDER=none`"), has_remark, "{text}: {report}");
    }
}

#[test]
fn the_network_of_a_container_also_applies_to_its_file_with_settings() {
    let settings = r#"{"dns": "cloudflare", "token": "t", "ipv4": ["a.example.com"], "ipv6": ["a.example.com"]}"#;
    for (network, has_remark) in [("bridge", true), ("host", false)] {
        let compose =
            format!("services:\n  ddns:\n    image: newfuture/ddns\n    network_mode: {network}\n");
        let report = files(&[("config.json", settings), ("compose.yml", &compose)]).report();
        assert_eq!(report.contains("probably had no IPv6"), has_remark, "{report}");
    }
}

#[test]
fn an_interface_of_favonia_gets_the_option_for_all_addresses() {
    let report = one(&format!("{FAVONIA}IP6_PROVIDER=local.iface:eth0")).report();
    assert!(report.contains("`interface:eth0?all`"), "{report}");
}

#[test]
fn a_pattern_of_ddns_go_is_only_imported_if_it_means_any_public_address() {
    let with_pattern = |pattern: &str| {
        one(&ddns_go(
            &format!("gettype: netInterface, netinterface: eth0, ipv6reg: '{pattern}'"),
            "",
        ))
    };

    for pattern in ["@1", "^[23]", "^2.*", "^[2-3].*$"] {
        let imported = with_pattern(pattern);
        assert_eq!(records(&imported), ["cloudflare:auto:AAAA:vpn.example.com 2"], "{pattern}");
        assert!(configuration(&imported).contains("pool = [\"interface:eth0\"]"), "{pattern}");
    }
    for pattern in ["@2", "^240e", "^2.*:1$"] {
        let imported = with_pattern(pattern);
        assert_eq!(records(&imported), [""; 0], "{pattern}");
        assert!(problems(&imported)[0].contains("remove this one and import again"), "{pattern}");
    }
}
