//! Lists the records of one zone, and updates those whose addresses are known.
//!
//! One attempt (`attempt.rs`) is usually enough. If it is unclear whether a write succeeded, the
//! records are listed again, and a second attempt applies what is missing. A later round does the
//! rest.

use crate::event::WriteFacts;
use crate::event::{OtherAddresses, RecordEvent};
use crate::round::desired::target::RecordTarget;
use crate::round::desired::waiting_records::WaitingRecords;
use crate::round::managed_record::ManagedRecord;
use crate::round::readable::admission::{
    AdmittedRecords, RecordHistories, ZoneAdmission, may_be_omitted, omissions,
};
use crate::round::readable::attempt::{PendingRecord, UpdateAttempt};
use crate::round::readable::decisions::{DecisionPurpose, decide};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::restrictions::{find_facts, is_in_doubt};
use crate::round::readable::zone::{ReadableAdapter, ReadableZone};
use crate::round::readable::{
    non_addresses, proxied_names, read_back, saved_results, vpn_evidence,
};
use crate::round::record::{RecordEvents, RoundRecord};
use crate::round::shared::batch::UpdateBatch;
use crate::round::shared::other_addresses;
use dynflare_core::address::Family;
use dynflare_core::desired::TakeoverPolicy;
use dynflare_core::record::RrSetKey;
use dynflare_provider::ProviderZone;
use dynflare_provider::registry::AttributeKind;
use std::collections::BTreeSet;
use tokio::sync::SemaphorePermit;

/// A zone whose records have been read.
pub(super) struct ListedZone<'a> {
    pub(super) zone: ReadableZone<'a>,
    pub(super) listing: ExistingRecords,
    histories: RecordHistories<'a>,
    /// Limits the number of zones that an account updates at once.
    _permit: Option<SemaphorePermit<'a>>,
}

