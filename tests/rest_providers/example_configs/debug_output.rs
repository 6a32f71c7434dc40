//! The output of `--debug` for each provider: it shows the exchange, but no configured secret and
//! no session that the server has issued.

use super::{ADDRESS, ExampleConfig, Place, describe, invented_values, values_of_fake};
use crate::fake::{Fake, Reply};
use crate::fake_request::Asked;
use crate::intercepted::{intercepted, rewritten};
use crate::interrupted::find_fake;
use crate::running_fake::{NAME, RunningFake, key};
use domain::utils::base64;
use dynflare_core::record::RecordType::A;
use dynflare_net::text::encoding::{from_form, from_percent, json};
use dynflare_net::text::xml::escaped;
use dynflare_provider::registry::FieldVisibility;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::http_server::reply;
use hyper::Request;
use hyper::body::Bytes;
use regex_lite::Regex;
use std::sync::{Arc, Mutex};

/// The providers whose fakes issue a session or a token after a login.
const WITH_SESSIONS: [&str; 14] = [
    "azure",
    "conoha",
    "designate",
    "dnsservices",
    "googleclouddns",
    "inwx",
    "mythicbeasts",
    "netcup",
    "pihole",
    "selectel",
    "stackit",
    "transip",
    "ultradns",
    "yandexcloud",
];

/// The worst refusal for a user who shares the output: it repeats the request with its credentials.
pub(super) fn refusal_that_repeats(request: &Request<Bytes>) -> String {
    let asked = Asked::new(request);
    let authorization = asked.header("authorization").unwrap_or_default();
    format!("refused: {} {} {authorization} {}", asked.target, from_form(&asked.target), asked.body)
}

/// Checks that the entries contain `wanted`, and none of the secrets in any encoding.
pub(super) fn check_entries(
    output: &TestOutput,
    wanted: &str,
    secrets: &[String],
) -> Result<(), String> {
    let entries = entries(output);
    if !entries.contains(wanted) {
        return Err(format!("no entry contains `{wanted}`: {}", describe(output)));
    }

    let decoded = format!("{entries} {} {}", from_percent(&entries), from_form(&entries));
    // A key can have several lines.
    for secret in secrets.iter().flat_map(|secret| secret.lines()) {
        let base64 = base64::encode_string(secret).trim_end_matches('=').to_owned();
        let forms = [secret.to_owned(), json(secret), escaped(secret), base64];
        if secret.trim().len() > 3 && forms.iter().any(|form| decoded.contains(form)) {
            return Err(format!("`{secret}` appears in {entries}"));
        }
    }
    Ok(())
}

fn entries(output: &TestOutput) -> String {
    output.stderr.lines().filter(|line| line.starts_with("debug: ")).collect::<Vec<_>>().join("\n")
}

