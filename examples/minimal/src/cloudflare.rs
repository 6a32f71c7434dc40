//! Four requests of Cloudflare's API (<https://developers.cloudflare.com/api/>).

use crate::Result;
use dynflare_core::name::DomainName;
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;
use ureq::{Agent, http::Request};

pub(crate) const URL: &str = "https://api.cloudflare.com/client/v4";
const TIMEOUT: Duration = Duration::from_secs(15);

pub(crate) struct Record {
    id: String,
    pub(crate) kind: String,
    pub(crate) content: String,
    pub(crate) is_proxied: bool,
}

pub(crate) struct Cloudflare {
    pub(crate) agent: Agent,
    url: String,
    /// The HTTP headers that authorize a request.
    credentials: Vec<(&'static str, String)>,
    zone_ids: RefCell<BTreeMap<DomainName, String>>,
}

impl Cloudflare {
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

    /// Returns the first page of the records that match a filter, such as `name=home.example.org`.
    pub(crate) fn list(&self, zone: &str, filter: &str) -> Result<Vec<Record>> {
        let list = self.send("GET", &format!("zones/{zone}/dns_records?{filter}"), "")?;
        let items = list.as_array().ok_or("Cloudflare has sent no list of records")?;
        items.iter().map(parse_record).collect()
    }

    /// Creates a record. Its TTL of 1 means "Auto".
    pub(crate) fn add(&self, zone: &str, name: &DomainName, ip: IpAddr, proxy: bool) -> Result<()> {
        let kind = if ip.is_ipv4() { "A" } else { "AAAA" };
        let body = json!({
            "name": name.as_str(), "type": kind, "content": ip, "proxied": proxy, "ttl": 1,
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
            if !value.is_ascii() || value.contains(char::is_control) {
                return Err("the credentials contain a line break or a special character".into());
            }
            request = request.header(*header, value);
        }
        let request = request.header("Content-Type", "application/json").body(body)?;

        let request = self.agent.configure_request(request).timeout_global(Some(TIMEOUT));
        let response = self.agent.run(request.http_status_as_error(false).build());
        let mut response = response.map_err(|error| format!("Cloudflare: {error}"))?;

        let mut answer: Value =
            serde_json::from_str(&response.body_mut().read_to_string()?).unwrap_or_default();
        if answer["success"] != true {
            let (status, reason) = (response.status(), reason_of(&answer["errors"][0]));
            return Err(format!("Cloudflare has answered with {status}: {reason}").into());
        }
        Ok(answer["result"].take())
    }
}

/// The message of an error can be vague, such as "Invalid request headers". Its chain says more.
fn reason_of(error: &Value) -> String {
    let message = error["error_chain"][0]["message"].as_str().or(error["message"].as_str());
    let hint = if error["code"] == 6003 { "; check your token or API key" } else { "" };
    format!("{}{hint}", message.unwrap_or("no reason given"))
}

fn parse_record(item: &Value) -> Result<Record> {
    Ok(Record {
        id: text(item, "id")?,
        kind: text(item, "type")?,
        content: text(item, "content").unwrap_or_default(),
        is_proxied: item["proxied"] == true,
    })
}

fn text(object: &Value, field: &str) -> Result<String> {
    Ok(object[field].as_str().ok_or(format!("Cloudflare has sent no `{field}`"))?.to_owned())
}
