//! The records at the providers, and their replies with and without faults.

use super::accounts::{Account, Name, TOKEN};
use super::clock::{SECOND, Time};
use super::faults::{FaultKind, ProviderFault};
use dynflare_core::address::Family;
use dynflare_testkit::cloudflare::{
    FakeCloudflare, FakePermissions, FakeRecord, FakeResponse, FakeZone, RequestFilter,
    ScriptedFailure,
};
use dynflare_testkit::http_server::reply;
use hyper::body::Bytes;
use hyper::{Method, Request, Response};
use serde_json::{Value, json};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// What DNS has for a name behind Cloudflare's proxy. The program knows the real ranges.
const PROXY_ADDRESSES: [IpAddr; 3] = [
    IpAddr::V4(Ipv4Addr::new(104, 16, 0, 1)),
    IpAddr::V4(Ipv4Addr::new(104, 16, 0, 2)),
    IpAddr::V6(Ipv6Addr::new(0x2606, 0x4700, 0, 0, 0, 0, 0, 1)),
];

/// An A or AAAA record. A name can have several of each type.
#[derive(Clone, Debug)]
pub(super) struct AddressRecord {
    pub(super) name: Name,
    pub(super) address: IpAddr,
    /// Only Cloudflare has comments.
    pub(super) comment: Option<String>,
}

impl AddressRecord {
    pub(super) fn record_type(&self) -> &'static str {
        if self.address.is_ipv4() { "A" } else { "AAAA" }
    }
}

/// A request that a provider has received.
#[derive(Clone, Debug)]
pub(super) struct ProviderRequest {
    pub(super) at: Time,
    pub(super) account: Account,
    /// The names to update. A read has none.
    pub(super) names: Vec<Name>,
    /// Their new addresses. A read has none.
    pub(super) addresses: Vec<IpAddr>,
    /// The fault that it has met.
    pub(super) fault: Option<ProviderFault>,
}

impl ProviderRequest {
    pub(super) fn ipv4(&self) -> Option<Ipv4Addr> {
        self.addresses.iter().find_map(|address| match address {
            IpAddr::V4(address) => Some(*address),
            IpAddr::V6(_) => None,
        })
    }
}

pub(super) struct Providers {
    faults: Vec<ProviderFault>,
    cloudflare: FakeCloudflare,
    /// Answers instead while the zone is deleted.
    cloudflare_without_zone: FakeCloudflare,
    zone_id: String,
    /// The records of the write-only providers.
    records: Vec<AddressRecord>,
    /// What only the name servers have, for example because of a forwarding.
    pub(super) further_addresses: Vec<(Name, IpAddr)>,
    /// The identifier of a further zone at Cloudflare in which the token may not write.
    pub(super) read_only_zone: Option<String>,
}

impl Providers {
    /// Providers without records.
    pub(super) fn new() -> Self {
        let [cloudflare, cloudflare_without_zone] = [(); 2].map(|()| {
            let fake = FakeCloudflare::new();
            fake.add_token(TOKEN, FakePermissions::all());
            fake
        });
        let zone_id = cloudflare.add_zone(FakeZone::new(Account::Cloudflare.zone()));
        Self {
            faults: Vec::new(),
            cloudflare,
            cloudflare_without_zone,
            zone_id,
            records: Vec::new(),
            further_addresses: Vec::new(),
            read_only_zone: None,
        }
    }

    /// For records that [`AddressRecord`] cannot describe, such as proxied ones.
    pub(super) fn cloudflare(&self) -> &FakeCloudflare {
        &self.cloudflare
    }

    pub(super) fn add_fault(&mut self, fault: ProviderFault) {
        self.faults.push(fault);
    }

    pub(super) fn end_faults(&mut self, account: Account) {
        self.faults.retain(|fault| fault.account != account);
    }

    /// Deletes the records of a family at a write-only provider.
    pub(super) fn delete(&mut self, name: Name, family: Family) {
        self.records.retain(|record| record.name != name || Family::of(record.address) != family);
    }

