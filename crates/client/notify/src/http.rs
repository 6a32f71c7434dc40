//! A target with an HTTP API. The request is created from its row in the table of kinds and from
//! its settings.
//!
//! Redirects are not followed, because the request is only meant for this server.

use crate::channel::{NotificationChannel, NotificationJob, Ping};
use crate::message::NotificationMessage;
use async_trait::async_trait;
use dynflare_core::Timestamp;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::pacing::{MonotonicTime, RequestBudget};
use dynflare_net::http::{Client, HttpRequest};
use dynflare_net::text::encoding::to_base64;
use dynflare_net::{BaseUrl, ConnectionRoute, NetError, Network, RequestEffect};
use dynflare_notification_services::kinds::{
    HttpChannelRow, HttpChannelUrl, MessageMarkup, UrlSuffix,
};
use dynflare_notification_services::settings::NotificationSettings;
use dynflare_notification_services::template::{
    EscapeFormat, Substitution, fill, fill_body, is_json, placeholders,
};
use hyper::Method;
use hyper::header::{CONTENT_TYPE, HeaderName, HeaderValue};
use parking_lot::Mutex;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

mod answer;

/// The timeout of one attempt.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum size of a response in bytes.
const MAX_RESPONSE_SIZE: usize = 64 * 1024;

/// The maximum length of a message in characters.
const MAX_TEXT_LENGTH: usize = 1000;

/// A minute, with a margin for the time on the way.
const PING_PERIOD: Duration = Duration::from_secs(62);

/// The pings of a period that the starts of rounds cannot use. A start without a result would raise
/// an alarm.
const PINGS_FOR_RESULTS: usize = 2;

/// Sends HTTP requests to a target.
pub(super) struct HttpChannel {
    row: &'static HttpChannelRow,
    settings: NotificationSettings,
    network: watch::Receiver<Network>,
    start: Instant,
    ping_budget: Option<Mutex<RequestBudget>>,
}

impl HttpChannel {
    pub(super) fn new(
        row: &'static HttpChannelRow,
        settings: &NotificationSettings,
        network: watch::Receiver<Network>,
    ) -> Self {
        let limit = row.pings.as_ref().and_then(|pings| pings.max_per_minute);
        let budget =
            |limit| RequestBudget::new(limit, PING_PERIOD).with_reserve(PINGS_FOR_RESULTS).into();
        Self {
            row,
            settings: settings.clone(),
            network,
            start: Instant::now(),
            ping_budget: limit.map(budget),
        }
    }

    fn message_request(
        &self,
        message: &NotificationMessage,
    ) -> Result<(BaseUrl, HttpRequest), Fault> {
        let value = |name: &str| self.value(name, message);
        let (base, path) = match self.row.url {
            HttpChannelUrl::Base(path) => {
                let base = self.setting("base_url")?.parse::<BaseUrl>();
                let path = fill(path, EscapeFormat::Url, value);
                let path = path.ok_or_else(|| invalid_request("a value in its URL is missing"))?;
                (base.map_err(invalid_request)?, path)
            }
            HttpChannelUrl::Setting(key) => {
                let url = fill(&self.setting(key)?, EscapeFormat::Url, value);
                let (base, path) =
                    BaseUrl::split(&url.unwrap_or_default()).map_err(invalid_request)?;
                let versioned = self.row.api_version.as_ref().and_then(|version| {
                    Some(format!(
                        "{}{}",
                        version.versioned,
                        path.strip_prefix(version.unversioned)?
                    ))
                });
                (base, with_parameter(versioned.unwrap_or(path), self.row.parameter))
            }
        };
        let mut template = match self.row.body {
            "{body}" => self.setting("body")?,
            body => body.to_owned(),
        };
        for member in self.row.optional_members {
            if fill(member, EscapeFormat::Json, value).is_some() {
                template.insert_str(1, &format!("{member},"));
            }
        }
        let mut headers = self.headers(value);
        let content_type = headers.iter().find(|(name, _)| name == CONTENT_TYPE);
        let content_type = content_type.map(|(_, text)| text.to_str().unwrap_or_default());
        let body = fill_body(&template, content_type.unwrap_or_default(), value)
            .ok_or_else(|| invalid_request("a value in its body is missing"))?;
        if content_type.is_none() {
            let default =
                if is_json(&template) { "application/json" } else { "text/plain; charset=utf-8" };
            headers.push((CONTENT_TYPE, HeaderValue::from_static(default)));
        }
        Ok((base, self.build_request(path, headers, body)))
    }

