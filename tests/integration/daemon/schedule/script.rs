//! The words of scenarios, and a player for the scheduler alone.
//!
//! Events: `tick`, `kick`, `interfaces`, `router`, `router ADDRESS`, `resumed`, `clock set`,
//! `saw ADDRESS`, `saw nothing`, `config changed`, `config asked` (the user requests a reload),
//! `loaded`, `loaded ERROR`, `withdrawn`, `stop`, and `ended ENDING…` with one ending for each
//! record of the round, followed by `agreed ADDRESS` if an address was agreed. Endings: `right`,
//! `as-before`, `changed`, `absent`, `left-over`, `not-agreed`, `refused`, `guarded`, or a fault
//! class. The last two accept `+SECONDS` if the waiting time is known. `unanswered` is another
//! ending, which a later event `answered PLACE ENDING` completes.
//!
//! Actions: `round CAUSE PLACE…` (`!` after a place means that the provider is read even if the
//! address is unchanged), `stop asking`, `drop round`, `ask`, `load`, `withdraw`, `end`, `tell …`.

use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::desired::record_policy::CleanupPolicy;
use dynflare_core::failure::suspension::waits::Wait;
use dynflare_core::fault::FaultClass;
use dynflare_core::name::DomainName;
use dynflare_core::pacing::MonotonicTime;
use dynflare_core::quorum::Opinion;
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_core::scheduler::{
    AttemptOutcome, CurrentTime, DaemonEvent, DetectionPath, IncidentNotification, ReadPolicy,
    RegularSchedule, RoundReport, RoundTrigger, ScheduledRecord, Scheduler, SchedulerAction,
    SchedulerSettings, SchedulerTiming, WaitOutcome,
};
use serde::Deserialize;
use std::time::Duration;

/// A scenario file. Times are in seconds.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Scenario {
    /// What the scenario shows.
    about: String,
    /// Whether it depends on the waits that the daemon passes to the scheduler.
    #[serde(default)]
    pub(crate) needs_daemon: bool,
    #[serde(default)]
    pub(crate) setup: ScenarioSettings,
    pub(crate) step: Vec<Step>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct ScenarioSettings {
    /// The check interval. 0 means that only events start a round.
    pub(crate) interval: u64,
    /// The interval of the sentinel's questions. 0 disables it.
    pub(crate) sentinel: u64,
    pub(crate) audit: u64,
    pub(crate) delete_on_stop: bool,
    /// Whether name servers are asked after a change.
    pub(crate) confirm: bool,
    /// The accounts of the records.
    pub(crate) accounts: Vec<String>,
}

