//! Asks platforms such as Docker which names their apps request.
//!
//! A [`AppPlatform`] translates between its API and [`AppListing`]. It decides nothing:
//! [`dynflare_core::desired::apps`] decides which records exist, and [`Settings::set_apps`] creates
//! them like configured records. The daemon watches the platforms in `daemon::trigger::apps`, and a
//! single run asks them once ([`find_apps`]).
//!
//! To add a platform, add a variant to [`PlatformSettings`], and a file here that implements
//! [`AppPlatform`].
//!
//! [`Settings::set_apps`]: dynflare_config::Settings::set_apps

mod api;
mod caddy;
mod docker;
mod kubernetes;
pub mod labels;
pub mod nginx;
mod notes;
mod silent_platform;
mod single_run;
mod traefik;

use api::PlatformApi;
use async_trait::async_trait;
use dynflare_config::{DiscoverySettings, PlatformSettings, RecordSettings, Settings};
use dynflare_core::Timestamp;
use dynflare_core::desired::TakeoverPolicy;
use dynflare_core::desired::apps::{
    AppNameList, AppNeed, PlatformAnswer, PlatformProcess, RequestedName,
};
use dynflare_core::name::DomainName;
use dynflare_core::saved_state::SavedState;
use dynflare_messages::clean::Cleaner;
use dynflare_net::Network;
pub(crate) use notes::{empty_platform_note, quote_labels};
use serde_json::Value;
pub(crate) use silent_platform::silent_platform;
pub use single_run::{AppProblems, find_apps};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// How often a platform without events is asked.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// An app, and the names that it requests.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct App {
    /// The app, for messages: `container web`.
    pub title: String,
    /// The names, as the user wrote them.
    pub names: Vec<String>,
    /// Record options such as `ttl`, as text.
    pub options: BTreeMap<String, String>,
    /// Whether the names were written for a DNS client. The other ones, such as the hosts of a
    /// reverse proxy, may also be outside of the allowed domains.
    pub is_explicit: bool,
    /// Messages about invalid labels.
    pub problems: Vec<String>,
    /// Why the names get no new records.
    pub obstacle: Option<AppObstacle>,
}

/// Why the names of an app get no new records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AppObstacle {
    /// The app does not work, for this reason. The error may soon be corrected, so existing records
    /// are kept.
    Inactive(&'static str),
    /// The names should lead to this target instead of this machine, also if other apps have them.
    Target(String),
}

/// All apps of a platform, or of one part of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AppGroup {
    /// The part that the list covers, such as a kind of objects. Empty for the whole platform.
    pub part: String,
    /// The apps.
    pub apps: Vec<App>,
}

/// The answer of a platform.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AppListing {
    /// The apps.
    pub groups: Vec<AppGroup>,
    /// Whether the missing groups are empty. Otherwise, they are unknown, so nothing happens to
    /// their records.
    pub has_all_groups: bool,
    /// Shows whether the platform has restarted.
    pub process: PlatformProcess,
    /// Whether the platform has failed since this answer, or has never answered.
    pub is_outdated: bool,
    /// The files that were read, if none of them has a name.
    pub searched_files: Vec<String>,
}

impl AppListing {
    /// A listing with all groups.
    fn complete(groups: Vec<AppGroup>, process: PlatformProcess) -> Self {
        Self { groups, has_all_groups: true, process, ..Self::default() }
    }

    /// Whether a restart of the platform before this connection would have gone unnoticed.
    pub(crate) fn can_hide_restart(&self, platform: &PlatformSettings) -> bool {
        match platform {
            PlatformSettings::Caddy(_)
            | PlatformSettings::Nginx(_)
            | PlatformSettings::Traefik(_) => self.process.start.is_none(),
            // systemd keeps the socket while Docker restarts.
            PlatformSettings::Docker(_) => true,
            // The API server lists the objects in its database, which also contains this program's
            // pod.
            PlatformSettings::Kubernetes(_) => false,
        }
    }

    /// The names that should lead to another target.
    pub(crate) fn redirected_names(&self) -> impl Iterator<Item = &String> {
        let apps = self.groups.iter().flat_map(|group| &group.apps);
        let apps = apps.filter(|app| matches!(app.obstacle, Some(AppObstacle::Target(_))));
        apps.flat_map(|app| &app.names)
    }
}

/// The connection to a platform. It is dropped after an error, and opened again later.
#[async_trait]
pub trait AppPlatform: Send {
    /// Returns all apps.
    async fn list(&mut self) -> Result<AppListing, String>;