    fn ping_request(
        &self,
        suffix: &UrlSuffix,
        ping: &Ping,
    ) -> Result<(BaseUrl, HttpRequest), Fault> {
        let text = match ping {
            Ping::Started => String::new(),
            Ping::Succeeded => "OK".to_owned(),
            Ping::Failed(cause) => truncate(cause),
            Ping::Test => NotificationMessage::test(Timestamp::EPOCH).text,
        };
        let value = |name: &str| (name == "text").then(|| Substitution::Text(text.clone()));
        let (base, path) = BaseUrl::split(&self.setting("ping_url")?).map_err(invalid_request)?;
        let (path, own_query) = path.split_at(path.find('?').unwrap_or(path.len()));
        let query = match suffix.query {
            Some(query) => fill(&format!("?{query}"), EscapeFormat::Url, value).unwrap_or_default(),
            None => own_query.to_owned(),
        };
        let path = format!("{}{}{query}", path.trim_end_matches('/'), suffix.path);
        let body = fill(self.row.body, EscapeFormat::None, value).unwrap_or_default();
        let headers = self.headers(value);
        Ok((base, self.build_request(path, headers, body)))
    }

    fn build_request(
        &self,
        path: String,
        mut headers: Vec<(HeaderName, HeaderValue)>,
        body: String,
    ) -> HttpRequest {
        let configured = self.settings.text("method").and_then(|name| name.parse().ok());
        let method = configured.unwrap_or_else(|| self.row.method.clone());
        let has_no_body = method == Method::GET || body.is_empty();
        if has_no_body {
            headers.retain(|(name, _)| name != CONTENT_TYPE);
        }
        let body = (!has_no_body).then(|| body.into_bytes());
        HttpRequest { method, path, headers, body, timeout: TIMEOUT, limit: MAX_RESPONSE_SIZE }
    }

    /// The headers of the row and of the user. The user's headers have priority.
    fn headers(
        &self,
        value: impl Fn(&str) -> Option<Substitution> + Copy,
    ) -> Vec<(HeaderName, HeaderValue)> {
        let custom = self.settings.headers();
        let default_headers = self.row.headers.iter().filter_map(|(name, template)| {
            let name = HeaderName::from_static(name);
            let text = fill(template, EscapeFormat::None, value)?;
            let mut header_value = HeaderValue::from_bytes(text.as_bytes()).ok()?;
            header_value.set_sensitive(name != CONTENT_TYPE);
            custom
                .iter()
                .all(|(custom_name, _)| *custom_name != name)
                .then_some((name, header_value))
        });
        default_headers.chain(custom.iter().cloned()).collect()
    }

    /// The fault for a request without a response. A failed handshake usually means that the server
    /// has no TLS.
    fn request_fault(&self, error: NetError) -> Fault {
        let is_handshake = matches!(error, NetError::Tls { .. });
        let fault = error.into_fault(RequestEffect::Write);
        let advice = match self.settings.kind.name {
            _ if !is_handshake => return fault,
            "gotify" => "`gotify://SERVER/TOKEN?disabletls=yes`, or `http://` in `base_url`",
            "ntfy" => "`ntfy://SERVER/TOPIC?disabletls=yes`, or `http://` in `base_url`",
            "webhook" => "`generic+http://SERVER/PATH`, or `http://` in `webhook_url`",
            _ => "`http://` in its URL",
        };
        fault.with_hint(format!("if the server only supports HTTP, write {advice}"))
    }

    fn setting(&self, key: &str) -> Result<String, Fault> {
        self.settings.text(key).ok_or_else(|| invalid_request(format_args!("`{key}` is missing")))
    }

