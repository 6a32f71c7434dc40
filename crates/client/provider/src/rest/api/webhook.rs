//! Webhook providers for external-dns:
//! <https://kubernetes-sigs.github.io/external-dns/latest/docs/tutorials/webhook-provider/>. The
//! data types are defined in its source code (`endpoint/endpoint.go`, `endpoint/domain_filter.go`,
//! `plan/plan.go`).
//!
//! Such a provider returns all records in one list, and accepts changes as pairs of old and new
//! endpoints. Before a change, it must adjust the new endpoints to what it supports. It requires no
//! credentials, so it usually only listens on a loopback address. It reports a failure only by
//! status. Instead of zones, it has a domain filter. If it has no filter, or one with regular
//! expressions, it is assumed to serve every zone.
//!
//! Endpoints with a set identifier belong to a routing policy, so each of them is a line. The old
//! endpoint of a change is sent exactly as the provider returned it, because some providers compare
//! it with their data.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "webhook",
    name: "external-dns webhook",
    types: TYPES,
    docs: "https://kubernetes-sigs.github.io/external-dns/latest/docs/tutorials/webhook-provider/",
    fields: &[
        AccountField::plain("plain_http", "`yes` to allow an http:// URL for another machine")
            .optional(),
        AccountField::secret(
            "token",
            "a bearer token, if a proxy in front of the provider requires one",
        )
        .optional(),
        AccountField::plain("url", "the URL of the provider (default: http://localhost:8888)")
            .optional(),
    ],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "http://localhost:8888",
    api: RestApi {
        texts: TextFormat::Quoted,
        host_names: HostNameFormat::TrailingDotInSrv,
        base_url: |account| account.find_value("url").map(str::to_owned),
        settings_error,
        auth: ApiAuth::Custom(|account, request, _| {
            request.header("accept", MEDIA);
            if let Some(token) = account.find_value("token") {
                request.bearer(token);
            }
        }),
        prepare: |set| {
            Some(PreparedWrite {
                request: post("/adjustendpoints", &json!([endpoint(set, set.json())])),
                replace: adjusted_request,
            })
        },
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByParent,
        request: |_| ApiRequest::get("/"),
        read: ZoneListReader::Custom(read_zones),
    }),
    list_records: |_| ApiRequest::get("/records"),
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::RrSets {
        replace: |set| {
            // The adapter sends `adjusted_request` instead. This is the equivalent request without
            // adjustments.
            apply(set, &[endpoint(set, set.json())])
        },
        delete: |set| post("/records", &json!({ "delete": set.json().map(|json| [json]) })),
    },
};

/// The record types of external-dns that Dynflare supports.
pub(super) const TYPES: &[RecordType] = &[
    RecordType::A,
    RecordType::Aaaa,
    RecordType::Cname,
    RecordType::Mx,
    RecordType::Srv,
    RecordType::Txt,
];

/// The media type and version of the protocol.
const MEDIA: &str = "application/external.dns.webhook+json;version=1";

/// The records with this name and type in the list of all endpoints.
fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    // Go encodes an empty list as `null`.
    let all = if response.body_text().trim() == "null" { &[] } else { response.items("")? };
    let on_its_line = |record: ApiRecord| {
        let id = record.json.text_or_empty("/setIdentifier").to_owned();
        ApiRecord { id: id.clone(), ..record }.on_line(Some(&id), "")
    };
    Ok(read_endpoints(query, all)?.into_iter().map(on_its_line).collect())
}

/// The targets of the endpoints with this name and type, each with the JSON of its endpoint.
pub(super) fn read_endpoints(
    query: &RecordQuery<'_>,
    endpoints: &[Value],
) -> ListResult<ApiRecord> {
    let mut records = Vec::new();
    for endpoint in endpoints {
        let has_name = endpoint.optional_text("/dnsName").is_some_and(|name| query.has_name(name));
        if has_name && query.has_type(endpoint.text("/recordType")?) {
            let ttl = endpoint.ttl("/recordTTL").filter(|ttl| *ttl > 0);
            for target in endpoint.items("/targets")? {
                records.push(ApiRecord {
                    ttl,
                    json: endpoint.clone(),
                    ..ApiRecord::new(target.text("")?)
                });
            }
        }
    }
    Ok(records)
}

/// The endpoint for an RRset. Other fields of the current endpoint are kept.
pub(super) fn endpoint(set: &NewRrSet<'_>, current: Option<&Value>) -> Value {
    let new = json!({ "dnsName": set.full_name(), "recordType": set.rtype() });
    current
        .cloned()
        .unwrap_or(new)
        .with("targets", set.values())
        .with_optional("recordTTL", set.ttl)
}

fn post(path: &str, body: &Value) -> ApiRequest {
    ApiRequest::post(path, Value::Null).body(RequestBody::Text(MEDIA, body.to_string()))
}

fn apply(set: &NewRrSet<'_>, adjusted: &[Value]) -> ApiRequest {
    let changes = match set.first() {
        None => json!({ "create": adjusted }),
        Some(item) => json!({ "updateOld": [item.json], "updateNew": adjusted }),
    };
    post("/records", &changes)
}

fn settings_error(account: &ProviderAccount) -> Option<String> {
    let url = account.find_value("url")?;
    let base: dynflare_net::BaseUrl = url.parse().ok()?;
    let host = base.host();
    let is_here = host == "localhost"
        || host.ends_with(".localhost")
        || host.parse::<std::net::IpAddr>().is_ok_and(|address| address.is_loopback());
    let allows_http = matches!(account.value("plain_http"), "yes" | "true");
    (base.scheme() == dynflare_net::connection::base_url::UrlScheme::Http
        && !is_here
        && !allows_http)
        .then(|| {
            format!(
                "`url` would send requests to {host} without encryption; use https://, or set \
                 `plain_http = \"yes\"` (WEBHOOK_PLAIN_HTTP=yes)"
            )
        })
}

fn adjusted_request(
    set: &NewRrSet<'_>,
    prepared: &ApiResponse,
) -> Result<ApiRequest, InvalidResponse> {
    let adjusted = prepared.items("")?;
    if adjusted.is_empty() {
        return Err("the provider returned no adjusted record".into());
    }
    Ok(apply(set, adjusted))
}

fn read_zones(response: &ApiResponse) -> ListResult<ProviderZone> {
    let media: String = response.header("content-type").unwrap_or_default().split(' ').collect();
    if !media.eq_ignore_ascii_case(MEDIA) {
        return Err(InvalidResponse(format!("the media type is `{media}` instead of `{MEDIA}`")));
    }
    // Older providers call the list `filters`, and so does the published API description.
    let include = ["/include", "/filters"].iter().find_map(|at| response.pointer(at)?.as_array());
    let names = include.into_iter().flatten().filter_map(Value::as_str);
    let names = names.filter_map(|text| parse_name(text.trim_start_matches(['.', '*'])));
    Ok(names.map(|name| ProviderZone::named(&name)).collect())
}
