//! Follows the arguments of a script's functions.
//!
//! In `update() { curl "…&ip=$1"; }`, `$1` is what the calls of `update` pass. Such a parameter
//! gets the name `update:1`, which no variable can have, and is then judged like a variable.

use crate::place::ImportPlace;
use crate::script::{COMMAND_PREFIXES, Script};
use crate::shell::{self, ShellWord};
use std::collections::{BTreeMap, BTreeSet};

/// The number of parameters that need no braces.
const MAX_PARAMETERS: usize = 9;

/// The parameters of all functions.
#[derive(Default)]
pub(super) struct Parameters {
    /// The name and the end of each function, by its start.
    functions: BTreeMap<ImportPlace, (String, ImportPlace)>,
    /// The arguments of all calls, by the name of the parameter.
    pub(super) arguments: BTreeMap<String, Vec<ShellWord>>,
}

impl Parameters {
    pub(super) fn of(script: &Script) -> Self {
        let mut parameters = Self::default();
        for function in &script.functions {
            let end = function.body.last().map_or(function.start, |word| word.place);
            parameters.functions.insert(function.start, (function.name.clone(), end));
        }

        let names: BTreeSet<&str> = script.functions.iter().map(|one| &*one.name).collect();
        for command in script.lines.iter().flat_map(|line| shell::commands(line)) {
            let mut words =
                command.iter().skip_while(|word| COMMAND_PREFIXES.contains(&word.text.as_str()));
            let Some(program) = words.next().filter(|word| names.contains(&*word.text)) else {
                continue;
            };
            for (number, argument) in (1..=MAX_PARAMETERS).zip(words) {
                let name = format!("{}:{number}", program.text);
                parameters.arguments.entry(name).or_default().push(argument.clone());
            }
        }
        parameters
    }

    /// An expanded text at this place, with the full names of its function's parameters.
    pub(super) fn named(&self, text: &str, place: ImportPlace) -> String {
        let enclosing = self.functions.range(..=place).next_back();
        let Some((_, (function, _))) = enclosing.filter(|(_, (_, end))| place <= *end) else {
            return text.to_owned();
        };

        let mut named = text.to_owned();
        for number in 1..=MAX_PARAMETERS {
            let full = format!("${{{function}:{number}}}");
            named = named.replace(&format!("${number}"), &full);
            named = named.replace(&format!("${{{number}}}"), &full);
        }
        named
    }
}
