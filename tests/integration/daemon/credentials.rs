//! The daemon warns about credentials before they fail, and finds those that come late.

use super::idle::wait_for_checks;
use crate::support::daemon::{Daemon, Start};
use crate::support::lab::{Lab, TOKEN};
use dynflare_testkit::cloudflare::{FakePermissions, FakeRecord, FakeZone};
use rustix::process::Signal;

#[dynflare_testkit::test]
async fn warns_about_a_token_that_expires_soon_and_cannot_write_with_one_further_request() {
    let lab = Lab::new().await;
    let soon = jiff::Timestamp::now() + jiff::SignedDuration::from_hours(60);
    lab.cloudflare.add_token(TOKEN, FakePermissions::all().read_only().until(&soon.to_string()));
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab.cloudflare.add_record(
        "example.org",
        FakeRecord::new("A", "home.example.org", "203.0.113.7").comment("dynflare"),
    );

    let records = "records = [\"cloudflare:example.org:A:home\"]";
    lab.run(records, &["update"]).await.exits(0);
    let single_run = lab.cloudflare.log();
    assert!(single_run.iter().all(|request| !request.path.contains("/verify")), "{single_run:?}");
    lab.cloudflare.clear_log();

    let config = lab.config(records);
    let mut daemon = Daemon::start_in(
        lab,
        &Start { config: &config, arguments: &["--json"], ..Start::default() },
    );
    daemon.says("the token expires in").await;
    daemon.says("the token can read example.org, but not edit DNS records there").await;
    assert_eq!(daemon.lab.cloudflare.log().len(), single_run.len() + 1);
    daemon.shows("1 hostname").await;

    // The next start only logs the warning.
    daemon.process.kill();
    daemon.again(&["--json"]);
    daemon.says("the token expires in").await;
    let history = daemon.asked(&["history"]).await.exits(0).stdout;
    assert_eq!(history.matches("the token expires in").count(), 1, "{history}");

    daemon.lab.cloudflare.add_token(TOKEN, FakePermissions::all());
    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    daemon.signal(Signal::USR1);
    daemon.says("\"outcome\":\"changed\"").await;
    daemon.shows("203.0.113.8").await;
    let log = daemon.lab.cloudflare.log();
    assert_eq!(log.iter().filter(|request| request.path.contains("/verify")).count(), 2, "{log:?}");
}

#[dynflare_testkit::test]
async fn a_rejected_token_causes_no_alert_about_a_family_that_the_machine_lacks() {
    let lab = Lab::new().await;
    lab.cloudflare.remove_token(TOKEN);
    let config = format!(
        "version = 1\n\
         records = ['home.example.org']\n\
         pool = ['file:{}']\n\
         quorum = 1\n\
         allow = ['203.0.113.0/24']\n\
         interval = '10s'\n\
         sentinel = 'off'\n\
         confirm = false\n\
         router_events = 'off'\n\
         [providers.cloudflare]\n\
         base_url = '{}/client/v4'\n",
        lab.folder.file("address", "203.0.113.7\n").display(),
        lab.api()
    );
    let daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });

    // The A record waits after its failure, so the second check only has the AAAA record.
    wait_for_checks(&daemon, 2).await;
    let errors = daemon.stop().await;
    assert!(errors.contains("home.example.org A at") && !errors.contains("AAAA"), "{errors}");
}

#[dynflare_testkit::test]
async fn a_secret_file_that_comes_after_its_configuration_is_loaded_without_a_command() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let config = lab.config("records = ['cloudflare:example.org:A:home']\ninterval = '10s'");
    let mut daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });
    daemon.shows("203.0.113.7").await;

    let target = "[notify.ntfy]\nbase_url = 'http://127.0.0.1:1'\ntopic = 'file:topic'\n";
    daemon.lab.folder.file("dynflare.toml", &format!("{config}\n{target}"));
    daemon.shows("the new configuration is invalid").await;

    daemon.lab.folder.file("topic", "home");
    daemon.says("the configuration is valid again and active").await;
}

#[dynflare_testkit::test]
async fn a_suggestion_for_a_mistyped_setting_ends_with_its_question_mark() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let config = lab.config("records = ['cloudflare:example.org:A:home']\ninterval = '10s'");
    let daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });
    daemon.shows("203.0.113.7").await;

    daemon.lab.folder.file("dynflare.toml", &config.replace("interval", "intervall"));
    daemon.shows("did you mean `interval`? The previous").await;
}
