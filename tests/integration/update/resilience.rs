//! Failures at the provider: writes without a response, rate limits and refusals.

use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone, RequestFilter, ScriptedFailure};
use dynflare_testkit::http_server::{TestHttpServer, handler};

const RECORD: &str = "cloudflare:example.org:A:home";

async fn world() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

fn contents(lab: &Lab) -> Vec<String> {
    lab.cloudflare.contents("example.org", "home.example.org", "A")
}

#[dynflare_testkit::test]
async fn finds_a_created_record_by_listing_again_if_the_response_was_lost() {
    let lab = world().await;
    lab.cloudflare.fail_next(RequestFilter::Write, ScriptedFailure::AppliedThenCut);
    lab.update(&[RECORD], &[]).await.exits(0);
    assert_eq!(contents(&lab), ["203.0.113.7"]);
    assert_eq!(lab.cloudflare.writes().len(), 1);
}

#[dynflare_testkit::test]
async fn retries_a_write_once_if_the_connection_closed_before_it_took_effect() {
    let lab = world().await;
    lab.cloudflare.fail_next(RequestFilter::Write, ScriptedFailure::Cut);
    lab.update(&[RECORD], &[]).await.exits(0);
    assert_eq!(contents(&lab), ["203.0.113.7"]);
    assert_eq!(lab.cloudflare.writes().len(), 2);
}

#[dynflare_testkit::test]
async fn reports_a_write_with_an_unknown_result_as_unconfirmed() {
    let lab = world().await;
    lab.cloudflare.fail_next(RequestFilter::Write, ScriptedFailure::Cut);
    lab.cloudflare.fail_next(RequestFilter::Write, ScriptedFailure::Cut);
    let ran = lab.update(&[RECORD], &[]).await.exits(75);
    assert!(
        ran.stderr.starts_with("error: could not confirm the update of home.example.org A"),
        "{}",
        ran.stderr
    );
    assert_eq!(contents(&lab), [""; 0]);
}

#[dynflare_testkit::test]
async fn lists_the_records_again_if_the_new_one_already_exists() {
    let lab = world().await;
    lab.cloudflare.fail_next(
        RequestFilter::Write,
        ScriptedFailure::refusal(400, 81058, "An identical record already exists."),
    );
    lab.update(&[RECORD], &[]).await.exits(0);
    assert_eq!(contents(&lab), ["203.0.113.7"]);
}

#[dynflare_testkit::test]
async fn creates_a_record_again_that_was_deleted_meanwhile() {
    let lab = world().await;
    let old_id = lab
        .cloudflare
        .add_record("example.org", FakeRecord::new("A", "home.example.org", "198.51.100.4"));

    // The record is deleted after the program has listed it, just before the first write.
    let cloudflare = lab.cloudflare.clone();
    let deleted_id = old_id.clone();
    let server = TestHttpServer::http(handler(move |request| {
        if request.method() != "GET" {
            cloudflare.remove_record(&deleted_id);
        }
        cloudflare.handler()(request)
    }))
    .await;

    let config = lab.config_at(&format!("records = [{RECORD:?}]"), server.base());
    let config = lab.folder.file("dynflare.toml", &config).display().to_string();
    dynflare(["update", "--config", &config])
        .env("CLOUDFLARE_API_TOKEN", TOKEN)
        .run()
        .await
        .exits(0);

    assert_eq!(contents(&lab), ["203.0.113.7"]);
    assert_ne!(lab.cloudflare.records("example.org")[0].id, old_id, "the record is a new one");
}

#[dynflare_testkit::test]
async fn resends_a_refused_partial_update_once_with_all_fields() {
    let lab = world().await;
    let record =
        FakeRecord::new("A", "home.example.org", "198.51.100.4").ttl(600).comment("my house");
    lab.cloudflare.add_record("example.org", record);
    lab.cloudflare.refuse_partial_patches();
    lab.update(&[RECORD], &[]).await.exits(0);
    let after = lab.cloudflare.records("example.org");
    assert_eq!(after[0].content, "203.0.113.7");
    assert_eq!((after[0].ttl, after[0].comment.as_deref()), (600, Some("my house")));
    assert_eq!(lab.cloudflare.writes().len(), 2);
}

