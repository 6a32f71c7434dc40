//! Derives the values that each record should have:
//!
//! 1. [`waiting_records`] hands out a record as soon as its detections have ended.
//! 2. [`evidence`] chooses its uplinks, and collects their addresses.
//! 3. [`target`] derives its values from them. [`absence`] handles a record without an address.

pub(super) mod absence;
pub(super) mod evidence;
pub(super) mod target;
pub(super) mod waiting_records;