/// The sessions and tokens in the headers and the body of a reply.
fn issued_secrets(reply: &Reply) -> Vec<String> {
    let header = |name| reply.headers().get(name).and_then(|value| value.to_str().ok());
    let cookie = header("set-cookie").and_then(|cookie| cookie.split(['=', ';']).nth(1));
    let mut secrets: Vec<&str> = cookie.into_iter().chain(header("x-subject-token")).collect();

    let body = String::from_utf8_lossy(reply.body());
    let member = Regex::new(r#"(?i)"(?:\w*token|\w*sessionid|sid|csrf)":"([^"]+)""#);
    let member = member.expect("a pattern");
    secrets.extend(member.captures_iter(&body).filter_map(|found| Some(found.get(1)?.as_str())));
    secrets.into_iter().map(str::to_owned).collect()
}

/// Runs an update with `--debug`. Also returns the configured secrets.
async fn update(world: &RunningFake, fake: &dyn Fake) -> (TestOutput, Vec<String>) {
    let mut values = invented_values(world.info);
    values.extend(values_of_fake(fake));
    let setup = ExampleConfig::new(world.info, &values, Place::Files).with_server(world.base());

    let fields = world.info.fields.iter();
    let secret_fields = fields.filter(|field| field.visibility == FieldVisibility::Secret);
    let secrets = secret_fields.filter_map(|field| values.get(field.key).cloned()).collect();
    (setup.run("update --debug").await, secrets)
}

pub(super) async fn check_success_and_refusal(fake: &'static dyn Fake) -> Result<(), String> {
    let issued = Arc::new(Mutex::new(Vec::new()));
    let log = Arc::clone(&issued);
    let accepting = rewritten(fake, move |reply| {
        log.lock().expect("the mutex is not poisoned").extend(issued_secrets(&reply));
        reply
    });

    let world = RunningFake::new(accepting).await;
    let (success, mut secrets) = update(&world, fake).await;
    if world.values(NAME, "A") != [ADDRESS] {
        return Err(describe(&success));
    }

    let issued = issued.lock().expect("the mutex is not poisoned").clone();
    if WITH_SESSIONS.contains(&fake.id()) && issued.is_empty() {
        return Err("the test has not found the session".to_owned());
    }
    secrets.extend(issued);
    check_entries(&success, ADDRESS, &secrets)?;

    let refusing = intercepted(fake, move |_| Some(fake.shut_out()));
    let (refusal, _) = update(&RunningFake::new(refusing).await, fake).await;
    check_entries(&refusal, &format!(": {}, ", fake.shut_out().status().as_u16()), &secrets)
}

/// Replaces a pattern in the body of a reply.
fn replacing(
    pattern: &str,
    replacement: &'static str,
) -> Box<dyn Fn(Reply) -> Reply + Send + Sync> {
    let pattern = Regex::new(pattern).expect("a pattern");
    Box::new(move |reply| {
        reply.map(|body| {
            pattern.replace_all(&String::from_utf8_lossy(&body), replacement).into_owned().into()
        })
    })
}

#[dynflare_testkit::test]
async fn a_changed_api_shows_in_the_entries_and_its_error_mentions_the_option() {
    let page = "<html><title>Maintenance</title><script>var key = 1</script>Back soon</html>";
    for (id, change, evidence) in [
        ("digitalocean", replacing("domain_records", "records"), r#""records":\["#),
        ("vultr", replacing(r#""id":"[^"]*""#, r#""id":{"n":4711}"#), r#""id":\{"n":<\w{4}>\}"#),
        ("gandi", Box::new(move |_| reply(200, page)), r"\(HTML page\) Maintenance Back soon"),
        ("porkbun", replacing(r"^\{", "Deprecated: strlen() {"), r"< Deprecated: strlen\(\) \{"),
        ("route53", replacing("ResourceRecordSets>", "RecordSets>"), "<RecordSets>"),
    ] {
        let fake = find_fake(id);
        let broken = rewritten(fake, change);
        let world = RunningFake::filled(broken, |store| {
            store.add(NAME, "A", "192.0.2.1", 3600);
        });
        let (output, _) = update(&world.await, fake).await;

        let text = &output.stderr;
        assert!(Regex::new(evidence).expect("a pattern").is_match(&entries(&output)), "{text}");
        assert!(text.contains("run Dynflare with `--debug` and report the output"), "{id}: {text}");
    }
}

/// Faults also reach the history and notifications, which only know the configured secrets.
#[dynflare_testkit::test]
async fn a_session_that_an_error_repeats_is_masked_in_the_fault() {
    for id in WITH_SESSIONS {
        let fake = find_fake(id);
        let issued = Arc::new(Mutex::new(Vec::new()));
        let log = Arc::clone(&issued);
        let issuing = rewritten(fake, move |reply| {
            log.lock().expect("the mutex is not poisoned").extend(issued_secrets(&reply));
            reply
        });
        let repeating = intercepted(issuing, move |asked| {
            let request = format!("{asked:?}");
            let issued = issued.lock().expect("the mutex is not poisoned");
            let session = issued.iter().find(|session| request.contains(*session))?;
            Some(reply(400, format!("session {session} has failed")))
        });

        let world = RunningFake::new(repeating).await;
        let fault = world.put(&key(NAME, A), &[ADDRESS], 3600).await.expect_err("a refusal");
        assert_eq!(fault.said.as_deref(), Some("session *** has failed"), "{id}");
    }
}
