//! Interprets replies: by the definition's own rules in order, then by the dyndns2 protocol if the
//! definition is like it, and finally by the HTTP status.

use crate::info::without_remark;
use crate::push::{PushOutcome, PushUpdateError, RedirectedUpdate, RefusalKind, ReplyScope};
use crate::update_url::definition::{UpdateUrlDefinition, duration};
use crate::update_url::dyndns2;
use crate::update_url::stored_definition::ReplyMeaning;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::suspension::SuspensionPeriod;
use itertools::Itertools;
use serde::Deserialize;
use std::net::IpAddr;
use std::time::Duration;

/// Rules only examine this many octets of a reply.
const MAX_EXAMINED: usize = 64 * 1024;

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
    means: ReplyMeaning,
    pub(super) wait: Option<String>,
    about: Option<ReplyScope>,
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

/// The parts of a reply that rules examine.
#[derive(Debug)]
pub(super) struct ProviderReply<'a> {
    pub(super) status: u16,
    pub(super) body: &'a str,
    pub(super) retry_after: Option<Duration>,
}

/// The meaning of a reply for one name.
#[derive(Clone, Debug)]
pub(super) struct ParsedReply {
    /// `None` if it is unclear.
    pub(super) meaning: Option<ReplyMeaning>,
    pub(super) scope: ReplyScope,
    pub(super) wait: Option<Duration>,
    /// Dynflare's description. `{provider}` stands for the provider's name.
    pub(super) description: String,
    /// The provider's text.
    pub(super) message: String,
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

impl UpdateUrlDefinition {
    /// What a refusal says about retries. The dyndns2 protocol forbids them after each of its
    /// errors except `911` and `dnserr`. Providers with other protocols also use its code
    /// `badauth`.
    pub(super) fn refusal_kind(&self, refusal: &Fault) -> RefusalKind {
        let reply = refusal.said.as_deref().unwrap_or_default().to_ascii_lowercase();
        let is_dyndns2 = self.stored.is_dyndns2() && dyndns2::read(&reply, 1, &[]).is_some();
        // Each retry would overwrite the other name again.
        let has_updated_other_name = self.redirected_update(refusal).is_some();

        if refusal.class == FaultClass::Barred {
            if self.stored.temporary_abuse { RefusalKind::Unexplained } else { RefusalKind::Final }
        } else if is_dyndns2 || has_updated_other_name || reply.contains("badauth") {
            RefusalKind::Final
        } else if refusal.class == FaultClass::Denied && self.stored.unexplained_refusals {
            RefusalKind::Unexplained
        } else {
            RefusalKind::Explained
        }
    }

    /// The success behind a refusal from [`Self::check_name`].
    pub(super) fn redirected_update(&self, refusal: &Fault) -> Option<RedirectedUpdate> {
        if !self.stored.names_in_reply || refusal.class != FaultClass::Denied {
            return None;
        }

        let reply = refusal.said.as_deref()?;
        let rule = self
            .stored
            .reply
            .iter()
            .find(|rule| is_success(rule.means) && rule.matches(200, reply))?;
        let is_changed = rule.means == ReplyMeaning::Updated;
        let outcome = if is_changed { PushOutcome::Updated } else { PushOutcome::Unchanged };
        Some(RedirectedUpdate { names: domain_names(reply), outcome })
    }

    /// The meaning of a reply for each name of a call that sent these addresses.
    pub(super) fn read_reply(
        &self,
        reply: &ProviderReply<'_>,
        names: usize,
        sent: &[IpAddr],
    ) -> Vec<ParsedReply> {
        // A server of the user's choice has no name.
        let provider =
            if self.has_field("server") { "the server" } else { without_remark(&self.name) };

        let mut replies = self.interpret(reply, names, sent);
        for parsed in &mut replies {
            parsed.description = parsed.description.replace("{provider}", provider);
        }
        replies
    }

    fn interpret(
        &self,
        reply: &ProviderReply<'_>,
        names: usize,
        sent: &[IpAddr],
    ) -> Vec<ParsedReply> {
        let body = reply.body.trim();
        // The text of such a page is not from the provider's service, and may contain any of its
        // words.
        let is_error_page = reply.is_error_page();
        let applies = |rule: &&ReplyRule| {
            let has_status = !rule.statuses().is_empty();
            (has_status || !is_error_page) && rule.matches(reply.status, body)
        };
        if let Some(rule) = self.stored.reply.iter().find(applies) {
            return vec![self.by_rule(rule, reply, sent); names];
        }

        if self.stored.is_dyndns2()
            && !is_error_page
            && let Some(replies) = dyndns2::read(body, names, sent)
        {
            return replies.into_iter().map(|parsed| self.check_echo(parsed, sent)).collect();
        }

        vec![by_status(reply); names]
    }

