//! Rounds in which an address family is missing or its detection fails.

use crate::round::fixture::{Account, Play, Says, key, outcomes};
use dynflare_core::desired::record_policy::FamilyRequirement;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::round::RoundMode;
use std::time::Duration;

fn both() -> [RrSetKey; 2] {
    [key("home.example.org", RecordType::A), key("home.example.org", RecordType::Aaaa)]
}

async fn pair(v4: Says, v6: Says) -> Vec<&'static str> {
    let play = Play::new(&Account::default());
    outcomes(&Play { v4, v6, need: FamilyRequirement::IfPresent, ..play }.records(&both()).await)
}

const V4: Says = Says::Address("203.0.113.7");
const V6: Says = Says::Address("2001:db8::7");

#[dynflare_testkit::test(start_paused)]
async fn skips_the_family_that_the_machine_does_not_have() {
    assert_eq!(pair(V4, V6).await, ["changed", "changed"]);
    assert_eq!(pair(V4, Says::NoRoute).await, ["changed", "absent"]);
    assert_eq!(pair(Says::NoRoute, V6).await, ["absent", "changed"]);
    assert_eq!(
        pair(V4, Says::NoAddress).await,
        ["changed", "absent"],
        "the source reports no IPv6 address"
    );
    assert_eq!(
        pair(V4, Says::Nothing).await,
        ["changed", "not-agreed"],
        "a missing answer does not mean that there is no address"
    );
    assert_eq!(pair(V4, Says::Unasked).await, ["changed", "absent"], "no source supports IPv6");
}

#[dynflare_testkit::test(start_paused)]
async fn a_machine_without_any_address_is_offline_and_its_records_are_not_up_to_date() {
    for (v4, v6) in [
        (Says::NoRoute, Says::NoRoute),
        (Says::NoAddress, Says::NoAddress),
        (Says::NoRoute, Says::NoAddress),
    ] {
        assert_eq!(pair(v4, v6).await, ["not-agreed", "not-agreed"], "{v4:?} {v6:?}");
    }
}

/// The outcomes of the AAAA record in four rounds without IPv6, five minutes apart.
async fn rounds_without_v6(
    account: &Account,
    mut saved_state: SavedState,
    v6: Says,
) -> [&'static str; 4] {
    let mut found = [""; 4];
    for (round, found) in (1..).zip(&mut found) {
        let play = Play {
            v6,
            need: FamilyRequirement::IfPresent,
            memory: saved_state,
            ..Play::new(account)
        };
        let finished = Play { now: play.now.plus(Duration::from_secs(300 * round)), ..play }
            .records(&both())
            .await;
        *found = outcomes(&finished)[1];
        saved_state = finished.saved_state;
    }
    found
}

#[dynflare_testkit::test(start_paused)]
async fn reports_a_published_address_as_left_over_after_the_grace_period() {
    for v6 in [Says::NoRoute, Says::NoAddress] {
        for taken_over in [false, true] {
            let account = Account::default();
            if taken_over {
                account.record("home.example.org", "2001:db8::1");
                account.held().records[0].key.rtype = RecordType::Aaaa;
                account.held().records[0].attributes.comment = None;
            }
            let saved_state = Play::new(&account).records(&both()).await.saved_state;
            let found = rounds_without_v6(&account, saved_state, v6).await;
            assert_eq!(
                found,
                ["absent", "absent", "left-over", "left-over"],
                "{v6:?} {taken_over}"
            );
            assert_eq!(account.contents("home.example.org").len(), 2, "the record is kept");
        }
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_record_deleted_by_the_user_is_no_longer_left_over() {
    let account = Account::default();
    let saved_state = Play::new(&account).records(&both()).await.saved_state;
    let without = |seconds, saved_state| Play {
        v6: Says::NoRoute,
        need: FamilyRequirement::IfPresent,
        now: Play::new(&account).now.plus(Duration::from_secs(seconds)),
        memory: saved_state,
        ..Play::new(&account)
    };
    let left_over = |saved_state: &SavedState| {
        saved_state.entries().any(|(_, entry)| entry.left_over.is_some())
    };
    let saved_state = without(300, saved_state).records(&both()).await.saved_state;
    assert!(left_over(&saved_state));
    account.held().records.retain(|record| record.key.rtype == RecordType::A);
    let finished = without(600, saved_state).records(&both()).await;
    assert_eq!((outcomes(&finished)[1], left_over(&finished.saved_state)), ("absent", false));
}

#[dynflare_testkit::test(start_paused)]
async fn does_not_report_missing_ipv6_if_the_machine_never_had_it() {
    let account = Account::default();
    let found = rounds_without_v6(&account, SavedState::default(), Says::NoRoute).await;
    assert_eq!(found, ["absent"; 4]);
    account.record("home.example.org", "2001:db8::99");
    account.held().records[1].key.rtype = RecordType::Aaaa;
    account.held().records[1].attributes.comment = None;
    let found = rounds_without_v6(&account, SavedState::default(), Says::NoRoute).await;
    assert_eq!(found, ["absent"; 4], "the record may belong to another machine");
}

#[dynflare_testkit::test(start_paused)]
async fn does_not_skip_a_family_that_was_requested_explicitly() {
    for v6 in [Says::NoRoute, Says::NoAddress, Says::Nothing] {
        let play = Play { v6, ..Play::new(&Account::default()) };
        assert_eq!(outcomes(&play.records(&both()[1..]).await), ["not-agreed"], "{v6:?}");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_family_without_an_answer_does_not_block_the_other() {
    let account = Account::default();
    let play = Play { v6: Says::Nothing, ..Play::new(&account) };
    assert_eq!(outcomes(&play.records(&both()).await), ["changed", "not-agreed"]);
    assert_eq!(account.contents("home.example.org"), ["203.0.113.7"]);
}

#[dynflare_testkit::test(start_paused)]
async fn publishes_every_address_of_the_machine_and_removes_old_ones() {
    let account = Account::default();
    let both_v4 = Says::Both("203.0.113.7", "203.0.113.9");
    let play = Play { v4: both_v4, v6: Says::Nothing, ..Play::new(&account) };
    let finished = play.records(&both()[..1]).await;
    assert_eq!(account.contents("home.example.org"), ["203.0.113.7", "203.0.113.9"]);
    let play = Play { v4: both_v4, memory: finished.saved_state, ..Play::new(&account) };
    let finished = play.records(&both()[..1]).await;
    assert_eq!(outcomes(&finished), ["unchanged"]);
    let play = Play { memory: finished.saved_state, ..Play::new(&account) };
    play.records(&both()[..1]).await;
    assert_eq!(account.contents("home.example.org"), ["203.0.113.7"]);
}

#[dynflare_testkit::test(start_paused)]
async fn plan_mode_changes_neither_records_nor_state() {
    let account = Account::default();
    account.record("home.example.org", "203.0.113.1");
    let plan = || Play { mode: RoundMode::Plan, ..Play::new(&account) };
    let finished = plan().records(&both()).await;
    assert_eq!(outcomes(&finished), ["pending", "pending"]);
    assert_eq!(finished.saved_state, SavedState::default());
    let finished = plan().sets(&both()).await;
    assert_eq!(outcomes(&finished), ["pending", "pending"]);
    assert_eq!(finished.saved_state, SavedState::default());
    assert_eq!(account.held().written, 0);
}
