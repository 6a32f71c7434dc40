//! Address sources: a record must never get an address that the other program would not have
//! published. What a single configuration cannot express is reported with its line.

use dynflare_import::{
    ImportFile, ImportFindingKind, ImportOptions, SecretPlacement, Tool, import,
};

/// The configuration without its accounts, and the findings about settings that were lost or must
/// be filled in.
fn read(tool: Tool, text: &str) -> (String, Vec<String>) {
    let file = ImportFile { path: "file".into(), bytes: text.as_bytes().to_vec() };
    let imported = import(&[file], &ImportOptions { from: Some(tool), ..ImportOptions::default() })
        .map_err(|(_, error)| error.message)
        .expect("the file is valid");
    let configuration = imported.configuration(&SecretPlacement::Files("x/".to_owned()));
    let body = configuration.split("version = 1\n").nth(1).expect("the version line");
    let tables: Vec<&str> =
        body.split("\n\n").filter(|table| !table.starts_with("[providers.")).collect();
    let text = tables
        .join("\n")
        .trim()
        .lines()
        .filter(|line| !line.starts_with('#'))
        .collect::<Vec<_>>()
        .join("\n");
    let findings = imported.findings.iter().filter(|finding| {
        matches!(finding.kind, ImportFindingKind::Lost | ImportFindingKind::Missing)
    });
    (
        text.trim().to_owned(),
        findings.map(|finding| format!("{}: {}", finding.place.line, finding.reason)).collect(),
    )
}

fn ddclient(text: &str) -> (String, Vec<String>) {
    read(Tool::Ddclient, text)
}

#[test]
fn a_record_with_another_source_than_the_others_names_it() {
    let (configuration, lost) = ddclient(
        "use=web\n\
         protocol=noip, login=a, password=t, home.example.com\n\
         protocol=noip, login=a, password=t, use=if, if=wg0 vpn.example.com\n\
         protocol=noip, login=a, password=t, use=if, if=default lan.example.com\n\
         protocol=noip, login=a, password=t, use=ip, ip=192.0.2.1 fixed.example.com\n\
         protocol=noip, login=a, password=t, use=cmd, cmd=/opt/address one.example.com, \
         two.example.com\n",
    );
    let expected = "records = [\n    \"noip:auto:A:home.example.com\", # line 2\n    \
                    \"noip:auto:A:vpn.example.com?source=interface:wg0\", # line 3\n    \
                    \"noip:auto:A:lan.example.com?source=interface\", # line 4\n    \
                    \"noip:auto:A:fixed.example.com?source=static:192.0.2.1\", # line 5\n    \
                    \"noip:auto:A:one.example.com?source=own\", # line 6\n    \
                    \"noip:auto:A:two.example.com?source=own\", # line 6\n]\n\
                    [sources.own]\nspec = \"command:/opt/address\"";
    assert_eq!((configuration.as_str(), lost), (expected, Vec::new()));
}

#[test]
fn each_family_keeps_its_own_source() {
    let (configuration, lost) = ddclient(
        "usev4=webv4, webv4=ipify-ipv4\n\
         usev6=ifv6, ifv6=eth0\n\
         protocol=noip, login=a, password=t home.example.com\n",
    );
    let expected = "records = [\n    \"noip:auto:A:home.example.com\", # line 3\n    \
                    \"noip:auto:AAAA:home.example.com?source=interface:eth0\", # line 3\n]";
    assert_eq!((configuration.as_str(), lost), (expected, Vec::new()));

    let report = report("CF_API_TOKEN=t\nDOMAINS=a.example.org\nIP4_PROVIDER=local.iface:eth0\n");
    assert!(report.contains("if this machine has no IPv6, remove the AAAA record"), "{report}");
}

