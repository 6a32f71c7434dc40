//! The binary that Cargo has built for the tests.

use dynflare_testkit::harness::TestCommand;
use std::ffi::OsStr;
use std::path::Path;

/// The path of the binary, for a test that copies it or names it in a script.
pub(crate) const BINARY: &str = env!("CARGO_BIN_EXE_dynflare");

/// Dynflare with these arguments, and without any environment variables.
pub(crate) fn dynflare(arguments: impl IntoIterator<Item: AsRef<OsStr>>) -> TestCommand {
    TestCommand::new(BINARY).args(arguments)
}

/// A value for `PATH` with which a shell finds `dynflare`.
pub(crate) fn search_path() -> String {
    let folder = Path::new(BINARY).parent().expect("a folder");
    format!("{}:/usr/bin:/bin", folder.display())
}
