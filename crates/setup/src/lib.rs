//! The commands that set up Dynflare and find problems: `init`, `import`, `service`, `generate` and `doctor`.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

#![cfg(feature = "enabled")]

mod argument_settings;
pub mod doctor;
pub mod findings;
pub mod generate;
pub mod import;
pub mod init;
mod other_instances;
mod output_file;
pub mod service;
