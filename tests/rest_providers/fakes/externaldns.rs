//! A Kubernetes API server with the single kind `DNSEndpoint`, based on its published definition
//! (`schema/dnsendpoints.json`) and the documentation of server-side apply, field validation,
//! conflicts and preconditions.

use crate::fake::{Fake, Features, Reply, with};
use crate::fake_request::Asked;
use crate::host_names::HostNames;
use crate::peers;
use crate::running_fake::{NAME, ZONE, key, name};
use crate::store::{FakeRecord, INHERITED, Store};
use dynflare_core::fault::FaultClass;
use dynflare_core::record::RecordType;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use serde_json::{Value, json};

pub(crate) struct Externaldns;

const TOKEN: &str = "s3cr3t-token";

/// A `Status` with `reason` and `code`, see
/// <https://kubernetes.io/docs/reference/kubernetes-api/common-definitions/status/>.
fn status(code: u16, reason: &str, details: &Value) -> Reply {
    let message = format!("dnsendpoints.externaldns.k8s.io: {reason}");
    let body = json!({ "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure",
        "message": message,
                       "reason": reason, "details": details, "code": code });
    with(code, &body)
}

/// The resource name of an RRset according to Dynflare's documentation.
fn resource(record: &FakeRecord) -> String {
    let name = record.name.replace('*', "wildcard").replace('_', "x--");
    format!("dynflare.{}.{name}", record.rtype.to_lowercase())
}

/// Whether a text is a valid resource name, which is a subdomain as in RFC 1123.
fn is_name(text: &str) -> bool {
    let fits = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit();
    let label = |label: &str| {
        label.bytes().all(|b| fits(b) || b == b'-')
            && label.bytes().next().is_some_and(fits)
            && label.bytes().last().is_some_and(fits)
    };
    text.len() <= 253 && text.split('.').all(label)
}

/// Whether a value matches its schema and has no unknown fields.
fn fits(schema: &Value, value: &Value) -> Result<(), String> {
    let wrong = || Err(format!("{value} is no {}", schema["type"]));
    match schema["type"].as_str() {
        Some("string") if !value.is_string() => wrong(),
        Some("integer") if !value.is_i64() => wrong(),
        Some("array") => {
            let Some(items) = value.as_array() else { return wrong() };
            items.iter().try_for_each(|item| fits(&schema["items"], item))
        }
        Some("object") => {
            let Some(members) = value.as_object() else { return wrong() };
            members.iter().try_for_each(|(key, value)| match schema["properties"].get(key) {
                Some(schema) => fits(schema, value),
                None if schema["additionalProperties"].is_object() => {
                    fits(&schema["additionalProperties"], value)
                }
                None => Err(format!("unknown field {key}")),
            })
        }
        _ => Ok(()),
    }
}

fn definition() -> Value {
    serde_json::from_str(include_str!("../schema/dnsendpoints.json")).expect("JSON")
}

/// The JSON of a resource.
fn shown(name: &str, records: &[FakeRecord]) -> Reply {
    let first = &records[0];
    let shown = records
        .iter()
        .map(|record| HostNames::Bare.show(&record.rtype, &record.value, &record.zone));
    let mut endpoint = json!({
        "dnsName": first.name, "recordType": first.rtype, "targets": shown.collect::<Vec<_>>()
    });
    if first.ttl != INHERITED {
        endpoint["recordTTL"] = json!(first.ttl);
    }
    let body = json!({
        "apiVersion": "externaldns.k8s.io/v1alpha1",
        "kind": "DNSEndpoint",
        "metadata": {
            "name": name, "namespace": "dns", "uid": "5b0e", "resourceVersion": version(records)
        },
        "spec": { "endpoints": [first.json(endpoint)] },
        "status": { "observedGeneration": 1 },
    });
    with(200, &body)
}

/// A resource version that changes with the contents.
fn version(records: &[FakeRecord]) -> String {
    let parts: Vec<String> =
        records.iter().map(|record| format!("{}{}", record.id, record.ttl)).collect();
    parts.concat()
}

