//! `GoDaddy`: <https://developer.godaddy.com/doc/endpoint/domains>.
//!
//! Personal access tokens work with API v3. Classic API keys only work with API v1, which replaces
//! whole RRsets.
//!
//! Never use the `PUT` for a single record of API v3, although some versions of its description
//! list it. In July 2026, it deleted all other records of the zone, and `GoDaddy`'s own client
//! stopped using it: <https://github.com/godaddy/cli/pull/143>.

use crate::rest::prelude::*;
use crate::rest::shared_responses::ListingScope;
use std::time::Duration;

const INFO: ProviderInfo = ProviderInfo {
    id: "godaddy",
    name: "GoDaddy",
    min_ttl: 600,
    rates: &[RequestRate::requests(60, 60), RequestRate::requests(600, 1_380)],
    // This is known at second hand, and GoDaddy may not enforce it.
    quota: Some(RequestQuota::monthly(20_000)),
    docs: "https://developer.godaddy.com/doc/endpoint/domains",
    credential_page: Some("https://developer.godaddy.com/personal-access-token"),
    fields: &[
        TOKEN.optional(),
        AccountField::secret(
            "api_key",
            "a classic production API key, if there is no token; GoDaddy has announced the end \
             of these keys for 31 December 2026",
        )
        .optional(),
        AccountField::secret("api_secret", "the secret of the classic API key").optional(),
    ],
    setup_fields: Some(&[TOKEN]),
    usual_mistakes: Some(
        "a classic API key is used instead of a personal access token; the token has expired",
    ),
    evidence: ProviderTestEvidence::Recorded("2021, only with a classic API key; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.godaddy.com/v3",
    api: RestApi {
        settings_error: |account| {
            (!account.fields.contains_key("token"))
                .then(|| format!("`token` is missing: {}", TOKEN.description))
        },
        auth: ApiAuth::Bearer("token"),
        refusal,
        extras: &Extras,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: zones_request,
        read: ZoneListReader::CustomArray {
            list: |response| response.nullable_items("/items"),
            id: "/domain",
            name: "/domain",
            next: NextPage::InResponse(next_link),
        },
    }),
    list_records: records_request,
    read_records: RecordListReader::CustomArray {
        list: |response| response.nullable_items("/items"),
        item: RECORD,
        next: NextPage::ByNumber(RECORDS),
    },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            let record = new.usual_body("data").with("name", new.relative_name("@"));
            ApiRequest::post(records_path(new.zone), record)
        },
        update: |_, _| None,
        delete: |query, item| {
            ApiRequest::delete(format!("{}/{}", records_path(query.zone), percent_encode(&item.id)))
        },
    }),
};

/// The API for classic API keys.
const CLASSIC: RestProvider = RestProvider {
    api: RestApi {
        base_url: |_| Some("https://api.godaddy.com/v1".to_owned()),
        settings_error: |account| {
            (!account.fields.contains_key("api_secret"))
                .then(|| "`api_key` also needs `api_secret`".to_owned())
        },
        auth: ApiAuth::Custom(|account, request, _| {
            let key = account.value("api_key");
            let secret = account.value("api_secret");
            request.header("authorization", format!("sso-key {key}:{secret}"));
        }),
        refusal: classic_refusal,
        rate_limit_delay: |response, _| response.number("/retryAfterSec").map(Duration::from_secs),
        extras: &Extras,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| {
            ApiRequest::get("/domains")
                .query("statuses", "ACTIVE")
                .query("limit", CLASSIC_ZONES)
                .optional_query("marker", query.page)
        },
        read: ZoneListReader::Names {
            list: "",
            name: "/domain",
            next: NextPage::InResponse(classic_marker),
        },
    }),
    list_records: classic_records_request,
    read_records: RecordListReader::CustomPage(classic_read_records),
    writes: ApiWrites::RrSets {
        replace: |set| {
            let records = set.map_values(|value| json!({ "data": value, "ttl": set.ttl }));
            ApiRequest::put(path(set), records)
        },
        delete: |set| ApiRequest::delete(path(set)),
    },
    ..ROW
};

const TOKEN: AccountField = AccountField::secret(
    "token",
    "a personal access token with the scopes domains.domain:read and domains.dns:update; it \
     expires after a year at most",
);

/// The maximum page sizes of API v3.
const ZONES: usize = 200;
const RECORDS: usize = 100;

fn records_path(zone: &ProviderZone) -> String {
    format!("/domains/zones/{}/dns-records", zone.id)
}

const RECORD: RecordPointers =
    RecordPointers { id: Some("/recordId"), value: "/data", ..RecordPointers::DEFAULT };

/// The maximum page sizes of API v1.
const CLASSIC_ZONES: usize = 1000;
const CLASSIC_RECORDS: usize = 500;

fn path(query: &RecordQuery<'_>) -> String {
    format!("/domains/{}/records/{}/{}", query.zone.id, query.key.rtype, query.name_segment())
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_status(response)?;
    let details = response.items_or_empty("/details");
    let mut issues = details.iter().filter_map(|detail| detail.optional_text("/issue"));
    // Another program has created the record in the meantime.
    if issues.any(|issue| issue == "DUPLICATE_RECORD") {
        let refusal = refusal.with_class(FaultClass::Unconfirmed);
        return Some(refusal.with_code("DUPLICATE_RECORD"));
    }

    let refusal = refusal.with_optional_code(response.optional_text("/name"));
    if response.status != 401 {
        return Some(refusal);
    }
    // According to acme.sh, the reply is the same for a missing scope and for a very new token.
    Some(refusal.explained(
        "GoDaddy rejected the token; it may lack a scope, be very new, or have expired",
        "create a new personal access token with the scopes domains.domain:read and \
         domains.dns:update, and wait a minute before you use it as `token`",
    ))
}

