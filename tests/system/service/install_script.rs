//! `install.sh` on a running machine, with a release on a server of the lab.

use crate::service::servers::{PROVIDER, ServiceNetwork};
use crate::support::program::BINARY;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::lab::LabHost;
use dynflare_testkit::machine::{MachineBuilder, SystemdMachine};
use dynflare_testkit::requirements::installed;
use hyper::body::Bytes;
use ring::digest::{SHA256, digest};
use std::collections::HashMap;
use std::env::consts::ARCH;
use std::fmt::Write as _;
use std::process::Command;
use std::sync::{Arc, Mutex};

const INSTALLED: &str = "/usr/local/bin/dynflare";
const UNIT: &str = "dynflare.service";

/// A machine with the script, and the server from which it downloads.
struct DownloadingMachine {
    machine: SystemdMachine,
    files: Arc<Mutex<HashMap<String, Bytes>>>,
    server: TestHttpServer,
    world: ServiceNetwork,
}

impl DownloadingMachine {
    fn new() -> Option<Self> {
        installed(&["curl", "sha256sum", "strip"]).then_some(())?;
        let world = ServiceNetwork::new()?;
        let files = Arc::<Mutex<HashMap<String, Bytes>>>::default();
        let served = Arc::clone(&files);
        let server = TestHttpServer::http_on(
            world.lab.listen(LabHost::INTERNET, &format!("{PROVIDER}:8080")),
            handler(move |request| {
                let file = served.lock().expect("no panic").get(request.uri().path()).cloned();
                async { file.map_or_else(|| reply(404, "not found"), |file| reply(200, file)) }
            }),
        );
        let machine = MachineBuilder::new()?;
        machine.write("root/install.sh", include_str!("../../../install.sh"));
        let machine = world.start(machine)?;
        // The machine shares /usr with this one, where Dynflare may be installed.
        machine.run_checked(&["rm", "-f", INSTALLED, "/usr/bin/dynflare"]);
        Some(Self { machine, files, server, world })
    }

    fn serve(&self, name: &str, content: impl Into<Bytes>) {
        self.files.lock().expect("no panic").insert(format!("/{name}"), content.into());
    }

    /// Serves the checksum of a program, and the licence notices.
    fn serve_checksum(&self, program: &[u8]) {
        let sum = |content: &[u8]| {
            digest(&SHA256, content).as_ref().iter().fold(String::new(), |mut sum, byte| {
                let _ = write!(sum, "{byte:02x}");
                sum
            })
        };
        let sums =
            format!("{}  dynflare-{ARCH}-linux\n{}  LICENSES.txt\n", sum(program), sum(b"notices"));
        self.serve("SHA256SUMS", sums);
        self.serve("LICENSES.txt", "notices");
    }

    /// Serves a release whose program ends with this text, which has no effect on it.
    fn release(&self, program: &[u8], ending: &str) {
        let program = [program, ending.as_bytes()].concat();
        self.serve_checksum(&program);
        self.serve(&format!("dynflare-{ARCH}-linux"), program);
    }

    /// Runs the script from a pipe, after these commands. The error is its error message.
    fn install_after(&self, commands: &str) -> Result<String, String> {
        let script = format!("{commands}\ncat /root/install.sh | sh -s {}", self.server.base());
        let ran = self.machine.run(&["unshare", "--mount", "sh", "-ec", &script]);
        assert_eq!(
            self.machine.run_checked(&["find", "/usr/local/bin", "-name", ".dynflare*"]),
            ""
        );

        if ran.code == 0 { Ok(ran.stdout) } else { Err(ran.stderr) }
    }

    fn install(&self) -> Result<String, String> {
        self.install_after("")
    }

    /// The last three characters of a program.
    fn ending(&self, program: &str) -> String {
        self.machine.run_checked(&["tail", "-c", "3", program])
    }

    fn ending_of_service(&self) -> String {
        self.ending(&format!("/proc/{}/exe", self.machine.property(UNIT, "MainPID")))
    }
}

/// The tested program without its symbols, which are most of its size.
fn program() -> Vec<u8> {
    let path = concat!(env!("CARGO_TARGET_TMPDIR"), "/install-script-program");
    let stripped = Command::new("strip").args(["-o", path, BINARY]).status();
    assert!(stripped.expect("strip is installed").success());
    std::fs::read(path).expect("strip has written the file")
}

