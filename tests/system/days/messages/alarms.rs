//! The alarms that one target has received about one record, and the one that it is owed.

use super::knowledge::RecordKnowledge;
use super::statements::Verdict;
use crate::days::clock::{MINUTE, Time};
use crate::days::faults::FaultKind;
use crate::days::program::Operation;
use crate::days::providers::ProviderRequest;
use crate::days::table::has_failed_for;
use std::net::IpAddr;

const ALARM_TIME: Time = 15 * MINUTE;

/// The default of the setting.
const FAILING_AFTER: usize = 3;

/// An address that the program has failed to publish, and of which the user does not know.
struct OwedAlarm {
    /// When the program has detected it.
    start: Time,
    /// The times of the failed attempts since the detection.
    attempts: Vec<Time>,
    /// The finished runs from cron since the detection.
    runs: usize,
}

#[derive(PartialEq)]
struct ReceivedAlarm {
    /// The kind of its event.
    kind: String,
    verdict: Option<Verdict>,
    /// The user can correct such a record in the dashboard, so a new address is still news.
    is_only_about_dns: bool,
    /// The address that it has called unpublished. Each further one is news.
    address: Option<IpAddr>,
}

#[derive(Default)]
pub(super) struct IncidentAlarms {
    /// Those of the current incident.
    received: Vec<ReceivedAlarm>,
    /// Whether the user knows that the address is not published.
    is_told: bool,
    owed: Option<OwedAlarm>,
    end_of_wait: Time,
}

impl IncidentAlarms {
    /// Must be called whenever the knowledge has changed.
    pub(super) fn follow(&mut self, knowledge: &RecordKnowledge, now: Time) {
        if knowledge.is_in_order() {
            *self = Self::default();
        } else if self.is_told || !knowledge.is_unpublished() {
            self.owed = None;
        } else {
            self.owed.get_or_insert(OwedAlarm { start: now, attempts: Vec::new(), runs: 0 });
        }
    }

    pub(super) fn note_request(&mut self, request: &ProviderRequest, knowledge: &RecordKnowledge) {
        let Some(fault) = request.fault else { return };
        if !has_failed_for(request, knowledge.record.name) {
            return;
        }

        let attempts = self.owed.as_mut().map_or(0, |owed| {
            owed.attempts.push(request.at);
            owed.attempts.dedup();
            owed.attempts.len()
        });
        if let FaultKind::Wait(wait) = fault.kind
            && attempts < FAILING_AFTER
        {
            self.end_of_wait = request.at + wait;
        }
    }

    pub(super) fn note_run(&mut self) {
        if let Some(owed) = &mut self.owed {
            owed.runs += 1;
        }
    }

    /// Returns whether the incident has already had such an alarm.
    pub(super) fn note_alarm(
        &mut self,
        kind: &str,
        verdict: Option<Verdict>,
        knowledge: &RecordKnowledge,
    ) -> bool {
        let tells = match verdict {
            Some(Verdict::Unpublished) => true,
            Some(Verdict::Unknown) => knowledge.is_unclear(),
            Some(Verdict::Same) => false,
            // The missing sentence already breaks the other promise.
            None => knowledge.is_unpublished(),
        };
        if tells {
            self.is_told = true;
            self.owed = None;
        }

        let is_only_about_dns =
            verdict == Some(Verdict::Unpublished) && knowledge.is_only_wrong_in_dns();
        let address = knowledge.detected().filter(|_| tells);
        let alarm = ReceivedAlarm { kind: kind.to_owned(), verdict, is_only_about_dns, address };
        let is_repeat = self.received.contains(&alarm);
        self.received.push(alarm);
        is_repeat
    }

    pub(super) fn is_owed(&self) -> bool {
        self.owed.is_some()
    }

    /// Since when an alarm is owed, if its time is over. Returns this only once in an incident.
    pub(super) fn take_overdue(&mut self, operation: Operation, now: Time) -> Option<Time> {
        // After an earlier alarm, the rules ask for no further attempts.
        let end_of_wait = if self.received.is_empty() { self.end_of_wait } else { 0 };
        let overdue = self.owed.take_if(|owed| match operation {
            Operation::Daemon => now > owed.start.max(end_of_wait) + ALARM_TIME,
            Operation::Cron => owed.runs >= FAILING_AFTER,
        })?;

        self.is_told = true;
        Some(overdue.start)
    }
}
