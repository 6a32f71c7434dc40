//! Lists the zones after a change of address, and passes the records that follow to an ordinary
//! round. That round reads them again, so it notices a record that was changed in the meantime.

use crate::rules::{self, ConfigFacts, Replacement, stays};
use crate::zone_search::FurtherSearch;
use crate::zones::{MAX_USED_ZONES, PARALLEL_LISTINGS, RecordZones, TIME_LIMIT, UnlistedContext};
use dynflare_check::zone_problems;
use dynflare_config::following::FollowEffect;
use dynflare_core::Timestamp;
use dynflare_core::address::{DetectedAddress, Family};
use dynflare_core::desired::AgreedAddresses;
use dynflare_core::desired::record_policy::{FamilyRequirement, RecordPolicy};
use dynflare_core::fault::Fault;
use dynflare_core::plan::KnownValues;
use dynflare_core::quorum::uplink::UplinkSelection;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::event::RecordEvent;
use dynflare_engine::now;
use dynflare_engine::round::{AddressInput, ManagedRecord, RoundMode};
use dynflare_engine::zone_listing::ZoneListing;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::fault_cause;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::hostname_search::held_back::HeldBackNote;
use dynflare_round_setup::listable_zones::ListableZone;
use dynflare_round_setup::time_limit;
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
    /// Why a zone is unknown or is tried again, as a sentence.
    Failed(String),
    /// Why the provider has refused to change some records, which is not tried again.
    Refused(String),
    /// The first check has replaced an address, so these hostnames do not follow for a day.
    HeldBack(HeldBackNote),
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
        now: Timestamp,
    ) -> Option<Self> {
        let state = context.state.lock();
        let unlisted = state.unlisted();
        targets.retain(|target| stays::new_stay(unlisted, *target, now).is_some());
        if targets.is_empty() || context.effect(unlisted) != FollowEffect::Active {
            return None;
        }

        let is_due = |zone: &ZoneQuery| {
            targets.iter().any(|target| rules::is_due(unlisted, zone, *target, now))
        };
        let mut used = context.used_zones(zones, &state, is_due, now);
        used.truncate(MAX_USED_ZONES);
        let searches = context.searches(zones, |job| {
            targets.iter().any(|target| rules::is_search_due(unlisted, job, *target, now))
        });
        if used.is_empty() && searches.is_empty() {
            return None;
        }

        let may_write =
            targets.iter().any(|target| stays::sources(unlisted, *target, now).next().is_some());
        Some(Self { targets, used, searches, may_write })
    }

    /// Updates the zones. `report` gets the changes as soon as they are made.
    pub(crate) async fn run(self, context: UnlistedContext<'_>, report: impl Fn(FollowNews)) {
        let config = ConfigFacts::new(context.settings, &context.state.lock());
        let announced = rules::waiting_names(context.state.lock().unlisted());
        let update = ZoneUpdates {
            context,
            targets: &self.targets,
            may_write: self.may_write,
            config,
            cleaner: context.settings.cleaner(),
            deadline: Instant::now() + time_limit(context.settings, TIME_LIMIT),
            report,
        };

        let mut searches = Vec::new();
        for search in &self.searches {
            searches.push(update.update_further_zones(search));
        }
        tokio::join!(update.update_all(&self.used), join_all(searches));

        // All zones and both IP versions share one message.
        let note = HeldBackNote::find(&context.state.lock(), Some(context.settings));
        if let Some(note) = note.filter(|note| note.names().any(|name| !announced.contains(name))) {
            (update.report)(FollowNews::HeldBack(note));
        }
    }
}

/// What has gone wrong in a zone.
#[derive(Default)]
struct ZoneFailures {
    /// One of each class that has occurred.
    faults: Vec<Fault>,
    hostnames: BTreeSet<String>,
}

