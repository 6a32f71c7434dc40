//! `dynflare doctor`.

mod findings;
mod forwarded_https;
mod reach;
mod resolution;
#[cfg(unix)]
mod write;
