//! The files for an installation. `tests/system/install` uses them.

mod generate;

use std::path::Path;

/// The root of the repository.
fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}
