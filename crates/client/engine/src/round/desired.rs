//! Derives the values that each record should have.

pub(super) mod absence;
pub(super) mod evidence;
pub(super) mod waiting_records;
