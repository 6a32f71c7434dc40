//! OPNsense, based on the page about the Unbound API in its manual.
//!
//! The real API accepts an override that stops Unbound. This fake fails the test instead.

use crate::fake::{Fake, Features, Reply, unknown, with};
use crate::fake_request::Asked;
use crate::store::{FakeRecord, Store};
use serde_json::{Value, json};
use std::net::IpAddr;

pub(crate) use Firewall::Usual as OpnSense;

pub(crate) enum Firewall {
    Usual,
    /// Unbound also has this name, which is no override.
    WithDhcpHost(&'static str),
}

fn shown(record: &FakeRecord) -> Value {
    let (host, domain) = record.name.split_once('.').expect("two labels");
    let rtype = if record.rtype == "A" { "A (IPv4 address)" } else { "AAAA (IPv6 address)" };
    record.json(json!({
        "uuid": record.id, "enabled": if record.is_disabled { "0" } else { "1" }, "hostname": host,
        "domain": domain, "rr": rtype, "mxprio": "", "mx": "",
        "server": record.value, "description": "",
    }))
}

/// The firewall's own domain, which is a zone of the type `transparent`.
const SYSTEM_DOMAIN: &str = "lan.example.org";

/// Each wildcard is a zone of the type `redirect`. Unbound only starts if these have no data below
/// their top, and the firewall's own domain always has some.
fn can_unbound_start(store: &Store) -> bool {
    let enabled =
        store.records.iter().filter(|record| !record.is_disabled && record.rtype != "TXT");
    let names: Vec<&str> = enabled.map(|record| record.name.as_str()).collect();
    let redirects: Vec<&str> = names.iter().filter_map(|name| name.strip_prefix("*.")).collect();

    if redirects.contains(&SYSTEM_DOMAIN) {
        return false;
    }

    names.iter().all(|name| {
        let owner = name.trim_start_matches("*.");
        let mut domains = std::iter::successors(Some(owner), |name| Some(name.split_once('.')?.1));
        let zone = domains.find(|domain| *domain == SYSTEM_DOMAIN || redirects.contains(domain));
        zone.is_none_or(|zone| zone == owner || !redirects.contains(&zone))
    })
}

/// The output of `unbound-control list_local_data`, as OPNsense converts it.
fn local_data(store: &Store, dhcp_host: Option<&str>) -> Reply {
    let entry = |name: &str, rtype: &str, value: &str| {
        let name = format!("{}.", name.trim_start_matches("*."));
        json!({ "name": name, "ttl": "3600", "type": "IN", "rrtype": rtype, "value": value })
    };

    let enabled = store.records.iter().filter(|record| !record.is_disabled);
    let mut data: Vec<Value> =
        enabled.map(|one| entry(&one.name, &one.rtype, &one.value)).collect();
    data.extend(dhcp_host.map(|name| entry(name, "A", "192.168.1.100")));
    for name in ["localhost", &format!("localhost.{SYSTEM_DOMAIN}")] {
        data.extend([entry(name, "A", "127.0.0.1"), entry(name, "AAAA", "::1")]);
    }
    with(200, &json!({ "status": "ok", "data": data }))
}

fn invalid() -> Reply {
    with(
        200,
        &json!({
            "result": "failed", "validations": {
                "host.server": "A valid IP address must be specified."
            }
        }),
    )
}

impl Fake for Firewall {
    fn id(&self) -> &'static str {
        "opnsense"
    }

    fn features(&self) -> Features {
        Features {
            disabled: true,
            attributes: r#"{"addptr":"0","description":"office"}"#,
            ..Features::PLAIN
        }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("api_key", "s3cr3t-key"), ("api_secret", "s3cr3t"), ("server", "192.0.2.1")]
    }

    fn has_zones(&self) -> bool {
        false
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.has_basic("s3cr3t-key", "s3cr3t")
    }

    fn shut_out(&self) -> Reply {
        with(401, &json!({ "status": 401, "message": "Authentication Failed" }))
    }

    fn has_aliases(&self) -> bool {
        false
    }

    fn publishes(&self, asked: &Asked) -> bool {
        asked.path.ends_with("/service/reconfigure")
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        let address = asked.text("/host/server").to_owned();
        match (method, route.as_slice()) {
            ("GET", ["settings", "searchHostOverride"]) => {
                let rows = store.records.iter().filter(|record| record.rtype != "TXT").map(shown);
                let rows: Vec<Value> = rows.collect();
                // Without `rowCount=-1`, a page has as many rows as the web interface shows.
                let shown = if asked.asks("rowCount") == Some("-1") {
                    rows.len()
                } else {
                    7.min(rows.len())
                };
                with(
                    200,
                    &json!({
                        "rows": rows[..shown], "rowCount": shown, "total": rows.len(), "current": 1
                    }),
                )
            }
            ("POST", ["settings", "addHostOverride"]) => {
                let Ok(_) = address.parse::<IpAddr>() else { return invalid() };
                let name =
                    format!("{}.{}", asked.text("/host/hostname"), asked.text("/host/domain"));
                let id = store.add(&name, asked.text("/host/rr"), &address, 0);
                assert!(can_unbound_start(store), "{name} stops Unbound");
                with(200, &json!({ "result": "saved", "uuid": id }))
            }
            ("POST", ["settings", "setHostOverride", id]) => {
                let Ok(_) = address.parse::<IpAddr>() else { return invalid() };
                let Some(record) = store.record(id) else {
                    return with(200, &json!({ "result": "failed" }));
                };
                record.value = address;
                with(200, &json!({ "result": "saved" }))
            }
            ("POST", ["settings", "delHostOverride", id]) => {
                let result = if store.remove(id) { "deleted" } else { "not found" };
                assert!(can_unbound_start(store), "the deletion stops Unbound");
                with(200, &json!({ "result": result }))
            }
            ("GET", ["diagnostics", "listlocaldata"]) => match *self {
                Self::Usual => local_data(store, None),
                Self::WithDhcpHost(name) => local_data(store, Some(name)),
            },
            ("POST", ["service", "reconfigure"]) => with(200, &json!({ "status": "ok" })),
            _ => unknown(asked),
        }
    }
}
