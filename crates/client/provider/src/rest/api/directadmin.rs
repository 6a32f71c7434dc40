//! DirectAdmin: <https://docs.directadmin.com/developer/api/legacy-api.html>. The response format
//! is that of exchanges recorded in 2019.
//!
//! A record is identified by its name and value, which lists contain in the required format
//! (`combined`). Names are relative, or absolute with a trailing dot. Records without a TTL have
//! that of the zone. A failure may have HTTP status 200, and the field `error` reports it. The list
//! of domains is a query string.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "directadmin",
    name: "DirectAdmin",
    min_ttl: 60,
    docs: "https://docs.directadmin.com/developer/api/legacy-api.html",
    fields: &[
        AccountField::secret(
            "password",
            "a login key with access to CMD_API_SHOW_DOMAINS and CMD_API_DNS_CONTROL",
        ),
        AccountField::plain(
            "server",
            "the URL of DirectAdmin, with the hostname in its certificate, such as \
             https://host.example.org:2222",
        )
        .also_from_env(&["DIRECTADMIN_API_URL"]),
        AccountField::plain("username", "the name of the user who owns the domains"),
    ],
    evidence: ProviderTestEvidence::Recorded("2019; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://localhost:2222",
    api: RestApi {
        base_url: |account| server_url(account, ""),
        auth: ApiAuth::Basic("username", "password"),
        refusal_in_body,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |_| ApiRequest::get("/CMD_API_SHOW_DOMAINS"),
        read: ZoneListReader::Custom(read_zones),
    }),
    list_records: |query| {
        ApiRequest::get("/CMD_API_DNS_CONTROL").query("json", "yes").query("domain", &query.zone.id)
    },
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| write("add", new),
        update: |new, item| Some(write("edit", new).field(&selector(new), &item.id)),
        delete: |query, item| {
            control("select", query).field("delete", "yes").field(&selector(query), &item.id)
        },
    }),
};

fn control(action: &str, query: &RecordQuery<'_>) -> ApiRequest {
    let request = ApiRequest::post_form("/CMD_API_DNS_CONTROL").field("domain", &query.zone.id);
    request.field("action", action).field("json", "yes")
}

/// The form field that selects a record.
fn selector(query: &RecordQuery<'_>) -> String {
    format!("{}recs0", query.rtype().to_ascii_lowercase())
}

fn write(action: &str, new: &NewRecord<'_>) -> ApiRequest {
    control(action, new)
        .field("type", new.rtype())
        .field("name", new.absolute_name())
        .field("value", new.value)
        .optional_field("ttl", new.ttl)
}

fn refusal_in_body(response: &ApiResponse) -> Option<ApiRefusal> {
    match response.pointer("/error") {
        None | Some(Value::Null) => None,
        Some(Value::String(none)) if none.is_empty() || none == "0" => None,
        Some(error) => {
            let result = response.optional_text("/result").or(response.optional_text("/details"));
            Some(ApiRefusal::new(
                FaultClass::Invalid,
                format!("{error} {}", result.unwrap_or_default()),
            ))
        }
    }
}

fn read_zones(response: &ApiResponse) -> ListResult<ProviderZone> {
    let text = response.body_text();
    let pairs = form_urlencoded::parse(text.trim().as_bytes());
    // If the response is a web page instead of the list, it looks like a key without a value.
    let names: Option<Vec<_>> =
        pairs.map(|(key, name)| (key == "list[]").then_some(name)).collect();
    Ok(json_list::named_zones(names.ok_or("there is no list of domains")?))
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let mut items = Vec::new();
    for record in response.items("/records")? {
        let name = record.text("/name")?;
        if query.has_type(record.text("/type")?) && query.has_zone_file_name(name) {
            let value = record.text("/value")?;
            let id = record.text("/combined")?.to_owned();
            items.push(ApiRecord { id, ttl: record.ttl("/ttl"), ..ApiRecord::new(value) });
        }
    }
    Ok(items)
}
