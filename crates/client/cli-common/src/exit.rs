//! The exit codes, and how they follow from the outcomes.

use dynflare_report::event::{OutcomeSeverity, RecordEvent};
use std::process::ExitCode;

/// The exit code of the process. The numbers are a stable interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Exit {
    /// All records have the current address.
    Success = 0,
    /// A record failed, and repeating the command will not help.
    Failed = 1,
    /// The command line or the configuration is invalid.
    Usage = 2,
    /// No address was agreed on, and nothing was written.
    NotAgreed = 3,
    /// `plan` only: there are pending changes.
    Pending = 4,
    /// `doctor` only: there are warnings, but no errors.
    Warnings = 5,
    /// All failures are temporary (`EX_TEMPFAIL` of sysexits.h).
    TemporaryFailure = 75,
}

/// All codes with their meaning, for the documentation.
pub const MEANINGS: &[(Exit, &str)] = &[
    (
        Exit::Success,
        "success: the records have the current IP address; warnings do not change the exit code",
    ),
    (
        Exit::Failed,
        "a record failed, and repeating the command will not help; `doctor`: there are errors, \
         or a step of the connection test failed; `import`: the result is invalid or incomplete",
    ),
    (Exit::Usage, "the command line or the configuration is invalid"),
    (
        Exit::NotAgreed,
        "the sources did not agree on an IP address, and nothing was written; `detect`: no \
         address was found, or none of the IP version that a record requires",
    ),
    (Exit::Pending, "`plan`: there are pending changes"),
    (Exit::Warnings, "`doctor`: there are warnings, but no errors"),
    (
        Exit::TemporaryFailure,
        "all failures are temporary, or a record is wrong in DNS although its provider has \
         accepted it: try again later",
    ),
];

impl Exit {
    /// Success if the condition holds, and otherwise a failure.
    pub fn success_if(condition: bool) -> Self {
        if condition { Self::Success } else { Self::Failed }
    }

    /// The meaning of the exit code of another process of Dynflare.
    pub fn from_code(code: i32) -> Option<Self> {
        MEANINGS.iter().map(|(exit, _)| *exit).find(|exit| i32::from(exit.code()) == code)
    }

    /// The number.
    pub fn code(self) -> u8 {
        self as u8
    }

    /// The exit code for the outcomes of a round.
    pub fn for_round(records: &[RecordEvent]) -> Self {
        let any = |severity: OutcomeSeverity| {
            records.iter().any(|record| record.outcome.severity() == severity)
        };
        if any(OutcomeSeverity::Failed) {
            Self::Failed
        } else if any(OutcomeSeverity::FailedTemporarily)
            || (any(OutcomeSeverity::NotAgreed) && any(OutcomeSeverity::Updated))
        {
            Self::TemporaryFailure
        } else if any(OutcomeSeverity::NotAgreed) {
            Self::NotAgreed
        } else {
            Self::Success
        }
    }

    /// The exit code of `plan`, where pending changes have a code of their own.
    pub fn for_plan(records: &[RecordEvent]) -> Self {
        let pending = records.iter().any(|record| record.outcome.is_pending());
        match Self::for_round(records) {
            Self::Success if pending => Self::Pending,
            exit => exit,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit.code())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::address::Family;
    use dynflare_core::fault::{Fault, FaultClass};
    use dynflare_core::name::DomainName;
    use dynflare_core::plan::PlanEffect;
    use dynflare_core::record::{RecordType, RrSetKey};
    use dynflare_report::event::{ApplyProgress, RecordOutcome, Steps};

    fn key() -> RrSetKey {
        RrSetKey {
            name: DomainName::parse("home.example.org").expect("a name"),
            rtype: RecordType::A,
        }
    }

    fn effect() -> PlanEffect {
        PlanEffect { key: key(), added: vec![], removed: vec![], deletions: 0 }
    }

    fn exit(outcomes: &[RecordOutcome]) -> Exit {
        Exit::for_plan(&events(outcomes))
    }

    fn events(outcomes: &[RecordOutcome]) -> Vec<RecordEvent> {
        let event =
            |outcome: &RecordOutcome| RecordEvent::new("cloudflare", key(), outcome.clone());
        outcomes.iter().map(event).collect()
    }

    fn failed(class: FaultClass) -> RecordOutcome {
        RecordOutcome::Failed(Fault::new(class, "it failed"), ApplyProgress::Nothing)
    }

    #[test]
    fn the_worst_permanent_failure_determines_the_exit_code() {
        let changed = RecordOutcome::Changed(Steps::Records(vec![]), effect());
        let pending = RecordOutcome::Pending(Steps::Records(vec![]), effect());
        let not_agreed = RecordOutcome::NotAgreed(Family::V4);
        assert_eq!(exit(&[]), Exit::Success);
        assert_eq!(
            exit(&[
                RecordOutcome::Unchanged(vec![]),
                RecordOutcome::Absent(Family::V6),
                changed.clone()
            ]),
            Exit::Success
        );
        assert_eq!(exit(&[pending.clone(), changed.clone()]), Exit::Pending);
        assert_eq!(
            Exit::for_round(&events(std::slice::from_ref(&pending))),
            Exit::Success,
            "--dry-run does not report pending changes by its exit code"
        );
        assert_eq!(exit(&[not_agreed.clone(), RecordOutcome::Unchanged(vec![])]), Exit::NotAgreed);
        assert_eq!(exit(&[not_agreed.clone(), pending]), Exit::NotAgreed);
        assert_eq!(
            exit(&[not_agreed.clone(), changed]),
            Exit::TemporaryFailure,
            "another record was written"
        );
        assert_eq!(
            exit(&[not_agreed.clone(), failed(FaultClass::Unavailable)]),
            Exit::TemporaryFailure
        );
        assert_eq!(exit(&[not_agreed, failed(FaultClass::Denied)]), Exit::Failed);
        assert_eq!(
            exit(&[failed(FaultClass::RateLimited), failed(FaultClass::Unavailable)]),
            Exit::TemporaryFailure
        );
        assert_eq!(
            exit(&[RecordOutcome::Unconfirmed(Fault::new(FaultClass::Unconfirmed, "cut"))]),
            Exit::TemporaryFailure
        );
    }
}
