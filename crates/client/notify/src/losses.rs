//! What the targets know: `notifications.json` in the state directory. It lists the targets that
//! have lost their last message, the alarms that they lack, and the failures that were pinged.
//!
//! A target that stops working would otherwise be invisible. The file is separate from the saved
//! state, because the results arrive after a single run has saved that, and because a test changes
//! them. It is only written if a result changes.

use crate::failure;
use dynflare_core::Timestamp;
use dynflare_core::fault::Fault;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::fault_cause;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::record::RecordIdentity;
use dynflare_messages::shell::quote;
use dynflare_net::files::atomic_file;
use dynflare_net::time::http_date;
use dynflare_notification_services::kinds::{ChannelKind, ChannelPurpose, ChannelTransport};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::{DaemonProblem, DaemonStatus};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

mod alarms;
mod schedule;
#[cfg(test)]
mod tests;

pub use alarms::DueAlarm;

const FILE_NAME: &str = "notifications.json";

/// The version of the file format.
const VERSION: u32 = 1;

/// The most that is read of the file, in bytes.
const MAX_SIZE: u64 = 16 * 1024 * 1024;

/// How long a temporary fault is shown. The next message may only come in months.
const TEMPORARY_WARNING: Duration = Duration::from_hours(24);

/// How long a monitor must refuse pings before the other targets are told. The next
/// ping comes soon, and a proxy in front of the monitor can answer 404 during a restart.
const LASTING_PING_REFUSAL: Duration = Duration::from_mins(15);

/// The last results of all targets, as far as they are failures.
#[derive(Debug)]
pub struct MessageLosses {
    /// `None` without a state directory.
    path: Option<PathBuf>,
    content: Content,
    /// Whether the file lacks a change, because it could not be written.
    is_unsaved: bool,
}

/// The content of the file.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Content {
    version: u32,
    #[serde(default)]
    targets: BTreeMap<String, MessageLoss>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    alarms: Vec<alarms::MissingAlarm>,
    /// The records that have been failing ever since monitors got a failure.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pinged_failures: BTreeSet<RecordIdentity>,
}

/// The failure of one target. Its texts contain no secrets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct MessageLoss {
    title: String,
    fault: String,
    /// The same with the status. The reply is left out, because it can repeat a secret that
    /// Dynflare does not know.
    cause: String,
    hint: Option<String>,
    /// The first failure with this cause.
    since: Timestamp,
    is_temporary: bool,
    /// Whether the other targets were notified.
    is_reported: bool,
    /// Whether the last configuration lacked the target. The entry stays, because cron jobs with
    /// different targets can share the directory.
    is_removed: bool,
}

impl MessageLoss {
    fn has_expired(&self, now: Timestamp) -> bool {
        self.is_temporary && now.distance(self.since) >= TEMPORARY_WARNING
    }

    /// Whether a newer loss tells the user more than this one.
    fn is_outdated_by(&self, newer: &Self) -> bool {
        if newer.is_temporary { self.has_expired(newer.since) } else { newer.fault != self.fault }
    }

    fn problem(&self, target: &str) -> DaemonProblem {
        let cause = format!("{}, since {}", self.cause, http_date::format_utc_minutes(self.since));
        let test = format!("run `dynflare notify test {}`", quote(target));
        let hint = match &self.hint {
            Some(hint) => format!("{hint}; then {test}"),
            None => format!("{test} to see whether it works again"),
        };
        let advice = Hint::from(self.hint.clone().unwrap_or_default())
            .and("send a test message to see whether it works again");
        let page_hint = Hint::command(&hint, HintAction::ShowNotifications).with_advice(advice);

        let problem = DaemonProblem::new(&self.title, cause, Some(&hint));
        DaemonProblem { is_warning: true, page_hint: Some(page_hint), ..problem }
    }
}

impl MessageLosses {
    /// Reads the results in a state directory. A file that cannot be read has none.
    pub fn read(directory: Option<&Path>) -> Self {
        let path = directory.map(|directory| directory.join(FILE_NAME));
        let mut losses = Self { path, content: Content::default(), is_unsaved: false };
        losses.refresh();
        losses
    }

    /// Adopts the changes of other processes.
    pub fn refresh(&mut self) {
        if let Some(path) = self.path.as_deref().filter(|_| !self.is_unsaved) {
            self.content = load(path);
        }
    }

    /// The warning about a target, if it has lost a message.
    pub fn warning(&self, target: &str, now: Timestamp) -> Option<DaemonProblem> {
        let loss = self.content.targets.get(target);
        Some(loss.filter(|loss| !loss.has_expired(now))?.problem(target))
    }

    /// The warnings about all targets of the last configuration.
    pub fn warnings(&self, now: Timestamp) -> Vec<DaemonProblem> {
        let targets = self.content.targets.iter().filter(|(_, loss)| !loss.is_removed);
        targets.filter_map(|(target, _)| self.warning(target, now)).collect()
    }

