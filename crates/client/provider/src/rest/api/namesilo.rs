//! `NameSilo`: <https://www.namesilo.com/api-reference#dns/dns-list-records>.
//!
//! Every request is a GET with the key in its query. Every response is XML with HTTP status 200 and
//! its own code. A changed record gets a new ID.

use crate::rest::prelude::*;
use dynflare_net::text::xml::Element;

const INFO: ProviderInfo = ProviderInfo {
    id: "namesilo",
    name: "NameSilo",
    min_ttl: 3600,
    docs: "https://www.namesilo.com/api-reference#dns/dns-list-records",
    credential_page: Some("https://www.namesilo.com/account/api-manager"),
    fields: &[AccountField::secret(
        "api_key",
        "an API key, from https://www.namesilo.com/account/api-manager; allow all addresses for it",
    )],
    usual_mistakes: Some("the key only allows certain addresses"),
    evidence: ProviderTestEvidence::Recorded("2016, in the sandbox; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    // The terms forbid `/api` for automated calls
    // (<https://www.namesilo.com/support/v2/articles/account-options/api-automated-batch>).
    base: "https://www.namesilo.com/apibatch",
    api: RestApi {
        auth: ApiAuth::Custom(|account, request, _| {
            request.query.push(("key".to_owned(), account.value("api_key").to_owned()));
        }),
        refusal_in_body,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| operation("listDomains").paged(PAGES, query.page),
        read: ZoneListReader::CustomPage(read_zones),
    }),
    list_records: |query| of_zone("dnsListRecords", query.zone),
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            with_record(of_zone("dnsAddRecord", new.zone).query("rrtype", new.rtype()), new)
        },
        update: |new, item| {
            Some(with_record(of_zone("dnsUpdateRecord", new.zone).query("rrid", &item.id), new))
        },
        delete: |query, item| of_zone("dnsDeleteRecord", query.zone).query("rrid", &item.id),
    }),
};

/// The code of the message "This API account cannot be accessed from your IP".
const ADDRESS_NOT_ALLOWED: &str = "113";

/// The pages of zones.
const PAGES: Paging = Paging::by_number(("pageSize", 100), "page");

fn operation(name: &str) -> ApiRequest {
    ApiRequest::get(format!("/{name}")).query("version", 1).query("type", "xml")
}

fn of_zone(name: &str, zone: &ProviderZone) -> ApiRequest {
    operation(name).query("domain", &zone.id)
}

fn refusal_in_body(response: &ApiResponse) -> Option<ApiRefusal> {
    let Ok(root) = response.xml() else {
        return Some(ApiRefusal::new(
            FaultClass::Unexpected,
            "the response is not an XML document",
        ));
    };
    let code = root.text_at("reply/code").unwrap_or_default();
    let class = match code {
        // Completed; completed with some items skipped; nothing to do.
        "300" | "301" | "302" => return None,
        // Errors about the key, the client address or the account.
        "110" | "111" | "112" | ADDRESS_NOT_ALLOWED => FaultClass::Denied,
        // The zone does not exist, or belongs to another account.
        "200" => FaultClass::NoSuchZone,
        "115" | "201" | "210" => FaultClass::Unavailable,
        // A previous request is still in progress.
        "400" => FaultClass::RateLimited,
        "" => FaultClass::Unexpected,
        _ => FaultClass::Invalid,
    };
    let refusal =
        ApiRefusal::new(class, root.text_at("reply/detail").unwrap_or_default()).with_code(code);
    if code != ADDRESS_NOT_ALLOWED {
        return Some(refusal);
    }

    Some(refusal.explained(
        "NameSilo does not accept the API key from this machine's address",
        "allow all addresses at https://www.namesilo.com/account/api-manager, because yours can \
         change",
    ))
}

fn read_zones(_page: Option<&str>, response: &ApiResponse) -> PageResult<ProviderZone> {
    let root = response.xml()?;
    let zones =
        json_list::named_zones(root.require("reply/domains")?.all("domain").map(Element::own_text));
    let number =
        |member: &str| root.text_at(&format!("reply/pager/{member}")).ok()?.parse::<u64>().ok();
    let next = match (number("page"), number("pageSize"), number("total")) {
        (Some(page), Some(size), Some(total)) if page * size < total => {
            Some((page + 1).to_string())
        }
        _ => None,
    };
    Ok(ListPage { items: zones, next })
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let root = response.xml()?;
    let mut items = Vec::new();
    for record in root.require("reply")?.all("resource_record") {
        // The API has returned full names, and relative ones since the end of 2025.
        let host = record.text_at("host")?;
        if query.has_type(record.text_at("type")?)
            && (query.has_name(host) || query.has_relative_name(host))
        {
            let id = record.text_at("record_id")?.to_owned();
            let value = record.text_at("value")?;
            let ttl = record.text_at("ttl")?.parse().ok();
            items.push(ApiRecord { id, ttl, ..ApiRecord::new(value) });
        }
    }
    Ok(items)
}

fn with_record(request: ApiRequest, new: &NewRecord<'_>) -> ApiRequest {
    request
        .query("rrhost", new.relative_name(""))
        .query("rrvalue", new.value)
        .query("rrttl", new.ttl_text())
}
