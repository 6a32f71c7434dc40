//! Checks the result of an import.

use dynflare_config::origin::ConfigLocation;
use dynflare_config::{ConfigArguments, Diagnostic, Environment, SecretsToRead, load_text};
use dynflare_import::{ImportedConfig, SecretPlacement};
use itertools::Itertools as _;
use std::path::Path;

/// The name in messages of a configuration that has no file.
const DEFAULT_NAME: &str = "dynflare.toml";

/// Whether the imported values are valid. Reports those that the other client accepts, but Dynflare
/// does not.
pub(super) fn has_valid_values(imported: &mut ImportedConfig) -> bool {
    // The user can still provide the other secrets.
    let secrets =
        if imported.has_other_secrets() { SecretsToRead::None } else { SecretsToRead::Run };
    let text = imported.configuration_with_examples();
    let file = (Path::new(DEFAULT_NAME), text.as_str());
    let Err(errors) =
        load_text(&Environment::default(), &ConfigArguments::default(), file, secrets)
    else {
        return true;
    };

    for error in errors.iter().filter(|error| error.is_error()) {
        let line = error.location.as_ref().map_or(1, ConfigLocation::line);
        let hint = error.hint().map_or_default(|hint| format!("; {hint}"));
        imported.note_error(line, &format!("{}{hint}", error.message()));
    }
    false
}

/// The errors that `dynflare check` reports for a configuration that was written to `path`.
pub(super) fn errors_of_file(
    path: &Path,
    text: &str,
    environment: &Environment,
) -> Vec<Diagnostic> {
    let text = without_commands(text);
    let loaded =
        load_text(environment, &ConfigArguments::default(), (path, &text), SecretsToRead::All);
    let diagnostics = match loaded {
        Ok((settings, _)) => settings.check_files(),
        Err(diagnostics) => diagnostics,
    };
    diagnostics.into_iter().filter(Diagnostic::is_error).collect()
}

/// The same for a configuration that is only printed. The secrets of the imported files count as
/// saved.
pub(super) fn errors_of_preview(
    imported: &ImportedConfig,
    environment: &Environment,
) -> Vec<Diagnostic> {
    errors_of_file(
        Path::new(DEFAULT_NAME),
        &imported.configuration(&SecretPlacement::Inline),
        environment,
    )
}

/// Replaces the secrets that a command prints by an example, because an import must not start the
/// programs in its input.
fn without_commands(text: &str) -> String {
    let replace = |line: &str| match line.split_once(" = ") {
        Some((key, value)) if value.trim_start_matches(['"', ' ']).starts_with("cmd:") => {
            format!("{key} = \"example\"")
        }
        _ => line.to_owned(),
    };
    text.lines().map(replace).join("\n")
}
