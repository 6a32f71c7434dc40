//! The tests that need more than Rust: real servers, containers, machines, browsers, a terminal,
//! root, or a closed network. The slow tests, such as simulated days, are also here.
//!
//! Plain `cargo test` does not compile them. `cargo xtask test` installs what they need and runs
//! them; afterwards, `cargo test --test system NAME` runs some of them.

mod address;
mod advice;
mod cli;
mod cloudflare;
mod confirm;
mod custom_providers;
mod daemon;
mod days;
mod demo_nameserver;
mod doctor;
mod dyndns2;
mod homes;
mod import;
mod install;
mod kubernetes;
mod net;
mod network_lab;
mod notify;
mod page;
mod rfc2136;
mod serve;
mod service;
mod source;
mod state;
#[path = "../support/mod.rs"]
mod support;
mod tasks;
mod trigger;
mod tunnel;
mod update;
