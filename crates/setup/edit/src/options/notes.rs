//! Explains why an option does not have the effect that the user may expect.

use crate::entries::list_names;
use crate::options::{EntryChange, TYPE};
use crate::prepared::PreparedEdit;
use dynflare_config::record::removes_option;
use dynflare_core::address::check_publishable;
use dynflare_core::record::RecordType;
use dynflare_core::saved_state::RecordListKind;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_messages::hint::Hint;
use dynflare_messages::step::HintStep;
use itertools::Itertools as _;

/// The options that are properties of the record at the provider.
const ATTRIBUTES: [&str; 4] = ["comment", "proxied", "tags", "ttl"];

/// The notes that only depend on the configuration.
pub(super) fn before_update(changes: &[EntryChange<'_>], is_for_browser: bool) -> Vec<String> {
    let mut notes = Vec::new();
    notes.extend(pause_note(changes, is_for_browser));

    // The confirmation on the page says this already.
    if !is_for_browser {
        for key in ATTRIBUTES {
            notes.extend(removed_attribute_note(changes, key));
        }
    }
    notes
}

fn pause_note(changes: &[EntryChange<'_>], is_for_browser: bool) -> Option<String> {
    let mut names = Vec::new();
    for EntryChange { entry, options } in changes {
        let is_paused = match options.get("paused") {
            Some(value) => !removes_option(("paused", value)),
            None => entry.record.is_paused,
        };
        if is_paused {
            names.push(entry.label.clone());
        }
    }

    let first = names.first()?;
    let note =
        format!("the DNS records of {} stay as they are during the pause", list_names(&names));
    if is_for_browser {
        return Some(note);
    }
    let step = HintStep::set(first.as_str(), "paused", false).words(&RecordListKind::File);
    Some(format!("{note}; to resume, {step}"))
}

fn removed_attribute_note(changes: &[EntryChange<'_>], key: &str) -> Option<String> {
    let removals =
        changes.iter().filter(|change| change.options.get(key) == Some("")).collect_vec();
    if removals.is_empty() {
        return None;
    }

    let names = list_names(removals.iter().map(|change| &change.entry.label));
    let hint = if key == "proxied" { "; to turn the proxy off, set `proxied=false`" } else { "" };
    Some(format!(
        "Dynflare no longer sets `{key}` for {names}, so the provider keeps the current value{hint}"
    ))
}

/// The notes that depend on the records at the provider.
pub(crate) fn after_update(
    edit: &PreparedEdit,
    events: &[RecordEvent],
    state: &SavedState,
) -> Vec<Hint> {
    let mut notes = Vec::new();
    for event in events {
        if let Some(named) = edit.named.get(&event.account_rrset_key())
            && let Some(note) = explain(event, &named.options, state, edit.draft.is_for_browser)
        {
            notes.push((note, &event.key.name));
        }
    }

    let names_by_note = dynflare_report::words::group(notes);
    names_by_note
        .into_iter()
        .map(|(note, names)| format!("{}: {note}", list_names(names)).into())
        .collect()
}

/// `options` are the keys that the user has named.
fn explain(
    event: &RecordEvent,
    options: &[String],
    state: &SavedState,
    is_for_browser: bool,
) -> Option<String> {
    let is_managed = !state.managed_values(&event.account_rrset_key()).is_empty();
    let is_named = |option: &str| options.iter().any(|key| key == option);
    let is_proxied = event.is_proxied() == Some(true);
    let only_proxies_new_name = event.desired.as_ref().is_some_and(|set| set.proxies_new_name);
    let exists = event.existing.as_ref().is_some_and(|set| !set.values.is_empty());
    let values = event.desired_values().iter();
    let is_private = values
        .filter_map(|value| value.parse().ok())
        .any(|address| check_publishable(address).is_err());
    let other_type =
        if event.key.rtype == RecordType::A { RecordType::Aaaa } else { RecordType::A };

    Some(match &event.outcome {
        RecordOutcome::LeftOver(family, ..)
            if event.entry.named_source.is_some() && event.provider.is_write_only() =>
        {
            format!(
                "the source has no {family} address, so the old one stays; delete it at the \
                 provider"
            )
        }
        RecordOutcome::LeftOver(family, ..) if event.entry.named_source.is_some() => {
            let remedy = if is_for_browser {
                "change the IP versions of this hostname".to_owned()
            } else {
                HintStep::set(event.step_hostname(), "type", other_type)
                    .words(&RecordListKind::File)
            };
            format!(
                "the source has no {family} address, so the old one stays; to delete it, {remedy}"
            )
        }
        RecordOutcome::Absent(family) if is_named(TYPE) => {
            format!("there is no {family} address to publish yet")
        }
        RecordOutcome::Unchanged(values)
            if !values.is_empty() && !is_managed && ATTRIBUTES.into_iter().any(is_named) =>
        {
            let hint =
                "; if it has another owner in its comment, repeat this command with that `--owner`";
            let hint = if is_for_browser { "" } else { hint };
            format!("Dynflare does not manage the record, so its options were not changed{hint}")
        }
        _ if is_proxied && is_private && (is_named("proxied") || is_named("source")) => {
            let hint = if is_for_browser { "" } else { "; to turn it off, set `proxied=false`" };
            format!("Cloudflare's proxy cannot reach a private IP address{hint}")
        }
        _ if !is_proxied && is_named("proxied") && only_proxies_new_name && exists => {
            "the proxy stays off, because this hostname is not new".to_owned()
        }
        _ if is_proxied && is_named("ttl") => {
            "the TTL has no effect while Cloudflare's proxy is on".to_owned()
        }
        _ => return None,
    })
}