#[dynflare_testkit::test]
async fn a_temporary_write_error_leaves_no_second_record() {
    let lab = world().await;
    lab.cloudflare
        .add_record("example.org", FakeRecord::new("A", "home.example.org", "198.51.100.4"));
    for _ in 0..2 {
        lab.cloudflare
            .fail_next(RequestFilter::Write, ScriptedFailure::refusal(500, 1000, "internal error"));
    }
    lab.update(&[RECORD], &[]).await.exits(75);
    assert_eq!(contents(&lab), ["198.51.100.4"]);
    lab.update(&[RECORD], &[]).await.exits(0);
    assert_eq!(contents(&lab), ["203.0.113.7"]);
}

#[dynflare_testkit::test]
async fn reports_a_rate_limit_and_sends_no_further_request() {
    let lab = world().await;
    lab.cloudflare
        .fail_next(RequestFilter::Any, ScriptedFailure::RateLimited { retry_after: Some(37) });
    let ran = lab.update(&[RECORD], &[]).await.exits(75);
    assert!(ran.stderr.contains("37 seconds"), "{}", ran.stderr);
    assert_eq!(lab.cloudflare.log().len(), 1);
}

#[dynflare_testkit::test]
async fn reports_a_refused_token_with_a_hint() {
    let lab = world().await;
    lab.cloudflare
        .fail_next(RequestFilter::Any, ScriptedFailure::refusal(403, 9109, "Invalid access token"));
    let ran = lab.update(&[RECORD], &[]).await.exits(1);
    assert!(ran.stderr.contains("(HTTP 403, 9109 \"Invalid access token\")"), "{}", ran.stderr);
    assert!(ran.stderr.contains("\n  hint: "), "{}", ran.stderr);
}

#[dynflare_testkit::test]
async fn moves_corrupt_state_aside_and_warns_about_an_unwritable_state_directory() {
    let lab = world().await;
    let state = lab.folder.path().join("state");
    std::fs::create_dir_all(&state).expect("the directory can be created");
    std::fs::write(state.join("memory.json"), "{ not JSON").expect("the file can be written");
    let ran = lab.update(&[RECORD], &[]).await.exits(0);
    assert!(ran.stderr.starts_with("note: invalid state file "), "{}", ran.stderr);
    assert!(state.join("memory.json.bad").exists());
    let ran = lab
        .update(&["cloudflare:example.org:A:other"], &["--state-dir", "/proc/nowhere"])
        .await
        .exits(0);
    assert!(
        ran.stderr.contains("note: cannot save the state file /proc/nowhere"),
        "{}",
        ran.stderr
    );
    assert_eq!(lab.cloudflare.contents("example.org", "other.example.org", "A"), ["203.0.113.7"]);
}

#[dynflare_testkit::test]
async fn masks_a_token_repeated_by_the_provider() {
    let lab = world().await;
    lab.cloudflare.fail_next(
        RequestFilter::Any,
        ScriptedFailure::refusal(403, 9109, &format!("Invalid access token {TOKEN}")),
    );
    let ran = lab.update(&[RECORD], &[]).await.exits(1);
    assert!(ran.stderr.contains("Invalid access token ***"), "{}", ran.stderr);
}

#[dynflare_testkit::test]
async fn an_unclear_write_stays_unconfirmed_if_the_configuration_is_replaced_meanwhile() {
    use ScriptedFailure::{AppliedThenCut, Cut};

    for failures in [vec![AppliedThenCut], vec![Cut, AppliedThenCut]] {
        let lab = world().await;
        let write_count = failures.len();
        for failure in failures {
            lab.cloudflare.fail_next(RequestFilter::Write, failure);
        }

        // The file is replaced during the write that takes effect.
        let cloudflare = lab.cloudflare.clone();
        let path = lab.folder.path().join("dynflare.toml");
        let server = TestHttpServer::http(handler(move |request| {
            if request.method() != "GET" && cloudflare.writes().len() + 1 == write_count {
                std::fs::write(&path, "version = 1\nrecords = []\n")
                    .expect("the file can be written");
            }
            cloudflare.handler()(request)
        }))
        .await;

        let config = lab.config_at(&format!("records = [{RECORD:?}]"), server.base());
        let config = lab.folder.file("dynflare.toml", &config).display().to_string();
        let ran = dynflare(["update", "--config", &config])
            .env("CLOUDFLARE_API_TOKEN", TOKEN)
            .run()
            .await
            .exits(75);

        assert_eq!(contents(&lab), ["203.0.113.7"]);
        assert!(
            ran.stderr.contains("could not confirm the update of home.example.org A"),
            "{ran:?}"
        );
    }
}
