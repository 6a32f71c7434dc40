//! The events of the network that start a check of the daemon.
#![cfg(target_os = "linux")]

mod network;
