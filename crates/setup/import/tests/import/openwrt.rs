//! The services of `OpenWrt`, at which `username`, `password` and `domain` have different meanings.

use crate::common::{configuration, one, problems, records};
use dynflare_import::ImportedConfig;

/// Imports a service with options such as `domain=example.com`, which begin in line 5.
fn service(name: &str, options: &str) -> ImportedConfig {
    let lines: Vec<String> = options
        .split(' ')
        .map(|option| format!("option {}", option.replacen('=', " ", 1)))
        .collect();
    one(&format!(
        "config service\n\
         option enabled 1\n\
         option service_name {name}\n\
         option password secret\n\
         {}\n",
        lines.join("\n")
    ))
}

fn is_certain(imported: &ImportedConfig) -> bool {
    imported.findings.iter().all(|finding| !finding.affects_records)
}

#[test]
fn each_service_gets_its_name_and_credentials() {
    for (name, options, record, credentials) in [
        (
            "namecheap.com",
            "username=home domain=example.com",
            "namecheap-dynamic:example.com:A:home",
            "password = \"secret\"",
        ),
        (
            "namecheap.com",
            "username=@ domain=example.com lookup_host=www.example.com",
            "namecheap-dynamic:example.com:A:@",
            "password = \"secret\"",
        ),
        (
            "digitalocean.com-v2",
            "username=home domain=example.com param_opt=12345",
            "digitalocean:example.com:A:home",
            "token = \"secret\"",
        ),
        (
            "gandi.net",
            "username=home domain=example.com lookup_host=Home.example.com",
            "gandi:example.com:A:home",
            "token = \"secret\"",
        ),
        (
            "godaddy.com-v1",
            "domain=home@example.com username=key lookup_host=home.example.com",
            "godaddy:example.com:A:home",
            "api_key = \"key\"\napi_secret = \"secret\"",
        ),
        (
            "porkbun.com-v3",
            "domain=home.example.com username=key lookup_host=home.example.com",
            "porkbun:auto:A:home.example.com",
            "api_key = \"key\"\nsecret_api_key = \"secret\"",
        ),
        (
            "route53-v1",
            "lookup_host=home.example.com domain=Z0123ABC username=key",
            "route53:auto:A:home.example.com",
            "hosted_zone_id = \"Z0123ABC\"",
        ),
        (
            "sitelutions.com",
            "lookup_host=home.example.com domain=12345 username=me",
            "sitelutions:auto:A:home.example.com",
            "record = \"12345\"",
        ),
        (
            "bind-nsupdate",
            "domain=home.example.com lookup_host=home.example.com username=hmac-sha256:home \
             dns_server=192.0.2.53",
            "rfc2136:auto:A:home.example.com",
            "key = \"hmac-sha256:home:secret\"",
        ),
        (
            "pdns",
            "username=home domain=example.com lookup_host=home.example.com \
             param_opt=https://dns.example.com",
            "powerdns:example.com:A:home",
            "server = \"https://dns.example.com\"",
        ),
        ("opendns.com", "domain=Office username=me", "opendns:office:A:@", "network = \"Office\""),
    ] {
        let imported = service(name, options);

        assert_eq!(records(&imported), [format!("{record} 5")], "{name}");
        assert!(configuration(&imported).contains(credentials), "{}", configuration(&imported));
        assert!(is_certain(&imported), "{name}: {}", imported.report());
    }
}

#[test]
fn the_name_is_the_one_that_is_updated_instead_of_the_one_that_is_looked_up() {
    for (name, options, record) in [
        ("hetzner.cloud", "domain=example.com username=@", "hetzner-cloud:example.com:A:@"),
        ("hetzner.cloud", "domain=example.com username=*", "hetzner-cloud:example.com:A:*"),
        ("hetzner.cloud", "domain=example.com username=home", "hetzner-cloud:example.com:A:home"),
        ("hetzner.cloud", "domain=a@example.com username=me", "hetzner-cloud:example.com:A:a"),
        ("namesilo.com-v1", "domain=example.com username=*", "namesilo:example.com:A:*"),
        ("namesilo.com-v1", "domain=example.com username=home", "namesilo:example.com:A:home"),
        ("gandi.net", "domain=example.com username=*", "gandi:example.com:A:*"),
        ("aliyun.com", "domain=*@example.com username=id", "alidns:example.com:A:*"),
        ("aliyun.com", "domain=home@example.com username=id", "alidns:example.com:A:home"),
        ("aliyun.com", "domain=@.example.com username=id", "alidns:example.com:A:@"),
        ("porkbun.com-v3", "domain=*.example.com username=id", "porkbun:auto:A:*.example.com"),
        ("porkbun.com-v3", "domain=a.example.com username=id", "porkbun:auto:A:a.example.com"),
        ("opendns.com", "domain=Office username=me", "opendns:office:A:@"),
        ("njal.la", "domain=a.example.com", "njalla-dyndns:auto:A:a.example.com"),
    ] {
        for lookup_host in ["example.com", "probe.example.com"] {
            let imported = service(name, &format!("{options} lookup_host={lookup_host}"));

            let found = records(&imported);
            let names: Vec<_> = found.iter().filter_map(|line| line.split(' ').next()).collect();
            assert_eq!(names, [record], "{name} {options} {lookup_host}");
            assert!(is_certain(&imported), "{name}: {}", imported.report());
        }
    }
}

