//! A run with names on the command line, next to a configuration that has more of them.

use crate::cli::terminal::at_terminal;
use crate::support::daemon::{Daemon, Start};
use crate::support::lab::{Lab, TOKEN};
use crate::support::receiver::receiver;
use dynflare_testkit::cloudflare::FakeZone;
use serde_json::Value;

const RECORDS: &str = "records = [\"home.example.org\", \"lan.example.org?source=198.51.100.2\"]";

async fn lab() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

#[dynflare_testkit::test]
async fn each_change_says_if_an_argument_overrides_the_configuration() {
    let lab = lab().await;
    let remark = "; the command line overrides ";

    for (argument, is_overriding) in [
        ("lan.example.org", false),
        ("cloudflare:example.org:A:home", false),
        ("new.example.org?ttl=60", false),
        ("cloudflare:example.org:A:lan", true),
        ("lan.example.org?source=198.51.100.3", true),
    ] {
        let ran = lab.run(RECORDS, &["plan", argument]).await.exits(4);
        assert_eq!(ran.stdout.contains(remark), is_overriding, "{argument}: {ran:?}");
    }

    let argument = "cloudflare:example.org:A:lan";
    let json = lab.run(RECORDS, &["plan", "--json", argument]).await.stdout;
    let json: Value = serde_json::from_str(&json).expect("JSON");
    let origin = json["records"][0]["overrides"].as_str().unwrap_or_default();
    assert!(origin.ends_with("dynflare.toml:2"), "{json}");

    let ran = lab.run(RECORDS, &[argument]).await.exits(0).warns("");
    assert!(ran.stdout.contains(remark), "{ran:?}");
    lab.run(RECORDS, &[argument]).await.exits(0).says("").warns("");

    lab.say(0, "203.0.113.8");
    let config = lab.config(RECORDS);
    let arguments = &["home.example.org?ttl=120"];
    let mut daemon =
        Daemon::start_in(lab, &Start { config: &config, arguments, ..Start::default() });
    assert!(daemon.says("home.example.org A at cloudflare: ").await.contains(remark));
}

#[dynflare_testkit::test]
async fn a_run_at_a_terminal_sends_no_ping_while_another_configured_record_fails() {
    let lab = lab().await;
    let (monitor, mut pings) = receiver().await;
    let mut count_pings = || std::iter::from_fn(|| pings.try_recv().ok()).count();
    let config = format!(
        "records = [\"home.example.org\", \"nas.example.net\"]\n\
         notify.healthchecks.ping_url = '{}/ping'",
        monitor.base()
    );
    lab.run(&config, &["update"]).await.exits(1);
    assert!(count_pings() > 0);

    let [file, state] = ["dynflare.toml", "state"].map(|name| lab.folder.path().join(name));
    let variables = [
        ("CLOUDFLARE_API_TOKEN", TOKEN),
        ("DYNFLARE_CONFIG", file.to_str().expect("UTF-8")),
        ("STATE_DIRECTORY", state.to_str().expect("UTF-8")),
    ];
    let by_hand = || at_terminal(200, &["update", "home.example.org"], &variables);
    let Some((shown, code)) = by_hand().await else { return };
    assert_eq!((code, count_pings()), (0, 0), "{shown}");
    assert!(
        shown
            .contains("no ping is sent to your monitor, because of the failure of nas.example.net"),
        "{shown}"
    );

    lab.run(&config, &["update", "home.example.org"]).await.exits(0);
    assert!(count_pings() > 0, "a cron line pings");

    lab.cloudflare.add_zone(FakeZone::new("example.net"));
    lab.run(&config, &["update"]).await.exits(0);
    count_pings();
    let (shown, _) = by_hand().await.expect("a terminal");
    assert!(count_pings() > 0 && !shown.contains("no ping"), "{shown}");
}

#[dynflare_testkit::test]
async fn only_a_name_that_is_not_configured_gets_the_reminder_to_add_it() {
    let lab = lab().await;
    let file = lab.folder.file("dynflare.toml", &lab.config(RECORDS)).display().to_string();
    let state = lab.folder.path().join("state").display().to_string();
    let variables =
        [("CLOUDFLARE_API_TOKEN", TOKEN), ("DYNFLARE_CONFIG", &file), ("STATE_DIRECTORY", &state)];

    let Some((shown, _)) = at_terminal(300, &["home.example.org?ttl=120"], &variables).await else {
        return;
    };
    assert!(shown.contains("created") && !shown.contains("only once"), "{shown}");

    let (shown, _) = at_terminal(300, &["nas.example.org"], &variables).await.expect("a terminal");
    assert!(shown.contains(&format!("dynflare add nas.example.org --config {file}")), "{shown}");

    let with_list = [&variables[..], &[("RECORDS", "home.example.org")]].concat();
    let (shown, _) = at_terminal(300, &["nas.example.org"], &with_list).await.expect("a terminal");
    assert!(shown.contains("add `nas.example.org` to RECORDS"), "{shown}");
}
