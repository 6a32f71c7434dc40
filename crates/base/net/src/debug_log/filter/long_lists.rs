//! Shortens long lists. A zone can have thousands of records, but a reader only needs two to see
//! their format, and those of the user's hostnames.

use crate::debug_log::filter::names::Mention;

/// A list with at most this many items is complete.
const MAX_COMPLETE: usize = 3;

/// How many items at the start of a longer list are shown.
const FIRST_ITEMS: usize = 2;

/// How many further items are shown because they mention a hostname.
const MAX_MENTIONS: usize = 8;

/// Returns the items to show, and the number of the others.
pub(super) fn shorten<T>(items: Vec<T>, mention_in: impl Fn(&T) -> Mention) -> (Vec<T>, usize) {
    let count = items.len();
    if count <= MAX_COMPLETE {
        return (items, 0);
    }

    // Each record can name its zone, so that only counts if no item has a hostname.
    let mentions: Vec<Mention> = items.iter().map(mention_in).collect();
    let wanted = mentions.iter().copied().fold(Mention::Zone, Mention::max);

    let mut items = items.into_iter().zip(mentions);
    let mut shown: Vec<T> = items.by_ref().take(FIRST_ITEMS).map(|(item, _)| item).collect();
    let mentioning = items.filter(|(_, mention)| *mention == wanted).take(MAX_MENTIONS);
    shown.extend(mentioning.map(|(item, _)| item));

    let omitted = count - shown.len();
    (shown, omitted)
}
