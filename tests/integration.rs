//! All integration tests in one program. A program for each folder would take longer to link, and
//! each would have to wait for its slowest test.

mod address;
#[cfg(target_os = "linux")]
mod advice;
mod cli;
mod cloudflare;
mod confirm;
mod custom_providers;
mod daemon;
#[cfg(target_os = "linux")]
mod days;
mod demo_nameserver;
mod doctor;
mod dyndns2;
mod fuzz_inputs;
mod homes;
mod import;
mod install;
#[cfg(target_os = "linux")]
mod kubernetes;
mod net;
mod notify;
mod page;
mod rfc2136;
mod round;
mod serve;
mod service;
mod source;
mod state;
mod support;
mod tasks;
mod trigger;
mod tunnel;
mod update;
