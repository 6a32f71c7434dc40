//! Replaces many RRsets with few messages. A server writes its zone to the disk for each message,
//! which takes most of the time.

use crate::rfc2136::Rfc2136;
use crate::rfc2136::message::WireReplacement;
use crate::{ProviderZone, RrSetAdapter};
use domain::base::iana::Rcode;
use dynflare_core::fault::Fault;
use dynflare_core::plan::RrSetReplacement;
use futures_util::future::join_all;

/// The maximum number of RRsets in a message.
const MAX_RRSETS: usize = 64;

/// The maximum size of their names and values in a message, which has 65,535 octets at most (RFC
/// 1035 §4.2.2).
const MAX_SIZE: usize = 50_000;

impl Rfc2136 {
    /// Replaces RRsets, and returns one result for each.
    pub(super) async fn replace_in_batches(
        &self,
        zone: &ProviderZone,
        steps: &[RrSetReplacement],
    ) -> Vec<Result<(), Fault>> {
        let mut results = Vec::with_capacity(steps.len());
        let mut rest = steps;
        while !rest.is_empty() {
            let (batch, later) = rest.split_at(batch_length(rest));
            results.extend(self.replace_batch(zone, batch).await);
            rest = later;
        }
        results
    }

    async fn replace_batch(
        &self,
        zone: &ProviderZone,
        steps: &[RrSetReplacement],
    ) -> Vec<Result<(), Fault>> {
        let one_by_one = || join_all(steps.iter().map(|step| self.replace(zone, step)));
        if steps.len() <= 1 {
            return one_by_one().await;
        }

        let encoded: Result<Vec<_>, Fault> = steps.iter().map(WireReplacement::encode).collect();
        let Ok(replacements) = encoded else { return one_by_one().await };

        match self.update(zone, &replacements).await {
            Ok(response) if response.rcode == Rcode::NOERROR => {
                let sets = steps.iter().zip(&replacements);
                join_all(sets.map(|(step, new)| self.confirm(zone, &step.expect.key, &new.values)))
                    .await
            }
            // One RRset made the whole message fail. Single messages show which.
            Ok(_) => one_by_one().await,
            Err(fault) => vec![Err(fault); steps.len()],
        }
    }
}

/// How many of the next RRsets one message can contain.
fn batch_length(steps: &[RrSetReplacement]) -> usize {
    let mut length = 0;
    let mut size = 0;
    for step in steps.iter().take(MAX_RRSETS) {
        size += estimated_size(step);
        if size > MAX_SIZE {
            break;
        }
        length += 1;
    }
    length.max(1)
}

fn estimated_size(step: &RrSetReplacement) -> usize {
    let rrset_size = (step.expect.key.name.as_str().len() + 16) * 3;

    // Each value has a name and a header.
    let values = step.expect.values.iter().chain(&step.values);
    let values_size: usize = values.map(|value| value.len() + 270).sum();
    rrset_size + values_size
}
