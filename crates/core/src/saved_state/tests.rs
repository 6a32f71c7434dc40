//! Tests of what is stored, and for how long.

use super::{
    AccountRrSetKey, KEPT, KEPT_FOR, LastPush, PastChange, PushCertainty, PushRepeats,
    SavedRrSetState, SavedState, SettingsFingerprint,
};
use crate::Timestamp;
use crate::desired::record_policy::GraceState;
use crate::name::DomainName;
use crate::plan::{KnownValues, ObservedRecords, PlanEffect};
use crate::record::{RecordType, RrSet, RrSetKey};
use alloc::borrow::ToOwned;
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec;
use alloc::vec::Vec;
use core::time::Duration;

const NOW: Timestamp = Timestamp::from_secs(1_800_000_000);

fn place(account: &str) -> AccountRrSetKey {
    let key = RrSetKey {
        name: DomainName::parse("www.example.org").expect("a name"),
        rtype: RecordType::A,
    };
    AccountRrSetKey { account: account.to_owned(), key }
}

fn strings(values: &[&str]) -> Vec<String> {
    values.iter().map(ToString::to_string).collect()
}

fn effect(from: &str, to: &str) -> PlanEffect {
    PlanEffect {
        key: place("").key,
        added: strings(&[to]),
        removed: strings(&[from]),
        deletions: 0,
    }
}

#[test]
fn a_new_record_set_has_no_state() {
    let saved_state = SavedState::default();
    assert_eq!(saved_state.published(&place("home")), None);
    assert_eq!(saved_state.last_written(&place("home")), None);
    assert_eq!(saved_state.managed_values(&place("home")), strings(&[]));
    assert_eq!(saved_state.changes(&place("home")), []);
}

#[test]
fn published_values_are_managed_sorted_and_unique() {
    let mut saved_state = SavedState::default();
    saved_state.note_published(
        &place("home"),
        &strings(&["192.0.2.2", "192.0.2.1", "192.0.2.2"]),
        NOW,
    );
    assert_eq!(
        saved_state.published(&place("home")),
        Some(strings(&["192.0.2.1", "192.0.2.2"]).as_slice())
    );
    assert_eq!(saved_state.managed_values(&place("home")), strings(&["192.0.2.1", "192.0.2.2"]));
    assert_eq!(saved_state.last_written(&place("home")), Some(NOW));
}

#[test]
fn the_pushing_account_is_known_until_other_values_are_published() {
    let (mut saved_state, fingerprint) =
        (SavedState::default(), SettingsFingerprint { salt: 7, mark: [1, 2, 3] });
    saved_state.note_accepted_push(&place("home"), &strings(&["192.0.2.1"]), NOW, fingerprint);
    assert_eq!(saved_state.accepting_account(&place("home")), Some(fingerprint));
    saved_state.note_published(&place("home"), &strings(&["192.0.2.2"]), NOW);
    assert_eq!(saved_state.accepting_account(&place("home")), None);
}

#[test]
fn accounts_and_types_are_separate() {
    let mut saved_state = SavedState::default();
    saved_state.note_published(&place("home"), &strings(&["192.0.2.1"]), NOW);
    assert_eq!(saved_state.published(&place("away")), None);
    let aaaa = AccountRrSetKey {
        key: RrSetKey { rtype: RecordType::Aaaa, ..place("home").key },
        ..place("home")
    };
    assert_eq!(saved_state.published(&aaaa), None);
}

#[test]
fn an_intended_value_is_managed_but_not_published_until_confirmed() {
    let mut saved_state = SavedState::default();
    saved_state.note_published(&place("home"), &strings(&["192.0.2.1"]), NOW);
    saved_state.note_intended(&place("home"), &strings(&["192.0.2.2"]));
    saved_state.note_intended(&place("home"), &strings(&["192.0.2.3"]));
    assert_eq!(saved_state.published(&place("home")), Some(strings(&["192.0.2.1"]).as_slice()));
    assert_eq!(
        saved_state.managed_values(&place("home")),
        strings(&["192.0.2.1", "192.0.2.2", "192.0.2.3"])
    );
    saved_state.note_published(
        &place("home"),
        &strings(&["192.0.2.3"]),
        NOW.plus(Duration::from_secs(1)),
    );
    assert_eq!(saved_state.managed_values(&place("home")), strings(&["192.0.2.3"]));
}

