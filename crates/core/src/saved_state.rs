//! What is stored for later rounds and processes.
//!
//! For each account, name and type: which values Dynflare manages, and which of them it created,
//! the last push and its time, recent changes for the safety checks, and sent notifications. The
//! state is not essential. Without it, the next round knows less and makes fewer changes, never
//! more. The caller decides where it is saved. `stored_form.rs` has the fields of the file, and
//! `all_fields.rs` says how processes and replicas combine their states.

use crate::Timestamp;
use crate::desired::apps::{AppNames, AppNeed};
use crate::desired::record_policy::{Absence, GraceState};
use crate::failure::health::Health;
use crate::failure::suspension::Suspensions;
use crate::plan::{KnownValues, ObservedRecords, PlanEffect, PlannedChange, Steps};
use crate::quorum::breaker::SourceBreakers;
use crate::quorum::uplink::UplinkHistory;
use crate::quorum::uplink::detour::RouteHistory;
use crate::record::zone::ZoneQuery;
use crate::record::{AccountRrSetKey, contains_content, without};
use crate::saved_state::known_zones::KnownZones;
use crate::saved_state::left_name::LeftName;
use crate::saved_state::notice::ShownNotices;
#[cfg(feature = "serde")]
use crate::serialization::is_default;
use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

mod all_fields;
mod apps;
mod details;
mod dns;
pub mod dns_finding;
pub mod dns_state;
mod exposure;
mod failures;
mod following;
mod groups;
mod hidden_addresses;
pub mod known_zones;
mod large_zones;
pub mod left_name;
mod listed_addresses;
pub mod notice;
mod other_addresses;
mod public_addresses;
mod push;
mod refusals;
mod release;
#[cfg(feature = "serde")]
mod stored_form;
mod takeovers;
#[cfg(test)]
mod tests;
mod unfinished;
mod unlisted;
mod wide_votes;

pub use details::{DnsLook, RecordDetails, RecordWarning};
pub use exposure::SavedProxy;
pub use failures::OpenReport;
pub use following::{AddressStay, FollowState, FoundZones, WaitingHostnames, ZoneProgress};
use groups::{LocalDetails, PastOutcomes, RecordMap, SharedDetails};
pub use hidden_addresses::HiddenAddressKey;
use large_zones::LargeZone;
pub use listed_addresses::NAME_SERVER_LAG;
pub use other_addresses::{KeptRecord, RecordJob, SeenAddresses};
pub use public_addresses::PublicAddress;
pub use push::{LastPush, MIN_REPEAT_INTERVAL, PushCertainty, PushRepeats};
pub use refusals::{FailedUpdate, FailureSubject, ReportedWait};
pub use release::ReleaseScope;
pub use takeovers::ReplacedAddress;
pub use unlisted::{
    AddressDoubt, LeftBehindName, PreviousNetworks, RecordListKind, UnlistedState, ZoneFindings,
};
pub use wide_votes::WideVoteResults;

/// The name of the file in which the program keeps it.
pub const STATE_FILE_NAME: &str = "memory.json";

/// How long a change is stored.
pub const KEPT_FOR: Duration = Duration::from_hours(24);

/// How many changes of one record set are stored, and how many unconfirmed values.
pub const KEPT: usize = 32;

/// A change that was made.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct PastChange {
    /// When.
    pub at: Timestamp,
    /// The removed values.
    pub from: Vec<String>,
    /// The added values.
    pub to: Vec<String>,
}

/// The stored state of one record set.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct SavedRrSetState {
    /// The values managed by Dynflare, as of the last confirmed write or the start of an unfinished
    /// one.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub published: Vec<String>,
    /// Values that an unconfirmed write may have created.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub intended: Vec<String>,
    /// When the values were last written; `None` if unknown.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub written: Option<Timestamp>,
    /// The changes, oldest first.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub changes: Vec<PastChange>,
    /// How long there has certainly been no address, if a setting depends on it.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub absence: Option<Absence>,
    /// How long the managed values have been outdated, if they are kept without an address.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub left_over: Option<Absence>,
    /// When that began. Earlier versions do not save this.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub left_over_since: Option<Timestamp>,
    /// The last request at a write-only provider.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub sent: Option<LastPush>,
    /// The updates with unchanged values at a write-only provider.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub repeats: PushRepeats,
    /// The account that accepted the values at a write-only provider; `None` if unknown.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub taken_by: Option<SettingsFingerprint>,
    /// Whether a managed value may have been created by someone else. Only reliable at providers
    /// that replace whole sets, because an earlier version does not set it for others.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub taken_over: bool,
    /// The managed values that Dynflare created. Only these may be deleted.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub created: Vec<String>,
    /// How many of the latest changes are not in the history yet, because the process may have been
    /// killed.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub unreported: usize,
}

