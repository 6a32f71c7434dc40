//! The TOML structure of a definition, before its content is checked.
//!
//! Parts that need no conversion have the types of `request_variant` and `reply_rule`, and are used
//! from here. Unknown keys are errors. `docs/guide/own-provider.md` explains the common keys.

use crate::info::ProviderFeature;
use crate::push::PushFamilyScope;
use crate::update_url::reply_rule::{EchoRule, ReplyExample, ReplyMeaning, ReplyRule};
use crate::update_url::request_variant::{
    OfflineRequest, PerFamily, QueryParameter, WildcardHandling,
};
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
    /// See [`ProviderInfo::server_trial`](crate::registry::ProviderInfo::server_trial).
    pub(super) server_trial: Option<String>,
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
    /// The words for what `resets_omitted_family` does to a name that only gets an IPv6 address.
    pub(super) ipv6_only_warning: Option<String>,
    /// What the provider calls a forwarding, if its address stays in DNS after an update.
    pub(super) forwarding: Option<String>,
    /// How long its name servers may need for an update, if that is more than 5 minutes.
    pub(super) publication_time: Option<String>,
    /// What one set of credentials can update.
    #[serde(default)]
    pub(super) scope: CredentialReach,
    pub(super) url: PerFamily<String>,
    pub(super) method: Option<RequestMethod>,
    pub(super) query: Option<Vec<QueryParameter>>,
    pub(super) wildcard: Option<WildcardHandling>,
    /// Whether the digest of the settings leaves out `wildcard`, because a release without it has
    /// saved digests. Set it when you add `wildcard` to a released definition, or each record is
    /// sent again.
    #[serde(default)]
    pub(super) digest_without_wildcard: bool,
    /// The server that the digest of the settings contains instead of the one in `url`. Set it when
    /// you move a released definition to another server, or each record is sent again. If it uses
    /// HTTP, a user for whom HTTPS fails learns how to return to it.
    pub(super) digest_server: Option<String>,
    pub(super) offline: Option<OfflineRequest>,
    /// Whether a release had an `offline` request, so that configurations may ask for deletions.
    #[serde(default)]
    pub(super) offline_withdrawn: bool,
    pub(super) basic: Option<String>,
    #[serde(default)]
    pub(super) headers: Vec<(String, String)>,
    pub(super) families: Option<Vec<StoredDefinitionFamily>>,
    /// Whether only records that name the type AAAA get it. Set it when you add IPv6 to a released
    /// definition.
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
    /// See [`OmittedFamily::Reset`](crate::push::OmittedFamily::Reset).
    #[serde(default)]
    pub(super) resets_omitted_family: bool,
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

/// A credential or another setting of the account.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UpdateUrlField {
    /// Its key in the configuration.
    #[serde(skip)]
    pub key: String,
    /// What it is and where the user finds it.
    #[serde(rename = "about")]
    pub description: String,
    /// Whether it must be masked.
    #[serde(default = "is_secret_by_default")]
    pub secret: bool,
    /// Whether an account may omit it.
    #[serde(default)]
    pub optional: bool,
    /// Environment variables that can set it, in addition to `ID_KEY`.
    #[serde(default)]
    pub env: Vec<String>,
    /// Earlier keys of the field, which remain valid.
    #[serde(default, rename = "formerly")]
    pub aliases: Vec<String>,
}

fn is_secret_by_default() -> bool {
    true
}

impl UpdateUrlField {
    /// A secret that every account needs.
    pub(super) fn required_secret(key: &str, description: &str) -> Self {
        let (key, description) = (key.to_owned(), description.to_owned());
        Self {
            key,
            description,
            secret: true,
            optional: false,
            env: Vec::new(),
            aliases: Vec::new(),
        }
    }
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
