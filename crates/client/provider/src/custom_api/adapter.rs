//! Sends the requests that the user defined, and interprets the replies.

use crate::account::credential_header;
use crate::budgets::{CredentialRequestBudget, short_rate_limit_wait};
use crate::custom_api::settings::{CustomApiRequest, CustomApiSettings, SuccessCondition};
use crate::custom_api::settings_text;
use crate::custom_api::template::{CustomApiTemplate, ValueEncoding};
use crate::fingerprint::fingerprint;
use crate::push::{
    PushAdapter, PushFamilyScope, PushLimits, PushOutcome, PushUpdate, PushUpdateError, ReplyScope,
    ShortDigest,
};
use crate::rest::unquoted;
use crate::{ProviderZone, RrSetAdapter};
use async_trait::async_trait;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::{RecordType, RrSet, RrSetKey, presentation_form};
use dynflare_net::http::header::{ACCEPT, CONTENT_TYPE, HeaderName, HeaderValue};
use dynflare_net::http::{Client, HttpRequest, HttpResponse};
use dynflare_net::secret::{Secret, SecretMasker, collect_query_values};
use dynflare_net::time::http_date::retry_after;
use dynflare_net::{ConnectionRoute, Network, RequestEffect};
use serde_json::Value;
use std::time::{Duration, SystemTime};
use tokio::sync::Semaphore;

/// The time limit for one exchange.
const TIMEOUT: Duration = Duration::from_secs(20);
/// The maximum size of a reply.
const LIMIT: usize = 1 << 20;
/// The maximum number of simultaneous reads or replacements.
const MAX_PARALLEL: usize = 4;
/// Headers that contain no credentials.
const PUBLIC_HEADERS: [HeaderName; 2] = [ACCEPT, CONTENT_TYPE];
/// The value of `{ttl}` in push updates, because a `PushUpdate` contains no TTL.
const TTL: u32 = crate::NEW_RECORD_TTL;

/// Adapter for an API that the user defined.
pub(super) struct CustomApiAdapter {
    settings: CustomApiSettings,
    writer: Client,
    reader: Option<Client>,
    budget: CredentialRequestBudget,
    masker: SecretMasker,
    permits: Semaphore,
}

/// The values of the placeholders.
struct TemplateValues<'a> {
    key: &'a RrSetKey,
    zone: Option<&'a DomainName>,
    value: &'a str,
    ttl: u32,
}

impl CustomApiAdapter {
    pub(super) fn new(settings: CustomApiSettings, network: &Network) -> Self {
        let client = |call: &CustomApiRequest| {
            Client::new(network, call.base.clone(), ConnectionRoute::default())
        };
        Self {
            budget: CredentialRequestBudget::of_rates(&[]),
            writer: client(&settings.write),
            reader: settings.read.as_ref().map(|read| client(&read.request)),
            masker: secret_masker(&settings),
            permits: Semaphore::new(MAX_PARALLEL),
            settings,
        }
    }

    fn request(
        &self,
        call: &CustomApiRequest,
        values: &TemplateValues<'_>,
    ) -> Result<HttpRequest, Fault> {
        let value_of = |word: &str, secret_key: Option<&str>| match secret_key {
            Some(key) => self.secret(key).to_owned(),
            None => values.value_of(word),
        };

        let mut headers = Vec::new();
        for (name, template) in &call.headers {
            let text = template.fill(&value_of, ValueEncoding::Plain);
            headers.push((name.clone(), sensitive_header(&text)?));
        }

        let mut body = None;
        if let Some(template) = &call.body {
            let encoding = if let Some(media_type) = media_type(&headers) {
                body_encoding(&media_type)
            } else {
                let guessed = guess_media_type(&template.fill(&value_of, ValueEncoding::Plain));
                headers.push((CONTENT_TYPE, HeaderValue::from_static(guessed)));
                body_encoding(guessed)
            };
            body = Some(template.fill(&value_of, encoding).into_bytes());
        }

        let path = call.path.fill(&value_of, ValueEncoding::Percent);
        let path = if path.starts_with('?') { format!("/{path}") } else { path };

        Ok(HttpRequest {
            method: call.method.clone(),
            path,
            headers,
            body,
            timeout: TIMEOUT,
            limit: LIMIT,
        })
    }

