//! The providers, in the form in which the import of other clients' configurations needs them.

use super::accounts::account_keys;
use dynflare_core::address::Family;
use dynflare_import::{Ability, AccountReach, Catalogue, CatalogueField, CatalogueProvider, ZoneRequirement};
use dynflare_provider::registry::{self, AdapterKind, AttributeKind, FieldRequirement, ProviderInfo};
use dynflare_provider::update_url::CredentialReach;
use dynflare_provider::{cloudflare, rfc2136};

/// The available providers for the importer.
pub fn provider_catalogue() -> Catalogue {
    Catalogue { providers: registry::all().into_iter().map(provider).collect() }
}

fn provider(info: &ProviderInfo) -> CatalogueProvider {
    let field = |key: &str, description: &str, visibility, requirement| CatalogueField {
        key: key.to_owned(),
        description: description.to_owned(),
        visibility,
        requirement,
    };
    // The keys that other clients have as well.
    let (names, requirement) = match info.id {
        id if id == cloudflare::INFO.id => (["email", "key", "token"].as_slice(), FieldRequirement::Optional),
        id if id == rfc2136::INFO.id => (["server", "key"].as_slice(), FieldRequirement::Required),
        _ => ([].as_slice(), FieldRequirement::Optional),
    };
    let keys = names.iter().filter_map(|name| account_keys(info).into_iter().find(|key| key.name == *name));
    let keys =
        keys.map(|key| field(key.name, &key.description().replace('`', ""), key.visibility, requirement));
    let fields =
        info.fields.iter().map(|row| field(row.key, row.description, row.visibility, row.requirement));
    let fields = keys.chain(fields).collect();
    let abilities = [
        (Ability::Ipv4, info.families().any(|family| family == Family::V4)),
        (Ability::Ipv6, info.families().any(|family| family == Family::V6)),
        (Ability::Wildcard, info.capabilities.wildcard),
        (Ability::Comment, info.supports(AttributeKind::Comment)),
        (Ability::Proxied, info.supports(AttributeKind::Proxied)),
        (Ability::Ttl, info.supports(AttributeKind::Ttl)),
        (Ability::Refresh, info.adapter != AdapterKind::Records),
    ];
    let auto = match info.adapter {
        // The full name is sent, unless the provider needs its parts separately.
        AdapterKind::Push => !dynflare_provider::update_url::needs_zone(info.id),
        AdapterKind::Records | AdapterKind::RrSet => info.capabilities.zone_lookup,
    };
    CatalogueProvider {
        id: info.id.to_owned(),
        name: info.name.to_owned(),
        fields,
        abilities: abilities
            .into_iter()
            .filter(|(_, is_available)| *is_available)
            .map(|(ability, _)| ability)
            .collect(),
        zone: if auto { ZoneRequirement::Auto } else { ZoneRequirement::Explicit },
        reach: match dynflare_provider::update_url::credential_reach(info.id) {
            CredentialReach::Account => AccountReach::All,
            CredentialReach::Zone => AccountReach::Zone,
            CredentialReach::Name => AccountReach::Name,
            CredentialReach::Record => AccountReach::Record,
        },
        // Values that were valid for the other client stay valid.
        min_ttl: if info.has_variable_min_ttl() { 1 } else { info.min_ttl },
    }
}
