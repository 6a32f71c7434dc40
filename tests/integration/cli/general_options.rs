//! The general options with the real program: their effects, and what the user learns if they have
//! none, or none that lasts.

use crate::support::configured_user::ConfiguredUser;
use crate::support::daemon::Daemon;
use crate::support::lab::{Lab, OPERATED, TOKEN};
use crate::support::program::dynflare;
use dynflare::cli::args::clap_command;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};

const HOME: &str = "records = [\"cloudflare:example.org:A:home\"]";

/// A command, the option that is added to it, and a text that only this option causes.
const EFFECTS: &[(&str, &str, &str)] = &[
    ("plan", "--record nas.example.org", "nas.example.org A: create"),
    ("plan --panel 1", "--source static:203.0.113.9", "203.0.113.9"),
    ("check", "--privacy provider-only", "would reveal this machine's IP address"),
    ("sources", "--panel 3", "Dynflare asks 3 of these sources"),
    ("plan", "--quorum 5", "cannot"),
    ("check --panel 5 --quorum 2", "--rule plurality", "the configuration is valid"),
    ("config", "--deadline 37s", "37s"),
    ("plan --panel 1 --source static:192.0.2.9", "--allow 192.0.2.0/24", "-> 192.0.2.9"),
    ("plan", "--deny 203.0.113.7/32", "cannot"),
    ("plan -r new.example.org", "--owner office", "dynflare:office"),
    ("check", "--config missing.toml", "cannot read the configuration file `missing.toml`"),
    ("history", "--state-dir /nonexistent/state", "recorded in /nonexistent/state"),
    ("check", "--ca-file /nonexistent/ca.pem", "/nonexistent/ca.pem"),
    ("", "--print", "198.51.100.4"),
    ("check", "--json", "\"right\": true"),
    ("plan", "--debug", "/client/v4/zones?"),
    ("detect", "--verbose", "mullvad"),
    (
        "plan",
        "--cloudflare-api-token cfut_anotherToken0123456789abcdefghijklmnopqrs",
        "cannot read",
    ),
    ("plan --cloudflare-api-key 0123abcd", "--cloudflare-email ada@example.org", "cannot read"),
    ("plan --cloudflare-email ada@example.org", "--cloudflare-api-key 0123abcd", "cannot read"),
];

/// One source differs from the others, and the record is outdated.
async fn lab() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let record = FakeRecord::new("A", "home.example.org", "198.51.100.4");
    lab.cloudflare.add_record("example.org", record);
    lab.say(0, "203.0.113.8");
    lab
}

async fn output(lab: &Lab, config: &str, line: &str) -> String {
    let ran = lab.run(config, &line.split_whitespace().collect::<Vec<_>>()).await;
    ran.stdout + &ran.stderr
}

#[dynflare_testkit::test]
async fn every_general_option_has_its_effect() {
    let lab = lab().await;
    for (command, option, expected) in EFFECTS {
        // Without a command, the program would update the record.
        let plain = if command.is_empty() { "check" } else { command };
        let without = output(&lab, HOME, plain).await;
        assert!(!without.contains(expected), "{command}: {without}");

        let with = output(&lab, HOME, &format!("{command} {option}")).await;
        assert!(with.contains(expected), "{command} {option}: {with}");
    }

    assert!(output(&lab, HOME, "update --dry-run").await.contains("1 hostname will change"));
    assert_eq!(lab.cloudflare.writes(), []);
    assert_eq!(output(&lab, HOME, "update --quiet").await, "");
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);

    let options = EFFECTS.iter().filter_map(|(_, option, _)| option.split(' ').next());
    let tested: Vec<&str> = options.chain(["--dry-run", "--quiet"]).collect();
    for option in clap_command().get_arguments().filter(|option| option.is_global_set()) {
        let name = format!("--{}", option.get_long().expect("a long name"));
        assert!(tested.contains(&name.as_str()), "{name} has no test");
    }
}

