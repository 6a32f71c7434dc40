//! The control socket: its answers, its permissions, and leftover sockets.

use crate::support::status_pages::snapshot;
use dynflare_core::Timestamp;
use dynflare_daemon::control::{
    ControlRequest, ControlRequestError, ControlSocket, ControlSocketError, NAME, ask,
};
use dynflare_daemon::trigger::Trigger;
use dynflare_report::status::DaemonStatus;
use dynflare_testkit::folder::Folder;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixStream;
use tokio::sync::{mpsc, watch};

fn socket_path(folder: &Folder) -> PathBuf {
    folder.path().join(NAME)
}

/// The parts of a daemon that the control socket uses.
struct ControlSocketParts {
    control: ControlSocket,
    triggers: mpsc::Receiver<Trigger>,
    _status: watch::Sender<Arc<DaemonStatus>>,
}

fn daemon(folder: &Path) -> Result<ControlSocketParts, ControlSocketError> {
    let (status, seen) = watch::channel(Arc::new(snapshot(Timestamp::from_secs(1_800_000_000))));
    let (sender, triggers) = mpsc::channel(2);
    let control = ControlSocket::start(folder, seen, sender)?;
    Ok(ControlSocketParts { control, triggers, _status: status })
}

async fn exchange(folder: &Folder, bytes: &[u8]) -> String {
    let mut stream = UnixStream::connect(socket_path(folder)).await.expect("the server listens");
    // The server may close the connection before it has read everything.
    let _ = stream.write_all(bytes).await;
    let _ = stream.shutdown().await;
    let mut answer = String::new();
    let _ = stream.read_to_string(&mut answer).await;
    answer
}

#[dynflare_testkit::test]
async fn returns_the_status_as_one_line() {
    let folder = Folder::new();
    let _daemon = daemon(folder.path()).expect("the socket can be bound");
    let value = ask(folder.path(), ControlRequest::Status).await.expect("the server answers");
    let status: DaemonStatus = serde_json::from_value(value).expect("a snapshot");
    assert_eq!(status, snapshot(Timestamp::from_secs(1_800_000_000)));
    assert_eq!(exchange(&folder, b"status\n").await.matches('\n').count(), 1);
}

#[dynflare_testkit::test]
async fn a_kick_triggers_the_daemon_and_repeated_ones_are_merged() {
    let folder = Folder::new();
    let mut daemon = daemon(folder.path()).expect("the socket can be bound");
    for _ in 0..10 {
        assert_eq!(
            ask(folder.path(), ControlRequest::Kick).await.expect("the daemon accepts the request")
                ["taken"],
            true
        );
    }
    assert_eq!(daemon.triggers.recv().await, Some(Trigger::Kick));
    daemon.triggers.close();
    while daemon.triggers.recv().await.is_some() {}
    let refused = ask(folder.path(), ControlRequest::Kick)
        .await
        .expect_err("the daemon no longer accepts triggers");
    assert!(matches!(refused, ControlRequestError::Refused(_)), "{refused}");
}

#[dynflare_testkit::test]
async fn the_socket_is_only_accessible_to_its_owner_and_removed_with_the_daemon() {
    let folder = Folder::new();
    let daemon = daemon(folder.path()).expect("the socket can be bound");
    let mode = fs::metadata(socket_path(&folder)).expect("the file exists").permissions().mode();
    assert_eq!(mode & 0o777, 0o600);
    drop(daemon.control);
    assert!(!socket_path(&folder).exists());
    let unanswered =
        ask(folder.path(), ControlRequest::Status).await.expect_err("no daemon listens");
    assert!(matches!(unanswered, ControlRequestError::NoDaemon { .. }), "{unanswered}");
}

#[dynflare_testkit::test]
async fn a_second_daemon_is_refused_with_the_process_id_of_the_first() {
    let folder = Folder::new();
    let _first = daemon(folder.path()).expect("the socket can be bound");
    let refused = daemon(folder.path()).err().expect("two daemons would manage the same records");
    let expected = format!(
        "already running (pid {}) with the state directory {}",
        std::process::id(),
        folder.path().display()
    );
    assert_eq!(refused.to_string(), expected);
    assert!(
        ask(folder.path(), ControlRequest::Status).await.is_ok(),
        "the first daemon still answers"
    );
}

