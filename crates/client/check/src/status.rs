//! Builds the status of a record, with and without a daemon.

use dynflare_core::failure::incident::impact::ImpactTracker;
use dynflare_core::saved_state::RecordDetails;
use dynflare_core::saved_state::dns_state::DnsState;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::hint::Hint;
use dynflare_report::dns_text::{DifferingRecord, explain_difference};
use dynflare_report::status::{RecordCondition, RecordState, RecordStatus};

/// Completes what is known about a record's last result with what was saved about it. Only the
/// process that has checked the record has its `live` impact; otherwise, the saved one stays.
pub(crate) fn record_status(
    last_result: RecordStatus,
    details: &RecordDetails,
    dns: &DnsState,
    live: Option<&ImpactTracker>,
) -> RecordStatus {
    let mut status = last_result;
    add_details(&mut status, details);
    add_dns(&mut status, dns);

    if let Some(live) = live
        && status.is_address()
        && status.condition() == RecordCondition::Failing
    {
        status.impact = Some(live.impact());
        status.outdated_since = live.outdated_since();
    }
    status
}

/// Warnings only count while the record has no other problem.
fn add_details(status: &mut RecordStatus, details: &RecordDetails) {
    status.proxied = details.proxied;
    status.source.clone_from(&details.source);

    if status.condition().is_accepted() {
        status.warnings.clone_from(&details.warnings);
        status.right = !status.warnings.iter().any(|warning| warning.differs);
    } else if status.cause.is_some() {
        status.values = details.seen_values().map(<[String]>::to_vec).or(status.values.take());
        status.desired.clone_from(&details.desired);
        status.hint = status.hint.take().or_else(|| details.hint.clone());
    }
}

/// An error or a warning about DNS comes first, unless the record fails anyway.
fn add_dns(status: &mut RecordStatus, dns: &DnsState) {
    let is_managed = !matches!(status.state, RecordState::Paused | RecordState::NotConfigured);
    let Some(finding) = dns.finding().filter(|_| is_managed) else { return };

    status.in_dns = finding.other_values().map(<[String]>::to_vec);
    status.dns = Some(finding.clone());
    if matches!(status.condition(), RecordCondition::Failing | RecordCondition::Outdated) {
        return;
    }

    let values = status.values.as_deref().unwrap_or_default();
    let record = DifferingRecord {
        name: &status.record.name,
        values,
        repeat_obstacle: None,
        is_behind_cgnat: status.is_behind_cgnat,
    };
    if let Some(explanation) = explain_difference(dns, record, &Cleaner::default()) {
        status.short_hint = explanation.hint.as_ref().and_then(Hint::without_details);
        status.warnings.insert(0, explanation.clone().stored(dns.error().is_some()));
        status.explanations.push(explanation);
    }
    if let Some(error) = dns.error() {
        status.right = false;
        status.since = error.since;
    }
}
