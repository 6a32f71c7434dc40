//! A hostname works with only an AAAA record, because the home is behind CGNAT. If it got both
//! types, visitors with IPv4 would be sent to an address that does not answer.
//!
//! A hostname that already has our address therefore keeps its record types, unless the user has
//! chosen some.

use crate::EditError;
use crate::add::candidates::{EntryCandidate, has_only_ipv4};
use crate::add::trial::{AccountTrial, note_ipv4_only};
use crate::entries::{ConfigEntries, ConfigEntry, list_names};
use crate::entry_parts::{EntryEdit, EntryHead};
use crate::file_edit::FileEdit;
use crate::lookup;
use crate::name_answer::{ADDRESS_TYPES, read_from_dns};
use crate::name_change::events_by_key;
use crate::prepared::PreparedEdit;
use dynflare_config::{RecordSelector, Settings};
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RecordType, contains_content};
use dynflare_engine::event::{ExistingValues, RecordEvent};
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::shell::quote;
use dynflare_provider::Adapter;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// What a hostname has for one type.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Content {
    Unknown,
    Nothing,
    OwnAddress,
    OtherAddress,
}

/// Why a new entry only gets one type.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Limit {
    /// The hostname works with only this type.
    ExistingType(RecordType),
    /// The other hostnames only have IPv4, and this one's AAAA record leads elsewhere.
    LikeOtherNames,
}

impl Limit {
    fn choose(ipv4: Content, ipv6: Content, prefers_ipv4: bool) -> Option<Self> {
        match (ipv4, ipv6) {
            (Content::OwnAddress, Content::Nothing) => Some(Self::ExistingType(RecordType::A)),
            (Content::Nothing, Content::OwnAddress) => Some(Self::ExistingType(RecordType::Aaaa)),
            _ if prefers_ipv4 && ipv6 != Content::OwnAddress => Some(Self::LikeOtherNames),
            _ => None,
        }
    }

    fn kept_type(self) -> RecordType {
        match self {
            Self::ExistingType(rtype) => rtype,
            Self::LikeOtherNames => RecordType::A,
        }
    }
}

impl AccountTrial<'_> {
    /// Gives both types to the candidates that would only get IPv4, but have an AAAA record. The
    /// plan then shows whether that record is ours. Returns whether there are any.
    pub(super) async fn include_existing_ipv6(
        &self,
        candidates: &mut [EntryCandidate],
        adapter: Option<&Adapter>,
        settings: &Settings,
    ) -> bool {
        let mut limited = candidates.iter_mut().collect_vec();
        limited.retain(|one| one.entry.types.is_none() && one.types != self.all_types());
        let places =
            limited.iter().map(|one| self.place(one, RecordType::Aaaa, adapter)).collect_vec();

        let in_dns = read_from_dns(&places, settings).await;
        let at_provider = lookup::records(&places).await;

        let mut has_changed = false;
        for (candidate, place, result) in itertools::izip!(limited, &places, at_provider) {
            let is_at_provider = matches!(result, Ok(Some(found)) if !found.records.is_empty());
            let is_in_dns = in_dns.get(&place.key).is_some_and(|set| !set.values.is_empty());
            if is_at_provider || is_in_dns {
                candidate.types = self.all_types();
                has_changed = true;
            }
        }
        has_changed
    }
}

/// Limits the new entries of these hostnames to the types that they should keep. `events` are their
/// planned updates, and `before` the settings without them.
pub(super) async fn keep(
    edit: &mut PreparedEdit,
    names: &BTreeSet<DomainName>,
    events: &[RecordEvent],
    before: &Settings,
) -> Result<(), EditError> {
    let settings = edit.round_settings()?;
    let entries = new_entries_with_both_types(edit, names, &settings);
    let records = entries.iter().flat_map(|entry| entry.selected.iter().copied());
    let places = lookup::places(records, &settings, &edit.draft.adapters);
    let in_dns = read_from_dns(&places, &settings).await;
    let events = events_by_key(events);
    let prefers_ipv4 = has_only_ipv4(before);

    let mut edits = BTreeMap::new();
    let mut limited: BTreeMap<Limit, Vec<String>> = BTreeMap::new();
    for entry in entries {
        let planned = ADDRESS_TYPES.map(|rtype| events.get(&entry.key(rtype)));
        let [ipv4, ipv6] =
            planned.map(|event| event.map_or(Content::Unknown, |event| content(event, &in_dns)));
        let Some(limit) = Limit::choose(ipv4, ipv6, prefers_ipv4) else { continue };

        let found_zone = planned.iter().flatten().find_map(|event| event.zone.clone());
        edits.extend(entry.edits(EntryEdit::of_head(EntryHead::Complete {
            account: entry.record.account.clone(),
            zone: entry.record.zone.clone().or(found_zone),
            types: vec![limit.kept_type()],
            name: entry.record.name().clone(),
        })));
        for dropped in ADDRESS_TYPES.into_iter().filter(|rtype| *rtype != limit.kept_type()) {
            edit.named.remove(&entry.key(dropped));
        }
        limited.entry(limit).or_default().push(entry.label);
    }

    for (limit, names) in limited {
        match limit {
            Limit::ExistingType(rtype) => edit.note_all(kept_type_note(rtype, &names)),
            Limit::LikeOtherNames => note_ipv4_only(edit, &names),
        }
    }
    if edits.is_empty() { Ok(()) } else { edit.apply(&FileEdit::ChangeEntries(edits)) }
}

/// An entry with `host_id` is left out, because its user has asked for IPv6.
fn new_entries_with_both_types<'s>(
    edit: &PreparedEdit,
    names: &BTreeSet<DomainName>,
    settings: &'s Settings,
) -> Vec<ConfigEntry<'s>> {
    let all = ConfigEntries::new(settings);
    let selectors = names.iter().map(|name| RecordSelector::for_addresses(None, name.as_str()));

    let mut entries = selectors.flat_map(|selector| all.find(&selector)).collect_vec();
    entries.retain(|entry| {
        let Some(named) = edit.named.get(&entry.record.account_rrset_key()) else { return false };
        named.is_new_entry && !named.has_option("host_id") && entry.types.len() > 1
    });
    entries
}

/// `in_dns` has the records of the providers that cannot list them.
fn content(event: &RecordEvent, in_dns: &BTreeMap<AccountRrSetKey, ExistingValues>) -> Content {
    let existing = if event.provider.is_write_only() {
        in_dns.get(&event.account_rrset_key())
    } else {
        event.existing.as_ref()
    };

    match existing {
        None => Content::Unknown,
        Some(set) if set.values.is_empty() => Content::Nothing,
        Some(set) if has_desired_value(event, set) => Content::OwnAddress,
        Some(_) => Content::OtherAddress,
    }
}

fn has_desired_value(event: &RecordEvent, existing: &ExistingValues) -> bool {
    let is_published = |value: &String| contains_content(event.key.rtype, &existing.values, value);
    // A record with another address of this machine also stays unchanged.
    event.outcome.is_unchanged() || event.desired_values().iter().any(is_published)
}

fn kept_type_note(rtype: RecordType, names: &[String]) -> Option<Hint> {
    let first = names.first()?;
    let family = rtype.family()?;

    let note = format!("only {family} is published for {}, as before", list_names(names));
    let scope = if names.len() > 1 { format!(" for {first}") } else { String::new() };
    let command = format!(
        "to add {}{scope}, run `dynflare set {} type=A+AAAA`",
        family.other(),
        quote(first)
    );
    Some(Hint::from(note).and_command(command, HintAction::set(first, "type", "A+AAAA")))
}
