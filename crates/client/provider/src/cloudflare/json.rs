//! The JSON format of the API, and its conversion to and from core's types.
//!
//! Only reads the necessary fields, so that changes to other fields do not matter. The format
//! matches exchanges recorded in August 2025.

use crate::cloudflare::content;
use crate::json_body::JsonBody;
use crate::rest::parse_name;
use dynflare_core::plan::RecordChange;
use dynflare_core::record::{Record, RecordAttributes, RrSetKey};
use itertools::Itertools;
use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};

/// The envelope of every response.
#[derive(Deserialize)]
pub(super) struct Envelope<T> {
    pub(super) success: bool,
    #[serde(default, deserialize_with = "null_as_empty")]
    pub(super) errors: Vec<EnvelopeError>,
    pub(super) result: Option<T>,
    pub(super) result_info: Option<ResultInfo>,
}

fn null_as_empty<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    from: D,
) -> Result<Vec<T>, D::Error> {
    Ok(Option::<Vec<T>>::deserialize(from)?.unwrap_or_default())
}

/// An error with its more specific cause.
#[derive(Deserialize)]
pub(super) struct EnvelopeError {
    #[serde(default)]
    pub(super) code: i64,
    #[serde(default)]
    pub(super) message: String,
    #[serde(default, deserialize_with = "null_as_empty")]
    pub(super) error_chain: Vec<EnvelopeError>,
}

/// The pagination data of a list.
#[derive(Clone, Copy, Deserialize)]
pub(super) struct ResultInfo {
    pub(super) per_page: u64,
    pub(super) total_count: u64,
    pub(super) total_pages: Option<u64>,
}

impl ResultInfo {
    /// The number of pages, at least 1.
    pub(super) fn pages(self) -> u64 {
        self.total_pages.unwrap_or_else(|| self.total_count.div_ceil(self.per_page.max(1))).max(1)
    }
}

/// A zone in a list.
#[derive(Clone, Deserialize)]
pub(super) struct CloudflareZone {
    pub(super) id: String,
    pub(super) name: String,
    #[serde(default)]
    pub(super) status: String,
    pub(super) plan: Option<CloudflarePlan>,
    /// What the credential may do in it.
    pub(super) permissions: Option<Vec<String>>,
    pub(super) account: Option<CloudflareZoneAccount>,
}

/// The account that a zone belongs to.
#[derive(Clone, Deserialize)]
pub(super) struct CloudflareZoneAccount {
    #[serde(default)]
    pub(super) id: String,
}

/// The plan of a zone.
#[derive(Clone, Deserialize)]
pub(super) struct CloudflarePlan {
    pub(super) legacy_id: Option<String>,
}

/// A record in a list.
#[derive(Deserialize)]
pub(super) struct CloudflareRecord {
    pub(super) id: String,
    pub(super) name: String,
    #[serde(rename = "type")]
    pub(super) rtype: String,
    pub(super) content: Option<String>,
    pub(super) priority: Option<u16>,
    pub(super) data: Option<Value>,
    ttl: Option<u32>,
    proxied: Option<bool>,
    comment: Option<String>,
    #[serde(default, deserialize_with = "null_as_empty")]
    tags: Vec<String>,
}

impl CloudflareRecord {
    /// Converts it to core's type. `None` if core does not support its type or name; Dynflare
    /// cannot manage such a record.
    pub(super) fn into_record(self) -> Option<Record> {
        let rtype = self.rtype.parse().ok()?;
        let name = parse_name(&self.name)?;
        let content = self.canonical_text(rtype)?;

        let attributes = RecordAttributes {
            ttl: self.ttl,
            proxied: self.proxied,
            comment: self.comment,
            tags: Some(self.tags.into_iter().sorted().collect()),
        };
        Some(Record { id: self.id, key: RrSetKey { name, rtype }, content, attributes })
    }
}

/// Which fields of a record an update contains.
#[derive(Clone, Copy)]
pub(super) enum PatchScope {
    /// Only the changed fields.
    Partial,
    /// Name, type, content, TTL, proxied, comment and tags as listed, with the changes applied.
    Whole,
}

/// The body of a PATCH.
pub(super) fn update_body(
    record: &Record,
    text: Option<&str>,
    changes: &RecordAttributes,
    scope: PatchScope,
) -> Value {
    let mut body = match scope {
        PatchScope::Partial => json!({}),
        PatchScope::Whole => create_body(&record.key, &record.content, &record.attributes),
    };
    if let Some(text) = text {
        body = content::with_data(body, record.key.rtype, text);
    }
    with_attributes(body, changes)
}

