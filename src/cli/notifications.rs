//! Sends notifications for the daemon and for single runs, and reports the targets that cannot be
//! reached.

use dynflare_config::Settings;
use dynflare_core::Timestamp;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::saved_state::{SavedState, UnlistedState};
use dynflare_messages::clean::Cleaner;
use dynflare_net::Network;
use dynflare_net::secret::Secret;
use dynflare_notify::channel::NotificationJobKind;
use dynflare_notify::losses::{DueAlarm, MessageLosses};
use dynflare_notify::{
    DeliveryOutcome, Notifier, PATIENCE, RecordHealth, TargetDeliveryReport, failure,
};
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::record_problem::{ListLength, list_records};
use dynflare_report::status::{DaemonProblem, DaemonStatus, RecordState, RecordStatus};
use dynflare_report::words::{format_count, group};
use dynflare_round_setup as round_setup;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::slice;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::sync::mpsc::Receiver;

/// How long the daemon's updates get to recover after the connection has returned. If they still
/// fail then, people get the alarms that could not be sent during the outage.
const RECONNECTION_TIME: Duration = Duration::from_mins(1);

/// The notification targets of a configuration.
pub(super) struct Notifications {
    notifier: Notifier,
    outcomes: Receiver<TargetDeliveryReport>,
    secrets: Vec<Secret>,
    cleaner: Cleaner,
    /// The errors that were logged since the last successful delivery to the target.
    reported: BTreeSet<(Arc<str>, FaultClass)>,
    losses: MessageLosses,
    /// The names of the configured targets.
    targets: BTreeSet<String>,
    /// The time of the daemon's last status.
    reported_at: Timestamp,
    /// When monitors get a failure according to that status.
    failure_ping_at: Option<Timestamp>,
    /// Whether monitors get nothing from this run.
    omits_pings: bool,
}

impl Notifications {
    /// Starts the notifier for the configured targets. Needs a tokio runtime.
    pub(super) fn new(settings: &Settings, network: &Network) -> Self {
        let secrets = settings.secrets();
        let cleaner = Cleaner::new(secrets.clone());
        let (mut notifier, outcomes) = Notifier::start(&settings.notify, network, cleaner.clone());
        notifier.reserve_capacity(notified_records(settings));

        let targets: BTreeSet<String> = settings.notify.keys().cloned().collect();
        let mut losses = MessageLosses::read(settings.state_dir.value.as_deref());
        losses.note_targets(|name| targets.contains(name));
        Self {
            notifier,
            outcomes,
            secrets,
            cleaner,
            reported: BTreeSet::new(),
            losses,
            targets,
            reported_at: Timestamp::EPOCH,
            failure_ping_at: None,
            omits_pings: false,
        }
    }

    /// Applies a new configuration. Pending messages for unchanged targets are kept.
    pub(super) fn reconfigure(&mut self, settings: &Settings) {
        let old_secrets = std::mem::replace(&mut self.secrets, settings.secrets());
        // The response to a pending message may contain an old secret.
        self.cleaner = Cleaner::new([self.secrets.clone(), old_secrets].concat());

        self.notifier.reconfigure(
            &settings.notify,
            &round_setup::network(settings),
            self.cleaner.clone(),
        );
        self.notifier.reserve_capacity(notified_records(settings));

        self.reported.clear();
        self.targets = settings.notify.keys().cloned().collect();
        self.losses.note_targets(|name| self.targets.contains(name));
    }

    /// Notes which addresses are published or configured before a check starts.
    pub(super) fn note_known_addresses(&mut self, settings: &Settings, state: &SavedState) {
        let values = state.entries().flat_map(|(_, entry)| &entry.published);
        let mut addresses: BTreeSet<IpAddr> =
            values.filter_map(|value| value.parse().ok()).collect();

        for source in settings.records.iter().filter_map(|record| record.source.as_ref()) {
            addresses.extend(source.fixed_addresses());
        }
        self.notifier.note_known_addresses(addresses);

        self.notifier.note_published(state.entries().flat_map(|(key, _)| {
            let values = state.published(key).unwrap_or_default().iter();
            values.filter_map(move |value| Some((key.into(), value.parse().ok()?)))
        }));
    }

    /// Notes the results of a check. This must precede the events about its incidents.
    pub(super) fn note_check(&mut self, status: &DaemonStatus) {
        self.notifier.note_check(status);
    }

    pub(super) fn notify(&self, events: &[HistoryEvent]) {
        self.notifier.notify(events);
    }

