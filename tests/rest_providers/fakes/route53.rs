//! Amazon Route 53, based on <https://docs.aws.amazon.com/Route53/latest/APIReference/>. There are
//! also separate tests with moto.

use crate::fake::{Fake, Features, Reply};
use crate::fake_request::Asked;
use crate::host_names::HostNames;
use crate::running_fake::{NAME, RunningFake, ZONE, key};
use crate::signatures::is_signed_v4;
use crate::store::{FakeRecord, Store};
use dynflare_core::Timestamp;
use dynflare_core::fault::FaultClass;
use dynflare_core::record::RecordType;
use dynflare_net::secret::Secret;
use dynflare_net::{Network, NetworkSettings};
use dynflare_provider::{Adapter, ProviderAccount, RequestBudgets, registry, rest};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use serde_json::{Value, json};

pub(crate) struct Route53;

const KEY_ID: &str = "AKIAIOSFODNN7EXAMPLE";
const SECRET: &str = "s3cr3t/K7MDENG/bPxRfiCYEXAMPLEKEY";

fn xml(status: u16, name: &str, inner: &str) -> Reply {
    let body = format!(
        "<?xml version=\"1.0\"?>\n<{name} \
         xmlns=\"https://route53.amazonaws.com/doc/2013-04-01/\">{inner}</{name}>"
    );
    let mut response = reply(status, body);
    response.headers_mut().insert("content-type", "text/xml".parse().expect("a media type"));
    response
}

fn error(status: u16, code: &str, message: &str) -> Reply {
    let inner = format!(
        "<Error><Type>Sender</Type><Code>{code}</Code><Message>{message}</Message></Error>\
         <RequestId>1</RequestId>"
    );
    xml(status, "ErrorResponse", &inner)
}

fn batch(message: &str) -> Reply {
    xml(400, "InvalidChangeBatch", &format!("<Messages><Message>[{message}]</Message></Messages>"))
}

/// The texts between each pair of these tags.
fn all<'t>(text: &'t str, tag: &str) -> Vec<&'t str> {
    let (open, close) = (format!("<{tag}>"), format!("</{tag}>"));
    text.split(open.as_str()).skip(1).filter_map(|part| part.split(close.as_str()).next()).collect()
}

fn escaped(name: &str) -> String {
    format!("{}.", name.replace('*', "\\052"))
}

fn zones(store: &Store, from: usize, most: usize) -> String {
    let shown = store.zones.iter().skip(from).take(most).map(|zone| {
        format!(
            "<HostedZone><Id>/hostedzone/Z{}</Id><Name>{}.</Name>\
             <CallerReference>1</CallerReference><Config><PrivateZone>false</PrivateZone></Config>\
             </HostedZone>",
            zone.id, zone.name
        )
    });
    let shown: String = shown.collect();
    let next =
        store.zones.get(from + most).map(|zone| format!("<NextMarker>Z{}</NextMarker>", zone.id));
    let is_cut = next.is_some();
    format!(
        "<HostedZones>{shown}</HostedZones>\
         <IsTruncated>{is_cut}</IsTruncated>{}<MaxItems>{most}</MaxItems>",
        next.unwrap_or_default()
    )
}

fn quoted(record: &FakeRecord) -> String {
    if record.rtype == "TXT" {
        format!("&quot;{}&quot;", record.value)
    } else {
        HostNames::Any.show(&record.rtype, &record.value, &record.zone)
    }
}

/// The elements of an RRset before its TTL and after its records.
fn other_elements(record: &FakeRecord) -> (String, String) {
    let policy = format!("<SetIdentifier>{}</SetIdentifier><Weight>10</Weight>", record.line);
    let health_check = record.extra["HealthCheckId"].as_str();
    let health_check = health_check.map(|id| format!("<HealthCheckId>{id}</HealthCheckId>"));
    (if record.line.is_empty() { String::new() } else { policy }, health_check.unwrap_or_default())
}

