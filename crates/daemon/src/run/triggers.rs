//! Converts triggers to events of the scheduler, and updates their status.

use super::Daemon;
use crate::trigger::{ReloadCause, Trigger};
use dynflare_core::scheduler::{DaemonEvent, RoundTrigger};
use dynflare_report::event::LogEvent;
use dynflare_report::status::TriggerStatus;

impl Daemon {
    pub(super) fn triggered(&mut self, trigger: Option<&Trigger>) -> DaemonEvent {
        let now = self.clock.now().wall;
        if let Some(name) = trigger.and_then(Trigger::kind) {
            let status = self.trigger_status(name.as_str());
            (status.fired, status.last) = (status.fired + 1, Some(now));
        }
        match trigger {
            // Like an interface, a file often changes in several steps.
            Some(Trigger::Interfaces | Trigger::SourceFile) => DaemonEvent::Noticed(RoundTrigger::Interfaces),
            Some(Trigger::Router(address)) => DaemonEvent::Noticed(RoundTrigger::Router(*address)),
            Some(Trigger::Resumed) => DaemonEvent::Noticed(RoundTrigger::Resumed),
            Some(Trigger::ClockSet) => DaemonEvent::Noticed(RoundTrigger::ClockSet),
            Some(Trigger::Kick) => DaemonEvent::Noticed(RoundTrigger::Kick),
            Some(Trigger::Reload(reason)) => {
                // A changed file is no request by the user.
                self.lift_suspensions |= *reason == ReloadCause::Requested;
                self.reload.is_requested |= *reason == ReloadCause::Requested;
                self.reload.is_config_changed = true;
                DaemonEvent::ConfigChanged
            }
            Some(Trigger::Services(report)) => {
                if self.note_services(report) {
                    let status = self.trigger_status(report.kind.as_str());
                    (status.fired, status.last) = (status.fired + 1, Some(now));
                }
                DaemonEvent::Tick
            }
            // If no trigger can arrive any more, the daemon could not be stopped.
            Some(Trigger::Stop) | None => {
                self.dependencies.service.stopping();
                self.report(&LogEvent::Lifecycle("stopping".to_owned()));
                DaemonEvent::Stop
            }
        }
    }

    fn trigger_status(&mut self, name: &'static str) -> &mut TriggerStatus {
        let new = || TriggerStatus { name: name.to_owned(), watching: true, ..TriggerStatus::default() };
        self.tracker.triggers.entry(name).or_insert_with(new)
    }

    pub(super) fn note_watcher_states(&mut self) {
        let states = self.dependencies.watcher_states.borrow_and_update().clone();
        for (name, state) in states {
            let status = self.trigger_status(name.as_str());
            let previous = std::mem::replace(&mut status.why, state.clone().err());
            status.watching = state.is_ok();
            if name.is_platform() {
                self.report_platform_state(name.as_str(), previous.as_deref(), state.as_ref().err());
            }
        }
    }
}
