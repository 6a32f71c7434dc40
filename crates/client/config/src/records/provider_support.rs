//! Checks whether a provider supports the properties and options of a record.

use crate::records::options::RecordOptions;
use crate::records::record::RecordSettings;
use crate::values::diagnostic::Diagnostic;
use dynflare_core::record::RecordType;
use dynflare_provider::registry::{self, AdapterKind, AttributeKind, ProviderInfo};
use dynflare_provider::update_url;
use itertools::Itertools;

/// Whether a record at this provider must contain its zone.
pub(crate) fn requires_zone(info: &ProviderInfo) -> bool {
    let is_found = info.capabilities.zone_lookup || info.adapter == AdapterKind::Push;
    !is_found || update_url::find(info.id).is_some_and(|definition| definition.needs_zone())
}

/// A message for each property of a record that its provider does not support.
fn refusals(record: &RecordSettings, info: &ProviderInfo) -> Vec<String> {
    let key = record.key();
    // Such a name only gets a note, so that the others are still updated.
    let follows_other_name = update_url::subdomain_fault(info.id, &key.name).is_some();

    let mut messages = Vec::new();
    if !info.types.contains(&key.rtype) {
        messages.push(info.type_refusal(key.rtype));
    }
    if key.name.is_wildcard() && !info.capabilities.wildcard && !follows_other_name {
        messages.push(info.wildcard_refusal());
    }

    let mut refuse =
        |feature: &str| messages.push(format!("{} does not support {feature}", info.name));
    if is_unsupported_apex(record, info) {
        refuse("records for the zone itself (`@`)");
    }
    if record.zone.is_none() && !record.is_name_only() && requires_zone(info) {
        refuse("the zone `auto`; write the name of the zone");
    }
    if record.template.value_count() > 1 && !info.capabilities.multiple_values {
        refuse("several values per hostname");
    }
    messages
}

/// The error for a name outside the domains of its provider. Such a name is often an alias of one
/// inside, but DNS is not asked while the configuration is loaded.
fn foreign_name(record: &RecordSettings, info: &ProviderInfo) -> Option<Diagnostic> {
    let reason = update_url::unsupported_name_reason(info.id, record.name())?;
    let message = format!("{} does not support {reason}", info.name);
    let hint = match record.example_domain() {
        Some(domain) => format!("use an account at the provider of {domain}"),
        None => format!(
            "if {} is an alias (CNAME) of your hostname at {}, remove it from your configuration, \
             because it already gets the same IP address; otherwise, use the provider of its \
             domain",
            record.name(),
            info.name
        ),
    };
    Some(Diagnostic::error(message, &record.location).with_hint(hint))
}

fn is_unsupported_apex(record: &RecordSettings, info: &ProviderInfo) -> bool {
    record.zone.as_ref() == Some(record.name()) && !info.capabilities.apex
}

/// The error for a name without its zone, if the provider cannot look it up.
fn missing_zone(record: &RecordSettings, info: &ProviderInfo) -> Option<Diagnostic> {
    if !record.is_name_only() || !requires_zone(info) {
        return None;
    }

    let name = record.name();
    let zone = name
        .parent()
        .filter(|parent| parent.as_str().contains('.'))
        .unwrap_or_else(|| name.clone());
    let types = info.families().map(|family| RecordType::from(family).as_str()).join("+");

    let message = format!("{} cannot look up the zone of {name}", info.name);
    let hint = format!(
        "write the zone and the type, such as `{}:{zone}:{types}:{}`",
        record.account,
        name.relative_to(&zone).unwrap_or("@")
    );
    Some(Diagnostic::error(message, &record.location).with_hint(hint))
}

/// Whether records at this provider can have an option.
pub fn supports_option(info: &ProviderInfo, option: &str) -> bool {
    match option {
        "comment" | "proxied" | "tags" | "ttl" => {
            info.attributes.iter().any(|attribute| attribute.as_str() == option)
        }
        "zone_id" => info.supports_zone_id,
        "refresh_after" => !info.capabilities.permanent_records,
        _ => true,
    }
}

/// Says that a provider lacks an option. The web UI has a checkbox for `proxied`, and never shows
/// that key.
pub fn unsupported_option_text(info: &ProviderInfo, option: &str) -> String {
    match option {
        "proxied" => format!("{} does not support Cloudflare's proxy", info.name),
        _ => format!("{} does not support `{option}`", info.name),
    }
}

/// The full API of a provider, if it has an option that the provider's update URL lacks. The
/// identifier of such an update URL is that of the API with a suffix, as in `desec-dyndns`.
pub fn full_api_with_option(info: &ProviderInfo, option: &str) -> Option<&'static ProviderInfo> {
    if info.adapter != AdapterKind::Push || supports_option(info, option) {
        return None;
    }
    let (id, _) = info.id.rsplit_once('-')?;
    registry::find(id).filter(|api| supports_option(api, option))
}

/// What to do about an option that a provider does not support.
fn unsupported_option_hint(info: &ProviderInfo, option: &str) -> Option<String> {
    if option == "refresh_after" {
        return Some("records do not expire there; remove the option".to_owned());
    }
    let api = full_api_with_option(info, option)?;
    Some(format!("remove the option, or use the provider `{}`, which supports it", api.id))
}

/// The properties and options of a record that its provider does not support, or not with this
/// value.
pub(crate) fn check_provider_support(
    record: &RecordSettings,
    info: &ProviderInfo,
) -> Vec<Diagnostic> {
    let mut errors = Vec::new();
    let hint = if is_unsupported_apex(record, info) { info.apex_hint() } else { None };
    for message in refusals(record, info) {
        errors.push(Diagnostic::error(message, &record.location).with_optional_hint(hint.clone()));
    }
    errors.extend(foreign_name(record, info));
    errors.extend(missing_zone(record, info));
    errors.extend(check_option_support(&record.options, info));
    errors
}

/// The options that a provider does not support, or not with this value.
pub(crate) fn check_option_support(
    options: &RecordOptions,
    info: &ProviderInfo,
) -> Vec<Diagnostic> {
    let mut errors = Vec::new();
    for (option, location) in &options.given {
        if !supports_option(info, option) {
            let message = unsupported_option_text(info, option);
            let hint = unsupported_option_hint(info, option);
            errors.push(Diagnostic::error(message, location).with_optional_hint(hint));
        }
        if option == "ttl" && options.is_ttl_automatic && !info.supports(AttributeKind::Proxied) {
            errors.push(
                Diagnostic::error("`ttl`: only Cloudflare has `auto`", location)
                    .with_hint("write a number of seconds"),
            );
        } else if option == "ttl"
            && supports_option(info, option)
            && let Some(ttl) = options.attributes.ttl
            && let Err(accepted) = info.check_ttl(ttl)
        {
            let message = format!("`ttl`: {} accepts {accepted}, not {ttl}", info.name);
            errors.push(Diagnostic::error(message, location));
        }
    }
    errors
}
