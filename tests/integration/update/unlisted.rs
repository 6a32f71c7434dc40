//! Hostnames that follow the address because of `update_unlisted`.

mod first_start;
mod ipv6;
mod reports;

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use crate::support::program::dynflare;
use crate::support::receiver::{receiver, wait_for_request};
use crate::support::state::pass_time;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakeRecord, FakeZone};
use dynflare_testkit::harness::{TestCommand, TestOutput, wait_for};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::signal::Signal;
use hyper::Method;
use serde_json::{Value, json};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::sync::watch;

const HOME: &str = "cloudflare:example.org:A:home";
const SETTINGS: &str = "records = ['cloudflare:example.org:A:home']\nupdate_unlisted = true";

const OLD: &str = "203.0.113.7";
const NEW: &str = "203.0.113.8";
const THIRD: &str = "203.0.113.9";
const VPS: &str = "198.51.100.80";

/// The seconds after a change at which hostnames are reported.
const WAIT: u64 = 65 * 60;

const REFUSAL: &str = r#"{"success":false,"errors":[{"code":10000,"message":"Forbidden"}]}"#;

/// An account with `example.org`, in which `home` is listed, and the further zone `example.net`.
struct Home {
    lab: Lab,
    /// The path of the further zone's records.
    further_path: String,
}

impl Home {
    /// `home.example.org` and these hostnames have the old address.
    async fn with(hostnames: &[&str]) -> Self {
        let lab = Lab::new().await;
        lab.cloudflare.add_zone(FakeZone::new("example.org"));
        let further = lab.cloudflare.add_zone(FakeZone::new("example.net"));

        let home = Self { lab, further_path: format!("/zones/{further}/dns_records") };
        for hostname in ["home.example.org"].iter().chain(hostnames) {
            home.add(FakeRecord::new("A", hostname, OLD));
        }
        home
    }

    fn add(&self, record: FakeRecord) {
        self.lab.cloudflare.add_record(zone_of(&record.name), record);
    }

    /// Changes a record in the dashboard.
    fn set(&self, hostname: &str, address: &str) {
        delete(&self.lab.cloudflare, hostname);
        self.add(FakeRecord::new("A", hostname, address));
    }

    /// The output of a command that only reports.
    async fn report(&self, config: &str, command: &str) -> String {
        self.lab.command(config, &[command]).run().await.text()
    }

    fn addresses<const N: usize>(&self, hostnames: [&str; N]) -> [String; N] {
        hostnames.map(|name| self.lab.cloudflare.contents(zone_of(name), name, "A").join(" "))
    }

    fn state(&self) -> PathBuf {
        self.lab.folder.path().join("state")
    }

    /// An update with this configuration, at this address.
    async fn update(&self, config: &str, address: &str) -> TestOutput {
        say(&self.lab, address);
        self.lab.command(config, &["update"]).run().await.exits(0)
    }

    /// An update whose settings are in variables.
    fn job(&self, records: &str) -> TestCommand {
        let command = self.lab.command(&self.lab.config(""), &["update"]);
        command.env("RECORDS", records).env("DYNFLARE_UPDATE_UNLISTED", "true")
    }

    /// Cloudflare behind a filter that sees the method and the URL of each request first. It can
    /// answer with a status, or with 0 for no answer at all.
    async fn filtered_api(
        &self,
        filter: impl Fn(&Method, &str) -> Option<u16> + Send + Sync + 'static,
    ) -> TestHttpServer {
        let cloudflare = self.lab.cloudflare.handler();
        TestHttpServer::http(handler(move |request| {
            let answer = filter(request.method(), &request.uri().to_string());
            let cloudflare = Arc::clone(&cloudflare);
            async move {
                match answer {
                    None => cloudflare(request).await,
                    Some(0) => std::future::pending().await,
                    Some(status) => reply(status, if status == 403 { REFUSAL } else { "" }),
                }
            }
        }))
        .await
    }
}

