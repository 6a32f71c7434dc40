//! Plays back recorded exchanges with the real APIs and checks that the adapters read the responses
//! correctly.
//!
//! Each file `recorded/<id>.toml` contains the fields of an account and some cases: the records of
//! a name and type according to the recorded responses, and the requests of a write if one was
//! recorded. It can also contain single replies, which `real_replies.rs` describes.

use crate::fake_request::Asked;
use crate::real_replies::RealReply;
use crate::running_fake::{key, name};
use dynflare_core::Timestamp;
use dynflare_core::plan::RrSetReplacement;
use dynflare_net::secret::Secret;
use dynflare_net::{Network, NetworkSettings};
use dynflare_provider::{Adapter, ProviderAccount, RequestBudgets, registry, rest};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use hyper::header::HeaderName;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Recorded {
    /// The fields of an account. Their values only matter for signed requests.
    #[serde(default)]
    fields: BTreeMap<String, String>,
    #[serde(default)]
    case: Vec<Case>,
    #[serde(default)]
    pub(crate) reply: Vec<RealReply>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    zone: String,
    name: String,
    #[serde(rename = "type")]
    rtype: String,
    /// The values in the recorded responses.
    values: Vec<String>,
    ttl: Option<u32>,
    /// The name and target of an alias (CNAME) in the recorded responses.
    alias: Option<(String, String)>,
    /// The values to write, if a write was recorded.
    write: Option<Vec<String>>,
    exchange: Vec<Exchange>,
}

#[derive(Deserialize, Clone)]
#[serde(deny_unknown_fields)]
struct Exchange {
    method: String,
    /// The path below the base URL, with the query parameters that the request must have.
    path: String,
    /// The fields that a JSON body or a form must contain, as JSON.
    sent: Option<String>,
    status: u16,
    /// The headers of the response that matter.
    #[serde(default)]
    headers: BTreeMap<String, String>,
    body: String,
}

