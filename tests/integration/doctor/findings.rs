//! `dynflare doctor`: its findings if everything works, and for one problem at a time.

use crate::support::doctor_report::{RECORD, advises, exits, right};
use crate::support::lab::{Lab, OPERATED, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::echo::EchoAnswer;
use dynflare_testkit::harness::TestOutput;
use serde_json::Value;

/// The finding if the permissions of all files were checked and are safe.
const SAFE_FILES: &str = "other users can neither read secrets nor change the configuration";

/// The findings about a subject, without their hints.
fn about<'r>(ran: &'r TestOutput, subject: &str) -> Vec<&'r str> {
    let of_subject =
        |line: &&str| line.split(": ").nth(1) == Some(subject) && !line.starts_with(' ');
    ran.stdout.lines().filter(of_subject).collect()
}

/// The first line, with the number of problems.
fn headline(ran: &TestOutput) -> &str {
    ran.stdout.lines().next().unwrap_or_default()
}

#[dynflare_testkit::test]
async fn reports_ok_for_every_subject_if_everything_works_and_writes_nothing() {
    let lab = right().await;
    let ran = exits(lab.run(RECORD, &["doctor", "-v"]).await.warns(""), 0);
    assert_eq!(about(&ran, "configuration"), ["ok: configuration: valid: 1 hostname at 1 account"]);
    let token = "ok: credential: `cloudflare`: the token is valid and does not expire; it has \
                 access to example.org";
    assert_eq!(about(&ran, "credential"), [token]);
    let record = "ok: record: home.example.org A at cloudflare: up to date (203.0.113.7)";
    assert_eq!(about(&ran, "record"), [record]);
    let sources = "ok: sources: IPv4: all 5 IP lookup services report 203.0.113.7";
    assert_eq!(about(&ran, "sources"), [sources]);
    let quorum = "ok: ip-address: IPv4: confirmed by 5 independent sources (3 required)";
    assert_eq!(about(&ran, "ip-address"), [quorum]);
    assert!(ran.stdout.contains(SAFE_FILES), "{}", ran.stdout);
    assert!(!ran.stdout.contains("error:"), "{}", ran.stdout);
    assert_eq!(
        headline(&ran) == "no problems found",
        !ran.stdout.contains("warning:"),
        "{}",
        ran.stdout
    );
    assert_eq!(lab.cloudflare.writes(), []);
    assert!(!lab.folder.path().join("state").exists(), "doctor creates no state directory");
}

#[dynflare_testkit::test]
async fn notes_a_ttl_above_five_minutes() {
    for (ttl, is_noted) in [(300, false), (3600, true)] {
        let lab = Lab::new().await;
        lab.cloudflare.add_zone(FakeZone::new("example.org"));
        lab.cloudflare.add_record(
            "example.org",
            FakeRecord::new("A", "home.example.org", "203.0.113.7").ttl(ttl),
        );
        let ran = exits(lab.run(RECORD, &["doctor", "-v"]).await, 0);
        let notes: Vec<&str> =
            about(&ran, "record").into_iter().filter(|line| line.contains("visitors")).collect();
        let note = "note: record: after a change, visitors of home.example.org may get the old \
                    IP address for up to 60 minutes";
        assert_eq!(notes, is_noted.then_some(note).as_slice());
    }
}

#[dynflare_testkit::test]
async fn rejects_an_invalid_service_before_it_contacts_anything() {
    let lab = right().await;
    for (arguments, expected) in [
        (["https://me:hunter2@home.example.org:0", "-q"], "expected a port from 1 to 65535"),
        (["home.example.org:443", "home.example.org:80"], "one port at a time"),
        (["home.example.org:443", "--write"], "cannot be used with a port"),
    ] {
        let ran = lab.run(RECORD, &["doctor", arguments[0], arguments[1]]).await.exits(2);
        assert!(ran.stderr.contains(expected) && !ran.stderr.contains("hunter2"), "{}", ran.stderr);
    }
}

