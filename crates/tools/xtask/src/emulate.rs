//! `cargo xtask emulate`: tests the program for another processor on this machine, with QEMU.

use crate::command::run_command;
use crate::cross::{CrossTools, Size};
use crate::files::root;
use crate::platform::LinuxPlatform;

/// The tests of the decisions and of the network code. Those that try all combinations take too
/// long in the emulator. A test cannot start its own program either, unless the kernel has been
/// told to run it with QEMU (`binfmt_misc`).
const TESTS: [&str; 11] = [
    "--package=dynflare-core",
    "--package=dynflare-net",
    "--lib",
    "--no-fail-fast",
    "--",
    "--skip",
    "::laws::",
    "--skip",
    "::lives::",
    "--skip",
    "system::worker::tests::a_panic_ends_the_process",
];

/// The demo detects an address, decides, and updates a record at its own name server.
const DEMO: [&str; 5] = ["--bin", "dynflare", "--", "demo", "--once"];

/// Builds and runs the demo and the tests.
pub(crate) fn run(platform: &str) -> Result<(), String> {
    let platform = LinuxPlatform::find(platform)?;
    let tools = CrossTools::find()?;
    let runner = format!("target.{}.runner={:?}", platform.target, platform.emulator);
    for (command, arguments) in [("run", &DEMO[..]), ("test", &TESTS)] {
        run_command(
            tools
                .cargo(command, root(), platform, Size::Full)
                .args(["--config", &runner])
                .args(arguments),
        )?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::TESTS;
    use crate::files::{read_text, root, tracked_files};

    #[test]
    fn the_tests_that_start_their_own_program_are_skipped() {
        let mut modules = Vec::new();
        for file in tracked_files().expect("a Git repository") {
            let folders = ["crates/core/src/", "crates/base/net/src/"];
            if let Some(path) = folders.iter().find_map(|folder| file.strip_prefix(folder))
                && read_text(&root().join(&file)).is_ok_and(|text| text.contains("current_exe()"))
            {
                modules.push(path.trim_end_matches(".rs").replace('/', "::"));
            }
        }

        assert_ne!(modules, [""; 0]);
        for module in modules {
            assert!(TESTS.iter().any(|filter| filter.starts_with(&module)), "{module}");
        }
    }
}
