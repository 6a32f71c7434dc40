//! Converts definitions into rows of the provider registry.

use crate::info::{
    ADDRESSES, AccountField, AdapterKind, FieldChoice, ProviderCapabilities, ProviderFeature,
    ProviderInfo, ProviderTestEvidence, PublicationKind, variable_name,
};
use crate::update_url::builtins::{ROWS, definition_at};
use crate::update_url::definition::UpdateUrlDefinition;
use crate::update_url::request_variant::{RequestVariant, WildcardHandling};
use crate::update_url::stored_definition::UpdateUrlField;
use crate::update_url::stored_values::parse_evidence;
use dynflare_core::record::RecordType;
use std::sync::OnceLock;

/// The row of each definition. Rows are created on demand, because most runs need only one.
static INFOS: [OnceLock<ProviderInfo>; ROWS.len()] = [const { OnceLock::new() }; ROWS.len()];

/// The row for providers that users define in the configuration.
pub const OWN: ProviderInfo = ProviderInfo {
    id: "get",
    name: "a provider of your own",
    adapter: AdapterKind::Push,
    types: ADDRESSES,
    attributes: &[],
    capabilities: ProviderCapabilities {
        multiple_values: false,
        ..ProviderCapabilities::NAMED_ZONES
    },
    docs: "https://github.com/dynflare/dynflare/blob/main/docs/guide/own-provider.md",
    example_account: Some(EXAMPLE),
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

/// Example settings of such an account, as lines of its TOML table.
const EXAMPLE: &str = "\
url = \"https://dns.example.org/update\"
query = [[\"name\", \"{fqdn}\"], [\"ip\", \"{ip}\"], [\"key\", \"{key}\"]]
reply = [{ equals = \"ok\", means = \"updated\" }]
credentials = { key = \"file:/etc/dynflare/get-key\" }
";

/// The row with this ID.
pub(crate) fn find(id: &str) -> Option<&'static ProviderInfo> {
    match ROWS.iter().position(|(row_id, _)| *row_id == id) {
        Some(index) => Some(info_at(index)),
        None if id == OWN.id => Some(&OWN),
        None => None,
    }
}

/// The rows of all built-in definitions, followed by that for custom ones.
pub(crate) fn all() -> impl Iterator<Item = &'static ProviderInfo> {
    (0..ROWS.len()).map(info_at).chain([&OWN])
}

/// The rows of the built-in definitions whose credentials can be in one of these variables. The
/// others are not parsed.
pub(crate) fn with_variables(names: &[&str]) -> impl Iterator<Item = &'static ProviderInfo> {
    let can_match = |(id, text): &(&str, &str)| {
        let prefix = variable_name(id, "");
        text.contains("env = [") || names.iter().any(|name| name.starts_with(&prefix))
    };
    ROWS.iter().enumerate().filter(move |(_, row)| can_match(row)).map(|(index, _)| info_at(index))
}

/// The rows of the built-in definitions that have zones of their own. The others are not parsed.
pub(crate) fn with_own_zones() -> impl Iterator<Item = &'static ProviderInfo> {
    (0..ROWS.len()).filter(|index| ROWS[*index].1.contains("\nzones = [")).map(info_at)
}

fn info_at(index: usize) -> &'static ProviderInfo {
    INFOS[index].get_or_init(|| provider_info(definition_at(index)))
}

fn provider_info(definition: &'static UpdateUrlDefinition) -> ProviderInfo {
    let types: Vec<_> = definition.families.iter().copied().map(RecordType::from).collect();
    let fields: Vec<AccountField> =
        definition.fields.iter().map(|one| account_field(one, definition)).collect();

    let wildcard = definition
        .variants
        .iter()
        .all(|variant| !matches!(variant.wildcard, WildcardHandling::None));

    // Some providers update something other than a name, such as a tunnel.
    let has_dns_records = definition.stored.example.is_none()
        || definition.variants.iter().any(RequestVariant::contains_names);

    let mut unknown_features = Vec::new();
    for (feature, is_supported) in [
        (ProviderFeature::Ipv6, types.contains(&RecordType::Aaaa)),
        (ProviderFeature::Wildcards, wildcard),
    ] {
        if !is_supported && !definition.stored.unsupported.contains(&feature) {
            unknown_features.push(feature);
        }
    }

    ProviderInfo {
        id: &definition.id,
        name: &definition.name,
        source_operator: definition.stored.source_operator.as_deref(),
        types: types.leak(),
        // Users cannot have the apex of a provider's own zone.
        capabilities: ProviderCapabilities {
            wildcard,
            apex: definition.zones.is_empty(),
            ..OWN.capabilities
        },
        is_ipv6_on_request: definition.stored.ipv6_on_request,
        unknown_features: unknown_features.leak(),
        publication: if has_dns_records {
            PublicationKind::PublicZone
        } else {
            PublicationKind::NoDns
        },
        rates: definition.rate.as_slice(),
        warning: definition.stored.warning.as_deref(),
        note: definition.stored.note.as_deref(),
        usual_mistakes: definition.stored.usual_mistakes.as_deref(),
        docs: &definition.stored.docs,
        credential_page: definition.stored.credential_page.as_deref(),
        fields: fields.leak(),
        example_target: definition
            .stored
            .example
            .as_ref()
            .map(|example| (example.zone.as_str(), example.name.as_str())),
        evidence: parse_evidence(&definition.stored.verified)
            .expect("invariant: the definition is checked"),
        server_trial: definition.stored.server_trial.as_deref(),
        example_account: None,
        ..OWN
    }
}

fn account_field(field: &'static UpdateUrlField, definition: &UpdateUrlDefinition) -> AccountField {
    let aliases: Vec<&'static str> = field.aliases.iter().map(String::as_str).collect();
    let variables: Vec<&'static str> = field.env.iter().map(String::as_str).collect();

    let (key, description) = (&field.key, &field.description);
    let account_field = if field.secret {
        AccountField::secret(key, description)
    } else {
        AccountField::plain(key, description)
    };
    let account_field = account_field.also_from_env(variables.leak()).formerly(aliases.leak());

    let is_always_used =
        |field: &UpdateUrlField| definition.variants.iter().all(|variant| uses(variant, field));
    if is_always_used(field) {
        return if field.optional { account_field.optional() } else { account_field };
    }

    // Variants with the same secrets only differ in optional settings.
    let has_choice = definition.fields.iter().any(|other| other.secret && !is_always_used(other));
    match definition.variants.iter().position(|variant| uses(variant, field)) {
        Some(0) if has_choice => account_field.one_of(FieldChoice::Usual),
        Some(_) if has_choice => account_field.one_of(FieldChoice::Alternative),
        _ => account_field.optional(),
    }
}

fn uses(variant: &RequestVariant, field: &UpdateUrlField) -> bool {
    variant.fields().contains(field.key.as_str())
}
