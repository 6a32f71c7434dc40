//! Interprets replies: by the definition's own rules in order, then by the dyndns2 protocol if the definition
//! is like it, and finally by the HTTP status.

use super::definition::{DefinitionErrors, duration};
use super::dyndns2;
use super::stored_definition::{self, BaseProtocol, HttpStatuses, ReplyMeaning, StoredEcho, TextOrList};
use crate::push::{PushOutcome, PushUpdateError, RefusalKind, ReplyScope};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::suspension::SuspensionPeriod;
use std::net::IpAddr;
use std::time::Duration;

/// Rules only examine this many octets of a reply.
const MAX_EXAMINED: usize = 64 * 1024;

/// The reply rules of a definition.
#[derive(Clone, Debug)]
pub(super) struct ReplyRules {
    rules: Vec<Rule>,
    base_protocol: Option<BaseProtocol>,
    requires_echo: StoredEcho,
    /// Whether the reply that means `denied` is also sent for every other problem.
    has_unexplained_refusals: bool,
}

#[derive(Clone, Debug)]
struct Rule {
    statuses: Vec<u16>,
    equals: Option<Vec<String>>,
    prefix: Option<Vec<String>>,
    contains: Option<Vec<String>>,
    meaning: ReplyMeaning,
    scope: ReplyScope,
    wait: Option<Duration>,
}

/// The parts of a reply that rules examine.
#[derive(Clone, Copy, Debug)]
pub(super) struct ProviderReply<'a> {
    pub(super) status: u16,
    pub(super) body: &'a str,
    pub(super) retry_after: Option<Duration>,
}

/// The meaning of a reply for one name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ParsedReply {
    /// `None` if it is unclear.
    pub(super) meaning: Option<ReplyMeaning>,
    pub(super) scope: ReplyScope,
    pub(super) wait: Option<Duration>,
    /// Dynflare's description.
    pub(super) description: String,
    /// The provider's text.
    pub(super) message: String,
}

/// An example reply and its expected meaning.
#[derive(Clone, Debug)]
pub(super) struct ReplyExample {
    pub(super) status: u16,
    pub(super) body: String,
    pub(super) meaning: ReplyMeaning,
    pub(super) wait: Option<Duration>,
}

impl ReplyRules {
    pub(super) fn of(
        rules: &[stored_definition::StoredReplyRule],
        like: Option<BaseProtocol>,
        echo: StoredEcho,
        errors: &mut DefinitionErrors,
    ) -> Self {
        let mut read = Vec::new();
        for (at, rule) in rules.iter().enumerate() {
            let wait = rule
                .wait
                .as_deref()
                .map(|wait| errors.ok_or_add(&format!("reply[{at}].wait"), duration(wait)));
            let statuses = match &rule.status {
                None => Vec::new(),
                Some(HttpStatuses::One(status)) => vec![*status],
                Some(HttpStatuses::Several(several)) => several.clone(),
            };
            read.push(Rule {
                statuses,
                equals: rule.equals.as_ref().map(texts),
                prefix: rule.prefix.as_ref().map(texts),
                contains: rule.contains.as_ref().map(texts),
                meaning: rule.means,
                scope: rule.about.unwrap_or(usual(rule.means)),
                wait: wait.flatten(),
            });
        }
        Self { rules: read, base_protocol: like, requires_echo: echo, has_unexplained_refusals: false }
    }

    /// Sets whether the reply that means `denied` is also sent for every other problem.
    pub(super) fn with_unexplained_refusals(self, has_unexplained_refusals: bool) -> Self {
        Self { has_unexplained_refusals, ..self }
    }

    /// What a refusal says about retries. The dyndns2 protocol forbids them after each of its errors except `911` and
    /// `dnserr`. Providers with other protocols also use its code `badauth`.
    pub(super) fn refusal_kind(&self, refusal: &Fault) -> RefusalKind {
        let reply = refusal.said.as_deref().unwrap_or_default().to_ascii_lowercase();
        let is_dyndns2 =
            self.base_protocol == Some(BaseProtocol::Dyndns2) && dyndns2::read(&reply, 1, &[]).is_some();
        if refusal.class == FaultClass::Barred || is_dyndns2 || reply.contains("badauth") {
            RefusalKind::Final
        } else if refusal.class == FaultClass::Denied && self.has_unexplained_refusals {
            RefusalKind::Unexplained
        } else {
            RefusalKind::Explained
        }
    }

    /// Which rules match every reply, because they have no condition.
    pub(super) fn catch_all_rules(&self) -> Vec<bool> {
        let fits_all = |rule: &Rule| {
            rule.statuses.is_empty()
                && rule.equals.is_none()
                && rule.prefix.is_none()
                && rule.contains.is_none()
        };
        self.rules.iter().map(fits_all).collect()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.rules.is_empty() && self.base_protocol.is_none()
    }

