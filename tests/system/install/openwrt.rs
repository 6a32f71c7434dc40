//! Installs and removes the package for OpenWrt, in a system with BusyBox and stand-ins for
//! OpenWrt's own scripts.

use crate::install::{image, root};
use dynflare_testkit::cargo::cargo;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::requirements::{installed, privileged};
use std::fs;
use std::os::unix::fs::symlink;
use std::process::Command;

/// Runs the test in the directory `$1` as the root directory, without a network.
const ENTER: &str = "mount -t proc proc \"$1/proc\" && mount --bind /dev \"$1/dev\" && exec \
                     timeout 60 chroot \"$1\" /bin/busybox env -i PATH=/bin:/usr/bin sh /test.sh";

#[test]
fn the_package_for_openwrt_passes_all_values_on_and_leaves_nothing_behind() {
    if !privileged() {
        return;
    }
    if !installed(&[
        "busybox",
        "/usr/share/doc/busybox-static/copyright",
        "readelf",
        "strip",
        "unshare",
    ]) {
        return;
    }
    let applets = TestOutput::of(Command::new("busybox").arg("--list")).stdout;
    let system = Folder::new();
    for directory in ["bin", "dev", "etc", "proc"] {
        fs::create_dir(system.path().join(directory)).expect("a new directory");
    }
    let busybox = TestOutput::of(Command::new("sh").args(["-c", "command -v busybox"]));
    fs::copy(busybox.stdout.trim(), system.path().join("bin/busybox"))
        .expect("busybox can be copied");
    for applet in applets.lines().filter(|applet| *applet != "busybox") {
        symlink("busybox", system.path().join("bin").join(applet)).expect("a new link");
    }
    for (file, place) in [("rc.common", "etc/rc.common"), ("test.sh", "test.sh")] {
        let source = root().join("tests/system/install/openwrt").join(file);
        fs::copy(source, system.path().join(place)).expect("the file is part of the repository");
    }
    let packages = Folder::new();
    let packed = TestOutput::of(
        cargo(root())
            .args(["run", "--quiet", "--package", "xtask", "--", "package", "ipk"])
            .args([image::program(), packages.path()]),
    )
    .exits(0);
    fs::copy(packed.stdout.trim(), system.path().join("package.ipk"))
        .expect("xtask printed the path");

    let words = ["--mount", "--net", "--pid", "--fork", "sh", "-c", ENTER, "sh"];
    let ran = TestOutput::of(Command::new("unshare").args(words).arg(system.path()));
    let (version, processor) = (env!("CARGO_PKG_VERSION"), std::env::consts::ARCH);
    let expected = format!(
        r#"this package is for {processor}; install dynflare_{version}_{processor}.ipk on this device
installed, and waits for a name
command: /usr/bin/dynflare|run|--user|dynflare|--record|home.example.org|--record|*.lab.example.org?ttl=300|
environment: STATE_DIRECTORY=/var/lib/dynflare|CLOUDFLARE_API_TOKEN=b"c$HOME`id`'*\d|REMARK=a  b|
the service has started as the user 32768
command: /usr/bin/dynflare|run|--user|dynflare|--record|home.example.org|
the configuration file is used by the user 32768
disabled
removed
"#
    );
    assert_eq!(ran.stdout, expected, "{}", ran.stderr);
    assert_eq!(ran.code, 0, "{}", ran.stderr);
}