#[cfg(target_os = "linux")]
#[dynflare_testkit::test]
async fn a_second_daemon_is_refused_if_the_first_one_could_not_write_to_the_directory() {
    let folder = Folder::new();
    let state = folder.path().join("state");
    // As on a read-only file system, no socket can be created below this path.
    fs::write(&state, "").expect("a file");
    let _first = daemon(&state).expect("a socket without a file");
    let refuses = || {
        let refused =
            daemon(&state).err().expect("two daemons would manage the same records").to_string();
        assert!(
            refused.starts_with(&format!("already running (pid {})", std::process::id())),
            "{refused}"
        );
    };
    refuses();
    fs::remove_file(&state)
        .and_then(|()| fs::create_dir(&state))
        .expect("the directory is writable now");
    refuses();
    assert!(ask(&state, ControlRequest::Status).await.is_ok(), "the first daemon still answers");
}

#[dynflare_testkit::test(start_paused)]
async fn recreates_a_deleted_socket_and_reports_another_daemon_once() {
    let folder = Folder::new();
    let (status, seen) = watch::channel(Arc::new(snapshot(Timestamp::from_secs(1_800_000_000))));
    let (sender, _triggers) = mpsc::channel(2);
    let turns = seen.clone();
    let (at, messages) = (folder.path().to_owned(), Arc::new(Mutex::new(Vec::new())));
    let start = move || ControlSocket::start(&at, seen.clone(), sender.clone());
    let control = start().expect("the socket can be bound");
    let saying = Arc::clone(&messages);
    let holding = ControlSocket::keep_available(Some(control), turns, start, move |text| {
        saying.lock().expect("the mutex is not poisoned").push(text);
    });
    let holding = tokio::spawn(holding);
    let minute = async || {
        tokio::time::sleep(Duration::from_secs(60)).await;
        // A new status makes the task check the socket.
        status.send_replace(Arc::new(snapshot(Timestamp::from_secs(1_800_000_000))));
        tokio::time::sleep(Duration::from_secs(1)).await;
    };

    fs::remove_dir_all(folder.path()).expect("the directory can be deleted");
    minute().await;
    fs::create_dir_all(folder.path()).expect("a folder");
    minute().await;
    assert!(socket_path(&folder).exists());

    fs::remove_file(socket_path(&folder)).expect("the file can be deleted");
    let rival = daemon(folder.path()).expect("the socket path is free");
    minute().await;
    minute().await;
    assert_eq!(messages.lock().expect("the mutex is not poisoned").len(), 1);
    drop(rival);
    minute().await;
    assert!(socket_path(&folder).exists());
    holding.abort();
    assert!(
        holding.await.is_err_and(|ended| ended.is_cancelled()) && !socket_path(&folder).exists()
    );
}

#[dynflare_testkit::test]
async fn a_lock_on_the_directory_by_another_user_does_not_prevent_the_start() {
    let folder = Folder::new();
    // Read access is enough to lock a directory.
    let looked = fs::File::open(folder.path()).expect("a folder");
    rustix::fs::flock(&looked, rustix::fs::FlockOperation::NonBlockingLockExclusive)
        .expect("the lock is free");
    let place = folder.path().to_owned();
    let started = tokio::task::spawn_blocking(move || daemon(&place).map(drop));
    let started = tokio::time::timeout(Duration::from_secs(20), started).await;
    started
        .expect("the daemon does not wait for the lock")
        .expect("the task does not panic")
        .expect("the socket can be bound");
    let lock =
        fs::metadata(folder.path().join("lock")).expect("a lock of its own").permissions().mode();
    assert_eq!(lock & 0o777, 0o600, "other users cannot open the lock file");
}

/// Leaves a socket file that refuses connections, as a killed daemon does. The socket never
/// listens, because a program that another test is starting could keep it open.
fn leave_stale_socket(folder: &Folder) {
    let address = socket2::SockAddr::unix(socket_path(folder)).expect("the path is short enough");
    let socket = socket2::Socket::new(socket2::Domain::UNIX, socket2::Type::STREAM, None);
    socket.expect("a socket").bind(&address).expect("the path is unused");
}

