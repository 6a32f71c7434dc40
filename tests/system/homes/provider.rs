//! The provider of a home, with BIND as its name server, and the services that monitor the home.

use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::http_server::{Handler, TestHttpServer, reply};
use dynflare_testkit::lab::{LabBind, LabHost, NetworkLab};
use dynflare_testkit::nameserver::{KEYS, ZONE};
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use hyper::body::Bytes;
use hyper::{Method, Response};
use serde_json::Value;
use std::future::ready;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard};

pub(super) const NAME: &str = "home.example.org";
/// A name that No-IP does not know.
pub(super) const ALIAS: &str = "www.example.org";
pub(super) const PROXY: [&str; 2] = ["104.16.0.1", "2606:4700::1"];

/// The address of a machine outside the home.
pub(super) const OTHER_ADDRESS: &str = "11.22.44.55";

pub(super) const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";
pub(super) const API: &str = "api.example.org";
pub(super) const API_V4: &str = "198.51.100.40";
pub(super) const DUCK_DNS_API: &str = "www.duckdns.org";
const API_V6: &str = "2001:db8:cafe::40";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ProviderKind {
    /// Cloudflare without its proxy.
    Direct,
    /// Cloudflare, with one record that was proxied in the dashboard.
    Proxied,
    /// dynv6.
    WriteOnly,
    /// Another write-only provider, which may need an hour to publish.
    Namecheap,
    /// A write-only provider that gives no reason for a refusal.
    DuckDns,
    /// A write-only provider that forbids retries after a refusal.
    NoIp,
    /// BIND with RFC 2136.
    NameServer,
    /// Route 53, with the home's first address as the secondary of a failover. It accepts no
    /// changes.
    Failover,
}

/// What the simulated services know.
#[derive(Default)]
struct State {
    is_revoked: bool,
    is_down: bool,
    keeps_only_ipv4: bool,
    failed_requests: usize,
    updates: usize,
    /// The addresses in all updates at the write-only provider.
    sent_addresses: Vec<String>,
    /// The JSON of the notifications about problems.
    alarms: Vec<Value>,
    recoveries: usize,
    /// Whether each ping has reported a success.
    pings: Vec<bool>,
}

pub(super) struct Provider {
    pub(super) kind: ProviderKind,
    /// Also stores the records of the write-only provider.
    cloudflare: FakeCloudflare,
    state: Arc<Mutex<State>>,
    bind: LabBind,
    _servers: [TestHttpServer; 2],
}

impl Provider {
    pub(super) fn start(
        kind: ProviderKind,
        lab: &NetworkLab,
        authority: &CertificateAuthority,
    ) -> Option<Self> {
        let bind = LabBind::start(lab)?;
        let server = replacement(&format!("ns1.{ZONE}"), &[LabBind::V4, LabBind::V6]);
        bind.change(lab, &format!("{server}\n{}", replacement(API, &[API_V4, API_V6])));

        // Some homes can only send updates to another port than 53.
        let rule = "meta l4proto { tcp, udp } th dport 5300 dnat";
        let rules = format!("{rule} ip to {}:53; {rule} ip6 to [{}]:53;", LabBind::V4, LabBind::V6);
        lab.nft(
            LabHost::INTERNET,
            &format!(
                "table inet updates {{ chain port {{ type nat hook prerouting priority -100; \
                 {rules} }}; }}"
            ),
        );

        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        cloudflare.add_zone(FakeZone::new(ZONE));

        let state = Arc::default();
        let identity = authority.issue(&[API, DUCK_DNS_API], CertificateValidity::Current);
        let servers = [format!("{API_V4}:443"), format!("[{API_V6}]:443")].map(|address| {
            let services = services(cloudflare.clone(), Arc::clone(&state));
            TestHttpServer::https_on(lab.listen(LabHost::INTERNET, &address), &identity, services)
        });
        Some(Self { kind, cloudflare, state, bind, _servers: servers })
    }

