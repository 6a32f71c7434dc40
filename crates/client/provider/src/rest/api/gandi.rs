//! Gandi LiveDNS: <https://api.gandi.net/docs/livedns/>.
//!
//! The API returns 404 for both a missing RRset and a missing zone. Only a write shows the
//! difference.
//!
//! Every token expires (<https://github.com/rmbolger/Posh-ACME/issues/554>). The wrong kind of key
//! gets the same refusal as a token without permission
//! (<https://github.com/caddy-dns/gandi/issues/5>).

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "gandi",
    name: "Gandi LiveDNS",
    types: ALL_TYPES,
    min_ttl: 300,
    docs: "https://api.gandi.net/docs/livedns/",
    credential_page: Some("https://admin.gandi.net/organizations/account/pat"),
    fields: &[AccountField::secret(
        "token",
        "a personal access token with the permission to manage domain name technical \
         configurations; choose the longest validity, a year, and replace it before then",
    )
    .also_from_env(&["GANDI_PERSONAL_ACCESS_TOKEN"])],
    usual_mistakes: Some(
        "the token has expired; an API key is used instead of a personal access token",
    ),
    evidence: ProviderTestEvidence::Recorded("2020; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.gandi.net/v5/livedns",
    api: RestApi {
        texts: TextFormat::Quoted,
        host_names: HostNameFormat::TrailingDot,
        auth: ApiAuth::Bearer("token"),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| ApiRequest::get("/domains").paged(PAGES, query.page),
        read: ZoneListReader::Names { list: "", name: "/fqdn", next: PAGES.next },
    }),
    list_records: |query| {
        ApiRequest::get(if query.is_for_both_families() { name_path(query) } else { path(query) })
    },
    read_records: RecordListReader::CustomIfFound(read_records),
    writes: ApiWrites::RrSets {
        replace: |set| {
            let body = json!({ "rrset_ttl": set.ttl, "rrset_values": set.values() });
            ApiRequest::put(path(set), body)
        },
        delete: |set| ApiRequest::delete(path(set)),
    },
};

/// The pages of zones.
const PAGES: Paging = Paging::by_number(("per_page", 100), "page");

const RRSET: RecordPointers = RecordPointers {
    id: None,
    rtype: "/rrset_type",
    name: JsonNamePointer::Relative("/rrset_name"),
    records: Some("/rrset_values"),
    value: "",
    ttl: Some("/rrset_ttl"),
    ..RecordPointers::DEFAULT
};

/// The path of the list of all RRsets with a name.
fn name_path(query: &RecordQuery<'_>) -> String {
    format!("/domains/{}/records/{}", query.zone.id, query.name_segment())
}

/// The path of one RRset.
fn path(query: &RecordQuery<'_>) -> String {
    format!("{}/{}", name_path(query), query.key.rtype)
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let sets = if query.is_for_both_families() {
        response.items("")?
    } else {
        std::slice::from_ref(&response.json)
    };
    RRSET.read_records(sets, query)
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_status(response)?;
    if refusal.class != FaultClass::Denied {
        return Some(refusal);
    }

    Some(refusal.explained(
        "Gandi LiveDNS rejected the credentials; its tokens expire after a year at most",
        "create a new personal access token (not an API key) that may manage the technical \
         configuration of the domain, and use it as `token`",
    ))
}
