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
use crate::round::readable::apps::{AdmittedRecords, ZoneApps};
use crate::round::readable::attempt::{PendingRecord, UpdateAttempt};
use crate::round::readable::decisions::{DecisionPurpose, decide};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::restrictions::{find_facts, is_in_doubt};
use crate::round::readable::revealed_addresses::{JudgedRecords, NewRecords};
use crate::round::readable::zone::{ReadableAdapter, ReadableZone, RestrictionFacts};
use crate::round::readable::{
    non_addresses, omitted_families, proxied_names, read_back, saved_results, vpn_addresses,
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
        let context = first.context;
        let permit = context.zone_permits[&first.adapter_key()].acquire().await.ok();

        let zone = ReadableZone {
            context,
            adapter,
            account: first.account.clone(),
            identity,
            restriction_facts: RestrictionFacts::default(),
        };
        zone.restore_size();

        let listing = list(&zone, records).await;
        read_back::note_listed(&listing, records);
        omitted_families::note_listed(&listing, records);
        Self { zone, listing, _permit: permit }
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

        let apps = ZoneApps::read(&self.zone, &self.listing, records).await;
        let mut new_records = NewRecords::new(&self.zone, &self.listing, records);
        let mut events = RecordEvents::new();
        let mut postponed = Vec::new();
        let mut waiting = WaitingRecords::new(records);
        while let Some(mut ready) = waiting.next_listed(listed_values).await {
            self.add_unwritten(omitted_families::set_aside(&mut ready), &mut events);

            let (admitted, undecided) = apps.admit(ready);
            postponed.extend(undecided);
            events.extend(self.update_ready(new_records.hold(admitted).await).await);
        }

        // The decisions about these apps have needed both families.
        let (admitted, unwritten_apps) = apps.admit_postponed(postponed).await;
        events.extend(self.update_ready(new_records.hold(admitted).await).await);

        self.update_new_records(new_records, &mut events).await;
        self.add_unwritten(unwritten_apps.into_events(&events), &mut events);

        proxied_names::note_proxied_names(&self.zone, &self.listing, &mut events);
        events
    }

    /// Updates the new records of a zone with a proxy, unless they would reveal an address.
    async fn update_new_records(&self, new: NewRecords<'a, '_>, events: &mut RecordEvents<'a>) {
        let JudgedRecords { admitted, unwritten, warnings } = new.judge(events).await;

        events.extend(self.update_ready(admitted).await);
        warnings.add_to(events);
        self.add_unwritten(unwritten, events);
    }

    /// Adds the events of records that have got no attempt.
    fn add_unwritten(&self, mut unwritten: RecordEvents<'a>, events: &mut RecordEvents<'a>) {
        self.add_listed_facts(&mut unwritten);
        events.extend(unwritten);
    }

    /// Updates records whose detections have ended.
    async fn update_ready(&self, admitted: AdmittedRecords<'a>) -> RecordEvents<'a> {
        let Self { zone, listing, .. } = self;
        let AdmittedRecords { mut ready, apps, deletions } = admitted;
        vpn_addresses::hold_back(zone, listing, &mut ready).await;

        let mut batch = UpdateBatch::new(ready, |basis| {
            decide(zone, listing, basis, None, DecisionPurpose::Compare)
        });
        batch.add_deletions(deletions);

        let mut targets = batch.targets();
        for target in &mut targets {
            target.treatment = apps.get(&target.record).map(|app| app.treatment);
        }

        let mut events = batch.finish(self.reconcile(targets).await);
        for (record, app) in apps {
            events.entry(record).and_modify(|event| app.add_to(event));
        }
        self.add_listed_facts(&mut events);
        events
    }

    /// Adds to the events what the listing shows about their records.
    fn add_listed_facts(&self, events: &mut RecordEvents) {
        let Self { zone, listing, .. } = self;
        for (record, event) in events {
            event.zone = Some(zone.identity.name.clone());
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
        let may_belong_to_others = record.template.takeover() == TakeoverPolicy::Forbidden
            || omitted_families::may_be_omitted(*record);
        if may_be_proxied || may_belong_to_others {
            for family in Family::BOTH {
                keys.insert(RrSetKey { name: record.name().clone(), rtype: family.into() });
            }
        }
    }
    keys.into_iter().collect()
}
