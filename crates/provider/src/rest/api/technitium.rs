//! Technitium DNS Server: <https://github.com/TechnitiumSoftware/DnsServer/blob/master/APIDOCS.md>.
//!
//! Every request is a POST with a form that contains the token. Every response has HTTP status 200, and the
//! field `status` contains the result. A record is identified by its name, type and data. An update resets the comment
//! and the expiry of a record that it does not contain.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "technitium",
    name: "Technitium DNS Server",
    min_ttl: 1,
    docs: "https://github.com/TechnitiumSoftware/DnsServer/blob/master/APIDOCS.md",
    fields: &[
        AccountField::secret("token", "an API token, created under Administration, Sessions, Create Token")
            .also_from_env(&["TECHNITIUM_API_TOKEN"]),
        AccountField::plain("server", "the URL of the web console, such as https://192.0.2.1:53443")
            .also_from_env(&["TECHNITIUM_SERVER_BASE_URL"]),
    ],
    evidence: ProviderTestEvidence::OtherClients,
    ..ProviderInfo::DEFAULT
};

pub(in crate::rest) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://localhost:53443/api",
    api: RestApi {
        base_url: |account| Some(server_base_url(account.find_value("server")?, "/api")),
        auth: ApiAuth::Custom(|account, request, _| {
            request.form_field("token", account.value("token"));
        }),
        refusal_in_body,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |query| {
            let form = [("pageNumber", query.page.unwrap_or("1")), ("zonesPerPage", &PAGE.to_string())];
            call("list", &form)
        },
        read: ZoneListReader::Names {
            list: "/response/zones",
            name: "/name",
            next: NextPage::UpToLast("/response/pageNumber", "/response/totalPages"),
        },
    }),
    list_records: |query| {
        call(
            "records/get",
            &[("domain", query.key.name.as_str()), ("zone", &query.zone.id), ("listZone", "false")],
        )
    },
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites {
        create: create_request,
        update: |new, item| Some(update_request(new, item)),
        delete: delete_request,
    }),
};

/// The page size for zones.
const PAGE: u64 = 100;

fn call(path: &str, form: &[(&str, &str)]) -> ApiRequest {
    ApiRequest::post_form(format!("/zones/{path}"), form)
}

/// The field with a record's value.
fn value_field(rtype: RecordType) -> &'static str {
    match rtype {
        RecordType::Txt => "text",
        RecordType::Cname => "cname",
        _ => "ipAddress",
    }
}

/// The field with the value that replaces it.
fn new_value_field(rtype: RecordType) -> &'static str {
    if rtype == RecordType::Txt { "newText" } else { "newIpAddress" }
}

fn refusal_in_body(response: &ApiResponse) -> Option<ApiRefusal> {
    let output = response.json.optional_text("/errorMessage").unwrap_or_default();
    let class = match response.json.optional_text("/status") {
        Some("ok") => return None,
        Some("invalid-token" | "2fa-required") => FaultClass::Denied,
        Some("error") if output.contains("Access was denied") => FaultClass::Denied,
        Some("error") => FaultClass::Invalid,
        _ => FaultClass::Unexpected,
    };
    Some(ApiRefusal::new(class, output))
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    let mut items = Vec::new();
    for record in response.items("/response/records")? {
        let off = record.flag("/disabled") == Some(true);
        if query.has_type(record.text("/type")?) && query.has_name(record.text("/name")?) {
            let data = record.text(&format!("/rData/{}", value_field(query.key.rtype)))?;
            let (value, ttl) = (data.to_owned(), record.ttl("/ttl"));
            let item = ApiRecord { value, ttl, json: record.clone(), ..ApiRecord::default() };
            items.push(item.disabled_if(off));
        }
    }
    Ok(ListPage::last(items))
}

fn create_request(new: &NewRecord<'_>) -> ApiRequest {
    let ttl = new.ttl_text();
    let form = [
        ("domain", new.key.name.as_str()),
        ("zone", &new.zone.id),
        ("type", new.rtype()),
        ("ttl", &ttl),
        ("overwrite", "false"),
        (value_field(new.key.rtype), new.value),
    ];
    call("records/add", &form)
}

fn update_request(new: &NewRecord<'_>, item: &ApiRecord) -> ApiRequest {
    let ttl = new.ttl_text();
    let expiry = item.json.number("/expiryTtl").unwrap_or_default().to_string();
    let form = [
        ("domain", new.key.name.as_str()),
        ("zone", &new.zone.id),
        ("type", new.rtype()),
        ("ttl", &ttl),
        ("comments", item.json.optional_text("/comments").unwrap_or_default()),
        ("expiryTtl", &expiry),
        (value_field(new.key.rtype), &item.value),
        (new_value_field(new.key.rtype), new.value),
    ];
    call("records/update", &form)
}

fn delete_request(query: &RecordQuery<'_>, item: &ApiRecord) -> ApiRequest {
    let form = [
        ("domain", query.key.name.as_str()),
        ("zone", &query.zone.id),
        ("type", query.key.rtype.as_str()),
        (value_field(query.key.rtype), &item.value),
    ];
    call("records/delete", &form)
}
