//! Tests of the command line's parser.

use super::guesses::FEATURES;
use super::*;
use crate::cli::{detect, update};
use dynflare_config::{ColourMode, Environment, KEYS, SecretsToRead, Settings, load};

fn parsed(line: &str) -> ParsedArguments {
    let words = ["dynflare"].into_iter().chain(line.split_whitespace()).map(OsString::from);
    parse(words)
        .unwrap_or_else(|early_exit| panic!("{line}: {}", early_exit.text(ColourMode::Never)))
}

fn invoke(line: &str) -> Invocation {
    parsed(line).invocation
}

fn stop(line: &str) -> EarlyExit {
    let words = ["dynflare"].into_iter().chain(line.split_whitespace()).map(OsString::from);
    parse(words).expect_err(line)
}

fn settings(line: &str) -> Settings {
    load(&Environment::default(), &invoke(line).arguments, SecretsToRead::None).expect(line).0
}

#[test]
fn the_clap_definition_is_valid() {
    clap_command().debug_assert();
}

#[test]
fn no_command_means_update() {
    let ParsedArguments { command, invocation, .. } =
        parsed("-r cloudflare:example.com:A:example-subdomain");
    assert_eq!(command, CliCommand::Update(update::Args::default()));
    assert_eq!(invocation.steps, StepMode::Apply);
    assert_eq!(invocation.output, OutputFormat::Text);
    assert_eq!(invocation.detail, Output::usual_detail());
}

#[test]
fn values_after_the_command_replace_those_before_it_with_a_note_except_for_deny() {
    let loaded = |line: &str| {
        let arguments = invoke(&format!("{line} home.example.org")).arguments;
        let (_, notes) =
            load(&Environment::default(), &arguments, SecretsToRead::None).expect(line);
        let notes: Vec<String> = notes.iter().map(dynflare_config::Diagnostic::sentence).collect();
        (arguments.values().map(|(_, values)| values.join(" ")).collect::<Vec<_>>(), notes)
    };

    let (values, notes) = loaded("--allow 192.0.2.0/24 update --allow 198.51.100.0/24");
    assert_eq!(values, ["home.example.org", "198.51.100.0/24"]);
    assert_eq!(notes, ["`--allow` before the command is ignored"]);

    let (values, notes) = loaded("--deny 192.0.2.0/24 update --deny 198.51.100.0/24");
    assert_eq!(values, ["home.example.org", "198.51.100.0/24 192.0.2.0/24"]);
    assert_eq!(notes, [""; 0]);

    for line in
        ["--allow 192.0.2.0/24 update", "update --allow 192.0.2.0/24", "--allow 192.0.2.0/24"]
    {
        assert_eq!(loaded(line).1, [""; 0], "{line}");
    }
}

#[test]
fn a_command_that_cannot_leave_out_its_changes_rejects_a_dry_run() {
    let mut rejected = vec!["run", "kick"];
    let mut accepted = vec!["update", "plan", "status", "check"];
    if cfg!(feature = "setup") {
        rejected.extend(["doctor --write", "generate systemd --output .", "import a --output b"]);
        accepted.extend(["doctor", "generate systemd", "import a", "add home.example.org"]);
    }
    if cfg!(feature = "serve") {
        rejected.extend(["serve", "serve init dyn.example.org", "serve account remove ada"]);
        accepted.extend(["serve account list", "serve --echo"]);
    }

    for command in rejected {
        let error = stop(&format!("--dry-run {command}"));
        assert!(error.is_mistake() && error.sentence().contains("has no dry run"), "{command}");
        assert!(error.sentence().contains("use `dynflare plan`"), "{command}");
    }
    for command in accepted {
        assert_eq!(invoke(&format!("{command} --dry-run")).steps, StepMode::Show, "{command}");
    }
}

#[test]
fn a_name_needs_no_option_and_no_command() {
    let records = |line: &str| {
        let records = settings(line).records;
        records
            .iter()
            .map(|record| format!("{} {}", record.text, record.location.origin()))
            .collect::<Vec<_>>()
    };
    let home = ["home.example.org command line"; 2];
    for line in
        ["home.example.org", "-q home.example.org --panel 3", "--owner plan home.example.org"]
    {
        assert_eq!(parsed(line).command, CliCommand::Update(update::Args::default()), "{line}");
        assert_eq!(records(line), home, "{line}");
    }
    for line in ["update", "plan", "run", "check", "config", "detect", "records"] {
        assert_eq!(records(&format!("{line} home.example.org -v")), home, "{line}");
    }
    assert_eq!(
        parsed("home.example.org --retry-stopped").command,
        parsed("update --retry-stopped").command
    );
    assert_eq!(parsed("-p home.example.org").command, CliCommand::Records);
    assert_eq!(parsed("bücher。example").command, CliCommand::Update(update::Args::default()));
    assert_eq!(
        records("cloudflare:example.org:A:@ -r cloudflare:example.org:A:a"),
        records("-r cloudflare:example.org:A:a plan cloudflare:example.org:A:@")
    );
    assert_eq!(
        records("www.example.org home.example.org -r cloudflare:example.org:A:nas").len(),
        5
    );
}

