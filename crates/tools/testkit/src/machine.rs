//! Runs a complete machine with systemd in a container, on the network of a lab host.
//!
//! The machine shares `/usr` with the test machine, and changes there stay in memory. All other
//! directories are created for it and deleted afterwards. So it starts within seconds and has the
//! same version of systemd. This needs root, `systemd-nspawn`, and a kernel with unified control
//! groups. Without them, a test is skipped, or fails in CI.

use crate::folder::Folder;
use crate::harness::TestOutput;
use crate::lab::{LabHost, NetworkLab};
use crate::process::command;
use crate::requirements::installed;
use crate::signal::{Signal, try_signal};
use crate::skipped::note_skipped;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

/// A generous time limit for busy machines.
pub const PATIENCE: Duration = Duration::from_secs(60);

/// The path of the program in the machine.
pub const PROGRAM: &str = "/opt/dynflare";

/// Starts the container in its own mount namespace and control group, and again with a new group
/// after each restart (exit code 133). `$1` is the group, `$2` a directory for changes to `/usr`,
/// and the rest is the command.
const BEGIN: &str =
    "mount --make-rprivate / && { umount -R /sys/fs/cgroup 2>/dev/null; true; } && \
mount -t cgroup2 none /sys/fs/cgroup && mount -t tmpfs none $2 && mkdir $2/usr || exit
                     group=/sys/fs/cgroup/$1; shift 2
                     while mkdir -p $group
                         sh -c 'echo $$ > $0/cgroup.procs && exec \"$@\"' $group \"$@\"
                         code=$?; [ $code = 133 ]
                     do find $group -depth -type d -exec rmdir {} \\;; done
                     exit $code";

/// Removes the control group.
const END: &str = "mount --make-rprivate / && { umount -R /sys/fs/cgroup 2>/dev/null; true; } && \
                   mount -t cgroup2 none /sys/fs/cgroup && \
                   find /sys/fs/cgroup/$1 -depth -type d -exec rmdir {} \\;";

/// A running machine. It is killed when the value is dropped.
pub struct SystemdMachine {
    container: Child,
    /// The process ID of its init process, as seen from the test machine.
    first: u32,
    group: String,
    directory: Folder,
}

/// A machine that has not started yet.
pub struct MachineBuilder {
    directory: Folder,
}

impl MachineBuilder {
    /// Creates a machine with an empty configuration. Returns `None` if the test must be skipped.
    pub fn new() -> Option<Self> {
        if !installed(&["systemd-nspawn", "nsenter", "unshare"]) {
            return None;
        }
        if !Path::new("/usr/lib/systemd/systemd").exists() || !Path::new("/bin").is_symlink() {
            note_skipped(
                "/usr does not contain systemd and all other programs, which a test machine needs",
            );
            return None;
        }
        let machine = Self { directory: Folder::new() };
        for folder in [
            "dev",
            "etc/systemd/system",
            "opt",
            "proc",
            "root",
            "run",
            "sys",
            "tmp",
            "usr",
            "var/lib",
        ] {
            fs::create_dir_all(machine.root().join(folder)).expect("the directory can be created");
        }
        for folder in ["bin", "lib", "lib64", "sbin"] {
            symlink(format!("usr/{folder}"), machine.root().join(folder))
                .expect("the link can be created");
        }
        for (path, text) in [
            ("etc/group", "root:x:0:\nnogroup:x:65534:\n"),
            ("etc/hosts", "127.0.0.1 localhost\n"),
            // With a machine ID, systemd does not run its tasks for the first boot.
            ("etc/machine-id", "0123456789abcdef0123456789abcdef\n"),
            (
                "etc/nsswitch.conf",
                "passwd: files systemd\ngroup: files systemd\nhosts: files dns\n",
            ),
            ("etc/os-release", "ID=machine\n"),
            (
                "etc/passwd",
                "root:x:0:0:root:/root:/bin/sh\n\
                 nobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin\n",
            ),
        ] {
            machine.write(path, text);
        }
        let target = machine.root().join("etc/systemd/system/default.target");
        symlink("/usr/lib/systemd/system/multi-user.target", target)
            .expect("the link can be created");
        Some(machine)
    }

    /// Writes a file. The path has no leading `/`.
    pub fn write(&self, path: &str, text: &str) {
        write(&self.root(), path, text);
    }

    /// Copies a file from the test machine. The path has no leading `/`.
    pub fn copy(&self, from: &Path, path: &str) {
        let to = self.root().join(path);
        let folder = to.parent().expect("a file is in a folder");
        fs::create_dir_all(folder)
            .and_then(|()| fs::copy(from, &to))
            .expect("the file can be copied");
    }

    /// Starts the machine with this program at [`PROGRAM`] and waits until it is up. Returns `None`
    /// if the test must be skipped.
    pub fn start(self, lab: &NetworkLab, host: LabHost, program: &str) -> Option<SystemdMachine> {
        self.write("opt/dynflare", "");
        let root = self.root();
        let group = lab.name(host).to_owned();
        let mut begin = command("unshare");
        let overlay = self.directory.path().join("over");
        fs::create_dir_all(&overlay).expect("the directory can be created");
        begin.args(["-m", "sh", "-c", BEGIN, "sh", &group]).arg(&overlay);
        begin.args(["systemd-nspawn", "--quiet", "--boot", "-D"]).arg(&root);
        begin.arg(format!("--overlay=/usr:{}/usr:/usr", overlay.display()));
        begin.arg(format!("--bind-ro={program}:{PROGRAM}"));
        begin.args([
            "--private-users=no",
            "--register=no",
            "--keep-unit",
            "--console=pipe",
            "--machine=machine",
        ]);
        begin.arg(format!("--network-namespace-path=/run/netns/{}", lab.name(host)));
        let log =
            fs::File::create(self.directory.path().join("log")).expect("the file can be created");
        let errors = log.try_clone().expect("a file can be shared");
        begin.stdin(Stdio::null()).stdout(log).stderr(errors);
        let container = begin.spawn().expect("unshare is installed");
        let mut machine = SystemdMachine { container, first: 0, group, directory: self.directory };
        if let Err(reason) = machine.wait_until_up() {
            note_skipped(&format!("cannot start a machine in a container: {reason}"));
            return None;
        }
        Some(machine)
    }