#[test]
fn never_replaces_an_unsupported_source() {
    let host = "protocol=noip, login=a, password=t home.example.com\n";
    let (configuration, lost) = ddclient(&format!("use=ip\n{host}"));
    assert!(configuration.starts_with("records = []"), "{configuration}");
    assert_eq!(
        lost,
        [
            "1: `ip` is not set in this file",
            "2: cannot import `home.example.com` A without its address source"
        ]
    );
    let (configuration, lost) = ddclient(&format!("use=cmd, cmd='curl x | head -1'\n{host}"));
    assert!(
        configuration.starts_with("pool = [\"<to be filled in>\"]\nquorum = 1\n"),
        "{configuration}"
    );
    assert!(lost.len() == 1 && lost[0].contains("needs a shell"), "{lost:?}");
    let (configuration, lost) =
        ddclient(&format!("use=web, web=https://ip.example.net:8443/?token=hush\n{host}"));
    assert!(
        configuration.starts_with("pool = [\"url:https://ip.example.net:8443/<to be filled in>\"]"),
        "{configuration}"
    );
    assert!(lost.len() == 1 && !lost[0].contains("hush"), "{lost:?}");
    let (configuration, _) = ddclient(&format!("use=linksys, fw=192.168.1.1\n{host}"));
    assert!(configuration.starts_with("pool = [\"wan\"]\nquorum = 1\n"), "{configuration}");
    assert!(
        configuration.ends_with("[sources.wan]\nspec = \"router\"\ntrust = \"vote\""),
        "{configuration}"
    );
    let (configuration, lost) = read(
        Tool::Favonia,
        "CLOUDFLARE_API_TOKEN=t\nDOMAINS=a.example.org\nIP4_PROVIDER=${WAY}\nIP6_PROVIDER=none\n",
    );
    assert!(
        configuration.starts_with("records = []") && lost.len() == 2,
        "{configuration}, {lost:?}"
    );
    for (index, reason) in [("\"regex:2003:.*\"", "select an address"), ("1", "identified by name")]
    {
        let text = format!(
            "{{\"dns\": \"cloudflare\", \"token\": \"t\", \"ipv6\": \"a.example.com\", \"index6\": \
             {index}}}"
        );
        let (configuration, lost) = read(Tool::Ddns, &text);
        assert!(configuration.starts_with("records = []"), "{configuration}");
        assert!(
            lost[0].contains(reason)
                && lost[1] == "1: cannot import `a.example.com` AAAA without its address source",
            "{lost:?}"
        );
    }
}

#[test]
fn the_own_page_of_ddclient_only_uses_http_if_the_file_turns_ssl_off() {
    let host = "protocol=noip, login=a, password=t home.example.com\n";
    for (settings, scheme) in [
        ("ssl=no\nuse=web, web=ip.example.net/ip", "http"),
        ("ssl=no\nusev4=webv4, webv4=ip.example.net/ip, webv4-skip=IP", "http"),
        ("ssl=no\nuse=web, web=https://ip.example.net/ip", "https"),
        ("ssl=yes\nuse=web, web=ip.example.net/ip", "https"),
        ("use=web, web=ip.example.net/ip", "https"),
    ] {
        let (configuration, _) = ddclient(&format!("{settings}\n{host}"));
        let source = format!("\"url:{scheme}://ip.example.net/ip\"");
        assert!(configuration.contains(&source), "{settings}: {configuration}");
    }

    let (configuration, _) = ddclient(&format!("ssl=no\nuse=web, web=checkip.dyndns.org/\n{host}"));
    assert!(!configuration.contains("url:"), "{configuration}");
}

#[test]
fn keeps_the_address_family_of_the_other_program() {
    let host = "protocol=noip, login=a, password=t home.example.com\n";
    for (path, family) in [
        ("use=web, web=ipify-ipv6", "AAAA"),
        ("use=web, web=https://api6.ipify.org/", "AAAA"),
        ("use=web, web=nsupdate.info-ipv4", "A"),
        ("use=ip, ip=2001:db8::1", "AAAA"),
        ("use=no, usev6=webv6, webv6=ip6only.me", "AAAA"),
        ("use=web, usev4=disabled, usev6=webv6", "AAAA"),
    ] {
        let (configuration, _) = ddclient(&format!("{path}\n{host}"));
        assert!(
            configuration.contains(&format!("noip:auto:{family}:home.example.com")),
            "{path}: {configuration}"
        );
    }
    let inadyn = |more: &str| {
        let text = format!(
            "allow-ipv6 = true\n\
             provider no-ip.com {{\n password = b\n hostname = a.example.com\n\
             {more}}}\n"
        );
        read(Tool::Inadyn, &text).0
    };
    for (more, family) in [
        ("", "A"),
        (" iface = eth0\n", "AAAA"),
        (" checkip-server = 1.1.1.1\n checkip-path = /cdn-cgi/trace\n", "A"),
        (" checkip-server = dns64.cloudflare-dns.com\n checkip-path = /cdn-cgi/trace\n", "AAAA"),
    ] {
        let configuration = inadyn(more);
        assert!(
            configuration.contains(&format!("noip:auto:{family}:a.example.com")),
            "{more}: {configuration}"
        );
    }
}

