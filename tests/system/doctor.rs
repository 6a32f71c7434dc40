//! `dynflare doctor` with real servers, and in simulated networks.

mod findings;
mod forwarded_https;
mod reach;
mod resolution;
#[cfg(unix)]
mod write;
