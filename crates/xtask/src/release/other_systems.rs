//! The programs of a release for macOS, Windows and FreeBSD. Each is built on its own system.

use super::{ReleaseOptions, check_demo, check_version};
use crate::command::run_command;
use crate::cross::without_package_variables;
use crate::files::{root, with_path};
use std::env::consts::{EXE_SUFFIX, OS};
use std::fs;
use std::path::Path;
use std::process::Command;

/// A system other than Linux.
struct System {
    /// Its name in `std::env::consts::OS`.
    name: &'static str,
    /// The name of the program in the release.
    file: &'static str,
    /// The platforms in Rust. The program for macOS contains the code for two.
    targets: &'static [&'static str],
    flags: &'static str,
    /// Whether a release needs this program.
    is_required: bool,
}

const SYSTEMS: &[System] = &[
    System {
        name: "macos",
        file: "dynflare-macos",
        targets: &["aarch64-apple-darwin", "x86_64-apple-darwin"],
        flags: "",
        is_required: true,
    },
    System {
        name: "windows",
        file: "dynflare-x86_64-windows.exe",
        targets: &["x86_64-pc-windows-msvc"],
        // Windows does not contain the libraries of Microsoft's compiler.
        flags: "-Ctarget-feature=+crt-static",
        is_required: true,
    },
    System {
        name: "freebsd",
        file: "dynflare-x86_64-freebsd",
        targets: &["x86_64-unknown-freebsd"],
        flags: "",
        // Dynflare has not been used on FreeBSD yet.
        is_required: false,
    },
];

/// Builds and checks the program for this system.
pub(super) fn build(folder: &Path) -> Result<(), String> {
    let system = SYSTEMS.iter().find(|system| system.name == OS);
    let system = system.ok_or_else(|| format!("releases contain no program for {OS}"))?;
    let mut built = Vec::new();
    for target in system.targets {
        let mut cargo = without_package_variables(Command::new("cargo"));
        cargo.current_dir(root()).env("RUSTFLAGS", system.flags);
        cargo.args(["build", "--locked", "--release", "--package", "dynflare", "--bin", "dynflare"]);
        run_command(cargo.args(["--target", target, "--target-dir", "target/cross"]))?;
        built.push(root().join(format!("target/cross/{target}/release/dynflare{EXE_SUFFIX}")));
    }
    let program = folder.join(system.file);
    if let [only] = &built[..] {
        fs::copy(only, &program).map_err(with_path(only))?;
    } else {
        run_command(Command::new("lipo").args(["-create", "-output"]).arg(&program).args(built))?;
    }
    check_version(Command::new(&program))?;
    check_demo(Command::new(&program))
}

/// Copies the programs that the other systems have built, and returns the missing ones.
pub(super) fn include(options: &ReleaseOptions, folder: &Path) -> Result<Vec<String>, String> {
    let mut missing = Vec::new();
    for System { name, file, is_required, .. } in SYSTEMS {
        match options.include.map(|include| Path::new(include).join(file)).filter(|path| path.exists()) {
            Some(path) => drop(fs::copy(&path, folder.join(file)).map_err(with_path(&path))?),
            None if *is_required && options.tag.is_some() => {
                return Err(format!(
                    "{file} is missing: build it on {name}, and name its folder with --include"
                ));
            }
            None => missing.push(format!("{file} (needs {name})")),
        }
    }
    Ok(missing)
}
