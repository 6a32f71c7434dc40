//! Checks the content of a definition: it must be complete, and every part of it must be used.

use crate::push::PushFamilyScope;
use crate::update_url::definition::{CONTACT, GRANULARITY, UpdateUrlDefinition};
use crate::update_url::definition_error::{DefinitionError, DefinitionErrors};
use crate::update_url::reply::ProviderReply;
use crate::update_url::reply_rule::ReplyExample;
use crate::update_url::request_variant::{PerFamily, QueryParameterValue, RequestVariant, UrlBase};
use crate::update_url::stored_definition::CredentialReach;
use crate::update_url::stored_values::{duration, parse_evidence};
use crate::update_url::template::{UpdateUrlPlaceholder, UpdateUrlTemplate};
use dynflare_core::address::Family;
use dynflare_net::connection::base_url::UrlScheme;
use std::collections::BTreeSet;

/// The address in example replies.
const EXAMPLE_ADDRESS: &str = "192.0.2.1";

/// The maximum length of a credential's description, so that it fits in a table row.
const MAX_DESCRIPTION_LENGTH: usize = 160;

/// Finds errors in a definition that was parsed successfully.
pub(super) fn check_definition(definition: &UpdateUrlDefinition, errors: &mut DefinitionErrors) {
    check_identity(definition, errors);
    check_limits(definition, errors);
    check_credentials(definition, errors);

    for (at, variant) in definition.variants.iter().enumerate() {
        let key = if at == 0 { String::new() } else { format!("alternatives[{}].", at - 1) };
        check_variant(definition, variant, &key, errors);
    }

    for (at, rule) in definition.stored.reply.iter().enumerate() {
        if rule.is_catch_all() {
            errors.add(format!("reply[{at}]"), "set `status`, `equals`, `prefix` or `contains`");
        }
    }
    for (at, example) in definition.stored.expect.iter().enumerate() {
        if let Some(problem) = misinterpretation(definition, example) {
            errors.add(format!("expect[{at}]"), problem);
        }
    }
    if definition.stored.reply.is_empty() && !definition.stored.is_dyndns2() {
        errors.add("reply", "add rules for the provider's responses, or set `like`");
    }
}

/// How an example reply is interpreted, if that differs from its expected meaning.
fn misinterpretation(definition: &UpdateUrlDefinition, example: &ReplyExample) -> Option<String> {
    let body = example.body.replace("{ip}", EXAMPLE_ADDRESS);
    let reply =
        ProviderReply { status: example.status.unwrap_or(200), body: &body, retry_after: None };
    let sent = [EXAMPLE_ADDRESS.parse().expect("invariant: an address")];
    let parsed = definition.read_reply(&reply, 1, &sent).remove(0);

    if parsed.meaning != Some(example.means) {
        let found = parsed
            .meaning
            .map_or_else(|| parsed.description.clone(), |meaning| format!("{meaning:?}"));
        return Some(format!("{body:?} with status {} is interpreted as: {found}", reply.status));
    }

    if let Some(expected) = &example.wait
        && duration(expected).ok() != parsed.wait
    {
        return Some(format!(
            "{body:?} results in a wait of {:?}",
            parsed.wait.unwrap_or_default()
        ));
    }
    None
}

fn check_identity(definition: &UpdateUrlDefinition, errors: &mut DefinitionErrors) {
    // The provider's environment variables begin with its ID, and a variable cannot begin with a
    // digit.
    if !is_identifier(&definition.id, '-') {
        errors.add("id", "expected lowercase letters, digits and hyphens, starting with a letter");
    }
    if definition.name.trim().is_empty() {
        errors.add("name", "must not be empty");
    }
    if parse_evidence(&definition.stored.verified).is_none() {
        let expected = r#"expected "documentation", "hearsay", "recorded YEARS" or "server WHICH""#;
        errors.add("verified", expected);
    }
    if !definition.stored.docs.starts_with("https://") {
        errors.add("docs", "expected the https URL of the provider's own page");
    }
    if definition.families.is_empty() {
        errors.add("families", "expected \"ipv4\", \"ipv6\" or both");
    }
}

/// Whether a text begins with a lowercase letter, followed only by such letters, digits and the
/// separator.
fn is_identifier(text: &str, separator: char) -> bool {
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == separator;
    text.starts_with(|c: char| c.is_ascii_lowercase()) && text.chars().all(is_allowed)
}

fn check_limits(definition: &UpdateUrlDefinition, errors: &mut DefinitionErrors) {
    if !(1..=20).contains(&definition.names_per_call) {
        errors.add("limits.hosts", "expected 1 to 20");
    }
    if let Some(refresh) = definition.refresh
        && (refresh <= definition.cooldown || refresh.as_secs() < 3600)
    {
        errors.add("limits.refresh", "expected at least 1h, and more than `cooldown`");
    }
}

