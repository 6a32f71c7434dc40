//! Every word of a command line has its effect, gets a note, or is refused with a tip that works.

use super::*;
use crate::cli::general_options::CommandOptions;
use dynflare_config::ColourMode;

fn parse_line(line: &str, is_at_terminal: bool) -> Result<Invocation, String> {
    let words = ["dynflare"].into_iter().chain(line.split_whitespace()).map(OsString::from);
    match parse_for(words, is_at_terminal) {
        Ok(parsed) => Ok(parsed.invocation),
        Err(early_exit) => Err(early_exit.text(ColourMode::Never)),
    }
}

/// The notes that a user at a terminal gets.
fn notes(line: &str) -> Vec<String> {
    let invocation = parse_line(line, true).unwrap_or_else(|error| panic!("{line}: {error}"));
    invocation.ignored_words.iter().map(ToString::to_string).collect()
}

fn error(line: &str) -> String {
    parse_line(line, true).expect_err(line)
}

/// The path of each command that can run, and its required arguments.
fn commands(parent: &clap::Command, parents: &str) -> Vec<(String, String)> {
    let mut all = Vec::new();
    for command in parent.get_subcommands() {
        let path = format!("{parents}{}", command.get_name());
        all.extend(commands(command, &format!("{path} ")));

        let example = |argument: &Arg| match argument.get_id().as_str() {
            "kind" => "systemd",
            "shell" => "bash",
            "options" => "ttl=60",
            _ if path.starts_with("serve account") => "ada",
            _ => "home.example.org",
        };
        let required = command.get_positionals().filter(|argument| argument.is_required_set());
        if !command.is_subcommand_required_set() {
            all.push((path.clone(), required.map(example).join(" ")));
        }
    }
    all
}

#[test]
fn every_general_option_is_used_by_every_command_or_the_user_is_told() {
    let definition = clap_command();
    let commands = commands(&definition, "");
    assert!(commands.len() > 35, "{commands:?}");

    for (path, required) in commands {
        let (_, row) = CommandOptions::find(&path, |_| false).expect(&path);
        assert_eq!(notes(&format!("{path} {required}")), [""; 0], "{path}");

        for option in definition.get_arguments().filter(|argument| argument.is_global_set()) {
            let name = format!("--{}", option.get_long().expect("a long name"));
            let value = if option.get_action().takes_values() { "1" } else { "" };
            let is_ignored = row.ignores(option.get_id().as_str());

            let line = format!("{name} {value} {path} {required}");
            match parse_line(&line, true) {
                // `--print` is only for an update whose command is left out.
                Err(error) => assert!(error.contains(&name), "{line}: {error}"),
                Ok(invocation) => {
                    let titles = invocation.ignored_words.iter().map(|note| note.title.clone());
                    let expected =
                        is_ignored.then(|| format!("`{name}` has no effect on `{path}`"));
                    assert_eq!(titles.collect_vec(), Vec::from_iter(expected), "{line}");
                }
            }
        }
    }
}

#[test]
fn one_note_names_all_unused_options() {
    for (line, expected) in [
        ("--owner a kick -s ipify", "note: `--source` and `--owner` have no effect on `kick`"),
        ("import a --deny 1 --privacy 1", "`--privacy` and `--deny` have no effect on `import`"),
        ("history -r a.example.org", "hint: to select a hostname, write it after `history`"),
        ("serve init a.example.org -c a", "use `--into`"),
        ("service logs --json", "`--json` has no effect on `service logs`"),
        ("service uninstall -c a", "`--config` has no effect on `service uninstall`"),
        ("doctor --write --panel 1", "`--panel` has no effect on `doctor --write`"),
        ("serve --echo -c a", "`--config` has no effect on `serve --echo`"),
    ] {
        let notes = notes(line);
        assert!(notes.len() == 1 && notes[0].contains(expected), "{line}: {notes:?}");
    }
}

#[test]
fn a_word_that_loses_against_another_one_gets_a_note() {
    for (line, expected) in [
        ("-c a check -c b", "`--config` before the command is ignored"),
        ("-q plan -v", "`--verbose` has no effect together with `--quiet`"),
        ("demo --once --at 127.0.0.1:1", "`--at` has no effect"),
        ("generate compose --program a", "`--program` has no effect"),
        ("doctor a.example.org:443 b.example.org", "only checks a.example.org"),
        ("doctor a.example.org:443 --router", "`--router` has no effect with a port"),
        ("add a.example.org type=AAAA --type A", "`--type` has no effect"),
        ("init desec:example.org:AAAA:a --type A", "`--type` has no effect"),
        ("add type=AAAA a.example.org?type=A", "more than once, and only AAAA counts"),
        ("set a.example.org?type=A type=AAAA", "more than once, and only AAAA counts"),
        ("add desec:example.org:A:a type=AAAA", "more than once, and only A counts"),
        ("set a.example.org ttl=60 --keep-records", "`--keep-records` has no effect"),
        ("login --credential user=a --credential user=b", "only the first `--credential user=…`"),
        ("serve --echo --listen 127.0.0.1:80 --new-key", "`--new-key` starts no server"),
    ] {
        let notes = notes(line);
        assert!(notes.len() == 1 && notes[0].contains(expected), "{line}: {notes:?}");
    }

    for line in [
        "-c a check -c a",
        "-p home.example.org",
        "add a.example.org type=A --type ipv4",
        "init desec:example.org:A:a --type A",
        "set a.example.org type=A type=ipv4",
        "generate systemd --program a",
        "doctor a.example.org:443 a.example.org?source=interface:eth0",
        "add a.example.org?type=A b.example.org?type=AAAA",
        "set a.example.org type=A --keep-records",
        "service uninstall --purge -c a",
    ] {
        assert_eq!(notes(line), [""; 0], "{line}");
    }
}