#[dynflare_testkit::test]
async fn shows_a_pending_update_without_applying_it() {
    let lab = right().await;
    (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
    let ran = exits(lab.run(RECORD, &["doctor", "-v"]).await, 0);
    let record = "note: record: home.example.org A at cloudflare: pending change: 203.0.113.7 -> \
                  203.0.113.8";
    assert_eq!(about(&ran, "record"), [record]);
    assert_eq!(lab.cloudflare.writes(), []);
}

#[dynflare_testkit::test]
async fn reports_a_refused_token_once_with_a_hint() {
    let lab = right().await;
    let more = "records = [\"cloudflare:example.org:A:home\", \"cloudflare:example.org:A:nas\"]";
    lab.cloudflare.add_token(TOKEN, FakePermissions::all().refused_from("203.0.113.7"));
    let ran = exits(lab.run(more, &["doctor", "-v"]).await, 1);
    let [credential] = about(&ran, "credential")[..] else { panic!("{}", ran.stdout) };
    assert!(
        credential.starts_with("error: credential: `cloudflare`: the token is not allowed from"),
        "{credential}"
    );
    assert!(
        ran.stdout.contains("  hint: remove the client IP address filter of the token"),
        "{}",
        ran.stdout
    );
    let records = about(&ran, "record");
    assert!(
        records[0].contains("cannot read home.example.org A and nas.example.org A at cloudflare"),
        "{records:?}"
    );
    let sources = "ok: sources: IPv4: all 5 IP lookup services report 203.0.113.7";
    assert!(
        about(&ran, "sources").contains(&sources),
        "the other checks still run: {}",
        ran.stdout
    );
    assert!(!ran.stdout.contains(TOKEN) && !ran.stderr.contains(TOKEN));
}

#[dynflare_testkit::test]
async fn lists_the_visible_zones_if_the_token_cannot_see_the_right_one() {
    let lab = right().await;
    lab.cloudflare.add_zone(FakeZone::new("example.com"));
    lab.cloudflare.add_token(TOKEN, FakePermissions::on(["example.com"]));
    let ran = exits(lab.run(RECORD, &["doctor", "-v"]).await, 1);
    let said = "error: record: cannot read home.example.org A at cloudflare: the token has no \
                access to example.org, only to example.com";
    assert_eq!(about(&ran, "record"), [said]);
    assert!(ran.stdout.contains("hint: check the spelling of the hostname"), "{}", ran.stdout);
    assert!(headline(&ran).starts_with("1 error"), "{}", ran.stdout);
}

#[dynflare_testkit::test]
async fn reports_tokens_with_wrong_permissions_or_an_expiry_date() {
    let soon = jiff_in_three_days();
    for (grant, level, said, code) in [
        (FakePermissions::all().until(&soon), "warning:", "the token expires in", 5),
        (
            FakePermissions::all().until("2020-01-01T00:00:00Z"),
            "error:",
            "the token expired on 2020-01-01 00:00 UTC",
            1,
        ),
        (FakePermissions::all().status("disabled"), "error:", "the token is disabled", 1),
        (FakePermissions::all().status("expired"), "error:", "the token has expired", 1),
        (
            FakePermissions::all().read_only(),
            "warning:",
            "can read example.org, but not edit DNS records there",
            5,
        ),
        (
            FakePermissions::all().with("#ssl:edit"),
            "warning:",
            "has more permissions than necessary: #ssl:edit",
            5,
        ),
        (
            FakePermissions::all().account_owned().until("2099-01-01T00:00:00Z"),
            "ok:",
            "the token is valid until 2099-01-01",
            0,
        ),
        (
            FakePermissions::all().account_owned().status("disabled"),
            "error:",
            "the token is disabled",
            1,
        ),
    ] {
        let lab = right().await;
        lab.cloudflare.add_token(TOKEN, grant);
        let ran = exits(lab.run(RECORD, &["doctor", "-v"]).await, code);
        let lines = about(&ran, "credential");
        assert!(
            lines.iter().any(|line| line.starts_with(level) && line.contains(said)),
            "{said}: {lines:?}"
        );
    }
}

fn jiff_in_three_days() -> String {
    let now = std::time::SystemTime::now()
        .duration_since(std::time::UNIX_EPOCH)
        .expect("after 1970")
        .as_secs();
    let then = i64::try_from(now + 3 * 86_400).expect("a time of this century");
    jiff::Timestamp::from_second(then).expect("a time").to_string()
}

#[dynflare_testkit::test]
async fn warns_about_a_zone_that_is_not_active_yet() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org").status("pending"));
    let ran = exits(lab.run(RECORD, &["doctor", "-v"]).await, 5);
    let said = "warning: record: the zone example.org at cloudflare is `pending`, so its \
                records are not published";
    assert!(about(&ran, "record").contains(&said), "{}", ran.stdout);
}