/// `page` is the query of the link to the next page.
fn zones_request(query: &ZoneListQuery<'_>) -> ApiRequest {
    let request = ApiRequest::get("/domains/domain-names");
    match query.page {
        Some(link) => form_urlencoded::parse(link.as_bytes())
            .fold(request, |request, (name, value)| request.query(&name, value)),
        None => request.query("statuses", "ACTIVE").query("pageSize", ZONES),
    }
}

/// The query of the link to the next page.
fn next_link(response: &ApiResponse) -> Option<String> {
    let links = response.items("/links").ok()?;
    let next = links.iter().find(|link| link.has_text("/rel", "next"))?;
    let (_, query) = next.optional_text("/href")?.split_once('?')?;
    Some(query.to_owned())
}

/// Both filters are optional. `GoDaddy`'s own client relies on that:
/// <https://github.com/godaddy/cli/blob/20d16a9/rust/src/dns/conflicts.rs> and
/// <https://github.com/godaddy/cli/blob/167b266/rust/src/dns/list.rs>.
fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    // The quota allows a cron job two requests for each run. They are always enough for two names,
    // but not for the pages of a large zone.
    let name = match query.listing {
        Some(ListingScope::TwoNames) => Some(query.relative_name("@")),
        _ => query.name_filter("@"),
    };

    ApiRequest::get(records_path(query.zone))
        .optional_query("type", query.type_filter())
        .optional_query("name", name)
        .query("pageSize", RECORDS)
        .query("page", page_number(query.page))
}

struct Extras;

impl ApiExtras for Extras {
    fn row_for(&self, account: &ProviderAccount) -> Option<&'static RestProvider> {
        let is_classic =
            !account.fields.contains_key("token") && account.fields.contains_key("api_key");
        is_classic.then_some(&CLASSIC)
    }

    /// A new domain has it (<https://github.com/mikemyl/godyndns/issues/7>), and a write must not
    /// contain it (<https://github.com/eXamadeus/godaddypy/issues/21>).
    fn parking_value(&self) -> Option<&'static str> {
        Some("Parked")
    }
}

fn classic_refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_code(response, "/code", |code| {
        matches!(code, "UNKNOWN_DOMAIN" | "INVALID_DOMAIN" | "NOT_FOUND_DOMAIN")
            .then_some(FaultClass::NoSuchZone)
    })?;
    if refusal.class != FaultClass::Denied {
        return Some(refusal);
    }

    Some(refusal.explained(
        "GoDaddy rejected the classic API key",
        "create a personal access token, and set it as `token`; GoDaddy has announced the end of \
         classic keys for 31 December 2026",
    ))
}

/// The marker for the next page is the last name on this one.
fn classic_marker(response: &ApiResponse) -> Option<String> {
    let all = response.items("").ok()?;
    let last = all.last()?.optional_text("/domain")?;
    (all.len() >= CLASSIC_ZONES).then(|| last.to_owned())
}

/// API v1 cannot filter by the name alone, so it returns either one RRset or the whole zone.
fn classic_reads_one_rrset(query: &RecordQuery<'_>) -> bool {
    query.is_only_rrset() || query.listing == Some(ListingScope::LargeZone)
}

/// Other clients send the number of a page as `offset`.
fn classic_records_request(query: &RecordQuery<'_>) -> ApiRequest {
    if classic_reads_one_rrset(query) {
        return ApiRequest::get(path(query));
    }

    ApiRequest::get(format!("/domains/{}/records", query.zone.id))
        .query("limit", CLASSIC_RECORDS)
        .optional_query("offset", query.page)
}

fn classic_read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    if response.status == 404 && classic_reads_one_rrset(query) {
        return Ok(ListPage::last(Vec::new()));
    }

    let all = response.items("")?;
    let records = RecordPointers { id: None, ..RECORD }.read_records(all, query)?;
    let has_next = !classic_reads_one_rrset(query) && all.len() >= CLASSIC_RECORDS;
    Ok(ListPage::numbered(records, query.page, has_next))
}

#[cfg(test)]
mod tests {
    use crate::ProviderAccount;
    use crate::rest::find_settings_error;
    use dynflare_net::secret::Secret;

    #[test]
    fn an_account_has_a_token_or_a_classic_key_with_its_secret() {
        let error = |keys: &[&'static str]| {
            let fields = keys.iter().map(|key| (*key, Secret::new("value"))).collect();
            find_settings_error(&ProviderAccount { provider: super::ROW.info, base: None, fields })
        };
        assert_eq!((error(&["token"]), error(&["api_key", "api_secret"])), (None, None));
        assert!(error(&[]).is_some_and(|error| error.starts_with("`token` is missing")));
        assert_eq!(error(&["api_key"]).as_deref(), Some("`api_key` also needs `api_secret`"));
    }
}
