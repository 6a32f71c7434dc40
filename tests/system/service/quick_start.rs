//! The guide "Quick start" with default settings. Its output must be what the program prints.

use crate::service::servers::ServiceNetwork;
use crate::service::shell::succeed;
use crate::support::program::BINARY;
use dynflare_source::SOURCES;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::harness::TestProcess;
use dynflare_testkit::http_server::{Handler, TestHttpServer, handler};
use dynflare_testkit::lab::{
    LabBind, LabHost, LabTopology, LabUnbound, NetworkLab, PublicServices,
};
use dynflare_testkit::machine::{MachineBuilder, PROGRAM, SystemdMachine};
use dynflare_testkit::requirements::installed;
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use serde_json::{Value, json};
use std::fs;
use std::sync::{Arc, Mutex};
use std::time::Duration;

const GUIDE: &str = include_str!("../../../docs/guide/start.md");

/// The default settings refuse the address that the guide shows. No packet leaves the lab.
pub(super) const ADDRESS: &str = "11.22.33.44";
const SHOWN_ADDRESS: &str = "203.0.113.7";

const API: &str = "198.51.100.40";
const ROUTER: &str = "192.168.77.1";

/// Debian's defaults, but without a password.
const SUDOERS: &str = "Defaults env_reset, use_pty, secure_path=/usr/local/bin:/usr/bin:/usr/sbin\n\
                       ada ALL=(ALL:ALL) NOPASSWD: ALL\n";
const PAM_RULES: &str = "auth required pam_permit.so\n\
                         account required pam_permit.so\n\
                         session required pam_permit.so\n";

/// Runs the command after it as the user.
pub(super) const AS_USER: &str =
    "HOME=/home/ada TERM=dumb setpriv --reuid ada --regid ada --init-groups";

/// The answers of the guide.
const ANSWERS: [[&str; 2]; 5] = [
    ["Update the record there? [Y/n]: ", ""],
    ["(not shown): ", ServiceNetwork::TOKEN],
    ["URL (press Enter to skip): ", ""],
    ["not shown; press Enter to skip): ", ""],
    ["be started? [", ""],
];

/// A new machine in a home without IPv6, whose domain is at Cloudflare. Its user may use `sudo`.
pub(super) struct NewHome {
    pub(super) machine: SystemdMachine,
    pub(super) cloudflare: FakeCloudflare,
    _servers: (PublicServices, LabUnbound, TestProcess, TestHttpServer),
    _lab: Arc<NetworkLab>,
}

impl NewHome {
    pub(super) fn start() -> Option<Self> {
        let lab = Arc::new(NetworkLab::new(LabTopology::Plain)?);
        let (bind, machine) = (LabBind::start(&lab)?, MachineBuilder::new()?);
        if !installed(&["dnsmasq", "/usr/bin/python3", "setpriv", "sudo"]) {
            return None;
        }

        lab.set_wan(ADDRESS.parse().expect("an address"));
        lab.ip(LabHost::HOME, "route del ::/0\naddr flush dev lan0 to ::/0");
        bind.change(
            &lab,
            "update add example.org 60 NS ada.ns.cloudflare.com\n\
             update delete example.org NS ns1.example.org\n\
             update delete home.example.org",
        );

        let urls = SOURCES.iter().flat_map(|source| [source.v4, source.v6]).flatten();
        let hosts = urls.filter_map(|url| url.split('/').nth(2)?.rsplit('#').next());
        let hosts: Vec<&str> = hosts.chain(["api.cloudflare.com"]).collect();
        let authority = CertificateAuthority::new();
        let identity = authority.issue(&hosts, CertificateValidity::Current);

        let listener = lab.listen(LabHost::INTERNET, &format!("{API}:443"));
        let cloudflare = FakeCloudflare::new();
        let handler = api(cloudflare.clone(), Arc::clone(&lab), bind);
        let api = TestHttpServer::https_on(listener, &identity, handler);
        let servers = (
            PublicServices::start(&lab, &identity),
            LabUnbound::without_cache(&lab)?,
            resolver(&lab),
            api,
        );

        let certificate = fs::read_to_string(authority.file()).expect("the file exists");
        machine.write("etc/ssl/certs/ca-certificates.crt", &certificate);
        machine.write("opt/conversation.py", include_str!("../../support/conversation.py"));
        machine.write("etc/sudoers", SUDOERS);
        machine.write("etc/pam.d/sudo", PAM_RULES);
        let machine = machine.start(&lab, LabHost::HOME, BINARY)?;

        machine.write("root/resolv.conf", &format!("nameserver {ROUTER}\n"));
        succeed(&machine, "rm -f /etc/resolv.conf && cp /root/resolv.conf /etc/");
        succeed(&machine, &format!("install -m 755 {PROGRAM} /usr/local/bin/"));
        succeed(&machine, "systemd-sysusers --inline 'u ada 1000 - /home/ada /bin/sh'");
        succeed(&machine, "chmod 440 /etc/sudoers && install -d -o ada -g ada /home/ada");
        Some(Self { machine, cloudflare, _servers: servers, _lab: lab })
    }

