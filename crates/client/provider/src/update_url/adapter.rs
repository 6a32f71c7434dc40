//! Sends the updates of one account at a provider that a definition describes, and interprets the
//! replies.

use crate::ProviderAccount;
use crate::account::credential_header;
use crate::budgets::{CredentialRequestBudget, short_rate_limit_wait};
use crate::custom_api::template::ValueEncoding;
use crate::push::{
    PushAdapter, PushFamilyScope, PushLimits, PushOutcome, PushUpdate, PushUpdateError,
    RedirectedUpdate, RefusalKind, ReplyScope, ShortDigest,
};
use crate::update_url::call::{self, UpdateUrlCall, UpdateUrlCallKind};
use crate::update_url::definition::{
    PerFamily, QueryParameter, QueryParameterValue, RequestVariant, UpdateUrlDefinition, UrlBase,
    WildcardHandling,
};
use crate::update_url::reply::ProviderReply;
use crate::update_url::settings_text;
use crate::update_url::template::{UpdateUrlTemplate, UpdateUrlValues};
use async_trait::async_trait;
use domain::utils::base64;
use dynflare_core::address::Family;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_net::encoding::percent;
use dynflare_net::http::header::{
    AUTHORIZATION, CONTENT_TYPE, HeaderName, HeaderValue, USER_AGENT,
};
use dynflare_net::http::{BaseUrl, Client, HttpRequest, HttpResponse, Method};
use dynflare_net::secret::{Secret, SecretMasker};
use dynflare_net::{ConnectionRoute, NetError, Network, RequestEffect, http_date};
use itertools::Itertools;
use std::collections::{BTreeMap, VecDeque};
use std::net::IpAddr;
use std::time::{Duration, SystemTime};

/// The time limit for one exchange. Some of these services are slow.
const TIMEOUT: Duration = Duration::from_secs(20);
/// The maximum size of a reply. Usually it is one word, but it can be an error page.
const LIMIT: usize = 256 << 10;

/// The account field that selects how a request affects the two address families, for servers that
/// Dynflare does not know.
pub(super) const GRANULARITY: &str = "per_call";
/// The account field for the e-mail address in the `User-Agent` header.
pub(super) const CONTACT: &str = "contact_email";

/// Names that select all names of an account at No-IP and DNS-O-Matic. They never have the user's
/// address.
const GROUP_NAMES: [&str; 2] = ["all.ddnskey.com", "all.dnsomatic.com"];

const ONE_ADDRESS_HINT: &str = "if this server accepts only one address per request, set `per_call \
                                = \"one-family\"` for this account; if it has a separate parameter \
                                for IPv6 addresses, set `ipv6_parameter` to its name, such as \
                                \"myipv6\"";

const HTTP_SERVER_HINT: &str = "write the port for HTTPS in `server`; to send the credentials \
                                unencrypted, set `base_url` to http://SERVER:PORT";

/// One account.
pub struct UpdateUrlAdapter {
    pub(super) definition: UpdateUrlDefinition,
    /// The variant of the definition that matches the credentials.
    pub(super) variant: RequestVariant,
    account: ProviderAccount,
    clients: Vec<Client>,
    budget: CredentialRequestBudget,
    masker: SecretMasker,
}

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

/// The outcome of one call.
struct CallOutcome {
    /// One result for each name of the call.
    results: Vec<Result<PushOutcome, PushUpdateError>>,
    /// The sent addresses that the server has ignored.
    ignored: Vec<IpAddr>,
}

impl CallOutcome {
    /// Every name of the call fails with this error.
    fn failed(call: &UpdateUrlCall, error: PushUpdateError) -> Self {
        Self { results: vec![Err(error); call.names.len()], ignored: Vec::new() }
    }

    fn first_name_error(&self) -> Option<&PushUpdateError> {
        self.results.first()?.as_ref().err()
    }

    /// The result of all later calls, if they must not be sent.
    fn error_for_remaining_calls(&self) -> Option<PushUpdateError> {
        let mut errors = self.results.iter().filter_map(|result| result.as_ref().err());
        errors.find_map(PushUpdateError::for_remaining_updates)
    }

    fn has_ignored(&self, update: &PushUpdate) -> bool {
        let address = update.values.first().and_then(|value| value.parse().ok());
        address.is_some_and(|address| self.ignored.contains(&address))
    }
}

