//! Whether the errors of a configuration also stop the runs from cron, which can have other
//! variables, options and rights than `status`.

use dynflare_config::{
    self as config, ConfigArguments, Diagnostic, Environment, MissingFile, SecretsToRead,
};
use dynflare_core::Timestamp;
use dynflare_report::status::DaemonProblem;
use std::fs::File;
use std::path::Path;
use std::time::UNIX_EPOCH;

/// The problem for the status.
pub(super) fn find(
    file: &Path,
    errors: &[Diagnostic],
    last_run: Option<Timestamp>,
) -> Option<DaemonProblem> {
    // Opening a pipe would wait.
    if !file.is_file() || File::open(file).is_err() {
        return None;
    }

    let is_in_file =
        |error: &&Diagnostic| error.location.as_ref().is_none_or(|at| at.file().is_some());
    let error = errors.iter().filter(is_in_file).min_by_key(|error| error.depends_on_run)?;
    let advice = error.hint().unwrap_or("correct the file");

    if !error.depends_on_run {
        let hint = format!("{advice} (`dynflare check` shows all errors)");
        let problem =
            DaemonProblem::new("the configuration is invalid", error.sentence(), Some(&hint));
        return Some(DaemonProblem { is_failure: true, ..problem });
    }

    // A later run proves that it has had the missing settings.
    if last_change(file)? <= last_run? {
        return None;
    }
    let title = "the changed configuration only works with additional environment variables or \
                 arguments";
    let hint = format!("unless your cron job sets them, {advice}");
    Some(DaemonProblem {
        is_warning: true,
        ..DaemonProblem::new(title, error.sentence(), Some(&hint))
    })
}

/// The problem if a secret's file was moved or deleted. The runs then fail before they can save
/// anything, so the last result would still look good.
pub(super) fn find_missing_secret(
    file: &Path,
    environment: &Environment,
    arguments: &ConfigArguments,
    last_run: Option<Timestamp>,
) -> Option<DaemonProblem> {
    if !file.is_file() {
        return None;
    }
    let mut arguments = arguments.clone();
    arguments.set_config(Some(file.to_owned()));

    // Removing a file changes its folder. A later run proves that the crontab supplies the secret.
    let is_needed = |missing: &&MissingFile| {
        let removed = std::path::absolute(&missing.path).ok();
        let removed = removed.and_then(|path| path.ancestors().find_map(last_change));
        removed.is_none_or(|removed| last_run.is_none_or(|run| run <= removed))
    };
    let problem = |secrets, title| {
        let files = config::missing_secret_files(environment, &arguments, secrets);
        let error = &files.iter().find(is_needed)?.error;
        Some(DaemonProblem::new(title, error.sentence(), error.hint()))
    };
    if let Some(problem) =
        problem(SecretsToRead::ReadRecords, "a file with a token or password is missing")
    {
        return Some(DaemonProblem { is_failure: true, ..problem });
    }

    // A run still updates the records without such a target.
    let problem = problem(SecretsToRead::Notifications, "a notification target cannot be used")?;
    Some(DaemonProblem { is_warning: true, ..problem })
}

/// When a file or a folder was last changed.
fn last_change(path: &Path) -> Option<Timestamp> {
    let modified = path.metadata().ok()?.modified().ok()?;
    Some(Timestamp::from_secs(modified.duration_since(UNIX_EPOCH).ok()?.as_secs()))
}
