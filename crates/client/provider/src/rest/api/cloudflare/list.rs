//! Cloudflare lists, which WAF rules and others use:
//! <https://developers.cloudflare.com/waf/tools/lists/lists-api/>.
//!
//! Dynflare only changes items with its own comment. If an item without this comment contains an
//! address, adding the address again would give that item Dynflare's comment, so the address is
//! refused. Changes are asynchronous: the response contains an operation, whose status is requested
//! until it is complete. Each account can have only one operation at a time, and others are
//! rejected with status 429. Items cannot be updated, so a new one is created before the old one is
//! deleted.

use crate::rest::api::cloudflare::{
    ACCOUNT, BASE, COMMON_INFO, address, beyond, length, read_things, refusal, things, token,
    unfit, unfit_length,
};
use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "cloudflare-list",
    name: "Cloudflare lists (WAF)",
    docs: "https://developers.cloudflare.com/waf/tools/lists/lists-api/",
    credential_page: Some(
        "https://dash.cloudflare.com/profile/api-tokens?permissionGroupKeys=%5B%7B%22key%22%3A%22account_rule_lists%22%2C%22type%22%3A%22edit%22%7D%5D&accountId=%2A&zoneId=all&name=dynflare",
    ),
    fields: &[
        ACCOUNT,
        AccountField::plain(
            "comment",
            "the comment that marks items created by Dynflare (default: `dynflare`)",
        )
        .optional(),
        AccountField::plain(
            "ipv6_prefix",
            "the prefix length of IPv6 addresses in the list, 12 to 128 (default: 128)",
        )
        .optional(),
        token("an API token with Account Filter Lists:Edit"),
    ],
    ..COMMON_INFO
};

pub(in crate::rest) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: BASE,
    api: RestApi {
        texts: TextFormat::Unused,
        settings_error: |account| unfit(account).or_else(|| unfit_length(account, 12)),
        auth: ApiAuth::Bearer("token"),
        refusal: read_refusal,
        has_aliases: false,
        value_error: beyond,
        progress: progress_request,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |query| things(query, "/rules/lists"),
        read: ZoneListReader::CustomPage(read_things),
    }),
    list_records: |query| {
        ApiRequest::get(items_path(query))
            .query("per_page", 500)
            .optional_query("cursor", query.page)
    },
    read_records: RecordListReader::CustomPage(read_records),
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: create_request,
        update: |_, _| None,
        delete: |query, item| {
            let body = json!({ "items": [{ "id": item.id }] });
            ApiRequest::delete(items_path(query)).json(body)
        },
    }),
};

fn path(account: &ProviderAccount, rest: &str) -> String {
    format!("/accounts/{}/rules/lists{rest}", account.value("account_id"))
}

fn items_path(query: &RecordQuery<'_>) -> String {
    path(query.account, &format!("/{}/items", query.zone.id))
}

fn comment(account: &ProviderAccount) -> &str {
    account.find_value("comment").unwrap_or("dynflare")
}

fn read_refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let failed = response.has_text("/result/status", "failed");
    refusal(response).or_else(|| {
        let output = response.optional_text("/result/error").unwrap_or("the operation failed");
        failed.then(|| ApiRefusal::new(FaultClass::Invalid, output))
    })
}

fn progress_request(
    account: &ProviderAccount,
    _request: &ApiRequest,
    response: &ApiResponse,
) -> Option<ApiRequest> {
    let ask = |id: &str| Some(ApiRequest::get(path(account, &format!("/bulk_operations/{id}"))));
    if let Some(id) = response.optional_text("/result/operation_id") {
        return ask(id);
    }
    let is_open = matches!(response.optional_text("/result/status"), Some("pending" | "running"));
    ask(response.optional_text("/result/id").filter(|_| is_open)?)
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    let mut items = Vec::new();
    for item in response.items("/result")? {
        let ip = item.text("/ip")?;
        // The item has another address family or prefix length.
        let Some(address) = address(query, ip) else { continue };
        let is_foreign = !item.has_text("/comment", comment(query.account));
        let record = ApiRecord { id: item.id("/id")?, ..ApiRecord::new(address) };
        items.push(record.foreign_if(is_foreign));
    }
    let next = response.non_empty_text("/result_info/cursors/after");
    Ok(ListPage { items, next: next.map(str::to_owned) })
}

fn create_request(new: &NewRecord<'_>) -> ApiRequest {
    let length = length(new.account);
    let is_whole = !new.value.contains(':') || length == 128;
    let ip = if is_whole { new.value.to_owned() } else { format!("{}/{length}", new.value) };
    let body = json!([{ "ip": ip, "comment": comment(new.account) }]);
    ApiRequest::post(items_path(new), body)
}
