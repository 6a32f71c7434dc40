//! What has happened in a day, for the person who reads a failure.

use super::accounts::{Account, Name};
use super::clock::{Time, format_time};
use super::faults::ProviderFault;
use super::providers::ProviderRequest;

/// How many lines are shown before a broken promise.
const SHOWN_LINES: usize = 40;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Promise {
    HealthyNameFollows,
    NameFollowsAfterRecovery,
    NoNeedlessRequests,
    AttemptComesAsAnnounced,
    NoFalseSuccess,
    NoOutdatedWrite,
    NoLostRecord,
    NoOutdatedWarning,
    TaskLeavesOtherRecords,
    RepeatedTaskChangesNothing,
    UnpublishedAddressRaisesAlarm,
    StatementsAreTrue,
    NoNeedlessAlarm,
    HistoryHasEachAddress,
    HistoryHasEachProblem,
    OneOutageIsOneProblem,
    StatusShowsOutageSoon,
    NoFalseGreenBar,
    DiagnosisIsNotBetter,
    CorrectionIsNoticed,
    RestartLeavesHistory,
    /// The program neither crashes nor hangs, and its reports can be read.
    DayCanBeJudged,
}

#[derive(Default)]
pub(super) struct DayOutcome {
    /// The first breach of each promise, with its timeline.
    pub(super) breaches: Vec<(Promise, String)>,
    /// The times from the end of an outage until a name has followed.
    pub(super) outage_delays: Vec<Time>,
}

impl DayOutcome {
    pub(super) fn assert_kept(&self, day: &str) {
        let breaches: Vec<String> =
            self.breaches.iter().map(|(promise, text)| format!("{promise:?}: {text}")).collect();
        assert!(breaches.is_empty(), "{day}: {}", breaches.join("\n\n"));
    }

    /// Turns a panic into a breach, so that the other days continue.
    pub(super) fn note_panic(&mut self, now: Time, result: std::thread::Result<()>) {
        let Err(panic) = result else { return };
        let message = panic.downcast_ref::<String>().map_or("a panic", String::as_str);
        let text = format!("at {}: {message}", format_time(now));
        self.breaches.push((Promise::DayCanBeJudged, text));
    }
}

struct Line {
    at: Time,
    /// `None` if it concerns all.
    account: Option<Account>,
    text: String,
}

#[derive(Default)]
pub(super) struct Timeline {
    lines: Vec<Line>,
    breaches: Vec<(Promise, String)>,
}

impl Timeline {
    pub(super) fn take_outcome(&mut self) -> DayOutcome {
        DayOutcome { breaches: std::mem::take(&mut self.breaches), outage_delays: Vec::new() }
    }

    pub(super) fn note_fault(
        &mut self,
        ProviderFault { account, name, kind, start, end }: ProviderFault,
    ) {
        let subject = name.map_or("the account", |name| name.label);
        self.note(start, Some(account), format!("fault starts: {kind:?} for {subject}"));
        self.note(end, Some(account), format!("fault ends for {subject}"));
    }

    pub(super) fn note(&mut self, at: Time, account: Option<Account>, text: String) {
        self.lines.push(Line { at, account, text });
    }

    pub(super) fn note_request(&mut self, request: &ProviderRequest) {
        let labels: Vec<&str> = request.names.iter().map(|name| name.label).collect();
        let action = if request.addresses.is_empty() {
            "read".to_owned()
        } else {
            format!("set {} to {:?}", labels.join(" and "), request.addresses)
        };
        let result = request.fault.map_or("OK".to_owned(), |fault| format!("{:?}", fault.kind));
        self.note(request.at, Some(request.account), format!("  request: {action}: {result}"));
    }

    pub(super) fn note_breach(&mut self, now: Time, promise: Promise, name: Name, text: &str) {
        if self.breaches.iter().any(|(broken, _)| *broken == promise) {
            return;
        }
        self.breaches.push((promise, self.describe(now, name, text)));
    }

    /// A statement about a name, and what has happened to its account before.
    pub(super) fn describe(&self, now: Time, name: Name, text: &str) -> String {
        let mut lines: Vec<&Line> = self.lines.iter().collect();
        lines.retain(|line| line.at <= now && line.account.is_none_or(|own| own == name.account));
        lines.sort_by_key(|line| line.at);

        let mut report = vec![format!("at {}, {name} {text}", format_time(now))];
        for line in &lines[lines.len().saturating_sub(SHOWN_LINES)..] {
            report.push(format!("  {} {}", format_time(line.at), line.text));
        }
        report.join("\n")
    }
}
