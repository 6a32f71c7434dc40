//! Finds the commands of a script or a crontab, with the values of its variables.

use crate::draft::ImportDraft;
use crate::place::ImportPlace;
use crate::shell::{self, ShellWord, is_operator};
use crate::substitution::{KnownVariables, value_of_expanded};
use crate::tool::mentions_dynamic_dns;
use crate::tree::NamedScalar;
use crate::value::{DraftValue, is_name};

/// The deepest nesting of `$(…)` in which commands are found.
const MAX_DEPTH: usize = 4;

/// The words that can precede assignments.
const KEYWORDS: &[&str] =
    &["declare", "do", "else", "env", "export", "local", "readonly", "set", "SET", "sudo", "then"];

/// The lines of a script that begins at `start`, with expanded words. The commands in `$(…)` follow
/// the line that contains them.
pub(crate) fn expanded_lines(
    text: &str,
    start: ImportPlace,
    mut known: KnownVariables,
) -> Vec<Vec<ShellWord>> {
    let mut lines = Vec::new();
    known.has_commands = true;
    expand_lines(&without_cron_escapes(text), start, 0, &mut known, &mut lines);
    lines
}

/// The text as the shell gets it: cron replaces `\%` in a command, also in quotes (crontab(5)).
pub(crate) fn without_cron_escapes(text: &str) -> String {
    let unescaped =
        |line: &str| if is_cron_job(line) { line.replace(r"\%", "%") } else { line.to_owned() };
    text.split_inclusive('\n').map(unescaped).collect()
}

/// Whether a line begins with a word such as `@daily`, or with minutes and hours.
fn is_cron_job(line: &str) -> bool {
    let is_time = |field: &str| field.chars().all(|c| c.is_ascii_digit() || "*/,-~".contains(c));
    line.trim_start().starts_with('@') || line.split_whitespace().take(2).all(is_time)
}

fn expand_lines(
    text: &str,
    start: ImportPlace,
    depth: usize,
    known: &mut KnownVariables,
    lines: &mut Vec<Vec<ShellWord>>,
) {
    for mut words in shell::lines(text, start) {
        let inner_commands: Vec<ShellWord> = words.iter().filter_map(inner_command).collect();
        expand_words(&mut words, known);
        lines.push(words);

        if depth < MAX_DEPTH {
            for command in inner_commands {
                expand_lines(&command.text, command.place, depth + 1, known, lines);
            }
        }
    }
}

/// The command between `$(` and `)` in a word.
fn inner_command(word: &ShellWord) -> Option<ShellWord> {
    let (_, rest) = word.text.split_once("$(")?;
    let (command, _) = rest.rsplit_once(')')?;
    Some(ShellWord { text: command.to_owned(), place: word.place })
}

/// Expands the words of a line, and notes the variables that it sets.
fn expand_words(words: &mut [ShellWord], known: &mut KnownVariables) {
    let mut can_assign = true;
    let mut is_env_value = false;
    for word in words {
        // `docker run -e NAME` passes on the variable with this name.
        if is_env_value && is_name(&word.text) {
            word.text = format!("{0}=${0}", word.text);
        }
        word.text = known.expand(&without_windows_syntax(&word.text));

        if can_assign && let Some((name, value)) = assignment(word) {
            note_assignment(known, name, value);
        } else {
            can_assign = is_operator(word) || is_keyword(word);
        }
        is_env_value = matches!(word.text.as_str(), "-e" | "--env");
    }
}

fn note_assignment(known: &mut KnownVariables, name: &str, value: &str) {
    // The output of a command is unknown, except for the contents of a file.
    let is_output =
        value.contains("$(") && matches!(value_of_expanded(value), DraftValue::Absent(_));
    let expanded = if is_output { format!("${{{name}}}") } else { value.to_owned() };
    known.insert(name, expanded);
}

fn is_keyword(word: &ShellWord) -> bool {
    KEYWORDS.contains(&word.text.as_str())
}

/// Converts `$env:NAME` of PowerShell, and a value `%NAME%` of the Windows command prompt.
fn without_windows_syntax(word: &str) -> String {
    let word = word.strip_prefix("$env:").filter(|rest| rest.contains('=')).unwrap_or(word);
    match word.strip_suffix('%').and_then(|word| word.split_once("=%")) {
        Some((key, name)) if is_name(name) => format!("{key}=${name}"),
        _ => word.replace("$env:", "$"),
    }
}

/// Splits `NAME=value`.
pub(crate) fn assignment(word: &ShellWord) -> Option<(&str, &str)> {
    word.text.split_once('=').filter(|(name, _)| is_name(name))
}

/// Whether a line begins with the times of a crontab.
pub(crate) fn has_times(words: &[ShellWord]) -> bool {
    words.first().is_some_and(|word| {
        word.text.starts_with(|c: char| c.is_ascii_digit() || c == '*' || c == '@')
    })
}

fn is_proxy_assignment(word: &ShellWord) -> bool {
    assignment(word).is_some_and(|(name, _)| name.to_lowercase().ends_with("_proxy"))
}

fn may_update_records(words: &[ShellWord]) -> bool {
    let runs_any =
        |names: &[&str]| words.iter().any(|word| names.contains(&shell::base_name(&word.text)));
    if runs_any(&["nsupdate"]) {
        return true;
    }

    let is_about_dns = words.iter().any(|word| mentions_dynamic_dns(&word.text));
    is_about_dns && (has_times(words) || runs_any(&["curl", "wget", "run"]))
}

impl ImportDraft {
    /// Reports a command that is not imported. Assignments only have an effect where their
    /// variables are used.
    pub(crate) fn report_command(&mut self, words: &[ShellWord]) {
        let label = NamedScalar::new("command", words[0].place, "");
        let only_assigns = words.iter().all(|word| assignment(word).is_some() || is_keyword(word));

        if words.iter().any(is_proxy_assignment) {
            let reason =
                "with this proxy, the address may differ from the one that Dynflare detects";
            self.report_lost(&label, reason);
        } else if only_assigns {
            // The commands that use these variables have their values.
        } else if may_update_records(words) {
            let reason = "this command may update records, but it cannot be imported; if it starts \
                          a script, import that";
            self.report_lost(&label, reason);
        } else {
            self.report_ignored(&label, "Dynflare does not run this command");
        }
    }
}
