//! Reads the containers that `docker run` and `podman run` start.

use crate::container::settings::FLAGS;
use crate::container::{Container, tool_of_image};
use crate::draft::ImportDraft;
use crate::place::ImportPlace;
use crate::shell::{self, ShellWord, base_name};
use crate::substitution::KnownVariables;
use crate::text::has_word;
use crate::tree::NamedScalar;

/// Whether a text contains a command that starts a container.
pub(super) fn is_script(text: &str) -> bool {
    if !text.contains("docker") && !text.contains("podman") {
        return false;
    }
    let lines = shell::lines(text, ImportPlace::default());
    lines.iter().flat_map(|line| shell::commands(line)).any(|words| run_arguments(words).is_some())
}

/// The arguments of a command, if it starts a container.
fn run_arguments(words: &[ShellWord]) -> Option<&[ShellWord]> {
    let is_program =
        |word: &ShellWord| matches!(base_name(&word.text), "docker" | "podman" | "docker.exe");
    let is_subcommand = |word: &ShellWord| {
        matches!(
            word.text.as_str(),
            "run" | "create" | "compose" | "exec" | "network" | "pod" | "secret" | "volume"
        )
    };

    let program = words.iter().position(is_program)?;
    let subcommand = program + words[program..].iter().position(is_subcommand)?;
    match words[subcommand].text.as_str() {
        "run" | "create" => Some(&words[subcommand + 1..]),
        _ => None,
    }
}

/// Reads a script that begins at `start`. Its other commands are reported.
pub(super) fn read(
    draft: &mut ImportDraft,
    script: &str,
    start: ImportPlace,
    known: KnownVariables,
) -> Vec<Container> {
    let mut containers = Vec::new();
    for line in draft.scripts.expand(script, start, known).lines {
        for words in shell::commands(&line) {
            if let Some(arguments) = run_arguments(words) {
                let image = NamedScalar::new("image", words[0].place, "");
                let mut container = Container { image, ..Container::default() };
                add_arguments(&mut container, arguments);
                containers.push(container);
            } else {
                draft.report_command(words);
            }
        }
    }
    containers
}

/// Reads options, the image, and the arguments for the program in the container.
pub(super) fn add_arguments(container: &mut Container, words: &[ShellWord]) {
    let known_image = words.iter().position(|word| tool_of_image(&word.text).is_some());
    // Even an unknown option cannot have a known image as its value.
    let (options, rest) = words.split_at(known_image.unwrap_or(words.len()));
    let mut options = options.iter();

    // The options end at the first operand, which is the image.
    let mut operands: Vec<NamedScalar> = Vec::new();
    let has_value = |option: &str| !has_word(FLAGS, option);
    while operands.is_empty()
        && let Some(arguments) = shell::next_arguments(&mut options, has_value)
    {
        for argument in arguments {
            if !argument.key.is_empty() {
                container.set(argument);
            } else if known_image.is_some() || !container.image.text.is_empty() {
                container.add_stray_word(&NamedScalar { key: "run".to_owned(), ..argument });
            } else {
                operands.push(argument);
            }
        }
    }

    let mut rest = options.chain(rest);
    while let Some(arguments) = shell::next_arguments(&mut rest, |_| false) {
        operands.extend(arguments);
    }
    for (operand, key) in operands.iter().zip(["image", "command"]) {
        container.set(NamedScalar::new(key, operand.place, &operand.text));
    }
}
