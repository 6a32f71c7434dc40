//! The outcome of a record that is not an error, as a clause: `up to date (203.0.113.7)`.

use crate::cause::{absence_reason, left_over_reason, no_address};
use crate::event::{AppFinding, RecordEvent, RecordOutcome, Steps, changed_attributes};
use crate::existing_names::left_reason;
use crate::warning::has_difference;
use crate::words::{attribute_change, change, format_wait, values};
use dynflare_core::desired::record_policy::GraceState;
use dynflare_core::plan::{PlanEffect, PushReason, PushStep, RecordChange};
use dynflare_core::record::{RecordAttributes, without};
use dynflare_messages::clean::Cleaner;
use itertools::Itertools;

/// Describes the outcome of a record. `None` for errors.
pub fn outcome_text(record: &RecordEvent, cleaner: &Cleaner) -> Option<String> {
    let text = plain_outcome(record, cleaner)?;
    if !record.outcome.is_changed() && !record.outcome.is_pending() {
        return Some(text);
    }
    if let Some(entry) = &record.entry.overridden {
        return Some(format!("{text}; the command line overrides {}", cleaner.clean(entry)));
    }

    let Some(app) = &record.entry.app else {
        return Some(if is_created_with_proxy(record) {
            format!("{text} (proxied)")
        } else {
            text
        });
    };
    let app = cleaner.excerpt(app);
    if record.entry.has_ended {
        return Some(format!("{text}, because {app} no longer requests it"));
    }
    if let Some(AppFinding::InheritedProxy(wildcard)) = record.provider.app_finding() {
        let subdomain = record.zone.as_ref().and_then(|zone| record.key.name.relative_to(zone));
        let certificate = if subdomain.is_some_and(|subdomain| subdomain.contains('.')) {
            " (Cloudflare's free certificate does not cover this hostname)"
        } else {
            ""
        };
        return Some(format!("{text} for {app}, proxied like {wildcard}{certificate}"));
    }
    Some(format!("{text} for {app}"))
}

/// The proxy only forwards websites, so the user must know that a new record has it.
fn is_created_with_proxy(record: &RecordEvent) -> bool {
    let RecordOutcome::Changed(_, effect) = &record.outcome else { return false };
    let is_new = record.existing.as_ref().is_none_or(|set| set.values.is_empty());
    is_new && !effect.added.is_empty() && record.is_proxied() == Some(true)
}

fn plain_outcome(record: &RecordEvent, cleaner: &Cleaner) -> Option<String> {
    Some(match &record.outcome {
        RecordOutcome::Unchanged(_) if has_difference(record) => "not up to date".to_owned(),
        RecordOutcome::Unchanged(_) if record.dns.has_warning() => {
            "not confirmed by DNS".to_owned()
        }
        RecordOutcome::Unchanged(current) if current.is_empty() => "up to date".to_owned(),
        RecordOutcome::Unchanged(current) => format!("up to date ({})", values(current, cleaner)),
        RecordOutcome::Changed(steps, effect) => effect_text(steps, effect, cleaner),
        RecordOutcome::Pending(steps, _) => step_lines(steps, cleaner).join("; "),
        RecordOutcome::Absent(family) | RecordOutcome::LeftOver(family, _, GraceState::NotYet) => {
            format!("skipped ({})", absence_reason(record, *family))
        }
        RecordOutcome::LeftOver(family, left_over, _) => {
            left_over_reason(record, *family, left_over, cleaner).cause
        }
        RecordOutcome::Grace(family, remaining) => format!(
            "{}; the record will be deleted in {} unless an address appears",
            no_address(record.entry.named_source.as_deref(), *family),
            format_wait(*remaining)
        ),
        RecordOutcome::LeftAlone(left) => format!("left alone ({})", left_reason(left, cleaner)),
        RecordOutcome::NotAgreed(_)
        | RecordOutcome::Refused(_)
        | RecordOutcome::Guarded(_)
        | RecordOutcome::Failed(..)
        | RecordOutcome::Unconfirmed(_) => return None,
    })
}

fn effect_text(steps: &Steps, effect: &PlanEffect, cleaner: &Cleaner) -> String {
    if let Steps::Push(PushStep { values: sent, reason: PushReason::Repeat(..), .. }) = steps {
        return format!("sent {} again", values(sent, cleaner));
    }
    match (effect.removed.as_slice(), effect.added.as_slice()) {
        ([], []) if steps.is_refresh() => "renewed without a change".to_owned(),
        ([], []) => format!("corrected ({})", step_lines(steps, cleaner).join("; ")),
        // At a write-only provider, another client may have created the record.
        ([], added) if matches!(steps, Steps::Push(_)) => {
            format!("set to {}", values(added, cleaner))
        }
        ([], added) => format!("created {}", values(added, cleaner)),
        (removed, []) => format!("deleted {}", values(removed, cleaner)),
        (removed, added) => with_options(
            arrow(removed, added, cleaner),
            changed_attributes(steps).as_ref(),
            cleaner,
        ),
    }
}