#[test]
fn an_intended_value_alone_is_not_published() {
    let mut saved_state = SavedState::default();
    saved_state.note_intended(&place("home"), &strings(&["192.0.2.2"]));
    assert_eq!(saved_state.published(&place("home")), None);
    assert_eq!(saved_state.managed_values(&place("home")), strings(&["192.0.2.2"]));
}

#[test]
fn an_abandoned_value_is_not_managed() {
    let mut saved_state = SavedState::default();
    saved_state.note_published(&place("home"), &strings(&["192.0.2.1"]), NOW);
    let fresh = saved_state.note_intended(&place("home"), &strings(&["192.0.2.2"]));
    saved_state.forget_intended(&place("home"), &fresh);
    saved_state.forget_intended(&place("elsewhere"), &fresh);
    assert_eq!(saved_state.managed_values(&place("home")), strings(&["192.0.2.1"]));
}

#[test]
fn abandoning_a_write_keeps_the_values_of_earlier_ones() {
    let mut saved_state = SavedState::default();
    saved_state.note_intended(&place("home"), &strings(&["192.0.2.2"]));
    let fresh = saved_state.note_intended(&place("home"), &strings(&["192.0.2.2", "192.0.2.3"]));
    assert_eq!(fresh, strings(&["192.0.2.3"]));
    saved_state.forget_intended(&place("home"), &fresh);
    assert_eq!(saved_state.managed_values(&place("home")), strings(&["192.0.2.2"]));
}

#[test]
fn the_number_of_intended_values_is_limited() {
    let mut saved_state = SavedState::default();
    for count in 0..100 {
        saved_state.note_intended(&place("home"), &[format!("192.0.2.{count}")]);
    }
    let managed = saved_state.managed_values(&place("home"));
    assert_eq!(managed.len(), KEPT);
    assert!(managed.contains(&"192.0.2.99".to_owned()));
}

#[test]
fn only_a_listed_value_is_created_by_dynflare() {
    let (mut saved_state, at) = (SavedState::default(), place("home"));
    let known = KnownValues::new(strings(&["192.0.2.2", "192.0.2.1"]), strings(&["192.0.2.1"]));
    saved_state.note_known(&at, &known, NOW);
    assert_eq!(saved_state.known_values(&at), known);
    assert_eq!(saved_state.known_rrset_values(&at), known);
    saved_state.note_published(&at, &strings(&["192.0.2.2"]), NOW);
    assert_eq!(saved_state.known_values(&at), KnownValues::new(strings(&["192.0.2.2"]), vec![]));
}

#[test]
fn an_intended_value_is_not_created_before_it_is_confirmed() {
    let (mut saved_state, at) = (SavedState::default(), place("home"));
    let created = KnownValues::new(strings(&["192.0.2.1"]), strings(&["192.0.2.1"]));
    saved_state.note_known(&at, &created, NOW);
    saved_state.note_intended(&at, &strings(&["192.0.2.2"]));
    for known in [saved_state.known_values(&at), saved_state.known_rrset_values(&at)] {
        assert_eq!(
            known,
            KnownValues::new(strings(&["192.0.2.1", "192.0.2.2"]), strings(&["192.0.2.1"]))
        );
    }
}