#[dynflare_testkit::test]
async fn an_option_that_loses_against_the_configuration_gets_a_note() {
    let lab = lab().await;
    let fixed = "records = [\"home.example.org?source=203.0.113.9\"]";
    let note = "`--quorum` has no effect, because each hostname has its own `source`";
    assert!(output(&lab, fixed, "check --quorum 4 -v").await.contains(note));
    assert!(!output(&lab, fixed, "check --quorum 4").await.contains(note));
    assert!(!output(&lab, HOME, "check --quorum 4 -v").await.contains(note));

    let own_name = format!(
        "records = [\"work:home.example.org\"]\n\
         providers.work = {{ type = \"cloudflare\", token = \"{TOKEN}\" }}"
    );
    let line = format!("check -v --cloudflare-api-token {TOKEN}");
    let note = "`--cloudflare-api-token` has no effect, because no hostname uses the account";
    let shown = output(&lab, &own_name, &line).await;
    assert!(shown.contains(note), "{shown}");
    assert!(!output(&lab, HOME, &line).await.contains("no effect"));

    let shown = output(&lab, HOME, "check -v --cloudflare-email ada@example.org").await;
    assert!(
        shown.contains("`--cloudflare-email` has no effect, because a token is used"),
        "{shown}"
    );
}

#[dynflare_testkit::test]
async fn a_token_file_that_loses_against_a_credential_gets_a_note() {
    let home = ConfiguredUser::new().await;
    let file = home.path("token").display().to_string();
    let credential = format!("token=file:{file}");
    let ran = home.run(&["login", "-v", "--token-file", &file, "--credential", &credential]).await;
    let note = "`--token-file` has no effect beside `--credential token=…`";
    assert_eq!(ran.exits(0).stderr.matches(note).count(), 1);
}

#[dynflare_testkit::test]
async fn add_and_set_warn_about_options_that_later_checks_lack() {
    let home = ConfiguredUser::new().await;

    // The warning comes before the error that the option causes.
    let ran = home.run(&["add", "lan.example.org", "--source", "interface:lo"]).await.exits(3);
    let expected = "warning: `--source` replaces the IP lookup services, and is not saved\n  hint: \
                    write `source=interface:lo` after the hostname instead\n";
    assert!(ran.stderr.starts_with(expected), "{ran:?}");

    let ran = home.run(&["add", "nas.example.org", "--owner", "office"]).await.exits(0);
    assert!(ran.stderr.contains("hint: set `owner` in the configuration instead"), "{ran:?}");
    assert_eq!(home.addresses("nas.example.org"), ["203.0.113.7"]);

    let own_source = "--source static:203.0.113.9 --panel 1";
    for (line, warning) in [
        (format!("add a.example.org {own_source}"), "`--source` and `--panel` are"),
        (
            format!("set home.example.org ttl=120 {own_source} --yes"),
            "`--source` and `--panel` are",
        ),
        ("add b.example.org source=static:192.0.2.9 --allow 192.0.2.0/24".into(), "`--allow` is"),
        ("set nas.example.org comment=dynflare:office --owner office".into(), "`--owner` is"),
    ] {
        let ran = home.run(&line.split(' ').collect::<Vec<_>>()).await.exits(0);
        assert!(ran.stderr.contains(&format!("{warning} not saved")), "{line}: {ran:?}");
    }
}

#[dynflare_testkit::test]
async fn a_smaller_vote_only_gets_a_warning_if_the_sources_have_not_all_agreed() {
    let home = ConfiguredUser::new().await;
    let mut add = vec!["add", "nas.example.org", "--dry-run", "--panel", "3", "--quorum", "2"];
    add.extend(OPERATED[..3].iter().flat_map(|id| ["--source", id]));
    home.run(&add).await.exits(0).warns("");

    // The others answer later, so the vote always includes the dissent.
    home.lab.say(0, "203.0.113.8");
    let holds = [1, 2].map(|source| home.lab.say_later(source, "203.0.113.7"));
    let mut task = home.spawn(&[], &add.join(" "), &[("DYNFLARE_DEBUG", "true")]);
    let dissenter = home.lab.sources[0].base().trim_start_matches("http://");
    task.warns(&format!("GET {dissenter}: 200")).await;
    drop(holds);
    assert!(task.finish().await.exits(0).stderr.contains("not saved"));
}

