//! The shutdown of the daemon: deletes managed records if configured, and reports outcomes that are
//! still unknown.

use crate::run::{BackgroundOutcome, Daemon};
use dynflare_check::{changes, interruptions};
use dynflare_core::desired::record_policy::CleanupPolicy;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_engine::round::{ManagedRecord, RoundMode};
use dynflare_messages::record::RecordIdentity;
use dynflare_report::cause::undeleted_values;
use dynflare_report::event::{LogEvent, RecordEvent, RecordOutcome};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use futures_util::future::OptionFuture;

impl Daemon {
    /// Saves the state, and closes the sessions at the providers.
    pub(super) async fn finish(&mut self) {
        let has_open_writes = self.report_unfinished() || self.unlisted.is_updating();
        self.end_platform_outage_at_stop();
        self.give_sign_of_life();
        self.save_with_lease();
        self.write_state_file();
        self.leave(has_open_writes).await;
        self.setup.close().await;
    }

    /// Cancels the running round. The provider may still apply its changes.
    pub(super) fn drop_round(&mut self) {
        let Some(running) = self.running.take() else { return };
        if !running.task.is_finished() && !self.is_standby() {
            let records = running.records.iter().map(|record| self.setup.records[*record].clone());
            self.unconfirmed = records.collect();
        }
        running.task.abort();
    }

    /// Stops waiting for providers that have not responded. Their outcomes are unknown.
    fn stop_late_results(&mut self) {
        if self.late_results.is_closed() {
            return;
        }
        self.late_results.close();
        if self.is_standby() {
            return;
        }
        for (index, record) in self.setup.records.iter().enumerate() {
            if self.recorder.scheduler.is_awaiting_answer(index) {
                self.unconfirmed.push(record.clone());
            }
        }
    }

    /// Starts the round that deletes managed records.
    pub(super) fn withdraw(&mut self) {
        self.state.refresh();
        let records = self.setup.records.to_vec();
        let state = self.guarded_state();
        let round =
            self.setup.round(&self.settings, records, state, RoundMode::Apply).for_shutdown();
        self.stop_late_results();
        self.withdrawing = round.iter().flat_map(|round| round.records.clone()).collect();
        let task = round.map(|round| self.dependencies.actions.withdraw(round));
        self.background.spawn(async move {
            let outcome = OptionFuture::from(task).await;
            BackgroundOutcome::Withdrawn(outcome.map_or_default(|outcome| outcome.records))
        });
    }

    /// Processes the result of that round.
    pub(super) fn finish_withdrawal(&mut self, events: Vec<RecordEvent>) {
        self.withdrawing.clear();
        let (now, mut changes) = (self.clock.now().wall, Vec::new());
        for event in events {
            // If no record existed, a change in progress may still create it.
            if !event.outcome.is_unchanged() {
                self.unconfirmed
                    .retain(|record| record.account_rrset_key() != event.account_rrset_key());
            }
            changes.extend(changes::take_events(
                &event,
                &mut self.state.lock(),
                now,
                &self.cleaner,
            ));
            for text in undeleted_values(&event, &self.cleaner) {
                self.log_notice(text);
            }
            self.log_events(&[LogEvent::Record(Box::new(event))]);
        }
        self.publish_events(&changes);
    }

    /// Reports the records whose state is unknown when the time is up. Returns whether there are
    /// any.
    pub(super) fn report_unfinished(&mut self) -> bool {
        self.stop_late_results();
        let has_open_writes = !self.withdrawing.is_empty() || !self.unconfirmed.is_empty();
        let (withdrawing, mut unconfirmed) =
            (std::mem::take(&mut self.withdrawing), std::mem::take(&mut self.unconfirmed));
        unconfirmed.retain(|one| {
            withdrawing.iter().all(|other| other.account_rrset_key() != one.account_rrset_key())
        });
        for managed in withdrawing {
            let cause = "could not confirm the deletion: the provider did not answer in time, and \
                         the record may still exist";
            self.report_possible_leftover(managed, cause);
        }
        for managed in unconfirmed {
            if managed.policy.on_stop == CleanupPolicy::Delete {
                let cause = "could not confirm the last update: it was not sent yet, or the \
                             provider did not answer in time; the record may still exist";
                self.report_possible_leftover(managed, cause);
            } else {
                let record = RecordIdentity::from(&managed.account_rrset_key());
                let text = "could not confirm the last update: it was not sent yet, or the \
                            provider did not answer";
                self.note_incident(&managed, text);
                self.log_notice(format!("{record}: {text}"));
            }
        }
        has_open_writes
    }

    fn note_incident(&self, managed: &ManagedRecord, cause: &str) {
        let (key, now) = (managed.account_rrset_key(), self.clock.now().wall);
        interruptions::note_open_write(&key, cause, &mut self.state.lock(), now);
    }

    /// Reports a record that may still exist. No one will retry this, so it is also sent as a
    /// notification.
    fn report_possible_leftover(&mut self, managed: ManagedRecord, cause: &str) {
        self.note_incident(&managed, cause);

        let at = self.clock.now().wall;
        let outcome = RecordOutcome::Unconfirmed(Fault::new(FaultClass::Unconfirmed, cause));
        let event = RecordEvent::new(managed.account, managed.template.key().clone(), outcome);
        let details = HistoryEventDetails::Failing {
            times: 1,
            since: at,
            cause: cause.to_owned(),
            hint: None,
        };
        self.publish_events(&[HistoryEvent::new(at, event.identity(), details)]);
        self.log_events(&[LogEvent::Record(Box::new(RecordEvent { zone: managed.zone, ..event }))]);
    }
}
