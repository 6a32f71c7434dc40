//! The ownership mark: a word in the comment of a record that shows which instance manages it.
//!
//! At the only provider with record attributes, comments are the only field that every plan offers.
//! They are short, so the mark is a single word, which can be anywhere in the comment.

use alloc::borrow::ToOwned;
use alloc::string::String;
use core::fmt;

/// The word that marks a record.
const MARKER: &str = "dynflare";

/// The owner that users write by hand to keep Dynflare away from a record.
const OTHER: &str = "other";

/// The longest owner.
const MAX_LENGTH: usize = 32;

/// The mark of one instance: `dynflare`, or `dynflare:OWNER` if several instances manage the same
/// names.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct OwnerMark(Option<String>);

/// The text is not a valid owner: 1 to 32 of `A-Z a-z 0-9 _ -`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OwnerNameError;

impl fmt::Display for OwnerNameError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an owner must consist of 1 to 32 letters, digits, `_` or `-`")
    }
}

impl core::error::Error for OwnerNameError {}

/// The ownership that a record's comment indicates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ownership {
    /// It contains the mark of this instance and no other.
    Ours,
    /// It contains the mark of another instance.
    Others,
    /// It contains no mark.
    None,
}

impl OwnerMark {
    /// The mark without an owner.
    pub fn unnamed() -> Self {
        Self(None)
    }

    /// The mark of `owner`.
    pub fn of(owner: &str) -> Result<Self, OwnerNameError> {
        let is_valid = (1..=MAX_LENGTH).contains(&owner.len()) && owner.chars().all(is_owner);
        if is_valid { Ok(Self(Some(owner.to_owned()))) } else { Err(OwnerNameError) }
    }

    /// Whether the mark has an owner name.
    pub fn is_named(&self) -> bool {
        self.0.is_some()
    }

    /// Finds the mark in a comment. Upper and lower case differ. The mark must be a separate word,
    /// so `dynflare.example.org` does not count. If the comment also contains the mark of another
    /// instance, the record belongs to that one: in case of doubt, this instance does not touch a
    /// record.
    pub fn ownership_of(&self, comment: &str) -> Ownership {
        let mut found = Ownership::None;
        for owner in owners_in(comment) {
            if owner != self.0.as_deref() {
                return Ownership::Others;
            }
            found = Ownership::Ours;
        }
        found
    }

    /// Whether a comment has a mark with the name of another owner. Unlike the plain mark, that
    /// cannot come from an earlier installation of this instance.
    pub fn is_other_owner_named(&self, comment: &str) -> bool {
        let own = self.0.as_deref();
        owners_in(comment).flatten().any(|owner| Some(owner) != own)
            || self.is_marked_as_other(comment)
    }

    /// Whether a comment has the mark `dynflare:other` in any spelling, and this instance has
    /// another name.
    pub fn is_marked_as_other(&self, comment: &str) -> bool {
        let is_called_other = self.0.as_deref().is_some_and(|own| own.eq_ignore_ascii_case(OTHER));
        !is_called_other && has_typed_other_mark(comment)
    }
}

/// Whether a comment has `dynflare:other` as people type it: a phone starts with a capital, and
/// adds a space after the colon. With any other word, `dynflare: NAS` is the plain mark and a note.
fn has_typed_other_mark(comment: &str) -> bool {
    let comment = comment.to_ascii_lowercase().replace("dynflare: ", "dynflare:");
    owners_in(&comment).any(|owner| owner == Some(OTHER))
}

/// The owner of each mark in a comment. `None` stands for the plain mark.
fn owners_in(comment: &str) -> impl Iterator<Item = Option<&str>> {
    comment.match_indices(MARKER).filter_map(|(at, _)| {
        let (before, rest) = (&comment[..at], &comment[at + MARKER.len()..]);
        if !before.chars().next_back().is_none_or(ends_word) {
            return None;
        }

        let owner =
            rest.strip_prefix(':').map(|rest| rest.split(|c| !is_owner(c)).next().unwrap_or(""));
        let owner = owner.filter(|owner| !owner.is_empty());
        let after = owner.map_or(rest, |owner| &rest[1 + owner.len()..]);
        starts_anew(after).then_some(owner)
    })
}

impl fmt::Display for OwnerMark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(MARKER)?;
        self.0.as_ref().map_or(Ok(()), |owner| write!(f, ":{owner}"))
    }
}

fn is_owner(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '_' | '-')
}

/// Whether a word can begin after this character. Characters that occur inside names, paths and
/// addresses do not separate words.
fn ends_word(c: char) -> bool {
    !(c.is_alphanumeric() || matches!(c, '_' | '-' | '.' | ':' | '/' | '@'))
}

/// Whether a word ends before `rest`. A dot or colon only ends it if the next character is a
/// separator or the text ends.
fn starts_anew(rest: &str) -> bool {
    let rest = rest.strip_prefix(['.', ':']).unwrap_or(rest);
    rest.chars().next().is_none_or(ends_word)
}

#[cfg(test)]
mod tests;
