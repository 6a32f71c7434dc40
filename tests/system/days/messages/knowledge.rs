//! What the program could know about one record, from the answers that it has received. Changes in
//! a dashboard do not count until an answer has shown them.

use super::statements::Verdict;
use crate::days::clock::{HOUR, MINUTE, SECOND, Time};
use crate::days::faults::FaultKind;
use crate::days::home::config::HomeRecord;
use crate::days::program::Operation;
use crate::days::providers::ProviderRequest;
use crate::days::table::has_failed_for;
use std::net::IpAddr;
use std::ops::{Range, RangeInclusive};

/// How long the daemon may need to draw its conclusion from an answer, and to deliver it.
const REACTION_TIME: Time = MINUTE;

/// The same if its IP lookups start or stop working. It only concludes that in a full check.
const CHECK_REACTION_TIME: Time = 6 * MINUTE;

/// The longest time between two attempts for a failing record.
const RETRY_TIME: Time = HOUR;

/// The last period in which something was the case.
#[derive(Clone, Default)]
struct Period(Option<Range<Time>>);

impl Period {
    fn set(&mut self, is_true: bool, now: Time) {
        match (self.start(), is_true) {
            (None, true) => self.0 = Some(now..Time::MAX),
            (Some(start), false) => self.0 = Some(start..now),
            _ => {}
        }
    }

    /// `None` unless it still lasts.
    fn start(&self) -> Option<Time> {
        self.0.as_ref().filter(|period| period.end == Time::MAX).map(|period| period.start)
    }

    fn has_lasted(&self, duration: Time, now: Time) -> bool {
        self.start().is_some_and(|start| start + duration <= now)
    }

    fn was_true_within(&self, duration: Time, now: Time) -> bool {
        self.0.as_ref().is_some_and(|period| period.end > now.saturating_sub(duration))
    }
}

pub(super) struct RecordKnowledge {
    pub(super) record: HomeRecord,
    operation: Operation,
    /// The last answer to an IP lookup.
    detected: Option<IpAddr>,
    /// What the provider has last listed or clearly accepted.
    confirmed: Option<IpAddr>,
    /// These two differ.
    unpublished: Period,
    /// Since when the record may have lacked the address, without a success in between.
    first_doubt: Option<Time>,
    lookup_failure: Period,
    missing_zone: Period,
    /// The provider may have applied an update.
    unclear_update: Period,
    /// DNS has had another address than the confirmed one.
    dns_difference: Period,
    /// DNS has shown the detected address, for example after a correction in the dashboard.
    shown_in_dns: Period,
    /// The last request that concerns the record has failed.
    failure: Period,
    /// A listing has shown that the user has corrected the failing record, and the program has not
    /// reported that yet. If it was for another record, this one still waits for its next attempt.
    unreported_correction: Period,
}

impl RecordKnowledge {
    pub(super) fn new(record: HomeRecord, operation: Operation) -> Self {
        Self {
            record,
            operation,
            detected: None,
            confirmed: None,
            unpublished: Period::default(),
            first_doubt: None,
            lookup_failure: Period::default(),
            missing_zone: Period::default(),
            unclear_update: Period::default(),
            dns_difference: Period::default(),
            shown_in_dns: Period::default(),
            failure: Period::default(),
            unreported_correction: Period::default(),
        }
    }

    pub(super) fn note_lookup(&mut self, answer: Option<IpAddr>, now: Time) {
        self.lookup_failure.set(answer.is_none(), now);
        if answer.is_some() && answer != self.detected {
            self.shown_in_dns.set(false, now);
        }
        self.detected = answer.or(self.detected);
        self.compare(now);
    }

    /// `address` is what the provider has after the request.
    pub(super) fn note_request(&mut self, request: &ProviderRequest, address: Option<IpAddr>) {
        let now = request.at;
        let HomeRecord { name, .. } = self.record;
        let has_address = self.detected.is_some_and(|own| request.addresses.contains(&own));
        let is_update = request.names.contains(&name) && has_address;

        match request.fault.map(|fault| fault.kind) {
            None if is_update => self.note_confirmation(address, now),
            None if request.names.is_empty() => self.note_listing(address, now),
            Some(kind) if has_failed_for(request, name) => {
                self.failure.set(true, now);
                self.missing_zone.set(kind == FaultKind::DeletedZone, now);
                if is_update && !is_clear_refusal(kind) {
                    self.unclear_update.set(true, now);
                }
            }
            _ => {}
        }
    }

    fn note_listing(&mut self, address: Option<IpAddr>, now: Time) {
        let was_failing = self.unpublished.start().is_some() && self.failure.start().is_some();
        if was_failing && address == self.detected {
            self.unreported_correction.set(true, now);
        }

        self.note_confirmation(address, now);
    }

    /// Notes that the program has reported the record as up to date, which it is.
    pub(super) fn note_reported_success(&mut self, address: Option<IpAddr>, now: Time) {
        self.unreported_correction.set(false, now);
        self.note_confirmation(address, now);
    }

