//! The project tasks for a release, as far as they need no optimized build.

use crate::install::root;
use dynflare_testkit::cargo::cargo;
use dynflare_testkit::folder::{Folder, write_program};
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::requirements::installed;
use std::fs;
use std::path::Path;
use std::process::Command;

const VERSION: &str = env!("CARGO_PKG_VERSION");
const LICENSES: &str = "usr/share/doc/dynflare/copyright";

/// Runs a task that finds its programs in `tools` first, and does not find the sources of the
/// standard library.
#[expect(clippy::disallowed_methods, reason = "`PATH` is not a setting of Dynflare")]
fn xtask(tools: &Path, arguments: &[&str]) -> TestOutput {
    let path = format!("{}:{}", tools.display(), std::env::var("PATH").expect("PATH is set"));
    let mut cargo = cargo(root());
    cargo.args(["run", "--quiet", "--package", "xtask", "--"]).args(arguments);
    TestOutput::of(cargo.env("PATH", path).env("RUST_SRC_PATH", tools))
}

fn output(command: &mut Command) -> Vec<u8> {
    let ran = command.output().expect("the program is installed");
    assert!(ran.status.success(), "{command:?}: {}", String::from_utf8_lossy(&ran.stderr));
    ran.stdout
}

#[test]
fn tasks_print_the_command_for_a_missing_toolchain_and_do_not_run_it() {
    let tools = Folder::new();
    write_program(&tools.path().join("rustup"), "#!/bin/sh\ntouch \"$0.called\"\n");
    for task in ["build", "emulate", "reproducible", "release"] {
        let ran = xtask(tools.path(), &[task, "armv7l-linux"]);
        let error = ran.stderr;
        assert!(
            ran.code != 0 && error.contains("run `rustup component add rust-src`"),
            "{task}: {error}"
        );
        assert!(!tools.path().join("rustup.called").exists(), "{task}");
    }
}

#[test]
fn a_release_with_the_tag_of_another_version_fails_before_anything_else() {
    let tools = Folder::new();
    let ran = xtask(tools.path(), &["release", "--tag", "v0.0.0"]);
    let expected = format!(
        "the tag is v0.0.0, but Cargo.toml has the version {VERSION}; change it, or tag \
         v{VERSION}\n"
    );
    assert_eq!((ran.code, ran.stderr), (1, expected));
}

#[test]
fn every_step_of_publishing_refuses_another_repository_before_it_starts_a_tool() {
    let tools = Folder::new();
    for tool in ["buildah", "gh"] {
        write_program(&tools.path().join(tool), "#!/bin/sh\ntouch \"${0%/*}/called\"\n");
    }
    let tag = format!("v{VERSION}");
    for (step, argument) in [("check", &*tag), ("image", "."), ("files", ".")] {
        let ran = xtask(tools.path(), &["publish", step, argument, "other/name"]);
        let error = ran.stderr;
        assert!(ran.code != 0 && error.starts_with("cannot publish in other/name: "), "{error}");
    }

    let own = env!("CARGO_PKG_REPOSITORY").trim_start_matches("https://github.com/");
    assert_eq!(xtask(tools.path(), &["publish", "check", &tag, own]).code, 0);
    assert_ne!(xtask(tools.path(), &["publish", "check", "v0.0.0", own]).code, 0);
    for step in ["image", "files"] {
        let error =
            xtask(tools.path(), &["publish", step, &tools.path().to_string_lossy(), own]).stderr;
        assert!(
            error.ends_with("/dynflare-x86_64-linux is missing, and every release needs it\n"),
            "{error}"
        );
    }
    assert!(!tools.path().join("called").exists());
}

