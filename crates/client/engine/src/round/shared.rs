//! What the two kinds of providers share. Both update an [`UpdateBatch`](batch::UpdateBatch) at a
//! time:
//!
//! 1. [`batch`] sets aside the records without an address, and passes on the others.
//! 2. [`decision`] prepares the facts with which core decides about a record.
//! 3. [`write_permit`] guards each write.
//! 4. [`refused_ipv6`] marks the failures that only IPv6 may have caused.
//! 5. [`other_addresses`] finds what visitors also get from a record.

pub(super) mod batch;
pub(super) mod decision;
pub(super) mod other_addresses;
pub(super) mod refused_ipv6;
pub(super) mod saved_reply;
pub(super) mod write_permit;
