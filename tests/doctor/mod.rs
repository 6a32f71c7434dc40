//! `dynflare doctor`.

mod findings;
mod reach;
#[cfg(unix)]
mod write;
