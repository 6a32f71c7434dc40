//! The problems that last, one for each cause. The status shows them, and the history gets each of
//! them when it ends, so both say the same.
//!
//! An [incident](crate::failure::incident) decides about the alarms of one record, and outlasts a
//! change of the cause. A problem has one [cause](ProblemKey), and any number of records. If the
//! connection is down for 15 minutes and then the provider for 45, each record has one incident,
//! and all of them share two problems. A record can also have two problems at once, because an
//! outage does not repair a revoked token.
//!
//! If the line drops for a moment while the provider fails, that check cannot see the provider. Its
//! problem is then [hidden](OpenProblems::hide), and continues if it returns.
//!
//! A check lets each record [join](OpenProblems::join) and [leave](OpenProblems::leave) problems,
//! and then [takes](OpenProblems::take_ended) those without records.

mod key;
mod open_problem;
#[cfg(test)]
mod tests;

pub use key::{ProblemKey, RefusalReason};
pub use open_problem::{OpenProblem, OutdatedTime, ProblemEnd, ProblemStage, ProblemText};

use crate::Timestamp;
use crate::failure::incident::{FORGOTTEN_AFTER, cause_without_details};
use crate::record::AccountRrSetKey;
use crate::serialization::map_changes::apply_changes;
#[cfg(feature = "serde")]
use crate::serialization::{is_default, rows};
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::{String, ToString as _};
use alloc::vec::Vec;
use core::time::Duration;
use open_problem::is_before_clock_was_set;

/// The earliest time that a correct clock can show: 2025-01-01.
pub const EARLIEST_TIME: Timestamp = Timestamp::from_secs(1_735_689_600);

/// After how long without a sign of life Dynflare counts as not running.
pub const GAP_TIME: Duration = Duration::from_hours(2);

const HOUR: Duration = Duration::from_hours(1);

/// All open problems, and the records that have them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct OpenProblems {
    #[cfg_attr(feature = "serde", serde(with = "rows"))]
    open: BTreeMap<ProblemKey, OpenProblem>,
    /// Each record has its own row, so that two jobs with the same problem do not overwrite each
    /// other.
    #[cfg_attr(feature = "serde", serde(with = "rows", skip_serializing_if = "is_default"))]
    records: BTreeMap<AccountRrSetKey, RecordRow>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
struct RecordRow {
    /// The one that it has joined last comes first.
    problems: Vec<Membership>,
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    is_outdated: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
struct Membership {
    #[cfg_attr(feature = "serde", serde(flatten))]
    key: ProblemKey,
    since: Timestamp,
    /// How many checks have seen it while the problem was brief.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    checks: u32,
}

/// How long a problem has lasted, for the decision whether that is enough for an alarm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProblemAge {
    /// The number of checks that have seen it. It stops growing once the problem is reported.
    pub checks: u32,
    /// The time since the first of them.
    pub duration: Duration,
}

/// A problem for the history. It has ended at [`OpenProblem::last_seen`].
pub type EndedProblem = (ProblemKey, OpenProblem);

impl OpenProblems {
    /// All problems in order.
    pub fn all(&self) -> impl Iterator<Item = (&ProblemKey, &OpenProblem)> {
        self.open.iter()
    }

    /// The problem with this cause, if it is open.
    pub fn get(&self, key: &ProblemKey) -> Option<&OpenProblem> {
        self.open.get(key)
    }

    /// The problems of a record. The one that it has joined last comes first.
    pub fn of_record(&self, record: &AccountRrSetKey) -> impl Iterator<Item = &ProblemKey> {
        let memberships = self.records.get(record).into_iter().flat_map(|row| &row.problems);
        memberships.map(|membership| &membership.key)
    }

    /// The records that have a problem.
    pub fn records(&self) -> impl Iterator<Item = &AccountRrSetKey> {
        self.records.keys()
    }