    fn secret(&self, key: &str) -> &str {
        self.settings.secrets.get(key).map_or_default(Secret::expose)
    }

    /// The fault for a reply that is not a success; `None` for a success.
    fn refusal(&self, response: &HttpResponse, effect: RequestEffect) -> Option<Fault> {
        let text = String::from_utf8_lossy(&response.body);
        // The user's conditions only apply to writes.
        let usual = SuccessCondition::default();
        let condition =
            if effect == RequestEffect::Write { &self.settings.success } else { &usual };
        if condition.is_met(response.status, &text) {
            return None;
        }

        let wait = retry_after(&response.headers, SystemTime::now());
        let mut fault = self
            .status_fault(response.status, effect)
            .with_status(format!("HTTP {}", response.status))
            .with_retry_after(wait);

        let reply: String = text.trim().chars().take(200).collect();
        if !reply.is_empty() {
            fault = fault.with_reply(reply);
        }
        Some(self.masker.fault(&fault))
    }

    /// What the HTTP status of a failed request means.
    fn status_fault(&self, status: u16, effect: RequestEffect) -> Fault {
        let name = &self.settings.name;
        let is_write = effect == RequestEffect::Write;
        let (class, description) = match status {
            401 | 403 => (
                FaultClass::Denied,
                format!("`{name}` rejected the credentials, or they lack a permission"),
            ),
            429 => (FaultClass::RateLimited, format!("`{name}` received too many requests")),
            408 | 425 | 500.. if is_write => (
                FaultClass::Unconfirmed,
                format!("`{name}` reported a server error during the update"),
            ),
            408 | 425 | 500.. => {
                (FaultClass::Unavailable, format!("`{name}` is temporarily unavailable"))
            }
            400..=499 => (FaultClass::Invalid, format!("`{name}` rejected the request as invalid")),
            _ if is_write => {
                let description =
                    format!("the response from `{name}` does not meet the conditions in `success`");
                return Fault::new(FaultClass::Unconfirmed, description)
                    .with_hint("compare `success` with the reply; `--debug` shows the request");
            }
            _ => (FaultClass::Unexpected, format!("`{name}` returned an unexpected response")),
        };
        Fault::new(class, description)
    }

    /// Sends a request, and repeats it after a short `Retry-After`.
    async fn send(
        &self,
        client: &Client,
        request: &HttpRequest,
        effect: RequestEffect,
    ) -> Result<HttpResponse, PushUpdateError> {
        let wait = |response: &Result<_, _>| {
            short_rate_limit_wait(&self.refusal(response.as_ref().ok()?, effect)?)
        };
        let response = self.budget.send(effect, || client.send(request.clone()), wait).await;

        let response = response.map_err(|error| {
            PushUpdateError::unsent(error.into_fault(&format!("`{}`", self.settings.name)))
        })?;
        response.map_err(|error| PushUpdateError::unanswered(error, effect).masked(&self.masker))
    }

    async fn write(&self, values: &TemplateValues<'_>) -> Result<(), PushUpdateError> {
        let request =
            self.request(&self.settings.write, values).map_err(PushUpdateError::unsent)?;
        let response = self.send(&self.writer, &request, RequestEffect::Write).await?;

        match self.refusal(&response, RequestEffect::Write) {
            Some(fault) => Err(PushUpdateError::retryable(fault)),
            None => Ok(()),
        }
    }

