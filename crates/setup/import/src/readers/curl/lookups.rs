//! Decides whether a script sends its public address.
//!
//! A request with `ip=$(curl ifconfig.me)` does, so Dynflare can detect that address itself. One
//! with `ip=$(tailscale ip -4)` sends a private address, which the public one must not replace.

use crate::place::ImportPlace;
use crate::readers::curl::parameters::Parameters;
use crate::readers::curl::service_lists::ServiceLists;
use crate::readers::curl::silent_commands::is_silent;
use crate::readers::curl::{Request, is_lookup_service};
use crate::script::{
    COMMAND_PREFIXES, REGEX_MATCH, Script, ScriptFunction, assignment, is_pattern,
};
use crate::shell::{self, CONDITION, SEQUENCE, ShellWord, base_name};
use std::collections::BTreeMap;

/// The names that public name servers answer with the address of the client.
const ADDRESS_NAMES: &[&str] =
    &["myip.opendns.com", "o-o.myaddr.l.google.com", "whoami.akamai.net", "whoami.cloudflare"];

/// What a command prints. A function prints the last kind that one of its commands does.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Output {
    Nothing,
    PublicAddress,
    Unknown,
}

/// What the commands of a script assign to its variables.
#[derive(Default)]
pub(super) struct Lookups {
    /// Whether all commands that set a variable ask an IP lookup service, by its name.
    variables: BTreeMap<String, bool>,
    functions: BTreeMap<String, Output>,
    parameters: Parameters,
    services: ServiceLists,
}

impl Lookups {
    /// Examines a script.
    pub(super) fn of(script: &Script) -> Self {
        let parameters = Parameters::of(script);
        let services = ServiceLists::of(script, &parameters);
        let mut lookups = Self { parameters, services, ..Self::default() };

        let mut functions = script.functions.iter().peekable();
        let mut previous = "";
        for word in script.lines.iter().flatten() {
            lookups.note_word(word, previous);
            previous = &word.text;

            let ends_here = |function: &&ScriptFunction| {
                word.text == "}" && function.body.last().is_some_and(|end| end.place == word.place)
            };
            if let Some(function) = functions.next_if(ends_here) {
                lookups.note_function(function);
            }
        }

        // Only an assignment shows which match is meant.
        lookups.variables.remove(REGEX_MATCH);
        lookups.note_parameters();
        lookups
    }

    /// Whether an expanded text at this place only consists of answers of IP lookup services, which
    /// commas can separate.
    pub(super) fn is_public(&self, text: &str, place: ImportPlace) -> bool {
        let text = self.parameters.named(text, place);
        let mut parts = text.split("$(");
        let variables = parts.next().unwrap_or_default();
        let is_public_output = |part: &str| {
            let Some(command) = part.trim_end_matches(',').strip_suffix(')') else { return false };
            self.prints_public_address(&shell::lines(command, place).concat())
        };

        variables.split(',').all(|part| part.is_empty() || self.is_public_variable(part))
            && parts.all(is_public_output)
    }

    fn note_word(&mut self, word: &ShellWord, previous: &str) {
        if word.text == "=~" {
            let is_public = self.is_public(previous, word.place);
            self.variables.insert(REGEX_MATCH.to_owned(), is_public);
        } else if let Some((name, value)) = assignment(word)
            && (value.contains("$(") || value.contains(REGEX_MATCH))
        {
            let is_public = self.is_public(value, word.place);
            *self.variables.entry(name.to_owned()).or_insert(true) &= is_public;
        }
    }

    fn note_function(&mut self, function: &ScriptFunction) {
        let pipelines = function.body.split(|word| [SEQUENCE, CONDITION].contains(&&*word.text));
        let output = pipelines.map(|pipeline| self.output(pipeline)).max();
        self.functions.insert(function.name.clone(), output.unwrap_or(Output::Nothing));
    }

    /// A parameter is public if the arguments of all calls are.
    fn note_parameters(&mut self) {
        for (name, arguments) in std::mem::take(&mut self.parameters.arguments) {
            let is_public = arguments.iter().all(|word| self.is_public(&word.text, word.place));
            self.variables.insert(name, is_public);
        }
    }

    /// What a pipeline in a function prints.
    fn output(&self, pipeline: &[ShellWord]) -> Output {
        let is_prefix = |word: &&ShellWord| {
            COMMAND_PREFIXES.contains(&word.text.as_str()) || is_pattern(&word.text)
        };
        let pipeline = &pipeline[pipeline.iter().take_while(is_prefix).count()..];

        if is_silent(pipeline) {
            Output::Nothing
        } else if self.prints_public_address(pipeline) {
            Output::PublicAddress
        } else {
            self.functions.get(&pipeline[0].text).copied().unwrap_or(Output::Unknown)
        }
    }

    /// A variable can be trimmed, as in `${IP%% *}`.
    fn is_public_variable(&self, text: &str) -> bool {
        let name = text.strip_prefix("${").and_then(|rest| rest.strip_suffix('}'));
        name.is_some_and(|name| self.variables.get(name.trim_end_matches('…')) == Some(&true))
    }

    /// Only the first program of a pipeline counts, because the others cut the address out of its
    /// output. It must run on this machine: `ssh vps curl ifconfig.me` prints another address.
    fn prints_public_address(&self, words: &[ShellWord]) -> bool {
        let Some(command) = shell::commands(words).next().map(without_timeout) else {
            return false;
        };
        let Some((program, arguments)) = command.split_first() else { return false };
        let mut arguments = arguments.iter().map(|word| word.text.as_str());

        match base_name(&program.text) {
            "curl" | "wget" => self.asks_service(command),
            "dig" | "drill" | "host" | "nslookup" => {
                arguments.any(|word| ADDRESS_NAMES.contains(&word.trim_end_matches('.')))
            }
            "echo" => arguments.all(|word| word.starts_with('-') || self.is_public_variable(word)),
            "printf" => {
                let is_format = |word: &str| matches!(word, "%s" | r"%s\n");
                arguments.all(|word| is_format(word) || self.is_public_variable(word))
            }
            "awk" | "cut" | "grep" | "jq" | "sed" | "tr" => {
                let mut input = arguments.skip_while(|word| !word.starts_with("<<<"));
                let input = input.find(|word| *word != "<<<").unwrap_or_default();
                self.is_public_variable(input.trim_start_matches('<'))
            }
            function => self.functions.get(function) == Some(&Output::PublicAddress),
        }
    }

    /// Whether a command of curl or wget only asks IP lookup services, over the usual route.
    fn asks_service(&self, command: &[ShellWord]) -> bool {
        let mut words = command.to_vec();
        for word in &mut words {
            word.text = self.services.with_urls(&self.parameters.named(&word.text, word.place));
        }

        Request::of(&words, &[]).is_some_and(|request| {
            request.urls.iter().all(is_lookup_service)
                && request.is_lookup()
                && request.route.is_none()
        })
    }
}

/// A command without `timeout`, its options and its duration in front of it.
fn without_timeout(command: &[ShellWord]) -> &[ShellWord] {
    if base_name(&command[0].text) != "timeout" {
        return command;
    }

    let is_argument = |word: &&ShellWord| {
        word.text.starts_with(|c: char| !c.is_ascii_lowercase() && c != '/' && c != '.')
    };
    &command[1 + command[1..].iter().take_while(is_argument).count()..]
}
