//! Asks the core's [`admit`] about each A and AAAA record of a zone, before it may be written.
//!
//! This is one loop: ask, fetch the fact that is missing, and ask again. Two kinds of facts cannot
//! be fetched, but arrive later. Their records stay open, so that they do not delay the others:
//!
//! 1. [`ZoneAdmission::admit`] runs after each detection.
//! 2. [`ZoneAdmission::admit_with_both_families`] waits for the remaining detections.
//! 3. [`ZoneAdmission::admit_after`] gets the results of the records that were admitted so far.

mod addresses;
mod apps;
mod conflicts;
mod existing_names;
mod facts;
mod listed_aliases;
pub(super) mod omissions;
mod other_zones;
mod own_records;
mod planned_records;
mod proxy;
mod unwritten;
mod updated_names;
mod verdicts;
mod wildcards;

use crate::round::desired::evidence::KnownAddresses;
use crate::round::desired::waiting_records::ReadyRecords;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::{RecordEvents, RoundRecord};
use addresses::{NameAddresses, wait_for_other_family};
use dynflare_core::decision::admission::{
    Admission, HostAddress, MissingFact, OriginAddress, admit,
};
use dynflare_core::record::zone::PlannedAddresses;
use existing_names::ExistingNames;
pub(super) use facts::RecordHistories;
pub(super) use own_records::may_be_omitted;
use proxy::ZoneProxy;
use std::mem::take;
use unwritten::UnwrittenRecords;
pub(super) use verdicts::AdmittedRecords;

/// The admission of the records of one zone.
pub(super) struct ZoneAdmission<'a, 'z> {
    zone: &'z ReadableZone<'a>,
    listing: &'z ExistingRecords,
    histories: &'z RecordHistories<'a>,
    names: ExistingNames<'a>,
    proxy: ZoneProxy<'a>,
    /// The addresses of the other zones, once the last step has waited for them.
    detected: Vec<OriginAddress>,
    /// The records that wait for a later step.
    open: Vec<Candidate<'a>>,
    unwritten: UnwrittenRecords<'a>,
}

/// A record whose own detection has ended, and that has no verdict yet.
struct Candidate<'a> {
    record: RoundRecord<'a>,
    known: KnownAddresses,
    /// The addresses of its hostname, as they were known when it was last asked about.
    addresses: NameAddresses,
    /// See [`MissingFact::Update`].
    update: Option<PlannedAddresses>,
}

/// Whether the caller can supply a missing fact.
enum FactAvailability {
    Now,
    Later,
    /// Its request or its detection has failed.
    Never,
}

