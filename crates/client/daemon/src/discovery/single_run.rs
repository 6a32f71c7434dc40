//! Apps in a single run, such as `dynflare plan`.

use crate::discovery::{
    AppListing, empty_platform_note, note_listings, open, quote_labels, silent_platform,
};
use dynflare_config::Settings;
use dynflare_core::Timestamp;
use dynflare_core::saved_state::SavedState;
use dynflare_messages::problem::Problem;
use dynflare_net::Network;
use dynflare_report::status::DaemonProblem;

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
