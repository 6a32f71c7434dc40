//! A request to an API, as the provider's file describes it.

use crate::rest::text::{base64, percent_encode};
use dynflare_net::http::Method;
use form_urlencoded::Serializer;
use itertools::Itertools;
use serde_json::Value;

#[derive(Clone, PartialEq)]
pub(super) struct ApiRequest {
    pub(super) method: Method,
    /// The path below the base URL, percent-encoded, without the query.
    pub(super) path: String,
    /// Decoded parameters, in the order in which they are sent.
    pub(super) query: Vec<(String, String)>,
    pub(super) headers: Vec<(String, String)>,
    pub(super) body: RequestBody,
}

/// The body of a request.
#[derive(Clone, PartialEq)]
pub(super) enum RequestBody {
    None,
    Json(Value),
    Form(Vec<(String, String)>),
    /// The media type and the text.
    Text(&'static str, String),
}

impl ApiRequest {
    pub(super) fn new(method: Method, path: impl Into<String>) -> Self {
        Self {
            method,
            path: path.into(),
            query: Vec::new(),
            headers: Vec::new(),
            body: RequestBody::None,
        }
    }

    pub(super) fn get(path: impl Into<String>) -> Self {
        Self::new(Method::GET, path)
    }

    pub(super) fn post(path: impl Into<String>, body: Value) -> Self {
        Self::new(Method::POST, path).json(body)
    }

    /// A POST request with a form, to which [`Self::field`] adds fields.
    pub(super) fn post_form(path: impl Into<String>) -> Self {
        Self::new(Method::POST, path).body(RequestBody::Form(Vec::new()))
    }

    pub(super) fn put(path: impl Into<String>, body: Value) -> Self {
        Self::new(Method::PUT, path).json(body)
    }

    pub(super) fn patch(path: impl Into<String>, body: Value) -> Self {
        Self::new(Method::PATCH, path).json(body)
    }

    pub(super) fn delete(path: impl Into<String>) -> Self {
        Self::new(Method::DELETE, path)
    }

    #[must_use]
    pub(super) fn body(self, body: RequestBody) -> Self {
        Self { body, ..self }
    }

    #[must_use]
    pub(super) fn json(self, body: Value) -> Self {
        self.body(RequestBody::Json(body))
    }

    /// Adds a query parameter.
    #[must_use]
    #[expect(clippy::needless_pass_by_value, reason = "callers pass numbers and strings directly")]
    pub(super) fn query(mut self, key: &str, value: impl ToString) -> Self {
        self.query.push((key.to_owned(), value.to_string()));
        self
    }

    /// Adds a query parameter if it has a value.
    #[must_use]
    pub(super) fn optional_query(self, key: &str, value: Option<&str>) -> Self {
        let Some(value) = value else { return self };
        self.query(key, value)
    }

    /// Adds a field to the form.
    #[must_use]
    #[expect(clippy::needless_pass_by_value, reason = "callers pass numbers and strings directly")]
    pub(super) fn field(mut self, key: &str, value: impl ToString) -> Self {
        self.parameter(key, &value.to_string());
        self
    }

    /// Adds a field to the form if it has a value.
    #[must_use]
    pub(super) fn optional_field(self, key: &str, value: Option<impl ToString>) -> Self {
        let Some(value) = value else { return self };
        self.field(key, value)
    }

    /// Adds a parameter to the body if that is a form or JSON. Never to the URL, because it may be
    /// a secret.
    pub(super) fn parameter(&mut self, key: &str, value: &str) {
        match &mut self.body {
            RequestBody::Form(fields) => fields.push((key.to_owned(), value.to_owned())),
            RequestBody::Json(body) => body[key] = value.into(),
            RequestBody::None | RequestBody::Text(..) => {}
        }
    }

    #[must_use]
    pub(super) fn with_header(mut self, name: &str, value: impl Into<String>) -> Self {
        self.header(name, value);
        self
    }

    /// Adds a header. An invalid value is an error when the request is sent.
    pub(super) fn header(&mut self, name: &str, value: impl Into<String>) {
        self.headers.push((name.to_owned(), value.into()));
    }

    /// Adds `Authorization: Bearer …`.
    pub(super) fn bearer(&mut self, token: &str) {
        self.header("authorization", format!("Bearer {token}"));
    }

    /// Adds `Authorization: Basic …` (RFC 7617).
    pub(super) fn basic(&mut self, user: &str, password: &str) {
        self.header(
            "authorization",
            format!("Basic {}", base64(format!("{user}:{password}").as_bytes())),
        );
    }

    /// Path and query as they are sent. All reserved characters in parameters are encoded, because
    /// signatures require it.
    pub(super) fn target(&self) -> String {
        if self.query.is_empty() {
            return self.path.clone();
        }
        format!("{}?{}", self.path, self.encoded_query().join("&"))
    }

    /// The query parameters, each as `key=value` with percent-encoding.
    pub(super) fn encoded_query(&self) -> impl Iterator<Item = String> {
        self.query
            .iter()
            .map(|(key, value)| format!("{}={}", percent_encode(key), percent_encode(value)))
    }

    /// The body as it is sent, and its media type.
    pub(super) fn payload(&self) -> Option<(&'static str, Vec<u8>)> {
        match &self.body {
            RequestBody::None => None,
            RequestBody::Json(value) => Some(("application/json", value.to_string().into_bytes())),
            RequestBody::Form(pairs) => {
                let form = Serializer::new(String::new()).extend_pairs(pairs).finish();
                Some(("application/x-www-form-urlencoded", form.into_bytes()))
            }
            RequestBody::Text(media, text) => Some((media, text.clone().into_bytes())),
        }
    }
}
