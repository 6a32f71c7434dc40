//! `dynflare import`: converts the configurations of other clients.
//!
//! The crate `dynflare_import` parses and converts them. This module reads and writes the files, and prints
//! the results. Secrets are only printed to a terminal and files only overwritten if the user requests it.

mod check;
mod service;

use clap::Args;
use clap::builder::PossibleValuesParser;
use dynflare_command::exit::Exit;
use dynflare_command::failure::report_errors;
use dynflare_command::options::OutputFormat;
use dynflare_command::output::Output;
use dynflare_command::output_file::{self, FileError, FileMode, FileToWrite};
use dynflare_command::runtime::try_block_on;
use dynflare_config::{Diagnostic, Environment};
use dynflare_edit::transaction::lock_for_saving;
use dynflare_engine::config_lock::ConfigLock;
use dynflare_import::{
    ExtractedSecret, ImportError, ImportFile, ImportFinding, ImportFindingKind, ImportOptions,
    ImportedConfig, LIMIT, SecretPlacement, Tool,
};
use dynflare_install::argument_settings::arguments_for;
use dynflare_net::error::os_error_text;
use dynflare_report::shell::quote_path;
use serde_json::{Value, json};
use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

/// The directory of the configuration if no output file is named.
const DEFAULT_DIR: &str = "/etc/dynflare/";

const REPORT_TITLE: &str = "Import report for";

/// The arguments of `dynflare import`.
#[derive(Args, Clone, Debug, PartialEq, Eq)]
pub struct ImportArgs {
    /// Configuration files of the other client; - for standard input
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Client the files come from, if it cannot be detected
    #[arg(long, value_name = "CLIENT", value_parser = PossibleValuesParser::new(Tool::ALL.iter().map(|tool| tool.word())))]
    from: Option<String>,
    /// Write the configuration to this file, and its secrets to files next to it
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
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
    /// Zone of the imported names, or ID=ZONE if a file only contains the zone's ID; may be repeated
    #[arg(long, value_name = "ZONE")]
    zone: Vec<String>,
}

/// Converts the files, and prints or writes the result.
pub fn run(arguments: &ImportArgs, environment: &Environment, output: &Output) -> Exit {
    import_files(arguments, environment, output)
        .unwrap_or_else(|error| report_errors(&[*error], output.format))
}

/// Boxed, so that results stay small.
type Error = Box<Diagnostic>;

