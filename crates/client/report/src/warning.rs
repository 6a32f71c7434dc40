//! Warnings about records whose update did not fail. Every command, the status page, the history
//! and the notifications show them in these words.

use crate::cause::{absence_reason, address_warning, outdated_hint};
use crate::dns_text::{DifferingRecord, explain_difference};
use crate::event::{RecordEvent, RecordOutcome};
use crate::option_place::option_step_for_app;
use crate::revealed_address::explain_lost_proxy;
use crate::words::{join_and, options_cause};
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::decision::safety;
use dynflare_core::desired::Ownership;
use dynflare_core::plan::PlanNote;
use dynflare_core::record::RecordAttributes;
use dynflare_core::saved_state::{PastChange, RecordWarning};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::Explanation;
use dynflare_messages::hint::Hint;
use dynflare_messages::problem::Problem;
use dynflare_messages::step::{HintStep, setting_name};
use itertools::Itertools;

/// The error or the warning about what DNS shows instead of the values of a record.
pub fn dns_problem(event: &RecordEvent, cleaner: &Cleaner) -> Option<Explanation> {
    let state = event.dns.state()?;
    let name = event.key.name.as_str();
    let record = DifferingRecord {
        name,
        values: state.expected(),
        repeat_obstacle: event.provider.repeat_obstacle(),
        is_behind_cgnat: event.entry.is_behind_cgnat,
    };
    explain_difference(state, record, cleaner)
}

/// The warnings about a record's options and address, differences first.
pub fn explain_warnings(event: &RecordEvent, cleaner: &Cleaner) -> Vec<Explanation> {
    [differences(event, cleaner), address_warnings(event, cleaner)].concat()
}

/// The same warnings as they are stored.
pub fn warnings(event: &RecordEvent, cleaner: &Cleaner) -> Vec<RecordWarning> {
    let differences = differences(event, cleaner).into_iter().map(|warning| warning.stored(true));
    let others = address_warnings(event, cleaner).into_iter().map(|warning| warning.stored(false));
    differences.chain(others).collect()
}

fn differences(event: &RecordEvent, cleaner: &Cleaner) -> Vec<Explanation> {
    // The values of one record usually have the same options.
    let from_notes = event.notes.iter().filter_map(|note| difference(event, note, cleaner)).dedup();
    from_notes
        .chain(
            event.provider.non_addresses().iter().map(|value| non_address_warning(value, cleaner)),
        )
        .collect()
}

fn non_address_warning(value: &str, cleaner: &Cleaner) -> Explanation {
    let value = cleaner.excerpt(value);
    let cause = format!(
        "the value \"{value}\" is not an IP address, so it is left unchanged; visitors may reach \
         another server"
    );
    Explanation::new(cause, "delete this value at the provider")
}

fn address_warnings(event: &RecordEvent, cleaner: &Cleaner) -> Vec<Explanation> {
    let is_published = matches!(
        event.outcome,
        RecordOutcome::Unchanged(_) | RecordOutcome::Changed(..) | RecordOutcome::Pending(..)
    );
    if !is_published {
        return Vec::new();
    }

    let warnings = event.detections.iter().filter_map(|detection| address_warning(detection));
    warnings.chain(explain_lost_proxy(event)).map(|warning| warning.cleaned(cleaner)).collect()
}

/// The notification about a record that keeps an address of a family that is gone. Its cause does
/// not contain that address, so that all names share one message.
pub fn outdated_warning(event: &RecordEvent, family: Family) -> Explanation {
    let reason = absence_reason(event, family);
    let cause = format!("the published {family} address is probably outdated: {reason}");

    Explanation::new(cause, outdated_hint(event, family))
}

/// The warning about a record that had to be corrected more than once in the last hour.
pub fn correction_warning(recent: &[PastChange], now: Timestamp) -> Option<RecordWarning> {
    safety::corrections(recent, now).nth(1).map(|_| RecordWarning {
        cause: "the record had to be corrected more than once within an hour".to_owned(),
        hint: Some(
            "stop other clients that update it, such as the router; if there are none, the \
             provider is not applying the updates"
                .to_owned(),
        ),
        differs: false,
    })
}

/// Whether DNS differs from what the user asked for, although nothing has failed.
pub fn has_difference(event: &RecordEvent) -> bool {
    event.dns.error().is_some()
        || !event.provider.non_addresses().is_empty()
        || event.notes.iter().any(|note| is_difference(event, note))
}

/// Whether a note shows such a difference.
pub fn is_difference(event: &RecordEvent, note: &PlanNote) -> bool {
    match note {
        PlanNote::Drift { wanted, there, .. } => !is_only_earlier_comment(event, wanted, there),
        // Otherwise, the update was just sent again.
        PlanNote::Overwritten { .. } => event.dns.error().is_some() || event.dns.has_warning(),
        // A record without any desired value is reported as outdated, or its app has ended.
        PlanNote::NotCreated(_) => !event.desired_values().is_empty(),
        _ => false,
    }
}

