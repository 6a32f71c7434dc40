//! Tells the user about unlisted hostnames, and how to add them.

use crate::entries::list_names;
use crate::unlisted_names::{MAX_OFFERED, UnlistedName};
use dynflare_config::Settings;
use dynflare_messages::hint::Hint;
use dynflare_report::unlisted_names;
use dynflare_report::words::join_and;
use dynflare_unlisted::follow::FollowingHostnames;
use dynflare_unlisted::further_zones::MAX_ZONES;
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
    notes_with_names(names, settings).into_iter().map(|(note, _)| note).collect()
}

/// The same notes with the way to end them, because `doctor` repeats them.
pub(super) fn describe_for_doctor(
    names: &[UnlistedName],
    settings: &Settings,
) -> Vec<UnlistedNote> {
    let mut notes = Vec::new();
    for (note, names) in notes_with_names(names, settings) {
        let marked = names.iter().filter(|name| name.is_marked).count();
        let dismissal = unlisted_names::dismissal_hint(names.len(), marked, Some(settings));
        notes.push(UnlistedNote { hint: note.hint.with_detail(dismissal), ..note });
    }
    notes
}

/// The note of `doctor` about the hostnames that `update_unlisted` would change.
pub(super) fn describe_following(
    following: &FollowingHostnames,
    settings: &Settings,
) -> Option<UnlistedNote> {
    if following.is_empty() {
        return None;
    }

    let names = following.keys().take(MAX_OFFERED).map(ToString::to_string).collect();
    let message = format!(
        "{} will follow your IP address, because `update_unlisted` is on",
        join_with_rest(names, following.len())
    );
    let mark = unlisted_names::foreign_mark(Some(settings));
    let hint = format!("to keep a hostname out, write `{mark}` into the comment of its record");
    Some(UnlistedNote { message, hint: hint.into() })
}

/// The note of `doctor` if `update_unlisted` leaves out the further zones of an account.
pub(super) fn describe_large_account() -> UnlistedNote {
    let message = format!(
        "your account has more than {MAX_ZONES} domains, so unlisted hostnames only follow in \
         those with a listed hostname"
    );
    UnlistedNote { message, hint: "add one hostname of each domain that should follow".into() }
}

fn notes_with_names<'n>(
    names: &'n [UnlistedName],
    settings: &Settings,
) -> Vec<(UnlistedNote, Vec<&'n UnlistedName>)> {
    let (current, outdated): (Vec<_>, Vec<_>) =
        names.iter().partition(|name| name.previous.is_empty());

    let mut notes = Vec::new();
    if !current.is_empty() {
        notes.push((current_address_note(&current, settings), current));
    }
    if !outdated.is_empty() {
        notes.push((previous_address_note(&outdated, settings), outdated));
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
    let shown = names.iter().take(MAX_SHOWN).map(|one| one.name.to_string()).collect();
    join_with_rest(shown, names.len())
}

/// The first of `count` hostnames, and the number of the others.
fn join_with_rest(mut shown: Vec<String>, count: usize) -> String {
    if count > shown.len() {
        shown.push(format!("{} more", count - shown.len()));
    }
    join_and(&shown)
}

fn adding_hint(condition: &str, names: &[&UnlistedName], settings: &Settings) -> Hint {
    let entries = names.iter().take(MAX_OFFERED).map(|name| name.entry()).collect_vec();
    let list = unlisted_names::record_list(settings);
    unlisted_names::adding_hint(condition, &entries, names.len(), &list, Some(settings))
}
