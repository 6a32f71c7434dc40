//! What a provider shows is never overlooked, and its surprises only affect their own record.

mod earlier_records;
mod lab;

use crate::fake::Fake;
use crate::fakes::godaddy::{ClassicGoDaddy, GoDaddy};
use crate::interrupted::find_fake;
use crate::running_fake::{NAME, RunningFake, Trouble, With, ZONE, key, name};
use crate::store::FakeRecord;
use dynflare_core::fault::FaultClass;
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::RecordType::{self, A, Aaaa};
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_messages::clean::Cleaner;
use dynflare_provider::Adapter;
use dynflare_report::warning::{has_difference, warnings};
use lab::{Addresses, Surprise, SurpriseLab};

const FIRST: Addresses = ["192.0.2.1", "2001:db8::1"];
const SECOND: Addresses = ["192.0.2.2", "2001:db8::2"];

const HOME: [(&str, RecordType); 1] = [(NAME, A)];
const SECOND_NAME: &str = "nas.example.org";

#[track_caller]
fn assert_outcomes(events: &[RecordEvent], expected: &[&str]) {
    let outcomes: Vec<&RecordOutcome> = events.iter().map(|event| &event.outcome).collect();
    let words: Vec<&str> = outcomes.iter().map(|outcome| outcome.as_str()).collect();
    assert_eq!(words, expected, "{outcomes:?}");
}

#[track_caller]
fn assert_reported(event: &RecordEvent, value: &str) {
    let found = warnings(event, &Cleaner::default());
    let [warning] = found.as_slice() else { panic!("{event:?}") };
    assert!(warning.cause.contains(&format!("\"{value}\" is not an IP address")), "{warning:?}");
    assert_eq!(warning.hint.as_deref(), Some("delete this value at the provider"));
    // The daemon keeps such a warning until it reads the record again.
    assert!(warning.differs && has_difference(event));
}

pub(crate) async fn waits_for_a_record_that_is_listed_late(fake: &'static dyn Fake) {
    let mut lab = SurpriseLab::new(fake, Surprise::LateListing(5)).await;

    assert_outcomes(&lab.run(&HOME, FIRST).await, &["changed"]);
    assert_outcomes(&lab.run(&HOME, FIRST).await, &["unchanged"]);
    assert_eq!(lab.values(NAME, A), [FIRST[0]]);
}

#[dynflare_testkit::test]
async fn waits_as_long_as_tencent_cloud_documents() {
    let mut lab = SurpriseLab::new(find_fake("tencentcloud"), Surprise::LateListing(30)).await;
    assert_outcomes(&lab.run(&HOME, FIRST).await, &["changed"]);
}

#[dynflare_testkit::test]
async fn a_record_that_stays_unlisted_is_not_created_twice() {
    let mut lab = SurpriseLab::new(find_fake("vultr"), Surprise::LateListing(3600)).await;
    assert_outcomes(&lab.run(&HOME, FIRST).await, &["unconfirmed"]);
    assert_outcomes(&lab.run(&HOME, FIRST).await, &["failed"]);
    assert_eq!(lab.api().created.len(), 1);

    lab.api().surprise = Surprise::None;
    assert_outcomes(&lab.run(&HOME, FIRST).await, &["unchanged"]);
}

#[dynflare_testkit::test]
async fn a_run_that_ends_while_it_waits_has_noted_the_unlisted_record() {
    let lab = SurpriseLab::new(find_fake("vultr"), Surprise::LateListing(3600)).await;
    let round = lab.round(&HOME, FIRST);
    let state = round.state.clone();
    let record_key = round.records[0].account_rrset_key();

    let run = tokio::time::timeout(std::time::Duration::from_secs(10), Box::pin(round.run())).await;
    assert!(run.is_err() && state.lock().is_never_listed(&record_key));
}

pub(crate) async fn counts_a_record_that_is_listed_twice_once(fake: &'static dyn Fake) {
    let mut lab = SurpriseLab::new(fake, Surprise::DoubleListing).await;
    lab.api().store.add(NAME, "A", FIRST[0], 3600);

    assert_outcomes(&lab.run(&HOME, SECOND).await, &["changed"]);
    assert_eq!(lab.values(NAME, A), [SECOND[0]]);
}

#[dynflare_testkit::test]
async fn other_name_servers_at_porkbun_fail_every_run_but_no_deletion() {
    let porkbun = find_fake("porkbun");
    let mut lab = SurpriseLab::new(porkbun, Surprise::Warning("other nameservers are used")).await;

    for _ in 0..2 {
        let events = lab.run(&HOME, FIRST).await;
        assert_outcomes(&events, &["failed"]);
        let fault = events[0].outcome.fault().expect("a failure");
        assert!(fault.what.contains("the domain uses other name servers"), "{fault}");
    }

    let round = lab.round(&HOME, FIRST);
    let Adapter::RrSets(adapter) = round.accounts.values().next().expect("an account") else {
        panic!("Porkbun has RRsets")
    };
    let zone = adapter.find_zone(Some(&name(ZONE)), &name(NAME)).await.expect("the zone");
    let expect = adapter.get(&zone, &key(NAME, A)).await.expect("the record is listed");
    let deletion = RrSetReplacement { expect, values: Vec::new(), ttl: 600 };
    adapter.replace(&zone, &deletion).await.expect("the record is deleted");
    assert_eq!(lab.values(NAME, A), [""; 0]);

    lab.api().surprise = Surprise::None;
    assert_outcomes(&lab.run(&HOME, FIRST).await, &["changed"]);
    assert_outcomes(&lab.run(&HOME, FIRST).await, &["unchanged"]);
}

