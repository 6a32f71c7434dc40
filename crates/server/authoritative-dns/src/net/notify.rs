//! Notifies secondaries of changed zones (RFC 1996), with one task for each zone and secondary.
//!
//! `schedule` decides when to send, and `message` creates and reads the messages. The name server
//! provides the serial numbers. A notified secondary then requests the transfer itself.

mod message;
mod schedule;

use self::message::DnsNotifyMessage;
use self::schedule::{DnsNotifyAction, DnsNotifySchedule};
use crate::net::request_handler::DnsBackend;
use crate::settings::SecondaryServer;
use crate::state::ZoneSerials;
use crate::tsig;
use dynflare_core::name::DomainName;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;
use tokio::net::UdpSocket;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

/// The delay before a task checks its zone again after a change to another zone.
const RECHECK_DELAY: Duration = Duration::from_millis(20);
/// The longest wait before the serial number is checked again.
const MAX_CHECK_DELAY: Duration = Duration::from_secs(1);
/// How long the same message is repeated. After that, the time in its signature would be too old.
const MESSAGE_LIFETIME: Duration = Duration::from_secs(60);

/// Notifies all secondaries until the sender of the backend is dropped. Starts again when the
/// backend is replaced.
pub(super) async fn notify_secondaries(mut backend: watch::Receiver<DnsBackend>) {
    loop {
        let _tasks = start_notifiers(&backend.borrow_and_update());
        if backend.changed().await.is_err() {
            return;
        }
    }
}

fn start_notifiers(backend: &DnsBackend) -> JoinSet<()> {
    let mut tasks = JoinSet::new();
    for secondary in &backend.secondaries {
        for zone in secondary.zones.iter().cloned() {
            tasks.spawn(
                ZoneNotifier { zone, secondary: secondary.clone() }.run(backend.server.subscribe()),
            );
        }
    }
    tasks
}

/// Notifies one secondary about one zone.
struct ZoneNotifier {
    zone: DomainName,
    secondary: SecondaryServer,
}

/// A notification that has been sent.
struct DnsNotifyAttempt {
    serial: u32,
    message: DnsNotifyMessage,
    socket: UdpSocket,
    since: Instant,
}

impl ZoneNotifier {
    async fn run(self, mut serials: watch::Receiver<ZoneSerials>) {
        let began = Instant::now();
        let mut schedule = DnsNotifySchedule::default();
        let mut attempt: Option<DnsNotifyAttempt> = None;
        loop {
            let Some(serial) = serials.borrow_and_update().get(&self.zone).copied() else { return };
            match schedule.step(serial, began.elapsed()) {
                DnsNotifyAction::Idle => {
                    attempt = None;
                    if serials.changed().await.is_err() {
                        return;
                    }
                    if serials.borrow().get(&self.zone) == Some(&serial) {
                        // Another zone has changed. There may be many, so this task waits before it
                        // checks again.
                        sleep(RECHECK_DELAY).await;
                    }
                }
                DnsNotifyAction::Send => {
                    attempt.take_if(|last| {
                        last.serial != serial || last.since.elapsed() >= MESSAGE_LIFETIME
                    });
                    if attempt.is_none() {
                        // If no socket can be opened, the attempt counts as a lost message.
                        attempt = self.open(serial).await.ok();
                    }
                    if let Some(attempt) = &attempt {
                        let _lost = attempt.socket.send(&attempt.message.octets).await;
                    }
                    schedule.note_sent(serial, began.elapsed());
                }
                DnsNotifyAction::Wait(until) => {
                    let wait = until.saturating_sub(began.elapsed()).min(MAX_CHECK_DELAY);
                    let received = async {
                        match &attempt {
                            Some(attempt) => self.receive_response(attempt).await,
                            None => std::future::pending().await,
                        }
                    };
                    tokio::select! {
                        () = sleep(wait) => {}
                        result = received => {
                            attempt = None;
                            if result.is_ok() {
                                schedule.answered();
                            }
                        }
                    }
                }
            }
        }
    }

    async fn open(&self, serial: u32) -> io::Result<DnsNotifyAttempt> {
        let any: IpAddr = match self.secondary.address {
            SocketAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
            SocketAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
        };
        let socket = UdpSocket::bind((any, 0)).await?;
        socket.connect(self.secondary.address).await?;
        let message = DnsNotifyMessage::new(&self.zone, self.secondary.key.as_ref(), tsig::now());
        Ok(DnsNotifyAttempt { serial, message, socket, since: Instant::now() })
    }

    /// Waits for the response, even if it is an error.
    async fn receive_response(&self, attempt: &DnsNotifyAttempt) -> io::Result<()> {
        let mut buffer = [0; 1232];
        loop {
            let length = attempt.socket.recv(&mut buffer).await?;
            if attempt.message.is_response(
                &buffer[..length],
                self.secondary.key.as_ref(),
                tsig::now(),
            ) {
                return Ok(());
            }
        }
    }
}
