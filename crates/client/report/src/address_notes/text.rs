//! The words of the notes, which all reports share.

use crate::address_notes::group::NoteGroup;
use crate::address_notes::{AddressNote, AddressNoteKind};
use crate::block::Block;
use crate::human::DetailLevel;
use crate::time_format::TimeFormatter;
use crate::words::{join_and, join_some, pluralize};
use dynflare_core::address::Family;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_core::saved_state::ReplacedAddress;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::problem::Problem;
use itertools::Itertools;

/// How many notes a short report explains.
pub const MAX_EXPLAINED: usize = 3;

impl AddressNote {
    /// The values, or what stands for them if the reader may not see them.
    pub fn values_text(&self) -> String {
        if self.values.is_empty() { "(hidden)".to_owned() } else { join_some(&self.values) }
    }

    pub(super) fn is_address(&self) -> bool {
        matches!(self.record.rtype.parse(), Ok(RecordType::A | RecordType::Aaaa))
    }
}

impl NoteGroup<'_> {
    /// The records with their values, and what they mean for visitors.
    pub fn message(&self) -> String {
        let first = self.first();
        let name = &first.record.name;
        let rtype = &first.record.rtype;
        let values = self.notes().iter().map(|note| note.values_text()).dedup().join(" and ");
        let term = first.term.clone().unwrap_or_else(|| record_term(rtype));

        let message = match first.kind {
            AddressNoteKind::Removed => {
                let was_written = self.notes().iter().all(|note| note.written.is_some());
                let verb = if was_written { "set to" } else { "seen as" };
                let subject = self.subject();
                let change = what_has_ended(self.notes());
                let state =
                    format!("{subject} is no longer {change}, and was last {verb} {values}");

                let replaced = self.notes().iter().filter_map(|note| note.replaced).collect_vec();
                std::iter::once(state).chain(describe_takeover("it", &replaced)).join("; ")
            }
            AddressNoteKind::Unmanaged => {
                let effect =
                    if first.proxied { PROXY_EFFECT } else { "some visitors are sent there" };
                describe(name, &term, &values, effect)
            }
            // Dynflare updates an ordinary record as soon as it has such an address again.
            AddressNoteKind::Skipped if first.term.is_none() => {
                let family = if rtype == RecordType::A.as_str() { Family::V4 } else { Family::V6 };
                format!(
                    "{name} also has the {term} {values}, which Dynflare cannot update while it has \
                     no {family} address; {}",
                    other_family_effect(rtype, first.proxied)
                )
            }
            AddressNoteKind::Skipped | AddressNoteKind::NotConfigured => {
                describe(name, &term, &values, other_family_effect(rtype, first.proxied))
            }
        };
        Cleaner::default().clean(&message)
    }

    /// The name with the types, unless both families have left with the whole name.
    pub fn subject(&self) -> String {
        let first = self.first();
        if self.notes().len() > 1 && self.is_removed_hostname() {
            return first.record.name.clone();
        }

        let types = self.notes().iter().map(|note| &note.record.rtype).join("+");
        format!("{} {types}", first.record.name)
    }

    /// The message and the hint in one line.
    pub fn sentence(&self) -> String {
        format!("{}; {}", self.message(), self.first().hint)
    }

    /// The note for a terminal.
    pub fn problem(&self) -> Problem {
        Problem::note(self.message()).with_hint(Cleaner::default().clean(&self.first().hint))
    }
}

/// Names the addresses from which Dynflare has taken over the records of a hostname, if there are
/// any, so that the user can undo a mistake.
pub fn describe_takeover(subject: &str, replaced: &[ReplacedAddress]) -> Option<String> {
    let date = TimeFormatter::local().format_date(replaced.iter().map(|one| one.at).max()?);
    let addresses = join_and(&replaced.iter().map(|one| one.address).collect_vec());

    Some(format!(
        "{subject} pointed to {addresses} until Dynflare took it over on {date}, and you can \
         restore that at your DNS provider"
    ))
}

const PROXY_EFFECT: &str = "Cloudflare's proxy may send visitors there";

