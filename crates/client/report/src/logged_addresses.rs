//! After a change of the IP address, the log has a line for each record. Only the first of them
//! names the services that have reported the address.

use crate::detection::DetectionReport;
use dynflare_core::quorum::Opinion;
use std::collections::BTreeMap;

/// The last result whose services the log has named, for each IP version and uplink.
#[derive(Debug, Default)]
pub struct LoggedAddresses(BTreeMap<String, Option<Opinion>>);

impl LoggedAddresses {
    /// Returns whether the log lacks this result so far. Without an agreed one, it always does.
    pub(crate) fn note(&mut self, detection: &DetectionReport) -> bool {
        let agreed = detection.verdict().outcome.agreed();
        let previous = self.0.insert(detection.label(), agreed);
        agreed.is_none() || previous != Some(agreed)
    }
}
