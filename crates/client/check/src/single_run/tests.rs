//! Which conditions of a record cause a notification. The daemon uses the same recorder.

use super::*;
use crate::record_tracker::tests::{after_looks, answers, just_after_update, unchanged};
use crate::saved_health::health;
use dynflare_config::{ConfigArguments, Environment, SecretsToRead, Settings, load_text};
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::desired::record_policy::GraceState;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::{PlanEffect, Steps};
use dynflare_core::saved_state::RecordWarning;
use dynflare_core::saved_state::left_name::LeftName;
use dynflare_engine::event::ExistingValues;
use dynflare_engine::round::RoundOutcome;
use dynflare_messages::clean::Cleaner;
use dynflare_provider::RequestBudgets;
use dynflare_report::event::{ApplyProgress, RecordOutcome};
use dynflare_report::event::{ProviderFacts, ReadableFacts};
use dynflare_report::history_event::{HistoryEventDetails, ProblemEnd};
use dynflare_report::status::{FailureImpact, RecordCondition};
use itertools::Itertools as _;
use std::path::Path;
use std::time::Duration;
use strum::VariantArray as _;

/// An installation with one record, whose runs share their state.
struct Runs {
    settings: Settings,
    state: SavedState,
    now: Timestamp,
}

impl Runs {
    fn new(options: &str) -> Self {
        let text = format!(
            "version = 1\nrecords = ['account:example.org:A:@{options}']\n\
             [providers.account]\ntype = 'cloudflare'\ntoken = 'secret-token'"
        );
        let file = (Path::new("dynflare.toml"), text.as_str());
        let arguments = ConfigArguments::default();
        let loaded = load_text(&Environment::default(), &arguments, file, SecretsToRead::Run);
        Self {
            settings: loaded.expect("it is valid").0,
            state: SavedState::default(),
            now: Timestamp::from_secs(1_000),
        }
    }

    fn evaluate(&mut self, events: &[RecordEvent]) -> SingleRunOutcome {
        self.now = self.now.plus(Duration::from_hours(1));
        let setup = RoundSetup::new(&self.settings, &RequestBudgets::new());
        let cleaner = Cleaner::default();
        let mut round = RoundOutcome {
            started: self.now,
            records: events.to_vec(),
            detections: Vec::new(),
            open_breakers: Vec::new(),
        };
        let facts = CheckFacts::of_single_round(&self.settings, &cleaner, &mut round, self.now);
        close_single_run(&setup, &mut self.state, facts, true, &[])
    }

    fn news(&mut self, event: RecordEvent) -> Vec<HistoryEventDetails> {
        let SingleRunOutcome { events, remembered_events, .. } = self.evaluate(&[event]);
        events.into_iter().chain(remembered_events).map(|event| event.details).collect()
    }

    /// Returns the condition after a run with these results, and the number of notifications.
    fn run(&mut self, events: &[RecordEvent]) -> (RecordCondition, usize) {
        let outcome = self.evaluate(events);
        let count = outcome.events.len() + outcome.remembered_events.len();
        (outcome.status.records[0].condition(), count)
    }
}

fn without_address(outcome: RecordOutcome) -> RecordEvent {
    RecordEvent { outcome, desired: None, ..unchanged() }
}

fn left_over(grace: GraceState) -> RecordEvent {
    without_address(RecordOutcome::LeftOver(Family::V4, vec!["203.0.113.7".to_owned()], grace))
}

fn with_non_addresses(values: &[&str]) -> RecordEvent {
    RecordEvent {
        provider: ProviderFacts::Readable(ReadableFacts {
            non_addresses: values.iter().map(|value| (*value).to_owned()).collect(),
            ..ReadableFacts::default()
        }),
        existing: Some(ExistingValues::default()),
        ..unchanged()
    }
}

fn failed(class: FaultClass, cause: &str) -> RecordEvent {
    let outcome = RecordOutcome::Failed(Fault::new(class, cause), ApplyProgress::Nothing);
    RecordEvent { outcome, ..unchanged() }
}