impl UpdateUrlAdapter {
    /// Opens an account. Its base URL, if set, replaces scheme, server and port of every URL.
    pub fn new(
        mut definition: UpdateUrlDefinition,
        account: &ProviderAccount,
        network: &Network,
    ) -> Result<Self, UpdateUrlAccountError> {
        let mut variant = choose_variant(&definition, &account.fields)?.clone();
        if let Some(granularity) = granularity(account)? {
            definition.per_call = granularity;
        } else if let Some((per_call, query)) = known_server(&definition, account) {
            definition.per_call = per_call;
            variant.query = query;
        }

        let mut clients: Vec<Client> = Vec::new();
        for family in &definition.families {
            let base = server(&variant, *family, account)?;
            if !clients.iter().any(|client| *client.base() == base) {
                clients.push(Client::new(network, base, ConnectionRoute::default()));
            }
        }

        let masker = secret_masker(&definition, &variant, account);
        let budget = CredentialRequestBudget::of_rates(definition.rate.as_slice());
        Ok(Self { definition, variant, account: account.clone(), clients, budget, masker })
    }

    /// Sends a call. If the provider refuses the full name, the call may be repeated with the zone
    /// and the label.
    async fn send_call(&self, call: &UpdateUrlCall) -> CallOutcome {
        let outcome = self.send_request(call).await;

        let is_refused = outcome.first_name_error().is_some_and(|error| {
            let class = error.fault.class;
            matches!(class, FaultClass::Denied | FaultClass::NoSuchName | FaultClass::Invalid)
        });
        if is_refused && self.can_send_by_label(call) {
            let by_label = UpdateUrlCall { kind: UpdateUrlCallKind::UpdateByLabel, ..call.clone() };
            return self.send_request(&by_label).await;
        }
        outcome
    }

    /// Whether the provider accepts a label, and the call is for one name below its zone.
    fn can_send_by_label(&self, call: &UpdateUrlCall) -> bool {
        let [(name, _)] = call.names.as_slice() else { return false };
        let is_below_zone = call.zone.as_ref().is_some_and(|zone| name != zone);
        is_below_zone && self.definition.stored.label_parameter.is_some()
    }

    async fn send_request(&self, call: &UpdateUrlCall) -> CallOutcome {
        let failed = |error| CallOutcome::failed(call, error);
        let (client, request) = match self.request(call) {
            Ok(request) => request,
            Err(fault) => return failed(PushUpdateError::unsent(fault)),
        };

        let attempt = || async {
            match client.send(request.clone()).await {
                Ok(response) => self.read_reply(&response, call),
                Err(error) => failed(self.unanswered(error)),
            }
        };
        let requested_wait =
            |outcome: &CallOutcome| short_rate_limit_wait(&outcome.first_name_error()?.fault);

        match self.budget.send(RequestEffect::Write, attempt, requested_wait).await {
            Ok(outcome) => outcome,
            Err(error) => failed(PushUpdateError::unsent(error.into_fault(&self.definition.name))),
        }
    }

    /// The error of a request without a reply. The user's server may only speak HTTP.
    fn unanswered(&self, error: NetError) -> PushUpdateError {
        let may_need_http =
            matches!(error, NetError::Tls { .. }) && self.definition.has_field("server");

        let mut error = PushUpdateError::unanswered(error, RequestEffect::Write);
        if may_need_http {
            error.fault.hint = Some(HTTP_SERVER_HINT.to_owned());
        }
        error
    }

    fn read_reply(&self, response: &HttpResponse, call: &UpdateUrlCall) -> CallOutcome {
        let body = String::from_utf8_lossy(&response.body);
        let retry_after = http_date::retry_after(&response.headers, SystemTime::now());
        let reply = ProviderReply { status: response.status, body: &body, retry_after };

        let definition = &self.definition;
        let addresses = call.addresses();
        let sent_names = self.sent_names(call);
        let replies = definition.read_reply(&reply, sent_names.len(), &addresses);

        let mut sent_results = Vec::new();
        for (parsed, name) in replies.into_iter().zip(&sent_names) {
            let checked = definition.check_name(definition.with_usual_cause(parsed), name);
            sent_results.push(checked.into_result(response.status));
        }

        // A name and its wildcard are sent as one name, so they share a result.
        let mut results = Vec::new();
        for (name, _) in &call.names {
            let position = sent_names.iter().position(|sent| *sent == self.sent_name(name));
            let result = sent_results[position.expect("invariant: every name is sent")].clone();
            results.push(result.map_err(|error| self.mask_and_explain(error, addresses.len())));
        }

        CallOutcome { results, ignored: definition.ignored_addresses(&body, &addresses) }
    }

