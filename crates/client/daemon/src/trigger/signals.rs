//! Handles signals: SIGUSR1 requests a round, SIGHUP reloads the configuration, SIGTERM and SIGINT
//! end the process.
//!
//! On Windows, the process ends after Ctrl-C, Ctrl-Break, closing the console, a shutdown or a
//! request to stop the service. There are no equivalents of the other signals.

use crate::trigger::Trigger;
use crate::trigger::watcher::{WatcherOutcome, WatcherReporter};
use std::io;

#[cfg(unix)]
use crate::trigger::ReloadCause;
#[cfg(unix)]
use tokio::signal::unix::{Signal, SignalKind, signal};
#[cfg(windows)]
use tokio::signal::windows;

/// The signal handlers. Once created, these signals no longer end the process by themselves.
#[cfg(unix)]
pub(super) struct ProcessSignals {
    kick: Signal,
    reload: Signal,
    terminate: Signal,
    interrupt: Signal,
}

#[cfg(unix)]
impl ProcessSignals {
    /// Installs the handlers. Needs a tokio runtime.
    pub(super) fn register() -> io::Result<Self> {
        Ok(Self {
            kick: signal(SignalKind::user_defined1())?,
            reload: signal(SignalKind::hangup())?,
            terminate: signal(SignalKind::terminate())?,
            interrupt: signal(SignalKind::interrupt())?,
        })
    }

    /// Waits for the next signal. The future may be dropped at any time.
    async fn next(&mut self) -> io::Result<Trigger> {
        let Self { kick, reload, terminate, interrupt } = self;
        let (received, trigger) = tokio::select! {
            received = kick.recv() => (received, Trigger::Kick),
            received = reload.recv() => (received, Trigger::Reload(ReloadCause::Requested)),
            received = terminate.recv() => (received, Trigger::Stop),
            received = interrupt.recv() => (received, Trigger::Stop),
        };
        received.map(|()| trigger).ok_or_else(|| io::Error::other("cannot receive signals"))
    }
}

/// Installs the handlers that a daemon needs while it reads its configuration, because SIGHUP and
/// SIGUSR1 would end it. They take effect when it has started.
#[cfg(unix)]
pub fn install_early_handlers() {
    let Ok(runtime) = tokio::runtime::Builder::new_current_thread().enable_all().build() else {
        return;
    };
    let _context = runtime.enter();
    for kind in [SignalKind::hangup(), SignalKind::user_defined1()] {
        // tokio never removes a handler. If it cannot be installed, the daemon reports that later.
        let _handler = signal(kind);
    }
}

/// Windows has no such signals.
#[cfg(not(unix))]
pub fn install_early_handlers() {}

/// Keeps a request to stop until the daemon waits for one.
#[cfg(windows)]
static STOP_REQUEST: tokio::sync::Notify = tokio::sync::Notify::const_new();

/// Ends the daemon of this process. A service has no console, and gets no event from it.
#[cfg(windows)]
pub fn request_stop() {
    STOP_REQUEST.notify_one();
}

/// The console events of Windows.
#[cfg(windows)]
pub(super) struct ProcessSignals {
    interrupt: windows::CtrlC,
    ctrl_break: windows::CtrlBreak,
    ctrl_close: windows::CtrlClose,
    ctrl_shutdown: windows::CtrlShutdown,
}

#[cfg(windows)]
impl ProcessSignals {
    /// Installs the handlers. Needs a tokio runtime.
    pub(super) fn register() -> io::Result<Self> {
        Ok(Self {
            interrupt: windows::ctrl_c()?,
            ctrl_break: windows::ctrl_break()?,
            ctrl_close: windows::ctrl_close()?,
            ctrl_shutdown: windows::ctrl_shutdown()?,
        })
    }

    /// Waits for the next event. The future may be dropped at any time.
    async fn next(&mut self) -> io::Result<Trigger> {
        let Self { interrupt, ctrl_break, ctrl_close, ctrl_shutdown } = self;
        let received = tokio::select! {
            received = interrupt.recv() => received,
            received = ctrl_break.recv() => received,
            received = ctrl_close.recv() => received,
            received = ctrl_shutdown.recv() => received,
            () = STOP_REQUEST.notified() => Some(()),
        };
        received.map(|()| Trigger::Stop).ok_or_else(|| io::Error::other("cannot receive signals"))
    }
}

/// Forwards signals from existing or newly installed handlers.
pub(super) async fn watch(
    reporter: WatcherReporter,
    registered: Option<ProcessSignals>,
) -> WatcherOutcome {
    let mut signals = registered.map_or_else(ProcessSignals::register, Ok)?;
    reporter.report_watching();
    loop {
        reporter.fire(signals.next().await?).await;
    }
}
