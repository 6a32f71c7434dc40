//! Rounds with adapters that panic, return no result, apply only some changes, or respond late.

use crate::round::fixture::{Account, Play, Write, key, outcomes};
use dynflare_core::Timestamp;
use dynflare_core::fault::FaultClass;
use dynflare_core::plan::KnownValues;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_report::event::{ApplyProgress, RecordOutcome};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};

fn at(text: &str) -> RrSetKey {
    key(text, RecordType::A)
}

fn two_zones() -> [RrSetKey; 2] {
    [at("home.example.org"), at("home.example.com")]
}

#[dynflare_testkit::test]
async fn a_panic_in_one_zone_does_not_affect_the_other_zones_of_the_account() {
    let account = Account::default();
    account.writing("example.org", &[Write::Panic]);
    let finished = Play::new(&account).records(&two_zones()).await;
    assert_eq!(outcomes(&finished), ["unconfirmed", "changed"]);
    assert_eq!(account.contents("home.example.com"), ["203.0.113.7"]);

    let account = Account::default();
    account.held().lists_that_panic.push("example.org".to_owned());
    let finished = Play::new(&account).records(&two_zones()).await;
    assert_eq!(outcomes(&finished), ["failed", "changed"]);
    let RecordOutcome::Failed(fault, ApplyProgress::Nothing) = &finished.records[0].outcome else {
        unreachable!()
    };
    assert_eq!(
        (fault.class, fault.said.as_deref()),
        (FaultClass::Unexpected, Some("planted in the list of example.org"))
    );
}

#[dynflare_testkit::test]
async fn checks_the_actual_records_after_a_panic_during_a_write() {
    let account = Account::default();
    account.writing("example.org", &[Write::DonePanic]);
    let finished = Play::new(&account).records(&[at("home.example.org")]).await;
    assert_eq!(outcomes(&finished), ["changed"]);
    assert_eq!(account.held().written, 1);

    let account = Account::default();
    account.writing("home.example.org", &[Write::DonePanic]);
    account.writing("cellar.example.org", &[Write::Panic, Write::Done]);
    let keys = [at("home.example.org"), at("cellar.example.org"), at("attic.example.org")];
    let finished = Play::new(&account).sets(&keys).await;
    assert_eq!(outcomes(&finished), ["changed", "changed", "changed"]);
    assert_eq!(account.held().written, 4);
}

#[dynflare_testkit::test]
async fn a_change_without_a_result_is_unconfirmed() {
    let account = Account::default();
    account.writing("example.org", &[Write::Forgotten]);
    let finished = Play::new(&account).records(&two_zones()).await;
    assert_eq!(outcomes(&finished), ["unconfirmed", "changed"]);
    assert_eq!(account.contents("home.example.org"), [""; 0]);
}

#[dynflare_testkit::test]
async fn reports_a_partly_applied_change_that_was_then_refused_as_partial() {
    let account = Account::default();
    // Two records created by Dynflare: one is updated, the other deleted.
    let created = ["203.0.113.1", "203.0.113.2"].map(str::to_owned).to_vec();
    for value in &created {
        account.record("home.example.org", value);
    }
    let mut state = SavedState::default();
    state.note_known(
        &Play::place(&at("home.example.org")),
        &KnownValues::new(created.clone(), created),
        Timestamp::from_secs(1),
    );
    account.writing("example.org", &[Write::FirstUnclear, Write::Denied]);
    let finished =
        Play { memory: state, ..Play::new(&account) }.records(&[at("home.example.org")]).await;
    let RecordOutcome::Failed(fault, progress) = &finished.records[0].outcome else {
        panic!("{:?}", finished.records[0])
    };
    assert_eq!((fault.class, *progress), (FaultClass::Denied, ApplyProgress::Partial));
}

#[dynflare_testkit::test(start_paused)]
async fn does_not_wait_for_a_slow_provider_and_reports_its_result_later() {
    let account = Account::default();
    account.writing("example.org", &[Write::Late]);
    let (late, mut later) = mpsc::unbounded_channel();
    let (began, play) = (Instant::now(), Play { late: Some(late), ..Play::new(&account) });
    let home = [at("home.example.org")];
    let finished = play.records(&home).await;
    assert_eq!((finished.records.len(), began.elapsed().as_secs()), (0, 1));
    let told = later.recv().await.expect("the late result is reported");
    assert_eq!((told.len(), told[0].outcome.as_str(), &told[0].key), (1, "changed", &home[0]));
    assert_eq!((later.recv().await.is_none(), began.elapsed().as_secs()), (true, 60));

    // The receiver is gone, so the write is cancelled.
    account.held().records.clear();
    let (late, later) = mpsc::unbounded_channel();
    Play { late: Some(late), ..Play::new(&account) }.records(&home).await;
    drop(later);
    sleep(Duration::from_secs(100)).await;
    assert_eq!(account.contents("home.example.org"), [""; 0]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_cancelled_round_writes_nothing_afterwards() {
    let (account, home) = (Account::default(), [at("home.example.org")]);
    account.writing("example.org", &[Write::Late]);
    let round = Play::new(&account).records(&home);
    assert!(timeout(Duration::from_secs(30), round).await.is_err());
    assert_eq!(account.held().written, 1, "the write had begun");
    sleep(Duration::from_secs(60)).await;
    assert_eq!(account.contents("home.example.org"), [""; 0]);
}