/// What the updates of all zones share.
struct ZoneUpdates<'a, R> {
    context: UnlistedContext<'a>,
    targets: &'a [IpAddr],
    may_write: bool,
    config: ConfigFacts<'a>,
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
            stays::note_search(state.unlisted_mut().following_mut(), &search.job, *target, names);
        }

        zones.retain(|zone| {
            let is_due =
                |target: &IpAddr| rules::is_due(state.unlisted(), &zone.query(), *target, now());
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
        let plan = rules::plan_zone(
            state.lock().unlisted_mut(),
            &listing,
            self.targets,
            &self.config,
            now(),
        );
        let still_outdated = self.find_earlier_failures(&query, &listing, &plan.replacements);
        drop(listing);

        if !plan.replacements.is_empty() {
            state.save().await;
            if !state.is_durable() {
                return;
            }
        }

        let ZoneFailures { faults, hostnames } = self.replace_all(zone, &plan.replacements).await;
        let temporary = faults.iter().find(|fault| is_temporary(fault));
        match temporary.or(faults.last()) {
            Some(fault) => self.note_problem(&query, fault, &hostnames),
            None => zone_problems::note_listing(&mut state.lock(), &query, &still_outdated, now()),
        }

        if let Some(fault) = temporary {
            return self.report_failure(query.name.as_str(), fault);
        }
        if let Some(fault) = faults.last() {
            (self.report)(FollowNews::Refused(self.describe_failure(query.name.as_str(), fault)));
        }
        stays::note_finished(state.lock().unlisted_mut().following_mut(), &query, &plan.sources);
    }

    /// The hostnames that could not follow an earlier change, and that this one leaves behind, too.
    fn find_earlier_failures(
        &self,
        zone: &ZoneQuery,
        listing: &ZoneListing,
        replacements: &[Replacement],
    ) -> BTreeSet<String> {
        let state = self.context.state.lock();
        let failed = zone_problems::failed_hostnames(&state, zone);
        let planned: BTreeSet<_> =
            replacements.iter().map(|replacement| &replacement.key).collect();

        let mut outdated = BTreeSet::new();
        for record in listing.zone.hostnames().values().flatten() {
            let name = record.key.name.as_str();
            let is_old = |address| state.unlisted().replaced_at(address).is_some();
            if failed.contains(name)
                && !planned.contains(&record.key)
                && record.content.parse().is_ok_and(is_old)
            {
                outdated.insert(name.to_owned());
            }
        }
        outdated
    }

    fn note_problem(&self, zone: &ZoneQuery, fault: &Fault, hostnames: &BTreeSet<String>) {
        let UnlistedContext { settings, state, .. } = self.context;
        zone_problems::note_failure(&mut state.lock(), zone, (fault, hostnames), settings, now());
    }

    fn note_failed_listing(&self, zone: &ZoneQuery, fault: &Fault) {
        self.report_failure(zone.name.as_str(), fault);
        if is_temporary(fault) {
            // A refusal is no problem, because the user has limited the token on purpose.
            if self.may_write {
                self.note_problem(zone, fault, &BTreeSet::new());
            }
            return;
        }

        let mut state = self.context.state.lock();
        for target in self.targets {
            stays::note_refused(state.unlisted_mut().following_mut(), zone, *target);
        }
    }

    /// Updates the records.
    async fn replace_all(&self, zone: &ListableZone, replacements: &[Replacement]) -> ZoneFailures {
        let round_size = replacements.len().div_ceil(MAX_ROUNDS).max(USUAL_ROUND_SIZE);
        let mut failures = ZoneFailures::default();

        for part in replacements.chunks(round_size) {
            let mut changes = Vec::new();
            for (replacement, event) in part.iter().zip(self.run_round(zone, part).await) {
                if let Some(change) = HistoryEvent::of_change(&event, now(), &self.cleaner) {
                    update_old_entry(&mut self.context.state.lock(), &event, replacement);
                    changes.push(change);
                } else if let Some(fault) = event.outcome.fault()
                    && !has_moved_away(&event, replacement)
                {
                    failures.hostnames.insert(event.key.name.to_string());
                    if failures.faults.iter().all(|other| other.class != fault.class) {
                        failures.faults.push(fault.clone());
                    }
                }
            }

            if !changes.is_empty() {
                (self.report)(FollowNews::Changed(changes));
            }
        }
        failures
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
        (self.report)(FollowNews::Failed(self.describe_failure(zones, fault)));
    }

    fn describe_failure(&self, zones: &str, fault: &Fault) -> String {
        let cause = fault_cause(fault, &self.cleaner);
        let retry = if is_temporary(fault) { "; Dynflare tries again for an hour" } else { "" };
        format!("cannot update the unlisted hostnames of {zones}: {cause}{retry}")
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
        has_automatic_types: false,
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
