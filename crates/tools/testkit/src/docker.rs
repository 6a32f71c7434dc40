//! A real Docker engine with Compose, on the home machine of a lab. No registry is needed.

use crate::folder::Folder;
use crate::lab::{LabHost, NetworkLab};
use crate::process::command;
use crate::requirements::{downloaded, installed};
use std::fs::{self, File};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

const SCRIPT: &str = include_str!("docker/engine.sh");

/// How long to wait for a result on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The engine. It ends with its containers when the value is dropped.
pub struct DockerEngine {
    directory: Folder,
    /// The value of `PATH` with the programs of Docker.
    path: String,
    process: Option<Child>,
}

impl DockerEngine {
    /// Starts it. Returns `None` if something is not installed.
    pub fn start(lab: &NetworkLab) -> Option<Self> {
        if !installed(&["busybox", "iptables", "ldd", "strip", "unshare"]) {
            return None;
        }
        let (docker, compose) = (downloaded("docker")?, downloaded("docker-compose")?);

        let directory = Folder::new();
        let plugins = directory.path().join("client/cli-plugins");
        fs::create_dir_all(&plugins)
            .and_then(|()| fs::create_dir(directory.path().join("work")))
            .expect("an own directory");
        symlink(compose.join("bin/docker-compose"), plugins.join("docker-compose"))
            .expect("an own directory");
        directory.file("cgroup-mounts", &cgroup_mounts());

        let path = format!("{0}/usr/bin:{0}/usr/sbin:/usr/sbin:/usr/bin", docker.display());
        let mut engine = Self { directory, path, process: None };
        let log =
            File::create(engine.directory.path().join("engine.log")).expect("an own directory");

        let mut unshare = lab.command_in(LabHost::HOME, "unshare");
        unshare.args([
            "--mount",
            "--cgroup",
            "--pid",
            "--fork",
            "--kill-child",
            "--mount-proc",
            "sh",
            "-c",
            SCRIPT,
            "sh",
        ]);
        engine
            .configure(&mut unshare)
            .arg(engine.directory.path())
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(log);
        engine.process = Some(unshare.spawn().expect("unshare is installed"));

        engine.wait_for("docker version || cat ../engine.log", "Server:");
        Some(engine)
    }

    /// The directory in which all lines run.
    pub fn folder(&self) -> PathBuf {
        self.directory.path().join("work")
    }

    /// Writes a file in [`Self::folder`].
    pub fn write(&self, name: &str, text: &str) {
        let path = self.folder().join(name);
        fs::create_dir_all(path.parent().expect("a directory"))
            .and_then(|()| fs::write(path, text))
            .expect("an own directory");
    }

    fn configure<'c>(&self, command: &'c mut Command) -> &'c mut Command {
        let directory = self.directory.path().display();
        command.env_clear().env("PATH", &self.path).current_dir(self.folder());
        command
            .env("DOCKER_HOST", format!("unix://{directory}/docker.sock"))
            .env("DOCKER_CONFIG", format!("{directory}/client"))
    }

    /// Runs a line in a shell. Returns whether it has succeeded, and its output.
    pub fn shell(&self, line: &str) -> (bool, String) {
        let mut shell = command("sh");
        let output = self
            .configure(&mut shell)
            .args(["-c", &format!("exec 2>&1; {line}")])
            .stdin(Stdio::null())
            .output();
        let output = output.expect("there is a shell");
        (output.status.success(), String::from_utf8_lossy(&output.stdout).into_owned())
    }

    /// Runs a line that must succeed, and returns its output.
    #[track_caller]
    pub fn succeed(&self, line: &str) -> String {
        let (has_succeeded, shown) = self.shell(line);
        assert!(has_succeeded, "{line}: {shown}");
        shown
    }

    /// Repeats a line until its output contains a text, and returns that output.
    #[track_caller]
    pub fn wait_for(&self, line: &str, text: &str) -> String {
        let end = Instant::now() + TIMEOUT;
        loop {
            let (_, shown) = self.shell(line);
            if shown.contains(text) {
                return shown;
            }
            assert!(Instant::now() < end, "`{line}` never printed {text:?}: {shown}");
            sleep(Duration::from_millis(200));
        }
    }

    /// Copies the libraries that a program of this machine needs into a directory in
    /// [`Self::folder`].
    pub fn copy_libraries(&self, program: &Path, directory: &str) {
        let libraries = format!("ldd '{}' | grep -o '/[^ ]*'", program.display());
        self.succeed(&format!(
            "mkdir -p {directory}; {libraries} | xargs --no-run-if-empty cp --parents -L -t \
             {directory}"
        ));
    }

    /// Creates an image from a directory in [`Self::folder`], to which it adds `BusyBox`. `start`
    /// is its command.
    pub fn import(&self, directory: &str, name: &str, start: &str) {
        self.succeed(&format!(
            "mkdir -p {directory}/bin && cp /usr/bin/busybox {directory}/bin && \
             for name in chown env sh sleep tar; do ln -s busybox {directory}/bin/$name; done && \
             tar -C {directory} -c . | docker import --change 'CMD {start}' - {name}"
        ));
    }
}

/// The path, the type and the options of each mounted control group, one per line.
fn cgroup_mounts() -> String {
    let mounts = fs::read_to_string("/proc/mounts").expect("Linux has this file");
    let fields = mounts.lines().map(|line| line.split(' ').collect::<Vec<_>>());
    fields
        .filter(|fields| fields[2].starts_with("cgroup"))
        .map(|fields| fields[1..4].join(" ") + "\n")
        .collect()
}

impl Drop for DockerEngine {
    fn drop(&mut self) {
        if let Some(mut process) = self.process.take() {
            // This closes its standard input.
            let _ended = process.wait();
        }
    }
}