#[test]
fn parses_every_command() {
    for (line, command) in [
        ("update", CliCommand::Update(update::Args::default())),
        (
            "update --retry-stopped",
            CliCommand::Update(update::Args { retry_stopped: true, force: false }),
        ),
        ("plan", CliCommand::Plan),
        ("records", CliCommand::Records),
        ("-p", CliCommand::Records),
        ("records --print", CliCommand::Records),
        ("detect", CliCommand::Detect(detect::Args { router: false })),
        ("detect --router", CliCommand::Detect(detect::Args { router: true })),
        ("check", CliCommand::Check),
        ("sources", CliCommand::Sources),
        ("providers", CliCommand::Providers { id: None }),
        ("providers rfc2136", CliCommand::Providers { id: Some("rfc2136".to_owned()) }),
        ("config", CliCommand::Config),
    ] {
        assert_eq!(parsed(line).command, command, "{line}");
    }
}

#[cfg(all(feature = "serve", feature = "setup"))]
#[test]
fn the_commands_of_the_default_build_are_there() {
    let demo = dynflare_server_commands::demo::Args { once: false, move_to: None, at: None };
    for (line, command) in [
        ("demo", CliCommand::Demo(demo.clone())),
        (
            "demo --once",
            CliCommand::Demo(dynflare_server_commands::demo::Args { once: true, ..demo }),
        ),
        ("completions zsh", CliCommand::Completions { shell: clap_complete::Shell::Zsh }),
        ("man", CliCommand::Man),
    ] {
        assert_eq!(parsed(line).command, command, "{line}");
    }
}

#[test]
fn accepts_the_spellings_of_the_original_program() {
    assert_eq!(invoke("-dry").steps, StepMode::Show);
    assert_eq!(invoke("--dry-run").steps, StepMode::Show);
    for line in [
        "-cloudflare-email someone@example.org -cloudflare-api-key 0123",
        "-cloudflare-email=someone@example.org -cloudflare-api-key=0123",
        "--cloudflare-email someone@example.org --cloudflare-api-key=0123",
    ] {
        let shown = format!("{:?}", invoke(line));
        assert!(!shown.contains("someone") && !shown.contains("0123"), "{shown}");
        assert!(
            shown.contains("--cloudflare-email") && shown.contains("--cloudflare-api-key"),
            "{shown}"
        );
    }
    let arguments = rewrite_legacy_arguments(["-dryer", "--", "-dry"].map(OsString::from));
    assert_eq!(arguments, ["-dryer", "--", "-dry"]);
}

#[test]
fn accepts_options_before_and_after_the_command() {
    for line in ["--panel 3 plan --json -v", "plan --json -v --panel 3", "-v --json --panel=3 plan"]
    {
        let ParsedArguments { command, invocation, .. } = parsed(line);
        assert_eq!(command, CliCommand::Plan);
        assert_eq!(invocation.output, OutputFormat::Json);
        assert_eq!(invocation.detail, DetailLevel::Verbose);
        let panel = settings(line).panel;
        assert_eq!((panel.value, panel.origin.to_string().as_str()), (3, "--panel"));
    }
    assert_eq!(invoke("-q").detail, DetailLevel::Quiet);
    assert_eq!(invoke("-vv").detail, DetailLevel::Verbose);
}

#[test]
fn collects_repeated_records_sources_and_prefixes() {
    let settings = settings(
        "-r cloudflare:example.org:A:a -r cloudflare:example.org:A:b plan -s \
         static:192.0.2.1,2001:db8::1 -s ipify --quorum 2 --panel 2 --allow \
         192.0.2.0/24,198.51.100.0/24 --allow 203.0.113.0/24",
    );
    assert_eq!(settings.records.len(), 2);
    assert_eq!(settings.pool.value.len(), 2);
    assert_eq!(settings.general.allow.value.len(), 3);
}

#[test]
fn every_argument_in_the_settings_table_exists() {
    let clap_command = clap_command();
    for row in KEYS {
        let Some(argument) = row.argument else { continue };
        let name = argument.trim_start_matches('-');
        let has_argument = |command: &clap::Command| {
            command.get_arguments().any(|argument| argument.get_long() == Some(name))
        };
        assert!(
            has_argument(&clap_command) || clap_command.get_subcommands().any(has_argument),
            "{argument}"
        );
    }
}

