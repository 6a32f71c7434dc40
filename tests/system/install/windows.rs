//! The binary for Windows under Wine, from the setup to the removal of the service.
//!
//! Wine has no accounts, enforces no access list, and does not restart a service after a crash.
//! `.github/windows-service.ps1` tests those on Windows.
//!
//! `cargo xtask test` only runs this test in a long run, because its build is slow.

mod certificates;
mod wine;

use crate::support::lab::{Lab, TOKEN};
use crate::support::scripted_dns::{HOME, ZONE, answer, asked, serve, wire_name};
use crate::support::visitor::Visitor;
use crate::support::web_ui::{PASSWORD, log_in};
use dynflare_testkit::cloudflare::{FakeCloudflare, FakeZone};
use dynflare_testkit::harness::{wait_for, wait_until};
use dynflare_testkit::lab::{self, LabHost, LabTopology};
use itertools::Itertools as _;
use serde_json::Value;
use std::fs;
use std::net::Ipv4Addr;
use std::os::unix::fs::{PermissionsExt as _, chown};
use std::path::Path;
use std::sync::Arc;
use wine::{CONSOLE_WATCHER, DOWNLOAD, WindowsPc};

const FOLDER: &str = r"C:\ProgramData\dynflare";
const CONFIG: &str = r"C:\ProgramData\dynflare\dynflare.toml";
const PROGRAM: &str = r"C:\Program Files\Dynflare\dynflare.exe";

/// Dynflare does not believe a name server with a local address.
const NAME_SERVER: Ipv4Addr = Ipv4Addr::new(198, 51, 100, 53);

#[test]
fn a_windows_pc_gets_a_service_that_commands_and_the_web_ui_can_reach() {
    let Some(network) = lab::NetworkLab::new(LabTopology::Plain) else { return };
    let Some(binary) = wine::build() else { return };

    // The name server needs port 53, so everything runs in a network of its own.
    network.ip(LabHost::HOME, &format!("addr add {NAME_SERVER}/32 dev lo"));
    network.enter(LabHost::HOME, || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.expect("a runtime").block_on(Box::pin(use_dynflare(&binary)));
    });
}

async fn use_dynflare(binary: &Path) {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new(ZONE));
    serve_dns(lab.cloudflare.clone()).await;
    let pc = WindowsPc::start(binary);

    refuse_the_folder_of_another_user(&pc).await;
    certificates::trust_a_root_that_the_store_lacks(&pc).await;
    cancel_the_question_for_the_token(&pc).await;
    set_up_in_a_console(&pc, &lab).await;
    certificates::count_the_store(&pc).await;
    follow_the_address(&pc, &lab).await;
    add_hostnames(&pc, &lab).await;
    refuse_a_second_daemon(&pc).await;
    judge_the_access_to_the_token(&pc).await;
    start_no_program_for_the_service(&pc).await;
    paste_a_hint(&pc, &lab).await;
    recover_from_a_failed_start(&pc).await;
    upgrade(&pc).await;
    uninstall(&pc).await;
    install_for_an_earlier_user(&pc, &lab).await;
}

/// Starts the PC's resolver and Cloudflare's name server, which give the same answers.
async fn serve_dns(cloudflare: FakeCloudflare) {
    const SERVER: &str = "ada.ns.cloudflare.com";

    let respond = move |message: &[u8], _| {
        let to_record =
            |text: &String| (1, text.parse::<Ipv4Addr>().expect("an address").octets().to_vec());
        let records = match asked(message) {
            (name, 2) if name == ZONE => vec![(2, wire_name(SERVER))],
            (name, 1) if name == SERVER => vec![(1, NAME_SERVER.octets().to_vec())],
            (name, 1) => cloudflare.contents(ZONE, &name, "A").iter().map(to_record).collect(),
            _ => Vec::new(),
        };
        vec![answer(message, &records)]
    };
    for address in [Ipv4Addr::LOCALHOST, NAME_SERVER] {
        serve((address, 53).into(), Arc::new(respond.clone())).await;
    }
}

async fn wait_for_address(lab: &Lab, name: &str, address: &str) {
    wait_for(async || lab.cloudflare.contents(ZONE, name, "A"), |found| *found == [address]).await;
}

