//! What the import needs to know about Dynflare's providers, in addition to the facts in their
//! registry.

use dynflare_core::address::Family;
use dynflare_provider::registry::{AccountField, ProviderInfo};

/// Cloudflare accepts a token, or an email address with a key.
const CLOUDFLARE_FIELDS: &[AccountField] = &[
    AccountField::plain("email", "the email address of the user that the key belongs to")
        .optional(),
    AccountField::secret("key", "the global API key").optional(),
    AccountField::secret("token", "an API token with Zone.DNS:Edit and Zone.Zone:Read").optional(),
];

/// The fields of an account that other clients can have as well.
pub(crate) fn account_fields(provider: &ProviderInfo) -> &'static [AccountField] {
    match provider.id {
        "cloudflare" => CLOUDFLARE_FIELDS,
        _ if provider.fields.is_empty() => provider.setup_fields(),
        _ => provider.fields,
    }
}

/// Whether the zone `auto` is enough: the provider reports the zone or does not need it.
pub(crate) fn finds_zones(provider: &ProviderInfo) -> bool {
    provider.capabilities.zone_lookup || provider.ignores_zones()
}

/// Whether a name without a type gets an A record at the provider, and an AAAA record.
pub(crate) fn address_types(provider: &ProviderInfo) -> [bool; 2] {
    Family::BOTH.map(|family| provider.families().any(|other| other == family))
}