    /// Adds a record, like the user in the provider's dashboard.
    pub(super) fn add(&mut self, record: AddressRecord) {
        let AddressRecord { name, address, .. } = record;
        if name.account.is_readable() {
            let plain =
                FakeRecord::new(record.record_type(), &name.to_string(), &address.to_string());
            let fake = FakeRecord { comment: record.comment, ..plain };
            self.cloudflare.add_record(name.account.zone(), fake);
        } else {
            self.records.push(record);
        }
    }

    /// Gives the records with one address another one, like another client. At Cloudflare, they
    /// keep their identifiers.
    pub(super) fn replace(&mut self, old: IpAddr, new: IpAddr) {
        for record in self.records.iter_mut().filter(|record| record.address == old) {
            record.address = new;
        }

        self.edit_at_cloudflare(
            |record| record.content == old.to_string(),
            &json!({ "content": new }),
        );
    }

    /// Changes the existing record of the address's family, like the user in the dashboard.
    pub(super) fn set_address(&mut self, name: Name, address: IpAddr) {
        if !name.account.is_readable() {
            self.update(name, address);
            return;
        }

        let record_type = AddressRecord { name, address, comment: None }.record_type();
        self.edit_at_cloudflare(
            |record| record.name == name.to_string() && record.rtype == record_type,
            &json!({ "content": address }),
        );
    }

    pub(super) fn turn_on_proxy(&self, name: Name) {
        self.edit_at_cloudflare(
            |record| record.name == name.to_string(),
            &json!({ "proxied": true }),
        );
    }

    fn edit_at_cloudflare(&self, is_edited: impl Fn(&FakeRecord) -> bool, fields: &Value) {
        let mut records = self.cloudflare.records(Account::Cloudflare.zone());
        records.retain(is_edited);
        for FakeRecord { id, .. } in records {
            let request = Request::patch(format!("/zones/{}/dns_records/{id}", self.zone_id))
                .header("authorization", format!("Bearer {TOKEN}"))
                .header("content-type", "application/json")
                .body(fields.to_string().into())
                .expect("a valid request");
            let response = self.answer_as_cloudflare(&request, None);
            assert!(response.status().is_success(), "{response:?}");
        }
    }

    /// The records of a name, in the order of their creation.
    pub(super) fn records_of(&self, name: Name) -> Vec<AddressRecord> {
        if !name.account.is_readable() {
            return self.records.iter().filter(|record| record.name == name).cloned().collect();
        }

        let mut records = self.cloudflare.records(name.account.zone());
        records.retain(|record| record.name == name.to_string());
        let convert = |record: FakeRecord| AddressRecord {
            name,
            address: record.content.parse().expect("an address"),
            comment: record.comment,
        };
        records.into_iter().map(convert).collect()
    }

    pub(super) fn addresses_of(&self, name: Name) -> Vec<IpAddr> {
        self.records_of(name).iter().map(|record| record.address).collect()
    }

    pub(super) fn is_proxied(&self, name: Name) -> bool {
        let records = self.cloudflare.records(Account::Cloudflare.zone());
        records.iter().any(|record| record.proxied && record.name == name.to_string())
    }

    /// What the provider's name servers have for a name.
    pub(super) fn served_addresses(&self, name: Name, now: Time) -> Vec<IpAddr> {
        let is_deletion = |fault: &ProviderFault| {
            fault.kind == FaultKind::DeletedZone && fault.affects(name) && fault.is_active(now)
        };
        if self.faults.iter().any(is_deletion) {
            return Vec::new();
        }

        if self.is_proxied(name) {
            return PROXY_ADDRESSES.into();
        }

        let mut addresses = self.addresses_of(name);
        let further = self.further_addresses.iter().filter(|(own, _)| *own == name);
        addresses.extend(further.map(|(_, address)| address));
        addresses
    }

