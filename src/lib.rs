//! Dynflare keeps DNS records up to date with this machine's public address. It accepts an address
//! only if a quorum of independent operators agrees.
//!
//! [`cli`] parses the command line and runs the commands. Only [`cli::run`] and
//! [`config::Environment`] are a stable interface. ARCHITECTURE.md describes the internal crates.

pub mod cli;
#[doc(hidden)]
pub mod fuzzing;

pub use dynflare_config as config;
