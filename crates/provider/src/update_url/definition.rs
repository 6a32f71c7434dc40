//! The definition of a provider that needs one request per update, parsed from TOML and checked.
//!
//! Every error names its key. `stored_definition` contains the TOML structure, and `docs/guide/own-provider.md`
//! explains it. `call` turns updates into calls, and `reply` interprets the replies.

use super::reply::{ReplyExample, ReplyRules};
use super::stored_definition::{
    self, BaseProtocol, StoredDefinition, StoredDefinitionFamily, StoredField, StoredQueryValue, StoredUrls,
};
pub use super::stored_definition::{CredentialReach, ReplyMeaning};
use super::template::{UpdateUrlPlaceholder, UpdateUrlTemplate};
use crate::RequestRate;
use crate::push::PushFamilyScope;
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_net::http::BaseUrl;
use dynflare_net::http::header::HeaderName;
use dynflare_net::secret::collect_query_values;
use std::collections::BTreeSet;
use std::time::Duration;

/// A provider that needs one request per update.
#[derive(Clone, Debug)]
pub struct UpdateUrlDefinition {
    /// The ID, which is the first part of a record string.
    pub id: String,
    /// The name in the provider's own spelling.
    pub name: String,
    /// The documentation page of its API.
    pub docs: String,
    /// The web page where users create credentials.
    pub(super) credential_page: Option<String>,
    /// Zone and name in the example record, if the usual ones do not fit.
    pub(super) example_target: Option<(String, String)>,
    /// What the definition was tested against.
    pub test_evidence: String,
    /// Why it uses HTTP without TLS, if it does.
    pub insecure: Option<String>,
    /// When the provider was shut down, as text. Nothing is sent to a provider that was shut down, because
    /// its address may have a new owner.
    pub closed: Option<String>,
    /// See [`ProviderInfo::warning`](crate::registry::ProviderInfo::warning).
    pub(super) warning: Option<String>,
    /// See [`ProviderInfo::note`](crate::registry::ProviderInfo::note).
    pub(super) note: Option<String>,
    /// What one set of credentials can update.
    pub reach: CredentialReach,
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
    /// Whether all names of a call must be in the same zone.
    pub(super) one_zone: bool,
    /// Zones in which every subdomain is a zone of its own.
    pub(super) public_zones: Vec<DomainName>,
    /// The provider's own zones, if it has any. It only supports names in them, and a record need not contain
    /// the zone.
    pub zones: Vec<DomainName>,
    /// The value of `{host}` for the zone apex.
    pub(super) apex: String,
    /// If the provider refuses a full name, the call is repeated with the zone instead, and with the rest of the name
    /// in this parameter. Only the provider knows which of the two forms a name needs.
    pub(super) label_parameter: Option<String>,
    /// The ways to send updates. The first one whose credentials are all set is used.
    pub(super) variants: Vec<RequestVariant>,
    /// The rules that interpret its replies.
    pub(super) replies: ReplyRules,
    /// Example replies with their meanings. Checking the definition verifies them.
    pub(super) reply_examples: Vec<ReplyExample>,
}

/// A credential or another setting of the account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UpdateUrlField {
    /// Its key in the configuration.
    pub key: String,
    /// What it is and where the user finds it.
    pub description: String,
    /// Whether it must be masked.
    pub secret: bool,
    /// Whether an account may omit it.
    pub optional: bool,
    /// Environment variables that can set it, in addition to `ID_KEY`.
    pub env: Vec<String>,
    /// Earlier keys of the field, which remain valid.
    pub aliases: Vec<String>,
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
#[derive(Clone, Debug)]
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

#[derive(Clone, Debug)]
pub(super) struct QueryParameter {
    /// The name of the parameter, or an account field in braces that contains it.
    pub(super) key: String,
    pub(super) value: QueryParameterValue,
}

#[derive(Clone, Debug)]
pub(super) enum QueryParameterValue {
    PerFamily(PerFamily<UpdateUrlTemplate>),
    WithFallback {
        preferred: UpdateUrlTemplate,
        fallback: UpdateUrlTemplate,
    },
    /// Depends on whether the name is the zone apex or below it.
    ByApex {
        apex: UpdateUrlTemplate,
        below: UpdateUrlTemplate,
    },
}

