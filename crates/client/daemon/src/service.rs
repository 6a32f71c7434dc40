//! Notifies the service manager that the daemon is ready, alive, reloading or stopping.
//!
//! Implements systemd's notification protocol (`sd_notify(3)`): datagrams with lines of `KEY=VALUE`
//! to the socket in `NOTIFY_SOCKET`. Without this variable, nothing is sent. The loop decides when
//! to notify. Only the loop itself must call [`ServiceManager::alive`], because the watchdog checks
//! that it is running.

use dynflare_config::Environment;
use dynflare_report::status::{DaemonProblem, DaemonStatus, RecordCondition};
use dynflare_report::words::pluralize;
use itertools::Itertools;
use std::future::pending;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

#[cfg(unix)]
mod notify_socket;
#[cfg(not(unix))]
mod notify_socket {
    //! Stands in for the socket on systems without Unix sockets.

    /// Cannot be created.
    #[derive(Debug)]
    pub(super) enum NotifySocket {}

    impl NotifySocket {
        pub(super) fn open(_: &str) -> Result<Self, String> {
            Err("this system does not support it".to_owned())
        }

        pub(super) fn send(&self, _: &str) {
            match *self {}
        }
    }

    pub(super) fn monotonic_microseconds() -> u128 {
        0
    }
}
use notify_socket::NotifySocket;

/// The maximum length of the status line in characters, so that it fits in a terminal.
const STATUS_LENGTH: usize = 200;

/// The connection to the service manager, if there is one.
#[derive(Debug, Default)]
pub struct ServiceManager {
    channel: Option<NotifySocket>,
    watchdog: Option<Duration>,
    warning: Option<String>,
    /// The status line that was sent last.
    last_status: String,
    /// When the next watchdog notification is due.
    next_watchdog: Option<Instant>,
    is_ready: bool,
}

impl ServiceManager {
    /// Reads `NOTIFY_SOCKET`, `WATCHDOG_USEC` and `WATCHDOG_PID` (`sd_notify(3)`,
    /// `sd_watchdog_enabled(3)`).
    pub fn from_environment(environment: &Environment) -> Self {
        let channel = match environment.get("NOTIFY_SOCKET").map(NotifySocket::open) {
            None => return Self::default(),
            Some(Ok(channel)) => Some(channel),
            Some(Err(reason)) => {
                let warning =
                    Some(format!("cannot notify the service manager: $NOTIFY_SOCKET: {reason}"));
                return Self { warning, ..Self::default() };
            }
        };
        let is_own =
            environment.get("WATCHDOG_PID").is_none_or(|pid| pid.parse() == Ok(std::process::id()));
        let microseconds = environment.get("WATCHDOG_USEC").and_then(|text| text.parse().ok());
        let watchdog = microseconds.filter(|limit| *limit > 0 && is_own).map(Duration::from_micros);
        Self { channel, watchdog, ..Self::default() }
    }

    /// Why the service manager cannot be notified, although it has requested that.
    pub fn warning(&self) -> Option<&str> {
        self.warning.as_deref()
    }

    /// The interval of watchdog notifications: half of the watchdog's timeout. `None` if there is
    /// no watchdog.
    pub fn watchdog_interval(&self) -> Option<Duration> {
        self.watchdog.map(|limit| limit / 2)
    }

    /// Waits until the next watchdog notification ([`ServiceManager::alive`]) is due. Never
    /// completes without a watchdog. The future may be dropped and created again.
    pub async fn wait_for_watchdog(&mut self) {
        let Some(interval) = self.watchdog_interval() else { return pending().await };
        let due = *self.next_watchdog.get_or_insert_with(|| Instant::now() + interval);
        sleep_until(due).await;
        self.next_watchdog = None;
    }

    /// Sends the status if it has changed. The first call also reports that the daemon is ready.
    pub fn update(&mut self, status: &DaemonStatus) {
        self.status(status);
        if !self.is_ready {
            self.is_ready = true;
            self.ready();
        }
    }

    /// Reports that the daemon is ready, after its start or after a reload.
    pub fn ready(&self) {
        self.send("READY=1");
    }

    /// Reports to the watchdog that the loop is running.
    pub fn alive(&self) {
        if self.watchdog.is_some() {
            self.send("WATCHDOG=1");
        }
    }

    /// Reports that the configuration is being reloaded. [`ServiceManager::ready`] reports the end.
    pub fn reloading(&self) {
        self.send(&format!(
            "RELOADING=1\nMONOTONIC_USEC={}",
            notify_socket::monotonic_microseconds()
        ));
    }

    /// Reports that the daemon is stopping.
    pub fn stopping(&self) {
        self.send("STOPPING=1");
    }

    /// Sends the status line if it has changed.
    pub fn status(&mut self, status: &DaemonStatus) {
        let line = status_line(status);
        if line != self.last_status {
            self.send(&format!("STATUS={line}"));
            self.last_status = line;
        }
    }

    fn send(&self, lines: &str) {
        if let Some(channel) = &self.channel {
            channel.send(lines);
        }
    }
}

/// The status in one line: the number of names that are up to date, the first problem, and the
/// addresses.
pub fn status_line(status: &DaemonStatus) -> String {
    let mut parts = Vec::new();
    if status.is_starting() {
        parts.push("the first check is running".to_owned());
    } else {
        let up_to_date = status.count_names(&[RecordCondition::UpToDate]);
        let names = pluralize(status.name_conditions().len(), "hostname");
        parts.push(format!("{up_to_date} of {names} up to date"));
    }
    parts.extend(status.all_problems(status.at).iter().map(DaemonProblem::sentence));
    let problems =
        status.records.iter().filter_map(|record| Some((record, record.problems().next()?.0)));
    if let Some((record, cause)) = problems.min_by_key(|(record, _)| record.condition()) {
        parts.push(format!("{}: {cause}", record.record.name_and_type()));
    }
    let addresses = status.addresses.iter().filter_map(|one| one.address).join(", ");
    if !addresses.is_empty() {
        parts.push(addresses);
    }
    // A newline would start another variable of the protocol.
    parts
        .join("; ")
        .chars()
        .map(|c| if c.is_control() { ' ' } else { c })
        .take(STATUS_LENGTH)
        .collect()
}

#[cfg(all(test, unix))]
mod tests;
