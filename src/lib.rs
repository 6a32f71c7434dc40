//! Dynflare keeps DNS records up to date with this machine's public address. It accepts an address
//! only if a quorum of independent operators agrees.
//!
//! [`cli`] parses the command line and runs the commands. The other modules are internal crates,
//! which ARCHITECTURE.md describes. Only [`cli::run`] and [`config::Environment`] are a stable
//! interface.

pub mod cli;
#[doc(hidden)]
pub mod fuzzing;

pub use dynflare_config as config;
pub use dynflare_daemon::{self as daemon, page, status_server};
pub use dynflare_engine::{confirm, round, state_file};
pub use dynflare_notify as notify;
pub use dynflare_report::{self as report, history};
#[cfg(feature = "serve")]
pub use dynflare_server_commands::demo_servers as demo;
