//! Prints the result of an import, as text or JSON.

use crate::import::files::output_files;
use crate::import::{
    DEFAULT_DIR, ImportArgs, Outcome, display_path, failure_cause, secrets_folder, service,
};
use dynflare_cli_common::failure::report_errors;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_config::{Diagnostic, read_config_text, secret_files};
use dynflare_import::{ExtractedSecret, ImportFinding, ImportFindingKind, ImportedConfig};
use dynflare_install::generate::absolute_path;
use dynflare_messages::container::{self, DaemonContainer};
use dynflare_messages::shell::{adapt_commands, quote_path};
use itertools::Itertools as _;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

pub(super) fn print(
    outcome: &Outcome,
    imported: &ImportedConfig,
    configuration: &str,
    arguments: &ImportArgs,
    output: &Output,
) {
    // This comes first, because the report contains commands, too.
    let variables = imported.variables.iter().cloned().collect();
    let passes_variables = container::host().is_some_and(|host| host.pass_variables(variables));

    match (output.format, outcome) {
        (OutputFormat::Json, _) => {
            output.json(&json_result(imported, configuration, arguments, outcome));
        }
        (OutputFormat::Text, Outcome::Complete) => {
            print_result(imported, configuration, arguments, output);
            print_next_steps(&[], passes_variables, imported, arguments, output);
        }
        (OutputFormat::Text, Outcome::Incomplete(errors)) => {
            print_result(imported, configuration, arguments, output);
            output.error("\nThe configuration is not complete yet:");
            report_errors(errors, output.format);
            print_next_steps(errors, passes_variables, imported, arguments, output);
        }
        (OutputFormat::Text, Outcome::Failed) => {
            print_failure(imported, configuration, arguments, output);
        }
    }
}

/// Prints the configuration to standard output and the report to standard error.
fn print_result(
    imported: &ImportedConfig,
    configuration: &str,
    arguments: &ImportArgs,
    output: &Output,
) {
    match &arguments.output {
        None => output.line(configuration.trim_end()),
        Some(path) => {
            for file in output_files(path, configuration, imported, arguments) {
                output.line(&format!("wrote {}", file.path.display()));
            }
        }
    }
    print_report(imported, arguments, output);
    print_secrets(imported, arguments, output);
    if let Some(next) = service_steps(imported, arguments) {
        output.line(&format!("\n{next}"));
    }

    let is_lost = |finding: &ImportFinding| {
        finding.kind == ImportFindingKind::Lost && finding.affects_records
    };
    if imported.findings.iter().any(is_lost) {
        output.error("\nwarning: records may be missing or different; see \"Not imported\" above");
    }
}

/// Lists the secrets that the import has not saved.
fn print_secrets(imported: &ImportedConfig, arguments: &ImportArgs, output: &Output) {
    let is_saved = arguments.output.is_some() || arguments.include_secrets;
    let (existing, missing): (Vec<_>, Vec<_>) = imported
        .secrets
        .iter()
        .filter(|secret| secret.expose().is_none() || !is_saved)
        .partition(|secret| is_in_existing_file(secret, arguments));

    for (heading, secrets) in [
        ("Save these secrets to files that only you can read (mode 0600):", &missing),
        (
            "These files already exist and will be used. Check that they contain these secrets:",
            &existing,
        ),
    ] {
        if !secrets.is_empty() {
            output.error(&format!("\n{heading}"));
        }
        for secret in secrets {
            let kind = if secret.expose().is_some() { "the value at " } else { "" };
            output.error(&format!(
                "  {}: {kind}{}",
                secret_path(secret, arguments).display(),
                secret.origin
            ));
        }
    }
    if missing.iter().any(|secret| secret.expose().is_some()) {
        output.hint(
            "use --output FILE to write these files, or --include-secrets to keep the secrets in \
             the configuration",
        );
    }
}

/// The file from which the new configuration reads a secret.
fn secret_path(secret: &ExtractedSecret, arguments: &ImportArgs) -> PathBuf {
    match &arguments.output {
        Some(path) if !arguments.include_secrets => secrets_folder(path).join(&secret.file),
        _ => Path::new(DEFAULT_DIR).join(&secret.file),
    }
}

/// Whether the imported files lack a secret, but its file exists. It can be from an import of
/// another account.
fn is_in_existing_file(secret: &ExtractedSecret, arguments: &ImportArgs) -> bool {
    secret.expose().is_none() && secret_path(secret, arguments).exists()
}