fn zone_of(hostname: &str) -> &'static str {
    if hostname.ends_with("example.org") { "example.org" } else { "example.net" }
}

fn say(lab: &Lab, address: &str) {
    (0..5).for_each(|source| lab.say(source, address));
}

fn delete(cloudflare: &FakeCloudflare, hostname: &str) {
    let records = cloudflare.records(zone_of(hostname));
    for record in records.iter().filter(|record| record.name == hostname) {
        cloudflare.remove_record(&record.id);
    }
}

#[dynflare_testkit::test]
async fn only_the_address_of_the_homes_hostnames_changes_and_quiet_runs_cost_nothing() {
    let home = Home::with(&["paused.example.org", "shortened.example.org"]).await;
    let old = |name| FakeRecord::new("A", name, OLD);
    home.add(old("cloud.example.org").proxied().comment("Nextcloud"));
    home.add(old("*.example.net").ttl(300).comment("dynflare"));
    home.add(old("mine.example.org").comment("dynflare:nas"));
    home.add(old("kept-out.example.org").comment("dynflare:other"));
    home.add(FakeRecord::new("A", "mail.example.org", VPS));

    let records = format!("{HOME},cloudflare:example.org:A:paused?paused=true");
    let job = |records: &str| home.job(records).env("DYNFLARE_OWNER", "nas");
    job(&format!("{records},cloudflare:example.org:A:shortened")).run().await.exits(0);
    let before = ["example.org", "example.net"].map(|zone| home.lab.cloudflare.records(zone));

    let status = || {
        let command = home.lab.command(&home.lab.config(""), &["status"]);
        command.env("RECORDS", &records).run()
    };
    let shown = status().await.stdout;
    assert!(!shown.contains("shortened"), "it follows: {shown}");

    say(&home.lab, NEW);
    let ran = job(&records).run().await.exits(0).warns("");
    assert!(ran.stdout.contains(&format!("cloud.example.org A: {OLD} -> {NEW}")), "{ran:?}");
    for (zone, records) in ["example.org", "example.net"].into_iter().zip(before) {
        for (old, new) in records.iter().zip(home.lab.cloudflare.records(zone)) {
            let stays = ["paused.", "kept-out.", "mail."].iter().any(|at| old.name.starts_with(at));
            assert_eq!(new.content, if stays { &old.content } else { NEW }, "{}", old.name);
            assert_eq!((old.proxied, old.ttl, &old.comment), (new.proxied, new.ttl, &new.comment));
        }
    }

    home.lab.cloudflare.clear_log();
    job(&records).run().await.exits(0).says("").warns("");
    assert_eq!(home.lab.cloudflare.log().len(), 1, "only the listed hostname is read");

    let shown = status().await.stdout;
    assert!(shown.contains("unlisted hostnames at Cloudflare follow"), "{shown}");
    assert!(!shown.contains("cloud.") && !shown.contains("shortened"), "{shown}");
    let history = dynflare(["history", "-v"]).env("STATE_DIRECTORY", home.state()).run().await;
    assert!(history.stdout.contains("cloud.example.org"), "{history:?}");

    pass_time(&home.state(), WAIT);
    job(&records).run().await.exits(0).warns("");
}

#[dynflare_testkit::test]
async fn a_detour_and_a_static_address_leave_the_sites_of_a_vps_alone() {
    let home = Home::with(&["cloud.example.org"]).await;
    home.add(FakeRecord::new("A", "shop.example.net", VPS));
    let config = home.lab.config(SETTINGS);
    let sites = || home.addresses(["cloud.example.org", "shop.example.net"]);
    home.update(&config, OLD).await;

    let source = format!("static:{THIRD}");
    let by_hand = ["update", "--source", &source, "--panel", "1", "--quorum", "1"];
    home.lab.command(&config, &by_hand).run().await.exits(0);
    assert_eq!(sites(), [OLD, VPS]);

    home.update(&config, VPS).await;
    assert_eq!(sites(), [VPS, VPS]);
    let doctor = home.lab.command(&config, &["doctor"]).run().await.text();
    assert!(doctor.contains(" cloud.example.org will follow your IP address"), "{doctor}");
    assert!(doctor.contains("shop.example.net also has your IP address, but will not"), "{doctor}");

    home.update(&config, NEW).await;
    assert_eq!(sites(), [NEW, VPS]);
}

