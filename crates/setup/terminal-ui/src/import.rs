//! `dynflare import`: converts the configurations of other clients.
//!
//! The crate `dynflare_import` parses and converts them. This module reads the input, [`files`]
//! writes the output, and [`results`] prints it. Secrets are only printed to a terminal and files
//! only overwritten if the user requests it.

mod check;
mod files;
mod results;
mod service;

use clap::Args;
use clap::builder::PossibleValuesParser;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::failure::report_errors;
use dynflare_cli_common::options::Invocation;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::reader_files;
use dynflare_cli_common::runtime::try_block_on;
use dynflare_config::{Diagnostic, Environment};
use dynflare_edit::transaction::lock_for_saving;
use dynflare_engine::config_lock::ConfigLock;
use dynflare_import::{
    ImportError, ImportFile, ImportOptions, ImportedConfig, LIMIT, SecretPlacement, Tool,
};
use dynflare_install::argument_settings::arguments_for;
use dynflare_messages::problem::Problem;
use dynflare_messages::shell::{CommandReader, quote_path};
use dynflare_net::error::os_error_text;
use dynflare_net::files::atomic_file::read_at_most;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// The directory of the configuration if no output file is named.
const DEFAULT_DIR: &str = "/etc/dynflare/";

/// The arguments of `dynflare import`.
#[derive(Args, Debug, PartialEq, Eq)]
pub struct ImportArgs {
    /// Configuration files of the other client; - for standard input
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Client the files come from, if it cannot be detected
    #[arg(
        long,
        value_name = "CLIENT",
        value_parser = PossibleValuesParser::new(Tool::ALL.iter().map(|tool| tool.word()))
    )]
    from: Option<String>,
    /// Write the configuration to this file, and its secrets to files next to it
    #[arg(long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    /// Overwrite existing files
    #[arg(long, requires = "output")]
    force: bool,
    /// Also write the import report to this file
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// Keep secrets in the configuration instead of separate files
    #[arg(long)]
    include_secrets: bool,
    /// Also generate service files, in a directory next to the configuration
    #[arg(long, value_name = "KIND", requires = "output", conflicts_with = "include_secrets")]
    #[arg(value_parser = PossibleValuesParser::new(["systemd"]))]
    generate: Option<String>,
    /// DNS zone of the imported hostnames, or ID=ZONE if a file only contains the zone's ID; may be
    /// repeated
    #[arg(long, value_name = "ZONE")]
    zone: Vec<String>,
}

/// Converts the files, and prints or writes the result.
pub fn run(
    arguments: &ImportArgs,
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
) -> Exit {
    import_files(arguments, invocation, environment, output)
        .unwrap_or_else(|error| report_errors(&[*error], output.format))
}

/// Boxed, so that results stay small.
type Error = Box<Diagnostic>;

/// How an import ends.
enum Outcome {
    /// The result passes `dynflare check`.
    Complete,
    /// The result is kept, but `dynflare check` reports these errors until the user adds something,
    /// such as a secret.
    Incomplete(Vec<Diagnostic>),
    /// The result has no records or is invalid, so no file was written.
    Failed,
}

impl Outcome {
    fn exit(&self) -> Exit {
        match self {
            Self::Complete => Exit::Success,
            Self::Incomplete(_) | Self::Failed => Exit::Failed,
        }
    }
}

fn import_files(
    arguments: &ImportArgs,
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
) -> Result<Exit, Error> {
    let files =
        arguments.files.iter().map(|path| read(path)).collect::<Result<Vec<ImportFile>, _>>()?;
    let from = arguments.from.as_deref().and_then(|word| word.parse().ok());
    let options = ImportOptions { from, zones: arguments.zone.clone(), opens_files: true };
    let mut imported = dynflare_import::import(&files, &options)
        .map_err(|(index, error)| import_error(&arguments.files[index], &error))?;
    let is_valid = imported.records > 0 && check::has_valid_values(&mut imported);
    for zone in &imported.unused_zones {
        let note = format!("`--zone {zone}` has no effect, because no imported hostname uses it");
        invocation.note_ignored_word(&Problem::note(output.cleaner.clean(&note)));
    }

    let placement = match (&arguments.output, arguments.include_secrets) {
        (_, true) => SecretPlacement::Inline,
        (Some(path), false) => {
            SecretPlacement::Files(format!("{}/", file_name(&secrets_folder(path))))
        }
        (None, false) => SecretPlacement::Files(DEFAULT_DIR.to_owned()),
    };
    let configuration = imported.configuration(&placement);

    name_result_in_commands(arguments.output.as_deref(), environment);
    let outcome = if is_valid {
        let _lock = match lock_output(arguments, environment, output) {
            Ok(lock) => lock,
            Err(exit) => return Ok(exit),
        };
        files::save(&configuration, &imported, arguments)?;
        let errors = match &arguments.output {
            Some(path) => check::errors_of_file(path, &configuration, environment),
            None => check::errors_of_preview(&imported, environment),
        };
        if errors.is_empty() { Outcome::Complete } else { Outcome::Incomplete(errors) }
    } else if let Some(path) = arguments.output.as_deref().filter(|path| path.exists()) {
        let message =
            format!("{}, so `{}` was not replaced", failure_cause(&imported), path.display());
        return Err(Diagnostic::without_location(message)
            .with_hint("run this without `--output` to see why")
            .into());
    } else {
        Outcome::Failed
    };

    results::print(&outcome, &imported, &configuration, arguments, output);
    Ok(outcome.exit())
}