#[test]
fn a_created_value_that_was_deleted_belongs_to_whoever_creates_it_again() {
    let set =
        |values: &[&str]| RrSet { key: place("").key, ttl: Some(300), values: strings(values) };
    let created = KnownValues::new(strings(&["192.0.2.1"]), strings(&["192.0.2.1"]));
    // An entry of an earlier version has no list of created values.
    let mut earlier = SavedState::default();
    earlier.note_published(&place("home"), &created.managed, NOW);
    let mut listed = SavedState::default();
    listed.note_known(&place("home"), &created, NOW);
    for mut saved_state in [earlier, listed] {
        let at = place("home");
        saved_state.note_observed(&at, ObservedRecords::RrSet(&set(&["192.0.2.1", "192.0.2.9"])));
        assert_eq!(saved_state.known_rrset_values(&at), created);
        saved_state.note_observed(&at, ObservedRecords::RrSet(&set(&["192.0.2.9"])));
        saved_state.note_observed(&at, ObservedRecords::RrSet(&set(&["192.0.2.1"])));
        assert_eq!(saved_state.known_rrset_values(&at).created, strings(&[]));
        assert_eq!(saved_state.managed_values(&at), created.managed);
    }
}

#[test]
fn changes_are_kept_in_order_up_to_a_limit() {
    let mut saved_state = SavedState::default();
    for count in 0..50 {
        saved_state.note_change(
            &place("home"),
            &effect("192.0.2.1", &format!("198.51.100.{count}")),
            NOW.plus(Duration::from_secs(count)),
        );
    }
    let changes = saved_state.changes(&place("home"));
    assert_eq!(changes.len(), KEPT);
    assert_eq!(
        changes[KEPT - 1],
        PastChange {
            at: NOW.plus(Duration::from_secs(49)),
            from: strings(&["192.0.2.1"]),
            to: strings(&["198.51.100.49"])
        }
    );
    assert!(changes.is_sorted_by_key(|change| change.at));
}

#[test]
fn a_change_is_unreported_until_it_is_taken() {
    let (mut saved_state, at) = (SavedState::default(), place("home"));
    assert_eq!(saved_state.take_unreported_changes(&at), []);
    for (from, to) in [("192.0.2.1", "192.0.2.2"), ("192.0.2.2", "192.0.2.3")] {
        saved_state.note_change(&at, &effect(from, to), NOW);
    }
    assert_eq!(saved_state.take_unreported_changes(&at), saved_state.changes(&at));
    saved_state.note_change(
        &at,
        &effect("192.0.2.3", "192.0.2.4"),
        NOW.plus(Duration::from_secs(1)),
    );
    assert_eq!(saved_state.take_unreported_changes(&at), saved_state.changes(&at)[2..]);
    assert_eq!(saved_state.take_unreported_changes(&at), []);
}

#[test]
fn a_change_of_an_interrupted_run_is_found_later() {
    let (mut saved_state, at) = (SavedState::default(), place("home"));
    let mut found = |values: &[&str]| {
        saved_state.note_found_change(&at, &strings(values), NOW);
        saved_state.note_published(&at, &strings(values), NOW);
        let changes = saved_state.take_unreported_changes(&at).into_iter();
        let changes = changes.map(|change| (change.from, change.to)).collect::<Vec<_>>();
        saved_state.note_intended(&at, &strings(&["192.0.2.3"]));
        changes
    };
    assert_eq!(found(&["192.0.2.1"]), [], "the record existed before");
    assert_eq!(found(&["192.0.2.1"]), []);
    assert_eq!(found(&["192.0.2.2"]), [(strings(&["192.0.2.1"]), strings(&["192.0.2.2"]))]);
    assert_eq!(found(&[]), []);
    assert_eq!(found(&["192.0.2.3"]), [(strings(&[]), strings(&["192.0.2.3"]))], "it was created");
}

#[test]
fn a_change_is_forgotten_after_exactly_a_day() {
    for (age, kept) in [(KEPT_FOR.as_secs() - 1, 1), (KEPT_FOR.as_secs(), 0)] {
        let mut saved_state = SavedState::default();
        saved_state.note_change(&place("home"), &effect("192.0.2.1", "192.0.2.2"), NOW);
        saved_state.prune(NOW.plus(Duration::from_secs(age)));
        assert_eq!(saved_state.changes(&place("home")).len(), kept, "{age}");
    }
}

