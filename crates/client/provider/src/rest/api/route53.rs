//! Amazon Route 53: <https://docs.aws.amazon.com/Route53/latest/APIReference/>.
//!
//! The API uses XML. A batch of changes is applied completely or not. A deletion must contain the
//! exact content of the RRset. So one batch deletes the old RRset and creates the new one, and it
//! fails if the RRset has changed in the meantime. Private zones are ignored, because they may have
//! the same name as a public one.
//!
//! With a routing policy, a name and type have several RRsets with set identifiers, so each of them
//! is a line. Their other elements, such as weight and health check, are sent back in the same
//! order. Aliases and the RRsets of a traffic policy are never changed.
//!
//! A policy cannot limit the listing of zones to one zone
//! (<https://github.com/acmesh-official/acme.sh/issues/65>).

use crate::rest::prelude::*;
use crate::rest::sign::{body_bytes, sha256_hex, sigv4};
use dynflare_net::text::xml::{Element, escaped};

const INFO: ProviderInfo = ProviderInfo {
    id: "route53",
    name: "Amazon Route 53",
    source_operator: Some("amazon"),
    types: ALL_TYPES,
    // A burst of 50, then 10 per second:
    // <https://docs.aws.amazon.com/Route53/latest/DeveloperGuide/throttling-api-requests.html>.
    rates: &[RequestRate::requests(50, 5)],
    usual_mistakes: Some(
        "the policy lacks route53:ListResourceRecordSets; it allows the listing of zones only for \
         one zone instead of all resources; it only allows the action UPSERT instead of CREATE and \
         DELETE; temporary credentials are used without `session_token`",
    ),
    docs: "https://docs.aws.amazon.com/Route53/latest/APIReference/",
    credential_page: Some("https://console.aws.amazon.com/iam/home?#/users"),
    fields: &[
        AccountField::plain(
            "access_key_id",
            "the ID of an access key with the permissions route53:ListHostedZones, \
             ListHostedZonesByName, ListResourceRecordSets and ChangeResourceRecordSets; allow the \
             first two for all resources",
        )
        .also_from_env(&["AWS_ACCESS_KEY_ID"]),
        AccountField::secret("secret_access_key", "the secret access key")
            .also_from_env(&["AWS_SECRET_ACCESS_KEY"]),
        AccountField::secret("session_token", "the session token, only for temporary credentials")
            .optional()
            .also_from_env(&["AWS_SESSION_TOKEN"]),
        AccountField::plain(
            "hosted_zone_id",
            "the hosted zone ID, only needed if the access key cannot list hosted zones",
        )
        .optional()
        .also_from_env(&["AWS_HOSTED_ZONE_ID"]),
        AccountField::plain(
            "region",
            "the region for signing requests (default: us-east-1), only needed for other AWS \
             partitions",
        )
        .optional(),
    ],
    evidence: ProviderTestEvidence::Servers("moto, an AWS emulator"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://route53.amazonaws.com",
    api: RestApi {
        texts: TextFormat::Quoted,
        host_names: HostNameFormat::Any,
        auth: ApiAuth::Custom(authorize),
        refusal,
        extras: &Extras,
        bulk: Some(change),
        ..RestApi::DEFAULT
    },
    zones: Some(ZONES),
    list_records: |query| {
        // The list starts at this name and type.
        ApiRequest::get(sets_path(query))
            .query("name", query.absolute_name())
            .query("type", query.key.rtype)
            .query("maxitems", PAGE)
            .optional_query("identifier", query.page)
    },
    read_records: RecordListReader::CustomPage(read_records),
    writes: ApiWrites::Changes(change),
};

const ZONES: ZoneList = ZoneList {
    search: ZoneSearch::ByRequest(|_, name| {
        ApiRequest::get(format!("{VERSION}/hostedzonesbyname")).query("dnsname", format!("{name}."))
    }),
    request: |query| {
        ApiRequest::get(format!("{VERSION}/hostedzone"))
            .query("maxitems", 100)
            .optional_query("marker", query.page)
    },
    read: ZoneListReader::CustomPage(read_zones),
};

/// The number of RRsets per page. The list contains all RRsets from a name on, so it is short.
const PAGE: usize = 10;

/// The version in the path of every request and in the namespace of every body.
const VERSION: &str = "/2013-04-01";

fn sets_path(query: &RecordQuery<'_>) -> String {
    zone_sets_path(query.account.find_value("hosted_zone_id").unwrap_or(&query.zone.id))
}

fn zone_sets_path(id: &str) -> String {
    format!("{VERSION}/hostedzone/{}/rrset", id.trim_start_matches("/hostedzone/"))
}

fn change(sets: &[NewRrSet<'_>]) -> ApiRequest {
    let mut changes = String::new();
    for new in sets {
        if let Some(first) = new.first() {
            let values = new.current.iter().map(|item| item.value.as_str()).collect_vec();
            changes += &set("DELETE", new, first.ttl, &values);
        }
        if !new.records.is_empty() {
            changes += &set("CREATE", new, new.ttl, &new.values());
        }
    }
    let body = format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n\
         <ChangeResourceRecordSetsRequest \
         xmlns=\"https://route53.amazonaws.com/doc{VERSION}/\"><ChangeBatch>\
         <Changes>{changes}</Changes></ChangeBatch></ChangeResourceRecordSetsRequest>"
    );
    ApiRequest::new(Method::POST, sets_path(&sets[0]))
        .body(RequestBody::Text("application/xml", body))
}

/// One change of a batch.
fn set(action: &str, set: &NewRrSet<'_>, ttl: Option<u32>, values: &[&str]) -> String {
    let other = |at: &str| set.json().and_then(|json| json.optional_text(at)).unwrap_or_default();
    let (before, after, ttl) = (other("/before"), other("/after"), ttl.unwrap_or_default());
    let record = |value: &&str| {
        format!("<ResourceRecord><Value>{}</Value></ResourceRecord>", escaped(value))
    };
    let records: String = values.iter().map(record).collect();
    format!(
        "<Change><Action>{action}</Action><ResourceRecordSet><Name>{}.</Name>\
         <Type>{}</Type>{before}<TTL>{ttl}</TTL>\
         <ResourceRecords>{records}</ResourceRecords>{after}</ResourceRecordSet></Change>",
        set.key.name, set.key.rtype
    )
}

/// The XML of the elements of an RRset, except those that `set` writes.
fn other_elements(elements: &[Element]) -> String {
    let written = ["Name", "Type", "TTL", "ResourceRecords"];
    elements.iter().filter(|element| !written.contains(&element.name.as_str())).map(xml).collect()
}

/// The XML of an element. Those of this API have no attributes.
fn xml(element: &Element) -> String {
    let children: String = element.children().iter().map(xml).collect();
    format!("<{0}>{1}{children}</{0}>", element.name, escaped(element.own_text()))
}

fn authorize(account: &ProviderAccount, request: &mut ApiRequest, signing: &SigningContext<'_>) {
    let region = account.find_value("region").unwrap_or("us-east-1");

    // AWS only requires this header for S3, but moto does not verify queries without it.
    let hash = sha256_hex(&body_bytes(request));
    request.header("x-amz-content-sha256", hash);
    sigv4::sign(request, signing, account, (region, "route53"));
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_status(response)?;
    let Ok(root) = response.xml() else { return Some(refusal) };
    // Most errors have the form `<ErrorResponse><Error><Code>`, but that of a rejected batch is
    // `<InvalidChangeBatch><Messages><Message>`. That of a wrong signature can be
    // `<InvalidSignatureException><Message>` (<https://github.com/rusoto/rusoto/issues/1650>).
    let (code, output) = if let Some(error) =
        root.find("Error").or_else(|| root.find("Errors/Error"))
    {
        (error.text_at("Code").unwrap_or_default(), error.text_at("Message").unwrap_or_default())
    } else {
        let message = root.find("Messages/Message").or_else(|| root.find("Message"));
        (root.name.as_str(), message.map_or_default(Element::own_text))
    };
    let class = match code {
        "NoSuchHostedZone" => FaultClass::NoSuchZone,
        "Throttling" | "ThrottlingException" | "TooManyRequestsException" => {
            FaultClass::RateLimited
        }
        "InvalidChangeBatch" if output.contains("but it already exists") => FaultClass::Unconfirmed,
        "InvalidChangeBatch" if output.contains("not found") || output.contains("do not match") => {
            FaultClass::Unconfirmed
        }
        _ => refusal.class,
    };
    let refusal = ApiRefusal::new(class, output).with_code(code);
    if code == "PriorRequestNotComplete" {
        return Some(refusal.of_busy_zone());
    }
    if code == "AccessDenied" && output.contains("route53:ListHostedZones") {
        return Some(refusal.explained(
            "the access key has no permission to list hosted zones",
            "allow route53:ListHostedZones and ListHostedZonesByName for all resources, or set \
             `hosted_zone_id` (ROUTE53_HOSTED_ZONE_ID)",
        ));
    }
    if code == "AccessDenied" && output.contains("route53:ChangeResourceRecordSets") {
        return Some(refusal.with_hint(
            "allow route53:ChangeResourceRecordSets for this record, with the actions CREATE and \
             DELETE; Dynflare does not use UPSERT",
        ));
    }
    Some(refusal)
}

fn read_zones(_page: Option<&str>, response: &ApiResponse) -> PageResult<ProviderZone> {
    let root = response.xml()?;
    let mut zones = Vec::new();
    for zone in root.require("HostedZones")?.all("HostedZone") {
        let id = zone.text_at("Id")?.trim_start_matches("/hostedzone/").to_owned();
        let is_private = zone.text_at("Config/PrivateZone") == Ok("true");
        let name = parse_name(zone.text_at("Name")?).filter(|_| !is_private);
        zones.extend(name.map(|name| ProviderZone { name, id }));
    }
    Ok(ListPage { items: zones, next: root.text_at("NextMarker").ok().map(str::to_owned) })
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    let root = response.xml()?;
    let is_here = |name: Option<&str>, rtype: Option<&str>| {
        name.is_some_and(|name| query.has_name(name))
            && rtype.is_some_and(|rtype| query.has_type(rtype))
    };
    let mut items = Vec::new();
    for set in root.require("ResourceRecordSets")?.all("ResourceRecordSet") {
        if !is_here(Some(set.text_at("Name")?), Some(set.text_at("Type")?)) {
            continue;
        }
        let line = set.text_at("SetIdentifier").ok();
        let record = ApiRecord { id: line.unwrap_or_default().to_owned(), ..ApiRecord::default() };
        let record = record.on_line(line, "");
        let has_traffic_policy = set.find("TrafficPolicyInstanceId").is_some();
        if let Some(alias) = set.find("AliasTarget/DNSName").filter(|_| !has_traffic_policy) {
            // Without a routing policy, an alias allows no other RRsets.
            let state = match line {
                Some(_) => RecordWritability::Foreign,
                None => RecordWritability::Exclusive,
            };
            items.push(ApiRecord { value: alias.own_text().to_owned(), state, ..record });
            continue;
        }
        let state = if has_traffic_policy {
            RecordWritability::Exclusive
        } else {
            RecordWritability::Active
        };
        let ttl = set.find("TTL").and_then(|ttl| ttl.own_text().parse().ok());
        let place =
            set.children().iter().position(|element| element.name == "TTL").unwrap_or_default();
        let (before, after) = set.children().split_at(place);
        let json = json!({ "before": other_elements(before), "after": other_elements(after) });
        for value in set.require("ResourceRecords")?.all("ResourceRecord") {
            let (value, json) = (value.text_at("Value")?.to_owned(), json.clone());
            items.push(ApiRecord { value, ttl, state, json, ..record.clone() });
        }
    }
    let text = |at: &str| root.text_at(at).ok();
    let is_more = text("IsTruncated") == Some("true")
        && is_here(text("NextRecordName"), text("NextRecordType"));
    let next = text("NextRecordIdentifier").filter(|_| is_more).map(str::to_owned);
    Ok(ListPage { items, next })
}

/// For an account with `hosted_zone_id`, whose access key may have no permission to search zones.
/// The first RRset of a zone has the name of the zone.
const ONE_ZONE: RestProvider = RestProvider {
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| {
            ApiRequest::get(zone_sets_path(query.account.value("hosted_zone_id")))
                .query("maxitems", 1)
        },
        read: ZoneListReader::Custom(|response| {
            let root = response.xml()?;
            let name = root.text_at("ResourceRecordSets/ResourceRecordSet/Name")?;
            let zone = parse_name(name).map(|name| ProviderZone::named(&name));
            Ok(Vec::from_iter(zone))
        }),
    }),
    ..ROW
};

struct Extras;

impl ApiExtras for Extras {
    fn row_for(&self, account: &ProviderAccount) -> Option<&'static RestProvider> {
        account.find_value("hosted_zone_id").map(|_| &ONE_ZONE)
    }
}
