//! Scripts and crontabs keep the meaning that the shell and cron give them.

use crate::common::{configuration, one, problems, records, try_files};

const UPDATE: &str = "curl \"https://www.duckdns.org/update?domains=home&token=t&ip=ADDRESS\"";
const CLOUDFLARE: &str = r#"curl -X PUT https://api.cloudflare.com/client/v4/zones/1/dns_records/2 \
  -H "Authorization: Bearer t" -d "{\"type\":\"A\",\"name\":\"home.example.org\",\"content\":\"ADDRESS\"}""#;

/// Scripts that send this expression as their address, directly and in a variable.
fn scripts(before: &str, expression: &str) -> [String; 4] {
    let direct = |request: &str| format!("{before}\n{}", request.replace("ADDRESS", expression));
    let in_variable =
        |request: &str| format!("{before}\nIP={expression}\n{}", request.replace("ADDRESS", "$IP"));
    [direct(UPDATE), in_variable(UPDATE), direct(CLOUDFLARE), in_variable(CLOUDFLARE)]
}

#[test]
fn an_address_of_unknown_origin_needs_a_source() {
    for (before, expression) in [
        ("", "$(tailscale ip -4)"),
        ("", "`hostname -I | cut -d' ' -f1`"),
        ("", "$(ip route get 1.1.1.1 | awk '{print $7}')"),
        ("", "$(ssh vps curl ifconfig.me)"),
        ("", "$(curl --interface wg0 ifconfig.me)"),
        ("", "$(curl -s 192.168.1.1/status)"),
        ("", "$(cat /run/address)"),
        ("", "$1"),
        ("WAN=$(curl -s ifconfig.me)", "$(tailscale ip -4)"),
        ("WAN=$(curl -s ifconfig.me)", "$FROM_OUTSIDE"),
        ("A=$(tailscale ip -4) || A=$(curl -s ifconfig.me)", "$A"),
        ("A=; if true; then A=$(tailscale ip -4); fi", "$A"),
        ("", "$(docker exec gluetun wget -qO- ifconfig.me)"),
        ("", "$(timeout 10 ssh vps curl ifconfig.me)"),
        ("", "$(timeout 10 curl --interface wg0 ifconfig.me)"),
        ("", "$(curl --proxy socks5://127.0.0.1:1080 ifconfig.me)"),
        ("for url in ifconfig.me 192.168.1.1/status; do A=$(curl -s $url); done", "$A"),
        ("for url in ifconfig.me; do A=$(curl --interface wg0 $url); done", "$A"),
        ("own() { tailscale ip -4; }", "$(own)"),
        ("own() { curl -s ifconfig.me || hostname -I; }", "$(own)"),
        ("ask() { curl -s \"$1\"; }", "$(ask 192.168.1.1/status)"),
        ("R=$(ip address); [[ $R =~ ([0-9.]+) ]] && A=${BASH_REMATCH[1]}", "$A"),
        ("R=$(hostname -I)", "$(printf %s $R)"),
    ] {
        for script in scripts(before, expression) {
            let imported = one(&script);
            let text = configuration(&imported);

            assert!(records(&imported)[0].contains("?source=own "), "{script}\n{text}");
            assert!(text.contains("[sources.own]\nspec = \"<to be filled in>\"\n"), "{text}");
            let report = imported.report();
            assert!(report.starts_with("Action required:") && report.contains("`source=`"));
        }
    }
}

#[test]
fn an_address_from_a_lookup_service_is_detected() {
    for (before, expression) in [
        ("", "$(curl -s https://api.ipify.org)"),
        ("", "`/usr/bin/wget -qO- icanhazip.com`"),
        ("", "$(curl -s https://cloudflare.com/cdn-cgi/trace | grep ip= | cut -d= -f2)"),
        ("", "$(dig +short myip.opendns.com @resolver1.opendns.com)"),
        ("LAN=$(hostname -I); RAW=$(curl -s ipinfo.io)", "$(echo $RAW | jq -r .ip)"),
        ("", "$(timeout 10 curl -s ifconfig.me)"),
        (
            "for url in https://api.ipify.org https://ifconfig.me; do A=$(curl -s \"$url\") && \
             break; done",
            "$A",
        ),
        ("URLS=(ifconfig.me icanhazip.com)\nfor u in \"${URLS[@]}\"; do A=$(curl $u); done", "$A"),
        ("wan() { curl -s ifconfig.me || curl -s icanhazip.com; }", "$(wan)"),
        ("function wan {\n  local a\n  a=$(curl -s ifconfig.me)\n  echo \"$a\"\n}", "$(wan)"),
        ("ask() { curl -s \"$1\"; }", "$(ask https://api.ipify.org)"),
        ("R=$(curl -s ifconfig.me)", "$(printf %s $R | tr -d ' ')"),
        ("R=$(curl -s ifconfig.me); [[ $R =~ ([0-9.]+) ]] && A=${BASH_REMATCH[1]}", "$A"),
    ] {
        for script in scripts(before, expression) {
            let imported = one(&script);

            assert_eq!(imported.records, 1, "{script}");
            assert!(!configuration(&imported).contains("source"), "{script}");
            assert!(imported.findings.iter().all(|finding| !finding.affects_records), "{script}");
        }
    }
}

