//! Writes the files of an import: all of them or none.

use crate::import::{Error, ImportArgs, display_path, secrets_folder, service};
use dynflare_cli_common::output_file::{self, FileError, FileMode, FileToWrite};
use dynflare_config::Diagnostic;
use dynflare_import::ImportedConfig;
use dynflare_install::generate::absolute_path;
use dynflare_messages::shell::adapt_commands;
use dynflare_net::error::os_error_text;
use dynflare_net::files::atomic_file::make_directory;
use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

const REPORT_TITLE: &str = "Import report for";

fn io_error(action: &str, path: &Path, cause: &io::Error) -> Diagnostic {
    Diagnostic::without_location(format!(
        "cannot {action} `{}`: {}",
        path.display(),
        os_error_text(cause)
    ))
}

/// All files to write: the configuration, its secrets, and the service files.
pub(super) fn output_files(
    path: &Path,
    configuration: &str,
    imported: &ImportedConfig,
    arguments: &ImportArgs,
) -> Vec<FileToWrite> {
    // The configuration is private, too, because it contains user names and identifiers.
    let mut files = vec![FileToWrite::new(path.to_owned(), configuration, FileMode::Private)];
    let folder = secrets_folder(path);
    if !arguments.include_secrets {
        for secret in &imported.secrets {
            let Some(text) = secret.expose() else { continue };
            let file = FileToWrite::secret(folder.join(&secret.file), text);
            files.push(FileToWrite { mode: FileMode::Private, ..file });
        }
    }

    if arguments.generate.is_some() {
        files.extend(service::files(path, imported));
    }
    files
}

/// Writes all requested files or none, after checking that none of them exists.
pub(super) fn save(
    configuration: &str,
    imported: &ImportedConfig,
    arguments: &ImportArgs,
) -> Result<(), Error> {
    let mut files = Vec::new();
    let mut folders = Vec::new();
    if let Some(path) = &arguments.output {
        files = output_files(path, configuration, imported, arguments);
        // The directory is also needed for secrets that the user must fill in.
        let has_secrets = !arguments.include_secrets && !imported.secrets.is_empty();
        if has_secrets {
            folders.push(secrets_folder(path));
        }
        if arguments.generate.is_some() {
            folders.push(service::folder(path));
        }
    }
    let report = report_file(imported, arguments);
    check_distinct_paths(&files, &folders, report.as_ref(), arguments)?;

    let _lock = arguments.output.as_deref().and_then(lock_directory);
    let mut protected =
        files.iter().chain(report.iter().filter(|report| !is_earlier_report(&report.path)));
    if let Some(existing) = protected.find(|file| !arguments.force && file.path.exists()) {
        let message = format!("`{}` already exists; nothing was written", existing.path.display());
        return Err(Diagnostic::without_location(message)
            .with_hint("use `--force` to overwrite it")
            .into());
    }

    let new_folders: Vec<&PathBuf> =
        folders.iter().filter(|path| path.symlink_metadata().is_err()).collect();
    let result = write_all(&folders, report, &files);
    if result.is_err() {
        for folder in new_folders {
            fs::remove_dir(folder).ok();
        }
    }
    result
}

/// The file that `--report` requests.
fn report_file(imported: &ImportedConfig, arguments: &ImportArgs) -> Option<FileToWrite> {
    let path = arguments.report.clone()?;
    let text = heading(imported, &arguments.files) + &adapt_commands(&imported.report());
    Some(FileToWrite::usual(path, text).without_backup())
}

/// Fails if an output would replace an imported file, or if the report would replace another
/// output.
fn check_distinct_paths(
    files: &[FileToWrite],
    folders: &[PathBuf],
    report: Option<&FileToWrite>,
    arguments: &ImportArgs,
) -> Result<(), Error> {
    let inputs: Vec<PathBuf> =
        arguments.files.iter().filter_map(|path| path.canonicalize().ok()).collect();
    let is_input = |file: &&FileToWrite| inputs.contains(&real_path(&file.path));
    if let Some(input) = files.iter().chain(report).find(is_input) {
        let message =
            format!("`{}` is one of the imported files; nothing was written", input.path.display());
        return Err(Diagnostic::without_location(message)
            .with_hint("choose another file name")
            .into());
    }

    let mut outputs = files.iter().map(|file| &file.path).chain(folders);
    if let Some(report) = &arguments.report
        && outputs.any(|path| real_path(path) == real_path(report))
    {
        let message = format!(
            "both `--output` and `--report` would write `{}`; nothing was written",
            report.display()
        );
        return Err(Diagnostic::without_location(message)
            .with_hint("choose another file name for the report")
            .into());
    }
    Ok(())
}

/// The absolute path of a file that need not exist, without links and `..` in the part that exists.
fn real_path(path: &Path) -> PathBuf {
    let path = absolute_path(path);
    let resolve =
        |start: &Path| Some(start.canonicalize().ok()?.join(path.strip_prefix(start).ok()?));
    path.ancestors().find_map(resolve).unwrap_or_else(|| path.clone())
}

/// Waits until no other import writes next to this file. `None` on systems that cannot lock a
/// directory.
fn lock_directory(path: &Path) -> Option<fs::File> {
    let path = std::path::absolute(path).ok()?;
    let directory =
        path.ancestors().skip(1).find_map(|directory| fs::File::open(directory).ok())?;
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

fn write_all(
    folders: &[PathBuf],
    report: Option<FileToWrite>,
    files: &[FileToWrite],
) -> Result<(), Error> {
    for folder in folders {
        make_directory(folder).map_err(|cause| io_error("create the directory", folder, &cause))?;
    }

    // The configuration is written last, so that its secrets always exist.
    let ordered: Vec<FileToWrite> = report.into_iter().chain(files.iter().rev().cloned()).collect();
    output_file::write(&ordered)
        .map_err(|FileError { path, error }| io_error("write", &path, &error))?;

    #[cfg(unix)]
    dynflare_install::service::share_files(
        &files.iter().map(|file| file.path.clone()).collect::<Vec<_>>(),
    );
    Ok(())
}

fn heading(imported: &ImportedConfig, files: &[PathBuf]) -> String {
    let line = |(index, path): (usize, &PathBuf)| {
        format!("{}{}\n", display_path(path), imported.tool_names(index))
    };
    let list: String = files.iter().enumerate().map(line).collect();
    format!("{REPORT_TITLE}\n{list}\n")
}
