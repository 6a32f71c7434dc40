//! A single round inside the sandbox of the systemd unit.

use crate::service::servers::ServiceNetwork;

#[dynflare_testkit::test(multi_thread)]
async fn a_round_works_without_privileges_and_with_a_read_only_file_system() {
    let Some(world) = ServiceNetwork::new() else { return };
    // As in many units of users, a forbidden system call kills the process. No variable shows that
    // systemd has started it.
    let once = "SystemCallErrorNumber=\n\
                Type=oneshot\n\
                ExecStart=\n\
                ExecStart=env -i CREDENTIALS_DIRECTORY=%d STATE_DIRECTORY=%S/dynflare \
                /opt/dynflare\n\
                Restart=no\n\
                WatchdogSec=0\n\
                ExecStartPost=/bin/sh -c 'while read -r word rest; do echo $$word $$rest; done < \
                /proc/self/status; touch /etc/x /x /var/lib/x; true'";
    let Some(machine) = world.machine(&ServiceNetwork::config(&["home"], ""), once) else { return };
    machine.run_checked(&["systemctl", "start", "dynflare"]);
    assert_eq!(world.contents("home"), ["203.0.113.5"], "{}", machine.journal());
    machine.wait_until("the journal has the last line", |machine| {
        machine.journal().contains("'/var/lib/x': ")
    });
    let journal = machine.journal();
    for line in
        ["CapEff: 0000000000000000", "CapBnd: 0000000000000000", "NoNewPrivs: 1", "Seccomp: 2"]
    {
        assert!(journal.contains(line), "{line}: {journal}");
    }
    for place in ["/etc/x", "/x", "/var/lib/x"] {
        assert!(journal.contains(&format!("'{place}': Read-only file system")), "{journal}");
    }
    assert!(!journal.contains("Uid: 0"), "{journal}");
    let memory = machine.run_checked(&["ls", "/var/lib/dynflare/"]);
    assert!(memory.contains("memory.json"), "{memory}");
}
