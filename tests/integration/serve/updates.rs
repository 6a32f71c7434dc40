//! Update requests to the real program, which changes records at a provider.

use crate::support::pi_hole::PiHole;
use crate::support::serving::{Serving, ask, get};
use crate::support::update_requests::{account, update, word};
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::signal::Signal;
use std::net::TcpStream;

const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";

fn cloudflare_with_zone() -> FakeCloudflare {
    let cloudflare = FakeCloudflare::new();
    cloudflare.add_zone(FakeZone::new("example.org"));
    cloudflare.add_token(TOKEN, FakePermissions::all());
    cloudflare
}

/// The configuration of a server that keeps its zone at this Cloudflare.
fn cloudflare_config(api: &TestHttpServer, account_table: &str) -> String {
    format!(
        "version = 1\n\
         allow = [\"203.0.113.0/24\"]\n\
         [providers.cloudflare]\n\
         token = \"{TOKEN}\"\n\
         base_url = \"{}/client/v4\"\n\
         [serve]\n\
         listen = [\"127.0.0.1:0\"]\n\
         [serve.limits]\n\
         requests_per_minute = 100000\n\
         updates_per_minute = 100000\n\
         [serve.zones.\"example.org\"]\n\
         provider = \"cloudflare\"\n\
         {account_table}",
        api.base()
    )
}

#[dynflare_testkit::test(multi_thread)]
async fn ends_its_session_at_the_provider_when_it_stops() {
    let pihole = PiHole::new().await;
    let folder = Folder::new();
    let (table, head) = account(&folder, &["box.example.org"]);
    let config = format!(
        "version = 1\nallow = [\"203.0.113.0/24\"]\n{}[serve]\nlisten = [\"127.0.0.1:0\"]\n\
         [serve.zones.\"example.org\"]\nprovider = \"pihole\"\n{table}",
        pihole.account()
    );
    let mut serving = Serving::start(&folder, &config, &["web"]);
    let answer = get(&serving.at("web"), &update("box.example.org", "203.0.113.7"), &head);
    assert_eq!(word(&answer), "good 203.0.113.7");
    assert_eq!(pihole.take_sessions(), (1, 1));
    serving.signal(Signal::TERM);
    serving.process.finish_blocking().exits(0);
    assert_eq!(pihole.take_sessions(), (0, 0));
}

#[dynflare_testkit::test(multi_thread)]
async fn refuses_to_reveal_a_hidden_address_until_the_record_is_created_by_hand() {
    let cloudflare = cloudflare_with_zone();
    let hidden = FakeRecord::new("A", "example.org", "203.0.113.7").proxied();
    cloudflare.add_record("example.org", hidden);
    let api = TestHttpServer::http(cloudflare.handler()).await;
    let folder = Folder::new();
    let (table, head) = account(&folder, &["*.example.org"]);
    let mut serving = Serving::start(&folder, &cloudflare_config(&api, &table), &["web"]);

    let web = serving.at("web");
    let send = |name, address| word(&get(&web, &update(name, address), &head)).to_owned();
    assert_eq!(send("far.example.org", "203.0.113.9"), "good 203.0.113.9");

    for (name, is_proxied) in [("site.example.org", true), ("vpn.example.org", false)] {
        assert_eq!(send(name, "203.0.113.7"), "!yours");
        assert_eq!(cloudflare.contents("example.org", name, "A"), [""; 0]);

        let record = FakeRecord { proxied: is_proxied, ..FakeRecord::new("A", name, "1.1.1.1") };
        cloudflare.add_record("example.org", record);
        assert_eq!(send(name, "203.0.113.7"), "good 203.0.113.7");

        let records = cloudflare.records("example.org");
        let record = records.iter().find(|record| record.name == name).expect("it exists");
        assert_eq!((record.content.as_str(), record.proxied), ("203.0.113.7", is_proxied));
    }

    let log = serving.says("create the record at Cloudflare, with or without the proxy");
    assert!(!log.contains("proxied="), "{log}");
}

#[dynflare_testkit::test(multi_thread)]
async fn combines_simultaneous_updates_and_answers_unchanged_ones_without_a_request() {
    let cloudflare = cloudflare_with_zone();
    let api = TestHttpServer::http(cloudflare.handler()).await;
    let folder = Folder::new();
    let (table, head) = account(&folder, &["*.example.org"]);
    let mut serving = Serving::start(&folder, &cloudflare_config(&api, &table), &["web"]);
    let web = serving.at("web");
    let first = get(&web, &update("h0.example.org", "203.0.113.1"), &head);
    assert_eq!(word(&first), "good 203.0.113.1", "{}", serving.says("cause"));
    let alone = cloudflare.log().len();
    cloudflare.clear_log();
    let all: Vec<_> = (1..=20)
        .map(|number| {
            let (web, head) = (web.clone(), head.clone());
            std::thread::spawn(move || {
                get(&web, &update(&format!("h{number}.example.org"), "203.0.113.2"), &head)
            })
        })
        .collect();
    for one in all {
        assert_eq!(word(&one.join().expect("the thread does not panic")), "good 203.0.113.2");
    }
    let together = cloudflare.log().len();
    assert!(together < alone * 10, "{together} requests for twenty updates, {alone} for one");
    assert_eq!(cloudflare.contents("example.org", "h20.example.org", "A"), ["203.0.113.2"]);
    cloudflare.clear_log();
    let mut kept = TcpStream::connect(&web).expect("the server listens");
    for _ in 0..50 {
        let answer = ask(&mut kept, &update("h7.example.org", "203.0.113.2"), &head);
        assert_eq!(word(&answer), "nochg 203.0.113.2");
    }
    assert_eq!(cloudflare.log().len(), 0);
}