/// How names that begin with `*` are sent.
#[derive(Clone, Debug)]
pub(super) enum WildcardHandling {
    None,
    /// Unchanged.
    AsIs,
    /// Without `*.`, and with these additional parameters.
    Query(Vec<QueryParameter>),
}

/// How the addresses of a name are removed.
#[derive(Clone, Debug)]
pub(super) struct OfflineRequest {
    pub(super) query: Vec<QueryParameter>,
    pub(super) families: stored_definition::OfflineRequestFamilies,
}

/// An error in a definition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DefinitionError {
    /// The full key, such as `limits.cooldown`.
    pub key: String,
    /// What is wrong.
    pub message: String,
    /// The unknown word and the known ones, if the error is an unknown word.
    pub unknown_word: Option<(String, Vec<String>)>,
}

impl std::fmt::Display for DefinitionError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "`{}`: {}", self.key, self.message)
    }
}

/// The errors found so far.
pub(super) struct DefinitionErrors(pub(super) Vec<DefinitionError>);

impl DefinitionErrors {
    pub(super) fn add(&mut self, key: impl Into<String>, description: impl Into<String>) {
        self.0.push(DefinitionError { key: key.into(), message: description.into(), unknown_word: None });
    }

    /// Returns the value, or adds the error under this key.
    pub(super) fn ok_or_add<T>(&mut self, key: &str, result: Result<T, String>) -> Option<T> {
        result.map_err(|description| self.add(key, description)).ok()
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
            QueryParameterValue::WithFallback { preferred: one, fallback: other }
            | QueryParameterValue::ByApex { apex: one, below: other } => {
                vec![one, other]
            }
        }
    }
}

impl RequestVariant {
    /// All templates except those of the URL paths.
    fn templates(&self) -> impl Iterator<Item = &UpdateUrlTemplate> {
        let extra: &[QueryParameter] = match &self.wildcard {
            WildcardHandling::None | WildcardHandling::AsIs => &[],
            WildcardHandling::Query(entries) => entries,
        };
        let offline = self.offline.iter().flat_map(|offline| &offline.query);
        let entries = self.query.iter().chain(extra).chain(offline).flat_map(QueryParameter::templates);
        let headers = self.headers.iter().map(|(_, template)| template);
        entries.chain(headers).chain(self.basic.as_ref())
    }

    /// The placeholders in all of its requests.
    pub(super) fn placeholders(&self) -> BTreeSet<&UpdateUrlPlaceholder> {
        let paths = self.urls.values().map(|url| &url.path);
        self.templates().chain(paths).flat_map(UpdateUrlTemplate::placeholders).collect()
    }

    /// The literal text in places that may contain credentials.
    pub(super) fn literal_texts(&self) -> Vec<String> {
        let queries =
            self.urls.values().flat_map(|url| collect_query_values(&url.path.texts().collect::<String>()));
        self.templates().flat_map(UpdateUrlTemplate::texts).map(str::to_owned).chain(queries).collect()
    }

    /// The account fields that it needs.
    pub(super) fn fields(&self) -> BTreeSet<&str> {
        let server = self.urls.values().filter_map(|url| match &url.base {
            UrlBase::Fixed(_) => None,
            UrlBase::Field(key) => Some(key.as_str()),
        });
        let placeholders = self.placeholders().into_iter().filter_map(|placeholder| match placeholder {
            UpdateUrlPlaceholder::Field(key) => Some(key.as_str()),
            UpdateUrlPlaceholder::Fqdn
            | UpdateUrlPlaceholder::Host
            | UpdateUrlPlaceholder::Zone
            | UpdateUrlPlaceholder::Ip
            | UpdateUrlPlaceholder::Ipv4
            | UpdateUrlPlaceholder::Ipv6 => None,
        });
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
        // Converting every definition from a table avoids a second copy of the generated code, which is large.
        Self::of_table(toml::from_str(text).map_err(|error| stored_definition::unreadable(&error))?)
    }