#[dynflare_testkit::test]
async fn an_option_that_a_change_does_not_use_is_no_reason_for_a_warning() {
    let home = ConfiguredUser::new().await;
    for (line, option) in [
        ("add lan.example.org source=static:192.168.1.2 --rule plurality", "--rule"),
        ("add nas.example.org source=static:192.168.1.3 --allow 192.168.0.0/16", "--allow"),
        ("add a.example.org --allow 100.64.0.0/10 --allow 203.0.113.0/24", "--allow"),
        ("add b.example.org --deny 192.0.2.0/24", "--deny"),
        ("set lan.example.org ttl=120 --quorum 4", "--quorum"),
        ("set home.example.org paused=true --allow 100.64.0.0/10", "--allow"),
        ("set home.example.org ttl=120 --owner office", "--owner"),
    ] {
        let words: Vec<&str> = line.split(' ').chain(["-v"]).collect();
        let ran = home.run(&words).await.exits(0);
        assert!(!ran.stderr.contains("not saved"), "{line}: {ran:?}");
        assert!(
            ran.stderr.contains(&format!("this change is the same without `{option}`")),
            "{ran:?}"
        );
    }

    let ran = home.run(&["set", "home.example.org", "paused=false", "--owner", "office"]).await;
    assert!(ran.exits(0).stderr.contains("`--owner` is not saved"));
}

#[dynflare_testkit::test]
async fn an_option_is_not_mentioned_if_later_checks_keep_the_change() {
    let home = ConfiguredUser::new().await;
    let same_address = "--source static:203.0.113.7 --panel 1";
    let same_pool: Vec<_> = OPERATED.iter().rev().map(|id| format!("--source {id}")).collect();
    for line in [
        format!("set home.example.org confirm=false {same_address}"),
        format!("set home.example.org ttl=120 {same_address}"),
        format!("add home.example.org {same_address}"),
        format!("add a.example.org --privacy open {}", same_pool.join(" ")),
        "add b.example.org --quorum 4".to_owned(),
    ] {
        let ran = home.run(&line.split(' ').chain(["-v"]).collect::<Vec<_>>()).await.exits(0);
        assert!(!ran.stderr.contains("`--"), "{line}: {ran:?}");
    }
}

#[dynflare_testkit::test]
async fn privacy_gets_no_warning_if_later_checks_ask_the_same_sources() {
    let home = ConfiguredUser::new().await;
    let add = ["add", "nas.example.org", "--privacy", "provider-only"];
    let own_source = [("DYNFLARE_POOL", "static:203.0.113.7"), ("DYNFLARE_PANEL", "1")];

    let ran = home.run_with(&add, &own_source).await.exits(0);
    assert!(!ran.stderr.contains("not saved"), "{ran:?}");
}

#[dynflare_testkit::test]
async fn an_option_without_which_no_check_could_have_run_gets_no_warning() {
    let home = ConfiguredUser::new().await;
    let text = home.read("dynflare.toml").replace("confirm =", "panel = 3\nquorum = 4\nconfirm =");
    home.lab.folder.file("dynflare.toml", &text);

    home.run(&["add", "nas.example.org", "--panel", "5"]).await.exits(0).warns("");
}

#[dynflare_testkit::test]
async fn set_says_that_the_record_of_another_owner_keeps_its_options() {
    let home = ConfiguredUser::new().await;
    home.run(&["add", "nas.example.org", "--owner", "office"]).await.exits(0);
    let note = "its options were not changed";
    let is_proxied = || home.record("nas.example.org").expect("a record").proxied;

    let ran = home.run(&["set", "nas.example.org", "proxied=true"]).await.exits(0);
    assert!(ran.stderr.contains(note) && !is_proxied(), "{ran:?}");

    let ran = home.run(&["set", "nas.example.org", "proxied=true", "--owner", "office"]).await;
    assert!(!ran.exits(0).stderr.contains(note) && is_proxied());
}