/// The RRsets from a name, type and set identifier on, in the order of their reversed labels.
fn sets(store: &Store, zone: &str, asked: &Asked) -> Reply {
    let order = |name: &str, rtype: &str, line: &str| {
        let labels: Vec<String> =
            name.trim_end_matches('.').split('.').rev().map(str::to_owned).collect();
        (labels, rtype.to_owned(), line.to_owned())
    };
    let parameter = |key: &str| asked.asks(key).unwrap_or_default();
    let from = order(parameter("name"), parameter("type"), parameter("identifier"));
    let most = asked.number("maxitems").unwrap_or(300);
    let all = store.of(zone, None, None).into_iter();
    let mut keys: Vec<_> =
        all.map(|record| order(&record.name, &record.rtype, &record.line)).collect();
    keys.sort();
    keys.dedup();
    keys.retain(|key| *key >= from);
    let name_of = |labels: &[String]| labels.iter().rev().cloned().collect::<Vec<_>>().join(".");
    let shown = keys.iter().take(most).map(|(labels, rtype, line)| {
        let own = store.of(zone, Some(&name_of(labels)), Some(rtype)).into_iter();
        let own: Vec<_> = own.filter(|record| record.line == *line).collect();
        let records = own.iter().map(|record| {
            format!("<ResourceRecord><Value>{}</Value></ResourceRecord>", quoted(record))
        });
        let (before, after) = other_elements(own[0]);
        if own[0].is_foreign {
            return format!(
                "<ResourceRecordSet><Name>{}</Name><Type>{rtype}</Type>{before}<AliasTarget>\
                 <HostedZoneId>Z1</HostedZoneId><DNSName>{}.</DNSName>\
                 <EvaluateTargetHealth>false</EvaluateTargetHealth></AliasTarget>\
                 </ResourceRecordSet>",
                escaped(&own[0].name),
                own[0].value
            );
        }
        format!(
            "<ResourceRecordSet><Name>{}</Name><Type>{rtype}</Type>{before}<TTL>{}</TTL>\
             <ResourceRecords>{}</ResourceRecords>{after}</ResourceRecordSet>",
            escaped(&own[0].name),
            own[0].ttl,
            records.collect::<String>()
        )
    });
    let shown: String = shown.collect();
    let next = keys.get(most).map(|(labels, rtype, line)| {
        let identifier = format!("<NextRecordIdentifier>{line}</NextRecordIdentifier>");
        format!(
            "<NextRecordName>{}</NextRecordName><NextRecordType>{rtype}</NextRecordType>{}",
            escaped(&name_of(labels)),
            if line.is_empty() { "" } else { &identifier }
        )
    });
    let is_cut = next.is_some();
    let next = next.unwrap_or_default();
    xml(
        200,
        "ListResourceRecordSetsResponse",
        &format!(
            "<ResourceRecordSets>{shown}</ResourceRecordSets>\
             <IsTruncated>{is_cut}</IsTruncated>{next}"
        ),
    )
}

/// The text between two others.
fn between<'t>(text: &'t str, start: &str, end: &str) -> &'t str {
    let rest = text.split_once(start).map_or("", |(_, rest)| rest);
    rest.split_once(end).map_or("", |(found, _)| found)
}

