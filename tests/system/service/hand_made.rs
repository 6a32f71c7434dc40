//! Set-ups in which root has let the user `dynflare` write by hand. Only the page hands files to
//! the service.

use crate::service::servers::ServiceNetwork;
use crate::service::shell::{shell, succeed};
use dynflare_testkit::cloudflare::FakePermissions;
use dynflare_testkit::machine::{MachineBuilder, PROGRAM, SystemdMachine};
use dynflare_testkit::requirements::installed;
use std::cell::Cell;

const ETC: &str = "/etc/dynflare";
const ROOTS_STATE: &str = "/root/.local/state/dynflare";

/// For root's cron job: the directory of its files, what root has done there, and its state.
const CRON_SETUPS: [(&str, &str, &str); 7] = [
    ("/home/dynflare", "chown -R dynflare: .", ROOTS_STATE),
    ("/srv/dns", "chown dynflare: .", ROOTS_STATE),
    ("/opt/own", "chown -R dynflare .", ROOTS_STATE),
    (
        "/srv/group",
        "sed -i '1a state_dir = \"/srv/state\"' dynflare.toml; chgrp dynflare . dynflare.toml; \
         chmod g+w . dynflare.toml",
        "/srv/state",
    ),
    (ETC, "chmod 666 dynflare.toml", ROOTS_STATE),
    (ETC, "chmod 777 .", ROOTS_STATE),
    (
        "/srv/volume",
        "chmod 777 .; mkdir /etc/dynflare; mount --bind -o ro . /etc/dynflare",
        ROOTS_STATE,
    ),
];

/// What root has done in the directory of the service.
const SERVICE_SETUPS: [&str; 4] = [
    "chgrp dynflare dynflare.toml; chmod 664 dynflare.toml",
    "chgrp dynflare dynflare.toml; chmod 640 dynflare.toml; setfacl -m u:nobody:rw dynflare.toml",
    "chgrp dynflare .; chmod 775 .",
    "install -d -o dynflare /srv/own; mv dynflare.toml /srv/own; ln -s /srv/own/dynflare.toml .",
];

/// A machine that has the user `dynflare`, as after the installation of a package.
struct PackagedMachine {
    machine: SystemdMachine,
    world: ServiceNetwork,
    tokens: Cell<u8>,
}

impl PackagedMachine {
    fn new() -> Option<Self> {
        let world = ServiceNetwork::new()?;
        let machine = MachineBuilder::new()?;
        let config = ServiceNetwork::config(&["home"], "max_changes_per_hour = 100");
        machine.write("root/dynflare.toml", &config.replace("credential:cloudflare-", "file:"));

        let machine = world.start(machine)?;
        succeed(&machine, &format!("cp {PROGRAM} /usr/local/bin"));
        succeed(&machine, "systemd-sysusers --inline 'u dynflare'");
        Some(Self { machine, world, tokens: Cell::new(0) })
    }

    /// Gives a new directory root's configuration and token.
    fn set_up(&self, directory: &str) {
        let copy = format!("install -m 644 /root/dynflare.toml {directory}");
        succeed(&self.machine, &format!("rm -rf {directory}; mkdir -p {directory}; {copy}"));
        self.replace_token(&format!("{directory}/token"));
    }

    /// Revokes the token, and saves another one that only root can read.
    fn replace_token(&self, path: &str) {
        let token = |number: u8| {
            format!("{}{number:02}", &ServiceNetwork::TOKEN[..ServiceNetwork::TOKEN.len() - 2])
        };
        let old = self.tokens.replace(self.tokens.get() + 1);
        self.world.cloudflare.remove_token(&token(old));
        self.world.cloudflare.add_token(&token(old + 1), FakePermissions::all());

        self.machine.write("root/token", &token(old + 1));
        succeed(&self.machine, &format!("install -m 600 /root/token {path}"));
    }

    /// Changes the address, and expects root's cron job to publish it, and to save that as root.
    #[track_caller]
    fn run_from_cron(&self, directory: &str, state: &str) {
        let address = self.world.change_address();
        succeed(&self.machine, &format!("HOME=/root dynflare --config {directory}/dynflare.toml"));

        assert_eq!(self.world.contents("home"), [&*address], "{directory}");
        let owner = format!("stat -c %U $(grep -l {address} {state}/memory.json)");
        assert_eq!(succeed(&self.machine, &owner), "root\n", "{directory}");
    }

    #[track_caller]
    fn assert_files_are_roots(&self) {
        let owners = "cd /etc/dynflare; stat -L -c %U dynflare.toml token; ! test -e managed";
        assert_eq!(succeed(&self.machine, owners), "root\nroot\n");
    }

