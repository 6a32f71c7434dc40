//! Which address the program accepts.

mod alternation;
#[cfg(target_os = "linux")]
mod blocked_sources;
mod breaker;
mod change_during_detection;
mod choice;
mod dead_line;
mod home_ipv6;
mod named_interfaces;
#[cfg(unix)]
mod named_sources;
mod panel;
mod prefix;
mod privacy;
mod quorum;
mod silent_name_servers;
mod uplinks;
mod vpn;
mod withdrawn_prefix;
