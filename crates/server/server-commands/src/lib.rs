//! The commands `serve` and `demo`. They connect the services of `dynflare_server` with the
//! configuration and the engine.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

pub mod command;
pub mod demo;
pub mod demo_servers;
pub mod zone_updates;
