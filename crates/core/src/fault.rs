//! All external failures in nine classes, and how the program reacts to each.
//!
//! A fault is created where it occurs (a source, a provider, the network), which neither prints nor
//! retries it. [`FaultClass::policy`] says whether it can end by itself.

use alloc::string::String;
use core::fmt;
use core::time::Duration;

/// The kind of failure, as far as the reaction depends on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum FaultClass {
    /// The credentials were refused or lack a permission.
    Denied,
    /// The zone does not exist at the provider, or the credentials have no access to it.
    NoSuchZone,
    /// The name does not exist at the provider, which cannot create it.
    NoSuchName,
    /// The provider refused the request as invalid: content, TTL, name, or a conflict with another
    /// record.
    Invalid,
    /// Too many requests.
    RateLimited,
    /// Blocked for abuse. Nothing may be sent until the user has resolved this with the provider.
    Barred,
    /// Unreachable or temporarily failing: network, name resolution, TLS, 5xx, or a timeout before
    /// anything was sent.
    Unavailable,
    /// A change was sent and may or may not have taken effect.
    Unconfirmed,
    /// An unknown response, or a panic in an adapter.
    Unexpected,
}

impl FaultClass {
    /// All classes, in the order of the policy table.
    pub const ALL: [Self; 9] = [
        Self::Denied,
        Self::NoSuchZone,
        Self::NoSuchName,
        Self::Invalid,
        Self::RateLimited,
        Self::Barred,
        Self::Unavailable,
        Self::Unconfirmed,
        Self::Unexpected,
    ];

    /// The name for machine-readable output and metrics.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Denied => "denied",
            Self::NoSuchZone => "no-such-zone",
            Self::NoSuchName => "no-such-name",
            Self::Invalid => "invalid",
            Self::RateLimited => "rate-limited",
            Self::Barred => "barred",
            Self::Unavailable => "unavailable",
            Self::Unconfirmed => "unconfirmed",
            Self::Unexpected => "unexpected",
        }
    }

    /// The policy for this class.
    pub fn policy(self) -> FaultPolicy {
        use RetryCondition::{AfterChange, AfterHuman, Later};
        let (again, relist) = match self {
            Self::Denied | Self::NoSuchZone | Self::NoSuchName | Self::Invalid => {
                (AfterChange, false)
            }
            Self::Barred => (AfterHuman, false),
            Self::RateLimited | Self::Unavailable | Self::Unexpected => (Later, false),
            Self::Unconfirmed => (Later, true),
        };
        FaultPolicy { again, relist }
    }

    /// What the user can do, as an imperative sentence, unless the fault has its own hint.
    pub fn remedy(self) -> &'static str {
        match self {
            Self::Denied => "check the credentials",
            Self::NoSuchZone => {
                "check the spelling of the zone, and whether the credentials have access to it"
            }
            Self::NoSuchName => {
                "check the spelling of the hostname, or create it at the provider first"
            }
            Self::Invalid => "check whether the provider supports the record and its options",
            Self::RateLimited => {
                "wait a while; if the problem persists, look for other clients that use the same \
                 account"
            }
            Self::Barred => "ask the provider how to lift the block",
            Self::Unavailable => {
                "try again later; if this continues, check whether a firewall or proxy blocks the \
                 connection"
            }
            Self::Unconfirmed => "try again; Dynflare first checks whether the update was applied",
            Self::Unexpected => {
                "wait a while; if this continues, run Dynflare with `--debug` and report the \
                 output"
            }
        }
    }
}

impl fmt::Display for FaultClass {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

/// The reaction to a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FaultPolicy {
    /// When a retry makes sense.
    pub again: RetryCondition,
    /// Whether the records must be read again first, since their state is unknown.
    pub relist: bool,
}

impl FaultPolicy {
    /// Whether a later run can succeed without any action by the user (exit code 75).
    pub fn is_temporary(self) -> bool {
        self.again == RetryCondition::Later
    }
}

/// When a retry makes sense.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RetryCondition {
    /// Later, with increasing delays. Not before `retry_after`, if the provider sent one.
    Later,
    /// After a change of the configuration or at the provider.
    AfterChange,
    /// After the user has resolved the problem with the provider.
    AfterHuman,
}

/// One failure.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Fault {
    /// The class of the failure.
    pub class: FaultClass,
    /// What happened, in lower case and without a final period: "the token was rejected".
    pub what: String,
    /// The reply of the other side, unchanged. The report truncates, cleans and quotes it.
    pub said: Option<String>,
    /// The status in the terms of the protocol: `HTTP 403, 9109`, `NOTAUTH (BADSIG)`.
    pub status: Option<String>,
    /// What the user can do, as an imperative sentence without a final period.
    pub hint: Option<String>,
    /// How long the other side asked to wait.
    pub retry_after: Option<Duration>,
    /// Whether a proxy or a firewall has answered, so that the provider has not judged the request.
    pub is_from_gateway: bool,
}

impl Fault {
    /// Creates a fault with a description.
    pub fn new(class: FaultClass, description: impl Into<String>) -> Self {
        Self {
            class,
            what: description.into(),
            said: None,
            status: None,
            hint: None,
            retry_after: None,
            is_from_gateway: false,
        }
    }

    /// Creates a fault of the class [`FaultClass::Unexpected`].
    pub fn unexpected(description: impl Into<String>) -> Self {
        Self::new(FaultClass::Unexpected, description)
    }

    /// Creates a fault of the class [`FaultClass::Invalid`].
    pub fn invalid(description: impl Into<String>) -> Self {
        Self::new(FaultClass::Invalid, description)
    }

    /// Adds the reply of the other side.
    #[must_use]
    pub fn with_reply(mut self, text: impl Into<String>) -> Self {
        self.said = Some(text.into());
        self
    }

    /// Adds the status of the protocol.
    #[must_use]
    pub fn with_status(mut self, status: impl Into<String>) -> Self {
        self.status = Some(status.into());
        self
    }

    /// Adds a hint for the user.
    #[must_use]
    pub fn with_hint(mut self, hint: impl Into<String>) -> Self {
        self.hint = Some(hint.into());
        self
    }

    /// Adds the requested waiting time.
    #[must_use]
    pub fn with_retry_after(mut self, wait: Option<Duration>) -> Self {
        self.retry_after = wait;
        self
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.what)?;
        match (&self.status, &self.said) {
            (Some(status), Some(output)) => write!(f, " ({status} {output:?})"),
            (Some(status), None) => write!(f, " ({status})"),
            (None, Some(output)) => write!(f, " ({output:?})"),
            (None, None) => Ok(()),
        }
    }
}

impl core::error::Error for Fault {}

#[cfg(test)]
mod tests;