    /// The meaning of a reply for each name of a call that sent these addresses.
    pub(super) fn read(&self, reply: &ProviderReply<'_>, names: usize, sent: &[IpAddr]) -> Vec<ParsedReply> {
        let body = reply.body.trim();
        if let Some(rule) = self.rules.iter().find(|rule| rule.fits(reply.status, body)) {
            let parsed = ParsedReply {
                meaning: Some(rule.meaning),
                scope: rule.scope,
                wait: rule.wait.or(reply.retry_after.filter(|_| rule.meaning == ReplyMeaning::RetryLater)),
                description: words(rule.meaning, rule.scope).to_owned(),
                message: body.to_owned(),
            };
            if rule.meaning == ReplyMeaning::Denied && self.has_unexplained_refusals {
                return vec![parsed.unexplained(); names];
            }
            return vec![self.echoed(parsed, sent); names];
        }
        let protocol = match self.base_protocol {
            Some(BaseProtocol::Dyndns2) => dyndns2::read(body, names, sent),
            None => None,
        };
        match protocol {
            Some(response) => response.into_iter().map(|response| self.echoed(response, sent)).collect(),
            None => vec![by_status(reply); names],
        }
    }

    /// The sent addresses that a successful reply leaves out although it repeats others. An unknown server that
    /// only reads the first of two addresses is detected by that.
    pub(super) fn ignored(&self, body: &str, sent: &[IpAddr]) -> Vec<IpAddr> {
        let named = match self.requires_echo {
            StoredEcho::Partial(_) => addresses(body),
            StoredEcho::Always(_) => Vec::new(),
        };
        sent.iter().filter(|address| !named.is_empty() && !named.contains(address)).copied().collect()
    }

    /// If the definition requires it, a success only counts if the reply repeats every sent address.
    fn echoed(&self, parsed: ParsedReply, sent: &[IpAddr]) -> ParsedReply {
        let success = matches!(parsed.meaning, Some(ReplyMeaning::Updated | ReplyMeaning::Unchanged));
        if self.requires_echo != StoredEcho::Always(true) || !success {
            return parsed;
        }
        let echoed = addresses(&parsed.message);
        match sent.iter().find(|address| !echoed.contains(address)) {
            Some(address) => ParsedReply {
                meaning: None,
                description: format!("the response does not contain {address}"),
                ..parsed
            },
            None => parsed,
        }
    }
}

/// The addresses in a reply.
fn addresses(text: &str) -> Vec<IpAddr> {
    let words = text.split(|c: char| !c.is_ascii_hexdigit() && c != '.' && c != ':');
    words.filter_map(|word| word.parse().ok()).collect()
}

fn texts(texts: &TextOrList) -> Vec<String> {
    let lower = |text: &String| text.trim().to_ascii_lowercase();
    match texts {
        TextOrList::One(one) => vec![lower(one)],
        TextOrList::Several(several) => several.iter().map(lower).collect(),
    }
}

impl Rule {
    fn fits(&self, status: u16, body: &str) -> bool {
        let end = (0..=MAX_EXAMINED.min(body.len())).rev().find(|at| body.is_char_boundary(*at)).unwrap_or(0);
        let body = body[..end].to_ascii_lowercase();
        let any = |texts: &Option<Vec<String>>, is_match: &dyn Fn(&str) -> bool| {
            texts.as_ref().is_none_or(|texts| texts.iter().any(|text| is_match(text)))
        };
        (self.statuses.is_empty() || self.statuses.contains(&status))
            && any(&self.equals, &|text| body == text)
            && any(&self.prefix, &|text| body.starts_with(text))
            && any(&self.contains, &|text| body.contains(text))
    }
}

/// Whether a reply with this meaning is about the account or one name, unless the rule specifies it.
fn usual(meaning: ReplyMeaning) -> ReplyScope {
    match meaning {
        ReplyMeaning::Denied | ReplyMeaning::Abuse | ReplyMeaning::RetryLater => ReplyScope::Account,
        ReplyMeaning::Updated
        | ReplyMeaning::Unchanged
        | ReplyMeaning::NoSuchName
        | ReplyMeaning::Rejected => ReplyScope::Name,
    }
}

fn words(meaning: ReplyMeaning, scope: ReplyScope) -> &'static str {
    match meaning {
        ReplyMeaning::Updated | ReplyMeaning::Unchanged => "",
        ReplyMeaning::Denied if scope == ReplyScope::Name => {
            "the credentials were rejected, or the account does not have this name"
        }
        ReplyMeaning::Denied => "the credentials were rejected",
        ReplyMeaning::NoSuchName => "the name does not exist in this account",
        ReplyMeaning::Abuse => "the provider has blocked the account or the name for abuse",
        ReplyMeaning::RetryLater => "the provider asks to wait",
        ReplyMeaning::Rejected => "the request was rejected",
    }
}

