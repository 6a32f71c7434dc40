//! A response of an API, and access to its documented fields.

use crate::account::mask;
use dynflare_core::Timestamp;
use dynflare_net::http::HttpResponse;
use dynflare_net::secret::Secret;
use dynflare_net::text::html;
use dynflare_net::text::xml::{Element, MissingXmlNode};
use serde_json::Value;
use std::any::Any;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// A shorter session token is no secret, but the number of an account.
const MIN_SESSION_ID_LENGTH: usize = 8;

/// A response with its parsed body.
pub(super) struct ApiResponse {
    pub(super) status: u16,
    /// The body as JSON; `Null` if it is not JSON.
    pub(super) json: Value,
    pub(super) http: HttpResponse,
    /// The session token that the request contained. An error message may repeat it.
    pub(super) session_token: Option<Secret>,
    parsed: OnceLock<Arc<dyn Any + Send + Sync>>,
}

/// What is missing or invalid in a response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct InvalidResponse(pub(super) String);

impl From<&str> for InvalidResponse {
    fn from(problem: &str) -> Self {
        Self(problem.to_owned())
    }
}

impl From<MissingXmlNode> for InvalidResponse {
    fn from(missing: MissingXmlNode) -> Self {
        Self(missing.to_string())
    }
}

impl ApiResponse {
    pub(super) fn new(http: HttpResponse) -> Self {
        let json = serde_json::from_slice(&http.body).unwrap_or(Value::Null);
        Self { status: http.status, json, http, session_token: None, parsed: OnceLock::new() }
    }

    /// The result of `parse`, which only runs once for all records that share this response.
    pub(super) fn parsed_once<T: Any + Send + Sync>(
        &self,
        parse: impl FnOnce(&Self) -> T,
    ) -> Arc<T> {
        let parsed = self.parsed.get_or_init(|| Arc::new(parse(self)));
        Arc::clone(parsed).downcast().expect("invariant: a row parses a response into one type")
    }

    /// The body as text.
    pub(super) fn body_text(&self) -> String {
        String::from_utf8_lossy(&self.http.body).into_owned()
    }

    /// Masks the session token in a text of this response. If the token is a cookie, the text may
    /// contain only its value.
    pub(super) fn mask_session(&self, text: &str) -> String {
        let token = self.session_token.as_ref().map_or_default(Secret::expose);
        let (_, cookie_value) = token.split_once('=').unwrap_or_default();
        let forms = [token, cookie_value].into_iter();
        mask(text, forms.filter(|form| form.len() >= MIN_SESSION_ID_LENGTH))
    }

    /// Whether it has status 503 with an HTML page or no body. Proxies in front of APIs enforce
    /// limits in this way.
    pub(super) fn is_unexplained_503(&self) -> bool {
        self.status == 503
            && (self.http.body.trim_ascii().is_empty() || html::is_page(&self.body_text()))
    }

    /// The body as XML.
    pub(super) fn xml(&self) -> Result<Element, InvalidResponse> {
        Element::read(&self.http.body).ok_or_else(|| "it is not an XML document".into())
    }

    /// A header.
    pub(super) fn header(&self, name: &str) -> Option<&str> {
        self.http.headers.get(name)?.to_str().ok()
    }

    /// The time until a moment that a header contains in seconds since 1970-01-01 UTC; `None` if it
    /// has passed.
    pub(super) fn time_until(&self, header: &str, now: Timestamp) -> Option<Duration> {
        let until = Timestamp::from_secs(self.header(header)?.trim().parse().ok()?);
        (until > now).then(|| until.since(now))
    }

    /// A query parameter of the next page's URL, which the `Link` header contains (RFC 8288 §3).
    pub(super) fn next_page_parameter(&self, key: &str) -> Option<String> {
        let links =
            self.http.headers.get_all("link").iter().filter_map(|value| value.to_str().ok());
        let mut links = links.flat_map(|value| value.split(','));
        let next = links.find(|link| link.contains("rel=\"next\"") || link.contains("rel=next"))?;

        let url = next.split_once('<')?.1.split_once('>')?.0;
        query_parameter(url, key)
    }

