//! Applies the table in [`dynflare_core::app_names`] to the apps of a zone.
//!
//! The table decides for A and AAAA together, but the two detections end at different times, and a
//! broken IPv6 must not delay an A record. So a record is admitted as soon as the known addresses
//! allow that. The others are postponed until both detections have ended.

mod addresses;
mod admission;
mod conflicts;
mod existing_names;
mod planned_records;
mod updated_names;
mod wildcards;

use crate::event::{AppFinding, ProviderFacts, RecordEvent, RecordOutcome};
use crate::round::desired::evidence::KnownAddresses;
use crate::round::desired::target::{RecordTarget, add_evidence};
use crate::round::desired::waiting_records::ReadyRecords;
use crate::round::managed_record::AddressInput;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::{RecordEvents, RoundRecord};
use addresses::NameAddresses;
use admission::AdmittedApp;
use dynflare_core::app_names::{AppAddress, AppDecision, AppNameFacts, LeftName, decide_app_name};
use dynflare_core::fault::Fault;
use dynflare_core::record::RecordType;
use dynflare_core::saved_state::SavedState;
use existing_names::ExistingName;
use std::collections::BTreeMap;
use std::mem::take;
use updated_names::UpdatedNames;

/// The records that may be updated now.
#[derive(Default)]
pub(super) struct AdmittedRecords<'a> {
    pub(super) ready: ReadyRecords<'a>,
    /// What the table has decided for those of apps.
    pub(super) apps: BTreeMap<RoundRecord<'a>, AdmittedApp>,
}

/// The records of the apps in one zone, on their way through the table.
pub(super) struct ZoneApps<'a, 'z> {
    zone: &'z ReadableZone<'a>,
    listing: &'z ExistingRecords,
    /// Has an entry for each record of a running app.
    existing: BTreeMap<RoundRecord<'a>, ExistingName>,
    /// The state at the time of the listing. Once the A record is written, the current state no
    /// longer knows its listed value, and the hostname would look foreign to the AAAA record.
    listed_state: SavedState,
    postponed: ReadyRecords<'a>,
    /// The events of the records that are not written.
    unwritten: RecordEvents<'a>,
}

