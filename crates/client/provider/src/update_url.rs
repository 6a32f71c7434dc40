//! Providers that need only one GET or POST request per update, described by TOML files.
//!
//! A provider is a TOML file in this folder. `docs/guide/own-provider.md` describes the
//! format, and `docs/development/providers.md` the additional keys.
//! The caller decides which updates are needed.
//!
//! Each step only uses those above it, and the files form no cycle:
//!
//! | step | files |
//! |---|---|
//! | the definition, as data | `definition`, `stored_definition`, `stored_values`, `request_variant`, `reply_rule`, `template` |
//! | reading a reply | `reply`, `dyndns2`, `parsed_reply` |
//! | checking and loading | `load`, `check`, `definition_error` |
//! | the built-in providers | `info`, `builtins` |
//! | building a request | `account`, `call_plan`, `request`, `call` |
//! | sending updates | `adapter`, `settings_text` |

mod account;
mod adapter;
mod builtins;
mod call;
mod call_plan;
mod check;
mod definition;
mod definition_error;
mod dyndns2;
mod info;
mod load;
mod parsed_reply;
mod reply;
mod reply_rule;
mod request;
mod request_variant;
mod settings_text;
mod stored_definition;
mod stored_values;
mod template;
#[cfg(test)]
mod tests;

pub(super) use account::servers;
pub use account::{UpdateUrlAccountError, check_account};
pub use adapter::UpdateUrlAdapter;
pub(super) use builtins::builtin;
pub use definition::UpdateUrlDefinition;
pub use definition_error::DefinitionError;
pub use info::OWN;
pub(super) use info::{all as infos, find as info, with_own_zones, with_variables};
pub use reply_rule::ReplyMeaning;
pub use stored_definition::{CredentialReach, UpdateUrlField};

use crate::push::{OmittedFamily, PushFamilyScope};
use crate::{Adapter, ProviderAccount};
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSetKey;
use dynflare_net::Network;
use std::sync::Arc;

/// A copy of the built-in definition with this ID.
pub fn find(id: &str) -> Option<UpdateUrlDefinition> {
    builtin(id).cloned()
}

/// What one set of credentials of this provider can update.
pub fn credential_reach(id: &str) -> CredentialReach {
    builtin(id).map_or_default(|definition| definition.stored.scope)
}

/// Why one account cannot update all of these records, each with its zone if that is known. `None`
/// if it can.
pub fn excess_records(
    reach: CredentialReach,
    records: &[(&RrSetKey, Option<&DomainName>)],
) -> Option<&'static str> {
    let (first, first_zone) = *records.first()?;
    let is_out_of_reach = |key: &RrSetKey, zone: Option<&DomainName>| match reach {
        CredentialReach::Account => false,
        CredentialReach::Zone => match (first_zone, zone) {
            (Some(one), Some(other)) => !one.is_within(other) && !other.is_within(one),
            _ => false,
        },
        CredentialReach::Name => key.name != first.name,
        CredentialReach::Record => key != first,
    };
    if !records.iter().any(|(key, zone)| is_out_of_reach(key, *zone)) {
        return None;
    }

    Some(match reach {
        CredentialReach::Account | CredentialReach::Zone => "zone",
        CredentialReach::Name => "hostname",
        CredentialReach::Record => "record",
    })
}

/// What to do about a second name at this provider, if it needs no account of its own.
pub fn one_name_hint(id: &str) -> Option<&'static str> {
    builtin(id)?.stored.one_name_hint.as_deref()
}

/// What this provider calls a forwarding, if its address stays in DNS after an update.
pub fn forwarding_term(id: &str) -> Option<&'static str> {
    builtin(id)?.stored.forwarding.as_deref()
}

/// Whether settings that delete records are valid at this provider, although it cannot delete any.
pub fn ignores_deletions(id: &str) -> bool {
    builtin(id).is_some_and(|definition| definition.stored.offline_withdrawn)
}

/// Whether a call needs the zone of a name, so that the record must contain it.
pub fn needs_zone(id: &str) -> bool {
    builtin(id).map_or(id == OWN.id, UpdateUrlDefinition::needs_zone)
}

/// The names that the provider does not support, as text, if `name` is one of them.
pub fn unsupported_name_reason(id: &str, name: &DomainName) -> Option<String> {
    builtin(id)?.unsupported_name_reason(name)
}

/// Why a name gets no update of its own, if the provider gives it the addresses of a name above it.
pub fn subdomain_fault(id: &str, name: &DomainName) -> Option<Fault> {
    builtin(id)?.subdomain_fault(name)
}

/// The worst that an account at this provider can do to a family that a request leaves out. Only
/// its adapter knows the account's own settings.
pub fn omitted_family(id: &str) -> OmittedFamily {
    let Some(known) = builtin(id) else {
        return if id == OWN.id { OmittedFamily::MayBeDeleted } else { OmittedFamily::Kept };
    };

    let is_chosen_by_account = known.has_field(definition::GRANULARITY);
    let scope = if is_chosen_by_account { PushFamilyScope::WholeName } else { known.per_call };
    OmittedFamily::new(scope, known.stored.resets_omitted_family)
}

/// The warning for an account without its own `base_url`, if the provider has no HTTPS.
pub fn unencrypted_warning(id: &str) -> Option<String> {
    let stored = &builtin(id)?.stored;
    Some(format!("{}: {}", stored.name, stored.insecure.as_ref()?))
}

/// The harm to the A record of a name that only gets an IPv6 address. `None` if that record stays.
pub fn ipv6_only_warning(id: &str, is_compared_with_dns: bool) -> Option<&'static str> {
    let stored = &builtin(id)?.stored;
    if is_compared_with_dns || omitted_family(id) != OmittedFamily::Reset {
        return None;
    }

    let own_words = stored.ipv6_only_warning.as_deref();
    Some(own_words.unwrap_or("the provider then gives its A record a wrong IP address"))
}

/// Opens an account. Nothing is sent until the first update. `None` if the provider does not belong
/// to this family.
///
/// # Errors
/// If credentials are missing, or the server in the settings is invalid.
pub fn open(
    account: &ProviderAccount,
    network: &Network,
) -> Option<Result<Adapter, UpdateUrlAccountError>> {
    let definition = find(account.provider.id)?;
    let opened = UpdateUrlAdapter::new(definition, account, network);
    Some(opened.map(|adapter| Adapter::Push(Arc::new(adapter))))
}

/// Checks the settings of an account. `None` if its provider does not belong to this family.
pub fn check_builtin_account(
    account: &ProviderAccount,
) -> Option<Result<(), UpdateUrlAccountError>> {
    builtin(account.provider.id).map(|definition| check_account(definition, account))
}