    /// The meaning of a reply that matches this rule.
    fn by_rule(&self, rule: &ReplyRule, reply: &ProviderReply<'_>, sent: &[IpAddr]) -> ParsedReply {
        let mut scope = rule.about.unwrap_or(default_scope(rule.means));
        // A refusal without a reason may be about one name, so it does not stop the others.
        if rule.means == ReplyMeaning::Denied && self.stored.unexplained_refusals {
            scope = ReplyScope::Name;
        }

        let description = describe(rule.means, scope);
        let message = self.reason(reply.body).unwrap_or(reply.body).trim();
        let mut parsed = ParsedReply::new(Some(rule.means), scope, description, message);

        parsed.wait = rule.wait.as_deref().and_then(|wait| duration(wait).ok());
        if parsed.wait.is_none() && rule.means == ReplyMeaning::RetryLater {
            parsed.wait = reply.retry_after;
        }

        self.check_echo(parsed, sent)
    }

    fn reason<'a>(&self, body: &'a str) -> Option<&'a str> {
        let (_, rest) = body.split_once(&format!("<{}>", self.stored.reason_element.as_ref()?))?;
        rest.split('<').next()
    }

    /// Adds the usual cause to a refusal. It is part of the description, because a suspension saves
    /// no hint.
    pub(super) fn with_usual_cause(&self, mut parsed: ParsedReply) -> ParsedReply {
        if let Some(cause) =
            parsed.meaning.and_then(|meaning| self.stored.usual_causes.get(&meaning))
        {
            parsed.description = format!("{}; {cause}", parsed.description);
        }
        parsed
    }

    /// Makes a success a refusal if the reply only contains other names than `name`.
    pub(super) fn check_name(&self, parsed: ParsedReply, name: &str) -> ParsedReply {
        if !self.stored.names_in_reply || !parsed.meaning.is_some_and(is_success) {
            return parsed;
        }

        let names = domain_names(&parsed.message);
        if names.is_empty() || names.iter().any(|other| other.as_str() == name) {
            return parsed;
        }

        let description = format!(
            "this token is for {}, which has got the address instead; list that name if this one \
             is its alias",
            names.iter().join(", ")
        );
        ParsedReply::new(
            Some(ReplyMeaning::Denied),
            ReplyScope::Name,
            &description,
            &parsed.message,
        )
    }

    /// The sent addresses that a successful reply leaves out although it repeats others. An unknown
    /// server that only reads the first of two addresses is detected by that.
    pub(super) fn ignored_addresses(&self, body: &str, sent: &[IpAddr]) -> Vec<IpAddr> {
        if self.stored.echo != Some(EchoRule::IfAny) {
            return Vec::new();
        }

        let repeated = addresses(body);
        if repeated.is_empty() {
            return Vec::new();
        }
        sent.iter().filter(|address| !repeated.contains(address)).copied().collect()
    }

    /// If the definition requires it, a success only counts if the reply repeats every sent
    /// address.
    fn check_echo(&self, parsed: ParsedReply, sent: &[IpAddr]) -> ParsedReply {
        if self.stored.echo != Some(EchoRule::Always(true))
            || !parsed.meaning.is_some_and(is_success)
        {
            return parsed;
        }
        let echoed = addresses(&parsed.message);
        match sent.iter().find(|address| !echoed.contains(address)) {
            Some(address) => parsed.doubted(format!("the response does not contain {address}")),
            None => parsed,
        }
    }
}

impl ProviderReply<'_> {
    /// Whether it is the HTML page of a gateway or of a rate limiter.
    fn is_error_page(&self) -> bool {
        matches!(self.status, 429 | 502..=599) && self.body.to_ascii_lowercase().contains("<html")
    }
}

fn is_success(meaning: ReplyMeaning) -> bool {
    matches!(meaning, ReplyMeaning::Updated | ReplyMeaning::Unchanged)
}

/// The domain names in a reply. Unlike an address or a number, their last label begins with a
/// letter.
fn domain_names(text: &str) -> Vec<DomainName> {
    let has_top_level = |word: &&str| {
        word.rsplit_once('.').is_some_and(|(_, last)| last.starts_with(char::is_alphabetic))
    };
    let words =
        text.split(|c: char| c.is_whitespace() || c == ',').map(|word| word.trim_end_matches('.'));
    words.filter(has_top_level).filter_map(|word| DomainName::parse(word).ok()).unique().collect()
}

