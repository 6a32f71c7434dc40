//! The invariants of the scheduler, which are checked after each step.

use dynflare_core::failure::suspension::waits::Wait;
use dynflare_core::fault::FaultClass;
use dynflare_core::pacing::MonotonicTime;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::scheduler::{
    AttemptOutcome, IncidentNotification, ReadPolicy, RegularSchedule, RoundCause, RoundReport,
    ScheduledRecord, Scheduler, SchedulerAction, WaitOutcome,
};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

/// How many rounds triggers may start in quick succession. Afterwards, one round per [`SUSTAINED`]
/// is allowed.
const BURST: usize = 6;
const SUSTAINED: Duration = Duration::from_secs(10);

/// The shortest delay after a safety check has refused a change for good.
const SLOW: Duration = Duration::from_secs(150);
/// The shortest delay after any other failure.
const QUICK: Duration = Duration::from_millis(500);

/// The previous events that the invariants depend on.
#[derive(Default)]
pub(crate) struct Laws {
    /// When the recent rounds began that a trigger started.
    noticed: VecDeque<MonotonicTime>,
    /// When a record last failed, and the minimum delay before the next attempt.
    failed: BTreeMap<AccountRrSetKey, (MonotonicTime, Duration)>,
    /// Records that may be retried before the end of their wait. Their account has recovered, or
    /// has kept them out of a round in which they might have needed other values.
    excused: BTreeSet<AccountRrSetKey>,
    /// Records whose provider has not answered.
    unanswered: BTreeSet<AccountRrSetKey>,
    /// Records that wait until the user acts.
    pub(crate) barred: BTreeSet<AccountRrSetKey>,
    /// Records with a reported incident.
    told: BTreeSet<AccountRrSetKey>,
    config_wrong: Option<String>,
    /// When the sentinel last checked each detection path.
    asked: BTreeMap<dynflare_core::scheduler::DetectionPath, MonotonicTime>,
    /// When an event occurred that no round has followed yet.
    owed: Option<MonotonicTime>,
    /// Whether a round is active.
    pub(crate) round: bool,
    /// When the schedule last started a round.
    scheduled: Option<MonotonicTime>,
    stopping: Option<MonotonicTime>,
    ended: bool,
    idle_wakes: u32,
    steps: u64,
}

impl Laws {
    /// Notes that a valid configuration was loaded.
    pub(crate) fn reloaded(&mut self, wants: &[ScheduledRecord]) {
        self.failed.clear();
        self.scheduled = None;
        self.barred.clear();
        let wanted =
            |place: &AccountRrSetKey| wants.iter().any(|scheduled| scheduled.place == *place);
        self.told.retain(wanted);
        self.unanswered.retain(wanted);
    }

    /// Notes an event that must cause a round.
    pub(crate) fn noticed(&mut self, now: MonotonicTime) {
        self.owed.get_or_insert(now);
    }

    pub(crate) fn stop(&mut self, now: MonotonicTime) {
        self.stopping.get_or_insert(now);
    }

    /// Notes the results of a round.
    pub(crate) fn report(
        &mut self,
        report: &RoundReport,
        wants: &[ScheduledRecord],
        (now, stopped): (MonotonicTime, bool),
    ) {
        self.round = false;
        if self.stopping.is_some() {
            return;
        }
        self.endings(&report.endings, wants, (now, stopped));
    }

    /// Notes results that providers returned after the end of the round.
    pub(crate) fn answered(
        &mut self,
        endings: &[(usize, AttemptOutcome)],
        wants: &[ScheduledRecord],
        now: MonotonicTime,
    ) {
        for (record, _) in endings {
            self.unanswered.remove(&wants[*record].place);
        }
        self.endings(endings, wants, (now, true));
    }

    /// Whether a request to this account has not been answered yet.
    fn is_asked(&self, account: &str) -> bool {
        self.unanswered.iter().any(|place| place.account == account)
    }

    fn excuse(&mut self, account: &str, wants: &[ScheduledRecord]) {
        let places = wants.iter().map(|scheduled| &scheduled.place);
        self.excused.extend(places.filter(|place| place.account == account).cloned());
    }

    fn endings(
        &mut self,
        endings: &[(usize, AttemptOutcome)],
        wants: &[ScheduledRecord],
        (now, stopped): (MonotonicTime, bool),
    ) {
        for (record, ending) in endings {
            let place = &wants[*record].place;
            self.barred.remove(place);
            let left_alone = match ending {
                AttemptOutcome::Right
                | AttemptOutcome::AsBefore
                | AttemptOutcome::Changed
                | AttemptOutcome::Absent
                | AttemptOutcome::LeftOver
                | AttemptOutcome::LeftToWriter => {
                    self.excuse(&place.account, wants);
                    continue;
                }
                AttemptOutcome::NotAgreed if stopped => continue,
                AttemptOutcome::Unanswered => {
                    self.unanswered.insert(place.clone());
                    self.excuse(&place.account, wants);
                    continue;
                }
                AttemptOutcome::NotAgreed => QUICK,
                AttemptOutcome::Guarded(wait) => wait.unwrap_or(SLOW),
                AttemptOutcome::Refused(wait) | AttemptOutcome::Failed(_, wait) => match wait {
                    WaitOutcome::Failed(None) => QUICK,
                    WaitOutcome::Failed(Some(wait)) | WaitOutcome::Held(wait) => {
                        let Wait::Timed { remaining, .. } = wait else {
                            self.barred.insert(place.clone());
                            continue;
                        };
                        *remaining
                    }
                },
            };
            self.failed.insert(place.clone(), (now, left_alone));
        }
    }

