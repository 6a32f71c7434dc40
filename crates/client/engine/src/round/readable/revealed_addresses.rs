//! Refuses the new records that would [reveal an address](ZoneView::exposures).
//!
//! All sites of a zone are proxied, and a cron line or a container's label adds a hostname. A leak
//! cannot be undone, and guessing the proxy would break a new VPN, so the user must decide.
//!
//! 1. [`NewRecords::hold`] finds each record that would be direct and public for the first time,
//!    and lists the zone for it. Most zones have no proxy, and their records go on at once.
//! 2. [`NewRecords::judge`] decides about the others, once both IP versions are known.

use crate::event::{ProviderFacts, RecordEvent, RecordOutcome};
use crate::round::desired::evidence::KnownAddresses;
use crate::round::desired::target::{RecordTarget, add_evidence};
use crate::round::managed_record::AddressInput;
use crate::round::readable::apps::{AdmittedApp, AdmittedRecords};
use crate::round::readable::decisions::{DecisionPurpose, decide};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::omitted_families::{left_event, note_omission};
use crate::round::readable::other_family::{other_address, wait_for_other_family};
use crate::round::readable::zone::ReadableZone;
use crate::round::record::{RecordEvents, RoundRecord};
use crate::round::shared::decision::DecisionBasis;
use dynflare_core::decision::app_names::AppAddress;
use dynflare_core::decision::{RecordDecision, UpdateDecision};
use dynflare_core::desired::{DesiredRrSet, DesiredRrSetOutcome};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::PlanRefusal;
use dynflare_core::record::RecordType;
use dynflare_core::record::zone::{
    Exposure, PlannedAddresses, RevealedAddress, ZoneView, has_proxy,
};
use dynflare_core::saved_state::left_name::LeftName;
use dynflare_provider::registry::AttributeKind;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::net::IpAddr;

/// The records of one zone that wait for its listing.
pub(super) struct NewRecords<'a, 'z> {
    zone: &'z ReadableZone<'a>,
    listing: &'z ExistingRecords,
    /// All records that the round updates in this zone.
    records: &'z [RoundRecord<'a>],
    held: Vec<HeldRecord<'a>>,
    /// It is listed once, and only if a record is held.
    whole_zone: Option<Result<ZoneView, Fault>>,
}

struct HeldRecord<'a> {
    record: RoundRecord<'a>,
    known: KnownAddresses,
    app: Option<AdmittedApp>,
    desired: DesiredRrSet,
    planned: PlannedAddresses,
}

/// What happens to a held record.
enum Verdict {
    /// It is written, perhaps with a warning.
    Write(Option<RevealedAddress>),
    /// It is left out, because its hostname is meant for the LAN.
    Omit,
    Refuse(RevealedAddress),
    /// A fact is missing, so a later round decides.
    Retry(Fault),
}

/// The result of [`NewRecords::judge`].
#[derive(Default)]
pub(super) struct JudgedRecords<'a> {
    pub(super) admitted: AdmittedRecords<'a>,
    pub(super) unwritten: RecordEvents<'a>,
    pub(super) warnings: RevealWarnings<'a>,
}

/// The records that are written although they leave the proxy.
#[derive(Default)]
pub(super) struct RevealWarnings<'a>(BTreeMap<RoundRecord<'a>, RevealedAddress>);

