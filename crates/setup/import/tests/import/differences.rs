//! An import keeps the behaviour of the other client, or says what will change.

use crate::common::{configuration, files, one, problems, records, try_files};

const FAVONIA: &str = "CLOUDFLARE_API_TOKEN=t\nDOMAINS=vpn.example.com\n";
const OZNU: &str = "API_KEY=t\nZONE=example.com\n";
const INADYN: &str =
    "provider cloudflare.com {\nusername = example.com\npassword = t\nhostname = vpn.example.com\n";
const AT_PORKBUN: &str = "use=web\nprotocol=porkbun, apikey=a, secretapikey=b, \
                          root-domain=example.com vpn.example.com\n";
const INTERFACE: &str = "gettype: netInterface, netinterface: eth0";

fn ddns_go_with_both(ipv4_source: &str, ipv6_source: &str) -> String {
    let ipv4 = format!("ipv4: {{enable: true, {ipv4_source}, domains: [vpn.example.com]}}");
    format!("{}  {ipv4}\n", ddns_go(ipv6_source, ""))
}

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
    findings.map(|finding| (finding.reason, finding.note_kind.is_some())).collect()
}

#[test]
fn an_option_that_treats_existing_records_differently_gets_a_remark() {
    let updater = r#"{"settings": [{"provider": "cloudflare", "domain": "example.com", "token": "t", "proxied": true}]}"#;
    for (text, expected, is_always_shown) in [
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
    for more in ["", "DELETE_ON_STOP=false", "PROXIED=true", "PROXIED=is(vpn.example.com)"] {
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

/// The reports for a client's settings: alone, in Docker's own network, and in the host's.
fn reports_by_network(image: &str, settings: &str) -> [String; 3] {
    let with_compose = |network: &str| {
        let compose =
            format!("services:\n  ddns:\n    image: {image}\n    network_mode: {network}\n");
        files(&[("settings", settings), ("compose.yml", &compose)]).report()
    };
    [one(settings).report(), with_compose("bridge"), with_compose("host")]
}

#[test]
fn a_file_with_settings_gets_the_remark_about_ipv6_unless_its_container_used_the_hosts_network() {
    let newfuture = r#"{"dns": "cloudflare", "token": "t", "ipv4": ["a.example.com"], "ipv6": ["a.example.com"]}"#;
    let timothymiller = r#"{"cloudflare": [{"authentication": {"api_token": "t"}, "zone_id": "1", "subdomains": ["a"]}], "a": true, "aaaa": true}"#;
    let ddclient = "usev4=webv4, usev6=webv6\nprotocol=duckdns, password=t a.duckdns.org\n";
    let ddns_go = ddns_go_with_both("gettype: url", "gettype: url");

    for (image, settings) in [
        ("newfuture/ddns", newfuture),
        ("linuxserver/ddclient", ddclient),
        ("jeessy/ddns-go", &ddns_go),
    ] {
        let reports = reports_by_network(image, settings);
        let found = reports.each_ref().map(|report| report.contains("probably had no IPv6"));
        assert_eq!(found, [true, true, false], "{reports:#?}");
    }

    let imported = try_files(&[("config.json", timothymiller.as_bytes())], &["example.com"]);
    let report = imported.expect("a valid file").report();
    assert!(report.contains("probably had no IPv6"), "{report}");
}

#[test]
fn a_hostname_with_only_ipv6_gets_a_remark_if_its_client_may_have_had_none() {
    let only_ipv6 = ddns_go("gettype: url", "");
    let with_ipv4 = format!("{only_ipv6}  ipv4: {{enable: true, domains: [b.example.com]}}\n");

    for (settings, expected) in
        [(only_ipv6, [false, true, false]), (with_ipv4, [true, true, false])]
    {
        let reports = reports_by_network("jeessy/ddns-go", &settings);
        let found = reports.each_ref().map(|report| report.contains("may add this AAAA record"));
        assert_eq!(found, expected, "{reports:#?}");
    }
}

#[test]
fn an_interface_of_a_container_with_its_own_network_gets_a_remark() {
    let reports = reports_by_network("jeessy/ddns-go", &ddns_go(INTERFACE, ""));

    let found = reports.each_ref().map(|report| report.contains("its own network interfaces"));
    assert_eq!(found, [false, true, false], "{reports:#?}");
}

#[test]
fn a_private_address_that_only_the_other_client_accepts_gets_a_remark() {
    let ddclient = |source: &str| format!("{source}\nprotocol=duckdns, password=t a.duckdns.org\n");
    let one_interface = ddns_go_with_both(INTERFACE, INTERFACE);
    let second_account = "- ipv4: {enable: true, gettype: url, domains: [b.example.com]}\n  dns: \
                          {name: cloudflare, secret: u}\n";

    for (text, has_remark) in [
        (one_interface.clone(), true),
        (format!("{one_interface}{second_account}"), true),
        (ddclient("use=if, if=eth0"), true),
        (ddclient("use=cmd, cmd=/bin/address"), true),
        (ddclient("use=ip, ip=192.168.1.5"), true),
        (ddclient("use=ip, ip=100.64.1.5"), true),
        // Dynflare accepts the private address, too.
        (format!("{FAVONIA}IP4_PROVIDER=local\nIP6_PROVIDER=none"), false),
        (ddns_go_with_both(INTERFACE, "gettype: url"), false),
        // Neither client gets or accepts one.
        (ddclient("use=ip, ip=93.184.215.14"), false),
        (ddclient("use=web"), false),
        (ddns_go(INTERFACE, ""), false),
        (format!("iface = eth0\n{INADYN}}}"), false),
    ] {
        let report = one(&text).report();
        assert_eq!(report.contains("add its network to `allow`"), has_remark, "{text}: {report}");
    }
}

#[test]
fn an_interface_of_favonia_gets_the_option_for_all_addresses() {
    let text = configuration(&one(&format!("{FAVONIA}IP6_PROVIDER=local.iface:eth0")));
    assert!(text.contains("?source=interface:eth0?all\""), "{text}");
}

#[test]
fn only_cloudflare_is_asked_unless_another_imported_client_needs_more() {
    let ddclient = |source: &str| format!("{source}\nprotocol=duckdns, password=t a.duckdns.org\n");

    for (source, is_private) in [
        ("use=if, if=eth0", true),
        ("use=web", false),
        ("use=web, web=https://ip.example.net/", false),
    ] {
        let imported = files(&[("ddns.env", FAVONIA), ("ddclient.conf", &ddclient(source))]);
        let report = imported.report();

        assert_eq!(configuration(&imported).contains("provider-only"), is_private, "{source}");
        assert_eq!(report.contains("the old client only asks Cloudflare"), !is_private, "{report}");
    }
}

#[test]
fn only_a_container_gets_the_advice_to_import_the_file_with_its_variables() {
    let script = "#!/bin/sh\nsource .env\nexport CF_API_TOKEN=t\nexport DOMAINS=${NAME}\n";
    let container = "docker run -e CF_API_TOKEN=t -e DOMAINS=${NAME} favonia/cloudflare-ddns\n";

    for (text, has_advice) in [(script, false), (container, true)] {
        let report = one(text).report();
        assert!(report.contains("the variable `NAME` is not known"), "{report}");
        assert_eq!(report.contains("import the file that sets it"), has_advice, "{report}");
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
