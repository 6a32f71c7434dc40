//! Packages from npm, `PyPI` and conda-forge that some tests need, in `target/testkit`.
//!
//! `cargo xtask test` downloads them, because a plain `cargo test` must not depend on a network.

use std::path::{Path, PathBuf};

/// The directory of a package. It contains the file `complete` if the download has finished.
pub(crate) fn folder(name: &str) -> Result<PathBuf, String> {
    crate::skipped::assert_system_test();

    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../target/testkit").join(name);
    if folder.join("complete").is_file() {
        folder.canonicalize().map_err(|error| format!("{}: {error}", folder.display()))
    } else {
        Err(format!("{name} is not installed (`cargo xtask test` downloads it)"))
    }
}

/// The program of Node.js. The packages from npm were installed with it, so it exists if they do.
pub(crate) fn node() -> PathBuf {
    folder("node").expect("it is downloaded before the packages from npm").join("bin/node")
}