/// The results of a run that leave the record in this condition.
fn results_for(condition: RecordCondition, state: &SavedState) -> Vec<RecordEvent> {
    let event = match condition {
        RecordCondition::Failing => {
            let fault = Fault::new(FaultClass::Denied, "the token is wrong");
            without_address(RecordOutcome::Failed(fault, ApplyProgress::Nothing))
        }
        RecordCondition::WrongInDns => after_looks(state, &answers(&["198.51.100.4"])),
        RecordCondition::Different => with_non_addresses(&["Parked"]),
        RecordCondition::Outdated => left_over(GraceState::Already),
        RecordCondition::AwaitsWriter => {
            let key = unchanged().key;
            let effect = PlanEffect { key, added: Vec::new(), removed: Vec::new(), deletions: 0 };
            without_address(RecordOutcome::Pending(Steps::Records(Vec::new()), effect))
        }
        RecordCondition::AddressGone => left_over(GraceState::NotYet),
        RecordCondition::EndsSoon => {
            without_address(RecordOutcome::Grace(Family::V4, Duration::from_mins(10)))
        }
        RecordCondition::AwaitsDns => just_after_update(state, &answers(&["198.51.100.4"])),
        RecordCondition::UpToDate => unchanged(),
        RecordCondition::LeftAlone => {
            without_address(RecordOutcome::LeftAlone(LeftName::OMITTED_FAMILY))
        }
        RecordCondition::Skipped => without_address(RecordOutcome::Absent(Family::V4)),
        RecordCondition::AwaitsProvider
        | RecordCondition::NotChecked
        | RecordCondition::Paused
        | RecordCondition::NotConfigured => return Vec::new(),
    };
    vec![event]
}

#[test]
fn each_condition_that_is_a_problem_causes_one_notification() {
    use RecordCondition::{AwaitsProvider, NotChecked, NotConfigured, Paused};

    for &condition in RecordCondition::VARIANTS {
        let notifies = match condition {
            RecordCondition::Failing
            | RecordCondition::WrongInDns
            | RecordCondition::Different
            | RecordCondition::Outdated => true,
            // These end by themselves, or become one of the conditions above.
            AwaitsProvider
            | NotChecked
            | RecordCondition::AwaitsWriter
            | RecordCondition::AddressGone
            | RecordCondition::EndsSoon
            | RecordCondition::AwaitsDns
            // The user wants these.
            | RecordCondition::UpToDate
            | RecordCondition::LeftAlone
            | Paused
            | NotConfigured
            | RecordCondition::Skipped => false,
        };
        assert_eq!(notifies, condition.is_problem(), "{condition:?}");

        // A record with one of these conditions has no result, like one that was not checked.
        let has_no_result = matches!(condition, AwaitsProvider | NotConfigured);
        let expected = if has_no_result { NotChecked } else { condition };

        let mut runs = Runs::new(if condition == Paused { "?paused=true" } else { "" });
        let first = runs.run(&results_for(condition, &runs.state));
        assert_eq!(first, (expected, usize::from(notifies)));
        if notifies {
            assert_eq!(runs.run(&results_for(condition, &runs.state)), (expected, 0));
        }
    }
}

#[test]
fn an_outdated_record_is_only_reported_again_after_it_has_had_an_address() {
    let mut runs = Runs::new("");
    let mut count = |event| runs.run(&[event]).1;
    assert_eq!(count(left_over(GraceState::SinceNow)), 1);

    // A failed check starts the grace period again.
    count(without_address(RecordOutcome::NotAgreed(Family::V4)));
    count(left_over(GraceState::NotYet));
    assert_eq!(count(left_over(GraceState::SinceNow)), 0);

    count(unchanged());
    assert_eq!(count(left_over(GraceState::NotYet)), 0);
    assert_eq!(count(left_over(GraceState::SinceNow)), 1);
}

/// The runs until the warning about an outdated record.
fn after_outdated_warning() -> Runs {
    let mut runs = Runs::new("");
    runs.state.note_published(
        &unchanged().account_rrset_key(),
        &["203.0.113.7".to_owned()],
        Timestamp::EPOCH,
    );
    assert_eq!(runs.news(left_over(GraceState::SinceNow)).len(), 1);
    runs
}

#[test]
fn the_return_of_the_same_address_is_one_recovery() {
    let mut runs = after_outdated_warning();
    let recovery =
        HistoryEventDetails::Recovered { since: runs.now, skipped: false, left_alone: false };
    assert_eq!(runs.news(unchanged()), [recovery]);
    assert_eq!(runs.news(unchanged()), []);

    // A brief loss has no warning, and therefore no recovery.
    assert_eq!(runs.news(left_over(GraceState::NotYet)), []);
    assert_eq!(runs.news(unchanged()), []);
}

