//! Arranges the help.

use crate::cli::general_options::is_listed;
use clap::{Arg, Command};
use itertools::Itertools;
use std::fmt::Write as _;

/// The examples of `dynflare --help` and of the manual page.
pub(super) const EXAMPLES: &str = if cfg!(feature = "setup") {
    "Examples:
  dynflare init home.example.org       set up a hostname and the system service
  sudo dynflare add nas.example.org    add another hostname
  sudo dynflare status                 show your IP address and your hostnames
  CLOUDFLARE_API_TOKEN=… dynflare home.example.org    update a hostname once"
} else {
    "Examples:
  CLOUDFLARE_API_TOKEN=… dynflare home.example.org        update a hostname once
  CLOUDFLARE_API_TOKEN=… dynflare run home.example.org    keep it up to date"
};

/// The commands that the help describes, by group. It only names the others.
const GROUPS: [(&str, &[&str]); 3] = [
    ("Set up", &["init", "service", "page", "import"]),
    ("Every day", &["status", "add", "set", "remove", "login", "notify", "history", "update"]),
    ("Find problems", &["doctor", "check", "plan"]),
];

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
    root.help_template(text).mut_subcommands(|command| hide_unlisted(command, "", &general))
}

/// Hides the general options that the help of a command leaves out, also in its own commands.
fn hide_unlisted(command: Command, parents: &str, general: &[Arg]) -> Command {
    let path = format!("{parents}{}", command.get_name());
    let hidden = general.iter().filter(|argument| !is_listed(&path, argument.get_id().as_str()));

    // A command that has its own copy of an option does not get the general one.
    let command = command.args(hidden.map(|argument| argument.clone().hide(true)));
    command.mut_subcommands(|own| hide_unlisted(own, &format!("{path} "), general))
}
