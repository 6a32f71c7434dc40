//! A zone can stay locked by another change for minutes. The writes of an account are sent one at a
//! time, so if each record of that zone waited anew, the other zones would wait for all of them.
//!
//! Once a write has given up, the further writes to that zone therefore fail without a request.

use crate::ProviderZone;
use dynflare_core::fault::Fault;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// How long a zone is skipped after its last failed write. The remaining writes of a round arrive
/// sooner, and the next attempt of a record comes later.
const SKIP_TIME: Duration = Duration::from_secs(10);

/// The zones whose lock has outlasted the retries of a write, with that write's fault.
#[derive(Default)]
pub(super) struct LockedZones(Mutex<BTreeMap<ProviderZone, (Fault, Instant)>>);

impl LockedZones {
    pub(super) fn note(&self, zone: &ProviderZone, fault: &Fault) {
        self.0.lock().insert(zone.clone(), (fault.clone(), Instant::now()));
    }

    /// Fails if a write that has waited for its turn since `arrival` is skipped.
    pub(super) fn check(&self, zone: &ProviderZone, arrival: Instant) -> Result<(), Fault> {
        match self.0.lock().get_mut(zone) {
            Some((fault, failed)) if arrival < *failed + SKIP_TIME => {
                *failed = Instant::now();
                Err(fault.clone())
            }
            _ => Ok(()),
        }
    }
}
