//! Names: a record must have the name that the other client has updated, and no further one.

use crate::common::{configuration, files, one, problems, records};

#[test]
fn ddclient_uses_the_zone_only_for_protocols_that_have_one() {
    let imported = one("use=web\n\
                        protocol=cloudflare\n\
                        zone=example.com\n\
                        password=t\n\
                        home.example.com\n\
                        \n\
                        protocol=noip\n\
                        login=me\n\
                        password=p\n\
                        me.ddns.net\n\
                        \n\
                        protocol=duckdns\n\
                        myhouse\n");
    let expected = [
        "cloudflare:example.com:A:home 5",
        "noip:auto:A:me.ddns.net 10",
        "duckdns:auto:A:myhouse.duckdns.org 13",
    ];
    assert_eq!(records(&imported), expected);
}

#[test]
fn a_list_in_the_place_of_one_name_is_explained() {
    for names in ["ZONE=example.com\nSUBDOMAIN=www,cloud", "ZONE=example.com,example.org"] {
        let imported = one(&format!("API_KEY=t\n{names}\n"));

        assert_eq!(records(&imported), [""; 0], "{names}");
        let problems = problems(&imported);
        assert!(problems[0].contains("not a list; keep one and import again"), "{problems:?}");
    }
}

#[test]
fn a_host_at_namecheap_is_relative_unless_it_ends_with_the_domain() {
    let hosts = "admin.files, *.lab, www.example.com";
    let ddclient = format!("use=web\nprotocol=namecheap, login=example.com, password=t {hosts}\n");
    let inadyn = format!(
        "provider namecheap.com {{ username = example.com password = t\nhostname = {{ {hosts} }} }}"
    );

    for text in [ddclient, inadyn] {
        let imported = one(&text);
        let expected = ["admin.files", "*.lab", "www"]
            .map(|name| format!("namecheap-dynamic:example.com:A:{name} 2"));
        assert_eq!(records(&imported), expected);
        assert_eq!(problems(&imported), [""; 0]);
    }
}

#[test]
fn leaves_out_names_outside_their_zone() {
    let ddclient = "use=web\n\
                    protocol=cloudflare\n\
                    zone=example.com\n\
                    password=t\n\
                    www.example.com, www.example.net\n";
    let inadyn = "provider cloudflare.com {\n username = example.com\n password = t\n\n\
                  hostname = { www.example.com, www.example.net }\n}\n";
    let dness = "[[domains]]\ntype = \"cloudflare\"\nzone = \"example.com\"\ntoken = \"t\"\n\
                 records = [\"www.example.com\", \"www.example.net\"]\n";
    for (text, setting) in [(ddclient, "host"), (inadyn, "hostname"), (dness, "domains[0].records")]
    {
        let imported = one(text);
        assert_eq!(records(&imported), ["cloudflare:example.com:A:www 5"]);
        let reason = format!("5 {setting}: `www.example.net` is not in the zone `example.com`");
        assert_eq!(problems(&imported), [reason]);
    }
}

#[test]
fn inadyn_updates_a_wildcard_instead_of_the_host_at_cloudflare() {
    let section = |provider: &str| {
        one(&format!(
            "provider {provider} {{\n username = example.com\n password = t\n hostname = \
             example.com\n wildcard = true\n}}\n"
        ))
    };
    assert_eq!(records(&section("cloudflare.com")), ["cloudflare:example.com:A:* 4"]);
    assert_eq!(records(&section("easydns.com")), ["*.example.com 4", "example.com 4"]);
    let imported = section("ovh.com");
    assert_eq!(records(&imported), ["ovh-dynhost:auto:A:example.com 4"]);
    assert!(problems(&imported)[0].starts_with("5 wildcard: inadyn ignores it at this provider"));
}

#[test]
fn ddclient_sends_wildcard_only_with_some_protocols() {
    let imported = one("use=web\n\
                        wildcard=yes\n\
                        protocol=cloudflare, zone=example.com, login=token, password=t \
                        git.example.com\n\
                        protocol=easydns, login=a, password=p home.example.net\n");
    let expected = [
        "cloudflare:example.com:A:git 3",
        "easydns-dyndns:*.home.example.net 4",
        "easydns-dyndns:home.example.net 4",
    ];
    assert_eq!(records(&imported), expected);
}

#[test]
fn ddclient_accepts_the_host_as_a_setting() {
    let imported =
        one("use=web\nprotocol=cloudflare, zone=example.com, password=t, host=vault.example.com\n\
                        protocol=noip, login=me, password=p, host=a.example.org b.example.org\n");
    let expected = [
        "cloudflare:example.com:A:vault 2",
        "noip:auto:A:a.example.org 3",
        "noip:auto:A:b.example.org 3",
    ];
    assert_eq!(records(&imported), expected);
}

