//! Creates a container image from a static program, with `buildah`.
//!
//! `etc/container/Containerfile` describes the image. It also builds the image from a clone, and
//! then only uses [`lay_files`].

use crate::command::command_output;
use crate::files::{read_text, root, with_path};
use crate::package::{BuildDirectory, check_static, copy_program, make_directory, write_licenses};
use crate::platform::LinuxPlatform;
use crate::version::VERSION;
use std::fs;
use std::path::Path;
use std::process::Command;

/// Files of the build system that the image contains, and the packages that install them. Without
/// the first one, the program would use its built-in CA certificates, which are as old as the
/// program.
const SYSTEM_FILES: &[(&str, &str)] =
    &[("/etc/ssl/certs/ca-certificates.crt", "ca-certificates"), ("/usr/share/zoneinfo", "tzdata")];

/// Copies of all time zones, for other conventions. The program does not use them.
const OTHER_TIME_ZONES: [&str; 2] = ["usr/share/zoneinfo/posix", "usr/share/zoneinfo/right"];

/// Creates an archive with the image.
pub(super) fn make(program: &Path, platform: &LinuxPlatform, archive: &Path) -> Result<(), String> {
    let store = ImageStore::new()?;
    let tag = format!("dynflare:{VERSION}");
    store.build(program, platform, &["--tag", &tag])?;
    if archive.exists() {
        fs::remove_file(archive).map_err(with_path(archive))?;
    }
    store.run(&["push", "--quiet", &tag, &format!("docker-archive:{}:{tag}", archive.display())])
}

/// Images for several platforms, in a folder that is deleted on drop.
pub(crate) struct ImageStore(BuildDirectory);

impl ImageStore {
    pub(crate) fn new() -> Result<Self, String> {
        BuildDirectory::new("image").map(Self)
    }

    /// Builds an image with this program. The options contain its name.
    pub(crate) fn build(
        &self,
        program: &Path,
        platform: &LinuxPlatform,
        options: &[&str],
    ) -> Result<(), String> {
        let files = BuildDirectory::new("image-files")?;
        lay_files(program, platform, &files.0.join("image"))?;
        let file = root().join("etc/container/Containerfile").display().to_string();
        let folder = files.0.display().to_string();
        let context = format!("build={folder}");
        // A fixed timestamp makes the image reproducible. Only the Docker format supports
        // HEALTHCHECK.
        let build = ["build", "--isolation", "chroot", "--timestamp", "0", "--format", "docker"];
        let input = [
            "--platform",
            platform.container,
            "--build-context",
            &context,
            "--file",
            &file,
            &folder,
        ];
        self.run(&[&build[..], options, &input].concat())
    }

    /// Pushes a list of images under this name and tag, and returns its digest.
    pub(crate) fn push_list(&self, list: &str, destination: &str) -> Result<String, String> {
        let digest = self.0.0.join("digest");
        // The OCI format, which is the default, has no HEALTHCHECK.
        let push = [
            "manifest",
            "push",
            "--all",
            "--format",
            "v2s2",
            "--digestfile",
            &digest.to_string_lossy(),
        ];
        self.run(&[&push[..], &[list, &format!("docker://{destination}")]].concat())?;
        pushed_digest(destination, &read_text(&digest)?)
    }

    /// Runs buildah with these images.
    pub(crate) fn run(&self, arguments: &[&str]) -> Result<(), String> {
        let mut buildah = Command::new("buildah");
        buildah.env("STORAGE_DRIVER", "vfs");
        buildah.arg("--root").arg(self.0.0.join("root")).arg("--runroot").arg(self.0.0.join("run"));
        command_output(buildah.args(arguments)).map(drop)
    }
}

/// The digest that buildah has saved. After a failed push, version 1.28 reports success and saves
/// an empty one.
fn pushed_digest(destination: &str, saved: &str) -> Result<String, String> {
    if !saved.starts_with("sha256:") {
        return Err(format!(
            "cannot push {destination}\n  hint: check the connection and `buildah login`"
        ));
    }
    Ok(saved.trim().to_owned())
}

/// Creates the directory `image` with all files of the image.
pub(super) fn lay_files(
    program: &Path,
    platform: &LinuxPlatform,
    image: &Path,
) -> Result<(), String> {
    make_directory(image, "usr/bin", 0o755)?;
    let installed = image.join("usr/bin/dynflare");
    check_static(program)?;
    copy_program(program, &installed)?;
    write_licenses(image, platform)?;
    for (path, package) in SYSTEM_FILES {
        if !Path::new(path).exists() {
            return Err(format!("{path} does not exist: install the package {package}"));
        }
        let parent =
            Path::new(path.trim_start_matches('/')).parent().expect("no path is a single name");
        make_directory(image, &parent.to_string_lossy(), 0o755)?;
        // Time zones with several names are symbolic links.
        command_output(Command::new("cp").args(["-R", "-P", "-p", path]).arg(image.join(parent)))?;
    }
    for path in OTHER_TIME_ZONES.map(|path| image.join(path)) {
        if path.exists() {
            fs::remove_dir_all(&path).map_err(|error| format!("{}: {error}", path.display()))?;
        }
    }
    add_old_time_zones(&image.join("usr/share/zoneinfo"))?;

    // A new volume inherits the permissions of this directory. Every user must be able to write to
    // it, because the program can run as any user.
    make_directory(image, "var/lib/dynflare", 0o1777)
}

/// Adds names such as `US/Eastern`, which newer systems only have in a further package. `tzdata.zi`
/// has a line `L TARGET NAME` for each (zic(8)).
fn add_old_time_zones(zones: &Path) -> Result<(), String> {
    for line in read_text(&zones.join("tzdata.zi"))?.lines() {
        let ["L", target, name] = line.split(' ').collect::<Vec<_>>()[..] else { continue };
        let path = zones.join(name);
        if path.exists() || !zones.join(target).exists() {
            continue;
        }

        if let Some((folder, _)) = name.rsplit_once('/') {
            make_directory(zones, folder, 0o755)?;
        }
        fs::copy(zones.join(target), &path)
            .map_err(|error| format!("{}: {error}", path.display()))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::pushed_digest;

    #[test]
    fn a_push_without_a_digest_has_failed() {
        assert_eq!(pushed_digest("a:1", "sha256:12\n"), Ok("sha256:12".to_owned()));
        assert!(pushed_digest("a:1", "").is_err_and(|error| error.starts_with("cannot push a:1")));
    }

    #[test]
    fn a_time_zone_also_gets_its_old_name() {
        let zones = std::env::temp_dir().join(format!("dynflare-zones-{}", std::process::id()));
        std::fs::create_dir_all(zones.join("America")).expect("a new folder");
        std::fs::write(zones.join("America/New_York"), "rules").expect("a file");
        std::fs::write(zones.join("tzdata.zi"), "Z a b\nL America/New_York US/Eastern\n")
            .expect("a file");

        let result = super::add_old_time_zones(&zones);
        let rules = std::fs::read_to_string(zones.join("US/Eastern")).ok();
        std::fs::remove_dir_all(zones).expect("an own folder");
        assert_eq!((result, rules.as_deref()), (Ok(()), Some("rules")));
    }
}
