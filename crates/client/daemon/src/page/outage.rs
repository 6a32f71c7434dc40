//! When the Internet connection is down, A and AAAA records fail with nearly the same explanation.
//! The user has only one thing to repair, so the web UI shows one problem.

use dynflare_messages::container;
use dynflare_messages::explanation::Explanation;
use dynflare_messages::hint::Hint;
use dynflare_report::status::{DaemonStatus, RecordState, RecordStatus};
use itertools::Itertools as _;

/// Whether no connection works. If one IP version or uplink does, the Internet is reachable.
pub(super) fn is_offline(status: &DaemonStatus) -> bool {
    status.addresses.iter().any(|address| address.line_down) && !has_reached_service(status)
}

/// Whether any source has replied, even if only with an error.
fn has_reached_service(status: &DaemonStatus) -> bool {
    status.has_source_answer() || status.addresses.iter().any(|address| address.has_error_reply)
}

/// Whether no source answers, and this record fails because of that.
pub(super) fn is_affected(status: &DaemonStatus, record: &RecordStatus) -> bool {
    if status.has_source_answer() || record.source.is_some() || record.waits_for_user {
        return false;
    }
    record.state == RecordState::NotAgreed
        || status.addresses.iter().any(|address| address.is_down_for(record))
}

/// One explanation for the affected records. If theirs differ, they become its details.
pub(super) fn explain(status: &DaemonStatus, explanations: &[Explanation]) -> Option<Explanation> {
    let first = explanations.first()?;
    if explanations.iter().all(|other| other.cause == first.cause) {
        return Some(first.clone());
    }

    let summary = if is_offline(status) {
        format!("{} cannot reach the Internet", container::machine())
    } else {
        "cannot look up the public IP address".to_owned()
    };

    let hints = explanations.iter().filter_map(|one| one.hint.as_deref()).unique().collect_vec();
    let hint = if hints.len() > 1 {
        Some(Hint::from("check the Internet connection").with_detail(hints.join("; ")))
    } else {
        explanations.iter().find_map(|one| one.hint.clone())
    };

    Some(Explanation {
        cause: explanations.iter().map(|one| &one.cause).unique().join("; "),
        short_cause: Some(summary),
        hint,
    })
}
