//! The definition of a provider that needs one request per update, parsed from TOML and checked.
//!
//! Every error names its key. `stored_definition` contains the TOML structure, and
//! `docs/reference/own-provider.md` explains it. `call` turns updates into calls, and `reply`
//! interprets the replies.

use crate::push::PushFamilyScope;
use crate::update_url::dyndns2;
use crate::update_url::stored_definition::{
    self, OfflineRequestFamilies, RequestMethod, StoredDefinition, StoredDefinitionFamily,
    StoredField, StoredRequestVariant,
};
pub use crate::update_url::stored_definition::{CredentialReach, ReplyMeaning};
use crate::update_url::template::{UpdateUrlPlaceholder, UpdateUrlTemplate};
use crate::{ProviderAccount, RequestRate};
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_net::http::BaseUrl;
use dynflare_net::http::header::HeaderName;
use dynflare_net::secret::{Secret, collect_query_values};
use itertools::Itertools;
use serde::Deserialize;
use std::collections::BTreeSet;
use std::time::Duration;

/// A provider that needs one request per update.
#[derive(Clone, Debug)]
pub struct UpdateUrlDefinition {
    /// The ID, which is the first part of a record string.
    pub id: String,
    /// The name in the provider's own spelling.
    pub name: String,
    /// The keys as they are written. Those that need a conversion are read from the other fields.
    pub(crate) stored: StoredDefinition,
    /// How long the name servers may need for an update, if that is unusually long.
    pub(super) publication_time: Option<Duration>,
    /// The credentials, sorted.
    pub fields: Vec<UpdateUrlField>,
    /// The supported address families, IPv4 first.
    pub families: Vec<Family>,
    /// How one call affects the two address families of a name.
    pub per_call: PushFamilyScope,
    /// The minimum time between two calls for one name.
    pub cooldown: Duration,
    /// Time after which unchanged addresses are sent again, so that the name does not expire.
    pub refresh: Option<Duration>,
    /// The maximum number of names per call.
    pub names_per_call: usize,
    /// The limit for the calls of an account.
    pub(super) rate: Option<RequestRate>,
    /// Zones in which every subdomain is a zone of its own.
    pub(super) public_zones: Vec<DomainName>,
    /// The provider's own zones, if it has any. It only supports names in them, and a record need
    /// not contain the zone.
    pub zones: Vec<DomainName>,
    /// The ways to send updates. The first one whose credentials are all set is used.
    pub(super) variants: Vec<RequestVariant>,
}

/// A credential or another setting of the account.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UpdateUrlField {
    /// Its key in the configuration.
    #[serde(skip)]
    pub key: String,
    /// What it is and where the user finds it.
    #[serde(rename = "about")]
    pub description: String,
    /// Whether it must be masked.
    #[serde(default = "is_secret_by_default")]
    pub secret: bool,
    /// Whether an account may omit it.
    #[serde(default)]
    pub optional: bool,
    /// Environment variables that can set it, in addition to `ID_KEY`.
    #[serde(default)]
    pub env: Vec<String>,
    /// Earlier keys of the field, which remain valid.
    #[serde(default, rename = "formerly")]
    pub aliases: Vec<String>,
}

fn is_secret_by_default() -> bool {
    true
}

impl UpdateUrlField {
    /// A secret that every account needs.
    pub(super) fn required_secret(key: &str, description: &str) -> Self {
        let (key, description) = (key.to_owned(), description.to_owned());
        Self {
            key,
            description,
            secret: true,
            optional: false,
            env: Vec::new(),
            aliases: Vec::new(),
        }
    }
}

/// One way to send updates to the provider.
#[derive(Clone, Debug)]
pub(super) struct RequestVariant {
    pub(super) urls: PerFamily<UrlTemplate>,
    pub(super) form: bool,
    pub(super) query: Vec<QueryParameter>,
    pub(super) wildcard: WildcardHandling,
    pub(super) offline: Option<OfflineRequest>,
    pub(super) basic: Option<UpdateUrlTemplate>,
    pub(super) headers: Vec<(HeaderName, UpdateUrlTemplate)>,
}

