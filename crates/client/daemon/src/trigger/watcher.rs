//! Runs a watcher, restarts it after a failure, and forwards its reports.

use crate::trigger::{Trigger, TriggerKind, TriggerSender, WatcherState, WatcherStates};
use std::convert::Infallible;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::Instant;

/// The wait before a failed watcher is restarted for the first time, and the longest wait. It
/// doubles each time.
const FIRST_WAIT: Duration = Duration::from_secs(1);
const LONGEST_WAIT: Duration = Duration::from_secs(300);

/// Receives the reports of a watcher.
#[derive(Clone, Debug)]
pub(super) struct WatcherReporter {
    pub(super) name: TriggerKind,
    pub(super) sender: TriggerSender,
    pub(super) states: watch::Sender<WatcherStates>,
    /// Notifies the other watchers that addresses, routes or the router may have changed.
    pub(super) network_changes: watch::Sender<()>,
}

/// Why a watcher has ended.
#[derive(Debug)]
pub(super) enum WatcherExit {
    /// It is not supported or not necessary here. The text is the reason in one line.
    NotNeeded(String),
    /// It failed and will be restarted. The text is the reason in one line.
    Failed(String),
}

/// The result of a watcher, which runs until there is a reason to end.
pub(super) type WatcherOutcome = Result<Infallible, WatcherExit>;

impl From<std::io::Error> for WatcherExit {
    fn from(error: std::io::Error) -> Self {
        let text = error.to_string();
        let words = text.split(" (os error").next().unwrap_or(&text);
        // The system's messages start with a capital letter. Other messages stay as they are,
        // because they may contain names.
        Self::Failed(if error.raw_os_error().is_some() {
            words.to_lowercase()
        } else {
            words.to_owned()
        })
    }
}

impl WatcherReporter {
    pub(super) fn new(name: TriggerKind, sender: TriggerSender) -> Self {
        Self {
            name,
            sender,
            states: watch::Sender::default(),
            network_changes: watch::Sender::default(),
        }
    }

    /// Reports that the watcher is active. Returns whether it was inactive before, so that changes
    /// may have been missed.
    pub(super) fn report_watching(&self) -> bool {
        let was_interrupted = matches!(self.states.borrow().get(&self.name), Some(Err(_)));
        self.report_state(&Ok(()));
        was_interrupted
    }

    /// Reports that the watcher is inactive.
    pub(super) fn report_not_watching(&self, reason: String) {
        self.report_state(&Err(reason));
    }

    fn report_state(&self, state: &WatcherState) {
        self.states.send_if_modified(|states| {
            states.insert(self.name, state.clone()).as_ref() != Some(state)
        });
    }

    /// Sends a trigger. Waits while the queue of the loop is full.
    pub(super) async fn fire(&self, trigger: Trigger) {
        if trigger == Trigger::Interfaces {
            self.network_changes.send_replace(());
        }
        // If the loop has ended, this task is about to end, too.
        let _unheard = self.sender.send(trigger).await;
    }
}

/// Runs a watcher, and restarts it with a delay if it fails or panics.
pub(super) async fn supervise<W>(reporter: WatcherReporter, watcher: impl Fn(WatcherReporter) -> W)
where
    W: Future<Output = WatcherOutcome> + Send + 'static,
{
    let mut wait = FIRST_WAIT;
    loop {
        // A separate task isolates panics. It ends together with this one.
        let mut task = JoinSet::new();
        let started = Instant::now();
        task.spawn(watcher(reporter.clone()));
        let reason = match task.join_next().await {
            Some(Ok(Err(WatcherExit::NotNeeded(reason)))) => {
                return reporter.report_not_watching(reason);
            }
            Some(Ok(Err(WatcherExit::Failed(reason)))) => reason,
            Some(Err(_)) | None => "an internal error interrupted it".to_owned(),
        };
        reporter.report_not_watching(reason);

        if started.elapsed() > LONGEST_WAIT {
            wait = FIRST_WAIT;
        }
        tokio::time::sleep(wait).await;
        wait = LONGEST_WAIT.min(wait * 2);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicU32, Ordering};
    use tokio::sync::mpsc;

    #[dynflare_testkit::test(start_paused)]
    async fn a_failed_watcher_is_restarted_and_reports_the_gap() {
        static TURN: AtomicU32 = AtomicU32::new(0);
        let (sender, mut triggers) = mpsc::channel(4);
        let reporter = WatcherReporter::new(TriggerKind::Interfaces, sender);
        let mut seen = reporter.states.subscribe();
        let watcher = |reporter: WatcherReporter| async move {
            match TURN.fetch_add(1, Ordering::Relaxed) {
                0 => Err(WatcherExit::Failed("no socket".to_owned())),
                1 => panic!("a defect"),
                _ => {
                    if reporter.report_watching() {
                        reporter.fire(Trigger::Interfaces).await;
                    }
                    std::future::pending().await
                }
            }
        };
        let mut task = JoinSet::new();
        task.spawn(supervise(reporter, watcher));
        let mut reason = async |part: &str| {
            let of = |states: &WatcherStates| {
                let state = states.get(&TriggerKind::Interfaces);
                state.is_some_and(|state| matches!(state, Err(reason) if reason.contains(part)))
            };
            seen.wait_for(of).await.expect("the watcher is running");
        };
        reason("no socket").await;
        reason("internal error").await;
        assert_eq!(triggers.recv().await, Some(Trigger::Interfaces));
        assert_eq!(seen.borrow().get(&TriggerKind::Interfaces), Some(&Ok(())));
    }

    #[dynflare_testkit::test]
    async fn an_unsupported_watcher_is_not_restarted() {
        let (sender, _heard) = mpsc::channel(1);
        let reporter = WatcherReporter::new(TriggerKind::Config, sender);
        let seen = reporter.states.subscribe();
        supervise(reporter, |_| async { Err(WatcherExit::NotNeeded("not here".to_owned())) }).await;
        assert_eq!(seen.borrow().get(&TriggerKind::Config), Some(&Err("not here".to_owned())));
    }
}