#[test]
fn a_failure_at_the_return_neither_drops_nor_doubles_the_recovery() {
    for failures in [1, 5] {
        let mut runs = after_outdated_warning();
        for _ in 0..failures {
            let news = runs.news(failed(FaultClass::Unavailable, "no answer"));
            assert!(!news.iter().any(HistoryEventDetails::is_recovered), "{news:?}");
        }

        let news = runs.news(unchanged());
        assert!(matches!(news[..], [HistoryEventDetails::Recovered { .. }]), "{news:?}");
    }
}

#[test]
fn deleting_an_outdated_record_is_no_recovery_but_ends_its_problem() {
    let mut runs = after_outdated_warning();
    let end = HistoryEventDetails::Ended { since: runs.now, reason: ProblemEnd::Resolved };

    let outcome = runs.evaluate(&[without_address(RecordOutcome::Absent(Family::V4))]);
    assert_eq!([outcome.events, outcome.remembered_events].concat(), []);
    let ends = outcome.history.into_iter().map(|event| event.details).collect_vec();
    assert!(ends.len() == 2 && ends.contains(&end), "{ends:?}");
    assert!(ends.iter().any(HistoryEventDetails::is_problem), "{ends:?}");
}

#[test]
fn a_failure_keeps_its_start_and_its_recovery_adds_up_the_outdated_periods() {
    let same = failed(FaultClass::Denied, "it fails");
    let new = with_new_address(FaultClass::Denied);

    let mut runs = Runs::after_update();
    for event in [&same, &new, &new, &same, &new] {
        let outcome = runs.evaluate(std::slice::from_ref(event));
        assert_eq!(outcome.status.records[0].since, Timestamp::from_secs(1_000 + 3600));
    }

    let recovery = runs.evaluate(&[unchanged()]).remembered_events.remove(0);
    assert_eq!(recovery.outdated_for.map(u64::from), Some(3 * 3600));
}

fn with_warning_of_earlier_version() -> Runs {
    let mut runs = Runs::new("");
    let warning = RecordWarning { cause: "other words".to_owned(), hint: None, differs: true };
    runs.state.details_mut(&unchanged().account_rrset_key()).warnings = vec![warning];
    runs
}

#[test]
fn a_reworded_warning_is_not_reported_again_but_a_later_one_is() {
    let mut runs = with_warning_of_earlier_version();

    // The first checks after the upgrade do not read the record.
    assert_eq!(runs.news(failed(FaultClass::Unavailable, "no answer")), []);
    assert_eq!(runs.news(unchanged()), []);

    assert_eq!(runs.news(with_non_addresses(&["Parked"])), []);
    assert_eq!(runs.news(with_non_addresses(&["Forwarded"])).len(), 1);
}

#[test]
fn an_upgrade_does_not_hide_an_additional_warning() {
    let news = with_warning_of_earlier_version().news(with_non_addresses(&["Parked", "Forwarded"]));
    assert_eq!(news.len(), 2);
}

#[test]
fn a_reworded_failure_is_not_reported_again() {
    let mut runs = Runs::new("");
    assert_eq!(runs.news(failed(FaultClass::Denied, "old words")).len(), 1);
    assert_eq!(runs.news(failed(FaultClass::Denied, "new words")), []);
}

/// A failure of this class after the address has changed.
fn with_new_address(class: FaultClass) -> RecordEvent {
    let mut event = failed(class, "it fails");
    event.desired.as_mut().expect("an address").values = vec!["203.0.113.8".to_owned()];
    event
}

impl Runs {
    /// An installation whose record has the address of [`unchanged`].
    fn after_update() -> Self {
        let mut runs = Self::new("");
        runs.state.note_published(
            &unchanged().account_rrset_key(),
            &["203.0.113.7".into()],
            Timestamp::EPOCH,
        );
        runs
    }

    /// The impact in the alarm of each run, if it has one.
    fn alarms(&mut self, results: &[&RecordEvent]) -> Vec<Option<FailureImpact>> {
        let mut alarm = |event: &&RecordEvent| {
            let outcome = self.evaluate(std::slice::from_ref(event));
            let mut events = outcome.events.iter().chain(&outcome.remembered_events);
            events
                .find(|event| event.details.is_alarm())
                .map(|alarm| alarm.impact.expect("it is set"))
        };
        results.iter().map(&mut alarm).collect()
    }
}

