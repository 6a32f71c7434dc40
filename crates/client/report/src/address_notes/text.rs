//! The words of the notes, which all reports share.

use crate::address_notes::{AddressNote, AddressNoteKind};
use crate::block::Block;
use crate::human::DetailLevel;
use crate::words::{join_some, pluralize};
use dynflare_core::record::RecordType;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::problem::Problem;
use itertools::Itertools;

/// How many notes a short report explains.
pub const MAX_EXPLAINED: usize = 3;

impl AddressNote {
    /// The record with its values, and what they mean for visitors.
    pub fn message(&self) -> String {
        let name = &self.record.name;
        let rtype = &self.record.rtype;
        let values = self.values_text();

        let message = match self.kind {
            AddressNoteKind::Removed => {
                let verb = if self.written.is_some() { "written" } else { "seen" };
                format!(
                    "{name} {rtype} is not in this configuration, and was last {verb} as {values}"
                )
            }
            AddressNoteKind::Unmanaged => {
                let effect = if self.proxied { PROXY_EFFECT } else { "some visitors go there" };
                describe(name, rtype, &values, effect)
            }
            AddressNoteKind::Skipped | AddressNoteKind::NotConfigured => {
                describe_other_family(name, rtype, &values, self.proxied)
            }
        };
        Cleaner::default().clean(&message)
    }

    /// The values, or what stands for them if the reader may not see them.
    pub fn values_text(&self) -> String {
        if self.values.is_empty() { "(hidden)".to_owned() } else { join_some(&self.values) }
    }

    /// The message and the hint in one line.
    pub fn sentence(&self) -> String {
        format!("{}; {}", self.message(), self.hint)
    }

    /// The note for a terminal.
    pub fn problem(&self) -> Problem {
        Problem::note(self.message()).with_hint(Cleaner::default().clean(&self.hint))
    }
}

const PROXY_EFFECT: &str = "Cloudflare's proxy may send visitors there";

/// What it means that a name has these values next to those of the other family.
pub fn describe_other_family(name: &str, rtype: &str, values: &str, is_proxied: bool) -> String {
    let effect = if is_proxied {
        PROXY_EFFECT
    } else if rtype == RecordType::A.as_str() {
        "visitors with IPv4 go there"
    } else {
        "visitors with IPv6 go there"
    };
    describe(name, rtype, values, effect)
}

fn describe(name: &str, rtype: &str, values: &str, effect: &str) -> String {
    format!("{name} also has the {rtype} record {values}, which Dynflare does not update; {effect}")
}

/// Adds to a headline how many names have notes about A or AAAA records.
pub fn with_count(headline: &str, notes: &[AddressNote]) -> String {
    let is_address = |note: &&AddressNote| {
        matches!(note.record.rtype.parse(), Ok(RecordType::A | RecordType::Aaaa))
    };

    match notes.iter().filter(is_address).map(|note| &note.record.name).unique().count() {
        0 => headline.to_owned(),
        1 => format!("{headline}; 1 name has other addresses"),
        names => format!("{headline}; {names} names have other addresses"),
    }
}

/// The notes for a terminal. Without `-v`, the first ones stand for all.
pub(crate) fn problems(notes: &[AddressNote], detail: DetailLevel) -> Vec<Problem> {
    // A single further note takes little more room than its number.
    let is_shortened = detail < DetailLevel::Verbose && notes.len() > MAX_EXPLAINED + 1;
    let (shown, hidden) = notes.split_at(if is_shortened { MAX_EXPLAINED } else { notes.len() });

    let mut problems = shown.iter().map(AddressNote::problem).collect_vec();
    if !hidden.is_empty() {
        let count = pluralize(hidden.len(), "more record");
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
