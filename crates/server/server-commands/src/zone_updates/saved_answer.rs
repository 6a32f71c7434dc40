//! The outcome of an update as text in the shared database, for clients that wait at another
//! instance.

use crate::zone_updates::outcome::WriteOutcome;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_ddns_server::update::handler::{UpdateOutcome, UpdateRefusal};
use serde::{Deserialize, Serialize};

/// The saved form of an [`UpdateOutcome`].
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum SavedAnswer {
    Changed,
    Unchanged,
    Foreign(String),
    Rejected(String),
    Fault { class: String, reason: String },
}

impl SavedAnswer {
    /// Converts the outcome of a round.
    pub(super) fn of(outcome: &WriteOutcome) -> String {
        let answer = match outcome.answer() {
            UpdateOutcome::Changed => Self::Changed,
            UpdateOutcome::Unchanged => Self::Unchanged,
            UpdateOutcome::Refused(UpdateRefusal::Foreign(reason)) => Self::Foreign(reason),
            UpdateOutcome::Refused(UpdateRefusal::Rejected(reason)) => Self::Rejected(reason),
            UpdateOutcome::Refused(UpdateRefusal::NoZone) => {
                Self::Rejected("there is no such zone".to_owned())
            }
            UpdateOutcome::Postponed(fault) => {
                Self::Fault { class: fault.class.to_string(), reason: fault.what }
            }
        };
        serde_json::to_string(&answer).expect("invariant: strings can always be serialized")
    }

    /// Reads an outcome. If a newer version has written it in another form, the client tries again.
    pub(super) fn read(text: &str) -> UpdateOutcome {
        match serde_json::from_str(text) {
            Ok(Self::Changed) => UpdateOutcome::Changed,
            Ok(Self::Unchanged) => UpdateOutcome::Unchanged,
            Ok(Self::Foreign(reason)) => UpdateOutcome::Refused(UpdateRefusal::Foreign(reason)),
            Ok(Self::Rejected(reason)) => UpdateOutcome::Refused(UpdateRefusal::Rejected(reason)),
            Ok(Self::Fault { class, reason }) => {
                let class = FaultClass::ALL.into_iter().find(|known| known.as_str() == class);
                UpdateOutcome::Postponed(Fault::new(
                    class.unwrap_or(FaultClass::Unexpected),
                    reason,
                ))
            }
            Err(_) => {
                let reason = "a newer version of Dynflare has processed the update";
                UpdateOutcome::Postponed(Fault::unexpected(reason))
            }
        }
    }

    /// Reads a fault.
    pub(super) fn read_fault(text: &str) -> Fault {
        match Self::read(text) {
            UpdateOutcome::Postponed(fault) => fault,
            UpdateOutcome::Changed | UpdateOutcome::Unchanged | UpdateOutcome::Refused(_) => {
                Fault::unexpected("the zone cannot be written")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::zone_updates::outcome::{RetryReason, RetryScope};
    use std::assert_matches;

    #[test]
    fn every_outcome_is_the_same_at_another_instance() {
        let fault = Fault::new(FaultClass::Denied, "the token was rejected");
        let retry = RetryReason { fault: fault.clone(), scope: RetryScope::Zone, min_wait: None };
        let foreign = UpdateRefusal::Foreign("it is a CNAME".to_owned());
        for (outcome, expected) in [
            (WriteOutcome::Done(UpdateOutcome::Changed), UpdateOutcome::Changed),
            (WriteOutcome::Done(UpdateOutcome::Unchanged), UpdateOutcome::Unchanged),
            (WriteOutcome::Refused(foreign.clone()), UpdateOutcome::Refused(foreign)),
            (WriteOutcome::Retry(retry), UpdateOutcome::Postponed(fault)),
        ] {
            assert_eq!(SavedAnswer::read(&SavedAnswer::of(&outcome)), expected);
        }
        assert_matches!(SavedAnswer::read(r#"{"later":1}"#), UpdateOutcome::Postponed(_));
    }
}