/// One value for both address families, or one for each.
#[derive(Clone, Debug, Deserialize)]
#[serde(
    untagged,
    deny_unknown_fields,
    expecting = "expected a URL or { ipv4 = \"…\", ipv6 = \"…\" }"
)]
pub(super) enum PerFamily<T> {
    Same(T),
    Each { ipv4: Option<T>, ipv6: Option<T> },
}

#[derive(Clone, Debug)]
pub(super) struct UrlTemplate {
    /// Scheme, host and port.
    pub(super) base: UrlBase,
    pub(super) path: UpdateUrlTemplate,
}

/// The server of a URL.
#[derive(Clone, Debug)]
pub(super) enum UrlBase {
    /// This server.
    Fixed(BaseUrl),
    /// The server that this field of the account contains.
    Field(String),
}

#[derive(Clone, Debug, Deserialize, derive_more::From)]
#[serde(from = "(String, QueryParameterValue)")]
pub(super) struct QueryParameter {
    /// The name of the parameter, or an account field in braces that contains it.
    pub(super) key: String,
    pub(super) value: QueryParameterValue,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(
    untagged,
    deny_unknown_fields,
    expecting = "expected a string, { ipv4 = \"…\", ipv6 = \"…\" }, { with = \"…\", without = \
                 \"…\" } or { apex = \"…\", below = \"…\" }"
)]
pub(super) enum QueryParameterValue {
    PerFamily(PerFamily<UpdateUrlTemplate>),
    WithFallback {
        with: UpdateUrlTemplate,
        without: UpdateUrlTemplate,
    },
    /// Depends on whether the name is the zone apex or below it.
    ByApex {
        apex: UpdateUrlTemplate,
        below: UpdateUrlTemplate,
    },
}

/// How names that begin with `*` are sent.
#[derive(Clone, Debug, Deserialize)]
#[serde(expecting = "expected \"as-is\" or a list of entries like `query`")]
pub(super) enum WildcardHandling {
    #[serde(skip)]
    None,
    /// Unchanged.
    #[serde(rename = "as-is")]
    AsIs,
    /// Without `*.`, and with these additional parameters.
    #[serde(untagged)]
    Query(Vec<QueryParameter>),
}

/// How the addresses of a name are removed.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table with `query` and `families`")]
pub(super) struct OfflineRequest {
    pub(super) query: Vec<QueryParameter>,
    pub(super) families: OfflineRequestFamilies,
}

/// An error in a definition.
#[derive(Debug, thiserror::Error)]
#[error("`{key}`: {message}")]
pub struct DefinitionError {
    /// The full key, such as `limits.cooldown`.
    pub key: String,
    /// What is wrong.
    pub message: String,
    /// The unknown word and the known ones, if the error is an unknown word.
    pub unknown_word: Option<(String, Vec<String>)>,
}

/// The errors found so far.
pub(super) struct DefinitionErrors(pub(super) Vec<DefinitionError>);

impl DefinitionErrors {
    pub(super) fn add(&mut self, key: impl Into<String>, description: impl Into<String>) {
        self.0.push(DefinitionError {
            key: key.into(),
            message: description.into(),
            unknown_word: None,
        });
    }

    /// Returns the value, or adds the error under this key.
    fn ok_or_add<T>(&mut self, key: &str, result: Result<T, String>) -> Option<T> {
        result.map_err(|description| self.add(key, description)).ok()
    }

    /// Parses an optional time, or adds the error under this key.
    fn parse_duration(&mut self, key: &str, text: Option<&str>) -> Option<Duration> {
        self.ok_or_add(key, duration(text?))
    }
}

