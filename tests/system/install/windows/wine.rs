//! A Windows PC that Wine imitates, with the binary for Windows among its downloads.

use crate::install::root;
use dynflare_testkit::cargo::build_command;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestCommand, TestOutput, TestProcess};
use dynflare_testkit::requirements::{downloaded, installed};
use dynflare_testkit::skipped::{MachineLimit, skip};
use serde_json::{Value, json};
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;

/// Where the user has saved the binary.
pub(super) const DOWNLOAD: &str = r"C:\My downloads\dynflare.exe";

/// Runs its arguments, and prints the modes of the console.
pub(super) const CONSOLE_WATCHER: &str = r"C:\console.exe";

/// Starts a command with its own `/etc`. Wine shows the permissions of a file as its access list,
/// and inherits none from the folder, so new files are made private.
const ENTER: &str = r#"mount --bind "$0" /etc && umask 077 && exec "$@""#;

/// Starts a command in a raw terminal. Wine only switches to that mode when the binary first reads,
/// and would not understand an answer that has arrived earlier. It gets Ctrl-C as the
/// terminal's signal.
const IN_RAW_MODE: &str = "
import os, sys, termios, tty
tty.setraw(0)
mode = termios.tcgetattr(0)
mode[tty.LFLAG] |= termios.ISIG
termios.tcsetattr(0, termios.TCSANOW, mode)
os.execvp(sys.argv[1], sys.argv[1:])
";

/// Builds the binary for Windows. `None` if the test is skipped.
pub(super) fn build() -> Option<PathBuf> {
    let programs = [
        "/usr/lib/wine/wine64",
        "/usr/lib/wine/wine64-preloader",
        "python3",
        "wine",
        "x86_64-w64-mingw32-gcc",
    ];
    if !installed(&programs) {
        return None;
    }
    downloaded("windows-rust")?;

    let target =
        Path::new(env!("CARGO_TARGET_TMPDIR")).parent().expect("it is in the target folder");
    let script = root().join("tests/system/install/windows/build.sh");
    let built = TestOutput::of(build_command(&script, root()).arg(target)).exits(0);
    if built.stdout.is_empty() {
        skip(MachineLimit::NoWindowsBuild);
        return None;
    }
    Some(built.stdout.trim_end().into())
}

/// The PC. It is turned off when the value is dropped.
pub(super) struct WindowsPc {
    folder: Folder,
}

impl WindowsPc {
    /// Installs Windows, and starts it in the network of this thread.
    pub(super) fn start(binary: &Path) -> Self {
        let pc = Self { folder: Folder::new() };

        // Wine lets programs read `/etc/resolv.conf`, which Windows lacks. Without that file, it
        // reports 127.0.0.1 as the name server of each adapter. `/etc/netns` belongs to the labs of
        // other tests, which can remove it during the copy.
        let etc = pc.folder.path().join("etc");
        fs::create_dir(&etc).expect("a new folder");
        let entries = fs::read_dir("/etc").expect("a readable folder");
        let files = entries
            .map(|entry| entry.expect("a readable entry").path())
            .filter(|path| !path.ends_with("resolv.conf") && !path.ends_with("netns"));
        TestCommand::new("cp").arg("-a").args(files).arg(&etc).run_blocking().exits(0);

        fs::create_dir(pc.folder.path().join("prefix")).expect("a new folder");
        pc.boot();
        // Wine gives a service ten seconds to start, which is not enough on a busy machine.
        let key = r"HKLM\System\CurrentControlSet\Control";
        pc.run_quietly(&["wine", "reg", "add", key, "/v", "ServicesPipeTimeout", "/d", "300000"]);
        pc.run_quietly(&["wine", "winecfg", "-v", "win10"]);

        let library = r"C:\windows\system32\bcryptprimitives.dll";
        pc.compile("random.c", library, &["-shared", "-ladvapi32"]);
        pc.compile("console.c", CONSOLE_WATCHER, &[]);
        // Wine adds the rights of the parent to each access list, even to one that inherits none.
        fs::set_permissions(pc.path(r"C:\ProgramData"), fs::Permissions::from_mode(0o700))
            .expect("Wine has created the folder");
        fs::create_dir(pc.path(r"C:\My downloads")).expect("a new folder");
        fs::copy(binary, pc.path(DOWNLOAD)).expect("the binary");

        pc.turn_off();
        pc.boot();
        pc
    }

