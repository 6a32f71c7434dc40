//! Asks the resolver for the configured names, as a visitor does.

use crate::findings::{Finding, resolution};
use dynflare_config::{AccountSettings, RecordSettings, Settings};
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSetKey;
use dynflare_core::saved_state::dns_finding::{DnsFinding, DnsObstacle};
use dynflare_engine::confirm::{ConfirmationSettings, Confirmer};
use dynflare_net::Network;
use dynflare_report::event::RecordEvent;
use itertools::Itertools;
use std::collections::BTreeSet;

/// Asks for one address record of each name, if possible that for IPv4. Some providers answer other
/// types wrongly.
pub(super) async fn check_resolution(
    settings: &Settings,
    events: &[RecordEvent],
    network: &Network,
) -> Option<Finding> {
    let compared = settings.records.iter().filter(|record| record.is_compared_with_dns);
    let compared: BTreeSet<&RrSetKey> = compared.map(RecordSettings::key).collect();

    let public = events.iter().filter(|event| {
        compared.contains(&event.key) && is_public(settings, event) && may_have_address(event)
    });
    let keys = public.map(|event| event.key.clone()).sorted_by_key(|key| key.rtype.code());
    let keys = keys.unique_by(|key| key.name.clone()).collect_vec();

    let confirmer = Confirmer::new(network.clone(), ConfirmationSettings::default());
    let failing_names = confirmer.find_failing_names(&keys).await;
    resolution::judge(&failing_names, zone_owner(settings, &failing_names))
}

/// The provider whose own domain has all these names. Their user has no registrar.
fn zone_owner(settings: &Settings, names: &[DomainName]) -> Option<&'static str> {
    settings.accounts.values().find_map(|account| {
        let AccountSettings::Fields(account) = account else { return None };
        let zones = account.provider.own_zones();
        names
            .iter()
            .all(|name| name.longest_zone(&zones).is_some())
            .then_some(account.provider.name)
    })
}

/// Whether public DNS should show a record.
fn is_public(settings: &Settings, event: &RecordEvent) -> bool {
    let has_private_zones = matches!(
        settings.accounts.get(&event.account),
        Some(AccountSettings::Fields(account)) if !account.provider.has_public_zones()
    );
    let is_hidden =
        matches!(event.dns.finding(), Some(DnsFinding::Unknown { reason: DnsObstacle::NotPublic }));

    !has_private_zones && !is_hidden
}

/// A missing record is not looked up, because the resolver would remember for a while that it does
/// not exist.
fn may_have_address(event: &RecordEvent) -> bool {
    let is_missing = event.existing.as_ref().is_some_and(|existing| existing.values.is_empty());
    event.is_address()
        && !is_missing
        && !event.outcome.is_absent()
        && !event.outcome.is_left_alone()
}