#[test]
fn never_drops_the_host_part_of_an_ipv6_address() {
    let updater = |suffix: &str| {
        let text = format!(
            "{{\"settings\": [{{\"provider\": \"duckdns\", \"domain\": \"a.duckdns.org\", \
             \"token\": \"t\", \"ip_version\": \"ipv6\", \"ipv6_suffix\": \"{suffix}\"}}]}}"
        );
        read(Tool::DdnsUpdater, &text)
    };
    let (configuration, _) = updater("::1:2:3:4:5/72");
    assert!(configuration.contains("?host_id=::1:2:3:4:5&prefix_len=56"), "{configuration}");
    let (configuration, lost) = updater("1234");
    assert!(
        configuration.starts_with("records = []") && lost.len() == 1,
        "{configuration}, {lost:?}"
    );
    let favonia = "CLOUDFLARE_API_TOKEN=t\nDOMAINS=a.example.org{hostid7=::1}\n";
    let (configuration, lost) = read(Tool::Favonia, favonia);
    assert!(configuration.contains("\"cloudflare:auto:A:a.example.org\""), "{configuration}");
    assert!(lost.len() == 1 && lost[0].contains("AAAA record is not imported"), "{lost:?}");
}

#[test]
fn accepts_login_and_password_after_the_hosts() {
    let text = "use=web\nprotocol=noip\na.example.com, b.example.com me hushhush\n";
    let file = ImportFile { path: "file".into(), bytes: text.as_bytes().to_vec() };
    let imported = import(&[file], &ImportOptions::default()).expect("the file is valid");
    assert_eq!((imported.records, imported.secrets[0].expose()), (2, Some("hushhush")));
    assert!(
        !imported.report().contains("hushhush") && !imported.report().contains("me`"),
        "{}",
        imported.report()
    );
}

#[test]
fn the_interface_for_requests_becomes_an_uplink() {
    let text = "dnsconf:\n  - ipv4:\n      enable: true\n      gettype: url\n      url: \
                https://api.ipify.org\n      domains:\n        - a.example.com\n    dns:\n      \
                name: cloudflare\n      secret: t\n    httpinterface: wan1\n";
    let (configuration, lost) = read(Tool::DdnsGo, text);
    let expected = "records = [\n    \"cloudflare:auto:A:a.example.com?uplink=wan1\", # line 7\n]\n\
                    [uplink.wan1]\ninterface = \"wan1\"\nprovider_calls = true";
    assert_eq!((configuration.as_str(), lost), (expected, Vec::new()));
}

#[test]
fn namecheap_hosts_of_inadyn_are_in_the_zone_given_as_username() {
    let (configuration, lost) = read(
        Tool::Inadyn,
        "custom namecheap {\n username = example.org\n password = t\n ddns-server = \
         dynamicdns.park-your-domain.com\n ddns-path = \"/update?domain=%u&password=%p&host=%h\"\n \
         hostname = { \"@\", \"www\" }\n}\n",
    );
    assert!(configuration.contains("\"namecheap-dynamic:example.org:A:@\""), "{configuration}");
    assert!(
        configuration.contains("\"namecheap-dynamic:example.org:A:www\"") && lost.is_empty(),
        "{lost:?}"
    );
}

/// The report for a file.
fn report(text: &str) -> String {
    let file = ImportFile { path: "file".into(), bytes: text.as_bytes().to_vec() };
    import(&[file], &ImportOptions::default()).expect("the file is valid").report()
}

#[test]
fn ddclient_commands_get_a_source_that_works_or_a_remark() {
    let host = "protocol=noip, login=a, password=t home.example.com\n";
    for (source, pool, rtype, remark) in [
        (
            "use=cmd, cmd=/opt/address, ipv6=yes",
            "command:/opt/address",
            "AAAA",
            "`ipv6`: ddclient updates either",
        ),
        (
            "use=cmd, cmd=/opt/address",
            "command:/opt/address",
            "A",
            "the command must print only the address",
        ),
        ("use=cmd, cmd='ip -4 addr show dev eth0'", "interface:eth0", "A", "A was guessed"),
        (
            "use=cmd, cmd='/sbin/ip -6 a show scope global eth0'",
            "interface:eth0",
            "AAAA",
            "AAAA was guessed",
        ),
        (
            "use=cmd, cmd=/opt/status, cmd-skip='WAN:'",
            "<to be filled in>",
            "A",
            "`cmd-skip`: Dynflare does not search",
        ),
    ] {
        let text = format!("{source}\n{host}");
        let (configuration, _) = ddclient(&text);
        assert!(
            configuration.starts_with(&format!("pool = [\"{pool}\"]")),
            "{source}: {configuration}"
        );
        assert!(
            configuration.contains(&format!("noip:auto:{rtype}:home")),
            "{source}: {configuration}"
        );
        assert!(report(&text).contains(remark), "{source}: {}", report(&text));
    }
}

