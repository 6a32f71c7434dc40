//! Tells a record that has left this configuration from one of another job with the same state.
//!
//! Two jobs that both have their records in variables look like one job whose variables have
//! changed. Their records get the note until the user keeps them, and its hint allows for that.
//!
//! A record belongs to another job if it was last checked with another file, as an argument, or
//! with variables instead of the file. Earlier versions drop this fact when they write the state,
//! so the note appears until the other job has run once.

use dynflare_config::record::RecordDefinition;
use dynflare_config::{Origin, RecordSettings, Settings};
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::{RecordJob, SavedState};
use dynflare_messages::container;
use std::path::Path;

/// The job that has this record. `None` if an argument only selects it from the configuration.
pub(super) fn of_record(record: &RecordSettings, settings: &Settings) -> Option<RecordJob> {
    let job = of_settings(settings);
    (!job.is_argument || record.definition == RecordDefinition::NewName).then_some(job)
}

fn of_settings(settings: &Settings) -> RecordJob {
    let file = match &settings.records_origin {
        Origin::File { path, .. } => Some(Path::new(&**path)),
        Origin::Default => settings.config_file(),
        Origin::Variable(_) | Origin::Argument(_) => None,
    };
    RecordJob {
        file: file.and_then(absolute_text),
        is_argument: matches!(settings.records_origin, Origin::Argument(_)),
    }
}

/// A path as the state has it.
pub(super) fn absolute_text(path: &Path) -> Option<String> {
    Some(std::path::absolute(path).ok()?.display().to_string())
}

/// Whether this is not the job of these settings. A file can have several paths.
pub(super) fn is_other(job: &RecordJob, settings: &Settings) -> bool {
    // The daemon of a container has the state directory to itself. If a record came from `RECORDS`
    // and there is a file now, the user has switched to the web UI, and nothing updates the record.
    if container::has_daemon() && !job.is_argument {
        return false;
    }

    let own = of_settings(settings);
    // While Home Assistant's Configuration tab has hostnames, no note can be dismissed. A hostname
    // that the user has deleted from that list therefore gets none.
    if container::is_home_assistant() {
        return own.is_argument;
    }

    let real_path = |job: &RecordJob| Path::new(job.file.as_ref()?).canonicalize().ok();

    *job != own && real_path(job).is_none_or(|path| Some(path) != real_path(&own))
}

/// Whether another job may update a record that these settings lack.
pub fn may_have_other_job(key: &AccountRrSetKey, state: &SavedState, settings: &Settings) -> bool {
    if container::has_daemon() {
        return false;
    }
    matches!(settings.records_origin, Origin::Variable(_))
        || state.job(key).is_none_or(|job| is_other(job, settings))
}
