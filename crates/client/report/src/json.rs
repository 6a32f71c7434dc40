//! Formats events as JSON. Field names are stable, and new fields may be added.

use crate::detection::{DetectionReport, SourceOutcome, SourceReport};
use crate::dns_text::repeat_obstacle_text;
use crate::event::{ApplyProgress, LogEvent, RecordEvent, RecordOutcome, Steps};
use crate::existing_names::left_reason;
use crate::fault_text::explain_fault;
use crate::nat::NatReport;
use crate::status::RecordState;
use crate::style;
use crate::warning::{dns_problem, warnings};
use crate::{cause, words};
use dynflare_core::Timestamp;
use dynflare_core::fault::Fault;
use dynflare_core::plan::RecordChange;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::record::RecordIdentity;
use itertools::Itertools;
use serde_json::{Value, json};

/// Formats an event as a JSON object. `at` is the time.
pub fn event(event: &LogEvent, at: Timestamp, cleaner: &Cleaner) -> Value {
    let (kind, mut object) = match event {
        LogEvent::Notice(text) | LogEvent::Lifecycle(text) => {
            ("note", json!({ "text": cleaner.mask_secrets(&style::plain(text)) }))
        }
        LogEvent::Record(event) | LogEvent::RepeatedProblem(event) => {
            let mut object = record(event, cleaner);
            object["detections"] =
                event.detections.iter().map(|report| detection(report, cleaner)).collect();
            ("record", object)
        }
        LogEvent::Incident(event) => ("news", json!(event)),
    };
    object["at"] = json!(at);
    object["event"] = json!(kind);
    object
}

/// Formats the outcome of a record.
pub fn record(event: &RecordEvent, cleaner: &Cleaner) -> Value {
    let notes = event.notes.iter().filter_map(|note| words::record_note(event, note, cleaner));
    let obstacle = event.provider.repeat_obstacle().map(repeat_obstacle_text);

    let mut object = json!({
        "account": event.account,
        "name": event.key.name,
        "type": event.key.rtype,
        "zone": event.zone,
        "outcome": event.outcome.as_str(),
        "notes": notes.chain(obstacle).collect::<Value>(),
    });
    if let Some(finding) = event.dns.finding() {
        object["dns"] = json!(finding);
    }
    let about_dns =
        dns_problem(event, cleaner).map(|problem| problem.stored(event.dns.error().is_some()));
    let warnings = about_dns.into_iter().chain(warnings(event, cleaner)).collect_vec();
    if !warnings.is_empty() {
        object["warnings"] = json!(warnings);
    }
    if let Some(source) = &event.entry.named_source {
        object["source"] = json!(source);
    }
    if let Some(app) = &event.entry.app {
        object["service"] = json!(cleaner.excerpt(app));
    }
    if let Some(entry) = &event.entry.overridden {
        object["overrides"] = json!(entry);
    }
    if event.provider.is_adopted() {
        object["adopted"] = json!(true);
    }

    let add_explanation = |object: &mut Value| {
        if let Some(explanation) = cause::explain(event, cleaner) {
            object["cause"] = json!(explanation.cause);
            object["hint"] = json!(explanation.hint);
        }
    };
    match &event.outcome {
        RecordOutcome::LeftAlone(left) => object["left_alone"] = json!(left_reason(left, cleaner)),
        RecordOutcome::Unchanged(values) => object["values"] = json!(values),
        RecordOutcome::Changed(steps, effect) | RecordOutcome::Pending(steps, effect) => {
            object["added"] = json!(effect.added);
            object["removed"] = json!(effect.removed);
            object["steps"] = steps_value(steps, cleaner);
        }
        RecordOutcome::Absent(family) | RecordOutcome::NotAgreed(family) => {
            object["family"] = json!(family.as_str());
            if event.detections.iter().any(|report| report.is_held()) {
                add_explanation(&mut object);
            }
        }
        RecordOutcome::LeftOver(family, values, _) => {
            object["family"] = json!(family.as_str());
            object["values"] = json!(values);
            add_explanation(&mut object);
        }
        RecordOutcome::Grace(family, remaining) => {
            object["family"] = json!(family.as_str());
            object["withdrawn_in"] = json!(remaining.as_secs());
        }
        RecordOutcome::Refused(refusal) => {
            object["cause"] = json!(words::refusal_cause(refusal, cleaner));
            object["hint"] = json!(words::refusal_hint(refusal, event));
        }
        RecordOutcome::Guarded(refusal) => {
            let explanation = cause::guard_cause(refusal, event);
            object["cause"] = json!(explanation.cause);
            object["hint"] = json!(explanation.hint);
        }
        RecordOutcome::Failed(failure, progress) => {
            object["fault"] = record_fault(event, failure, cleaner);
            object["partly"] = json!(*progress == ApplyProgress::Partial);
        }
        RecordOutcome::Unconfirmed(failure) => {
            object["fault"] = record_fault(event, failure, cleaner);
        }
    }
    object
}

