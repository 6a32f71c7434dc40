//! Lets a command complete its change or undo it after a signal.

use crate::EditError;
use dynflare_engine::round::Interrupt;

/// Ignores Ctrl-Z from now on. A suspended command would keep the lock, and the daemon could not
/// update any record.
pub fn ignore_suspension() {
    // The handler stays after its stream is dropped.
    #[cfg(unix)]
    tokio::signal::unix::signal(rustix::process::Signal::TSTP.as_raw().into()).ok();
}

/// Runs the questions until SIGINT, SIGTERM or SIGHUP. The handlers stay installed, so that these
/// signals cannot interrupt the changes that follow.
pub async fn until_interrupted<T>(
    work: impl Future<Output = Result<T, EditError>>,
) -> Result<T, EditError> {
    until_set(&watch_signals(), work).await
}

/// Runs the questions until a signal has set `interrupt`.
pub async fn until_set<T>(
    interrupt: &Interrupt,
    work: impl Future<Output = Result<T, EditError>>,
) -> Result<T, EditError> {
    tokio::select! {
        biased;
        () = interrupt.wait() => Err(EditError::Cancelled),
        result = work => result,
    }
}

/// Returns a flag that SIGINT, SIGTERM and SIGHUP set from now on, instead of ending the process.
pub fn watch_signals() -> Interrupt {
    let interrupt = Interrupt::default();
    let signal = wait_for_interrupt();

    let result = interrupt.clone();
    tokio::spawn(async move {
        signal.await;
        interrupt.set();
    });
    result
}

/// Completes on SIGINT, SIGTERM or SIGHUP. The handlers are installed by the call, not by the first
/// poll, so that Ctrl-C at the first question is not missed.
#[cfg(unix)]
pub fn wait_for_interrupt() -> impl Future<Output = ()> {
    use tokio::signal::unix::{SignalKind, signal};
    let streams =
        [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()].map(signal);
    async {
        let [Ok(mut interrupt), Ok(mut terminate), Ok(mut hangup)] = streams else {
            return std::future::pending().await;
        };
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            _ = hangup.recv() => {}
        }
    }
}

/// Completes on Ctrl-C. The handler is installed by the call, as on Unix. Without it, Ctrl-C at the
/// question for a secret would end the process, and leave the console without its echo.
#[cfg(windows)]
pub fn wait_for_interrupt() -> impl Future<Output = ()> {
    let stream = tokio::signal::windows::ctrl_c();
    async {
        let Ok(mut interrupt) = stream else { return std::future::pending().await };
        interrupt.recv().await;
    }
}