#[test]
fn a_typo_is_an_error_with_a_suggestion() {
    for (line, expected) in [
        (
            "--pannel 3",
            "unexpected argument '--pannel' found\n\n  tip: a similar argument exists: '--panel'",
        ),
        ("plna", "unrecognized subcommand 'plna'\n\n  tip: a similar subcommand exists: 'plan'"),
        (
            "home",
            "there is no command `home`; to update a hostname, write it in full, such as \
             home.example.org",
        ),
        ("home.example.org plan", "write the command `plan` before the hostnames"),
        ("home.example.org --pannel 3", "unexpected argument '--pannel' found"),
        ("notify home.example.org", "unrecognized subcommand 'home.example.org'"),
        ("-v -q", "cannot be used with"),
        ("plan -p", "--print shows the records and cannot be used with another command"),
        ("completions tcsh", "invalid value 'tcsh'"),
        ("--record", "a value is required for '--record <RECORD>' but none was supplied"),
    ] {
        let early_exit = stop(line);
        assert!(early_exit.is_mistake());
        let text = early_exit.text(ColourMode::Never);
        assert!(text.contains(expected), "{line}: {text}");
    }
}

#[test]
fn help_and_version_are_not_errors() {
    for line in ["--help", "-h", "--version", "plan --help"] {
        assert!(!stop(line).is_mistake(), "{line}");
    }
    let help = stop("-h").text(ColourMode::Never);
    assert!(help.lines().all(|line| line.chars().count() <= 110), "{help}");
}

#[test]
fn the_help_of_a_command_lists_its_own_options_first() {
    for (line, option) in [("update --help", "--force"), ("init --help", "--provider")] {
        let help = stop(line).text(ColourMode::Never);
        let (own, general) =
            help.split_once("\nGeneral options:\n").unwrap_or_else(|| panic!("{help}"));
        assert!(own.contains(option) && !own.contains("  --state-dir"), "{help}");
        assert!(
            general.contains("  --state-dir") && !general.contains(&format!("  {option}")),
            "{help}"
        );
    }
}

#[test]
fn the_help_for_new_users_leaves_out_what_they_do_not_need() {
    for line in ["--help", "init --help", "service --help", "add --help", "doctor --help"] {
        let help = stop(line).text(ColourMode::Never);
        for word in ["daemon", "--panel", "--quorum", "--rule"] {
            assert!(!help.contains(word), "{word}: {help}");
        }
    }
    assert!(stop("doctor --help").text(ColourMode::Never).contains("Hostnames to check"));
}

#[test]
fn the_examples_in_the_help_are_valid() {
    let clap_command = clap_command();
    let commands = std::iter::once(&clap_command).chain(clap_command.get_subcommands());
    let texts: Vec<String> =
        commands.filter_map(clap::Command::get_after_help).map(ToString::to_string).collect();
    let texts: Vec<String> = texts.iter().map(|text| text.replace("\\\n    ", "")).collect();
    let lines = texts.iter().flat_map(|text| text.lines());
    let examples: Vec<&str> =
        lines.filter_map(|line| Some(line.split_once("dynflare ")?.1)).collect();
    assert!(examples.len() >= 3, "{texts:?}");
    for example in examples {
        // A description follows after several spaces.
        let command = example.split(" > ").flat_map(|part| part.split("  ")).next();
        invoke(command.unwrap_or_default());
    }
}

#[test]
fn an_error_does_not_contain_a_secret() {
    for line in [
        "--cloudflare-api-tokn s3cret",
        "--cloudflare-api-tokn=s3cret",
        "--cloudflare-api-token s3cret --cloudflare-api-token s3cret",
        "--cloudflare-api-key=s3cret --panel",
    ] {
        let text = stop(line).text(ColourMode::Never);
        assert!(!text.contains("s3cret"), "{line}: {text}");
    }
}

#[test]
fn names_the_feature_that_a_missing_command_needs() {
    let built = [("serve", cfg!(feature = "serve")), ("setup", cfg!(feature = "setup"))];
    let commands = FEATURES
        .iter()
        .flat_map(|(feature, commands)| commands.iter().map(move |name| (name, feature)));
    for (command, feature) in commands {
        let is_built = built.contains(&(*feature, true));
        assert_eq!(clap_command().find_subcommand(command).is_some(), is_built, "{command}");
        let refusal = format!(
            "this binary was built without `{command}`; use a build with the feature `{feature}`"
        );
        let sentence = stop(&format!("{command} --no-such-argument")).sentence();
        assert_eq!(sentence == refusal, !is_built, "{command}: {sentence}");
        let sentence = stop(&format!("service {command}")).sentence();
        assert!(!is_built || !sentence.contains("built without"), "{sentence}");
    }
    assert!(!stop("serv").sentence().contains("built without"));
}

#[test]
fn long_options_may_have_one_dash() {
    let words = "dynflare -config x.toml -dry-run -dry=true -dry=false -state-dir=/a -vvv -cx.toml \
                 -- -config";
    let rewritten = rewrite_legacy_arguments(words.split(' ').map(OsString::from));
    let expected =
        "dynflare --config x.toml --dry-run --dry-run --state-dir=/a -vvv -cx.toml -- -config";
    assert_eq!(rewritten, expected.split(' ').collect::<Vec<_>>());
}
