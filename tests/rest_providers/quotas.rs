//! Dynflare stays within the requests that a provider allows in a day or a month, or says so
//! beforehand.

use crate::commands::{ADDRESS, User};
use crate::fake::Fake;
use crate::fakes::godaddy::ClassicGoDaddy;
use crate::interrupted::find_fake;
use crate::running_fake::{NAME, RunningFake, key};
use crate::store::Store;
use crate::zone_round::{NEW, OLD, ZoneRounds};
use dynflare_core::record::RecordType;
use dynflare_provider::{SharedResponses, rest};

/// The APIs that list a zone for several hostnames, with the number of pages for 1,200 RRsets.
fn listing_fakes() -> [(&'static dyn Fake, usize); 3] {
    [(find_fake("desec"), 3), (find_fake("godaddy"), 13), (&ClassicGoDaddy, 3)]
}

fn hostnames(count: usize) -> Vec<String> {
    (0..count).map(|number| format!("host{number}.example.org")).collect()
}

fn add_addresses(store: &mut Store, names: &[String]) {
    for name in names {
        store.add(name, "A", "192.0.2.1", 3600);
    }
}

fn requests(world: &RunningFake) -> usize {
    world.state.lock().expect("the mutex is not poisoned").asked.len()
}

async fn requests_of_update(user: &User) -> usize {
    let before = requests(&user.world);
    user.run("update").await.assert_success();
    requests(&user.world) - before
}

#[dynflare_testkit::test(start_paused)]
async fn a_run_without_changes_needs_two_requests_for_30_hostnames() {
    for (fake, _) in listing_fakes() {
        let rounds = ZoneRounds::new(fake, 30, 30).await;
        rounds.complete(OLD).await;
        assert_eq!(rounds.requests(), 2, "{}", fake.id());
    }
}

#[dynflare_testkit::test(start_paused)]
async fn creating_30_hostnames_stays_far_below_desecs_50_requests_a_minute() {
    let rounds = ZoneRounds::new(find_fake("desec"), 30, 0).await;
    rounds.complete(NEW).await;

    // The zones, the records before and after, the minimum TTL, the aliases, and three batches.
    assert_eq!(rounds.requests(), 5 + 3 * 2);
}

#[dynflare_testkit::test]
async fn a_large_zone_is_read_completely_but_not_for_a_single_record() {
    let mut names = hostnames(1_200);
    names.sort();

    for (fake, pages) in listing_fakes() {
        let world = RunningFake::filled(fake, |store| add_addresses(store, &names)).await;
        let zone = world.zone().await;

        let indices = [0, 999, 1_199].into_iter().chain(485..512);
        let keys: Vec<_> = indices.map(|index| key(&names[index], RecordType::A)).collect();
        let responses = SharedResponses::new(&keys);
        for key in &keys {
            let set = world.adapter.get_shared(&zone, key, &responses).await.expect("a listing");
            assert_eq!(set.values, ["192.0.2.1"], "{} {key}", fake.id());
        }
        assert_eq!(requests(&world), pages, "{}", fake.id());

        let responses = SharedResponses::new(&keys[..1]);
        world.adapter.get_shared(&zone, &keys[0], &responses).await.expect("a listing");
        assert_eq!(requests(&world), pages + 1, "{}", fake.id());
    }
}

#[dynflare_testkit::test]
async fn a_few_hostnames_in_a_large_zone_are_requested_one_by_one_after_the_first_page() {
    let names = hostnames(2_600);

    for (fake, _) in listing_fakes() {
        let world = RunningFake::filled(fake, |store| add_addresses(store, &names)).await;
        let zone = world.zone().await;

        let keys =
            [&names[0], &names[2_599], "new.example.org"].map(|name| key(name, RecordType::A));
        let responses = SharedResponses::new(&keys);
        for (key, count) in keys.iter().zip([1, 1, 0]) {
            let set = world.adapter.get_shared(&zone, key, &responses).await.expect("a listing");
            assert_eq!(set.values, ["192.0.2.1"].repeat(count), "{} {key}", fake.id());
        }

        assert_eq!(requests(&world), 1 + keys.len(), "{}", fake.id());
        assert_eq!(world.adapter.unforeseen_reads(), keys.len() - 1, "{}", fake.id());
    }
}

#[dynflare_testkit::test]
async fn only_the_first_run_finds_out_that_a_zone_is_too_large_to_list() {
    let names = hostnames(2_600);
    let (own, others) = names.split_at(6);

    for (fake, _) in listing_fakes() {
        let world = RunningFake::filled(fake, |store| {
            add_addresses(store, others);
            for name in own {
                store.add(name, "A", ADDRESS, 3600);
            }
        });
        let user = User::at(fake, world.await);
        let entry = |name| format!("{}:example.org:A:{name}", fake.id());
        let entries: Vec<String> = own.iter().map(entry).collect();
        user.configure(&entries, "confirm = false");

        assert_eq!(requests_of_update(&user).await, 3 + entries.len(), "{}", fake.id());
        assert_eq!(requests_of_update(&user).await, entries.len(), "{}", fake.id());
        assert_eq!(user.world.writes(), 0, "{}", fake.id());
    }
}

#[dynflare_testkit::test]
async fn a_record_without_an_address_costs_no_request_for_desecs_minimum_ttl() {
    let fake = find_fake("desec");
    let world = RunningFake::filled(fake, |store| drop(store.add(NAME, "A", ADDRESS, 3600)));
    let user = User::at(fake, world.await);
    user.configure(&[format!("desec:auto:A+AAAA:{NAME}")], "confirm = false");

    assert_eq!(requests_of_update(&user).await, 2);
}

#[dynflare_testkit::test]
#[ignore = "needs the system's resolver"]
async fn doctor_includes_the_pages_of_a_large_zone_in_its_estimate() {
    let names = hostnames(150);
    let user = User::new(find_fake("godaddy")).await;
    user.configure(&names[..4], "");
    user.run("doctor").await.assert_lacks("GoDaddy allows");

    add_addresses(&mut user.world.state.lock().expect("the mutex is not poisoned").store, &names);
    let monthly_requests = (288 * 3 + 8 * 3) * 31;
    user.run("doctor").await.assert_shows(&format!("five minutes needs about {monthly_requests}"));
}

#[dynflare_testkit::test]
async fn two_hostnames_in_a_large_zone_at_godaddy_need_two_requests() {
    let names = hostnames(250);
    let world =
        RunningFake::filled(find_fake("godaddy"), |store| add_addresses(store, &names)).await;
    let zone = world.zone().await;

    let keys = [0, 249].map(|index| key(&names[index], RecordType::A));
    let responses = SharedResponses::new(&keys);
    for key in &keys {
        let set = world.adapter.get_shared(&zone, key, &responses).await.expect("a listing");
        assert_eq!(set.values, ["192.0.2.1"], "{key}");
    }
    assert_eq!(requests(&world), 2);
}

#[dynflare_testkit::test(start_paused)]
async fn the_estimates_agree_with_the_requests_of_a_run() {
    for row in rest::ROWS.iter().filter(|row| row.info.quota.is_some()) {
        for count in [1, 2, 4] {
            let case = format!("{count} at {}", row.info.id);
            let rounds = ZoneRounds::new(find_fake(row.info.id), count, count).await;
            let estimate = row.estimate_requests(rounds.keys.iter().map(|key| (None, key)));

            rounds.complete(OLD).await;
            let unchanged = rounds.requests();
            assert_eq!(unchanged, estimate.zone_lookups + estimate.reads, "{case}");

            // Here both addresses are known at once, so deSEC gets one batch instead of two.
            let saved = if row.info.id == "desec" { 2 } else { 0 };
            rounds.complete(NEW).await;
            let changed = rounds.requests() - unchanged;
            assert_eq!(changed + saved, estimate.reads + estimate.address_change, "{case}");
        }
    }
}

#[dynflare_testkit::test]
async fn generate_cron_only_warns_if_its_line_would_exceed_the_quota() {
    let two_zones = ["easydns:example.org:A:home", "easydns:example.net:A:home"].map(String::from);
    for (id, records, expected) in [
        ("desec", hostnames(30), None),
        ("godaddy", hostnames(2), None),
        ("godaddy", hostnames(4), None),
        ("godaddy", hostnames(30), Some("GoDaddy allows 20000 requests a month")),
        ("easydns", two_zones[..1].to_vec(), None),
        ("easydns", two_zones.to_vec(), Some("needs about 580 for the account `easydns`")),
        ("internetbs", hostnames(1), Some("or run the job hourly")),
        ("internetbs", hostnames(15), Some("set `audit_interval = \"2h\"`")),
        ("internetbs", hostnames(30), Some("make the others CNAME records")),
    ] {
        let user = User::new(find_fake(id)).await;
        user.configure(&records, "");

        let outcome = user.run("generate cron").await;
        outcome.assert_success();
        outcome.assert_shows("*/5 * * * *");
        match expected {
            Some(text) => outcome.assert_shows(text),
            None => outcome.assert_lacks(" allows "),
        }
        assert_eq!(requests(&user.world), 0);
    }
}

#[dynflare_testkit::test]
#[ignore = "needs the system's resolver"]
async fn init_and_doctor_name_the_quota_that_a_cron_job_would_exceed() {
    let message = "Internet.bs allows 3000 requests a month, but a cron job";
    let user = User::new(find_fake("internetbs")).await;

    user.init(&format!("{NAME} --generate cron")).await.assert_shows(message);
    user.run("doctor").await.assert_shows(message);
}

#[dynflare_testkit::test]
async fn the_recommended_audit_interval_ends_the_note_about_the_service() {
    let setting = "audit_interval = \"2h\"";
    let user = User::new(find_fake("internetbs")).await;

    user.configure(&hostnames(15), "");
    user.run("check").await.assert_shows(setting);

    user.configure(&hostnames(15), setting);
    let outcome = user.run("check").await;
    outcome.assert_success();
    outcome.assert_lacks(" allows ");
}