#[dynflare_testkit::test]
async fn replaces_the_socket_of_a_killed_daemon() {
    let folder = Folder::new();
    leave_stale_socket(&folder);
    assert!(socket_path(&folder).exists());
    let _daemon = daemon(folder.path()).expect("the name is free");
    assert!(ask(folder.path(), ControlRequest::Status).await.is_ok());
}

#[dynflare_testkit::test]
async fn only_one_of_several_daemons_that_start_at_the_same_time_runs() {
    for _ in 0..20 {
        let folder = Folder::new();
        leave_stale_socket(&folder);
        let barrier = Arc::new(std::sync::Barrier::new(4));
        let start = || {
            let (place, barrier) = (folder.path().to_owned(), Arc::clone(&barrier));
            tokio::task::spawn_blocking(move || {
                barrier.wait();
                daemon(&place)
            })
        };
        let mut running = Vec::new();
        for started in [start(), start(), start(), start()] {
            match started.await.expect("the task does not panic") {
                Ok(daemon) => running.push(daemon),
                Err(error) => {
                    assert!(matches!(error, ControlSocketError::Running { .. }), "{error}");
                }
            }
        }
        assert_eq!(running.len(), 1);
        assert!(ask(folder.path(), ControlRequest::Status).await.is_ok());
    }
}

#[dynflare_testkit::test]
async fn a_stopping_daemon_does_not_remove_the_socket_of_the_next_one() {
    let folder = Folder::new();
    let first = daemon(folder.path()).expect("the socket can be bound");
    fs::remove_file(socket_path(&folder)).expect("the socket can be removed");
    let _second = daemon(folder.path()).expect("the name is free");
    drop(first.control);
    assert!(ask(folder.path(), ControlRequest::Status).await.is_ok());
}

#[dynflare_testkit::test]
async fn does_not_remove_a_file_that_is_not_a_socket() {
    let folder = Folder::new();
    fs::write(socket_path(&folder), "other data").expect("a file");
    // The kernel reports a refused connection for such a file too.
    let started = daemon(folder.path());
    assert!(matches!(started, Err(ControlSocketError::System { .. })), "{:?}", started.map(|_| ()));
    assert_eq!(
        fs::read_to_string(socket_path(&folder)).expect("the file still exists"),
        "other data"
    );
}

#[dynflare_testkit::test]
async fn reports_a_path_that_is_too_long_for_a_socket() {
    let folder = Folder::new();
    let long = folder.path().join("x".repeat(120));
    fs::create_dir_all(&long).expect("a folder");
    let error = daemon(&long).err().expect("the path is too long").to_string();
    assert!(error.contains("is too long for a socket; set a shorter `state_dir`"), "{error}");
    let error = ask(&long, ControlRequest::Status).await.expect_err("the path is too long");
    assert!(matches!(error, ControlRequestError::TooLong { .. }), "{error}");
}

#[dynflare_testkit::test]
async fn answers_oversized_and_invalid_requests_briefly() {
    let folder = Folder::new();
    let mut daemon = daemon(folder.path()).expect("the socket can be bound");
    let huge = vec![0xff; 1_000_000];
    for hostile in [&b"\n"[..], b"", b"kick me\n", b"KICK\n", b"GET / HTTP/1.1\r\n\r\n", &huge] {
        let answer = exchange(&folder, hostile).await;
        assert!(answer.len() < 100 && !answer.contains("taken"), "{answer}");
    }
    assert!(daemon.triggers.try_recv().is_err());
    assert!(ask(folder.path(), ControlRequest::Status).await.is_ok());
}

#[dynflare_testkit::test(start_paused)]
async fn disconnects_clients_that_send_nothing() {
    let folder = Folder::new();
    let _daemon = daemon(folder.path()).expect("the socket can be bound");
    let mut quiet = Vec::new();
    for _ in 0..20 {
        quiet.push(UnixStream::connect(socket_path(&folder)).await.expect("the server listens"));
    }
    for stream in &mut quiet {
        let mut rest = Vec::new();
        // The server closes the connection after a timeout, which frees the slot.
        let _ = stream.read_to_end(&mut rest).await;
        assert_eq!(rest, b"");
    }
    assert!(ask(folder.path(), ControlRequest::Status).await.is_ok());
}