    fn root(&self) -> PathBuf {
        self.directory.path().join("root")
    }
}

impl SystemdMachine {
    fn wait_until_up(&mut self) -> Result<(), String> {
        let until = Instant::now() + PATIENCE;
        let log = || fs::read_to_string(self.directory.path().join("log")).unwrap_or_default();
        while Instant::now() < until {
            if let Ok(Some(status)) = self.container.try_wait() {
                return Err(format!("{status}: {}", log()));
            }
            if let Some(first) = self.child() {
                self.first = first;
                let state = text(&self.run(&["systemctl", "is-system-running"]));
                if ["running", "degraded"].contains(&state.as_str()) {
                    return Ok(());
                }
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        Err(format!("it was not up in time: {}", log()))
    }

    /// Restarts the machine, and waits until it is up again. Its files are kept.
    #[track_caller]
    pub fn reboot(&mut self) {
        let previous = self.first;
        self.run(&["systemctl", "reboot"]);
        let until = Instant::now() + PATIENCE;
        while self.child().is_none_or(|first| first == previous) {
            assert!(Instant::now() < until, "the machine does not restart");
            std::thread::sleep(Duration::from_millis(50));
        }
        self.wait_until_up().expect("the machine starts again");
    }

    /// The process ID of the container's init process, if it has started.
    fn child(&self) -> Option<u32> {
        let first_child = |id: u32| {
            let children = fs::read_to_string(format!("/proc/{id}/task/{id}/children")).ok()?;
            children.split_whitespace().next()?.parse().ok()
        };
        first_child(first_child(self.container.id())?)
    }

    /// Writes a file. The path has no leading `/`.
    pub fn write(&self, path: &str, text: &str) {
        write(&self.directory.path().join("root"), path, text);
    }

    /// Runs a program inside the machine, with only `PATH` in its environment.
    pub fn run(&self, argv: &[&str]) -> TestOutput {
        let mut inside = command("nsenter");
        inside
            .args(["-a", "-t", &self.first.to_string(), "env", "-i", "PATH=/usr/bin:/usr/sbin"])
            .args(argv);
        TestOutput::of(&mut inside)
    }

    /// Runs a program inside the machine that must succeed, and returns its output.
    #[track_caller]
    pub fn run_checked(&self, argv: &[&str]) -> String {
        let output = self.run(argv);
        assert!(output.code == 0, "{output:?}\n{}", self.journal());
        text(&output)
    }

    /// A property of a unit from `systemctl show`.
    pub fn property(&self, unit: &str, name: &str) -> String {
        text(&self.run(&["systemctl", "show", "--value", "--property", name, unit]))
    }

    /// Waits until a condition is met. If it never is, the message contains the journal.
    #[track_caller]
    pub fn wait_until(&self, description: &str, mut is_so: impl FnMut(&Self) -> bool) {
        let until = Instant::now() + PATIENCE;
        while !is_so(self) {
            assert!(
                Instant::now() < until,
                "timeout while waiting until {description}\n{}",
                self.journal()
            );
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    /// Waits until a property of a unit has this value. A command can return while the unit is
    /// still starting or reloading.
    #[track_caller]
    pub fn wait_for_property(&self, unit: &str, name: &str, value: &str) {
        let description = format!("{unit} has {name}={value}");
        self.wait_until(&description, |machine| machine.property(unit, name) == value);
    }

    /// The last lines of the journal.
    pub fn journal(&self) -> String {
        text(&self.run(&["journalctl", "--no-pager", "--output=short-monotonic", "--lines=80"]))
    }
}

impl Drop for SystemdMachine {
    fn drop(&mut self) {
        // Killing the init process ends all processes in the container. Killing only the container
        // would not.
        if let Some(first) = self.child() {
            try_signal(first, Signal::KILL);
        }
        let _ended = self.container.kill();
        let _ended = self.container.wait();
        let end = |_| {
            let mut end = command("unshare");
            end.args(["-m", "sh", "-c", END, "sh", &self.group])
                .stdin(Stdio::null())
                .stderr(Stdio::null());
            let is_removed = end.status().is_ok_and(|status| status.success());
            if !is_removed {
                std::thread::sleep(Duration::from_millis(100));
            }
            is_removed
        };
        // The control group can be removed after its last process has ended.
        let _gone = (0..50).any(end);
    }
}

fn write(root: &Path, path: &str, text: &str) {
    let path = root.join(path);
    let folder = path.parent().expect("a file is in a folder");
    fs::create_dir_all(folder)
        .and_then(|()| fs::write(&path, text))
        .expect("the file can be written");
}

fn text(output: &TestOutput) -> String {
    output.stdout.trim().to_owned()
}

/// Runs `systemd-analyze`, for checks of units without a machine. Returns `None` if it is not
/// installed.
pub fn analyze(arguments: &[&str]) -> Option<TestOutput> {
    if !installed(&["systemd-analyze"]) {
        return None;
    }
    Some(TestOutput::of(command("systemd-analyze").args(arguments)))
}
