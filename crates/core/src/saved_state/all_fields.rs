//! The operations that must decide about every field of the saved state: comparing, sharing,
//! merging and forgetting.
//!
//! The state of one record is spread over many maps, and a map that one of these functions
//! overlooks loses data or keeps it forever. Each function therefore takes the state apart without
//! `..`, so that a new field does not compile until it is handled, or ignored with a reason.

use crate::map_changes::apply_changes;
use crate::name::DomainName;
use crate::record::AccountRrSetKey;
use crate::saved_state::{KEPT_FOR, PastChange, SavedState};
use alloc::collections::BTreeMap;

/// How long it is stored that a deleted record was proxied, in seconds.
const PROXY_KEPT_FOR: u64 = 90 * 24 * 60 * 60;

impl SavedState {
    /// Whether later processes would make the same decisions and notifications with both states.
    /// The history of sources is ignored, as are failures without a notification, unless a record
    /// lacks its address.
    pub fn is_equivalent_to(&self, other: &Self) -> bool {
        let Self {
            places,
            uplinks,
            routes,
            wide_votes,
            stops,
            troubles,
            notices,
            services,
            details,
            wordings,
            unmanaged,
            refusals,
            waits,
            other_addresses,
            kept,
            dropped,
            jobs,
            outdated,
            adopted,
            left_alone,
            unlisted,
            // `has_same_dns` compares these, without their times.
            dns: _,
            dns_states: _,
            // This only changes the order in which sources are asked.
            tracks: _,
            // These only save requests.
            zones: _,
            large_zones: _,
        } = self;

        *places == other.places
            && *uplinks == other.uplinks
            && *routes == other.routes
            && *wide_votes == other.wide_votes
            && *stops == other.stops
            && *refusals == other.refusals
            && *waits == other.waits
            && *notices == other.notices
            && *services == other.services
            && *details == other.details
            && *wordings == other.wordings
            && self.has_same_dns(other)
            && *unmanaged == other.unmanaged
            && *other_addresses == other.other_addresses
            && *kept == other.kept
            && *dropped == other.dropped
            && *jobs == other.jobs
            && *outdated == other.outdated
            && *adopted == other.adopted
            && *left_alone == other.left_alone
            && *unlisted == other.unlisted
            && troubles.has_same_notifications(&other.troubles)
            && troubles.wrong_addresses().eq(other.troubles.wrong_addresses())
    }

    /// What another machine needs to continue the work: the state of the records, of their
    /// providers and of the services that request them. The rest describes the network of this
    /// machine, or what its log contains.
    #[must_use]
    pub fn shared_part(&self) -> Self {
        let mut shared = Self::default();
        shared.adopt_shared_part(self.clone());
        shared
    }

    /// Replaces that part by the state of another machine.
    pub fn adopt_shared_part(&mut self, shared: Self) {
        let Self {
            places,
            stops,
            troubles,
            services,
            details,
            wordings,
            unmanaged,
            refusals,
            kept,
            dropped,
            outdated,
            adopted,
            unlisted,
            // These describe the network of the other machine.
            uplinks: _,
            routes: _,
            wide_votes: _,
            tracks: _,
            // These describe its log and its files.
            notices: _,
            jobs: _,
            // Each machine finds these out in its own rounds.
            dns: _,
            dns_states: _,
            waits: _,
            other_addresses: _,
            left_alone: _,
            zones: _,
            large_zones: _,
        } = shared;

        self.places = places;
        self.stops = stops;
        self.troubles = troubles;
        self.services = services;
        self.details = details;
        self.wordings = wordings;
        self.unmanaged = unmanaged;
        self.refusals = refusals;
        self.kept = kept;
        self.dropped = dropped;
        self.outdated = outdated;
        self.adopted = adopted;
        self.unlisted = unlisted;
    }