    /// What a command of the user shows at a terminal, if it gets these answers.
    fn talk(&self, command: &str, answers: &[[&str; 2]], exit_code: u8) -> String {
        self.machine.write("root/answers", &json!(answers).to_string());
        let program = format!("python3 /opt/conversation.py \"$(cat /root/answers)\" {command}");
        let output = succeed(&self.machine, &format!("cd /home/ada && {AS_USER} {program}"));

        let output: Value = serde_json::from_str(&output).expect("JSON");
        assert_eq!(output["code"], exit_code, "{output}");
        output["shown"].as_str().expect("a text").replace(ADDRESS, SHOWN_ADDRESS)
    }
}

/// Cloudflare's API, whose name server has each change at once.
fn api(cloudflare: FakeCloudflare, lab: Arc<NetworkLab>, bind: LabBind) -> Handler {
    cloudflare.add_token(ServiceNetwork::TOKEN, FakePermissions::all());
    cloudflare.add_zone(FakeZone::new("example.org"));

    let bind = Arc::new(Mutex::new(bind));
    handler(move |request| {
        let (cloudflare, lab, bind) = (cloudflare.clone(), Arc::clone(&lab), Arc::clone(&bind));
        async move {
            if request.method() != hyper::Method::GET {
                // The daemon ends its check without waiting that long, but `init` must show the
                // result.
                tokio::time::sleep(Duration::from_secs(2)).await;
            }
            let response = cloudflare.handler()(request).await;
            let bind = bind.lock().expect("no panic");
            for record in cloudflare.records("example.org") {
                bind.change(
                    &lab,
                    &format!("update add {} 60 {} {}", record.name, record.rtype, record.content),
                );
            }
            response
        }
    })
}

/// The router's resolver, which leads Cloudflare's names into the lab.
fn resolver(lab: &NetworkLab) -> TestProcess {
    let command = format!(
        "dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --server={} \
         --local=/ns.cloudflare.com/api.cloudflare.com/ \
         --host-record=ada.ns.cloudflare.com,{} --host-record=api.cloudflare.com,{API}",
        LabBind::RESOLVER,
        LabBind::V4
    );
    let resolver = lab.spawn_in(LabHost::ROUTER, &command.split_whitespace().collect::<Vec<_>>());
    resolver.logs_blocking("using nameserver");
    resolver
}

/// Checks an output against a block of the guide. Durations may differ, and `…` ends a line that is
/// cut.
#[track_caller]
fn assert_is_block(shown: &str, number: usize) {
    let block = GUIDE.split("```text\n").nth(number).and_then(|rest| rest.split("```").next());
    let expected: Vec<&str> = block.expect("the guide has the block").lines().collect();

    assert_eq!(shown.lines().count(), expected.len(), "{shown}");
    for (line, expected) in shown.lines().zip(expected) {
        match expected.strip_suffix('…') {
            Some(start) => assert!(line.starts_with(start), "{expected}\n{shown}"),
            None => assert_eq!(without_durations(line), without_durations(expected), "{shown}"),
        }
    }
}