#[dynflare_testkit::test(multi_thread)]
async fn the_script_installs_the_program_and_upgrades_a_running_service() {
    let Some(fixture) = DownloadingMachine::new() else { return };
    let (machine, program, version) = (&fixture.machine, program(), env!("CARGO_PKG_VERSION"));
    fixture.release(&program, "one");
    let expected = format!(
        "installed dynflare {version} in /usr/local/bin; to set it up, run: dynflare init\n"
    );
    assert_eq!(fixture.install(), Ok(expected));
    assert_eq!(machine.run_checked(&["cat", "/usr/local/share/doc/dynflare/copyright"]), "notices");
    machine.write(
        "root/home.toml",
        &ServiceNetwork::config(&["home"], "").replace("\"credential:", "\"file:"),
    );
    machine.write("root/cloudflare-token", ServiceNetwork::TOKEN);
    machine.run_checked(&[INSTALLED, "--config", "/root/home.toml", "service", "install"]);
    assert_eq!(fixture.world.contents("home"), ["203.0.113.5"]);

    fixture.release(&program, "two");
    let shown = fixture.install().expect("the upgrade succeeds");
    assert!(shown.ends_with(&format!("upgraded the service to dynflare {version}\n")), "{shown}");
    assert_eq!(fixture.ending_of_service(), "two");

    // An upgrade also succeeds while the provider rejects the token.
    fixture.world.cloudflare.remove_token(ServiceNetwork::TOKEN);
    fixture.release(&program, "old");
    fixture.install().expect("the upgrade succeeds");
    assert_eq!(fixture.ending_of_service(), "old");

    // The service does not start with this version.
    let refusal =
        format!("[Service]\nExecStartPre=sh -c '! tail -c 3 {INSTALLED} | grep -q bad'\n");
    machine.write("etc/systemd/system/dynflare.service.d/test.conf", &refusal);
    fixture.release(&program, "bad");
    let error = fixture.install().expect_err("the upgrade fails");
    assert!(error.contains("error: cannot upgrade the service"), "{error}");
    assert_eq!(fixture.ending_of_service(), "old", "the previous version runs again");

    machine.run_checked(&["systemctl", "stop", UNIT]);
    assert_eq!(fixture.install(), Ok(format!("installed dynflare {version} in /usr/local/bin\n")));
    assert_eq!(fixture.ending(INSTALLED), "bad");
    assert_eq!(
        machine.property(UNIT, "ActiveState"),
        "inactive",
        "a stopped service is not started"
    );

    machine.write(
        "etc/systemd/system/dynflare.service.d/test.conf",
        &format!("{refusal}Restart=no\n"),
    );
    machine.run_checked(&["systemctl", "daemon-reload"]);
    machine.run(&["systemctl", "start", UNIT]);
    assert_eq!(machine.property(UNIT, "ActiveState"), "failed");
    fixture.release(&program, "new");
    fixture.install().expect("the upgrade succeeds");
    assert_eq!(fixture.ending_of_service(), "new", "a failed service is started");
}

#[dynflare_testkit::test(multi_thread)]
async fn the_script_keeps_the_installed_program_unless_it_gets_an_intact_one_for_this_machine() {
    let Some(fixture) = DownloadingMachine::new() else { return };
    fixture.machine.run_checked(&["sh", "-c", &format!("printf old > {INSTALLED}")]);
    let fails = |commands: &str, message: &str| {
        let error = fixture.install_after(commands).expect_err(message);
        assert!(error.contains(message), "{commands}: {error}");
        assert_eq!(fixture.ending(INSTALLED), "old");
        error
    };
    let (name, program) = (format!("dynflare-{ARCH}-linux"), b"#!/bin/sh\necho dynflare\n");
    fails("", "/SHA256SUMS; nothing was changed");
    fixture.serve_checksum(program);
    fails("", &format!("/{name}; nothing was changed"));
    fixture.serve(&name, &program[..12]);
    fails("", "has a wrong checksum; nothing was changed");
    fixture.release(b"#!/bin/sh\nexit 132\n", "");
    fails("", "does not run on this machine");
    fixture.serve("LICENSES.txt", "damaged");
    fails("", "/LICENSES.txt has a wrong checksum; nothing was changed");

    fixture.serve("SHA256SUMS", "");
    fixture.machine.write(
        "root/bin/uname",
        "#!/bin/sh\nif [ \"$1\" = -s ]; then echo Linux; else echo \"$CPU\"; fi\n",
    );
    fixture.machine.write("root/bin/getconf", "#!/bin/sh\necho \"${BITS:?}\"\n");
    for (processor, bits, features, message) in [
        ("aarch64", "64", "", "does not list dynflare-aarch64-linux"),
        ("aarch64", "", "", "does not list dynflare-aarch64-linux"),
        ("aarch64", "32", "fp asimd", "does not list dynflare-armv7l-linux"),
        ("x86_64", "32", "sse sse2", "does not list dynflare-i686-linux"),
        ("armv7l", "32", "vfp vfpv3", "does not list dynflare-armv7l-linux"),
        ("armv7l", "32", "half thumb", "does not list dynflare-armv6l-linux"),
        ("armv6l", "32", "vfp", "does not list dynflare-armv6l-linux"),
        ("i686", "32", "sse sse2", "does not list dynflare-i686-linux"),
        ("i586", "32", "mmx", "no download for this machine (Linux i586)"),
        ("mips", "32", "", "no download for this machine (Linux mips)"),
    ] {
        let pretend = format!(
            "chmod +x /root/bin/*; export PATH=/root/bin:$PATH CPU={processor} BITS={bits}
             echo {features} > /root/cpuinfo; mount --bind /root/cpuinfo /proc/cpuinfo"
        );
        let is_experimental = message.ends_with("armv6l-linux") || message.ends_with("i686-linux");
        assert_eq!(
            fails(&pretend, message).contains("is experimental"),
            is_experimental,
            "{message}"
        );
    }

    fixture.release(program, "");
    fails("mount --bind -o ro /usr/local/bin /usr/local/bin", "run this script as root");
    fails("touch /usr/bin/dynflare", "upgrade the package");
}
