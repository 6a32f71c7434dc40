//! The names that apps request, such as containers with labels or the hosts of a reverse proxy.
//!
//! A platform reports a complete list for each group of its apps, such as all Ingresses of a
//! cluster. [`AppNames`] remembers the names, so that their records stay up to date while the
//! platform does not answer. Only a list in which a name is missing shows that its app has
//! stopped. If this has lasted for the grace period, the record is deleted.
//!
//! A group without a list is unknown, and nothing happens to its records. Apps may start and
//! stop in the meantime, so a stopped one then has some time to start again
//! ([`Absence::interrupted`]), and a running one is not confirmed.
//!
//! After a restart, a platform lists only the apps that it has loaded so far. A name that it
//! has not listed since then stays unknown while its group is empty. Otherwise, its grace period is
//! longer by the time that a start may take.
//!
//! A container can make its name private with a label, while a reverse proxy lists the same name.
//! The label disappears when the container stops, and the name would get the public address. So a
//! container's `source` and `proxied` are kept as long as another platform has the name.

use crate::Timestamp;
use crate::desired::record_policy::Absence;
use crate::name::DomainName;
use crate::serialization::map_changes::apply_changes;
#[cfg(feature = "serde")]
use crate::serialization::{is_default, rows};
use alloc::borrow::ToOwned;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

#[cfg(test)]
mod tests;

/// How long a platform may need to start all its apps: this many grace periods, within these
/// limits.
const START_PERIODS: u32 = 6;
const SHORTEST_START: Duration = Duration::from_secs(30);
const LONGEST_START: Duration = Duration::from_hours(1);

/// The first word in the identifiers of the platforms with containers.
const CONTAINER_PLATFORM: &str = "docker";

/// The options of a container that decide whether the public address is visible.
const LASTING_OPTIONS: [&str; 2] = ["proxied", "source"];

/// A name that an app requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestedName {
    /// The complete name.
    pub name: DomainName,
    /// The app, for messages: `container web`.
    pub app: String,
    /// Record options such as `ttl`, as text.
    pub options: BTreeMap<String, String>,
}

/// All names that the apps of one group request. A name that is missing is not requested any
/// more.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AppNameList {
    /// The group, within its platform. Empty if the platform has only one.
    pub part: String,
    /// The names.
    pub names: Vec<RequestedName>,
}

/// What an answer shows about the process of a platform.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PlatformProcess {
    /// A text that changes when the platform restarts, such as the time of its start. `None` if
    /// there is none.
    pub start: Option<String>,
    /// Whether the platform may have restarted since its last answer, although `start` does not
    /// show it.
    pub may_have_restarted: bool,
}

/// The answer of a platform. The default is that of a platform that does not answer.
#[derive(Clone, Debug, Default)]
pub struct PlatformAnswer {
    /// The names of the running apps.
    pub lists: Vec<AppNameList>,
    /// Whether the groups without a list are empty. Otherwise, they are unknown.
    pub has_all_groups: bool,
    /// The names of apps that exist but do not work, such as a router with an error. They count
    /// as unknown.
    pub inactive: BTreeSet<DomainName>,
    /// The process that has answered.
    pub process: PlatformProcess,
}

/// The names that apps request now or requested recently.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct AppNames(
    #[cfg_attr(feature = "serde", serde(with = "rows"))] BTreeMap<AppNameKey, SavedAppName>,
);

/// A name in the list of one group.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
struct AppNameKey {
    name: DomainName,
    group: String,
}

/// What is remembered about a name.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
struct SavedAppName {
    #[cfg_attr(feature = "serde", serde(rename = "service"))]
    app: String,
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    options: BTreeMap<String, String>,
    /// How long no app has requested the name.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    absence: Option<Absence>,
    /// Whether the last answer of the platform leaves it open if the app runs.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    unconfirmed: bool,
    /// The last known [`PlatformProcess::start`].
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    start: Option<String>,
    /// Whether the platform has restarted since it last listed the name.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    restarted: bool,
    /// Whether an annotation has the name, and not only the hosts of an object.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    annotated: bool,
}

/// What happens to the records of a name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AppRequest {
    /// The app that requests the name, or that requested it last.
    pub app: String,
    /// Record options such as `ttl`, as text.
    pub options: BTreeMap<String, String>,
    /// Whether an app needs the name.
    pub need: AppNeed,
}

/// Whether an app needs a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AppNeed {
    /// An app requests it.
    Running,
    /// Its app has stopped. The record stays as it is until the end of the grace period, and
    /// while its platform does not answer.
    Stopped,
    /// Its app has been stopped for the grace period. The record is deleted if Dynflare created
    /// it.
    Ended,
}

