//! Reads the JSON of a run and of the status.

use super::accounts::{Account, Name};
use super::clock::{SECOND, START, Time};
use serde_json::Value;

/// What the status says about a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Claim {
    UpToDate,
    WaitsForUser,
    NextTry(Time),
    /// The next check tries.
    Failing,
}

impl Claim {
    pub(super) fn of(record: &Value) -> Self {
        if record["right"] == true {
            Self::UpToDate
        } else if waits_for_user(record) {
            Self::WaitsForUser
        } else {
            parse_time(&record["next_try"]).map_or(Self::Failing, Self::NextTry)
        }
    }
}

pub(super) fn parse_time(seconds: &Value) -> Option<Time> {
    Some(seconds.as_u64()? * SECOND - START)
}

/// Whether the daemon is still working on the account, so that its status is about to change.
pub(super) fn is_busy(status: &Value, account: Account) -> bool {
    let is_unanswered = |record: &Value| {
        let name = record["name"].as_str().and_then(Name::find);
        name.is_some_and(|name| name.account == account) && !record["unanswered"].is_null()
    };
    let mut records = status["records"].as_array().into_iter().flatten();
    status["in_round"] == true || records.any(is_unanswered)
}

/// The A record of a name.
pub(super) fn find_record(report: &Value, name: Name) -> &Value {
    let text = name.to_string();
    let mut records = report["records"].as_array().into_iter().flatten();
    records
        .find(|record| record["name"] == text && record["type"] == "A")
        .unwrap_or_else(|| panic!("no {name}: {report}"))
}

/// Version 0.4 only says this in its hint.
pub(super) fn waits_for_user(record: &Value) -> bool {
    let hint = record["hint"].as_str().or(record["fault"]["hint"].as_str()).unwrap_or_default();
    let is_paused = hint.contains("--retry-stopped") && hint.contains("paused until");
    record["waits_for_user"] == true || is_paused
}
