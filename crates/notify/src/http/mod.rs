//! A target with an HTTP API. The request is created from its row in the table of kinds and from its
//! settings.
//!
//! Redirects are not followed, because the request is only meant for this server.

use super::channel::{NotificationChannel, NotificationJob, NotificationResendEffect, Ping};
use super::kinds::{HttpChannelRow, HttpChannelUrl, MessageMarkup, UrlSuffix};
use super::message::{NotificationMessage, Urgency};
use super::settings::NotificationSettings;
use super::template::{EscapeFormat, Substitution, fill, fill_body, is_json};
use domain::utils::base64;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::BoxFuture;
use dynflare_net::http::{Client, HttpRequest};
use dynflare_net::{BaseUrl, ConnectionRoute, Network, RequestEffect, http_date};
use hyper::Method;
use hyper::header::{CONTENT_TYPE, HeaderName, HeaderValue};
use std::time::Duration;
use tokio::sync::watch;

mod answer;

/// The timeout of one attempt.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum size of a response in bytes.
const MAX_RESPONSE_SIZE: usize = 64 * 1024;

/// Sends HTTP requests to a target.
pub(super) struct HttpChannel {
    pub(super) row: &'static HttpChannelRow,
    pub(super) settings: NotificationSettings,
    pub(super) network: watch::Receiver<Network>,
}

impl HttpChannel {
    fn method(&self) -> Method {
        let configured = self.settings.text("method").and_then(|name| name.parse().ok());
        configured.unwrap_or_else(|| self.row.method.clone())
    }

    /// The request for a job, or `None` if this kind of target does not receive such jobs.
    fn request(&self, job: &NotificationJob) -> Option<Result<(BaseUrl, HttpRequest), Fault>> {
        match job {
            NotificationJob::Message(message) => Some(self.message_request(message)),
            NotificationJob::Ping(ping) => self.ping_request(ping),
            NotificationJob::RecordStates(_) => None,
        }
    }