impl SavedAppName {
    fn listed(request: &RequestedName, process: &PlatformProcess) -> Self {
        Self {
            app: request.app.clone(),
            options: request.options.clone(),
            absence: None,
            unconfirmed: false,
            start: process.start.clone(),
            restarted: false,
            annotated: false,
        }
    }

    /// How long the name must be missing before its record is deleted.
    fn period(&self, grace: Duration) -> Duration {
        let start = grace.saturating_mul(START_PERIODS).clamp(SHORTEST_START, LONGEST_START);
        if self.restarted { grace.saturating_add(start) } else { grace }
    }

    fn need(&self, grace: Duration) -> AppNeed {
        match self.absence {
            None => AppNeed::Running,
            Some(absence)
                if !absence.left(self.period(grace)).is_zero() || absence.is_interrupted() =>
            {
                AppNeed::Stopped
            }
            Some(_) => AppNeed::Ended,
        }
    }

    /// Notes whether the platform has restarted.
    fn note_process(&mut self, process: &PlatformProcess, grace: Duration) {
        self.restarted |= process.may_have_restarted;
        if process.start.is_some() && self.start != process.start {
            (self.start, self.restarted) = (process.start.clone(), true);
            self.note_unknown(grace);
        }
    }

    fn note_unknown(&mut self, grace: Duration) {
        self.absence = self.absence.map(|known| known.interrupted(self.period(grace)));
        self.unconfirmed = true;
    }

    fn note_missing(&mut self, now: Timestamp, grace: Duration) {
        self.absence = Some(Absence::observed(self.absence, now, self.period(grace)));
    }
}

/// Whether an entry is that of a container with options that outlast it.
fn has_lasting_options(key: &AppNameKey, saved: &SavedAppName) -> bool {
    is_of_platform(&key.group, CONTAINER_PLATFORM)
        && LASTING_OPTIONS.iter().any(|option| saved.options.contains_key(*option))
}

/// The identifier of a group.
fn group_id(platform: &str, part: &str) -> String {
    if part.is_empty() { platform.to_owned() } else { [platform, part].join(" ") }
}

/// Whether a group belongs to this platform.
fn is_of_platform(group: &str, platform: &str) -> bool {
    group.strip_prefix(platform).is_some_and(|part| part.is_empty() || part.starts_with(' '))
}

impl AppNames {
    /// Notes the answer of a platform at `now`. Its groups without a list are unknown; if it did
    /// not answer, these are all of them. `grace` is the grace period. Noting an answer again with
    /// the same time has no effect.
    pub fn note_answer(
        &mut self,
        platform: &str,
        answer: &PlatformAnswer,
        now: Timestamp,
        grace: Duration,
    ) {
        let mut requested: BTreeMap<String, BTreeMap<&DomainName, &RequestedName>> =
            BTreeMap::new();
        for list in &answer.lists {
            let names = requested.entry(group_id(platform, &list.part)).or_default();
            for request in &list.names {
                // Of several apps with the same name, the first one with options counts.
                let known = names.entry(&request.name).or_insert(request);
                if known.options.is_empty() && !request.options.is_empty() {
                    *known = request;
                }
            }
        }
        let in_use = self.names_in_use(grace);
        for (key, saved) in
            self.0.iter_mut().filter(|(key, _)| is_of_platform(&key.group, platform))
        {
            // Only the options of this entry still matter, and a new time would have to be saved.
            if has_lasting_options(key, saved)
                && saved.need(grace) == AppNeed::Ended
                && in_use.contains(&key.name)
            {
                continue;
            }

            saved.note_process(&answer.process, grace);
            let names = requested.get(&key.group);
            let is_starting = saved.restarted && names.is_none_or(BTreeMap::is_empty);
            let is_known = names.is_some() || answer.has_all_groups;
            if is_known && !is_starting && !answer.inactive.contains(&key.name) {
                saved.note_missing(now, grace);
            } else {
                saved.note_unknown(grace);
            }
        }
        // This replaces the entries of the names that are listed.
        for (group, names) in requested {
            for (name, request) in names {
                let key = AppNameKey { name: name.clone(), group: group.clone() };
                self.0.insert(key, SavedAppName::listed(request, &answer.process));
            }
        }
        self.forget_replaced(grace);
    }

    /// Notes that all platforms are unknown, because another process has observed them until now.
    pub fn note_interruption(&mut self, grace: Duration) {
        self.0.values_mut().for_each(|saved| saved.note_unknown(grace));
    }

    /// The entries of a name in all groups.
    fn entries<'s>(&'s self, name: &'s DomainName) -> impl Iterator<Item = &'s SavedAppName> {
        let first = AppNameKey { name: name.clone(), group: String::new() };
        self.0.range(first..).take_while(move |(key, _)| key.name == *name).map(|(_, saved)| saved)
    }

    /// Whether the last answer of a platform has a running app with this name.
    pub fn is_confirmed(&self, name: &DomainName) -> bool {
        self.entries(name).any(|saved| saved.absence.is_none() && !saved.unconfirmed)
    }

