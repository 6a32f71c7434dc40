//! Providers that need only one GET or POST request per update, described by TOML files.
//!
//! A provider is a TOML file in this folder and a line in `builtin`. `docs/guide/own-provider.md` describes the
//! format, and CONTRIBUTING.md the additional keys. `adapter` turns updates into requests according to such a definition.
//! The caller decides which updates are needed.

mod adapter;
mod builtin;
mod call;
mod check;
mod definition;
mod dyndns2;
mod info;
mod reply;
mod settings_text;
mod stored_definition;
mod template;
#[cfg(test)]
mod tests;

pub use adapter::{UpdateUrlAccountError, UpdateUrlAdapter};
pub use definition::{CredentialReach, DefinitionError, ReplyMeaning, UpdateUrlDefinition, UpdateUrlField};
pub use info::OWN;
pub(super) use info::{all as infos, find as info, with_variables};

use super::{Adapter, ProviderAccount};
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSetKey;
use dynflare_net::Network;
use std::sync::Arc;

/// The built-in definition with this ID.
pub fn find(id: &str) -> Option<UpdateUrlDefinition> {
    builtin::ROWS.iter().find(|row| row.0 == id).map(|row| read(row.1))
}

/// The built-in definition for this server, if it supports dyndns2 at the usual path.
fn definition_of_server(server: &str) -> Option<UpdateUrlDefinition> {
    let url = format!("\nurl = \"https://{server}/nic/update\"\n");
    let row = builtin::ROWS.iter().find(|row| !server.is_empty() && row.1.contains(&url))?;
    Some(read(row.1)).filter(|definition| definition.closed.is_none())
}

/// What one set of credentials of this provider can update.
pub fn credential_reach(id: &str) -> CredentialReach {
    let limited = builtin::ROWS.iter().find(|row| row.0 == id && !row.1.contains("\nscope = \"account\"\n"));
    limited.map(|row| read(row.1).reach).unwrap_or_default()
}

/// When the provider was shut down, if it was.
pub fn closed(id: &str) -> Option<String> {
    let row = builtin::ROWS.iter().find(|row| row.0 == id && row.1.contains("\nclosed = "))?;
    read(row.1).closed
}

/// What an update removes in addition to the old address, if anything.
pub fn removed_by_updates(id: &str) -> Option<String> {
    let row = builtin::ROWS.iter().find(|row| row.0 == id && row.1.contains("\nremoves = "))?;
    read(row.1).removes
}

/// The attributes that an update resets, if there are any.
pub fn reset_by_updates(id: &str) -> Option<String> {
    let row = builtin::ROWS.iter().find(|row| row.0 == id && row.1.contains("\nresets = "))?;
    read(row.1).resets
}

/// Why one account cannot update all of these records, each with its zone if that is known. `None` if it can.
pub fn excess_records(
    reach: CredentialReach,
    records: &[(&RrSetKey, Option<&DomainName>)],
) -> Option<&'static str> {
    let (first, first_zone) = *records.first()?;
    let differs = |other: &(&RrSetKey, Option<&DomainName>)| match reach {
        CredentialReach::Account => false,
        CredentialReach::Zone => {
            let zones = first_zone.zip(other.1);
            zones.is_some_and(|(one, other)| !one.is_within(other) && !other.is_within(one))
        }
        CredentialReach::Name => other.0.name != first.name,
        CredentialReach::Record => other.0 != first,
    };
    records.iter().any(differs).then_some(match reach {
        CredentialReach::Account | CredentialReach::Zone => "zone",
        CredentialReach::Name => "name",
        CredentialReach::Record => "record",
    })
}

/// Whether a call needs the zone of a name, so that the record must contain it.
pub fn needs_zone(id: &str) -> bool {
    let Some(row) = builtin::ROWS.iter().find(|row| row.0 == id) else { return id == OWN.id };
    let placed = ["{host}", "{zone}"].iter().any(|place| row.1.contains(place));
    placed && read(row.1).zones.is_empty()
}

/// The zones that belong to the provider, the usual one first. Empty if names are in the users' own zones.
pub(super) fn provider_zones(id: &str) -> Vec<DomainName> {
    with_zones(id).map(|definition| definition.zones).unwrap_or_default()
}

/// The names that the provider does not support, as text, if `name` is one of them.
pub fn unsupported_name_reason(id: &str, name: &DomainName) -> Option<String> {
    with_zones(id)?.unsupported_name_reason(name)
}

/// Only parses definitions that have zones, because most have none.
fn with_zones(id: &str) -> Option<UpdateUrlDefinition> {
    builtin::ROWS.iter().find(|row| row.0 == id && row.1.contains("\nzones = ")).map(|row| read(row.1))
}

fn read(text: &str) -> UpdateUrlDefinition {
    UpdateUrlDefinition::parse(text).expect("invariant: tests parse every built-in definition")
}

/// Opens an account. Nothing is sent until the first update. `None` if the provider does not belong to this
/// family.
///
/// # Errors
/// If credentials are missing, or the server in the settings is invalid.
pub fn open(account: &ProviderAccount, network: &Network) -> Option<Result<Adapter, UpdateUrlAccountError>> {
    let definition = find(account.provider.id)?;
    Some(UpdateUrlAdapter::new(definition, account, network).map(|get| Adapter::Push(Arc::new(get))))
}

/// Checks that an account has what the calls of a definition need.
///
/// # Errors
/// If credentials are missing, or the server in the settings is invalid.
pub fn check_account(
    definition: &UpdateUrlDefinition,
    account: &ProviderAccount,
) -> Result<(), UpdateUrlAccountError> {
    adapter::check_account(definition, account)
}

/// Checks the settings of an account. `None` if its provider does not belong to this family.
pub fn check_builtin_account(account: &ProviderAccount) -> Option<Result<(), UpdateUrlAccountError>> {
    find(account.provider.id).map(|definition| check_account(&definition, account))
}