#[dynflare_testkit::test]
async fn notes_a_token_with_access_to_other_zones_and_warns_about_a_global_key() {
    let lab = right().await;
    lab.cloudflare.add_zone(FakeZone::new("example.com"));
    let ran = exits(lab.run(RECORD, &["doctor", "-v"]).await, 0);
    let note = "note: credential: `cloudflare`: the token has access to 2 zones, but the records \
                are only in example.org";
    assert!(about(&ran, "credential").contains(&note), "{}", ran.stdout);
    assert!(ran.stdout.contains("  hint: limit it to example.org"), "{}", ran.stdout);

    let (email, key) = ("me@example.com", "0123456789abcdef0123456789abcdef01234");
    lab.cloudflare.global_key(email, key, FakePermissions::all());
    let flags = ["doctor", "-v", "--cloudflare-email", email, "--cloudflare-api-key", key];
    let config = lab.folder.file("key.toml", &lab.config(RECORD)).display().to_string();
    let ran = exits(dynflare(["--config", &config].into_iter().chain(flags)).run().await, 5);
    let said = "the global API key gives full access to the user's account";
    assert!(
        about(&ran, "credential")[0].starts_with("warning:") && ran.stdout.contains(said),
        "{}",
        ran.stdout
    );
    assert!(!ran.stdout.contains(key) && !ran.stderr.contains(key) && !ran.stdout.contains(email));
}

#[dynflare_testkit::test]
async fn names_a_source_with_a_wrong_address_while_the_quorum_holds() {
    let lab = right().await;
    lab.say(3, "198.51.100.9");
    let ran = exits(lab.run(RECORD, &["doctor", "-v"]).await, 5);
    let said = format!(
        "warning: sources: IPv4: {} reports 198.51.100.9, but the other IP lookup services agree \
         on 203.0.113.7",
        OPERATED[3]
    );
    assert!(about(&ran, "sources").contains(&said.as_str()), "{}", ran.stdout);
    assert_eq!(
        about(&ran, "ip-address"),
        ["ok: ip-address: IPv4: confirmed by 4 independent sources (3 required)"]
    );
    assert!(
        headline(&ran).ends_with("warning") || headline(&ran).ends_with("warnings"),
        "{}",
        ran.stdout
    );
}

#[dynflare_testkit::test]
async fn too_few_operators_are_an_error_and_just_enough_a_warning() {
    let lab = right().await;
    for source in [0, 1] {
        lab.sources[source].set_answer(EchoAnswer::Reply(503, Vec::new()));
    }
    let ran = exits(lab.run(RECORD, &["doctor", "-v"]).await, 5);
    let said = "warning: ip-address: IPv4: confirmed by 3 independent sources (3 required); if \
                one fails, Dynflare cannot detect your IP address";
    assert_eq!(about(&ran, "ip-address"), [said]);
    // The sources are listed in the order of their answers.
    let notes = [[0, 1], [1, 0]].map(|order| {
        let [first, second] = order.map(|source| OPERATED[source]);
        format!("no usable answer from {first} and {second}: temporarily unavailable (HTTP 503)")
    });
    let is_note =
        |line: &&str| line.starts_with("note:") && notes.iter().any(|note| line.contains(note));
    assert!(about(&ran, "sources").iter().any(is_note), "{}", ran.stdout);

    lab.sources[2].set_answer(EchoAnswer::Reply(503, Vec::new()));
    let ran = exits(lab.run(RECORD, &["doctor", "-v"]).await, 1);
    let [quorum] = about(&ran, "ip-address")[..] else { panic!("{}", ran.stdout) };
    assert!(
        quorum.starts_with(
            "error: ip-address: IPv4: too few IP lookup services reported the IPv4 address"
        ),
        "{quorum}"
    );
    let record = "error: record: home.example.org A at cloudflare: cannot be updated, because the \
                  IPv4 address is unknown";
    assert_eq!(about(&ran, "record"), [record]);
    assert!(!ran.stdout.contains("see the result for your"), "{}", ran.stdout);
    assert!(!ran.stdout.contains("fix its detection first"), "{}", ran.stdout);
    advises(&ran);
    assert!(about(&ran, "credential")[0].starts_with("ok:"), "{}", ran.stdout);
}

