//! Ends all faults, and checks how soon all records are up to date.

use super::{DAY, HOUR, Happening, MINUTE, Walker};
use crate::world::line;
use dynflare_core::address::Family;
use dynflare_core::scheduler::{
    AttemptOutcome, DaemonEvent, LATE, RegularSchedule, RoundReport, RoundTrigger,
};
use std::time::Duration;

/// The time after which a hanging round is cancelled.
const ROUND_LIMIT: u64 = 15 * MINUTE;
/// The longest delay before a failed record is retried.
const LONGEST_BACKOFF: u64 = HOUR;
/// The longest delay that a simulated provider requests.
const LONGEST_REST: u64 = 2 * HOUR;
/// The longest series of triggers: 200 triggers, each up to 3 s after the previous one. Each can
/// interrupt a round.
const FLOOD: u64 = 10 * MINUTE;
/// The time for the rounds that update the records. Each takes up to a minute. The rate limit for
/// rounds or a slow provider can delay it by the same time.
const ROUNDS: u64 = 5 * MINUTE;

impl Walker {
    /// Checks that the first round without faults has updated its records. Exceptions are records
    /// that it did not need to read, and records without an address, which are only deleted after a
    /// grace period.
    pub(super) fn one_round_is_enough(&self, report: &RoundReport) {
        for (record, ending) in &report.endings {
            let scheduled = &self.scheduler.settings().records[*record];
            let gone = scheduled.lines.iter().any(|line| self.world.sides[line].gone);
            let right =
                gone || *ending == AttemptOutcome::AsBefore || self.world.is_right(scheduled);
            assert!(
                right && ending.is_up_to_date(),
                "{:?} is not up to date after a round: {ending:?}",
                scheduled.place
            );
        }
    }

    /// Ends all faults, including those that only the user can fix. From then on, the scheduler has
    /// to recover without help.
    pub(super) fn heal(&mut self) {
        self.world.heal();
        self.healed = Some(self.at);
        let events_only =
            matches!(self.scheduler.settings().timing.regular, RegularSchedule::EventsOnly);
        // A missing address may stay missing. Without regular rounds it has to return, because its
        // absence would not be checked again.
        if events_only || self.random.chance(1, 2) {
            self.addresses_come_back();
        }
        if !self.laws.barred.is_empty() {
            self.on(DaemonEvent::ConfigChanged);
        }
        if events_only {
            // Without regular rounds, the scheduler notices a change only after an event.
            self.on(DaemonEvent::Noticed(RoundTrigger::Kick));
        }
        self.waits();
    }

    pub(super) fn addresses_come_back(&mut self) {
        for line in [Family::V4, Family::V6].map(line) {
            self.world.come_or_go(&line, false);
        }
    }

    /// Plans the time at which everything must be up to date.
    ///
    /// One round is enough for a record ([`Self::one_round_is_enough`]), so this is the longest
    /// time until that round. An active round may hang. After that, a failed record is retried
    /// after its back-off, or after the time that its provider requested. A record that seems up to
    /// date is read by the first regular round after its audit is due, which follows within one
    /// interval and its random deviation. Managed values of a name without an address are deleted
    /// after three rounds without an address, or after four if the interval is less than half of
    /// the grace period.
    pub(super) fn waits(&mut self) {
        let timing = &self.scheduler.settings().timing;
        let millis = |span: Duration| u64::try_from(span.as_millis()).expect("short");
        let interval = match &timing.regular {
            RegularSchedule::Every(interval) => millis(*interval),
            RegularSchedule::Times(_) => DAY + millis(LATE) + 1_000,
            RegularSchedule::EventsOnly => 0,
        };
        let hangs = if self.scheduler.current_round_cause().is_some() { ROUND_LIMIT } else { 0 };
        let own = LONGEST_BACKOFF.max(LONGEST_REST);
        let believed = if interval == 0 { 0 } else { millis(timing.audit) + interval };
        let gone = self.world.sides.values().any(|side| side.gone);
        // With a grace period of an hour, the record is deleted in the first round after that hour.
        let looks = if gone { (4 * interval).max(HOUR + 2 * interval) } else { 0 };
        self.plan(hangs + own.max(believed) + looks + FLOOD + ROUNDS, Happening::Converged);
    }

    pub(super) fn converged(&mut self) {
        let wall = self.now().wall;
        let timing = &self.scheduler.settings().timing;
        let interval = match &timing.regular {
            RegularSchedule::Every(interval) => Some(interval.as_secs()),
            RegularSchedule::Times(_) => Some(DAY / 1_000 + LATE.as_secs() + 1),
            RegularSchedule::EventsOnly => None,
        };
        for scheduled in &self.scheduler.settings().records {
            assert!(
                self.world.is_right(scheduled),
                "{:?} is not up to date: {:?}",
                scheduled.place,
                self.scheduler
            );
            if let (Some((age, after)), Some(interval)) =
                (self.world.age(scheduled, wall), interval)
            {
                // The round that writes the values takes up to a minute.
                let gone = scheduled.lines.iter().any(|line| self.world.sides[line].gone);
                let most = after + interval + 60;
                assert!(
                    gone || age <= most,
                    "{:?} was last written {age} s ago, more than {most} s",
                    scheduled.place
                );
            }
        }
        self.healed = None;
        self.plan(1, Happening::Turn);
    }
}