/// A short salted digest of the settings of an account. It shows whether they have changed, but is
/// too short to reveal them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct SettingsFingerprint {
    /// The salt of the digest.
    pub salt: u64,
    /// The first bytes of the digest.
    pub mark: [u8; 3],
}

/// The state that later rounds and processes use. With the feature `serde`, it can be serialized.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SavedState {
    rrsets: RecordMap<SavedRrSetState>,
    outcomes: PastOutcomes,
    shared: SharedDetails,
    local: LocalDetails,
    left_alone: RecordMap<LeftName>,
    /// Requests that are suspended.
    pub suspensions: Suspensions,
    health: Health,
    /// The names that apps request.
    pub apps: AppNames,
    unlisted: UnlistedState,

    /// The results of earlier rounds for each uplink.
    pub uplinks: UplinkHistory,
    routes: RouteHistory,
    wide_votes: WideVoteResults,
    /// The history of each source.
    pub breakers: SourceBreakers,

    /// The zones that the providers have reported.
    pub zones: KnownZones,
    large_zones: BTreeMap<ZoneQuery, LargeZone>,
    /// Hints about the configuration that have been shown.
    pub notices: ShownNotices,
}

impl SavedState {
    /// The values of the last confirmed write; `None` if there was none. Plans for write-only
    /// providers compare the desired values with this.
    pub fn published(&self, key: &AccountRrSetKey) -> Option<&[String]> {
        self.rrsets
            .get(key)
            .filter(|entry| entry.written.is_some())
            .map(|entry| entry.published.as_slice())
    }

    /// The values that Dynflare manages if they exist, in order. This distinguishes them from
    /// others that have no ownership mark.
    pub fn managed_values(&self, key: &AccountRrSetKey) -> Vec<String> {
        let Some(entry) = self.rrsets.get(key) else { return Vec::new() };
        let mut managed = [entry.published.as_slice(), entry.intended.as_slice()].concat();
        managed.sort();
        managed.dedup();
        managed
    }

    /// The values that Dynflare manages if they exist, and those of them that it created. Only a
    /// confirmed write proves that. At providers that replace whole sets, see
    /// [`Self::known_rrset_values`].
    pub fn known_values(&self, key: &AccountRrSetKey) -> KnownValues {
        let created = self.rrsets.get(key).map_or_default(|entry| entry.created.clone());
        KnownValues::new(self.managed_values(key), created)
    }

    /// The same for a provider that replaces whole sets. There, an entry without `taken_over`
    /// contains only values that Dynflare created, even if it does not list them.
    pub fn known_rrset_values(&self, key: &AccountRrSetKey) -> KnownValues {
        let known = self.known_values(key);
        match self.rrsets.get(key) {
            Some(entry) if !entry.taken_over => {
                KnownValues::new(known.managed, entry.published.clone())
            }
            Some(_) | None => known,
        }
    }

    /// When the values were last written.
    pub fn last_written(&self, key: &AccountRrSetKey) -> Option<Timestamp> {
        self.rrsets.get(key)?.written
    }

    /// Whether Dynflare has ever managed a value of this record set, even if it is deleted now.
    pub fn was_published(&self, key: &AccountRrSetKey) -> bool {
        self.last_written(key).is_some() || !self.managed_values(key).is_empty()
    }

    /// The recent changes, oldest first.
    pub fn changes(&self, key: &AccountRrSetKey) -> &[PastChange] {
        self.rrsets.get(key).map_or(&[], |entry| entry.changes.as_slice())
    }

    /// Notes, before a write, which values it will create. If the outcome stays unknown, both the
    /// old and the new values count as managed, and a later read shows which ones exist. Returns
    /// the values that no earlier write has intended.
    pub fn note_intended(&mut self, key: &AccountRrSetKey, values: &[String]) -> Vec<String> {
        let intended = &mut self.entry_mut(key).intended;
        let fresh = without(values, intended);
        intended.retain(|value| !values.contains(value));
        intended.extend_from_slice(values);
        let surplus = intended.len().saturating_sub(KEPT.max(values.len()));
        intended.drain(..surplus);
        fresh
    }

    /// Notes, before a change is made, the values that only the saved state will show as managed.
    /// Returns the same as [`Self::note_intended`].
    pub fn note_planned(&mut self, key: &AccountRrSetKey, change: &PlannedChange) -> Vec<String> {
        if matches!(change.steps, Steps::RrSet(_)) {
            self.note_replaced(key, change);
        } else if !change.after.are_all_created() {
            // An earlier version would otherwise delete the new values.
            let entry = self.entry_mut(key);
            entry.created.clone_from(&change.before.created);
            entry.taken_over = true;
        }
        self.note_intended(key, &change.unmarked)
    }

