//! The operations that must decide about every field of the saved state: comparing, sharing,
//! merging and forgetting.
//!
//! A field that one of these functions overlooks loses data, or keeps it forever. Each function
//! that is about the whole state therefore takes it apart without `..`, so that a new field does
//! not compile until it is handled, or ignored with a reason. A new fact about single records
//! belongs in one of the groups in `groups.rs`.

use crate::Timestamp;
use crate::name::DomainName;
use crate::record::AccountRrSetKey;
use crate::saved_state::groups::copy_entry;
use crate::saved_state::{KEPT_FOR, PastChange, SavedState};
use crate::serialization::map_changes::apply_changes;
use core::time::Duration;

/// How long it is stored whether a deleted record was proxied.
const PROXY_KEPT_FOR: Duration = Duration::from_hours(90 * 24);

impl SavedState {
    /// Whether later processes would make the same decisions and notifications with both states.
    /// The history of sources is ignored, as are failures without a notification, unless a record
    /// lacks its address.
    pub fn is_equivalent_to(&self, other: &Self) -> bool {
        let Self {
            rrsets,
            outcomes,
            shared,
            local,
            left_alone,
            suspensions,
            health,
            apps,
            unlisted,
            uplinks,
            routes,
            wide_votes,
            notices,
            // This only changes the order in which sources are asked.
            breakers: _,
            // These only save requests.
            zones: _,
            large_zones: _,
        } = self;

        *rrsets == other.rrsets
            && *outcomes == other.outcomes
            && *shared == other.shared
            && local.is_equivalent_to(&other.local)
            && *left_alone == other.left_alone
            && *suspensions == other.suspensions
            && health.is_equivalent_to(&other.health)
            && *apps == other.apps
            && *unlisted == other.unlisted
            && *uplinks == other.uplinks
            && *routes == other.routes
            && *wide_votes == other.wide_votes
            && *notices == other.notices
    }

    /// What another machine needs to continue the work: the state of the records, of their
    /// providers and of the apps that request them. The rest describes the network of this
    /// machine, or what its log contains.
    #[must_use]
    pub fn shared_part(&self) -> Self {
        let mut shared = Self::default();
        shared.adopt_shared_part(self.clone());
        shared
    }

    /// Replaces that part by the state of another machine.
    pub fn adopt_shared_part(&mut self, other: Self) {
        let Self {
            rrsets,
            outcomes,
            shared,
            suspensions,
            health,
            apps,
            unlisted,
            // These describe the network of the other machine, and its log.
            uplinks: _,
            routes: _,
            wide_votes: _,
            breakers: _,
            notices: _,
            // Each machine finds these out in its own rounds.
            local: _,
            left_alone: _,
            zones: _,
            large_zones: _,
        } = other;

        self.rrsets = rrsets;
        self.outcomes = outcomes;
        self.shared = shared;
        self.suspensions = suspensions;
        self.health = health;
        self.apps = apps;
        self.unlisted = unlisted;
    }

    /// Applies all changes between `before` and `after`. Two processes that have read the same
    /// state combine their changes in this way.
    pub fn merge(&mut self, before: &Self, after: &Self) {
        self.merge_details(before, after);

        let Self {
            rrsets,
            outcomes,
            left_alone,
            suspensions,
            health,
            apps,
            unlisted,
            uplinks,
            routes,
            wide_votes,
            breakers,
            zones,
            notices,
            // `merge_details` has handled these.
            shared: _,
            local: _,
            large_zones: _,
        } = self;

        apply_changes(rrsets, &before.rrsets, &after.rrsets);
        outcomes.merge(&before.outcomes, &after.outcomes);
        apply_changes(left_alone, &before.left_alone, &after.left_alone);
        apply_changes(&mut suspensions.0, &before.suspensions.0, &after.suspensions.0);
        health.merge(&before.health, &after.health);
        apps.merge(&before.apps, &after.apps);
        unlisted.merge(&before.unlisted, &after.unlisted);
        routes.merge(&before.routes, &after.routes);
        wide_votes.merge(&before.wide_votes, &after.wide_votes);
        zones.merge(&before.zones, &after.zones);
        notices.merge(&before.notices, &after.notices);

        for (uplink, family, last_seen) in after.uplinks.observations() {
            if before.uplinks.observation(uplink, family) != Some(last_seen) {
                uplinks.restore(uplink.into(), family, last_seen);
            }
        }
        for (list, family, uplink) in after.uplinks.selected_uplinks() {
            if before.uplinks.selected_uplink(list, family) != Some(uplink) {
                uplinks.note_selected(list, family, uplink);
            }
        }
        for (source, family, breaker) in after.breakers.all() {
            if before.breakers.of(source, family) != *breaker {
                breakers.restore(source.into(), family, *breaker);
            }
        }
    }

    /// Applies only the changes of what describes the records.
    pub fn merge_details(&mut self, before: &Self, after: &Self) {
        self.shared.merge(&before.shared, &after.shared);
        self.local.merge(&before.local, &after.local);
        apply_changes(&mut self.large_zones, &before.large_zones, &after.large_zones);
    }

    /// Removes the state of deleted records, unless `is_used` accepts their name. The names of
    /// apps may change often. A recent change is kept, because the safety checks limit their
    /// number.
    ///
    /// If any record is proxied, all are kept for 90 days, so that an app that returns after a
    /// holiday is proxied or direct as before. Otherwise, the user has not chosen a direct record,
    /// and may turn on their first proxy before the app returns.
    pub fn forget_deleted_records(
        &mut self,
        now: Timestamp,
        is_used: impl Fn(&DomainName) -> bool,
    ) {
        let Self { rrsets, outcomes, shared, local, left_alone, health, .. } = self;
        let uses_proxy = shared.details.values().any(|details| details.proxied);

        rrsets.retain(|key, entry| {
            let has_values =
                !entry.published.is_empty() || !entry.intended.is_empty() || entry.sent.is_some();
            let is_recent = |change: &PastChange| change.at.distance(now) < KEPT_FOR;
            let has_recent_choice =
                uses_proxy && entry.written.is_some_and(|at| at.distance(now) < PROXY_KEPT_FOR);

            has_values
                || entry.changes.iter().any(is_recent)
                || has_recent_choice
                || is_used(&key.key.name)
        });

        let is_needed = |key: &AccountRrSetKey| rrsets.contains_key(key) || is_used(&key.key.name);
        outcomes.retain(is_needed);
        health.outdated_warnings.retain(|key, _| is_needed(key));
        shared.retain(is_needed);
        local.retain(is_needed);
        left_alone.retain(|key, _| is_used(&key.key.name));
    }

    /// Gives a record set the values and details that it has in `other`. If it has none there, it
    /// is forgotten. Its failures and notifications stay, because they have still happened.
    pub fn reset_record(&mut self, key: &AccountRrSetKey, other: &Self) {
        copy_entry(&mut self.rrsets, &other.rrsets, key);
        copy_entry(&mut self.left_alone, &other.left_alone, key);
        self.shared.copy_record(key, &other.shared);
        self.local.copy_record(key, &other.local);
    }

    /// Removes the values of a record set, as the opposite of [`Self::restore`]. That neither ends
    /// a wait nor repeats a notification.
    pub fn forget(&mut self, key: &AccountRrSetKey) {
        self.rrsets.remove(key);
    }
}
