//! The judgements behind `dynflare doctor`: what works, what does not, and what to do about it.
//!
//! Each subject has a file with a pure function from facts to findings. The command collects the
//! facts and prints the findings. Text from external services is cleaned before it becomes part of
//! a finding.

pub mod clock;
pub mod configuration;
pub mod connection;
pub mod credential;
pub mod files;
pub mod ipv6;
pub mod last_run;
pub mod offline;
pub mod other_clients;
pub mod quorum;
pub mod record;
pub mod resolution;
pub mod resolver;
pub mod sources;
pub mod trust;
pub(crate) mod unconfigured;

use dynflare_core::fault::Fault;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::{Explanation, fault_cause};
use dynflare_messages::hint::Hint;
use dynflare_messages::problem::{Problem, ProblemLevel};

/// The subject of a finding, in the order of the output.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::Display)]
#[strum(serialize_all = "kebab-case")]
pub enum FindingSubject {
    /// Updates that failed in the last run.
    LastRun,
    /// The installed service.
    Service,
    /// The configuration as a whole.
    Configuration,
    /// The configuration files and the state directory.
    Files,
    /// The credential of an account.
    Credential,
    /// A record and its zone.
    Record,
    /// Other clients that change the same records.
    OtherClients,
    /// The sources of addresses.
    Sources,
    /// How many sources may fail.
    Quorum,
    /// The connection between this machine and the Internet.
    Connection,
    /// Which of this machine's IPv6 addresses is published.
    Ipv6,
    /// Unencrypted DNS.
    #[strum(serialize = "plain-dns")]
    Resolver,
    /// The trusted certificate authorities.
    #[strum(serialize = "tls-roots")]
    Trust,
    /// The clock.
    Clock,
}

impl FindingSubject {
    /// Its name in text for the user. `Display` gives the fixed value for `--json`.
    pub fn label(self) -> String {
        match self {
            Self::Quorum => "ip-address".to_owned(),
            _ => self.to_string(),
        }
    }
}

/// The result of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The subject.
    pub subject: FindingSubject,
    /// The result with its level. Its title is a sentence without a final period.
    pub problem: Problem,
    /// Whether it is a note that is shown without `-v`.
    pub is_prominent: bool,
}

impl Finding {
    /// A finding without a hint. Every level except [`ProblemLevel::Ok`] needs one.
    pub fn new(level: ProblemLevel, subject: FindingSubject, message: impl Into<String>) -> Self {
        let problem = Problem { level, ..Problem::error(message) };
        Self { subject, problem, is_prominent: false }
    }

    /// A check that has passed.
    pub fn ok(subject: FindingSubject, message: impl Into<String>) -> Self {
        Self::new(ProblemLevel::Ok, subject, message)
    }

    /// A finding with the level [`ProblemLevel::Note`].
    pub fn note(subject: FindingSubject, message: impl Into<String>) -> Self {
        Self::new(ProblemLevel::Note, subject, message)
    }

    /// A note about something that may keep visitors out, or may be wanted. It is shown without
    /// `-v` and counted in the headline, but changes no exit code.
    pub fn prominent_note(subject: FindingSubject, message: impl Into<String>) -> Self {
        Self { is_prominent: true, ..Self::note(subject, message) }
    }

    /// A finding with the level [`ProblemLevel::Warning`].
    pub fn warning(subject: FindingSubject, message: impl Into<String>) -> Self {
        Self::new(ProblemLevel::Warning, subject, message)
    }

    /// A finding with the level [`ProblemLevel::Error`].
    pub fn error(subject: FindingSubject, message: impl Into<String>) -> Self {
        Self::new(ProblemLevel::Error, subject, message)
    }

    /// Adds a hint.
    #[must_use]
    pub fn hint(self, hint: impl Into<Hint>) -> Self {
        Self { problem: self.problem.with_hint(hint), ..self }
    }

    /// Sets the hint, if there is one.
    #[must_use]
    pub fn optional_hint(self, hint: Option<impl Into<Hint>>) -> Self {
        Self { problem: self.problem.with_optional_hint(hint), ..self }
    }

    /// Adds the cause of a failure, and its hint.
    #[must_use]
    pub fn caused_by(self, fault: &Fault, cleaner: &Cleaner) -> Self {
        let hint = fault.hint.as_deref().unwrap_or(fault.class.remedy());
        self.explained_by(Explanation {
            cause: fault_cause(fault, cleaner),
            short_cause: Some(cleaner.clean(&fault.what)),
            hint: Some(cleaner.clean(hint).into()),
        })
    }

    /// Sets the cause and the hint.
    fn explained_by(self, explanation: Explanation) -> Self {
        Self { problem: self.problem.with_explanation(explanation), ..self }
    }

    /// The result with its cause.
    pub fn message(&self) -> String {
        self.problem.sentence()
    }

    /// The same without technical details, if it has any.
    pub fn short_message(&self) -> Option<String> {
        let cause = self.problem.explanation.short_cause.as_ref()?;
        Some(format!("{}: {cause}", self.problem.title))
    }
}

/// Sorts the findings by subject, and within a subject by severity, the worst first.
pub fn sorted(mut findings: Vec<Finding>) -> Vec<Finding> {
    findings.sort_by_key(|finding| (finding.subject, std::cmp::Reverse(finding.problem.level)));
    findings
}

/// The highest severity.
pub fn worst(findings: &[Finding]) -> ProblemLevel {
    findings.iter().map(|finding| finding.problem.level).max().unwrap_or(ProblemLevel::Ok)
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::fault::FaultClass;

    /// The levels and sentences of findings. Every problem must have a hint.
    #[track_caller]
    pub(super) fn level_and_message(
        findings: impl IntoIterator<Item = Finding>,
    ) -> Vec<(ProblemLevel, String)> {
        let check = |finding: Finding| {
            assert!(
                finding.problem.level == ProblemLevel::Ok
                    || finding.problem.explanation.hint.is_some(),
                "no hint: {finding:?}"
            );
            (finding.problem.level, finding.message())
        };
        findings.into_iter().map(check).collect()
    }

    #[test]
    fn every_fault_has_a_hint() {
        for class in FaultClass::ALL {
            let fault = Fault::new(class, "it failed");
            let finding = |fault: &Fault| {
                Finding::error(FindingSubject::Record, "x").caused_by(fault, &Cleaner::default())
            };
            assert_eq!(
                level_and_message([finding(&fault)]),
                [(ProblemLevel::Error, "x: it failed".to_owned())]
            );
            assert_eq!(
                finding(&fault.with_hint("do this")).problem.explanation.hint.as_deref(),
                Some("do this")
            );
        }
    }
}
