//! `dynflare init` as a dialogue at a terminal, and where it looks a hostname up in DNS.

use crate::support::init::{ALL, init, mode, of_world, with_written, world};
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::{BINARY, dynflare};
use dynflare_testkit::cloudflare::{FakeRecord, RequestFilter, ScriptedFailure};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestCommand, TestOutput};
use dynflare_testkit::requirements::installed;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;

const PYTHON: &str = "/usr/bin/python3";

#[dynflare_testkit::test]
async fn creates_a_working_configuration_from_arguments() {
    let lab = world().await;
    let token = lab.folder.file("given", &format!("{TOKEN}\n")).display().to_string();
    let ran = init(&lab, &[&ALL[..], &["--token-file", &token]].concat(), &[]).await.exits(0);
    let new = lab.folder.path().join("new");
    assert!(
        ran.stdout.contains("the configuration is valid: 2 records (1 hostname) at 1 account"),
        "{}",
        ran.stdout
    );
    assert_eq!(mode(&new.join("cloudflare-token")), 0o600);
    assert_eq!(
        fs::read_to_string(new.join("cloudflare-token")).expect("the token"),
        format!("{TOKEN}\n")
    );
    let text = fs::read_to_string(new.join("dynflare.toml")).expect("the configuration");
    assert!(text.contains("records = [\"home.example.org\"]"), "{text}");
    assert!(text.contains("token = \"file:cloudflare-token\""), "{text}");
    assert!(!ran.stderr.contains("provider-only"), "the user has chosen the source: {ran:?}");
    for shown in [&ran.stdout, &ran.stderr, &text] {
        assert!(!shown.contains(TOKEN), "{shown}");
    }
    with_written(&lab, "check").await.exits(0);
    with_written(&lab, "update").await.exits(0);
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);
    // An existing file is not replaced, and no request is sent to the provider.
    lab.cloudflare.clear_log();
    let ran = init(&lab, &[&ALL[..], &["--token-file", &token, "--name", "other"]].concat(), &[])
        .await
        .exits(2);
    assert!(
        ran.stderr.contains("it already exists") && ran.stderr.contains("`--force`"),
        "{}",
        ran.stderr
    );
    assert_eq!(lab.cloudflare.log(), []);
    assert_eq!(fs::read_to_string(new.join("dynflare.toml")).expect("the configuration"), text);
    let more = ["--token-file", &token, "--name", "other", "--force"];
    init(&lab, &[&ALL[..], &more].concat(), &[]).await.exits(0);
    assert!(
        fs::read_to_string(new.join("dynflare.toml"))
            .expect("the configuration")
            .contains("\"other.example.org?ttl=60\"")
    );
    assert_eq!(mode(&new.join("cloudflare-token")), 0o600);
    let backup =
        fs::read_to_string(new.join("dynflare.toml.backup")).expect("a copy of the previous one");
    assert_eq!(backup, text);
    let left: Vec<_> = fs::read_dir(&new).expect("the folder").collect();
    assert_eq!(left.len(), 3, "{left:?}");
}

#[dynflare_testkit::test]
async fn sets_up_a_write_only_provider_without_sending_a_request() {
    let lab = Lab::new().await;
    let variables =
        [("DUCKDNS_TOKEN", "a-b-c"), ("NOIP_USERNAME", "somebody"), ("NOIP_PASSWORD", "d-e-f")];
    for (given, record) in [
        (&["duckdns", "--name", "home.duckdns.org"][..], "duckdns:duckdns.org:A:home"),
        (&["duckdns", "--name", "home", "--zone", "duckdns.org"], "duckdns:duckdns.org:A:home"),
        (&["noip", "--name", "home.ddns.net"], "noip:auto:A:home.ddns.net"),
        (&["noip", "--name", "home", "--zone", "ddns.net"], "noip:ddns.net:A:home"),
    ] {
        let given = [&["--force", "--json", "--type", "A", "--provider"], given].concat();
        let ran = init(&lab, &given, &variables).await.exits(0);
        let value: Value = serde_json::from_str(&ran.stdout).expect("one JSON value");
        assert_eq!(value["records"], json!([record]));
        assert_eq!(value["written"].as_array().map(Vec::len), Some(2));
        with_written(&lab, "check").await.exits(0);
    }
    let elsewhere = ["--provider", "duckdns", "--name", "home", "--zone", "example.org", "--force"];
    let ran = init(&lab, &elsewhere, &variables).await.exits(2);
    assert!(ran.stderr.contains("cannot use `--zone`"), "{ran:?}");
}

