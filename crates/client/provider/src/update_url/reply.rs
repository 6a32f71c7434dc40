//! Interprets replies: by the definition's own rules in order, then by the dyndns2 protocol if the
//! definition is like it, and finally by the HTTP status.

use crate::info::without_remark;
use crate::push::{PushOutcome, RedirectedUpdate, RefusalKind, ReplyScope};
use crate::update_url::definition::UpdateUrlDefinition;
use crate::update_url::dyndns2;
use crate::update_url::parsed_reply::ParsedReply;
use crate::update_url::reply_rule::{EchoRule, ReplyMeaning, ReplyRule};
use crate::update_url::stored_values::duration;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use itertools::Itertools;
use std::net::IpAddr;
use std::time::Duration;

/// The parts of a reply that rules examine.
#[derive(Debug)]
pub(super) struct ProviderReply<'a> {
    pub(super) status: u16,
    pub(super) body: &'a str,
    pub(super) retry_after: Option<Duration>,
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
        if let Some(cause) = &rule.cause {
            parsed.description = format!("{description}; {cause}");
        }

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
            "this token is for {}, so that hostname was updated instead; if this hostname is an \
             alias of it, configure only that one",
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
            "{provider} rejected the credentials or the hostname"
        }
        ReplyMeaning::Denied => "{provider} rejected the credentials",
        ReplyMeaning::NoSuchName => "{provider} does not have this hostname in your account",
        ReplyMeaning::Abuse => "{provider} has blocked the account or the hostname for abuse",
        ReplyMeaning::RetryLater => "{provider} asks Dynflare to wait",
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
