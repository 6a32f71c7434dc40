//! Applies the table in [`dynflare_core::decision::app_names`] to the apps of a zone.
//!
//! The table decides for A and AAAA together, but the two detections end at different times, and a
//! broken IPv6 must not delay an A record. So a record is admitted as soon as the known addresses
//! allow that. The others are postponed until both detections have ended.
//!
//! Each step returns the input of the next one:
//!
//! 1. [`ZoneApps::read`] finds what the provider has for the hostnames.
//! 2. [`ZoneApps::admit`] runs after each detection, and returns the postponed records.
//! 3. [`ZoneApps::admit_postponed`] decides about those, and returns the unwritten ones.
//! 4. [`UnwrittenApps::into_events`] completes their events, after the writes of the zone.

mod addresses;
mod admission;
mod conflicts;
mod existing_names;
mod planned_records;
mod unwritten;
mod updated_names;
mod wildcards;

use crate::event::RecordEvent;
use crate::round::desired::evidence::KnownAddresses;
use crate::round::desired::waiting_records::ReadyRecords;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::other_family::wait_for_other_family;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RoundRecord;
use addresses::NameAddresses;
pub(super) use admission::AdmittedApp;
use dynflare_core::decision::app_names::{AppAddress, AppDecision, AppNameFacts, decide_app_name};
use dynflare_core::fault::Fault;
use dynflare_core::record::RecordType;
use dynflare_core::saved_state::SavedState;
use dynflare_core::saved_state::left_name::LeftName;
use existing_names::ExistingName;
use std::collections::BTreeMap;
use unwritten::UnwrittenApps;

/// The records that may be updated now.
#[derive(Default)]
pub(super) struct AdmittedRecords<'a> {
    pub(super) ready: ReadyRecords<'a>,
    /// What the table has decided for those of apps.
    pub(super) apps: BTreeMap<RoundRecord<'a>, AdmittedApp>,
    /// The records whose created values are deleted.
    pub(super) deletions: ReadyRecords<'a>,
}

/// What happens to a postponed record.
enum Verdict {
    /// It gets the app's address.
    Write(AdmittedApp),
    /// It is deleted, because the app's new source only has the other family.
    Delete,
    /// It has no address, and is treated like a configured record without one.
    MissingAddress,
    /// Its hostname works without it.
    Leave(LeftName),
    /// It must not be written, for the reason in this event.
    Fail(Box<RecordEvent>),
}

