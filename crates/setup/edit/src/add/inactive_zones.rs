//! A user has added a domain at Cloudflare, but has not changed its name servers at the registrar
//! yet. Each write then succeeds, and no visitor sees it, so a task that adds hostnames says so.

use crate::lookup;
use crate::planned_zones::TIME_FOR_NOTES;
use crate::prepared::PreparedEdit;
use crate::write_test::inactive_zone_notes;
use dynflare_core::name::DomainName;
use dynflare_provider::Adapter;
use dynflare_provider::permissions::ZonePermissions;
use itertools::Itertools as _;
use tokio::time::timeout;

/// The notes for the new entries of saved accounts, whose zones the task has just looked up. A new
/// account gets them with its [test](crate::write_test).
pub(super) async fn of_saved_accounts(edit: &PreparedEdit) -> Vec<String> {
    let mut keys = edit.named.iter().filter(|(_, named)| named.is_new_entry).collect_vec();
    keys.retain(|(key, _)| edit.new_credentials.as_ref() != Some(&key.account));

    let mut all_notes = Vec::new();
    for of_account in keys.chunk_by(|(one, _), (other, _)| one.account == other.account) {
        let zones = known_zones(edit, &of_account[0].0.account).await.unwrap_or_default();
        let zone_of = |name: &DomainName| name.longest_zone(zones.iter().map(|zone| &zone.name));
        let used = of_account.iter().filter_map(|(key, _)| zone_of(&key.key.name));
        all_notes.extend(inactive_zone_notes(&zones, used));
    }
    all_notes
}

async fn known_zones(edit: &PreparedEdit, account: &str) -> Option<Vec<ZonePermissions>> {
    let (Some(Adapter::Records(adapter)), _) = lookup::open(&edit.draft, account).ok()? else {
        return None;
    };
    timeout(TIME_FOR_NOTES, adapter.permissions_in_known_zones()?).await.ok()?.zones.ok()
}