    async fn read(&self, zone: &ProviderZone, key: &RrSetKey) -> Result<RrSet, Fault> {
        let (Some(read), Some(reader)) = (&self.settings.read, &self.reader) else {
            return Err(Fault::invalid("`read` is not set"));
        };

        let values = TemplateValues { key, zone: Some(&zone.name), value: "", ttl: TTL };
        let request = self.request(&read.request, &values)?;
        let response =
            self.send(reader, &request, RequestEffect::Read).await.map_err(|error| *error.fault)?;

        let empty_set = RrSet { key: key.clone(), ttl: None, values: Vec::new() };
        if response.status == 404 {
            return Ok(empty_set);
        }
        if let Some(fault) = self.refusal(&response, RequestEffect::Read) {
            return Err(fault);
        }

        let text = String::from_utf8_lossy(&response.body);
        let value = self.extract_value(&text, read.pointer.as_deref())?;
        if value.is_empty() {
            return Ok(empty_set);
        }
        if key.rtype.is_address() && value.parse::<std::net::IpAddr>().is_err() {
            return Err(self.unexpected_response("an invalid address", &value));
        }
        Ok(RrSet { values: vec![presentation_form(key.rtype, &value)], ..empty_set })
    }

    /// The value at a JSON Pointer, or else the whole text. It is empty if the record has none.
    fn extract_value(&self, text: &str, pointer: Option<&str>) -> Result<String, Fault> {
        let Some(pointer) = pointer else { return Ok(text.trim().to_owned()) };

        let json: Option<Value> = serde_json::from_str(text).ok();
        match json.as_ref().and_then(|json| json.pointer(pointer)) {
            Some(Value::String(value)) => Ok(value.trim().to_owned()),
            Some(Value::Null) => Ok(String::new()),
            _ => Err(self.unexpected_response(&format!("no string at `{pointer}`"), text)),
        }
    }

    fn unexpected_response(&self, what: &str, reply: &str) -> Fault {
        let description = format!("the response from `{}` has {what}", self.settings.name);
        let fault = Fault::unexpected(description);
        self.masker.fault(&fault.with_reply(reply.chars().take(200).collect::<String>()))
    }

    async fn push_one(&self, step: &PushUpdate) -> Result<PushOutcome, PushUpdateError> {
        let value = single_value(&step.values).map_err(PushUpdateError::unsent)?;
        let values = TemplateValues { key: &step.key, zone: step.zone.as_ref(), value, ttl: TTL };
        self.write(&values).await.map(|()| PushOutcome::Updated)
    }
}

/// Masks the secrets, and the credentials that the user may have written directly into a header or
/// URL.
fn secret_masker(settings: &CustomApiSettings) -> SecretMasker {
    let mut secrets: Vec<String> =
        settings.secrets.values().map(|secret| secret.expose().to_owned()).collect();

    let literal_text =
        |template: &CustomApiTemplate| template.fill(&|_, _| String::new(), ValueEncoding::Plain);
    let read_request = settings.read.as_ref().map(|read| &read.request);
    for request in std::iter::once(&settings.write).chain(read_request) {
        for (name, value) in &request.headers {
            if !PUBLIC_HEADERS.contains(name) {
                secrets.push(literal_text(value));
            }
        }
        secrets.extend(collect_query_values(&literal_text(&request.path)));
    }

    SecretMasker::new(&secrets)
}

fn sensitive_header(text: &str) -> Result<HeaderValue, Fault> {
    credential_header(text).map_err(|_| {
        Fault::invalid("a header contains a character that cannot be sent")
            .with_hint("remove line breaks from `headers` and `secrets`")
    })
}

/// The value of `Content-Type` in lower case.
fn media_type(headers: &[(HeaderName, HeaderValue)]) -> Option<String> {
    let (_, value) = headers.iter().find(|(name, _)| *name == CONTENT_TYPE)?;
    Some(value.to_str().ok()?.to_ascii_lowercase())
}

fn guess_media_type(body: &str) -> &'static str {
    let looks_like_json = body.trim_start().starts_with(['{', '[']);
    if looks_like_json { "application/json" } else { "application/x-www-form-urlencoded" }
}

fn body_encoding(media_type: &str) -> ValueEncoding {
    if media_type.contains("json") {
        ValueEncoding::Json
    } else if media_type.contains("form-urlencoded") {
        ValueEncoding::Percent
    } else {
        ValueEncoding::Plain
    }
}