/// How an import ends.
enum Outcome {
    /// The result passes `dynflare check`.
    Complete,
    /// The result is kept, but `dynflare check` reports these errors until the user adds something, such as a secret.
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

fn import_files(arguments: &ImportArgs, environment: &Environment, output: &Output) -> Result<Exit, Error> {
    let files = arguments.files.iter().map(|path| read(path)).collect::<Result<Vec<ImportFile>, _>>()?;
    let from = arguments.from.as_deref().and_then(|word| word.parse().ok());
    let options = ImportOptions { from, zones: arguments.zone.clone(), opens_files: true };
    let mut imported = dynflare_import::import(&files, &options)
        .map_err(|(index, error)| import_error(&arguments.files[index], &error))?;
    let is_valid = imported.records > 0 && check::has_valid_values(&mut imported);

    let placement = match (&arguments.output, arguments.include_secrets) {
        (_, true) => SecretPlacement::Inline,
        (Some(path), false) => SecretPlacement::Files(format!("{}/", file_name(&secrets_folder(path)))),
        (None, false) => SecretPlacement::Files(DEFAULT_DIR.to_owned()),
    };
    let configuration = imported.configuration(&placement);
    let outcome = if is_valid {
        let _lock = match lock_output(arguments, environment, output) {
            Ok(lock) => lock,
            Err(exit) => return Ok(exit),
        };
        save(&configuration, &imported, arguments)?;
        let errors = match &arguments.output {
            Some(path) => check::errors_of_file(path, &configuration, environment),
            None => check::errors_of_preview(&imported, environment),
        };
        if errors.is_empty() { Outcome::Complete } else { Outcome::Incomplete(errors) }
    } else if let Some(path) = arguments.output.as_deref().filter(|path| path.exists()) {
        let message = format!("{}, so `{}` was not replaced", failure_cause(&imported), path.display());
        return Err(Diagnostic::without_location(message)
            .with_hint("run this without `--output` to see why")
            .into());
    } else {
        Outcome::Failed
    };

    match (output.format, &outcome) {
        (OutputFormat::Json, _) => output.json(&json_result(&imported, &configuration, arguments, &outcome)),
        (OutputFormat::Text, Outcome::Complete) => {
            print_result(&imported, &configuration, arguments, output);
            print_next_hint(&imported, arguments, output);
        }
        (OutputFormat::Text, Outcome::Incomplete(errors)) => {
            print_result(&imported, &configuration, arguments, output);
            print_remaining_errors(errors, arguments, output);
        }
        (OutputFormat::Text, Outcome::Failed) => print_failure(&imported, &configuration, arguments, output),
    }
    Ok(outcome.exit())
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
    let mut bytes = Vec::new();
    let mut read_from = |input: &mut dyn Read| input.take(LIMIT as u64 + 1).read_to_end(&mut bytes);
    let result = if path == Path::new("-") {
        read_from(&mut io::stdin())
    } else {
        fs::File::open(path).and_then(|mut file| {
            if path.is_dir() { Err(io::Error::other("it is a directory")) } else { read_from(&mut file) }
        })
    };
    result.map_err(|cause| read_error(path, &cause))?;
    let path = if path == Path::new("-") { display_path(path).into() } else { path.to_owned() };
    Ok(ImportFile { path, bytes })
}

fn read_error(path: &Path, cause: &io::Error) -> Diagnostic {
    // With sudo for the whole command, the new files would belong to root.
    let needs_root = cfg!(unix) && cause.kind() == io::ErrorKind::PermissionDenied && path != Path::new("-");
    let hint = format!("run `sudo cat {} | dynflare import -` with your other options", quote_path(path));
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

fn io_error(action: &str, path: &Path, cause: &io::Error) -> Diagnostic {
    Diagnostic::without_location(format!("cannot {action} `{}`: {}", path.display(), os_error_text(cause)))
}

/// All files to write: the configuration, its secrets, and the service files.
fn output_files(
    path: &Path,
    configuration: &str,
    imported: &ImportedConfig,
    arguments: &ImportArgs,
) -> Vec<FileToWrite> {
    // The configuration is private, too, because it contains user names and identifiers.
    let mut files = vec![FileToWrite::new(path.to_owned(), configuration, FileMode::Private)];
    let folder = secrets_folder(path);
    for secret in imported.secrets.iter().filter(|_| !arguments.include_secrets) {
        files.extend(secret.expose().map(|text| FileToWrite {
            mode: FileMode::Private,
            ..FileToWrite::secret(folder.join(&secret.file), text)
        }));
    }
    if arguments.generate.is_some() {
        files.extend(service::files(path, imported));
    }
    files
}

/// Writes all requested files or none, after checking that none of them exists.
fn save(configuration: &str, imported: &ImportedConfig, arguments: &ImportArgs) -> Result<(), Error> {
    let (mut files, mut folders) = (Vec::new(), Vec::new());
    if let Some(path) = &arguments.output {
        files = output_files(path, configuration, imported, arguments);
        // The directory is also needed for secrets that the user must fill in.
        let has_secrets = !arguments.include_secrets && !imported.secrets.is_empty();
        folders.extend(has_secrets.then(|| secrets_folder(path)));
        folders.extend(arguments.generate.is_some().then(|| service::folder(path)));
    }
    let report = arguments.report.as_ref().map(|path| {
        FileToWrite::usual(
            path.clone(),
            format!("{}{}", heading(imported, &arguments.files), imported.report()),
        )
        .without_backup()
    });

    let inputs: Vec<PathBuf> = arguments.files.iter().filter_map(|path| path.canonicalize().ok()).collect();
    let is_input = |file: &&FileToWrite| inputs.contains(&real_path(&file.path));
    if let Some(input) = files.iter().chain(&report).find(is_input) {
        let message = format!("`{}` is one of the imported files; nothing was written", input.path.display());
        return Err(Diagnostic::without_location(message).with_hint("choose another name").into());
    }

    let mut outputs = files.iter().map(|file| &file.path).chain(&folders);
    if let Some(report) = &arguments.report
        && outputs.any(|path| real_path(path) == real_path(report))
    {
        let message =
            format!("both `--output` and `--report` would write `{}`; nothing was written", report.display());
        return Err(Diagnostic::without_location(message)
            .with_hint("choose another name for the report")
            .into());
    }

    let _lock = arguments.output.as_deref().and_then(lock_directory);
    let mut protected = files.iter().chain(report.iter().filter(|report| !is_earlier_report(&report.path)));
    if let Some(existing) = protected.find(|file| !arguments.force && file.path.exists()) {
        let message = format!("`{}` already exists; nothing was written", existing.path.display());
        return Err(Diagnostic::without_location(message).with_hint("use `--force` to overwrite it").into());
    }

    let new_folders: Vec<&PathBuf> = folders.iter().filter(|path| path.symlink_metadata().is_err()).collect();
    write_all(&folders, report, &files).inspect_err(|_| {
        for folder in new_folders {
            fs::remove_dir(folder).ok();
        }
    })
}

/// The absolute path of a file that need not exist, without links and `..` in the part that exists.
fn real_path(path: &Path) -> PathBuf {
    let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let resolve = |start: &Path| Some(start.canonicalize().ok()?.join(path.strip_prefix(start).ok()?));
    path.ancestors().find_map(resolve).unwrap_or_else(|| path.clone())
}

/// Waits until no other import writes next to this file. `None` on systems that cannot lock a directory.
fn lock_directory(path: &Path) -> Option<fs::File> {
    let path = std::path::absolute(path).ok()?;
    let directory = path.ancestors().skip(1).find_map(|directory| fs::File::open(directory).ok())?;
    directory.lock().ok()?;
    Some(directory)
}

/// Whether a file is empty, or the report of an earlier import.
fn is_earlier_report(path: &Path) -> bool {
    let mut start = Vec::new();
    path.is_file()
        && fs::File::open(path)
            .and_then(|file| file.take(REPORT_TITLE.len() as u64).read_to_end(&mut start))
            .is_ok()
        && REPORT_TITLE.as_bytes().starts_with(&start)
}

fn write_all(folders: &[PathBuf], report: Option<FileToWrite>, files: &[FileToWrite]) -> Result<(), Error> {
    for folder in folders {
        create_private_directory(folder)?;
    }

    // The configuration is written last, so that its secrets always exist.
    let ordered: Vec<FileToWrite> = report.into_iter().chain(files.iter().rev().cloned()).collect();
    output_file::write(&ordered).map_err(|FileError { path, error }| io_error("write", &path, &error))?;

    #[cfg(unix)]
    dynflare_install::service::share_files(&files.iter().map(|file| file.path.clone()).collect::<Vec<_>>());
    Ok(())
}

/// Creates a directory that only the owner can access, unless it exists.
fn create_private_directory(folder: &Path) -> Result<(), Error> {
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    Ok(builder.create(folder).map_err(|cause| io_error("create the directory", folder, &cause))?)
}

fn heading(imported: &ImportedConfig, files: &[PathBuf]) -> String {
    let line =
        |(index, path): (usize, &PathBuf)| format!("{}{}\n", display_path(path), imported.tool_names(index));
    let list: String = files.iter().enumerate().map(line).collect();
    format!("{REPORT_TITLE}\n{list}\n")
}

/// Prints the configuration to standard output and the report to standard error.
fn print_result(imported: &ImportedConfig, configuration: &str, arguments: &ImportArgs, output: &Output) {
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
    if let Some(next) = next(imported, arguments) {
        output.line(&format!("\n{next}"));
    }

    let is_lost =
        |finding: &ImportFinding| finding.kind == ImportFindingKind::Lost && finding.affects_records;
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
        ("These files already exist and will be used. Check that they contain these secrets:", &existing),
    ] {
        if !secrets.is_empty() {
            output.error(&format!("\n{heading}"));
        }
        for secret in secrets {
            let kind = if secret.expose().is_some() { "the value at " } else { "" };
            output.error(&format!("  {}: {kind}{}", secret_path(secret, arguments).display(), secret.origin));
        }
    }
    if missing.iter().any(|secret| secret.expose().is_some()) {
        output.error("hint: use --output FILE to write these files, or --include-secrets to keep the secrets in the configuration");
    }
}

/// The file from which the new configuration reads a secret.
fn secret_path(secret: &ExtractedSecret, arguments: &ImportArgs) -> PathBuf {
    let path = arguments.output.as_deref().filter(|_| !arguments.include_secrets);
    path.map_or_else(|| PathBuf::from(DEFAULT_DIR), secrets_folder).join(&secret.file)
}

/// Whether the imported files lack a secret, but its file exists. It can be from an import of another account.
fn is_in_existing_file(secret: &ExtractedSecret, arguments: &ImportArgs) -> bool {
    secret.expose().is_none() && secret_path(secret, arguments).exists()
}

/// Prints the hint with the next commands. It only recommends the service if the user has nothing to correct.
fn print_next_hint(imported: &ImportedConfig, arguments: &ImportArgs, output: &Output) {
    let (Some(path), None) = (&arguments.output, &arguments.generate) else { return };
    let config = format!("--config {}", quote_path(path));

    let needs_action =
        |finding: &ImportFinding| finding.affects_records || finding.kind == ImportFindingKind::Missing;
    if imported.findings.iter().any(needs_action) {
        output.error(&format!("hint: resolve the remarks above, then {}", check_advice(path)));
        return;
    }
    output.error(&format!("hint: {}", check_advice(path)));
    if cfg!(unix) {
        output.error(&format!("hint: to start the service, run `sudo dynflare service install {config}`"));
    }
}

fn check_advice(path: &Path) -> String {
    let config = format!("--config {}", quote_path(path));
    format!("run `dynflare check {config}` and `dynflare plan {config}`")
}

/// Prints what the user must still do before the result passes `dynflare check`.
fn print_remaining_errors(errors: &[Diagnostic], arguments: &ImportArgs, output: &Output) {
    output.error("\nThe configuration is not complete yet:");
    report_errors(errors, output.format);

    if let Some(path) = &arguments.output {
        output.error(&format!(
            "hint: the files were kept; complete them as described above, then {}",
            check_advice(path)
        ));
    }
}

/// Prints why the import has failed. Without `--output`, it prints the configuration, so that the user can correct it.
fn print_failure(imported: &ImportedConfig, configuration: &str, arguments: &ImportArgs, output: &Output) {
    if arguments.output.is_none() {
        output.line(configuration.trim_end());
    }
    print_report(imported, arguments, output);

    output.error(&format!("\nerror: {}, so no file was written", failure_cause(imported)));
    if imported.records > 0 && arguments.output.is_some() {
        output.error(
            "hint: correct the other client's file, or print the result without `--output` and correct that",
        );
    }
}

fn failure_cause(imported: &ImportedConfig) -> &'static str {
    if imported.records == 0 { "found no records" } else { "the result is invalid" }
}