    /// A call for each name, if a call with several names was refused without a reason, or perhaps
    /// because they are in different zones. One of them may be the cause.
    fn split_refused(
        &self,
        call: &UpdateUrlCall,
        outcome: &CallOutcome,
    ) -> Option<Vec<UpdateUrlCall>> {
        let error = outcome.first_name_error()?;
        let is_unexplained = error.suspension.is_some()
            && self.refusal_kind(&error.fault) == RefusalKind::Unexplained;
        let may_have_other_zone = self.definition.stored.limits.one_zone
            && matches!(
                error.fault.class,
                FaultClass::Invalid | FaultClass::NoSuchName | FaultClass::Unexpected
            );
        let may_be_one_name =
            error.scope == ReplyScope::Name && (is_unexplained || may_have_other_zone);
        if !may_be_one_name || self.sent_names(call).len() <= 1 {
            return None;
        }

        let groups =
            call.names.chunk_by(|(one, _), (next, _)| self.sent_name(one) == self.sent_name(next));
        Some(groups.map(|names| UpdateUrlCall { names: names.to_vec(), ..call.clone() }).collect())
    }

    /// Adds a hint to the refusal of a request with two addresses, if the server may accept only
    /// one.
    fn mask_and_explain(&self, error: PushUpdateError, addresses: usize) -> PushUpdateError {
        let mut error = error.masked(&self.masker);
        let is_unknown_server = self.definition.has_field(GRANULARITY);
        let may_be_the_cause =
            matches!(error.fault.class, FaultClass::Invalid | FaultClass::Unexpected);
        if is_unknown_server && addresses > 1 && may_be_the_cause && error.fault.hint.is_none() {
            error.fault.hint = Some(ONE_ADDRESS_HINT.to_owned());
        }
        error
    }

    /// The name in a request.
    fn sent_name<'n>(&self, name: &'n DomainName) -> &'n str {
        match self.variant.wildcard {
            WildcardHandling::Query(_) => call::bare_name(name),
            WildcardHandling::None | WildcardHandling::AsIs => name.as_str(),
        }
    }

    /// The names in the request for a call, without duplicates.
    fn sent_names<'c>(&self, call: &'c UpdateUrlCall) -> Vec<&'c str> {
        call.names.iter().map(|(name, _)| self.sent_name(name)).dedup().collect()
    }

    /// Builds the request for a call, and selects the client for it.
    pub(super) fn request(&self, call: &UpdateUrlCall) -> Result<(&Client, HttpRequest), Fault> {
        let family = *call.families.first().expect("invariant: a call has a family");
        let url = self.variant.urls.get(family).expect("invariant: every family has a URL");
        let client = self.client_for(family);

        let names = self.sent_names(call);
        let full_names = names.join(",");
        let zone = call.zone.as_ref().map(DomainName::as_str);
        let relative_names = zone.map(|zone| self.relative_names(&names, zone));

        let label_parameter = self.label_parameter(call);
        let values = UpdateUrlValues {
            fqdn: match zone {
                Some(zone) if label_parameter.is_some() => zone,
                _ => &full_names,
            },
            host: relative_names.as_deref(),
            zone,
            ipv4: call.ipv4.as_deref(),
            ipv6: call.ipv6.as_deref(),
            fields: &self.account.fields,
        };

        let mut query = query_string(&self.query_parameters(call), &call.families, &values);
        if let (Some(key), Some(label)) = (label_parameter, values.host) {
            query = [query, format!("&{key}={label}")].concat();
        }

        let Some(path) = url.path.fill(&values, ValueEncoding::Percent) else {
            let description = "the URL contains a placeholder that has no value for this record";
            return Err(Fault::invalid(description));
        };

        let mut request = HttpRequest {
            method: Method::GET,
            path,
            headers: self.headers(&values)?,
            body: None,
            timeout: TIMEOUT,
            limit: LIMIT,
        };
        if self.variant.form {
            let media_type = HeaderValue::from_static("application/x-www-form-urlencoded");
            request.method = Method::POST;
            request.headers.push((CONTENT_TYPE, media_type));
            request.body = Some(query.into_bytes());
        } else if !query.is_empty() {
            let path = &request.path;
            request.path = format!("{path}{}{query}", if path.contains('?') { '&' } else { '?' });
        }
        Ok((client, request))
    }

    fn client_for(&self, family: Family) -> &Client {
        let base = server(&self.variant, family, &self.account).ok();
        let client = self.clients.iter().find(|client| Some(client.base()) == base.as_ref());
        client.expect("invariant: every URL has a client")
    }

    /// The value of `{host}`.
    fn relative_names(&self, names: &[&str], zone: &str) -> String {
        let apex = self.definition.stored.apex.as_deref().unwrap_or("@");
        let suffix = format!(".{zone}");
        let mut relative_names = names.iter().map(|&name| {
            if name == zone { apex } else { name.strip_suffix(&suffix).unwrap_or(name) }
        });
        relative_names.join(",")
    }

    /// The parameter for the label, if the call sends it separately from the zone.
    fn label_parameter(&self, call: &UpdateUrlCall) -> Option<&str> {
        match call.kind {
            UpdateUrlCallKind::UpdateByLabel => self.definition.stored.label_parameter.as_deref(),
            UpdateUrlCallKind::Update | UpdateUrlCallKind::Offline => None,
        }
    }

    /// The parameters of a call. Those for wildcards replace others with the same key.
    fn query_parameters(&self, call: &UpdateUrlCall) -> Vec<&QueryParameter> {
        let mut parameters: Vec<&QueryParameter> = match (call.kind, &self.variant.offline) {
            (UpdateUrlCallKind::Offline, Some(offline)) => offline.query.iter().collect(),
            _ => self.variant.query.iter().collect(),
        };

        let has_wildcard = call.names.iter().any(|(name, _)| name.is_wildcard());
        if has_wildcard && let WildcardHandling::Query(for_wildcard) = &self.variant.wildcard {
            parameters.retain(|entry| for_wildcard.iter().all(|other| other.key != entry.key));
            parameters.extend(for_wildcard);
        }
        parameters
    }

    fn headers(
        &self,
        values: &UpdateUrlValues<'_>,
    ) -> Result<Vec<(HeaderName, HeaderValue)>, Fault> {
        let mut headers = Vec::from_iter(self.user_agent()?);
        if let Some(basic) = &self.variant.basic
            && let Some(text) = basic.fill(values, ValueEncoding::Plain)
        {
            let value = format!("Basic {}", base64::encode_string(&text));
            headers.push((AUTHORIZATION, credential_header(&value)?));
        }
        for (name, template) in &self.variant.headers {
            if let Some(text) = template.fill(values, ValueEncoding::Plain) {
                headers.push((name.clone(), credential_header(&text)?));
            }
        }
        Ok(headers)
    }

    /// The `User-Agent` header for a provider that requires an e-mail address in it. The project
    /// has none, so it is that of the user: the configured one, or the user name if that is an
    /// address.
    pub(super) fn user_agent(&self) -> Result<Option<(HeaderName, HeaderValue)>, Fault> {
        if !self.definition.has_field(CONTACT) {
            return Ok(None);
        }
        let user = self.account.find_value("username").filter(|name| name.contains('@'));
        let Some(contact) = self.account.find_value(CONTACT).or(user) else { return Ok(None) };
        let agent = format!("dynflare/{} ({contact})", env!("CARGO_PKG_VERSION"));
        Ok(Some((USER_AGENT, credential_header(&agent)?)))
    }
}

