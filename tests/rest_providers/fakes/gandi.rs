//! Gandi LiveDNS, based on <https://api.gandi.net/docs/livedns/> and `recorded/gandi.toml`.

use crate::fake::{Fake, Features, Reply, not_found, unknown, with};
use crate::fake_request::Asked;
use crate::host_names::HostNames;
use crate::store::{FakeRecord, Store, absolute, page};
use serde_json::{Value, json};
use std::collections::BTreeSet;

pub(crate) struct Gandi;

const NAMES: HostNames = HostNames::Relative;
const TOKEN: &str = "s3cr3t-token";

/// The RRset with this relative name and type, if it exists.
fn rrset(store: &Store, zone: &str, name: &str, rtype: &str) -> Option<Value> {
    let records = store.of(zone, Some(&absolute(name, zone)), Some(rtype));
    let ttl = records.first()?.ttl;
    let shown = |record: &&FakeRecord| NAMES.show_quoted(rtype, &record.value, zone);
    let values: Vec<String> = records.iter().map(shown).collect();
    Some(json!({
        "rrset_name": name, "rrset_type": rtype, "rrset_ttl": ttl, "rrset_values": values
    }))
}

impl Fake for Gandi {
    fn id(&self) -> &'static str {
        "gandi"
    }

    fn features(&self) -> Features {
        Features {
            line: None,
            disabled: false,
            foreign: false,
            inherited_ttl: false,
            short_ttl: None,
            attributes: "",
        }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("token", TOKEN)]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.has_bearer(TOKEN)
    }

    fn shut_out(&self) -> Reply {
        with(
            401,
            &json!({ "object": "HTTPUnauthorized", "cause": "Unauthorized", "code": 401,
                "message": "The \
                server could not verify that you authorized to access the document you \
                requested." }),
        )
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        match (method, route.as_slice()) {
            ("GET", ["domains"]) => {
                let zones: Vec<Value> =
                    store.zones.iter().map(|zone| json!({ "fqdn": zone.name })).collect();
                let (number, size) =
                    (asked.number("page").unwrap_or(1), asked.number("per_page").unwrap_or(100));
                with(200, &Value::Array(page(&zones, number, size)))
            }
            (_, ["domains", zone, ..]) if store.zone(zone).is_none() => not_found(),
            ("GET", ["domains", zone, "records", name]) => {
                let records = store.of(zone, Some(&absolute(name, zone)), None);
                let types: BTreeSet<&str> =
                    records.iter().map(|record| record.rtype.as_str()).collect();
                with(
                    200,
                    &types
                        .into_iter()
                        .filter_map(|rtype| rrset(store, zone, name, rtype))
                        .collect(),
                )
            }
            ("GET", ["domains", zone, "records", name, rtype]) => {
                rrset(store, zone, name, rtype).map_or_else(not_found, |set| with(200, &set))
            }
            ("PUT", ["domains", zone, "records", name, rtype]) => {
                let values = asked.json["rrset_values"].as_array().cloned().unwrap_or_default();
                let values: Vec<String> = values
                    .iter()
                    .filter_map(|value| NAMES.read_quoted(rtype, value.as_str()?, zone))
                    .collect();
                let ttl = asked.ttl("/rrset_ttl").unwrap_or(10_800);
                if values.is_empty() || ttl < 300 {
                    return with(
                        400,
                        &json!({ "status": "error", "errors": [{ "description": "invalid" }] }),
                    );
                }
                store.replace(zone, (&absolute(name, zone), rtype), &values, ttl);
                with(201, &json!({ "message": "DNS Record Created" }))
            }
            ("DELETE", ["domains", zone, "records", name, rtype]) => {
                store.replace(zone, (&absolute(name, zone), rtype), &[], 0);
                with(204, &Value::Null)
            }
            _ => unknown(asked),
        }
    }
}