/// Waits until the service answers, and finds nothing wrong.
async fn wait_until_healthy(pc: &WindowsPc) {
    wait_for(async || pc.dynflare(&["status", "--check"]).await, |status| status.code == 0).await;
}

#[track_caller]
fn assert_contains(text: &str, wanted: &str) {
    assert!(text.contains(wanted), "{wanted:?} is missing in:\n{text}");
}

async fn refuse_the_folder_of_another_user(pc: &WindowsPc) {
    fs::create_dir(pc.path(FOLDER)).expect("a new folder");
    fs::write(pc.path(CONFIG), "version = 1\n").expect("a new file");
    chown(pc.path(FOLDER), Some(1), None).expect("root can give a folder away");

    for arguments in [&["service", "install"][..], &["check"], &["add", HOME]] {
        let refused = pc.dynflare(arguments).await;
        assert_ne!(refused.code, 0, "{refused:?}");
        assert_contains(&refused.stderr, &format!("the owner of {FOLDER} is another user"));
    }
    fs::remove_dir_all(pc.path(FOLDER)).expect("the folder exists");
}

/// Wine has no Ctrl-V, but it has the mode that the classic console needs for that key.
async fn cancel_the_question_for_the_token(pc: &WindowsPc) {
    let words = [CONSOLE_WATCHER, DOWNLOAD, "init", HOME, "--provider", "cloudflare"];
    let shown = pc.in_console(&words, &[("hidden:", "^C")]).await;

    for expected in ["hidden:pasting=1,echo=0;", "cancelled", "ended:pasting=1,echo=1;", "code=1;"]
    {
        assert_contains(&shown, expected);
    }
    assert!(!pc.path(CONFIG).exists());
}

async fn set_up_in_a_console(pc: &WindowsPc, lab: &Lab) {
    let api = format!("{}/client/v4", lab.api());
    let source = format!("url:{}/", lab.sources[0].base());
    let mut arguments =
        vec![DOWNLOAD, "init", HOME, "--type", "A", "--base-url", &api, "--source", &source];
    arguments.extend(["--quorum", "1", "--panel", "1", "--allow", "203.0.113.0/24"]);

    // The console draws some spaces by moving the cursor, so each question is found by one word.
    let steps = [
        ("hosts", ""),
        ("shown", TOKEN),
        ("skip", ""),
        ("shown", PASSWORD),
        ("Repeat", PASSWORD),
        ("[windows]", ""),
    ];
    let shown = pc.in_console(&arguments, &steps).await;

    assert!(!shown.contains(TOKEN) && !shown.contains(PASSWORD), "{shown}");
    assert_contains(&shown, "advfirewall");
    wait_for_address(lab, HOME, "203.0.113.7").await;
    pc.dynflare(&["service", "status"]).await.exits(0);
}

async fn follow_the_address(pc: &WindowsPc, lab: &Lab) {
    lab.say(0, "203.0.113.8");
    pc.dynflare(&["kick"]).await.exits(0);
    wait_for_address(lab, HOME, "203.0.113.8").await;

    pc.turn_off();
    lab.say(0, "203.0.113.9");
    pc.boot();
    wait_for_address(lab, HOME, "203.0.113.9").await;
    wait_until_healthy(pc).await;

    // Only a later check finds the record unchanged, and looks it up in DNS.
    let in_dns = async || {
        pc.dynflare(&["kick"]).await;
        let status = pc.dynflare(&["status", "--json"]).await.stdout;
        let status: Value = serde_json::from_str(&status).unwrap_or_default();
        status["status"]["records"][0]["dns"].clone()
    };
    wait_for(in_dns, |finding| finding["result"] == "agrees").await;

    let log = pc.dynflare(&["service", "logs"]).await.exits(0).stdout;
    assert_contains(&log, "203.0.113.9");
}

async fn add_hostnames(pc: &WindowsPc, lab: &Lab) {
    pc.dynflare(&["add", "nas.example.org", "--type", "A"]).await.exits(0);
    assert_eq!(lab.cloudflare.contents(ZONE, "nas.example.org", "A"), ["203.0.113.9"]);

    let mut visitor = Visitor { address: "127.0.0.1:9153".to_owned(), ..Visitor::default() };
    let page = log_in(&mut visitor).await;
    visitor.submit(&page, "/add", "names=cloudflare:auto:A:shop.example.org").await;
    wait_for_address(lab, "shop.example.org", "203.0.113.9").await;
    let is_saved =
        async || fs::read_to_string(pc.path(CONFIG)).is_ok_and(|text| text.contains("shop"));
    wait_until("the web UI has saved the hostname", is_saved).await;

    // The service has loaded both changes.
    let has_both = |status: &String| status.contains("nas.") && status.contains("shop.");
    wait_for(async || pc.dynflare(&["status"]).await.stdout, has_both).await;
}

