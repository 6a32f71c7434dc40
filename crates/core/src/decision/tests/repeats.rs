//! Tests of pushes with unchanged values, which are sent again because another client may have
//! updated the name.

use crate::Timestamp;
use crate::decision::safety::SafetyLimits;
use crate::decision::{DecisionInput, UpdateDecision, decide};
use crate::desired::record_policy::RecordPolicy;
use crate::plan::tests::{desired, key, rrset};
use crate::plan::{ObservedRecords, PushReason, RepeatCause, Steps};
use crate::record::{AccountRrSetKey, RecordType, RrSet};
use crate::saved_state::ReleaseScope;
use crate::saved_state::{SavedState, SettingsFingerprint};
use alloc::borrow::ToOwned;
use alloc::vec;
use alloc::vec::Vec;
use core::assert_matches;
use core::time::Duration;

const NOW: Timestamp = Timestamp::from_secs(1_800_000_000);
const MINUTE: u64 = 60;
const HOUR: u64 = 60 * MINUTE;

/// A name whose address was sent at [`NOW`]. The provider accepts every update.
struct Name {
    state: SavedState,
}

impl Name {
    fn new() -> Self {
        let mut name = Self { state: SavedState::default() };
        name.accept(&["192.0.2.7"], &PushReason::First, NOW);
        name
    }

    fn key() -> AccountRrSetKey {
        AccountRrSetKey { account: "home".to_owned(), key: key(RecordType::A) }
    }

    fn accept(&mut self, values: &[&str], reason: &PushReason, now: Timestamp) {
        let account = SettingsFingerprint { salt: 1, mark: [1; 3] };
        self.state.note_push(&Self::key(), now);
        self.state.note_accepted_push(&Self::key(), &desired(values).values, now, account);
        self.state.note_push_reason(&Self::key(), reason, now);
    }

    fn decide(&self, values: &[&str], now: Timestamp, in_dns: Option<&RrSet>) -> UpdateDecision {
        decide(&DecisionInput {
            key: &Self::key(),
            observed: ObservedRecords::Accepted {
                values: self.state.published(&Self::key()),
                in_dns,
            },
            desired: &desired(values),
            removal: None,
            state: &self.state,
            policy: RecordPolicy::default(),
            limits: &SafetyLimits::default(),
            last_attempt: None,
            now,
        })
    }

    /// A check at this time. Returns why the address is sent again, if it is.
    fn check(&mut self, now: Timestamp, in_dns: Option<&RrSet>) -> Option<RepeatCause> {
        if let Some(in_dns) = in_dns {
            self.state.note_rrset_in_dns(&Self::key(), in_dns);
        }
        let UpdateDecision::Change(change) = self.decide(&["192.0.2.7"], now, in_dns) else {
            return None;
        };
        let Steps::Push(step) = change.steps else { unreachable!("planned as a push") };
        self.accept(&["192.0.2.7"], &step.reason, now);
        match step.reason {
            PushReason::Repeat(_, cause) => Some(cause),
            reason => unreachable!("{reason:?}"),
        }
    }
}

fn other() -> RrSet {
    rrset(300, &["198.51.100.4"])
}

#[test]
fn repeats_an_update_after_an_outage_at_most_once_an_hour() {
    let mut name = Name::new();
    assert_eq!(name.check(NOW.plus(Duration::from_mins(1)), None), None, "there was no outage");
    let mut sent = Vec::new();
    for minute in 2..=130 {
        // The connection fails every other minute.
        if minute % 2 == 0 {
            name.state.note_repeat_due(&Name::key());
        } else {
            sent.extend(
                name.check(NOW.plus(Duration::from_secs(minute * MINUTE)), None)
                    .map(|cause| (minute, cause)),
            );
        }
    }
    assert_eq!(sent, [3, 63, 123].map(|minute| (minute, RepeatCause::Outage)));
}

