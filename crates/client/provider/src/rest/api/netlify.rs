//! Netlify DNS: <https://open-api.netlify.com/#tag/dnsZone>.
//!
//! Records cannot be updated, so a new one is created before the old one is deleted. Lists cannot
//! be filtered. If they have several pages, the `Link` header contains the next one. Records for
//! Netlify sites are managed by Netlify. Their types are `NETLIFY` and `NETLIFYv6`, and they
//! conflict with address records (<https://answers.netlify.com/t/17430>).
//!
//! The rate is from
//! <https://docs.netlify.com/api-and-cli-guides/api-guides/get-started-with-api/#rate-limiting>.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "netlify",
    name: "Netlify DNS",
    min_ttl: 60,
    rates: &[RequestRate::requests(500, 60)],
    usual_mistakes: Some("the token has expired"),
    docs: "https://open-api.netlify.com/#tag/dnsZone",
    credential_page: Some("https://app.netlify.com/user/applications"),
    fields: &[AccountField::secret(
        "token",
        "a personal access token, created under User settings, Applications, that has not expired",
    )
    .also_from_env(&["NETLIFY_AUTH_TOKEN"])],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.netlify.com/api/v1",
    api: RestApi { auth: ApiAuth::Bearer("token"), ..RestApi::DEFAULT },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |query| ApiRequest::get("/dns_zones").optional_query("page", query.page),
        read: ZoneListReader::Json {
            list: "",
            id: "/id",
            name: "/name",
            next: NextPage::InLink("page"),
        },
    }),
    list_records: |query| {
        ApiRequest::get(format!("/dns_zones/{}/dns_records", query.zone.id))
            .optional_query("page", query.page)
    },
    read_records: RecordListReader::Json { list: "", item: RECORD, next: NextPage::InLink("page") },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            let body = new.usual_body("value").with("hostname", new.full_name());
            ApiRequest::post(format!("/dns_zones/{}/dns_records", new.zone.id), body)
        },
        update: |_, _| None,
        delete: |query, item| {
            ApiRequest::delete(format!("/dns_zones/{}/dns_records/{}", query.zone.id, item.id))
        },
    }),
};

const RECORD: RecordPointers = RecordPointers {
    name: JsonNamePointer::Absolute("/hostname"),
    value: "/value",
    details: |record, json| record.foreign_if(json.is_true("/managed")),
    alias_types: &["NETLIFY", "NETLIFYv6"],
    ..RecordPointers::DEFAULT
};
