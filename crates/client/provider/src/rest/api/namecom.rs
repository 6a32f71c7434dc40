//! The Core API of Name.com: <https://docs.name.com/>. Its records are the same as in API v4.
//!
//! Responses omit empty lists. The `message` of an error is general, and its cause is in `details`
//! (<https://github.com/qdm12/ddns-updater/issues/724>). Two-step verification blocks tokens until
//! the user allows API access (<https://github.com/laonan/certbot-dns-name-com/issues/8>).

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "namecom",
    name: "Name.com",
    min_ttl: 300,
    // <https://github.com/namedotcom/namecom-mcp/blob/83ae0f6/assets/namecom.api.yaml>
    rates: &[RequestRate::requests(20, 1), RequestRate::requests(3_000, 3_600)],
    usual_mistakes: Some(
        "the account has two-step verification, and API access is not enabled in its security \
         settings",
    ),
    docs: "https://docs.name.com/",
    credential_page: Some("https://www.name.com/account/settings/api"),
    fields: &[
        AccountField::plain(
            "username",
            "the name of the account; with two-step verification, enable API access in its \
             security settings",
        )
        .also_from_env(&["NAMECOM_USER"]),
        AccountField::secret(
            "token",
            "an API token, from https://www.name.com/account/settings/api",
        )
        .also_from_env(&["NAMECOM_API_TOKEN"]),
    ],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.name.com/core/v1",
    api: RestApi {
        auth: ApiAuth::Basic("username", "token"),
        refusal,
        rate_limit_delay: |response, now| response.time_until("x-ratelimit-reset", now),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| ApiRequest::get("/domains").paged(PAGES, query.page),
        read: ZoneListReader::CustomArray {
            list: |response| listed(response, "/domains"),
            id: "/domainName",
            name: "/domainName",
            next: PAGES.next,
        },
    }),
    list_records: |query| ApiRequest::get(path(query)).paged(PAGES, query.page),
    read_records: RecordListReader::CustomArray {
        list: |response| listed(response, "/records"),
        item: RECORD,
        next: PAGES.next,
    },
    writes: ApiWrites::Records(RecordWrites::Collection {
        path,
        create: record,
        update: record,
        update_method: ApiRequest::put,
    }),
};

/// Pages with the maximum size.
const PAGES: Paging =
    Paging::by_number(("perPage", 1000), "page").with_next(NextPage::NumberAtPointer("/nextPage"));

const RECORD: RecordPointers = RecordPointers {
    name: JsonNamePointer::Absolute("/fqdn"),
    value: "/answer",
    ..RecordPointers::DEFAULT
};

fn path(query: &RecordQuery<'_>) -> String {
    format!("/domains/{}/records", query.zone.id)
}

/// The items of a list, which the response omits if it is empty.
fn listed<'a>(response: &'a ApiResponse, at: &str) -> Result<&'a [Value], InvalidResponse> {
    match response.pointer(at) {
        None if response.status == 200 && response.json.is_object() => Ok(&[]),
        _ => response.items(at),
    }
}

fn record(new: &NewRecord<'_>) -> Value {
    new.usual_body("answer").with("host", new.relative_name(""))
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let mut refusal = ApiRefusal::from_status(response)?;
    if let Some(details) = response.optional_text("/details") {
        let parts = [response.optional_text("/message"), Some(details)];
        refusal.message = parts.into_iter().flatten().join(": ");
    }
    let text = refusal.message.to_ascii_lowercase();
    Some(match refusal.class {
        FaultClass::Denied if text.contains("two-step") => refusal.explained(
            "Name.com does not accept the token, because the account has two-step verification",
            "enable API access at https://www.name.com/account/settings/security",
        ),
        // The record was not in the list, so it must be read again.
        FaultClass::Invalid if text.contains("duplicate record") => {
            refusal.with_class(FaultClass::Unconfirmed)
        }
        _ => refusal,
    })
}