impl<'a, 'z> ZoneAdmission<'a, 'z> {
    /// Reads the aliases and wildcards of new apps, while their addresses are being detected.
    pub(super) async fn start(
        zone: &'z ReadableZone<'a>,
        listing: &'z ExistingRecords,
        histories: &'z RecordHistories<'a>,
        records: &[RoundRecord<'a>],
    ) -> Self {
        Self {
            zone,
            listing,
            histories,
            names: ExistingNames::read(zone, listing, records).await,
            proxy: ZoneProxy::new(records),
            detected: Vec::new(),
            open: Vec::new(),
            unwritten: UnwrittenRecords::new(zone.context),
        }
    }

    /// Returns those of these records that can be updated now.
    pub(super) async fn admit(&mut self, ready: ReadyRecords<'a>) -> AdmittedRecords<'a> {
        let mut admitted = AdmittedRecords::default();
        let mut candidates = Vec::new();
        for (record, known) in ready {
            if apps::is_alias_of_ended_app(self.zone, self.listing, record) {
                self.unwritten.add_ended(record);
            } else if facts::may_get_address_record(record) {
                let addresses = NameAddresses::of(record, &known, self.listing);
                candidates.push(Candidate { record, known, addresses, update: None });
            } else {
                admitted.ready.push((record, known));
            }
        }
        self.judge(candidates, admitted).await
    }

    /// Returns the open records that can be updated once both IP versions are known.
    pub(super) async fn admit_with_both_families(&mut self) -> AdmittedRecords<'a> {
        let mut open = take(&mut self.open);
        for candidate in &mut open {
            wait_for_other_family(candidate.record).await;
            candidate.addresses =
                NameAddresses::of(candidate.record, &candidate.known, self.listing);
        }
        self.judge(open, AdmittedRecords::default()).await
    }

    /// Decides about the remaining records. `finished` are the events of all others in the zone.
    pub(super) async fn admit_after(&mut self, finished: &RecordEvents<'a>) -> AdmittedRecords<'a> {
        let open = take(&mut self.open);
        if !open.is_empty() {
            self.proxy.note_finished(finished);
            self.detected = other_zones::detected_addresses(self.zone).await;
        }
        self.judge(open, AdmittedRecords::default()).await
    }

    /// The events of the records that are not written, and those of these records that a task
    /// [previews](crate::round::AdmissionInput::previewed). `others` are the events of the admitted
    /// records. They lose those of the aliases that need no update.
    pub(super) async fn finish(
        mut self,
        others: &mut RecordEvents<'a>,
    ) -> (RecordEvents<'a>, AdmittedRecords<'a>) {
        for (record, left) in listed_aliases::find(self.zone, self.listing, others).await {
            others.remove(&record);
            apps::release_record(record);
            self.unwritten.add_alias(record, left);
        }
        self.unwritten.finish(others)
    }

    /// Asks until each candidate has a verdict, or waits for a later step.
    async fn judge(
        &mut self,
        mut candidates: Vec<Candidate<'a>>,
        mut admitted: AdmittedRecords<'a>,
    ) -> AdmittedRecords<'a> {
        while !candidates.is_empty() {
            let verdicts = self.ask(&candidates);

            let mut incomplete = Vec::new();
            for (candidate, verdict) in take(&mut candidates).into_iter().zip(verdicts) {
                let Admission::Needs(fact) = verdict else {
                    self.apply_verdict(candidate, verdict, &mut admitted);
                    continue;
                };
                match self.availability(fact, &candidate) {
                    FactAvailability::Now => incomplete.push((candidate, fact)),
                    FactAvailability::Later => self.open.push(candidate),
                    FactAvailability::Never => {
                        self.apply_verdict(candidate, verdict, &mut admitted);
                    }
                }
            }

            candidates = self.fetch(incomplete).await;
        }

        admitted.ready.sort_by_key(|(record, _)| *record);
        admitted
    }

    fn ask(&self, candidates: &[Candidate<'a>]) -> Vec<Admission> {
        let updates = self.proxy.updates(candidates);
        let proxy = self.proxy.facts(self.zone, &updates);

        let mut verdicts = Vec::new();
        for Candidate { record, addresses, update, .. } in candidates {
            let records = self.names.records(self.zone, self.listing, *record);

            let mut facts = self.histories.facts(self.zone, *record);
            facts.address = &addresses.own;
            facts.other_address = &addresses.other;
            facts.records = records.as_deref().ok();
            facts.wildcard = self.names.wildcard(record.name());
            facts.update = update.as_ref();
            facts.detected = &self.detected;
            verdicts.push(admit(&facts, &proxy));
        }
        verdicts
    }

    fn availability(&self, fact: MissingFact, candidate: &Candidate) -> FactAvailability {
        match fact {
            MissingFact::Update(_) | MissingFact::OtherZones => FactAvailability::Now,
            MissingFact::Wildcard if !self.names.was_wildcard_read(candidate.record.name()) => {
                FactAvailability::Now
            }
            MissingFact::WholeZone if !self.proxy.was_listed() => FactAvailability::Now,
            MissingFact::OtherUpdates => FactAvailability::Later,
            MissingFact::Address(family)
                if *candidate.addresses.of_family(family) == HostAddress::Pending =>
            {
                FactAvailability::Later
            }
            MissingFact::Address(_)
            | MissingFact::Records
            | MissingFact::Wildcard
            | MissingFact::WholeZone
            | MissingFact::Ipv4OfProxiedSites => FactAvailability::Never,
        }
    }

    /// Gets the missing facts. The wildcards of all hostnames are read together.
    async fn fetch(&mut self, incomplete: Vec<(Candidate<'a>, MissingFact)>) -> Vec<Candidate<'a>> {
        let without_wildcard = incomplete.iter().filter(|(_, fact)| *fact == MissingFact::Wildcard);
        let hostnames = without_wildcard.map(|(candidate, _)| candidate.record.name()).collect();
        self.names.read_wildcards(self.zone, hostnames).await;

        let mut candidates = Vec::new();
        for (mut candidate, fact) in incomplete {
            match fact {
                MissingFact::Update(treatment) => {
                    let update = proxy::plan_update(self.zone, self.listing, &candidate, treatment);
                    candidate.update = Some(update);
                }
                MissingFact::WholeZone => self.proxy.list_zone(self.zone).await,
                MissingFact::OtherZones => self.proxy.list_other_zones(self.zone.context).await,
                _ => {}
            }
            candidates.push(candidate);
        }
        candidates
    }
}
