//! Reloading the configuration and shutting down.

use crate::desired::record_policy::CleanupPolicy;
use crate::pacing::MonotonicTime;
use crate::record::AccountRrSetKey;
use crate::scheduler::events::{
    CurrentTime, IncidentNotification, RoundCause, ScheduledRecord, SchedulerAction,
    SchedulerSettings,
};
use crate::scheduler::tracked_record::TrackedRecord;
use crate::scheduler::{Phase, Scheduler, ShutdownPhase, timing};
use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;

impl Scheduler {
    /// Whether the configuration is being loaded.
    pub fn is_loading_config(&self) -> bool {
        matches!(self.phase, Phase::Loading)
    }

    /// When the configuration is loaded, if it has changed.
    pub(super) fn load_due(&self) -> Option<MonotonicTime> {
        self.saved_by_task.or_else(|| self.file.due())
    }

    pub(super) fn handle_loaded_config(
        &mut self,
        loaded: Result<Box<SchedulerSettings>, String>,
        now: CurrentTime,
        actions: &mut Vec<SchedulerAction>,
    ) {
        if !self.is_loading_config() {
            return;
        }
        self.phase = Phase::Idle;
        match loaded {
            Err(reason) => {
                if self.config_wrong.as_ref() != Some(&reason) {
                    self.config_wrong = Some(reason.clone());
                    actions.push(SchedulerAction::Tell(IncidentNotification::ConfigWrong(reason)));
                }
            }
            Ok(settings) => {
                if self.config_wrong.take().is_some() {
                    actions.push(SchedulerAction::Tell(IncidentNotification::ConfigRight));
                }
                self.replace_settings(*settings, now, TrackedRecord::reset);
                if self.is_task_load {
                    self.requests.exempt_from_limit();
                }
                self.plan_regular(now);
                self.plan_sentinel(now);
            }
        }
    }

    /// Continues with other settings, and requests a round. `keep` converts the state of each
    /// record that remains.
    pub(super) fn replace_settings(
        &mut self,
        settings: SchedulerSettings,
        now: CurrentTime,
        keep: fn(TrackedRecord) -> TrackedRecord,
    ) {
        if self.jobs.is_empty() {
            // Nothing could fail until now.
            self.last_healthy = Some(now.wall);
        }
        let before = core::mem::replace(&mut self.settings, settings);
        let keys = before.records.into_iter().map(|scheduled| scheduled.place);
        let mut known: BTreeMap<AccountRrSetKey, TrackedRecord> =
            keys.zip(core::mem::take(&mut self.jobs)).collect();
        let track =
            |scheduled: &ScheduledRecord| known.remove(&scheduled.place).map_or_default(keep);
        self.jobs = self.settings.records.iter().map(track).collect();
        self.update_unanswered_accounts();
        self.keep_views();
        self.requests.ask(RoundCause::Reload, now.at);
    }

    pub(super) fn stop(&mut self, now: CurrentTime, actions: &mut Vec<SchedulerAction>) {
        let until = now.at + timing::LAST_WRITES;
        match self.phase {
            Phase::Round(_) => {
                self.phase = Phase::Stopping(ShutdownPhase::Writes { until, round: true });
                actions.push(SchedulerAction::StopAsking);
            }
            Phase::New | Phase::Idle | Phase::Loading if !self.unanswered.is_empty() => {
                self.phase = Phase::Stopping(ShutdownPhase::Writes { until, round: false });
            }
            Phase::New | Phase::Idle | Phase::Loading => {
                self.apply_stop_policy(until + timing::LAST_DELETIONS, actions);
            }
            Phase::Stopping(_) | Phase::Ended => {}
        }
    }

    pub(super) fn apply_stop_policy(
        &mut self,
        until: MonotonicTime,
        actions: &mut Vec<SchedulerAction>,
    ) {
        match self.settings.timing.on_stop {
            CleanupPolicy::Keep => self.end_process(actions),
            CleanupPolicy::Delete => {
                self.phase = Phase::Stopping(ShutdownPhase::Deletions(until));
                actions.push(SchedulerAction::Withdraw);
            }
        }
    }

    pub(super) fn end_process(&mut self, actions: &mut Vec<SchedulerAction>) {
        self.phase = Phase::Ended;
        actions.push(SchedulerAction::End);
    }
}