    /// Applies all changes between `before` and `after`. Two processes that have read the same
    /// state combine their changes in this way.
    pub fn merge(&mut self, before: &Self, after: &Self) {
        let Self {
            uplinks,
            routes,
            wide_votes,
            tracks,
            notices,
            zones,
            services,
            unlisted,
            // `merge_records` handles these.
            places: _,
            stops: _,
            refusals: _,
            troubles: _,
            outdated: _,
            adopted: _,
            left_alone: _,
            // `merge_details` handles these.
            details: _,
            wordings: _,
            unmanaged: _,
            dns: _,
            dns_states: _,
            waits: _,
            other_addresses: _,
            kept: _,
            dropped: _,
            jobs: _,
            large_zones: _,
        } = self;

        zones.merge(&before.zones, &after.zones);
        services.merge(&before.services, &after.services);
        routes.merge(&before.routes, &after.routes);
        wide_votes.merge(&before.wide_votes, &after.wide_votes);
        notices.merge(&before.notices, &after.notices);
        unlisted.merge(&before.unlisted, &after.unlisted);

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
        for (source, family, breaker) in after.tracks.all() {
            if before.tracks.of(source, family) != *breaker {
                tracks.restore(source.into(), family, *breaker);
            }
        }

        self.merge_records(before, after);
        self.merge_details(before, after);
    }

    /// Applies the changes of the record sets and of their failures between `before` and `after`.
    pub fn merge_records(&mut self, before: &Self, after: &Self) {
        apply_changes(&mut self.places, &before.places, &after.places);
        apply_changes(&mut self.stops.0, &before.stops.0, &after.stops.0);
        apply_changes(&mut self.refusals, &before.refusals, &after.refusals);
        apply_changes(&mut self.troubles.0, &before.troubles.0, &after.troubles.0);
        apply_changes(&mut self.outdated, &before.outdated, &after.outdated);
        apply_changes(&mut self.adopted, &before.adopted, &after.adopted);
        apply_changes(&mut self.left_alone, &before.left_alone, &after.left_alone);
    }

    /// Applies the changes of details between `before` and `after`.
    pub fn merge_details(&mut self, before: &Self, after: &Self) {
        apply_changes(&mut self.details, &before.details, &after.details);
        apply_changes(&mut self.wordings, &before.wordings, &after.wordings);
        apply_changes(&mut self.waits, &before.waits, &after.waits);
        apply_changes(&mut self.other_addresses, &before.other_addresses, &after.other_addresses);
        apply_changes(&mut self.kept, &before.kept, &after.kept);
        apply_changes(&mut self.dropped, &before.dropped, &after.dropped);
        apply_changes(&mut self.jobs, &before.jobs, &after.jobs);
        apply_changes(&mut self.large_zones, &before.large_zones, &after.large_zones);
        self.merge_dns(before, after);

        for key in before.unmanaged.keys().chain(after.unmanaged.keys()) {
            if before.unmanaged_values(key) != after.unmanaged_values(key) {
                self.note_unmanaged(key, after.unmanaged_values(key).to_vec());
            }
        }
    }

