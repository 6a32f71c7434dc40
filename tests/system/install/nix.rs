//! Parses the files for Nix and NixOS.

use crate::install::root;
use dynflare_testkit::harness::TestOutput;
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
        nix.arg("--parse").arg(root().join(file)).env("NIX_REMOTE", "dummy://");
        let ran = TestOutput::of(&mut nix).exits(0);
        assert!(ran.stdout.contains("services"), "{file}: {}", ran.stdout);
    }
}
