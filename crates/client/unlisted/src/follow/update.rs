//! Lists the zones after a change of address, and passes the records that follow to an ordinary
//! round. That round reads them again, so it notices a record that was changed in the meantime.

use crate::rules::{self, ConfigFacts, Replacement, ZonePlan};
use crate::zones::{
    FurtherSearch, MAX_USED_ZONES, PARALLEL_LISTINGS, RecordZones, TIME_LIMIT, UnlistedContext,
    is_public,
};
use dynflare_core::address::{DetectedAddress, Family};
use dynflare_core::desired::AgreedAddresses;
use dynflare_core::fault::Fault;
use dynflare_core::known_zones::ZoneQuery;
use dynflare_core::plan::KnownValues;
use dynflare_core::record::RrSetKey;
use dynflare_core::record_policy::{FamilyRequirement, RecordPolicy};
use dynflare_core::saved_state::SavedState;
use dynflare_core::uplink::UplinkSelection;
use dynflare_engine::event::RecordEvent;
use dynflare_engine::now;
use dynflare_engine::round::{AddressInput, ManagedRecord, RoundMode};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::fault_cause;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::unlisted_names::ClaimedNames;
use dynflare_round_setup::time_limit;
use dynflare_round_setup::zone_listing::{ListableZone, ZoneListing};
use futures_util::future::join_all;
use futures_util::{StreamExt as _, stream};
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;
use tokio::time::{Instant, sleep_until};

/// A round needs several kilobytes for each record, so a larger zone is updated in parts.
const USUAL_ROUND_SIZE: usize = 2_000;

/// Each of these rounds reads the whole zone, so their number is limited.
const MAX_ROUNDS: usize = 10;

/// What the user learns while hostnames follow.
#[derive(Debug)]
pub enum FollowNews {
    /// These records have got the new address.
    Changed(Vec<HistoryEvent>),
    /// Why some hostnames have not followed, as a sentence.
    Failed(String),
}

/// The zones that are due because of a new address.
pub(crate) struct FollowUp {
    targets: Vec<IpAddr>,
    used: Vec<ListableZone>,
    searches: Vec<FurtherSearch>,
    /// Whether any record may change.
    pub(crate) may_write: bool,
}

impl FollowUp {
    /// `None` if no request is needed. `targets` are the addresses that a check has just confirmed.
    pub(crate) fn find(
        context: UnlistedContext<'_>,
        zones: &RecordZones<'_>,
        mut targets: Vec<IpAddr>,
        now: u64,
    ) -> Option<Self> {
        if !context.updates_unlisted() {
            return None;
        }

        let state = context.state.lock();
        let watch = state.watch();
        targets.retain(|target| rules::is_new(watch, *target, now));
        if targets.is_empty() {
            return None;
        }

        let is_due = |zone: &ZoneQuery| {
            targets.iter().any(|target| rules::is_due(watch, zone, *target, now))
        };
        let mut used = context.used_zones(zones, &state, is_due, now);
        used.truncate(MAX_USED_ZONES);
        let searches = context.searches(zones, |job| {
            targets.iter().any(|target| rules::is_search_due(watch, job, *target, now))
        });
        if used.is_empty() && searches.is_empty() {
            return None;
        }

        let may_write = targets.iter().any(|target| rules::has_sources(watch, *target, now));
        Some(Self { targets, used, searches, may_write })
    }

    /// Updates the zones. `report` gets the changes as soon as they are made.
    pub(crate) async fn run(self, context: UnlistedContext<'_>, report: impl Fn(FollowNews)) {
        let claimed = ClaimedNames::decided(Some(context.settings), &context.state.lock());

        // The hostname of an app may lead to another machine, and is then left alone.
        let records = context.settings.records.iter();
        let listed = records.filter(|record| is_public(record) && record.service.is_none());
        let update = ZoneUpdates {
            context,
            targets: &self.targets,
            claimed,
            listed: listed.map(|record| (record.account.as_str(), record.key())).collect(),
            cleaner: context.settings.cleaner(),
            deadline: Instant::now() + time_limit(context.settings, TIME_LIMIT),
            report,
        };

        let mut searches = Vec::new();
        for search in &self.searches {
            searches.push(update.update_further_zones(search));
        }
        tokio::join!(update.update_all(&self.used), join_all(searches));
    }
}

