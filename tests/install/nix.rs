//! Parses the files for Nix and NixOS.

use crate::install::{root, text};
use dynflare_testkit::requirements::installed;
use std::process::Command;

#[test]
fn nix_can_read_the_flake_and_the_module_for_nixos() {
    if !installed(&["nix-instantiate"]) {
        return;
    }
    for file in ["flake.nix", "etc/nixos/module.nix"] {
        let mut nix = Command::new("nix-instantiate");
        // Without a store, Nix needs no privileges.
        let ran = nix.arg("--parse").arg(root().join(file)).env("NIX_REMOTE", "dummy://").output();
        let ran = ran.expect("Nix is installed");
        assert!(ran.status.success(), "{file}: {}", text(&ran.stderr));
        assert!(text(&ran.stdout).contains("services"), "{file}: {}", text(&ran.stdout));
    }
}
