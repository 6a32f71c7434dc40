//! A token may be able to read a further zone, but not to change it. A selected hostname in that
//! zone would fail the whole task, or only fail at the next change of address.
//!
//! This module tests each such zone with one write that changes nothing. The user has not typed its
//! hostnames, so they are left out if the provider refuses that. An outage says nothing about the
//! token, so they then stay selected.

use crate::add::facts::AddFacts;
use crate::entries::list_names;
use crate::lookup::{self, RecordPlace};
use crate::prepared::PreparedEdit;
use crate::unlisted_names::UnlistedName;
use crate::{EditError, write_test};
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RrSetKey};
use dynflare_messages::explanation::fault_cause;
use dynflare_provider::Adapter;
use dynflare_unlisted::zone_search::is_refusal;
use futures_util::future::join_all;
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// Returns the selected hostnames in such zones, and adds a note about each zone.
pub(super) async fn find_unwritable(
    selection: &BTreeSet<DomainName>,
    facts: &AddFacts,
    edit: &mut PreparedEdit,
) -> Result<BTreeSet<DomainName>, EditError> {
    let typed_zones: BTreeSet<_> = facts.hostnames.iter().flat_map(|typed| &typed.zone).collect();
    let mut selected = facts.unlisted.iter().collect_vec();
    selected.retain(|one| selection.contains(&one.name) && !typed_zones.contains(&one.zone));
    if selected.is_empty() {
        return Ok(BTreeSet::new());
    }

    let samples = selected.iter().copied().unique_by(|one| &one.zone).collect_vec();
    let mut tests = Vec::new();
    for sample in &samples {
        let (adapter, _) = lookup::open(&edit.draft, &sample.account)?;
        tests.push(write_test::find_fault(place_of(sample, adapter)));
    }

    let cleaner = edit.round_settings()?.cleaner();
    let mut unwritable = BTreeSet::new();
    for (sample, fault) in samples.iter().zip(join_all(tests).await) {
        let Some(fault) = fault else { continue };
        let zone = &sample.zone;
        if !is_refusal(&fault) {
            let cause = fault_cause(&fault, &cleaner);
            edit.note(format!("write access to {zone} was not tested: {cause}"));
            continue;
        }

        let names = selected.iter().filter(|one| one.zone == *zone).map(|one| &one.name);

        edit.note(format!(
            "Dynflare does not update {}, because a test could not change a record in {zone}: {}",
            list_names(names.clone()),
            fault_cause(&fault, &cleaner)
        ));
        unwritable.extend(names.cloned());
    }
    Ok(unwritable)
}

/// One record of a hostname, which has at least one type.
fn place_of(hostname: &UnlistedName, adapter: Option<Adapter>) -> RecordPlace {
    let key = RrSetKey { name: hostname.name.clone(), rtype: hostname.types()[0] };
    RecordPlace {
        key: AccountRrSetKey { account: hostname.account.clone(), key },
        zone: Some(hostname.zone.clone()),
        zone_id: None,
        adapter,
        is_compared_with_dns: false,
    }
}