    /// The number of the next page, from JSON Pointers to the numbers of this page and of the last
    /// one.
    pub(super) fn next_page_number(&self, current: &str, last: &str) -> Option<String> {
        let (current, last) = (self.number(current)?, self.number(last)?);
        (current < last).then(|| (current + 1).to_string())
    }

    /// The items of an array that is `null` if it is empty.
    pub(super) fn nullable_items(&self, at: &str) -> Result<&[Value], InvalidResponse> {
        if self.pointer(at) == Some(&Value::Null) { Ok(&[]) } else { self.items(at) }
    }
}

/// The value of a URL's query parameter.
pub(super) fn query_parameter(url: &str, key: &str) -> Option<String> {
    let (_, query) = url.split_once('?')?;
    form_urlencoded::parse(query.as_bytes())
        .find(|(name, _)| name == key)
        .map(|(_, value)| value.into_owned())
}

/// Reads JSON values and the JSON of responses by JSON Pointer (RFC 6901). An empty pointer refers
/// to the value itself.
pub(super) trait JsonExt {
    /// A value of any kind, if there is one.
    fn pointer(&self, at: &str) -> Option<&Value>;

    /// The items of an array.
    fn items(&self, at: &str) -> Result<&[Value], InvalidResponse> {
        let found = self.pointer(at).and_then(Value::as_array);
        found
            .map(Vec::as_slice)
            .ok_or_else(|| InvalidResponse(format!("there is no list at `{at}`")))
    }

    /// The items of an array; empty if there is none.
    fn items_or_empty(&self, at: &str) -> &[Value] {
        self.items(at).unwrap_or_default()
    }

    /// A string.
    fn text(&self, at: &str) -> Result<&str, InvalidResponse> {
        self.optional_text(at).ok_or_else(|| InvalidResponse(format!("there is no text at `{at}`")))
    }

    /// A string, if there is one.
    fn optional_text(&self, at: &str) -> Option<&str> {
        self.pointer(at)?.as_str()
    }

    /// A string; empty if there is none.
    fn text_or_empty(&self, at: &str) -> &str {
        self.optional_text(at).unwrap_or_default()
    }

    /// A string, if there is one and it is not empty.
    fn non_empty_text(&self, at: &str) -> Option<&str> {
        self.optional_text(at).filter(|text| !text.is_empty())
    }

    /// The strings in an array. It may be missing if it is empty.
    fn texts(&self, at: &str) -> Result<Vec<&str>, InvalidResponse> {
        self.items_or_empty(at).iter().map(|item| item.text("")).collect()
    }

    /// An identifier: a string or an integer, as text.
    fn id(&self, at: &str) -> Result<String, InvalidResponse> {
        match self.pointer(at) {
            Some(Value::String(text)) if !text.is_empty() => Ok(text.clone()),
            Some(Value::Number(number)) => Ok(number.to_string()),
            _ => Err(InvalidResponse(format!("there is no identifier at `{at}`"))),
        }
    }

    /// An integer, which may be written as a string.
    fn number(&self, at: &str) -> Option<u64> {
        match self.pointer(at)? {
            Value::Number(number) => number.as_u64(),
            Value::String(text) => text.trim().parse().ok(),
            _ => None,
        }
    }

    /// A time to live in seconds.
    fn ttl(&self, at: &str) -> Option<u32> {
        self.number(at).and_then(|ttl| u32::try_from(ttl).ok())
    }

    /// Whether the value is this string.
    fn has_text(&self, at: &str, text: &str) -> bool {
        self.optional_text(at) == Some(text)
    }

    /// Whether the value is `true`.
    fn is_true(&self, at: &str) -> bool {
        self.pointer(at) == Some(&Value::Bool(true))
    }

    /// Whether the value is `false`. A missing value is neither true nor false.
    fn is_false(&self, at: &str) -> bool {
        self.pointer(at) == Some(&Value::Bool(false))
    }
}

impl JsonExt for Value {
    fn pointer(&self, at: &str) -> Option<&Value> {
        Value::pointer(self, at)
    }
}

impl JsonExt for ApiResponse {
    fn pointer(&self, at: &str) -> Option<&Value> {
        self.json.pointer(at)
    }
}