impl<'a, 'z> NewRecords<'a, 'z> {
    pub(super) fn new(
        zone: &'z ReadableZone<'a>,
        listing: &'z ExistingRecords,
        records: &'z [RoundRecord<'a>],
    ) -> Self {
        Self { zone, listing, records, held: Vec::new(), whole_zone: None }
    }

    /// Holds the records that may reveal an address, and returns the others.
    pub(super) async fn hold(&mut self, mut admitted: AdmittedRecords<'a>) -> AdmittedRecords<'a> {
        if !self.zone.has_attribute(AttributeKind::Proxied) {
            return admitted;
        }

        for (record, known) in take(&mut admitted.ready) {
            match self.revealing_update(record, &known, admitted.apps.get(&record)) {
                Some((desired, planned)) => {
                    let app = admitted.apps.remove(&record);
                    self.held.push(HeldRecord { record, known, app, desired, planned });
                }
                None => admitted.ready.push((record, known)),
            }
        }

        // If the zone hides nothing, a broken IPv6 must not delay a new A record.
        if !self.held.is_empty() && self.has_no_proxy().await {
            for held in take(&mut self.held) {
                held.admit(&mut admitted);
            }
        }
        admitted
    }

    /// Decides about the remaining records. `finished` are the events of all others in the zone.
    pub(super) async fn judge(mut self, finished: &RecordEvents<'a>) -> JudgedRecords<'a> {
        let mut judged = JudgedRecords::default();
        if self.held.is_empty() {
            return judged;
        }

        for held in &self.held {
            wait_for_other_family(held.record).await;
        }
        let planned = self.planned_addresses(finished);
        let earlier = self.zone.context.state().earlier_addresses();
        let listed = self.list_whole_zone().await;
        let behind_proxy = listed.as_ref().map(|zone| zone.addresses(true)).unwrap_or_default();
        let exposures = listed.map(|zone| zone.exposures(&planned, &earlier));

        for held in take(&mut self.held) {
            let record = held.record;
            let verdict = match &exposures {
                Ok(exposures) => self.verdict(record, exposures.get(record.name())),
                Err(_) if record.is_requested() => Verdict::Write(None),
                Err(fault) => Verdict::Retry(fault.clone()),
            };

            if matches!(verdict, Verdict::Refuse(_) | Verdict::Omit) {
                held.note_hidden_addresses(&behind_proxy);
            }
            judged.add(held, verdict);
        }
        judged
    }

    /// The values of a record, if they would be its first direct and public ones, and the user has
    /// not asked for that.
    fn revealing_update(
        &self,
        record: RoundRecord<'a>,
        known: &KnownAddresses,
        app: Option<&AdmittedApp>,
    ) -> Option<(DesiredRrSet, PlannedAddresses)> {
        if !record.key().rtype.is_address()
            || record.is_exposure_settled
            || record.state().was_direct(&record.account_rrset_key())
        {
            return None;
        }

        let DesiredRrSetOutcome::Desired(desired) =
            record.template.derive_for_uplinks(&known.addresses)
        else {
            return None;
        };
        if self.listing.is_proxied(record.name()) {
            return None;
        }

        let mut target = RecordTarget::new(record, desired.clone());
        target.treatment = app.map(|app| app.treatment);
        let basis = DecisionBasis::new(&target);
        let decision = decide(self.zone, self.listing, &basis, None, DecisionPurpose::Compare);
        let Ok(RecordDecision::Update(UpdateDecision::Change(change))) = decision else {
            return None;
        };

        let proxy = desired.attributes.proxied;
        let mut planned = change.steps.planned_addresses(&change.effect, &desired.values, proxy);
        planned.has_own_source = !matches!(record.addresses, AddressInput::Pool)
            || !record.uplink_selection.names().is_empty();

        planned.replaced.extend(hidden_addresses(record));

        planned.may_reveal_address().then_some((desired, planned))
    }

    /// Whether the zone certainly has no proxied record, and gets none in this round.
    async fn has_no_proxy(&mut self) -> bool {
        if self.records.iter().any(|record| record.template.asks_for_proxy()) {
            return false;
        }

        let listed = self.list_whole_zone().await;
        listed.is_ok_and(|zone| !has_proxy(zone.hostnames().values().flatten()))
    }

    async fn list_whole_zone(&mut self) -> Result<&ZoneView, Fault> {
        let listed = match self.whole_zone.take() {
            Some(listed) => listed,
            None => list_zone(self.zone).await,
        };
        self.whole_zone.insert(listed).as_ref().map_err(Fault::clone)
    }

    /// What the round has written, and what the held hostnames would get with both IP versions.
    fn planned_addresses(&self, finished: &RecordEvents<'a>) -> Vec<PlannedAddresses> {
        let written =
            |event: &RecordEvent| PlannedAddresses { is_new: false, ..event.planned_addresses() };
        let mut planned: Vec<_> = finished.values().map(written).collect();

        for held in &self.held {
            planned.push(held.planned.clone());
            if let AppAddress::Known(values) = other_address(held.record, self.listing) {
                let addresses = values.iter().filter_map(|value| value.parse().ok()).collect();
                let replaced = BTreeSet::new();
                planned.push(PlannedAddresses { addresses, replaced, ..held.planned.clone() });
            }
        }
        planned
    }

    fn verdict(&self, record: RoundRecord, exposure: Option<&Exposure>) -> Verdict {
        let is_ipv6 = record.key().rtype == RecordType::Aaaa;
        let lacks_ipv4 = is_ipv6 && other_address(record, self.listing) == AppAddress::Unknown;
        let may_omit = is_ipv6 && (record.has_automatic_types || record.template.is_for_app());

        // Without an exposure, the hostname has got the proxy in this round.
        let hidden = match exposure {
            None | Some(Exposure::Public) => return Verdict::Write(None),
            Some(Exposure::BehindWildcard(revealed)) => {
                // The table for apps has its own warning.
                let is_app = record.template.is_for_app();
                return Verdict::Write((!is_app).then(|| revealed.clone()));
            }
            Some(Exposure::Absent) => None,
            Some(Exposure::Hidden(revealed)) => Some(revealed.clone()),
        };

        match hidden {
            // A router that sends its address to `dynflare serve` cannot ask for the proxy.
            _ if record.is_requested() => Verdict::Write(hidden),
            _ if lacks_ipv4 => Verdict::Retry(unknown_ipv4_fault()),
            None => Verdict::Write(None),
            Some(revealed) if revealed.has_local_address && may_omit => Verdict::Omit,
            Some(revealed) => Verdict::Refuse(revealed),
        }
    }
}

impl<'a> HeldRecord<'a> {
    fn admit(self, admitted: &mut AdmittedRecords<'a>) {
        if let Some(app) = self.app {
            admitted.apps.insert(self.record, app);
        }
        admitted.ready.push((self.record, self.known));
    }

    /// Saves its addresses, and keeps the earlier ones that the proxy still hides. If Dynflare does
    /// not update the proxied sites, nothing else links them to the next address.
    fn note_hidden_addresses(&self, behind_proxy: &BTreeSet<IpAddr>) {
        let mut hidden = hidden_addresses(self.record);
        hidden.retain(|address| behind_proxy.contains(address));
        hidden.extend(&self.planned.addresses);

        let key = self.record.account_rrset_key();
        self.record.context.note(|state| state.details_mut(&key).hidden = hidden);
    }

    /// Completes the event of a failure with the values that the record should have had.
    fn with_evidence(self, mut event: RecordEvent) -> RecordEvent {
        add_evidence(&mut event, self.desired, self.known);
        event
    }
}

impl<'a> JudgedRecords<'a> {
    fn add(&mut self, held: HeldRecord<'a>, verdict: Verdict) {
        let record = held.record;
        let event = match verdict {
            Verdict::Write(warning) => {
                if let Some(revealed) = warning {
                    self.warnings.0.insert(record, revealed);
                }
                return held.admit(&mut self.admitted);
            }
            Verdict::Omit => {
                note_omission(record, record.has_automatic_types);
                left_event(record, LeftName::hidden_address())
            }
            Verdict::Refuse(revealed) => {
                let outcome = RecordOutcome::Refused(PlanRefusal::RevealsAddress(revealed));
                held.with_evidence(record.event(outcome))
            }
            Verdict::Retry(fault) => held.with_evidence(record.failed_event(fault)),
        };
        self.unwritten.insert(record, event);
    }
}

impl<'a> RevealWarnings<'a> {
    pub(super) fn add_to(self, events: &mut RecordEvents<'a>) {
        for (record, revealed) in self.0 {
            if let Some(event) = events.get_mut(&record)
                && let ProviderFacts::Readable(facts) = &mut event.provider
            {
                facts.revealed_address = Some(revealed);
            }
        }
    }
}

/// The addresses for which earlier rounds have refused a record with the same source.
fn hidden_addresses(record: RoundRecord) -> BTreeSet<IpAddr> {
    let source = record.named_source().map(|source| &source.id);
    match record.state().details(&record.account_rrset_key()) {
        Some(details) if details.source.as_ref() == source => details.hidden.clone(),
        _ => BTreeSet::new(),
    }
}

async fn list_zone(zone: &ReadableZone<'_>) -> Result<ZoneView, Fault> {
    let records = zone.read_if_proxying().await.expect("invariant: the provider has a proxy")?;
    Ok(ZoneView::complete(zone.identity.name.clone(), records))
}

/// The proxied sites may only have A records, so IPv6 alone does not show whose they are.
fn unknown_ipv4_fault() -> Fault {
    let cause = "the IPv4 address is unknown, so Dynflare cannot tell whether this record would \
                 reveal what Cloudflare's proxy hides";
    Fault::new(FaultClass::Unavailable, cause).with_hint(
        "wait until IPv4 works, or give the hostname the option `proxied=true` or `proxied=false`",
    )
}
