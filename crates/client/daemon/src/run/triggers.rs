//! Converts triggers to events of the scheduler, and updates their status.

use crate::run::Daemon;
use crate::trigger::{ReloadCause, Trigger, TriggerKind};
use dynflare_core::scheduler::{DaemonEvent, RoundTrigger};
use dynflare_report::status::TriggerStatus;

impl Daemon {
    pub(super) fn triggered(&mut self, trigger: Trigger) -> DaemonEvent {
        if let Some(kind) = trigger.kind() {
            self.count_trigger(kind);
        }
        match trigger {
            // Like an interface, a file often changes in several steps.
            Trigger::Interfaces | Trigger::SourceFile => {
                DaemonEvent::Noticed(RoundTrigger::Interfaces)
            }
            Trigger::Router(address) => DaemonEvent::Noticed(RoundTrigger::Router(address)),
            Trigger::Resumed => DaemonEvent::Noticed(RoundTrigger::Resumed),
            Trigger::ClockSet => DaemonEvent::Noticed(RoundTrigger::ClockSet),
            Trigger::Kick => DaemonEvent::Noticed(RoundTrigger::Kick),
            Trigger::Reload(ReloadCause::Task) => {
                self.reload.task_files = Some(self.guard.files().current());
                self.reload.is_config_changed = true;
                DaemonEvent::ConfigSaved
            }
            Trigger::Reload(ReloadCause::File) if self.has_loaded_task_files() => DaemonEvent::Tick,
            Trigger::Reload(reason) => {
                // A changed file is no request by the user.
                self.reload.lifts_suspensions |= reason == ReloadCause::Requested;
                self.reload.is_requested |= reason == ReloadCause::Requested;
                self.reload.is_config_changed = true;
                DaemonEvent::ConfigChanged
            }
            Trigger::Apps(report) => {
                if self.note_apps(&report) {
                    self.count_trigger(report.kind);
                }
                DaemonEvent::Tick
            }
            Trigger::HostStatus => DaemonEvent::Tick,
            Trigger::Stop => {
                self.dependencies.service.stopping();
                self.log_lifecycle("stopping".to_owned());
                DaemonEvent::Stop
            }
        }
    }

    fn count_trigger(&mut self, kind: TriggerKind) {
        let now = self.clock.now().wall;
        let status = self.trigger_status(kind);
        status.fired += 1;
        status.last = Some(now);
    }

    fn trigger_status(&mut self, kind: TriggerKind) -> &mut TriggerStatus {
        let new =
            || TriggerStatus { name: kind.to_string(), watching: true, ..TriggerStatus::default() };
        self.triggers.entry(kind).or_insert_with(new)
    }

    /// Updates the status of the triggers. Reports that a platform answers again.
    pub(super) fn note_watcher_states(&mut self) {
        let states = self.dependencies.watcher_states.borrow_and_update().clone();
        for (kind, state) in states {
            let status = self.trigger_status(kind);
            let answers_again = status.why.is_some() && state.is_ok();
            status.watching = state.is_ok();
            status.why = state.err();
            if kind.is_platform() && answers_again {
                self.log_notice(format!("{kind} answers again"));
            }
        }

        self.publish_status();
    }
}
