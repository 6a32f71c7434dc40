//! `dynflare doctor`.

mod findings;
#[cfg(unix)]
mod write;
