//! Runs one round for the updates of a zone.

use crate::zone_updates::ZoneContext;
use crate::zone_updates::local::LocalProvider;
use crate::zone_updates::outcome::{RetryReason, RetryScope, WriteOutcome, to_write_outcome};
use crate::zone_updates::unsettled::UnsettledWrites;
use dynflare_core::Timestamp;
use dynflare_core::address::{DetectedAddress, Family};
use dynflare_core::desired::record_policy::{CleanupPolicy, FamilyRequirement, RecordPolicy};
use dynflare_core::desired::{AgreedAddresses, DriftPolicy, RecordTemplate};
use dynflare_core::fault::FaultClass;
use dynflare_core::name::DomainName;
use dynflare_core::plan::KnownValues;
use dynflare_core::quorum::uplink::UplinkSelection;
use dynflare_core::record::{AccountRrSetKey, RecordAttributes, RrSetKey};
use dynflare_core::saved_state::{SavedRrSetState, SavedState};
use dynflare_ddns_server::database::RequestedUpdate;
use dynflare_engine::round::{
    AddressInput, AdmissionInput, Interrupt, ManagedRecord, Round, RoundMode, UnsavedFailures,
};
use dynflare_engine::state::StateHandle;
use dynflare_provider::Adapter;
use dynflare_report::event::{RecordEvent, RecordOutcome};
use std::sync::Arc;
use std::time::Duration;

/// An update, and the earlier writes that may still change its record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct OpenUpdate {
    pub(super) request: RequestedUpdate,
    pub(super) unsettled: Option<UnsettledWrites>,
}

/// The result for one record.
pub(super) struct ZoneRoundRecord {
    /// The update after the round. The record must be checked again as long as it has unsettled
    /// writes.
    pub(super) update: OpenUpdate,
    pub(super) outcome: WriteOutcome,
    pub(super) event: RecordEvent,
}

/// The parameters of a round.
pub(super) struct ZoneRound<'t> {
    pub(super) zone: &'t DomainName,
    pub(super) context: &'t ZoneContext,
    /// What the rounds of the zone must know about earlier ones.
    pub(super) state: &'t StateHandle,
    /// The current time.
    pub(super) now: Timestamp,
}

/// How long changes of a local zone are remembered. The safety checks only need the last hour.
const HOUR: Duration = Duration::from_hours(1);