#[test]
fn lookup_host_is_the_name_if_the_other_options_have_none() {
    for (name, options) in [
        ("inwx.de", "domain=yourhost.example.com username=me"),
        ("selfhost.de", "domain=1 username=me"),
        ("dnsimple.com-v2", "domain=example.com username=1010 param_opt=7"),
        ("hetzner.cloud", "domain=home.example.com"),
        ("hetzner.cloud", "domain=home.example.com username=home"),
    ] {
        let imported = service(name, &format!("lookup_host=home.example.com {options}"));

        let found = records(&imported);
        assert_eq!(found[0].rsplit([':', ' ']).nth(1), Some("home.example.com"), "{name}");
        assert!(is_certain(&imported), "{name}: {}", imported.report());
    }
}

#[test]
fn a_credential_in_the_file_is_not_asked_for() {
    for (name, options, expected) in [
        ("netcup.com-v2", "username=-", "api_key = \"secret\""),
        (
            "netcup.com",
            "username=12345 param_enc=key",
            "customer_number = \"12345\"\napi_key = \"key\"\napi_password = \"secret\"",
        ),
        ("dnsimple.com-v2", "username=1010", "account = \"1010\""),
    ] {
        let imported =
            service(name, &format!("domain=a.example.com lookup_host=a.example.com {options}"));

        assert!(configuration(&imported).contains(expected), "{}", configuration(&imported));
        assert_eq!(problems(&imported), [""; 0], "{name}");
    }
}

#[test]
fn a_private_key_on_one_line_gets_its_line_breaks_back() {
    let imported = one("config service\n\
         option enabled 1\n\
         option service_name transip.nl\n\
         option lookup_host home.example.com\n\
         option username me\n\
         option password '-----BEGIN PRIVATE KEY----- bWFk ZXVw -----END PRIVATE KEY-----'\n");

    let expected = r"-----BEGIN PRIVATE KEY-----\nbWFkZXVw\n-----END PRIVATE KEY-----";
    assert_eq!(imported.secrets[0].expose(), Some(expected));
    assert_eq!(problems(&imported), [""; 0]);
}

#[test]
fn a_name_that_the_options_do_not_confirm_gets_a_remark() {
    for (name, options) in [
        ("scaleway.com", "lookup_host=home.example.com domain=example.com username=key"),
        ("gandi.net", "lookup_host=home.example.com domain=example.com username=www"),
        ("namecheap.com", "lookup_host=home.example.com domain=example.com"),
    ] {
        let imported = service(name, options);

        assert!(records(&imported)[0].contains("home"), "{:?}", records(&imported));
        assert!(
            imported
                .report()
                .contains("do not confirm that this service updates `home.example.com`")
        );
        assert!(!is_certain(&imported), "{name}");
    }
}

#[test]
fn an_unknown_name_is_not_guessed() {
    for (name, options) in [
        ("scaleway.com", "domain=example.com username=key"),
        ("route53-v1", "domain=Z0123ABC username=key"),
        ("namecheap.com", "domain=example.com"),
    ] {
        let imported = service(name, options);

        assert_eq!(records(&imported), [""; 0], "{name}");
        assert!(
            problems(&imported)[0].starts_with("1 lookup_host: the hostname is not known"),
            "{name}"
        );
    }
}

#[test]
fn credentials_that_the_provider_would_not_accept_must_be_filled_in() {
    for (name, expected) in
        [("ionos.com", "needs `api_key`"), ("bind-nsupdate", "save the TSIG key")]
    {
        let imported = service(
            name,
            "domain=home.example.com lookup_host=home.example.com username=me \
             dns_server=192.0.2.53",
        );

        assert_eq!(records(&imported).len(), 1, "{name}");
        assert!(problems(&imported)[0].contains(expected), "{}", imported.report());
        assert!(!configuration(&imported).contains("secret\""), "{}", configuration(&imported));
    }
}

#[test]
fn a_service_without_its_name_server_is_left_out() {
    let imported = service(
        "bind-nsupdate",
        "domain=home.example.com lookup_host=home.example.com username=me",
    );

    assert_eq!(records(&imported).len(), 0);
    assert!(imported.report().contains("set `dns_server`"), "{}", imported.report());
}

#[test]
fn the_placeholder_of_a_ddns_key_is_not_the_name() {
    let imported =
        service("no-ip.com", "domain=all.ddnskey.com lookup_host=home.ddns.net username=me");
    assert_eq!(records(&imported), ["noip:auto:A:home.ddns.net 6"]);
}

#[test]
fn the_further_parameters_are_host_and_ttl_at_transip_and_the_zone_at_netcup() {
    for (name, options, record) in [
        (
            "transip.nl",
            "domain=example.com lookup_host=probe.example.com param_enc=home param_opt=300",
            "transip:example.com:A:home?ttl=300 7",
        ),
        (
            "netcup.com",
            "domain=home.lab.example.com lookup_host=home.lab.example.com param_enc=key \
             param_opt=lab.example.com",
            "netcup:lab.example.com:A:home 5",
        ),
    ] {
        let imported = service(name, &format!("{options} username=12345"));

        assert_eq!(records(&imported), [record], "{}", imported.report());
        assert!(!imported.report().contains("not supported"), "{}", imported.report());
    }
}
