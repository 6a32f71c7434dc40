//! The systemd service that `serve init` creates: it runs without root on ports 53, 80 and 443, and
//! survives reload, restart and a crash.

use crate::service::vps::{ADDRESSES, SERVICE, VPS, Vps, after};
use dynflare_testkit::deadline::LoopDeadline;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::lab::{DnsHierarchy, LabHost, LabTopology, NetworkLab};
use dynflare_testkit::machine::SystemdMachine;
use dynflare_testkit::requirements::installed;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

const SOCKET: &str = "dynflare-serve.socket";

fn curl(lab: &NetworkLab, roots: &Path, arguments: &[&str]) -> TestOutput {
    let mut command = lab.command_in(LabHost::ROUTER, "curl");
    command.args(["-sS", "-4", "--fail", "--max-time", "60"]).env("CURL_CA_BUNDLE", roots);
    TestOutput::of(command.args(arguments))
}

/// Requests a page until the server answers.
#[track_caller]
fn answers(lab: &NetworkLab, vps: &Vps) {
    let roots = &vps.roots;
    vps.machine.wait_until("the web side answers", |_| {
        curl(lab, roots, &["https://dyn.example.org/ip"]).code == 0
    });
}

#[track_caller]
fn wait_until_running(machine: &SystemdMachine) {
    machine.wait_for_property(SERVICE, "SubState", "running");
}

/// Sends requests to the web server and the name server while something happens. Each request must
/// be answered.
fn nobody_is_turned_away(lab: &NetworkLab, vps: &Vps, what: impl FnOnce()) {
    let (roots, machine) = (&vps.roots, &vps.machine);
    let over = AtomicBool::new(false);
    let (asked, named) = std::thread::scope(|scope| {
        let web = scope.spawn(|| {
            let mut asked = 0;
            let deadline = LoopDeadline::start();
            while !over.load(Ordering::Relaxed) || asked == 0 {
                deadline.check();
                let output = curl(lab, roots, &["https://dyn.example.org/ip"]);
                assert_eq!(
                    output.code,
                    0,
                    "after {asked}: {}\n{}",
                    output.text(),
                    machine.journal()
                );
                asked += 1;
            }
            asked
        });
        let names = scope.spawn(|| {
            let mut asked = 0;
            while !over.load(Ordering::Relaxed) || asked == 0 {
                // Uses TCP, so that no query is lost. Like a resolver, `dig` repeats a query if the
                // connection closes.
                let question = ["+tcp", "+tries=3", "+timeout=60", "home.dyn.example.org", "A"];
                let text = lab.dig(LabHost::INTERNET, ADDRESSES[0], &question);
                assert!(
                    text.contains("203.0.113.5"),
                    "after {asked}: {text}\n{}",
                    machine.journal()
                );
                asked += 1;
            }
            asked
        });

        // The scope waits for the threads, so they must also stop after a panic.
        let outcome = catch_unwind(AssertUnwindSafe(what));
        over.store(true, Ordering::Relaxed);
        if let Err(panic) = outcome {
            resume_unwind(panic);
        }

        (
            web.join().expect("every request was answered"),
            names.join().expect("every question was answered"),
        )
    });
    assert!(asked > 0 && named > 0);
}

#[test]
fn the_service_of_serve_init_runs_without_root_and_survives_reload_restart_and_a_crash() {
    if !installed(&["curl"]) {
        return;
    }
    let Some(mut lab) = NetworkLab::new(LabTopology::Plain) else { return };
    Vps::wire(&mut lab);
    for place in [LabHost::ROUTER, VPS] {
        lab.resolver(place, DnsHierarchy::RESOLVER);
    }
    let Some(vps) = Vps::new(&lab, "RestartSec=100ms") else { return };
    let machine = &vps.machine;
    let process = || machine.property(SERVICE, "MainPID");
    answers(&lab, &vps);

    // The process has an unprivileged user and no capabilities.
    let status = machine.run_checked(&["cat", &format!("/proc/{}/status", process())]);
    for line in
        ["CapEff:\t0000000000000000", "CapBnd:\t0000000000000000", "NoNewPrivs:\t1", "Seccomp:\t2"]
    {
        assert!(status.contains(line), "{line}: {status}");
    }
    assert!(!status.contains("Uid:\t0"), "{status}");
    // Port 80 redirects to port 443, and port 53 answers DNS queries.
    let output = curl(
        &lab,
        &vps.roots,
        &["-o", "/dev/null", "-w", "%{redirect_url}", "http://dyn.example.org/ip"],
    );
    assert_eq!(output.text(), "https://dyn.example.org/ip");
    let [user, password] = ["user ", "password "].map(|word| after(&vps.told, word));
    let url = "https://dyn.example.org/nic/update?hostname=home.dyn.example.org&myip=203.0.113.5";
    let credentials = format!("{user}:{password}");
    assert_eq!(
        curl(&lab, &vps.roots, &["-u", &credentials, url]).text().trim(),
        "good 203.0.113.5"
    );

    // After a reload, the new zone is served. All requests were answered meanwhile.
    let first = process();
    nobody_is_turned_away(&lab, &vps, || {
        vps.configure("[serve.zones.\"more.example.org\"]\nprovider = \"local\"");
        machine.run_checked(&["systemctl", "reload", SERVICE]);
        let more = || lab.dig(LabHost::INTERNET, ADDRESSES[0], &["more.example.org", "SOA"]);
        machine.wait_until("the new zone is served", |_| more().contains("status: NOERROR"));
    });
    assert_eq!(process(), first, "the same process");

    // Requests during a restart or after a crash wait for the new process. An update that was
    // answered with `good` is not lost.
    nobody_is_turned_away(&lab, &vps, || {
        machine.run_checked(&["systemctl", "restart", SERVICE]);
    });
    let second = process();
    assert_ne!(second, first);
    wait_until_running(machine);
    machine.run_checked(&["systemctl", "kill", "--signal=KILL", SERVICE]);
    machine.wait_for_property(SERVICE, "NRestarts", "1");
    wait_until_running(machine);
    assert_ne!(process(), second);
    assert_eq!(
        curl(&lab, &vps.roots, &["-u", &credentials, url]).text().trim(),
        "nochg 203.0.113.5"
    );

    // A request to any of the ports starts a stopped service.
    machine.run_checked(&["systemctl", "stop", SERVICE]);
    assert_eq!(machine.property(SERVICE, "Result"), "success", "{}", machine.journal());
    machine.wait_for_property(SOCKET, "ActiveState", "active");
    let text = lab.dig(
        LabHost::INTERNET,
        ADDRESSES[1],
        &["+tries=5", "+timeout=12", "home.dyn.example.org", "A"],
    );
    assert!(text.contains("203.0.113.5"), "{text}\n{}", machine.journal());
    wait_until_running(machine);

    // An invalid configuration is reported and changes nothing.
    let before = process();
    machine.run_checked(&["sh", "-c", "echo 'nonsense = 1' >> /etc/dynflare/serve.toml"]);
    machine.run_checked(&["systemctl", "reload", SERVICE]);
    machine.wait_until("it says so", |machine| {
        machine.journal().contains("the previous one stays active")
    });
    answers(&lab, &vps);
    assert_eq!(process(), before);
}
