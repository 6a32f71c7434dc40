//! Applies the settings of an account to a definition: chooses the variant and the servers, and
//! finds the secrets.

use crate::ProviderAccount;
use crate::custom_api::template::ValueEncoding;
use crate::push::PushFamilyScope;
use crate::update_url::builtins::definition_of_server;
use crate::update_url::definition::{GRANULARITY, UpdateUrlDefinition};
use crate::update_url::info::OWN;
use crate::update_url::request_variant::{QueryParameter, RequestVariant, UrlBase};
use crate::update_url::template::{UpdateUrlTemplate, UpdateUrlValues};
use dynflare_core::address::Family;
use dynflare_net::http::BaseUrl;
use dynflare_net::secret::{Secret, SecretMasker};
use itertools::Itertools;
use std::collections::BTreeMap;

/// Why an account cannot be opened. The messages name the keys.
#[derive(Debug, thiserror::Error)]
pub enum UpdateUrlAccountError {
    /// Credentials are missing.
    #[error("{0}")]
    Missing(String),
    /// A setting is invalid.
    #[error("`{key}`: {why}")]
    Invalid {
        /// The key of the setting.
        key: String,
        /// The error.
        why: String,
    },
}

/// Checks that an account has what the calls of a definition need.
///
/// # Errors
/// If credentials are missing, or the server in the settings is invalid.
pub fn check_account(
    definition: &UpdateUrlDefinition,
    account: &ProviderAccount,
) -> Result<(), UpdateUrlAccountError> {
    let variant = choose_variant(definition, &account.fields)?;
    granularity(account)?;
    definition.families.iter().try_for_each(|family| server(variant, *family, account).map(drop))
}

/// The first variant whose credentials are all given.
pub(super) fn choose_variant<'d>(
    definition: &'d UpdateUrlDefinition,
    fields: &BTreeMap<&'static str, Secret>,
) -> Result<&'d RequestVariant, UpdateUrlAccountError> {
    let mut alternatives = Vec::new();
    for variant in &definition.variants {
        let mut missing = variant.fields();
        missing.retain(|key| !fields.contains_key(key) && !may_be_omitted(definition, key));
        if missing.is_empty() {
            return Ok(variant);
        }
        alternatives.push(missing.iter().map(|key| format!("`{key}`")).join(" and "));
    }

    let alternatives = alternatives.join(", or ");
    Err(UpdateUrlAccountError::Missing(format!("{} needs {alternatives}", definition.name)))
}

/// Whether a variant can be used without this field. An optional field that only some variants use
/// selects one of them, so these need it.
fn may_be_omitted(definition: &UpdateUrlDefinition, key: &str) -> bool {
    let is_optional = definition.fields.iter().any(|field| field.key == key && field.optional);
    is_optional && definition.variants.iter().all(|variant| variant.fields().contains(key))
}

/// The server for calls of a family.
pub(super) fn server(
    variant: &RequestVariant,
    family: Family,
    account: &ProviderAccount,
) -> Result<BaseUrl, UpdateUrlAccountError> {
    if let Some(given) = &account.base {
        return Ok(given.clone());
    }

    let url = variant.urls.get(family).expect("invariant: every family has a URL");
    match &url.base {
        UrlBase::Fixed(base) => Ok(base.clone()),
        UrlBase::Field(key) => {
            let written = account.value(key).trim();
            let invalid =
                |reason: String| UpdateUrlAccountError::Invalid { key: key.clone(), why: reason };
            let server = written.strip_prefix("https://").unwrap_or(written);
            if server.contains("://") {
                return Err(invalid("expected the hostname of an HTTPS server".to_owned()));
            }
            format!("https://{server}").parse().map_err(|error| invalid(format!("{error}")))
        }
    }
}

/// The servers of an account, one for each family.
pub(crate) fn servers(definition: &UpdateUrlDefinition, account: &ProviderAccount) -> Vec<BaseUrl> {
    let Ok(variant) = choose_variant(definition, &account.fields) else { return Vec::new() };
    definition.families.iter().filter_map(|family| server(variant, *family, account).ok()).collect()
}

/// The configured granularity, if the account has one.
pub(super) fn granularity(
    account: &ProviderAccount,
) -> Result<Option<PushFamilyScope>, UpdateUrlAccountError> {
    let Some(word) = account.find_value(GRANULARITY) else { return Ok(None) };
    toml::Value::from(word.trim()).try_into().map(Some).map_err(|_| {
        let why = "expected `one-family`, `both-families` or `whole-name`".to_owned();
        UpdateUrlAccountError::Invalid { key: GRANULARITY.to_owned(), why }
    })
}

/// How a server of a generic account handles the two addresses of a name, if another definition
/// describes it.
pub(super) fn known_server(
    definition: &UpdateUrlDefinition,
    account: &ProviderAccount,
) -> Option<(PushFamilyScope, Vec<QueryParameter>)> {
    let is_generic = definition.has_field(GRANULARITY);
    if !is_generic || account.base.is_some() || account.find_value("ipv6_parameter").is_some() {
        return None;
    }

    let server = account.value("server").trim();
    let server = server.strip_prefix("https://").unwrap_or(server).trim_end_matches('/');
    let known = definition_of_server(&server.to_ascii_lowercase())?;

    let query = known.variants.first()?.query.clone();
    let templates = query.iter().flat_map(QueryParameter::templates);
    let needs_fields =
        templates.flat_map(UpdateUrlTemplate::placeholders).any(|one| one.field().is_some());
    if needs_fields { None } else { Some((known.per_call, query)) }
}

/// Masks all credentials that the requests of an account contain.
pub(super) fn secret_masker(
    definition: &UpdateUrlDefinition,
    variant: &RequestVariant,
    account: &ProviderAccount,
) -> SecretMasker {
    let mut secrets = Vec::new();
    for secret in definition.secrets(account) {
        secrets.push(secret.expose().to_owned());
    }

    if let Some(basic) = &variant.basic {
        let fields = &account.fields;
        let values =
            UpdateUrlValues { fqdn: "", host: None, zone: None, ipv4: None, ipv6: None, fields };
        secrets.extend(basic.fill(&values, ValueEncoding::Plain));
    }
    if definition.id == OWN.id {
        // The user's own definition may contain credentials directly. They must be masked, too.
        secrets.extend(variant.literal_texts());
    }

    SecretMasker::new(&secrets)
}
