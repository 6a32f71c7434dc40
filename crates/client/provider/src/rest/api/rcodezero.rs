//! RcodeZero DNS: <https://my.rcodezero.at/openapi>.
//!
//! One request adds, updates or deletes a whole RRset. Reading returns the RRsets of the whole
//! zone, in pages. RRsets have the same format as in PowerDNS.

use crate::rest::api::powerdns::{RRSET, whole_rrset};
use crate::rest::prelude::*;
use std::slice::from_ref;

const INFO: ProviderInfo = ProviderInfo {
    id: "rcodezero",
    name: "RcodeZero DNS",
    types: ALL_TYPES,
    min_ttl: 60,
    docs: "https://my.rcodezero.at/openapi",
    credential_page: Some("https://my.rcodezero.at/enableapi"),
    fields: &[AccountField::secret(
        "token",
        "an API token with write access, created under Settings, API Settings (not the ACME token)",
    )
    .also_from_env(&["RCODEZERO_API_TOKEN"])],
    evidence: ProviderTestEvidence::Recorded("2019; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://my.rcodezero.at/api/v2",
    api: RestApi {
        texts: TextFormat::Quoted,
        host_names: HostNameFormat::TrailingDot,
        auth: ApiAuth::Bearer("token"),
        bulk: Some(change),
        // The published schema allows this with HTTP status 200.
        refusal_in_body: |response| {
            let message = response.text_or_empty("/message");
            let has_failed = response.has_text("/status", "failed");
            has_failed.then(|| ApiRefusal::new(FaultClass::Invalid, message))
        },
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| ApiRequest::get(format!("/zones/{name}"))),
        request: |query| ApiRequest::get("/zones").paged(PAGES, query.page),
        read: ZoneListReader::CustomArray {
            list: |response| {
                let is_single = response.optional_text("/domain").is_some();
                if is_single { Ok(from_ref(&response.json)) } else { response.items("/data") }
            },
            id: "/domain",
            name: "/domain",
            next: PAGES.next,
        },
    }),
    list_records: |query| {
        ApiRequest::get(format!("/zones/{}/rrsets", query.zone.id)).paged(PAGES, query.page)
    },
    read_records: RecordListReader::Json { list: "/data", item: RRSET, next: PAGES.next },
    writes: ApiWrites::Changes(change),
};

const PAGES: Paging = Paging::by_number(("page_size", 100), "page")
    .with_next(NextPage::UpToLast("/current_page", "/last_page"));

fn change(sets: &[NewRrSet<'_>]) -> ApiRequest {
    ApiRequest::patch(
        format!("/zones/{}/rrsets", sets[0].zone.id),
        sets.iter().map(rrset_change).collect(),
    )
}

fn rrset_change(set: &NewRrSet<'_>) -> Value {
    let how = match (set.current.is_empty(), set.records.is_empty()) {
        (_, true) => "delete",
        (true, false) => "add",
        (false, false) => "update",
    };
    whole_rrset(set, how)
}