    /// The value of a placeholder.
    fn value(&self, name: &str, message: &NotificationMessage) -> Option<Substitution> {
        let setting = |key| self.settings.text(key);
        let (normal, urgent) = self.row.priorities;
        Some(Substitution::Text(match name {
            "basic" => {
                to_base64(format!("{}:{}", setting("username")?, setting("password")?).as_bytes())
            }
            "json" => return Some(Substitution::Json(message.to_json().to_string())),
            "priority" => setting(name)
                .unwrap_or_else(|| if message.is_urgent { urgent } else { normal }.into()),
            "msgtype" => if message.should_ring() { "m.text" } else { "m.notice" }.to_owned(),
            "message" if !placeholders(self.row.body).any(|name| name == "title") => {
                self.escape_markup(&truncate(&message.chat_text()))
            }
            "cause" | "message" | "text" => {
                self.escape_markup(&truncate(&message.placeholder(name)?))
            }
            "title" => self.escape_markup(&message.title),
            _ => message.placeholder(name).or_else(|| setting(name))?,
        }))
    }

    fn escape_markup(&self, text: &str) -> String {
        match self.row.markup {
            MessageMarkup::Plain => text.to_owned(),
            MessageMarkup::Slack => {
                text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
            }
            // The backslash comes first, so that the added ones are not escaped again.
            MessageMarkup::Discord => "\\*_~`|<>[]#@:"
                .chars()
                .fold(text.to_owned(), |text, c| text.replace(c, &format!("\\{c}"))),
        }
    }
}

/// Adds a parameter to the query of a path, unless that has one with this name.
fn with_parameter(path: String, parameter: Option<(&str, &str)>) -> String {
    let Some((name, value)) = parameter else { return path };
    match path.split_once('?') {
        None => format!("{path}?{name}={value}"),
        Some((_, query)) if query.split('&').any(|pair| pair.split('=').next() == Some(name)) => {
            path
        }
        Some(_) => format!("{path}&{name}={value}"),
    }
}

fn truncate(text: &str) -> String {
    match text.char_indices().nth(MAX_TEXT_LENGTH) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

fn invalid_request(reason: impl std::fmt::Display) -> Fault {
    Fault::invalid(format!("cannot create the request: {reason}"))
}

#[async_trait]
impl NotificationChannel for HttpChannel {
    async fn send(&self, job: &NotificationJob) -> Result<(), Fault> {
        let (base, request) = match (job, &self.row.pings) {
            (NotificationJob::Message(message), _) => self.message_request(message)?,
            (NotificationJob::Ping(ping), Some(urls)) => {
                let suffix = match ping {
                    Ping::Started => urls.started.as_ref(),
                    Ping::Succeeded => Some(&urls.succeeded),
                    Ping::Failed(_) => Some(&urls.failed),
                    Ping::Test => Some(&urls.test),
                };
                let Some(suffix) = suffix else { return Ok(()) };
                self.ping_request(suffix, ping)?
            }
            (NotificationJob::Ping(_), None) | (NotificationJob::RecordStates(_), _) => {
                return Ok(());
            }
        };
        let client = Client::new(&self.network.borrow(), base, ConnectionRoute::default());
        let response = client.send(request).await.map_err(|error| self.request_fault(error))?;
        answer::check_notification_response(&response, self.row)
    }

    fn admit(&self, job: &NotificationJob) -> Result<(), Duration> {
        let Some(budget) = &self.ping_budget else { return Ok(()) };
        let now = MonotonicTime::START + self.start.elapsed();
        match job {
            NotificationJob::Ping(Ping::Started) => budget.lock().take(now),
            _ => budget.lock().take_reserved(now),
        }
    }

    /// After status 504, a gateway does not know that either (RFC 9110, section 15.6.5).
    fn may_have_arrived(&self, fault: &Fault) -> bool {
        fault.class == FaultClass::Unconfirmed || fault.status.as_deref() == Some("HTTP 504")
    }

    fn is_idempotent(&self, job: &NotificationJob) -> bool {
        !matches!(job, NotificationJob::Message(_)) || self.row.method == Method::PUT
    }
}
