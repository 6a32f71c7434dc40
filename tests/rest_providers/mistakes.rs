//! The usual mistakes with keys are named where the user creates the key, and as the cause of the
//! refusal.

use crate::fakes::godaddy::ClassicGoDaddy;
use crate::intercepted::intercepted;
use crate::interrupted::find_fake;
use crate::running_fake::{NAME, RunningFake, key};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::record::RecordType::A;
use dynflare_provider::registry;
use dynflare_testkit::http_server::reply;

/// The fault of an update if every request gets this response.
async fn fault_after(id: &str, status: u16, body: &'static str) -> Fault {
    let world =
        RunningFake::new(intercepted(find_fake(id), move |_| Some(reply(status, body)))).await;
    world.put(&key(NAME, A), &["192.0.2.1"], 3600).await.expect_err("the request is refused")
}

#[test]
fn the_first_question_names_the_usual_mistake() {
    for (id, advice) in [
        ("gandi", "choose the longest validity"),
        ("hetzner-cloud", "old DNS Console"),
        ("hostinger", "never expires"),
        ("ionos", "with a dot"),
        ("namesilo", "allow all addresses"),
        ("ovh", "\"Unlimited\""),
        ("porkbun", "allow all IP addresses for it, and enable API access"),
    ] {
        let description = registry::find(id).expect("a provider").fields[0].description;
        assert!(description.contains(advice), "{id}: {description}");
    }
}

#[dynflare_testkit::test]
async fn a_refusal_names_the_usual_mistake() {
    let namesilo =
        "<namesilo><reply><code>113</code><detail>Not from your IP</detail></reply></namesilo>";
    for (id, status, body, cause, hint) in [
        ("godaddy", 401, r#"{"name":"UNAUTHORIZED"}"#, "lack a scope", "create a new"),
        (
            "hetzner-cloud",
            401,
            r#"{"error":{"code":"unauthorized"}}"#,
            "old DNS Console",
            "create a token",
        ),
        (
            "hetzner-cloud",
            403,
            r#"{"error":{"code":"token_readonly"}}"#,
            "is read-only",
            "create a token",
        ),
        ("hostinger", 401, r#"{"message":"Unauthenticated."}"#, "expired", "create a new"),
        ("namesilo", 200, namesilo, "this machine's address", "allow all addresses"),
    ] {
        let fault = fault_after(id, status, body).await;
        assert_eq!(fault.class, FaultClass::Denied, "{fault:?}");
        assert!(fault.what.contains(cause), "{fault:?}");
        assert!(fault.hint.as_deref().is_some_and(|text| text.starts_with(hint)), "{fault:?}");
    }
}

/// Small accounts got this reply in 2024: <https://github.com/jeessy2/ddns-go/issues/1105>.
#[dynflare_testkit::test]
async fn a_refused_classic_key_at_godaddy_leads_to_a_token() {
    let body = r#"{"code":"ACCESS_DENIED","message":"Authenticated user is not allowed access"}"#;
    let world =
        RunningFake::new(intercepted(&ClassicGoDaddy, move |_| Some(reply(403, body)))).await;
    let fault =
        world.put(&key(NAME, A), &["192.0.2.1"], 3600).await.expect_err("the request is refused");
    assert_eq!(fault.class, FaultClass::Denied, "{fault:?}");
    assert!(
        fault.hint.as_deref().is_some_and(|text| text.starts_with("create a personal")),
        "{fault:?}"
    );
}

#[dynflare_testkit::test]
async fn an_invalid_write_blames_the_record() {
    let ionos = find_fake("ionos");
    let world = RunningFake::new(intercepted(ionos, move |asked| {
        ionos.writes(asked).then(|| reply(400, ""))
    }))
    .await;
    let fault =
        world.put(&key(NAME, A), &["192.0.2.1"], 3600).await.expect_err("the write is refused");
    assert_eq!(fault.hint.as_deref(), Some(FaultClass::Invalid.remedy()));
}

#[dynflare_testkit::test]
async fn a_new_record_at_ionos_has_a_ttl_of_a_minute() {
    let world = RunningFake::new(find_fake("ionos")).await;
    assert_eq!(world.get(&key(NAME, A)).await.ttl, Some(60));
}
