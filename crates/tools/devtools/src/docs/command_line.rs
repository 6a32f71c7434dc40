//! Generates the reference page about the command line.

use crate::docs::{add_table, anchor, start_page, write_to};
use clap::{Arg, Command};
use dynflare::cli;
use dynflare::cli::general_options::COMMAND_OPTIONS;

/// Generates the page.
pub(super) fn page() -> String {
    let mut command = cli::args::clap_command();
    command.build();
    let mut page = start_page(
        "Command line",
        "Without a command, `dynflare` updates the records once. `dynflare COMMAND --help` \
         explains a command in the terminal.",
    );
    add_examples(&command, &mut page);
    page.push_str("\n## Commands\n");
    let rows = commands(&command).map(|sub| {
        let name = sub.get_name();
        vec![format!("[`{name}`](#{})", anchor(&format!("dynflare {name}"))), description(sub)]
    });
    add_table(&mut page, &["command", "description"], rows);
    page.push_str("\n## General options\n");
    add_options(command.get_arguments(), &mut page);
    add_used_options(&command, &mut page);
    add_commands(&command, "dynflare", 2, &mut page);
    page.push_str("\n## Exit codes\n");
    let rows = cli::exit::MEANINGS
        .iter()
        .map(|(exit, meaning)| vec![exit.code().to_string(), (*meaning).to_owned()]);
    add_table(&mut page, &["code", "meaning"], rows);
    page
}

/// Adds which general options each command uses.
fn add_used_options(root: &Command, page: &mut String) {
    page.push_str(
        "\nEach command uses those in this table. \
         [The others](commands.md#words-without-an-effect) \
         get a note.\n",
    );

    let mut rows = Vec::new();
    for row in COMMAND_OPTIONS {
        let shown = row.commands.iter().filter(|path| !is_hidden(root, path));
        let commands: Vec<String> = shown.map(|path| format!("`{path}`")).collect();

        let general = root.get_arguments().filter(|argument| argument.is_global_set());
        let (used, unused): (Vec<&Arg>, Vec<&Arg>) =
            general.partition(|argument| row.uses(argument.get_id().as_str()));
        let options = if used.is_empty() {
            "none".to_owned()
        } else if unused.is_empty() {
            "all".to_owned()
        } else if unused.len() < used.len() {
            format!("all but {}", list_options(&unused))
        } else {
            list_options(&used)
        };
        rows.push(vec![commands.join(", "), options]);
    }
    add_table(page, &["command", "general options"], rows);
}

fn is_hidden(root: &Command, path: &str) -> bool {
    let command = path.split(' ').try_fold(root, |parent, name| parent.find_subcommand(name));
    command.is_some_and(Command::is_hide_set)
}

fn list_options(options: &[&Arg]) -> String {
    let names = options.iter().filter_map(|option| option.get_long());
    names.map(|name| format!("`--{name}`")).collect::<Vec<_>>().join(", ")
}

/// Adds a section for each command, and for the commands below it.
fn add_commands(parent: &Command, path: &str, level: usize, page: &mut String) {
    for command in commands(parent) {
        let path = format!("{path} {}", command.get_name());
        write_to(
            page,
            format_args!("\n{} {path}\n\n{}\n", "#".repeat(level), description(command)),
        );
        add_options(command.get_arguments().filter(|argument| !argument.is_global_set()), page);
        add_examples(command, page);
        add_commands(command, &path, level + 1, page);
    }
}

fn commands(parent: &Command) -> impl Iterator<Item = &Command> {
    parent
        .get_subcommands()
        .filter(|command| command.get_name() != "help" && !command.is_hide_set())
}

fn description(command: &Command) -> String {
    command.get_about().map_or_default(ToString::to_string)
}

/// Adds a table of arguments, unless there are none.
fn add_options<'a>(arguments: impl Iterator<Item = &'a Arg>, page: &mut String) {
    let is_own = |argument: &&Arg| !matches!(argument.get_id().as_str(), "help" | "version");
    let arguments: Vec<&Arg> = arguments.filter(is_own).collect();
    if arguments.is_empty() {
        return;
    }
    let has_positional = arguments.iter().any(|argument| argument.is_positional());
    let rows = arguments.iter().map(|argument| {
        let short = argument.get_short().map_or_default(|letter| format!("`-{letter}`, "));
        let help = argument.get_help().map_or_default(ToString::to_string);
        vec![format!("{short}`{}`", argument.to_string().trim()), help]
    });
    add_table(page, &[if has_positional { "argument" } else { "option" }, "description"], rows);
}

fn add_examples(command: &Command, page: &mut String) {
    if let Some(examples) = command.get_after_help() {
        write_to(page, format_args!("\n```text\n{}\n```\n", examples.to_string().trim_end()));
    }
}
