//! Others delete or change a value at the provider.

use crate::round::fixture::{Account, Play, Says, key, outcomes};
use dynflare_core::decision::safety::SafetyLimits;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_report::warning::correction_warning;

const HOME: &str = "home.example.org";
const OWN: &str = "203.0.113.7";
const OTHER: &str = "203.0.113.99";

fn keys() -> [RrSetKey; 1] {
    [key(HOME, RecordType::A)]
}

fn play(account: &Account, memory: SavedState) -> Play {
    Play { memory, ..Play::new(account) }
}

#[dynflare_testkit::test(start_paused)]
async fn the_record_of_others_is_not_taken_over_after_the_own_one_was_deleted() {
    let account = Account::default();
    account.record(HOME, OWN);
    account.record(HOME, OTHER);
    account.held().records[1].attributes.comment = None;
    let mut state = Play::new(&account).records(&keys()).await.saved_state;

    for _ in 0..2 {
        account.held().records.retain(|record| record.content != OWN);
        state = play(&account, state).records(&keys()).await.saved_state;
        assert_eq!(account.contents(HOME), [OWN, OTHER]);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn the_value_of_others_in_a_set_is_not_taken_over_after_the_own_one_was_deleted() {
    let account = Account::default();
    let set_values = |values: &[&str]| {
        let values = values.iter().map(ToString::to_string).collect();
        account.held().sets.get_mut(&keys()[0]).expect("the set exists").values = values;
    };
    let state = Play::new(&account).sets(&keys()).await.saved_state;
    set_values(&[OWN, OTHER]);
    let state = play(&account, state).sets(&keys()).await.saved_state;

    set_values(&[OTHER]);
    let saved = serde_json::to_string(&state).expect("JSON");
    let state = play(&account, serde_json::from_str(&saved).expect("a state"))
        .sets(&keys())
        .await
        .saved_state;
    assert_eq!(account.held().sets[&keys()[0]].values, [OWN, OTHER]);

    // An unknown value has replaced the own one.
    set_values(&["203.0.113.98"]);
    play(&account, state).sets(&keys()).await;
    assert_eq!(account.held().sets[&keys()[0]].values, [OWN]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_deleted_record_gets_its_proxy_back() {
    let (account, mut state) = (Account::default(), SavedState::default());
    state.details_mut(&Play::place(&keys()[0])).proxied = true;

    play(&account, state).records(&keys()).await;
    assert_eq!(account.held().records[0].attributes.proxied, Some(true));
}

#[dynflare_testkit::test(start_paused)]
async fn repeated_corrections_cause_a_warning_and_are_limited_but_do_not_delay_a_new_address() {
    let (account, mut state) = (Account::default(), SavedState::default());
    let (place, now) = (Play::place(&keys()[0]), Play::new(&account).now);
    for changes in 1..=SafetyLimits::default().changes_per_hour {
        state = play(&account, state).records(&keys()).await.saved_state;
        assert_eq!(correction_warning(state.changes(&place), now).is_some(), changes > 2);
        account.held().records[0].content = OTHER.to_owned();
    }

    let limited = play(&account, state).records(&keys()).await;
    assert_eq!(outcomes(&limited), ["guarded"]);

    // The new address is corrected, too.
    let mut state = limited.saved_state;
    for _ in 0..3 {
        let round = Play { v4: Says::Address("203.0.113.8"), ..play(&account, state) };
        state = round.records(&keys()).await.saved_state;
        assert_eq!(account.contents(HOME), ["203.0.113.8"]);
        account.held().records[0].content = OTHER.to_owned();
    }
}
