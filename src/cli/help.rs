//! Arranges the help, and points users who guess a command to the right one.

use clap::Command;
use itertools::Itertools;
use std::fmt::Write as _;

/// The examples of `dynflare --help` and of the manual page.
pub(super) const EXAMPLES: &str = if cfg!(feature = "setup") {
    "Examples:
  dynflare init home.example.org       set up a name and the service
  sudo dynflare add nas.example.org    add another name
  sudo dynflare status                 show your address and the records
  CLOUDFLARE_API_TOKEN=… dynflare home.example.org    update a name once"
} else {
    "Examples:
  CLOUDFLARE_API_TOKEN=… dynflare home.example.org        update a name once
  CLOUDFLARE_API_TOKEN=… dynflare run home.example.org    keep it up to date"
};

/// The commands that the help describes, by group. It only names the others.
const GROUPS: [(&str, &[&str]); 3] = [
    ("Set up", &["init", "service", "page", "import"]),
    ("Every day", &["status", "add", "set", "remove", "login", "notify", "history", "update"]),
    ("Find problems", &["doctor", "check", "plan"]),
];

/// The options that decide how the address is detected.
const DETECTION: &[&str] =
    &["source", "privacy", "panel", "quorum", "rule", "deadline", "allow", "deny", "ca_file"];

/// The options that name records. Those with secrets are only in the reference, because variables
/// are safer.
const RECORDS: &[&str] = &["record", "owner", "ca_file"];

/// The options that find the configuration and the state, and choose the amount of output.
const USUAL: &[&str] = &["config", "state_dir", "verbose", "quiet"];

/// The general options that affect a command, besides `--json`. It accepts the others, too.
fn general_options(command: &str) -> &'static [&'static [&'static str]] {
    match command {
        // Everyday commands leave the options of the detection to `detect`.
        "update" => &[USUAL, RECORDS, &["dry_run", "print"]],
        "doctor" | "records" => &[USUAL, RECORDS],
        "check" | "config" | "plan" | "run" => &[USUAL, RECORDS, DETECTION],
        "detect" | "sources" => &[USUAL, DETECTION],
        "init" => &[&["privacy", "config", "state_dir", "ca_file", "dry_run", "verbose"]],
        "add" | "login" | "notify" | "page" | "remove" | "service" | "set" => {
            &[&["config", "dry_run"]]
        }
        "history" | "serve" | "status" => &[USUAL],
        "kick" => &[&["config", "state_dir"]],
        "generate" => &[&["config", "record"]],
        _ => &[],
    }
}

/// The definition with examples first, the commands in groups, and only the options that affect
/// each command.
pub(super) fn guided(root: Command) -> Command {
    let mut text = format!("{{about}}\n\n{EXAMPLES}\n");
    for (title, names) in GROUPS {
        let commands = names.iter().filter_map(|name| root.find_subcommand(name)).collect_vec();
        if !commands.is_empty() {
            let _ = writeln!(text, "\n{title}:");
        }
        for command in commands {
            let _ = writeln!(
                text,
                "  {:9} {}",
                command.get_name(),
                command.get_about().unwrap_or_default()
            );
        }
    }

    let is_advanced = |name: &&str| GROUPS.iter().all(|(_, names)| !names.contains(name));
    let advanced = root.get_subcommands().map(Command::get_name).filter(is_advanced).join(", ");
    let _ = write!(
        text,
        "\nAdvanced:\n  {advanced}\n\n`dynflare COMMAND --help` explains a command and its \
         options. Without a command, `update` runs."
    );

    let general =
        root.get_arguments().filter(|argument| argument.is_global_set()).cloned().collect_vec();
    root.help_template(text).mut_subcommands(|command| {
        let shown = general_options(command.get_name()).concat();
        let is_hidden = |id: &str| id != "json" && !shown.contains(&id);
        // A command that has its own copy of an option does not get the general one.
        let hidden = general.iter().filter(|argument| is_hidden(argument.get_id().as_str()));
        command.args(hidden.map(|argument| argument.clone().hide(true)))
    })
}

/// What to do instead of a command that other programs have.
pub(super) fn advice(word: &str) -> Option<&'static str> {
    Some(match word {
        _ if cfg!(not(feature = "setup")) => return None,
        "list" | "ls" | "show" => {
            "`dynflare status` lists your names, and `dynflare records` all records of your zones"
        }
        "log" | "logs" => "run `sudo dynflare service logs`, or `dynflare history` for the changes",
        "delete" | "del" | "rm" => "run `dynflare remove NAME`",
        "pause" | "resume" => "run `dynflare set NAME paused=true`, or `paused=false`",
        "setup" | "configure" => "run `dynflare init`",
        "install" | "enable" | "start" | "restart" => {
            "`sudo dynflare service install` installs, starts or restarts the service"
        }
        "stop" => {
            "run `sudo systemctl stop dynflare`; to remove the service, run `sudo dynflare service \
             uninstall`"
        }
        "disable" => {
            "`sudo dynflare service uninstall` removes the service, and keeps its configuration"
        }
        "uninstall" => "run `sudo dynflare service uninstall`",
        "upgrade" => "install the new program, and then run `sudo dynflare service install`",
        "token" | "auth" => "run `dynflare login`",
        "web" | "ui" | "gui" => "run `dynflare page`",
        "version" => "run `dynflare --version`",
        _ => return None,
    })
}
