//! Judges the hostnames on the command line that the configuration lacks.
//!
//! `dynflare doctor vpn.example.org` plans an update of that hostname, as if it were configured.
//! An old address then looks like a pending change, although no update will ever make that change.

use crate::coverage::{AppCoverage, NameCoverage, add_hint};
use crate::findings::{Finding, FindingSubject};
use dynflare_config::record::RecordDefinition;
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::name::DomainName;
use dynflare_report::event::RecordEvent;
use dynflare_report::words::group;
use std::collections::BTreeMap;

/// A finding for each such hostname that lacks the current address. `events` are in the order of
/// the records.
pub(crate) fn judge(
    coverage: NameCoverage,
    events: &[RecordEvent],
) -> BTreeMap<DomainName, Finding> {
    // Without a configuration, the user checks a hostname before passing it to `dynflare update`.
    if !has_configured_names(coverage.settings) {
        return BTreeMap::new();
    }

    let records = coverage.settings.records.iter().zip(events);
    let new_records = records.filter(|(record, _)| record.definition == RecordDefinition::NewName);

    let mut findings = BTreeMap::new();
    for (name, of_name) in group(new_records.map(|pair| (pair.0.name(), pair))) {
        let (records, events): (Vec<_>, Vec<_>) = of_name.into_iter().unzip();
        if let Some(finding) = judge_hostname(coverage, records[0], &events) {
            findings.insert(name.clone(), finding);
        }
    }
    findings
}

fn has_configured_names(settings: &Settings) -> bool {
    settings.discovery.is_some()
        || settings.known_records().any(|record| record.definition != RecordDefinition::NewName)
}

fn judge_hostname(
    coverage: NameCoverage,
    record: &RecordSettings,
    events: &[&RecordEvent],
) -> Option<Finding> {
    let name = record.name();
    let message = format!("{name} {}", describe_problem(coverage, events)?);

    match coverage.app(record.key()) {
        None => {
            let similar_name = coverage.similar_name(name);
            let advice = "Dynflare does not update this hostname";
            let hint = add_hint(advice, &record.text, similar_name.as_deref());
            Some(Finding::warning(FindingSubject::Record, message).hint(hint))
        }
        Some(AppCoverage::Running) => None,
        Some(app) => {
            Some(Finding::prominent_note(FindingSubject::Record, message).hint(app.hint()))
        }
    }
}

/// Continues a sentence that starts with the hostname. `None` if visitors get the current address,
/// even if only with IPv4, or from a wildcard.
fn describe_problem(coverage: NameCoverage, events: &[&RecordEvent]) -> Option<&'static str> {
    let has_values = |event: &&RecordEvent| {
        event.existing.as_ref().is_some_and(|found| !found.values.is_empty())
    };
    let pending: Vec<_> =
        events.iter().copied().filter(|event| event.outcome.is_pending()).collect();
    let first = pending.first()?;

    if first.provider.is_write_only() {
        Some("is not in the configuration")
    } else if pending.iter().any(has_values) {
        Some("is not in the configuration, and its record is not up to date")
    } else if events.iter().any(has_values) || coverage.wildcard(&first.key).is_some() {
        None
    } else {
        Some("is not in the configuration, and has no record")
    }
}
