//! Tells the user about unlisted hostnames, and how to add them.

use crate::entries::list_names;
use crate::unlisted_names::{MAX_OFFERED, UnlistedName};
use dynflare_config::Settings;
use dynflare_messages::hint::Hint;
use dynflare_report::unlisted_names;
use dynflare_report::words::join_and;
use itertools::Itertools as _;

const MAX_SHOWN: usize = 5;

/// A note about one or more unlisted hostnames.
pub struct UnlistedNote {
    /// What the user should know.
    pub message: String,
    /// How to add the hostnames.
    pub hint: Hint,
}

/// The hostnames with a previous address get their own note, because they may be on another server.
pub(crate) fn describe(names: &[UnlistedName], settings: &Settings) -> Vec<UnlistedNote> {
    let (current, outdated): (Vec<_>, Vec<_>) =
        names.iter().partition(|name| name.previous.is_empty());

    let mut notes = Vec::new();
    if !current.is_empty() {
        notes.push(current_address_note(&current, settings));
    }
    if !outdated.is_empty() {
        notes.push(previous_address_note(&outdated, settings));
    }
    notes
}

fn current_address_note(names: &[&UnlistedName], settings: &Settings) -> UnlistedNote {
    let (verb, pronoun) = if names.len() == 1 { ("has", "it") } else { ("have", "them") };
    let message = format!(
        "{} also {verb} your IP address, but will not be updated when it changes",
        subject(names)
    );

    let condition = format!("unless another client updates {pronoun}");
    UnlistedNote { message, hint: adding_hint(&condition, names, settings) }
}

fn previous_address_note(names: &[&UnlistedName], settings: &Settings) -> UnlistedNote {
    let (verb, pronoun) = if names.len() == 1 { ("points", "it") } else { ("point", "they") };
    let message = format!(
        "{} still {verb} to {}, as your hostnames did before, and will not be updated",
        subject(names),
        list_names(names.iter().flat_map(|name| &name.previous))
    );

    let condition = format!("if {pronoun} should point to this machine");
    UnlistedNote { message, hint: adding_hint(&condition, names, settings) }
}

fn subject(names: &[&UnlistedName]) -> String {
    let mut shown = names.iter().take(MAX_SHOWN).map(|one| one.name.to_string()).collect_vec();
    if names.len() > MAX_SHOWN {
        shown.push(format!("{} more", names.len() - MAX_SHOWN));
    }
    join_and(&shown)
}

fn adding_hint(condition: &str, names: &[&UnlistedName], settings: &Settings) -> Hint {
    let entries = names.iter().take(MAX_OFFERED).map(|name| name.entry()).collect_vec();
    let list = unlisted_names::record_list(settings);
    unlisted_names::adding_hint(condition, &entries, names.len(), &list, Some(settings))
}
