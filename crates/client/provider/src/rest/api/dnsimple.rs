//! `DNSimple`: <https://developer.dnsimple.com/v2/zones/records/>.
//!
//! Every path starts with the account number. The API returns it for an account's token, but not
//! for a user's token. A record can be limited to some regions.
//!
//! Users often confuse the two tokens
//! (<https://github.com/dnsimple/dnsimple-api-examples/issues/2>). The `message` for an invalid
//! record is general, and the cause is in `errors`.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "dnsimple",
    name: "DNSimple",
    min_ttl: 60,
    // <https://developer.dnsimple.com/v2/#rate-limiting>
    rates: &[RequestRate::requests(2_400, 3_600)],
    usual_mistakes: Some(
        "the token belongs to a user and not to an account, and `account` is not set",
    ),
    docs: "https://developer.dnsimple.com/v2/zones/records/",
    credential_page: Some("https://dnsimple.com/user"),
    fields: &[
        AccountField::secret("token", "an API access token of the account, not of a user")
            .also_from_env(&["DNSIMPLE_OAUTH_TOKEN", "DNSIMPLE_OAUTH"]),
        AccountField::plain("account", "the account ID, only needed with a user access token")
            .optional(),
    ],
    evidence: ProviderTestEvidence::Recorded("2018; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.dnsimple.com/v2",
    api: RestApi {
        auth: ApiAuth::Custom(|account, request, signing| {
            let of_token = signing.session.map(|session| session.token.expose());
            let id = account.find_value("account").or(of_token).unwrap_or_default();
            request.path = format!("/{id}{}", request.path);
            request.bearer(account.value("token"));
        }),
        login: Some(ApiLogin { request: login_request, read: read_session }),
        refusal,
        refusal_in_body,
        rate_limit_delay: |response, now| response.time_until("x-ratelimit-reset", now),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| ApiRequest::get("/zones").paged(PAGES, query.page),
        read: ZoneListReader::Names { list: "/data", name: "/name", next: PAGES.next },
    }),
    list_records: records_request,
    read_records: RecordListReader::Json { list: "/data", item: RECORD, next: PAGES.next },
    writes: ApiWrites::Records(RecordWrites::Collection {
        path,
        create: |new| new.usual_body("content").with("name", new.relative_name("")),
        update: |new| json!({ "content": new.value, "ttl": new.ttl }),
        update_method: ApiRequest::patch,
    }),
};

/// Pages with the maximum size.
const PAGES: Paging = Paging::by_number(("per_page", 100), "page")
    .with_next(NextPage::UpToLast("/pagination/current_page", "/pagination/total_pages"));

const RECORD: RecordPointers = RecordPointers {
    details: |record, json| {
        let regions = json.items_or_empty("/regions");
        let regions = regions.iter().filter_map(Value::as_str).collect_vec();
        // DNSimple manages the records of its services.
        let is_foreign = json.is_true("/system_record");
        record.on_line(Some(&regions.join(", ")), "global").foreign_if(is_foreign)
    },
    ..RecordPointers::DEFAULT
};

fn path(query: &RecordQuery<'_>) -> String {
    format!("/zones/{}/records", query.zone.id)
}

fn login_request(account: &ProviderAccount, _signing: &SigningContext<'_>) -> Option<LoginRequest> {
    if account.find_value("account").is_some() {
        return None;
    }
    let mut request = ApiRequest::get("/whoami");
    request.bearer(account.value("token"));
    Some(LoginRequest::new(request))
}

fn read_session(response: &ApiResponse) -> Result<Session, InvalidResponse> {
    let account = response.id("/data/account/id")?;
    Ok(Session { token: Secret::new(account), lifetime: None })
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let mut refusal = ApiRefusal::from_status(response)?;
    let errors = &response.json["errors"];
    if errors.as_object().is_some_and(|errors| !errors.is_empty()) {
        refusal.message = format!("{}: {errors}", refusal.message);
    }
    Some(refusal)
}

/// The refusal for a login that shows a user and no account.
fn refusal_in_body(response: &ApiResponse) -> Option<ApiRefusal> {
    let data = &response.json["data"];
    (data["user"].is_object() && data["account"].is_null()).then(|| {
        ApiRefusal::new(FaultClass::Denied, "").explained(
            "the DNSimple token belongs to a user and not to an account",
            "set `account` (DNSIMPLE_ACCOUNT) to the ID of the account, or create a token in the \
             settings of the account",
        )
    })
}

fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    ApiRequest::get(path(query))
        .query("name", query.relative_name(""))
        .query("type", query.key.rtype)
        .paged(PAGES, query.page)
}
