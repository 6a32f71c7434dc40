//! Finds the addresses that visitors get for a name besides this machine's. Unlike a check, this
//! also asks for the records that are not configured.

use crate::findings::Finding;
use crate::findings::FindingSubject::Record;
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_edit::name_answer::read_from_dns;
use dynflare_edit::{lookup, unconfigured};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_provider::Adapter;
use dynflare_provider::push::OmittedFamily;
use dynflare_report::address_notes::group::NoteGroup;
use dynflare_report::address_notes::text::{describe_other_family, explain_remaining_proxy};
use dynflare_report::address_notes::{
    self, AddressNote, AddressNoteKind, LookedUpRecords, advice, saving,
};
use dynflare_report::event::RecordEvent;
use dynflare_report::network_state::host_network_hint;
use dynflare_report::words::join_some;
use dynflare_round_setup::open_adapters::OpenAdapters;
use std::collections::BTreeSet;

/// The findings. `events` are those of all configured records.
pub(super) async fn check(
    settings: &Settings,
    mut state: SavedState,
    events: &[RecordEvent],
    adapters: &OpenAdapters,
    cleaner: &Cleaner,
) -> Vec<Finding> {
    saving::note_configuration(&mut state, settings);
    saving::note_events(&mut state, events, settings, cleaner);
    saving::note_earlier_removals(&mut state, settings, settings.state_dir.value.as_deref());

    let mut skipped: Vec<_> = settings.records.iter().zip(events).collect();
    skipped.retain(|(_, event)| event.outcome.is_absent() && event.is_address());
    let keys = address_notes::keys_to_look_up(&state, settings);
    let (mut findings, looked_up) = tokio::join!(
        check_skipped_families(&skipped, settings, adapters, cleaner),
        unconfigured::read(&keys, events, settings, adapters),
    );

    let mut notes = address_notes::find(&state, Some(settings), &looked_up);
    notes.extend(entry_notes(&keys, settings, adapters, cleaner));

    // The warning about a skipped family only names ordinary records.
    let warned: BTreeSet<_> = skipped.iter().map(|(_, event)| event.identity()).collect();
    let is_new = |note: &&AddressNote| !warned.contains(&note.record) || note.term.is_some();
    for group in NoteGroup::all(notes.iter().filter(is_new)) {
        let note = group.first();
        let finding = Finding::prominent_note(Record, cleaner.clean(&group.message()));
        let mut hint = note.hint.clone();
        if note.kind == AddressNoteKind::NotConfigured {
            hint.push_str(deletion_remark(&note.record.account, settings, adapters));
        }
        let hint = if note.kind == AddressNoteKind::Removed {
            Hint::command(hint, HintAction::DismissNote(group.selector()))
                .with_advice(&note.page_advice)
        } else {
            Hint::from(hint)
        };
        findings.push(finding.hint(hint.cleaned(cleaner)));
    }

    findings.extend(remaining_proxies(&looked_up, settings));

    let remembered = address_notes::find(&state, Some(settings), &LookedUpRecords::new());
    findings.extend(outdated_notes(&remembered, &notes, settings));
    findings
}

/// A note for each hostname whose entry turns the proxy off, while its other record keeps it on.
fn remaining_proxies(looked_up: &LookedUpRecords, settings: &Settings) -> Vec<Finding> {
    let direct = settings.records.iter().filter(|record| record.attributes.proxied == Some(false));
    let direct: BTreeSet<_> = direct.map(|record| (&record.account, record.name())).collect();

    let mut findings = Vec::new();
    for (AccountRrSetKey { account, key }, found) in looked_up {
        if found.is_proxied && direct.contains(&(account, &key.name)) {
            let (message, hint) = explain_remaining_proxy(key);
            findings.push(Finding::prominent_note(Record, message).hint(hint));
        }
    }
    findings
}

/// The notes about the templates and forwardings that the reads of these records have shown.
fn entry_notes(
    keys: &BTreeSet<AccountRrSetKey>,
    settings: &Settings,
    adapters: &OpenAdapters,
    cleaner: &Cleaner,
) -> Vec<AddressNote> {
    let network = dynflare_round_setup::network(settings);

    let mut notes = Vec::new();
    for key in keys {
        if let Some(Adapter::RrSets(adapter)) = adapters.get(settings, &key.account, None, &network)
        {
            let entries = adapter.provider_entries(&key.key);
            notes.extend(address_notes::of_provider_entries(key, &entries, cleaner));
        }
    }
    notes
}

/// Warns about the values of a family that this machine lacks. Some visitors use them, which the
/// user cannot see from here.
async fn check_skipped_families(
    skipped: &[(&RecordSettings, &RecordEvent)],
    settings: &Settings,
    adapters: &OpenAdapters,
    cleaner: &Cleaner,
) -> Vec<Finding> {
    let places = lookup::places(skipped.iter().map(|(record, _)| *record), settings, adapters);
    let in_dns = read_from_dns(&places, settings).await;

    let mut findings = Vec::new();
    for (record, event) in skipped {
        let existing = in_dns.get(&event.account_rrset_key()).or(event.existing.as_ref());
        let Some(existing) = existing.filter(|existing| !existing.values.is_empty()) else {
            continue;
        };

        let message = describe_other_family(
            event.key.name.as_str(),
            event.key.rtype.as_str(),
            &join_some(&existing.values),
            event.is_proxied() == Some(true),
        );
        let hint = advice::for_skipped_record(record, settings)
            + deletion_remark(&record.account, settings, adapters);
        let hint = match event.key.rtype.family().and_then(host_network_hint) {
            Some(remedy) => format!("{remedy}; otherwise, {hint}"),
            None => hint,
        };
        findings.push(Finding::warning(Record, cleaner.clean(&message)).hint(cleaner.clean(&hint)));
    }
    findings
}

/// The end of the advice to keep a family, if the provider deletes one that a request leaves out.
fn deletion_remark(account: &str, settings: &Settings, adapters: &OpenAdapters) -> &'static str {
    let adapter = adapters.get(settings, account, None, &dynflare_round_setup::network(settings));
    let replaces_name = lookup::omitted_family(adapter.as_ref()) != OmittedFamily::Kept;
    if replaces_name { "; even then, this provider may delete it with the next update" } else { "" }
}

/// Explains why `status` has a note about a removed record, and `doctor` has not.
fn outdated_notes(
    remembered: &[AddressNote],
    current: &[AddressNote],
    settings: &Settings,
) -> Vec<Finding> {
    let is_removed = |note: &&AddressNote| note.kind == AddressNoteKind::Removed;
    let existing: BTreeSet<_> =
        current.iter().filter(is_removed).map(|note| &note.record).collect();
    let gone = remembered.iter().filter(is_removed).filter(|note| !existing.contains(&note.record));

    let mut findings = Vec::new();
    for group in NoteGroup::all(gone) {
        let message =
            format!("{} no longer has the value that Dynflare last wrote", group.subject());
        let remove = advice::remove_step(&group.selector(), "--keep-records", settings);
        let hint = format!("if you no longer want to be reminded of it, {remove}");
        let hint = Hint::command(hint, HintAction::DismissNote(group.selector()));
        findings.push(Finding::prominent_note(Record, message).hint(hint));
    }
    findings
}
