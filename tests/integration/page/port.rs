//! `listen` with a port alone, and how it differs from a full address.

use crate::support::configured_user::ConfiguredUser;
use crate::support::web_ui::{PASSWORD, start_web_ui};
use dynflare_testkit::harness::wait_until;

const OPEN_ROUTES: &str = "programs can read /status and /metrics without a login";

const CLOSED: &str = "the web UI is off, because it has no password and `listen` only sets a port";

#[dynflare_testkit::test]
async fn the_command_saves_a_port_and_the_page_closes_with_its_password() {
    let home = ConfiguredUser::new().await;
    let file = home.lab.folder.file("new", PASSWORD).display().to_string();
    let ran = home.run(&["page", "--password-file", &file, "--listen", ":8001"]).await.exits(0);
    assert!(ran.stderr.contains(":8001/") && !ran.stderr.contains(OPEN_ROUTES), "{ran:?}");
    assert!(!ran.stderr.contains(CLOSED), "{ran:?}");
    home.run(&["check"]).await.exits(0).warns("");

    let shown = home.run(&["config"]).await.exits(0).stdout;
    let is_port = |line: &str| line.starts_with("listen ") && line.contains(" :8001 ");
    assert!(shown.lines().any(is_port), "{shown}");

    let ran = home.run(&["page", "--off"]).await.exits(0);
    assert!(!ran.stderr.contains("stays reachable"), "{ran:?}");
    let ran = home.run(&["check"]).await.exits(0);
    assert!(ran.stderr.contains(CLOSED), "{ran:?}");
}

#[dynflare_testkit::test]
async fn a_port_alone_excludes_other_values() {
    let home = ConfiguredUser::new().await;
    for (listen, expected) in [
        (":8001,:8002", "`:8001` is one of several"),
        ("127.0.0.1:9153,:8001", "`:8001` is one of several"),
        ("8001", "write a port like `:8001`"),
        (":65536", "write a port like `:8001`"),
    ] {
        let ran = home.run_with(&["check"], &[("DYNFLARE_LISTEN", listen)]).await.exits(2);
        assert!(ran.stderr.contains(expected), "{ran:?}");
    }
}

#[dynflare_testkit::test]
async fn doctor_says_once_that_a_full_address_lets_programs_read_without_a_login() {
    let home = ConfiguredUser::new().await;
    for (listen, password, expected) in
        [("127.0.0.1:8001,[::1]:8001", PASSWORD, 1), (":8001", PASSWORD, 0), ("127.0.0.1:1", "", 0)]
    {
        let variables = [("DYNFLARE_LISTEN", listen), ("DYNFLARE_PAGE_PASSWORD", password)];
        let ran = home.run_with(&["doctor", "-v"], &variables).await;
        let words = ran.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
        assert_eq!(words.matches(OPEN_ROUTES).count(), expected, "{ran:?}");
    }
}

#[dynflare_testkit::test]
async fn the_log_says_so_once_when_the_page_gets_a_password() {
    let home = ConfiguredUser::new().await;
    let (daemon, _) = start_web_ui(home.words(&["run"]), &[]).await;

    for password in [PASSWORD, "battery-staple"] {
        let file = home.lab.folder.file("new", password).display().to_string();
        home.run(&["page", "--password-file", &file]).await.exits(0);
    }

    let count = |text: &str| daemon.log().matches(text).count();
    wait_until("both passwords are loaded", async || count("reloaded") >= 2).await;
    assert_eq!(count(OPEN_ROUTES), 1);
}