    /// Checks the actions that the scheduler requests in one step.
    pub(crate) fn step(
        &mut self,
        scheduler: &Scheduler,
        actions: &[SchedulerAction],
        now: MonotonicTime,
    ) {
        self.steps += 1;
        let mut count = 0;
        for action in actions {
            assert!(!self.ended, "action after the end: {action:?}");
            match action {
                SchedulerAction::Round { records, cause } => {
                    self.begins(scheduler, records, *cause, now);
                }
                SchedulerAction::StopAsking => {
                    assert!(self.round, "only an active round can stop its detections");
                }
                SchedulerAction::DropRound => {
                    assert!(self.round, "only an active round can be cancelled");
                    self.round = false;
                }
                SchedulerAction::Ask(line) => {
                    let every =
                        scheduler.settings().timing.sentinel.expect("the sentinel is enabled");
                    if let Some(before) = self.asked.insert(line.clone(), now) {
                        assert!(
                            now.since(before) >= every.min(Duration::from_secs(10)),
                            "the sentinel checks too often"
                        );
                    }
                }
                SchedulerAction::Load => {
                    assert!(
                        !self.round && self.stopping.is_none(),
                        "no configuration is loaded during a round or a shutdown"
                    );
                }
                SchedulerAction::Withdraw => {
                    assert!(
                        self.stopping.is_some() && !self.round,
                        "records are only withdrawn during a shutdown"
                    );
                }
                SchedulerAction::End => {
                    let since = self.stopping.expect("a shutdown was requested");
                    assert!(
                        now.since(since) <= Duration::from_secs(5),
                        "the shutdown takes too long"
                    );
                    self.ended = true;
                }
                SchedulerAction::Tell(what) => {
                    count += 1;
                    self.tells(scheduler, what);
                }
            }
        }
        assert!(
            count <= scheduler.settings().records.len() + 1,
            "at most one notification per record, and one about the configuration"
        );
        self.timers(scheduler, actions, now);
        if scheduler.current_round_cause().is_none() && self.stopping.is_none() {
            self.nothing_is_forgotten(scheduler);
            self.everybody_is_heard(scheduler, now);
        }
    }

    fn begins(
        &mut self,
        scheduler: &Scheduler,
        records: &[(usize, ReadPolicy)],
        cause: RoundCause,
        now: MonotonicTime,
    ) {
        assert!(!self.round, "another round is still active");
        assert!(self.stopping.is_none(), "a round begins during the shutdown");
        assert!(!records.is_empty() && records.is_sorted_by(|a, b| a.0 < b.0), "{records:?}");
        self.round = true;
        self.owed = None;
        let wants = &scheduler.settings().records;
        for (record, look) in records {
            let place = &wants[*record].place;
            assert!(
                !self.is_asked(&place.account),
                "{cause:?}: two concurrent requests for {place:?}"
            );
            if self.failed.contains_key(place) {
                assert_eq!(*look, ReadPolicy::Always, "a failed record is read again");
            }
        }

        if cause == RoundCause::Retry {
            self.retry_is_due(scheduler, records, now);
        } else {
            for (record, scheduled) in wants.iter().enumerate() {
                let is_included = records.iter().any(|(other, _)| *other == record);
                assert!(
                    is_included || self.is_asked(&scheduled.place.account),
                    "{cause:?} skips {:?}, which may need other values",
                    scheduled.place
                );
            }
        }

        for (record, _) in records {
            // Earlier results of these records no longer count, even if this round is cancelled.
            self.failed.remove(&wants[*record].place);
            self.excused.remove(&wants[*record].place);
        }
        if let (RoundCause::Schedule, RegularSchedule::Every(interval)) =
            (cause, &scheduler.settings().timing.regular)
        {
            let early =
                self.scheduled.replace(now).is_some_and(|before| now.since(before) < *interval / 2);
            assert!(!early, "the schedule starts rounds too often");
        }
        if !matches!(cause, RoundCause::Kick | RoundCause::Retry | RoundCause::Schedule) {
            self.noticed.push_back(now);
            if self.noticed.len() > 60 {
                self.noticed.pop_front();
            }
            for (place, before) in self.noticed.iter().rev().enumerate() {
                let paid = u32::try_from((place + 1).saturating_sub(BURST)).expect("small");
                assert!(
                    now.since(*before) >= SUSTAINED * paid,
                    "{} rounds in {:?}",
                    place + 1,
                    now.since(*before)
                );
            }
        }
    }

