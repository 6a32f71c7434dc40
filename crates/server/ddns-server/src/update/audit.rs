//! The audit log: which account updated what from where, and which requests were refused. It is
//! `audit.jsonl` in the state directory, with one JSON object per line.
//!
//! A separate thread writes many lines at once, so that clients never wait for the disk. After a
//! crash, only the last moments are missing. If too many lines are waiting, further ones are
//! dropped and counted. Updates without a change are not logged, and secrets never are. User names
//! are only logged if the account exists, because users sometimes type a password into the wrong
//! field.

use crate::update::counters::UpdateCounters;
use crate::update::handler::{
    DesiredAddress, HostnameUpdate, UpdateAccountIdentity, UpdateOutcome, UpdateRefusal,
};
use crate::update::return_codes::{Dyndns2Code, Dyndns2Line};
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::record::RrSetKey;
use dynflare_datagram::JoinedThread;
use dynflare_net::files::rotating_file::{self, FileRotationPolicy};
use dynflare_net::time::clock::unix_now;
use serde::Serialize;
use std::net::IpAddr;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::Duration;

/// The name of the current file.
pub const NAME: &str = "audit.jsonl";

/// The size in bytes at which the file is rotated.
const MAX_SIZE: u64 = 4 * 1024 * 1024;

/// The number of rotated files.
const OLD_FILES: usize = 4;

/// The maximum number of lines that wait to be written.
const QUEUE_LENGTH: usize = 4096;

/// The minimum interval between two writes, so that there are few large ones under load.
const WRITE_INTERVAL: Duration = Duration::from_millis(50);

/// A line of the log.
#[derive(Debug, Default, Serialize)]
pub struct AuditEntry {
    /// The time.
    pub at: Timestamp,
    /// The account of the credentials, or the one that was tried.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub account: Option<String>,
    /// The client's address. `None` if the update was completed later, after an earlier line for
    /// the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<IpAddr>,
    /// The return code.
    pub answer: &'static str,
    /// The host name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The requested address of the A record, or `offline`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ipv4: Option<String>,
    /// The requested address of the AAAA record, or `offline`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ipv6: Option<String>,
    /// The reason for a refusal or delay.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
}

impl AuditEntry {
    /// A refused request.
    pub fn refused(account: Option<&str>, from: IpAddr, code: Dyndns2Code) -> Self {
        let account = account.map(str::to_owned);
        Self { at: unix_now(), account, from: Some(from), answer: code.into(), ..Self::default() }
    }

    /// The outcome of an update. `None` if it changed nothing.
    pub fn of(update: &HostnameUpdate, outcome: &UpdateOutcome, code: Dyndns2Code) -> Option<Self> {
        (*outcome != UpdateOutcome::Unchanged)
            .then(|| Self { why: failure_reason(outcome), ..Self::for_update(update, code.into()) })
    }

    /// The outcome of a postponed update for one name and type, after its client was answered.
    pub fn for_postponed_update(
        identity: &UpdateAccountIdentity,
        key: &RrSetKey,
        desired: DesiredAddress<IpAddr>,
        outcome: &UpdateOutcome,
    ) -> Option<Self> {
        let address = |family| text(desired).filter(|_| key.rtype.family() == Some(family));
        (*outcome != UpdateOutcome::Unchanged).then(|| Self {
            at: unix_now(),
            account: Some(identity.account.to_string()),
            from: None,
            answer: Dyndns2Line::for_outcome(outcome, std::iter::empty()).code.into(),
            name: Some(key.name.to_string()),
            ipv4: address(Family::V4),
            ipv6: address(Family::V6),
            why: failure_reason(outcome),
        })
    }

    /// An update whose client disconnected before the outcome was known.
    pub fn unanswered(update: &HostnameUpdate) -> Self {
        let reason = "the client disconnected, or the update took too long; the record may have \
                      been changed";
        Self { why: Some(reason.to_owned()), ..Self::for_update(update, "none") }
    }

    fn for_update(update: &HostnameUpdate, answer: &'static str) -> Self {
        Self {
            at: unix_now(),
            account: Some(update.identity.account.to_string()),
            from: Some(update.client_address),
            answer,
            name: Some(update.name.to_string()),
            ipv4: text(update.for_family(Family::V4)),
            ipv6: text(update.for_family(Family::V6)),
            why: None,
        }
    }
}

fn text(desired: DesiredAddress<IpAddr>) -> Option<String> {
    match desired {
        DesiredAddress::Keep => None,
        DesiredAddress::Address(address) => Some(address.to_string()),
        DesiredAddress::Offline => Some("offline".to_owned()),
    }
}

fn failure_reason(outcome: &UpdateOutcome) -> Option<String> {
    match outcome {
        UpdateOutcome::Unchanged | UpdateOutcome::Changed => None,
        UpdateOutcome::Refused(UpdateRefusal::NoZone) => {
            Some("no zone contains the hostname".to_owned())
        }
        UpdateOutcome::Refused(
            UpdateRefusal::Foreign(reason) | UpdateRefusal::Rejected(reason),
        ) => Some(reason.clone()),
        UpdateOutcome::Postponed(fault) => Some(fault.to_string()),
    }
}

