//! `dynflare doctor`.

mod findings;
mod reach;
mod resolution;
#[cfg(unix)]
mod write;