    /// The tables of the account and of the monitoring.
    pub(super) fn settings(&self) -> String {
        let key = KEYS[1];
        let account = match self.kind {
            ProviderKind::Direct | ProviderKind::Proxied => {
                format!(
                    "[providers.cloudflare]\n\
                     base_url = \"https://{API}/client/v4\"\n\
                     token = \"{TOKEN}\""
                )
            }
            ProviderKind::WriteOnly => {
                format!("[providers.dynv6]\nbase_url = \"https://{API}\"\ntoken = \"{TOKEN}\"")
            }
            ProviderKind::Namecheap => format!(
                "[providers.namecheap-dynamic]\n\
                 base_url = \"https://{API}\"\n\
                 password = \"{TOKEN}\""
            ),
            ProviderKind::DuckDns => format!("[providers.duckdns]\ntoken = \"{TOKEN}\""),
            ProviderKind::NoIp => format!(
                "[providers.noip]\n\
                 base_url = \"https://{API}\"\n\
                 username = \"user\"\n\
                 password = \"{TOKEN}\""
            ),
            ProviderKind::Failover => format!(
                "[providers.route53]\n\
                 base_url = \"https://{API}\"\n\
                 access_key_id = \"AKIAIOSFODNN7EXAMPLE\"\n\
                 secret_access_key = \"{TOKEN}\""
            ),
            ProviderKind::NameServer => format!(
                "[providers.rfc2136]\nserver = \"ns1.{ZONE}:5300\"\nkey = \"{}:{}:{}\"",
                key.algorithm, key.name, key.secret
            ),
        };
        format!(
            "{account}\n\
             [notify.healthchecks]\n\
             ping_url = \"https://{API}/ping\"\n\
             [notify.webhook]\n\
             webhook_url = \"https://{API}/alarm\"\n\
             on = [\"failing\", \"refused\"]\n\
             [notify.recoveries]\n\
             type = \"webhook\"\n\
             webhook_url = \"https://{API}/recovery\"\n\
             on = [\"recovered\"]\n"
        )
    }

    pub(super) fn add_proxied_record(&self, address: &str) {
        self.add_record(FakeRecord::new(record_type(address), NAME, address).proxied());
    }

    pub(super) fn add_record(&self, record: FakeRecord) {
        self.cloudflare.add_record(ZONE, record);
    }

    /// Gives the name a further address, as a user does at the provider.
    pub(super) fn add_address(&self, lab: &NetworkLab, address: &str) {
        let rtype = record_type(address);
        if self.kind == ProviderKind::NameServer {
            return self.bind.change(lab, &format!("update add {NAME} 60 {rtype} {address}"));
        }

        self.add_record(FakeRecord::new(rtype, NAME, address));
        self.publish(lab);
    }

    pub(super) fn delete_address(&self, lab: &NetworkLab, address: &str) {
        self.remove_record(address);
        self.bind.change(lab, &format!("update delete {NAME} {} {address}", record_type(address)));
    }

    /// Replaces the comment of the record with this address at Cloudflare.
    pub(super) fn set_comment(&self, address: &str, comment: &str) {
        self.remove_record(address);
        self.add_record(FakeRecord::new(record_type(address), NAME, address).comment(comment));
    }

    fn remove_record(&self, address: &str) {
        for record in self.records().iter().filter(|record| record.content == address) {
            self.cloudflare.remove_record(&record.id);
        }
    }

    /// Whether the name server returns this address.
    pub(super) fn has_address(&self, lab: &NetworkLab, address: &str) -> bool {
        self.publish(lab);
        let query = ["+short", NAME, record_type(address)];
        lab.dig(LabHost::INTERNET, LabBind::V4, &query).lines().any(|line| line == address)
    }

    /// The records that the API has, IPv4 first.
    pub(super) fn records(&self) -> Vec<FakeRecord> {
        let mut records = self.cloudflare.records(ZONE);
        records.sort_by_key(|record| record.rtype.clone());
        records
    }

    /// Copies these records to the name server. One proxied record hides all.
    pub(super) fn publish(&self, lab: &NetworkLab) {
        if self.kind == ProviderKind::NameServer {
            return;
        }

        let records = self.records();
        let own: Vec<&str> = records.iter().map(|record| record.content.as_str()).collect();
        let is_proxied = records.iter().any(|record| record.proxied);
        self.bind.change(lab, &replacement(NAME, if is_proxied { &PROXY } else { &own }));
    }

