//! Uses configuration files of other clients without importing them.

use crate::support::lab::Lab;
use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::tls::CertificateAuthority;
use std::sync::{Arc, Mutex};

/// A configuration of ddns-go that updates a name at this server, with an address from this source.
fn ddns_go(server: &str, source: &str, more: &str) -> String {
    format!(
        "dnsconf:\n  - ipv4:\n      enable: true\n      gettype: url\n      url: {source}/\n      \
         domains:\n        - home.example.org\n    ipv6:\n      enable: false\n    dns:\n      \
         name: callback\n      id: {server}/set?name=#{{domain}}&ip=#{{ip}}\n      secret: \"\"\n\
         {more}lang: en\n"
    )
}

async fn run(lab: &Lab, arguments: &[&str], variables: &[(&str, &str)]) -> TestOutput {
    let state = lab.folder.path().join("state").display().to_string();
    // The name servers of example.org do not know the records of the tests.
    let always = [
        ("STATE_DIRECTORY", state.as_str()),
        ("DYNFLARE_CONFIRM", "false"),
        ("DYNFLARE_ALLOW", "203.0.113.0/24"),
    ];
    let variables: Vec<_> = always.iter().chain(variables).copied().collect();
    dynflare(arguments).envs(&variables).run().await
}

#[dynflare_testkit::test]
async fn updates_a_record_with_the_configuration_of_another_client() {
    let lab = Lab::new().await;
    let requests = Arc::new(Mutex::new(Vec::new()));
    let log = Arc::clone(&requests);
    let server = TestHttpServer::http(handler(move |request| {
        log.lock().expect("no test panics here").push(request.uri().to_string());
        async { reply(200, "ok") }
    }))
    .await;
    let take = || std::mem::take(&mut *requests.lock().expect("no test panics here"));
    let source = lab.sources[0].base();
    let text = ddns_go(server.base(), source, "");
    let config = lab.folder.file(".ddns_go_config.yaml", &text).display().to_string();

    // A setting that is ignored could change a record, so nothing is written.
    let zone_line = "line: telecom\n";
    let bad = lab.folder.file("bad.yaml", &format!("{text}{zone_line}")).display().to_string();
    let ran = run(&lab, &["update", "--config", &bad], &[]).await.exits(2);
    let line = format!("bad.yaml:{}:", text.lines().count() + 1);
    assert!(
        ran.stderr.contains("error: cannot use `line`") && ran.stderr.contains(&line),
        "{}",
        ran.stderr
    );
    assert_eq!(take(), [""; 0]);

    let ran = run(&lab, &["update", "--config", &config], &[]).await.exits(0);
    let note = format!(
        "note: using the settings of ddns-go in `{config}`; to convert the file, run `dynflare \
         import {config} --output dynflare.toml`\n"
    );
    assert!(ran.stderr.contains(&note), "{}", ran.stderr);
    assert_eq!(take(), ["/set?name=home.example.org&ip=203.0.113.7"]);
    // The saved state belongs to the same record.
    run(&lab, &["-q"], &[("DYNFLARE_CONFIG", &config)]).await.exits(0);
    assert_eq!(take(), [""; 0]);

    let ran = run(&lab, &["generate", "systemd", "--config", &config], &[]).await.exits(2);
    assert!(ran.stderr.contains("`dynflare import "), "{}", ran.stderr);
}

#[dynflare_testkit::test]
async fn the_note_about_a_removed_name_can_be_ended_but_the_file_never_changes() {
    let lab = Lab::new().await;
    let server = TestHttpServer::http(handler(|_| async { reply(200, "ok") })).await;
    let text = ddns_go(server.base(), lab.sources[0].base(), "");
    let file = lab.folder.file("config.yaml", &text.replace("home.", "old."));
    let variables = [("DYNFLARE_CONFIG", file.to_str().expect("UTF-8"))];
    let type_in =
        async |line: &str| run(&lab, &line.split(' ').collect::<Vec<_>>(), &variables).await;

    type_in("update").await.exits(0);
    lab.folder.file("config.yaml", &text);
    type_in("update").await.exits(0);

    let advice = "remove old.example.org:A --keep-records";
    assert!(type_in("status").await.stdout.contains(advice));
    type_in(advice).await.exits(0);
    assert!(!type_in("status").await.stdout.contains(advice));
    type_in("set home.example.org type=A --keep-records").await.exits(0);

    for change in ["remove home.example.org --yes", "set home.example.org paused=true"] {
        let ran = type_in(change).await.exits(2);
        assert!(ran.stderr.contains("the configuration of another client"), "{ran:?}");
    }
    assert_eq!(std::fs::read_to_string(&file).expect("the file exists"), text);
}

#[dynflare_testkit::test]
async fn an_address_that_can_differ_from_that_of_the_other_client_gets_a_remark() {
    let folder = dynflare_testkit::folder::Folder::new();
    let openwrt = "config service 'home6'\n\
                   option enabled '1'\n\
                   option service_name 'dynv6.com'\n\
                   option domain 'home.example.org'\n\
                   option password 'made-up'\n\
                   option use_ipv6 '1'\n\
                   option ip_network 'wan6'\n";
    let ddns_go = "dnsconf:\n  - ipv4: { enable: true, gettype: netInterface, netinterface: tun0, \
                   domains: [vpn.example.org] }\n    dns: { name: cloudflare, secret: made-up }\n";

    for (command, text, expected) in [
        ("check --config", openwrt, "instead of the router"),
        ("import", openwrt, "instead of the router"),
        ("import", ddns_go, "add its network to `allow`"),
    ] {
        let path = folder.file("other", text).display().to_string();
        let ran =
            dynflare(command.split(' ').map(str::to_owned).chain([path])).run().await.exits(0);
        assert!(ran.stderr.contains(expected), "{ran:?}");
    }
}

#[dynflare_testkit::test]
async fn rejected_credentials_in_the_file_of_another_client_are_replaced_by_hand() {
    let lab = Lab::new().await;
    let authority = CertificateAuthority::new();
    let refusal = handler(|_| async { reply(401, "badauth") });
    let server = TestHttpServer::https(&authority.loopback(), refusal).await;
    let text = format!(
        "use=web, web={}/\nssl=yes\nprotocol=dyndns2, server={}\nlogin=me\npassword=hushhush\n\
         home.example.org\n",
        lab.sources[0].base(),
        server.address()
    );
    let config = lab.folder.file("ddclient.conf", &text).display().to_string();

    let ca_file = authority.file().display().to_string();
    let variables = [("SSL_CERT_FILE", ca_file.as_str())];
    let ran = run(&lab, &["update", "--config", &config], &variables).await.exits(1);

    assert!(ran.stderr.contains("hint: replace the credentials; Dynflare reads "), "{ran:?}");
    assert!(ran.stderr.contains(&format!("line 5 of `{config}`")), "{ran:?}");
    assert!(!ran.stderr.contains("dynflare login"), "{ran:?}");
}

#[test]
fn the_edit_for_a_script_with_another_lookup_makes_it_usable() {
    let folder = Folder::new();
    let request = "curl \"https://www.duckdns.org/update?domains=home&token=t&ip=$IP\"";
    let check = |lookup: &str| {
        let script = folder.file("update.sh", &format!("IP={lookup}\n{request}\n"));
        dynflare(["check", "--config"]).arg(script).run_blocking()
    };

    let refusal = check("$(docker exec gluetun wget -qO- ifconfig.me)").exits(2).stderr;
    let edit = refusal.split('`').find(|code| code.starts_with("$(")).expect(&refusal);
    check(edit).exits(0);
}