    /// Processes a request. The response is `None` if it does not come in time.
    pub(super) fn answer(
        &mut self,
        account: Account,
        http: &Request<Bytes>,
        at: Time,
    ) -> (ProviderRequest, Option<Response<Bytes>>) {
        let (names, addresses) = if account.is_readable() {
            self.parse_cloudflare(http)
        } else {
            parse_update(account, http)
        };

        let is_met = |fault: &&ProviderFault| {
            let needs_update = fault.name.is_some() || applies_updates(fault.kind);
            let has_update = names.iter().any(|name| fault.affects(*name));
            let is_concerned = fault.account == account && fault.kind.concerns(&addresses);
            is_concerned && fault.is_active(at) && (has_update || !needs_update)
        };
        let fault = self.faults.iter().find(is_met).copied();
        let request = ProviderRequest { at, account, names, addresses, fault };

        let kind = fault.map(|fault| fault.kind);
        let own_reply = match kind {
            Some(FaultKind::Maintenance | FaultKind::Error(_) | FaultKind::Silence) => None,
            _ if account.is_readable() => Some(self.answer_as_cloudflare(http, fault)),
            _ => Some(self.answer_update(&request)),
        };
        let response = match kind {
            Some(FaultKind::Slow | FaultKind::Silence) => None,
            Some(FaultKind::NewWording) => Some(reply(200, "thank you")),
            Some(FaultKind::Maintenance) => Some(reply(200, "<html>Back soon</html>")),
            Some(FaultKind::Error(status)) => Some(reply(status, "<html>Error</html>")),
            _ => own_reply,
        };
        (request, response)
    }

    fn parse_cloudflare(&self, http: &Request<Bytes>) -> (Vec<Name>, Vec<IpAddr>) {
        if http.method() == Method::GET {
            return (Vec::new(), Vec::new());
        }

        let text = format!("{} {}", http.uri(), String::from_utf8_lossy(http.body()));
        let mut records = self.cloudflare.records(Account::Cloudflare.zone());
        records.retain(|record| text.contains(&record.id));
        let is_written = |name: &Name| {
            let is_created = text.contains(&format!("\"{name}\""));
            is_created || records.iter().any(|record| record.name == name.to_string())
        };

        let names = Account::Cloudflare.names().filter(is_written).collect();
        (names, text.split('"').filter_map(|word| word.parse().ok()).collect())
    }

    fn answer_as_cloudflare(
        &self,
        http: &Request<Bytes>,
        fault: Option<ProviderFault>,
    ) -> Response<Bytes> {
        let failure = fault.and_then(|fault| match (fault.kind, fault.name) {
            (FaultKind::Refusal, Some(_)) => {
                Some(ScriptedFailure::refusal(400, 1043, "Unable to edit this record"))
            }
            (FaultKind::Refusal, None) => {
                Some(ScriptedFailure::refusal(403, 10000, "Authentication error"))
            }
            (FaultKind::Block, _) => Some(ScriptedFailure::html(403, "error code: 1006")),
            (FaultKind::Wait(wait), _) => {
                Some(ScriptedFailure::RateLimited { retry_after: Some(wait / SECOND) })
            }
            _ => None,
        });
        let is_in_zone = |id: &String| http.uri().path().contains(id);
        let is_forbidden =
            http.method() != Method::GET && self.read_only_zone.as_ref().is_some_and(is_in_zone);
        let refusal = || ScriptedFailure::refusal(403, 10000, "Authentication error");
        if let Some(failure) = failure.or_else(|| is_forbidden.then(refusal)) {
            self.cloudflare.fail_next(RequestFilter::Any, failure);
        }

        let is_deleted = fault.is_some_and(|fault| fault.kind == FaultKind::DeletedZone);
        let fake = if is_deleted { &self.cloudflare_without_zone } else { &self.cloudflare };
        let FakeResponse::Answer(response) = fake.reply(http) else {
            unreachable!("these failures have a complete response")
        };
        response
    }

