//! The TOML structure of a definition, before its content is checked.
//!
//! Parts that need no conversion have the types of `definition` and `reply`, and are used from
//! here. Unknown keys are errors. `docs/reference/own-provider.md` explains the keys.

use crate::info::ProviderFeature;
use crate::push::PushFamilyScope;
use crate::update_url::definition::{
    DefinitionError, OfflineRequest, PerFamily, QueryParameter, UpdateUrlField, WildcardHandling,
};
use crate::update_url::reply::{EchoRule, ReplyExample, ReplyRule};
use serde::Deserialize;
use std::collections::BTreeMap;

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
#[expect(clippy::struct_excessive_bools, reason = "each flag is a key of the file")]
pub(crate) struct StoredDefinition {
    pub(super) id: String,
    pub(super) name: String,
    /// See [`ProviderInfo::source_operator`](crate::registry::ProviderInfo::source_operator).
    pub(super) source_operator: Option<String>,
    /// The documentation page of its API.
    pub(super) docs: String,
    /// The web page where users create credentials.
    pub(super) credential_page: Option<String>,
    /// What the definition was tested against.
    pub(super) verified: String,
    /// Zone and name in the example record, if the usual ones do not fit.
    pub(super) example: Option<StoredExample>,
    pub(super) like: Option<BaseProtocol>,
    /// Why it uses HTTP without TLS, if it does.
    pub(super) insecure: Option<String>,
    /// When the provider was shut down, as text. Nothing is sent to a provider that was shut down,
    /// because its address may have a new owner.
    pub(crate) closed: Option<String>,
    /// See [`ProviderInfo::warning`](crate::registry::ProviderInfo::warning).
    pub(super) warning: Option<String>,
    /// See [`ProviderInfo::note`](crate::registry::ProviderInfo::note).
    pub(super) note: Option<String>,
    /// See [`ProviderInfo::usual_mistakes`](crate::registry::ProviderInfo::usual_mistakes).
    pub(super) usual_mistakes: Option<String>,
    /// What goes wrong if a name only gets an IPv6 address, and how to avoid that.
    pub(super) ipv6_only_warning: Option<String>,
    pub(super) publication_time: Option<String>,
    /// What one set of credentials can update.
    #[serde(default)]
    pub(super) scope: CredentialReach,
    pub(super) url: PerFamily<String>,
    pub(super) method: Option<RequestMethod>,
    pub(super) query: Option<Vec<QueryParameter>>,
    pub(super) wildcard: Option<WildcardHandling>,
    /// Whether the digest of the settings leaves out `wildcard`, because a release without it has
    /// saved digests.
    #[serde(default)]
    pub(super) digest_without_wildcard: bool,
    pub(super) offline: Option<OfflineRequest>,
    pub(super) basic: Option<String>,
    #[serde(default)]
    pub(super) headers: Vec<(String, String)>,
    pub(super) families: Option<Vec<StoredDefinitionFamily>>,
    /// Whether only records that name the type AAAA get it.
    #[serde(default)]
    pub(super) ipv6_on_request: bool,
    /// The features that the provider is known to lack.
    #[serde(default)]
    pub(super) unsupported: Vec<ProviderFeature>,
    /// What to do about a second name, if it needs no account of its own.
    pub(super) one_name_hint: Option<String>,
    /// The XML element with the reason of a refusal. Messages quote it instead of the whole reply.
    pub(super) reason_element: Option<String>,
    pub(super) per_call: Option<PushFamilyScope>,
    /// The value of `{host}` for the zone apex, if it is not `@`.
    pub(super) apex: Option<String>,
    /// If the provider refuses a full name, the call is repeated with the zone instead, and with
    /// the rest of the name in this parameter. Only the provider knows which of the two forms a
    /// name needs.
    pub(crate) label_parameter: Option<String>,
    #[serde(default)]
    pub(super) zones: Vec<String>,
    /// Whether only names directly below these zones can be updated, and all deeper ones have their
    /// addresses.
    #[serde(default)]
    pub(super) subdomains_follow: bool,
    /// The rules that interpret its replies.
    #[serde(default)]
    pub(super) reply: Vec<ReplyRule>,
    /// Whether the reply that means `denied` is also sent for every other problem.
    #[serde(default)]
    pub(super) unexplained_refusals: bool,
    /// Whether a block for abuse ends by itself.
    #[serde(default)]
    pub(super) temporary_abuse: bool,
    /// Whether a successful reply contains the names that were updated.
    #[serde(default)]
    pub(super) names_in_reply: bool,
    /// What usually leads to a refusal with this meaning, as a sentence in lower case.
    #[serde(default)]
    pub(super) usual_causes: BTreeMap<ReplyMeaning, String>,
    pub(super) echo: Option<EchoRule>,
    #[serde(default)]
    pub(super) limits: StoredLimits,
    pub(super) credentials: Option<BTreeMap<String, StoredField>>,
    #[serde(default)]
    pub(super) alternatives: Vec<StoredRequestVariant>,
    /// Example replies with their meanings. Checking the definition verifies them.
    #[serde(default)]
    pub(super) expect: Vec<ReplyExample>,
}