fn print_report(imported: &ImportedConfig, arguments: &ImportArgs, output: &Output) {
    let report = if arguments.report.is_some() { imported.report() } else { imported.short_report() };
    if !report.is_empty() {
        output.error(&format!("\n{}", report.trim_end()));
    }
}

/// The instructions for the service.
fn next(imported: &ImportedConfig, arguments: &ImportArgs) -> Option<String> {
    let path = arguments.output.as_deref().filter(|_| arguments.generate.is_some())?;
    Some(service::next_steps(path, imported))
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
            "why": finding.reason,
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
    let (errors, next) = match outcome {
        Outcome::Complete => ([].as_slice(), next(imported, arguments)),
        Outcome::Incomplete(errors) => (errors.as_slice(), next(imported, arguments)),
        Outcome::Failed => ([].as_slice(), None),
    };

    json!({
        "from": imported.tools.iter().flatten().map(|tool| tool.word()).collect::<Vec<_>>(),
        "configuration": configuration,
        "records": imported.records,
        "secrets": imported.secrets.iter().map(secret_json).collect::<Vec<_>>(),
        "findings": imported.findings.iter().map(finding_json).collect::<Vec<_>>(),
        "remaining": errors.iter().map(Diagnostic::to_json).collect::<Vec<_>>(),
        "next": next,
        "exit": outcome.exit().code(),
    })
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
        let hint = "\n  hint: run `sudo cat /etc/ddclient.conf | dynflare import -` with your other options";
        assert!(text.ends_with(hint), "{text}");
        assert!(!message("/etc/ddclient.conf", io::ErrorKind::NotFound).contains("sudo"));
    }
}
