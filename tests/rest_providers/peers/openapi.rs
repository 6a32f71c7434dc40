//! DigitalOcean and Azure with their published OpenAPI documents. Every request of the adapters and
//! every response of the fakes is validated. The adapters must also understand the examples in the
//! documents.

use super::open;
use crate::fake::{Fake, Features, Reply, with};
use crate::fake_request::Asked;
use crate::fakes;
use crate::running_fake::{NAME, RunningFake, key, name};
use crate::store::Store;
use dynflare_core::fault::FaultClass;
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::RecordType::{self, A, Aaaa, Txt};
use dynflare_net::http::header::{AUTHORIZATION, HeaderValue};
use dynflare_net::http::{Client, HttpRequest, Method};
use dynflare_net::{ConnectionRoute, Network, NetworkSettings};
use dynflare_provider::{ProviderZone, RrSetAdapter, registry, rest};
use dynflare_testkit::http_server::handler;
use dynflare_testkit::prism::{ExtraRoute, Prism, PublishedSpec, Tap, excerpt, forward};
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;

const NOTHING: [String; 0] = [];

/// A provider and the DNS part of its OpenAPI document.
struct Described {
    id: &'static str,
    document: Value,
    /// The end of the login path. The login is at another host and not in the document.
    login: Option<&'static str>,
}

impl Described {
    fn digitalocean() -> Option<Self> {
        let whole = PublishedSpec::DigitalOcean.document()?;
        let document = excerpt(&whole, "/v2", "/domains");
        Some(Self { id: "digitalocean", document, login: None }.at(&whole, "/v2"))
    }

    fn azure() -> Option<Self> {
        let document = PublishedSpec::Azure.document()?;
        let whole = document.clone();
        Some(Self { id: "azure", document, login: Some("/token") }.at(&whole, ""))
    }

    /// Checks that the adapter uses the server URL in the document.
    fn at(self, whole: &Value, base: &str) -> Self {
        let row = rest::ROWS.iter().find(|row| row.info.id == self.id).expect("a row");
        let server = whole["servers"][0]["url"].as_str().expect("a server");
        assert_eq!(row.base, format!("{server}{base}"));
        self
    }

    fn fake(&self) -> &'static dyn Fake {
        *fakes::all().iter().find(|fake| fake.id() == self.id).expect("a fake")
    }

    /// Starts a fake behind Prism, and a proxy that records Prism's objections.
    async fn chain(&self, fake: &'static dyn Fake) -> Option<(RunningFake, Tap, Prism)> {
        let mut between = None;
        let fill = |store: &mut Store| {
            for number in 0..230 {
                store.add_zone(&format!("zone{number}.example.net"));
            }
            store.add_zone("example.com");
        };
        let world = RunningFake::behind(fake, fill, async |server| {
            let prism = Prism::start(&self.document, server.base())?;
            let address = server.address();
            let beside = self.login.map(|end| -> ExtraRoute {
                (end, handler(move |request| forward(address, request)))
            });
            let tap = Tap::before(&prism, beside).await;
            let base = tap.base().to_owned();
            between = Some((tap, prism));
            Some(base)
        });
        let world = world.await?;
        let (tap, prism) = between.expect("the proxy was started");
        Some((world, tap, prism))
    }

    /// An adapter for a server that returns the examples in the document.
    async fn examples(&self) -> Option<(Arc<dyn RrSetAdapter>, Tap, Prism)> {
        let prism = Prism::mock(&self.document)?;
        let token = || {
            with(200, &json!({ "token_type": "Bearer", "expires_in": 3599, "access_token": "t" }))
        };
        let beside =
            self.login.map(|end| -> ExtraRoute { (end, handler(move |_| async move { token() })) });
        let tap = Tap::before(&prism, beside).await;
        let adapter = open(self.id, Some(tap.base()), self.fake().fields());
        Some((adapter, tap, prism))
    }
}