/// Lets all later commands act on the new configuration instead of the default one. Without
/// `--output`, only the user knows where it will be saved.
fn name_result_in_commands(output: Option<&Path>, environment: &Environment) {
    if let Some(path) = output {
        return reader_files::use_config(path, environment);
    }

    let mut reader = CommandReader::clone(&CommandReader::current());
    reader.config.value = Some("FILE".to_owned());
    reader.make_current();
}

/// A daemon may use the file that is replaced. The error is the exit code after a reported failure.
fn lock_output(
    arguments: &ImportArgs,
    environment: &Environment,
    output: &Output,
) -> Result<ConfigLock, Exit> {
    let Some(path) = arguments.output.as_deref().filter(|path| path.is_file()) else {
        return Ok(ConfigLock::default());
    };
    let locked = try_block_on(output.format, lock_for_saving(environment, &arguments_for(path)))?;
    locked.map_err(|error| error.report("nothing was written", output))
}

fn read(path: &Path) -> Result<ImportFile, Error> {
    let bytes = read_bytes(path).map_err(|cause| read_error(path, &cause))?;
    let path = if path == Path::new("-") { display_path(path).into() } else { path.to_owned() };
    Ok(ImportFile { path, bytes })
}

/// Reads at most one byte more than the limit, so that the import can reject a longer file.
fn read_bytes(path: &Path) -> io::Result<Vec<u8>> {
    let limit = LIMIT as u64 + 1;
    if path == Path::new("-") {
        return read_at_most(io::stdin(), limit);
    }

    let file = fs::File::open(path)?;
    if path.is_dir() {
        return Err(io::Error::other("it is a directory"));
    }
    read_at_most(file, limit)
}

fn read_error(path: &Path, cause: &io::Error) -> Diagnostic {
    // With sudo for the whole command, the new files would belong to root.
    let needs_root =
        cfg!(unix) && cause.kind() == io::ErrorKind::PermissionDenied && path != Path::new("-");
    let hint =
        format!("run `sudo cat {} | dynflare import -` with your other options", quote_path(path));
    let message = format!("cannot read `{}`: {}", display_path(path), os_error_text(cause));
    Diagnostic::without_location(message).with_optional_hint(needs_root.then_some(hint))
}

fn display_path(path: &Path) -> String {
    if path == Path::new("-") { "standard input".to_owned() } else { path.display().to_string() }
}

fn import_error(path: &Path, error: &ImportError) -> Diagnostic {
    let line = error.line().map_or_else(String::new, |line| format!(", line {line}"));
    let path = display_path(error.other_file.as_deref().unwrap_or(path));
    let diagnostic = Diagnostic::without_location(format!("cannot import `{path}`{line}: {error}"));
    diagnostic.with_optional_hint(error.hint.clone())
}

fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or(path.as_os_str()).to_string_lossy().into_owned()
}

/// The directory for the secrets of a configuration: `dynflare.secrets` next to `dynflare.toml`.
fn secrets_folder(path: &Path) -> PathBuf {
    path.with_extension("secrets")
}

fn failure_cause(imported: &ImportedConfig) -> &'static str {
    if imported.records == 0 { "found no records" } else { "the result is invalid" }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_config::ColourMode;

    #[cfg(unix)]
    #[test]
    fn a_file_that_only_root_can_read_is_an_error_with_the_command_to_import_it() {
        let message = |path: &str, kind: io::ErrorKind| {
            read_error(Path::new(path), &kind.into()).render(ColourMode::Never)
        };
        let text = message("/etc/ddclient.conf", io::ErrorKind::PermissionDenied);
        let hint = "\n  hint: run `sudo cat /etc/ddclient.conf | dynflare import -` with your \
                    other options";
        assert!(text.ends_with(hint), "{text}");
        assert!(!message("/etc/ddclient.conf", io::ErrorKind::NotFound).contains("sudo"));
    }
}
