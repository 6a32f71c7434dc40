//! Installs Dynflare as a [`service`], or can [`generate`] the files for that.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

pub mod argument_settings;
pub mod generate;
pub mod service;
