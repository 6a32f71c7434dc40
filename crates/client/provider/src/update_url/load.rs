//! Creates a definition from TOML: parses its values, adds the defaults, and has `check` verify the
//! result.

use crate::RequestRate;
use crate::push::PushFamilyScope;
use crate::update_url::check::check_definition;
use crate::update_url::definition::UpdateUrlDefinition;
use crate::update_url::definition_error::{DefinitionError, DefinitionErrors, unreadable};
use crate::update_url::dyndns2;
use crate::update_url::request_variant::{
    PerFamily, RequestVariant, UrlBase, UrlTemplate, WildcardHandling,
};
use crate::update_url::stored_definition::{
    RequestMethod, StoredDefinition, StoredDefinitionFamily, StoredField, StoredRequestVariant,
    UpdateUrlField,
};
use crate::update_url::stored_values::duration;
use crate::update_url::template::{UpdateUrlPlaceholder, UpdateUrlTemplate};
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_net::http::BaseUrl;
use dynflare_net::http::header::HeaderName;
use itertools::Itertools;

impl UpdateUrlDefinition {
    /// Parses and checks a definition.
    ///
    /// # Errors
    /// All errors, each with its key. If the text cannot be parsed, only that error.
    pub fn parse(text: &str) -> Result<Self, Vec<DefinitionError>> {
        // Converting every definition from a table avoids a second copy of the generated code,
        // which is large.
        Self::of_table(toml::from_str(text).map_err(|error| unreadable(&error))?)
    }

    /// Checks a definition in a table that is already parsed.
    ///
    /// # Errors
    /// As for [`UpdateUrlDefinition::parse`].
    pub fn of_table(table: toml::Table) -> Result<Self, Vec<DefinitionError>> {
        let stored = table.try_into().map_err(|error| unreadable(&error))?;
        let mut errors = DefinitionErrors(Vec::new());
        let definition = Self::from_stored(stored, &mut errors);

        // Values that failed to parse are missing here, so the check would report wrong errors.
        if errors.0.is_empty() {
            check_definition(&definition, &mut errors);
        }
        if errors.0.is_empty() { Ok(definition) } else { Err(errors.0) }
    }

    fn from_stored(mut stored: StoredDefinition, errors: &mut DefinitionErrors) -> Self {
        let is_dyndns2 = stored.is_dyndns2();
        let families = supported_families(stored.families.as_deref());
        let zones = parse_domain_names("zones", &stored.zones, errors);

        let mut main = StoredRequestVariant {
            url: Some(stored.url.clone()),
            query: stored.query.clone(),
            wildcard: stored.wildcard.clone(),
            offline: stored.offline.clone(),
            basic: stored.basic.clone(),
            headers: stored.headers.clone(),
        };
        if is_dyndns2 {
            main.query.get_or_insert_with(dyndns2::query);
            main.basic.get_or_insert_with(|| dyndns2::BASIC.to_owned());
            stored.expect.extend(dyndns2::examples());
        }
        let method = stored.method.unwrap_or_default();
        let variants = parse_variants(main, stored.alternatives.clone(), method, errors);

        // The waits stay texts, so they are only checked here.
        for (at, rule) in stored.reply.iter().enumerate() {
            errors.parse_duration(&format!("reply[{at}].wait"), rule.wait.as_deref());
        }
        for (at, example) in stored.expect.iter().enumerate() {
            errors.parse_duration(&format!("expect[{at}].wait"), example.wait.as_deref());
        }

        let limits = &stored.limits;
        let public_zones = parse_domain_names("limits.public_zones", &limits.public_zones, errors);
        let cooldown = errors.parse_duration("limits.cooldown", limits.cooldown.as_deref());
        let refresh = errors.parse_duration("limits.refresh", limits.refresh.as_deref());
        let rate = limits.rate.as_ref().and_then(|rate| {
            let period = errors.ok_or_add("limits.rate.per", duration(&rate.per))?;
            Some(RequestRate::requests(rate.requests.get(), period.as_secs()))
        });

        let per_call = stored
            .per_call
            .unwrap_or_else(|| cautious_granularity(&families, &variants, is_dyndns2));
        Self {
            id: stored.id.clone(),
            name: stored.name.clone(),
            publication_time: errors
                .parse_duration("publication_time", stored.publication_time.as_deref()),
            fields: account_fields(&stored),
            families,
            per_call,
            cooldown: cooldown.unwrap_or_default(),
            refresh,
            names_per_call: limits.hosts.unwrap_or(1),
            rate,
            public_zones,
            zones,
            variants,
            stored,
        }
    }
}

fn parse_domain_names(
    key: &str,
    names: &[String],
    errors: &mut DefinitionErrors,
) -> Vec<DomainName> {
    let mut parsed = Vec::new();
    for name in names {
        match DomainName::parse(name) {
            Ok(name) => parsed.push(name),
            Err(_) => errors.add(key, format!("`{name}` is not a domain name")),
        }
    }
    parsed
}

/// The listed families, IPv4 first. Without a list, the provider supports both.
fn supported_families(listed: Option<&[StoredDefinitionFamily]>) -> Vec<Family> {
    let Some(listed) = listed else { return Family::BOTH.to_vec() };

    let families = listed.iter().map(|family| match family {
        StoredDefinitionFamily::Ipv4 => Family::V4,
        StoredDefinitionFamily::Ipv6 => Family::V6,
    });
    families.sorted().dedup().collect()
}