impl Default for ScenarioSettings {
    fn default() -> Self {
        let accounts = ["one", "other"].map(str::to_owned).to_vec();
        Self {
            interval: 300,
            sentinel: 30,
            audit: 3_600,
            delete_on_stop: false,
            confirm: false,
            accounts,
        }
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Step {
    /// The time of the step. Without it, the step happens at the scheduler's next wake-up.
    pub(crate) at: Option<f64>,
    /// How far the system time jumps at this step.
    #[serde(default)]
    pub(crate) wall: i64,
    #[serde(default = "tick")]
    pub(crate) event: String,
    #[serde(default)]
    pub(crate) then: Vec<String>,
    /// The earliest and latest time of the next wake-up. This also limits the time of a following
    /// step without `at`.
    pub(crate) due: Option<[f64; 2]>,
}

fn tick() -> String {
    "tick".to_owned()
}

fn line() -> DetectionPath {
    DetectionPath { family: Family::V4, uplink: None }
}

impl ScenarioSettings {
    fn wants(&self) -> SchedulerSettings {
        let record = |(number, account): (usize, &String)| {
            let name =
                DomainName::parse(&format!("{}.example.org", letter(number))).expect("a name");
            let key = RrSetKey { name, rtype: RecordType::A };
            ScheduledRecord {
                place: AccountRrSetKey { account: account.clone(), key },
                lines: [line()].into(),
                together: false,
            }
        };
        let seconds = Duration::from_secs;
        let timing = SchedulerTiming {
            regular: if self.interval == 0 {
                RegularSchedule::EventsOnly
            } else {
                RegularSchedule::Every(seconds(self.interval))
            },
            audit: seconds(self.audit),
            sentinel: (self.sentinel > 0).then(|| seconds(self.sentinel)),
            failing_after: 3,
            on_stop: if self.delete_on_stop { CleanupPolicy::Delete } else { CleanupPolicy::Keep },
        };
        SchedulerSettings {
            records: self.accounts.iter().enumerate().map(record).collect(),
            timing,
        }
    }
}

pub(crate) fn letter(record: usize) -> char {
    char::from(b'a' + u8::try_from(record).expect("few records"))
}

/// The index of the record with this letter.
fn record(place: &str) -> usize {
    (0..26)
        .find(|record| letter(*record).to_string() == place)
        .unwrap_or_else(|| panic!("unknown place `{place}`"))
}

impl Scenario {
    /// Runs the scenario with several seeds, because the expected actions must not depend on random
    /// numbers.
    pub(crate) fn play(&self, name: &str) {
        assert!(!self.about.is_empty(), "{name} has no description");
        for seed in 0..20 {
            self.play_with(seed, name);
        }
    }

    fn play_with(&self, seed: u64, name: &str) {
        let (mut at, mut wall) = (0_u64, 1_800_000_000_i64);
        let mut machine = Scheduler::new(self.setup.wants(), now(at, wall), seed);
        let mut round: Vec<usize> = Vec::new();
        for (number, step) in self.step.iter().enumerate() {
            let place = format!("{name}, step {}, seed {seed}", number + 1);
            let due = machine.next_wake_up().map(MonotonicTime::millis);
            at = match step.at {
                Some(at) => millis(at),
                None => due.unwrap_or_else(|| panic!("{place}: nothing is due")).max(at),
            };
            assert!(
                due.is_none_or(|due| due >= at || number == 0),
                "{place}: the scheduler was due earlier, at {due:?} ms"
            );
            wall += step.wall;
            let event = event(&step.event, &round, &self.setup);
            let actions = machine.handle_event(now(at, wall), event);
            for action in &actions {
                if let SchedulerAction::Round { records, .. } = action {
                    round = records.iter().map(|(record, _)| *record).collect();
                }
            }
            let done: Vec<String> = actions.iter().map(words).collect();
            assert_eq!(done, step.then, "{place}: {} at {at} ms", step.event);
            if let Some([from, to]) = step.due {
                let due = machine
                    .next_wake_up()
                    .unwrap_or_else(|| panic!("{place}: nothing is due"))
                    .millis();
                assert!((millis(from)..=millis(to)).contains(&due), "{place}: due at {due} ms");
            }
        }
    }
}

fn now(at: u64, wall: i64) -> CurrentTime {
    let wall = wall.saturating_add_unsigned(at / 1_000);
    CurrentTime {
        at: MonotonicTime::from_millis(at),
        wall: Timestamp::from_secs(u64::try_from(wall).unwrap_or(0)),
    }
}

fn millis(seconds: f64) -> u64 {
    u64::try_from(Duration::from_secs_f64(seconds).as_millis()).expect("a short duration")
}

fn event(text: &str, round: &[usize], setup: &ScenarioSettings) -> DaemonEvent {
    let words: Vec<&str> = text.split_whitespace().collect();
    let ip = |text: &str| text.parse().unwrap_or_else(|_| panic!("invalid address `{text}`"));
    match words[..] {
        ["tick"] => DaemonEvent::Tick,
        ["kick"] => DaemonEvent::Noticed(RoundTrigger::Kick),
        ["interfaces"] => DaemonEvent::Noticed(RoundTrigger::Interfaces),
        ["router"] => DaemonEvent::Noticed(RoundTrigger::Router(None)),
        ["router", told] => DaemonEvent::Noticed(RoundTrigger::Router(Some(ip(told)))),
        ["resumed"] => DaemonEvent::Noticed(RoundTrigger::Resumed),
        ["clock", "set"] => DaemonEvent::Noticed(RoundTrigger::ClockSet),
        ["saw", "nothing"] => DaemonEvent::Sighted(line(), None),
        ["saw", told] => DaemonEvent::Sighted(line(), Some(ip(told))),
        ["config", "changed" | "asked"] => DaemonEvent::ConfigChanged,
        ["loaded"] => DaemonEvent::Loaded(Ok(Box::new(setup.wants()))),
        ["loaded", ref wrong @ ..] => DaemonEvent::Loaded(Err(wrong.join(" "))),
        ["withdrawn"] => DaemonEvent::Withdrawn,
        ["answered", place, told] => DaemonEvent::Answered(vec![(record(place), ending(told))]),
        ["stop"] => DaemonEvent::Stop,
        ["ended", ref endings @ .., "agreed", told] => {
            ended(endings, round, Some(Opinion::Address(ip(told))))
        }
        ["ended", ref endings @ ..] => ended(endings, round, None),
        _ => panic!("unknown event `{text}`"),
    }
}

fn ended(endings: &[&str], round: &[usize], agreed: Option<Opinion>) -> DaemonEvent {
    assert_eq!(endings.len(), round.len(), "one ending for each record of the round: {endings:?}");
    let endings = round.iter().copied().zip(endings.iter().map(|text| ending(text))).collect();
    DaemonEvent::RoundEnded(RoundReport {
        endings,
        agreed: agreed.map(|agreed| (line(), agreed)).into_iter().collect(),
    })
}

fn ending(text: &str) -> AttemptOutcome {
    // Only the daemon knows the real length of the wait after a refusal.
    const FOR_USER: WaitOutcome = WaitOutcome::Failed(Some(Wait::ForUser));

    let (word, wait) = match text.split_once('+') {
        Some((word, seconds)) => {
            (word, Some(Duration::from_secs(seconds.parse().expect("seconds"))))
        }
        None => (text, None),
    };
    match word {
        "right" => AttemptOutcome::Right,
        "as-before" => AttemptOutcome::AsBefore,
        "changed" => AttemptOutcome::Changed,
        "absent" => AttemptOutcome::Absent,
        "left-over" => AttemptOutcome::LeftOver,
        "not-agreed" => AttemptOutcome::NotAgreed,
        "refused" => AttemptOutcome::Refused(FOR_USER),
        "unanswered" => AttemptOutcome::Unanswered,
        "guarded" => AttemptOutcome::Guarded(wait),
        _ => {
            let class = FaultClass::ALL.into_iter().find(|class| class.as_str() == word);
            let class = class.unwrap_or_else(|| panic!("unknown ending `{text}`"));
            assert_eq!(wait, None, "a scenario with `{text}` needs the daemon");

            let is_temporary = class.policy().is_temporary();
            AttemptOutcome::Failed(class, if is_temporary { WaitOutcome::OUTAGE } else { FOR_USER })
        }
    }
}

fn words(action: &SchedulerAction) -> String {
    match action {
        SchedulerAction::Round { records, cause } => {
            let place = |(record, look): &(usize, ReadPolicy)| match look {
                ReadPolicy::Always => format!(" {}!", letter(*record)),
                ReadPolicy::IfChanged => format!(" {}", letter(*record)),
            };
            format!(
                "round {}{}",
                cause.as_str(),
                records.iter().map(place).collect::<Vec<_>>().concat()
            )
        }
        SchedulerAction::StopAsking => "stop asking".to_owned(),
        SchedulerAction::DropRound => "drop round".to_owned(),
        SchedulerAction::Ask(_) => "ask".to_owned(),
        SchedulerAction::Load => "load".to_owned(),
        SchedulerAction::Withdraw => "withdraw".to_owned(),
        SchedulerAction::End => "end".to_owned(),
        SchedulerAction::Tell(IncidentNotification::Failing { record, times, .. }) => {
            format!("tell failing {} {times}", letter(*record))
        }
        SchedulerAction::Tell(IncidentNotification::Refused { record }) => {
            format!("tell refused {}", letter(*record))
        }
        SchedulerAction::Tell(IncidentNotification::Recovered { record, .. }) => {
            format!("tell recovered {}", letter(*record))
        }
        SchedulerAction::Tell(IncidentNotification::ConfigWrong(_)) => {
            "tell configuration wrong".to_owned()
        }
        SchedulerAction::Tell(IncidentNotification::ConfigRight) => {
            "tell configuration right".to_owned()
        }
    }
}