#[dynflare_testkit::test]
async fn a_dialogue_about_a_given_name_asks_only_the_rest() {
    let lab = world().await;
    let (server, _) = crate::support::configured_user::ntfy().await;
    let url = format!("{}/secret-topic?scheme=http", server.base().replace("http:", "ntfy:"));
    let steps = [
        ("token, or file:PATH to read it from a file (not shown): ", TOKEN),
        // The server refuses the first message.
        (NOTIFICATION.0, &url),
        (NOTIFICATION.0, &url),
        (PAGE.0, "correct horse"),
        ("Repeat the password: ", "correct horse"),
        START,
    ];
    let given = ["nas.example.org", "--provider", "cloudflare"];
    let Some((shown, code, _)) = conversation(&lab, &steps, &given).await else { return };
    assert!(code == 0 && shown.contains("nas.example.org A: create 203.0.113.7"), "{shown}");
    let text =
        fs::read_to_string(lab.folder.path().join("new/dynflare.toml")).expect("the configuration");
    for part in
        ["nas.example.org?ttl=60", "page_password = \"file:page-password\"", "[notify.ntfy]"]
    {
        assert!(text.contains(part), "{part}: {text}");
    }
    with_written(&lab, "update").await.exits(0);
    assert_eq!(lab.cloudflare.contents("example.org", "nas.example.org", "A"), ["203.0.113.7"]);
}

/// The first question, and the last three with their shortest answers.
const NAMES: &str = "such as home.example.org: ";
const NOTIFICATION: (&str, &str) = ("Notification URL (press Enter to skip): ", "");
const PAGE: (&str, &str) = ("not shown; press Enter to skip): ", "");
const START: (&str, &str) = ("How should Dynflare be started? [", "none");

/// Creates a configuration for a name at Duck DNS, which needs no request.
async fn duckdns(folder: &Folder, config: &str, token: &str, more: &[&str]) -> TestOutput {
    let given = folder.file("given", token).display().to_string();
    let config = folder.path().join(config).display().to_string();
    let words =
        ["init", "--provider", "duckdns", "--name", "home", "--type", "A", "--generate", "systemd"];
    let places = ["--token-file", &given, "--config", &config];
    dynflare(words.iter().chain(&places).chain(more)).run().await
}

/// The content of the secret file that a configuration refers to.
fn secret_of(folder: &Folder, config: &str) -> String {
    let text = fs::read_to_string(folder.path().join(config)).expect("the configuration");
    let name = text
        .split("\"file:")
        .nth(1)
        .and_then(|rest| rest.split('"').next())
        .expect("a file's name");
    fs::read_to_string(folder.path().join(name)).expect("the secret")
}

#[dynflare_testkit::test]
async fn two_configurations_in_one_directory_have_separate_secret_files() {
    let folder = Folder::new();
    duckdns(&folder, "one.toml", "a-1", &[]).await.exits(0);
    duckdns(&folder, "two.toml", "b-1", &[]).await.exits(0);
    assert_eq!(
        [secret_of(&folder, "one.toml"), secret_of(&folder, "two.toml")],
        ["a-1\n", "b-1\n"]
    );
    let ran = duckdns(&folder, "two.toml", "b-2", &[]).await.exits(2);
    assert!(ran.stderr.contains("two.toml\n  cause: it already exists"), "{}", ran.stderr);
    duckdns(&folder, "two.toml", "b-2", &["--force"]).await.exits(0);
    duckdns(&folder, "one.toml", "a-2", &["--force"]).await.exits(0);
    assert_eq!(
        [secret_of(&folder, "one.toml"), secret_of(&folder, "two.toml")],
        ["a-2\n", "b-2\n"]
    );
    let secrets = fs::read_dir(folder.path()).expect("the folder").filter_map(Result::ok);
    let names = secrets.map(|entry| entry.file_name().to_string_lossy().into_owned());
    let mut names: Vec<String> = names.filter(|name| name.starts_with("duckdns-token")).collect();
    names.sort();
    let expected =
        ["duckdns-token", "duckdns-token-2", "duckdns-token-2.backup", "duckdns-token.backup"];
    assert_eq!(
        names, expected,
        "each configuration has one secret, and a copy of its previous one"
    );
}