#[dynflare_testkit::test]
async fn login_warns_if_an_option_gives_the_names_another_address() {
    let home = ConfiguredUser::new().await;
    let file = home.path("token").display().to_string();
    for (source, warns) in [("static:203.0.113.7", false), ("static:203.0.113.9", true)] {
        let login = ["login", "--token-file", &file, "--source", source, "--panel", "1", "--yes"];
        let ran = home.run(&login).await.exits(0);
        let hint = "hint: set `pool` and `panel` in the configuration instead\n";
        assert_eq!(ran.stderr.contains(hint), warns, "{ran:?}");
    }
}

#[dynflare_testkit::test]
async fn page_says_that_the_daemon_or_a_variable_chooses_another_address() {
    let mut daemon = Daemon::start(&["--listen", "127.0.0.1:0"]).await;
    daemon.says("203.0.113.7").await;
    let config = daemon.lab.folder.path().join("dynflare.toml").display().to_string();
    let password = daemon.lab.folder.file("password", "correct horse").display().to_string();
    let page = ["page", "-c", &config, "--password-file", &password, "--listen", "127.0.0.1:8006"];

    let ran = daemon.asked(&page).await.exits(0);
    assert!(ran.stderr.contains("takes the address of the web UI from --listen"), "{ran:?}");

    let state = daemon.lab.folder.path().join("other").display().to_string();
    let variables = [("STATE_DIRECTORY", state.as_str()), ("DYNFLARE_LISTEN", ":8007")];
    let ran = dynflare(page).envs(&variables).run().await.exits(0);
    assert!(ran.stderr.contains("`--listen` only applies without $DYNFLARE_LISTEN"), "{ran:?}");
}

#[dynflare_testkit::test]
async fn a_closed_page_is_no_subject_for_a_single_run() {
    let lab = lab().await;
    let config = format!("{HOME}\nlisten = \":8001\"");
    lab.run(&config, &["update"]).await.exits(0).warns("");
    assert!(output(&lab, &config, "check").await.contains("the web UI is off"));
}

#[dynflare_testkit::test]
async fn commands_say_that_the_daemon_has_another_configuration() {
    let mut daemon = Daemon::start(&[]).await;
    daemon.says("203.0.113.7").await;
    let own = daemon.lab.folder.path().join("dynflare.toml").display().to_string();
    let other = daemon.lab.folder.file("other.toml", "version = 1\n").display().to_string();

    for command in ["kick", "status", "history"] {
        for (config, is_other) in [(&own, false), (&other, true)] {
            let ran = daemon.asked(&[command, "--config", config]).await.exits(0);
            let says_so =
                (ran.stdout + &ran.stderr).contains("uses a different configuration file");
            assert_eq!(says_so, is_other, "{command} {config}");
        }
    }
    daemon.asked(&["kick", "--config", &other]).await.warns("");

    let ran = daemon.asked(&["status", "-v", "-r", "nas.example.org"]).await.exits(0);
    assert!(ran.stderr.contains("`--record` has no effect on the status of a daemon"), "{ran:?}");
}

#[dynflare_testkit::test]
async fn without_a_daemon_only_the_status_of_an_unknown_name_is_an_error() {
    let lab = lab().await;
    for _ in ["before the first run", "after it"] {
        for format in [&[][..], &["--json"]] {
            lab.run(HOME, &[&["status", "home.example.org"], format].concat()).await.exits(0);
            lab.run(HOME, &[&["status", "nas.example.org"], format].concat()).await.exits(2);
        }
        lab.run(HOME, &["update"]).await.exits(0);
    }
}

#[dynflare_testkit::test]
async fn a_dry_run_in_the_crontab_of_the_original_program_gets_a_note() {
    let lab = lab().await;
    let line = "*/5 * * * * dynflare -dry -r cloudflare:example.org:A:home";
    let crontab = lab.folder.file("crontab", &format!("CLOUDFLARE_API_TOKEN={TOKEN}\n{line}\n"));
    let ran = dynflare(["check", "--config", &crontab.display().to_string()]).run().await.exits(0);
    assert!(ran.stderr.contains("`-dry`: an update applies its changes"), "{ran:?}");
}