    /// Whether a monitor gets the results of rounds.
    pub(super) fn sends_pings(&self) -> bool {
        self.notifier.has_monitor() && !self.omits_pings
    }

    pub(super) fn omit_pings(&mut self) {
        self.omits_pings = true;
    }

    pub(super) fn round_began(&self) {
        if self.sends_pings() {
            self.notifier.round_started();
        }
    }

    /// Reports a status of the daemon. Its pings fail with `dynflare status --check`, and if an
    /// address is overdue.
    pub(super) fn round_ended(&mut self, status: &DaemonStatus) {
        self.failure_ping_at = status.failure_ping_at;

        let health_error = status.health(status.at).err();
        let is_overdue = status.failure_ping_at.is_some_and(|at| at <= status.at);
        // Without a saved state, it is unknown whether an earlier process has pinged this failure.
        let may_be_recovery = status.failure_ping_at.is_some() && status.fine.is_none();
        if health_error.is_some() || is_overdue || self.losses.has_pinged_failure(status) {
            self.ping(status, describe_failure(status).or(health_error).as_deref());
        } else if !may_be_recovery {
            self.ping(status, None);
        }

        self.repeat_alarms(status);
        self.report_records(status);
    }

    /// Sends the daemon's alarms again that have not arrived, if they are due.
    pub(super) fn repeat_alarms(&mut self, status: &DaemonStatus) {
        self.reported_at = status.at;
        for (target, alarms) in self.take_due_alarms(status, RECONNECTION_TIME) {
            self.notifier.repeat(&target, alarms);
        }
    }

    /// When [`Self::round_ended`] has something to do.
    pub(super) fn next_report(&self) -> Option<Timestamp> {
        let ping = self.failure_ping_at.filter(|at| *at > self.reported_at);
        ping.into_iter().chain(self.losses.next_alarm(self.reported_at)).min()
    }

    /// Reports the status after a single run. A failure that `can_wait` is pinged as a success.
    pub(super) fn run_ended(&mut self, status: &DaemonStatus, can_wait: bool) {
        let can_wait = can_wait && !self.losses.has_pinged_failure(status);
        let failure = if can_wait { None } else { describe_failure(status) };
        self.ping(status, failure.as_deref());

        // The next run may be an hour away, so this one cannot wait for another check.
        let due = self.take_due_alarms(status, Duration::ZERO);
        // Otherwise, each run would send them again.
        if self.losses.is_saved() {
            for (target, alarms) in due {
                self.notifier.repeat(&target, alarms);
            }
        }
        self.report_records(status);
    }

    fn ping(&mut self, status: &DaemonStatus, failure: Option<&str>) {
        if self.sends_pings() {
            self.losses.note_ping(status, failure.is_some());
            self.notifier.round_ended(failure);
        }
    }

    /// The alarms that each target gets again.
    fn take_due_alarms(
        &mut self,
        status: &DaemonStatus,
        reconnection_time: Duration,
    ) -> BTreeMap<String, Vec<DueAlarm>> {
        self.note_alarms();
        self.losses.take_due_alarms(status, reconnection_time, |name| self.targets.contains(name))
    }

    fn note_alarms(&mut self) {
        self.losses.note_alarms(&self.notifier.alarm_log(), dynflare_engine::now());
    }

    fn report_records(&self, status: &DaemonStatus) {
        let records = status.records.iter().map(|record| RecordHealth {
            record: record.record.clone(),
            values: match record.state {
                // The status lists no values for it, although the hostname has an address.
                RecordState::LeftAlone => None,
                _ => record.values.clone(),
            },
            has_problem: !record.right,
        });
        self.notifier.notify_record_health(&records.collect::<Vec<_>>());
    }

    /// The numbers of delivered and failed messages.
    pub(super) fn delivery_counts(&self) -> [u64; 2] {
        let counts = self.notifier.delivery_counts();
        [counts.delivered, counts.failed]
    }

    /// The warnings about the targets that have lost a message.
    pub(super) fn warnings(&mut self) -> Vec<DaemonProblem> {
        self.losses.refresh();
        self.targets
            .iter()
            .filter_map(|target| self.losses.warning(target, dynflare_engine::now()))
            .collect()
    }

    pub(super) async fn stop(self) {
        let Self { notifier, mut outcomes, mut losses, cleaner, .. } = self;
        let alarms = notifier.alarm_log();
        notifier.stop().await;
        losses.note_alarms(&alarms, dynflare_engine::now());
        while let Ok(report) = outcomes.try_recv() {
            note_in_losses(&mut losses, &report, &cleaner);
        }
    }

