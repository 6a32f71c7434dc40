//! Four requests of Cloudflare's API (<https://developers.cloudflare.com/api/>).

use crate::Result;
use dynflare_core::name::DomainName;
use dynflare_core::record::{Record, RecordAttributes, RrSetKey};
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;
use ureq::{Agent, http::Request};

pub(crate) const URL: &str = "https://api.cloudflare.com/client/v4";
const TIMEOUT: Duration = Duration::from_secs(15);

/// The number of records in one response.
const PAGE_SIZE: usize = 5000;

pub(crate) struct CloudflareApi {
    pub(crate) agent: Agent,
    url: String,
    /// The HTTP headers that authorize a request.
    credentials: Vec<(&'static str, String)>,
    zone_ids: RefCell<BTreeMap<DomainName, String>>,
}

impl CloudflareApi {
    pub(crate) fn new(agent: Agent, url: &str, credentials: Vec<(&'static str, String)>) -> Self {
        Self { agent, url: url.to_owned(), credentials, zone_ids: RefCell::default() }
    }

    /// Returns the ID of a zone. Cloudflare is only asked once for each zone.
    pub(crate) fn find_zone(&self, zone: &DomainName) -> Result<String> {
        if let Some(id) = self.zone_ids.borrow().get(zone) {
            return Ok(id.clone());
        }

        let zones = self.send("GET", &format!("zones?name={zone}&status=active"), "")?;
        let id = text(&zones[0], "id")
            .map_err(|_| format!("the credentials give no access to an active zone {zone}"))?;
        self.zone_ids.borrow_mut().insert(zone.clone(), id.clone());
        Ok(id)
    }

    /// Returns the addresses and aliases of one name, or of the whole zone.
    pub(crate) fn list(&self, zone: &str, name: Option<&DomainName>) -> Result<Vec<Record>> {
        let filter = name.map_or_default(|name| format!("&name={name}"));

        let mut records = Vec::new();
        for page in 1.. {
            let path = format!("zones/{zone}/dns_records?per_page={PAGE_SIZE}&page={page}{filter}");
            let list = self.send("GET", &path, "")?;
            let items = list.as_array().ok_or("Cloudflare has sent no list of records")?;

            for item in items {
                if matches!(item["type"].as_str(), Some("A" | "AAAA" | "CNAME")) {
                    records.push(parse_record(item)?);
                }
            }
            if items.len() < PAGE_SIZE {
                break;
            }
        }
        Ok(records)
    }

    pub(crate) fn add(&self, zone: &str, key: &RrSetKey, ip: IpAddr, proxy: bool) -> Result<()> {
        // A TTL of 1 means "Auto".
        let body = json!({
            "name": key.name.as_str(), "type": key.rtype.to_string(), "content": ip,
            "proxied": proxy, "ttl": 1,
        });
        self.send("POST", &format!("zones/{zone}/dns_records"), &body.to_string()).map(drop)
    }

    /// The record keeps its TTL, proxy status and comment.
    pub(crate) fn change(&self, zone: &str, record: &Record, ip: IpAddr) -> Result<()> {
        let path = format!("zones/{zone}/dns_records/{}", record.id);
        self.send("PATCH", &path, &json!({ "content": ip }).to_string()).map(drop)
    }

    /// Sends a request, and returns the field `result` of the response.
    fn send(&self, method: &str, path: &str, body: &str) -> Result<Value> {
        let mut request = Request::builder().method(method).uri(format!("{}/{path}", self.url));
        for (header, value) in &self.credentials {
            request = request.header(*header, value);
        }
        let request = request.header("Content-Type", "application/json").body(body)?;

        let request = self.agent.configure_request(request).timeout_global(Some(TIMEOUT));
        let response = self.agent.run(request.http_status_as_error(false).build());
        let mut response = response.map_err(|error| format!("Cloudflare: {error}"))?;

        let mut answer: Value =
            serde_json::from_str(&response.body_mut().read_to_string()?).unwrap_or_default();
        if answer["success"] != true {
            let reason = answer["errors"][0]["message"].as_str().unwrap_or("no reason given");
            let status = response.status();
            return Err(format!("Cloudflare has answered with {status}: {reason}").into());
        }
        Ok(answer["result"].take())
    }
}

fn parse_record(item: &Value) -> Result<Record> {
    let name = DomainName::parse(&text(item, "name")?)?;
    let rtype = text(item, "type")?.parse().map_err(|_| "Cloudflare has sent an unknown type")?;
    Ok(Record {
        id: text(item, "id")?,
        key: RrSetKey { name, rtype },
        content: text(item, "content")?,
        attributes: RecordAttributes { proxied: item["proxied"].as_bool(), ..Default::default() },
    })
}

fn text(object: &Value, field: &str) -> Result<String> {
    Ok(object[field].as_str().ok_or(format!("Cloudflare has sent no `{field}`"))?.to_owned())
}
