//! An import is finished when the next update is quiet. Each client's file is imported, and run
//! against the records as that client leaves them. The update then changes nothing and warns of
//! nothing, unless the import has announced the difference.

use crate::support::import::{private, run};
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_import::Tool;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::port;
use std::fs;
use std::sync::{Arc, Mutex};

const ADDRESS: &str = "203.0.113.7";

/// In the files, `SECRET` stands for the token, and `ZONE_ID` for the ID of `example.org`.
const CURL: &str = r#"curl -X PUT "https://api.cloudflare.com/client/v4/zones/ZONE_ID/dns_records/1" -H "Authorization: Bearer SECRET" --data "{\"type\":\"A\",\"name\":\"home.example.org\",\"content\":\"$(curl ifconfig.me)\",\"ttl\":120,\"proxied\":false}""#;
const DDCLIENT: &str = "use=web\nmax-interval=25d\nprotocol=cloudflare, zone=example.org, ttl=1, \
                        login=token, password=SECRET home.example.org\n";
const DDNS_GO: &str = "dnsconf:
- ipv4:
    enable: true
    gettype: url
    url: https://myip.ipip.net
    domains: ['home.example.org?comment=nas']
  dns: {name: cloudflare, secret: SECRET}
  ttl: '600'
";
const DDNS_UPDATER: &str = r#"{"settings": [{"provider": "cloudflare", "zone_identifier": "ZONE_ID", "domain": "home.example.org", "ttl": 600, "token": "SECRET", "proxied": true, "ip_version": "ipv4"}]}"#;
const DNESS: &str = "[[domains]]\ntype = \"cloudflare\"\ntoken = \"SECRET\"\n\
                     zone = \"example.org\"\nrecords = [\"home.example.org\"]\n";
const DUCKDNS: &str = "docker run -e SUBDOMAINS=home -e TOKEN=t lscr.io/linuxserver/duckdns\n";
const DYNFLARE: &str = "0 * * * * CLOUDFLARE_API_TOKEN=SECRET /usr/bin/dynflare -r \
                        cloudflare:example.org:A:home\n";
const FAVONIA: &str = "CLOUDFLARE_API_TOKEN=SECRET\nDOMAINS=home.example.org\nIP6_PROVIDER=none\n\
                       PROXIED=false\nTTL=300\nRECORD_COMMENT=at home\n";
const GODNS: &str = r#"{"provider": "Cloudflare", "login_token": "SECRET", "domains": [{"domain_name": "example.org", "sub_domains": ["home"]}], "ip_urls": ["https://api.ipify.org"], "ip_type": "IPv4", "proxied": true}"#;
const INADYN: &str = "forced-update = 604800\nprovider cloudflare.com {\nusername = example.org\n\
                      password = SECRET\nhostname = home.example.org\nttl = 1\n\
                      proxied = false\n}\n";
const NEWFUTURE: &str = r#"{"dns": "cloudflare", "token": "SECRET", "ipv4": ["home.example.org"], "index4": "public", "ttl": 300, "extra": {"comment": "at home"}}"#;
const OPENWRT: &str = "config service 'home'
  option enabled '1'
  option service_name 'cloudflare.com-v4'
  option lookup_host 'home.example.org'
  option domain 'home@example.org'
  option username 'Bearer'
  option password 'SECRET'
";
const OZNU: &str = "API_KEY=SECRET\nZONE=example.org\nSUBDOMAIN=home\nPROXIED=false\n";
const TIMOTHYMILLER: &str = r#"{"cloudflare": [{"authentication": {"api_token": "SECRET"}, "zone_id": "ZONE_ID", "subdomains": [{"name": "home", "proxied": false}]}], "a": true, "aaaa": false, "ttl": 300}"#;

fn home() -> FakeRecord {
    FakeRecord::new("A", "home.example.org", ADDRESS)
}

