//! Huawei Cloud DNS, API v2.1:
//! <https://console-intl.huaweicloud.com/apiexplorer/#/openapi/DNS/doc>.
//!
//! RRsets have IDs, and names are absolute with a trailing dot. A name and type can have an RRset
//! for each line, and several with weights on the same line. An update cannot change the line. An
//! alias for another service of Huawei Cloud is never changed. The endpoint without a region serves
//! public zones worldwide. Only accounts in an isolated region need the setting `region`.
//!
//! An expired signature has the same code as a wrong key
//! (<https://github.com/huaweicloud/huaweicloud-sdk-java-v3/issues/44>).

use crate::rest::prelude::*;
use crate::rest::sign::sdk_hmac;

const INFO: ProviderInfo = ProviderInfo {
    id: "huaweicloud",
    name: "Huawei Cloud DNS",
    types: TYPES_WITHOUT_SVCB,
    min_ttl: 1,
    usual_mistakes: Some(
        "a user name is used instead of the access key; the user has no permission for DNS",
    ),
    docs: "https://console-intl.huaweicloud.com/apiexplorer/#/openapi/DNS/doc",
    credential_page: Some("https://console-intl.huaweicloud.com/iam/?locale=en-us#/iam/users"),
    fields: &[
        AccountField::plain(
            "access_key_id",
            "the access key (AK) of a user with the role DNS FullAccess",
        ),
        AccountField::secret(
            "secret_access_key",
            "the secret key (SK) that belongs to the access key",
        ),
        AccountField::plain(
            "region",
            "the region, such as ap-southeast-1, if it needs its own API endpoint",
        )
        .optional(),
    ],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://dns.myhuaweicloud.com",
    api: RestApi {
        texts: TextFormat::Quoted,
        host_names: HostNameFormat::TrailingDot,
        base_url: |account| {
            account
                .find_value("region")
                .map(|region| format!("https://dns.{region}.myhuaweicloud.com"))
        },
        auth: ApiAuth::Signature(sdk_hmac::sign, "access_key_id", "secret_access_key"),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| {
            let request = ApiRequest::get("/v2/zones").query("type", "public").query("name", name);
            request.query("search_mode", "equal")
        }),
        request: |query| {
            ApiRequest::get("/v2/zones").query("type", "public").paged(PAGES, query.page)
        },
        read: ZoneListReader::Json { list: "/zones", id: "/id", name: "/name", next: PAGES.next },
    }),
    list_records: records_request,
    read_records: RecordListReader::CustomItems {
        list: "/recordsets",
        name: JsonNamePointer::Absolute("/name"),
        read: read_records,
        next: PAGES.next,
    },
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| ApiRequest::delete(format!("{}/{}", sets(set.zone), set.id())),
    },
};

const PAGES: Paging = Paging::by_offset(("limit", 500), "offset");

fn sets(zone: &ProviderZone) -> String {
    format!("/v2.1/zones/{}/recordsets", zone.id)
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal =
        ApiRefusal::from_members(response, &["/error_msg", "/message"], &["/error_code", "/code"])?;
    if matches!(refusal.code.as_deref(), Some("DNS.0312" | "DNS.0335")) {
        return Some(
            refusal
                .with_hint("look for a conflicting record with the same hostname at Huawei Cloud"),
        );
    }
    Some(refusal)
}

fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    ApiRequest::get(sets(query.zone))
        .query("name", query.absolute_name())
        .query("type", query.key.rtype)
        .query("search_mode", "equal")
        .paged(PAGES, query.page)
}

fn read_records(_query: &RecordQuery<'_>, set: &Value) -> ListResult<ApiRecord> {
    if let Some(alias) = set.non_empty_text("/alias_target/resource_domain_name") {
        return Ok(vec![ApiRecord::exclusive(alias)]);
    }

    let mut items = Vec::new();
    for value in set.items("/records")? {
        let item = ApiRecord { id: set.id("/id")?, ..ApiRecord::of_item(set, value.text("")?) };
        let is_disabled = set.has_text("/status", "DISABLE");
        items.push(
            item.on_line(set.optional_text("/line"), "default_view").disabled_if(is_disabled),
        );
    }
    Ok(items)
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    let body = json!({
        "name": set.absolute_name(), "type": set.rtype(), "ttl": set.ttl, "records": set.values(),
    });
    let Some(item) = set.first() else { return ApiRequest::post(sets(set.zone), body) };
    let body = body.with_members_of(&item.json, &["description", "weight"]);
    ApiRequest::put(format!("{}/{}", sets(set.zone), item.id), body)
}