pub(crate) async fn reports_a_value_that_is_no_address(fake: &'static dyn Fake) {
    let mut lab = SurpriseLab::new(fake, Surprise::None).await;
    lab.api().store.add(NAME, "A", "website-builder", 3600);

    for expected in ["changed", "unchanged"] {
        let events = lab.run(&HOME, FIRST).await;
        assert_outcomes(&events, &[expected]);
        assert_reported(&events[0], "website-builder");
        assert_eq!(lab.values(NAME, A), [FIRST[0], "website-builder"]);
    }
}

async fn replaces_the_parking_value(fake: &'static dyn Fake) {
    let mut lab = SurpriseLab::new(fake, Surprise::None).await;
    lab.api().store.add(NAME, "A", "Parked", 600);

    for addresses in [FIRST, SECOND] {
        let events = lab.run(&HOME, addresses).await;
        assert_outcomes(&events, &["changed"]);
        assert_eq!(warnings(&events[0], &Cleaner::default()), []);
        assert_eq!(lab.values(NAME, A), [addresses[0]]);
    }
}

#[dynflare_testkit::test]
async fn a_token_replaces_the_parking_value_of_godaddy() {
    replaces_the_parking_value(&GoDaddy).await;
}

#[dynflare_testkit::test]
async fn a_classic_key_replaces_the_parking_value_of_godaddy() {
    replaces_the_parking_value(&ClassicGoDaddy).await;
}

#[dynflare_testkit::test]
async fn a_parking_value_next_to_an_address_is_reported_and_does_not_stop_updates() {
    let mut lab = SurpriseLab::new(&GoDaddy, Surprise::None).await;
    lab.api().store.add(NAME, "A", "Parked", 600);
    lab.api().store.add(NAME, "A", FIRST[0], 600);

    let events = lab.run(&HOME, SECOND).await;
    assert_reported(&events[0], "Parked");
    assert_eq!(lab.values(NAME, A), [SECOND[0], "Parked"]);
}

/// Updates three records twice. The provider refuses the second one.
async fn updates_the_others(
    fake: &'static dyn Fake,
    refused: (&str, RecordType),
    surprise: Surprise,
) {
    let mut lab = SurpriseLab::new(fake, surprise).await;
    let records = [(NAME, A), refused, ("www.example.org", A)];

    for addresses in [FIRST, SECOND] {
        assert_outcomes(&lab.run(&records, addresses).await, &["changed", "failed", "changed"]);
        assert_eq!(lab.values(NAME, A), [addresses[0]]);
        assert_eq!(lab.values("www.example.org", A), [addresses[0]]);
    }
}

pub(crate) async fn a_refused_name_does_not_stop_the_others(fake: &'static dyn Fake) {
    let surprise = Surprise::Refusal(|record| record.name == SECOND_NAME, 403);
    updates_the_others(fake, (SECOND_NAME, A), surprise).await;
}

pub(crate) async fn a_refused_aaaa_record_does_not_stop_the_others(fake: &'static dyn Fake) {
    let surprise = Surprise::Refusal(|record| record.rtype == "AAAA", 400);
    updates_the_others(fake, (NAME, Aaaa), surprise).await;
}

async fn with_address(fake: &'static dyn Fake) -> RunningFake {
    RunningFake::filled(fake, |store| drop(store.insert(FakeRecord::address(FIRST[0])))).await
}

pub(crate) async fn a_test_write_is_no_failure(fake: &'static dyn Fake) {
    let world = with_address(fake).await;
    let set = world.get(&key(NAME, A)).await;

    // The test also accepts that a write without a change is invalid.
    if let Err(fault) = world.adapter.rewrite(&world.zone().await, &set).await {
        assert_eq!(fault.class, FaultClass::Invalid, "{fault}");
    }
    assert_eq!(world.values(NAME, "A"), [FIRST[0]]);
}

#[dynflare_testkit::test]
async fn a_test_write_during_an_outage_is_a_failure() {
    let world = with_address(find_fake("alidns")).await;
    let set = world.get(&key(NAME, A)).await;

    world.trouble(With::Writes, Trouble::Broken);
    let result = world.adapter.rewrite(&world.zone().await, &set).await;
    assert_eq!(result.map_err(|fault| fault.class), Err(FaultClass::Unconfirmed));
}
