//! Reads what the last run has saved in a state directory.

use crate::status::records_of;
use dynflare_check::last_run::LastRunRecords;
use dynflare_config::Settings;
use dynflare_config::following::{FollowEffect, SavedFollowers};
use dynflare_core::Timestamp;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::state_file::{self, LoadedState, StateFileWarning};
use dynflare_messages::record::RecordIdentity;
use dynflare_notify::losses::MessageLosses;
use dynflare_report::address_notes::{self, AddressNote, LookedUpRecords};
use dynflare_report::follow_status::FollowStatus;
use dynflare_report::history;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::left_behind::{self, LeftBehindNote};
use dynflare_report::status::{DaemonProblem, DaemonStatus};
use itertools::Itertools;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The state that the last run saved.
#[derive(Default)]
pub(super) struct LastRun {
    /// The time of the last run, if it is known.
    pub(super) at: Option<Timestamp>,
    pub(super) records: LastRunRecords,
    pub(super) problems: Vec<DaemonProblem>,
    pub(super) other_addresses: Vec<AddressNote>,
    pub(super) left_behind: Option<LeftBehindNote>,
    pub(super) following: FollowStatus,
    /// The configuration file, if the saved records are all from one.
    pub(super) job_file: Option<PathBuf>,
    /// Whether its process has ended properly, and neither hangs nor has crashed.
    pub(super) has_ended: bool,
    /// Why the saved state cannot be read.
    pub(super) warning: Option<StateFileWarning>,
}

impl LastRun {
    pub(super) fn read(folder: &Path, settings: Option<&Settings>) -> Self {
        let LoadedState { mut saved_state, warning, .. } = state_file::load_read_only(folder);
        // `dynflare history` reports why a history cannot be read.
        let mut history = history::read(folder).unwrap_or_default();
        let now = dynflare_engine::now();
        let at = state_file::last_run(folder, &saved_state, now);
        let effect = FollowEffect::of_saved_jobs(settings, saved_state.unlisted());
        let following = FollowStatus::new(effect, settings, &saved_state);
        let settings = settings.filter(|_| at.is_some());
        let configured = settings.map(records_of);

        // An empty list proves nothing: the records may be arguments in a crontab. But the record
        // of an ended app must not look up to date.
        let settings = settings.filter(|settings| {
            settings.all_records().next().is_some()
                || !settings.stranded_records(&saved_state).is_empty()
        });
        if let Some(settings) = settings {
            address_notes::saving::note_earlier_removals(&mut saved_state, settings, Some(folder));
        }

        if saved_state.unlisted().following().was_on {
            hide_following_hostnames(&mut saved_state, &mut history.events, settings);
        }

        let jobs = saved_state.entries().filter_map(|(key, _)| saved_state.job(key));
        let job_file = jobs.map(|job| job.file.as_deref()).all_equal_value().ok().flatten();
        let records = LastRunRecords::new(&saved_state, history.events, configured.as_ref());
        let mut problems = records.general_problems(at);
        problems.extend(MessageLosses::read(Some(folder)).warnings(now));
        Self {
            at,
            job_file: job_file.map(PathBuf::from),
            has_ended: !may_have_daemon(folder),
            records,
            problems,
            other_addresses: address_notes::find(&saved_state, settings, &LookedUpRecords::new()),
            left_behind: left_behind::find(&saved_state, settings),
            following,
            warning,
        }
    }

    pub(super) fn status(&self) -> DaemonStatus {
        DaemonStatus {
            problems: self.problems.clone(),
            other_addresses: self.other_addresses.clone(),
            left_behind: self.left_behind.clone(),
            following: self.following.clone(),
            ..self.records.status(self.at)
        }
    }
}

/// The hostnames that follow because of `update_unlisted` get no rows. Most of them are only in the
/// history, but the state knows those that have left the configuration.
fn hide_following_hostnames(
    state: &mut SavedState,
    history: &mut Vec<HistoryEvent>,
    settings: Option<&Settings>,
) {
    if let Some(followers) = settings.and_then(|settings| SavedFollowers::new(settings, state)) {
        let following = state.entries().filter(|(key, entry)| followers.needs_no_note(key, entry));

        for key in following.map(|(key, _)| key.clone()).collect_vec() {
            state.reset_record(&key, &SavedState::default());
        }
    }

    let saved =
        state.entries().map(|(key, _)| key).chain(state.incidents().all().map(|(key, _)| key));
    let saved: BTreeSet<RecordIdentity> = saved.map(RecordIdentity::from).collect();
    history.retain(|event| event.record.as_ref().is_none_or(|record| saved.contains(record)));
}

/// A daemon removes its socket when it is stopped.
fn may_have_daemon(folder: &Path) -> bool {
    folder.join(dynflare_daemon::control::NAME).exists()
}
