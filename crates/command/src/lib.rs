//! What the commands share: their [`options`], [`output`], errors and [`exit`] codes, and the way to save files
//! ([`output_file`]).
//!
//! [`check`], [`detection`] and [`status`] are here because the setup commands show their results, too.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

mod access_report;
pub mod background_writer;
pub mod check;
mod contacts;
pub mod daemon_config;
#[cfg(unix)]
pub mod daemon_user;
pub mod detection;
pub mod event_logger;
pub mod exit;
pub mod failure;
#[cfg(unix)]
pub mod handover;
pub mod options;
pub mod output;
pub mod output_file;
pub mod progress;
pub mod runtime;
pub mod sandbox;
#[cfg(unix)]
pub mod service_access;
pub mod service_identity;
#[cfg(unix)]
pub mod service_secrets;
pub mod state_dirs;
pub mod status;
pub mod table;
pub mod terminal;