/// The value to write. The API supports exactly one.
fn single_value(values: &[String]) -> Result<&str, Fault> {
    let description = match values {
        [value] => return Ok(value),
        [] => "this provider has no request that deletes a record",
        [..] => "this provider supports one value per record, but there are several",
    };
    Err(Fault::invalid(description))
}

impl TemplateValues<'_> {
    fn value_of(&self, word: &str) -> String {
        let RrSetKey { name, rtype } = self.key;
        match word {
            "name" => name.as_str().to_owned(),
            "zone" => self.zone.map_or_default(ToString::to_string),
            "host" => self.relative_name().to_owned(),
            "type" => rtype.as_str().to_owned(),
            "ttl" => self.ttl.to_string(),
            // APIs expect the plain text, without the quotes and escapes of zone files.
            "value" | "ip" if *rtype == RecordType::Txt => unquoted(self.value),
            _ => self.value.to_owned(),
        }
    }

    /// The name relative to the zone, with `@` for the name of the zone.
    fn relative_name(&self) -> &str {
        let name = self.key.name.as_str();
        let zone = self.zone.map_or_default(DomainName::as_str);
        let Some(prefix) = name.strip_suffix(zone) else { return name };

        let relative = prefix.trim_end_matches('.');
        if relative.is_empty() { "@" } else { relative }
    }
}

#[async_trait]
impl RrSetAdapter for CustomApiAdapter {
    async fn find_zone(
        &self,
        zone: Option<&DomainName>,
        _name: &DomainName,
    ) -> Result<ProviderZone, Fault> {
        let zone =
            zone.ok_or_else(|| Fault::invalid("the record needs a zone instead of `auto`"))?;
        Ok(ProviderZone::named(zone))
    }

    async fn get(&self, zone: &ProviderZone, key: &RrSetKey) -> Result<RrSet, Fault> {
        let _permit = self.permits.acquire().await;
        self.read(zone, key).await
    }

    async fn replace(&self, zone: &ProviderZone, step: &RrSetReplacement) -> Result<(), Fault> {
        let value = single_value(&step.values)?;
        let _permit = self.permits.acquire().await;
        if self.read(zone, &step.expect.key).await?.values != step.expect.values {
            let description = "another program changed the record in the meantime";
            return Err(Fault::new(FaultClass::Unconfirmed, description));
        }
        let values =
            TemplateValues { key: &step.expect.key, zone: Some(&zone.name), value, ttl: step.ttl };
        self.write(&values).await.map_err(|refused| *refused.fault)
    }
}

#[async_trait]
impl PushAdapter for CustomApiAdapter {
    fn limits(&self) -> PushLimits {
        PushLimits {
            cooldown: Duration::ZERO,
            refresh: None,
            names_per_call: 1,
            per_call: PushFamilyScope::OneFamily,
        }
    }

    fn settings_digest(&self, salt: u64) -> ShortDigest {
        let mut text = format!("{salt} {}", settings_text::text_for_digest(&self.settings));
        for (key, secret) in &self.settings.secrets {
            text.push_str(key);
            text.push_str(secret.expose());
        }

        let [a, b, c, ..] = fingerprint([], text.as_bytes());
        [a, b, c]
    }

    async fn push(&self, steps: &[PushUpdate]) -> Vec<Result<PushOutcome, PushUpdateError>> {
        let mut results = Vec::new();
        for step in steps {
            match self.push_one(step).await {
                Err(refused)
                    if refused.fault.class == FaultClass::Denied
                        || refused.requested_wait().is_some() =>
                {
                    let refused = PushUpdateError { scope: ReplyScope::Account, ..refused };
                    results.push(Err(refused.clone()));
                    results.resize(
                        steps.len(),
                        Err(PushUpdateError { may_have_been_sent: false, ..refused }),
                    );
                    break;
                }
                result => results.push(result),
            }
        }
        results
    }
}
