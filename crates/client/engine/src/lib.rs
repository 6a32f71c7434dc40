//! Runs a [`round`]: detects the addresses, compares them with the records, and updates these.
//!
//! The engine knows neither the configuration nor the output. It receives records, adapters and
//! sources, and returns [`event`]s and [`detection`]s. [`confirm`] asks the name servers for the
//! result, and [`state`] contains what later rounds must know.
//!
//! Most decisions are in `dynflare_core`. Two kinds are here instead: those that need this
//! machine's network interfaces, and those about providers that cannot list their records.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

pub mod config_lock;
pub mod confirm;
pub mod detection;
pub mod event;
pub mod round;
pub mod state;
pub mod state_file;
mod system;
pub mod zone_listing;

pub use dynflare_net::time::clock::unix_now as now;
pub use system::seed;