impl<T> PerFamily<T> {
    pub(super) fn get(&self, family: Family) -> Option<&T> {
        match (self, family) {
            (Self::Same(one), _) => Some(one),
            (Self::Each { ipv4, .. }, Family::V4) => ipv4.as_ref(),
            (Self::Each { ipv6, .. }, Family::V6) => ipv6.as_ref(),
        }
    }

    pub(super) fn values(&self) -> impl Iterator<Item = &T> {
        let (first, second) = match self {
            Self::Same(one) => (Some(one), None),
            Self::Each { ipv4, ipv6 } => (ipv4.as_ref(), ipv6.as_ref()),
        };
        first.into_iter().chain(second)
    }
}

impl QueryParameter {
    /// The account field that contains the name of the parameter, if it has no fixed name.
    pub(super) fn key_field(&self) -> Option<&str> {
        self.key.strip_prefix('{')?.strip_suffix('}')
    }

    pub(super) fn templates(&self) -> Vec<&UpdateUrlTemplate> {
        match &self.value {
            QueryParameterValue::PerFamily(value) => value.values().collect(),
            QueryParameterValue::WithFallback { with: one, without: other }
            | QueryParameterValue::ByApex { apex: one, below: other } => {
                vec![one, other]
            }
        }
    }
}

impl RequestVariant {
    /// All lists of query parameters, each with its key in the definition.
    fn parameter_lists(&self) -> [(&str, &[QueryParameter]); 3] {
        let wildcard: &[QueryParameter] = match &self.wildcard {
            WildcardHandling::None | WildcardHandling::AsIs => &[],
            WildcardHandling::Query(entries) => entries,
        };
        let offline = self.offline.as_ref().map_or(&[][..], |offline| &offline.query);
        [("query", &self.query), ("wildcard", wildcard), ("offline.query", offline)]
    }

    /// All templates except those of the URL paths.
    fn templates(&self) -> impl Iterator<Item = &UpdateUrlTemplate> {
        let entries = self
            .parameter_lists()
            .into_iter()
            .flat_map(|(_, list)| list)
            .flat_map(QueryParameter::templates);
        let headers = self.headers.iter().map(|(_, template)| template);
        entries.chain(headers).chain(self.basic.as_ref())
    }

    /// The placeholders in all of its requests.
    pub(super) fn placeholders(&self) -> BTreeSet<&UpdateUrlPlaceholder> {
        let paths = self.urls.values().map(|url| &url.path);
        self.templates().chain(paths).flat_map(UpdateUrlTemplate::placeholders).collect()
    }

    /// Whether its calls contain the names to update.
    pub(super) fn contains_names(&self) -> bool {
        self.has(&UpdateUrlPlaceholder::Fqdn) || self.has(&UpdateUrlPlaceholder::Host)
    }

    /// Whether its requests contain the zone, or a name relative to it.
    pub(super) fn contains_zones(&self) -> bool {
        self.has(&UpdateUrlPlaceholder::Host) || self.has(&UpdateUrlPlaceholder::Zone)
    }

    fn has(&self, placeholder: &UpdateUrlPlaceholder) -> bool {
        self.placeholders().contains(placeholder)
    }

    /// The literal text in places that may contain credentials.
    pub(super) fn literal_texts(&self) -> Vec<String> {
        let mut texts = Vec::new();
        for template in self.templates() {
            texts.extend(template.texts().map(str::to_owned));
        }
        for url in self.urls.values() {
            let path: String = url.path.texts().collect();
            texts.extend(collect_query_values(&path));
        }
        texts
    }

    /// The account fields that it needs.
    pub(super) fn fields(&self) -> BTreeSet<&str> {
        let server = self.urls.values().filter_map(|url| match &url.base {
            UrlBase::Fixed(_) => None,
            UrlBase::Field(key) => Some(key.as_str()),
        });
        let placeholders = self.placeholders().into_iter().filter_map(UpdateUrlPlaceholder::field);
        let keys = self.query.iter().filter_map(QueryParameter::key_field);
        placeholders.chain(server).chain(keys).collect()
    }
}

