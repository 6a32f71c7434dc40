//! The tests of the program that need only Rust. Their servers are fakes on loopback, and they must
//! not use the system's resolver, because `cargo test` also runs where the network cannot be
//! closed.
//!
//! They are one program. A program for each subject would take longer to link, and each would have
//! to wait for its slowest test.

#[cfg(unix)]
mod accepted_but_unlisted;
mod address;
mod cli;
mod cloudflare;
mod confirm;
mod custom_providers;
mod daemon;
mod demo_nameserver;
mod doctor;
mod dyndns2;
mod fuzz_inputs;
mod import;
mod install;
mod net;
mod notify;
mod page;
mod round;
mod serve;
mod source;
mod state;
#[path = "../support/mod.rs"]
mod support;
mod tasks;
mod trigger;
mod tunnel;
mod update;
