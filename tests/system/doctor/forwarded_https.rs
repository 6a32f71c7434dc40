//! `dynflare doctor` with a hostname that is proxied at Cloudflare, and has a LAN address in
//! Pi-hole. Pi-hole's DNS server is derived from dnsmasq, which stands in for it here.

use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestProcess;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::lab::{LabBind, LabHost, LabTopology, NetworkLab, echo};
use dynflare_testkit::requirements::installed;
use serde_json::json;

const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";
const PIHOLE: &str = "192.168.77.1";
const NAME: &str = "cloud.example.org";
const RULE: &str = r"`(^|\.)example\.org$;querytype=AAAA,HTTPS;reply=nodata`";

fn start_dnsmasq(lab: &NetworkLab, options: &[&str]) -> TestProcess {
    let upstream = format!("--server={}", LabBind::V4);
    let entry = format!("--host-record={NAME},192.168.77.50");
    let usual = ["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts"];

    let server = lab.spawn_in(LabHost::ROUTER, &[&usual, options, &[&upstream, &entry]].concat());
    server.logs_blocking("using nameserver");
    server
}

fn start_pihole_api(lab: &NetworkLab) -> TestHttpServer {
    let api = handler(|request| async move {
        let body = if request.uri().path() == "/api/auth" {
            json!({ "session": { "valid": true, "sid": "9N80JpYyHRBX", "validity": 1800 } })
        } else {
            let hosts = ["direct.example.org", NAME].map(|name| format!("192.168.77.50 {name}"));
            json!({ "config": { "dns": { "hosts": hosts } } })
        };
        reply(200, body.to_string())
    });
    TestHttpServer::http_on(lab.listen(LabHost::ROUTER, &format!("{PIHOLE}:80")), api)
}

fn start_cloudflare(lab: &NetworkLab) -> TestHttpServer {
    let cloudflare = FakeCloudflare::new();
    cloudflare.add_token(TOKEN, FakePermissions::all());
    cloudflare.add_zone(FakeZone::new("example.org"));

    let record = FakeRecord::new("A", NAME, &lab.wan().to_string()).comment("dynflare");
    cloudflare.add_record("example.org", FakeRecord { proxied: true, ..record });
    TestHttpServer::http_on(lab.listen(LabHost::HOME, "127.0.0.1:8080"), cloudflare.handler())
}

#[dynflare_testkit::test(multi_thread)]
async fn warns_only_while_the_local_server_returns_the_https_record() {
    if !installed(&["dnsmasq"]) {
        return;
    }
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    let Some(upstream) = LabBind::start(&lab) else { return };
    upstream.change(&lab, &format!("update add {NAME} 300 HTTPS 1 . alpn=h2"));
    let _echo = echo(lab.listen(LabHost::INTERNET, "198.51.100.10:80"));
    let _apis = [start_pihole_api(&lab), start_cloudflare(&lab)];

    let folder = Folder::new();
    let text = format!(
        "version = 1\nconfirm = false\nquorum = 1\npool = [\"url:http://198.51.100.10/\"]\n\
         allow = [\"203.0.113.0/24\"]\nstate_dir = \"{}\"\n\
         records = [\"cloudflare:example.org:A:cloud\", \
         \"pihole:example.org:A:cloud?source=192.168.77.50\"]\n\
         [providers.cloudflare]\n\
         token = \"{TOKEN}\"\nbase_url = \"http://127.0.0.1:8080/client/v4\"\n\
         [providers.pihole]\n\
         server = \"http://{PIHOLE}\"\npassword = \"s3cr3t-password\"\n",
        folder.path().display()
    );
    let config = folder.file("dynflare.toml", &text).display().to_string();
    let doctor = || lab.run(LabHost::HOME, dynflare(["doctor", "-v", "--config", &config])).text();

    let unasked = doctor();
    assert!(unasked.contains("note: record: browsers at home may be unable"), "{unasked}");
    assert!(unasked.contains(RULE), "{unasked}");

    let dnsmasq = start_dnsmasq(&lab, &[]);
    assert!(lab.dig(LabHost::HOME, PIHOLE, &[NAME, "A"]).contains("192.168.77.50"));
    let forwarded = doctor();
    assert!(forwarded.contains("warning: record: `pihole` returns an HTTPS record"), "{forwarded}");
    assert!(forwarded.contains(RULE), "{forwarded}");

    // Dynflare knows nothing about Cloudflare, and the first hostname has no HTTPS record.
    let direct = "pihole:example.org:A:direct?source=192.168.77.50";
    folder.file("dynflare.toml", &text.replace("cloudflare:example.org:A:cloud", direct));
    let only_local = doctor();
    assert!(only_local.contains(&format!("returns an HTTPS record for {NAME}")), "{only_local}");
    folder.file("dynflare.toml", &text);
    drop(dnsmasq);

    // Like Pi-hole's rule, this option results in an answer without records.
    let _dnsmasq = start_dnsmasq(&lab, &["--local=/example.org/"]);
    let denied = doctor();
    assert!(denied.contains("cloud.example.org A at pihole"), "{denied}");
    assert!(!denied.contains("HTTPS record"), "{denied}");
}
