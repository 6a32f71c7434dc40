//! Hetzner DNS in the Cloud API: <https://docs.hetzner.cloud/reference/cloud#zone-rrsets>.
//!
//! A change is an action that continues for up to 15 seconds after the response (recorded in 2026).
//! The action's status shows when it is complete. Values and TTL of an RRset are changed by two
//! different actions. An RRset whose TTL is `null` inherits that of the zone. Records may have
//! comments. The errors `conflict` and `locked` mean that another action is running.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "hetzner-cloud",
    name: "Hetzner Cloud DNS",
    source_operator: Some("hetzner"),
    types: ALL_TYPES,
    min_ttl: 60,
    // The default for a project, according to the API description.
    rates: &[RequestRate::requests(3_600, 3_600)],
    docs: "https://docs.hetzner.cloud/reference/cloud#zone-rrsets",
    credential_page: Some("https://console.hetzner.com/projects"),
    fields: &[AccountField::secret(
        "token",
        "an API token with the permission Read & Write, created in the project that contains the \
         zone; tokens of the old DNS Console do not work",
    )
    .also_from_env(&["HCLOUD_TOKEN", "HETZNER_API_TOKEN"])],
    usual_mistakes: Some("the token is from the old DNS Console, or is read-only"),
    evidence: ProviderTestEvidence::Recorded("2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.hetzner.cloud/v1",
    api: RestApi {
        texts: TextFormat::Quoted,
        host_names: HostNameFormat::TrailingDot,
        auth: ApiAuth::Bearer("token"),
        refusal,
        progress: |_, _, response| {
            let running = response.has_text("/action/status", "running");
            let id = running.then(|| response.id("/action/id").ok()).flatten()?;
            Some(ApiRequest::get(format!("/zones/actions/{id}")))
        },
        extras: &Extras,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| ApiRequest::get(format!("/zones/{name}"))),
        request: |query| ApiRequest::get("/zones").paged(PAGES, query.page),
        read: ZoneListReader::CustomArray {
            list: |response| match response.pointer("/zone") {
                Some(single) => Ok(std::slice::from_ref(single)),
                None => response.items("/zones"),
            },
            id: "/id",
            name: "/name",
            next: NextPage::InResponse(|response| {
                response.number("/meta/pagination/next_page").map(|next| next.to_string())
            }),
        },
    }),
    list_records: records_request,
    read_records: RecordListReader::Json { list: "/rrsets", item: RRSET, next: NextPage::None },
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| ApiRequest::delete(path(set, "")),
    },
};

/// The pages of zones, with the maximum size.
const PAGES: Paging = Paging::by_number(("per_page", 50), "page");

const PROTECTION_HINT: &str =
    "the record is protected against changes; remove its protection at Hetzner";

const RRSET: RecordPointers = RecordPointers {
    id: None,
    records: Some("/records"),
    value: "/value",
    ..RecordPointers::DEFAULT
};

/// The path of an RRset, or of one of its actions.
fn path(query: &RecordQuery<'_>, action: &str) -> String {
    format!("/zones/{}/rrsets/{}/{}{action}", query.zone.id, query.name_segment(), query.rtype())
}

/// `type` can be repeated, as in Hetzner's own library:
/// <https://github.com/hetznercloud/hcloud-go>.
fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    let request = ApiRequest::get(format!("/zones/{}/rrsets", query.zone.id));
    let request = if query.is_for_both_families() {
        request.query("type", "A").query("type", "AAAA")
    } else {
        request.query("type", query.key.rtype)
    };
    request.query("name", query.relative_name("@"))
}

fn change_ttl(set: &NewRrSet<'_>) -> ApiRequest {
    ApiRequest::post(path(set, "/actions/change_ttl"), json!({ "ttl": set.ttl }))
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let action = response.has_text("/action/status", "error");
    let at = if action { "/action/error/code" } else { "/error/code" };
    let code = response.optional_text(at);
    let refusal = if action {
        let output = response.optional_text("/action/error/message").unwrap_or("the action failed");
        ApiRefusal::new(FaultClass::Invalid, output)
    } else {
        ApiRefusal::from_status(response)?
    };
    let class = match code {
        Some("conflict" | "locked") => FaultClass::Unavailable,
        Some("token_readonly") => FaultClass::Denied,
        Some("protected") => FaultClass::Invalid,
        _ => refusal.class,
    };
    let refusal = refusal.with_class(class).with_code(code.unwrap_or_default());

    Some(match code {
        // An action that has failed stays failed, so asking for its status again would not help.
        Some("locked") if !action => refusal.of_busy_zone(),
        Some("protected") => refusal.with_hint(PROTECTION_HINT),
        Some("token_readonly") => refusal.explained(
            "Hetzner rejected the credentials, because the token is read-only",
            "create a token with the permission Read & Write, and use it as `token`",
        ),
        // The old API is closed (<https://github.com/acmesh-official/acme.sh/issues/6554>).
        Some("unauthorized") => refusal.explained(
            "Hetzner rejected the credentials; tokens of the old DNS Console do not work",
            "create a token in the project that contains the zone, and use it as `token`",
        ),
        _ => refusal,
    })
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    if !set.current.is_empty() && !set.changes_values() {
        return change_ttl(set);
    }
    let records = set.records.iter().map(|member| {
        let comment = member.previous.and_then(|item| item.json.optional_text("/comment"));
        json!({ "value": member.value }).with_optional("comment", comment)
    });
    let body = json!({ "records": records.collect_vec() });
    if set.current.is_empty() {
        return ApiRequest::post(path(set, "/actions/add_records"), body.with("ttl", set.ttl));
    }
    ApiRequest::post(path(set, "/actions/set_records"), body)
}

struct Extras;

impl ApiExtras for Extras {
    fn update_ttl_request(&self, set: &NewRrSet<'_>) -> Option<ApiRequest> {
        (set.changes_values() && set.changes_ttl()).then(|| change_ttl(set))
    }
}