#[async_trait]
impl PushAdapter for UpdateUrlAdapter {
    fn limits(&self) -> PushLimits {
        PushLimits {
            cooldown: self.definition.cooldown,
            refresh: self.definition.refresh,
            names_per_call: self.definition.names_per_call,
            per_call: self.definition.per_call,
        }
    }

    fn settings_digest(&self, salt: u64) -> ShortDigest {
        // A changed definition of the user must change the digest, too.
        let variant = if self.definition.stored.digest_without_wildcard {
            settings_text::text_for_digest(&RequestVariant {
                wildcard: WildcardHandling::None,
                ..self.variant.clone()
            })
        } else {
            settings_text::text_for_digest(&self.variant)
        };
        let label = self.definition.stored.label_parameter.as_deref().unwrap_or_default();

        let salted = [&salt.to_le_bytes(), variant.as_bytes(), label.as_bytes()].concat();
        let [a, b, c, ..] = self.account.digest(&salted);
        [a, b, c]
    }

    fn is_in_dns(&self, name: &DomainName) -> bool {
        self.account.provider.has_dns_records() && !GROUP_NAMES.contains(&name.as_str())
    }

    fn publication_time(&self) -> Option<Duration> {
        self.definition.publication_time
    }

    fn refusal_kind(&self, refusal: &Fault) -> RefusalKind {
        self.definition.refusal_kind(refusal)
    }

    fn redirected_update(&self, refusal: &Fault) -> Option<RedirectedUpdate> {
        self.definition.redirected_update(refusal)
    }