    fn message_request(&self, message: &NotificationMessage) -> Result<(BaseUrl, HttpRequest), Fault> {
        let value = |name: &str| self.value(name, message);
        let (base, path) = match self.row.url {
            HttpChannelUrl::Base(path) => {
                let base = self.setting("base_url")?.parse::<BaseUrl>();
                let path = fill(path, EscapeFormat::Url, value);
                let path = path.ok_or_else(|| invalid_request(&"a value in its URL is missing"))?;
                (base.map_err(|error| invalid_request(&error))?, path)
            }
            HttpChannelUrl::Setting(key) => {
                let url = fill(&self.setting(key)?, EscapeFormat::Url, value);
                let split = BaseUrl::split(&url.unwrap_or_default());
                let (base, path) = split.map_err(|error| invalid_request(&error))?;
                let versioned = self.row.api_version.as_ref().and_then(|version| {
                    Some(format!("{}{}", version.versioned, path.strip_prefix(version.unversioned)?))
                });
                (base, versioned.unwrap_or(path))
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
            .ok_or_else(|| invalid_request(&"a value in its body is missing"))?;
        if content_type.is_none() {
            let default = if is_json(&template) { "application/json" } else { "text/plain; charset=utf-8" };
            headers.push((CONTENT_TYPE, HeaderValue::from_static(default)));
        }
        Ok((base, self.build_request(path, headers, body)))
    }

    fn ping_request(&self, ping: &Ping) -> Option<Result<(BaseUrl, HttpRequest), Fault>> {
        let row = self.row.pings.as_ref()?;
        let (suffix, text) = match ping {
            Ping::Started => (row.started.as_ref()?, String::new()),
            Ping::Succeeded => (&row.succeeded, "all records are up to date".to_owned()),
            Ping::Failed(cause) => (&row.failed, truncate(cause, self.row.max_length)),
            Ping::Test => (&row.test, NotificationMessage::test(0).text),
        };
        Some(self.request_with_suffix(suffix, &text))
    }

    fn request_with_suffix(&self, suffix: &UrlSuffix, text: &str) -> Result<(BaseUrl, HttpRequest), Fault> {
        let value = |name: &str| (name == "text").then(|| Substitution::Text(text.to_owned()));
        let (base, path) =
            BaseUrl::split(&self.setting("ping_url")?).map_err(|error| invalid_request(&error))?;
        let (path, query) =
            path.split_once('?').map_or((path.as_str(), None), |(path, query)| (path, Some(query)));
        let query = match suffix.query {
            Some(query) => fill(query, EscapeFormat::Url, value),
            None => query.map(str::to_owned),
        };
        let query = query.map(|query| format!("?{query}")).unwrap_or_default();
        let path = format!("{}{}{query}", path.trim_end_matches('/'), suffix.path);
        let body = fill(self.row.body, EscapeFormat::None, value).unwrap_or_default();
        let headers = self.headers(value);
        Ok((base, self.build_request(path, headers, body)))
    }

    fn build_request(
        &self,
        path: String,
        headers: Vec<(HeaderName, HeaderValue)>,
        body: String,
    ) -> HttpRequest {
        let method = self.method();
        let has_no_body = method == Method::GET || body.is_empty();
        let headers = headers.into_iter().filter(|(name, _)| !has_no_body || name != CONTENT_TYPE).collect();
        let body = (!has_no_body).then(|| body.into_bytes());
        HttpRequest { method, path, headers, body, timeout: TIMEOUT, limit: MAX_RESPONSE_SIZE }
    }

    /// The headers of the row and of the user. The user's headers have priority.
    fn headers(&self, value: impl Fn(&str) -> Option<Substitution> + Copy) -> Vec<(HeaderName, HeaderValue)> {
        let custom = self.settings.headers();
        let default_headers = self.row.headers.iter().filter_map(|(name, template)| {
            let name = HeaderName::from_static(name);
            let text = fill(template, EscapeFormat::None, value)?;
            let mut header_value = HeaderValue::from_str(&text).ok()?;
            header_value.set_sensitive(name != CONTENT_TYPE);
            custom.iter().all(|(custom_name, _)| *custom_name != name).then_some((name, header_value))
        });
        default_headers.chain(custom.iter().cloned()).collect()
    }

    fn setting(&self, key: &str) -> Result<String, Fault> {
        self.settings.text(key).ok_or_else(|| invalid_request(&format_args!("`{key}` is missing")))
    }

    /// The value of a placeholder.
    fn value(&self, name: &str, message: &NotificationMessage) -> Option<Substitution> {
        let record = message.affected_record();
        let display = |text: &str| self.escape_markup(&truncate(text, self.row.max_length));
        let text = match name {
            "account" => record.map(|record| record.account.clone()).unwrap_or_default(),
            "at" => message.at.to_string(),
            "basic" => {
                let (name, password) = (self.settings.text("username")?, self.settings.text("password")?);
                base64::encode_string(format!("{name}:{password}").as_bytes())
            }
            "cause" => display(message.cause()),
            "from" => message.values_before().join(","),
            "hint" => message.hint.clone().unwrap_or_default(),
            "id" => message.id.clone(),
            "json" => return Some(Substitution::Json(message.to_json().to_string())),
            "kind" => message.kind.to_owned(),
            "message" => display(&message.sentences()),
            "name" => record.map(|record| record.name.clone()).unwrap_or_default(),
            "priority" => self.settings.text("priority").unwrap_or_else(|| {
                let (normal, urgent) = self.row.priorities;
                match message.urgency {
                    Urgency::Normal => normal.to_owned(),
                    Urgency::Urgent => urgent.to_owned(),
                }
            }),
            "text" => display(&message.text),
            "time" => http_date::format_utc_minutes(message.at),
            "title" => self.escape_markup(&message.title),
            "to" => message.values_after().join(","),
            "type" => record.map(|record| record.rtype.clone()).unwrap_or_default(),
            field => self.settings.text(field)?,
        };
        Some(Substitution::Text(text))
    }

    fn escape_markup(&self, text: &str) -> String {
        match self.row.markup {
            MessageMarkup::Plain => text.to_owned(),
            MessageMarkup::Slack => text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;"),
            MessageMarkup::Discord => text.chars().fold(String::new(), |mut escaped, c| {
                if "\\*_~`|<>[]#@:".contains(c) {
                    escaped.push('\\');
                }
                escaped.push(c);
                escaped
            }),
        }
    }
}

fn truncate(text: &str, max_length: usize) -> String {
    match text.char_indices().nth(max_length) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

fn invalid_request(reason: &dyn std::fmt::Display) -> Fault {
    Fault::new(FaultClass::Invalid, format!("cannot create the request: {reason}"))
}

impl NotificationChannel for HttpChannel {
    fn send<'a>(&'a self, job: &'a NotificationJob) -> BoxFuture<'a, Result<(), Fault>> {
        Box::pin(async move {
            let Some(request) = self.request(job) else { return Ok(()) };
            let (base, request) = request?;
            let client = Client::new(&self.network.borrow(), base, ConnectionRoute::default());
            let response =
                client.send(request).await.map_err(|error| error.into_fault(RequestEffect::Write))?;
            answer::check_notification_response(&response, self.row)
        })
    }

    fn resend_effect(&self, job: &NotificationJob) -> NotificationResendEffect {
        let is_idempotent = match job {
            NotificationJob::Message(_) => self.row.method == Method::PUT,
            NotificationJob::Ping(_) | NotificationJob::RecordStates(_) => true,
        };
        if is_idempotent { NotificationResendEffect::None } else { NotificationResendEffect::Duplicate }
    }
}