impl UnlistedContext<'_> {
    /// Whether `update_unlisted` is in effect. Without a saved state, a restart during a detour
    /// would look like a first start.
    pub fn updates_unlisted(self) -> bool {
        self.settings.general.update_unlisted.value
            && self.setup.can_list_zones()
            && self.state.is_durable()
    }
}

/// What the updates of all zones share.
struct ZoneUpdates<'a, R> {
    context: UnlistedContext<'a>,
    targets: &'a [IpAddr],
    claimed: ClaimedNames<'a>,
    /// The accounts and records that get the public address because the user has listed them.
    listed: BTreeSet<(&'a str, &'a RrSetKey)>,
    cleaner: Cleaner,
    /// No further zone is started after this time.
    deadline: Instant,
    report: R,
}

impl<R: Fn(FollowNews)> ZoneUpdates<'_, R> {
    async fn update_further_zones(&self, search: &FurtherSearch) {
        let mut zones = match search.find_zones().await {
            Ok(zones) => zones,
            Err(fault) => {
                self.report_failure("your other domains", &fault);
                if is_temporary(&fault) {
                    return;
                }
                Vec::new()
            }
        };

        self.note_search(search, &mut zones);
        self.update_all(&zones).await;
    }

    /// Saves the result of a search, and keeps the zones that are due.
    fn note_search(&self, search: &FurtherSearch, zones: &mut Vec<ListableZone>) {
        let mut state = self.context.state.lock();
        for target in self.targets {
            let names = zones.iter().map(|zone| zone.query().name).collect();
            rules::note_search(state.watch_mut().following_mut(), &search.job, *target, names);
        }

        zones.retain(|zone| {
            let is_due =
                |target: &IpAddr| rules::is_due(state.watch(), &zone.query(), *target, now());
            self.targets.iter().any(is_due)
        });
    }

    async fn update_all(&self, zones: &[ListableZone]) {
        let mut updates = Vec::new();
        for zone in zones {
            updates.push(self.update_zone(zone));
        }

        let in_time = stream::iter(updates).take_until(sleep_until(self.deadline));
        in_time.buffer_unordered(PARALLEL_LISTINGS).collect::<()>().await;
    }

    async fn update_zone(&self, zone: &ListableZone) {
        let state = self.context.state;
        let query = zone.query();
        let listing = match zone.list().await {
            Ok(listing) => listing,
            Err(fault) => return self.note_failed_listing(&query, &fault),
        };

        // If another job has begun to write, the listing shows the hostnames that it has moved.
        // That job has saved its own list before.
        state.refresh();
        let plan = self.plan(&listing);
        drop(listing);

        if !plan.replacements.is_empty() {
            state.save().await;
            if !state.is_durable() {
                return;
            }
        }

        let faults = self.replace_all(zone, &plan.replacements).await;
        if let Some(fault) = faults.iter().max_by_key(|fault| is_temporary(fault)) {
            self.report_failure(query.name.as_str(), fault);
        }
        if !faults.iter().any(is_temporary) {
            rules::note_finished(state.lock().watch_mut().following_mut(), &query, &plan.sources);
        }
    }

    fn plan(&self, listing: &ZoneListing) -> ZonePlan {
        let UnlistedContext { settings, state, .. } = self.context;
        let config = ConfigFacts {
            is_claimed: &|name| self.claimed.contains(&listing.account, name),
            is_listed: &|key| self.listed.contains(&(listing.account.as_str(), key)),
            owner: &settings.owner.value,
        };
        rules::plan_zone(state.lock().watch_mut(), listing, self.targets, &config, now())
    }

    fn note_failed_listing(&self, zone: &ZoneQuery, fault: &Fault) {
        self.report_failure(zone.name.as_str(), fault);
        if is_temporary(fault) {
            return;
        }

        let mut state = self.context.state.lock();
        for target in self.targets {
            rules::note_refused(state.watch_mut().following_mut(), zone, *target);
        }
    }

    /// Updates the records, and returns one fault of each class that has occurred.
    async fn replace_all(&self, zone: &ListableZone, replacements: &[Replacement]) -> Vec<Fault> {
        let round_size = replacements.len().div_ceil(MAX_ROUNDS).max(USUAL_ROUND_SIZE);
        let mut faults: Vec<Fault> = Vec::new();

        for part in replacements.chunks(round_size) {
            let mut changes = Vec::new();
            for (replacement, event) in part.iter().zip(self.run_round(zone, part).await) {
                if let Some(change) = HistoryEvent::of_change(&event, now(), &self.cleaner) {
                    update_old_entry(&mut self.context.state.lock(), &event, replacement);
                    changes.push(change);
                } else if let Some(fault) = event.outcome.fault()
                    && !has_moved_away(&event, replacement)
                    && faults.iter().all(|other| other.class != fault.class)
                {
                    faults.push(fault.clone());
                }
            }

            if !changes.is_empty() {
                (self.report)(FollowNews::Changed(changes));
            }
        }
        faults
    }

    /// The real state would call these records configured from now on, so the round gets its own.
    async fn run_round(&self, zone: &ListableZone, part: &[Replacement]) -> Vec<RecordEvent> {
        let UnlistedContext { settings, setup, state } = self.context;

        let mut known = SavedState::default();
        let mut records = Vec::with_capacity(part.len());
        for replacement in part {
            let record = managed_record(zone, replacement);
            known.note_published(
                &record.account_rrset_key(),
                &[replacement.from.to_string()],
                now(),
            );
            records.push(record);
        }

        let mut round =
            setup.round(settings, records, state.for_replacing(known), RoundMode::Apply);
        round.accounts = Arc::new([(zone.query().account, zone.adapter().clone())].into());
        Box::pin(round.run()).await.records
    }

    fn report_failure(&self, zones: &str, fault: &Fault) {
        let cause = fault_cause(fault, &self.cleaner);
        let retry = if is_temporary(fault) { "; Dynflare tries again for an hour" } else { "" };
        let text = format!("cannot update the unlisted hostnames of {zones}: {cause}{retry}");
        (self.report)(FollowNews::Failed(text));
    }
}