/// Runs a dialogue at a terminal. Returns the output, the exit code and whether the terminal echoes
/// input afterwards, or `None` if no terminal can be created.
async fn conversation(
    lab: &Lab,
    steps: &[(&str, &str)],
    more: &[&str],
) -> Option<(String, i64, bool)> {
    conversation_at("dumb", lab, steps, more).await
}

/// The same at a terminal of this type.
async fn conversation_at(
    terminal: &str,
    lab: &Lab,
    steps: &[(&str, &str)],
    more: &[&str],
) -> Option<(String, i64, bool)> {
    let words: Vec<String> =
        of_world(lab).into_iter().chain(more.iter().map(|word| (*word).to_owned())).collect();
    talk(terminal, &words, steps).await
}

/// Runs any command at a terminal of this type, and answers its questions.
pub(crate) async fn talk(
    terminal: &str,
    words: &[String],
    steps: &[(&str, &str)],
) -> Option<(String, i64, bool)> {
    talk_through(&[], terminal, words, steps).await
}

/// The same if another command starts the program, which it gets as its next argument.
pub(crate) async fn talk_through(
    wrapper: &[&str],
    terminal: &str,
    words: &[String],
    steps: &[(&str, &str)],
) -> Option<(String, i64, bool)> {
    if !installed(&[PYTHON]) {
        return None;
    }
    let steps: Vec<[&str; 2]> = steps.iter().map(|(text, answer)| [*text, *answer]).collect();
    let output = TestCommand::new(PYTHON)
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/support/conversation.py"))
        .arg(json!(steps).to_string())
        .args(wrapper)
        .arg(BINARY)
        .args(words)
        .env("TERM", terminal)
        .run()
        .await
        .exits(0);
    let value: Value = serde_json::from_str(&output.stdout).expect("JSON");
    let text = value["shown"].as_str().expect("a text").to_owned();
    Some((text, value["code"].as_i64().expect("a code"), value["shows"].as_bool().expect("a flag")))
}

#[dynflare_testkit::test]
async fn a_dialogue_at_a_terminal_never_shows_the_token_and_creates_a_working_configuration() {
    let lab = world().await;
    let steps = [
        (NAMES, "home"),
        (NAMES, "home.exmaple.org"),
        ("? for a list)", "cloudfalre"),
        ("? for a list) [cloudflare]: ", ""),
        (
            "token, or file:PATH to read it from a file (not shown): ",
            "cfut_mistypedAndShownNowhere0123456789",
        ),
        ("token, or file:PATH to read it from a file (not shown): ", TOKEN),
        ("other credentials [home.exmaple.org]: ", "home.example.org"),
        ("Continue? [y/N]: ", "y"),
        ("(ttl=60)? [Y/n]: ", "n"),
        NOTIFICATION,
        PAGE,
        START,
    ];
    let Some((shown, code, echoes)) = conversation(&lab, &steps, &[]).await else { return };
    assert_eq!(code, 0, "{shown}");
    assert!(echoes, "the terminal echoes input again");
    assert!(!shown.contains(TOKEN) && !shown.contains("cfut_"), "{shown}");
    for said in [
        "unknown provider `cloudfalre`; did you mean `cloudflare`?",
        "an API token with Zone.DNS:Edit and Zone.Zone:Read",
        ", only to example.",
        "home.example.org A: 198.51.100.4 -> 203.0.113.7",
    ] {
        assert!(shown.contains(said), "{said:?} in {shown}");
    }
    with_written(&lab, "update").await.exits(0);
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);
}

