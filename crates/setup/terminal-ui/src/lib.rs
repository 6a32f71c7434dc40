//! The commands that ask questions at a [`terminal`] and save a configuration: [`init`],
//! [`import`], and `add` with the other everyday tasks ([`manage`]).
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

pub mod import;
pub mod init;
pub mod manage;
mod prompt;
pub mod service_setup;
pub mod terminal;
