//! Tests the notifications with a real socket.

use super::*;
use dynflare_core::Timestamp;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::status::{AddressStatus, RecordState, RecordStatus, RoundStatus};
use dynflare_testkit::harness::uninterrupted;
use std::os::unix::net::UnixDatagram;
use std::path::PathBuf;
use tempfile::TempDir;

/// The service manager's end of the socket.
struct Manager {
    socket: UnixDatagram,
    path: PathBuf,
    _folder: TempDir,
}

impl Manager {
    fn new() -> Self {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = folder.path().join("notify.sock");
        let socket = UnixDatagram::bind(&path).expect("the path is unused");
        socket.set_read_timeout(Some(Duration::from_secs(10))).expect("a socket can be set up");
        Self { socket, path, _folder: folder }
    }

    fn environment(&self, more: &[(&str, &str)]) -> Environment {
        let path = [("NOTIFY_SOCKET", self.path.to_str().expect("UTF-8"))];
        let all = path.iter().chain(more).map(|(name, value)| ((*name).into(), (*value).into()));
        Environment::from_os(all)
    }

    /// Receives the next datagram.
    fn receive(&self) -> String {
        let mut bytes = [0; 1024];
        let length =
            uninterrupted(|| self.socket.recv(&mut bytes)).expect("a notification arrives");
        String::from_utf8_lossy(&bytes[..length]).into_owned()
    }
}

#[test]
fn sends_the_notifications_of_the_protocol() {
    let manager = Manager::new();
    let service =
        ServiceManager::from_environment(&manager.environment(&[("WATCHDOG_USEC", "30000000")]));
    assert_eq!(service.watchdog_interval(), Some(Duration::from_secs(15)));
    service.ready();
    service.alive();
    service.reloading();
    service.stopping();
    assert_eq!(manager.receive(), "READY=1");
    assert_eq!(manager.receive(), "WATCHDOG=1");
    let reloading = manager.receive();
    let (words, microseconds) =
        reloading.split_once("\nMONOTONIC_USEC=").expect("the notification contains the time");
    assert_eq!(words, "RELOADING=1");
    assert!(microseconds.parse::<u64>().is_ok_and(|microseconds| microseconds > 0), "{reloading}");
    assert_eq!(manager.receive(), "STOPPING=1");
}

#[test]
fn only_sends_watchdog_notifications_if_they_are_for_this_process() {
    let own = std::process::id().to_string();
    for (more, interval) in [
        (vec![], None),
        (
            vec![("WATCHDOG_USEC", "2000000"), ("WATCHDOG_PID", own.as_str())],
            Some(Duration::from_secs(1)),
        ),
        (vec![("WATCHDOG_USEC", "2000000"), ("WATCHDOG_PID", "1")], None),
        (vec![("WATCHDOG_USEC", "0")], None),
        (vec![("WATCHDOG_USEC", "soon")], None),
    ] {
        let manager = Manager::new();
        let service = ServiceManager::from_environment(&manager.environment(&more));
        assert_eq!(service.watchdog_interval(), interval, "{more:?}");
        service.alive();
        service.stopping();
        let first = if interval.is_some() { "WATCHDOG=1" } else { "STOPPING=1" };
        assert_eq!(manager.receive(), first, "{more:?}");
    }
}

#[test]
fn nothing_happens_without_a_service_manager() {
    let service = ServiceManager::from_environment(&Environment::default());
    assert_eq!((service.watchdog_interval(), service.warning()), (None, None));
    service.ready();
    let gone = Manager::new().environment(&[]);
    let service = ServiceManager::from_environment(&gone);
    assert_eq!(service.warning(), None);
    service.ready();
    let unsupported =
        Environment::from([("NOTIFY_SOCKET", "vsock:2:1234"), ("WATCHDOG_USEC", "2000000")]);
    let service = ServiceManager::from_environment(&unsupported);
    let warning = "cannot notify the service manager: $NOTIFY_SOCKET: `vsock:2:1234` is neither a \
                   path nor an abstract name";
    assert_eq!(service.warning(), Some(warning));
    assert_eq!(service.watchdog_interval(), None);
}

