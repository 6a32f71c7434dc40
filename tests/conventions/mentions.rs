//! Checks that the commands, options and variables that the manual and the messages name exist.

use crate::{crates, files};
use clap::Command;
use dynflare::cli::args::{clap_command, parse_for};
use dynflare::cli::reader;
use dynflare_config::{self as config, ConfigArguments, Environment, SecretsToRead};
use dynflare_messages::shell::{CommandPrivileges, CommandReader};
use dynflare_testkit::folder::Folder;
use proc_macro2::{Group, TokenStream, TokenTree};
use regex_lite::Regex;
use std::collections::BTreeSet;
use std::sync::LazyLock;

/// The pages of the manual, the issue forms, the definitions of providers, and each string of the
/// program, with the path of their file.
pub(crate) static TEXTS: LazyLock<Vec<(String, String)>> = LazyLock::new(read_texts);

fn read_texts() -> Vec<(String, String)> {
    let mut texts = files("docs", "md");
    texts.extend(files(".github/ISSUE_TEMPLATE", "yml"));
    texts.extend(files("crates/client/provider", "toml"));

    let folders = crates().into_iter().filter(|folder| !folder.starts_with("crates/tools/"));
    let folders = folders.map(|folder| format!("{folder}/src")).chain(["src".to_owned()]);
    for (path, code) in folders.flat_map(|folder| files(&folder, "rs")) {
        if !path.contains("tests") {
            let code = code.split("\n#[cfg(test)]\nmod tests {").next().unwrap_or_default();
            let strings = strings(code.parse().unwrap_or_else(|error| panic!("{path}: {error}")));
            texts.extend(strings.into_iter().map(|text| (path.clone(), text)));
        }
    }
    texts
}

/// The literals in some code, without its comments.
fn strings(code: TokenStream) -> Vec<String> {
    let of_token = |token| match token {
        TokenTree::Literal(text) => vec![text.to_string().replace("\\\n", "")],
        TokenTree::Group(group) if !is_comment(&group) => strings(group.stream()),
        TokenTree::Group(_) | TokenTree::Ident(_) | TokenTree::Punct(_) => Vec::new(),
    };
    code.into_iter().flat_map(of_token).collect()
}

fn is_comment(group: &Group) -> bool {
    matches!(group.stream().into_iter().next(), Some(TokenTree::Ident(name)) if name == "doc")
}

/// The words after `dynflare` in each command of a text: between backquotes, or on a line.
fn command_lines(text: &str) -> Vec<Vec<&str>> {
    let arguments = |code| {
        let mut words = str::split_whitespace(code).skip_while(|word| ["$", "sudo"].contains(word));
        let is_end = |word: &&str| word.starts_with(['#', '|', '&', '>']);
        (words.next()? == "dynflare").then(|| words.take_while(|word| !is_end(word)).collect())
    };

    let mut commands = Vec::new();
    for (index, part) in text.split("```").enumerate() {
        if index % 2 == 0 {
            commands.extend(part.split('`').skip(1).step_by(2).filter_map(arguments));
        } else {
            commands.extend(
                part.lines().filter(|line| !line.starts_with("dynflare 0")).filter_map(arguments),
            );
        }
    }
    commands
}

fn is_plain_word(word: &str) -> bool {
    !word.is_empty()
        && word.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-')
}

/// The first word of a command line that is no command or option of the program.
fn find_unknown_word<'w>(program: &Command, words: &[&'w str]) -> Option<&'w str> {
    let mut command = program;
    let mut words = words.iter().copied().peekable();
    while command.has_subcommands()
        && let Some(word) = words.next_if(|word| is_plain_word(word) && !word.starts_with('-'))
    {
        match command.find_subcommand(word) {
            Some(found) => command = found,
            None if command.get_positionals().count() > 0 && !std::ptr::eq(command, program) => {
                break;
            }
            None => return Some(word),
        }
    }

    let options = words.filter_map(|word| word.strip_prefix("--")?.split('=').next());
    options.filter(|name| is_plain_word(name)).find(|name| !has_option(command, name))
}

/// Whether a command or one of its subcommands has this option.
fn has_option(command: &Command, name: &str) -> bool {
    let is_named = |argument: &clap::Arg| {
        argument.get_long() == Some(name)
            || argument.get_all_aliases().is_some_and(|aliases| aliases.contains(&name))
    };
    command.get_arguments().any(is_named)
        || command.get_subcommands().any(|subcommand| has_option(subcommand, name))
}

pub(crate) fn program() -> Command {
    let mut program = clap_command();
    program.build();
    program
}

#[test]
fn every_command_and_option_that_is_named_exists() {
    let program = program();
    let (mut count, mut unknown) = (0, Vec::new());
    for (path, text) in TEXTS.iter() {
        for words in command_lines(text) {
            count += 1;
            let word = find_unknown_word(&program, &words);
            unknown.extend(word.map(|word| format!("{path}: `{word}` in {words:?}")));
        }
    }
    assert!(count > 300, "only {count} commands were found");
    assert!(unknown.is_empty(), "{unknown:#?}");
}

