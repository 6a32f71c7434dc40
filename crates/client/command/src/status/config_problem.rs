//! Whether the errors of a configuration also stop the runs from cron, which can have other
//! variables, options and rights than `status`.

use dynflare_config::Diagnostic;
use dynflare_report::status::DaemonProblem;
use std::fs::File;
use std::path::Path;
use std::time::UNIX_EPOCH;

/// The problem for the status. `last_run` is in seconds since 1970-01-01 UTC.
pub(super) fn find(
    file: &Path,
    errors: &[Diagnostic],
    last_run: Option<u64>,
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
    let changed = file.metadata().ok()?.modified().ok()?.duration_since(UNIX_EPOCH).ok()?;
    if changed.as_secs() <= last_run? {
        return None;
    }
    let title = "the changed configuration only works with further variables or options";
    let hint = format!("unless your crontab has them, {advice}");
    Some(DaemonProblem {
        is_warning: true,
        ..DaemonProblem::new(title, error.sentence(), Some(&hint))
    })
}
