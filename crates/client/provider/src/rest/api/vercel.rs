//! Vercel DNS:
//! <https://vercel.com/docs/rest-api/reference/endpoints/dns/list-existing-dns-records>.
//!
//! Lists start with the newest item, and cannot be filtered. Vercel creates some records itself.
//! They cannot be changed, and other records with the same name take precedence.
//!
//! A personal account is a team, too. Without its ID, requests for its domains can get status 403
//! (<https://github.com/vercel/vercel/issues/13032>,
//! <https://github.com/jeessy2/ddns-go/issues/1527>).

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "vercel",
    name: "Vercel DNS",
    min_ttl: 60,
    // The limit for updates of records, as DNSControl cites it from
    // <https://vercel.com/docs/limits>.
    rates: &[RequestRate::writes(50, 60)],
    usual_mistakes: Some(
        "`team_id` is missing, which even a personal account can need; the token has expired",
    ),
    docs: "https://vercel.com/docs/rest-api/reference/endpoints/dns/list-existing-dns-records",
    credential_page: Some("https://vercel.com/account/tokens"),
    fields: &[
        AccountField::secret(
            "token",
            "an access token, created under Account Settings, Tokens; choose the longest validity",
        )
        .also_from_env(&["VERCEL_API_TOKEN"]),
        AccountField::plain(
            "team_id",
            "the ID of the team that has the domain; a personal account is a team, too",
        )
        .optional(),
    ],
    evidence: ProviderTestEvidence::Recorded("2021; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.vercel.com",
    api: RestApi {
        auth: ApiAuth::Custom(|account, request, _| {
            request.bearer(account.value("token"));
            if let Some(team) = account.find_value("team_id") {
                request.query.push(("teamId".to_owned(), team.to_owned()));
            }
        }),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| ApiRequest::get("/v5/domains").paged(PAGES, query.page),
        read: ZoneListReader::Names { list: "/domains", name: "/name", next: PAGES.next },
    }),
    list_records: |query| {
        ApiRequest::get(format!("/v5/domains/{}/records", query.zone.id)).paged(PAGES, query.page)
    },
    read_records: RecordListReader::CustomPage(read_records),
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            let body = new.usual_body("value").with("name", new.relative_name(""));
            ApiRequest::post(format!("/v2/domains/{}/records", new.zone.id), body)
        },
        update: |new, item| {
            let body = json!({ "value": new.value, "ttl": new.ttl })
                .with_optional("comment", item.json.clone());
            Some(ApiRequest::patch(format!("/v1/domains/records/{}", item.id), body))
        },
        delete: |query, item| {
            ApiRequest::delete(format!("/v2/domains/{}/records/{}", query.zone.id, item.id))
        },
    }),
};

/// Pages with the maximum size.
const PAGES: Paging = Paging::by_cursor(("limit", 100), "until", next);

fn next(response: &ApiResponse) -> Option<String> {
    response.number("/pagination/next").map(|next| next.to_string())
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    let mut items = Vec::new();
    for record in response.items("/records")? {
        let kind = record.optional_text("/type").unwrap_or(record.text_or_empty("/recordType"));
        let is_system = record.has_text("/creator", "system");
        // Vercel's own alias, such as that of `*`, does not prevent other records.
        if is_system && kind == "CNAME" {
            continue;
        }
        if query.has_type(kind) && query.has_relative_name(record.text("/name")?) {
            let json = record["comment"].clone();
            let item = ApiRecord { json, ..json_list::record(record, "/value")? };
            items.push(item.foreign_if(is_system));
        }
    }
    Ok(ListPage { items, next: next(response) })
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_status(response)?;
    let is_about_team =
        ["have permission", "scope"].into_iter().any(|words| refusal.message.contains(words));
    if refusal.class != FaultClass::Denied || !is_about_team {
        return Some(refusal);
    }
    Some(refusal.explained(
        "Vercel does not allow access to the domain with this token and team",
        "set `team_id` (VERCEL_TEAM_ID) to the ID of the team that has the domain, and use a \
         token for that team",
    ))
}