#[test]
fn only_the_ip_version_with_the_unknown_address_needs_a_source() {
    let request = |addresses: &str| {
        records(&one(&format!(
            "curl \"https://a.dedyn.io:t@update.dedyn.io/?hostname=a.dedyn.io&{addresses}\""
        )))
        .iter()
        .map(|record| record.splitn(3, ':').last().expect("a part").to_owned())
        .collect::<Vec<_>>()
    };

    assert_eq!(
        request("myipv4=$(curl -4 ifconfig.me)&myipv6=$(tailscale ip -6)"),
        ["A:a.dedyn.io 1", "AAAA:a.dedyn.io?source=own 1"]
    );
    assert_eq!(request("myipv4=$(curl -4 ifconfig.me)&myipv6=preserve"), ["A:a.dedyn.io 1"]);
}

#[test]
fn a_percent_sign_is_only_escaped_in_a_crontab() {
    let curl = r"curl -u 'me:pa\%ss' 'https://dynupdate.no-ip.com/nic/update?hostname=a.ddns.net'";
    let docker = r"docker run -e 'API_KEY=pa\%ss' -e ZONE=example.org oznu/cloudflare-ddns";
    let original = r"CLOUDFLARE_API_TOKEN='pa\%ss' dynflare -r cloudflare:example.org:A:home";

    for command in [curl, docker, original] {
        for (times, secret) in [("*/5 * * * *", "\"pa%ss\""), ("@daily", "\"pa%ss\""), ("", r"pa\")]
        {
            let imported = one(&format!("{times} {command}\n"));
            assert!(configuration(&imported).contains(secret), "{times} {command}");
            assert_eq!(problems(&imported), [""; 0], "{times} {command}");
        }
    }
}

/// A request for the name in `NAME`, with the type in `TYPE` and the proxy in `PROXY`.
const WITH_VARIABLES: &str = r#"curl -X PUT https://api.cloudflare.com/client/v4/zones/1/dns_records/2 \
  -H "$HEADER" -d "{\"type\":\"$TYPE\",\"name\":\"$NAME\",\"content\":\"$IP\",\"proxied\":$PROXY}""#;

/// A script with these lines, in which `REQUEST` stands for the update.
fn with_defaults(lines: &str) -> String {
    format!(
        "#!/bin/bash\nIP=$(curl -s ifconfig.me)\nHEADER='Authorization: Bearer t'\n\
         NAME=ssh.example.org\nTYPE=A\nPROXY=false\n{}\n",
        lines.replace("REQUEST", WITH_VARIABLES)
    )
}

#[test]
fn a_condition_must_not_decide_the_name_the_type_or_the_proxy() {
    for script in [
        with_defaults("if [ \"$1\" = --proxy ]; then PROXY=true; fi\nREQUEST"),
        with_defaults("[ \"$1\" = @ ] && NAME=example.org\nREQUEST"),
        with_defaults("[ -z \"$1\" ] || TYPE=AAAA\nREQUEST"),
        with_defaults("case $1 in\n web) PROXY=true ;;\nesac\nREQUEST"),
        with_defaults(
            "if [ -n \"$1\" ]; then SUB=a; else SUB=b; fi\nNAME=$SUB.example.org\nREQUEST",
        ),
        with_defaults(
            "for sub in @ www cloud; do\nNAME=$sub.example.org\n\
             if [ $sub = @ ]; then NAME=example.org; fi\nREQUEST\ndone",
        ),
        "#!/bin/sh\nP=false\n[ -n \"$1\" ] && P=true\ndocker run -e API_KEY=t -e ZONE=example.org \
         -e PROXIED=$P oznu/cloudflare-ddns"
            .to_owned(),
    ] {
        let refusal = try_files(&[("update.sh", script.as_bytes())], &[]).err();
        let (_, error) = refusal.expect(&script);

        assert!(error.message.starts_with("a condition in the script decides"), "{script}");
        assert!(format!("{error:?}").contains("`dynflare init`"), "{error:?}");
    }
}

#[test]
fn other_conditions_do_not_prevent_the_import() {
    for lines in [
        "if [ \"$1\" = other ]; then HEADER='Authorization: Bearer u'; fi\nREQUEST",
        "if [ \"$IP\" != \"$(cat /tmp/ip)\" ]; then\nREQUEST\nfi",
        "if [ -n \"$IP\" ]; then\nNAME=ssh.example.org\nREQUEST\nfi",
        "NAME=\n[ -z \"$NAME\" ] && NAME=ssh.example.org\nREQUEST",
        "LOG=/dev/null\n[ -n \"$1\" ] && LOG=/tmp/log\nREQUEST",
        "REQUEST\n[ -n \"$1\" ] && PROXY=true",
    ] {
        let found = records(&one(&with_defaults(lines)));

        assert_eq!(found.len(), 1, "{lines}");
        assert!(found[0].contains(":A:ssh.example.org?proxied=false"), "{lines}: {found:?}");
    }
}