#[test]
fn only_a_terminal_or_verbose_shows_the_notes() {
    for (line, is_at_terminal, expected) in [
        ("history --owner a", true, true),
        ("history --owner a", false, false),
        ("history --owner a -v", false, true),
        ("history --owner a -q", true, false),
        ("-v history --owner a -q", false, false),
        ("kick -q", true, true),
        ("kick -v", true, true),
        ("kick -v", false, false),
    ] {
        let invocation = parse_line(line, is_at_terminal).expect(line);
        let is_shown = invocation.shows_ignored_words && !invocation.ignored_words.is_empty();
        assert_eq!(is_shown, expected, "{line}, terminal: {is_at_terminal}");
    }
}

#[test]
fn the_help_only_lists_options_that_the_command_uses() {
    for (command, listed, hidden) in [
        ("service install", "--dry-run", "--source"),
        ("serve", "--config", "--owner"),
        ("serve init", "--json", "--config"),
        ("generate", "--config", "--record"),
        ("add", "--config", "--source"),
        ("detect", "--source", "--record"),
    ] {
        let help = error(&format!("{command} --help"));
        let (_, general) = help.split_once("General options:").expect(&help);
        let options = general.split("Example").next().unwrap_or_default();
        assert!(options.contains(listed) && !options.contains(hidden), "{command}: {help}");
    }
}

#[test]
fn a_file_is_not_accepted_as_a_name() {
    for line in [
        "check new.toml",
        "check ./new",
        "run ddclient.CONF",
        "/etc/dynflare/config",
        "config.json",
        "-r a.yaml",
        "update home.example.org a.yml",
        "add a.ini",
        "set a.env ttl=60",
        "status dynflare.toml",
        "service install dynflare.toml",
        "serve serve.toml",
        "sources dynflare.toml",
    ] {
        let error = error(line);
        assert!(
            error.contains("like a path") && error.contains("use `--config`"),
            "{line}: {error}"
        );
    }

    for line in [
        "check toml.example.org",
        "check nas.env.",
        "check pihole:nas.env",
        "check a.example.org?source=file:/run/a.json",
        "add a.example.org comment=dynflare/a.conf",
        "doctor a.example.org:53/udp",
        "import ddclient.conf",
    ] {
        assert_eq!(notes(line), [""; 0], "{line}");
    }
}

#[test]
fn a_guess_gets_the_right_tip() {
    for (line, expected) in [
        ("ip", "`dynflare detect`"),
        ("test", "`dynflare check`"),
        ("validate", "`dynflare check`"),
        ("daemon", "`dynflare run`"),
        ("reload", "by itself"),
        ("run --once", "`dynflare update`"),
        ("add nas.example.org --proxied", "write `proxied=true` after the hostname"),
        ("set nas.example.org --ttl 60", "write `ttl=…` after the hostname"),
        ("update home.example.org --ip 192.0.2.1", "'NAME?source=ADDRESS'"),
        ("home.example.org --ip=192.0.2.1", "'NAME?source=ADDRESS'"),
        ("run --interval 5m", "set `interval` in the configuration, or DYNFLARE_INTERVAL"),
        ("add nas.example.org -4", "use `--type A`"),
        ("update -6", "`NAME:AAAA`"),
        ("home.example.org --type A", "`NAME:TYPE`"),
        ("page --port 8001", "`--listen :PORT`"),
        ("--retry-stopped", "write it after the command `update`"),
        ("config set interval 5m", "edit the configuration"),
        ("stat", "'status'"),
        ("service instal", "'install'"),
        ("login --token a", "'--token-file'"),
    ] {
        let error = error(line);
        assert!(error.contains(expected), "{line}: {error}");
        assert!(!error.contains("as a value"), "{line}: {error}");
    }
}

#[test]
fn a_guess_without_an_equivalent_gets_no_tip() {
    for line in ["detect -4", "status --ttl 60", "check --once", "update --port 1", "notify send"] {
        let error = error(line);
        let first = error.split("\nUsage:").next().unwrap_or_default().trim();
        assert!(!first.contains(['\n', ';']) && !error.contains("--print"), "{line}: {error}");
    }
}
