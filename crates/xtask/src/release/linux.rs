//! The files of a release that are built on Linux: programs, packages, the image, and the list of dependencies.

use super::{ReleaseOptions, check_demo, check_version};
use crate::command::{is_installed, run_command};
use crate::cross::{CrossTools, Size};
use crate::files::{file_names, root, with_path};
use crate::package;
use crate::platform::{LinuxPlatform, PLATFORMS};
use std::fs;
use std::path::Path;
use std::process::Command;

/// The software bill of materials (SBOM).
const SBOM: &str = "dynflare.cdx.json";

/// What a rehearsal leaves out if its tool is missing: its name, the tool, and the command that installs it.
const OPTIONAL: [(&str, &str, &str); 4] = [
    ("deb", "dpkg-deb", "apt install dpkg"),
    ("rpm", "rpmbuild", "apt install rpm"),
    ("image", "buildah", "apt install buildah"),
    (SBOM, "cargo-cyclonedx", "cargo install --locked cargo-cyclonedx@0.5.9"),
];

/// One optimized build and its packages: the full program with deb and rpm, or the small one in the package for OpenWrt.
type Part = (&'static LinuxPlatform, Size);

fn name((platform, size): Part) -> String {
    if size == Size::Full { platform.name() } else { format!("{}-openwrt", platform.processor) }
}

/// What to build.
pub(super) struct LinuxRelease {
    tools: CrossTools,
    parts: Vec<Part>,
    /// The names in [`OPTIONAL`] whose tools are installed.
    available: Vec<&'static str>,
    left_out: Vec<String>,
}

impl LinuxRelease {
    /// Checks the options and the tools before the first build, which takes minutes.
    pub(super) fn plan(options: &ReleaseOptions) -> Result<Self, String> {
        let of_size = |size| PLATFORMS.iter().map(move |platform| (platform, size));
        let all: Vec<Part> = of_size(Size::Full).chain(of_size(Size::Small)).collect();
        let names: Vec<String> = all.iter().copied().map(name).collect();
        if let Some(unknown) = options.parts.iter().find(|part| !names.iter().any(|name| name == *part)) {
            return Err(format!("`{unknown}`: expected --tag, --include, or one of {}", names.join(", ")));
        }
        let is_chosen = |part: &Part| options.parts.is_empty() || options.parts.contains(&&*name(*part));
        let (parts, others): (Vec<Part>, Vec<Part>) = all.into_iter().partition(is_chosen);
        let tools = CrossTools::find()?;
        if let Some((platform, _)) = parts.iter().find(|(platform, _)| !is_installed(platform.emulator[0])) {
            return Err(format!(
                "{} is not installed\n  hint: run `apt install qemu-user`",
                platform.emulator[0]
            ));
        }
        let (mut available, mut left_out) = (Vec::new(), Vec::new());
        for (result, tool, command) in OPTIONAL {
            if is_installed(tool) {
                available.push(result);
            } else if options.tag.is_some() {
                return Err(format!("{tool} is not installed\n  hint: run `{command}`"));
            } else {
                left_out.push(format!("{result} (needs `{command}`)"));
            }
        }
        left_out.extend(others.into_iter().map(|part| format!("{} (not chosen)", name(part))));
        Ok(Self { tools, parts, available, left_out })
    }

    /// Builds and checks everything, and returns what was left out.
    pub(super) fn build(self, folder: &Path) -> Result<Vec<String>, String> {
        if self.available.contains(&SBOM) {
            list_dependencies(folder)?;
        }
        for part in &self.parts {
            println!("== {}", name(*part));
            self.build_part(*part, folder).map_err(|error| format!("{}: {error}", name(*part)))?;
        }
        Ok(self.left_out)
    }

    fn build_part(&self, (platform, size): Part, folder: &Path) -> Result<(), String> {
        let program = self.tools.build(root(), platform, size)?;
        package::check_static(&program)?;
        check_version(platform.emulated(&program))?;
        if size == Size::Small {
            return package::make("ipk", &program, folder).map(drop);
        }
        check_demo(platform.emulated(&program))?;
        fs::copy(&program, folder.join(format!("dynflare-{}", platform.name())))
            .map_err(with_path(&program))?;
        // The image is a file only for x86-64. The registry gets it for all platforms.
        let kinds = ["deb", "rpm"].into_iter().chain((platform.processor == "x86_64").then_some("image"));
        let mut kinds = kinds.filter(|kind| self.available.contains(kind));
        kinds.try_for_each(|kind| package::make(kind, &program, folder).map(drop))
    }
}

/// Creates the SBOM of the program.
fn list_dependencies(folder: &Path) -> Result<(), String> {
    let mut cargo = Command::new("cargo");
    cargo.current_dir(root()).args(["cyclonedx", "--format", "json", "--target", "all"]);
    run_command(cargo.args(["--override-filename", SBOM.trim_end_matches(".json")]))?;
    // The tool writes a file next to the manifest of every crate.
    let crates = root().join("crates");
    for path in
        file_names(&crates)?.iter().map(|name| crates.join(name).join(SBOM)).filter(|path| path.exists())
    {
        fs::remove_file(&path).map_err(with_path(&path))?;
    }
    let written = root().join(SBOM);
    fs::copy(&written, folder.join(SBOM)).and_then(|_| fs::remove_file(&written)).map_err(with_path(&written))
}
