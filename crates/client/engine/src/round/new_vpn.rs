//! Collects what the records contain, for the [verdict about a new
//! VPN](dynflare_core::quorum::uplink::new_vpn).
//!
//! No record gets the result of such a detection until then. The zones are listed while the
//! detections run, so the verdict needs no request of its own at a provider that can be read.

use crate::detection::{DetectionKey, DetectionReport};
use crate::round::address::detection_history::detected_networks;
use crate::round::context::RoundContext;
use crate::round::dns::look::look_once_at;
use crate::round::managed_record::ManagedRecord;
use crate::round::record::RoundRecord;
use dynflare_core::address::parse_addresses;
use dynflare_core::quorum::uplink::new_vpn::{ExistingAddresses, VpnVerdict, judge_new_vpn};
use dynflare_core::saved_state::dns_finding::{DnsAnswers, DnsObstacle};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// How long the verdict waits for the listings after the detections.
const LISTING_LIMIT: Duration = Duration::from_secs(10);

/// Waits for the detections, and decides about those that have gone through a new VPN or proxy.
pub(super) async fn judge(context: &RoundContext) {
    let reports = context.detections.wait_for_undecided().await;
    if reports.is_empty() {
        return;
    }

    let verdict = tokio::select! {
        verdict = find_verdict(context, &reports) => verdict,
        () = context.round.interrupt.wait() => VpnVerdict::Hold,
    };
    context.detections.decide(&reports, verdict);
}

async fn find_verdict(context: &RoundContext, reports: &[Arc<DetectionReport>]) -> VpnVerdict {
    let detections: BTreeSet<DetectionKey> = reports.iter().map(|report| report.key()).collect();
    let gets_address = |record: &ManagedRecord| {
        record.template.key().rtype.is_address()
            && record.detection_keys().iter().any(|key| detections.contains(key))
    };

    let mut records = RoundRecord::all(context);
    records.retain(|record| gets_address(record));
    let (write_only, readable): (Vec<_>, Vec<_>) =
        records.into_iter().partition(|record| record.is_write_only());

    let (mut existing, in_dns) = tokio::join!(listed(context, &readable), looked_up(&write_only));
    existing.extend(in_dns);

    for record in context.round.admission.configured.iter().filter(|record| gets_address(record)) {
        if context.index_of(&record.account_rrset_key()).is_none() {
            existing.push(saved(context, record).unwrap_or(ExistingAddresses::Inaccessible));
        }
    }

    let networks: Vec<_> = reports.iter().flat_map(|report| detected_networks(report)).collect();
    let findings = reports.iter().filter_map(|report| report.detour.as_ref());
    let detours = findings.map(|finding| &finding.detour);
    judge_new_vpn(&existing, &networks, &context.round.limits.allow).for_detours(detours)
}

async fn listed(context: &RoundContext, records: &[RoundRecord<'_>]) -> Vec<ExistingAddresses> {
    let mut listings = context.existing_addresses.subscribe();
    let complete = listings.wait_for(|all| records.iter().all(|one| all.contains_key(&one.index)));
    let _is_complete = timeout(LISTING_LIMIT, complete).await.is_ok();

    let all = context.existing_addresses.borrow();
    let of = |record: &RoundRecord| all.get(&record.index).cloned();
    records.iter().map(|record| of(record).unwrap_or(ExistingAddresses::Unavailable)).collect()
}

/// DNS only counts for the records that Dynflare has not published yet.
async fn looked_up(records: &[RoundRecord<'_>]) -> Vec<ExistingAddresses> {
    let mut existing = Vec::new();
    let mut questions = Vec::new();
    for &record in records {
        if let Some(addresses) = saved(record.context, &record) {
            existing.push(addresses);
        } else if record.dns_view().is_ok() {
            questions.push((record, &[][..]));
        }
    }

    let mut answers = look_once_at(&questions).await;
    for (record, _) in questions {
        existing.push(answers.remove(&record).map_or(ExistingAddresses::Unavailable, in_dns));
    }
    existing
}

fn in_dns(answers: DnsAnswers) -> ExistingAddresses {
    match answers {
        Ok(sets) => {
            let addresses = sets.iter().flat_map(|set| parse_addresses(&set.values));
            ExistingAddresses::own(addresses.collect())
        }
        Err(DnsObstacle::LocalAnswer | DnsObstacle::NoServers | DnsObstacle::Silence) => {
            ExistingAddresses::Unavailable
        }
        Err(_) => ExistingAddresses::own(Vec::new()),
    }
}

/// The addresses that Dynflare has last published.
fn saved(context: &RoundContext, record: &ManagedRecord) -> Option<ExistingAddresses> {
    let addresses = parse_addresses(context.state().published(&record.account_rrset_key())?);
    Some(ExistingAddresses::own(addresses.into_iter().collect()))
}