impl<'a, 'z> ZoneApps<'a, 'z> {
    /// Reads the aliases and wildcards of the apps that have no addresses in the listing.
    pub(super) async fn read(
        zone: &'z ReadableZone<'a>,
        listing: &'z ExistingRecords,
        records: &[RoundRecord<'a>],
    ) -> Self {
        let apps: Vec<_> = records.iter().copied().filter(|one| is_running_app(*one)).collect();
        let listed_state =
            if apps.is_empty() { SavedState::default() } else { zone.context.state().clone() };

        let existing = existing_names::read(zone, listing, &apps).await;
        Self {
            zone,
            listing,
            existing,
            listed_state,
            postponed: Vec::new(),
            unwritten: RecordEvents::new(),
        }
    }

    /// Returns the records that can be updated without waiting for a further detection.
    pub(super) fn admit(&mut self, ready: ReadyRecords<'a>) -> AdmittedRecords<'a> {
        let mut admitted = AdmittedRecords::default();
        for (record, known) in ready {
            if is_running_app(record) {
                self.admit_or_postpone(record, known, &mut admitted);
            } else if record.template.is_for_service() && self.is_alias(record) {
                // The app has ended, and there is no record to delete.
                self.unwritten.insert(record, record.event(RecordOutcome::Unchanged(Vec::new())));
            } else {
                admitted.ready.push((record, known));
            }
        }
        admitted
    }

    fn admit_or_postpone(
        &mut self,
        record: RoundRecord<'a>,
        known: KnownAddresses,
        admitted: &mut AdmittedRecords<'a>,
    ) {
        let addresses = NameAddresses::of(record, &known, self.listing);
        let decision = self.decide(record, &addresses).ok();

        let decision = decision.filter(|decision| addresses.are_sufficient_for(record, decision));
        match decision.and_then(|decision| AdmittedApp::note(record, &decision, addresses.own())) {
            Some(app) => {
                admitted.apps.insert(record, app);
                admitted.ready.push((record, known));
            }
            None => self.postponed.push((record, known)),
        }
    }

    /// Waits for the remaining detections, and returns the postponed records that can be updated.
    pub(super) async fn admit_postponed(&mut self) -> AdmittedRecords<'a> {
        let mut admitted = AdmittedRecords::default();
        for (record, mut known) in take(&mut self.postponed) {
            addresses::wait_for_other_family(record).await;
            let addresses = NameAddresses::of(record, &known, self.listing);
            let decision = self.decide(record, &addresses);

            if let Some(mut event) = unwritten_event(record, &decision, &addresses) {
                if !event.outcome.is_left_alone()
                    && let Ok(target) = RecordTarget::derive(record, &known)
                {
                    add_evidence(&mut event, target.desired, known);
                }
                self.unwritten.insert(record, event);
                continue;
            }

            if let Ok(decision) = &decision
                && let Some(app) = AdmittedApp::note(record, decision, addresses.own())
            {
                admitted.apps.insert(record, app);
            }
            if addresses.has_lost_family_with_source(record) {
                // Without any addresses, a record has no values, so the created ones are deleted.
                known.addresses.clear();
            }
            admitted.ready.push((record, known));
        }
        admitted
    }

    /// The events of the records that are not written. `others` are those of the zone's remaining
    /// records, to which an alias may lead.
    pub(super) fn finish(mut self, others: &RecordEvents<'a>) -> RecordEvents<'a> {
        let updated = UpdatedNames::after(self.zone.context, others);
        for (record, event) in &mut self.unwritten {
            let RecordOutcome::LeftAlone(left) = &mut event.outcome else { continue };
            left.is_target_updated = updated.has_target_of(&record.account, left);

            // Without a state file, each run from cron would report the hostname again.
            let is_new = record.left_name().as_ref() != Some(left);
            if is_new
                && record.round().state.is_usable()
                && let ProviderFacts::Readable(facts) = &mut event.provider
            {
                facts.app_finding = Some(AppFinding::NewlyLeft);
            }
        }
        self.unwritten
    }

    fn decide(
        &self,
        record: RoundRecord<'a>,
        addresses: &NameAddresses,
    ) -> Result<AppDecision, Fault> {
        let (records, wildcard): (&[_], _) = match &self.existing[&record] {
            ExistingName::Records(records) => (records, None),
            ExistingName::Wildcard(wildcard) => (&[], Some(wildcard)),
            ExistingName::Nothing => (&[], None),
            ExistingName::Unreadable(fault) => return Err(fault.clone()),
        };

        let facts = AppNameFacts {
            account: &record.account,
            name: record.name(),
            rules: admission::rules(record),
            owner: record.template.owner(),
            has_proxy_option: record.template.empty_rrset().attributes.proxied.is_some(),
            ipv4: &addresses.ipv4,
            ipv6: &addresses.ipv6,
            records,
            wildcard,
            state: &self.listed_state,
        };
        Ok(decide_app_name(&facts, addresses.family))
    }

    fn is_alias(&self, record: RoundRecord) -> bool {
        let records =
            existing_names::listed_records(self.zone, self.listing, record).unwrap_or_default();
        records.iter().any(|record| record.key.rtype == RecordType::Cname)
    }
}

/// Whether a record belongs to an app, and is not being deleted.
fn is_running_app(record: RoundRecord) -> bool {
    record.template.is_for_service()
        && matches!(record.addresses, AddressInput::Pool | AddressInput::Source(_))
}

/// The event of a record that must not be written. `None` if it is admitted, or only lacks its
/// address, for which the usual rules apply.
fn unwritten_event(
    record: RoundRecord,
    decision: &Result<AppDecision, Fault>,
    addresses: &NameAddresses,
) -> Option<RecordEvent> {
    let leave = |left| {
        admission::note_unmanaged(record);
        record.event(RecordOutcome::LeftAlone(left))
    };

    Some(match (decision, addresses.own()) {
        (Ok(AppDecision::Leave(left)), _) => leave(left.clone()),
        (Ok(AppDecision::OmitFamily), AppAddress::Known(_) | AppAddress::Unknown) => {
            leave(LeftName::OMITTED_FAMILY)
        }
        (Ok(AppDecision::Fail(conflict)), own) => {
            admission::note_conflict(record);
            let AppAddress::Known(_) = own else { return None };
            conflicts::conflict_event(record, conflict, addresses)
        }
        (Ok(AppDecision::NeedsAddress(family)), AppAddress::Known(_)) => {
            record.failed_event(conflicts::undecided_fault(*family))
        }
        (Err(fault), AppAddress::Known(_)) => record.failed_event(fault.clone()),
        _ => return None,
    })
}