#[dynflare_testkit::test]
async fn an_accepted_ttl_is_written_after_the_last_answer_and_the_address_stays() {
    let lab = world().await;
    let correct = FakeRecord::new("A", "nas.example.org", "203.0.113.7").comment("mine");
    lab.cloudflare.add_record("example.org", correct.ttl(3600));
    let given = ["home.example.org", "nas.example.org", "--provider", "cloudflare"];

    for (start, ttls) in [("^C", [1, 3600]), (START.1, [60, 60])] {
        let steps = [
            ("(not shown): ", TOKEN),
            ("Continue? [y/N]: ", "y"),
            ("(ttl=60)? [Y/n]: ", ""),
            NOTIFICATION,
            PAGE,
            (START.0, start),
        ];
        let Some((shown, ..)) = conversation(&lab, &steps, &given).await else { return };

        let mut records = lab.cloudflare.records("example.org");
        records.sort_by_key(|record| record.name.clone());
        let found: Vec<_> = records
            .iter()
            .map(|record| (record.content.as_str(), record.ttl, record.comment.as_deref()))
            .collect();
        let expected = [("198.51.100.4", ttls[0], None), ("203.0.113.7", ttls[1], Some("mine"))];
        assert_eq!(found, expected, "{shown}");
    }

    with_written(&lab, "update").await.exits(0);
    let status = with_written(&lab, "status").await.exits(0);
    assert!(status.stdout.starts_with("up to date: 2 hostnames"), "{status:?}");
}

#[dynflare_testkit::test]
async fn an_accepted_ttl_does_not_reach_the_records_of_another_machine() {
    let lab = world().await;
    let records = [
        ("A", "198.51.100.7", "dynflare:home"),
        ("A", "198.51.100.8", "dynflare:office"),
        ("A", "198.51.100.9", "web server"),
        ("AAAA", "2001:db8::5", "dynflare:office"),
    ];
    for (rtype, address, comment) in records {
        let record = FakeRecord::new(rtype, "nas.example.org", address).comment(comment);
        lab.cloudflare.add_record("example.org", record.ttl(3600));
    }

    let given = ["nas.example.org", "--provider", "cloudflare", "--owner", "home"];
    let steps = [
        ("(not shown): ", TOKEN),
        ("Continue? [y/N]: ", "y"),
        ("(ttl=60)? [Y/n]: ", "y"),
        NOTIFICATION,
        PAGE,
        START,
    ];
    let Some((shown, ..)) = conversation(&lab, &steps, &given).await else { return };

    let mut records = lab.cloudflare.records("example.org");
    records.retain(|record| record.name == "nas.example.org");
    records.sort_by_key(|record| record.content.clone());
    let ttls: Vec<_> = records.iter().map(|record| record.ttl).collect();
    assert_eq!(ttls, [60, 3600, 3600, 3600], "{shown}");
    assert!(shown.contains("the shorter TTL of nas.example.org has been applied"), "{shown}");
}

#[dynflare_testkit::test]
async fn each_name_gets_its_own_true_result_of_an_accepted_ttl() {
    let lab = world().await;
    let records = [
        ("a.example.org", "A", "203.0.113.7", 3600),
        ("b.example.org", "A", "203.0.113.7", 3600),
        ("c.example.org", "A", "203.0.113.7", 60),
        // The machine has no IPv6 address.
        ("c.example.org", "AAAA", "2001:db8::5", 3600),
    ];
    for (name, rtype, address, ttl) in records {
        lab.cloudflare.add_record("example.org", FakeRecord::new(rtype, name, address).ttl(ttl));
    }
    lab.cloudflare.fail_next(RequestFilter::Write, ScriptedFailure::json(500, "{}"));

    let given = ["a.example.org", "b.example.org", "c.example.org", "--provider", "cloudflare"];
    let steps = [("(not shown): ", TOKEN), ("(ttl=60)? [Y/n]: ", "y"), NOTIFICATION, PAGE, START];
    let Some((shown, ..)) = conversation(&lab, &steps, &given).await else { return };

    let mut records = lab.cloudflare.records("example.org");
    records.retain(|record| record.name != "home.example.org");
    records.sort_by_key(|record| (record.name.clone(), record.ttl));
    let ttls: Vec<_> = records.iter().map(|record| record.ttl).collect();
    assert_eq!(ttls, [3600, 60, 60, 3600], "{shown}");
    for said in [
        "could not confirm the shorter TTL of a.example.org",
        "`dynflare set a.example.org ttl=60 --config ",
        "the shorter TTL of b.example.org has been applied",
        "the shorter TTL of c.example.org is not set",
    ] {
        assert!(shown.contains(said), "{said:?} in {shown}");
    }
}

