//! The input of a round.

pub(super) mod unsaved_failures;
