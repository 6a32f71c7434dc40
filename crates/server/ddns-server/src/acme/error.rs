//! Errors of an attempt to get a certificate, and their consequences.

use crate::acme::transport::AcmeTransportError;
use instant_acme::{Error, Problem};

/// A failed attempt.
#[derive(Debug)]
pub(super) struct AcmeError {
    /// The reason for the user, as the end of a sentence.
    pub(super) reason: String,
    pub(super) kind: AcmeErrorKind,
}

/// The kind of failure, which determines the next step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AcmeErrorKind {
    /// The nonce was rejected (RFC 8555 §6.5) more often than the library retries. The attempt can
    /// continue with a new one.
    Nonce,
    /// The certificate authority does not know the account.
    Account,
    /// The authority could not be reached, returned an invalid response or needs more time. The
    /// order can continue.
    Unanswered,
    /// The authority refused, or a name cannot be validated. The order has failed.
    Refused,
}

impl AcmeErrorKind {
    /// Whether the authority has processed the request, so that it may count toward its limits.
    pub(super) fn is_counted(self) -> bool {
        matches!(self, Self::Account | Self::Refused)
    }
}

impl AcmeError {
    pub(super) fn refused(reason: impl Into<String>) -> Self {
        Self { reason: reason.into(), kind: AcmeErrorKind::Refused }
    }

    /// A local error, such as a full disk. It does not count toward the authority's limits.
    pub(super) fn local(reason: impl Into<String>) -> Self {
        Self { reason: reason.into(), kind: AcmeErrorKind::Unanswered }
    }
}

impl From<Error> for AcmeError {
    fn from(error: Error) -> Self {
        match error {
            Error::Api(problem) => Self::from(&problem),
            Error::Timeout(_) => Self::local("the certificate authority has not finished yet"),
            Error::Other(other) => match other.downcast_ref::<AcmeTransportError>() {
                Some(transport_error @ AcmeTransportError::Status(429)) => Self::refused(format!(
                    "request to the certificate authority failed: {transport_error}"
                )),
                Some(transport_error) => Self::local(format!(
                    "request to the certificate authority failed: {transport_error}"
                )),
                None => Self::refused(other.to_string()),
            },
            // A response without valid JSON or with missing fields does not come from an ACME
            // server.
            Error::Json(_) => Self::local("the answer is not from an ACME server"),
            other => Self::refused(other.to_string()),
        }
    }
}

impl From<rcgen::Error> for AcmeError {
    fn from(error: rcgen::Error) -> Self {
        Self::local(format!("cannot create a key or a request: {error}"))
    }
}

impl From<&Problem> for AcmeError {
    fn from(problem: &Problem) -> Self {
        let kind = problem
            .r#type
            .as_deref()
            .and_then(|kind| kind.strip_prefix("urn:ietf:params:acme:error:"));
        let acme_kind = match kind {
            Some("badNonce") => AcmeErrorKind::Nonce,
            Some("accountDoesNotExist") => AcmeErrorKind::Account,
            Some("serverInternal") => AcmeErrorKind::Unanswered,
            _ if problem.status.is_some_and(|status| status >= 500) => AcmeErrorKind::Unanswered,
            _ => AcmeErrorKind::Refused,
        };
        Self {
            reason: format!("the certificate authority reported: {}", describe_problem(problem)),
            kind: acme_kind,
        }
    }
}

/// Converts a problem document to text: its own detail and those of the affected names.
pub(super) fn describe_problem(problem: &Problem) -> String {
    let mut words = problem.detail.clone().unwrap_or_else(|| "no reason given".to_owned());
    for subproblem in &problem.subproblems {
        words += "; ";
        words += &subproblem.to_string();
    }
    if let Some(kind) = &problem.r#type {
        words = format!("{words} ({})", kind.rsplit(':').next().unwrap_or(kind));
    }
    // The text comes from the authority, so it is limited to one line and 600 characters.
    let shown = words.replace(char::is_control, " ");
    if shown.chars().count() <= 600 {
        shown
    } else {
        shown.chars().take(600).chain("…".chars()).collect()
    }
}