    /// The result of the next job.
    pub(super) fn poll_report(&mut self, context: &mut Context<'_>) -> Poll<TargetDeliveryReport> {
        match self.outcomes.poll_recv(context) {
            Poll::Ready(Some(report)) => Poll::Ready(report),
            Poll::Ready(None) | Poll::Pending => Poll::Pending,
        }
    }

    /// Why a target cannot be reached, in one line without secrets. Returned once until a delivery
    /// succeeds, which gets a line too, or the configuration is reloaded.
    pub(super) fn log_line(&mut self, report: &TargetDeliveryReport) -> Option<String> {
        let TargetDeliveryReport { target, kind, outcome } = report;
        if is_delivery(outcome) && self.reported.iter().any(|(name, _)| name == target) {
            self.reported.retain(|(name, _)| name != target);
            return Some(format!("notifications reach {target} ({}) again", kind.title));
        }

        let fault = delivery_fault(outcome)?;
        let is_new = self.reported.insert((Arc::clone(target), fault.class));
        is_new.then(|| failure::log_line(target, kind.title, &fault, &self.cleaner))
    }

    /// Keeps a result of the daemon, and tells the other targets about a lasting refusal. Returns
    /// whether it is news.
    pub(super) fn note_result(&mut self, report: &TargetDeliveryReport) -> bool {
        if !self.targets.contains(&*report.target) {
            return false;
        }

        // Not after each of many messages, because that writes the file.
        let next_report = self.next_report();
        if !self.notifier.has_queued_jobs(&report.target) {
            self.note_alarms();
        }

        let is_news = note_in_losses(&mut self.losses, report, &self.cleaner)
            || self.next_report() != next_report;
        if matches!(report.outcome, DeliveryOutcome::Failed(_))
            && let Some(event) =
                self.losses.take_report(&report.target, report.kind, dynflare_engine::now())
        {
            self.notifier.notify_others(&report.target, slice::from_ref(&event));
        }
        is_news
    }

    /// Delivers all pending messages at the end of a single run. Returns an error for each target
    /// that could not be reached.
    pub(super) async fn finish(self, settings: &Settings, network: &Network) -> Vec<String> {
        let Self { notifier, outcomes, mut losses, cleaner, .. } = self;
        let alarms = notifier.alarm_log();
        let mut reports = last_reports(notifier, outcomes).await;
        losses.note_alarms(&alarms, dynflare_engine::now());
        for report in &reports {
            note_in_losses(&mut losses, report, &cleaner);
        }

        let failed =
            reports.iter().filter(|report| matches!(report.outcome, DeliveryOutcome::Failed(_)));
        let refusals: Vec<_> = failed
            .filter_map(|report| {
                Some((
                    report,
                    losses.take_report(&report.target, report.kind, dynflare_engine::now())?,
                ))
            })
            .collect();
        if !refusals.is_empty() {
            // A target that has just failed would only make the run wait again.
            let mut working = settings.notify.clone();
            for report in reports.iter().filter(|report| delivery_fault(&report.outcome).is_some())
            {
                working.remove(&*report.target);
            }

            let (notifier, outcomes) = Notifier::start(&working, network, cleaner.clone());
            for (report, event) in refusals {
                notifier.notify_others(&report.target, &[event]);
            }
            for report in last_reports(notifier, outcomes).await {
                note_in_losses(&mut losses, &report, &cleaner);
                reports.push(report);
            }
        }
        delivery_errors(&reports, &cleaner)
    }
}

/// Ends a notifier, and returns its reports. A target that is not finished in time has failed.
async fn last_reports(
    notifier: Notifier,
    mut outcomes: Receiver<TargetDeliveryReport>,
) -> Vec<TargetDeliveryReport> {
    let collect = async {
        let mut reports = Vec::new();
        while let Some(report) = outcomes.recv().await {
            reports.push(report);
        }
        reports
    };
    let (unfinished, mut reports) = tokio::join!(notifier.finish(), collect);

    for (target, kind) in unfinished {
        let has_failed = |report: &TargetDeliveryReport| {
            report.target == target && matches!(report.outcome, DeliveryOutcome::Failed(_))
        };
        if !reports.iter().any(has_failed) {
            let message = format!("not finished within {} s", PATIENCE.as_secs());
            let outcome = DeliveryOutcome::Failed(Fault::new(FaultClass::Unconfirmed, message));
            reports.push(TargetDeliveryReport { target, kind, outcome });
        }
    }
    reports
}

