//! Providers with their own HTTP API: one small file each, which only translates.
//!
//! A provider's file contains a [`row`] that describes requests and reads responses. It cannot
//! wait, retry, log or read a clock. Shared modules do the rest: [`adapter`] provides RRsets for
//! every row, [`api_client`] handles sending, sessions, budgets and faults, and [`zones`] finds
//! zones. [`current_records`] decides which records an update changes, [`record_writes`] or
//! [`rrset_writes`] sends the changes, and [`data_format`] converts their data.
//!
//! All of these providers appear as RRset providers to the rest of the program. Their records have
//! no comments that could mark them as managed, so the saved state contains that information. A
//! value is replaced in place if the API supports it, otherwise the new record is created before
//! the old one is deleted. An RRset is read again immediately before it is written.
//!
//! To add a provider, create its file in [`api`], add it to the list there, and add its fake server
//! to `tests/rest_providers/fakes`.

mod adapter;
mod api;
mod api_client;
mod auth;
mod current_records;
mod data_format;
mod json_list;
mod lists;
mod locked_zones;
mod paging;
mod prelude;
mod record_lister;
mod record_writes;
mod records;
mod refusal;
mod request;
mod request_estimate;
mod response;
mod row;
mod rrset_writes;
mod shared_responses;
mod short_ttl;
mod sign;
mod text;
mod zones;

use crate::{Adapter, ProviderAccount, RequestBudgets};
use adapter::RestAdapter;
use api_client::ApiClient;
pub(crate) use data_format::unquoted;
use dynflare_core::Timestamp;
use dynflare_net::Network;
use dynflare_net::connection::base_url::{BaseUrl, BaseUrlError};
pub use request_estimate::RequestEstimate;
pub use row::RestProvider;
pub use shared_responses::SharedResponses;
use std::sync::Arc;
pub(crate) use text::parse_name;

/// All providers of this kind, sorted by ID.
pub const ROWS: &[&RestProvider] = api::ROWS;

/// The TTL that a record gets instead of this one at the provider with this ID. Some APIs only have
/// certain values.
pub fn nearest_ttl(id: &str, ttl: u32) -> u32 {
    find(id).map_or(ttl, |row| (row.api.nearest_ttl)(ttl))
}

/// The provider with this ID.
pub fn find(id: &str) -> Option<&'static RestProvider> {
    ROWS.iter().copied().find(|row| row.info.id == id)
}

/// The row that describes the API for this account.
fn row_for(account: &ProviderAccount) -> Option<&'static RestProvider> {
    let row = find(account.provider.id)?;
    Some(row.api.extras.row_for(account).unwrap_or(row))
}

/// Why the base URL in the account's fields is invalid.
pub fn find_base_url_error(account: &ProviderAccount) -> Option<BaseUrlError> {
    let url = (row_for(account)?.api.base_url)(account)?;
    url.parse::<BaseUrl>().err()
}

/// An error in the account's fields that can be detected without a request.
pub fn find_settings_error(account: &ProviderAccount) -> Option<String> {
    (row_for(account)?.api.settings_error)(account)
}

/// The base URLs of an account's API, and of its login if that is elsewhere.
pub(crate) fn servers(account: &ProviderAccount) -> Vec<BaseUrl> {
    let Some(row) = row_for(account) else { return Vec::new() };
    let base = api_client::base_url(row, account);
    let signing = auth::SigningContext { now: Timestamp::EPOCH, base: &base, session: None };
    let login = row.api.login.and_then(|login| (login.request)(account, &signing)?.base);
    std::iter::once(base).chain(login).collect()
}

/// Opens an account. Nothing is sent until the first call. `clock` is for signatures and sessions.
/// `None` if the provider is not of this kind.
pub fn open(
    account: &ProviderAccount,
    network: &Network,
    budgets: &RequestBudgets,
    clock: fn() -> Timestamp,
) -> Option<Adapter> {
    let row = row_for(account)?;
    let with_ca_file = account.find_value("ca_file").map(|file| network.with_ca_file(file.into()));
    let network = with_ca_file.as_ref().unwrap_or(network);
    let client = ApiClient::new(row, account, network, budgets, clock);
    Some(Adapter::RrSets(Arc::new(RestAdapter::new(client))))
}

#[cfg(test)]
mod tests {
    use super::ROWS;
    use dynflare_net::BaseUrl;

    #[test]
    fn rows_are_sorted_and_have_a_secure_base_url() {
        assert!(ROWS.is_sorted_by(|a, b| a.info.id < b.info.id));
        for row in ROWS {
            let base = row.base.parse::<BaseUrl>();
            assert!(base.is_ok_and(|base| base.to_string() == row.base), "{}", row.info.id);
            let is_safe =
                ["https://", "http://localhost:"].iter().any(|start| row.base.starts_with(start));
            assert!(is_safe, "{}", row.info.id);
            assert!(!row.info.fields.is_empty(), "{}", row.info.id);
            assert!(row.zones.is_some() || !row.info.capabilities.zone_lookup, "{}", row.info.id);
        }
    }
}