/// The meaning of the HTTP status, if the reply contains nothing else that is understood.
fn by_status(reply: &ProviderReply<'_>) -> ParsedReply {
    let parsed = |meaning, scope, description: &str| ParsedReply {
        meaning,
        scope,
        wait: reply.retry_after,
        description: description.to_owned(),
        message: reply.body.trim().to_owned(),
    };
    match reply.status {
        401 => parsed(Some(ReplyMeaning::Denied), ReplyScope::Account, "the credentials were rejected"),
        429 => parsed(Some(ReplyMeaning::RetryLater), ReplyScope::Account, "too many requests"),
        500..=599 => parsed(Some(ReplyMeaning::RetryLater), ReplyScope::Account, "the server has a problem"),
        // A 403 may come from a firewall, so it must not block updates until the user changes something.
        _ if reply.body.trim().is_empty() => parsed(None, ReplyScope::Name, "the response is empty"),
        _ => parsed(None, ReplyScope::Name, "the response is not recognized"),
    }
}

impl ParsedReply {
    /// A reply that cannot be interpreted.
    pub(super) fn unclear(text: String, output: &str) -> Self {
        Self {
            meaning: None,
            scope: ReplyScope::Name,
            wait: None,
            description: text,
            message: output.to_owned(),
        }
    }

    /// Makes this a refusal without a reason. It may be about one name, so it does not stop the others.
    fn unexplained(self) -> Self {
        // A longer reply may contain a message whose meaning is not documented.
        let limitation =
            if self.message.chars().all(char::is_alphabetic) { "" } else { " that Dynflare knows" };
        let description = format!("the update was rejected, and the provider gives no reason{limitation}");
        Self { scope: ReplyScope::Name, description, ..self }
    }

    /// Converts the reply into the result of the update. The caller masks secrets in the text.
    pub(super) fn into_result(self, status: u16) -> Result<PushOutcome, PushUpdateError> {
        let (class, stands) = match self.meaning {
            Some(ReplyMeaning::Updated) => return Ok(PushOutcome::Updated),
            Some(ReplyMeaning::Unchanged) => return Ok(PushOutcome::Unchanged),
            Some(ReplyMeaning::Denied) => (FaultClass::Denied, Some(SuspensionPeriod::UntilChanged)),
            Some(ReplyMeaning::NoSuchName) => (FaultClass::NoSuchName, Some(SuspensionPeriod::UntilChanged)),
            Some(ReplyMeaning::Abuse) => (FaultClass::Barred, Some(SuspensionPeriod::UntilChanged)),
            Some(ReplyMeaning::Rejected) => (FaultClass::Invalid, Some(SuspensionPeriod::UntilChanged)),
            Some(ReplyMeaning::RetryLater) if (500..600).contains(&status) => {
                (FaultClass::Unavailable, self.wait.map(SuspensionPeriod::For))
            }
            Some(ReplyMeaning::RetryLater) => (FaultClass::RateLimited, self.wait.map(SuspensionPeriod::For)),
            None if status == 403 => (FaultClass::Denied, None),
            None => (FaultClass::Unexpected, None),
        };
        let mut fault = Fault::new(class, self.description)
            .with_status(format!("HTTP {status}"))
            .with_retry_after(self.wait);
        if !self.message.is_empty() {
            fault = fault.with_reply(self.message);
        }
        Err(PushUpdateError {
            fault: Box::new(fault),
            scope: self.scope,
            suspension: stands,
            may_have_been_sent: true,
        })
    }
}

impl ReplyExample {
    /// The examples of a definition, and those of the protocol that it is like.
    pub(super) fn all(
        written: &[stored_definition::StoredReplyExample],
        like: Option<BaseProtocol>,
        errors: &mut DefinitionErrors,
    ) -> Vec<Self> {
        let mut all = Vec::new();
        for (at, vector) in written.iter().enumerate() {
            let wait = vector
                .wait
                .as_deref()
                .map(|wait| errors.ok_or_add(&format!("expect[{at}].wait"), duration(wait)));
            let stored_definition::StoredReplyExample { body, status, means: meaning, wait: _ } =
                vector.clone();
            all.push(Self { status, body, meaning, wait: wait.flatten() });
        }
        if like == Some(BaseProtocol::Dyndns2) {
            let usual = [
                ("good {ip}", 200, ReplyMeaning::Updated),
                ("nochg {ip}", 200, ReplyMeaning::Unchanged),
                ("badauth", 401, ReplyMeaning::Denied),
                ("nohost", 200, ReplyMeaning::NoSuchName),
            ];
            all.extend(usual.map(|(body, status, meaning)| Self {
                status,
                body: body.to_owned(),
                meaning,
                wait: None,
            }));
        }
        all
    }
}