#[dynflare_testkit::test]
async fn a_hostname_that_is_taken_out_of_the_list_follows_unless_it_had_its_own_source() {
    let home = Home::with(&["early.example.org", "late.example.org"]).await;
    let late =
        format!("{HOME},cloudflare:example.org:A:late,cloudflare:example.org:A:vps?source={VPS}");
    let run = |name: &str, records: &str| {
        let command = home.lab.command(&home.lab.config("update_unlisted = true"), &[name]);
        command.env("RECORDS", records).run()
    };

    // The user shortens the list and turns the setting on in one step.
    let all = format!("{late},cloudflare:example.org:A:early");
    home.lab.command(&home.lab.config(""), &["update"]).env("RECORDS", all).run().await.exits(0);
    let plan = run("plan", &late).await.text();
    assert!(!plan.contains("no longer updated"), "{plan}");
    run("update", &late).await.exits(0);

    say(&home.lab, VPS);
    run("update", &late).await.exits(0);
    let doctor = run("doctor", HOME).await.text();
    assert!(doctor.contains(" early.example.org and late.example.org will follow"), "{doctor}");

    say(&home.lab, NEW);
    run("update", HOME).await.exits(0);
    let hostnames = ["early.example.org", "late.example.org", "vps.example.org"];
    assert_eq!(home.addresses(hostnames), [NEW, NEW, VPS]);
}

#[dynflare_testkit::test]
async fn a_record_that_is_deleted_or_moved_after_the_listing_stays_so() {
    let home = Home::with(&["deleted.example.net", "stays.example.net"]).await;
    home.add(FakeRecord::new("A", "moved.example.net", OLD).comment("dynflare"));

    let cloudflare = home.lab.cloudflare.clone();
    let path = home.further_path.clone();
    let reads = AtomicUsize::new(0);
    let api = home.filtered_api(move |method, url| {
        // The first read is the listing, and the second one belongs to the round.
        let is_read = method == Method::GET && url.contains(&path);
        if is_read && reads.fetch_add(1, Ordering::SeqCst) == 1 {
            delete(&cloudflare, "deleted.example.net");
            delete(&cloudflare, "moved.example.net");
            let moved = FakeRecord::new("A", "moved.example.net", VPS).comment("dynflare");
            cloudflare.add_record("example.net", moved);
        }
        None
    });
    let api = api.await;
    let config = home.lab.config_at(SETTINGS, api.base());

    home.update(&config, OLD).await;
    home.update(&config, NEW).await;
    let hostnames = ["deleted.example.net", "moved.example.net", "stays.example.net"];
    assert_eq!(home.addresses(hostnames), ["", VPS, NEW]);
}

