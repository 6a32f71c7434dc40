//! The table and its rows.

/// How a check has ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LiveOutcome {
    Passed,
    /// Something is wrong, but probably only for now. The run does not fail.
    Warning,
    Failed,
    NotChecked,
}

/// A check and its outcome. The details must not contain a secret.
pub(super) struct LiveRow {
    check: String,
    pub(super) outcome: LiveOutcome,
    details: String,
}

impl LiveRow {
    /// A check that has run, with the details of its success or failure.
    pub(super) fn new(check: &str, result: Result<String, String>) -> Self {
        let (outcome, details) = match result {
            Ok(details) => (LiveOutcome::Passed, details),
            Err(details) => (LiveOutcome::Failed, details),
        };
        Self { check: check.to_owned(), outcome, details }
    }

    pub(super) fn warning(check: &str, details: String) -> Self {
        Self { check: check.to_owned(), outcome: LiveOutcome::Warning, details }
    }

    pub(super) fn not_checked(check: &str, reason: String) -> Self {
        Self { check: check.to_owned(), outcome: LiveOutcome::NotChecked, details: reason }
    }
}

pub(super) fn print_table(rows: &[LiveRow]) {
    let width = rows.iter().map(|row| row.check.len()).max().unwrap_or_default();
    let print = |check: &str, outcome: &str, details: &str| {
        println!("{check:width$}  {outcome:11}  {details}");
    };

    print("CHECK", "RESULT", "DETAILS");
    for row in rows {
        let outcome = match row.outcome {
            LiveOutcome::Passed => "ok",
            LiveOutcome::Warning => "warning",
            LiveOutcome::Failed => "FAILED",
            LiveOutcome::NotChecked => "not checked",
        };
        print(&row.check, outcome, &row.details);
    }
}