#[dynflare_testkit::test]
async fn a_family_that_no_source_supports_is_not_an_error() {
    let lab = right().await;
    let source = format!("url:{}/", lab.sources[0].base());
    let arguments = ["doctor", "-v", "-s", &source, "--quorum", "1", "--panel", "1"];
    let ran = lab.run("records = [\"cloudflare:example.org:A+AAAA:home\"]", &arguments).await;
    advises(&ran);
    let told = "IPv6: no source in `pool` supports IPv6, so records that need it are skipped";
    assert!(
        about(&ran, "ip-address")
            .iter()
            .any(|line| line.starts_with("note:") && line.ends_with(told)),
        "{ran:?}"
    );
    assert!(!ran.stdout.contains("error:") && ran.code != 1, "{ran:?}");
}

#[dynflare_testkit::test]
async fn reports_a_configuration_error_and_still_runs_the_other_checks() {
    let lab = right().await;
    let config = lab.folder.file("dynflare.toml", &lab.config(RECORD)).display().to_string();
    let run = |arguments: &[&str]| {
        let all = ["--config", &config].into_iter().chain(arguments.iter().copied());
        dynflare(all).run()
    };
    // No token is configured.
    let ran = run(&["doctor", "-v"]).await.exits(2);
    let [mistake] = about(&ran, "configuration")[..] else { panic!("{}", ran.stdout) };
    assert!(
        mistake.starts_with("error:") && mistake.contains("no credentials are set"),
        "{mistake}"
    );
    assert!(about(&ran, "sources")[0].starts_with("ok:"), "{}", ran.stdout);
    assert!(about(&ran, "record")[0].starts_with("note:"), "{}", ran.stdout);
    assert_eq!(lab.cloudflare.log(), []);
    assert!(!ran.stdout.contains(SAFE_FILES), "not all secrets were checked: {}", ran.stdout);
    // An invalid setting: the sources that may be asked are unknown, so none is asked.
    let asked: usize =
        lab.sources.iter().map(dynflare_testkit::echo::FakeEcho::request_count).sum();
    let ran = run(&["doctor", "-v", "--panel", "many"]).await.exits(2);
    assert!(
        about(&ran, "sources")[0].contains("not checked, because the configuration is invalid"),
        "{}",
        ran.stdout
    );
    assert_eq!(
        asked,
        lab.sources.iter().map(dynflare_testkit::echo::FakeEcho::request_count).sum::<usize>()
    );
}

#[dynflare_testkit::test]
async fn notes_an_unused_account() {
    let lab = right().await;
    let config = format!("{}\n[providers.spare]\ntype = \"cloudflare\"\n", lab.config(RECORD));
    let config = lab.folder.file("spare.toml", &config).display().to_string();
    let ran = exits(lab.run("", &["doctor", "-v", "--config", &config]).await, 0);
    let [note, _] = about(&ran, "configuration")[..] else { panic!("{}", ran.stdout) };
    assert!(note.starts_with("note: configuration: the account `spare` ("), "{note}");
    assert!(note.ends_with(") is not used"), "{note}");
}

