//! Everything behind `dynflare serve`.
//!
//! [`server`] starts all parts with their [`options`] and applies changes. [`handlers`] routes HTTP
//! requests to [`echo`] and [`update`], [`name_server`] runs the name server, [`acme`] gets the
//! certificate, [`stun`] answers STUN requests, and `health` serves the status. [`database`]
//! contains what several instances share.
//!
//! The program writes the records: it implements [`update::handler::ZoneWriter`]. Nothing here
//! reads the configuration, prints, or ends the process.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

pub mod acme;
pub mod connect_back;
pub mod database;
pub mod echo;
pub mod event;
pub mod handlers;
mod health;
mod https_identity;
pub mod name_server;
pub mod options;
pub mod server;
pub mod sockets;
mod start_error;
pub mod stun;
pub mod update;

pub use start_error::ServerStartError;