impl UpdateUrlDefinition {
    /// Parses and checks a definition.
    ///
    /// # Errors
    /// All errors, each with its key. If the text cannot be parsed, only that error.
    pub fn parse(text: &str) -> Result<Self, Vec<DefinitionError>> {
        // Converting every definition from a table avoids a second copy of the generated code,
        // which is large.
        Self::of_table(toml::from_str(text).map_err(|error| stored_definition::unreadable(&error))?)
    }

    /// Checks a definition in a table that is already parsed.
    ///
    /// # Errors
    /// As for [`UpdateUrlDefinition::parse`].
    pub fn of_table(table: toml::Table) -> Result<Self, Vec<DefinitionError>> {
        let stored = table.try_into().map_err(|error| stored_definition::unreadable(&error))?;
        let mut errors = DefinitionErrors(Vec::new());
        let definition = Self::from_stored(stored, &mut errors);

        // Values that failed to parse are missing here, so the check would report wrong errors.
        if errors.0.is_empty() {
            crate::update_url::check::check_definition(&definition, &mut errors);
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

    /// The values of an account's fields, except those that are declared as not secret.
    pub(crate) fn secrets(&self, account: &ProviderAccount) -> Vec<Secret> {
        let is_secret =
            |key: &str| self.fields.iter().all(|field| field.key != key || field.secret);
        account
            .fields
            .iter()
            .filter(|(key, _)| is_secret(key))
            .map(|(_, value)| value.clone())
            .collect()
    }

    pub(super) fn has_field(&self, key: &str) -> bool {
        self.fields.iter().any(|field| field.key == key)
    }

    /// Whether the address of this family can be removed from a name.
    pub fn can_remove(&self, family: Family) -> bool {
        self.variants
            .iter()
            .all(|variant| variant.offline.as_ref().is_some_and(|one| one.removes(family)))
    }

    /// The names that the provider does not support, as text, if `name` is one of them. Such a name
    /// must not be sent: without its zone, it could match another existing name.
    pub fn unsupported_name_reason(&self, name: &DomainName) -> Option<String> {
        if self.zones.is_empty() || name.longest_zone(&self.zones).is_some() {
            return None;
        }
        Some(format!("names outside {}", self.zones.iter().join(", ")))
    }

    /// Why a name gets no update of its own, if it always has the addresses of a name above it.
    pub(super) fn subdomain_fault(&self, name: &DomainName) -> Option<Fault> {
        if !self.stored.subdomains_follow {
            return None;
        }
        let zone = name.longest_zone(&self.zones)?;
        let (_, label) = name.relative_to(zone)?.rsplit_once('.')?;

        let fault = Fault::invalid(format!("names below {label}.{zone} already follow it"));
        Some(fault.with_hint(format!("use only {label}.{zone}, and leave out {name}")))
    }

    /// Whether a record must contain its zone, because calls contain the zone or a name relative to
    /// it.
    pub fn needs_zone(&self) -> bool {
        self.zones.is_empty() && self.variants.iter().any(RequestVariant::contains_zones)
    }
}

impl OfflineRequest {
    /// Whether it can remove the address of this family.
    pub(super) fn removes(&self, family: Family) -> bool {
        self.families != OfflineRequestFamilies::Ipv4 || family == Family::V4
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

/// Parses a time: a number followed by `s`, `m`, `h` or `d`.
pub(super) fn duration(text: &str) -> Result<Duration, String> {
    let expected = || format!("expected a time such as 30s, 10m, 2h or 25d, found `{text}`");
    let unit = text.chars().next_back().ok_or_else(expected)?;
    let number: u64 =
        text.strip_suffix(unit).and_then(|digits| digits.parse().ok()).ok_or_else(expected)?;

    let seconds = match unit {
        's' => 1,
        'm' => 60,
        'h' => 60 * 60,
        'd' => 24 * 60 * 60,
        _ => return Err(expected()),
    };
    number.checked_mul(seconds).map(Duration::from_secs).ok_or_else(expected)
}
