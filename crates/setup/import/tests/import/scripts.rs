//! Scripts and crontabs keep the meaning that the shell and cron give them.

use crate::common::{configuration, one, problems, records};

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