async fn refuse_a_second_daemon(pc: &WindowsPc) {
    let second = pc.dynflare(&["run"]).await.exits(1);
    assert_contains(&second.stderr, "already running (pid ");
    wait_until_healthy(pc).await;
}

async fn judge_the_access_to_the_token(pc: &WindowsPc) {
    const PRIVATE: &str = "other users can neither read secrets nor change the configuration";
    let token = pc.path(&format!(r"{FOLDER}\cloudflare-token"));
    let doctor = async || pc.dynflare(&["doctor", "--verbose"]).await.text();
    assert_contains(&doctor().await, PRIVATE);

    fs::set_permissions(token, fs::Permissions::from_mode(0o644)).expect("the file of the token");
    let findings = doctor().await;
    assert_contains(&findings, "every user on this machine can read");
    assert!(!findings.contains(PRIVATE), "{findings}");

    pc.dynflare(&["service", "install"]).await.exits(0);
    assert_contains(&doctor().await, PRIVATE);
}

/// With the web UI, the service can add a program to the configuration, and remove the password.
async fn start_no_program_for_the_service(pc: &WindowsPc) {
    let valid = fs::read_to_string(pc.path(CONFIG)).expect("the configuration");
    let trace = pc.path(r"C:\started.txt");
    let script = format!("@echo started> C:\\started.txt\r\n@type {FOLDER}\\cloudflare-token\r\n");
    fs::write(pc.path(r"C:\token.bat"), script).expect("a new file");

    pc.dynflare(&["service", "uninstall"]).await.exits(0);
    let changed = valid.replace(r#""file:cloudflare-token""#, r"'cmd:cmd /c C:\token.bat'");
    let changed = changed.lines().filter(|line| !line.starts_with("page_password")).join("\n");
    fs::write(pc.path(CONFIG), changed).expect("the configuration");

    let other_spelling = r"c:\programdata\DYNFLARE\state\..\dynflare.toml";
    let check = ["check", "--config", other_spelling];
    let install = ["service", "install", "--config", other_spelling];
    for arguments in [&["update"][..], &["add", HOME], &check, &install] {
        let refused = pc.dynflare(arguments).await;
        assert_contains(&refused.text(), "web-ui-was-on.txt says how to allow them again");
    }
    pc.dynflare(&["service", "install", "--dry-run"]).await.exits(0);
    assert!(!trace.exists());

    // The service still starts it, and so do commands once an administrator trusts the file again.
    pc.dynflare(&["service", "install"]).await.exits(0);
    wait_until_healthy(pc).await;
    assert_ne!(pc.dynflare(&["check"]).await.code, 0);
    fs::remove_file(pc.path(&format!(r"{FOLDER}\web-ui-was-on.txt"))).expect("the mark");
    pc.dynflare(&["check"]).await.exits(0);

    fs::write(pc.path(CONFIG), valid).expect("the configuration");
    pc.dynflare(&["service", "install"]).await.exits(0);
}

/// The paths of the binary, the configuration and the state directory all contain a space.
async fn paste_a_hint(pc: &WindowsPc, lab: &Lab) {
    let config = r"C:\My downloads\other.toml";
    let settings = "records = ['cloudflare:example.org:A:other']\n\
                    schedule = '0 * * * *'\n\
                    schedule_timezone = 'Europe/Berlin'";
    let text = lab.config(settings).replace("base_url", &format!("token = '{TOKEN}'\nbase_url"));
    fs::write(pc.path(config), text).expect("a new file");
    for source in 0..lab.sources.len() {
        lab.say(source, "203.0.113.9");
    }

    let line = format!(r#""{DOWNLOAD}" status --config "{config}" --state-dir "C:\My state""#);
    let status = pc.cmd(&line).await.text();
    let hint = status.split('`').find(|part| part.contains(" update --config")).expect(&status);

    pc.cmd(hint).await.exits(0);
    assert_eq!(lab.cloudflare.contents(ZONE, "other.example.org", "A"), ["203.0.113.9"]);
    assert!(pc.path(r"C:\My state").exists());
}

async fn recover_from_a_failed_start(pc: &WindowsPc) {
    let valid = fs::read(pc.path(CONFIG)).expect("the configuration");
    pc.turn_off();
    fs::write(pc.path(CONFIG), r#"state_dir = "C:\Users""#).expect("the configuration");
    pc.boot();

    let log = async || pc.dynflare(&["service", "logs"]).await.stdout;
    wait_for(log, |log| log.contains("put a Windows path in apostrophes")).await;
    wait_for(async || pc.dynflare(&["service", "status"]).await, |status| status.code == 1).await;

    fs::write(pc.path(CONFIG), valid).expect("the configuration");
    pc.dynflare(&["service", "install"]).await.exits(0);
    wait_until_healthy(pc).await;
}

async fn upgrade(pc: &WindowsPc) {
    // Windows ignores what follows the end of a binary.
    let mut newer = fs::read(pc.path(DOWNLOAD)).expect("the binary");
    newer.extend(b"newer");
    fs::write(pc.path(DOWNLOAD), &newer).expect("the binary is not running");

    pc.dynflare(&["service", "install"]).await.exits(0);
    assert!(fs::read(pc.path(PROGRAM)).is_ok_and(|installed| installed == newer));
    wait_until_healthy(pc).await;
}

async fn uninstall(pc: &WindowsPc) {
    pc.dynflare(&["service", "uninstall"]).await.exits(0);
    let status = pc.dynflare(&["service", "status"]).await.exits(1);
    assert_contains(&status.stdout, "is not running, and does not start with the system");
    assert!(!pc.path(PROGRAM).exists() && pc.path(CONFIG).exists());

    let own_file = pc.path(&format!(r"{FOLDER}\notes.txt"));
    fs::write(&own_file, "").expect("a new file");
    pc.dynflare(&["service", "uninstall", "--purge"]).await.exits(0);
    let left = fs::read_dir(pc.path(FOLDER)).expect("the folder").flatten();
    assert_eq!(left.map(|entry| entry.path()).collect::<Vec<_>>(), [own_file]);
}

/// The user has run Dynflare by hand, with a token that was saved in Notepad.
async fn install_for_an_earlier_user(pc: &WindowsPc, lab: &Lab) {
    fs::write(pc.path(r"C:\My downloads\token.txt"), format!("{TOKEN}\r\n")).expect("a new file");
    let token = r#"token = 'file:"C:\My downloads\token.txt"'"#;
    let text = lab.config("records = ['cloudflare:example.org:A:earlier']");
    let folder = pc.path(&format!(r"{}\dynflare", pc.cmd("echo %APPDATA%").await.stdout.trim()));
    fs::create_dir_all(&folder).expect("a new folder");
    fs::write(
        folder.join("dynflare.toml"),
        text.replace("base_url", &format!("{token}\nbase_url")),
    )
    .expect("a new file");

    let update = pc.dynflare(&["update"]).await.exits(0).text();
    assert!(!update.contains("line breaks"), "{update}");
    let installed = pc.dynflare(&["service", "install"]).await.exits(0).text();
    assert_contains(&installed, "delete the original");

    // Commands still find the user's file first, and say how to change that of the service.
    let add = format!(r#""{DOWNLOAD}" add own.example.org --type A"#);
    let added = pc.cmd(&add).await.exits(0).text();
    let hint = added.split('`').find(|part| part.contains(" add HOSTNAME ")).expect(&added);
    pc.cmd(&hint.replace("HOSTNAME", "later.example.org --type A")).await.exits(0);
    assert!(fs::read_to_string(pc.path(CONFIG)).is_ok_and(|text| text.contains("later")));

    // A command that runs the service's binary does not keep the secrets from being deleted.
    let log = pc.spawn(&[PROGRAM, "service", "logs", "--follow"]);
    log.says("first check").await;
    let removed = pc.dynflare(&["service", "uninstall", "--purge"]).await.exits(0).text();
    assert_contains(&removed, "close the commands that still run it");
    assert!(!pc.path(CONFIG).exists());
}
