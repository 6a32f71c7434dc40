//! `dynflare doctor --write`: the scratch record, its deletion, and the report.

use crate::support::doctor_write::{NAME, PASSED, WRITE, ZONE, lab, report};
use crate::support::lab::TOKEN;
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakePermissions, FakeRecord, RequestFilter, ScriptedFailure};
use dynflare_testkit::http_server::{TestHttpServer, handler};

const RECORD: &str = "records = [\"cloudflare:auto:A:home.example.org\"]\nconfirm = false";

#[dynflare_testkit::test]
async fn creates_changes_and_deletes_a_scratch_record() {
    let lab = lab().await;
    let ran = lab.run(RECORD, &WRITE).await.exits(0).warns("");
    assert_eq!(report(&ran), PASSED);
    assert!(ran.stdout.contains(&format!("created, changed and deleted {NAME}")), "{}", ran.stdout);
    assert_eq!((lab.cloudflare.writes().len(), lab.cloudflare.records(ZONE).len()), (3, 0));
    assert!(!lab.folder.path().join("state").exists());

    let ran = lab.run(RECORD, &["doctor", "--write", "--yes", "--json"]).await.exits(0);
    let json: serde_json::Value = serde_json::from_str(&ran.stdout).expect("one JSON value");
    assert!(json["report"][0].as_str().is_some_and(|line| line.ends_with(PASSED)), "{json}");
}

#[dynflare_testkit::test]
async fn writes_nothing_without_consent() {
    let lab = lab().await;
    let ran = lab.run(RECORD, &["doctor", "--write"]).await.exits(2);
    assert!(ran.stderr.contains("add `--yes`"), "{}", ran.stderr);
    assert_eq!(lab.cloudflare.log(), []);
}

#[dynflare_testkit::test]
async fn never_touches_an_existing_name() {
    for (rtype, value) in [
        ("A", "203.0.113.9"),
        ("A", "192.0.2.1"),
        ("AAAA", "2001:db8::9"),
        ("CNAME", "example.net"),
    ] {
        let lab = lab().await;
        lab.cloudflare.add_record(ZONE, FakeRecord::new(rtype, NAME, value));
        let ran = lab.run(RECORD, &WRITE).await.exits(1);
        assert_eq!(report(&ran), "cloudflare: prepare ok, create failed (invalid)", "{value}");
        assert!(lab.cloudflare.writes().is_empty(), "{value}");
    }
}

#[dynflare_testkit::test]
async fn deletes_the_record_of_a_killed_test() {
    let lab = lab().await;
    lab.cloudflare.add_record(ZONE, FakeRecord::new("A", NAME, "192.0.2.2").comment("dynflare"));
    assert_eq!(report(&lab.run(RECORD, &WRITE).await.exits(0)), PASSED);
    assert_eq!(lab.cloudflare.records(ZONE), []);
}

#[dynflare_testkit::test]
async fn reports_a_token_that_may_only_read() {
    let lab = lab().await;
    lab.cloudflare.add_token(TOKEN, FakePermissions::all().read_only());
    let ran = lab.run(RECORD, &WRITE).await.exits(1);
    assert!(
        ran.stdout.contains(&format!("error: record: `cloudflare`: cannot create {NAME}: ")),
        "{}",
        ran.stdout
    );
    assert!(
        ran.stdout.contains("limited to your hostnames can update them, but cannot pass"),
        "{}",
        ran.stdout
    );
    assert_eq!(report(&ran), "cloudflare: prepare ok, create failed (denied)");
}

#[dynflare_testkit::test]
async fn says_that_a_provider_cannot_create_names() {
    let lab = lab().await;
    let config = format!(
        "version = 1\n\
         records = [\"duckdns:duckdns.org:A:example\"]\n\
         [providers.duckdns]\n\
         token = \"00000000-0000-0000-0000-000000000000\"\n\
         base_url = \"{}\"\n",
        lab.api()
    );
    let config = lab.folder.file("dynflare.toml", &config).display().to_string();
    let ran = dynflare(["--config", &config].into_iter().chain(WRITE)).run().await.exits(5);
    assert_eq!(
        report(&ran),
        "duckdns: not tested, because the provider cannot create and delete hostnames"
    );
    assert_eq!(lab.cloudflare.log(), []);
}

