//! The meaning of a reply for one name, and its conversion into the result of the update.

use crate::push::{PushOutcome, PushUpdateError, ReplyScope};
use crate::update_url::reply_rule::ReplyMeaning;
use dynflare_core::failure::suspension::SuspensionPeriod;
use dynflare_core::fault::{Fault, FaultClass};
use std::time::Duration;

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
