//! A control socket that answers with a prepared status, in place of a daemon.

use crate::support::program::dynflare;
use dynflare_core::Timestamp;
use dynflare_daemon::control::ControlSocket;
use dynflare_daemon::trigger::Trigger;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::status::{DaemonStatus, NextRound, RecordState, RecordStatus, RoundStatus};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};

pub(crate) fn now() -> Timestamp {
    dynflare_engine::now()
}

fn snapshot() -> DaemonStatus {
    let record = RecordStatus {
        record: RecordIdentity {
            account: "cloudflare".into(),
            name: "home.example.org".into(),
            rtype: "A".into(),
        },
        values: Some(vec!["203.0.113.7".into()]),
        state: RecordState::Unchanged,
        right: true,
        since: now().minus(Duration::from_hours(1)),
        changed: Some(now().minus(Duration::from_mins(125))),
        ..RecordStatus::default()
    };
    DaemonStatus {
        version: "0.1.0".into(),
        pid: 7,
        started: now().minus(Duration::from_hours(1)),
        at: now(),
        fine: Some(now()),
        healthy_until: now().plus(Duration::from_mins(15)),
        // Far enough from the next minute for a slow machine.
        round: Some(RoundStatus {
            at: now().minus(Duration::from_secs(200)),
            ..RoundStatus::default()
        }),
        next: Some(NextRound {
            at: now().plus(Duration::from_secs(160)),
            cause: "schedule".into(),
        }),
        records: vec![record],
        ..DaemonStatus::default()
    }
}

/// A control socket that reports a given status, instead of a real daemon.
pub(crate) struct Played {
    pub(crate) status: watch::Sender<Arc<DaemonStatus>>,
    pub(crate) triggers: mpsc::Receiver<Trigger>,
    _control: ControlSocket,
    pub(crate) folder: Folder,
}

impl Played {
    pub(crate) fn new() -> Self {
        let folder = Folder::new();
        let (status, seen) = watch::channel(Arc::new(snapshot()));
        let (sender, triggers) = mpsc::channel(4);
        let control =
            ControlSocket::start(folder.path(), seen, sender).expect("the socket can be bound");
        Self { status, triggers, _control: control, folder }
    }

    pub(crate) async fn asked(&self, arguments: &[&str]) -> TestOutput {
        ask(self.folder.path(), arguments).await
    }
}

pub(crate) async fn ask(folder: &Path, arguments: &[&str]) -> TestOutput {
    let mut all: Vec<String> = arguments.iter().map(|word| (*word).to_owned()).collect();
    all.extend(["--state-dir".to_owned(), folder.display().to_string()]);
    dynflare(all).run().await
}