fn folder() -> PathBuf {
    PathBuf::from(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/rest_providers/recorded"))
}

/// The content of each file, by the ID of its provider.
pub(crate) fn read_all() -> BTreeMap<String, Recorded> {
    let mut all = BTreeMap::new();
    for file in std::fs::read_dir(folder()).expect("the folder").flatten().map(|entry| entry.path())
    {
        let id = file.file_stem().and_then(|stem| stem.to_str()).expect("a name").to_owned();
        let text = std::fs::read_to_string(&file).expect("the file");
        let recorded: Recorded =
            toml::from_str(&text).unwrap_or_else(|error| panic!("{id}: {error}"));
        assert!(!recorded.case.is_empty() || !recorded.reply.is_empty(), "{id}");
        all.insert(id, recorded);
    }
    assert!(!all.is_empty());
    all
}

impl Recorded {
    pub(crate) fn has_exchanges(&self) -> bool {
        !self.case.is_empty()
    }
}

fn fits(exchange: &Exchange, asked: &Asked) -> bool {
    let (path, query) = exchange.path.split_once('?').unwrap_or((&exchange.path, ""));
    let wanted = form_urlencoded::parse(query.as_bytes());
    let has_sent = |sent: &String| holds(&body(asked), &serde_json::from_str(sent).expect("JSON"));
    exchange.method == asked.method
        && path == asked.path
        && exchange.sent.as_ref().is_none_or(has_sent)
        && wanted.into_owned().all(|(key, value)| asked.asks(&key) == Some(&value))
}

#[dynflare_testkit::test]
async fn reads_and_writes_records_as_in_the_recorded_exchanges() {
    for (id, recorded) in read_all() {
        for case in &recorded.case {
            play(&id, &recorded.fields, case).await;
        }
    }
}

async fn play(id: &str, fields: &BTreeMap<String, String>, case: &Case) {
    let info = registry::find(id).unwrap_or_else(|| panic!("unknown provider {id}"));
    let unasked: Arc<Mutex<Vec<Exchange>>> = Arc::new(Mutex::new(case.exchange.clone()));
    let strays: Arc<Mutex<Vec<String>>> = Arc::default();
    let (all, left, stray) = (case.exchange.clone(), Arc::clone(&unasked), Arc::clone(&strays));
    let server = TestHttpServer::http(handler(move |request| {
        let asked = Asked::new(&request);
        // Exchanges may be repeated, but those that have not been used yet come first.
        let mut left = left.lock().expect("the mutex is not poisoned");
        let answer = match left.iter().position(|exchange| fits(exchange, &asked)) {
            Some(at) => Some(left.remove(at)),
            None => all.iter().find(|exchange| fits(exchange, &asked)).cloned(),
        };
        let response = if let Some(exchange) = answer {
            let mut reply = reply(exchange.status, exchange.body);
            for (name, value) in exchange.headers {
                let name = HeaderName::try_from(name).expect("a header name");
                reply.headers_mut().insert(name, value.parse().expect("a header value"));
            }
            reply
        } else {
            stray
                .lock()
                .expect("the mutex is not poisoned")
                .push(format!("{} {} {:?} {}", asked.method, asked.path, asked.query, asked.body));
            reply(500, "not recorded")
        };
        async move { response }
    }))
    .await;
    let known =
        |key: &str| info.fields.iter().find(|field| field.key == key).map(|field| field.key);
    let fields = fields.iter().map(|(key, value)| {
        (known(key).unwrap_or_else(|| panic!("{id} has no `{key}`")), Secret::new(value.as_str()))
    });
    let account = ProviderAccount {
        provider: info,
        base: Some(server.base().parse().expect("a base")),
        fields: fields.collect(),
    };
    let network = Network::new(NetworkSettings::default());
    let Some(Adapter::RrSets(adapter)) =
        rest::open(&account, &network, &RequestBudgets::new(), || {
            Timestamp::from_secs(1_600_000_000)
        })
    else {
        panic!("{id} is not a REST provider");
    };
    let key = key(&case.name, case.rtype.parse().expect("a type"));
    let done = async {
        let zone = adapter.find_zone(Some(&name(&case.zone)), &key.name).await?;
        let set = adapter.get(&zone, &key).await?;
        let read = (set.values.clone(), set.ttl);
        if let Some(values) = &case.write {
            let mut values = values.clone();
            values.sort();
            let ttl =
                if set.values.is_empty() { adapter.new_record_ttl(&zone).await } else { set.ttl };
            let ttl = ttl.unwrap_or(3600);
            adapter.replace(&zone, &RrSetReplacement { expect: set, values, ttl }).await?;
            adapter.publish(&zone).await?;
        }
        if let Some((alias, target)) = &case.alias {
            assert_eq!(
                adapter.find_alias(&zone, &name(alias)).await.as_ref(),
                Some(target),
                "{id} {alias}"
            );
        }
        Ok::<_, dynflare_core::fault::Fault>(read)
    };
    let done = done.await;
    let strays = strays.lock().expect("the mutex is not poisoned").join("\n");
    assert!(strays.is_empty(), "{id} {}: {strays}", case.name);
    let (values, ttl) = done.unwrap_or_else(|fault| panic!("{id} {}: {fault}", case.name));
    assert_eq!(values, case.values, "{id} {}", case.name);
    if case.ttl.is_some() {
        assert_eq!(ttl, case.ttl, "{id} {}", case.name);
    }
    let unasked = unasked.lock().expect("the mutex is not poisoned");
    let unasked: Vec<String> =
        unasked.iter().map(|exchange| format!("{} {}", exchange.method, exchange.path)).collect();
    assert!(unasked.is_empty(), "{id} {}: missing requests {unasked:?}", case.name);
}

/// The body of a request as JSON. A form becomes an object.
fn body(asked: &Asked) -> Value {
    if asked.json.is_null() {
        return asked
            .form
            .iter()
            .map(|(key, value)| (key.clone(), Value::from(value.as_str())))
            .collect();
    }
    asked.json.clone()
}

/// Whether a JSON value contains all fields of another one.
fn holds(there: &Value, wanted: &Value) -> bool {
    use Value::{Array, Object};
    match (there, wanted) {
        (Object(there), Object(wanted)) => wanted
            .iter()
            .all(|(key, value)| there.get(key).is_some_and(|there| holds(there, value))),
        (Array(there), Array(wanted)) => {
            there.len() == wanted.len()
                && there.iter().zip(wanted).all(|(there, wanted)| holds(there, wanted))
        }
        (there, wanted) => there == wanted,
    }
}