    /// Lets the name server return another address, whatever the API has.
    pub(super) fn publish_other_address(&self, lab: &NetworkLab) {
        self.publish_addresses(lab, &[OTHER_ADDRESS]);
    }

    /// The same with these addresses.
    pub(super) fn publish_addresses(&self, lab: &NetworkLab, addresses: &[&str]) {
        self.bind.change(lab, &replacement(NAME, addresses));
    }

    /// Makes a name an alias at the name server and at the API.
    pub(super) fn add_alias(&self, lab: &NetworkLab, name: &str, target: &str) {
        self.add_record(FakeRecord::new("CNAME", name, target));
        self.bind.change(lab, &replacement(name, &[target]));
    }

    /// Replaces the NS records of the zone by servers with these addresses. Resolvers still ask
    /// BIND.
    pub(super) fn set_name_servers(&self, lab: &NetworkLab, addresses: &[String]) {
        let mut lines = Vec::new();
        for (index, address) in addresses.iter().enumerate() {
            lines.push(replacement(&format!("public{index}.{ZONE}"), &[address]));
            lines.push(format!("update add {ZONE} 60 NS public{index}.{ZONE}"));
        }
        lines.push(format!("update delete {ZONE} NS ns1.{ZONE}"));
        self.bind.change(lab, &lines.join("\n"));
    }

    pub(super) fn unpublish(&self, lab: &NetworkLab) {
        self.bind.change(lab, &replacement(NAME, &[]));
    }

    pub(super) fn delete_records(&self, lab: &NetworkLab) {
        for record in self.records() {
            self.cloudflare.remove_record(&record.id);
        }
        self.unpublish(lab);
    }

    /// Makes the API fail.
    pub(super) fn go_down(&self) {
        self.state().is_down = true;
    }

    pub(super) fn come_back(&self) {
        self.state().is_down = false;
    }

    /// How many requests the API has received while it was down.
    pub(super) fn failed_requests(&self) -> usize {
        self.state().failed_requests
    }

    /// Makes the write-only provider accept IPv6 addresses without storing them.
    pub(super) fn keep_only_ipv4(&self) {
        self.state().keeps_only_ipv4 = true;
    }

    pub(super) fn revoke_token(&self) {
        self.state().is_revoked = true;
        self.cloudflare.remove_token(TOKEN);
        self.bind.revoke(KEYS[1]);
    }

    /// A number that grows with each update from the home.
    pub(super) fn writes(&self) -> usize {
        let at_name_server =
            self.bind.log().matches(&format!("key {}: updating zone", KEYS[1].name)).count();
        self.cloudflare.writes().len() + self.state().updates + at_name_server
    }

    /// How often the write-only provider has received this address.
    pub(super) fn updates_with(&self, address: IpAddr) -> usize {
        self.state().sent_addresses.iter().filter(|sent| sent.parse() == Ok(address)).count()
    }

    /// The number of notifications that a record is up to date again.
    pub(super) fn recoveries(&self) -> usize {
        self.state().recoveries
    }

    /// The number of notifications about problems.
    pub(super) fn alarms(&self) -> usize {
        self.state().alarms.len()
    }

    /// These notifications.
    pub(super) fn alarm_messages(&self) -> Vec<Value> {
        self.state().alarms.clone()
    }

    pub(super) fn pings(&self) -> Vec<bool> {
        self.state().pings.clone()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("the mutex is not poisoned")
    }
}

fn record_type(value: &str) -> &'static str {
    match value.parse() {
        Ok(IpAddr::V4(_)) => "A",
        Ok(IpAddr::V6(_)) => "AAAA",
        Err(_) => "CNAME",
    }
}

/// The lines for `nsupdate` that give a name these addresses.
fn replacement(name: &str, addresses: &[&str]) -> String {
    let mut lines = vec![format!("update delete {name}")];
    lines.extend(
        addresses
            .iter()
            .map(|address| format!("update add {name} 60 {} {address}", record_type(address))),
    );
    lines.join("\n")
}

