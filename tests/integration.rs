//! All integration tests in one program. A program for each folder would take longer to link, and each would have to
//! wait for its slowest test.

mod cli;
mod cloudflare;
mod confirm;
mod custom_providers;
mod demo_nameserver;
mod dyndns2;
mod fuzz_inputs;
mod homes;
mod import;
mod install;
#[cfg(target_os = "linux")]
mod kubernetes;
mod lab;
mod machine;
mod net;
mod notify;
mod page;
mod rfc2136;
mod round;
mod scenario;
mod serve;
mod simulation;
mod source;
mod trigger;
mod tunnel;