fn managed_record(zone: &ListableZone, replacement: &Replacement) -> ManagedRecord {
    let address = DetectedAddress::Address(replacement.to);
    let addresses = match Family::of(replacement.to) {
        Family::V4 => AgreedAddresses::new(address, DetectedAddress::NoAddress),
        Family::V6 => AgreedAddresses::new(DetectedAddress::NoAddress, address),
    };

    let ZoneQuery { account, name } = zone.query();
    ManagedRecord {
        account,
        zone: Some(name),
        zone_id: zone.id().map(str::to_owned),
        template: replacement.template(),
        text: None,
        family_requirement: FamilyRequirement::Required,
        uplink_selection: UplinkSelection::Default,
        provider_uplink: None,
        addresses: AddressInput::Given(addresses),
        up_to_date_rrset: None,
        policy: RecordPolicy::default(),
        is_compared_with_dns: false,
    }
}

/// Whether the user has deleted or changed a record since the listing. That is no failure.
fn has_moved_away(event: &RecordEvent, replacement: &Replacement) -> bool {
    let is_old = |value: &String| value.parse() == Ok(replacement.from);
    event.existing.as_ref().is_some_and(|existing| !existing.values.iter().any(is_old))
}

/// The state may know a record that has left the configuration, or that another job lists. That job
/// would report the same change again.
fn update_old_entry(state: &mut SavedState, event: &RecordEvent, replacement: &Replacement) {
    let key = event.account_rrset_key();
    let known = state.known_values(&key);
    if known.managed != [replacement.from.to_string()] {
        return;
    }

    let values = vec![replacement.to.to_string()];
    let created = if known.created.is_empty() { Vec::new() } else { values.clone() };
    state.note_known(&key, &KnownValues::new(values, created), now());
}

fn is_temporary(fault: &Fault) -> bool {
    fault.class.policy().is_temporary()
}