fn check_credentials(definition: &UpdateUrlDefinition, errors: &mut DefinitionErrors) {
    let used: BTreeSet<&str> =
        definition.variants.iter().flat_map(RequestVariant::fields).collect();
    for field in &definition.fields {
        let key = format!("credentials.{}", field.key);
        if !is_identifier(&field.key, '_') {
            errors.add(
                &key,
                "expected lowercase letters, digits and underscores, starting with a letter",
            );
        }
        if ["base_url", "type"].contains(&field.key.as_str()) {
            errors.add(&key, "this key is reserved for a setting of every account");
        }

        let is_setting = [GRANULARITY, CONTACT].contains(&field.key.as_str());
        if !used.contains(field.key.as_str()) && !is_setting {
            errors.add(&key, "not used in any request");
        }

        if field.description.trim().is_empty()
            || field.description.chars().count() > MAX_DESCRIPTION_LENGTH
        {
            let length = format!("1 to {MAX_DESCRIPTION_LENGTH} characters");
            errors.add(&key, format!("describe in {length} what it is and where to find it"));
        }
    }

    for key in used {
        if !definition.has_field(key) {
            errors.0.push(unknown_placeholder_error(definition, key));
        }
    }
}

fn unknown_placeholder_error(definition: &UpdateUrlDefinition, key: &str) -> DefinitionError {
    let words = "fqdn, host, zone, ip, ipv4 and ipv6";
    let built_in = words.split([',', ' ']).filter(|word| !matches!(*word, "" | "and"));
    let credentials = definition.fields.iter().map(|field| field.key.as_str());
    let known = credentials.chain(built_in).map(|word| format!("{{{word}}}")).collect();

    DefinitionError {
        key: "credentials".to_owned(),
        message: format!("`{{{key}}}` is neither a credential nor one of {words}"),
        unknown_word: Some((format!("{{{key}}}"), known)),
    }
}

fn check_variant(
    definition: &UpdateUrlDefinition,
    variant: &RequestVariant,
    at: &str,
    errors: &mut DefinitionErrors,
) {
    let url_key = format!("{at}url");
    let query_key = format!("{at}query");

    for url in variant.urls.values() {
        let is_plain_http =
            matches!(&url.base, UrlBase::Fixed(base) if base.scheme() == UrlScheme::Http);
        if is_plain_http && definition.stored.insecure.is_none() {
            errors.add(
                &url_key,
                "use https; if the provider does not support it, set `insecure` to the reason",
            );
        }
        if url.path.placeholders().count() == 0 && variant.query.is_empty() {
            errors.add(
                &url_key,
                "nothing would be sent: add a placeholder to the path, or set `query`",
            );
        }
    }

    if matches!(variant.urls, PerFamily::Each { .. })
        && definition.per_call != PushFamilyScope::OneFamily
    {
        errors.add(&url_key, "set a single URL, because one request updates both IPv4 and IPv6");
    }

    for family in &definition.families {
        if variant.urls.get(*family).is_none() {
            errors.add(&url_key, format!("missing URL for {family}"));
        }
        if !sends_address(variant, *family) {
            errors.add(
                &query_key,
                format!(
                    "the {family} address is never sent, so the server would use the sender's \
                     address"
                ),
            );
        }
    }

    let depends_on_apex =
        variant.query.iter().any(|entry| matches!(entry.value, QueryParameterValue::ByApex { .. }));
    if depends_on_apex && (definition.names_per_call > 1 || !variant.contains_zones()) {
        errors
            .add(&query_key, "`apex` and `below` require a request with one hostname and its zone");
    }

    if definition.stored.scope == CredentialReach::Record
        && definition.per_call != PushFamilyScope::OneFamily
    {
        errors
            .add("per_call", "expected \"one-family\", because the credentials are for one record");
    }
    if !variant.contains_names() && definition.names_per_call > 1 {
        errors.add("limits.hosts", "expected 1, because requests do not contain hostnames");
    }
}

/// Whether a call for only this family contains its address.
fn sends_address(variant: &RequestVariant, family: Family) -> bool {
    let of_family =
        if family == Family::V4 { UpdateUrlPlaceholder::Ipv4 } else { UpdateUrlPlaceholder::Ipv6 };
    let has_address = |template: &UpdateUrlTemplate| {
        template
            .placeholders()
            .any(|placeholder| [&UpdateUrlPlaceholder::Ip, &of_family].contains(&placeholder))
    };

    let in_query = variant.query.iter().any(|entry| match &entry.value {
        QueryParameterValue::PerFamily(value) => value.get(family).is_some_and(has_address),
        QueryParameterValue::WithFallback { with, .. } => has_address(with),
        QueryParameterValue::ByApex { apex, below } => has_address(apex) && has_address(below),
    });
    in_query || variant.urls.get(family).is_some_and(|url| has_address(&url.path))
}