#[test]
fn an_update_with_an_unclear_result_is_repeated_without_this_limit() {
    let mut name = Name::new();
    name.state.note_repeat_due(&Name::key());
    assert_eq!(name.check(NOW.plus(Duration::from_mins(1)), None), Some(RepeatCause::Outage));
    name.state.note_push(&Name::key(), NOW.plus(Duration::from_mins(2)));
    assert_eq!(name.check(NOW.plus(Duration::from_mins(3)), None), Some(RepeatCause::Unclear));
}

#[test]
fn a_changed_address_is_sent_without_this_limit() {
    let mut name = Name::new();
    name.state.note_repeat_due(&Name::key());
    assert_eq!(name.check(NOW.plus(Duration::from_mins(1)), None), Some(RepeatCause::Outage));
    let allow = vec!["192.0.2.0/24".parse().expect("a prefix")];
    let limits = SafetyLimits { allow, ..SafetyLimits::default() };
    let decision = decide(&DecisionInput {
        key: &Name::key(),
        observed: ObservedRecords::Accepted {
            values: name.state.published(&Name::key()),
            in_dns: None,
        },
        desired: &desired(&["192.0.2.8"]),
        removal: None,
        state: &name.state,
        policy: RecordPolicy::default(),
        limits: &limits,
        last_attempt: None,
        now: NOW.plus(Duration::from_mins(2)),
    });
    assert_matches!(decision, UpdateDecision::Change(_));
}

#[test]
fn sends_the_address_again_if_the_name_servers_must_have_published_it_and_return_another() {
    let mut name = Name::new();
    assert_eq!(
        name.check(NOW.plus(Duration::from_secs(10 * MINUTE - 1)), Some(&other())),
        None,
        "TTL and 5 minutes have not passed"
    );
    assert_eq!(
        name.check(NOW.plus(Duration::from_mins(10)), Some(&other())),
        Some(RepeatCause::Overwritten)
    );
    assert_eq!(
        name.check(NOW.plus(Duration::from_hours(1)), Some(&other())),
        None,
        "at most once an hour"
    );
    let both = rrset(300, &["192.0.2.7", "198.51.100.4"]);
    for in_dns in [None, Some(&both)] {
        assert_eq!(name.check(NOW.plus(Duration::from_hours(2)), in_dns), None, "{in_dns:?}");
    }
    assert_eq!(
        name.check(NOW.plus(Duration::from_hours(2)), Some(&rrset(300, &[]))),
        Some(RepeatCause::Overwritten),
        "no record"
    );
}

#[test]
fn repeats_an_update_without_effect_at_growing_intervals_up_to_a_day() {
    let mut name = Name::new();
    let hours: Vec<u64> = (1..=80)
        .filter(|hour| {
            name.check(NOW.plus(Duration::from_secs(hour * HOUR)), Some(&other())).is_some()
        })
        .collect();
    assert_eq!(hours, [1, 2, 4, 8, 16, 32, 56, 80]);
    assert!(!name.state.is_never_listed(&Name::key()));

    let mut corrected = Name { state: name.state.clone() };
    assert_eq!(
        corrected.check(NOW.plus(Duration::from_hours(81)), Some(&rrset(300, &["192.0.2.7"]))),
        None
    );
    assert_eq!(
        corrected.check(NOW.plus(Duration::from_hours(82)), Some(&other())),
        Some(RepeatCause::Overwritten),
        "the last update had an effect after all"
    );
    name.state.lift_suspensions_in(&ReleaseScope::ALL);
    assert_eq!(
        name.check(NOW.plus(Duration::from_hours(81)), Some(&other())),
        None,
        "no option resets the limit"
    );
}

#[test]
fn a_name_without_own_addresses_is_left_to_other_clients() {
    let mut name = Name::new();
    name.accept(&[], &PushReason::Changed(desired(&["192.0.2.7"]).values), NOW);
    name.state.note_repeat_due(&Name::key());
    let decision = name.decide(&[], NOW.plus(Duration::from_hours(2)), Some(&other()));
    assert_matches!(decision, UpdateDecision::Keep(_));
}
