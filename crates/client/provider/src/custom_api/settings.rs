//! Settings of an API that the user defined. The configuration has validated them.

use crate::custom_api::template::CustomApiTemplate;
use dynflare_net::BaseUrl;
use dynflare_net::http::Method;
use dynflare_net::http::header::HeaderName;
use dynflare_net::secret::Secret;
use std::collections::BTreeMap;

/// One API that the user defined.
#[derive(Clone, Debug)]
pub struct CustomApiSettings {
    /// The account's name, for messages.
    pub name: String,
    /// The request that writes an address.
    pub write: CustomApiRequest,
    /// Which replies to the write request count as success.
    pub success: SuccessCondition,
    /// How to read the current value, if the API supports it.
    pub read: Option<CustomApiReadRequest>,
    /// The values for `{secret:KEY}`.
    pub secrets: BTreeMap<String, Secret>,
}

/// One request.
#[derive(Clone, Debug)]
pub struct CustomApiRequest {
    /// The HTTP method.
    pub method: Method,
    /// Scheme, host and port.
    pub base: BaseUrl,
    /// Path and query.
    pub path: CustomApiTemplate,
    /// Additional headers.
    pub headers: Vec<(HeaderName, CustomApiTemplate)>,
    /// The body, if any.
    pub body: Option<CustomApiTemplate>,
}

/// Which replies count as success.
#[derive(Clone, Debug, Default)]
pub struct SuccessCondition {
    /// The HTTP statuses of a success. If empty, any status from 200 to 299.
    pub status: Vec<u16>,
    /// Text that the reply must contain.
    pub contains: Option<String>,
}

impl SuccessCondition {
    pub(super) fn is_met(&self, status: u16, body: &str) -> bool {
        let has_status = if self.status.is_empty() {
            (200..300).contains(&status)
        } else {
            self.status.contains(&status)
        };
        has_status && self.contains.as_ref().is_none_or(|text| body.contains(text))
    }
}

/// How to read the current value.
#[derive(Clone, Debug)]
pub struct CustomApiReadRequest {
    /// The request.
    pub request: CustomApiRequest,
    /// JSON pointer to the value (RFC 6901). `None` if the whole reply is the value.
    pub pointer: Option<String>,
}
