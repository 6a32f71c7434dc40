//! Why an API rejected a request, and the usual ways in which APIs report it.

use crate::rest::response::{ApiResponse, JsonExt};
use dynflare_core::fault::FaultClass;

/// Why an API rejected a request.
#[derive(Clone)]
pub(super) struct ApiRefusal {
    pub(super) class: FaultClass,
    /// The API's message.
    pub(super) message: String,
    /// The API's error code, in addition to the HTTP status.
    pub(super) code: Option<String>,
    /// What has happened, if that is more precise than the general description of the class.
    pub(super) cause: Option<&'static str>,
    /// What the user can do, if that is more precise than the general advice for the class.
    pub(super) hint: Option<&'static str>,
    /// See [`Self::of_busy_zone`].
    pub(super) is_zone_busy: bool,
}

impl ApiRefusal {
    pub(super) fn new(class: FaultClass, message: impl Into<String>) -> Self {
        Self {
            class,
            message: message.into(),
            code: None,
            cause: None,
            hint: None,
            is_zone_busy: false,
        }
    }

    /// Marks the refusal of a zone that is still locked by an earlier change. The request is
    /// repeated after a wait, so it must have had no effect.
    #[must_use]
    pub(super) fn of_busy_zone(self) -> Self {
        let cause = Some("the provider is still saving another change to the zone");
        Self { class: FaultClass::RateLimited, cause, is_zone_busy: true, ..self }
    }

    #[must_use]
    pub(super) fn with_class(self, class: FaultClass) -> Self {
        Self { class, ..self }
    }

    /// Adds the API's error code, unless it is empty.
    #[must_use]
    pub(super) fn with_code(self, code: impl Into<String>) -> Self {
        Self { code: Some(code.into()).filter(|code| !code.is_empty()), ..self }
    }

    /// Adds the API's error code, if the response contains one.
    #[must_use]
    pub(super) fn with_optional_code(self, code: Option<impl ToString>) -> Self {
        Self { code: code.map(|code| code.to_string()), ..self }
    }

    #[must_use]
    pub(super) fn with_hint(self, hint: &'static str) -> Self {
        Self { hint: Some(hint), ..self }
    }

    /// Replaces the general description and advice for the class.
    #[must_use]
    pub(super) fn explained(self, cause: &'static str, hint: &'static str) -> Self {
        Self { cause: Some(cause), hint: Some(hint), ..self }
    }

    /// Whether the API has rejected the time in a signature.
    pub(super) fn is_about_time(&self) -> bool {
        let code = self.code.as_deref().unwrap_or_default();
        let text = format!("{code} {}", self.message).to_ascii_lowercase();
        TIME_ERRORS.iter().any(|phrase| text.contains(phrase))
    }

    /// The refusal in a response that does not have the format of the API, even if its status is a
    /// success.
    pub(super) fn from_unknown_format(response: &ApiResponse) -> Self {
        Self::from_status(response)
            .unwrap_or_else(|| Self::new(FaultClass::Unexpected, response.body_text()))
    }

    /// Classifies a response by its HTTP status; `None` for a success. The client decides what a
    /// 404 refers to, and whether a write with a 5xx may have taken effect.
    pub(super) fn from_status(response: &ApiResponse) -> Option<Self> {
        let class = match response.status {
            200..=299 => return None,
            401 | 403 => FaultClass::Denied,
            404 | 410 => FaultClass::NoSuchName,
            429 => FaultClass::RateLimited,
            400 | 405 | 406 | 409 | 412 | 413 | 415 | 422 => FaultClass::Invalid,
            408 | 423 | 425 | 500.. => FaultClass::Unavailable,
            _ => FaultClass::Unexpected,
        };
        Some(Self::new(class, error_message(response)))
    }

    /// The refusal of a login with OAuth (RFC 6749 §5.2); `None` for other responses. During an
    /// outage, the response looks the same, except for its status.
    pub(super) fn from_oauth_error(response: &ApiResponse) -> Option<Self> {
        let refusal = Self::from_status(response)?;
        let code = response.optional_text("/error")?;
        let class =
            if refusal.class.policy().is_temporary() { refusal.class } else { FaultClass::Denied };
        Some(refusal.with_class(class).with_code(code))
    }

    /// Like [`Self::from_status`], with the code at a JSON Pointer. `class_of` returns the class of
    /// the codes that are more precise than the status.
    pub(super) fn from_code(
        response: &ApiResponse,
        at: &str,
        class_of: fn(&str) -> Option<FaultClass>,
    ) -> Option<Self> {
        let refusal = Self::from_status(response)?;
        let code = response.text_or_empty(at);
        Some(Self { class: class_of(code).unwrap_or(refusal.class), ..refusal }.with_code(code))
    }

    /// Like [`Self::from_status`], with message and code from the first of these JSON Pointers that
    /// has a text.
    pub(super) fn from_members(
        response: &ApiResponse,
        message: &[&str],
        code: &[&str],
    ) -> Option<Self> {
        let find = |pointers: &[&str]| pointers.iter().find_map(|at| response.optional_text(at));
        let refusal = Self::from_status(response)?.with_optional_code(find(code));
        Some(Self { message: find(message).map_or(refusal.message, str::to_owned), ..refusal })
    }
}

/// What the codes or messages for a wrong time contain at `OVHcloud`, Alibaba Cloud, Tencent Cloud,
/// AWS, Huawei Cloud and NearlyFreeSpeech.NET.
const TIME_ERRORS: [&str; 6] = [
    "query out of time",
    "invalidtimestamp.expired",
    "authfailure.signatureexpire",
    "signature expired",
    "signature not yet current",
    "timestamp is out of range",
];

/// Where APIs put their error messages, most specific first.
const ERROR_POINTERS: [&str; 12] = [
    "/error/message",
    "/errors/0/message",
    "/errors/0/reason",
    "/errors/0/detail",
    "/errors/0",
    "/message",
    "/detail",
    "/error_description",
    "/error",
    "/msg",
    "/0/message",
    "/description",
];

/// The API's error message.
pub(super) fn error_message(response: &ApiResponse) -> String {
    let found = ERROR_POINTERS.iter().find_map(|at| response.optional_text(at));
    found.map_or_else(|| response.body_text().trim().to_owned(), str::to_owned)
}
