//! The commands that set up Dynflare and find problems: `init`, `add` and the other changes, also in the browser,
//! `import`, `service`, `generate` and `doctor`.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

#![cfg(feature = "enabled")]

mod argument_settings;
pub mod doctor;
mod edit;
pub mod findings;
pub mod generate;
pub mod import;
pub mod init;
mod machine_report;
pub mod manage;
mod other_instances;
mod prompt;
mod providers;
pub mod reach;
pub mod service;
pub mod service_setup;
pub mod terminal;
pub mod web;
