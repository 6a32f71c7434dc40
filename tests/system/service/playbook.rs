//! The guide's playbook, which a user runs with real Ansible and `sudo`.

use crate::service::quick_start::{ADDRESS, AS_USER, NewHome};
use crate::service::servers::ServiceNetwork;
use crate::service::shell::{shell, succeed};
use dynflare_testkit::cloudflare::ScriptedFailure;
use dynflare_testkit::machine::PROGRAM;
use dynflare_testkit::requirements::installed;

const GUIDE: &str = include_str!("../../../docs/guide/service.md");
const UNIT: &str = "dynflare.service";
const WRONG_TOKEN: &str = "cfut_mistypedTokenOfTheTests0123456789abcdefghijklmno";

/// Runs a playbook. Returns whether it has succeeded, and its output.
fn play(home: &NewHome, playbook: &str, token: &str) -> (bool, String) {
    home.machine.write("home/ada/playbook.yml", playbook);
    home.machine.write("home/ada/secrets.yml", &format!("cloudflare_token: {token}\n"));

    let command = "ansible-playbook -v --inventory localhost, --connection local --extra-vars \
                   @secrets.yml playbook.yml";
    let settings = "LC_ALL=C.UTF-8 ANSIBLE_PIPELINING=true ANSIBLE_GATHERING=explicit \
                    ANSIBLE_PYTHON_INTERPRETER=/usr/bin/python3";
    let (has_succeeded, shown) =
        shell(&home.machine, &format!("cd /home/ada && {settings} {AS_USER} {command} </dev/null"));
    assert!(!shown.contains(token), "{shown}");
    (has_succeeded, shown)
}

/// Runs a playbook that must succeed. Returns the results of the tasks that report a change.
#[track_caller]
fn changes(home: &NewHome, playbook: &str) -> Vec<String> {
    let (has_succeeded, shown) = play(home, playbook, ServiceNetwork::TOKEN);
    assert!(has_succeeded, "{shown}");
    shown.lines().filter(|line| line.starts_with("changed: ")).map(str::to_owned).collect()
}

#[dynflare_testkit::test(multi_thread)]
async fn the_playbook_only_reports_real_changes_and_fails_with_a_wrong_token() {
    let Some(home) = installed(&["ansible-playbook", "strip"]).then(NewHome::start).flatten()
    else {
        return;
    };
    let machine = &home.machine;
    succeed(machine, &format!("rm /usr/local/bin/dynflare; strip -o /home/ada/dynflare {PROGRAM}"));
    let playbook = GUIDE.split("```yaml\n").nth(1).and_then(|rest| rest.split("```").next());
    let playbook = playbook.expect("the guide has a playbook");
    let addresses = |name| home.cloudflare.contents("example.org", name, "A");

    assert_eq!(changes(&home, playbook).len(), 7);
    assert_eq!(addresses("home.example.org"), [ADDRESS]);
    assert_eq!(changes(&home, playbook), [""; 0]);

    let playbook = playbook.replace("\"home.", "\"nas.example.org\", \"home.");
    assert_ne!(changes(&home, &playbook), [""; 0]);
    assert_eq!(addresses("nas.example.org"), [ADDRESS]);
    assert_eq!(changes(&home, &playbook), [""; 0]);

    // The service gets over an outage by itself.
    home.cloudflare.fail_all(Some(ScriptedFailure::html(502, "Bad Gateway")));
    let shown = succeed(machine, "dynflare service install");
    assert!(shown.contains("502"), "{shown}");
    home.cloudflare.fail_all(None);

    let (has_succeeded, shown) = play(&home, &playbook, WRONG_TOKEN);
    assert!(!has_succeeded && shown.contains("has expired or is invalid"), "{shown}");

    // The failure lasts although nothing changes, and also shows as text.
    let (has_succeeded, shown) = shell(machine, "dynflare service install");
    assert!(!has_succeeded && shown.contains("has expired or is invalid"), "{shown}");
    assert_eq!(machine.property(UNIT, "ActiveState"), "active");

    let journal = machine.journal();
    assert!(journal.contains("COMMAND=") && !journal.contains("TokenOfTheTests"), "{journal}");
}