/// Whether a record only differs in a comment that Dynflare has not written, as after an import
/// from another client. Visitors never see the comment, so a note is enough.
fn is_only_earlier_comment(
    event: &RecordEvent,
    wanted: &RecordAttributes,
    there: &RecordAttributes,
) -> bool {
    let comment = there.comment.as_deref().unwrap_or_default();
    let ownership = event.desired.as_ref().map(|desired| desired.owner.ownership_of(comment));
    let other_options = RecordAttributes { comment: None, ..wanted.clone() };

    ownership == Some(Ownership::None) && other_options.is_empty()
}

/// A warning as a message about these records.
pub fn record_warning(records: &str, cause: &str, hint: Option<impl Into<Hint>>) -> Problem {
    Problem::warning(format!("{records}: {cause}")).with_optional_hint(hint)
}

fn difference(event: &RecordEvent, note: &PlanNote, cleaner: &Cleaner) -> Option<Explanation> {
    let (cause, hint) = match note {
        _ if !is_difference(event, note) => return None,
        PlanNote::Drift { wanted, there, .. } => {
            (options_cause(wanted, there, cleaner), options_hint(event, wanted))
        }
        PlanNote::NotCreated(value) => (
            format!(
                "{} is no longer needed, but Dynflare does not delete it, because someone else may \
                 have created it",
                cleaner.excerpt(&value.content)
            ),
            "delete it at the provider".into(),
        ),
        _ => return None,
    };
    Some(Explanation::new(cause, hint).cleaned(cleaner))
}

/// How to end the difference in either direction, with the text to copy.
fn options_hint(event: &RecordEvent, wanted: &RecordAttributes) -> Hint {
    let RecordAttributes { ttl, proxied, comment, tags } = wanted;
    let options = [
        ("proxied", proxied.map(|proxied| proxied.to_string())),
        ("ttl", ttl.map(|ttl| ttl.to_string())),
        ("comment", comment.clone()),
        ("tags", tags.as_ref().map(|tags| tags.join(","))),
    ];
    let options = options.into_iter().filter_map(|(key, value)| Some((key, value?))).collect_vec();
    let keys = options.iter().map(|(key, _)| format!("`{key}`")).collect_vec();
    if event.provider.is_adopted() {
        let hint = format!(
            "change {} at the provider, because Dynflare only updates the address of an adopted \
             record; if the difference is intended, give the hostname its own options with labels \
             or in {}",
            join_and(&keys),
            setting_name("discovery.domains")
        );
        return hint.into();
    }

    let form_steps: Option<Vec<_>> = options.iter().map(|(key, _)| removal_in_form(key)).collect();

    let to_apply = |step: &str| format!("to apply the configuration, {step}");
    let apply: Hint = match (&event.entry.app, &event.entry.text) {
        (Some(_), _) => to_apply(&option_step_for_app("enforce")).into(),
        (None, Some(_)) => {
            let step = HintStep::Enforce(event.step_hostname(), options);
            step.hint_in(to_apply(&step.words(&event.list())))
        }
        (None, None) => to_apply("add the option `enforce=true`").into(),
    };

    let to_keep = |step: &str| format!("to keep the record as it is, {step}");
    let mut keep = Hint::from(to_keep(&format!("remove {}", join_and(&keys))));
    if let Some(steps) = form_steps
        && apply.action().is_some()
    {
        keep = keep.with_advice(to_keep(&format!("{} in its settings", join_and(&steps))));
    }

    // The user has probably turned on the proxy on purpose, and it hides the address.
    if *proxied == Some(false) { keep.and(apply) } else { apply.and(keep) }
}

/// How the user removes an option in the web UI. `None` if no form has it.
fn removal_in_form(key: &str) -> Option<&'static str> {
    match key {
        "proxied" => Some("choose “As set at Cloudflare” for the proxy"),
        "ttl" => Some("leave the TTL empty"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proxy_that_was_turned_on_at_the_provider_is_first_advised_to_stay() {
        let name = dynflare_core::name::DomainName::parse("vpn.example.org").expect("a name");
        let key = dynflare_core::record::RrSetKey { name, rtype: Family::V4.into() };
        let fault = dynflare_core::fault::Fault::invalid("any outcome");
        let event = RecordEvent::new("cloudflare", key, RecordOutcome::Unconfirmed(fault));

        for (proxied, start) in [(false, "to keep the record"), (true, "to apply")] {
            let wanted = RecordAttributes { proxied: Some(proxied), ..RecordAttributes::default() };
            assert!(options_hint(&event, &wanted).starts_with(start), "{proxied}");
        }
    }

    #[test]
    fn names_each_option_that_differs_with_both_values() {
        let wanted = RecordAttributes {
            ttl: Some(60),
            proxied: Some(false),
            comment: Some("dynflare nas".to_owned()),
            tags: Some(vec!["a".to_owned(), "b".to_owned()]),
        };
        let there =
            RecordAttributes { ttl: Some(1), proxied: Some(true), ..RecordAttributes::default() };
        assert_eq!(
            options_cause(&wanted, &there, &Cleaner::default()),
            "the proxy is on, the TTL is automatic, the comment is \"\" and the tags are \"\" at \
             the provider, but the configuration has `proxied=false`, `ttl=60`, `comment=dynflare \
             nas` and `tags=a,b`"
        );
    }
}