    /// Checks a definition in a table that is already parsed.
    ///
    /// # Errors
    /// As for [`UpdateUrlDefinition::parse`].
    pub fn of_table(table: toml::Table) -> Result<Self, Vec<DefinitionError>> {
        let form = table.try_into().map_err(|error| stored_definition::unreadable(&error))?;
        let mut errors = DefinitionErrors(Vec::new());
        let definition = Self::of(form, &mut errors);
        // Values that failed to parse are missing here, so the check would report wrong errors.
        if errors.0.is_empty() {
            super::check::check_definition(&definition, &mut errors);
        }
        if errors.0.is_empty() { Ok(definition) } else { Err(errors.0) }
    }

    fn of(form: StoredDefinition, errors: &mut DefinitionErrors) -> Self {
        let dyndns2 = form.like == Some(BaseProtocol::Dyndns2);
        let fields = fields(form.credentials.as_ref(), dyndns2);
        let families: Vec<Family> = match &form.families {
            None => Family::BOTH.to_vec(),
            Some(words) => Family::BOTH.into_iter().filter(|family| words.contains(&word(*family))).collect(),
        };
        let zones = domain_names("zones", &form.zones, errors);
        let main = stored_definition::StoredRequestVariant {
            url: Some(form.url.clone()),
            query: form.query.clone().or_else(|| dyndns2.then(super::dyndns2::query)),
            wildcard: form.wildcard.clone(),
            offline: form.offline.clone(),
            basic: form.basic.clone().or_else(|| dyndns2.then(|| super::dyndns2::BASIC.to_owned())),
            headers: Some(form.headers.clone()),
        };
        let method = form.method.unwrap_or_default();
        let mut variants = Vec::new();
        for (at, alternative) in form.alternatives.iter().enumerate() {
            let inherited = stored_definition::StoredRequestVariant {
                url: alternative.url.clone().or_else(|| main.url.clone()),
                query: alternative.query.clone().or_else(|| main.query.clone()),
                wildcard: alternative.wildcard.clone().or_else(|| main.wildcard.clone()),
                offline: alternative.offline.clone().or_else(|| main.offline.clone()),
                basic: alternative.basic.clone(),
                headers: alternative.headers.clone(),
            };
            let key = format!("alternatives[{at}].");
            variants.extend(variant(inherited, method, &key, errors));
        }
        if let Some(main) = variant(main, method, "", errors) {
            variants.insert(0, main);
        }
        let replies = ReplyRules::of(&form.reply, form.like, form.echo, errors)
            .with_unexplained_refusals(form.unexplained_refusals);
        let expect = ReplyExample::all(&form.expect, form.like, errors);
        let limits = form.limits;
        let public_zones = domain_names("limits.public_zones", &limits.public_zones, errors);
        let cooldown = limits.cooldown.map(|text| errors.ok_or_add("limits.cooldown", duration(&text)));
        let refresh = limits.refresh.map(|text| errors.ok_or_add("limits.refresh", duration(&text)));
        let rate = limits.rate.and_then(|rate| {
            let period = errors.ok_or_add("limits.rate.per", duration(&rate.per))?;
            Some(RequestRate::requests(rate.requests.get(), period.as_secs()))
        });
        let per_call = form.per_call.unwrap_or_else(|| cautious_granularity(&families, &variants, dyndns2));
        Self {
            id: form.id,
            name: form.name,
            docs: form.docs,
            credential_page: form.credential_page,
            example_target: form.example.map(|example| (example.zone, example.name)),
            test_evidence: form.verified,
            insecure: form.insecure,
            closed: form.closed,
            warning: form.warning,
            note: form.note,
            reach: form.scope,
            fields,
            families,
            per_call,
            cooldown: cooldown.flatten().unwrap_or_default(),
            refresh: refresh.flatten(),
            names_per_call: limits.hosts.unwrap_or(1),
            rate,
            label_parameter: form.label_parameter,
            one_zone: limits.one_zone,
            public_zones,
            zones,
            apex: form.apex.unwrap_or_else(|| "@".to_owned()),
            variants,
            replies,
            reply_examples: expect,
        }
    }

    /// Whether the address of this family can be removed from a name.
    pub fn can_remove(&self, family: Family) -> bool {
        self.variants.iter().all(|variant| variant.offline.as_ref().is_some_and(|one| one.removes(family)))
    }