fn without_durations(line: &str) -> Vec<&str> {
    let is_duration = |word: &str| {
        word.parse::<u32>().is_ok()
            || ["just", "now", "second", "seconds", "ago", "minutes"].contains(&word)
    };
    line.split([' ', ',']).filter(|word| !word.is_empty() && !is_duration(word)).collect()
}

#[dynflare_testkit::test(multi_thread)]
async fn the_guide_shows_the_real_output_and_init_fits_on_one_screen() {
    let Some(home) = NewHome::start() else { return };

    let init = home.talk("dynflare init home.example.org", &ANSWERS, 0);
    let status = home.talk("sudo dynflare status", &[], 0);
    assert_eq!(succeed(&home.machine, "find /home/ada -type f"), "", "the token has moved");

    let doctor = home.talk("dynflare doctor", &[], 2);
    assert_eq!(
        doctor,
        "error: only root can check the service\n  hint: run `sudo dynflare doctor`\n"
    );

    assert!(init.lines().count() <= 30, "{init}");
    assert_is_block(&init, 1);
    assert!(status.starts_with("up to date: 1 hostname"), "{status}");

    add_name_with_long_ttl(&home);
}

/// The service's checks keep the TTL of a correct record, so the command must shorten it.
fn add_name_with_long_ttl(home: &NewHome) {
    let record = FakeRecord::new("A", "nas.example.org", ADDRESS).ttl(3600);
    home.cloudflare.add_record("example.org", record);

    let command = "sudo dynflare service install nas.example.org";
    let shown = home.talk(command, &[["(ttl=60)? [Y/n]: ", "y"]], 0);

    let records = home.cloudflare.records("example.org");
    let record = records.iter().find(|record| record.name == "nas.example.org");
    assert_eq!(record.map(|record| record.ttl), Some(60), "{shown}");
}

#[dynflare_testkit::test(multi_thread)]
async fn the_service_gets_the_privacy_and_the_token_file_of_the_variables() {
    let Some(home) = NewHome::start() else { return };

    home.machine.write("home/ada/token.txt", ServiceNetwork::TOKEN);
    let variables = "DYNFLARE_PRIVACY=provider-only CLOUDFLARE_API_TOKEN_FILE=token.txt";
    let command = format!("sudo {variables} dynflare service install home.example.org");
    let shown = home.talk(&command, &[], 0);
    assert!(!shown.contains("does not use"), "{shown}");

    let repeated = home.talk(&format!("{command} --json"), &[], 0);
    assert!(repeated.contains("\"changed\": false"), "{repeated}");

    let config = succeed(&home.machine, "cat /etc/dynflare/dynflare.toml");
    assert!(config.contains("privacy = \"provider-only\""), "{config}");
    assert_eq!(home.cloudflare.contents("example.org", "home.example.org", "A"), [ADDRESS]);
}

#[dynflare_testkit::test(multi_thread)]
async fn init_and_later_hints_work_if_sudo_does_not_search_the_folder_of_the_program() {
    let Some(home) = NewHome::start() else { return };
    succeed(&home.machine, "sed -i s,/usr/local/bin:,, /etc/sudoers");
    home.cloudflare
        .add_record("example.org", FakeRecord::new("A", "mail.example.org", ADDRESS).ttl(60));
    let paste = |shown: &str| {
        let command = shown.split('`').find(|part| part.starts_with("sudo ")).expect(shown);
        home.talk(command, &[], 0)
    };

    let init = home.talk("dynflare init home.example.org --yes", &ANSWERS, 0);
    assert!(init.contains("mail.example.org also has your IP address"), "{init}");
    assert!(home.talk("sudo dynflare status", &[], 1).contains("command not found"));
    paste(&init);

    let status = paste(&home.talk("dynflare status", &[], 0));
    assert!(status.contains("  mail.example.org  A"), "{status}");

    home.talk("sudo /usr/local/bin/dynflare service uninstall", &[], 0);
    succeed(&home.machine, "test ! -e /usr/local/share/dynflare");
}
