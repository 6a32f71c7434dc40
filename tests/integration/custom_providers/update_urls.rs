//! Update URLs whose updates can need more than one request or a pause, with servers on real
//! sockets.

use crate::custom_providers::{key, name};
use dynflare_core::record::RecordType::A;
use dynflare_net::secret::Secret;
use dynflare_net::{Network, NetworkSettings};
use dynflare_provider::push::{PushOutcome, PushUpdate, PushUpdateError, ReplyScope};
use dynflare_provider::{Adapter, ProviderAccount, registry, update_url};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use hyper::Response;
use hyper::body::Bytes;
use std::future::ready;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::Instant;

/// The time and query of each request.
type Requests = Vec<(Instant, String)>;

/// Updates names, each with its zone or an empty text. `respond` gets the query of a request, and
/// the earlier requests.
async fn push(
    id: &str,
    names: &[(&str, &str)],
    respond: fn(&str, &Requests) -> Response<Bytes>,
) -> (Vec<Result<PushOutcome, PushUpdateError>>, Vec<String>) {
    let requests: Arc<Mutex<Requests>> = Arc::default();
    let shared = Arc::clone(&requests);
    let server = TestHttpServer::http(handler(move |request| {
        let query = request.uri().query().unwrap_or_default();
        let mut requests = shared.lock().expect("the mutex is not poisoned");
        let response = respond(query, &requests);
        requests.push((Instant::now(), query.to_owned()));
        ready(response)
    }))
    .await;
    let provider = registry::find(id).expect("a provider");
    let fields = provider.fields.iter().map(|field| (field.key, Secret::new("s3cr3t"))).collect();
    let account = ProviderAccount { provider, base: server.base().parse().ok(), fields };
    let opened = update_url::open(&account, &Network::new(NetworkSettings::default()));
    let Some(Ok(Adapter::Push(adapter))) = opened else { panic!("{id} has no update URL") };
    let update = |(zone, full_name): &(&str, &str)| PushUpdate {
        zone: (!zone.is_empty()).then(|| name(zone)),
        key: key(full_name, A),
        values: vec!["192.0.2.1".to_owned()],
        other_family_values: Vec::new(),
    };
    let results = adapter.push(&names.iter().map(update).collect::<Vec<_>>()).await;
    let requests = requests.lock().expect("the mutex is not poisoned");
    (results, requests.iter().map(|(_, query)| query.clone()).collect())
}

/// An account with the domains `example.org` and `free.dynu.net`, and the name `home` below the
/// first.
fn dynu(query: &str, _earlier: &Requests) -> Response<Bytes> {
    let value = |key: &str| query.split('&').find_map(|pair| pair.strip_prefix(key));
    match (value("hostname="), value("alias=")) {
        (Some("example.org" | "free.dynu.net"), None) | (Some("example.org"), Some("home")) => {
            reply(200, "good")
        }
        _ => reply(200, "badauth"),
    }
}

#[dynflare_testkit::test]
async fn dynu_gets_a_name_below_a_domain_in_two_parts_and_others_in_full() {
    let names = [
        ("example.org", "example.org"),
        ("dynu.net", "free.dynu.net"),
        ("example.org", "home.example.org"),
    ];
    let (results, queries) = push("dynu-dyndns", &names, dynu).await;
    assert_eq!(results, vec![Ok(PushOutcome::Updated); 3]);
    assert_eq!(queries.len(), 4, "{queries:?}");
    assert_eq!(queries[3], "hostname=example.org&myip=192.0.2.1&myipv6=no&alias=home");
}

#[dynflare_testkit::test]
async fn an_unknown_name_at_dynu_does_not_stop_the_others() {
    let names = [("example.org", "away.example.org"), ("example.org", "example.org")];
    let (results, _) = push("dynu-dyndns", &names, dynu).await;
    let [Err(error), Ok(PushOutcome::Updated)] = &results[..] else { panic!("{results:?}") };
    assert_eq!(error.scope, ReplyScope::Name);
    assert!(
        error.fault.what.starts_with("Dynu rejected the credentials or the hostname; a subdomain")
    );
}

