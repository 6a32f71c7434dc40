//! The program and its parts in a small simulated Internet of network namespaces with real servers.
//!
//! Each kind of source has its own file. The tests need root, `ip` and `nft`, and are reported as skipped without
//! them.

mod address_choice;
mod all_sources;
mod change_during_detection;
mod docker;
mod forged_responses;
mod home_ipv6;
mod interface;
mod named_interfaces;
mod panel;
mod reach;
mod router;
mod running;
mod self_test;
mod silent_name_servers;
mod triggers;
mod uplinks;
mod vpn;
mod whoami;
mod zone_search;

use dynflare_testkit::lab::{Lab, LabHost};
use std::process::Output;

/// Runs the program on a host without environment variables.
fn dynflare(lab: &Lab, place: LabHost, arguments: &[&str]) -> Output {
    let mut command = lab.command_in(place, "env");
    command.arg("-i").arg(env!("CARGO_BIN_EXE_dynflare")).args(arguments);
    command.output().expect("the program can be started")
}

/// Standard output, followed by standard error.
fn combined_output(output: &Output) -> String {
    [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes)).concat()
}
