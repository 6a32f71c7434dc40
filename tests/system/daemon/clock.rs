//! The system clock is at 1970 when the daemon starts, and is set later.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::harness::TestCommand;
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::requirements::installed;
use dynflare_testkit::tls::CertificateAuthority;
use std::fs;
use std::path::{Path, PathBuf};

/// The variant of libfaketime for multi-threaded programs (Debian package faketime).
pub(crate) fn library() -> Option<PathBuf> {
    if !installed(&["faketime"]) {
        return None;
    }
    let folders = fs::read_dir("/usr/lib").into_iter().flatten().flatten();
    let found = folders
        .map(|folder| folder.path().join("faketime/libfaketimeMT.so.1"))
        .find(|file| file.is_file());
    Some(found.expect("the package contains the library"))
}

/// Slows the command's clock down to a tenth, so that all answers arrive in time even on a busy
/// machine.
pub(crate) fn slowed(command: TestCommand, library: &Path) -> TestCommand {
    command.env("LD_PRELOAD", library).env("FAKETIME", "+0 x0.1")
}

#[dynflare_testkit::test]
async fn names_a_wrong_clock_as_the_cause_and_updates_once_it_is_set() {
    let Some(library) = library() else { return };
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let authority = CertificateAuthority::new();
    let identity = authority.loopback();
    let source = FakeEcho::https(&identity, EchoAnswer::address("203.0.113.7")).await;
    let api = TestHttpServer::https(&identity, lab.cloudflare.handler()).await;
    let config = format!(
        "version = 1\n\
         records = [\"cloudflare:example.org:A:home\"]\n\
         pool = [\"url:{}/\"]\n\
         quorum = 1\n\
         allow = [\"203.0.113.0/24\"]\n\
         confirm = false\n\
         router_events = \"off\"\n\
         ca_file = \"{}\"\n\
         [providers.cloudflare]\n\
         base_url = \"{}/client/v4\"\n",
        source.base(),
        authority.file().display(),
        api.base()
    );
    // The file is replaced atomically, because a partly written file would be a different time.
    let folder = lab.folder.path().to_owned();
    let set = |clock: &str| {
        fs::write(folder.join("clock.new"), clock).expect("the file can be written");
        fs::rename(folder.join("clock.new"), folder.join("clock"))
            .expect("the file can be replaced");
    };
    set("@1970-01-01 00:01:00");
    let variables = [
        ("LD_PRELOAD", library.display().to_string()),
        ("FAKETIME_TIMESTAMP_FILE", folder.join("clock").display().to_string()),
        ("FAKETIME_NO_CACHE", "1".to_owned()),
        // Only the system clock is wrong, not the monotonic clock.
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1".to_owned()),
        ("DONT_FAKE_MONOTONIC", "1".to_owned()),
    ];
    let mut daemon = Daemon::start_in(
        lab,
        &Start { config: &config, arguments: &["--json"], variables: &variables, behind: &[] },
    );
    let failed = daemon.says("\"event\":\"record\"").await;
    let clock =
        "is not valid before 2000-01-01 00:00 UTC; this machine's clock says 1970-01-01 00:0";
    assert!(failed.contains(clock), "{failed}");
    assert!(failed.contains("check this machine's clock and its time synchronisation"), "{failed}");
    let at: serde_json::Value = serde_json::from_str(&failed).expect("an object a line");
    assert!(at["at"].as_u64().is_some_and(|at| at < 86_400), "{failed}");
    assert_eq!(daemon.lab.cloudflare.log(), []);

    // The daemon gets no event when the clock is set, as on systems without such an event. It
    // retries by itself.
    set("+0");
    let changed = daemon.says("\"outcome\":\"changed\"").await;
    let changed: serde_json::Value = serde_json::from_str(&changed).expect("an object a line");
    assert!(changed["at"].as_u64().is_some_and(|at| at > 1_700_000_000), "{changed}");
    assert_eq!(
        daemon.lab.cloudflare.contents("example.org", "home.example.org", "A"),
        ["203.0.113.7"]
    );
    daemon.asked(&["status", "--check"]).await.exits(0);
    daemon.stop().await;
}
