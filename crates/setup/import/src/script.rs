//! Finds the commands of a script or a crontab, with the values of its variables.

mod blocks;
mod expansion;

use crate::place::ImportPlace;
use crate::shell::{self, ShellWord};
use crate::substitution::KnownVariables;
use crate::tree::NodeEntry;
use crate::value::is_name;
pub(crate) use blocks::{COMMAND_PREFIXES, ScriptFunction, is_pattern};
pub(crate) use expansion::{REGEX_MATCH, Script, is_keyword};

/// How the conditions in the scripts of an import are decided, and what this has shown.
#[derive(Default)]
pub(crate) struct ScriptReading {
    /// How many of the conditional assignments that replace the value of a variable outlast their
    /// branch. With `None`, all conditions count as true.
    pub(crate) variant: Option<usize>,
    /// The index of a file that is a script.
    pub(crate) file: Option<usize>,
    /// The highest variant that can have another result.
    pub(crate) last_variant: usize,
}

impl ScriptReading {
    /// Expands a script that begins at `start`.
    pub(crate) fn expand(
        &mut self,
        text: &str,
        start: ImportPlace,
        known: KnownVariables,
    ) -> Script {
        let lines = shell::lines(&without_cron_escapes(text), start);
        let script = expansion::expand(lines, known, self.variant);

        self.file = Some(start.file);
        self.last_variant = self.last_variant.max(script.replacements);
        script
    }

    /// Gives the variables that a script passes to a client the values of the current variant.
    pub(crate) fn vary(&mut self, text: &str, start: ImportPlace, variables: &mut [NodeEntry]) {
        let known = self.expand(text, start, KnownVariables::default()).variables;
        if self.variant.is_none() {
            return;
        }

        for variable in variables {
            variable.node.value = known.value(&format!("${}", variable.key)).into();
        }
    }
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