    /// The names that the provider does not support, as text, if `name` is one of them. Such a name must not
    /// be sent: without its zone, it could match another existing name.
    pub fn unsupported_name_reason(&self, name: &DomainName) -> Option<String> {
        let elsewhere = !self.zones.is_empty() && name.longest_zone(&self.zones).is_none();
        let zones: Vec<&str> = self.zones.iter().map(DomainName::as_str).collect();
        elsewhere.then(|| format!("names outside {}", zones.join(", ")))
    }

    /// Whether a record must contain its zone, because calls contain the zone or a name relative to it.
    pub fn needs_zone(&self) -> bool {
        self.zones.is_empty()
            && self.variants.iter().any(|variant| {
                variant.placeholders().iter().any(|placeholder| {
                    matches!(placeholder, UpdateUrlPlaceholder::Host | UpdateUrlPlaceholder::Zone)
                })
            })
    }
}

impl OfflineRequest {
    /// Whether it can remove the address of this family.
    pub(super) fn removes(&self, family: Family) -> bool {
        use stored_definition::OfflineRequestFamilies;
        match self.families {
            OfflineRequestFamilies::One | OfflineRequestFamilies::Both => true,
            OfflineRequestFamilies::Ipv4 => family == Family::V4,
        }
    }
}

fn domain_names(key: &str, names: &[String], errors: &mut DefinitionErrors) -> Vec<DomainName> {
    let parse = |name: &String| {
        errors.ok_or_add(key, DomainName::parse(name).map_err(|_| format!("`{name}` is not a domain name")))
    };
    names.iter().filter_map(parse).collect()
}

/// The granularity of a provider whose definition does not specify it. If a request can contain both addresses,
/// the provider may delete the one that is missing, as Dyn does.
fn cautious_granularity(families: &[Family], variants: &[RequestVariant], dyndns2: bool) -> PushFamilyScope {
    let has_both = |variant: &RequestVariant| {
        let has = |wanted: &UpdateUrlPlaceholder| variant.placeholders().contains(wanted);
        dyndns2 || (has(&UpdateUrlPlaceholder::Ipv4) && has(&UpdateUrlPlaceholder::Ipv6))
    };
    let accepts_both =
        |variant: &RequestVariant| matches!(variant.urls, PerFamily::Same(_)) && has_both(variant);
    if families.len() > 1 && variants.iter().all(accepts_both) {
        PushFamilyScope::WholeName
    } else {
        PushFamilyScope::OneFamily
    }
}

fn word(family: Family) -> StoredDefinitionFamily {
    match family {
        Family::V4 => StoredDefinitionFamily::Ipv4,
        Family::V6 => StoredDefinitionFamily::Ipv6,
    }
}

fn fields(
    written: Option<&std::collections::BTreeMap<String, StoredField>>,
    dyndns2: bool,
) -> Vec<UpdateUrlField> {
    let Some(written) = written else {
        return if dyndns2 { super::dyndns2::fields() } else { Vec::new() };
    };
    let field = |(key, credential): (&String, &StoredField)| match credential {
        StoredField::About(description) => UpdateUrlField {
            key: key.clone(),
            description: description.clone(),
            secret: true,
            optional: false,
            env: vec![],
            aliases: vec![],
        },
        StoredField::Full(full) => UpdateUrlField {
            key: key.clone(),
            description: full.about.clone(),
            secret: full.secret.unwrap_or(true),
            optional: full.optional,
            env: full.env.clone(),
            aliases: full.formerly.clone(),
        },
    };
    written.iter().map(field).collect()
}

