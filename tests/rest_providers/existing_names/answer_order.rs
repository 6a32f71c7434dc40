//! The verdict about a new site does not depend on the order in which sources and the provider
//! answer.

use crate::program::dynflare;
use dynflare_core::pacing::random::Random;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeZone};
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestCommand, wait_until};
use dynflare_testkit::home_zones::{self, ZONES, value, zone_of};
use dynflare_testkit::http_server::{Handler, TestHttpServer};
use std::sync::{Arc, Mutex};
use std::time::Duration;

const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";

/// A first run, in which nginx has the site `photos`. The pool and the source `wan` both report the
/// home's address.
struct FirstRun {
    cloudflare: FakeCloudflare,
    api: TestHttpServer,
    pool: FakeEcho,
    wan: FakeEcho,
    folder: Folder,
}

impl FirstRun {
    /// Each seed gives other delays.
    async fn new(records: &str, seed: u64) -> Self {
        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        for zone in ZONES {
            cloudflare.add_zone(FakeZone::new(zone));
        }
        for record in home_zones::parse(records) {
            cloudflare.add_record(zone_of(&record.name).expect("a zone"), record);
        }

        let mut random = Random::new(seed);
        let mut delays = [Duration::ZERO, Duration::from_millis(250)];
        if random.chance(1, 2) {
            delays.reverse();
        }
        let [pool, wan] = delays.map(|delay| EchoAnswer::After(delay, home_address().into()));

        Self {
            api: TestHttpServer::http(with_random_delays(cloudflare.handler(), random)).await,
            cloudflare,
            pool: FakeEcho::http(pool).await,
            wan: FakeEcho::http(wan).await,
            folder: Folder::new(),
        }
    }

    fn command(&self, entries: &[&str]) -> TestCommand {
        std::fs::create_dir(self.folder.path().join("nginx")).expect("a new folder");
        self.folder.file("nginx/sites.conf", "server { server_name photos.example.org; }");

        let config = format!(
            "version = 1\nrecords = {entries:?}\nconfirm = false\nallow = ['203.0.113.0/24']\n\
             pool = ['url:{}/']\npanel = 1\nquorum = 1\nsources.wan.spec = 'url:{}/'\n\
             discovery = {{ nginx = 'nginx', domains = ['example.org'] }}\n\
             providers.cloudflare = {{ token = '{TOKEN}', base_url = '{}/client/v4' }}\n",
            self.pool.base(),
            self.wan.base(),
            self.api.base(),
        );
        dynflare(["update"])
            .env("DYNFLARE_CONFIG", self.folder.file("dynflare.toml", &config))
            .env("STATE_DIRECTORY", self.folder.path().join("state"))
    }

    fn zones(&self) -> String {
        home_zones::describe(&ZONES.map(|zone| self.cloudflare.records(zone)).concat())
    }
}

fn home_address() -> EchoAnswer {
    EchoAnswer::address(value("4"))
}

fn with_random_delays(api: Handler, random: Random) -> Handler {
    let random = Mutex::new(random);
    Arc::new(move |request| {
        let delay = Duration::from_millis(random.lock().expect("no panic").below(40));
        let api = Arc::clone(&api);
        Box::pin(async move {
            tokio::time::sleep(delay).await;
            api(request).await
        })
    })
}

#[dynflare_testkit::test]
async fn every_order_of_answers_gives_the_same_verdict() {
    for (records, entry, expected) in [
        ("@=4+", "vpn.example.org?source=wan&proxied=false", "@=4+ photos=4 vpn=4"),
        // Unlike the site, these entries name their zone.
        ("@=4+", "cloudflare:example.org:A:vpn?source=wan&proxied=false", "@=4+ photos=4 vpn=4"),
        ("", "cloudflare:example.org:A:www?source=wan&proxied=true", "www=4+"),
        ("@=4+ vpn=OLD4", "cloudflare:example.org:A:vpn?source=wan", "@=4+ photos=4 vpn=4"),
        // The second domain is updated at the same time as the first.
        ("", "www.example.net?source=wan&proxied=true", "www.net=4+"),
        ("@.net=4+", "vpn.example.net?source=wan&proxied=false", "@.net=4+ photos=4 vpn.net=4"),
    ] {
        for seed in 0..4 {
            let run = FirstRun::new(records, seed).await;
            let output = run.command(&[entry]).run().await;
            assert_eq!(run.zones(), expected, "{entry}, seed {seed}: {output:?}");
        }
    }
}

#[dynflare_testkit::test]
async fn a_slow_source_delays_no_record_that_needs_no_verdict() {
    for (records, expected) in [("", "photos=4 www=4"), ("www=OLD4+", "www=4+")] {
        let run = FirstRun::new(records, 0).await;
        let (held, release) = home_address().held();
        run.wan.set_answer(held);

        let entries = ["www.example.org", "cloudflare:example.org:A:vpn?source=wan&proxied=false"];
        let update = tokio::spawn(run.command(&entries).run());
        wait_until("the others are written", async || run.zones() == expected).await;

        drop(release);
        update.await.expect("no panic").exits(0);
        assert!(run.zones().contains("photos=4 vpn=4"), "{}", run.zones());
    }
}