#[dynflare_testkit::test]
async fn a_failing_zone_is_tried_again_and_a_read_only_one_is_reported() {
    for (status, is_temporary) in [(502, true), (403, false)] {
        let home = Home::with(&["cloud.example.org", "shop.example.net"]).await;
        let path = home.further_path.clone();
        let api = home.filtered_api(move |method, url| {
            (method != Method::GET && url.contains(&path)).then_some(status)
        });
        let api = api.await;
        let failing = home.lab.config_at(SETTINGS, api.base());
        let working = home.lab.config(SETTINGS);
        let sites = || home.addresses(["cloud.example.org", "shop.example.net"]);

        home.update(&failing, OLD).await;
        let note = home.update(&failing, NEW).await.stderr;
        let refusal = "note: cannot update the unlisted hostnames of example.net: ";
        assert!(if is_temporary { note.is_empty() } else { note.starts_with(refusal) }, "{note}");
        assert_eq!(sites(), [NEW, OLD]);

        // A second home gets the old address, in the zone that has followed.
        home.add(FakeRecord::new("A", "parents.example.org", OLD).comment("router"));
        home.update(&working, NEW).await;
        assert_eq!(sites(), [NEW, if is_temporary { NEW } else { OLD }]);
        assert_eq!(home.addresses(["parents.example.org"]), [OLD]);

        pass_time(&home.state(), WAIT);
        let note = home.update(&working, NEW).await.stderr;
        assert_eq!(note.contains("shop.example.net"), !is_temporary, "{note}");
        assert!(!note.contains("update_unlisted"), "it is on: {note}");
    }
}

#[dynflare_testkit::test]
async fn the_run_after_a_kill_between_two_writes_finishes_the_change() {
    let home = Home::with(&["cloud.example.org", "shop.example.net"]).await;
    home.add(FakeRecord::new("A", "mail.example.org", VPS));
    let path = home.further_path.clone();
    let api = home.filtered_api(move |method, url| {
        (method != Method::GET && url.contains(&path)).then_some(0)
    });
    let api = api.await;
    let config = home.lab.config(SETTINGS);
    let sites = || home.addresses(["cloud.example.org", "shop.example.net", "mail.example.org"]);
    home.update(&config, OLD).await;

    say(&home.lab, VPS);
    let mut run = home.lab.command(&home.lab.config_at(SETTINGS, api.base()), &["update"]).spawn();
    let history =
        || std::fs::read_to_string(home.state().join("history.jsonl")).unwrap_or_default();
    wait_for(async || history(), |text| text.contains("cloud.example.org")).await;
    run.kill();
    assert_eq!(sites(), [VPS, OLD, VPS]);

    home.update(&config, VPS).await;
    assert_eq!(sites(), [VPS, VPS, VPS]);
    home.update(&config, NEW).await;
    assert_eq!(sites(), [NEW, NEW, VPS]);
}

#[dynflare_testkit::test]
async fn two_jobs_with_one_state_move_each_hostname_although_they_run_together() {
    let home = Home::with(&["cloud.example.org", "home.example.net", "shop.example.net"]).await;
    home.add(FakeRecord::new("A", "mail.example.net", VPS));
    let jobs = [HOME, "cloudflare:example.net:A:home"];

    for address in [OLD, VPS, NEW] {
        say(&home.lab, address);
        let [first, second] = jobs.map(|records| home.job(records));
        let (first, second) = tokio::join!(first.run(), second.run());
        first.exits(0).warns("");
        second.exits(0).warns("");

        let sites = home.addresses(["cloud.example.org", "shop.example.net", "mail.example.net"]);
        assert_eq!(sites, [address, address, VPS]);
    }
}

#[dynflare_testkit::test]
async fn hostnames_follow_in_the_daemon_if_cloudflare_answers_after_the_round() {
    let home = Home::with(&["cloud.example.org", "shop.example.net"]).await;
    let (open, gate) = watch::channel(true);
    let cloudflare = home.lab.cloudflare.handler();
    let api = TestHttpServer::http(handler(move |request| {
        let (mut gate, cloudflare) = (gate.clone(), Arc::clone(&cloudflare));
        async move {
            gate.wait_for(|is_open| *is_open).await.ok();
            cloudflare(request).await
        }
    }))
    .await;

    let config = home.lab.config_at(SETTINGS, api.base());
    let mut daemon = Daemon::start_in(home.lab, &Start { config: &config, ..Start::default() });
    daemon.has_verified_token().await;
    daemon.shows("unlisted hostnames at Cloudflare follow").await;

    open.send_replace(false);
    say(&daemon.lab, NEW);
    daemon.signal(Signal::USR1);
    let status = async || daemon.asked(&["status", "--json"]).await.stdout;
    let is_late = |text: &String| {
        let status: Value = serde_json::from_str(text).expect("JSON");
        status["status"]["records"][0]["unanswered"].is_u64()
    };
    wait_for(status, is_late).await;

    open.send_replace(true);
    let has_followed = |log: &String| log.contains("cloud.example.org") && log.contains("shop.");
    wait_for(async || daemon.process.log(), has_followed).await;
    assert_eq!(daemon.lab.cloudflare.contents("example.net", "shop.example.net", "A"), [NEW]);
    daemon.says(&format!("home.example.org A at cloudflare: {OLD} -> {NEW}")).await;
    assert!(!daemon.shows("up to date: 1 hostname").await.contains("shop.example.net"));
}