    /// Removes the state of deleted records, unless `is_used` accepts their name. The names of
    /// services may change often. A recent change is kept, because the safety checks limit their
    /// number. A proxied record is kept for 90 days, so that an app that returns after a holiday
    /// does not reveal the address.
    pub fn forget_deleted_records(&mut self, now: u64, is_used: impl Fn(&DomainName) -> bool) {
        let Self {
            places,
            details,
            wordings,
            dns,
            dns_states,
            waits,
            unmanaged,
            other_addresses,
            jobs,
            outdated,
            adopted,
            left_alone,
            // A failure ends by the rules for retries and notifications.
            stops: _,
            troubles: _,
            refusals: _,
            // These records still exist at their provider.
            kept: _,
            dropped: _,
            // `forget_ended_services` decides about these.
            services: _,
            // These are not about single records.
            unlisted: _,
            uplinks: _,
            routes: _,
            wide_votes: _,
            tracks: _,
            notices: _,
            zones: _,
            large_zones: _,
        } = self;

        places.retain(|key, entry| {
            let has_values =
                !entry.published.is_empty() || !entry.intended.is_empty() || entry.sent.is_some();
            let is_recent = |change: &PastChange| change.at.abs_diff(now) < KEPT_FOR;
            let was_recently_proxied = details.get(key).is_some_and(|details| details.proxied)
                && entry.written.is_some_and(|at| at.abs_diff(now) < PROXY_KEPT_FOR);

            has_values
                || entry.changes.iter().any(is_recent)
                || was_recently_proxied
                || is_used(&key.key.name)
        });

        let is_kept = |key: &AccountRrSetKey| places.contains_key(key) || is_used(&key.key.name);
        details.retain(|key, _| is_kept(key));
        wordings.retain(|key, _| is_kept(key));
        dns.retain(|key, _| is_kept(key));
        dns_states.retain(|key, _| is_kept(key));
        waits.retain(|key, _| is_kept(key));
        unmanaged.retain(|key, _| is_kept(key));
        other_addresses.retain(|key, _| is_kept(key));
        jobs.retain(|key, _| is_kept(key));
        outdated.retain(|key, _| is_kept(key));
        adopted.retain(|key, _| is_kept(key));
        left_alone.retain(|key, _| is_used(&key.key.name));
    }

    /// Gives a record set the values and details that it has in `other`. If it has none there, it
    /// is forgotten.
    pub fn reset_record(&mut self, key: &AccountRrSetKey, other: &Self) {
        let Self {
            places,
            details,
            wordings,
            other_addresses,
            kept,
            dropped,
            jobs,
            // `note_dns_state` replaces these together.
            dns: _,
            dns_states: _,
            // What the provider has refused, and what the user was told, has still happened.
            stops: _,
            troubles: _,
            refusals: _,
            waits: _,
            outdated: _,
            // These say what belongs to others, or to an app. The next listing corrects them.
            unmanaged: _,
            adopted: _,
            left_alone: _,
            // These are not about single records.
            unlisted: _,
            uplinks: _,
            routes: _,
            wide_votes: _,
            tracks: _,
            notices: _,
            zones: _,
            large_zones: _,
            services: _,
        } = self;

        copy_entry(places, &other.places, key);
        copy_entry(details, &other.details, key);
        copy_entry(wordings, &other.wordings, key);
        copy_entry(other_addresses, &other.other_addresses, key);
        copy_entry(kept, &other.kept, key);
        copy_entry(dropped, &other.dropped, key);
        copy_entry(jobs, &other.jobs, key);
        self.note_dns_state(key, other.dns_state(key));
    }

    /// Removes the state of a record set.
    pub fn forget(&mut self, key: &AccountRrSetKey) {
        let Self {
            places,
            // Forgetting the values must not end a wait, or repeat a notification.
            stops: _,
            troubles: _,
            refusals: _,
            waits: _,
            outdated: _,
            // This is the opposite of `restore`, which cannot bring these back. To remove them,
            // use `reset_record` or `forget_deleted_records`.
            details: _,
            wordings: _,
            unmanaged: _,
            dns: _,
            dns_states: _,
            other_addresses: _,
            kept: _,
            dropped: _,
            jobs: _,
            adopted: _,
            left_alone: _,
            // These are not about single records.
            unlisted: _,
            uplinks: _,
            routes: _,
            wide_votes: _,
            tracks: _,
            notices: _,
            zones: _,
            large_zones: _,
            services: _,
        } = self;

        places.remove(key);
    }
}

/// Gives a key the value that it has in `source`, or removes it if it has none there.
fn copy_entry<V: Clone>(
    map: &mut BTreeMap<AccountRrSetKey, V>,
    source: &BTreeMap<AccountRrSetKey, V>,
    key: &AccountRrSetKey,
) {
    match source.get(key) {
        Some(value) => map.insert(key.clone(), value.clone()),
        None => map.remove(key),
    };
}
