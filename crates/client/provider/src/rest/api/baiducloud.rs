//! Baidu AI Cloud DNS: <https://cloud.baidu.com/doc/DNS/s/El4s7lssr>.
//!
//! Zones are identified by their names, and the names of records are relative. An update contains
//! the whole record except its line (a group of clients), which stays unchanged. A token in the
//! query ensures that a repeated request only takes effect once.

use crate::rest::prelude::*;
use crate::rest::sign::{bce, nonce};

const INFO: ProviderInfo = ProviderInfo {
    id: "baiducloud",
    name: "Baidu AI Cloud DNS",
    min_ttl: 300,
    min_ttl_kind: MinTtlKind::PerAccount,
    docs: "https://cloud.baidu.com/doc/DNS/s/El4s7lssr",
    credential_page: Some("https://console.bce.baidu.com/iam/#/iam/accesslist"),
    fields: &[
        AccountField::plain(
            "access_key_id",
            "the access key (AK) of a user with the policy DNSFullControlAccess",
        ),
        AccountField::secret(
            "secret_access_key",
            "the secret key (SK) that belongs to the access key",
        ),
    ],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://dns.baidubce.com",
    api: RestApi {
        auth: ApiAuth::Signature(bce::sign, "access_key_id", "secret_access_key"),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        // The documentation does not describe the response for an unknown zone, so the zone is
        // searched in the list.
        search: ZoneSearch::List,
        request: |query| ApiRequest::get("/v1/dns/zone").paged(PAGES, query.page),
        read: ZoneListReader::Names { list: "/zones", name: "/name", next: PAGES.next },
    }),
    list_records: |query| {
        ApiRequest::get(records(query.zone))
            .query("rr", query.relative_name("@"))
            .paged(PAGES, query.page)
    },
    read_records: RecordListReader::Json { list: "/records", item: RECORD, next: PAGES.next },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| write(Method::POST, records(new.zone)).json(body(new)),
        update: |new, item| {
            let body = body(new).with_members_of(&item.json, &["description"]);
            Some(write(Method::PUT, format!("{}/{}", records(new.zone), item.id)).json(body))
        },
        delete: |query, item| write(Method::DELETE, format!("{}/{}", records(query.zone), item.id)),
    }),
};

const PAGES: Paging = Paging::by_cursor(("maxKeys", 1000), "marker", next);

const RECORD: RecordPointers = RecordPointers {
    name: JsonNamePointer::Relative("/rr"),
    value: "/value",
    details: |record, json| {
        let is_disabled = json.optional_text("/status").is_some_and(|status| status != "running");
        record.on_line(json.optional_text("/line"), "default").disabled_if(is_disabled)
    },
    ..RecordPointers::DEFAULT
};

fn records(zone: &ProviderZone) -> String {
    format!("/v1/dns/zone/{}/record", zone.id)
}

fn write(method: Method, path: String) -> ApiRequest {
    ApiRequest::new(method, path).query("clientToken", nonce())
}

fn body(new: &NewRecord<'_>) -> Value {
    new.usual_body("value").with("rr", new.relative_name("@"))
}

fn next(response: &ApiResponse) -> Option<String> {
    let is_cut = response.is_true("/isTruncated");
    response.optional_text("/nextMarker").filter(|_| is_cut).map(str::to_owned)
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    ApiRefusal::from_code(response, "/code", |code| match code {
        "SignatureDoesNotMatch"
        | "InvalidAccessKeyId"
        | "AccessDenied"
        | "RequestExpired"
        | "InvalidHTTPAuthHeader" => Some(FaultClass::Denied),
        "NoSuchZone" | "ZoneNotExist" => Some(FaultClass::NoSuchZone),
        _ => None,
    })
}