#[dynflare_testkit::test]
async fn with_500_hostnames_the_phone_gets_one_message_and_a_webhook_every_event() {
    let hostnames: Vec<_> = (0..500).map(|number| format!("site{number}.example.net")).collect();
    let home = Home::with(&hostnames.iter().map(String::as_str).collect::<Vec<_>>()).await;
    let (webhook, mut events) = receiver().await;
    let (phone, mut messages) = receiver().await;
    let config = home.lab.config(&format!(
        "{SETTINGS}\n\
         notify.webhook.webhook_url = '{}'\n\
         notify.ntfy = {{ base_url = '{}', topic = 'phone' }}",
        webhook.base(),
        phone.base()
    ));

    home.update(&config, OLD).await;
    home.update(&config, NEW).await.warns("");
    assert_eq!((events.len(), messages.len()), (501, 1));
    wait_for_request(&mut events, "site499.example.net").await;
    wait_for_request(&mut messages, NEW).await;
}

/// Version 0.11.0 has written this file. It had just replaced the old address, and reported a
/// hostname after an earlier change.
#[dynflare_testkit::test]
async fn an_upgrade_with_the_setting_keeps_the_whole_state_and_writes_nothing() {
    const SAVED: &str = include_str!("../state/released/watch-0.11.json");
    let home = Home::with(&["cloud.example.org"]).await;
    delete(&home.lab.cloudflare, "home.example.org");
    home.add(FakeRecord::new("A", "home.example.org", NEW));
    std::fs::create_dir(home.state()).expect("a new folder");
    std::fs::write(home.state().join("memory.json"), SAVED).expect("a new file");

    let mut read = json!(dynflare_engine::state_file::StateFile::open(&home.state()).saved_state);
    read["version"] = json!(1);
    let saved: Value = serde_json::from_str(SAVED).expect("JSON");
    assert_eq!(read, saved);

    let replaced = saved["watch"]["addresses"][OLD]["replaced"].as_i64().expect("a time");
    let now = i64::try_from(dynflare_engine::now().as_secs()).expect("a time");
    crate::support::state::move_times(&home.state(), now - replaced);
    home.update(&home.lab.config(SETTINGS), NEW).await.says("").warns("");
    assert_eq!(home.lab.cloudflare.writes(), []);
}

#[dynflare_testkit::test]
async fn check_says_if_the_setting_has_no_effect_and_plan_says_that_hostnames_follow() {
    let home = Home::with(&[]).await;
    let plan = home.lab.run(SETTINGS, &["plan"]).await.exits(0).text();
    assert!(plan.contains("unlisted hostnames at Cloudflare follow"), "{plan}");
    home.lab.run(SETTINGS, &["check"]).await.exits(0).warns("");

    let check = dynflare(["check"])
        .env("RECORDS", "duckdns:home.duckdns.org")
        .env("DUCKDNS_TOKEN", "a7c4d0ad-114e-40ef-ba1d-d217904a50f2")
        .env("DYNFLARE_UPDATE_UNLISTED", "true");
    let note = check.run().await.exits(0).stderr;
    assert!(note.contains("because none of your listed hostnames is at Cloudflare"), "{note}");
}