    /// Notes that a write certainly had no effect. `fresh` is the result of
    /// [`SavedState::note_intended`] for it. Values that an earlier write intended may still exist.
    pub fn forget_intended(&mut self, key: &AccountRrSetKey, fresh: &[String]) {
        if let Some(entry) = self.rrsets.get_mut(key) {
            entry.intended.retain(|value| !fresh.contains(value));
            if entry.written.is_none() && entry.intended.is_empty() && entry.created.is_empty() {
                // The existing value was not taken over.
                entry.published.clear();
            }
        }
    }

    /// Notes the managed values after a confirmed write, or after reading them.
    pub fn note_known(&mut self, key: &AccountRrSetKey, known: &KnownValues, now: Timestamp) {
        self.note_published(key, &known.managed, now);
        let entry = self.entry_mut(key);
        entry.created.clone_from(&known.created);
        entry.taken_over = !known.are_all_created();
    }

    /// Notes which values exist. If one that Dynflare created is missing, someone has deleted it.
    /// The same value may be created again later, and then it belongs to them. Returns whether a
    /// created value is missing. The state must then be saved before the next write, which can
    /// create the same value in place of another one.
    pub fn note_observed(&mut self, key: &AccountRrSetKey, observed: ObservedRecords) -> bool {
        let (known, values): (_, Vec<&String>) = match observed {
            ObservedRecords::Records(records) => {
                let here = records.iter().filter(|record| record.key == key.key);
                (self.known_values(key), here.map(|record| &record.content).collect())
            }
            ObservedRecords::RrSet(set) => {
                (self.known_rrset_values(key), set.values.iter().collect())
            }
            ObservedRecords::Accepted { .. } => return false,
        };
        let mut created = known.created.clone();
        created.retain(|value| contains_content(key.key.rtype, &values, value));
        if created == known.created {
            return false;
        }

        let entry = self.entry_mut(key);
        entry.taken_over = true;
        entry.created = created;
        true
    }

    /// Notes the managed values after a confirmed write. To note which of them Dynflare created,
    /// use [`Self::note_known`].
    pub fn note_published(&mut self, key: &AccountRrSetKey, values: &[String], now: Timestamp) {
        self.shared.dropped.remove(key);
        if values.is_empty() {
            self.shared.takeovers.remove(key);
        }

        let entry = self.entry_mut(key);
        entry.published = values.to_vec();
        entry.published.sort();
        entry.published.dedup();
        entry.intended.clear();
        entry.taken_over &= !values.is_empty();
        let published = &entry.published;
        entry.created.retain(|value| published.contains(value));
        entry.written = Some(now);
        entry.taken_by = None;
        if let Some(sent) = &mut entry.sent {
            sent.outcome = PushCertainty::Yes;
        }
    }

    /// Notes a change. It also counts if the values stayed the same, since something was written.
    pub fn note_change(&mut self, key: &AccountRrSetKey, effect: &PlanEffect, now: Timestamp) {
        let entry = self.entry_mut(key);
        let change = PastChange { at: now, from: effect.removed.clone(), to: effect.added.clone() };
        entry.changes.push(change);
        entry.unreported += 1;
        prune(&mut entry.changes, now);
    }

    /// Notes a change that only shows in the values that were read: a run was interrupted before it
    /// could note the change, or another client has made it. Must be called before the new values
    /// are noted.
    pub fn note_found_change(&mut self, key: &AccountRrSetKey, managed: &[String], now: Timestamp) {
        let Some(entry) = self.rrsets.get(key) else { return };
        let added = without(managed, &entry.published);
        let removed = without(&entry.published, managed);
        let is_only_adopted =
            removed.is_empty() && !added.iter().any(|value| entry.intended.contains(value));
        if !added.is_empty() && !is_only_adopted {
            let effect = PlanEffect { key: key.key.clone(), added, removed, deletions: 0 };
            self.note_change(key, &effect, now);
        }
    }

    /// The changes that are not in the history yet, oldest first.
    pub fn unreported_changes(&self, key: &AccountRrSetKey) -> Vec<PastChange> {
        let Some(entry) = self.rrsets.get(key) else { return Vec::new() };
        entry.changes[entry.changes.len().saturating_sub(entry.unreported)..].to_vec()
    }

    /// Returns the same. From now on, these changes count as reported.
    pub fn take_unreported_changes(&mut self, key: &AccountRrSetKey) -> Vec<PastChange> {
        let changes = self.unreported_changes(key);
        if let Some(entry) = self.rrsets.get_mut(key) {
            entry.unreported = 0;
        }
        changes
    }