/// Sends every kind of request that the adapter uses.
async fn everything(world: &RunningFake) {
    assert_eq!(world.get(&key(NAME, A)).await.values, [] as [&str; 0]);
    for (at, rtype, steps) in [
        (
            NAME,
            A,
            &[&["192.0.2.1"][..], &["192.0.2.2"], &["192.0.2.2", "192.0.2.9"], &["192.0.2.9"], &[]]
                [..],
        ),
        (NAME, Aaaa, &[&["2001:db8::1"], &["2001:db8::2"], &[]]),
        ("_spf.example.org", Txt, &[&["\"v=spf1 ip4:192.0.2.1 -all\""], &["\"v=spf1 -all\""], &[]]),
        ("example.org", A, &[&["192.0.2.1"], &["192.0.2.2"]]),
        ("*.example.org", A, &[&["192.0.2.1"], &["192.0.2.2"]]),
    ] {
        for values in steps {
            world
                .put(&key(at, rtype), values, 300)
                .await
                .unwrap_or_else(|fault| panic!("{at}: {fault}"));
            assert_eq!(world.get(&key(at, rtype)).await.values, *values, "{at} {rtype}");
        }
    }
    let found = world
        .adapter
        .find_zone(None, &name("www.example.com"))
        .await
        .expect("the zone is on the last page");
    assert_eq!(found.name, name("example.com"));
    let elsewhere = key("home.example.edu", A);
    let read = async {
        let zone = world.adapter.find_zone(Some(&name("example.edu")), &elsewhere.name).await?;
        world.adapter.get(&zone, &elsewhere).await
    };
    assert_eq!(read.await.expect_err("no such zone").class, FaultClass::NoSuchZone);
}

async fn fits(described: &Described) {
    let Some((world, tap, _prism)) = described.chain(described.fake()).await else { return };
    everything(&world).await;
    assert_eq!(tap.take_objections(), NOTHING);
    let asked = world.state.lock().expect("the mutex is not poisoned").asked.len();
    let logins = usize::from(described.login.is_some());
    assert!(tap.passed() > 20 && tap.passed() == asked - logins, "{} of {asked}", tap.passed());
}

#[dynflare_testkit::test]
#[ignore = "needs Prism"]
async fn requests_and_responses_of_digitalocean_match_the_published_schema() {
    let Some(described) = Described::digitalocean() else { return };
    fits(&described).await;
}

#[dynflare_testkit::test]
#[ignore = "needs Prism"]
async fn requests_and_responses_of_azure_match_the_published_schema() {
    let Some(described) = Described::azure() else { return };
    fits(&described).await;
}

/// Reads an RRset from the examples and replaces it with these values. Returns the previous ones.
async fn replaced(
    adapter: &dyn RrSetAdapter,
    zone: &ProviderZone,
    (at, rtype): (&str, RecordType),
    to: &[&str],
) -> Vec<String> {
    let expect = adapter.get(zone, &key(at, rtype)).await.expect("the example is read");
    let before = expect.values.clone();
    let step = RrSetReplacement {
        expect,
        values: to.iter().map(|value| (*value).to_owned()).collect(),
        ttl: 300,
    };
    adapter.replace(zone, &step).await.expect("the adapter accepts the example response");
    before
}

#[dynflare_testkit::test]
#[ignore = "needs Prism"]
async fn the_adapter_understands_the_examples_of_digitalocean() {
    let Some(described) = Described::digitalocean() else { return };
    let Some((adapter, tap, _prism)) = described.examples().await else { return };
    let zone =
        adapter.find_zone(None, &name("www.example.com")).await.expect("the example has this zone");
    assert_eq!(zone, ProviderZone { name: name("example.com"), id: "example.com".to_owned() });
    let adapter = adapter.as_ref();
    let there = replaced(adapter, &zone, ("example.com", A), &["192.0.2.1"]).await;
    assert_eq!(there, ["1.2.3.4"]);
    assert_eq!(replaced(adapter, &zone, ("example.com", A), &[]).await, ["1.2.3.4"]);
    let none: [&str; 0] = [];
    assert_eq!(replaced(adapter, &zone, ("home.example.com", Aaaa), &["2001:db8::1"]).await, none);
    assert_eq!(tap.take_objections(), NOTHING);
}

#[dynflare_testkit::test]
#[ignore = "needs Prism"]
async fn the_adapter_understands_the_examples_of_azure() {
    let Some(described) = Described::azure() else { return };
    let Some((adapter, tap, _prism)) = described.examples().await else { return };
    let zone =
        adapter.find_zone(None, &name("record1.zone1")).await.expect("the example has this zone");
    assert_eq!(zone, ProviderZone { name: name("zone1"), id: "zone1".to_owned() });
    let adapter = adapter.as_ref();
    let there = replaced(adapter, &zone, ("record1.zone1", A), &["192.0.2.1"]).await;
    assert_eq!(there, ["127.0.0.1"]);
    assert_eq!(replaced(adapter, &zone, ("record1.zone1", A), &[]).await, ["127.0.0.1"]);
    assert_eq!(tap.take_objections(), NOTHING);
}

