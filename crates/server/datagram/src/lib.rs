//! Answers UDP datagrams on plain threads. Datagrams are received in batches and answered from the
//! address to which they were sent.
//!
//! A socket bound to a wildcard address would otherwise answer from an address that the system
//! chooses. A client that sent its request to another one would ignore that answer. [`bind`] opens
//! sockets, and [`DatagramServer`] serves them with a handler. A waiting thread uses no CPU time.
//!
//! Source addresses can be forged, so that answers hit a victim. [`KeyedRateLimiter`] limits such
//! abuse.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

mod bind;
mod joined_thread;
mod rate;
mod server;
mod stop;

pub use bind::{bind, distinct_addresses};
pub use joined_thread::JoinedThread;
pub use rate::{AllowedRate, KeyedRateLimiter, client_subnet};
pub use server::{DatagramServer, IncomingDatagram};