    /// Notes that a check has found a record with a problem. Returns how long the record has had
    /// it.
    pub fn join(
        &mut self,
        record: &AccountRrSetKey,
        key: &ProblemKey,
        text: ProblemText,
        now: Timestamp,
    ) -> ProblemAge {
        let is_brief = self.note_seen(key, text, now).stage == ProblemStage::Brief;

        let problems = &mut self.records.entry(record.clone()).or_default().problems;
        let mut membership = match problems.iter().position(|one| one.key == *key) {
            Some(index) => problems.remove(index),
            None => Membership { key: key.clone(), since: now, checks: 0 },
        };
        if is_before_clock_was_set(membership.since, now) {
            membership.since = now;
        }
        membership.checks = membership.checks.saturating_add(is_brief.into());

        let duration = now.since(membership.since);
        let age = ProblemAge { checks: membership.checks, duration };
        problems.insert(0, membership);
        age
    }

    /// Notes that a check has seen a problem which is not about records, and which concerns these
    /// hostnames.
    pub fn note_failure<'a>(
        &mut self,
        key: &ProblemKey,
        text: ProblemText,
        hostnames: impl IntoIterator<Item = &'a str>,
        now: Timestamp,
    ) -> ProblemAge {
        let problem = self.note_seen(key, text, now);
        problem.hostnames.extend(hostnames.into_iter().map(Into::into));
        if problem.stage == ProblemStage::Brief {
            problem.checks = problem.checks.saturating_add(1);
        }
        ProblemAge { checks: problem.checks, duration: now.since(problem.since) }
    }

    fn note_seen(
        &mut self,
        key: &ProblemKey,
        text: ProblemText,
        now: Timestamp,
    ) -> &mut OpenProblem {
        let new = || OpenProblem { since: now, ..OpenProblem::default() };
        let problem = self.open.entry(key.clone()).or_insert_with(new);
        problem.note_seen(text, now);
        problem
    }

    /// Notes that a problem has begun before the check that has found it. `outdated_seconds` is the
    /// part of that time in which a record had an old address.
    pub fn note_earlier_start(
        &mut self,
        key: &ProblemKey,
        start: Timestamp,
        outdated_seconds: u64,
    ) {
        if let Some(problem) = self.open.get_mut(key)
            && start < problem.since
            && !is_before_clock_was_set(start, problem.since)
        {
            problem.since = start;
            problem.outdated.earlier_seconds =
                problem.outdated.earlier_seconds.max(outdated_seconds);
        }
    }

    /// Notes that a problem has caused an alarm or a warning, or has lasted long enough for one.
    pub fn note_reported(&mut self, key: &ProblemKey) {
        if let Some(problem) = self.open.get_mut(key) {
            problem.stage = ProblemStage::Reported;
        }
    }

    /// Notes that Dynflare no longer tries to update the hostnames of a problem.
    pub fn note_given_up(&mut self, key: &ProblemKey) {
        if let Some(problem) = self.open.get_mut(key) {
            problem.is_given_up = true;
        }
    }

    /// Notes whether a record has an old address. `was_updated` is whether the check has changed
    /// it. Call this before the record leaves its problems.
    pub fn note_outdated(
        &mut self,
        record: &AccountRrSetKey,
        is_outdated: bool,
        was_updated: bool,
    ) {
        let Some(row) = self.records.get_mut(record) else { return };
        let was_outdated = core::mem::replace(&mut row.is_outdated, is_outdated);

        if was_outdated && !is_outdated && !was_updated {
            for Membership { key, .. } in &row.problems {
                if let Some(problem) = self.open.get_mut(key) {
                    problem.outdated.may_be_shorter = true;
                }
            }
        }
    }

    /// Takes a record out of the problems that `is_over` accepts.
    pub fn leave(
        &mut self,
        record: &AccountRrSetKey,
        is_over: impl Fn(&ProblemKey) -> bool,
        reason: ProblemEnd,
        now: Timestamp,
    ) {
        self.take_out(record, is_over, now, |problem| {
            problem.end = Some(reason);
            problem.may_return = false;
        });
    }

    /// Takes a record out of the problems that `is_hidden` accepts, because it now fails for
    /// another cause. They only end if that cause gets an entry, or a check succeeds.
    pub fn hide(
        &mut self,
        record: &AccountRrSetKey,
        is_hidden: impl Fn(&ProblemKey) -> bool,
        now: Timestamp,
    ) {
        self.take_out(record, is_hidden, now, |problem| {
            // Otherwise, another record has just shown that it is over.
            if problem.end.is_none() {
                problem.end = Some(ProblemEnd::Resolved);
                problem.may_return = true;
            }
        });
    }

    fn take_out(
        &mut self,
        record: &AccountRrSetKey,
        is_selected: impl Fn(&ProblemKey) -> bool,
        now: Timestamp,
        note_end: impl Fn(&mut OpenProblem),
    ) {
        let Some(row) = self.records.get_mut(record) else { return };
        for Membership { key, .. } in row.problems.extract_if(.., |one| is_selected(&one.key)) {
            if let Some(problem) = self.open.get_mut(&key) {
                problem.hostnames.insert(record.key.name.to_string());
                problem.last_seen = now;
                note_end(problem);
            }
        }

        if row.problems.is_empty() {
            self.records.remove(record);
        }
    }

    /// Ends a problem that is not about records.
    pub fn end(&mut self, key: &ProblemKey, reason: ProblemEnd, now: Timestamp) {
        if let Some(problem) = self.open.get_mut(key) {
            problem.last_seen = now;
            problem.end = Some(reason);
        }
    }

    /// Completes a check: removes the problems that are over, and returns those of them that the
    /// history gets.
    pub fn take_ended(&mut self, now: Timestamp) -> Vec<EndedProblem> {
        let mut has_outdated_record: BTreeMap<&ProblemKey, bool> = BTreeMap::new();
        for row in self.records.values() {
            for Membership { key, .. } in &row.problems {
                *has_outdated_record.entry(key).or_default() |= row.is_outdated;
            }
        }

        for (key, is_outdated) in &has_outdated_record {
            // After a gap, the records still have the verdict of the check before it.
            if let Some(problem) = self.open.get_mut(key)
                && problem.stage != ProblemStage::Interrupted
            {
                problem.outdated.note(*is_outdated, problem.last_seen);
            }
        }

        let briefly_failing = self.briefly_failing_hostnames();
        let mut ended = Vec::new();
        self.open.retain(|key, problem| {
            let has_records = has_outdated_record.contains_key(key);
            let is_hidden = problem.may_return && !problem.hostnames.is_disjoint(&briefly_failing);
            let is_over =
                !has_records && !is_hidden && (key.is_about_records() || problem.end.is_some());
            if is_over && problem.needs_entry() {
                ended.push((key.clone(), problem.clone()));
            }
            !is_over
        });

        ended.extend(self.take_forgotten(now));
        ended
    }

    /// The hostnames of the records whose latest problem is too brief for an entry so far.
    fn briefly_failing_hostnames(&self) -> BTreeSet<String> {
        let is_brief = |row: &RecordRow| {
            let latest = row.problems.first().and_then(|one| self.open.get(&one.key));
            latest.is_some_and(|problem| problem.stage == ProblemStage::Brief)
        };
        let rows = self.records.iter().filter(|(_, row)| is_brief(row));
        rows.map(|(record, _)| record.key.name.to_string()).collect()
    }

    /// Ends the problems that no check has seen for a long time.
    fn take_forgotten(&mut self, now: Timestamp) -> Vec<EndedProblem> {
        let is_old = |problem: &OpenProblem| now.since(problem.last_seen) >= FORGOTTEN_AFTER;
        let old = self.all().filter(|(_, problem)| is_old(problem));

        let keys: Vec<_> = old.map(|(key, _)| key.clone()).collect();
        keys.iter().filter_map(|key| self.remove(key)).collect()
    }

    /// Ends a problem whose records are no longer checked, before another record joins it. A
    /// hostname that the user has taken out of a cron line never leaves its problems, so the next
    /// outage would seem to have begun weeks ago. `is_checked` accepts the records of this job.
    pub fn take_abandoned(
        &mut self,
        key: &ProblemKey,
        is_checked: impl Fn(&AccountRrSetKey) -> bool,
        now: Timestamp,
    ) -> Option<EndedProblem> {
        let is_stale = now.since(self.open.get(key)?.last_seen) > GAP_TIME;
        if !is_stale || self.members(key).any(is_checked) {
            return None;
        }
        self.remove(key)
    }

    /// Splits all problems at a time in which Dynflare did not run. Returns the earlier parts that
    /// the history gets.
    pub fn split_at_gap(&mut self, start: Timestamp, end: Timestamp) -> Vec<EndedProblem> {
        let current: BTreeSet<_> =
            self.records.values().flat_map(|row| &row.problems).map(|one| &one.key).collect();
        let is_hidden = |key: &ProblemKey, problem: &mut OpenProblem| {
            problem.may_return && !current.contains(key)
        };

        let mut parts: Vec<_> = self.open.extract_if(.., is_hidden).collect();
        for (key, problem) in &mut self.open {
            parts.push((key.clone(), problem.split(start, end)));
        }
        for membership in self.records.values_mut().flat_map(|row| &mut row.problems) {
            membership.since = end;
        }

        parts.into_iter().filter_map(|(key, part)| self.complete(key, part)).collect()
    }

    fn members(&self, key: &ProblemKey) -> impl Iterator<Item = &AccountRrSetKey> {
        let has_problem = |row: &RecordRow| row.problems.iter().any(|one| one.key == *key);
        self.records.iter().filter(move |(_, row)| has_problem(row)).map(|(record, _)| record)
    }

    /// Removes a problem, also from the records that still have it.
    fn remove(&mut self, key: &ProblemKey) -> Option<EndedProblem> {
        let problem = self.open.remove(key)?;
        let ended = self.complete(key.clone(), problem);

        self.records.retain(|_, row| {
            row.problems.retain(|one| one.key != *key);
            !row.problems.is_empty()
        });
        ended
    }

    /// Adds the hostnames of the current records. `None` if the history does not get the problem.
    fn complete(&self, key: ProblemKey, mut problem: OpenProblem) -> Option<EndedProblem> {
        if !problem.needs_entry() {
            return None;
        }

        problem.hostnames.extend(self.members(&key).map(|record| record.key.name.to_string()));
        Some((key, problem))
    }

    /// Whether a later process would show the same problems with both. That saves a daemon from
    /// writing its state after each failed check, and it still does so once an hour.
    pub(crate) fn is_equivalent_to(&self, other: &Self) -> bool {
        let [own, others] = [self, other].map(|problems| {
            let open = problems
                .all()
                .map(|(key, one)| (key, one.essence(), one.last_seen.as_secs() / HOUR.as_secs()));
            let rows = problems.records.iter().map(|(record, row)| {
                (record, row.is_outdated, problems.of_record(record).collect::<Vec<_>>())
            });
            (open, rows)
        });
        own.0.eq(others.0) && own.1.eq(others.1)
    }

    /// Whether both only differ in what changes with every failed check.
    pub fn has_same_progress(&self, other: &Self) -> bool {
        let [own, others] = [self, other].map(|problems| {
            problems.all().map(|(key, one)| {
                (key, one.essence(), one.checks, cause_without_details(&one.text.cause))
            })
        });
        own.eq(others) && self.records == other.records
    }

    /// Applies the changes between `before` and `after`.
    pub(crate) fn merge(&mut self, before: &Self, after: &Self) {
        let Self { open, records } = self;
        apply_changes(open, &before.open, &after.open);
        apply_changes(records, &before.records, &after.records);
    }
}
