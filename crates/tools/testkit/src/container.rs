//! Runs containers with a real podman, from an image archive. By default, they use the network of
//! the test.
//!
//! Needs root and `podman`. Control groups are disabled and appear as unified ones, because the
//! environment of a test may not allow them.

use crate::folder::Folder;
use crate::harness::TestOutput;
use crate::process::command;
use crate::requirements::{installed, privileged};
use std::fs;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

/// Starts podman in a mount namespace with unified control groups.
pub(crate) const BEGIN: &str = "mount --make-rprivate / && { umount -R /sys/fs/cgroup 2>/dev/null; \
                                true; } && mount -t cgroup2 none /sys/fs/cgroup && exec \"$@\"";

/// Containers have a read-only file system and no capabilities. The last three options prevent
/// podman from requiring more permissions than a test has.
pub(crate) const FIXED: &[&str] = &[
    "--read-only",
    "--cap-drop=ALL",
    "--cgroups=disabled",
    "--ulimit=nofile=1024:1024",
    "--ulimit=nproc=1024:1024",
];

/// A store with a single image. It is deleted when the value is dropped.
pub struct Image {
    store: Folder,
    name: String,
}

impl Image {
    /// Loads an archive in the format of `docker save`. Returns `None` if podman is not installed.
    pub fn load(archive: &Path, name: &str) -> Option<Self> {
        if !privileged() || !installed(&["podman", "unshare"]) {
            return None;
        }
        let store = Folder::new();
        let image = Self { store, name: name.to_owned() };
        let output = image.podman(&["load", "--quiet", "--input", &archive.display().to_string()]);
        output.exits(0);
        Some(image)
    }

    /// Runs a container to its end with this user and group ID.
    pub fn run(&self, user: u32, options: &[&str], arguments: &[&str]) -> TestOutput {
        self.begin(&["--rm", "--no-healthcheck"], user, options, arguments)
    }

    /// Starts a container with this user and group ID. It runs until the value is dropped.
    pub fn start(&self, user: u32, options: &[&str], arguments: &[&str]) -> Container<'_> {
        let output = self.begin(&["--detach"], user, options, arguments).exits(0);
        Container { image: self, id: output.stdout.trim().to_owned() }
    }

    fn begin(&self, flags: &[&str], user: u32, options: &[&str], arguments: &[&str]) -> TestOutput {
        let user = format!("--user={user}:{user}");
        let has_network = options.iter().any(|option| option.starts_with("--network="));
        let network: &[&str] = if has_network { &[] } else { &["--network=host"] };
        self.podman(
            &[&["run"], flags, FIXED, network, &[&user], options, &[&self.name], arguments]
                .concat(),
        )
    }

    fn podman(&self, arguments: &[&str]) -> TestOutput {
        let store = self.store.path();
        let mut podman = command("unshare");
        podman.args(["-m", "sh", "-c", BEGIN, "sh", "podman", "--cgroup-manager=cgroupfs"]);
        podman
            .arg("--root")
            .arg(store.join("root"))
            .arg("--runroot")
            .arg(store.join("run"))
            .args(arguments);
        // The test runs the health check itself, so no systemd timers are needed.
        podman.env("STORAGE_DRIVER", "vfs").env("DISABLE_HC_SYSTEMD", "true");
        TestOutput::of(&mut podman)
    }
}

/// A running container. It is stopped and removed when the value is dropped.
pub struct Container<'i> {
    image: &'i Image,
    id: String,
}

impl Container<'_> {
    /// Waits until the image's health check succeeds. The error contains podman's state and the
    /// container's output.
    pub fn wait_until_healthy(&self, timeout: Duration) -> Result<(), String> {
        let until = Instant::now() + timeout;
        while self.image.podman(&["healthcheck", "run", &self.id]).code != 0 {
            if Instant::now() > until {
                let state =
                    self.image.podman(&["inspect", "--format", "{{json .State}}", &self.id]);
                let output = self.image.podman(&["logs", &self.id]);
                return Err(state.stdout + &output.text());
            }
            thread::sleep(Duration::from_millis(100));
        }
        Ok(())
    }

    /// The memory of the container's process in KiB, without parts of files, which the kernel can
    /// release.
    pub fn private_memory(&self) -> u64 {
        let output = self.image.podman(&["inspect", "--format", "{{.State.Pid}}", &self.id]);
        let pid = output.stdout.trim().to_owned();
        let status = fs::read_to_string(format!("/proc/{pid}/status")).expect("the container runs");
        let value =
            status.lines().find_map(|line| line.strip_prefix("RssAnon:")?.strip_suffix("kB"));
        value.and_then(|text| text.trim().parse().ok()).expect("Linux reports this value")
    }

    /// Reads a file in the container.
    pub fn read_file(&self, path: &str) -> Vec<u8> {
        let copy = self.image.store.path().join("copied-file");
        let until = Instant::now() + Duration::from_secs(20);
        let arguments = ["cp", &format!("{}:{path}", self.id), &copy.display().to_string()];
        // While a container ends, its files cannot be found.
        loop {
            let output = self.image.podman(&arguments);
            if output.code == 0 {
                break;
            }
            assert!(Instant::now() < until, "podman cp: {}", output.stderr);
            thread::sleep(Duration::from_millis(100));
        }
        fs::read(copy).expect("podman has written the file")
    }
}

impl Drop for Container<'_> {
    fn drop(&mut self) {
        self.image.podman(&["rm", "--force", "--time=5", &self.id]);
    }
}
