//! Replaces the variables in the words of a script with the values that it assigns.

use crate::place::ImportPlace;
use crate::script::assignment;
use crate::script::blocks::{Blocks, EarlierValue, ScriptFunction};
use crate::shell::{self, ShellWord, is_operator};
use crate::substitution::{KnownVariables, value_of_expanded};
use crate::value::{DraftValue, is_name};
use std::collections::BTreeMap;

/// The deepest nesting of `$(…)` in which commands are found.
const MAX_DEPTH: usize = 4;

/// The words that can precede assignments.
const KEYWORDS: &[&str] =
    &["declare", "do", "else", "env", "export", "local", "readonly", "set", "SET", "sudo", "then"];

/// The variable in which Bash stores the parts that `[[ … =~ … ]]` has matched.
pub(crate) const REGEX_MATCH: &str = "BASH_REMATCH";

/// A script with expanded words.
pub(crate) struct Script {
    /// The commands in `$(…)` follow the line that contains them.
    pub(crate) lines: Vec<Vec<ShellWord>>,
    pub(crate) functions: Vec<ScriptFunction>,
    /// The variables at its end.
    pub(super) variables: KnownVariables,
    /// How often conditional assignments replace the value of one variable, at most.
    pub(super) replacements: usize,
}

struct Expander {
    known: KnownVariables,
    /// See [`ScriptReading::variant`](crate::script::ScriptReading::variant).
    variant: Option<usize>,
    lines: Vec<Vec<ShellWord>>,
    /// The lines in functions, before their expansion.
    function_lines: Vec<Vec<ShellWord>>,
    /// How often conditional assignments have replaced the value of each variable.
    replacements: BTreeMap<String, usize>,
}

/// Expands the lines of a script.
pub(super) fn expand(
    lines: Vec<Vec<ShellWord>>,
    known: KnownVariables,
    variant: Option<usize>,
) -> Script {
    let mut expander = Expander {
        known,
        variant,
        lines: Vec::new(),
        function_lines: Vec::new(),
        replacements: BTreeMap::new(),
    };
    expander.known.has_commands = true;
    let functions = expander.expand_lines(lines, 0);

    // A function is called after its definition, so later conditions also decide what it sends.
    if variant.is_some() {
        let function_lines = std::mem::take(&mut expander.function_lines);
        expander.expand_lines(function_lines, 0);
    }

    let replacements = expander.replacements.into_values().max().unwrap_or_default();
    Script { lines: expander.lines, functions, variables: expander.known, replacements }
}

impl Expander {
    /// Returns the functions that these lines define.
    fn expand_lines(&mut self, lines: Vec<Vec<ShellWord>>, depth: usize) -> Vec<ScriptFunction> {
        let mut blocks = Blocks::default();
        for written in lines {
            let functions_before = blocks.functions.len();
            let mut words = written.clone();
            self.expand_words(&mut words, &mut blocks);
            self.lines.push(words);

            if depth < MAX_DEPTH {
                for (command, place) in written.iter().filter_map(inner_command) {
                    self.expand_lines(shell::lines(command, place), depth + 1);
                }
            }
            self.restore(blocks.end_line(written[written.len() - 1].place));

            if blocks.is_in_function() || blocks.functions.len() > functions_before {
                self.function_lines.push(written);
            }
        }
        blocks.functions
    }

    /// Expands the words of a line, and notes the variables that it sets.
    fn expand_words(&mut self, words: &mut [ShellWord], blocks: &mut Blocks) {
        let mut can_assign = true;
        let mut previous = String::new();
        let mut is_read_command = false;
        for word in words {
            // `docker run -e NAME` passes on the variable with this name.
            if matches!(previous.as_str(), "-e" | "--env") && is_name(&word.text) {
                word.text = format!("{0}=${0}", word.text);
            }
            word.text = self.known.expand(&without_windows_syntax(&word.text));

            // After `--token)`, an assignment overrides a default, which the import prefers.
            let is_alternative = self.variant.is_some() && blocks.is_at_command();
            if (can_assign || is_alternative)
                && let Some((name, value)) = assignment(word)
            {
                self.assign(name, value, blocks);
                blocks.advance(word);
            } else {
                let is_input = previous == "for" || is_read_command && self.variant.is_some();
                if is_input && is_name(&word.text) {
                    self.known.insert(&word.text, unknown(&word.text));
                }
                is_read_command = word.text == "read" || is_read_command && !is_operator(word);
                can_assign = is_operator(word) || is_keyword(word);
                self.restore(blocks.note(word));
            }
            previous.clone_from(&word.text);
        }
    }

    fn assign(&mut self, name: &str, value: &str, blocks: &mut Blocks) {
        // The output of a command is unknown, except for the contents of a file.
        let is_output =
            value.contains("$(") && matches!(value_of_expanded(value), DraftValue::Absent(_));
        let is_unknown = is_output || value.contains(REGEX_MATCH);
        let expanded = if is_unknown { unknown(name) } else { value.to_owned() };

        if let Some(variant) = self.variant
            && blocks.is_conditional()
            && let Some(earlier) = self.known.get(name)
            && !earlier.is_empty()
            && *earlier != expanded
        {
            let count = self.replacements.entry(name.to_owned()).or_default();
            *count += 1;
            if *count > variant {
                blocks.restore_later((name.to_owned(), earlier.clone()));
            }
        }
        self.known.insert(name, expanded);
    }

    fn restore(&mut self, values: Vec<EarlierValue>) {
        for (name, value) in values {
            self.known.insert(&name, value);
        }
    }
}

/// The expanded text for a variable whose value is not known.
fn unknown(name: &str) -> String {
    format!("${{{name}}}")
}

/// The command between `$(` and `)` in a word.
fn inner_command(word: &ShellWord) -> Option<(&str, ImportPlace)> {
    let (_, rest) = word.text.split_once("$(")?;
    let (command, _) = rest.rsplit_once(')')?;
    Some((command, word.place))
}

pub(crate) fn is_keyword(word: &ShellWord) -> bool {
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