#[test]
fn a_change_far_in_the_future_is_forgotten_too() {
    let mut saved_state = SavedState::default();
    saved_state.note_change(&place("home"), &effect("192.0.2.1", "192.0.2.2"), NOW.plus(KEPT_FOR));
    saved_state.note_change(&place("home"), &effect("192.0.2.2", "192.0.2.3"), NOW);
    assert_eq!(saved_state.changes(&place("home")).len(), 1);
}

#[test]
fn pruning_removes_empty_entries() {
    let mut saved_state = SavedState::default();
    saved_state.note_change(&place("old"), &effect("192.0.2.1", "192.0.2.2"), NOW);
    saved_state.note_published(&place("published"), &strings(&[]), NOW);
    saved_state.prune(NOW.plus(KEPT_FOR));
    assert_eq!(
        saved_state.entries().map(|(place, _)| place.account.as_str()).collect::<Vec<_>>(),
        ["published"]
    );
    saved_state.forget(&place("published"));
    assert_eq!(saved_state, SavedState::default());
}

#[test]
fn a_deleted_record_is_forgotten_a_day_later_unless_its_name_is_used() {
    let mut saved_state = SavedState::default();
    let (deleted, existing) = (place("home"), place("other"));
    for key in [&deleted, &existing] {
        saved_state.note_known(key, &KnownValues::new(strings(&["192.0.2.1"]), vec![]), NOW);
    }
    saved_state.note_known(&deleted, &KnownValues::default(), NOW);
    saved_state.note_change(&deleted, &effect("192.0.2.1", "192.0.2.2"), NOW);
    let mut keys = |now, is_used| -> Vec<AccountRrSetKey> {
        saved_state.forget_deleted_records(now, |_| is_used);
        saved_state.entries().map(|(key, _)| key.clone()).collect()
    };
    let both = [deleted, existing.clone()];
    assert_eq!(keys(NOW.plus(KEPT_FOR.saturating_sub(Duration::from_secs(1))), false), both);
    assert_eq!(keys(NOW.plus(KEPT_FOR), true), both);
    assert_eq!(keys(NOW.plus(KEPT_FOR), false), [existing]);
}

#[test]
fn the_proxy_of_a_deleted_record_is_forgotten_after_90_days() {
    let mut saved_state = SavedState::default();
    saved_state.note_known(&place("home"), &KnownValues::default(), NOW);
    saved_state.details_mut(&place("home")).proxied = true;

    for (days, is_kept) in [(89, true), (90, false)] {
        saved_state
            .forget_deleted_records(NOW.plus(Duration::from_secs(days * 24 * 60 * 60)), |_| false);
        assert_eq!(saved_state.details(&place("home")).is_some(), is_kept, "{days} days");
    }
}

#[test]
fn a_restored_entry_equals_the_original() {
    let entry = SavedRrSetState {
        published: strings(&["192.0.2.1"]),
        intended: vec![],
        written: Some(NOW),
        changes: vec![PastChange { at: NOW, from: vec![], to: strings(&["192.0.2.1"]) }],
        absence: None,
        left_over: None,
        left_over_since: None,
        sent: None,
        repeats: PushRepeats::default(),
        taken_by: None,
        taken_over: false,
        created: vec![],
        unreported: 1,
    };
    let mut saved_state = SavedState::default();
    saved_state.restore(place("home"), entry.clone());
    assert_eq!(saved_state.entries().collect::<Vec<_>>(), [(&place("home"), &entry)]);
    let mut made = SavedState::default();
    let effect = PlanEffect { added: strings(&["192.0.2.1"]), removed: vec![], ..effect("", "") };
    made.note_change(&place("home"), &effect, NOW);
    made.note_published(&place("home"), &strings(&["192.0.2.1"]), NOW);
    assert_eq!(made, saved_state);
}

