//! Updates at the real server of nsupdate.info, which cannot list its records.

use crate::support::lab::Lab;
use crate::support::program::dynflare;
use dynflare_testkit::nameserver::{NameServerKind, TestNameServer};
use dynflare_testkit::nsupdate_info::NsupdateInfo;

const PASSWORD: &str = "pass/word of 42";

#[dynflare_testkit::test]
async fn updates_a_real_nsupdate_info_service_and_reports_a_wrong_password() {
    let Some(names) = TestNameServer::start(NameServerKind::Bind) else { return };
    let started = tokio::task::spawn_blocking(move || {
        let service = NsupdateInfo::start("home.example.org", PASSWORD, &names);
        (service, names)
    });
    let (service, names) = started.await.expect("started");
    let Some(service) = service else { return };
    let lab = Lab::new().await;
    let run = async |password: &str| {
        let records = "records = [\"nsupdate-info:example.org:A:home\"]";
        let text = format!(
            "{}\n[providers.nsupdate-info]\nbase_url = \"{}\"\n",
            lab.config(records),
            service.base()
        );
        let config = lab.folder.file("dynflare.toml", &text).display().to_string();
        let state = lab.folder.path().join("state").display().to_string();
        let variables = [("NSUPDATE_INFO_SECRET", password), ("STATE_DIRECTORY", &state)];
        dynflare(["--config", &config]).envs(&variables).run().await
    };
    let refused = run("a wrong one").await.exits(1);
    assert!(
        refused.stderr.contains("rejected the credentials (HTTP 401 \"badauth\")"),
        "{refused:?}"
    );
    let taken = run(PASSWORD).await.exits(0);
    assert!(taken.stdout.contains("set to 203.0.113.7"), "{taken:?}");
    assert_eq!(names.read("home.example.org", "A"), ["203.0.113.7"]);
    (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
    run(PASSWORD).await.exits(0);
    assert_eq!(names.read("home.example.org", "A"), ["203.0.113.8"]);
    std::fs::remove_dir_all(lab.folder.path().join("state")).expect("the state of the runs");
    let again = run(PASSWORD).await.exits(0).warns("");
    assert!(again.stdout.is_empty(), "the service answered `nochg`: {again:?}");
}