#[cfg(target_os = "linux")]
#[test]
fn supports_abstract_socket_names() {
    use std::os::linux::net::SocketAddrExt as _;
    use std::os::unix::net::SocketAddr;
    let name = format!("dynflare-notify-{}", std::process::id());
    let address = SocketAddr::from_abstract_name(&name).expect("a name");
    let socket = UnixDatagram::bind_addr(&address).expect("the name is unused");
    let path = format!("@{name}");
    ServiceManager::from_environment(&Environment::from([("NOTIFY_SOCKET", path.as_str())]))
        .ready();
    let mut bytes = [0; 16];
    let length = uninterrupted(|| socket.recv(&mut bytes)).expect("a notification arrives");
    assert_eq!(&bytes[..length], b"READY=1");
}

#[dynflare_testkit::test(start_paused)]
async fn the_watchdog_is_notified_twice_per_timeout() {
    let manager = Manager::new();
    let mut service =
        ServiceManager::from_environment(&manager.environment(&[("WATCHDOG_USEC", "60000000")]));
    let started = Instant::now();
    for count in 1..=3_u32 {
        // Another event interrupts the wait, which then starts again.
        let other =
            tokio::time::timeout(Duration::from_secs(20), service.wait_for_watchdog()).await;
        assert!(other.is_err());
        service.wait_for_watchdog().await;
        assert_eq!(started.elapsed().as_secs(), u64::from(count) * 30);
    }
    let mut without = ServiceManager::default();
    assert!(
        tokio::time::timeout(Duration::from_hours(24), without.wait_for_watchdog()).await.is_err()
    );
}

#[test]
fn ready_is_only_sent_after_the_first_update() {
    let manager = Manager::new();
    let mut service = ServiceManager::from_environment(&manager.environment(&[]));
    let status =
        DaemonStatus { records: vec![record("a.example.org", None)], ..DaemonStatus::default() };
    service.update(&status);
    service.update(&status);
    service.stopping();
    assert_eq!(manager.receive(), "STATUS=the first check is running");
    assert_eq!(manager.receive(), "READY=1");
    assert_eq!(manager.receive(), "STOPPING=1");
}

fn record(name: &str, cause: Option<&str>) -> RecordStatus {
    let record =
        RecordIdentity { account: "home".to_owned(), name: name.to_owned(), rtype: "A".to_owned() };
    RecordStatus {
        record,
        right: cause.is_none(),
        cause: cause.map(str::to_owned),
        ..RecordStatus::default()
    }
}

#[test]
fn the_status_is_one_line_and_sent_when_it_changes() {
    let manager = Manager::new();
    let mut service = ServiceManager::from_environment(&manager.environment(&[]));
    let mut status =
        DaemonStatus { records: vec![record("www.example.org", None)], ..DaemonStatus::default() };
    service.status(&status);
    assert_eq!(manager.receive(), "STATUS=the first check is running");
    status.round = Some(RoundStatus::default());
    let address = "203.0.113.7".parse().ok();
    status.addresses =
        vec![AddressStatus { address, ..AddressStatus::default() }, AddressStatus::default()];
    service.status(&status);
    service.status(&DaemonStatus { at: Timestamp::from_secs(5), ..status.clone() });
    status.records.push(record("mail.example.org", Some("the token was rejected\nREADY=1")));
    service.status(&status);
    assert_eq!(manager.receive(), "STATUS=1 of 1 hostname up to date; 203.0.113.7");
    let expected = "STATUS=1 of 2 hostnames up to date; mail.example.org A: the token was rejected \
                    READY=1; 203.0.113.7";
    assert_eq!(manager.receive(), expected);
    let values = Some(vec!["203.0.113.9".to_owned()]);
    let gone =
        RecordStatus { state: RecordState::Absent, values, ..record("old.example.org", None) };
    let lost = DaemonStatus {
        records: vec![gone],
        round: status.round.clone(),
        ..DaemonStatus::default()
    };
    assert_eq!(status_line(&lost), "0 of 1 hostname up to date");
    status.config_mistake = Some("x".repeat(1_000));
    assert_eq!(status_line(&status).chars().count(), STATUS_LENGTH);
}
