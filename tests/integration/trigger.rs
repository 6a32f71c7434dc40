//! What starts a check of the daemon.
#![cfg(target_os = "linux")]

mod files;
