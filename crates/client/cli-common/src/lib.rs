//! What the commands share: their [`options`], [`output`], errors and [`exit`] codes,
//! [`privileges`], and the way to save files ([`output_file`]).
//!
//! [`check`], [`detection`] and [`status`] are here because the setup commands show their results,
//! too.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

pub mod background_writer;
pub mod check;
pub mod daemon_config;
pub mod debug_output;
pub mod detection;
pub mod event_logger;
pub mod exit;
pub mod failure;
pub mod kick;
#[cfg(feature = "setup")]
pub mod machine_report;
pub mod notification_targets;
#[cfg(feature = "setup")]
pub mod obsolete_units;
pub mod options;
#[cfg(feature = "setup")]
pub mod other_instances;
pub mod output;
pub mod output_file;
pub mod privileges;
pub mod progress;
pub mod reader_files;
pub mod runtime;
#[cfg(windows)]
pub mod service_log;
pub mod state_dirs;
pub mod status;
pub mod table;
pub mod taken_ports;
pub mod terminal;