    fn answer_update(&mut self, request: &ProviderRequest) -> Response<Bytes> {
        assert!(!request.addresses.is_empty(), "an update has no address: {request:?}");
        let refusal = request.fault.filter(|fault| !applies_updates(fault.kind));
        let is_refused = |name: Name| refusal.is_some_and(|fault| fault.affects(name));
        if let Some(response) = refusal.and_then(refuse_request) {
            return response;
        }

        let mut changes = Vec::new();
        for name in request.names.iter().copied().filter(|name| !is_refused(*name)) {
            for address in &request.addresses {
                if self.update(name, *address) {
                    changes.push(name);
                }
            }
            if name.account.removes_omitted_family() {
                self.remove_omitted_family(name, &request.addresses);
            }
        }

        let [ipv4, ipv6] = [IpAddr::is_ipv4, IpAddr::is_ipv6].map(|is_family| {
            let address = request.addresses.iter().find(|address| is_family(address));
            address.map_or_default(IpAddr::to_string)
        });
        let both = format!("{ipv4},{ipv6}");
        let line = |name: &Name| match (is_refused(*name), changes.contains(name)) {
            (true, _) => "nohost".to_owned(),
            (false, true) => format!("good {}", both.trim_matches(',')),
            (false, false) => format!("nochg {}", both.trim_matches(',')),
        };
        let body = match (request.account, changes.is_empty()) {
            (Account::DuckDns, false) => format!("OK\n{ipv4}\n{ipv6}\nUPDATED"),
            (Account::DuckDns, true) => format!("OK\n{ipv4}\n{ipv6}\nNOCHANGE"),
            (Account::Dynv6, false) => "addresses updated".to_owned(),
            (Account::Dynv6, true) => "addresses unchanged".to_owned(),
            (Account::EasyDns, _) => "NO_ERROR".to_owned(),
            _ => request.names.iter().map(line).collect::<Vec<_>>().join("\n"),
        };
        reply(200, body)
    }

    fn remove_omitted_family(&mut self, name: Name, sent: &[IpAddr]) {
        let [address] = sent else { return };
        let omitted = Family::of(*address).other();

        self.delete(name, omitted);
        if name.account == Account::Inwx && omitted == Family::V4 {
            self.update(name, Ipv4Addr::LOCALHOST.into());
        }
    }

    /// Sets the first value of the address's family at a write-only provider, and returns whether
    /// it has changed. The other values stay.
    fn update(&mut self, name: Name, address: IpAddr) -> bool {
        let is_updated = |record: &&mut AddressRecord| {
            record.name == name && record.address.is_ipv4() == address.is_ipv4()
        };
        let Some(record) = self.records.iter_mut().find(is_updated) else {
            self.add(AddressRecord { name, address, comment: None });
            return true;
        };
        std::mem::replace(&mut record.address, address) != address
    }
}

fn applies_updates(kind: FaultKind) -> bool {
    matches!(kind, FaultKind::Slow | FaultKind::NewWording)
}

fn parse_update(account: Account, http: &Request<Bytes>) -> (Vec<Name>, Vec<IpAddr>) {
    let query: Vec<_> =
        form_urlencoded::parse(http.uri().query().unwrap_or_default().as_bytes()).collect();
    let words = || query.iter().flat_map(|(_, value)| value.split(','));
    let name_of =
        |word: &str| account.names().find(|name| word == name.label || word == name.to_string());

    (words().filter_map(name_of).collect(), words().filter_map(|word| word.parse().ok()).collect())
}

/// The reply of a write-only provider that rejects a whole request. `None` if it has a line for
/// each name instead.
fn refuse_request(fault: ProviderFault) -> Option<Response<Bytes>> {
    use Account::{DuckDns, Dynv6, EasyDns, HurricaneElectric, NoIp};

    Some(match (fault.kind, fault.account, fault.name) {
        (FaultKind::Wait(_), HurricaneElectric, Some(_)) => reply(200, "interval"),
        (FaultKind::Wait(_), HurricaneElectric | NoIp, _) => reply(200, "911"),
        (FaultKind::Wait(_), EasyDns, _) => reply(200, "TOO_SOON"),
        (FaultKind::Wait(wait), ..) => {
            let mut response = reply(429, "");
            response.headers_mut().insert("retry-after", (wait / SECOND).into());
            response
        }
        (_, DuckDns, _) => reply(200, "KO"),
        (FaultKind::BadAddress(_, text), ..) => reply(200, text),
        (_, Dynv6, Some(_)) => reply(404, "zone not found"),
        (_, Dynv6, None) => reply(401, "invalid authentication token"),
        (_, EasyDns, Some(_)) => reply(200, "NO_SERVICE"),
        (_, EasyDns, None) => reply(200, "NO_ACCESS"),
        (_, _, None) => reply(401, "badauth"),
        (_, _, Some(_)) => return None,
    })
}