#[test]
fn reports_once_that_outdated_values_have_lasted_for_the_grace_period() {
    let mut saved_state = SavedState::default();
    let mut look = |at| {
        saved_state.note_values_outdated(
            &place("home"),
            NOW.plus(Duration::from_secs(at)),
            Duration::from_mins(10),
        )
    };
    assert_eq!(
        [0, 300, 600, 900].map(&mut look),
        [GraceState::NotYet, GraceState::NotYet, GraceState::SinceNow, GraceState::Already]
    );
    assert_eq!(
        saved_state.note_absence(
            &place("home"),
            NOW.plus(Duration::from_mins(15)),
            Duration::from_mins(10)
        ),
        Duration::from_mins(10)
    );
    saved_state.note_values_current(&place("home"));
    assert_eq!(
        saved_state.note_values_outdated(
            &place("home"),
            NOW.plus(Duration::from_mins(20)),
            Duration::from_mins(10)
        ),
        GraceState::NotYet
    );
    assert_eq!(
        saved_state.note_values_outdated(&place("other"), NOW, Duration::ZERO),
        GraceState::SinceNow,
        "there is no grace period"
    );
}

#[test]
fn an_absence_grows_with_observations_and_ends_with_an_address() {
    let mut saved_state = SavedState::default();
    assert_eq!(
        saved_state.note_absence(&place("home"), NOW, Duration::from_mins(10)).as_secs(),
        600
    );
    assert_eq!(
        saved_state.note_absence(
            &place("home"),
            NOW.plus(Duration::from_mins(5)),
            Duration::from_mins(10)
        ),
        Duration::from_mins(5)
    );
    assert_eq!(
        saved_state.note_absence(
            &place("other"),
            NOW.plus(Duration::from_mins(5)),
            Duration::from_mins(10)
        ),
        Duration::from_mins(10),
        "each record set is separate"
    );
    assert_eq!(
        saved_state.note_absence(
            &place("home"),
            NOW.plus(Duration::from_mins(10)),
            Duration::from_mins(10)
        ),
        Duration::ZERO
    );
    assert_eq!(
        saved_state.note_absence(
            &place("home"),
            NOW.plus(Duration::from_mins(15)),
            Duration::from_mins(10)
        ),
        Duration::ZERO,
        "the grace period has already passed"
    );
    saved_state.end_absence(&place("home"));
    assert_eq!(
        saved_state.note_absence(
            &place("home"),
            NOW.plus(Duration::from_secs(901)),
            Duration::from_mins(10)
        ),
        Duration::from_mins(10)
    );
    saved_state.end_absence(&place("home"));
    saved_state.end_absence(&place("other"));
    saved_state.end_absence(&place("never seen"));
    saved_state.prune(NOW);
    assert_eq!(saved_state, SavedState::default());
}

#[test]
fn an_unknown_effect_stays_unknown_until_a_request_is_accepted() {
    let mut saved_state = SavedState::default();
    let at = place("pushed");
    let request = |at, outcome| Some(LastPush { at, outcome });
    saved_state.note_push(&at, Timestamp::from_secs(10));
    assert_eq!(
        saved_state.last_push(&at),
        request(Timestamp::from_secs(10), PushCertainty::No),
        "unknown, as after a crash or a missing answer"
    );
    saved_state.note_push(&at, Timestamp::from_secs(20));
    saved_state.note_push_refused(&at, request(Timestamp::from_secs(10), PushCertainty::No));
    assert_eq!(
        saved_state.last_push(&at),
        request(Timestamp::from_secs(20), PushCertainty::No),
        "the refusal does not clarify the earlier request"
    );
    saved_state.note_push(&at, Timestamp::from_secs(30));
    saved_state.note_push_not_sent(&at, request(Timestamp::from_secs(20), PushCertainty::No));
    assert_eq!(saved_state.last_push(&at), request(Timestamp::from_secs(20), PushCertainty::No));
    saved_state.note_published(&at, &["192.0.2.1".to_owned()], Timestamp::from_secs(40));
    assert_eq!(saved_state.last_push(&at), request(Timestamp::from_secs(20), PushCertainty::Yes));
    saved_state.note_push(&at, Timestamp::from_secs(50));
    saved_state.note_push_refused(&at, request(Timestamp::from_secs(20), PushCertainty::Yes));
    assert_eq!(saved_state.last_push(&at), request(Timestamp::from_secs(50), PushCertainty::Yes));
}
