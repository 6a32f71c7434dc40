//! Apps in a single run, such as `dynflare plan`.

use crate::discovery::{
    AppListing, empty_platform_note, note_listings, note_silent_platforms, open, quote_labels,
    silent_platform,
};
use dynflare_config::{DiscoverySettings, Settings};
use dynflare_core::Timestamp;
use dynflare_core::desired::apps::AppNeed;
use dynflare_core::failure::problem::ProblemKey;
use dynflare_core::saved_state::SavedState;
use dynflare_messages::problem::Problem;
use dynflare_net::Network;
use dynflare_report::status::DaemonProblem;
use std::collections::BTreeSet;

/// What has gone wrong in the search for apps.
#[derive(Debug, Default)]
pub struct AppProblems {
    /// The platforms that did not answer.
    pub failures: Vec<DaemonProblem>,
    /// A message for each problem of an app.
    pub notes: Vec<String>,
    /// A message for each app that has stopped since the last run.
    pub stops: Vec<String>,
    /// A note for each platform without a name in the domains.
    pub empty_platforms: Vec<Problem>,
}

impl AppProblems {
    /// Saves whether the search of an update has failed. The history gets that after as many runs as
    /// a failing record needs for its alarm.
    pub fn save(&self, settings: &Settings, state: &mut SavedState, now: Timestamp) {
        // Another job with the same state directory may have discovery.
        if settings.discovery.is_none() {
            return;
        }

        let age = note_silent_platforms(&self.failures, state, now);
        if age.is_some_and(|age| age.checks >= settings.general.failing_after.value) {
            state.problems.note_reported(&ProblemKey::Discovery);
        }
    }
}

/// Asks all platforms at the same time, notes their apps in the saved state, and adds the records
/// to the settings.
pub async fn find_apps(
    settings: &mut Settings,
    network: &Network,
    state: &mut SavedState,
    now: Timestamp,
) -> AppProblems {
    let Some(discovery) = settings.discovery.clone() else { return AppProblems::default() };
    let cleaner = settings.cleaner();
    let answers = discovery.platforms.iter().map(|platform| {
        let connection = open(platform, network);
        (platform, tokio::spawn(async move { connection?.list().await }))
    });
    let (mut listings, mut problems) = (Vec::new(), AppProblems::default());
    for (platform, answer) in answers.collect::<Vec<_>>() {
        let id = platform.id();
        let answer =
            answer.await.unwrap_or_else(|_| Err("an internal error interrupted it".to_owned()));
        let mut listing = answer.unwrap_or_else(|reason| {
            problems.failures.push(silent_platform(platform, &cleaner.clean(&reason)));
            AppListing { is_outdated: true, ..AppListing::default() }
        });
        // Every run has a new connection, so only an empty answer points to a restart.
        listing.process.may_have_restarted =
            listing.groups.is_empty() && listing.can_hide_restart(platform);
        problems
            .empty_platforms
            .extend(empty_platform_note(&discovery, platform, &listing, &cleaner));
        listings.push((id, listing));
    }
    let listings: Vec<_> =
        listings.iter().map(|(id, listing)| (id.as_str(), listing, now)).collect();
    let notes = note_listings(settings, state, &listings);
    let option_problems = settings.set_apps(state);

    let quote = |message: &String| quote_labels(message, &cleaner);
    problems.notes = notes.problems.iter().chain(&option_problems).map(quote).collect();
    problems.stops = notes.stops.iter().map(quote).collect();
    problems
}

/// Forgets the names of apps that have ended, after a round has deleted their records. Records that
/// existed before are kept, so `is_done` also counts: whether a record, by its position in the
/// settings, is as desired. Returns whether the records of apps have changed.
pub fn forget_deleted_names(
    settings: &Settings,
    state: &mut SavedState,
    is_done: impl Fn(usize) -> bool,
) -> bool {
    let Some(DiscoverySettings { grace, .. }) = settings.discovery else { return false };
    let before = state.apps.clone();
    state.forget_ended_apps(grace);
    let requests = state.apps.requests(grace);

    let mut done = BTreeSet::new();
    let mut open = BTreeSet::new();
    let mut has_deleted_unwanted = false;
    for (index, record) in settings.records.iter().enumerate().filter(|(_, one)| one.has_ended()) {
        // The app still has the name, but the configuration no longer wants this record.
        if requests.get(record.name()).is_some_and(|request| request.need != AppNeed::Ended) {
            has_deleted_unwanted |= state.managed_values(&record.account_rrset_key()).is_empty();
        } else if is_done(index) {
            done.insert(record.name());
        } else {
            open.insert(record.name());
        }
    }

    for name in done.difference(&open) {
        state.apps.forget_ended(name, grace);
    }
    state.apps != before || has_deleted_unwanted
}
