//! Resources that contain addresses and many other settings: load balancer pools, Gateway locations
//! and Access groups. They are always written as a whole, so the other settings are sent back
//! unchanged.
//!
//! <https://developers.cloudflare.com/api/resources/load_balancers/subresources/pools/>,
//! <https://developers.cloudflare.com/api/resources/zero_trust/subresources/gateway/subresources/locations/>,
//! <https://developers.cloudflare.com/api/resources/zero_trust/subresources/access/subresources/groups/>
//!
//! An origin in a pool is identified by its name and contains one address. In locations and groups,
//! only single addresses are managed. Networks stay unchanged.

use crate::rest::api::cloudflare::{
    ACCOUNT, BASE, COMMON_INFO, address, beyond, length, prefix, read_things, refusal, slug,
    things, token, unfit, unfit_length,
};
use crate::rest::prelude::*;

const POOL_INFO: ProviderInfo = ProviderInfo {
    id: "cloudflare-pool",
    name: "Cloudflare load balancer pools",
    capabilities: ProviderCapabilities {
        multiple_values: false,
        apex: false,
        ..COMMON_INFO.capabilities
    },
    docs: "https://developers.cloudflare.com/api/resources/load_balancers/subresources/pools/",
    credential_page: Some(
        "https://dash.cloudflare.com/profile/api-tokens?permissionGroupKeys=%5B%7B%22key%22%3A%22load_balancing_monitors_and_pools%22%2C%22type%22%3A%22edit%22%7D%5D&accountId=%2A&zoneId=all&name=dynflare",
    ),
    fields: &[ACCOUNT, token("an API token with Load Balancing: Monitors and Pools:Edit")],
    example_target: Some(("pool", "origin")),
    ..COMMON_INFO
};

const LOCATION_INFO: ProviderInfo = ProviderInfo {
    id: "cloudflare-gateway",
    name: "Cloudflare Gateway locations",
    types: &[RecordType::A],
    docs: "https://developers.cloudflare.com/api/resources/zero_trust/subresources/gateway/subresources/locations/",
    credential_page: Some(
        "https://dash.cloudflare.com/profile/api-tokens?permissionGroupKeys=%5B%7B%22key%22%3A%22teams%22%2C%22type%22%3A%22edit%22%7D%5D&accountId=%2A&zoneId=all&name=dynflare",
    ),
    fields: &[ACCOUNT, token("an API token with Zero Trust:Edit")],
    ..COMMON_INFO
};

const GROUP_INFO: ProviderInfo = ProviderInfo {
    id: "cloudflare-access",
    name: "Cloudflare Access groups",
    docs: "https://developers.cloudflare.com/api/resources/zero_trust/subresources/access/subresources/groups/",
    credential_page: Some(
        "https://dash.cloudflare.com/profile/api-tokens?permissionGroupKeys=%5B%7B%22key%22%3A%22access_acct%22%2C%22type%22%3A%22edit%22%7D%5D&accountId=%2A&zoneId=all&name=dynflare",
    ),
    fields: &[
        ACCOUNT,
        AccountField::plain(
            "ipv6_prefix",
            "the prefix length of IPv6 addresses in the group, 1 to 128 (default: 128)",
        )
        .optional(),
        token("an API token with Access: Organizations, Identity Providers, and Groups:Edit"),
    ],
    ..COMMON_INFO
};

pub(in crate::rest) const POOL: RestProvider = row::<Pool>(&POOL_INFO);
pub(in crate::rest) const LOCATION: RestProvider = row::<Location>(&LOCATION_INFO);
pub(in crate::rest) const GROUP: RestProvider = row::<Group>(&GROUP_INFO);

/// What differs between the kinds of resources.
trait Resource {
    /// The path of their list below the account.
    const PATH: &str;

