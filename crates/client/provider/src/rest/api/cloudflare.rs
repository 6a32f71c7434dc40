//! Resources of a Cloudflare account that contain addresses, other than DNS records.
//!
//! In a record string, the name of the resource replaces the zone:
//! `cloudflare-list:office:A+AAAA:@`. The account ID is a field of the account. Names of resources
//! are compared without case, and with `-` instead of spaces, because names in record strings
//! cannot contain spaces.
//!
//! Source: <https://developers.cloudflare.com/api/>.

pub(super) mod list;
pub(super) mod resources;

use crate::rest::prelude::*;
use dynflare_core::address::Family;
use std::net::{IpAddr, Ipv6Addr};

/// The default base URL of the API.
const BASE: &str = "https://api.cloudflare.com/client/v4";

/// What the providers for these resources have in common.
const COMMON_INFO: ProviderInfo = ProviderInfo {
    source_operator: Some("cloudflare"),
    types: ADDRESSES,
    attributes: &[],
    publication: PublicationKind::NoDns,
    capabilities: ProviderCapabilities { wildcard: false, ..ProviderCapabilities::NAMED_ZONES },
    example_target: Some(("office", "@")),
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

/// The pages of resources, with the maximum size.
const PAGES: Paging = Paging::by_number(("per_page", 50), "page");

const ACCOUNT: AccountField =
    AccountField::plain("account_id", "the account ID, 32 hexadecimal digits")
        .also_from_env(&["CLOUDFLARE_ACCOUNT_ID", "CF_ACCOUNT_ID"]);

const fn token(description: &'static str) -> AccountField {
    AccountField::secret("token", description)
        .also_from_env(&["CLOUDFLARE_API_TOKEN", "CF_API_TOKEN"])
}

/// An error in the account ID, which is part of every path.
fn unfit(account: &ProviderAccount) -> Option<String> {
    let id = account.value("account_id");
    let is_valid = !id.is_empty() && id.bytes().all(|b| b.is_ascii_alphanumeric());
    (!is_valid).then(|| {
        "`account_id` is not a valid account ID: copy it from the URL of the Cloudflare \
         dashboard"
            .to_owned()
    })
}

/// The name of a resource as it is written in a record string.
fn slug(text: &str) -> String {
    text.trim().to_lowercase().replace(' ', "-")
}

/// The refusal in a response, with the message and code from the envelope. A response with a
/// successful status may still contain `"success": false`.
fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let code = response.pointer("/errors/0/code").map(Value::to_string);
    let refusal = ApiRefusal::from_status(response).or_else(|| {
        let output = response.text_or_empty("/errors/0/message");
        (response.is_false("/success")).then(|| ApiRefusal::new(FaultClass::Invalid, output))
    })?;
    Some(refusal.with_optional_code(code))
}

/// The request for a page of resources.
fn things(query: &ZoneListQuery<'_>, path: &str) -> ApiRequest {
    ApiRequest::get(format!("/accounts/{}{path}", query.account.value("account_id")))
        .paged(PAGES, query.page)
}

/// Reads the resources in a response as zones.
fn read_things(page: Option<&str>, response: &ApiResponse) -> PageResult<ProviderZone> {
    let all = response.items("/result")?;
    let mut zones = Vec::new();
    for value in all {
        let id = value.id("/id")?;
        let name = DomainName::parse(&slug(value.text("/name")?));
        zones.extend(name.ok().map(|name| ProviderZone { name, id }));
    }
    // Responses without pagination do not contain the number of pages.
    let pages = response.number("/result_info/total_pages").unwrap_or(1);
    Ok(ListPage::numbered(zones, page, page_number(page) < pages))
}

/// Parses an address or a prefix. `None` if it has another address family, or if an IPv6 prefix has
/// another length.
fn address(query: &RecordQuery<'_>, text: &str) -> Option<String> {
    let (address, given) = match text.split_once('/') {
        Some((address, length)) => (address, Some(length.parse::<u8>().ok()?)),
        None => (text, None),
    };
    let address: IpAddr = address.parse().ok()?;
    let (full_length, expected) =
        if address.is_ipv4() { (32, 32) } else { (128, length(query.account)) };
    let is_valid = given.unwrap_or(full_length) == expected;
    (is_valid && Some(Family::of(address)) == query.key.rtype.family()).then(|| address.to_string())
}

/// The configured length of IPv6 prefixes.
fn length(account: &ProviderAccount) -> u8 {
    account.find_value("ipv6_prefix").and_then(|text| text.trim().parse().ok()).unwrap_or(128)
}

/// An error in the configured prefix length.
fn unfit_length(account: &ProviderAccount, least: u8) -> Option<String> {
    let text = account.find_value("ipv6_prefix")?;
    let is_valid = text.trim().parse::<u8>().is_ok_and(|length| (least..=128).contains(&length));
    (!is_valid).then(|| format!("`ipv6_prefix` must be a number from {least} to 128"))
}

/// Why a value cannot be written: it has bits after the prefix. The API would store the prefix, and
/// the value would never be found again.
fn beyond(account: &ProviderAccount, values: &[String]) -> Option<String> {
    let length = length(account);
    let host = u128::MAX.checked_shr(u32::from(length)).unwrap_or(0);
    let has_host_bits = |address: Ipv6Addr| address.to_bits() & host != 0;

    let value = values.iter().find(|value| value.parse().is_ok_and(has_host_bits))?;
    Some(format!(
        "{value} is not a /{length} prefix; add `?host_id=::&prefix_len={length}` to the record"
    ))
}

/// An address as a prefix, such as `203.0.113.7/32`.
fn prefix(value: &str, length: u8) -> String {
    if value.contains(':') { format!("{value}/{length}") } else { format!("{value}/32") }
}