/// A client's file, and the record that the client keeps with it. `None` for Duck DNS.
fn sample(tool: Tool) -> Option<(&'static str, FakeRecord)> {
    Some(match tool {
        Tool::Curl => (CURL, home().ttl(120)),
        Tool::Ddclient => (DDCLIENT, home()),
        Tool::Ddns => (NEWFUTURE, home().ttl(300).comment("at home")),
        Tool::DdnsGo => (DDNS_GO, home().ttl(600).comment("nas")),
        Tool::DdnsUpdater => (DDNS_UPDATER, home().proxied()),
        Tool::Dness => (DNESS, home().proxied().comment("made by hand")),
        Tool::Duckdns => return None,
        Tool::Dynflare => (DYNFLARE, home().ttl(120)),
        Tool::Favonia => (FAVONIA, home().ttl(300).comment("at home")),
        Tool::Godns => (GODNS, home().proxied()),
        Tool::Inadyn => (INADYN, home()),
        Tool::Openwrt => (OPENWRT, home().ttl(120).proxied()),
        Tool::Oznu => (OZNU, home().ttl(180)),
        Tool::Timothymiller => (TIMOTHYMILLER, home().ttl(300)),
    })
}

/// Imports a file for a zone with this record. Returns the lab and the import's report.
async fn import(file: &str, record: FakeRecord) -> (Lab, String) {
    let lab = Lab::new().await;
    let zone_id = lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab.cloudflare.add_record("example.org", record);
    lab.folder.file("old", &file.replace("SECRET", TOKEN).replace("ZONE_ID", &zone_id));

    let arguments = ["import", "old", "--output", "dynflare.toml", "--zone", "example.org"];
    let report = run(lab.folder.path(), &arguments).exits(0).stderr;
    use_server(&lab, &format!("{}/client/v4", lab.api()));
    (lab, report)
}

/// Sends the requests of the imported account, which is the last table, to this server.
fn use_server(lab: &Lab, base_url: &str) {
    let path = lab.folder.path().join("dynflare.toml");
    let imported = fs::read_to_string(&path).expect("the configuration");
    fs::write(path, format!("{imported}base_url = \"{base_url}\"\n")).expect("a file");
}

async fn run_imported(lab: &Lab, command: &str) -> TestOutput {
    run_with(lab, command, "dynflare.toml").await
}

async fn run_with(lab: &Lab, command: &str, config: &str) -> TestOutput {
    let program = dynflare([command, "--config", config]).current_dir(lab.folder.path());
    program
        .env("STATE_DIRECTORY", lab.folder.path().join("state"))
        .env("DYNFLARE_POOL", format!("static:{ADDRESS}"))
        .env("DYNFLARE_QUORUM", "1")
        .env("DYNFLARE_ALLOW", "203.0.113.0/24")
        .env("DYNFLARE_CONFIRM", "false")
        .run()
        .await
}

#[dynflare_testkit::test]
async fn the_first_update_after_each_client_is_quiet() {
    for (file, record) in Tool::ALL.iter().copied().filter_map(sample) {
        let (lab, _) = import(file, record).await;

        let update = run_imported(&lab, "update").await;
        assert_eq!((update.code, update.text().as_str()), (0, ""), "{file}");
        assert_eq!(lab.cloudflare.writes().len(), 0, "{file}");
    }
}

#[dynflare_testkit::test]
async fn a_record_that_is_older_than_the_comment_of_its_client_is_up_to_date() {
    let (lab, _) = import(FAVONIA, home().ttl(300)).await;

    run_imported(&lab, "update").await.exits(0).says("").warns("");
    let status = run_imported(&lab, "status").await.stdout;
    assert!(status.starts_with("up to date: 1 hostname"), "{status}");
}