/// The last error of each target. Dropped messages are reported in addition to a failed one.
fn delivery_errors(reports: &[TargetDeliveryReport], cleaner: &Cleaner) -> Vec<String> {
    let mut errors = BTreeMap::new();
    for TargetDeliveryReport { target, kind, outcome } in reports {
        if let Some(fault) = delivery_fault(outcome) {
            let is_dropped = matches!(outcome, DeliveryOutcome::Dropped(_));
            errors.insert(
                (target, is_dropped),
                failure::problem(target, kind.title, &fault, cleaner).to_string(),
            );
        }
    }
    errors.into_values().collect()
}

/// Keeps the result of a job. Returns whether it is news.
fn note_in_losses(
    losses: &mut MessageLosses,
    report: &TargetDeliveryReport,
    cleaner: &Cleaner,
) -> bool {
    let TargetDeliveryReport { target, kind, outcome } = report;
    match delivery_fault(outcome) {
        Some(_) if matches!(outcome, DeliveryOutcome::StartPingFailed(_)) => false,
        Some(fault) => losses.note_loss(target, kind, &fault, cleaner, dynflare_engine::now()),
        None => is_delivery(outcome) && losses.note_delivery(target),
    }
}

/// Whether a target works. One without a ping for the start of a round reports success even if it
/// cannot be reached.
fn is_delivery(outcome: &DeliveryOutcome) -> bool {
    matches!(outcome, DeliveryOutcome::Delivered(kind) if *kind != NotificationJobKind::StartPing)
}

/// The first cause of failing records, or else the failure of the daemon. `None` if nothing fails.
fn describe_failure(status: &DaemonStatus) -> Option<String> {
    let cause = |record: &RecordStatus| record.problems().next().unwrap_or_default().0.to_owned();
    let failing = status.records.iter().filter(|record| record.condition().is_failure());
    let causes = group(failing.map(|record| (cause(record), &record.record)));

    match causes.first() {
        Some((cause, records)) => {
            Some(format!("{}: {cause}", list_records(records, ListLength::Short)))
        }
        None => Some(status.failure()?.sentence()),
    }
}

/// Why a message was not delivered. `None` if it was.
fn delivery_fault(outcome: &DeliveryOutcome) -> Option<Fault> {
    match outcome {
        DeliveryOutcome::Delivered(_) => None,
        DeliveryOutcome::Failed(fault) | DeliveryOutcome::StartPingFailed(fault) => {
            Some(fault.clone())
        }
        DeliveryOutcome::Dropped(count) => {
            let messages = format_count(*count, "message");
            let message = format!("{messages} dropped, because the target was too slow");
            Some(Fault::new(FaultClass::RateLimited, message))
        }
    }
}

/// For how many records a check can have events. Hostnames that were left behind get some, too.
fn notified_records(settings: &Settings) -> usize {
    settings.records.len() + UnlistedState::MAX_HOSTNAMES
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

    #[dynflare_testkit::test]
    async fn a_failing_target_is_reported_once_until_a_delivery_succeeds() {
        let arguments = ["dynflare", "-r", "cloudflare:example.org:A:home"].map(OsString::from);
        let invocation = args::parse(arguments).expect("the arguments are valid").invocation;
        let environment = Environment::from_os([]);
        let loaded = config::load(&environment, &invocation.arguments, SecretsToRead::None);
        let (settings, _) = loaded.expect("the configuration is valid");
        let mut notifications = Notifications::new(&settings, &round_setup::network(&settings));

        let mut report = |outcome| {
            notifications.log_line(&TargetDeliveryReport {
                target: "phone".into(),
                kind: dynflare_notification_services::kinds::find("ntfy").expect("a kind"),
                outcome,
            })
        };
        let locked = Some("cannot notify phone (ntfy): it is locked".to_owned());
        assert_eq!(report(failed()), locked);
        assert_eq!(report(failed()), None);
        assert_eq!(report(DeliveryOutcome::Delivered(NotificationJobKind::StartPing)), None);
        assert_eq!(report(failed()), None, "this message may not have been sent");
        let delivered = || DeliveryOutcome::Delivered(NotificationJobKind::Message);
        assert_eq!(report(delivered()).as_deref(), Some("notifications reach phone (ntfy) again"));
        assert_eq!(report(delivered()), None);
        assert_eq!(report(failed()), locked);
        let dropped =
            "cannot notify phone (ntfy): 14 messages dropped, because the target was too slow";
        assert_eq!(report(DeliveryOutcome::Dropped(14)).as_deref(), Some(dropped));
    }
}