/// Handles server-side apply.
fn apply(store: &mut Store, asked: &Asked, name: &str, there: &[FakeRecord]) -> Reply {
    if asked.header("content-type") != Some("application/apply-patch+yaml") {
        return status(415, "UnsupportedMediaType", &json!({}));
    }
    if asked.asks("fieldManager").unwrap_or_default().is_empty() {
        return status(400, "BadRequest", &json!({}));
    }
    let (definition, body) = (definition(), &asked.json);
    let group = definition["spec"]["group"].as_str().expect("a group");
    let version_of_kind = &definition["spec"]["versions"][0];
    let kind = json!(format!("{group}/{}", version_of_kind["name"].as_str().expect("a version")));
    if body["apiVersion"] != kind
        || body["kind"] != definition["spec"]["names"]["kind"]
        || !is_name(name)
    {
        return status(400, "BadRequest", &json!({}));
    }
    let mut schema = version_of_kind["schema"]["openAPIV3Schema"].clone();
    schema["properties"]["metadata"]["additionalProperties"] = json!({});
    if let Err(wrong) = fits(&schema, body) {
        return status(400, &wrong, &json!({}));
    }
    if body["metadata"]["name"] != name {
        return status(400, "BadRequest", &json!({}));
    }
    // Kubernetes returns "The object has been modified" in this case.
    if body["metadata"].get("resourceVersion").is_some_and(|given| *given != json!(version(there)))
    {
        return status(409, "Conflict", &json!({ "name": name }));
    }
    let [endpoint] = body["spec"]["endpoints"].as_array().map_or(&[][..], Vec::as_slice) else {
        return status(422, "Invalid", &json!({}));
    };
    let text = |key: &str| endpoint[key].as_str().unwrap_or_default().to_owned();
    let (at, rtype) = (text("dnsName"), text("recordType"));
    let ttl =
        endpoint["recordTTL"].as_u64().and_then(|ttl| u32::try_from(ttl).ok()).unwrap_or(INHERITED);
    // The store requires a zone, although a cluster has none.
    let zone = store
        .zones
        .iter()
        .filter(|zone| at.ends_with(&zone.name))
        .max_by_key(|zone| zone.name.len());
    let zone = zone.map_or_else(String::new, |zone| zone.name.clone());
    let extra = there.first().map_or_default(|record| record.extra.clone());
    let targets = endpoint["targets"].as_array().into_iter().flatten();
    // external-dns skips an endpoint with an invalid target.
    let new: Option<Vec<FakeRecord>> = targets
        .map(|target| {
            let value = HostNames::Bare.read(&rtype, target.as_str()?, &zone)?;
            // Some providers publish the quotes of texts.
            assert!(!value.starts_with('"'), "texts are plain");
            let mut record =
                FakeRecord { value, ttl, extra: extra.clone(), ..FakeRecord::default() };
            record.reset_attributes(endpoint);
            Some(record)
        })
        .collect();
    let Some(new) = new else { return status(422, "Invalid", &json!({})) };
    store.replace_set(&zone, (&at, &rtype), new);
    let records: Vec<FakeRecord> =
        store.records.iter().filter(|record| resource(record) == name).cloned().collect();
    shown(name, &records)
}

impl Fake for Externaldns {
    fn id(&self) -> &'static str {
        "externaldns"
    }

    fn features(&self) -> Features {
        Features {
            line: None,
            disabled: false,
            foreign: false,
            inherited_ttl: true,
            short_ttl: None,
            attributes: r#"{"providerSpecific":[{"name":"aws/evaluate-target-health","value":"true"}]}"#,
        }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("namespace", "dns"), ("token", TOKEN)]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.has_bearer(TOKEN)
    }

    fn shut_out(&self) -> Reply {
        status(401, "Unauthorized", &json!({}))
    }

    fn knows_zones(&self) -> bool {
        false
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        let ["apis", "externaldns.k8s.io", "v1alpha1", "namespaces", "dns", "dnsendpoints", name] =
            route[..]
        else {
            return with(
                404,
                &json!({ "kind": "Status", "reason": "NotFound", "details": {}, "code": 404 }),
            );
        };
        let there: Vec<FakeRecord> =
            store.records.iter().filter(|record| resource(record) == name).cloned().collect();
        match method {
            "PATCH" => apply(store, asked, name, &there),
            _ if there.is_empty() => {
                status(404, "NotFound", &json!({ "name": name, "kind": "dnsendpoints" }))
            }
            "GET" => shown(name, &there),
            "DELETE" => {
                let wanted = &asked.json["preconditions"]["resourceVersion"];
                if !wanted.is_null() && *wanted != json!(version(&there)) {
                    return status(409, "Conflict", &json!({ "name": name }));
                }
                store.records.retain(|record| resource(record) != name);
                with(200, &json!({ "kind": "Status", "status": "Success" }))
            }
            _ => status(405, "MethodNotAllowed", &json!({})),
        }
    }
}

#[dynflare_testkit::test]
async fn says_that_the_resource_definition_is_missing() {
    let server =
        TestHttpServer::http(handler(|_| async { reply(404, "404 page not found\n") })).await;
    let adapter = peers::open("externaldns", Some(server.base()), &[("token", TOKEN)]);
    let zone =
        adapter.find_zone(Some(&name(ZONE)), &name(NAME)).await.expect("every zone is accepted");
    let fault = adapter
        .get(&zone, &key(NAME, RecordType::A))
        .await
        .expect_err("the resource type is unknown");
    assert_eq!(fault.class, FaultClass::Invalid, "{fault}");
    assert!(
        fault
            .hint
            .is_some_and(|hint| hint.contains("install external-dns' CustomResourceDefinition"))
    );
}