#[test]
fn packages_of_a_static_program_have_its_architecture_and_licences_and_need_no_libraries() {
    if !installed(&[
        "busybox",
        "/usr/share/doc/busybox-static/copyright",
        "dpkg-deb",
        "readelf",
        "rpm",
        "rpmbuild",
        "tar",
    ]) {
        return;
    }
    // BusyBox is a small static program. With this header, it is one for RISC-V (ELF gABI,
    // `e_machine`).
    let place = Folder::new();
    let mut program = fs::read("/bin/busybox").expect("BusyBox is installed");
    program[18] = 243;
    let path = place.path().join("program");
    write_program(&path, &program);
    write_program(&place.path().join("qemu-riscv64"), "#!/bin/sh\necho \"$2 for $3\"\n");
    let package = |kind: &str| {
        let ran = xtask(
            place.path(),
            &["package", kind, &path.to_string_lossy(), &place.path().join(kind).to_string_lossy()],
        )
        .exits(0);
        ran.stdout.trim().to_owned()
    };

    let deb = package("deb");
    assert!(deb.ends_with(&format!("/dynflare_{VERSION}_riscv64.deb")), "{deb}");
    let control = TestOutput::of(Command::new("dpkg-deb").args(["--field", &deb])).exits(0).stdout;
    assert!(
        control.contains("\nArchitecture: riscv64\n") && !control.contains("Depends"),
        "{control}"
    );
    output(Command::new("dpkg-deb").args(["--extract", &deb]).arg(place.path()));
    assert!(fs::read(place.path().join("usr/bin/dynflare")).is_ok_and(|packed| packed == program));
    let completions =
        fs::read_to_string(place.path().join("usr/share/bash-completion/completions/dynflare"));
    assert_eq!(completions.expect("the package has the file"), "completions for bash\n");

    let licenses =
        fs::read_to_string(place.path().join(LICENSES)).expect("the package has the file");
    assert!(licenses.contains("\nmusl ") && licenses.contains("\nrustls-"));

    let format = "%{ARCH} [%{REQUIRENAME} ][%{FILENAMES}=%{FILESIZES} ]";
    let query = ["--query", "--queryformat", format, "--package", &package("rpm")];
    let shown = TestOutput::of(Command::new("rpm").args(query)).exits(0).stdout;
    assert!(shown.starts_with("riscv64 ") && !shown.contains("libc"), "{shown}");
    assert!(shown.contains(&format!("/{LICENSES}={} ", licenses.len())), "{shown}");

    let unpack = format!("tar -xzOf \"$0\" ./data.tar.gz | tar -xzO ./{LICENSES}");
    let packaged = output(Command::new("sh").args(["-c", &unpack, &package("ipk")]));
    assert_eq!(String::from_utf8_lossy(&packaged), licenses);
    let in_image = fs::read_to_string(Path::new(&package("image-files")).join(LICENSES));
    assert!(in_image.is_ok_and(|in_image| in_image == licenses));
}

/// Runs a script of a package on a device with this processor. `grep` finds nothing in its list of
/// features.
fn run_on(processor: &str, script: &str) -> (bool, String) {
    let script =
        fs::read_to_string(root().join(script)).expect("the script is part of the repository");
    let script = format!("uname() {{ echo {processor}; }}; grep() {{ false; }}\n{script}");
    let mut shell = Command::new("sh");
    shell
        .args(["-c", &script.replace("{processor}", processor)])
        .env("DPKG_MAINTSCRIPT_ARCH", "armhf");
    let ran = TestOutput::of(&mut shell);
    (ran.code == 0, ran.stderr)
}

#[test]
fn packages_refuse_a_processor_that_is_too_old_for_their_program() {
    let (is_accepted, error) = run_on("i686", "etc/openwrt/preinst");
    assert!(!is_accepted && error.contains("without SSE2"), "{error}");
    let (is_accepted, error) = run_on("armv6l", "etc/deb/preinst");
    assert!(!is_accepted && error.contains("is for ARMv7"), "{error}");
    assert_eq!(run_on("armv7l", "etc/deb/preinst"), (true, String::new()));
}
