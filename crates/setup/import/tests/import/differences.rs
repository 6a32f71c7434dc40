//! An import keeps the behaviour of the other client, or says what will change.

use crate::common::{configuration, one, problems, records};

const FAVONIA: &str = "CLOUDFLARE_API_TOKEN=t\nDOMAINS=vpn.example.com\n";
const OZNU: &str = "API_KEY=t\nZONE=example.com\n";
const INADYN: &str =
    "provider cloudflare.com {\nusername = example.com\npassword = t\nhostname = vpn.example.com\n";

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
    findings.map(|finding| (finding.reason, finding.needs_note)).collect()
}

#[test]
fn an_option_that_treats_existing_records_differently_gets_a_remark() {
    let updater = r#"{"settings": [{"provider": "cloudflare", "domain": "example.com", "token": "t", "proxied": true}]}"#;
    for (text, expected, is_always_shown) in [
        (format!("{FAVONIA}PROXIED=true"), "turns on Cloudflare's proxy", true),
        (format!("{FAVONIA}PROXIED=is(vpn.example.com)"), "turns on Cloudflare's proxy", true),
        (format!("{FAVONIA}TTL=300"), "no longer only for new records", true),
        (format!("{FAVONIA}RECORD_COMMENT=home"), "no longer only for new records", true),
        (format!("{FAVONIA}DELETE_ON_STOP=true"), "existing ones are kept", false),
        (format!("{OZNU}PROXIED=true"), "turns on Cloudflare's proxy", true),
        (format!("{OZNU}PROXIED=false"), "that is proxied stays proxied", false),
        (format!("{INADYN}proxied = true\n}}"), "turns on Cloudflare's proxy", true),
        (format!("{INADYN}ttl = 300\n}}"), "only gets this value if", false),
        (ddns_go("gettype: url", "?proxied=true"), "turns on Cloudflare's proxy", true),
        (ddns_go("gettype: url", "?comment=wan1"), "no longer selects the record", true),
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
    for more in ["", "PROXIED=false", "PROXIED=is(www.example.com)", "DELETE_ON_STOP=false"] {
        assert_eq!(remarks(&format!("{FAVONIA}{more}")), [], "{more}");
    }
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