    /// The addresses in a resource that belong to this name and type.
    fn values(query: &RecordQuery<'_>, resource: &Value) -> Result<Vec<String>, InvalidResponse>;

    /// The request that writes the addresses, with the other settings of the resource.
    fn write(set: &NewRrSet<'_>, resource: &Value) -> ApiRequest;

    /// Why these values are not possible.
    fn value_error(_account: &ProviderAccount, _values: &[String]) -> Option<String> {
        None
    }
}

const fn row<R: Resource>(info: &'static ProviderInfo) -> RestProvider {
    RestProvider {
        info,
        base: BASE,
        api: RestApi {
            texts: TextFormat::Unused,
            settings_error: |account| unfit(account).or_else(|| unfit_length(account, 1)),
            auth: ApiAuth::Bearer("token"),
            refusal,
            has_aliases: false,
            value_error: R::value_error,
            ..RestApi::DEFAULT
        },
        zones: Some(ZoneList {
            search: ZoneSearch::List,
            request: |query| things(query, R::PATH),
            read: ZoneListReader::CustomPage(read_things),
        }),
        list_records: |query| ApiRequest::get(path::<R>(query)),
        read_records: RecordListReader::Custom(read_records::<R>),
        writes: ApiWrites::RrSets { replace: replace_request::<R>, delete: replace_request::<R> },
    }
}

fn path<R: Resource>(query: &RecordQuery<'_>) -> String {
    format!("/accounts/{}{}/{}", query.account.value("account_id"), R::PATH, query.zone.id)
}

fn read_records<R: Resource>(
    query: &RecordQuery<'_>,
    response: &ApiResponse,
) -> ListResult<ApiRecord> {
    let resource = response.json.get("result").filter(|value| value.is_object());
    let resource = resource.ok_or("there is no `result`")?;
    let set = ApiRecord { json: resource.clone(), ..ApiRecord::default() };
    let items = R::values(query, resource)?
        .into_iter()
        .map(|value| ApiRecord { value, ..set.clone() })
        .collect();
    Ok(set.with_records(items))
}

fn replace_request<R: Resource>(set: &NewRrSet<'_>) -> ApiRequest {
    R::write(set, set.json().unwrap_or(&Value::Null))
}

/// The entries of a list that stay unchanged: those without an address of this type at the JSON
/// Pointer `at`.
fn other_entries(set: &NewRrSet<'_>, resource: &Value, list: &str, at: &str) -> Vec<Value> {
    let is_other =
        |entry: &&Value| entry.optional_text(at).is_none_or(|text| address(set, text).is_none());
    resource.items_or_empty(list).iter().filter(is_other).cloned().collect()
}

/// An object without the fields that only the API sets. All others are sent back, including future
/// ones, because a write resets those that it omits.
fn settings(object: &Value, read_only: &[&str]) -> Value {
    let settings = Value::Object(object.as_object().cloned().unwrap_or_default());
    settings.without(|key, _| {
        ["id", "created_at", "updated_at"].contains(&key) || read_only.contains(&key)
    })
}

struct Pool;

/// Whether an origin has this name.
fn is_named(origin: &Value, name: &str) -> bool {
    origin.optional_text("/name").map(slug).as_deref() == Some(name)
}

impl Resource for Pool {
    const PATH: &str = "/load_balancers/pools";

    fn values(query: &RecordQuery<'_>, resource: &Value) -> Result<Vec<String>, InvalidResponse> {
        let name = query.relative_name("@");
        let origin = resource.items("/origins")?.iter().find(|origin| is_named(origin, name));
        let origin =
            origin.ok_or_else(|| InvalidResponse(format!("the pool has no origin `{name}`")))?;
        let current = origin.text("/address")?;
        let family = query.key.rtype.family().map_or("IP", |family| family.as_str());
        address(query, current).map(|value| vec![value]).ok_or_else(|| {
            InvalidResponse(format!(
                "the origin's address is `{current}`, which is not an {family} address"
            ))
        })
    }

    fn write(set: &NewRrSet<'_>, resource: &Value) -> ApiRequest {
        let origins = resource.items_or_empty("/origins").iter();
        let mut origins: Vec<Value> =
            origins.map(|origin| settings(origin, &["disabled_at"])).collect();
        for origin in origins.iter_mut().filter(|origin| is_named(origin, set.relative_name("@"))) {
            origin["address"] = json!(set.values().first());
        }
        ApiRequest::patch(path::<Self>(set), json!({ "origins": origins }))
    }

    fn value_error(_account: &ProviderAccount, values: &[String]) -> Option<String> {
        values.is_empty().then(|| "an origin must have an address".to_owned())
    }
}

struct Location;

impl Resource for Location {
    const PATH: &str = "/gateway/locations";

    fn values(query: &RecordQuery<'_>, resource: &Value) -> Result<Vec<String>, InvalidResponse> {
        let networks = resource.items_or_empty("/networks").iter();
        Ok(networks
            .filter_map(|network| address(query, network.optional_text("/network")?))
            .collect())
    }

    fn write(set: &NewRrSet<'_>, resource: &Value) -> ApiRequest {
        let mut networks = other_entries(set, resource, "/networks", "/network");
        networks.extend(set.values().iter().map(|value| json!({ "network": prefix(value, 32) })));
        let read_only = [
            "dns_destination_ipv6_block_id",
            "doh_subdomain",
            "ip",
            "ipv4_destination",
            "ipv4_destination_backup",
        ];
        let body = settings(resource, &read_only).with("networks", networks);
        ApiRequest::put(path::<Self>(set), body)
    }
}

struct Group;

impl Resource for Group {
    const PATH: &str = "/access/groups";

    fn values(query: &RecordQuery<'_>, resource: &Value) -> Result<Vec<String>, InvalidResponse> {
        let rules = resource.items("/include")?.iter();
        Ok(rules.filter_map(|rule| address(query, rule.optional_text("/ip/ip")?)).collect())
    }

    fn write(set: &NewRrSet<'_>, resource: &Value) -> ApiRequest {
        let length = length(set.account);
        let mut include = other_entries(set, resource, "/include", "/ip/ip");
        include.extend(
            set.values().iter().map(|value| json!({ "ip": { "ip": prefix(value, length) } })),
        );
        // A response contains a list of the rules that apply by default, a request a boolean.
        let is_default = resource.items("/is_default").ok().map(|rules| !rules.is_empty());
        let body = settings(resource, &["uid"])
            .with_optional("is_default", is_default)
            .with("include", include);
        ApiRequest::put(path::<Self>(set), body)
    }

    fn value_error(account: &ProviderAccount, values: &[String]) -> Option<String> {
        beyond(account, values)
    }
}