    /// Notes that there is certainly no address now. Returns how much time is missing until
    /// this has lasted for `grace`.
    pub fn note_absence(
        &mut self,
        key: &AccountRrSetKey,
        now: Timestamp,
        grace: Duration,
    ) -> Duration {
        let absence = &mut self.entry_mut(key).absence;
        absence.insert(Absence::observed(*absence, now, grace)).left(grace)
    }

    /// How much time is missing until there has certainly been no address for `grace`,
    /// if there is none now.
    pub fn absence_left(&self, key: &AccountRrSetKey, now: Timestamp, grace: Duration) -> Duration {
        let absence = self.rrsets.get(key).and_then(|entry| entry.absence);
        Absence::observed(absence, now, grace).left(grace)
    }

    /// Notes that there is an address, or that it is unknown.
    pub fn end_absence(&mut self, key: &AccountRrSetKey) {
        if let Some(entry) = self.rrsets.get_mut(key) {
            entry.absence = None;
        }
    }

    /// Notes that the managed values are outdated because there is no address. Returns whether this
    /// has lasted for `grace`.
    pub fn note_values_outdated(
        &mut self,
        key: &AccountRrSetKey,
        now: Timestamp,
        grace: Duration,
    ) -> GraceState {
        let SavedRrSetState { left_over, left_over_since, .. } = self.entry_mut(key);
        if left_over.is_none() {
            *left_over_since = Some(now);
        }

        let had_lasted = left_over.is_some_and(|absence| absence.left(grace).is_zero());
        let absence = Absence::observed(*left_over, now, grace);
        *left_over = Some(absence);
        match (absence.left(grace).is_zero(), had_lasted) {
            (true, true) => GraceState::Already,
            (true, false) => GraceState::SinceNow,
            (false, _) => GraceState::NotYet,
        }
    }

    /// Notes that there is an address or that it is unknown, so the values do not count as
    /// outdated.
    pub fn note_values_current(&mut self, key: &AccountRrSetKey) {
        if let Some(entry) = self.rrsets.get_mut(key) {
            entry.left_over = None;
            entry.left_over_since = None;
        }
    }

    /// Since when the managed values have been outdated.
    pub fn left_over_since(&self, key: &AccountRrSetKey) -> Option<Timestamp> {
        self.rrsets.get(key)?.left_over_since
    }

    /// The ways on which addresses are usually detected.
    pub fn routes(&self) -> &RouteHistory {
        &self.routes
    }

    /// The same, for changes.
    pub fn routes_mut(&mut self) -> &mut RouteHistory {
        &mut self.routes
    }

    /// Forgets the apps that have ended, if their names have no managed records. This is the
    /// case after they were deleted, and if they were never created. A deletion must be reported
    /// first, because the round that has made it may still be running.
    pub fn forget_ended_apps(&mut self, grace: Duration) {
        let mut ended = self.apps.requests(grace);
        ended.retain(|_, request| request.need == AppNeed::Ended);
        if ended.is_empty() {
            return;
        }
        for (key, entry) in &self.rrsets {
            if !entry.published.is_empty() || !entry.intended.is_empty() || entry.unreported > 0 {
                ended.remove(&key.key.name);
            }
        }
        for name in ended.keys() {
            self.apps.forget_ended(name, grace);
        }
    }

    /// Removes what is too old to matter.
    pub fn prune(&mut self, now: Timestamp) {
        for entry in self.rrsets.values_mut() {
            prune(&mut entry.changes, now);
            entry.unreported = entry.unreported.min(entry.changes.len());
        }
        self.rrsets.retain(|_, entry| *entry != SavedRrSetState::default());
        self.suspensions.retain(|_, suspension| suspension.remaining(now).is_some());
    }

    /// All entries in order, for saving.
    pub fn entries(&self) -> impl Iterator<Item = (&AccountRrSetKey, &SavedRrSetState)> {
        self.rrsets.iter()
    }

    /// Restores a saved entry.
    pub fn restore(&mut self, key: AccountRrSetKey, entry: SavedRrSetState) {
        self.rrsets.insert(key, entry);
    }

    /// The entry of a record set, which is created if it is missing.
    fn entry_mut(&mut self, key: &AccountRrSetKey) -> &mut SavedRrSetState {
        self.rrsets.entry(key.clone()).or_default()
    }
}

/// The list has the order in which the changes happened, even if the clock was set in between.
/// Changes far from now in either direction are removed.
fn prune(changes: &mut Vec<PastChange>, now: Timestamp) {
    changes.retain(|change| change.at.distance(now) < KEPT_FOR);
    let surplus = changes.len().saturating_sub(KEPT);
    changes.drain(..surplus);
}