#[test]
fn ddclient_keeps_the_a_record_of_use_beside_usev6() {
    let text =
        "use=web\nusev6=ifv6, ifv6=eno1\nprotocol=namecheap, login=example.com, password=p *\n";
    assert_eq!(
        ddclient(text).0,
        "records = [\n    \"namecheap-dynamic:example.com:A:*\", # line 3\n]"
    );
    assert!(
        ddclient(&text.replace("namecheap", "noip").replace(" *", " a.example.com"))
            .0
            .contains("\"noip:auto:A:a.example.com\"")
    );
    assert!(
        report(text).contains("`use`: since version 3.11, ddclient ignores this"),
        "{}",
        report(text)
    );
}

#[test]
fn ddclient_hosts_without_a_source_get_the_one_below_them() {
    let (configuration, lost) =
        ddclient("protocol=noip, login=me, password=p me.example.org\nuse=if, if=wwan0\n");
    assert!(
        configuration.starts_with("pool = [\"interface:wwan0\"]") && lost.is_empty(),
        "{configuration}"
    );
}

#[test]
fn openwrt_names_on_different_networks_do_not_get_the_same_address() {
    let service = |name: &str, options: &str| {
        format!(
            "config service\n\
             option enabled 1\n\
             option service_name duckdns.org\n\
             option domain {name}\n\
             option password t\n\
             {options}\n"
        )
    };
    let (fibre, lte) =
        (service("fibre", "option ip_network wan"), service("lte", "option ip_network wanb"));
    let (configuration, lost) = read(Tool::Openwrt, &format!("{lte}{fibre}"));
    assert_eq!(
        configuration,
        "records = [\n    \"duckdns:auto:A:fibre.duckdns.org\", # line 10\n]"
    );
    assert!(
        lost.iter()
            .any(|reason| reason.starts_with("6: the network `wanb` may have another address")),
        "{lost:?}"
    );
    assert!(
        read(Tool::Openwrt, &lte).0.contains("lte.duckdns.org")
            && report(&lte).contains("the network `wanb`")
    );
    let ipv6 = service("fibre", "option ip_network wan6\noption use_ipv6 1");
    let (configuration, lost) = read(Tool::Openwrt, &format!("{fibre}{ipv6}"));
    assert!(configuration.contains("\"fibre.duckdns.org\"") && lost.is_empty(), "{configuration}");
}

#[test]
fn the_address_service_of_a_provider_is_replaced_by_the_panel() {
    let text = "use=web, web=dynamicdns.park-your-domain.com/getip\nprotocol=namecheap\n\
                server=dynamicdns.park-your-domain.com\nlogin=example.org\npassword=p\n@\n";
    assert!(ddclient(text).0.starts_with("records = ["), "{:?}", ddclient(text));
    assert!(!report(text).contains("`server`"), "{}", report(text));
}

#[test]
fn each_line_of_a_divided_record_has_its_origin() {
    let text = "usev4=webv4, usev6=ifv6\nprotocol=noip, login=a, password=t home.example.com\n";
    dynflare_import::fuzzing::read(text.as_bytes(), &[Tool::Ddclient]);
    assert!(ddclient(text).0.contains("?source=interface\""));
}

#[test]
fn the_path_of_an_inadyn_server_always_sends_the_address() {
    let configuration = |server: &str, path: &str, more: &str| {
        let text = format!(
            "allow-ipv6 = true\n\
             custom a {{\n\
             username = a\n\
             password = p\n\
             hostname = a.example.org\n\
             ddns-server = {server}\n\
             ddns-path = \"{path}\"\n\
             {more}\n\
             }}\n"
        );
        let file = ImportFile { path: "file".into(), bytes: text.into_bytes() };
        let imported = import(&[file], &ImportOptions::default()).expect("the file is valid");
        imported.configuration(&SecretPlacement::Inline)
    };
    for (path, more, query) in [
        ("/update?host=%h", "", r#"[["host", "{fqdn}"], ["myip", "{ip}"]]"#),
        ("/update?host=%%h&ip=%%i", "", r#"[["host", "{fqdn}"], ["ip", "{ip}"]]"#),
        ("/update?ip=", "append-myip = true", r#"[["ip", "{ip}"]]"#),
    ] {
        let text = configuration("dns.example.net", path, more);
        assert!(text.contains(&format!("query = {query}")), "{text}");
    }

    let text = configuration("ipv6.dyn.dns.he.net", "/nic/update?hostname=%h", "");
    assert!(text.contains("\"he:auto:AAAA:a.example.org\""), "{text}");
}
