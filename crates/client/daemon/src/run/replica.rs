//! The loop as one of several replicas: which rounds may write, and what happens when another
//! replica takes over.

use crate::lease::{LeaseStateWriter, Replica};
use crate::run::Daemon;
use dynflare_check::replicas;
use dynflare_config::Settings;
use dynflare_core::scheduler::lease::LeaseRole;
use dynflare_core::scheduler::{DaemonEvent, RoundTrigger};
use dynflare_engine::round::RoundMode;
use dynflare_report::event::{ApplyProgress, RecordEvent, RecordOutcome};
use dynflare_report::history_event::HistoryEvent;
use std::sync::Arc;

impl Daemon {
    /// This process as a replica. `None` without a lease.
    pub(super) fn replica(&self) -> Option<&Replica> {
        self.dependencies.replica.as_ref()
    }

    /// What this process may do. Without a lease, it is the only writer.
    pub(super) fn role(&self) -> LeaseRole {
        self.replica().map_or(LeaseRole::Writer, Replica::role)
    }

    /// Whether another replica writes the records and sends the notifications.
    pub(super) fn is_standby(&self) -> bool {
        self.role() == LeaseRole::Standby
    }

    /// What a round does with the required changes.
    pub(super) fn round_mode(&self) -> RoundMode {
        if self.role() == LeaseRole::Writer { RoundMode::Apply } else { RoundMode::Plan }
    }

    /// While another replica writes, its state shows what it has sent to providers that do not
    /// return their records.
    pub(super) fn adopt_writer_state(&self) {
        if self.is_standby()
            && let Some(shared) = self.replica().and_then(Replica::writer_state)
        {
            replicas::follow_writer(&mut self.state.lock(), shared);
        }
    }

    /// Reacts to a change of the lease.
    pub(super) fn note_replica_change(&mut self) -> Option<DaemonEvent> {
        if let Some(change) = self.dependencies.replica.as_mut()?.adopt_update() {
            self.log_lifecycle(change.text);
            self.was_standby |= self.is_standby();
            if let Some(lease) = change.new_term {
                self.begin_term(lease);
            }
            if change.needs_round {
                return Some(DaemonEvent::Noticed(RoundTrigger::WriterChanged));
            }
        }
        self.publish_status();
        None
    }

    /// Continues with the state of the previous writer. Rounds of an earlier term no longer change
    /// the state.
    fn begin_term(&mut self, lease: LeaseStateWriter) {
        self.state = self.state.detach_rounds().with_store(Arc::new(lease.clone()));
        if let Some(mut inherited) = lease.inherited() {
            // This replica has observed the apps differently, or not yet.
            inherited.apps.note_interruption(self.settings.app_grace());
            replicas::succeed_writer(&mut self.state.lock(), inherited, self.has_own_alarm);
        }
        self.lease = Some(lease);
        self.was_standby = false;
        // If there was none, the other replicas need the state of this one.
        self.save_with_lease();
        self.repeat_app_reports(&self.settings.clone());
        let now = self.clock.now();
        self.recorder.take_over(&self.state.lock(), now);
        if self.settings.discovery.is_some() {
            self.recorder.scheduler.note_apps_changed(now);
        }
    }

    /// Sends alarms and recoveries. A replica on standby only ends its own alarms.
    pub(super) fn publish_incidents(&mut self, events: &[HistoryEvent]) {
        self.has_own_alarm |= self.role() == LeaseRole::Unknown;
        if self.has_own_alarm || !self.is_standby() {
            self.dependencies.host.borrow_mut().publish_events(events, &self.cleaner);
        }
        self.has_own_alarm &= self.state.lock().incidents().all().next().is_some();
    }

    /// Adds the lease to the status, and logs a problem with it.
    pub(super) fn update_lease_status(&mut self) {
        if let Some(warning) = self.lease.as_ref().and_then(LeaseStateWriter::take_warning) {
            self.log_notice(warning);
        }
        self.recorder.daemon.lease = self.replica().map(Replica::status);
    }

    /// Starts to store the current state for other replicas.
    pub(super) fn save_with_lease(&self) {
        if let Some(lease) = &self.lease {
            lease.start_saving(&self.state.lock());
        }
    }

    /// Reports that another lease in a new configuration has no effect yet.
    pub(super) fn check_lease_setting(&self, settings: &Settings) {
        let current = self.replica().map(|replica| replica.status().name);
        if settings.general.lease.value != current {
            self.log_notice("restart the daemon to apply the changed setting `lease`".to_owned());
        }
    }

    /// If a record needs an update and no replica is known to make it, this is a failure.
    pub(super) fn check_writer(&self, event: &mut RecordEvent) {
        if let RecordOutcome::Pending(..) = event.outcome
            && let Some(replica) = self.replica()
            && replica.role() == LeaseRole::Unknown
        {
            event.outcome =
                RecordOutcome::Failed(replica.unknown_writer_fault(), ApplyProgress::Nothing);
        }
    }

    /// Gives up the lease at the end, unless a provider may still be processing an update. The next
    /// writer must then wait until the lease expires.
    pub(super) async fn leave(&mut self, has_open_writes: bool) {
        if let Some(replica) = self.dependencies.replica.take() {
            replica.leave(!has_open_writes).await;
        }
    }
}
