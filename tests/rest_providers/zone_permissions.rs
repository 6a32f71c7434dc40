//! Credentials that may change the records of a zone, but may not list the zones of the account.

use crate::commands::{ADDRESS, User};
use crate::fake::Fake;
use crate::fakes::{hestiacp, ovh};
use crate::interrupted::find_fake;
use crate::running_fake::{NAME, RunningFake, Trouble, With, name};

const ZONE_HINT: &str = "if the credentials are not allowed to list zones";

fn restricted_fakes() -> [&'static dyn Fake; 2] {
    [hestiacp::with_update_permission(), ovh::without_zone_list()]
}

#[dynflare_testkit::test]
#[ignore = "needs the system's resolver"]
async fn the_commands_accept_them_if_the_zone_is_named_or_configured() {
    for fake in restricted_fakes() {
        let user = User::new(fake).await;
        user.init("--zone example.org --name other").await.assert_success();
        user.run("update").await.assert_success();
        user.run("add xhome.example.org --yes").await.assert_success();

        for hostname in ["other.example.org", "xhome.example.org"] {
            assert_eq!(user.world.values(hostname, "A"), [ADDRESS], "{}", fake.id());
        }

        let doctor = user.run("doctor -v").await;
        doctor.assert_shows("the credentials can read records");
        doctor.assert_lacks("rejected");
    }
}

#[dynflare_testkit::test]
async fn login_tests_them_with_a_paused_record() {
    let user = User::new(hestiacp::with_update_permission()).await;
    user.configure(&["hestiacp:example.org:A:other?paused=true"], "");

    let login = user.run("login hestiacp --credential secret_key=env:HESTIACP_SECRET_KEY").await;
    login.assert_success();
    login.assert_shows("write access was not tested");
}

#[dynflare_testkit::test]
#[ignore = "needs the system's resolver"]
async fn without_a_zone_the_hint_asks_for_it() {
    for fake in restricted_fakes() {
        let user = User::new(fake).await;
        let example = format!("`{}:example.org:A+AAAA:home`", fake.id());
        user.init("--name other").await.assert_shows(&format!("{ZONE_HINT}, add `--zone`"));
        user.init("other.example.org").await.assert_shows(&example);

        user.configure(&["other.example.org"], "");
        user.run("add xhome.example.org").await.assert_shows(&example);
        user.run("doctor").await.assert_shows(&example);
    }
}

#[dynflare_testkit::test]
async fn init_rejects_wrong_credentials_and_a_wrong_zone_without_the_list() {
    let user = User::new(hestiacp::with_update_permission()).await;
    let wrong_zone = user.init("--zone example.net --name other").await;
    wrong_zone.assert_shows("has no such zone");

    user.world.trouble(With::Everything, Trouble::ShutOut);
    let wrong_key = user.init("--zone example.org --name other").await;
    wrong_key.assert_shows("rejected the credentials");
    assert!(!wrong_zone.is_success && !wrong_key.is_success);
}

#[dynflare_testkit::test]
async fn the_hint_only_asks_for_the_zone_if_that_avoids_the_list() {
    for (id, is_asked) in
        [("desec", true), ("hetzner-cloud", true), ("ionos", false), ("googleclouddns", false)]
    {
        let world = RunningFake::new(find_fake(id)).await;
        world.trouble(With::Everything, Trouble::ShutOut);

        let fault = world.adapter.find_zone(None, &name(NAME)).await.expect_err("a refusal");
        assert_eq!(fault.hint.expect("a hint").contains(ZONE_HINT), is_asked, "{id}");
    }
}
