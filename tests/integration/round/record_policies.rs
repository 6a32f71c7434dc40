//! Rounds that delete records because the address is gone or the daemon stops, and rounds that
//! refresh records.

use super::fixture::FinishedRound;
use crate::round::fixture::{Account, Play, Says, Write, key, outcomes};
use dynflare_core::Timestamp;
use dynflare_core::desired::record_policy::{CleanupPolicy, RecordPolicy};
use dynflare_core::plan::{KnownValues, PlanNote};
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::round::{AddressInput, RoundMode};
use std::time::Duration;

const NOW: Timestamp = Timestamp::from_secs(1_000_000);

fn home() -> [RrSetKey; 1] {
    [key("home.example.org", RecordType::A)]
}

fn deleting() -> RecordPolicy {
    RecordPolicy { on_no_address: CleanupPolicy::Delete, ..RecordPolicy::default() }
}

/// The state after Dynflare has created these records.
fn created(values: &[&str]) -> SavedState {
    let values: Vec<String> = values.iter().map(ToString::to_string).collect();
    let mut saved_state = SavedState::default();
    saved_state.note_known(
        &Play::place(&home()[0]),
        &KnownValues::new(values.clone(), values),
        NOW.minus(Duration::from_hours(24)),
    );
    saved_state
}

/// Runs a round at `now` in which the machine has no address.
async fn without(account: &Account, saved_state: SavedState, now: Timestamp) -> FinishedRound {
    Play {
        v4: Says::NoAddress,
        memory: saved_state,
        now,
        conditions: deleting(),
        ..Play::new(account)
    }
    .records(&home())
    .await
}

#[dynflare_testkit::test(start_paused)]
async fn deletes_a_record_without_an_address_after_the_grace_period() {
    let account = Account::default();
    account.record("home.example.org", "203.0.113.1");
    let mut saved_state = created(&["203.0.113.1"]);
    for at in [0, 200, 400] {
        let finished = without(&account, saved_state, NOW.plus(Duration::from_secs(at))).await;
        assert_eq!(outcomes(&finished), ["grace"], "{at}");
        saved_state = finished.saved_state;
    }
    let finished = without(&account, saved_state, NOW.plus(Duration::from_mins(10))).await;
    assert_eq!(outcomes(&finished), ["changed"]);
    assert_eq!(account.contents("home.example.org"), Vec::<String>::new());
    let finished = without(&account, finished.saved_state, NOW.plus(Duration::from_mins(15))).await;
    assert_eq!(outcomes(&finished), ["unchanged"], "the record is already deleted");
    let play = Play {
        conditions: deleting(),
        memory: finished.saved_state,
        now: NOW.plus(Duration::from_secs(901)),
        ..Play::new(&account)
    };
    let finished = play.records(&home()).await;
    assert_eq!(outcomes(&finished), ["changed"], "the record is created again with the address");
    account.record("home.example.org", "203.0.113.1");
    let finished =
        without(&account, finished.saved_state, NOW.plus(Duration::from_secs(902))).await;
    assert_eq!(outcomes(&finished), ["grace"], "a new absence starts a new grace period");
}

