//! Websupport: <https://rest.websupport.sk/v2/docs>. Active24 uses the same API.
//!
//! A zone is identified by the number of a service. Version 1 of the API lists the services, and
//! version 2 manages their records. Names are relative in requests and absolute in responses. The
//! filters of the list are not used, because they reportedly do not work. Names of services are
//! translated, so requests ask for English.

use crate::rest::prelude::*;
use crate::rest::sign::format_time;
use crate::rest::sign::hmac_sha1::in_hex;

const INFO: ProviderInfo = ProviderInfo {
    id: "websupport",
    name: "Websupport",
    min_ttl: 120,
    docs: "https://rest.websupport.sk/v2/docs",
    credential_page: Some("https://admin.websupport.sk/en/auth/apiKey"),
    fields: &[
        AccountField::plain(
            "api_key",
            "the ID of an API key, from https://admin.websupport.sk/en/auth/apiKey",
        ),
        AccountField::secret("secret", "the secret of the API key"),
    ],
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://rest.websupport.sk",
    api: RestApi {
        auth: ApiAuth::Custom(authorize),
        refusal: |response| ApiRefusal::from_members(response, &["/title"], &[]),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |_| ApiRequest::get("/v1/user/self/service"),
        read: ZoneListReader::Custom(read_zones),
    }),
    list_records: |query| ApiRequest::get(path(query)).query("page", page_number(query.page)),
    read_records: RecordListReader::CustomPage(read_records),
    writes: ApiWrites::Records(RecordWrites::Collection {
        path,
        create: |new| record(new).with("type", new.rtype()),
        update: |new| record(new).with_optional("note", new.json_or(Value::Null)),
        update_method: ApiRequest::put,
    }),
};

fn path(query: &RecordQuery<'_>) -> String {
    format!("/v2/service/{}/dns/record", query.zone.id)
}

fn record(new: &NewRecord<'_>) -> Value {
    json!({ "name": new.relative_name(""), "content": new.value, "ttl": new.ttl })
}

fn authorize(account: &ProviderAccount, request: &mut ApiRequest, signing: &SigningContext<'_>) {
    let path = format!("{}{}", signing.base.prefix(), request.path);
    let signature = in_hex(
        account.value("secret"),
        &format!("{} {path} {}", request.method, signing.now.as_secs()),
    );
    request.header("accept-language", "en_us");
    request.header("date", format_time(signing.now, "%Y-%m-%dT%H:%M:%SZ"));
    request.basic(account.value("api_key"), &signature);
}

fn read_zones(response: &ApiResponse) -> ListResult<ProviderZone> {
    let domains =
        response.items("/items")?.iter().filter(|service| service["serviceName"] == "domain");
    json_list::zones(domains, "/id", "/name")
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    let mut items = Vec::new();
    for record in response.items("/data")? {
        // Some records in the list have no type.
        let is_ours = record.optional_text("/type").is_some_and(|rtype| query.has_type(rtype));
        if is_ours && query.has_name(record.text("/name")?) {
            let json = record["note"].clone();
            items.push(ApiRecord { json, ..json_list::record(record, "/content")? });
        }
    }
    let asked = page_number(query.page);
    if response.number("/currentPage").is_some_and(|shown| shown > 0 && shown != asked) {
        return Err("it is not the requested page".into());
    }
    Ok(ListPage::numbered(
        items,
        query.page,
        response.number("/totalPages").is_some_and(|pages| asked < pages),
    ))
}
