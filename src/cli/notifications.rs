//! Sends notifications for the daemon and for single runs, and reports the targets that cannot be reached.

use dynflare_command::output::Output;
use dynflare_config::{Settings, round_setup};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::Network;
use dynflare_net::secret::Secret;
use dynflare_notify::channel::NotificationJobKind;
use dynflare_notify::{DeliveryOutcome, Notifier, PATIENCE, RecordHealth, TargetDeliveryReport, failure};
use dynflare_report::clean::Cleaner;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::record_problem::{ListLength, list_records};
use dynflare_report::status::{DaemonStatus, RecordStatus};
use dynflare_report::words::{group, pluralize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use tokio::sync::mpsc::Receiver;

/// The notification targets of a configuration.
pub(super) struct Notifications {
    notifier: Notifier,
    outcomes: Receiver<TargetDeliveryReport>,
    secrets: Vec<Secret>,
    cleaner: Cleaner,
    /// The errors that were logged since the last successful delivery to the target.
    reported: BTreeSet<(Arc<str>, FaultClass)>,
}

impl Notifications {
    /// Starts the notifier for the configured targets. Needs a tokio runtime.
    pub(super) fn new(settings: &Settings, network: &Network) -> Self {
        let secrets = settings.secrets();
        let cleaner = Cleaner::new(secrets.clone());
        let (notifier, outcomes) = Notifier::start(&settings.notify, network, cleaner.clone());
        notifier.reserve_capacity(settings.records.len());
        Self { notifier, outcomes, secrets, cleaner, reported: BTreeSet::new() }
    }

    /// Applies a new configuration. Pending messages for unchanged targets are kept.
    pub(super) fn reconfigure(&mut self, settings: &Settings) {
        let old_secrets = std::mem::replace(&mut self.secrets, settings.secrets());
        // The response to a pending message may contain an old secret.
        self.cleaner = Cleaner::new([self.secrets.clone(), old_secrets].concat());

        self.notifier.reconfigure(&settings.notify, &round_setup::network(settings), self.cleaner.clone());
        self.notifier.reserve_capacity(settings.records.len());

        self.reported.clear();
    }

    pub(super) fn notify(&self, events: &[HistoryEvent]) {
        self.notifier.notify(events);
    }

    pub(super) fn round_began(&self) {
        self.notifier.round_started();
    }

    /// Reports the status after a round of the daemon. Its pings follow `dynflare status --check`.
    pub(super) fn round_ended(&self, status: &DaemonStatus) {
        let failure = status.health(status.at).err().map(|reason| describe_failure(status).unwrap_or(reason));
        self.report_status(status, failure.as_deref());
    }

    /// Reports the status after a single run. A failure that `can_wait` is pinged as a success.
    pub(super) fn run_ended(&self, status: &DaemonStatus, can_wait: bool) {
        let failure = if can_wait { None } else { describe_failure(status) };
        self.report_status(status, failure.as_deref());
    }

    fn report_status(&self, status: &DaemonStatus, failure: Option<&str>) {
        self.notifier.round_ended(failure);

        let records = status.records.iter().map(|record| RecordHealth {
            record: record.record.clone(),
            values: record.values.clone().filter(|values| !values.is_empty()),
            has_problem: !record.right,
        });
        self.notifier.notify_record_health(&records.collect::<Vec<_>>());
    }

    /// The numbers of delivered and failed messages.
    pub(super) fn delivery_counts(&self) -> [u64; 2] {
        let counts = self.notifier.delivery_counts();
        [counts.delivered, counts.failed]
    }

    pub(super) async fn stop(self) {
        self.notifier.stop().await;
    }

    /// The next target that cannot be reached, with the reason, in one line without secrets. Reported
    /// once until a delivery succeeds or the configuration is reloaded.
    pub(super) fn poll_undelivered(&mut self, context: &mut Context<'_>) -> Poll<String> {
        while let Some(report) = ready!(self.outcomes.poll_recv(context)) {
            if let Some(text) = self.undelivered_text(report) {
                return Poll::Ready(text);
            }
        }
        Poll::Pending
    }

    fn undelivered_text(&mut self, report: TargetDeliveryReport) -> Option<String> {
        let TargetDeliveryReport { target, service, outcome } = report;
        // A target without a message for the start of a round reports success even if it cannot be reached.
        if let DeliveryOutcome::Delivered(kind) = outcome
            && kind != NotificationJobKind::StartPing
        {
            self.reported.retain(|(name, _)| *name != target);
        }

        let fault = delivery_fault(outcome)?;
        let is_new = self.reported.insert((Arc::clone(&target), fault.class));
        is_new.then(|| failure::log_line(&target, service, &fault, &self.cleaner))
    }

    /// Delivers all pending messages at the end of a single run, without a time limit. Returns an error
    /// for each target that could not be reached.
    pub(super) async fn finish(self, output: &Output) -> Vec<String> {
        let Self { notifier, mut outcomes, .. } = self;
        let collect = async {
            let mut undelivered = BTreeMap::new();
            while let Some(TargetDeliveryReport { target, service, outcome }) = outcomes.recv().await {
                // Dropped messages are reported in addition to a failed one.
                let is_dropped = matches!(outcome, DeliveryOutcome::Dropped(_));
                if let Some(fault) = delivery_fault(outcome) {
                    undelivered.insert((target, is_dropped, service), fault);
                }
            }
            undelivered
        };
        let (unfinished, mut undelivered) = tokio::join!(notifier.finish(), collect);

        for (target, service) in unfinished {
            let message = format!("not finished within {} s", PATIENCE.as_secs());
            undelivered
                .entry((target, false, service))
                .or_insert(Fault::new(FaultClass::Unconfirmed, message));
        }

        let mut errors = Vec::new();
        for ((target, _, service), fault) in &undelivered {
            errors.push(failure::problem(target, service, fault, &output.cleaner).to_string());
        }
        errors
    }
}

/// The first cause of failing records, or else the failure of the daemon. `None` if nothing fails.
fn describe_failure(status: &DaemonStatus) -> Option<String> {
    let cause = |record: &RecordStatus| record.problems().next().unwrap_or_default().0.to_owned();
    let failing = status.records.iter().filter(|record| record.condition().is_failure());
    let causes = group(failing.map(|record| (cause(record), &record.record)));

    match causes.first() {
        Some((cause, records)) => Some(format!("{}: {cause}", list_records(records, ListLength::Short))),
        None => Some(status.failure()?.sentence()),
    }
}

/// Why a message was not delivered. `None` if it was.
fn delivery_fault(outcome: DeliveryOutcome) -> Option<Fault> {
    match outcome {
        DeliveryOutcome::Delivered(_) => None,
        DeliveryOutcome::Failed(fault) => Some(fault),
        DeliveryOutcome::Dropped(count) => {
            let messages = pluralize(usize::try_from(count).unwrap_or(usize::MAX), "message");
            let message = format!("{messages} dropped, because the target was too slow");
            Some(Fault::new(FaultClass::RateLimited, message))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::args;
    use dynflare_config::{self as config, Environment, SecretsToRead};
    use std::ffi::OsString;

    fn failed() -> DeliveryOutcome {
        DeliveryOutcome::Failed(Fault::new(FaultClass::Denied, "it is locked"))
    }

    #[tokio::test]
    async fn a_failing_target_is_reported_once_until_a_delivery_succeeds() {
        let arguments = ["dynflare", "-r", "cloudflare:example.org:A:home"].map(OsString::from);
        let invocation = args::parse(arguments).expect("the arguments are valid").invocation;
        let environment = Environment::from_os([]);
        let loaded = config::load(&environment, &invocation.arguments, SecretsToRead::None);
        let (settings, _) = loaded.expect("the configuration is valid");
        let mut notifications = Notifications::new(&settings, &round_setup::network(&settings));

        let mut report = |outcome| {
            notifications.undelivered_text(TargetDeliveryReport {
                target: "phone".into(),
                service: "ntfy",
                outcome,
            })
        };
        let locked = Some("cannot notify phone (ntfy): it is locked".to_owned());
        assert_eq!(report(failed()), locked);
        assert_eq!(report(failed()), None);
        assert_eq!(report(DeliveryOutcome::Delivered(NotificationJobKind::StartPing)), None);
        assert_eq!(report(failed()), None, "this message may not have been sent");
        assert_eq!(report(DeliveryOutcome::Delivered(NotificationJobKind::Message)), None);
        assert_eq!(report(failed()), locked);
        let dropped = "cannot notify phone (ntfy): 14 messages dropped, because the target was too slow";
        assert_eq!(report(DeliveryOutcome::Dropped(14)).as_deref(), Some(dropped));
    }
}