    /// Notes which targets are configured.
    pub fn note_targets(&mut self, is_configured: impl Fn(&str) -> bool) {
        self.change(|content| {
            for (target, loss) in &mut content.targets {
                loss.is_removed = !is_configured(target);
            }
        });
    }

    /// Notes that a target has accepted a message. Returns whether that is news.
    pub fn note_delivery(&mut self, target: &str) -> bool {
        self.change(|content| drop(content.targets.remove(target)))
    }

    /// Notes that a target of this kind has lost a message. Returns whether that is news.
    pub fn note_loss(
        &mut self,
        target: &str,
        kind: &ChannelKind,
        fault: &Fault,
        cleaner: &Cleaner,
        now: Timestamp,
    ) -> bool {
        // A program that has run has received the message. Many scripts end with an error for
        // events that they ignore.
        let has_run = matches!(kind.transport, ChannelTransport::Program) && fault.status.is_some();
        let new = MessageLoss {
            title: cleaner.clean(&failure::title(target, kind.title, fault)),
            fault: cleaner.clean(&fault.what),
            cause: fault_cause(&Fault { said: None, ..fault.clone() }, cleaner),
            hint: fault.hint.as_deref().map(|hint| cleaner.clean(hint)),
            since: now,
            is_temporary: fault.class.policy().is_temporary() || has_run,
            is_reported: false,
            is_removed: false,
        };

        self.change(|Content { targets: losses, .. }| {
            let known = losses.get(target);
            if known.is_none_or(|known| known.is_outdated_by(&new)) {
                let is_reported = known.is_some_and(|known| known.is_reported);
                losses.insert(target.to_owned(), MessageLoss { is_reported, ..new.clone() });
            }
        })
    }

    /// The event that tells the other targets about a lasting refusal. It is returned once. If that
    /// cannot be saved, it is never returned, because each run would send it again.
    pub fn take_report(
        &mut self,
        target: &str,
        kind: &ChannelKind,
        now: Timestamp,
    ) -> Option<HistoryEvent> {
        let wait = if kind.purpose == ChannelPurpose::Pings {
            LASTING_PING_REFUSAL
        } else {
            Duration::ZERO
        };
        let is_lasting =
            |loss: &&mut MessageLoss| !loss.is_temporary && now.distance(loss.since) >= wait;

        let is_new = self.change(|content| {
            if let Some(loss) = content.targets.get_mut(target).filter(is_lasting) {
                loss.is_reported = true;
            }
        });
        if !is_new || self.is_unsaved {
            return None;
        }

        let problem = self.warning(target, now)?;
        let details = HistoryEventDetails::warning(problem.sentence(), problem.hint);
        Some(HistoryEvent::new(now, None, details))
    }

    /// Whether a record still fails that has done so when monitors got a failure. A success would
    /// look like its recovery.
    pub fn has_pinged_failure(&self, status: &DaemonStatus) -> bool {
        let mut failing = status.records.iter().filter(|record| record.condition().is_failure());
        failing.any(|record| self.content.pinged_failures.contains(&record.record))
    }

    /// Notes that monitors get a ping with this status.
    pub fn note_ping(&mut self, status: &DaemonStatus, is_failure: bool) {
        self.change(|content| {
            for record in &status.records {
                if is_failure && record.condition().is_failure() {
                    content.pinged_failures.insert(record.record.clone());
                } else {
                    content.pinged_failures.remove(&record.record);
                }
            }
        });
    }

    /// Applies a change to the current results, and saves them. Returns whether it has had an
    /// effect.
    fn change(&mut self, mut apply: impl FnMut(&mut Content)) -> bool {
        let mut changed = |losses: &mut Self| {
            losses.refresh();
            let mut changed = losses.content.clone();
            apply(&mut changed);
            (changed != losses.content).then_some(changed)
        };
        if changed(self).is_none() {
            return false;
        }

        // Taking the lock writes to the directory, so the results are only read again now that they
        // have changed.
        let _alone =
            self.path.as_deref().and_then(Path::parent).and_then(atomic_file::lock_directory);
        let Some(content) = changed(self) else { return false };
        self.content = content;
        self.is_unsaved = !self.save();
        true
    }

    /// Writes the file, unless a newer version has written it. Returns whether that has worked.
    fn save(&self) -> bool {
        let Some(path) = self.path.as_deref().filter(|path| load(path).version <= VERSION) else {
            return false;
        };
        let content = Content { version: VERSION, ..self.content.clone() };
        let bytes =
            serde_json::to_vec_pretty(&content).expect("strings and numbers can be serialized");
        atomic_file::replace(path, &bytes).is_ok()
    }
}

fn load(path: &Path) -> Content {
    let read =
        atomic_file::open_regular(path).and_then(|file| atomic_file::read_at_most(file, MAX_SIZE));
    read.ok().and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default()
}
