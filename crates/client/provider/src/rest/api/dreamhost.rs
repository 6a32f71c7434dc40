//! DreamHost: <https://help.dreamhost.com/hc/en-us/articles/217555707-DNS-API-overview>. The
//! response format is that of exchanges recorded in 2018.
//!
//! Every request is a GET with a command. Every response has HTTP status 200, and the field
//! `result` contains the result. One command lists all records of the account. There is no command
//! that changes a record, so a new one is added before the old one is removed. Records have no TTL.
//! `editable` is 0 for records that DreamHost created.

use crate::rest::prelude::*;
use std::collections::BTreeSet;

const INFO: ProviderInfo = ProviderInfo {
    id: "dreamhost",
    name: "DreamHost",
    attributes: &[],
    // <https://github.com/go-acme/lego/pull/668>
    note: Some("its name servers can need up to an hour to show a change"),
    docs: "https://help.dreamhost.com/hc/en-us/articles/217555707-DNS-API-overview",
    credential_page: Some("https://panel.dreamhost.com/?tree=home.api"),
    fields: &[AccountField::secret("api_key", "an API key with access to all dns functions")],
    evidence: ProviderTestEvidence::Recorded("2018; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.dreamhost.com",
    api: RestApi {
        auth: ApiAuth::Custom(|account, request, _| {
            request.query.push(("key".to_owned(), account.value("api_key").to_owned()));
        }),
        refusal_in_body,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |_| list(),
        read: ZoneListReader::Custom(read_zones),
    }),
    list_records: |_| list(),
    read_records: RecordListReader::Json { list: "/data", item: RECORD, next: NextPage::None },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            let request = change("dns-add_record", new.key, new.value);
            let comment = new.previous.and_then(|record| record.json.optional_text("/comment"));
            request.optional_query("comment", comment.filter(|comment| !comment.is_empty()))
        },
        update: |_, _| None,
        delete: |query, item| change("dns-remove_record", query.key, &item.value),
    }),
};

const RECORD: RecordPointers = RecordPointers {
    id: None,
    name: JsonNamePointer::Absolute("/record"),
    value: "/value",
    ttl: None,
    details: |record, json| record.foreign_if(json.number("/editable") == Some(0)),
    ..RecordPointers::DEFAULT
};

fn command(name: &str) -> ApiRequest {
    ApiRequest::get("/").query("cmd", name).query("format", "json")
}

fn list() -> ApiRequest {
    command("dns-list_records")
}

fn change(name: &str, key: &RrSetKey, value: &str) -> ApiRequest {
    command(name).query("record", &key.name).query("type", key.rtype).query("value", value)
}

fn refusal_in_body(response: &ApiResponse) -> Option<ApiRefusal> {
    let result = response.optional_text("/result");
    if result == Some("success") {
        return None;
    }
    let (code, reason) = (response.optional_text("/data"), response.optional_text("/reason"));
    let output = [code, reason].into_iter().flatten().join(": ");
    // Details may follow after a tab.
    let code = code.and_then(|code| code.split('\t').next()).unwrap_or_default();
    let class = match code {
        _ if result != Some("error") => FaultClass::Unexpected,
        "no_key" | "invalid_api_key" | "this_key_cannot_access_this_cmd" => FaultClass::Denied,
        "slow_down_bucko" => FaultClass::RateLimited,
        "no_such_zone" => FaultClass::NoSuchZone,
        "no_such_record" | "no_such_type" | "no_such_value" => FaultClass::NoSuchName,
        // The record was not in the list. It must be read again before the old one is removed.
        "record_already_exists_remove_first" => FaultClass::Unconfirmed,
        _ if code.starts_with("internal_error") => FaultClass::Unavailable,
        _ => FaultClass::Invalid,
    };
    let refusal = ApiRefusal::new(class, output);
    Some(match code {
        "record_already_exists_not_editable" | "not_editable" => {
            refusal.with_hint("DreamHost manages this record; remove it in the DreamHost panel")
        }
        _ => refusal,
    })
}

fn read_zones(response: &ApiResponse) -> ListResult<ProviderZone> {
    let records = response.items("/data")?.iter();
    let ids: BTreeSet<&str> = records.filter_map(|record| record.optional_text("/zone")).collect();
    Ok(json_list::named_zones(ids))
}
