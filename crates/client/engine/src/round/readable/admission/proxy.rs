//! Collects the facts that show whether a new record would reveal a hidden address.

use crate::event::RecordEvent;
use crate::round::configured::AllZones;
use crate::round::context::RoundContext;
use crate::round::desired::target::RecordTarget;
use crate::round::readable::admission::{Candidate, other_zones};
use crate::round::readable::decisions::{DecisionPurpose, decide};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::{RecordEvents, RoundRecord};
use crate::round::shared::decision::DecisionBasis;
use dynflare_core::address::parse_addresses;
use dynflare_core::decision::admission::{ListedVisibility, ProxyFacts, ZoneEvidence};
use dynflare_core::decision::app_names::AppTreatment;
use dynflare_core::decision::{RecordDecision, UpdateDecision};
use dynflare_core::desired::DesiredRrSetOutcome;
use dynflare_core::fault::Fault;
use dynflare_core::record::zone::{PlannedAddresses, ZoneView};
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::slice;
use std::sync::Arc;

/// What is known about the proxy in one zone.
pub(super) struct ZoneProxy<'a> {
    is_requested: bool,
    /// The whole zone is only listed if a verdict needs it.
    listing: Option<Result<Arc<ZoneView>, Fault>>,
    /// The addresses behind the proxy in that listing.
    hidden: BTreeSet<IpAddr>,
    /// What the zone's listed hostnames show and hide.
    visibility: ListedVisibility,
    all_zones: Option<&'a AllZones>,
    /// What the round has done with the records that did not have to wait.
    finished: Option<Vec<PlannedAddresses>>,
}

impl<'a> ZoneProxy<'a> {
    pub(super) fn new(records: &[RoundRecord]) -> Self {
        Self {
            is_requested: records.iter().any(|record| record.template.asks_for_proxy()),
            listing: None,
            hidden: BTreeSet::new(),
            visibility: ListedVisibility::default(),
            all_zones: None,
            finished: None,
        }
    }

    pub(super) fn was_listed(&self) -> bool {
        self.listing.is_some()
    }

    pub(super) fn listing_fault(&self) -> Option<Fault> {
        self.listing.clone()?.err()
    }

    pub(super) async fn list_zone(&mut self, zone: &ReadableZone<'_>) {
        if self.was_listed() {
            return;
        }

        let listed = zone.read_if_proxying().await.expect("invariant: the provider has a proxy");
        if let Ok(whole_zone) = &listed {
            self.hidden = whole_zone.addresses(true);
            self.visibility = listed_visibility(zone, whole_zone);
        }
        self.listing = Some(listed);
    }

    pub(super) async fn list_other_zones(&mut self, context: &'a RoundContext) {
        self.all_zones = Some(context.all_zones.get_or_init(|| other_zones::read(context)).await);
    }

    pub(super) fn note_finished(&mut self, events: &RecordEvents) {
        let written =
            |event: &RecordEvent| PlannedAddresses { is_new: false, ..event.planned_addresses() };
        self.finished = Some(events.values().map(written).collect());
    }

    /// What the round has written, and what the candidates would get with both IP versions.
    pub(super) fn updates(&self, candidates: &[Candidate]) -> Vec<PlannedAddresses> {
        let mut updates = self.finished.clone().unwrap_or_default();
        for candidate in candidates {
            let Some(update) = &candidate.update else { continue };
            updates.push(update.clone());

            let addresses = parse_addresses(candidate.addresses.other.values());
            updates.push(PlannedAddresses {
                addresses,
                replaced: BTreeSet::new(),
                ..update.clone()
            });
        }
        updates
    }

    pub(super) fn facts<'u>(
        &'u self,
        zone: &ReadableZone,
        updates: &'u [PlannedAddresses],
    ) -> ProxyFacts<'u> {
        let evidence = |listings: &[Arc<ZoneView>], visibility| {
            let listings: Vec<&ZoneView> = listings.iter().map(Arc::as_ref).collect();
            let earlier = &zone.context.configured().earlier_addresses;
            ZoneEvidence::new(&listings, visibility, updates, earlier)
        };

        let own_listing = self.listing.as_ref().and_then(|listed| listed.as_ref().ok());
        ProxyFacts {
            is_proxy_requested: self.is_requested,
            zone: own_listing.map(|listing| evidence(slice::from_ref(listing), &self.visibility)),
            all_zones: self.all_zones.map(|all| evidence(&all.listings, &all.visibility)),
            has_all_updates: self.finished.is_some(),
        }
    }

    /// Saves the addresses of a withheld record, and keeps the earlier ones that the proxy still
    /// hides. If Dynflare does not update the proxied sites, nothing else links them to the next
    /// address.
    pub(super) fn note_hidden_addresses(&self, Candidate { record, update, .. }: &Candidate) {
        let Some(update) = update else { return };
        let mut hidden = hidden_addresses(*record);
        hidden.retain(|address| self.hidden.contains(address));
        hidden.extend(&update.addresses);

        let key = record.account_rrset_key();
        record.context.note(|state| state.details_mut(&key).hidden = hidden);
    }
}

/// What the listed hostnames of a zone, and the state's memory of it, show and hide.
fn listed_visibility(zone: &ReadableZone, listing: &ZoneView) -> ListedVisibility {
    let configured = zone.context.configured();

    let mut visibility = ListedVisibility::default();
    for record in configured.within(listing.name()) {
        if record.settings.account == zone.account {
            record.add_to(&mut visibility, Some(listing));
        }
    }
    for (key, proxied_name) in &configured.hidden_addresses {
        if key.account == zone.account && key.zone == *listing.name() {
            visibility.add_remembered(key, proxied_name);
        }
    }
    visibility
}

/// What the update of a candidate would do.
pub(super) fn plan_update(
    zone: &ReadableZone,
    listing: &ExistingRecords,
    Candidate { record, known, .. }: &Candidate,
    treatment: Option<AppTreatment>,
) -> PlannedAddresses {
    let nothing = || PlannedAddresses::unchanged(record.name(), &[], None);
    let DesiredRrSetOutcome::Desired(desired) =
        record.template.derive_for_uplinks(&known.addresses)
    else {
        return nothing();
    };

    let target = RecordTarget { treatment, ..RecordTarget::new(*record, desired) };
    let basis = DecisionBasis::new(&target);
    let decision = decide(zone, listing, &basis, None, DecisionPurpose::Compare);
    let Ok(RecordDecision::Update(UpdateDecision::Change(change))) = decision else {
        return nothing();
    };

    let desired = &target.desired;
    let proxy = desired.attributes.proxied;
    let mut planned = change.steps.planned_addresses(&change.effect, &desired.values, proxy);
    planned.has_own_source = record.is_requested() || !record.origin().is_empty();
    planned.replaced.extend(hidden_addresses(*record));
    planned
}

/// The addresses for which earlier rounds have refused a record with the same source.
fn hidden_addresses(record: RoundRecord) -> BTreeSet<IpAddr> {
    let source = record.named_source().map(|source| &source.id);
    match record.state().details(&record.account_rrset_key()) {
        Some(details) if details.source.as_ref() == source => details.hidden.clone(),
        _ => BTreeSet::new(),
    }
}