impl ZoneRound<'_> {
    /// Runs the round, and saves the state.
    pub(super) async fn run(&self, mut updates: Vec<OpenUpdate>) -> Vec<ZoneRoundRecord> {
        let state = if let Some(reader) = &self.context.local_zone {
            StateHandle::new(self.local_state(reader, &updates), None)
        } else {
            for update in &mut updates {
                self.adopt_unsettled(update);
            }
            self.state.clone()
        };
        let events = self.round(&updates, &state, RoundMode::Apply).run().await.records;

        if self.context.local_zone.is_some() {
            for (key, entry) in state.lock().entries() {
                let entry = SavedRrSetState {
                    changes: entry.changes.clone(),
                    ..SavedRrSetState::default()
                };
                self.state.lock().restore(key.clone(), entry);
            }
        } else {
            self.state.lock().prune(self.now);
        }
        self.state.save().await;

        let results =
            updates.into_iter().zip(events).map(|(update, event)| self.result(update, event));
        let mut results: Vec<ZoneRoundRecord> = results.collect();
        limit_delays(&mut results);
        results
    }

    /// Whether the provider can be reached. Only reads the record of this update.
    pub(super) async fn is_reachable(&self, update: &OpenUpdate) -> bool {
        let events = self
            .round(std::slice::from_ref(update), self.state, RoundMode::Plan)
            .run()
            .await
            .records;
        !events.iter().any(|event| {
            matches!(
                &event.outcome, RecordOutcome::Failed(fault, _) if fault.class ==
                    FaultClass::Unavailable
            )
        })
    }

    fn round(&self, updates: &[OpenUpdate], state: &StateHandle, mode: RoundMode) -> Round {
        Round {
            records: updates.iter().map(|update| self.managed_record(update)).collect(),
            accounts: Arc::clone(&self.context.accounts),
            credential_sources: Arc::default(),
            detection: self.context.detection.clone(),
            limits: self.context.limits.clone(),
            state: state.clone(),
            now: self.now,
            mode,
            interrupt: Interrupt::default(),
            dns: None,
            is_forced: false,
            failures: UnsavedFailures::default(),
            regular_check: None,
            admission: AdmissionInput::default(),
            listed_records: Arc::default(),
        }
    }

    /// Adds the writes that an interrupted round has left in the saved state, and makes the
    /// addresses of all unsettled writes count as created by Dynflare.
    fn adopt_unsettled(&self, OpenUpdate { request, unsettled }: &mut OpenUpdate) {
        let key = self.account_rrset_key(&request.key);
        let mut state = self.state.lock();
        let KnownValues { mut managed, mut created } = match self.context.adapter() {
            Adapter::Records(_) => state.known_values(&key),
            Adapter::RrSets(_) => state.known_rrset_values(&key),
            // The saved state is all that is known about these records.
            Adapter::Push(_) => return,
        };

        let published = state.published(&key).unwrap_or_default();
        for address in managed
            .iter()
            .filter(|value| !published.contains(value))
            .flat_map(|value| value.parse())
        {
            *unsettled = Some(UnsettledWrites::add(unsettled.take(), Some(address), self.now));
        }

        if let Some(writes) = unsettled {
            managed.extend(writes.addresses());
            created.extend(writes.addresses());
            state.note_known(&key, &KnownValues::new(managed, created), self.now);
        }
    }

    fn result(&self, update: OpenUpdate, event: RecordEvent) -> ZoneRoundRecord {
        let OpenUpdate { request, mut unsettled } = update;
        // The built-in name server has finished a write when it reports the result.
        if self.context.local_zone.is_none()
            && (event.write.was_unclear || event.outcome.is_unconfirmed())
        {
            unsettled = Some(UnsettledWrites::add(unsettled, request.address, self.now));
        }

        let mut outcome = to_write_outcome(&event);
        let unsettled = unsettled
            .and_then(|writes| writes.after_round(request.address, &mut outcome, self.now));
        ZoneRoundRecord { update: OpenUpdate { request, unsettled }, outcome, event }
    }

    /// The saved state for a local zone, in which all records count as managed: only clients that
    /// the same configuration permits can write them.
    fn local_state(&self, reader: &LocalProvider, updates: &[OpenUpdate]) -> SavedState {
        let mut state = SavedState::default();
        for key in updates.iter().map(|update| &update.request.key) {
            let record_key = self.account_rrset_key(key);
            let entry = SavedRrSetState {
                published: reader.addresses(key).iter().map(ToString::to_string).collect(),
                written: Some(self.now),
                changes: self.state.lock().changes(&record_key).to_vec(),
                ..SavedRrSetState::default()
            };
            state.restore(record_key, entry);
        }
        state
    }

    fn account_rrset_key(&self, key: &RrSetKey) -> AccountRrSetKey {
        AccountRrSetKey { account: self.context.account.clone(), key: key.clone() }
    }

    fn managed_record(&self, OpenUpdate { request, unsettled }: &OpenUpdate) -> ManagedRecord {
        let key = &request.key;
        let context = self.context;
        let attributes = RecordAttributes { ttl: context.ttl, ..RecordAttributes::default() };
        let template = RecordTemplate::new(key.clone(), context.owner.clone(), Vec::new())
            .and_then(|template| template.with_attributes(attributes, DriftPolicy::Leave))
            .expect("invariant: an address record without a comment is always valid");

        let observation =
            request.address.map_or(DetectedAddress::NoAddress, DetectedAddress::Address);
        let address_of = |family| {
            if key.rtype.family() == Some(family) {
                observation.clone()
            } else {
                DetectedAddress::Unknown("no address was sent".to_owned())
            }
        };
        let agreed = AgreedAddresses::new(address_of(Family::V4), address_of(Family::V6));
        let needs_refresh =
            unsettled.as_ref().is_some_and(|writes| writes.may_replace(request.address));
        ManagedRecord {
            account: context.account.clone(),
            zone: Some(self.zone.clone()),
            zone_id: context.zone_id.clone(),
            template,
            family_requirement: FamilyRequirement::Required,
            uplink_selection: UplinkSelection::Default,
            provider_uplink: None,
            addresses: AddressInput::Given(agreed),
            text: None,
            up_to_date_rrset: None,
            is_compared_with_dns: false,
            has_automatic_types: false,
            // A client that reports "offline" is reliable, so the record is deleted without a grace
            // period.
            policy: RecordPolicy {
                on_no_address: CleanupPolicy::Delete,
                grace: Duration::ZERO,
                on_stop: CleanupPolicy::Keep,
                refresh_after: needs_refresh.then_some(Duration::ZERO),
            },
        }
    }
}

/// A provider that is available for some records does not delay the whole zone. A name server may
/// have dropped a few of many queries.
fn limit_delays(results: &mut [ZoneRoundRecord]) {
    if results.iter().any(|result| matches!(result.outcome, WriteOutcome::Done(_))) {
        for result in results {
            if let WriteOutcome::Retry(reason) = &mut result.outcome
                && reason.fault.class == FaultClass::Unavailable
            {
                reason.scope = RetryScope::Name;
            }
        }
    }
}

/// The reason why the whole zone has to wait, and the update that has shown it.
pub(super) fn zone_fault(results: &[ZoneRoundRecord]) -> Option<(RetryReason, &OpenUpdate)> {
    results.iter().find_map(|result| match &result.outcome {
        WriteOutcome::Retry(reason) if reason.scope == RetryScope::Zone => {
            Some((reason.clone(), &result.update))
        }
        WriteOutcome::Done(_) | WriteOutcome::Refused(_) | WriteOutcome::Retry(_) => None,
    })
}

/// Removes changes of a local zone that the safety checks no longer need.
pub(super) fn forget_old_changes(stored_state: &mut SavedState, now: Timestamp) {
    let old: Vec<AccountRrSetKey> = stored_state
        .entries()
        .filter(|(_, entry)| {
            entry.changes.last().is_none_or(|change| change.at.distance(now) > HOUR)
        })
        .map(|(record_key, _)| record_key.clone())
        .collect();
    for record_key in old {
        stored_state.forget(&record_key);
    }
}
