//! `cargo xtask package`: packages an existing program with the tools of the target systems.
//!
//! The deb and rpm packages contain the same files. Their metadata is in `etc/deb` and `etc/rpm`.
//! The package for OpenWrt is in `etc/openwrt`.

mod deb;
mod image;
mod ipk;
mod rpm;
mod tree;

pub(crate) use image::ImageStore;

use crate::command::command_output;
use crate::files::{empty_directory, read_text, root, with_path};
use crate::licenses::{self, INSTALLED_LICENSES};
use crate::platform::LinuxPlatform;
use crate::version::VERSION;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A format of packages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PackageKind {
    Deb,
    /// An archive with the container image.
    Image,
    /// A directory with the files of the image.
    ImageFiles,
    Ipk,
    Rpm,
}

impl PackageKind {
    fn parse(name: &str) -> Result<Self, String> {
        match name {
            "deb" => Ok(Self::Deb),
            "image" => Ok(Self::Image),
            "image-files" => Ok(Self::ImageFiles),
            "ipk" => Ok(Self::Ipk),
            "rpm" => Ok(Self::Rpm),
            _ => Err(format!("`{name}`: expected deb, image, image-files, ipk or rpm")),
        }
    }

    /// The name of the package for this platform.
    pub(crate) fn file_name(self, platform: &LinuxPlatform) -> String {
        match self {
            Self::Deb => format!("dynflare_{VERSION}_{}.deb", platform.deb),
            Self::Image => format!("dynflare-{VERSION}.tar"),
            Self::ImageFiles => "image".to_owned(),
            Self::Ipk => format!("dynflare_{VERSION}_{}.ipk", platform.processor),
            Self::Rpm => format!("dynflare-{VERSION}-1.{}.rpm", platform.rpm),
        }
    }

    /// Creates the package in the directory `output`, and returns its path.
    pub(crate) fn make(self, program: &Path, output: &Path) -> Result<PathBuf, String> {
        let make = match self {
            Self::Deb => deb::make,
            Self::Image => image::make,
            Self::ImageFiles => image::lay_files,
            Self::Ipk => ipk::make,
            Self::Rpm => rpm::make,
        };
        let program = program.canonicalize().map_err(with_path(program))?;
        let platform = LinuxPlatform::of_program(&program)?;

        fs::create_dir_all(output).map_err(with_path(output))?;
        let package =
            output.canonicalize().map_err(with_path(output))?.join(self.file_name(platform));
        make(&program, platform, &package)?;
        Ok(package)
    }
}

/// Creates a package, and prints its path.
pub(crate) fn run(kind: &str, program: &str, output: &str) -> Result<(), String> {
    let packed = PackageKind::parse(kind)?.make(Path::new(program), Path::new(output))?;
    // Standard output contains only the path, so that scripts can use it.
    if packed.is_file() {
        eprintln!("{}", size(&packed)?);
    }
    println!("{}", packed.display());
    Ok(())
}

/// The size of a package, and its size after compression with gzip.
fn size(package: &Path) -> Result<String, String> {
    let failed = |error: std::io::Error| format!("{}: {error}", package.display());
    let octets = std::fs::metadata(package).map_err(failed)?.len();
    let sent = Command::new("gzip").arg("-c").arg(package).output().map_err(failed)?.stdout.len();
    let name = package.file_name().unwrap_or_default().to_string_lossy();
    Ok(format!("{name}: {octets} octets, {sent} compressed"))
}

/// Reads a file in `etc`.
fn text(path: &str) -> Result<String, String> {
    read_text(&root().join("etc").join(path))
}

/// Writes the licence notices of the program to their path below `root`.
fn write_licenses(root: &Path, platform: &LinuxPlatform) -> Result<(), String> {
    let (folder, _) = INSTALLED_LICENSES.rsplit_once('/').expect("the file is in a directory");
    make_directory(root, folder, 0o755)?;

    let path = root.join(INSTALLED_LICENSES);
    fs::write(&path, licenses::text(&[platform.target])?).map_err(with_path(&path))?;
    set_mode(&path, 0o644)
}

/// Whether a program needs libraries. Then it names its interpreter (ELF gABI, "Program
/// Interpreter").
fn is_dynamic(program: &Path) -> Result<bool, String> {
    Ok(command_output(Command::new("readelf").arg("-lW").arg(program))?.contains(" INTERP "))
}

/// Fails if a program needs libraries, which neither the image nor a router contains.
pub(crate) fn check_static(program: &Path) -> Result<(), String> {
    if is_dynamic(program)? {
        return Err(format!(
            "{} is dynamically linked; use `cargo xtask build`",
            program.display()
        ));
    }
    Ok(())
}

/// Copies a program without its symbols.
fn copy_program(program: &Path, installed: &Path) -> Result<(), String> {
    // A release program contains no symbols. `strip` only supports programs for this machine's
    // processor.
    if command_output(Command::new("readelf").arg("-SW").arg(program))?.contains(" .symtab ") {
        command_output(Command::new("strip").arg("-o").arg(installed).arg(program))?;
    } else {
        fs::copy(program, installed).map_err(|error| format!("{}: {error}", program.display()))?;
    }
    set_mode(installed, 0o755)
}

/// Creates a directory with this mode below `root`. Every user can read its parents, regardless of
/// the umask.
fn make_directory(root: &Path, relative: &str, mode: u32) -> Result<(), String> {
    let mut path = root.to_owned();
    fs::create_dir_all(path.join(relative))
        .map_err(|error| format!("{}: {error}", path.display()))?;
    set_mode(&path, 0o755)?;
    for part in relative.split('/') {
        path.push(part);
        set_mode(&path, 0o755)?;
    }
    set_mode(&path, mode)
}

#[cfg(unix)]
fn set_mode(path: &Path, mode: u32) -> Result<(), String> {
    fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(mode))
        .map_err(with_path(path))
}

#[cfg(not(unix))]
fn set_mode(_: &Path, _: u32) -> Result<(), String> {
    Err("packages can only be built on Linux".to_owned())
}

/// A folder for temporary files, which is deleted on drop. It is never next to the results, which
/// may be published.
struct BuildDirectory(PathBuf);

impl BuildDirectory {
    fn new(kind: &str) -> Result<Self, String> {
        let path = root().join(format!("target/packaging/{kind}-{}", std::process::id()));
        empty_directory(&path).map(|()| Self(path))
    }
}

impl Drop for BuildDirectory {
    fn drop(&mut self) {
        // The layers of buildah are read-only, so only root could delete their files.
        let deleted = command_output(Command::new("chmod").args(["-R", "u+rwX"]).arg(&self.0))
            .and_then(|_| fs::remove_dir_all(&self.0).map_err(with_path(&self.0)));
        if let Err(error) = deleted {
            eprintln!("cannot delete temporary files: {error}");
        }
    }
}
