//! Commands and forms in a machine, as its administrator uses them.

use dynflare_testkit::machine::SystemdMachine;

/// Runs a line in a shell. Returns whether it has succeeded, and its output.
pub(crate) fn shell(machine: &SystemdMachine, line: &str) -> (bool, String) {
    let output =
        machine.run(&["sh", "-c", &format!("PATH=$PATH:/usr/local/bin; {{ {line}; }} 2>&1")]);
    (output.code == 0, output.stdout)
}

#[track_caller]
pub(crate) fn succeed(machine: &SystemdMachine, line: &str) -> String {
    let (has_succeeded, shown) = shell(machine, line);
    assert!(has_succeeded, "{line}: {shown}\n{}", machine.journal());
    shown
}

/// Stops the service, and waits for the repairs that follow each change to its files.
#[track_caller]
pub(crate) fn stop_service(machine: &SystemdMachine) {
    succeed(machine, "systemctl stop dynflare");

    let repairs = "systemctl list-units --no-legend 'dynflare-access.*' 'run-*.service'";
    machine.wait_until("no repair is pending", |machine| {
        succeed(machine, repairs).lines().all(|unit| unit.contains(" failed "))
    });
}

/// Sends a form as a browser would, and returns the page.
pub(crate) fn submit(machine: &SystemdMachine, path: &str, fields: &str) -> String {
    let curl = "curl -sSL --retry 20 --retry-delay 1 --retry-connrefused -b /root/cookies -c \
                /root/cookies";
    let page = succeed(machine, &format!("{curl} http://127.0.0.1:9153/"));
    let token =
        page.split("name=\"form_token\" value=\"").nth(1).and_then(|rest| rest.split('"').next());
    succeed(
        machine,
        &format!(
            "{curl} -d 'form_token={}&{fields}' http://127.0.0.1:9153/{path}",
            token.expect(&page)
        ),
    )
}

/// A backup of the configuration and the state, with the numbers of their owners. The machine ends.
pub(crate) fn back_up(machine: SystemdMachine) -> String {
    stop_service(&machine);
    let backup = succeed(
        &machine,
        "tar -C / -c --numeric-owner --exclude '*.sock' etc/dynflare var/lib/dynflare | base64",
    );
    drop(machine);
    backup
}

/// Unpacks it with these options of tar. Other users get the numbers first, so that the service
/// will get another one.
pub(crate) fn restore(machine: &SystemdMachine, backup: &str, options: &str) {
    machine.write("root/backup", backup);
    succeed(machine, "systemd-sysusers --inline 'u first' 'u second'");
    succeed(machine, &format!("base64 -d /root/backup | tar -C / -x {options} && rm /root/backup"));
}
