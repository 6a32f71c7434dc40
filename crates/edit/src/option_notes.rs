//! Explains why an option does not have the effect that the user may expect.

use super::entries::list_names;
use super::options::{EntryChange, TYPE};
use super::prepared::PreparedEdit;
use dynflare_config::record::removes_option;
use dynflare_core::address::check_publishable;
use dynflare_core::record::RecordType;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_report::hint::Hint;
use itertools::Itertools as _;

/// The options that are properties of the record at the provider.
const ATTRIBUTES: [&str; 4] = ["comment", "proxied", "tags", "ttl"];

/// The notes that only depend on the configuration.
pub(super) fn before_update(changes: &[EntryChange<'_>], is_for_browser: bool) -> Vec<String> {
    let names_where = |condition: &dyn Fn(&EntryChange<'_>) -> bool| {
        changes.iter().filter(|change| condition(change)).map(|(entry, _)| entry.label.clone()).collect_vec()
    };
    let mut notes = Vec::new();

    let paused = names_where(&|(entry, options)| {
        options.get("paused").map_or(entry.record.is_paused, |value| !removes_option(("paused", value)))
    });
    if let [first, ..] = paused.as_slice() {
        let hint = format!("; to resume, run `dynflare set {first} paused=false`");
        let hint = if is_for_browser { "" } else { &hint };
        notes.push(format!(
            "the DNS records of {} stay as they are during the pause{hint}",
            list_names(&paused)
        ));
    }

    // The confirmation on the page says this already.
    for key in ATTRIBUTES.into_iter().filter(|_| !is_for_browser) {
        let names = names_where(&|(_, options)| options.get(key) == Some(""));
        let hint = if key == "proxied" { "; to turn the proxy off, set `proxied=false`" } else { "" };
        if !names.is_empty() {
            let names = list_names(&names);
            notes
                .push(format!("without the option, `{key}` of {names} stays as it is at the provider{hint}"));
        }
    }
    notes
}

/// The notes that depend on the records at the provider.
pub(super) fn after_update(edit: &PreparedEdit, events: &[RecordEvent]) -> Vec<Hint> {
    let note = |event: &RecordEvent| {
        let named = edit.named.get(&event.account_rrset_key())?;
        Some((explain(event, &named.options, edit.draft.is_for_browser)?, event.key.name.to_string()))
    };

    let names_by_note = dynflare_report::words::group(events.iter().filter_map(note));
    names_by_note.into_iter().map(|(note, names)| format!("{}: {note}", list_names(&names)).into()).collect()
}

/// `options` are the keys that the user has named.
fn explain(event: &RecordEvent, options: &[String], is_for_browser: bool) -> Option<String> {
    let is_named = |option: &str| options.iter().any(|key| key == option);
    let is_proxied = event.is_proxied() == Some(true);
    let values = event.desired.iter().flat_map(|desired| &desired.values);
    let is_private =
        values.filter_map(|value| value.parse().ok()).any(|address| check_publishable(address).is_err());
    let other_type = if event.key.rtype == RecordType::A { RecordType::Aaaa } else { RecordType::A };

    Some(match &event.outcome {
        RecordOutcome::LeftOver(family, ..) if event.named_source.is_some() => {
            let remedy = if is_for_browser {
                "change the IP versions of this name".to_owned()
            } else {
                format!("run `dynflare set {} type={other_type}`", event.key.name)
            };
            format!("the source has no {family} address, so the old one stays; to delete it, {remedy}")
        }
        RecordOutcome::Absent(family) if is_named(TYPE) => {
            format!("there is no {family} address to publish yet")
        }
        _ if is_proxied && is_private && (is_named("proxied") || is_named("source")) => {
            let hint = if is_for_browser { "" } else { "; to turn it off, set `proxied=false`" };
            format!("Cloudflare's proxy cannot reach a private address{hint}")
        }
        _ if is_proxied && is_named("ttl") => {
            "the TTL has no effect while Cloudflare's proxy is on".to_owned()
        }
        _ => return None,
    })
}
