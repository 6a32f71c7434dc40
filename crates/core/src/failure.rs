//! What Dynflare remembers about failures, and what follows from that.
//!
//! * [`suspension`]: requests that a provider has forbidden. [`suspension::waits`] **decides each
//!   wait:** whether an update may be sent after a failure, and if not, until when.
//! * [`incident`]: a failing record, from the first failure to the recovery. The
//!   [scheduler](crate::scheduler) **starts and ends each incident,** and [`incident::impact`]
//!   decides whether the record is outdated meanwhile.
//! * [`problem`]: the failures with the same cause, which the status and the history both show.
//! * [`health`]: the incidents and problems in the saved state.

pub mod health;
pub mod incident;
pub mod problem;
pub mod suspension;
