//! The hints about the owners of files, in the user namespaces that container engines create.

use crate::support::program::BINARY;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestCommand;
use dynflare_testkit::requirements::{all_user_ids, installed, privileged};
use std::fs::{self, File, Permissions};
use std::io::Read;
use std::os::unix::fs::{PermissionsExt, chown};
use std::path::PathBuf;
use std::process::{Command, Stdio};

/// An engine of the user 1000, whose further IDs begin at 100000.
const ROOTLESS: &str = "0 1000 1\n1 100000 65536\n";

/// Podman's `--userns=nomap`, which is a namespace inside that of `podman unshare`.
const NESTED: &str = "0 1 65536\n";

/// An engine with root in a system container.
const SHIFTED: &str = "0 100000 65536\n";

/// An engine with root.
const UNCHANGED: &str = "0 0 4294967295\n";

/// A container that runs as 65532, with a token in a mounted file.
struct Container {
    mapping: &'static str,
    is_podman: bool,
    token: PathBuf,
    _folder: Folder,
}

impl Container {
    /// `owner` is the ID on the host to which the token belongs.
    fn new(mapping: &'static str, is_podman: bool, owner: u32) -> Option<Self> {
        if !privileged() || !all_user_ids() || !installed(&["cat", "nsenter", "sh", "unshare"]) {
            return None;
        }

        let folder = Folder::new();
        fs::set_permissions(folder.path(), Permissions::from_mode(0o755)).expect("a folder");
        let token = folder.file("token", "test-token");
        let container = Self { mapping, is_podman, token, _folder: folder };
        container.set_token(owner, 0o600);
        Some(container)
    }

    fn set_token(&self, owner: u32, mode: u32) {
        chown(&self.token, Some(owner), Some(owner)).expect("root can change the owner");
        fs::set_permissions(&self.token, Permissions::from_mode(mode)).expect("a file");
    }

    /// The errors and notes of `dynflare check`.
    fn check(&self) -> String {
        let mut namespace = Command::new("unshare")
            .args(["--user", "sh", "-c", "echo; exec cat"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("unshare starts");
        let mut output = namespace.stdout.take().expect("a pipe");
        output.read_exact(&mut [0]).expect("the namespace exists");
        for file in ["uid_map", "gid_map"] {
            fs::write(format!("/proc/{}/{file}", namespace.id()), self.mapping).expect("root");
        }

        // The program is passed as an open file, because the user may not reach its folder.
        let ran = TestCommand::new("nsenter")
            .args(["--user", "--target", &namespace.id().to_string()])
            .args(["--setuid", "65532", "--setgid", "65532"])
            .args(["/proc/self/fd/0", "check", "home.example.org"])
            .envs(&[("PATH", "/usr/bin"), ("DYNFLARE_IN_CONTAINER", "true")])
            .env("container", if self.is_podman { "podman" } else { "" })
            .env("CLOUDFLARE_API_TOKEN_FILE", &self.token)
            .stdin(File::open(BINARY).expect("the program exists"))
            .run_blocking();

        // This closes its input.
        namespace.wait().expect("it ends");
        ran.stderr
    }
}

#[test]
fn without_root_the_hints_have_the_id_on_the_host_and_end_when_they_are_followed() {
    // The token belongs to the user of the engine, or to an ID that the container lacks.
    for owner in [1000, 65532] {
        let Some(container) = Container::new(ROOTLESS, false, owner) else { return };
        let hint = container.check();
        assert!(hint.contains("run `chown -R 165531:165531` with `sudo` for it"), "{hint}");

        container.set_token(owner, 0o644);
        let hint = container.check();
        assert!(hint.contains("`chown 165531:165531` with `sudo` and `chmod 600` with"), "{hint}");

        container.set_token(165_531, 0o600);
        assert_eq!(container.check(), "");
    }
}

#[test]
fn each_engine_gets_its_own_command() {
    for (mapping, is_podman, owner, expected) in [
        (ROOTLESS, true, 1000, "run `podman unshare chown -R 65532:65532` for it"),
        (ROOTLESS, true, 65532, "run `chown -R $USER:` with `sudo`, and then `podman unshare"),
        (NESTED, true, 1, "run `podman unshare chown -R 65533:65533` for it"),
        (SHIFTED, true, 100_000, "run `chown -R 65532:65532` for it"),
        (SHIFTED, false, 100_000, "run `chown -R 65532:65532` for it"),
        (UNCHANGED, true, 0, "run `chown -R 65532:65532` for it"),
        (UNCHANGED, false, 65534, "run `chown -R 65532:65532` for it"),
    ] {
        let Some(container) = Container::new(mapping, is_podman, owner) else { return };
        let hint = container.check();
        assert!(hint.contains(expected), "{mapping}: {hint}");
    }
}