    /// Checks that a retry does not come before the end of a record's wait. A record that one
    /// request sets together with another one may go along.
    fn retry_is_due(
        &self,
        scheduler: &Scheduler,
        records: &[(usize, ReadPolicy)],
        now: MonotonicTime,
    ) {
        for (record, _) in records {
            let ScheduledRecord { place, together, .. } = &scheduler.settings().records[*record];
            if *together || self.excused.contains(place) {
                continue;
            }

            if let Some((failed, wait)) = self.failed.get(place) {
                let waited = now.since(*failed);
                assert!(waited >= *wait, "{place:?} is retried after {waited:?} of {wait:?}");
            }
        }
    }

    fn tells(&mut self, scheduler: &Scheduler, what: &IncidentNotification) {
        let place = |record: &usize| scheduler.settings().records[*record].place.clone();
        match what {
            IncidentNotification::Failing { record, .. } => {
                assert!(self.told.insert(place(record)), "an incident is reported twice");
            }
            IncidentNotification::Refused { record } => drop(self.told.insert(place(record))),
            IncidentNotification::Recovered { record, .. } => {
                assert!(
                    self.told.remove(&place(record)),
                    "the end of an unreported incident is reported"
                );
            }
            IncidentNotification::ConfigWrong(why) => {
                let before = self.config_wrong.replace(why.clone());
                assert_ne!(before.as_ref(), Some(why), "a configuration error is reported twice");
            }
            IncidentNotification::ConfigRight => assert!(self.config_wrong.take().is_some()),
        }
    }

    /// Checks that the next wake-up time is in the future, and that the scheduler's memory use is
    /// limited.
    fn timers(&mut self, scheduler: &Scheduler, actions: &[SchedulerAction], now: MonotonicTime) {
        match scheduler.next_wake_up() {
            Some(due) if due <= now => {
                self.idle_wakes += 1;
                assert!(
                    self.idle_wakes < 4,
                    "repeatedly due at {due:?}, although it is {now:?}: {actions:?}"
                );
            }
            Some(_) => self.idle_wakes = 0,
            None => assert!(!self.round, "an active round has a timeout"),
        }
        if self.ended {
            assert_eq!(scheduler.next_wake_up(), None, "a wake-up time after the end");
        }
        if self.steps.is_multiple_of(4_096) {
            let size = format!("{scheduler:?}").len();
            let most = 2_000 + 1_000 * scheduler.settings().records.len();
            assert!(size <= most, "the scheduler uses too much memory: {size}: {scheduler:?}");
        }
    }

    /// Checks that a round follows each event, unless no record may be checked now.
    fn everybody_is_heard(&self, scheduler: &Scheduler, now: MonotonicTime) {
        let Some(owed) = self.owed else { return };
        let may_be_asked = |(record, scheduled): (usize, &ScheduledRecord)| {
            scheduler.is_up_to_date(record) == Some(true)
                && !self.is_asked(&scheduled.place.account)
        };
        // A hanging round delays the next one by up to 900 s, and the rate limit for rounds by up
        // to 100 s.
        let late = now.since(owed) > Duration::from_secs(900 + 100);
        let heard = !late || !scheduler.settings().records.iter().enumerate().any(may_be_asked);
        assert!(heard, "the event at {owed:?} has caused no round by {now:?}");
    }

    /// Checks that every record is up to date, is blocked, or has a planned attempt.
    fn nothing_is_forgotten(&self, scheduler: &Scheduler) {
        for (record, scheduled) in scheduler.settings().records.iter().enumerate() {
            let held =
                self.barred.contains(&scheduled.place) || self.is_asked(&scheduled.place.account);
            let right = scheduler.is_up_to_date(record) == Some(true);
            let next = scheduler.next_round().map(|(_, cause)| cause);
            let asked_for = next
                .is_some_and(|cause| !matches!(cause, RoundCause::Schedule | RoundCause::Retry));
            let planned = scheduler.next_try(record).is_some()
                || asked_for
                || scheduler.next_wake_up().is_none();
            assert!(right || held || planned, "{:?} is forgotten: {scheduler:?}", scheduled.place);
        }
    }
}

/// The classes of temporary failures.
pub(crate) const PASSING: [FaultClass; 3] =
    [FaultClass::Unavailable, FaultClass::Unexpected, FaultClass::RateLimited];
/// The classes that persist until the user fixes the cause.
pub(crate) const STAYING: [FaultClass; 4] =
    [FaultClass::Denied, FaultClass::NoSuchZone, FaultClass::NoSuchName, FaultClass::Invalid];
