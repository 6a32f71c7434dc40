//! Services in a single run, such as `dynflare plan`.

use super::{note_groups, open};
use dynflare_config::{DiscoverySettings, Settings};
use dynflare_core::name::DomainName;
use dynflare_core::saved_state::SavedState;
use dynflare_net::Network;
use std::collections::BTreeSet;
use std::time::Duration;

/// Asks all platforms at the same time, notes their services in the saved state, and adds the records to the settings.
/// Returns a message for each problem.
pub async fn find_services(
    settings: &mut Settings,
    network: &Network,
    state: &mut SavedState,
    now: u64,
) -> Vec<String> {
    let Some(discovery) = settings.discovery.clone() else { return Vec::new() };
    let platforms = discovery.platforms.iter().map(|platform| {
        let (mut connection, id) = (open(platform, network), platform.id());
        tokio::spawn(async move { (id, connection.next(Duration::ZERO).await) })
    });
    let mut problems = Vec::new();
    for platform in platforms.collect::<Vec<_>>() {
        let Ok((id, answer)) = platform.await else { continue };
        let groups = answer.unwrap_or_else(|reason| {
            let platform = id.split(' ').next().unwrap_or_default();
            problems.push(format!("cannot ask {platform} for services, so their records are kept: {reason}"));
            Vec::new()
        });
        problems.extend(note_groups(settings, state, (&id, &groups), now));
    }
    problems.extend(settings.set_services(&state.services.requests(discovery.grace)));
    problems
}

/// Forgets the names of services that have ended, after a round has deleted their records. Records that existed before
/// are kept, so `is_done` also counts: whether a record, by its position in the settings, is as desired. Returns whether
/// any name was forgotten.
pub fn forget_deleted_names(
    settings: &Settings,
    state: &mut SavedState,
    is_done: impl Fn(usize) -> bool,
) -> bool {
    let Some(DiscoverySettings { grace, .. }) = settings.discovery else { return false };
    let before = state.services.clone();
    state.forget_ended_services(grace);
    let ended = settings.records.iter().enumerate().filter(|(_, record)| record.has_ended());
    let (done, open): (Vec<_>, Vec<_>) = ended.partition(|(index, _)| is_done(*index));
    let open: BTreeSet<&DomainName> = open.into_iter().map(|(_, record)| &record.key().name).collect();
    let done = done.into_iter().map(|(_, record)| &record.key().name).filter(|name| !open.contains(name));
    done.for_each(|name| state.services.forget_ended(name, grace));
    state.services != before
}
