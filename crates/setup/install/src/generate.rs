//! `dynflare generate KIND`: the files in `etc/` that run Dynflare as a service on various systems.

use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::{Invocation, OutputFormat};
use dynflare_cli_common::output::Output;
use dynflare_cli_common::output_file::{self, FileError, FileMode, FileToWrite};
use dynflare_config::{ConfigArguments, SecretsToRead, connection_variables};
use dynflare_config::{Environment, belongs_to_other_client, default_config_paths};
use dynflare_messages::problem::Problem;
use dynflare_messages::shell;
use dynflare_net::text::suggest;
use dynflare_report::words::{group, join_and};
use serde_json::json;
use std::path::{Path, PathBuf};

mod kind;
pub mod steps;

pub use kind::{DeploymentKind, EXAMPLE_SECRET, absolute_path, current_program};
#[cfg(unix)]
pub(crate) use kind::{is_hidden_from_service, quote_for_unit};
use steps::DeploymentContent;

/// The files into which the user writes a token or a password.
const FILES_FOR_SECRETS: [&str; 2] = [EXAMPLE_SECRET, "compose.yaml"];

/// The arguments of `dynflare generate`.
#[derive(clap::Args, Debug, PartialEq, Eq)]
pub struct Args {
    /// systemd, openrc, procd, launchd, windows, cron, compose or kubernetes
    #[arg(value_name = "KIND", value_parser = DeploymentKind::from_argument)]
    pub(crate) kind: DeploymentKind,
    /// Path of the dynflare binary to use in the files [default: this binary]
    #[arg(long, value_name = "PATH")]
    pub program: Option<String>,
    /// Write the files to this directory; existing files are never overwritten
    #[arg(long, value_name = "DIRECTORY")]
    pub output: Option<PathBuf>,
}

impl Args {
    /// A sentence for each word that has no effect.
    pub fn ignored_words(&self) -> Vec<String> {
        let has_image = matches!(self.kind, DeploymentKind::Compose | DeploymentKind::Kubernetes);
        if has_image && self.program.is_some() {
            vec!["`--program` has no effect, because the image contains its own binary".to_owned()]
        } else {
            Vec::new()
        }
    }
}

/// A configuration file that the user has named.
#[derive(Debug)]
pub struct SelectedConfig {
    /// The option or the variable that names it.
    origin: &'static str,
    /// The file, which need not exist.
    pub path: PathBuf,
}

impl SelectedConfig {
    /// The file of `--config`, or else that of the variable.
    pub fn find(invocation: &Invocation, environment: &Environment) -> Option<Self> {
        if let Some(path) = invocation.arguments.file() {
            return Some(Self { origin: "--config", path: path.to_owned() });
        }

        let path = environment.get("DYNFLARE_CONFIG")?;
        Some(Self { origin: "DYNFLARE_CONFIG", path: path.into() })
    }
}

/// Prints or writes the files.
pub fn run(
    arguments: &Args,
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
) -> Exit {
    let kind = arguments.kind;
    let program = arguments.program.clone().unwrap_or_else(current_program);
    let selected_config = SelectedConfig::find(invocation, environment);
    if let Err(problem) = check_paths(kind, &program, selected_config.as_ref(), environment) {
        return output.fail(&problem, Exit::Usage);
    }

    warn_about_unused_arguments(invocation, output);
    if kind == DeploymentKind::Cron {
        warn_about_missing_variables(environment, output);
        warn_about_quotas(environment, &invocation.arguments, output);
    }
    for warning in connection_warnings(environment, &invocation.arguments) {
        output.problem(&warning);
    }
    warn_about_hidden_program(kind, &program, output);

    let mut files = kind.files_for(&program);
    let config = if let Some(selected) = selected_config {
        if matches!(kind, DeploymentKind::Compose | DeploymentKind::Kubernetes) {
            let warning = Problem::warning(format!(
                "the files contain an example, and do not use {}",
                selected.origin
            ));
            output.problem(&warning.with_hint(format!(
                "copy your settings into them, or create new ones with `init --generate {kind}`"
            )));
        }

        let config = absolute_path(&selected.path);
        for (_, text) in &mut files {
            *text = kind.with_config(text, &config);
        }
        config
    } else {
        let existing = default_config_paths(environment).into_iter().find(|path| path.exists());
        existing.unwrap_or_else(|| PathBuf::from("dynflare.toml"))
    };

    let folder = arguments.output.as_deref().unwrap_or(Path::new(""));
    let content = DeploymentContent::Examples { program: &program };
    let next_steps = steps::next_steps(kind, folder, &config, content);
    if let Some(folder) = &arguments.output {
        return write(folder, &files, &next_steps, output);
    }
    show(&files, &next_steps, output);
    Exit::Success
}

/// Fails if the service cannot use this program or this configuration.
fn check_paths(
    kind: DeploymentKind,
    program: &str,
    config: Option<&SelectedConfig>,
    environment: &Environment,
) -> Result<(), Problem> {
    check_characters("--program", program)?;
    let Some(SelectedConfig { origin, path }) = config else { return Ok(()) };
    check_characters(origin, &path.display().to_string())?;

    let installs_config = kind.secret_prefix().is_some();
    if installs_config && belongs_to_other_client(path, environment) {
        let quoted = shell::quote_path(path);
        let hint =
            format!("run `dynflare import {quoted} --output dynflare.toml`, and use the new file");
        let head = format!("cannot install {} for this service", path.display());
        let cause = "the service can only read configurations in Dynflare's own format";
        return Err(Problem::error(head)
            .with_cause(cause)
            .with_hint(hint)
            .with_line("nothing was written"));
    }
    Ok(())
}