#[dynflare_testkit::test]
async fn deletes_the_record_after_an_interruption() {
    use dynflare_testkit::signal::{Signal, send_signal};
    use std::sync::{Arc, OnceLock};

    let (lab, process) = (lab().await, Arc::new(OnceLock::new()));
    let (api, target) = (lab.cloudflare.handler(), Arc::clone(&process));
    // The signal arrives while the record is being created.
    let server = TestHttpServer::http(handler(move |request| {
        if let Some(pid) = target.get().filter(|_| request.method() != "GET") {
            send_signal(*pid, Signal::INT);
        }
        api(request)
    }))
    .await;
    let config = lab.folder.file("dynflare.toml", &lab.config_at(RECORD, server.base()));
    let command = dynflare(["--config"]).arg(config).args(WRITE);
    let mut doctor = command.env("CLOUDFLARE_API_TOKEN", TOKEN).spawn();
    process.set(doctor.id()).expect("it is set once");
    let ran = doctor.finish().await.exits(1);
    assert_eq!(report(&ran), "cloudflare: prepare ok, create ok, interrupted, delete ok");
    assert_eq!(lab.cloudflare.records(ZONE), []);
}

#[dynflare_testkit::test]
async fn a_record_that_has_disappeared_is_not_reported_as_deleted() {
    let lab = lab().await;
    // Creating the record fails in a way that leaves its effect open.
    let script = lab.folder.file(
        "provider.sh",
        "case $(cat) in *replace*) exit 1;; *'\"get\"'*) echo '{\"values\": []}';; *) echo '{}';; \
         esac",
    );
    let config = format!(
        "records = [\"own:{ZONE}:A:home\"]\nconfirm = false\nsandbox = false\n\
         providers.own = {{ type = \"exec\", command = [\"/bin/sh\", {:?}] }}",
        script.display().to_string()
    );

    let ran = lab.run(&config, &WRITE).await.exits(1);
    assert!(report(&ran).ends_with("nothing found to delete"), "{ran:?}");
}

#[dynflare_testkit::test]
async fn warns_that_a_write_without_an_answer_may_still_take_effect() {
    let lab = lab().await;
    lab.cloudflare.fail_next(RequestFilter::Write, ScriptedFailure::Cut);

    let ran = lab.run(RECORD, &WRITE).await.exits(5);
    assert!(
        ran.stdout.contains(&format!("has not answered a write, so {NAME} may appear again")),
        "{ran:?}"
    );
    assert!(!ran.stdout.contains("created, changed and deleted"), "{ran:?}");
}

#[dynflare_testkit::test]
async fn an_unclear_write_is_not_repeated_after_a_foreign_address_of_the_other_family() {
    let lab = lab().await;
    let cloudflare = lab.cloudflare.clone();
    cloudflare.fail_next(RequestFilter::Write, ScriptedFailure::Cut);
    let server = TestHttpServer::http(handler(move |request| {
        if request.method() != "GET" && cloudflare.records(ZONE).is_empty() {
            cloudflare.add_record(ZONE, FakeRecord::new("AAAA", NAME, "2001:db8::9"));
        }
        cloudflare.handler()(request)
    }))
    .await;

    let config = lab
        .folder
        .file("dynflare.toml", &lab.config_at(RECORD, server.base()))
        .display()
        .to_string();
    let ran = dynflare(["--config", &config].into_iter().chain(WRITE))
        .env("CLOUDFLARE_API_TOKEN", TOKEN)
        .run()
        .await
        .exits(1);

    assert!(ran.stdout.contains("the hostname has other records"), "{ran:?}");
    assert_eq!(lab.cloudflare.writes().len(), 1);
}

#[dynflare_testkit::test]
async fn the_test_record_is_not_refused_below_a_proxied_wildcard() {
    let lab = lab().await;
    for name in ["*.example.org", "home.example.org"] {
        lab.cloudflare.add_record(ZONE, FakeRecord::new("A", name, "203.0.113.7").proxied());
    }

    let ran = lab.run(RECORD, &WRITE).await;
    assert_eq!(report(&ran), PASSED, "{ran:?}");
}