fn change(store: &mut Store, zone: &str, body: &str) -> Reply {
    let mut after = store.clone();
    for change in all(body, "Change") {
        let (name, rtype) = (all(change, "Name")[0].trim_end_matches('.'), all(change, "Type")[0]);
        let line = between(change, "<SetIdentifier>", "</SetIdentifier>").to_owned();
        let ttl: u32 = all(change, "TTL")[0].parse().expect("a TTL");
        let mut values: Vec<String> = all(change, "Value")
            .iter()
            .filter_map(|value| HostNames::Any.read(rtype, &value.replace("&quot;", ""), zone))
            .collect();
        values.sort();
        let others = (
            between(change, "</Type>", "<TTL>").to_owned(),
            between(change, "</ResourceRecords>", "</ResourceRecordSet>").to_owned(),
        );
        let there: Vec<FakeRecord> =
            after.of(zone, Some(name), Some(rtype)).into_iter().cloned().collect();
        let (own, rest): (Vec<_>, Vec<_>) =
            there.into_iter().partition(|record| record.line == line);
        let mut current: Vec<&str> = own.iter().map(|record| record.value.as_str()).collect();
        current.sort_unstable();
        let same = current == values
            && own.iter().all(|record| record.ttl == ttl && other_elements(record) == others);
        let set = format!("resource record set [name='{name}.', type='{rtype}']");
        match all(change, "Action")[0] {
            "CREATE" if !own.is_empty() => {
                return batch(&format!("Tried to create {set} but it already exists"));
            }
            "CREATE" if rest.iter().any(|record| record.line.is_empty() != line.is_empty()) => {
                return batch(&format!(
                    "{set} cannot be created as a non-weighted set exists with the same name"
                ));
            }
            "DELETE" if own.is_empty() => {
                return batch(&format!("Tried to delete {set} but it was not found"));
            }
            "DELETE" if !same => {
                return batch(&format!(
                    "Tried to delete {set} but the values provided do not match the current values"
                ));
            }
            "CREATE" => {
                let health_check = between(&others.1, "<HealthCheckId>", "</HealthCheckId>");
                let extra = if health_check.is_empty() {
                    Value::Null
                } else {
                    json!({ "HealthCheckId": health_check })
                };
                for value in values {
                    // Unchanged records of the previous RRset keep their identifiers.
                    let mut before = store.of(zone, Some(name), Some(rtype)).into_iter();
                    let before = before.rfind(|old| old.value == value && old.line == line);
                    let id = before.map_or_else(|| after.id(), |old| old.id.clone());
                    let record = FakeRecord {
                        id,
                        zone: zone.to_owned(),
                        name: name.to_owned(),
                        rtype: rtype.to_owned(),
                        value,
                        ttl,
                        line: line.clone(),
                        extra: extra.clone(),
                        ..FakeRecord::default()
                    };
                    if other_elements(&record) != others {
                        return error(400, "InvalidInput", "invalid XML");
                    }
                    after.records.push(record);
                }
            }
            "DELETE" => after.records.retain(|record| !own.contains(record)),
            other => return error(400, "InvalidInput", other),
        }
    }
    *store = after;
    let info = "<ChangeInfo><Id>/change/C1</Id><Status>PENDING</Status>\
        <SubmittedAt>2026-01-01T00:00:00Z</SubmittedAt></ChangeInfo>";
    xml(200, "ChangeResourceRecordSetsResponse", info)
}

impl Fake for Route53 {
    fn id(&self) -> &'static str {
        "route53"
    }

    fn features(&self) -> Features {
        Features {
            line: Some("here"),
            disabled: false,
            foreign: false,
            inherited_ttl: false,
            short_ttl: None,
            attributes: r#"{"HealthCheckId":"kept"}"#,
        }
    }

    fn mixes_lines(&self) -> bool {
        false
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[
            ("access_key_id", KEY_ID),
            ("secret_access_key", SECRET),
            ("session_token", "s3cr3t-session"),
        ]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        asked.header("x-amz-security-token") == Some("s3cr3t-session")
            && is_signed_v4(asked, KEY_ID, SECRET, "route53")
    }

    fn shut_out(&self) -> Reply {
        error(403, "InvalidClientTokenId", "The security token included in the request is invalid")
    }

    fn busy(&self) -> Reply {
        error(400, "Throttling", "Rate exceeded")
    }

    fn broken(&self) -> Reply {
        error(
            503,
            "ServiceUnavailable",
            "The request has failed due to a temporary failure of the server",
        )
    }

    fn zone_busy(&self) -> Option<Reply> {
        let text = "The request was rejected because Route 53 was still processing a prior \
                    request.";
        Some(error(400, "PriorRequestNotComplete", text))
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        match (method, route.as_slice()) {
            ("GET", ["2013-04-01", "hostedzone"]) => {
                let is_marked = |id: &str| asked.asks("marker") == Some(&format!("Z{id}"));
                let from = store.zones.iter().position(|zone| is_marked(&zone.id)).unwrap_or(0);
                let most = asked.number("maxitems").unwrap_or(100).min(100);
                xml(200, "ListHostedZonesResponse", &zones(store, from, most))
            }
            ("GET", ["2013-04-01", "hostedzonesbyname"]) => {
                let wanted = asked.asks("dnsname").unwrap_or_default().trim_end_matches('.');
                // The list begins with the requested zone, or with the one that would follow it.
                let from = store.zones.iter().position(|zone| zone.name == wanted).unwrap_or(0);
                xml(200, "ListHostedZonesByNameResponse", &zones(store, from, 100))
            }
            (_, ["2013-04-01", "hostedzone", id, "rrset"]) => {
                let zone = id
                    .strip_prefix('Z')
                    .and_then(|id| store.zone(id))
                    .map(|zone| zone.name.clone());
                match (method, zone) {
                    (_, None) => error(
                        404,
                        "NoSuchHostedZone",
                        &format!("No hosted zone found with ID: {id}"),
                    ),
                    ("GET", Some(zone)) => sets(store, &zone, asked),
                    (_, Some(zone)) => change(store, &zone, &asked.body),
                }
            }
            _ => error(400, "InvalidInput", &asked.target),
        }
    }
}