impl StoredDefinition {
    /// Whether the provider uses the dyndns2 protocol.
    pub(super) fn is_dyndns2(&self) -> bool {
        self.like == Some(BaseProtocol::Dyndns2)
    }
}

/// Zone and name in the example record.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct StoredExample {
    pub(super) zone: String,
    pub(super) name: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum BaseProtocol {
    Dyndns2,
}

/// What one set of credentials can update.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum CredentialReach {
    /// Any name of the account.
    #[default]
    Account,
    /// The names of one zone.
    Zone,
    /// One name, with both address families.
    Name,
    /// One address family of one name. The provider would change the type of the record if it
    /// received an address of the other family.
    Record,
}

impl CredentialReach {
    /// Parses the word for it in a definition.
    pub fn from_word(word: &str) -> Option<Self> {
        toml::Value::from(word).try_into().ok()
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
pub(super) enum RequestMethod {
    #[default]
    #[serde(rename = "GET")]
    Get,
    #[serde(rename = "POST")]
    Post,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum StoredDefinitionFamily {
    Ipv4,
    Ipv6,
}

/// Which addresses the removal request deletes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum OfflineRequestFamilies {
    /// Only those of one family.
    One,
    /// Those of both families.
    Both,
    /// Only the IPv4 address. The IPv6 address cannot be removed.
    Ipv4,
}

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

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table such as { cooldown = \"5m\" }")]
pub(super) struct StoredLimits {
    pub(super) cooldown: Option<String>,
    pub(super) refresh: Option<String>,
    pub(super) hosts: Option<usize>,
    pub(super) rate: Option<StoredRate>,
    /// Whether all names of a call must be in the same zone.
    #[serde(default)]
    pub(super) one_zone: bool,
    #[serde(default)]
    pub(super) public_zones: Vec<String>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table such as { requests = 3, per = \"10s\" }")]
pub(super) struct StoredRate {
    pub(super) requests: std::num::NonZeroUsize,
    pub(super) per: String,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(
    untagged,
    expecting = "expected a string or { about = \"…\", secret = …, optional = …, env = […] }"
)]
pub(super) enum StoredField {
    About(String),
    Full(UpdateUrlField),
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table with `url`, `query` or other keys of a request")]
pub(super) struct StoredRequestVariant {
    pub(super) url: Option<PerFamily<String>>,
    pub(super) query: Option<Vec<QueryParameter>>,
    pub(super) wildcard: Option<WildcardHandling>,
    pub(super) offline: Option<OfflineRequest>,
    pub(super) basic: Option<String>,
    #[serde(default)]
    pub(super) headers: Vec<(String, String)>,
}

/// Converts a parse error, with its key if it is known.
pub(super) fn unreadable(error: &toml::de::Error) -> Vec<DefinitionError> {
    let error_text = error.to_string();
    let message = error_text.trim();
    let missing_key =
        error.message().strip_prefix("missing field `").and_then(|rest| rest.strip_suffix('`'));

    // For a table that was parsed before, the message ends with the full key.
    let (description, key) = match (message.rsplit_once("\nin `"), missing_key) {
        (Some((description, keys)), _) => (description, keys.trim_end_matches('`')),
        (None, Some(key)) if error.span().is_none_or(|span| span.start == 0) => ("missing", key),
        (None, _) => (message, "definition"),
    };

    vec![DefinitionError {
        key: key.to_owned(),
        message: plain_words(description),
        unknown_word: unknown_word(error.message()),
    }]
}

/// Replaces serde's terms for types, such as `sequence` and `unit variant`.
fn plain_words(message: &str) -> String {
    let expected = match message.split_once(", expected ") {
        Some((found, expected)) if found.starts_with("invalid ") => expected,
        _ => return message.to_owned(),
    };
    let expected = match expected {
        "a boolean" => "true or false",
        "a sequence" => "a list",
        "a tuple of size 2" => "a pair such as [\"key\", \"value\"]",
        "string only" => "a string",
        "u16" | "usize" | "a nonzero usize" => "a positive number",
        other => other,
    };
    format!("expected {expected}")
}

/// The unknown word in a serde message, and the known words; `None` for other errors.
fn unknown_word(message: &str) -> Option<(String, Vec<String>)> {
    let (_, rest) = message
        .split_once("unknown field `")
        .or_else(|| message.split_once("unknown variant `"))?;
    let (word, known) = rest.split_once("`, expected ")?;

    // Every second part is between backticks.
    let known_words = known.split('`').skip(1).step_by(2).map(str::to_owned).collect();
    Some((word.to_owned(), known_words))
}