/// The addresses in a reply.
fn addresses(text: &str) -> Vec<IpAddr> {
    let words = text.split(|c: char| !c.is_ascii_hexdigit() && c != '.' && c != ':');
    words.filter_map(|word| word.parse().ok()).collect()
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

    fn statuses(&self) -> &[u16] {
        match &self.status {
            None => &[],
            Some(HttpStatuses::One(status)) => std::slice::from_ref(status),
            Some(HttpStatuses::Several(several)) => several,
        }
    }

    fn matches(&self, status: u16, body: &str) -> bool {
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

/// Whether a reply with this meaning is about the account or one name, unless the rule specifies
/// it.
fn default_scope(meaning: ReplyMeaning) -> ReplyScope {
    match meaning {
        ReplyMeaning::Denied | ReplyMeaning::Abuse | ReplyMeaning::RetryLater => {
            ReplyScope::Account
        }
        ReplyMeaning::Updated
        | ReplyMeaning::Unchanged
        | ReplyMeaning::NoSuchName
        | ReplyMeaning::Rejected => ReplyScope::Name,
    }
}

fn describe(meaning: ReplyMeaning, scope: ReplyScope) -> &'static str {
    match meaning {
        ReplyMeaning::Updated | ReplyMeaning::Unchanged => "",
        ReplyMeaning::Denied if scope == ReplyScope::Name => {
            "{provider} rejected the credentials or the name"
        }
        ReplyMeaning::Denied => "{provider} rejected the credentials",
        ReplyMeaning::NoSuchName => "{provider} does not have this name in your account",
        ReplyMeaning::Abuse => "{provider} has blocked the account or the name for abuse",
        ReplyMeaning::RetryLater => "{provider} asks to wait",
        ReplyMeaning::Rejected => "{provider} rejected the request",
    }
}

/// The meaning of the HTTP status, if the reply contains nothing else that is understood.
fn by_status(reply: &ProviderReply<'_>) -> ParsedReply {
    let body = reply.body.trim();
    let (meaning, description) = match reply.status {
        401 => (Some(ReplyMeaning::Denied), "{provider} rejected the credentials"),
        429 => (Some(ReplyMeaning::RetryLater), "{provider} received too many requests"),
        500..=599 => (Some(ReplyMeaning::RetryLater), "{provider} is temporarily unavailable"),
        // A 403 may come from a firewall, so it must not block updates until the user changes
        // something.
        _ if body.is_empty() => (None, "{provider} returned an empty response"),
        _ => (None, "{provider} returned an unknown response"),
    };
    let scope = meaning.map_or(ReplyScope::Name, default_scope);
    ParsedReply { wait: reply.retry_after, ..ParsedReply::new(meaning, scope, description, body) }
}

impl ParsedReply {
    /// A reply that does not ask to wait.
    pub(super) fn new(
        meaning: Option<ReplyMeaning>,
        scope: ReplyScope,
        description: &str,
        message: &str,
    ) -> Self {
        Self {
            meaning,
            scope,
            wait: None,
            description: description.to_owned(),
            message: message.to_owned(),
        }
    }

    /// Makes this a reply that cannot be interpreted, for this reason.
    pub(super) fn doubted(self, description: String) -> Self {
        Self { meaning: None, description, ..self }
    }

    /// Converts the reply into the result of the update. The caller masks secrets in the text.
    pub(super) fn into_result(self, status: u16) -> Result<PushOutcome, PushUpdateError> {
        let class = match self.meaning {
            Some(ReplyMeaning::Updated) => return Ok(PushOutcome::Updated),
            Some(ReplyMeaning::Unchanged) => return Ok(PushOutcome::Unchanged),
            Some(ReplyMeaning::Denied) => FaultClass::Denied,
            Some(ReplyMeaning::NoSuchName) => FaultClass::NoSuchName,
            Some(ReplyMeaning::Abuse) => FaultClass::Barred,
            Some(ReplyMeaning::Rejected) => FaultClass::Invalid,
            Some(ReplyMeaning::RetryLater) if (500..600).contains(&status) => {
                FaultClass::Unavailable
            }
            Some(ReplyMeaning::RetryLater) => FaultClass::RateLimited,
            None if status == 403 => FaultClass::Denied,
            None => FaultClass::Unexpected,
        };
        let suspension = match self.meaning {
            Some(ReplyMeaning::RetryLater) => self.wait.map(SuspensionPeriod::For),
            Some(_) => Some(SuspensionPeriod::UntilChanged),
            None => None,
        };

        let mut fault = Fault::new(class, self.description)
            .with_status(format!("HTTP {status}"))
            .with_retry_after(self.wait);
        if self.meaning.is_none() && status == 403 {
            fault = fault.with_hint("look for a proxy or a firewall that blocks the request");
        }
        if !self.message.is_empty() {
            fault = fault.with_reply(self.message);
        }
        Err(PushUpdateError { scope: self.scope, suspension, ..PushUpdateError::retryable(fault) })
    }
}