#[test]
fn each_host_has_the_line_on_which_it_is_written() {
    let imported =
        one("use=web\nprotocol=noip, login=me, \\\n  password=p \\\n  a.example.org, \\\n  \
             b.example.org\n");
    assert_eq!(records(&imported), ["noip:auto:A:a.example.org 4", "noip:auto:A:b.example.org 5"]);
    assert!(configuration(&imported).contains("[providers.noip] # line 2\n"));
}

#[test]
fn a_host_can_be_a_setting_of_the_account() {
    let opendns =
        one("use=web\nprotocol=dyndns2, server=updates.opendns.com, login=me, password=p Home\n");
    assert_eq!(records(&opendns), ["opendns:home:A:@ 2"]);
    assert!(
        configuration(&opendns).contains("\nnetwork = \"Home\"\n"),
        "{}",
        configuration(&opendns)
    );
    let section = |host: &str| {
        format!(
            "provider tunnelbroker.net:{host} {{\n username = me\n password = key\n hostname = \
             {host}\n}}\n"
        )
    };
    let tunnels = one(&format!("{}{}", section("1234567"), section("7654321")));
    let expected = ["tunnelbroker:tunnel-1234567:A:@ 4", "tunnelbroker-2:tunnel-7654321:A:@ 9"];
    assert_eq!(records(&tunnels), expected);
    for tunnel in ["1234567", "7654321"] {
        assert!(configuration(&tunnels).contains(&format!("\ntunnel = \"{tunnel}\"\n")));
    }
    let number = one("use=web\nprotocol=dnsmadeeasy, login=me, password=p\n1007\n");
    assert!(
        problems(&number)[0].starts_with("3 host: `1007` is the number of the record"),
        "{number:?}"
    );
}

#[test]
fn an_email_address_in_the_inadyn_username_is_not_the_zone() {
    let imported =
        one("provider cloudflare.com {\n username = me@example.com\n password = t\n hostname = \
             home.example.com\n}\n");
    assert_eq!(records(&imported), ["cloudflare:auto:A:home.example.com 4"]);
    assert_eq!(problems(&imported), [""; 0]);
}

#[test]
fn a_token_for_one_record_is_not_used_for_others() {
    let setting = |more: &str| {
        one(&format!(
            "{{\"settings\": [{{\"provider\": \"freedns\", \"domain\": \"a.mooo.com\", \"token\": \
             \"t\"{more}}}]}}"
        ))
    };
    assert_eq!(records(&setting("")), ["freedns:auto:A:a.mooo.com 1"]);
    assert!(
        setting("").report().contains("so only the A record is imported"),
        "{}",
        setting("").report()
    );
    assert_eq!(records(&setting(", \"ip_version\": \"ipv6\"")), ["freedns:auto:AAAA:a.mooo.com 1"]);
    // ddclient logs in to the account, which is not possible with these tokens.
    let imported =
        one("usev4=webv4, usev6=webv6\nprotocol=freedns, login=me, password=p\na.mooo.com\n");
    assert_eq!(
        records(&imported),
        ["freedns:auto:A:a.mooo.com 3", "freedns-2:auto:AAAA:a.mooo.com 3"]
    );
    let missing = "3 host: each record has its own credentials at FreeDNS (afraid.org): fill in \
                   `token` for a.mooo.com AAAA, or remove this record";
    assert!(problems(&imported).contains(&missing.to_owned()), "{:?}", problems(&imported));
    let files: Vec<&str> = imported.secrets.iter().map(|secret| secret.file.as_str()).collect();
    assert_eq!(files, ["freedns-token", "freedns-2-token"]);
}

#[test]
fn names_each_file_if_there_are_several() {
    let imported = files(&[
        ("a.conf", "daemon=300\nprotocol=noip, login=a, password=p a.example.org\n"),
        ("b.conf", "protocol=noip, login=a, password=p\nb.example.org\n"),
    ]);
    assert_eq!(
        records(&imported),
        ["noip:auto:A:a.example.org a.conf:2", "noip:auto:A:b.example.org b.conf:2"]
    );
    assert!(configuration(&imported).contains("\ninterval = \"5m\" # a.conf:1: daemon\n"));
}

#[test]
fn an_alias_at_dynu_is_a_name_in_the_zone() {
    let imported =
        one("use=web\nserver=api.dynu.com\nlogin=u\npassword=p\nexample.com&alias=home\n");
    assert_eq!(records(&imported), ["dynu-dyndns:example.com:A:home 5"]);
}