/// The changes that an update makes, one line for each.
pub fn step_lines(steps: &Steps, cleaner: &Cleaner) -> Vec<String> {
    let renew = |current: &[String]| {
        format!("renew {}, so that it does not expire", values(current, cleaner))
    };
    match steps {
        Steps::Records(changes) => {
            changes.iter().map(|step| record_change(step, cleaner)).collect()
        }
        Steps::Push(step) => vec![match (step.reason.previous_values(), step.values.as_slice()) {
            (before, []) => format!("delete {}", values(before, cleaner)),
            (_, current) if matches!(step.reason, PushReason::Repeat(..)) => {
                format!("send {} again", values(current, cleaner))
            }
            (_, current) if step.is_refresh() => renew(current),
            ([], current) => format!("set to {}", values(current, cleaner)),
            (before, current) => arrow(before, current, cleaner),
        }],
        Steps::RrSet(step) => {
            // 1 is an inherited TTL.
            let ttl = if step.ttl == 1 {
                "automatic TTL".to_owned()
            } else {
                format!("TTL {} s", step.ttl)
            };
            vec![match (step.expect.values.as_slice(), step.values.as_slice()) {
                ([], after) => format!("create {} with {ttl}", values(after, cleaner)),
                (before, []) => format!("delete {}", values(before, cleaner)),
                (before, _) if step.is_refresh() => renew(before),
                (before, after) if before == after => format!("set {ttl}"),
                (before, after) => {
                    let has_same_ttl = step.expect.ttl == Some(step.ttl);
                    let ttl = if has_same_ttl { String::new() } else { format!(", set {ttl}") };
                    difference(before, after, cleaner) + &ttl
                }
            }]
        }
    }
}

/// Describes how the values of a set change. The others may belong to other clients.
fn difference(before: &[String], after: &[String], cleaner: &Cleaner) -> String {
    match (without(before, after).as_slice(), without(after, before).as_slice()) {
        ([], added) => format!("add {}", values(added, cleaner)),
        (removed, []) => format!("delete {}", values(removed, cleaner)),
        (removed, added) => arrow(removed, added, cleaner),
    }
}

/// Describes a change of one record, with an arrow between two values.
fn record_change(step: &RecordChange, cleaner: &Cleaner) -> String {
    let RecordChange::Update { record, content: Some(content), attributes } = step else {
        return change(step, cleaner);
    };
    let text = format!("{} -> {}", cleaner.clean(&record.content), cleaner.clean(content));
    with_options(text, Some(attributes).filter(|attributes| !attributes.is_empty()), cleaner)
}

fn arrow(before: &[String], after: &[String], cleaner: &Cleaner) -> String {
    format!("{} -> {}", values(before, cleaner), values(after, cleaner))
}

/// Adds the options that change together with the values.
fn with_options(text: String, options: Option<&RecordAttributes>, cleaner: &Cleaner) -> String {
    [text].into_iter().chain(options.map(|options| attribute_change(options, cleaner))).join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::name::DomainName;
    use dynflare_core::plan::RepeatCause;
    use dynflare_core::record::{RecordType, RrSetKey};

    #[test]
    fn an_unchanged_push_says_why_it_is_sent() {
        let key = RrSetKey {
            name: DomainName::parse("home.example.org").expect("a name"),
            rtype: RecordType::A,
        };
        let values = || vec!["192.0.2.1".to_owned()];
        for (reason, planned, done) in [
            (
                PushReason::Refresh(values()),
                "renew 192.0.2.1, so that it does not expire",
                "renewed without a change",
            ),
            (
                PushReason::Repeat(values(), RepeatCause::Outage),
                "send 192.0.2.1 again",
                "sent 192.0.2.1 again",
            ),
        ] {
            let step = PushStep { key: key.clone(), values: values(), reason };
            let (effect, steps) = (PlanEffect::of_push(&step), Steps::Push(step));
            assert_eq!(step_lines(&steps, &Cleaner::default()), [planned]);
            assert_eq!(effect_text(&steps, &effect, &Cleaner::default()), done);
        }
    }

    #[test]
    fn a_changed_set_is_described_without_the_values_that_stay() {
        let text = |before: &[&str], after: &[&str]| {
            let values = |values: &[&str]| {
                values.iter().map(|value| (*value).to_owned()).collect::<Vec<_>>()
            };
            difference(&values(before), &values(after), &Cleaner::default())
        };
        assert_eq!(
            text(&["192.0.2.1", "192.0.2.9"], &["192.0.2.2", "192.0.2.9"]),
            "192.0.2.1 -> 192.0.2.2"
        );
        assert_eq!(text(&["192.0.2.9"], &["192.0.2.2", "192.0.2.9"]), "add 192.0.2.2");
        assert_eq!(text(&["192.0.2.1", "192.0.2.9"], &["192.0.2.9"]), "delete 192.0.2.1");
    }
}
