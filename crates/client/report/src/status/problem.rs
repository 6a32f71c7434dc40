//! Problems of the daemon that do not concern a single record. All reports show this list.
//!
//! Those of the program itself, such as an invalid configuration, are not in the saved state. Each
//! status builds them from the current facts.

use crate::status::{DaemonStatus, LeaseStatus};
use crate::time_format::format_ago;
use crate::words::join_some;
use dynflare_core::Timestamp;
use dynflare_core::failure::problem::{OpenProblem, ProblemKey, ProblemText};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::hint::Hint;
use dynflare_messages::problem::Problem;
use serde::{Deserialize, Serialize};

/// Such a problem.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DaemonProblem {
    /// What does not work, as a clause.
    pub title: String,
    /// Why.
    pub cause: String,
    /// What the user can do.
    pub hint: Option<String>,
    /// The same hint with a button, if the web UI has one for it.
    #[serde(skip)]
    pub page_hint: Option<Hint>,
    /// Whether names may be missing or outdated because of it. The daemon is then not healthy.
    pub is_failure: bool,
    /// Whether the records are updated as configured despite it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_warning: bool,
    /// Which problem of the saved state it is. `None` if the history does not get it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<ProblemKey>,
}

impl DaemonProblem {
    /// Creates a problem.
    pub fn new(title: impl Into<String>, cause: impl Into<String>, hint: Option<&str>) -> Self {
        let hint = hint.map(str::to_owned);
        Self {
            title: title.into(),
            cause: cause.into(),
            hint,
            page_hint: None,
            is_failure: false,
            is_warning: false,
            key: None,
        }
    }

    /// A problem of the saved state. `None` if it is about records.
    pub fn of_saved(key: &ProblemKey, problem: &OpenProblem) -> Option<Self> {
        let title = match key {
            ProblemKey::Discovery => "the search for apps has failed".to_owned(),
            ProblemKey::UnlistedZone { zone, .. } => {
                format!("cannot update the unlisted hostnames of {zone}")
            }
            _ => return None,
        };

        let ProblemText { mut cause, mut hint, .. } = problem.text.clone();
        let names = join_some(&Vec::from_iter(&problem.hostnames));
        if problem.is_given_up {
            cause = "Dynflare has given up, because the update failed after your IP address had \
                     changed"
                .into();
            hint = Some(format!(
                "correct {names} at Cloudflare; `dynflare history` shows the earlier error"
            ));
        } else if !problem.hostnames.is_empty() {
            let step = format!("if the problem lasts, correct {names} at Cloudflare");
            hint = Some(Hint::from(hint.unwrap_or_default()).and(step).into());
        }
        Some(Self { key: Some(key.clone()), ..Self::new(title, cause, hint.as_deref()) })
    }

    /// Whether the unlisted hostnames of a zone cannot follow the address.
    pub fn is_about_unlisted(&self) -> bool {
        matches!(self.key, Some(ProblemKey::UnlistedZone { .. }))
    }

    /// A container has no configuration. Its user may be switching from variables to the page, but
    /// a variable or a mount may also be missing by accident, so this is a failure.
    pub fn lost_config() -> Self {
        let cause =
            "this container has neither a configuration file nor the environment variable RECORDS";
        let hint = "add your hostnames in the web UI, or restore the file or the variable";
        Self { is_failure: true, ..Self::new("no hostnames are updated", cause, Some(hint)) }
    }

    /// The title and the cause in one line.
    pub fn sentence(&self) -> String {
        format!("{}: {}", self.title, self.cause)
    }

    /// The problem as an error or a warning.
    pub fn to_problem(&self, cleaner: &Cleaner) -> Problem {
        let title = cleaner.clean(&self.title);
        let hint = self.hint.as_ref().map(|hint| cleaner.clean(hint));
        let problem = if self.is_warning { Problem::warning(title) } else { Problem::error(title) };
        problem.with_cause(cleaner.clean(&self.cause)).with_optional_hint(hint)
    }

    /// The same as text.
    pub fn text(&self, cleaner: &Cleaner) -> String {
        self.to_problem(cleaner).to_string()
    }
}

impl DaemonStatus {
    /// The first problem that is a failure.
    pub fn failure(&self) -> Option<&DaemonProblem> {
        self.problems.iter().find(|problem| problem.is_failure)
    }

    /// The reported [problems](Self::problems) and those that follow from other fields, the most
    /// general first.
    pub fn all_problems(&self, now: Timestamp) -> Vec<DaemonProblem> {
        let mut problems = Vec::new();
        if self.is_stuck(now) {
            let cause = format!("its last activity was {}", format_ago(self.at, now));
            problems.push(DaemonProblem::new(
                "Dynflare does not respond",
                cause,
                Some("restart it"),
            ));
        }

        if let Some(reason) = &self.config_mistake {
            let hint = self
                .config_hint
                .as_deref()
                .unwrap_or("correct the file; `dynflare check` shows all errors");
            let hint = Hint::from(hint)
                .and("the previous configuration stays active, but a restart would fail");
            problems.push(DaemonProblem::new(
                "the new configuration is invalid",
                reason,
                Some(&hint),
            ));
        }

        if let Some(LeaseStatus { name, cause: Some(cause), .. }) = &self.lease {
            let cause = format!("it cannot use the lease {name}: {cause}");
            problems.push(DaemonProblem::new(
                "this replica cannot update the records",
                cause,
                None,
            ));
        }

        problems.extend(self.problems.iter().cloned());
        problems
    }
}