    /// Runs the commands of the steps in a message. A delayed repair can follow any of them.
    #[track_caller]
    fn take_files_back(&self, message: &str) {
        let (_, steps) = message.split_once("to take the files back").expect(message);
        let steps = steps.lines().next().unwrap_or_default();
        for command in steps.split('`').skip(1).step_by(2) {
            succeed(&self.machine, command.trim_start_matches("sudo "));
            succeed(&self.machine, "dynflare service repair");
        }
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_cron_job_of_root_keeps_its_user_and_its_state() {
    let Some(home) = PackagedMachine::new() else { return };

    for (directory, changes, state) in CRON_SETUPS {
        succeed(&home.machine, "rm -rf /etc/dynflare");
        home.set_up(directory);
        succeed(&home.machine, &format!("cd {directory}; {changes}"));

        let seen_as = if changes.contains("mount") { ETC } else { directory };
        home.run_from_cron(seen_as, state);
        home.replace_token(&format!("{directory}/token"));
        home.run_from_cron(seen_as, state);
        succeed(&home.machine, "! test -e /etc/dynflare/managed && ! test -e /var/lib/dynflare");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn without_the_page_the_service_gets_no_file_and_commands_work() {
    let Some(home) = PackagedMachine::new() else { return };
    if !installed(&["setfacl"]) {
        return;
    }

    for changes in SERVICE_SETUPS {
        shell(&home.machine, "systemctl stop dynflare");
        home.set_up(ETC);
        succeed(&home.machine, &format!("cd {ETC}; {changes}; dynflare service install"));
        succeed(&home.machine, "dynflare add nas.example.org --yes");

        home.replace_token("/etc/dynflare/token");
        home.world.follow_new_address(&home.machine, &["home.example.org", "nas.example.org"]);
        home.assert_files_are_roots();
    }

    // systemd passes a secret that is outside of /etc/dynflare.
    home.replace_token("/srv/own/token");
    succeed(&home.machine, "sed -i 's#file:token#file:/srv/own/token#' /srv/own/dynflare.toml");
    succeed(
        &home.machine,
        "dynflare service install && dynflare login cloudflare --token-file /root/token --yes",
    );
    home.world.follow_new_address(&home.machine, &["home.example.org"]);

    let journal = succeed(&home.machine, "journalctl --output cat");
    assert!(!journal.contains("service repair"), "{journal}");
}

#[dynflare_testkit::test(multi_thread)]
async fn what_version_0_4_has_handed_over_works_again_after_the_printed_steps() {
    let Some(home) = PackagedMachine::new() else { return };
    home.set_up(ETC);
    let leftovers = "cd /etc/dynflare; chmod 666 dynflare.toml; mkdir -m 700 managed; \
                     chown dynflare: dynflare.toml managed";
    succeed(&home.machine, leftovers);

    let (has_succeeded, refusal) = shell(&home.machine, "dynflare update");
    assert!(!has_succeeded && refusal.contains("although the web UI is off"), "{refusal}");
    let (_, findings) = shell(&home.machine, "dynflare doctor -v");
    assert!(findings.contains("so root does not trust these files"), "{findings}");

    home.take_files_back(&refusal);
    succeed(&home.machine, "dynflare update");
    home.assert_files_are_roots();
    assert!(!shell(&home.machine, "dynflare doctor -v").1.contains("take the files back"));
}

#[dynflare_testkit::test(multi_thread)]
async fn with_the_page_root_trusts_no_other_name_of_the_configuration_but_a_copy_of_its_own() {
    let Some(home) = PackagedMachine::new() else { return };
    home.set_up(ETC);
    succeed(&home.machine, "dynflare service install");
    succeed(&home.machine, "echo correct-horse | dynflare page --password-file -");
    assert!(!shell(&home.machine, "dynflare doctor -v").1.contains("take the files back"));

    let names = "cd /root; cp -a /etc/dynflare backup; mkdir link; \
                 ln /etc/dynflare/dynflare.toml link; chmod 700 .";
    succeed(&home.machine, names);
    for directory in ["/root/backup", "/root/link"] {
        let check = format!("dynflare check --config {directory}/dynflare.toml");
        let (has_succeeded, refusal) = shell(&home.machine, &check);
        assert!(!has_succeeded && refusal.contains("the service may have written"), "{refusal}");
        assert!(refusal.contains(&format!("cp -r {directory} ")), "{refusal}");
        assert!(!refusal.contains("with `sudo`"), "{refusal}");
    }

    succeed(&home.machine, "cp -r /root/backup /root/copy");
    succeed(&home.machine, "dynflare check --config /root/copy/dynflare.toml");
}

#[dynflare_testkit::test(multi_thread)]
async fn with_the_page_the_hint_about_a_readable_secret_hides_it() {
    let Some(home) = PackagedMachine::new() else { return };
    home.set_up(ETC);
    succeed(&home.machine, "dynflare service install");
    succeed(&home.machine, "echo correct-horse | dynflare page --password-file -");
    let add_secret = "cd /etc/dynflare; chmod 644 dynflare.toml; \
                      printf '[providers.duckdns]\\ntoken = \"made-up\"\\n' >> dynflare.toml";
    succeed(&home.machine, add_secret);

    let warning = "every user on this machine can read the secret";
    let (_, shown) = shell(&home.machine, "dynflare check");
    let (_, rest) = shown.split_once(warning).expect(&shown);
    let hint = rest.lines().find(|line| line.contains("hint: ")).expect(&shown);
    for command in hint.split('`').skip(1).step_by(2) {
        succeed(&home.machine, command);
    }

    assert!(!succeed(&home.machine, "dynflare check").contains(warning));
}