    /// Waits until the apps may differ from the last list. The caller sets a time limit.
    async fn changed(&mut self) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Prepares the connection to a platform.
pub(crate) fn open(
    settings: &PlatformSettings,
    network: &Network,
) -> Result<Box<dyn AppPlatform>, String> {
    let api = |server| PlatformApi::new(network, server);
    Ok(match settings {
        PlatformSettings::Caddy(server) => Box::new(caddy::Caddy::new(api(server))),
        PlatformSettings::Docker(server) => Box::new(docker::Docker::new(api(server))),
        PlatformSettings::Kubernetes(cluster) => {
            Box::new(kubernetes::Kubernetes::new(network, cluster)?)
        }
        PlatformSettings::Nginx(folder) => Box::new(nginx::Nginx::new(folder)),
        PlatformSettings::Traefik(server) => Box::new(traefik::Traefik(api(server))),
    })
}

/// The items of a JSON array. Any other value has none.
fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// The messages about the answers of the platforms.
#[derive(Debug, Default)]
pub(crate) struct ListingNotes {
    /// The problems of apps, which each answer repeats.
    pub(crate) problems: BTreeSet<String>,
    /// The apps that have stopped since the previous answers.
    pub(crate) stops: Vec<String>,
}

/// Notes the last answers of all platforms in the saved state, and returns a message for each
/// problem and each app that has stopped. Each answer has the identifier of its platform, and its
/// time.
pub(crate) fn note_listings(
    settings: &Settings,
    state: &mut SavedState,
    listings: &[(&str, &AppListing, Timestamp)],
) -> ListingNotes {
    let Some(discovery) = &settings.discovery else { return ListingNotes::default() };
    let redirected = listings.iter().flat_map(|(_, listing, _)| listing.redirected_names());
    let redirected = redirected.filter(|_| discovery.takeover == TakeoverPolicy::Forbidden);
    let redirected: BTreeSet<DomainName> =
        redirected.filter_map(|text| discovery.parse_name(text).ok()?).collect();
    let (before, mut problems) = (state.apps.requests(discovery.grace), BTreeSet::new());
    for (platform, listing, time) in listings {
        let mut answer =
            PlatformAnswer { process: listing.process.clone(), ..PlatformAnswer::default() };
        for AppGroup { part, apps } in &listing.groups {
            let mut names = requested_names(discovery, apps, &mut answer.inactive, &mut problems);
            names.retain(|request| !redirected.contains(&request.name));
            if !listing.is_outdated {
                answer.lists.push(AppNameList { part: part.clone(), names });
            }
        }
        answer.has_all_groups = listing.has_all_groups && !listing.is_outdated;
        answer.process.may_have_restarted |= listing.is_outdated && listing.process.start.is_none();
        state.apps.note_answer(platform, &answer, *time, discovery.grace);
        note_labelled_names(discovery, state, platform, listing);
    }
    settings.retain_app_names(&mut state.apps);
    let latest = listings.iter().map(|(.., time)| *time).max();
    dynflare_check::apps::forget_excluded(
        settings,
        state,
        latest.unwrap_or_else(dynflare_engine::now),
    );
    state.forget_ended_apps(discovery.grace);
    let requested = state.apps.requests(discovery.grace);
    let configured: BTreeSet<&DomainName> =
        settings.known_records().map(RecordSettings::name).collect();
    if let Some(now) = latest {
        state.forget_deleted_records(now, |name| {
            configured.contains(name) || requested.contains_key(name)
        });
    }

    let mut stops = Vec::new();
    for (name, request) in &requested {
        let was_running = before.get(name).is_some_and(|before| before.need == AppNeed::Running);
        if was_running && request.need == AppNeed::Stopped {
            stops.extend(notes::stop_note(discovery, state, name, &request.app));
        }
    }
    ListingNotes { problems, stops }
}

/// Notes which names come from labels, because other rules apply to the sites of a reverse proxy.
fn note_labelled_names(
    discovery: &DiscoverySettings,
    state: &mut SavedState,
    platform: &str,
    listing: &AppListing,
) {
    for AppGroup { part, apps } in &listing.groups {
        let labelled = apps.iter().filter(|app| app.is_explicit);
        for text in labelled.flat_map(|app| &app.names) {
            if let Ok(name) = allowed_name(discovery, text) {
                state.apps.note_labelled(platform, part, name);
            }
        }
    }
}

/// The names that apps request. Adds those of inactive apps, and a message for each problem.
fn requested_names(
    settings: &DiscoverySettings,
    apps: &[App],
    inactive: &mut BTreeSet<DomainName>,
    problems: &mut BTreeSet<String>,
) -> Vec<RequestedName> {
    let mut names = Vec::new();
    for app in apps {
        let title = Cleaner::default().excerpt(&app.title);
        problems.extend(app.problems.iter().map(|problem| format!("{title}: {problem}")));
        for text in &app.names {
            let problem = match (allowed_name(settings, text), &app.obstacle) {
                (Ok(name), None) => {
                    let options = app.options.clone();
                    names.push(RequestedName { name, app: title.clone(), options });
                    continue;
                }
                (Ok(name), Some(AppObstacle::Inactive(reason))) => {
                    inactive.insert(name);
                    format!("gets no new record, because {reason}")
                }
                (Ok(_), Some(AppObstacle::Target(target))) => {
                    format!(
                        "gets no record, because `target` requests `{target}` instead of this \
                         machine's IP address"
                    )
                }
                (Err(problem), _) if app.is_explicit => problem,
                (Err(_), _) => continue,
            };
            problems.insert(format!("{title}: `{text}` {problem}"));
        }
    }
    names
}

/// Parses a name that apps may have. The error continues a sentence that begins with the name.
fn allowed_name(settings: &DiscoverySettings, text: &str) -> Result<DomainName, String> {
    match settings
        .parse_name(text)
        .map_err(|reason| format!("is not a valid hostname: {reason}"))?
    {
        Some(name) if settings.is_excluded(&name) => {
            Err("gets no record, because it is in `exclude` of `[discovery]`".to_owned())
        }
        Some(name) => Ok(name),
        None => Err(format!(
            "gets no record, because `[discovery]` only allows hostnames in {}",
            settings.domain_names().join(", ")
        )),
    }
}