#[dynflare_testkit::test(start_paused)]
async fn deletes_nothing_by_default_or_if_the_absence_is_not_certain() {
    for (v4, conditions) in [
        (Says::NoAddress, RecordPolicy::default()),
        (Says::NoRoute, RecordPolicy { grace: Duration::ZERO, ..deleting() }),
        (Says::Nothing, RecordPolicy { grace: Duration::ZERO, ..deleting() }),
    ] {
        let account = Account::default();
        account.record("home.example.org", "203.0.113.1");
        let finished = Play { v4, conditions, ..Play::new(&account) }.records(&home()).await;
        assert_eq!(outcomes(&finished), ["not-agreed"], "{v4:?}");
        assert_eq!(account.contents("home.example.org"), ["203.0.113.1"]);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn an_unknown_address_restarts_the_grace_period() {
    let account = Account::default();
    account.record("home.example.org", "203.0.113.1");
    let mut saved_state = created(&["203.0.113.1"]);
    for at in [0, 300] {
        saved_state =
            without(&account, saved_state, NOW.plus(Duration::from_secs(at))).await.saved_state;
    }
    let silent = Play {
        v4: Says::Nothing,
        memory: saved_state,
        now: NOW.plus(Duration::from_secs(400)),
        conditions: deleting(),
        ..Play::new(&account)
    };
    let saved_state = silent.records(&home()).await.saved_state;
    let finished = without(&account, saved_state, NOW.plus(Duration::from_secs(700))).await;
    assert_eq!(outcomes(&finished), ["grace"]);
    assert_eq!(account.contents("home.example.org"), ["203.0.113.1"]);
}

#[dynflare_testkit::test(start_paused)]
async fn plan_shows_a_pending_deletion_and_changes_no_state() {
    let account = Account::default();
    account.record("home.example.org", "203.0.113.1");
    let mut saved_state = created(&["203.0.113.1"]);
    for at in [0, 300] {
        saved_state =
            without(&account, saved_state, NOW.plus(Duration::from_secs(at))).await.saved_state;
    }
    let plan = |now| Play {
        v4: Says::NoAddress,
        mode: RoundMode::Plan,
        memory: saved_state.clone(),
        now,
        conditions: deleting(),
        ..Play::new(&account)
    };
    let finished = plan(NOW.plus(Duration::from_secs(500))).records(&home()).await;
    assert_eq!((outcomes(&finished), &finished.saved_state), (vec!["grace"], &saved_state));
    let finished = plan(NOW.plus(Duration::from_mins(10))).records(&home()).await;
    assert_eq!((outcomes(&finished), &finished.saved_state), (vec!["pending"], &saved_state));
    assert_eq!(account.contents("home.example.org"), ["203.0.113.1"]);
}

#[dynflare_testkit::test(start_paused)]
async fn does_not_delete_more_managed_records_than_the_template_creates() {
    let account = Account::default();
    account.record("home.example.org", "203.0.113.1");
    account.record("home.example.org", "203.0.113.2");
    let saved_state = created(&["203.0.113.1", "203.0.113.2"]);
    let play = Play {
        conditions: RecordPolicy { grace: Duration::ZERO, ..deleting() },
        memory: saved_state,
        ..Play::new(&account)
    };
    let finished = Play { v4: Says::NoAddress, ..play }.records(&home()).await;
    assert_eq!(outcomes(&finished), ["guarded"]);
    assert_eq!(account.contents("home.example.org").len(), 2);
}

fn stopping(account: &Account) -> Play {
    let conditions = RecordPolicy { on_stop: CleanupPolicy::Delete, ..RecordPolicy::default() };
    Play {
        addresses: AddressInput::Withdrawn,
        v4: Says::Nothing,
        v6: Says::Nothing,
        conditions,
        ..Play::new(account)
    }
}

fn set(values: &[&str]) -> RrSet {
    let values = values.iter().map(|value| (*value).to_owned()).collect();
    RrSet { key: home()[0].clone(), ttl: Some(300), values }
}

#[dynflare_testkit::test(start_paused)]
async fn deletes_managed_records_on_shutdown_without_detecting_an_address() {
    let account = Account::default();
    account.record("home.example.org", "203.0.113.1");
    account.record("home.example.org", "203.0.113.99");
    account.held().records[1].attributes.comment = Some("somebody's".to_owned());
    let finished =
        Play { memory: created(&["203.0.113.1"]), ..stopping(&account) }.records(&home()).await;
    assert_eq!(outcomes(&finished), ["changed"]);
    assert_eq!(account.contents("home.example.org"), ["203.0.113.99"]);
    assert_eq!(finished.detections.len(), 0);
    let finished =
        Play { memory: finished.saved_state, ..stopping(&account) }.records(&home()).await;
    assert_eq!(outcomes(&finished), ["unchanged"]);
}

#[dynflare_testkit::test(start_paused)]
async fn keeps_a_marked_record_that_dynflare_may_not_have_created_and_explains_it() {
    let account = Account::default();
    account.record("home.example.org", "203.0.113.1");
    let finished = stopping(&account).records(&home()).await;
    assert_eq!(outcomes(&finished), ["unchanged"]);
    let [PlanNote::NotCreated(kept)] = finished.records[0].notes.as_slice() else {
        panic!("{:?}", finished.records[0].notes)
    };
    assert_eq!(kept.content, "203.0.113.1");

    // It is updated as usual, and is reported as outdated when the address is gone.
    let saved_state = Play::new(&account).records(&home()).await.saved_state;
    assert_eq!(account.contents("home.example.org"), ["203.0.113.7"]);
    let found = without(&account, saved_state, NOW).await;
    assert_eq!(outcomes(&found), ["absent"]);
    let mut saved_state = found.saved_state;
    for at in [300, 600] {
        saved_state =
            without(&account, saved_state, NOW.plus(Duration::from_secs(at))).await.saved_state;
    }
    assert_eq!(
        outcomes(&without(&account, saved_state, NOW.plus(Duration::from_mins(15))).await),
        ["left-over"]
    );
    assert_eq!(account.contents("home.example.org"), ["203.0.113.7"]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_created_record_stays_deletable_after_updates_and_lost_responses() {
    for write in [Write::Done, Write::DonePanic, Write::FirstUnclear] {
        let account = Account::default();
        account.writing("example.org", &[write, Write::Done]);
        let created = Play::new(&account).records(&home()).await;
        account.writing("example.org", &[write, Write::Done]);
        let moved = Play {
            v4: Says::Address("203.0.113.8"),
            memory: created.saved_state,
            ..Play::new(&account)
        };
        let moved = moved.records(&home()).await;
        assert_eq!(
            (outcomes(&moved), account.contents("home.example.org")),
            (vec!["changed"], vec!["203.0.113.8".to_owned()])
        );
        let finished =
            Play { memory: moved.saved_state, ..stopping(&account) }.records(&home()).await;
        assert_eq!(outcomes(&finished), ["changed"], "{write:?}");
        assert_eq!(account.contents("home.example.org"), Vec::<String>::new(), "{write:?}");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_second_record_blocks_no_update_if_the_managed_one_is_known() {
    let next = |account: &Account, saved_state| Play {
        v4: Says::Address("203.0.113.8"),
        memory: saved_state,
        ..Play::new(account)
    };
    // An existing record with the current address is taken over without a change. Then another
    // client adds one.
    let account = Account::default();
    account.record("home.example.org", "203.0.113.7");
    account.held().records[0].attributes.comment = None;
    let saved_state = Play::new(&account).records(&home()).await.saved_state;
    account.record("home.example.org", "203.0.113.99");
    account.held().records[1].attributes.comment = None;
    assert_eq!(outcomes(&next(&account, saved_state).records(&home()).await), ["changed"]);
    assert_eq!(account.contents("home.example.org"), ["203.0.113.8", "203.0.113.99"]);

    let account = Account::default();
    account.held().sets.insert(home()[0].clone(), set(&["203.0.113.7"]));
    let saved_state = Play::new(&account).sets(&home()).await.saved_state;
    account.held().sets.insert(home()[0].clone(), set(&["203.0.113.7", "203.0.113.99"]));
    assert_eq!(outcomes(&next(&account, saved_state).sets(&home()).await), ["changed"]);
    assert_eq!(account.held().sets[&home()[0]].values, ["203.0.113.8", "203.0.113.99"]);
}

#[dynflare_testkit::test(start_paused)]
async fn deletes_only_managed_values_of_an_rrset_on_shutdown_and_forgets_them() {
    let account = Account::default();
    let wrote = Play::new(&account).sets(&home()).await;
    account.held().sets.insert(home()[0].clone(), set(&["203.0.113.7", "203.0.113.99"]));
    let play = Play { memory: wrote.saved_state, ..stopping(&account) };
    let finished = play.sets(&home()).await;
    assert_eq!(outcomes(&finished), ["changed"]);
    assert_eq!(account.held().sets[&home()[0]].values, ["203.0.113.99"]);
    assert_eq!(finished.saved_state.managed_values(&Play::place(&home()[0])), Vec::<String>::new());
}

#[dynflare_testkit::test(start_paused)]
async fn updates_an_rrset_that_was_taken_over_and_keeps_it_on_shutdown() {
    let account = Account::default();
    account.held().sets.insert(home()[0].clone(), set(&["203.0.113.1"]));
    let wrote = Play::new(&account).sets(&home()).await;
    assert_eq!(
        (outcomes(&wrote), account.held().sets[&home()[0]].values.len()),
        (vec!["changed"], 1)
    );
    let moved =
        Play { v4: Says::Address("203.0.113.8"), memory: wrote.saved_state, ..Play::new(&account) };
    let wrote = moved.sets(&home()).await;
    let finished = Play { memory: wrote.saved_state, ..stopping(&account) }.sets(&home()).await;
    assert_eq!(outcomes(&finished), ["unchanged"]);
    assert_eq!(account.held().sets[&home()[0]].values, ["203.0.113.8"]);

    // The value is still managed, so the next daemon finds it among other values.
    account.held().sets.insert(home()[0].clone(), set(&["203.0.113.8", "203.0.113.99"]));
    let moved = Play {
        v4: Says::Address("203.0.113.9"),
        memory: finished.saved_state,
        ..Play::new(&account)
    };
    let wrote = moved.sets(&home()).await;
    assert_eq!(account.held().sets[&home()[0]].values, ["203.0.113.9", "203.0.113.99"]);

    // After the RRset was deleted, Dynflare creates a new one, and deletes it on shutdown.
    account.held().sets.remove(&home()[0]);
    let wrote = Play { memory: wrote.saved_state, ..Play::new(&account) }.sets(&home()).await;
    Play { memory: wrote.saved_state, ..stopping(&account) }.sets(&home()).await;
    assert!(account.held().sets.get(&home()[0]).is_none_or(|set| set.values.is_empty()));
}

#[dynflare_testkit::test(start_paused)]
async fn reports_a_failed_or_unconfirmed_deletion_on_shutdown() {
    let account = Account::default();
    account.record("home.example.org", "203.0.113.1");
    let stopping = || Play { memory: created(&["203.0.113.1"]), ..stopping(&account) };
    account.writing("example.org", &[Write::Denied]);
    assert_eq!(outcomes(&stopping().records(&home()).await), ["failed"]);
    account.writing("example.org", &[Write::Panic]);
    assert_eq!(outcomes(&stopping().records(&home()).await), ["unconfirmed"]);
}

#[dynflare_testkit::test(start_paused)]
async fn rewrites_an_up_to_date_rrset_after_the_refresh_interval() {
    let account = Account::default();
    let play = |saved_state, now| Play {
        memory: saved_state,
        now,
        conditions: RecordPolicy {
            refresh_after: Some(Duration::from_hours(1)),
            ..RecordPolicy::default()
        },
        ..Play::new(&account)
    };
    let mut saved_state = SavedState::default();
    for (at, expected, written) in
        [(0, "changed", 1), (3_599, "unchanged", 1), (3_600, "changed", 2), (7_199, "unchanged", 2)]
    {
        let finished = play(saved_state, NOW.plus(Duration::from_secs(at))).sets(&home()).await;
        assert_eq!(
            (outcomes(&finished), account.held().written),
            (vec![expected], written),
            "{at}"
        );
        saved_state = finished.saved_state;
    }
    account.writing("home.example.org", &[Write::Forgotten, Write::Done]);
    let finished = play(saved_state, NOW.plus(Duration::from_secs(10_000))).sets(&home()).await;
    assert_eq!(
        (outcomes(&finished), account.held().written),
        (vec!["changed"], 4),
        "the result was unknown, so the write is repeated"
    );
    let finished =
        play(SavedState::default(), NOW.plus(Duration::from_secs(10_001))).sets(&home()).await;
    assert_eq!(
        outcomes(&finished),
        ["changed"],
        "the age of the RRset is unknown without saved state"
    );
    assert_eq!(
        outcomes(
            &play(finished.saved_state, NOW.plus(Duration::from_secs(10_002))).sets(&home()).await
        ),
        ["unchanged"]
    );
}

#[dynflare_testkit::test(start_paused)]
async fn does_not_refresh_an_rrset_right_after_an_unconfirmed_change() {
    let account = Account::default();
    account.held().sets.insert(home()[0].clone(), set(&["203.0.113.1"]));
    account.writing("home.example.org", &[Write::DonePanic, Write::Done]);
    let conditions =
        RecordPolicy { refresh_after: Some(Duration::from_hours(1)), ..RecordPolicy::default() };
    let finished = Play { conditions, ..Play::new(&account) }.sets(&home()).await;
    assert_eq!((outcomes(&finished), account.held().written), (vec!["changed"], 1));
    assert_eq!(account.held().sets[&home()[0]].values, ["203.0.113.7"]);
}