    /// Compiles a file of this folder to a path on drive C.
    fn compile(&self, source: &str, path: &str, options: &[&str]) {
        TestCommand::new("x86_64-w64-mingw32-gcc")
            .env("PATH", "/usr/bin")
            .arg(root().join("tests/system/install/windows").join(source))
            .arg("-o")
            .arg(self.path(path))
            .args(options)
            .run_blocking()
            .exits(0);
    }

    /// Starts the system with its services.
    pub(super) fn boot(&self) {
        self.run_quietly(&["wineserver", "--persistent"]);
        self.run_quietly(&["wine", "cmd", "/c", "exit"]);
    }

    /// Ends all programs at once.
    pub(super) fn turn_off(&self) {
        for option in ["--kill", "--wait"] {
            // This fails if the PC is already off.
            self.command("wineserver").arg(option).into_command().output().ok();
        }
    }

    /// Where a file of drive C is on this machine.
    pub(super) fn path(&self, path: &str) -> PathBuf {
        let path = path.strip_prefix(r"C:\").expect("a path on drive C");
        self.folder.path().join("prefix/drive_c").join(path.replace('\\', "/"))
    }

    /// Runs the downloaded binary.
    pub(super) async fn dynflare(&self, arguments: &[&str]) -> TestOutput {
        self.command("wine").arg(DOWNLOAD).args(arguments).run().await
    }

    /// Starts a program in the background.
    pub(super) fn spawn(&self, words: &[&str]) -> TestProcess {
        self.command("wine").args(words).spawn()
    }

    /// Runs a line in cmd.
    pub(super) async fn cmd(&self, line: &str) -> TestOutput {
        fs::write(self.path(r"C:\line.bat"), format!("@echo off\r\n{line}\r\n")).expect("a file");
        self.command("wine").args(["cmd", "/c", r"C:\line.bat"]).run().await
    }

    /// Runs a program in a console, where it waits for each text and types its answer. Returns what
    /// the console has shown, once the program has succeeded.
    pub(super) async fn in_console(&self, words: &[&str], steps: &[(&str, &str)]) -> String {
        let script = root().join("tests/support/conversation.py");
        let conversation = self.command("python3").arg(script).arg(json!(steps).to_string());
        let ended = conversation
            .args(["python3", "-c", IN_RAW_MODE, "wine"])
            .args(words)
            .run()
            .await
            .exits(0);

        let result: Value = serde_json::from_str(&ended.stdout).expect("JSON");
        let shown = result["shown"].as_str().expect("a text");
        assert_eq!(result["code"], 0, "{shown}");
        shown.to_owned()
    }

    /// Runs a command whose children keep running, and would keep a pipe for its output open.
    fn run_quietly(&self, words: &[&str]) {
        let mut command = self.command(words[0]).args(&words[1..]).into_command();
        let status = command.stdout(Stdio::null()).stderr(Stdio::null()).status();
        assert!(
            status.as_ref().is_ok_and(std::process::ExitStatus::success),
            "{words:?}: {status:?}"
        );
    }

    fn command(&self, program: &str) -> TestCommand {
        let folder = self.folder.path();
        let etc = folder.join("etc").display().to_string();
        TestCommand::new(program)
            .behind(["unshare", "--mount", "sh", "-c", ENTER, &etc])
            .env("HOME", folder)
            .env("LANG", "C.UTF-8")
            .env("PATH", "/usr/bin:/bin")
            .env("TMPDIR", folder)
            .env("WINEDEBUG", "-all")
            // Otherwise, Wine would offer to download .NET and a browser, and create menu entries.
            .env("WINEDLLOVERRIDES", "mscoree,mshtml,winemenubuilder.exe=")
            .env("WINEPREFIX", folder.join("prefix"))
            .current_dir(folder)
    }
}

impl Drop for WindowsPc {
    fn drop(&mut self) {
        self.turn_off();
    }
}
