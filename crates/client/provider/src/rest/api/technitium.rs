//! Technitium DNS Server: <https://github.com/TechnitiumSoftware/DnsServer/blob/master/APIDOCS.md>.
//!
//! Every request is a POST with a form that contains the token. Every response has HTTP status 200,
//! and the field `status` contains the result. A record is identified by its name, type and data.
//! An update resets the comment and the expiry of a record that it does not contain.

use crate::RecordRestriction;
use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "technitium",
    name: "Technitium DNS Server",
    min_ttl: 1,
    forwarding: QueryForwarding::InForwarderZone,
    docs: "https://github.com/TechnitiumSoftware/DnsServer/blob/master/APIDOCS.md",
    fields: &[
        AccountField::secret(
            "token",
            "an API token, created under Administration, Sessions, Create Token",
        )
        .also_from_env(&["TECHNITIUM_API_TOKEN"]),
        AccountField::plain(
            "server",
            "the URL of the web console, with the hostname in its certificate, such as \
             https://dns.example.org:53443",
        )
        .also_from_env(&["TECHNITIUM_SERVER_BASE_URL"]),
    ],
    server_trial: Some(
        "Dynflare 0.8.0 with Technitium DNS Server 15.2, without EdDSA, single sign-on and QR \
         codes",
    ),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://localhost:53443/api",
    api: RestApi {
        base_url: |account| server_url(account, "/api"),
        auth: ApiAuth::Parameters(&[("token", "token")]),
        refusal_in_body,
        restriction: |query, list| restriction(query, list).map(RecordRestriction::into_rule),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |query| {
            call("list").field("pageNumber", page_number(query.page)).field("zonesPerPage", PAGE)
        },
        read: ZoneListReader::CustomPage(read_zones),
    }),
    list_records: |query| of_name("get", query).field("listZone", "false"),
    read_records: RecordListReader::CustomItems {
        list: "/response/records",
        name: JsonNamePointer::Absolute("/name"),
        read: read_records,
        next: NextPage::None,
    },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            write("add", new)
                .field("overwrite", "false")
                .field(value_field(new.key.rtype), new.value)
        },
        update: |new, item| Some(update_request(new, item)),
        delete: |query, item| {
            of_name("delete", query)
                .field("type", query.rtype())
                .field(value_field(query.key.rtype), &item.value)
        },
    }),
};

/// The page size for zones.
const PAGE: u64 = 100;

fn call(path: &str) -> ApiRequest {
    ApiRequest::post_form(format!("/zones/{path}"))
}

fn of_name(action: &str, query: &RecordQuery<'_>) -> ApiRequest {
    call(&format!("records/{action}"))
        .field("domain", &query.key.name)
        .field("zone", &query.zone.id)
}

fn write(action: &str, new: &NewRecord<'_>) -> ApiRequest {
    of_name(action, new).field("type", new.rtype()).field("ttl", new.ttl_text())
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
    let output = response.text_or_empty("/errorMessage");
    let class = match response.optional_text("/status") {
        Some("ok") => return None,
        Some("invalid-token" | "2fa-required") => FaultClass::Denied,
        Some("error") if output.contains("Access was denied") => FaultClass::Denied,
        Some("error") => FaultClass::Invalid,
        _ => FaultClass::Unexpected,
    };
    Some(ApiRefusal::new(class, output))
}

/// Leaves out the built-in zones, such as `localhost`, which cannot be changed.
fn read_zones(_page: Option<&str>, response: &ApiResponse) -> PageResult<ProviderZone> {
    let own = response.items("/response/zones")?.iter().filter(|zone| !zone.is_true("/internal"));
    let next = response.next_page_number("/response/pageNumber", "/response/totalPages");
    Ok(ListPage { items: json_list::zones(own, "/name", "/name")?, next })
}

/// A disabled zone accepts changes, but the server does not answer from it.
fn restriction(query: &RecordQuery<'_>, response: &ApiResponse) -> Option<RecordRestriction> {
    if !response.is_true("/response/zone/disabled") {
        return None;
    }

    let cause = format!("the zone {} is disabled, so its records have no effect", query.zone.name);
    let hint = "enable the zone in Technitium's web console, under Zones";
    Some(RecordRestriction::Conflict(Fault::invalid(cause).with_hint(hint)))
}

fn read_records(query: &RecordQuery<'_>, record: &Value) -> ListResult<ApiRecord> {
    let value = record.text(&format!("/rData/{}", value_field(query.key.rtype)))?;
    Ok(vec![ApiRecord::of_item(record, value).disabled_if(record.is_true("/disabled"))])
}

fn update_request(new: &NewRecord<'_>, item: &ApiRecord) -> ApiRequest {
    write("update", new)
        .field("comments", item.json.text_or_empty("/comments"))
        .field("expiryTtl", item.json.number("/expiryTtl").unwrap_or_default())
        .field(value_field(new.key.rtype), &item.value)
        .field(new_value_field(new.key.rtype), new.value)
}
