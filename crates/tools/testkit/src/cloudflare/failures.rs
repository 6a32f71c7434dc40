//! Failures that a test requests.

use crate::cloudflare::{FakeResponse, FakeState, route};
use hyper::body::Bytes;
use hyper::header::{CONTENT_TYPE, HeaderName, HeaderValue};
use hyper::{Method, Request, Response, StatusCode};

/// Which request fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestFilter {
    /// The next request.
    Any,
    /// The next GET.
    Read,
    /// The next request that could change something.
    Write,
}

/// How a request fails.
#[derive(Clone, Debug)]
pub enum ScriptedFailure {
    /// The request takes effect, but no response is sent.
    AppliedThenSilence,
    /// The request takes effect, but the body of the response is incomplete.
    AppliedThenCut,
    /// The request has no effect, and no response is sent.
    Silence,
    /// The request has no effect, and the body of the response is incomplete.
    Cut,
    /// Status 429 with code 971, and optionally `Retry-After`.
    RateLimited {
        /// The value of `Retry-After` in seconds.
        retry_after: Option<u64>,
    },
    /// The request has no effect, and this response is sent.
    Answer {
        /// The status code.
        status: u16,
        /// The media type.
        content_type: &'static str,
        /// The body.
        body: String,
        /// Additional headers.
        headers: Vec<(&'static str, &'static str)>,
    },
}

impl ScriptedFailure {
    /// An error response in Cloudflare's JSON envelope.
    pub fn refusal(status: u16, code: u32, message: &str) -> Self {
        let body = serde_json::json!({
            "result": null,
            "success": false,
            "errors": [{ "code": code, "message": message }],
            "messages": [],
        });
        Self::json(status, body.to_string())
    }

    /// A response with this JSON.
    pub fn json(status: u16, body: impl Into<String>) -> Self {
        Self::Answer {
            status,
            content_type: "application/json",
            body: body.into(),
            headers: Vec::new(),
        }
    }

    /// An HTML page instead of JSON, as Cloudflare's edge returns it.
    pub fn html(status: u16, body: impl Into<String>) -> Self {
        Self::Answer {
            status,
            content_type: "text/html; charset=UTF-8",
            body: body.into(),
            headers: Vec::new(),
        }
    }

    pub(super) fn reply(self, state: &mut FakeState, request: &Request<Bytes>) -> FakeResponse {
        match self {
            Self::AppliedThenSilence => {
                route::answer(state, request);
                FakeResponse::Silence
            }
            Self::AppliedThenCut => FakeResponse::Cut(route::answer(state, request)),
            Self::Silence => FakeResponse::Silence,
            Self::Cut => {
                FakeResponse::Cut(Response::new(Bytes::from_static(b"{\"result\":[{\"id\":\"02")))
            }
            Self::RateLimited { retry_after } => FakeResponse::Answer(rate_limited(retry_after)),
            Self::Answer { status, content_type, body, headers } => {
                let mut response = Response::new(Bytes::from(body));
                *response.status_mut() =
                    StatusCode::from_u16(status).expect("the test names a status");
                response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
                for (name, value) in headers {
                    response
                        .headers_mut()
                        .insert(HeaderName::from_static(name), HeaderValue::from_static(value));
                }
                FakeResponse::Answer(response)
            }
        }
    }
}

fn rate_limited(retry_after: Option<u64>) -> Response<Bytes> {
    let refusal = crate::cloudflare::envelope::FakeApiError::new(
        429,
        971,
        "Please wait and consider throttling your request speed",
    );
    let mut response = refusal.response();
    response.headers_mut().insert("ratelimit", HeaderValue::from_static("\"default\";r=0;t=240"));
    if let Some(seconds) = retry_after {
        response.headers_mut().insert("retry-after", HeaderValue::from(seconds));
    }
    response
}

/// The pending failures, and the requests that are always refused.
#[derive(Default)]
pub(super) struct FailureScript {
    once: Vec<(RequestFilter, ScriptedFailure)>,
    pub(super) lasting: Option<ScriptedFailure>,
    pub(super) whole_records_only: bool,
    pub(super) no_batch: bool,
}

impl FailureScript {
    pub(super) fn once(&mut self, on: RequestFilter, failure: ScriptedFailure) {
        self.once.push((on, failure));
    }

    /// Removes and returns the first pending failure for this method.
    pub(super) fn next(&mut self, method: &Method) -> Option<ScriptedFailure> {
        if self.lasting.is_some() {
            return self.lasting.clone();
        }

        let hit = self.once.iter().position(|(on, _)| match on {
            RequestFilter::Any => true,
            RequestFilter::Read => method == Method::GET,
            RequestFilter::Write => method != Method::GET,
        })?;
        Some(self.once.remove(hit).1)
    }
}
