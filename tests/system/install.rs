//! Installation: `dynflare service`, the files that `dynflare generate` creates, Kubernetes
//! manifests, the container image, the packages for OpenWrt, NixOS and Home Assistant, Windows,
//! and the tasks for a release.

mod docker;
mod generate;
#[cfg(unix)]
mod home_assistant;
#[cfg(target_os = "linux")]
mod image;
mod kubernetes;
#[cfg(unix)]
mod nix;
#[cfg(target_os = "linux")]
mod openwrt;
#[cfg(target_os = "linux")]
mod release;
#[cfg(target_os = "linux")]
mod service;
#[cfg(target_os = "linux")]
mod windows;

use std::path::Path;

/// The root of the repository.
fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}