    /// Notes that the provider has shown its address.
    fn note_confirmation(&mut self, address: Option<IpAddr>, now: Time) {
        self.confirmed = address;
        self.missing_zone.set(false, now);
        if address == self.detected {
            self.first_doubt = None;
            self.failure.set(false, now);
            self.unclear_update.set(false, now);
            self.dns_difference.set(false, now);
        }
        self.compare(now);
    }

    pub(super) fn note_dns_answer(&mut self, addresses: &[IpAddr], now: Time) {
        self.shown_in_dns.set(self.detected.is_some_and(|own| addresses.contains(&own)), now);
        if self.confirmed.is_some_and(|confirmed| !addresses.contains(&confirmed)) {
            self.dns_difference.set(true, now);
            self.first_doubt.get_or_insert(now);
        }
    }

    fn compare(&mut self, now: Time) {
        let is_unpublished = self.detected.is_some() && self.detected != self.confirmed;
        self.unpublished.set(is_unpublished, now);
        if is_unpublished {
            self.first_doubt.get_or_insert(now);
        }
    }

    pub(super) fn detected(&self) -> Option<IpAddr> {
        self.detected
    }

    /// Whether the program knows the address, and has not been able to publish it. Without the
    /// zone, it cannot tell whether the domain has moved, and needs the address at all.
    pub(super) fn is_unpublished(&self) -> bool {
        self.unpublished.start().is_some()
            && self.lookup_failure.start().is_none()
            && self.missing_zone.start().is_none()
    }

    /// Whether DNS has a wrong address, although the program's is that of its last update.
    pub(super) fn is_only_wrong_in_dns(&self) -> bool {
        self.dns_difference.start().is_some() && self.unpublished.start().is_none()
    }

    pub(super) fn is_in_order(&self) -> bool {
        let problems = [&self.unpublished, &self.lookup_failure, &self.failure];
        problems.iter().all(|period| period.start().is_none())
    }

    /// Whether the provider's answers leave open what the record has.
    pub(super) fn is_unclear(&self) -> bool {
        self.unclear_update.start().is_some() || self.missing_zone.start().is_some()
    }

    /// Whether something has failed that can cause an alarm.
    pub(super) fn has_failed(&self, now: Time) -> bool {
        let [reaction, check_reaction] = self.reaction_times();
        self.failure.was_true_within(reaction, now)
            || self.lookup_failure.was_true_within(check_reaction, now)
            || self.dns_difference.was_true_within(reaction, now)
    }

    /// Whether the status must have an `impact`.
    pub(super) fn needs_impact(&self, now: Time) -> bool {
        let [reaction, _] = self.reaction_times();
        self.is_unpublished()
            && self.unpublished.has_lasted(reaction, now)
            && self.failure.has_lasted(reaction, now)
    }

    pub(super) fn supports(&self, verdict: Verdict, now: Time) -> bool {
        let [reaction, check_reaction] = self.reaction_times();
        let was_recent = |period: &Period| period.was_true_within(reaction, now);

        match verdict {
            Verdict::Unpublished => {
                let correction = self.unreported_correction.start();
                was_recent(&self.unpublished)
                    || was_recent(&self.dns_difference)
                    || correction.is_some_and(|listed_at| now <= listed_at + RETRY_TIME)
            }
            Verdict::Unknown => {
                self.confirmed.is_none()
                    || self.lookup_failure.was_true_within(check_reaction, now)
                    || was_recent(&self.missing_zone)
                    || was_recent(&self.unclear_update)
            }
            Verdict::Same => {
                (!self.unpublished.has_lasted(reaction, now) || was_recent(&self.shown_in_dns))
                    && !self.missing_zone.has_lasted(reaction, now)
                    && !self.lookup_failure.has_lasted(check_reaction, now)
            }
        }
    }

    /// For how long the program can say that it has been unable to publish the address. It must
    /// neither exaggerate, nor start to count again after a restart or an outage.
    pub(super) fn unpublished_for(&self, now: Time) -> RangeInclusive<Time> {
        let [_, check_reaction] = self.reaction_times();
        let longest = self.first_doubt.map_or(Time::MAX, |start| now - start + SECOND);
        let certain_start = self.unpublished.start().filter(|_| !self.is_unclear());
        let certain = certain_start.map_or(0, |start| now - start);
        certain.saturating_sub(check_reaction + REACTION_TIME)..=longest
    }

    /// A run from cron only reports when it has finished.
    fn reaction_times(&self) -> [Time; 2] {
        match self.operation {
            Operation::Daemon => [REACTION_TIME, CHECK_REACTION_TIME],
            Operation::Cron => [0, 0],
        }
    }
}

/// Whether the reply says that the provider has not applied an update.
fn is_clear_refusal(kind: FaultKind) -> bool {
    matches!(kind, FaultKind::Refusal | FaultKind::DeletedZone | FaultKind::Wait(_))
}
