//! DirectAdmin: <https://docs.directadmin.com/developer/api/legacy-api.html>. The response format is that of
//! exchanges recorded in 2019.
//!
//! A record is identified by its name and value, which lists contain in the required format (`combined`).
//! Names are relative, or absolute with a trailing dot. Records without a TTL have that of the zone. A failure may have HTTP status 200, and the field
//! `error` reports it. The list of domains is a query string.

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
        AccountField::plain("server", "the URL of DirectAdmin, such as https://192.0.2.1:2222")
            .also_from_env(&["DIRECTADMIN_API_URL"]),
        AccountField::plain("username", "the name of the user who owns the domains"),
    ],
    evidence: ProviderTestEvidence::Recorded("2019"),
    ..ProviderInfo::DEFAULT
};

pub(in crate::rest) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://localhost:2222",
    api: RestApi {
        base_url: |account| Some(server_base_url(account.find_value("server")?, "")),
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
    writes: ApiWrites::Records(RecordWrites {
        create: |new| control(new.zone, "add", &record(new)),
        update: |new, item| {
            let mut form = record(new);
            form.push(chosen(new.key, item));
            Some(control(new.zone, "edit", &form))
        },
        delete: |query, item| {
            control(query.zone, "select", &[("delete".to_owned(), "yes".to_owned()), chosen(query.key, item)])
        },
    }),
};

fn control(zone: &ProviderZone, action: &str, form: &[(String, String)]) -> ApiRequest {
    let own = [("domain", &*zone.id), ("action", action), ("json", "yes")];
    let mut pairs: Vec<(String, String)> =
        own.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    pairs.extend_from_slice(form);
    ApiRequest::new(Method::POST, "/CMD_API_DNS_CONTROL").body(RequestBody::Form(pairs))
}

/// The form field that selects a record.
fn chosen(key: &RrSetKey, item: &ApiRecord) -> (String, String) {
    (format!("{}recs0", key.rtype.as_str().to_ascii_lowercase()), item.id.clone())
}

fn record(new: &NewRecord<'_>) -> Vec<(String, String)> {
    let pair = |key: &str, value: String| (key.to_owned(), value);
    let mut form = vec![
        pair("type", new.rtype().to_owned()),
        pair("name", format!("{}.", new.key.name)),
        pair("value", new.value.to_owned()),
    ];
    form.extend(new.ttl.map(|ttl| pair("ttl", ttl.to_string())));
    form
}

fn refusal_in_body(response: &ApiResponse) -> Option<ApiRefusal> {
    match response.json.pointer("/error") {
        None | Some(Value::Null) => None,
        Some(Value::String(none)) if none.is_empty() || none == "0" => None,
        Some(error) => {
            let result = response.json.optional_text("/result").or(response.json.optional_text("/details"));
            Some(ApiRefusal::new(FaultClass::Invalid, format!("{error} {}", result.unwrap_or_default())))
        }
    }
}

fn read_zones(_query: &ZoneListQuery<'_>, response: &ApiResponse) -> PageResult<ProviderZone> {
    let text = response.text();
    let all = form_urlencoded::parse(text.trim().as_bytes()).into_owned();
    let (mut zones, mut others) = (Vec::new(), Vec::new());
    for (key, id) in all {
        if key == "list[]" {
            zones.extend(parse_name(&id).map(|name| ProviderZone { name, id }));
        } else {
            others.push(key);
        }
    }
    // If the response is a web page instead of the list, it looks like a key without a value.
    match others.first() {
        Some(_) => Err(InvalidResponse("there is no list of domains".to_owned())),
        None => Ok(ListPage::last(zones)),
    }
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    let mut items = Vec::new();
    for record in response.items("/records")? {
        let name = record.text("/name")?;
        let name = if name.ends_with('.') { parse_name(name) } else { parse_relative_name(name, query.zone) };
        if query.has_type(record.text("/type")?) && name.as_ref() == Some(&query.key.name) {
            let value = record.text("/value")?.to_owned();
            let id = record.text("/combined")?.to_owned();
            items.push(ApiRecord { id, value, ttl: record.ttl("/ttl"), ..ApiRecord::default() });
        }
    }
    Ok(ListPage::last(items))
}