#[dynflare_testkit::test(start_paused)]
async fn ipv64_gets_three_requests_in_ten_seconds_and_names_below_a_domain_in_two_parts() {
    let ipv64 = |query: &str, earlier: &Requests| {
        if earlier.iter().filter(|(time, _)| time.elapsed() < Duration::from_secs(10)).count() >= 3
        {
            reply(429, "")
        } else if query.starts_with("domain=www.") {
            reply(401, r#"{"info":"badauth"}"#)
        } else {
            reply(200, r#"{"info":"good","status":"success"}"#)
        }
    };
    let zones = ["a.ipv64.net", "b.ipv64.net", "c.ipv64.net", "d.ipv64.net"];
    let mut names = zones.map(|zone| (zone, zone)).to_vec();
    names.push(("a.ipv64.net", "www.a.ipv64.net"));
    let (results, queries) = push("ipv64", &names, ipv64).await;
    assert_eq!(results, vec![Ok(PushOutcome::Updated); 5]);
    assert_eq!(
        queries.last().map(String::as_str),
        Some("domain=a.ipv64.net&ip=192.0.2.1&praefix=www")
    );
}

#[dynflare_testkit::test(start_paused)]
async fn repeats_an_update_after_a_short_retry_after() {
    let busy_at_first = |_: &str, earlier: &Requests| match earlier.first() {
        Some((time, _)) if time.elapsed() >= Duration::from_secs(3) => reply(200, "good"),
        _ => Response::builder()
            .status(429)
            .header("retry-after", 3)
            .body(Bytes::new())
            .expect("a response"),
    };
    let (results, queries) =
        push("desec-dyndns", &[("example.org", "example.org")], busy_at_first).await;
    assert_eq!((results, queries.len()), (vec![Ok(PushOutcome::Updated)], 2));
}

#[dynflare_testkit::test]
async fn desec_gets_plain_names_of_a_domain_together_and_each_alone_if_their_domains_differ() {
    let desec = |query: &str, _: &Requests| {
        if query.contains("a.co.test,") {
            reply(400, "Cannot update subdomains from more than one domain.")
        } else {
            reply(200, "good")
        }
    };
    let names = ["*.example.org", "nas.example.org", "www.example.org", "a.dedyn.io", "b.dedyn.io"];
    let (results, queries) = push("desec-dyndns", &names.map(|name| ("", name)), desec).await;
    assert_eq!((results, queries.len()), (vec![Ok(PushOutcome::Updated); 5], 3), "{queries:?}");

    let (results, queries) =
        push("desec-dyndns", &[("", "a.co.test"), ("", "b.co.test")], desec).await;
    assert_eq!((results, queries.len()), (vec![Ok(PushOutcome::Updated); 2], 3), "{queries:?}");
}

#[dynflare_testkit::test]
async fn a_refusal_names_the_usual_mistake_at_its_provider() {
    type Respond = fn(&str, &Requests) -> Response<Bytes>;
    let cases: [(&str, Respond, &str); 6] = [
        ("freedns", |_, _| reply(404, "Error 404 : Page not found"), "/dynamic/v2/"),
        ("he", |_, _| reply(200, "badauth"), "each hostname has its own key"),
        (
            "ipv64",
            |_, _| reply(409, r#"{"info":"CNAME is set."}"#),
            "the hostname has a CNAME record",
        ),
        ("noip", |_, _| reply(200, "nohost"), "every 30 days"),
        (
            "ovh-dynhost",
            |_, _| reply(400, r#"{"class":"Client::BadRequest"}"#),
            "rejected the request",
        ),
        ("strato", |_, _| reply(200, "badauth"), "enabled for each hostname"),
    ];
    for (id, respond, expected) in cases {
        let (results, _) = push(id, &[("", "home.example.org")], respond).await;
        let [Err(error)] = &results[..] else { panic!("{id}: {results:?}") };
        assert!(
            error.fault.what.contains(expected) && error.suspension.is_some(),
            "{id}: {error:?}"
        );
    }
}
