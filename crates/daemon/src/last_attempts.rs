//! What the earlier attempts for a record show about the next one: whether its credentials have worked, and which values it
//! has while the machine has no address for it.

use super::translate;
use dynflare_core::desired::DesiredRrSet;
use dynflare_core::fault::FaultClass;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::scheduler::AttemptOutcome;
use dynflare_engine::round::ManagedRecord;
use dynflare_report::event::{RecordEvent, RecordOutcome};
use std::collections::{BTreeMap, BTreeSet};

/// The facts from the earlier attempts of this process.
#[derive(Debug, Default)]
pub(super) struct LastAttempts {
    /// The records whose credentials the provider has accepted, and has not refused since.
    accepted: BTreeSet<AccountRrSetKey>,
    /// The records without an address, with the managed values that they still have.
    without_address: BTreeMap<AccountRrSetKey, Vec<String>>,
}

impl LastAttempts {
    /// Notes an attempt, and returns its outcome for the scheduler. The first refusal of credentials that have worked
    /// counts as a temporary failure, because APIs and the firewalls before them sometimes refuse a single request.
    pub(super) fn note(&mut self, event: &RecordEvent) -> AttemptOutcome {
        let key = event.account_rrset_key();
        match &event.outcome {
            RecordOutcome::Absent(_) => self.without_address.insert(key.clone(), Vec::new()),
            RecordOutcome::LeftOver(_, values, _) => self.without_address.insert(key.clone(), values.clone()),
            _ => self.without_address.remove(&key),
        };
        let outcome = translate::attempt_outcome(event);
        match outcome {
            AttemptOutcome::Right | AttemptOutcome::AsBefore | AttemptOutcome::Changed => {
                self.accepted.insert(key);
                outcome
            }
            AttemptOutcome::Failed(FaultClass::Denied, wait) if self.accepted.remove(&key) => {
                AttemptOutcome::Failed(FaultClass::Unexpected, wait)
            }
            // A block can end, or only apply to the current address. If the provider forbids retries, a suspension
            // prevents them.
            AttemptOutcome::Failed(FaultClass::Barred, wait) if self.accepted.contains(&key) => {
                AttemptOutcome::Failed(FaultClass::Denied, wait)
            }
            _ => outcome,
        }
    }

    /// Forgets all records except these.
    pub(super) fn retain(&mut self, records: &[ManagedRecord]) {
        let keys: BTreeSet<AccountRrSetKey> = records.iter().map(ManagedRecord::account_rrset_key).collect();
        self.accepted.retain(|key| keys.contains(key));
        self.without_address.retain(|key, _| keys.contains(key));
    }

    /// The values of a record that had no address in its last attempt. As long as that stays so, its provider need not be
    /// read.
    pub(super) fn values_without_address(&self, managed: &ManagedRecord) -> Option<DesiredRrSet> {
        let values = self.without_address.get(&managed.account_rrset_key())?;
        let mut rrset = managed.template.empty_rrset();
        rrset.values.clone_from(values);
        Some(rrset)
    }
}
