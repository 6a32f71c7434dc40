//! What the home shows its referees. Each of them judges some promises, and ignores the rest.

use super::accounts::{Account, Name};
use super::clock::Time;
use super::faults::ProviderFault;
use super::home::config::{TaskCommand, UsageChange};
use super::providers::Providers;
use super::servers::ServerEvent;
use super::step::Step;
use super::timeline::DayOutcome;
use dynflare_core::address::Family;
use serde_json::Value;
use std::net::IpAddr;

#[derive(Clone, Copy)]
pub(super) enum Observation<'a> {
    /// The home is about to take this step.
    Step(Step),
    /// The home gets this address, or cannot use the IP version.
    Address(Family, Option<IpAddr>),
    Fault(ProviderFault),
    /// The faults of this account end.
    Repair(Account),
    /// Someone else gives a record this address, or deletes it.
    OutsideChange(Name, Family, Option<IpAddr>),
    /// The providers have already processed it.
    Server(&'a ServerEvent),

    /// The user makes this change in the file.
    Edit(UsageChange),
    NewPassword(Account),
    /// The user does something that allows another attempt after a refusal.
    Retry,
    /// The task can already send a request with the new configuration.
    TaskStart(UsageChange, TaskCommand),
    TaskSuccess(UsageChange, TaskCommand),
    TaskFailure,
    /// A task has changed how a record is treated, although it was not about that record.
    SideEffect(Name, &'a str),
    /// A task has changed something when it was repeated at once.
    RepeatEffect(Name, &'a str),

    /// A run from cron has ended. It comes with its JSON and the saved status, if these were read.
    Run {
        start: Time,
        report: Option<&'a Value>,
        status: Option<&'a Value>,
    },
    Status(&'a Value),
    /// The output of `dynflare status`. If the JSON was read too, it has come just before.
    StatusText(&'a str),
    /// That output when the daemon must have warned of an outage.
    StatusInOutage(&'a str),
    /// That output for a hostname, at the first check after its correction.
    StatusAfterCorrection(&'a str),
    /// That output for a hostname, and the JSON of its port check.
    Diagnosis(&'a str, &'a Value),
    /// The history at the end of the day, and again after a restart.
    History {
        before: &'a str,
        after: &'a str,
    },
    /// The first page of the web UI at the end of the day.
    Page(&'a str),
    /// The time that the home was asked to let pass is over.
    TimePassed,
}

pub(super) trait Referee: Send {
    fn observe(&mut self, observation: Observation, now: Time, providers: &Providers);

    /// The broken promises. A referee that only collects facts for its test has none.
    fn finish(&mut self) -> DayOutcome {
        DayOutcome::default()
    }
}

/// Several referees that watch the same day.
impl Referee for Vec<Box<dyn Referee>> {
    fn observe(&mut self, observation: Observation, now: Time, providers: &Providers) {
        for referee in self {
            referee.observe(observation, now, providers);
        }
    }

    fn finish(&mut self) -> DayOutcome {
        let breaches = self.iter_mut().flat_map(|referee| referee.finish().breaches).collect();
        DayOutcome { breaches, outage_delays: Vec::new() }
    }
}