/// The body of a POST, which contains the whole record.
pub(super) fn create_body(key: &RrSetKey, text: &str, attributes: &RecordAttributes) -> Value {
    // The schema requires a TTL. 1 means automatic, which proxied records always have.
    let ttl = if attributes.proxied == Some(true) { 1 } else { crate::NEW_RECORD_TTL };
    let body = json!({ "type": key.rtype.as_str(), "name": key.name.as_str(), "ttl": ttl });
    with_attributes(content::with_data(body, key.rtype, text), attributes)
}

fn with_attributes(body: Value, attributes: &RecordAttributes) -> Value {
    body.with_optional("ttl", attributes.ttl)
        .with_optional("proxied", attributes.proxied)
        .with_optional("comment", attributes.comment.clone())
        .with_optional("tags", attributes.tags.clone())
}

/// The body of a batch request. The API always processes deletes, patches, puts and posts in this
/// order.
pub(super) fn batch_body<'a>(
    changes: impl IntoIterator<Item = &'a RecordChange>,
    scope: PatchScope,
) -> Value {
    let (mut deletes, mut patches, mut posts) = (Vec::new(), Vec::new(), Vec::new());
    for change in changes {
        match change {
            RecordChange::Delete { record } => deletes.push(json!({ "id": record.id })),
            RecordChange::Update { record, content, attributes } => {
                let body = update_body(record, content.as_deref(), attributes, scope);
                patches.push(body.with("id", &*record.id));
            }
            RecordChange::Create { key, content, attributes } => {
                posts.push(create_body(key, content, attributes));
            }
        }
    }

    json!({ "deletes": deletes, "patches": patches, "posts": posts })
        .without(|_, list| *list == json!([]))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listed(json: Value) -> Option<Record> {
        serde_json::from_value::<CloudflareRecord>(json).expect("a record").into_record()
    }

    #[test]
    fn reads_a_recorded_response() {
        let record = listed(json!({
            "id": "56dd4e5c3024bcc3ac04b64c97cda3e3", "name": "www.example.org", "type": "A",
            "content": "192.0.2.1", "proxiable": false, "proxied": false, "ttl": 3600,
            "settings": {}, "meta": {},
            "comment": null, "tags": [], "created_on": "2025-08-27T20:36:17.634961Z",
            "modified_on": "2025-08-27T20:36:17.634961Z",
        }))
        .expect("a supported type");
        assert_eq!(record.key.to_string(), "www.example.org A");
        assert_eq!(record.content, "192.0.2.1");
        let attributes = RecordAttributes {
            ttl: Some(3600),
            proxied: Some(false),
            comment: None,
            tags: Some(vec![]),
        };
        assert_eq!(record.attributes, attributes);
    }

    #[test]
    fn normalizes_names_and_addresses() {
        let at = |name: &str, content: &str| {
            let record =
                listed(json!({ "id": "1", "name": name, "type": "AAAA", "content": content }));
            record.map(|record| (record.key.name.to_string(), record.content))
        };
        let desired = |name: &str| Some((name.to_owned(), "2001:db8::1".to_owned()));
        assert_eq!(at("Home.Example.COM.", "2001:0DB8:0:0::1"), desired("home.example.com"));
        assert_eq!(at("*.example.com", "2001:db8::0001"), desired("*.example.com"));
        assert_eq!(at("bücher.example", "2001:db8::1"), desired("xn--bcher-kva.example"));
    }

    #[test]
    fn skips_records_with_unsupported_types_or_names() {
        assert_eq!(
            listed(
                json!({ "id": "1", "name": "example.org", "type": "SSHFP", "content": "1 1 aa" })
            ),
            None
        );
        assert_eq!(
            listed(
                json!({ "id": "1", "name": "a b.example.org", "type": "A", "content": "192.0.2.1" })
            ),
            None
        );
    }

    #[test]
    fn a_whole_update_contains_the_listed_fields_and_the_change() {
        let record = listed(json!({
            "id": "1", "name": "www.example.org", "type": "A", "content": "192.0.2.1", "ttl": 1,
            "proxied": true,
            "comment": "mine", "tags": ["b", "a"],
        }))
        .expect("a supported type");
        let none = RecordAttributes::default();
        assert_eq!(
            update_body(&record, Some("192.0.2.2"), &none, PatchScope::Partial).to_string(),
            r#"{"content":"192.0.2.2"}"#
        );
        assert_eq!(
            update_body(&record, Some("192.0.2.2"), &none, PatchScope::Whole),
            json!({
                "name": "www.example.org", "type": "A", "content": "192.0.2.2", "ttl": 1,
                "proxied": true,
                "comment": "mine", "tags": ["a", "b"],
            })
        );
    }
}