fn variant(
    form: stored_definition::StoredRequestVariant,
    method: stored_definition::RequestMethod,
    at: &str,
    errors: &mut DefinitionErrors,
) -> Option<RequestVariant> {
    let key = |key: &str| format!("{at}{key}");
    let urls = match form.url? {
        StoredUrls::One(url) => PerFamily::Same(errors.ok_or_add(&key("url"), url_of(&url))?),
        StoredUrls::Each(each) => PerFamily::Each {
            ipv4: each.ipv4.and_then(|url| errors.ok_or_add(&key("url.ipv4"), url_of(&url))),
            ipv6: each.ipv6.and_then(|url| errors.ok_or_add(&key("url.ipv6"), url_of(&url))),
        },
    };
    let wildcard = match form.wildcard {
        None => WildcardHandling::None,
        Some(stored_definition::StoredWildcard::Word(word)) if word == "as-is" => WildcardHandling::AsIs,
        Some(stored_definition::StoredWildcard::Word(_)) => {
            errors.add(key("wildcard"), "expected \"as-is\" or a list of entries like `query`");
            WildcardHandling::None
        }
        Some(stored_definition::StoredWildcard::Query(list)) => {
            WildcardHandling::Query(entries(list, &key("wildcard"), errors))
        }
    };
    let offline = form.offline.map(|offline| OfflineRequest {
        query: entries(offline.query, &key("offline.query"), errors),
        families: offline.families,
    });
    let headers = form.headers.unwrap_or_default().into_iter().filter_map(|(name, value)| {
        let template = errors.ok_or_add(&key("headers"), UpdateUrlTemplate::parse(&value))?;
        let name = name.parse().map_err(|_| format!("`{name}` is not a valid header name"));
        Some((errors.ok_or_add(&key("headers"), name)?, template))
    });
    let headers = headers.collect();
    Some(RequestVariant {
        urls,
        form: method == stored_definition::RequestMethod::Post,
        query: entries(form.query.unwrap_or_default(), &key("query"), errors),
        wildcard,
        offline,
        // An empty text disables authentication in a definition that is like dyndns2.
        basic: form
            .basic
            .filter(|basic| !basic.is_empty())
            .and_then(|basic| errors.ok_or_add(&key("basic"), UpdateUrlTemplate::parse(&basic))),
        headers,
    })
}

fn entries(
    list: Vec<stored_definition::StoredQueryParameter>,
    key: &str,
    errors: &mut DefinitionErrors,
) -> Vec<QueryParameter> {
    let mut entries = Vec::new();
    for (name, text) in list {
        let mut template =
            |text: &str| errors.ok_or_add(&format!("{key}.{name}"), UpdateUrlTemplate::parse(text));
        let value = match text {
            StoredQueryValue::Always(text) => {
                template(&text).map(|one| QueryParameterValue::PerFamily(PerFamily::Same(one)))
            }
            StoredQueryValue::Each(each) => {
                let (ipv4, ipv6) =
                    (each.ipv4.map(|text| template(&text)), each.ipv6.map(|text| template(&text)));
                Some(QueryParameterValue::PerFamily(PerFamily::Each {
                    ipv4: ipv4.flatten(),
                    ipv6: ipv6.flatten(),
                }))
            }
            StoredQueryValue::Or(or) => match (template(&or.with), template(&or.without)) {
                (Some(with), Some(without)) => {
                    Some(QueryParameterValue::WithFallback { preferred: with, fallback: without })
                }
                _ => None,
            },
            StoredQueryValue::Place(place) => match (template(&place.apex), template(&place.below)) {
                (Some(apex), Some(below)) => Some(QueryParameterValue::ByApex { apex, below }),
                _ => None,
            },
        };
        entries.extend(value.map(|value| QueryParameter { key: name, value }));
    }
    entries
}

/// Parses a URL whose path may contain placeholders. The whole host may be a placeholder, too.
fn url_of(text: &str) -> Result<UrlTemplate, String> {
    let (scheme, rest) =
        text.split_once("://").ok_or("expected a URL such as https://api.example.com/update")?;
    let (host, path) = rest.split_once('/').map_or((rest, ""), |(host, path)| (host, path));
    let path = UpdateUrlTemplate::parse(&format!("/{path}"))?;
    if let Some(field) = host.strip_prefix('{').and_then(|host| host.strip_suffix('}')) {
        if scheme != "https" {
            return Err("a URL with a placeholder for the server must begin with https://".to_owned());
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
    let number: u64 = text.strip_suffix(unit).and_then(|digits| digits.parse().ok()).ok_or_else(expected)?;
    let seconds = match unit {
        's' => 1,
        'm' => 60,
        'h' => 60 * 60,
        'd' => 24 * 60 * 60,
        _ => return Err(expected()),
    };
    number.checked_mul(seconds).map(Duration::from_secs).ok_or_else(expected)
}