#[dynflare_testkit::test]
async fn a_warning_about_an_edit_in_the_dashboard_has_been_announced() {
    let proxy = "stays proxied, and Dynflare warns";
    let ttl = "Dynflare warns if it differs";

    for (file, record, announcement, warning) in [
        (FAVONIA, home().proxied(), proxy, "the proxy is on"),
        (FAVONIA, home().ttl(60), ttl, "the TTL is 60 s"),
        (DDCLIENT, home().ttl(60), ttl, "the TTL is 60 s"),
    ] {
        let (lab, report) = import(file, record).await;

        let update = run_imported(&lab, "update").await.exits(0);
        assert!(report.contains(announcement), "{report}");
        assert!(update.stderr.contains(warning), "{update:?}");
        assert_eq!(lab.cloudflare.writes().len(), 0, "{file}");
    }
}

/// Duck DNS cannot list its records, so Dynflare sends the address that the hostname already has.
#[dynflare_testkit::test]
async fn the_first_update_at_duck_dns_only_repeats_the_ipv4_address() {
    let queries = Arc::new(Mutex::new(Vec::new()));
    let received = Arc::clone(&queries);
    let server = TestHttpServer::http(handler(move |request| {
        let query = request.uri().query().unwrap_or_default().to_owned();
        received.lock().expect("the mutex is not poisoned").push(query);
        async { reply(200, format!("OK\n{ADDRESS}\n\nNOCHANGE")) }
    }))
    .await;

    let lab = Lab::new().await;
    lab.folder.file("old", DUCKDNS);
    run(lab.folder.path(), &["import", "old", "--output", "dynflare.toml"]).exits(0);
    use_server(&lab, server.base());

    run_imported(&lab, "update").await.exits(0).says("").warns("");
    let queries = queries.lock().expect("the mutex is not poisoned");
    let [query] = queries.as_slice() else { panic!("{queries:?}") };
    assert!(query.contains(&format!("ip={ADDRESS}")) && !query.contains("ipv6"), "{query}");
}

#[dynflare_testkit::test]
async fn a_script_that_loses_its_argument_gets_a_note_if_the_file_is_used_directly() {
    let lab = Lab::new().await;
    let file = format!(
        "postscript=/bin/true\nuse=ip, ip=192.0.2.1\nprotocol=dyndns2, server={}, login=me, \
         password=made home.example.org\n",
        port::refusing_tcp()
    );
    private(&lab.folder.file("ddclient.conf", &file));

    for command in ["check", "plan", "update", "doctor"] {
        let output = dynflare([command, "--config", "ddclient.conf"])
            .current_dir(lab.folder.path())
            .env("STATE_DIRECTORY", lab.folder.path().join("state"))
            .env("DYNFLARE_CONFIRM", "false")
            .run()
            .await;

        let text = output.text();
        let line = text.lines().find(|line| line.contains("`postscript`")).expect(&text);
        assert!(line.contains("note") && text.contains("not run it as root"), "{text}");
    }
}

#[dynflare_testkit::test]
async fn a_webhook_gets_one_note_from_cron_and_no_warning_from_doctor() {
    let server = TestHttpServer::http(handler(|_| async { reply(200, "") })).await;
    let lab = Lab::new().await;
    let file = format!(
        "webhookurl: {0}/hook\ndnsconf:\n- ipv4: {{enable: true, domains: [home.example.org]}}\n  \
         dns: {{name: callback, id: '{0}/set?ip=#{{ip}}&name=#{{domain}}'}}\n",
        server.base()
    );
    private(&lab.folder.file("ddns-go.yaml", &file));

    let first = run_with(&lab, "update", "ddns-go.yaml").await.exits(0);
    assert!(first.stderr.contains("note: `webhookurl`"), "{first:?}");
    run_with(&lab, "update", "ddns-go.yaml").await.exits(0).warns("");

    // The exit code also depends on this machine's network.
    let doctor = run_with(&lab, "doctor", "ddns-go.yaml").await.text();
    assert!(doctor.contains("note: configuration: `webhookurl`"), "{doctor}");
}
