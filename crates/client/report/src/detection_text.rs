//! The results of the address detection as text.

use crate::block::Block;
use crate::cause::{address_warning, detection_hint, hold_reason, why_not_agreed};
use crate::detection::{DetectionReport, SourceOutcome, SourceReport};
use crate::style::Style;
use dynflare_core::quorum::{Opinion, QuorumOutcome};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::{Explanation, fault_cause};
use dynflare_messages::problem::hint_line;
use itertools::Itertools;

/// The result for one address family: `IPv4: 203.0.113.7 (5 of 7 services agree)`, or why there is
/// none. A reason against publishing it follows.
pub fn detection_text(report: &DetectionReport, cleaner: &Cleaner) -> String {
    let result = result_text(report, cleaner);
    let (heading, Explanation { cause, hint, .. }) =
        match (hold_reason(report), address_warning(report)) {
            (Some(reason), _) => ("not published", reason),
            (None, Some(warning)) => ("warning", warning),
            (None, None) => return result,
        };
    let hint = hint_line(hint.map(|hint| cleaner.clean(&hint)));
    format!("{result}\n  {}: {}{hint}", Style::Warning.paint(heading), cleaner.clean(&cause))
}

fn result_text(report: &DetectionReport, cleaner: &Cleaner) -> String {
    let (label, family) = (report.label(), report.family());
    if report.named_source.is_some() && report.is_absent() {
        return format!("{label}: none ({})", cleaner.clean(&why_not_agreed(report, cleaner)));
    }
    if report.has_no_local_route() {
        return format!("{label}: none (no {family} connection)");
    }
    if report.verdict().outcome == QuorumOutcome::Agreed(Opinion::NoAddress) {
        return format!("{label}: none (this machine has no {family} address)");
    }
    if report.source_outcomes().is_empty() {
        return format!("{label}: not checked (no source in `pool` supports {family})");
    }
    if let Some(address) = address_text(report) {
        return format!("{label}: {address}");
    }
    let unknown = Style::Bad.paint("unknown");
    let hint = hint_line(detection_hint(report).map(|hint| cleaner.clean(&hint)));
    let cause = cleaner.clean(&why_not_agreed(report, cleaner));
    format!("{label}: {unknown}\n  cause: {cause}{hint}")
}

/// The detected address: `203.0.113.7 (5 of 7 services agree)`. `None` if there is none or it is
/// unknown.
pub fn address_text(report: &DetectionReport) -> Option<String> {
    match (report.address(), report.agreed_networks().first()) {
        (Some(address), _) => {
            let additional =
                report.additional_addresses().iter().map(|other| format!(" and {other}")).join("");
            // The label contains a named source.
            let agreement =
                report.named_source.is_none().then(|| format!(" ({})", agreement(report)));
            Some(format!(
                "{}{additional}{}",
                Style::Strong.paint(address),
                agreement.unwrap_or_default()
            ))
        }
        (None, Some((network, operators))) => {
            let operators = operators.join(", ");
            Some(format!(
                "{} (network only, reported by {operators})",
                Style::Strong.paint(network)
            ))
        }
        (None, None) => None,
    }
}

/// How many of the services that were asked agree. A single source is named.
fn agreement(report: &DetectionReport) -> String {
    let agreed = report.verdict().outcome.agreed();
    let agrees = |outcome: &SourceOutcome<'_>| match outcome {
        SourceOutcome::Answered(opinion) => Some(*opinion) == agreed,
        SourceOutcome::Failed(_) | SourceOutcome::NotNeeded => false,
    };
    let agreeing = report.count_services(agrees);
    let asked = report.count_services(|outcome| !outcome.is_not_needed());

    match report.source_outcomes().iter().find(|one| agrees(&one.outcome)) {
        Some(first) if agreeing == 1 => format!("reported by {}", first.source.id),
        _ if agreeing == asked => format!("{asked} services agree"),
        _ => format!("{agreeing} of {asked} services agree"),
    }
}

/// The answer of one service, or why there is none.
pub(crate) fn answer_text(outcome: &SourceOutcome<'_>, cleaner: &Cleaner) -> String {
    match outcome {
        SourceOutcome::Answered(opinion) => opinion.to_string(),
        SourceOutcome::Failed(fault) => fault_cause(fault, cleaner),
        SourceOutcome::NotNeeded => "answer not needed".to_owned(),
    }
}

/// The answers of all services, and the notes about them.
pub fn answer_blocks(reports: &[&DetectionReport], cleaner: &Cleaner) -> Vec<Block> {
    let mut rows = Vec::new();
    for report in reports {
        for SourceReport { source, outcome, took_ms } in report.source_outcomes() {
            let duration = took_ms.map_or_default(|duration| format!("{duration} ms"));
            let answer = answer_text(&outcome, cleaner);
            rows.push(vec![
                report.label(),
                source.id.clone(),
                source.operator.clone(),
                duration,
                answer,
            ]);
        }
    }
    let notes = reports.iter().flat_map(|report| report.notes());
    let notes = notes.map(|note| format!("note: {}", cleaner.excerpt(&note))).join("\n");
    let table = Block::table(vec!["IP version", "source", "run by", "time", "answer"], rows);
    table.into_iter().chain((!notes.is_empty()).then_some(Block::Text(notes))).collect()
}