/// The log. Dropping it waits until all lines are written.
#[derive(Debug)]
pub struct AuditLog {
    // Fields are dropped in this order. Closing the channel ends the thread.
    lines: SyncSender<AuditEntry>,
    _writer: JoinedThread,
    counters: Arc<UpdateCounters>,
}

impl AuditLog {
    /// Opens the log in a directory. `warn` receives a message when writing fails, and again only
    /// after it has worked in between.
    pub fn open(
        folder: &Path,
        counters: Arc<UpdateCounters>,
        warn: impl Fn(String) + Send + 'static,
    ) -> std::io::Result<Self> {
        let (lines, entries) = sync_channel(QUEUE_LENGTH);
        let path = folder.join(NAME);
        let writer = JoinedThread::spawn("audit", move || write(&path, &entries, &warn))?;
        Ok(Self { lines, _writer: writer, counters })
    }

    /// Adds a line without waiting.
    pub fn note(&self, entry: AuditEntry) {
        if self.lines.try_send(entry).is_err() {
            self.counters.count_lost_line();
        }
    }
}

fn write(path: &Path, entries: &Receiver<AuditEntry>, warn: &dyn Fn(String)) {
    let policy = FileRotationPolicy {
        max_size: MAX_SIZE,
        rotated_files: OLD_FILES,
        is_complete: |line| serde_json::from_slice::<serde_json::Value>(line).is_ok(),
    };
    let mut warned = false;
    while let Ok(first) = entries.recv() {
        let mut text = Vec::new();
        for entry in std::iter::once(first).chain(entries.try_iter().take(QUEUE_LENGTH)) {
            serde_json::to_writer(&mut text, &entry)
                .expect("invariant: strings and numbers can always be serialized");
            text.push(b'\n');
        }
        let result = rotating_file::append(path, &policy, &text).and_then(|file| file.sync_data());
        if !warned && let Err(error) = &result {
            let path = path.display();
            warn(format!(
                "cannot write {path}: {error}; updates are not logged until this works again"
            ));
        }
        warned = result.is_err();
        std::thread::sleep(WRITE_INTERVAL);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::name::DomainName;

    #[test]
    fn lines_contain_the_update_and_are_written_when_the_log_is_closed() {
        let parent = tempfile::tempdir().expect("a temporary folder");
        let folder = parent.path().join("state");
        let counters = Arc::new(UpdateCounters::default());
        let audit =
            AuditLog::open(&folder, counters, |warning| panic!("{warning}")).expect("a thread");
        let update = HostnameUpdate {
            identity: UpdateAccountIdentity { account: "router".into(), credentials: 0 },
            name: DomainName::parse("home.example.org").expect("a name"),
            v4: DesiredAddress::Address([203, 0, 113, 7].into()),
            v6: DesiredAddress::Offline,
            client_address: IpAddr::from([203, 0, 113, 9]),
        };
        assert!(AuditEntry::of(&update, &UpdateOutcome::Unchanged, Dyndns2Code::Nochg).is_none());
        audit.note(
            AuditEntry::of(&update, &UpdateOutcome::Changed, Dyndns2Code::Good)
                .expect("it changed something"),
        );
        audit.note(AuditEntry::refused(None, IpAddr::from([192, 0, 2, 1]), Dyndns2Code::Badauth));
        drop(audit);
        let text = std::fs::read_to_string(folder.join(NAME)).expect("the log was written");
        let lines: Vec<serde_json::Value> =
            text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
        assert_eq!(lines.len(), 2, "{text}");
        assert!(text.lines().next().is_some_and(|line| line.ends_with(
            r#""account":"router","from":"203.0.113.9","answer":"good","name":"home.example.org","ipv4":"203.0.113.7","ipv6":"offline"}"#
        )), "{text}");
        assert_eq!(lines[1]["answer"], "badauth");
    }

    #[test]
    fn a_write_error_is_reported_once() {
        let parent = tempfile::tempdir().expect("a temporary folder");
        let folder = parent.path().join("state");
        std::fs::write(&folder, "a file where the folder should be").expect("a temporary file");
        let (sender, receiver) = std::sync::mpsc::channel();
        let audit = AuditLog::open(&folder, Arc::default(), move |text| {
            sender.send(text).expect("the receiver is open");
        })
        .expect("a thread");
        for _ in 0..3 {
            audit.note(AuditEntry::refused(
                None,
                IpAddr::from([192, 0, 2, 1]),
                Dyndns2Code::Badauth,
            ));
        }
        drop(audit);
        let warnings: Vec<String> = receiver.iter().collect();
        assert_eq!(warnings.len(), 1, "{warnings:?}");
    }
}
