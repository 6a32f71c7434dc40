//! Runs one round for the updates of a zone.

use super::outcome::{WriteOutcome, to_write_outcome};
use super::{LocalZoneReader, UpToDateCheck, ZoneContext};
use dynflare_core::address::{DetectedAddress, Family};
use dynflare_core::desired::{AgreedAddresses, DriftPolicy, RecordTemplate};
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RecordAttributes, RrSetKey};
use dynflare_core::record_policy::{CleanupPolicy, FamilyRequirement, RecordPolicy};
use dynflare_core::saved_state::{SavedRrSetState, SavedState};
use dynflare_core::uplink::UplinkSelection;
use dynflare_engine::round::{Interrupt, ManagedRecord, Round, RoundMode};
use dynflare_engine::state::StateHandle;
use dynflare_provider::Adapter;
use dynflare_report::event::RecordEvent;
use dynflare_server::update::handler::DesiredAddress;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

/// The result for one record.
pub(super) struct ZoneRoundRecord {
    pub(super) key: RrSetKey,
    pub(super) desired: DesiredAddress<IpAddr>,
    pub(super) outcome: WriteOutcome,
    pub(super) event: RecordEvent,
}

/// The parameters of a round.
pub(super) struct ZoneRound<'t> {
    pub(super) zone: &'t DomainName,
    pub(super) context: &'t ZoneContext,
    /// What the rounds of the zone must know about earlier ones.
    pub(super) state: &'t StateHandle,
    /// The current time, in seconds since 1970.
    pub(super) now: u64,
}

/// How long changes of a local zone are remembered. The safety checks only need the last hour.
const HOUR: u64 = 60 * 60;

impl ZoneRound<'_> {
    /// Runs the round, and saves the state.
    pub(super) async fn run(&self, wanted: Vec<(RrSetKey, DesiredAddress<IpAddr>)>) -> Vec<ZoneRoundRecord> {
        let now = self.now;
        let state = match &self.context.up_to_date_check {
            UpToDateCheck::EarlierRounds => self.state.clone(),
            UpToDateCheck::LocalZone(reader) => {
                StateHandle::new(self.local_state(reader.as_ref(), &wanted), None)
            }
        };
        let round = Round {
            records: wanted.iter().map(|(key, desired)| self.managed_record(key, *desired)).collect(),
            accounts: Arc::<BTreeMap<String, Adapter>>::clone(&self.context.accounts),
            credential_sources: Arc::default(),
            detection: self.context.detection.clone(),
            limits: self.context.limits.clone(),
            state: state.clone(),
            now,
            mode: RoundMode::Apply,
            interrupt: Interrupt::never(),
            late_results: None,
            write_permit: None,
            name_servers: None,
        };
        let outcome = round.run().await;
        match &self.context.up_to_date_check {
            UpToDateCheck::EarlierRounds => self.state.lock().prune(now),
            UpToDateCheck::LocalZone(_) => {
                for (record_key, entry) in state.lock().entries() {
                    let changes = entry.changes.clone();
                    self.state.lock().restore(
                        record_key.clone(),
                        SavedRrSetState { changes, ..SavedRrSetState::default() },
                    );
                }
            }
        }
        self.state.save().await;
        let events = outcome.records.into_iter().zip(wanted);
        events
            .map(|(event, (key, desired))| ZoneRoundRecord {
                key,
                desired,
                outcome: to_write_outcome(&event),
                event,
            })
            .collect()
    }

    /// The saved state for a local zone, in which all records count as managed: only clients that the same
    /// configuration permits can write them.
    fn local_state(
        &self,
        reader: &dyn LocalZoneReader,
        desired: &[(RrSetKey, DesiredAddress<IpAddr>)],
    ) -> SavedState {
        let mut state = SavedState::default();
        for (key, _) in desired {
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

    fn managed_record(&self, key: &RrSetKey, desired: DesiredAddress<IpAddr>) -> ManagedRecord {
        let context = self.context;
        let attributes = RecordAttributes { ttl: context.ttl, ..RecordAttributes::default() };
        let template = RecordTemplate::new(key.clone(), context.owner.clone(), Vec::new())
            .and_then(|template| template.with_attributes(attributes, DriftPolicy::Leave))
            .expect("invariant: an address record without a comment is always valid");
        let observation = match desired {
            DesiredAddress::Address(address) => DetectedAddress::Address(address),
            DesiredAddress::Offline => DetectedAddress::NoAddress,
            DesiredAddress::Keep => DetectedAddress::Unknown("no address was sent".to_owned()),
        };
        let unknown = || DetectedAddress::Unknown("no address was sent".to_owned());
        let agreed = match key.rtype.family() {
            Some(Family::V4) => AgreedAddresses::new(observation, unknown()),
            Some(Family::V6) => AgreedAddresses::new(unknown(), observation),
            None => AgreedAddresses::new(unknown(), unknown()),
        };
        ManagedRecord {
            account: context.account.clone(),
            zone: Some(self.zone.clone()),
            zone_id: context.zone_id.clone(),
            template,
            family_requirement: FamilyRequirement::Required,
            uplink_selection: UplinkSelection::Default,
            provider_uplink: None,
            known_addresses: Some(agreed),
            text: None,
            up_to_date_rrset: None,
            // A client that reports "offline" is reliable, so the record is deleted without a grace period.
            policy: RecordPolicy {
                on_no_address: CleanupPolicy::Delete,
                grace: 0,
                on_stop: CleanupPolicy::Keep,
                refresh_after: None,
            },
        }
    }
}

/// Removes changes of a local zone that the safety checks no longer need.
pub(super) fn forget_old_changes(stored_state: &mut SavedState, now: u64) {
    let old: Vec<AccountRrSetKey> = stored_state
        .entries()
        .filter(|(_, entry)| entry.changes.last().is_none_or(|change| change.at.abs_diff(now) > HOUR))
        .map(|(record_key, _)| record_key.clone())
        .collect();
    for record_key in old {
        stored_state.forget(&record_key);
    }
}