/// A reader with the default files, and one who has chosen others.
fn readers(privileges: CommandPrivileges) -> [CommandReader; 2] {
    let default = CommandReader { privileges, ..reader::for_command("update") };
    let mut chosen = default.clone();
    chosen.config.value = Some("/srv/ddns.toml".to_owned());
    chosen.state_dir.value = Some("/srv/state".to_owned());
    [default, chosen]
}

/// The commands in a message, with an example for each value. A command whose name or options are
/// inserted is not complete.
fn complete_commands(message: &str, values: &Regex) -> Vec<String> {
    let mut commands = Vec::new();
    for span in message.split('`').skip(1).step_by(2) {
        let command = span.split_whitespace().collect::<Vec<_>>().join(" ");
        let arguments = command.trim_start_matches("sudo ").strip_prefix("dynflare ");
        if arguments.is_some_and(|words| words.starts_with(char::is_lowercase)) {
            commands.push(
                values.replace_all(&command.replace("PORT", "443"), "a.example.org").into_owned(),
            );
        }
    }
    commands
}

/// Why a command does not work for a reader.
fn check_for_reader(command: &str, reader: &CommandReader) -> Result<(), String> {
    let adapted = reader.adapt(&format!("`{command}`"));
    if reader.adapt(&adapted) != adapted {
        return Err(format!("{adapted} changes again"));
    }

    let words = adapted.trim_matches('`').trim_start_matches("sudo ").split(' ');
    match parse_for(words.map(Into::into), true) {
        Ok(parsed) if parsed.invocation.ignored_words.is_empty() => Ok(()),
        Ok(_) => Err(format!("{adapted} has a word without an effect")),
        Err(exit) => Err(format!("{adapted}: {}", exit.sentence())),
    }
}

#[test]
fn every_complete_command_in_a_message_parses_for_each_reader() {
    use CommandPrivileges::{Root, Sudo, User};
    let values = Regex::new(r"\{\w*\}|\bNAME\b").expect("a pattern");

    let mut commands = BTreeSet::new();
    for (path, text) in TEXTS.iter() {
        if path.contains("src/") && !path.contains(".toml") {
            commands.extend(complete_commands(text, &values));
        }
    }
    // The heading of an imported file names its origin.
    commands.remove("dynflare import");
    assert!(commands.len() > 50, "{commands:#?}");

    let mut errors = BTreeSet::new();
    for reader in [User, Sudo, Root].into_iter().flat_map(readers) {
        errors
            .extend(commands.iter().filter_map(|command| check_for_reader(command, &reader).err()));
    }
    assert!(errors.is_empty(), "{errors:#?}");
}

#[test]
fn a_wrong_command_or_option_is_found() {
    let check = |text| find_unknown_word(&program(), &command_lines(text)[0]);
    assert_eq!(check("run `sudo dynflare service instal`"), Some("instal"));
    assert_eq!(check("```\ndynflare status --force\n```"), Some("force"));
    assert_eq!(check("run `dynflare update --force`"), None);
}

#[test]
fn every_variable_with_our_prefix_that_is_named_exists() {
    let is_part = |c: char| c.is_ascii_uppercase() || c.is_ascii_digit() || c == '_';
    let mut names = BTreeSet::new();
    // Dynflare does not read these as settings: it sets them for the program of a notification, or
    // the shell sets them for completions.
    let mut others = BTreeSet::from(["DYNFLARE_COMPLETE".to_owned()]);
    for (path, text) in TEXTS.iter() {
        let words = text.split(|c| !is_part(c));
        let ours = words.filter(|word| word.starts_with("DYNFLARE_") && !word.ends_with('_'));
        let set = if path.starts_with("crates/client/notify/") { &mut others } else { &mut names };
        set.extend(ours.map(str::to_owned));
    }
    assert!(names.contains("DYNFLARE_TOKEN") && names.len() > 20, "{names:?}");

    let folder = Folder::new();
    let mut arguments = ConfigArguments::default();
    arguments.set_config(Some(folder.file("dynflare.toml", "version = 1\n")));
    let is_unknown = |name: &str| {
        let environment = Environment::from_os([(name.into(), "1".into())]);
        let errors = config::load(&environment, &arguments, SecretsToRead::None).err();
        errors.is_some_and(|errors| format!("{errors:?}").contains("unknown environment variable"))
    };
    assert!(is_unknown("DYNFLARE_INTERVALL"), "a misspelled variable must be recognized");

    let unknown: Vec<_> = names.difference(&others).filter(|name| is_unknown(name)).collect();
    assert!(unknown.is_empty(), "{unknown:#?}");
}