    /// Notes, after the answer of a platform, that a label or an annotation has this name.
    pub fn note_labelled(&mut self, platform: &str, part: &str, name: DomainName) {
        let key = AppNameKey { name, group: group_id(platform, part) };
        if let Some(saved) = self.0.get_mut(&key) {
            // The names of containers always come from labels, so this need not be saved.
            saved.annotated = !is_of_platform(platform, CONTAINER_PLATFORM);
        }
    }

    /// Whether a label or an annotation asks for a name. Otherwise, it is the site of a proxy.
    pub fn is_labelled(&self, name: &DomainName) -> bool {
        let first = AppNameKey { name: name.clone(), group: String::new() };
        let mut entries = self.0.range(first..).take_while(|(key, _)| key.name == *name);
        entries
            .any(|(key, saved)| saved.annotated || is_of_platform(&key.group, CONTAINER_PLATFORM))
    }

    /// The grace period of a name. It is longer than `grace` after a restart of its platform.
    pub fn grace_period(&self, name: &DomainName, grace: Duration) -> Duration {
        self.entries(name).map(|saved| saved.period(grace)).max().unwrap_or(grace)
    }

    /// The names with an app that has not ended.
    fn names_in_use(&self, grace: Duration) -> BTreeSet<DomainName> {
        let in_use = self.0.iter().filter(|(_, saved)| saved.need(grace) != AppNeed::Ended);
        in_use.map(|(key, _)| key.name.clone()).collect()
    }

    /// Removes the entries of ended apps whose name another app uses.
    fn forget_replaced(&mut self, grace: Duration) {
        let in_use = self.names_in_use(grace);
        self.0.retain(|key, saved| {
            saved.need(grace) != AppNeed::Ended
                || !in_use.contains(&key.name)
                || has_lasting_options(key, saved)
        });
    }

    /// The entries of stopped containers whose options still apply, by name.
    fn stopped_with_options(&self) -> BTreeMap<&DomainName, &SavedAppName> {
        let is_stopped = |(key, saved): &(&AppNameKey, &SavedAppName)| {
            saved.absence.is_some() && has_lasting_options(key, saved)
        };
        let mut stopped: BTreeMap<_, _> =
            self.0.iter().filter(is_stopped).map(|(key, saved)| (&key.name, saved)).collect();

        // The options apply while an app runs, unless one has options of its own.
        stopped.retain(|name, _| {
            let running = || self.entries(name).filter(|saved| saved.absence.is_none());
            running().next().is_some() && running().all(|saved| saved.options.is_empty())
        });
        stopped
    }

    /// The stopped containers whose `source` or `proxied` still applies to a name.
    pub fn stopped_containers(&self) -> BTreeMap<&DomainName, &str> {
        let stopped = self.stopped_with_options().into_iter();
        stopped.map(|(name, saved)| (name, saved.app.as_str())).collect()
    }

    /// What happens to the records of each name. Of several apps, a running one counts, and
    /// among these the first one with options.
    pub fn requests(&self, grace: Duration) -> BTreeMap<DomainName, AppRequest> {
        let mut requests: BTreeMap<DomainName, AppRequest> = BTreeMap::new();
        for (key, saved) in &self.0 {
            let rank = (saved.need(grace), saved.options.is_empty());
            let is_better = |other: &AppRequest| rank < (other.need, other.options.is_empty());
            if requests.get(&key.name).is_none_or(is_better) {
                let (app, options) = (saved.app.clone(), saved.options.clone());
                requests.insert(key.name.clone(), AppRequest { app, options, need: rank.0 });
            }
        }

        for (name, stopped) in self.stopped_with_options() {
            if let Some(request) = requests.get_mut(name) {
                request.options.clone_from(&stopped.options);
                request.options.retain(|key, _| LASTING_OPTIONS.contains(&key.as_str()));
            }
        }
        requests
    }

    /// Removes a name whose records were deleted, unless an app requests it again.
    pub fn forget_ended(&mut self, name: &DomainName, grace: Duration) {
        self.0.retain(|key, saved| key.name != *name || saved.need(grace) != AppNeed::Ended);
    }

    /// Keeps only the names of these platforms that `is_managed` accepts. It also receives whether
    /// an app requests the name now. The records of the others stay as they are.
    pub fn retain(&mut self, platforms: &[String], is_managed: impl Fn(&DomainName, bool) -> bool) {
        self.0.retain(|key, saved| {
            platforms.iter().any(|platform| is_of_platform(&key.group, platform))
                && is_managed(&key.name, saved.absence.is_none())
        });
    }

    /// Applies the changes between two other states.
    pub fn merge(&mut self, base: &Self, current: &Self) {
        apply_changes(&mut self.0, &base.0, &current.0);
    }
}
