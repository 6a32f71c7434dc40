//! The files of a release that are built on Linux: programs, packages, the image, and the list of
//! dependencies.

use crate::command::{is_installed, run_command};
use crate::cross::{CrossTools, Size};
use crate::files::{root, tracked_files, with_path};
use crate::package::{self, PackageKind};
use crate::platform::LinuxPlatform;
use crate::release::{Part, check_demo, check_version};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The software bill of materials (SBOM).
const SBOM: &str = "dynflare.cdx.json";

/// A program without which a rehearsal leaves out some files, and the command that installs it.
pub(super) type PackagingTool = (&'static str, &'static str);

pub(super) const SBOM_TOOL: PackagingTool =
    ("cargo-cyclonedx", "cargo install --locked cargo-cyclonedx@0.5.9");

/// The tool that creates a package, unless every system has it.
pub(super) fn tool(kind: PackageKind) -> Option<PackagingTool> {
    match kind {
        PackageKind::Deb => Some(("dpkg-deb", "apt install dpkg")),
        PackageKind::Rpm => Some(("rpmbuild", "apt install rpm")),
        PackageKind::Image => Some(("buildah", "apt install buildah")),
        PackageKind::ImageFiles | PackageKind::Ipk => None,
    }
}

/// Fails if the program for a platform cannot be built or started.
pub(super) fn check_tools(platform: &LinuxPlatform) -> Result<(), String> {
    CrossTools::find()?;
    let emulator = platform.emulator[0];
    if !is_installed(emulator) {
        return Err(format!("{emulator} is not installed\n  hint: run `apt install qemu-user`"));
    }
    Ok(())
}

/// Builds and checks a program, and creates those of its packages whose tools are installed.
pub(super) fn build(
    platform: &'static LinuxPlatform,
    size: Size,
    folder: &Path,
) -> Result<(), String> {
    let program = CrossTools::find()?.build(root(), platform, size)?;
    package::check_static(&program)?;
    check_version(platform.emulated(&program))?;
    if size == Size::Full {
        check_demo(platform.emulated(&program))?;
        fs::copy(&program, folder.join(platform.program_name())).map_err(with_path(&program))?;
    }

    for kind in Part::Linux(platform, size).packages() {
        if tool(*kind).is_none_or(|(tool, _)| is_installed(tool)) {
            kind.make(&program, folder)?;
        }
    }
    Ok(())
}

/// Creates the SBOM of the program.
pub(super) fn list_dependencies(folder: &Path) -> Result<(), String> {
    let mut cargo = Command::new("cargo");
    cargo.current_dir(root()).args(["cyclonedx", "--format", "json", "--target", "all"]);
    run_command(cargo.args(["--override-filename", SBOM.trim_end_matches(".json")]))?;

    for path in unneeded_lists()?.iter().filter(|path| path.exists()) {
        fs::remove_file(path).map_err(with_path(path))?;
    }

    let written = root().join(SBOM);
    fs::copy(&written, folder.join(SBOM))
        .and_then(|_| fs::remove_file(&written))
        .map_err(with_path(&written))
}

/// The files that the SBOM tool may write next to the manifests of the other crates.
fn unneeded_lists() -> Result<Vec<PathBuf>, String> {
    let files = tracked_files()?;
    let folders = files.iter().filter_map(|file| file.strip_suffix("/Cargo.toml"));
    Ok(folders.map(|folder| root().join(folder).join(SBOM)).collect())
}

#[cfg(test)]
mod tests {
    use super::{root, unneeded_lists};

    #[test]
    fn only_the_sbom_of_the_program_is_kept() {
        let lists = unneeded_lists().expect("a Git repository");
        let is_deleted = |folder| lists.contains(&root().join(folder).join("dynflare.cdx.json"));

        let folders = ["", "crates/core", "crates/base/net", "examples/minimal"];
        assert_eq!(folders.map(is_deleted), [false, true, true, true]);
    }
}
