//! deSEC counts refused writes against its quota, so a cron job must not repeat them in every run.

use crate::commands::{ADDRESS, User};
use crate::interrupted::find_fake;
use crate::running_fake::{NAME, Trouble, With};

fn configure(user: &User, names: &[&str]) {
    let entry = |name| format!("{}:example.org:A:{name}", user.world.info.id);
    user.configure(&names.iter().map(entry).collect::<Vec<_>>(), "confirm = false");
}

/// A user whose first update the provider has just refused, although it now accepts writes.
async fn after_refusal(id: &str) -> User {
    let user = User::new(find_fake(id)).await;
    configure(&user, &["home"]);

    user.world.trouble(With::Writes, Trouble::Status(403));
    assert!(!user.run("update").await.is_success);
    user.world.at_peace();
    user
}

#[dynflare_testkit::test]
async fn a_cron_job_waits_longer_after_each_refusal_and_recovers_by_itself() {
    let user = after_refusal("desec").await;
    user.world.trouble(With::Writes, Trouble::Status(403));

    let mut minutes_with_writes = Vec::new();
    for minute in (5..=60).step_by(5) {
        user.pass_time(300);
        let before = user.world.writes();
        assert!(!user.run("update").await.is_success, "{minute}");
        if user.world.writes() > before {
            minutes_with_writes.push(minute);
        }
    }
    assert!((3..=4).contains(&minutes_with_writes.len()), "{minutes_with_writes:?}");

    user.world.at_peace();
    user.pass_time(3_600);
    user.run("update").await.assert_success();
    assert_eq!(user.world.values(NAME, "A"), [ADDRESS]);
}

#[dynflare_testkit::test]
async fn the_reports_show_the_wait_and_the_command_that_ends_it() {
    let user = after_refusal("desec").await;
    for command in ["update", "plan"] {
        let held = user.run(command).await;
        held.assert_shows("no update has been sent since this error; next attempt in");
        held.assert_shows("--retry-stopped");
    }
    assert_eq!(user.world.writes(), 1);

    user.run("update --retry-stopped").await.assert_success();
    assert_eq!(user.world.values(NAME, "A"), [ADDRESS]);
}

#[dynflare_testkit::test]
async fn another_hostname_or_ttl_does_not_wait() {
    let user = after_refusal("desec").await;

    configure(&user, &["home", "new"]);
    assert!(!user.run("update").await.is_success);
    assert_eq!(user.world.values("new.example.org", "A"), [ADDRESS]);

    configure(&user, &["home?ttl=7200"]);
    user.run("update").await.assert_success();
    assert_eq!(user.world.values(NAME, "A"), [ADDRESS]);
}

#[dynflare_testkit::test]
async fn an_outage_or_a_provider_without_such_a_quota_causes_no_wait() {
    let user = after_refusal("digitalocean").await;
    user.run("update").await.assert_success();

    let user = User::new(find_fake("desec")).await;
    configure(&user, &["home"]);
    user.world.trouble(With::Writes, Trouble::Status(500));
    assert!(!user.run("update").await.is_success);

    user.world.at_peace();
    user.run("update").await.assert_success();
}