#[dynflare_testkit::test]
async fn answers_can_be_edited_and_the_provider_can_be_searched() {
    let lab = world().await;
    for steps in [
        &[("DNS provider: ", "^C")][..],
        &[
            ("DNS provider: ", ""),
            ("token, or file:PATH to read it from a file (not shown): ", "^C"),
        ],
    ] {
        let Some((shown, code, echoes)) =
            conversation_at("xterm", &lab, steps, &["a.example.org"]).await
        else {
            return;
        };
        assert_eq!(code, 1, "{shown}");
        assert!(echoes && shown.ends_with("cancelled; nothing was written\n"), "{shown}");
    }
    let steps = [
        // Deletes the first letter, and inserts another one.
        (NAMES, "xo\u{1b}[D\u{7f}\u{1b}[Cfice\u{1b}OD\u{1b}OD\u{1b}ODf\u{5}.example.org"),
        // The second of the providers whose name contains this text, and back to the first.
        ("DNS provider: ", "cloudfl\u{1b}[B\u{1b}[A"),
        ("token, or file:PATH to read it from a file (not shown): ", TOKEN),
        NOTIFICATION,
        PAGE,
        (START.0, "wrong\u{15}none"),
    ];
    let Some((shown, code, echoes)) = conversation_at("xterm", &lab, &steps, &[]).await else {
        return;
    };
    assert_eq!(code, 0, "{shown}");
    assert!(echoes && !shown.contains(TOKEN), "{shown}");
    with_written(&lab, "update").await.exits(0);
    assert_eq!(lab.cloudflare.contents("example.org", "office.example.org", "A"), ["203.0.113.7"]);
}

#[dynflare_testkit::test]
async fn asks_before_all_other_questions_whether_to_overwrite_an_existing_file() {
    let lab = world().await;
    let file = lab.folder.path().join("new/dynflare.toml");
    fs::create_dir_all(file.parent().expect("a folder")).expect("a folder");
    let text = "version = 1\nrecords = [\"old.example.org\"]\n";
    fs::write(&file, text).expect("a file");
    let question = "dynflare.toml already exists. Overwrite it? [y/N]: ";
    let Some((shown, code, _)) = conversation(&lab, &[(question, "")], &[]).await else { return };
    assert_eq!(code, 1, "{shown}");
    assert!(shown.contains("stops updating old.example.org") && !shown.contains(NAMES), "{shown}");
    assert_eq!(fs::read_to_string(&file).expect("the file"), text);
    let steps = [
        (question, "y"),
        (NAMES, "nas.example.org"),
        ("token, or file:PATH to read it from a file (not shown): ", TOKEN),
        NOTIFICATION,
        PAGE,
        START,
    ];
    let Some((shown, code, _)) = conversation(&lab, &steps, &["--provider", "cloudflare"]).await
    else {
        return;
    };
    assert_eq!(code, 0, "{shown}");
    assert!(fs::read_to_string(&file).expect("the file").contains("nas.example.org"), "{shown}");
}

#[dynflare_testkit::test]
async fn ctrl_c_restores_the_terminal_and_writes_no_file() {
    let lab = world().await;
    let name = (NAMES, "nas.example.org");
    for steps in [
        vec![(NAMES, "^C")],
        vec![name, ("token, or file:PATH to read it from a file (not shown): ", "^C")],
        vec![
            name,
            ("token, or file:PATH to read it from a file (not shown): ", TOKEN),
            (NOTIFICATION.0, "^C"),
        ],
    ] {
        let Some((shown, code, echoes)) =
            conversation(&lab, &steps, &["--provider", "cloudflare"]).await
        else {
            return;
        };
        assert_eq!(code, 1, "{shown}");
        assert!(echoes && shown.ends_with("cancelled; nothing was written\n"), "{shown}");
        assert!(!lab.folder.path().join("new").exists());
    }
}

#[dynflare_testkit::test]
async fn a_name_that_is_set_up_again_is_not_said_to_be_lost() {
    let lab = world().await;
    let file = lab.folder.path().join("new/dynflare.toml");
    fs::create_dir_all(file.parent().expect("a folder")).expect("a folder");
    let text = "version = 1\nrecords = [\"nas.example.org\", \"old.example.org\"]\n";
    fs::write(&file, text).expect("a file");

    let steps = [("Overwrite it? [y/N]: ", "")];
    let Some((shown, ..)) = conversation(&lab, &steps, &["nas.example.org"]).await else { return };
    assert!(shown.contains("stops updating old.example.org. To add"), "{shown}");
}
