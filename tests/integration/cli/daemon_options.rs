//! Commands that change a name while a daemon with options of its own is running.

use crate::support::daemon::Daemon;

#[dynflare_testkit::test]
async fn an_option_that_the_daemon_has_too_gets_no_warning() {
    let mut daemon = Daemon::start(&["--owner", "office"]).await;
    daemon.says("203.0.113.7").await;

    for (owner, warns) in [("office", false), ("shop", true)] {
        let add = ["add", "nas.example.org", "--dry-run", "--owner", owner];
        let ran = daemon.task(&add).await.exits(0);
        assert_eq!(ran.stderr.contains("`--owner` is not saved"), warns, "{ran:?}");
    }
}

#[dynflare_testkit::test]
async fn a_command_warns_if_the_daemon_has_options_with_which_it_would_undo_the_change() {
    let set = ["set", "home.example.org", "ttl=120", "--dry-run"];
    let add = ["add", "nas.example.org", "--dry-run"];
    for (options, command, warning) in [
        ("--source static:203.0.113.9 --panel 1", &set[..], "`pool`; it sees 203.0.113.9"),
        ("--source static:203.0.113.7 --panel 1", &add, ""),
        ("--owner office", &add, "differ in `owner`;"),
        ("--owner office", &["set", "home.example.org", "source=203.0.113.7", "--dry-run"], ""),
    ] {
        let mut daemon = Daemon::start(&options.split(' ').collect::<Vec<_>>()).await;
        daemon.says("created").await;
        daemon.shows("up to date").await;

        let ran = daemon.task(command).await.exits(0);
        assert_eq!(ran.stderr.is_empty(), warning.is_empty(), "{ran:?}");
        assert!(ran.stderr.contains(warning), "{ran:?}");
    }
}
