//! The part of a definition that describes replies: rules, their meanings, and examples. `reply`
//! applies them.

use crate::push::ReplyScope;
use serde::Deserialize;

/// Rules only examine this many octets of a reply.
const MAX_EXAMINED: usize = 64 * 1024;

/// The meaning of a reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReplyMeaning {
    /// The addresses were updated.
    Updated,
    /// The provider already had these addresses.
    Unchanged,
    /// The credentials were rejected.
    Denied,
    /// The name does not exist, or it belongs to another account.
    NoSuchName,
    /// The account or name is blocked for abuse.
    Abuse,
    /// The provider asks to retry later.
    RetryLater,
    /// The request is invalid, and repeating it will not help.
    Rejected,
}

/// Whether a successful reply must repeat the addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(expecting = "expected true, false or \"if-any\"")]
pub(super) enum EchoRule {
    /// Only if the reply contains addresses at all.
    #[serde(rename = "if-any")]
    IfAny,
    #[serde(untagged)]
    Always(bool),
}

/// The meaning of the replies that meet all of its conditions.
#[derive(Clone, Debug, Deserialize)]
#[serde(
    deny_unknown_fields,
    expecting = "a table such as { equals = \"ok\", means = \"updated\" }"
)]
pub(super) struct ReplyRule {
    status: Option<HttpStatuses>,
    equals: Option<TextOrList>,
    prefix: Option<TextOrList>,
    contains: Option<TextOrList>,
    pub(super) means: ReplyMeaning,
    pub(super) wait: Option<String>,
    pub(super) about: Option<ReplyScope>,
    /// What leads to this refusal, if other replies with the same meaning have other causes.
    pub(super) cause: Option<String>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(untagged, expecting = "expected an HTTP status or a list of them")]
enum HttpStatuses {
    One(u16),
    Several(Vec<u16>),
}

#[derive(Clone, Debug, Deserialize)]
#[serde(untagged, expecting = "expected a string or a list of strings")]
enum TextOrList {
    One(String),
    Several(Vec<String>),
}

/// An example reply and its expected meaning.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table such as { body = \"ok\", means = \"updated\" }")]
pub(super) struct ReplyExample {
    pub(super) body: String,
    /// 200 by default.
    pub(super) status: Option<u16>,
    pub(super) means: ReplyMeaning,
    pub(super) wait: Option<String>,
}

impl TextOrList {
    /// Whether one of the texts, in lower case, meets the condition.
    fn any(&self, is_match: impl Fn(&str) -> bool) -> bool {
        let texts = match self {
            Self::One(one) => std::slice::from_ref(one),
            Self::Several(several) => several,
        };
        texts.iter().any(|text| is_match(&text.trim().to_ascii_lowercase()))
    }
}

impl ReplyRule {
    /// Whether it matches every reply, because it has no condition.
    pub(super) fn is_catch_all(&self) -> bool {
        self.statuses().is_empty()
            && self.equals.is_none()
            && self.prefix.is_none()
            && self.contains.is_none()
    }

    pub(super) fn statuses(&self) -> &[u16] {
        match &self.status {
            None => &[],
            Some(HttpStatuses::One(status)) => std::slice::from_ref(status),
            Some(HttpStatuses::Several(several)) => several,
        }
    }

    pub(super) fn matches(&self, status: u16, body: &str) -> bool {
        let mut end = MAX_EXAMINED.min(body.len());
        while !body.is_char_boundary(end) {
            end -= 1;
        }
        let body = body[..end].to_ascii_lowercase();

        (self.statuses().is_empty() || self.statuses().contains(&status))
            && self.equals.as_ref().is_none_or(|texts| texts.any(|text| body == text))
            && self.prefix.as_ref().is_none_or(|texts| texts.any(|text| body.starts_with(text)))
            && self.contains.as_ref().is_none_or(|texts| texts.any(|text| body.contains(text)))
    }
}
