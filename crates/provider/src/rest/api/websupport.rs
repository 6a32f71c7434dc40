//! Websupport: <https://rest.websupport.sk/v2/docs>. Active24 uses the same API.
//!
//! A zone is identified by the number of a service. Version 1 of the API lists the services, and version 2
//! manages their records. Names are relative in requests and absolute in responses. The filters of the list
//! are not used, because they reportedly do not work. Names of services are translated,
//! so requests ask for English.

use crate::rest::prelude::*;
use crate::rest::sign::hmac_sha1::in_hex;
use jiff::Timestamp;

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
    evidence: ProviderTestEvidence::OtherClients,
    ..ProviderInfo::DEFAULT
};

pub(in crate::rest) const ROW: RestProvider = RestProvider {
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
    list_records: |query| ApiRequest::get(path(query.zone)).query("page", query.page.unwrap_or("1")),
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites {
        create: |new| {
            let mut body = record(new);
            body["type"] = new.rtype().into();
            ApiRequest::post(path(new.zone), body)
        },
        update: |new, item| Some(update_request(new, item)),
        delete: |query, item| ApiRequest::delete(format!("{}/{}", path(query.zone), item.id)),
    }),
};

fn path(zone: &ProviderZone) -> String {
    format!("/v2/service/{}/dns/record", zone.id)
}

fn record(new: &NewRecord<'_>) -> Value {
    json!({ "name": new.relative_name(""), "content": new.value, "ttl": new.ttl })
}

fn authorize(account: &ProviderAccount, request: &mut ApiRequest, signing: &SigningContext<'_>) {
    let path = format!("{}{}", signing.base.prefix(), request.path);
    let signature = in_hex(account.value("secret"), &format!("{} {path} {}", request.method, signing.now));
    let moment = i64::try_from(signing.now).ok().and_then(|now| Timestamp::from_second(now).ok());
    request.header("accept-language", "en_us");
    request.header("date", moment.unwrap_or_default().to_string());
    request.basic(account.value("api_key"), &signature);
}

fn read_zones(_query: &ZoneListQuery<'_>, response: &ApiResponse) -> PageResult<ProviderZone> {
    let mut zones = Vec::new();
    for service in response.items("/items")? {
        if service.optional_text("/serviceName") == Some("domain") {
            let id = service.id("/id")?;
            zones.extend(parse_name(service.text("/name")?).map(|name| ProviderZone { name, id }));
        }
    }
    Ok(ListPage::last(zones))
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    let mut items = Vec::new();
    for record in response.items("/data")? {
        // Some records in the list have no type.
        let is_ours = record.optional_text("/type").is_some_and(|rtype| query.has_type(rtype));
        if is_ours && query.has_name(record.text("/name")?) {
            let (id, value) = (record.id("/id")?, record.text("/content")?.to_owned());
            let (ttl, json) = (record.ttl("/ttl"), record["note"].clone());
            items.push(ApiRecord { id, value, ttl, json, ..ApiRecord::default() });
        }
    }
    let asked = page_number(query.page);
    if response.json.number("/currentPage").is_some_and(|shown| shown > 0 && shown != asked) {
        return Err(InvalidResponse("it is not the requested page".to_owned()));
    }
    Ok(ListPage::numbered(
        items,
        query.page,
        response.json.number("/totalPages").is_some_and(|pages| asked < pages),
    ))
}

fn update_request(new: &NewRecord<'_>, item: &ApiRecord) -> ApiRequest {
    let mut body = record(new);
    if !item.json.is_null() {
        body["note"] = item.json.clone();
    }
    ApiRequest::put(format!("{}/{}", path(new.zone), item.id), body)
}
