//! Dynflare keeps DNS records up to date with this machine's public address. It accepts an address only if a
//! quorum of independent operators agrees.
//!
//! One run is one round. [`cli`] parses the command line, [`config`] creates [`config::Settings`] from file,
//! environment and arguments, and [`round`] does the rest: it queries a panel of operators through [`dynflare_source`],
//! lists the records through the adapters in [`dynflare_provider`] at the same time, lets `dynflare_core` decide on the
//! changes, and applies them through the adapters. The results go to [`report`], which contains the wording.
//!
//! These modules are based on [`dynflare_net`] for all connections, [`state_file`] for the state between runs,
//! [`history`] for past events, and [`dynflare_net::secret`] for confidential values. `demo` simulates the external
//! services on loopback.
//!
//! ARCHITECTURE.md shows where each part is, and how a round passes through them.
//!
//! Only [`cli::run`] and [`config::Environment`] are for other programs. Everything else is internal, and can change in any
//! version.

pub mod cli;
pub mod config;
pub mod confirm;
pub mod daemon;
#[cfg(feature = "serve")]
pub mod demo;
pub mod discovery;
#[cfg(feature = "setup")]
pub mod doctor;
#[doc(hidden)]
pub mod fuzzing;
pub mod history;
mod kubernetes;
pub mod notify;
pub mod page;
pub mod report;
pub mod round;
pub mod setup;
pub mod state_file;
mod state_writer;
pub mod status_server;
#[cfg(feature = "serve")]
pub mod zone_updates;
