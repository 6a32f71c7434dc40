//! DNS.LA: <https://www.dns.la/docs/ApiDoc>.
//!
//! Record types are numbers, and hosts are relative. A failure may have HTTP status 200, and the
//! field `code` contains a similar status. Zone names have a trailing dot. The minimum TTL depends
//! on the edition. An update without line or weight would reset them.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "dnsla",
    name: "DNS.LA",
    min_ttl: 600,
    min_ttl_kind: MinTtlKind::PerAccount,
    docs: "https://www.dns.la/docs/ApiDoc",
    credential_page: Some("https://console.dns.la/login?aksk=1"),
    fields: &[
        AccountField::secret("api_secret", "the API secret of the account"),
        AccountField::plain("api_id", "the API ID of the account"),
    ],
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.dns.la/api",
    api: RestApi {
        auth: ApiAuth::Basic("api_id", "api_secret"),
        refusal_in_body,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |query| paged(ApiRequest::get("/domainList"), query.page),
        read: ZoneListReader::CustomArray {
            list: |response| response.nullable_items("/data/results"),
            id: "/id",
            name: "/domain",
            next: NextPage::ByNumber(PAGE),
        },
    }),
    list_records: |query| {
        let request = ApiRequest::get("/recordList")
            .query("domainId", &query.zone.id)
            .query("type", query.key.rtype.code());
        paged(request, query.page)
    },
    read_records: RecordListReader::CustomPage(read_records),
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| ApiRequest::post("/record", record(new).with("domainId", &*new.zone.id)),
        update: |new, item| Some(update_request(new, item)),
        delete: |_, item| ApiRequest::delete("/record").query("id", &item.id),
    }),
};

/// The page size for zones and records.
const PAGE: usize = 100;

/// The ID of the default line.
const DEFAULT_LINE: &str = "0";

fn record(new: &NewRecord<'_>) -> Value {
    json!({
        "type": new.key.rtype.code(), "host": new.relative_name("@"), "data": new.value,
        "ttl": new.ttl,
    })
}

fn paged(request: ApiRequest, page: Option<&str>) -> ApiRequest {
    request.query("pageIndex", page_number(page)).query("pageSize", PAGE)
}

fn refusal_in_body(response: &ApiResponse) -> Option<ApiRefusal> {
    let code = response.number("/code");
    let class = match code {
        Some(200) => return None,
        Some(401 | 403) => FaultClass::Denied,
        Some(429) => FaultClass::RateLimited,
        Some(500..=599) => FaultClass::Unavailable,
        Some(_) => FaultClass::Invalid,
        None => FaultClass::Unexpected,
    };
    let message = response.text_or_empty("/msg");
    Some(ApiRefusal::new(class, message).with_optional_code(code))
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    let all = response.nullable_items("/data/results")?;
    let mut items = Vec::new();
    for record in all {
        if record.number("/type") == Some(query.key.rtype.code().into())
            && query.has_relative_name(record.text("/host")?)
        {
            let json = record.clone();
            let item = ApiRecord { json, ..json_list::record(record, "/data")? };
            let item = item.on_line(record.id("/lineId").ok().as_deref(), DEFAULT_LINE);
            items.push(item.disabled_if(record.is_true("/disable")));
        }
    }
    Ok(NextPage::ByNumber(PAGE).page(items, all.len(), query.page, response))
}

fn update_request(new: &NewRecord<'_>, item: &ApiRecord) -> ApiRequest {
    let record = record(new)
        .with("id", &*item.id)
        .with_optional("lineId", item.line.as_ref().map(|_| item.json["lineId"].clone()))
        .with_optional("weight", item.json.number("/weight").filter(|weight| *weight > 0));
    ApiRequest::put("/record", record)
}