/// Rejects control characters, which the generated files cannot contain.
fn check_characters(origin: &str, path: &str) -> Result<(), Problem> {
    match path.chars().find(|c| c.is_control()) {
        Some(character) => {
            Err(Problem::error(format!("`{origin}`: the path must not contain {character:?}")))
        }
        None => Ok(()),
    }
}

fn warn_about_hidden_program(kind: DeploymentKind, program: &str, output: &Output) {
    let Some(command) = kind.install_command(program) else { return };

    output.error(&if kind == DeploymentKind::Windows {
        format!(
            "warning: the task cannot run {program}, because its account cannot read the profiles \
             of users\n  hint: install the binary, as administrator: `{command}`"
        )
    } else {
        format!(
            "warning: the service cannot run {program}, because systemd hides home and temporary \
             directories from it\n  hint: install the binary, as root: `{command}`"
        )
    });
}

fn warn_about_missing_variables(environment: &Environment, output: &Output) {
    let mut names = environment.setting_variables();
    // The line has the first as `--config`, and the second has a warning of its own.
    names.retain(|name| !matches!(*name, "DYNFLARE_CONFIG" | "SSL_CERT_FILE"));

    if !names.is_empty() {
        let title = format!(
            "cron does not get the environment variables of your shell: {}",
            names.join(", ")
        );
        let hint = "write their values into the configuration, and refer to a secret with `file:`";
        output.problem(&Problem::warning(title).with_hint(hint));
    }
}

/// The line can be generated before the configuration is written, so its errors are ignored.
fn warn_about_quotas(environment: &Environment, arguments: &ConfigArguments, output: &Output) {
    if let Ok((settings, _)) = dynflare_config::load(environment, arguments, SecretsToRead::None) {
        for warning in settings.cron_quota_warnings() {
            output.problem(&warning);
        }
    }
}

/// The warnings about the shell's proxy and CA certificates. The setup works because of them, and
/// the later runs would fail. The values are left out, because a proxy can have a password.
pub fn connection_warnings(environment: &Environment, arguments: &ConfigArguments) -> Vec<Problem> {
    let variables = connection_variables(environment, arguments);
    let by_setting = group(variables.into_iter().map(|(name, key)| (key, format!("${name}"))));

    let warning = |(key, names): (&str, Vec<String>)| {
        let names = join_and(&names);
        Problem::warning(format!("a service or cron job does not get {names} from your shell"))
            .with_hint(format!(
                "if Dynflare needs that to connect, set `{key}` in its configuration"
            ))
    };
    by_setting.into_iter().map(warning).collect()
}

fn warn_about_unused_arguments(invocation: &Invocation, output: &Output) {
    let mut unused: Vec<String> =
        invocation.arguments.values().map(|(key, _)| format!("`{key}`")).collect();
    if invocation.arguments.has_credentials() {
        unused.push("the credentials".to_owned());
    }

    if !unused.is_empty() {
        output.error(&format!(
            "warning: the service does not use {} from the command line\n  \
             hint: it only reads its configuration file; add the values there",
            suggest::list(&unused, "and")
        ));
    }
}

fn show(files: &[(&str, String)], next_steps: &str, output: &Output) {
    match (output.format, files) {
        (OutputFormat::Json, files) => {
            let texts: serde_json::Value = files.iter().cloned().collect();
            output.json(&json!({ "files": texts, "next": next_steps, "exit": 0 }));
        }
        (OutputFormat::Text, [(_, text)]) => output.line(text.trim_end()),
        (OutputFormat::Text, files) => {
            for (name, text) in files {
                output.line(&format!("### {name}\n{}\n", text.trim_end()));
            }
            output.line("### to write these files, use --output DIRECTORY");
        }
    }
}

fn write(folder: &Path, files: &[(&str, String)], next_steps: &str, output: &Output) -> Exit {
    let write_error = |path: &Path, error: std::io::Error| {
        output.fail(
            &Problem::error(format!("cannot write {}", path.display())).with_cause(error),
            Exit::Usage,
        )
    };
    if let Err(error) = std::fs::create_dir_all(folder) {
        return write_error(folder, error);
    }

    let to_write = |(name, text): &(&str, String)| {
        let mode =
            if FILES_FOR_SECRETS.contains(name) { FileMode::Secret } else { FileMode::Usual };
        FileToWrite::new(folder.join(name), text.as_str(), mode)
    };
    let files: Vec<FileToWrite> = files.iter().map(to_write).collect();
    if let Some(existing) = files.iter().find(|file| file.path.exists()) {
        let problem = Problem::error(format!("{} already exists", existing.path.display()))
            .with_hint("choose another directory, or move the file away")
            .with_line("nothing was written");
        return output.fail(&problem, Exit::Usage);
    }

    if let Err(FileError { path, error }) = output_file::write(&files) {
        return write_error(&path, error);
    }

    let written: Vec<String> = files.iter().map(|file| file.path.display().to_string()).collect();
    match output.format {
        OutputFormat::Json => {
            output.json(&json!({ "written": written, "next": next_steps, "exit": 0 }));
        }
        OutputFormat::Text => output.line(&format!("wrote {}\n\n{next_steps}", written.join(", "))),
    }
    Exit::Success
}