/// What it means that a name has these values next to those of the other family.
pub fn describe_other_family(name: &str, rtype: &str, values: &str, is_proxied: bool) -> String {
    describe(name, &record_term(rtype), values, other_family_effect(rtype, is_proxied))
}

/// The message and the hint if this record keeps the proxy on for a hostname that should be direct.
pub fn explain_remaining_proxy(RrSetKey { name, rtype }: &RrSetKey) -> (String, String) {
    (
        format!("the proxy stays on for {name}, because its {rtype} record is proxied"),
        format!("turn off the proxy for that {rtype} record at Cloudflare, or delete the record"),
    )
}

fn other_family_effect(rtype: &str, is_proxied: bool) -> &'static str {
    if is_proxied {
        PROXY_EFFECT
    } else if rtype == RecordType::A.as_str() {
        "visitors with IPv4 are sent there"
    } else {
        "visitors with IPv6 are sent there"
    }
}

fn record_term(rtype: &str) -> String {
    format!("{rtype} record")
}

fn describe(name: &str, term: &str, values: &str, effect: &str) -> String {
    format!("{name} also has the {term} {values}, which Dynflare does not update; {effect}")
}

/// Adds to a headline how many names have other addresses, and what is no longer updated.
pub fn with_count(headline: &str, notes: &[AddressNote]) -> String {
    std::iter::once(headline.to_owned()).chain(count_clauses(notes)).join("; ")
}

/// These numbers alone.
pub fn count_clauses(notes: &[AddressNote]) -> Vec<String> {
    let (removed, mut others): (Vec<_>, Vec<_>) =
        notes.iter().partition(|note| note.kind == AddressNoteKind::Removed);
    others.retain(|note| note.is_address());

    let mut clauses = Vec::new();
    match count_names(&others) {
        0 => {}
        1 => clauses.push("1 hostname also has other IP addresses".to_owned()),
        names => clauses.push(format!("{names} hostnames also have other IP addresses")),
    }
    clauses.extend(removed_clause(&removed));
    clauses
}

fn removed_clause(removed: &[&AddressNote]) -> Option<String> {
    let (records, whole_names): (Vec<&AddressNote>, Vec<_>) =
        removed.iter().partition(|note| note.name_configured);
    let names = count_names(&whole_names);

    let subject = match (names, records.len()) {
        (0, 0) => return None,
        (names, 0) => pluralize(names, "hostname"),
        (0, records) => pluralize(records, "record"),
        (names, records) => {
            format!("{} and {}", pluralize(names, "hostname"), pluralize(records, "record"))
        }
    };
    let verb = if names + records.len() == 1 { "is" } else { "are" };
    Some(format!("{subject} {verb} no longer {}", what_has_ended(removed)))
}

/// What these removed records no longer are. Those that follow the address are still updated.
fn what_has_ended(removed: &[&AddressNote]) -> &'static str {
    if removed.iter().any(|note| note.follows) { "listed" } else { "updated" }
}

fn count_names(notes: &[&AddressNote]) -> usize {
    notes.iter().map(|note| &note.record.name).unique().count()
}

/// The notes for a terminal. Without `-v`, the first ones stand for all.
pub(crate) fn problems(notes: &[AddressNote], detail: DetailLevel) -> Vec<Problem> {
    let notes = NoteGroup::all(notes);
    // A single further note takes little more room than its number.
    let is_shortened = detail < DetailLevel::Verbose && notes.len() > MAX_EXPLAINED + 1;
    let (shown, hidden) = notes.split_at(if is_shortened { MAX_EXPLAINED } else { notes.len() });

    let mut problems = shown.iter().map(NoteGroup::problem).collect_vec();
    if !hidden.is_empty() {
        let count = pluralize(hidden.iter().flat_map(NoteGroup::notes).count(), "more record");
        problems.push(Problem::note(format!("{count} have notes; `-v` shows all")));
    }
    problems
}

/// The same as a part of the standard output.
pub(crate) fn block(notes: &[AddressNote], detail: DetailLevel) -> Option<Block> {
    if notes.is_empty() {
        return None;
    }
    Some(Block::Text(problems(notes, detail).iter().join("\n")))
}