/// All HTTP services, by their paths.
fn services(cloudflare: FakeCloudflare, state: Arc<Mutex<State>>) -> Handler {
    Arc::new(move |request| {
        let mut state = state.lock().expect("the mutex is not poisoned");
        let mut response = reply(200, "OK");
        match request.uri().path() {
            "/api/update" if !state.is_down => {
                response =
                    update(request.uri().query().unwrap_or_default(), &cloudflare, &mut state);
            }
            "/nic/update" if request.uri().query().is_some_and(|query| query.contains(ALIAS)) => {
                response = reply(200, "nohost");
            }
            "/nic/update" => {
                let query = request.uri().query().unwrap_or_default().replace("myip=", "ipv4=");
                let query = query.replace("%2C", ",").replace(',', "&ipv6=");
                let is_accepted = update(&query, &cloudflare, &mut state).status() == 200;
                response = if is_accepted { reply(200, "good") } else { reply(401, "badauth") };
            }
            "/update" if request.uri().query().is_some_and(|query| query.contains("domains=")) => {
                let query = request.uri().query().unwrap_or_default().replace("&ip=", "&ipv4=");
                let is_accepted = update(&query, &cloudflare, &mut state).status() == 200;
                let address = state.sent_addresses.last().expect("an address");
                let success = format!("OK\n{address}\n\nUPDATED");
                response = reply(200, if is_accepted { success } else { "KO".to_owned() });
            }
            "/update" => {
                let query = request.uri().query().unwrap_or_default().replace("&ip=", "&ipv4=");
                update(&query, &cloudflare, &mut state);
                let address = state.sent_addresses.last().expect("an address");
                response = reply(200, format!("<IP>{address}</IP><ErrCount>0</ErrCount>"));
            }
            "/alarm" => {
                state.alarms.push(serde_json::from_slice(request.body()).expect("JSON"));
            }
            "/recovery" => state.recoveries += 1,
            "/ping" => state.pings.push(true),
            "/ping/fail" => state.pings.push(false),
            "/ping/start" => {}
            _ if state.is_down => {
                state.failed_requests += 1;
                response = reply(502, "");
            }
            path if path.starts_with("/2013-04-01/") && request.method() == Method::GET => {
                response = read_failover(path);
            }
            _ => return cloudflare.handler()(request),
        }
        Box::pin(ready(response))
    })
}

/// <https://dynv6.com/docs/apis>
fn update(query: &str, store: &FakeCloudflare, state: &mut State) -> Response<Bytes> {
    state.updates += 1;
    if state.is_revoked {
        return reply(401, "invalid authentication token");
    }

    for (_, address) in
        form_urlencoded::parse(query.as_bytes()).filter(|(key, _)| key.starts_with("ipv"))
    {
        state.sent_addresses.push(address.to_string());
        let rtype = record_type(&address);
        if state.keeps_only_ipv4 && rtype != "A" {
            continue;
        }

        for old in store.records(ZONE).iter().filter(|record| record.rtype == rtype) {
            store.remove_record(&old.id);
        }
        store.add_record(ZONE, FakeRecord::new(rtype, NAME, &address));
    }
    reply(200, "addresses updated")
}

/// <https://docs.aws.amazon.com/Route53/latest/APIReference/API_ListResourceRecordSets.html>
fn read_failover(path: &str) -> Response<Bytes> {
    let set = |role: &str, address: &str| {
        format!(
            "<ResourceRecordSet><Name>{NAME}.</Name><Type>A</Type>\
             <SetIdentifier>{role}</SetIdentifier><Failover>{role}</Failover><TTL>60</TTL>\
             <ResourceRecords><ResourceRecord><Value>{address}</Value></ResourceRecord>\
             </ResourceRecords></ResourceRecordSet>"
        )
    };

    let (root, list) = if path.ends_with("/rrset") {
        let sets = set("PRIMARY", OTHER_ADDRESS) + &set("SECONDARY", "11.22.33.1");
        (
            "ListResourceRecordSetsResponse",
            format!("<ResourceRecordSets>{sets}</ResourceRecordSets>"),
        )
    } else {
        let zone = format!("<HostedZone><Id>/hostedzone/Z1</Id><Name>{ZONE}.</Name></HostedZone>");
        ("ListHostedZonesByNameResponse", format!("<HostedZones>{zone}</HostedZones>"))
    };
    reply(200, format!("<{root}>{list}<IsTruncated>false</IsTruncated></{root}>"))
}