impl<'a> ListedZone<'a> {
    /// Reads these records, as soon as their account may work on a further zone.
    pub(super) async fn read(
        adapter: ReadableAdapter<'a>,
        identity: ProviderZone,
        records: &[RoundRecord<'a>],
    ) -> Self {
        let first = records[0];
        let permit = first.context.zone_permits[&first.adapter_key()].acquire().await.ok();

        let zone = ReadableZone::new(first.context, adapter, &first.account, identity);
        zone.restore_size();

        let listing = list(&zone, records).await;
        read_back::note_listed(&listing, records);
        vpn_evidence::note_listed(&listing, records);

        let histories = RecordHistories::capture(&zone, records);
        omissions::note_listed(&zone, &listing, &histories, records);
        Self { zone, listing, histories, _permit: permit }
    }

    /// Updates the records.
    pub(super) async fn update(mut self, records: &[RoundRecord<'a>]) -> RecordEvents<'a> {
        let (records, in_doubt) = RecordsInDoubt::set_aside(&self, records);

        let mut events = self.update_as_detected(&records).await;
        events.extend(in_doubt.update(&mut self, &events).await);

        self.zone.note_size();
        events
    }

    /// Updates each record as soon as its addresses are known.
    async fn update_as_detected(&self, records: &[RoundRecord<'a>]) -> RecordEvents<'a> {
        let listed_values =
            |record: &ManagedRecord| Some(self.listing.values(&record.template)?.values);

        let Self { zone, listing, histories, .. } = self;
        let mut admission = ZoneAdmission::start(zone, listing, histories, records).await;
        let mut events = RecordEvents::new();
        let mut waiting = WaitingRecords::new(records);
        while let Some(ready) = waiting.next_listed(listed_values).await {
            events.extend(self.update_ready(admission.admit(ready).await).await);
        }
        events.extend(self.update_ready(admission.admit_with_both_families().await).await);
        events.extend(self.update_ready(admission.admit_after(&events).await).await);

        let (mut unwritten, previewed) = admission.finish(&mut events).await;
        self.add_listed_facts(&mut unwritten);
        for (record, preview) in self.update_ready(previewed).await {
            unwritten.entry(record).and_modify(|event| event.with_consent = Some(preview.into()));
        }
        events.extend(unwritten);

        proxied_names::note_proxied_names(zone, listing, &mut events);
        proxied_names::remember_hidden_addresses(zone, &events);
        events
    }

    /// Updates records whose detections have ended.
    async fn update_ready(&self, admitted: AdmittedRecords<'a>) -> RecordEvents<'a> {
        let Self { zone, listing, .. } = self;
        let AdmittedRecords { ready, deletions, terms } = admitted;

        let mut batch = UpdateBatch::new(ready, |basis| {
            decide(zone, listing, basis, None, DecisionPurpose::Compare)
        });
        batch.add_deletions(deletions);

        let mut targets = batch.targets();
        for target in &mut targets {
            target.treatment = terms.treatment(target.record);
        }

        let mut events = batch.finish(self.reconcile(targets).await);
        terms.add_to(&mut events);
        self.add_listed_facts(&mut events);
        events
    }

    /// Adds to the events what the listing shows about their records.
    fn add_listed_facts(&self, events: &mut RecordEvents) {
        let Self { zone, listing, .. } = self;
        for (record, event) in events {
            event.zone = Some(zone.identity.name.clone());
            event.entry.is_omitted = record.is_omitted();
            event.existing = listing.values(&record.template);
            non_addresses::add_non_addresses(zone, listing, event);
            event.other_addresses = self.other_addresses(*record, event);
            saved_results::note_unmanaged_values(*record, event);
        }
    }

    fn other_addresses(&self, record: RoundRecord, event: &RecordEvent) -> Option<OtherAddresses> {
        if !event.is_address() || event.existing.is_none() {
            return None;
        }

        // The further values of failover or weights are intended.
        if record.dns_facts(&[], None).has_routing_lines {
            return Some(OtherAddresses::default());
        }

        let listed = self.listing.addresses(record.name());
        let entries = self.zone.rrset_adapter().map(|adapter| adapter.provider_entries(&event.key));
        Some(OtherAddresses {
            can_be_marked: self.zone.has_attribute(AttributeKind::Comment),
            ..other_addresses::in_listing(record, event, &listed, entries.unwrap_or_default())?
        })
    }

    /// Gives these records their values.
    async fn reconcile(&self, targets: Vec<RecordTarget<'a>>) -> RecordEvents<'a> {
        let records = targets.into_iter().map(PendingRecord::new).collect();
        let first = UpdateAttempt::new(&self.zone, &self.listing).update(records).await;

        let mut events = first.events;
        for (record, event) in self.resolve_unclear_writes(first.unclear).await {
            let write = WriteFacts { was_unclear: true, ..event.write };
            events.insert(record, RecordEvent { write, ..event });
        }
        events
    }

    /// Lists the records again, and writes what is missing. If that is unclear too, a last listing
    /// determines the outcome.
    async fn resolve_unclear_writes(&self, records: Vec<PendingRecord<'a>>) -> RecordEvents<'a> {
        if records.is_empty() {
            return RecordEvents::new();
        }

        let listing = self.list_again(&records).await;
        let second = UpdateAttempt::new(&self.zone, &listing).update(records).await;

        let mut events = second.events;
        if !second.unclear.is_empty() {
            let listing = self.list_again(&second.unclear).await;
            events.extend(UpdateAttempt::new(&self.zone, &listing).verify(second.unclear).await);
        }
        events
    }

    async fn list_again(&self, records: &[PendingRecord<'a>]) -> ExistingRecords {
        let records: Vec<RoundRecord> = records.iter().map(PendingRecord::record).collect();
        list(&self.zone, &records).await
    }
}

/// The records of a zone that are updated after the others. Only OPNsense has any.
struct RecordsInDoubt<'a>(Vec<RoundRecord<'a>>);

impl<'a> RecordsInDoubt<'a> {
    /// Separates the ordinary records from those in doubt.
    fn set_aside(
        listed: &ListedZone<'a>,
        records: &[RoundRecord<'a>],
    ) -> (Vec<RoundRecord<'a>>, Self) {
        let (in_doubt, ordinary) =
            records.iter().partition(|record| is_in_doubt(&listed.zone, &listed.listing, **record));
        (ordinary, Self(in_doubt))
    }

    /// Settles the doubt, and updates these records. `others` are the ordinary records' results.
    async fn update(
        self,
        listed: &mut ListedZone<'a>,
        others: &RecordEvents<'a>,
    ) -> RecordEvents<'a> {
        if self.0.is_empty() {
            return RecordEvents::new();
        }

        listed.zone.restriction_facts = find_facts(&listed.zone, &self.0, others).await;
        listed.update_as_detected(&self.0).await
    }
}

/// Reads records, and updates the saved state with what exists.
async fn list(zone: &ReadableZone<'_>, records: &[RoundRecord<'_>]) -> ExistingRecords {
    let keys = keys_to_read(zone, records);
    let listing = zone.read(keys.clone()).await;
    if zone.context.round.mode.writes() {
        saved_results::forget_deleted_values(zone, &listing, keys).await;
    }
    listing
}

/// The names and types on which the decisions about these records depend.
fn keys_to_read(zone: &ReadableZone, records: &[RoundRecord]) -> Vec<RrSetKey> {
    let mut keys = BTreeSet::new();
    for record in records {
        keys.insert(record.key().clone());

        // Whether a name is proxied or belongs to others depends on its records of both types.
        // Cloudflare returns them in one response.
        let may_be_proxied =
            zone.has_attribute(AttributeKind::Proxied) && record.key().rtype.is_address();
        let may_belong_to_others =
            record.template.takeover() == TakeoverPolicy::Forbidden || may_be_omitted(*record);
        if may_be_proxied || may_belong_to_others {
            for family in Family::BOTH {
                keys.insert(RrSetKey { name: record.name().clone(), rtype: family.into() });
            }
        }
    }
    keys.into_iter().collect()
}
