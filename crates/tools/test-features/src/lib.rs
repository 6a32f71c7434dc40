//! Has no code, and only turns on the features of dependencies that the tests need.
//!
//! Cargo compiles a dependency again if its features differ, and with it every crate that uses it.
//! This crate is a default member of the workspace, so `cargo run` already chooses the features of
//! `cargo test`. A build with `--package dynflare` does not get them.

// Cargo would otherwise call these dependencies unused.
use {hyper_util as _, rustix as _, rustls as _, tokio as _};
