//! The WAPI of Infoblox NIOS: <https://docs.infoblox.com/space/niosrestapi>. The response format is
//! that of exchanges recorded in 2018.
//!
//! Each record type is an object type with its own fields. The reference of an object is its path.
//! Objects are found by their full name in one view.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "infoblox",
    name: "Infoblox NIOS",
    min_ttl: 1,
    docs: "https://docs.infoblox.com/space/niosrestapi",
    fields: &[
        AccountField::secret("password", "the password of the user"),
        AccountField::plain(
            "server",
            "the URL of the grid master, with the hostname in its certificate, such as \
             https://grid.example.org",
        )
        .also_from_env(&["INFOBLOX_HOST"]),
        AccountField::plain(
            "username",
            "the name of a user with access to the API and permission to write records",
        ),
        AccountField::plain("version", "the version of the API (default: 2.10)")
            .optional()
            .also_from_env(&["INFOBLOX_WAPI_VERSION"]),
        AccountField::plain("view", "the DNS view (default: `default`)")
            .optional()
            .also_from_env(&["INFOBLOX_DNS_VIEW"]),
    ],
    evidence: ProviderTestEvidence::Recorded("2018; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://infoblox.localdomain/wapi/v2.10",
    api: RestApi {
        texts: TextFormat::Quoted,
        base_url: |account| {
            let version = account.find_value("version").unwrap_or("2.10");
            server_url(account, &format!("/wapi/v{version}"))
        },
        auth: ApiAuth::Basic("username", "password"),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|account, name| {
            ApiRequest::get("/zone_auth").query("fqdn", name).query("view", view(account))
        }),
        request: zones_request,
        // The name of a reverse zone is a network, which is skipped.
        read: ZoneListReader::CustomArray {
            list: |response| response.items(if response.json.is_array() { "" } else { "/result" }),
            id: "/fqdn",
            name: "/fqdn",
            next: NextPage::AtPointer("/next_page_id"),
        },
    }),
    list_records: |query| {
        ApiRequest::get(path(query))
            .query("name", &query.key.name)
            .query("view", view(query.account))
            .query("_return_fields", format!("{},ttl,use_ttl,disable", value_member(query.key)))
    },
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            let record = data(new).with("name", new.full_name()).with("view", view(new.account));
            ApiRequest::post(path(new), record)
        },
        update: |new, item| Some(ApiRequest::put(format!("/{}", item.id), data(new))),
        delete: |_, item| ApiRequest::delete(format!("/{}", item.id)),
    }),
};

/// The page size.
const PAGE: u64 = 500;

/// The path of records of a type.
fn path(query: &RecordQuery<'_>) -> String {
    format!("/record:{}", query.rtype().to_ascii_lowercase())
}

/// The member of a record with its value.
fn value_member(key: &RrSetKey) -> &'static str {
    match key.rtype {
        RecordType::A => "ipv4addr",
        RecordType::Aaaa => "ipv6addr",
        RecordType::Cname => "canonical",
        _ => "text",
    }
}

/// Value and TTL of a record. Without a TTL, a new record inherits that of the zone, and an
/// existing one keeps its own.
fn data(new: &NewRecord<'_>) -> Value {
    let record = json!({ value_member(new.key): new.value });
    if new.ttl.is_some() { record.with("ttl", new.ttl).with("use_ttl", true) } else { record }
}

fn view(account: &ProviderAccount) -> &str {
    account.find_value("view").unwrap_or("default")
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let mut refusal = ApiRefusal::from_members(response, &["/text"], &["/code"])?;
    // An outdated reference results in status 404, and an invalid request in status 400.
    let is_invalid = refusal.code.as_deref() == Some("Client.Ibap.Proto");
    if is_invalid {
        refusal.class = FaultClass::Invalid;
    }
    Some(refusal)
}

fn zones_request(query: &ZoneListQuery<'_>) -> ApiRequest {
    ApiRequest::get("/zone_auth")
        .query("view", view(query.account))
        .query("_paging", 1)
        .query("_return_as_object", 1)
        .query("_max_results", PAGE)
        .optional_query("_page_id", query.page)
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let mut items = Vec::new();
    for record in response.items("")? {
        let value = record.text(&format!("/{}", value_member(query.key)))?;
        let own = record.is_true("/use_ttl");
        let ttl = record.ttl("/ttl").filter(|_| own);
        let id = record.text("/_ref")?.to_owned();
        let is_disabled = record.is_true("/disable");
        items.push(ApiRecord { id, ttl, ..ApiRecord::new(value) }.disabled_if(is_disabled));
    }
    Ok(items)
}
