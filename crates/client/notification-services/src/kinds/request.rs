//! The description of a request in the table of kinds.

use dynflare_core::fault::Fault;
use hyper::Method;
use serde_json::Value;

/// An HTTP request. Its texts are templates. In addition to the placeholders of messages, they can
/// use the fields of the kind, `{priority}`, Matrix's `{msgtype}`, and `{basic}`: user name and
/// password for HTTP Basic authentication (RFC 7617).
#[derive(Debug)]
pub struct HttpChannelRow {
    /// The method. An idempotent request (RFC 9110 §9.2.2) is repeated if it is unknown whether it
    /// has arrived.
    pub method: Method,
    /// The URL.
    pub url: HttpChannelUrl,
    /// The API version to use if the URL of the user has none.
    pub api_version: Option<ApiVersionPath>,
    /// The name and value of a parameter that is added to the URL of the user.
    pub parameter: Option<(&'static str, &'static str)>,
    /// The headers. A header is left out if one of its placeholders has no value.
    pub headers: &'static [(&'static str, &'static str)],
    /// The body. It is JSON if it begins with a bracket. `{body}` is the template of the user.
    pub body: &'static str,
    /// More members of a JSON object in `body`. A member is left out if one of its placeholders has
    /// no value.
    pub optional_members: &'static [&'static str],
    /// How the service formats text.
    pub markup: MessageMarkup,
    /// The priority of a normal message, and of one after which the user has to act.
    pub priorities: (&'static str, &'static str),
    /// A JSON pointer (RFC 6901) to the delay in the response to too many requests, and how many of
    /// its units make a second.
    pub retry_delay: Option<(&'static str, f64)>,
    /// Makes the fault for a refusal more precise. It gets the status, and the body if that is
    /// JSON.
    pub explain: fn(Fault, u16, &Value) -> Fault,
    /// Whether a web page without a login form is a valid response. An API never sends one.
    pub may_return_page: bool,
    /// The URLs of pings, for a kind that receives them.
    pub pings: Option<PingUrls>,
}

/// The URL of a request.
#[derive(Debug)]
pub enum HttpChannelUrl {
    /// This path below `base_url`.
    Base(&'static str),
    /// The URL in this field.
    Setting(&'static str),
}

/// The start of a URL's path without and with an API version.
#[derive(Debug)]
pub struct ApiVersionPath {
    /// Without a version. The service then uses an old one.
    pub unversioned: &'static str,
    /// With the version that the row describes.
    pub versioned: &'static str,
}

/// How a service formats text.
#[derive(Clone, Copy, Debug)]
pub enum MessageMarkup {
    /// As plain text.
    Plain,
    /// Slack's: three characters are written as entities
    /// (<https://docs.slack.dev/messaging/formatting-message-text#escaping>).
    Slack,
    /// Discord's Markdown, in which punctuation is escaped with a backslash.
    Discord,
}

/// The URL suffix for each kind of ping.
#[derive(Debug)]
pub struct PingUrls {
    /// For the start of a round, or `None` if the service does not support it.
    pub started: Option<UrlSuffix>,
    /// For a successful round.
    pub succeeded: UrlSuffix,
    /// For a failed round.
    pub failed: UrlSuffix,
    /// For a test.
    pub test: UrlSuffix,
    /// The limit of the service, if it has one.
    pub max_per_minute: Option<usize>,
    /// The setting of the service that says how often it expects a ping.
    pub interval_setting: &'static str,
    /// The unit of that setting: its name and its seconds.
    pub interval_unit: (&'static str, u64),
    /// What else the user should set there, as the end of a sentence.
    pub further_advice: &'static str,
}

/// An addition to a URL.
#[derive(Debug)]
pub struct UrlSuffix {
    /// The text after the path.
    pub path: &'static str,
    /// The new query. `None` keeps the query of the user.
    pub query: Option<&'static str>,
}