fn record_fault(event: &RecordEvent, failure: &Fault, cleaner: &Cleaner) -> Value {
    let hint = explain_fault(event, failure, cleaner).hint.map(String::from);
    fault(&Fault { hint, ..failure.clone() }, cleaner)
}

/// Formats a paused record like the outcome of the others.
pub fn paused_record(RecordIdentity { account, name, rtype }: &RecordIdentity) -> Value {
    json!({
        "account": account, "name": name, "type": rtype, "zone": null,
        "outcome": RecordState::Paused, "notes": []
    })
}

/// Formats a detection with the answers of the sources.
pub fn detection(detection: &DetectionReport, cleaner: &Cleaner) -> Value {
    let verdict = detection.verdict();
    let reply = |SourceReport { source, outcome, took_ms }| {
        let mut object = json!({ "source": source.id, "operator": source.operator });
        if let Some(duration) = took_ms {
            object["milliseconds"] = json!(duration);
        }
        match outcome {
            SourceOutcome::Answered(opinion) => object["answer"] = json!(opinion.to_string()),
            SourceOutcome::Failed(failure) => object["fault"] = fault(failure, cleaner),
            SourceOutcome::NotNeeded => object["dropped"] = json!(true),
        }
        let details = detection.answer_details(source);
        if let Some(network) = details.and_then(|details| details.network) {
            object["network"] = json!(network.to_string());
        }
        if let Some(details) = details.filter(|details| !details.notes.is_empty()) {
            object["notes"] = json!(details.notes);
        }
        object
    };
    json!({
        "family": detection.family().as_str(),
        "uplink": detection.uplink.as_deref(),
        "source": detection.named_source,
        "outcome": verdict.outcome.as_str(),
        "address": verdict.outcome.agreed().map(|opinion| opinion.to_string()),
        "beside": detection.additional_addresses(),
        "networks": detection.agreed_networks().iter().map(
            |(network, _)| network.to_string()
        ).collect::<Value>(),
        "held": cause::hold_reason(detection).map(|reason| cleaner.clean(&reason.cause)),
        "quorum": verdict.quorum,
        "panel": verdict.panel,
        "asked": detection.source_outcomes().into_iter().map(reply).collect::<Value>(),
    })
}

/// Formats how this machine is connected for one address family.
pub fn nat(report: &NatReport) -> Value {
    let NatReport { observation, reachability, .. } = report;
    json!({
        "family": observation.family.as_str(),
        "standing": reachability.as_str(),
        "reachable": reachability.is_reachable(),
        "public": observation.public,
        "router": observation.router.filter(|address| !address.is_unspecified()),
        "interface": observation.local_addresses.iter().map(
            |(address, length)| format!("{address}/{length}")
        ).collect_vec(),
        "text": report.to_string(),
        "advice": report.advice(),
    })
}

/// Formats a fault.
pub fn fault(fault: &Fault, cleaner: &Cleaner) -> Value {
    json!({
        "class": fault.class.as_str(),
        "what": cleaner.mask_secrets(&fault.what),
        "status": fault.status,
        "said": fault.said.as_ref().map(|said| cleaner.reply_for_programs(said)),
        "hint": fault.hint,
        "retry_after_seconds": fault.retry_after.map(|wait| wait.as_secs()),
    })
}

fn steps_value(steps: &Steps, cleaner: &Cleaner) -> Value {
    match steps {
        Steps::Records(changes) => changes.iter().map(|change| step(change, cleaner)).collect(),
        Steps::Push(step) => json!([{
            "step": "push",
            "before": step.reason.previous_values(),
            "after": step.values,
        }]),
        Steps::RrSet(step) => json!([{
            "step": "replace",
            "before": step.expect.values,
            "after": step.values,
            "ttl": step.ttl,
        }]),
    }
}

fn step(change: &RecordChange, cleaner: &Cleaner) -> Value {
    let text = words::change(change, cleaner);
    match change {
        RecordChange::Update { record, content, .. } => {
            json!({
                "step": "update", "id": record.id, "before": record.content, "after": content,
                "text": text
            })
        }
        RecordChange::Create { content, .. } => {
            json!({ "step": "create", "after": content, "text": text })
        }
        RecordChange::Delete { record } => {
            json!({ "step": "delete", "id": record.id, "before": record.content, "text": text })
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_note_has_no_colours() {
        let note = LogEvent::Lifecycle(style::Style::Good.paint("up to date"));
        assert_eq!(event(&note, Timestamp::EPOCH, &Cleaner::default())["text"], "up to date");
    }
}