/// Checks that Prism rejects invalid requests. Otherwise the other tests could pass without any
/// validation.
async fn is_noticed(described: &Described, wrong: &[(Method, &str, &str)]) {
    let Some((_, tap, _prism)) = described.examples().await else { return };
    let network = Network::new(NetworkSettings::default());
    let client =
        Client::new(&network, tap.base().parse().expect("a base"), ConnectionRoute::default());
    for (method, path, body) in wrong {
        let bearer = (AUTHORIZATION, HeaderValue::from_static("Bearer t"));
        let json =
            ("content-type".parse().expect("a name"), HeaderValue::from_static("application/json"));
        let request = HttpRequest {
            method: method.clone(),
            path: (*path).to_owned(),
            headers: vec![bearer, json],
            body: (!body.is_empty()).then(|| body.as_bytes().to_vec()),
            timeout: Duration::from_secs(60),
            limit: 1 << 20,
        };
        let status = client.send(request).await.expect("the server answers").status;
        let objections = tap.take_objections();
        assert_eq!((status, objections.len()), (422, 1), "{method} {path} {body}: {objections:?}");
    }
}

#[dynflare_testkit::test]
#[ignore = "needs Prism"]
async fn detects_invalid_requests_to_digitalocean() {
    let Some(described) = Described::digitalocean() else { return };
    let records = "/domains/example.com/records";
    let record = "/domains/example.com/records/1";
    let wrong = [
        (Method::GET, "/domains?per_page=201", ""),
        (Method::GET, "/domains/example.com/records?type=ADDRESS", ""),
        (Method::POST, records, r#"{"type":"A","name":"www","data":"192.0.2.1","ttl":"300"}"#),
        (Method::POST, records, r#"{"name":"www"}"#),
        (Method::PATCH, record, r#"{"data":"192.0.2.1"}"#),
        (Method::DELETE, "/domains/example.com/records/first", ""),
    ];
    is_noticed(&described, &wrong).await;
}

#[dynflare_testkit::test]
#[ignore = "needs Prism"]
async fn detects_invalid_requests_to_azure() {
    let Some(described) = Described::azure() else { return };
    let zones = "/subscriptions/sub-1/resourceGroups/group-1/providers/Microsoft.Network/dnsZones";
    let at = |path: &str| format!("{zones}{path}");
    let (list, odd, set) = (
        at("?version=2018-05-01"),
        at("/example.org/ADDRESS/home?api-version=2018-05-01"),
        at("/example.org/A/home?api-version=2018-05-01"),
    );
    let wrong = [
        (Method::GET, list.as_str(), ""),
        (Method::GET, odd.as_str(), ""),
        (
            Method::PUT,
            set.as_str(),
            r#"{"properties":{"TTL":"300","ARecords":[{"ipv4Address":"192.0.2.1"}]}}"#,
        ),
        (
            Method::PUT,
            set.as_str(),
            r#"{"properties":{"TTL":300,"ARecords":{"ipv4Address":"192.0.2.1"}}}"#,
        ),
    ];
    is_noticed(&described, &wrong).await;
}

/// A fake whose responses do not match the schema.
struct Lying(&'static dyn Fake, &'static str);

impl Fake for Lying {
    fn id(&self) -> &'static str {
        self.0.id()
    }

    fn features(&self) -> Features {
        self.0.features()
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        self.0.fields()
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        self.0.lets_in(asked)
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        if asked.path.ends_with("/token") {
            return self.0.answer(store, asked);
        }
        with(200, &serde_json::from_str(self.1).expect("JSON"))
    }
}

#[dynflare_testkit::test]
#[ignore = "needs Prism"]
async fn detects_invalid_responses_of_a_fake() {
    let both = [
        (Described::digitalocean(), r#"{"domains":7,"links":{},"meta":{"total":1}}"#),
        (Described::azure(), r#"{"value":[{"name":7,"location":"global"}]}"#),
    ];
    for (described, answer) in both {
        let Some(described) = described else { return };
        let fake: &'static dyn Fake = Box::leak(Box::new(Lying(described.fake(), answer)));
        let Some((world, tap, _prism)) = described.chain(fake).await else { return };
        let at = name("example.org");
        world.adapter.find_zone(None, &at).await.expect_err("the response is not a list of zones");
        assert_eq!(tap.take_objections().len(), 1, "{}", described.id);
    }
}

#[test]
fn providers_checked_with_a_published_schema_say_so_in_the_registry() {
    for id in ["azure", "digitalocean"] {
        let verified = registry::find(id).expect("a provider").evidence;
        assert!(verified.to_string().contains("published schema"), "{id}: {verified}");
    }
}