/// The facts from which the table decides about the apps in one zone.
pub(super) struct ZoneApps<'a, 'z> {
    zone: &'z ReadableZone<'a>,
    listing: &'z ExistingRecords,
    /// Has an entry for each record of a running app.
    existing: BTreeMap<RoundRecord<'a>, ExistingName>,
    /// The state at the time of the listing. Once the A record is written, the current state no
    /// longer knows its listed value, and the hostname would look foreign to the AAAA record.
    listed_state: SavedState,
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
        Self { zone, listing, existing, listed_state }
    }

    /// Splits records into those that can be updated now, and those that are postponed.
    pub(super) fn admit(&self, ready: ReadyRecords<'a>) -> (AdmittedRecords<'a>, ReadyRecords<'a>) {
        let mut admitted = AdmittedRecords::default();
        let mut postponed = ReadyRecords::new();
        for (record, known) in ready {
            if self.is_alias_of_ended_app(record) {
                postponed.push((record, known));
            } else if !is_running_app(record) {
                admitted.ready.push((record, known));
            } else if let Some(app) = self.admit_early(record, &known) {
                admitted.apps.insert(record, app);
                admitted.ready.push((record, known));
            } else {
                postponed.push((record, known));
            }
        }
        (admitted, postponed)
    }

    /// Waits for the remaining detections, and splits the postponed records into those that can be
    /// updated, and those that are not written.
    pub(super) async fn admit_postponed(
        self,
        postponed: ReadyRecords<'a>,
    ) -> (AdmittedRecords<'a>, UnwrittenApps<'a>) {
        let mut admitted = AdmittedRecords::default();
        let mut unwritten = UnwrittenApps::new(self.zone.context);
        for (record, known) in postponed {
            if self.is_alias_of_ended_app(record) {
                unwritten.add_ended(record);
                continue;
            }

            wait_for_other_family(record).await;
            match self.judge_postponed(record, &known) {
                Verdict::Write(app) => {
                    admitted.apps.insert(record, app);
                    admitted.ready.push((record, known));
                }
                Verdict::Delete => admitted.deletions.push((record, known)),
                Verdict::MissingAddress => admitted.ready.push((record, known)),
                Verdict::Leave(left) => unwritten.add_left(record, left),
                Verdict::Fail(event) => unwritten.add_failed(record, *event, known),
            }
        }
        (admitted, unwritten)
    }

    /// Admits a record if the table allows a write, whatever the other detection will find.
    fn admit_early(&self, record: RoundRecord<'a>, known: &KnownAddresses) -> Option<AdmittedApp> {
        let addresses = NameAddresses::of(record, known, self.listing);
        let decision = self.decide(record, &addresses).ok()?;
        if !addresses.are_sufficient_for(record, &decision) {
            return None;
        }
        AdmittedApp::admit(record, &decision, addresses.own())
    }

    /// Decides about a record after both detections. Only a record with an address can fail here.
    fn judge_postponed(&self, record: RoundRecord<'a>, known: &KnownAddresses) -> Verdict {
        let addresses = NameAddresses::of(record, known, self.listing);
        let decision = self.decide(record, &addresses);
        if let Ok(AppDecision::Fail(_)) = decision {
            admission::release_ended_adoption(record);
        }

        let fail = |event| Verdict::Fail(Box::new(event));
        match (decision, addresses.own()) {
            (Ok(AppDecision::Leave(left)), _) => Verdict::Leave(left),
            (Ok(AppDecision::OmitFamily), AppAddress::Known(_) | AppAddress::Unknown) => {
                Verdict::Leave(LeftName::OMITTED_FAMILY)
            }

            _ if addresses.has_lost_family_with_source(record) => Verdict::Delete,
            (_, AppAddress::Absent | AppAddress::Unknown) => Verdict::MissingAddress,

            (Err(fault), _) => fail(record.failed_event(fault)),
            (Ok(AppDecision::Fail(conflict)), _) => {
                fail(conflicts::conflict_event(record, &conflict, &addresses))
            }
            (Ok(AppDecision::NeedsAddress(family)), _) => {
                fail(record.failed_event(conflicts::undecided_fault(family)))
            }

            (Ok(decision), address) => {
                let app = AdmittedApp::admit(record, &decision, address);
                Verdict::Write(app.expect("invariant: the remaining decisions allow a write"))
            }
        }
    }

    /// Asks the table. That fails if the hostname could not be read.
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
            has_proxy_option: record.template.empty_rrset().attributes.proxied.is_some()
                || record.template.proxies_new_name(),
            ipv4: &addresses.ipv4,
            ipv6: &addresses.ipv6,
            records,
            wildcard,
            state: &self.listed_state,
        };
        Ok(decide_app_name(&facts, addresses.family))
    }

    /// Whether an app has ended whose hostname is an alias, so that there is no record to delete.
    fn is_alias_of_ended_app(&self, record: RoundRecord) -> bool {
        if !record.template.is_for_app() || is_running_app(record) {
            return false;
        }

        let records =
            existing_names::listed_records(self.zone, self.listing, record).unwrap_or_default();
        records.iter().any(|record| record.key.rtype == RecordType::Cname)
    }
}

/// Whether a record belongs to an app, and is not being deleted.
fn is_running_app(record: RoundRecord) -> bool {
    record.template.is_for_app() && record.is_detected()
}