/// The granularity of a provider whose definition does not specify it. If a request can contain
/// both addresses, the provider may delete the one that is missing, as Dyn does.
fn cautious_granularity(
    families: &[Family],
    variants: &[RequestVariant],
    is_dyndns2: bool,
) -> PushFamilyScope {
    let has_both = |variant: &RequestVariant| {
        variant.has(&UpdateUrlPlaceholder::Ipv4) && variant.has(&UpdateUrlPlaceholder::Ipv6)
    };
    let accepts_both = |variant: &RequestVariant| {
        matches!(variant.urls, PerFamily::Same(_)) && (is_dyndns2 || has_both(variant))
    };

    if families.len() > 1 && variants.iter().all(accepts_both) {
        PushFamilyScope::WholeName
    } else {
        PushFamilyScope::OneFamily
    }
}

fn account_fields(stored: &StoredDefinition) -> Vec<UpdateUrlField> {
    let Some(written) = &stored.credentials else {
        return if stored.is_dyndns2() { dyndns2::fields() } else { Vec::new() };
    };
    let field = |(key, credential): (&String, &StoredField)| match credential {
        StoredField::About(description) => UpdateUrlField::required_secret(key, description),
        StoredField::Full(field) => UpdateUrlField { key: key.clone(), ..field.clone() },
    };
    written.iter().map(field).collect()
}

/// The main variant, followed by the alternatives. These inherit everything from it, except the
/// authentication and the headers.
fn parse_variants(
    main: StoredRequestVariant,
    alternatives: Vec<StoredRequestVariant>,
    method: RequestMethod,
    errors: &mut DefinitionErrors,
) -> Vec<RequestVariant> {
    let mut variants = Vec::new();
    for (at, alternative) in alternatives.into_iter().enumerate() {
        let inherited = StoredRequestVariant {
            url: alternative.url.or_else(|| main.url.clone()),
            query: alternative.query.or_else(|| main.query.clone()),
            wildcard: alternative.wildcard.or_else(|| main.wildcard.clone()),
            offline: alternative.offline.or_else(|| main.offline.clone()),
            ..alternative
        };
        variants.extend(parse_variant(inherited, method, &format!("alternatives[{at}]."), errors));
    }

    if let Some(main) = parse_variant(main, method, "", errors) {
        variants.insert(0, main);
    }
    variants
}

/// `at` is the beginning of the variant's keys in errors.
fn parse_variant(
    stored: StoredRequestVariant,
    method: RequestMethod,
    at: &str,
    errors: &mut DefinitionErrors,
) -> Option<RequestVariant> {
    let key = |key: &str| format!("{at}{key}");
    let urls = match stored.url? {
        PerFamily::Same(url) => PerFamily::Same(errors.ok_or_add(&key("url"), parse_url(&url))?),
        PerFamily::Each { ipv4, ipv6 } => PerFamily::Each {
            ipv4: ipv4.and_then(|url| errors.ok_or_add(&key("url.ipv4"), parse_url(&url))),
            ipv6: ipv6.and_then(|url| errors.ok_or_add(&key("url.ipv6"), parse_url(&url))),
        },
    };
    let headers = parse_headers(&key("headers"), stored.headers, errors);
    let basic = match stored.basic {
        Some(text) if !text.is_empty() => {
            errors.ok_or_add(&key("basic"), UpdateUrlTemplate::parse(&text))
        }
        // An empty text disables authentication in a definition that is like dyndns2.
        _ => None,
    };

    let variant = RequestVariant {
        urls,
        form: method == RequestMethod::Post,
        query: stored.query.unwrap_or_default(),
        wildcard: stored.wildcard.unwrap_or(WildcardHandling::None),
        offline: stored.offline,
        basic,
        headers,
    };

    for (list, parameters) in variant.parameter_lists() {
        for parameter in parameters {
            for template in parameter.templates() {
                errors.ok_or_add(&format!("{at}{list}.{}", parameter.key), template.check_braces());
            }
        }
    }
    Some(variant)
}

fn parse_headers(
    key: &str,
    headers: Vec<(String, String)>,
    errors: &mut DefinitionErrors,
) -> Vec<(HeaderName, UpdateUrlTemplate)> {
    let mut parsed = Vec::new();
    for (name, value) in headers {
        let Some(template) = errors.ok_or_add(key, UpdateUrlTemplate::parse(&value)) else {
            continue;
        };
        match name.parse() {
            Ok(name) => parsed.push((name, template)),
            Err(_) => errors.add(key, format!("`{name}` is not a valid header name")),
        }
    }
    parsed
}

/// Parses a URL whose path may contain placeholders. The whole host may be a placeholder, too.
fn parse_url(text: &str) -> Result<UrlTemplate, String> {
    let (scheme, rest) =
        text.split_once("://").ok_or("expected a URL such as https://api.example.com/update")?;
    let (host, path) = rest.split_once('/').unwrap_or((rest, ""));
    let path = UpdateUrlTemplate::parse(&format!("/{path}"))?;

    if let Some(field) = host.strip_prefix('{').and_then(|host| host.strip_suffix('}')) {
        if scheme != "https" {
            return Err(
                "a URL with a placeholder for the server must begin with https://".to_owned()
            );
        }
        return Ok(UrlTemplate { base: UrlBase::Field(field.to_owned()), path });
    }

    let base: BaseUrl = format!("{scheme}://{host}").parse().map_err(|error| format!("{error}"))?;
    Ok(UrlTemplate { base: UrlBase::Fixed(base), path })
}
