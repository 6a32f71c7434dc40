//! Runs `dynflare import` with the sample files of other clients.

use crate::support::program::dynflare;
use dynflare_testkit::harness::TestOutput;
use std::fs;
use std::path::{Path, PathBuf};

pub(crate) fn samples() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/integration/import/samples")
}

/// The environment variables that the samples refer to.
pub(crate) const VARIABLES: &[(&str, &str)] =
    &[("CF_TOKEN", "from-the-environment"), ("MY_CLOUDFLARE_TOKEN", "from-the-environment")];

pub(crate) fn run(folder: &Path, arguments: &[&str]) -> TestOutput {
    dynflare(arguments).current_dir(folder).envs(VARIABLES).run_blocking()
}

#[cfg(unix)]
pub(crate) fn private(path: &Path) {
    use std::os::unix::fs::PermissionsExt;
    fs::set_permissions(path, fs::Permissions::from_mode(0o600)).expect("the test owns the file");
}

#[cfg(not(unix))]
pub(crate) fn private(_: &Path) {}
