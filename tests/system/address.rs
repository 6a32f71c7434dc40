//! Which address the program accepts, in simulated networks.

#[cfg(target_os = "linux")]
mod blocked_sources;
mod change_during_detection;
mod choice;
mod dead_line;
mod home_ipv6;
mod majority;
mod named_interfaces;
mod panel;
mod quorum;
mod silent_name_servers;
mod uplinks;
mod vpn;
mod withdrawn_prefix;