/// Prints the next commands, up to the one that starts Dynflare. No other command prints that for a
/// container, so it is also needed if the user has something to correct first.
fn print_next_steps(
    errors: &[Diagnostic],
    passes_variables: bool,
    imported: &ImportedConfig,
    arguments: &ImportArgs,
    output: &Output,
) {
    let Some(path) = &arguments.output else { return };
    let has_service_steps = arguments.generate.is_some();
    let config = format!("--config {}", quote_path(path));

    if passes_variables {
        let assignments = imported.variables.iter().map(|name| format!("{name}=…")).join(" ");
        output.hint(&format!(
            "the configuration reads variables, which these commands take from your shell; \
             unless they are set there, run `export {assignments}` with their values"
        ));
    }

    let needs_action = |finding: &ImportFinding| {
        finding.affects_records || finding.kind == ImportFindingKind::Missing
    };
    let check = format!("run `dynflare check {config}` and `dynflare plan {config}`");
    if !errors.is_empty() {
        output.hint(&format!(
            "the files were written; complete them as described above, then {check}"
        ));
    } else if has_service_steps {
        return;
    } else if imported.findings.iter().any(needs_action) {
        output.hint(&format!("fix the problems listed above, then {check}"));
    } else {
        output.hint(&check);
    }

    match container::host() {
        _ if has_service_steps => {}
        Some(host) => print_container_start(host, imported, path, output),
        None => output.hint(&format!(
            "after that, start the service with `sudo dynflare service install {config}`"
        )),
    }
}

/// Prints how to start Dynflare's container. A user of Compose also gets the lines for their file.
fn print_container_start(
    host: &container::HostCommands,
    imported: &ImportedConfig,
    path: &Path,
    output: &Output,
) {
    let config = absolute_path(path);
    let secrets = secret_files(&config, &read_config_text(&config).unwrap_or_default());
    let daemon = DaemonContainer {
        config,
        // Docker would create a folder in place of a missing file.
        secret_files: secrets.into_iter().filter(|file| file.is_file()).collect(),
        time_zone: imported.time_zone.clone(),
        is_root: dynflare_config::is_root(),
        forbids_new_privileges: imported.forbids_new_privileges,
    };

    let steps = format!("run `{}`; then stop the other client", host.start_command(&daemon));
    if imported.has_compose_file
        && let Some(user) = container::current()
        && let Some(file) = host.compose_file(&daemon, user)
    {
        output.hint(&format!(
            "to start Dynflare, add the service and the volume below to a Compose file in this \
             folder, and run `{}`; then stop and remove the other client",
            host.compose_command()
        ));
        output.error(&format!("\n{file}\n"));
        output.hint(&format!("to start Dynflare without Compose, {steps}"));
    } else {
        output.hint(&format!("to start Dynflare, {steps}"));
    }
}

/// Prints why the import has failed. Without `--output`, it prints the configuration, so that the
/// user can correct it.
fn print_failure(
    imported: &ImportedConfig,
    configuration: &str,
    arguments: &ImportArgs,
    output: &Output,
) {
    if arguments.output.is_none() {
        output.line(configuration.trim_end());
    }
    print_report(imported, arguments, output);

    output.error(&format!("\nerror: {}, so no file was written", failure_cause(imported)));
    if imported.records == 0 {
        output.hint("enter the hostnames with `dynflare init`");
    } else if arguments.output.is_some() {
        output.hint(
            "correct the other client's file, or print the result without `--output` and correct \
             that",
        );
    }
}

fn print_report(imported: &ImportedConfig, arguments: &ImportArgs, output: &Output) {
    let report =
        if arguments.report.is_some() { imported.report() } else { imported.short_report() };
    if !report.is_empty() {
        output.error(&format!("\n{}", report.trim_end()));
    }
}

/// The instructions for the service.
fn service_steps(imported: &ImportedConfig, arguments: &ImportArgs) -> Option<String> {
    match &arguments.output {
        Some(path) if arguments.generate.is_some() => Some(service::next_steps(path, imported)),
        _ => None,
    }
}

fn json_result(
    imported: &ImportedConfig,
    configuration: &str,
    arguments: &ImportArgs,
    outcome: &Outcome,
) -> Value {
    let finding_json = |finding: &ImportFinding| {
        let given_path = arguments.files.get(finding.place.file).map(|path| display_path(path));
        json!({
            "kind": finding.kind.as_str(),
            "file": given_path.as_ref().unwrap_or(&imported.files[finding.place.file]),
            "line": finding.place.line,
            "setting": finding.setting,
            "why": adapt_commands(&finding.reason),
        })
    };
    let secret_json = |secret: &ExtractedSecret| {
        json!({
            "file": secret.file,
            "used": secret.config_key,
            "from": secret.origin,
            "there": secret.expose().is_some(),
            "uses_existing_file": is_in_existing_file(secret, arguments),
        })
    };
    let errors = match outcome {
        Outcome::Incomplete(errors) => errors.as_slice(),
        Outcome::Complete | Outcome::Failed => &[],
    };
    let next = match outcome {
        Outcome::Complete | Outcome::Incomplete(_) => service_steps(imported, arguments),
        Outcome::Failed => None,
    };

    json!({
        "from": imported.tools.iter().flatten().map(|tool| tool.word()).collect_vec(),
        "configuration": configuration,
        "records": imported.records,
        "secrets": imported.secrets.iter().map(secret_json).collect_vec(),
        "findings": imported.findings.iter().map(finding_json).collect_vec(),
        "remaining": errors.iter().map(Diagnostic::to_json).collect_vec(),
        "next": next,
        "exit": outcome.exit().code(),
    })
}
