//! The login of the page: lockouts, proxies, the log, and what happens without a usable password.

use crate::support::configured_user::ConfiguredUser;
use crate::support::program::dynflare;
use crate::support::visitor::Visitor;
use crate::support::web_ui::{PASSWORD, log_in, start_web_ui};
use dynflare_testkit::harness::wait_until;

/// Tries a password, and returns the status.
async fn attempt(visitor: &Visitor, forwarded_for: &str, password: &str) -> u16 {
    let headers = format!("X-Forwarded-For: {forwarded_for}\r\n");
    visitor.send("POST", "/login", &headers, &format!("password={password}")).await.status
}

/// Runs `dynflare page` with these arguments, and returns its notes.
async fn run_page(home: &ConfiguredUser, arguments: &[&str]) -> String {
    dynflare(home.words(&[&["page"], arguments].concat())).run().await.exits(0).stderr
}

async fn set_password(home: &ConfiguredUser, password: &str, arguments: &[&str]) -> String {
    let file = home.lab.folder.file("new", password).display().to_string();
    run_page(home, &[&["--password-file", &file], arguments].concat()).await
}

#[dynflare_testkit::test]
async fn a_stranger_cannot_lock_out_a_known_browser_and_a_new_password_ends_the_block() {
    let home = ConfiguredUser::new().await;
    set_password(&home, PASSWORD, &[]).await;
    let (daemon, stranger) = start_web_ui(home.words(&["run"]), &[]).await;
    let login = stranger.send("POST", "/login", "", &format!("password={PASSWORD}")).await;
    let known = Visitor { cookie: login.cookie("dynflare-browser").to_owned(), ..stranger.clone() };
    assert_eq!(
        known.send("GET", "/", "", "").await.header("location"),
        Some("login"),
        "this cookie is no session"
    );
    let port = stranger.address.rsplit(':').next().expect("a port");
    assert!(login.cookie("dynflare-session").starts_with(&format!("dynflare-session-{port}=")));

    // No proxy is trusted, so the header does not help the stranger.
    for guess in 1..=5 {
        assert_eq!(
            attempt(&stranger, &format!("192.0.2.{guess}"), &format!("guess-{guess}")).await,
            403
        );
    }
    assert_eq!(attempt(&stranger, "192.0.2.9", PASSWORD).await, 429);
    assert_eq!(attempt(&known, "192.0.2.9", PASSWORD).await, 303);

    set_password(&home, "battery-staple", &[]).await;
    assert_eq!(attempt(&stranger, "192.0.2.9", "battery-staple").await, 303);

    let count =
        |text: &str| daemon.log().matches(&format!("page: {text} from 127.0.0.1\n")).count();
    wait_until("each attempt is logged", async || {
        ["wrong password", "blocked login", "login"].map(count) == [5, 1, 3]
    })
    .await;
}

#[dynflare_testkit::test]
async fn behind_a_trusted_proxy_each_network_has_its_own_count_and_changes_are_logged() {
    let home = ConfiguredUser::new().await;
    let variables =
        [("DYNFLARE_PAGE_PASSWORD", PASSWORD), ("DYNFLARE_LISTEN_PROXIES", "127.0.0.1/32")];
    let (daemon, mut visitor) = start_web_ui(home.words(&["run"]), &variables).await;

    for guess in 1..=5 {
        assert_eq!(
            attempt(&visitor, &format!("2001:db8:1::{guess}"), &format!("guess-{guess}")).await,
            403
        );
    }
    assert_eq!(attempt(&visitor, "2001:db8:1::9", PASSWORD).await, 429);
    assert_eq!(attempt(&visitor, "2001:db8:2::9", PASSWORD).await, 303);
    assert_eq!(visitor.send("GET", "/a/b", "", "").await.status, 404);

    let page = log_in(&mut visitor).await;
    let answers = "name=home.example.org&task=pause&back=https://elsewhere.example/";
    visitor.submit(&page, "/name", answers).await.shows(&["Updates are paused", "Resume"]);
    visitor
        .submit(&page, "/notifications", "test=missing")
        .await
        .shows(&["This notification target no longer exists"]);

    let lines = [
        "page: wrong password from 2001:db8:1::3\n",
        "page: change from 127.0.0.1 (home.example.org: updates are paused)\n",
    ];
    wait_until("both are logged", async || lines.iter().all(|line| daemon.log().contains(line)))
        .await;
}

#[dynflare_testkit::test]
async fn the_command_prints_a_link_and_says_when_the_page_stays_open_without_a_password() {
    let home = ConfiguredUser::new().await;
    let notes = set_password(&home, PASSWORD, &["--listen", "0.0.0.0:0"]).await;
    let link = notes
        .split("the web UI is at http://")
        .nth(1)
        .and_then(|rest| rest.split('/').next())
        .expect(&notes);
    assert!(
        link.parse::<std::net::SocketAddr>().is_ok_and(|address| !address.ip().is_unspecified()),
        "{notes}"
    );
    assert!(notes.contains("/status and /metrics without a login"), "{notes}");

    let (daemon, visitor) = start_web_ui(home.words(&["run"]), &[]).await;
    assert_eq!(visitor.send("GET", "/login", "Host: nas.local:9153\r\n", "").await.status, 200);

    let warning = "anyone who can reach the web UI can see";
    assert!(run_page(&home, &["--off"]).await.contains(warning));
    wait_until("the daemon warns, too", async || daemon.log().contains(warning)).await;
}

#[dynflare_testkit::test]
async fn a_hash_that_cannot_be_used_is_an_error() {
    let home = ConfiguredUser::new().await;
    for hash in [
        "$2y$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy",
        "$argon2i$v=19$m=4096,t=3,p=1$c29tZXNhbHQ$iWh06vD8Fy27wf9npn6FXWiCX4K6pW6Ue1Bnzz07Z8A",
        "$argon2id$v=19$m=1048576,t=2,p=1$c29tZXNhbHQ$iWh06vD8Fy27wf9npn6FXWiCX4K6pW6Ue1Bnzz07Z8A",
        "=19=19456,t=2,p=1",
    ] {
        let ran = home.run_with(&["check"], &[("DYNFLARE_PAGE_PASSWORD", hash)]).await.exits(2);
        assert!(ran.stderr.contains("looks like a hash") && !ran.stderr.contains(hash), "{ran:?}");
    }
    home.run_with(&["check"], &[("DYNFLARE_PAGE_PASSWORD", "$ecret$pa$$word")]).await.exits(0);
}