    async fn push(&self, steps: &[PushUpdate]) -> Vec<Result<PushOutcome, PushUpdateError>> {
        let (calls, refusals) = call::plan(&self.definition, &self.variant, steps);
        let mut results: BTreeMap<usize, Result<PushOutcome, PushUpdateError>> =
            refusals.into_iter().map(|(index, error)| (index, Err(error))).collect();

        let mut calls = VecDeque::from(calls);
        let mut error_for_remaining: Option<PushUpdateError> = None;
        while let Some(call) = calls.pop_front() {
            let outcome = match &error_for_remaining {
                Some(error) => CallOutcome::failed(&call, error.clone()),
                None => self.send_call(&call).await,
            };

            if let Some(single_calls) = self.split_refused(&call, &outcome) {
                calls = single_calls.into_iter().chain(calls).collect();
                continue;
            }
            if error_for_remaining.is_none() {
                error_for_remaining = outcome.error_for_remaining_calls();
            }

            for ((_, indices), result) in call.names.iter().zip(&outcome.results) {
                for &index in indices {
                    if result.is_ok() && outcome.has_ignored(&steps[index]) {
                        results.insert(index, Err(ignored_address_error()));
                    } else {
                        results.insert(index, result.clone());
                    }
                }
            }
        }

        let unanswered =
            || Err(PushUpdateError::unconfirmed("no request was sent for this update"));
        (0..steps.len()).map(|index| results.remove(&index).unwrap_or_else(unanswered)).collect()
    }
}

fn ignored_address_error() -> PushUpdateError {
    let fault = Fault::invalid("the server only accepted the other address");
    PushUpdateError::retryable(fault.with_hint(ONE_ADDRESS_HINT))
}

/// Masks all credentials that the requests of an account contain.
fn secret_masker(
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
    if definition.id == crate::update_url::OWN.id {
        // The user's own definition may contain credentials directly. They must be masked, too.
        secrets.extend(variant.literal_texts());
    }

    SecretMasker::new(&secrets)
}

/// The configured granularity, if the account has one.
fn granularity(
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
fn known_server(
    definition: &UpdateUrlDefinition,
    account: &ProviderAccount,
) -> Option<(PushFamilyScope, Vec<QueryParameter>)> {
    let is_generic = definition.has_field(GRANULARITY);
    if !is_generic || account.base.is_some() || account.find_value("ipv6_parameter").is_some() {
        return None;
    }

    let server = account.value("server").trim();
    let server = server.strip_prefix("https://").unwrap_or(server).trim_end_matches('/');
    let known = crate::update_url::definition_of_server(&server.to_ascii_lowercase())?;

    let query = known.variants.first()?.query.clone();
    let templates = query.iter().flat_map(QueryParameter::templates);
    let needs_fields =
        templates.flat_map(UpdateUrlTemplate::placeholders).any(|one| one.field().is_some());
    if needs_fields { None } else { Some((known.per_call, query)) }
}

/// Builds the query string, or the body of a form.
fn query_string(
    entries: &[&QueryParameter],
    families: &[Family],
    values: &UpdateUrlValues<'_>,
) -> String {
    let mut parts: Vec<String> = Vec::new();
    for entry in entries {
        let key = match entry.key_field() {
            None => percent(&entry.key),
            Some(field) => match values.fields.get(field) {
                Some(name) => percent(name.expose().trim()),
                None => continue,
            },
        };
        // Some providers expect a query without a key.
        let part = |value| if key.is_empty() { value } else { format!("{key}={value}") };
        parts.extend(parameter_values(&entry.value, families, values).into_iter().map(part));
    }
    parts.join("&")
}

/// The values of one parameter: none, one, or one for each address family.
fn parameter_values(
    parameter: &QueryParameterValue,
    families: &[Family],
    values: &UpdateUrlValues<'_>,
) -> Vec<String> {
    let fill = |template: &UpdateUrlTemplate| template.fill(values, ValueEncoding::Percent);
    match parameter {
        QueryParameterValue::PerFamily(PerFamily::Same(template)) => Vec::from_iter(fill(template)),
        QueryParameterValue::PerFamily(each) => {
            let mut filled = Vec::new();
            for &family in families {
                if let Some(template) = each.get(family) {
                    filled
                        .extend(template.fill(&values.only_family(family), ValueEncoding::Percent));
                }
            }
            filled
        }
        QueryParameterValue::WithFallback { with, without } => {
            Vec::from_iter(fill(with).or_else(|| fill(without)))
        }
        QueryParameterValue::ByApex { apex, below } => {
            Vec::from_iter(fill(if values.zone == Some(values.fqdn) { apex } else { below }))
        }
    }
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
fn choose_variant<'d>(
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
fn server(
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
                return Err(invalid("expected the name of an HTTPS server".to_owned()));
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