#[test]
fn a_new_address_during_a_reported_failure_causes_one_more_alarm() {
    let right = Some(FailureImpact::RightAddress);
    let wrong_since_run = |run: u64| {
        Some(FailureImpact::WrongAddress {
            since: Timestamp::from_secs(1_000 + run * 3600),
            or_earlier: true,
        })
    };

    // The user must act, so the alarm does not wait. The same address is no news a second time.
    let same = &failed(FaultClass::Denied, "it fails");
    let new = &with_new_address(FaultClass::Denied);
    assert_eq!(
        Runs::after_update().alarms(&[same, same, new, new, same, new]),
        [right, None, wrong_since_run(3), None, None, None]
    );

    // An outage of the provider may end with the next attempt.
    let same = &failed(FaultClass::Unavailable, "it fails");
    let new = &with_new_address(FaultClass::Unavailable);
    assert_eq!(
        Runs::after_update().alarms(&[same, same, same, new, new, new]),
        [None, None, right, None, wrong_since_run(4), None]
    );
    assert_eq!(
        Runs::after_update().alarms(&[new, new, new, new]),
        [None, None, wrong_since_run(1), None]
    );
}

#[test]
fn a_further_address_causes_an_alarm_six_hours_after_the_last_one() {
    let same = &failed(FaultClass::Denied, "it fails");
    let new = &with_new_address(FaultClass::Denied);
    let mut third = new.clone();
    third.desired.as_mut().expect("an address").values = vec!["203.0.113.9".to_owned()];

    let mut runs = Runs::after_update();
    assert_eq!(runs.alarms(&[same, new]).iter().flatten().count(), 2);
    let hours = runs.alarms(&[&third; 30]).iter().positions(Option::is_some).collect_vec();
    assert_eq!(hours, [5]);

    // Time alone allows no alarm.
    assert_eq!(runs.alarms(&[same; 30]).iter().flatten().count(), 0);
    assert_eq!(runs.alarms(&[&third; 2]), [None, None]);
}

#[test]
fn unclear_writes_of_a_new_address_also_cause_the_further_alarm() {
    let same = &failed(FaultClass::Unavailable, "it fails");
    let outcome = RecordOutcome::Unconfirmed(Fault::new(FaultClass::Unconfirmed, "HTTP 500"));
    let new = &RecordEvent { outcome, ..with_new_address(FaultClass::Unconfirmed) };

    let alarms = Runs::after_update().alarms(&[same, same, same, new, new, new]);
    let right = Some(FailureImpact::RightAddress);
    assert_eq!(alarms[2..], [right, None, Some(FailureImpact::Unknown), None]);
}

#[test]
fn a_missing_zone_causes_no_second_alarm_with_the_same_text() {
    let same = &failed(FaultClass::NoSuchZone, "it fails");
    let new = &with_new_address(FaultClass::NoSuchZone);

    let alarms = Runs::after_update().alarms(&[same, new, new]);
    assert_eq!(alarms, [Some(FailureImpact::Unknown), None, None]);
}

#[test]
fn an_upgrade_during_a_failure_only_adds_the_alarm_that_the_user_lacks() {
    let same = &failed(FaultClass::Denied, "it fails");
    let new = &with_new_address(FaultClass::Denied);

    // The first two are as version 0.12 has saved them, and the others as 0.11 has.
    for (impact, results, expected) in [
        (r#","impact":{"result":"wrong-address","since":900}"#, [new, same, new], 0),
        (r#","impact":{"result":"right-address"}"#, [new, new, new], 1),
        ("", [new, new, new], 0),
        ("", [same, new, new], 1),
    ] {
        let saved = format!(
            r#"[{{"account":"account","name":"example.org","type":"A","since":500,"last":900,
            "times":4,"told":"failing","cause":"it fails"{impact}}}]"#
        );
        let mut runs = Runs::after_update();
        health(&mut runs.state).incidents = serde_json::from_str(&saved).expect("an incident");

        assert_eq!(runs.alarms(&results).iter().flatten().count(), expected, "{impact}");
    }
}