#[dynflare_testkit::test]
async fn never_changes_an_alias() {
    let alias = |line: &str| FakeRecord {
        is_foreign: true,
        line: line.to_owned(),
        ..FakeRecord::address("lb.example.net")
    };
    let key = key(NAME, RecordType::A);
    let world = RunningFake::filled(&Route53, |store| drop(store.insert(alias("")))).await;
    let fault =
        world.adapter.get(&world.zone().await, &key).await.expect_err("the name is an alias");
    assert_eq!(fault.class, FaultClass::Invalid, "{fault}");
    assert!(fault.what.starts_with("home.example.org A is an alias "), "{fault}");

    let world = RunningFake::filled(&Route53, |store| {
        store.insert(alias("there"));
        store.insert(FakeRecord { line: "here".to_owned(), ..FakeRecord::address("192.0.2.1") });
    })
    .await;
    assert_eq!(world.get(&key).await.values, ["192.0.2.1"]);
    world.change(&key, &["192.0.2.2"]).await.expect("the other record is changed");
    assert_eq!(world.values(NAME, "A"), ["192.0.2.2", "lb.example.net"]);
}

#[dynflare_testkit::test]
async fn a_key_for_one_zone_finds_the_zone_of_a_name() {
    let mut store = Store::default();
    store.add_zone(ZONE);
    store.add(NAME, "A", "192.0.2.1", 60);
    store.add(ZONE, "NS", "ns.example.net", 60);
    let id = format!("Z{}", store.zones[0].id);

    let server = TestHttpServer::http(handler(move |request| {
        let asked = Asked::new(&request);
        std::future::ready(if asked.path.ends_with("/rrset") {
            Route53.answer(&mut store.clone(), &asked)
        } else {
            error(403, "AccessDenied", "not authorized to perform: route53:ListHostedZones")
        })
    }))
    .await;

    let fields = Route53.fields().iter().copied().chain([("hosted_zone_id", id.as_str())]);
    let account = ProviderAccount {
        provider: registry::find("route53").expect("a provider"),
        base: Some(server.base().parse().expect("a base")),
        fields: fields.map(|(key, value)| (key, Secret::new(value))).collect(),
    };
    let network = Network::new(NetworkSettings::default());
    let opened = rest::open(&account, &network, &RequestBudgets::new(), || {
        Timestamp::from_secs(1_780_000_000)
    });
    let Some(Adapter::RrSets(adapter)) = opened else { panic!("Route 53 has RRsets") };

    let home = key(NAME, RecordType::A);
    let zone = adapter.find_zone(None, &home.name).await.expect("the ID selects the zone");
    assert_eq!(zone.name.as_str(), ZONE);
    assert_eq!(adapter.get(&zone, &home).await.expect("it is listed").values, ["192.0.2.1"]);
}