/// The token can read records, but not change them.
#[dynflare_testkit::test]
async fn reports_the_errors_of_the_last_run_first() {
    let lab = right().await;
    (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
    lab.cloudflare.add_token(TOKEN, FakePermissions::all().read_only());
    lab.run(RECORD, &["update"]).await.exits(1);
    let ran = exits(lab.run(RECORD, &["doctor"]).await, 1);
    let first = ran.stdout.lines().nth(1).unwrap_or_default();
    let expected = "error: last-run: the last update of home.example.org A at cloudflare failed ";
    assert!(first.starts_with(expected) && first.contains("token"), "{}", ran.stdout);
    lab.cloudflare.add_token(TOKEN, FakePermissions::all());
    lab.run(RECORD, &["update"]).await.exits(0);
    let ran = exits(lab.run(RECORD, &["doctor", "-v"]).await, 0);
    assert_eq!(about(&ran, "last-run"), [""; 0]);
}

#[dynflare_testkit::test]
async fn json_output_is_a_single_value() {
    let lab = right().await;
    lab.say(3, "198.51.100.9");
    let ran = exits(lab.run(RECORD, &["doctor", "--json"]).await.warns(""), 5);
    let value: Value = serde_json::from_str(&ran.stdout).expect("one value");
    assert_eq!((&value["worst"], &value["exit"]), (&"warning".into(), &5.into()));
    assert_eq!(value["errors"], 0);
    assert!(value["warnings"].as_u64() >= Some(1) && value["notes"].as_u64() >= Some(1), "{value}");
    let findings = value["findings"].as_array().expect("a list");
    for finding in findings {
        let fields = finding.as_object().expect("an object");
        assert_eq!(
            fields.keys().map(String::as_str).collect::<Vec<_>>(),
            ["hint", "level", "subject", "what"]
        );
    }
    let warning = findings
        .iter()
        .find(|finding| finding["subject"] == "sources" && finding["level"] == "warning");
    let warning = warning.expect("a warning about the differing source");
    assert!(warning["hint"].as_str().is_some_and(|hint| hint.contains("VPN")), "{warning}");
}

#[dynflare_testkit::test]
async fn quiet_shows_only_problems() {
    let lab = right().await;
    let ran = exits(lab.run(RECORD, &["doctor", "-q"]).await.warns(""), 0);
    assert!(!ran.stdout.contains("ok:") && !ran.stdout.contains("note:"), "{}", ran.stdout);
    lab.say(3, "198.51.100.9");
    let ran = exits(lab.run(RECORD, &["doctor", "-q"]).await, 5);
    assert!(
        ran.stdout.starts_with("warning: sources") && !ran.stdout.contains("ok:"),
        "{}",
        ran.stdout
    );
}

/// The time this many seconds from now in the format of HTTP's `Date` header.
fn date(ahead: i64) -> String {
    let then = jiff::Timestamp::now().as_second() + ahead;
    let then = jiff::Timestamp::from_second(then).expect("a time");
    then.strftime("%a, %d %b %Y %H:%M:%S GMT").to_string()
}

#[dynflare_testkit::test]
async fn compares_the_clock_with_several_servers_and_ignores_a_single_wrong_one() {
    let lab = right().await;
    let ran = lab.run(RECORD, &["doctor", "-v"]).await;
    assert_eq!(
        about(&ran, "clock"),
        ["ok: clock: this machine's clock agrees with that of 6 servers"]
    );
    let dated = |lab: &Lab, source: usize, ahead| {
        let address = match OPERATED[source] {
            "mullvad" => {
                EchoAnswer::Text("{\"ip\":\"203.0.113.7\",\"mullvad_exit_ip\":false}".to_owned())
            }
            _ => EchoAnswer::address("203.0.113.7"),
        };
        lab.sources[source].set_answer(EchoAnswer::At(date(ahead), Box::new(address)));
    };
    // The offset is two and a half hours, so that the message says 2 hours on a slow machine too.
    dated(&lab, 0, 9000);
    let ran = lab.run(RECORD, &["doctor", "-v"]).await;
    let [note, clock] = about(&ran, "clock")[..] else { panic!("{}", ran.stdout) };
    assert!(note.starts_with("note:") && note.contains("is wrong by 2 hours"), "{note}");
    assert!(
        clock.starts_with("ok:") && clock.ends_with("agrees with that of 5 servers"),
        "{clock}"
    );

    (0..5).for_each(|source| dated(&lab, source, 9000));
    let ran = exits(lab.run(RECORD, &["doctor", "-v"]).await, 5);
    let lines = about(&ran, "clock");
    let told = |line: &&&str| {
        line.starts_with("warning:") && line.contains("this machine's clock is 2 hours")
    };
    let warning = lines.iter().find(told).expect("the majority");
    assert!(warning.ends_with("behind that of 5 servers"), "{warning}");
    assert!(ran.stdout.contains("  hint: set the clock"), "{}", ran.stdout);
}

#[cfg(unix)]
#[dynflare_testkit::test]
async fn warns_about_a_secret_that_other_users_can_read_and_suggests_chmod() {
    use std::os::unix::fs::PermissionsExt;
    let lab = right().await;
    let secret = lab.folder.file("token", TOKEN);
    let account = "[providers.cloudflare]\n";
    let with_token = format!("{account}token = \"file:{}\"\n", secret.display());
    let config = lab.config(RECORD).replace(account, &with_token);
    let file = lab.folder.file("dynflare.toml", &config);
    let state = lab.folder.path().join("state").display().to_string();
    let run = |file: &std::path::Path| {
        dynflare(["--config", &file.display().to_string(), "doctor", "-v"])
            .env("STATE_DIRECTORY", &state)
            .run()
    };
    let mode = |path: &std::path::Path, mode: u32| {
        std::fs::set_permissions(path, std::fs::Permissions::from_mode(mode))
            .expect("the test owns the file");
    };
    mode(&secret, 0o644);
    let ran = exits(run(&file).await, 5);
    let said = format!(
        "warning: files: every user on this machine can read the token in `{}`",
        secret.display()
    );
    assert!(about(&ran, "files").contains(&said.as_str()), "{}", ran.stdout);
    assert!(
        ran.stdout.contains(&format!("  hint: run `chmod 600 {}`", secret.display())),
        "{}",
        ran.stdout
    );

    mode(&secret, 0o600);
    mode(&file, 0o646);
    let ran = exits(run(&file).await, 5);
    let said = format!(
        "every user on this machine can change `{}`, and could redirect your hostnames",
        file.display()
    );
    assert!(about(&ran, "files").iter().any(|line| line.contains(&said)), "{}", ran.stdout);

    mode(&file, 0o644);
    let ran = exits(run(&file).await, 0);
    let kept = format!("ok: files: the state directory will be created at {state}");
    assert_eq!(
        about(&ran, "files"),
        ["ok: files: other users can neither read secrets nor change the configuration", &kept]
    );

    let literal = config.replace(&format!("file:{}", secret.display()), TOKEN);
    let file = lab.folder.file("literal.toml", &literal);
    mode(&file, 0o644);
    let ran = exits(run(&file).await, 5);
    assert!(
        ran.stdout.contains("every user on this machine can read the secret in"),
        "{}",
        ran.stdout
    );
    assert!(!ran.stdout.contains(TOKEN) && !ran.stderr.contains(TOKEN));
}

#[dynflare_testkit::test]
async fn reports_an_unusable_state_directory_and_unreadable_state_without_changing_them() {
    let lab = right().await;
    let state = lab.folder.file("state", "a file");
    let ran = exits(lab.run(RECORD, &["doctor", "-v"]).await, 5);
    let said = format!(
        "warning: files: cannot write to the state directory {}: it is not a directory",
        state.display()
    );
    assert!(about(&ran, "files").contains(&said.as_str()), "{}", ran.stdout);

    std::fs::remove_file(&state).expect("the file can be deleted");
    std::fs::create_dir(&state).expect("a folder");
    let memory = state.join("memory.json");
    std::fs::write(&memory, "{ broken").expect("the file can be written");
    let ran = exits(lab.run(RECORD, &["doctor", "-v"]).await, 5);
    assert!(
        about(&ran, "files").iter().any(|line| line.contains("invalid state file")),
        "{}",
        ran.stdout
    );
    assert_eq!(std::fs::read_to_string(&memory).expect("the file still exists"), "{ broken");
    assert_eq!(std::fs::read_dir(&state).expect("a folder").count(), 1);
}

#[dynflare_testkit::test]
async fn detects_another_client_by_its_changes_and_not_by_its_own_record() {
    let lab = right().await;
    let ran = lab.run(RECORD, &["doctor", "-v"]).await;
    let none = "ok: other-clients: no sign of another client that changes these records";
    assert_eq!(about(&ran, "other-clients"), [none]);

    let theirs = FakeRecord::new("A", "home.example.org", "198.51.100.9").comment("dynflare:other");
    let id = lab.cloudflare.add_record("example.org", theirs);
    let ran = exits(lab.run(RECORD, &["doctor", "-v"]).await, 0);
    assert_eq!(about(&ran, "other-clients"), [none]);
    assert!(
        !ran.stdout.contains("198.51.100.9"),
        "another owner's value is wanted: {}",
        ran.stdout
    );
    lab.cloudflare.remove_record(&id);

    // The other client repeatedly sets its own address, and each update restores the correct one.
    for _ in 0..3 {
        for record in lab.cloudflare.records("example.org") {
            lab.cloudflare.remove_record(&record.id);
        }
        let theirs = FakeRecord::new("A", "home.example.org", "198.51.100.9").comment("dynflare");
        lab.cloudflare.add_record("example.org", theirs);
        lab.run(RECORD, &["update"]).await.exits(0);
    }
    let ran = exits(lab.run(RECORD, &["doctor", "-v"]).await, 5);
    let said = "warning: other-clients: home.example.org A at cloudflare: another client changed \
                it 2 times in the last 7 days, and most recently set it to 198.51.100.9; Dynflare \
                corrected this ";
    assert!(about(&ran, "other-clients")[0].starts_with(said), "{}", ran.stdout);
}

#[dynflare_testkit::test]
async fn an_unreadable_ca_file_is_an_error_and_the_other_checks_still_run() {
    let lab = right().await;
    let missing = lab.folder.path().join("no-such.pem");
    let ran = exits(
        lab.run(RECORD, &["doctor", "-v", "--ca-file", &missing.display().to_string()]).await,
        1,
    );
    let [trust] = about(&ran, "tls-roots")[..] else { panic!("{}", ran.stdout) };
    assert!(trust.starts_with("error:") && trust.contains("no-such.pem"), "{trust}");
    assert!(about(&ran, "ip-address")[0].starts_with("ok:"), "{}", ran.stdout);
}

#[dynflare_testkit::test]
async fn contacts_only_configured_sources() {
    let lab = right().await;
    let ran = lab.run(RECORD, &["doctor", "-v"]).await;
    let [plain] = about(&ran, "plain-dns")[..] else { panic!("{}", ran.stdout) };
    assert!(plain.starts_with("note: plain-dns: skipped"), "{plain}");
}

#[dynflare_testkit::test]
async fn works_with_arguments_and_variables_only() {
    let lab = right().await;
    // Only a file can contain the addresses of the test servers. The record and the token come from
    // elsewhere.
    let config = lab.folder.file("places.toml", &lab.config("")).display().to_string();
    let state = lab.folder.path().join("state").display().to_string();
    let variables = [
        ("DYNFLARE_CONFIG", config.as_str()),
        ("CLOUDFLARE_API_TOKEN", TOKEN),
        ("STATE_DIRECTORY", &state),
    ];
    let ran = exits(
        dynflare(["doctor", "-v", "-r", "cloudflare:example.org:A:home"])
            .envs(&variables)
            .run()
            .await,
        0,
    );
    assert_eq!(about(&ran, "configuration"), ["ok: configuration: valid: 1 hostname at 1 account"]);
    let ran = exits(dynflare(["doctor"]).envs(&variables).run().await, 2);
    assert!(
        about(&ran, "configuration")[0].contains("no records are configured"),
        "{}",
        ran.stdout
    );
}
