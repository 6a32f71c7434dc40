//! Adds what the round is about to write to the records above an app.
//!
//! A user who starts with `*.example.org?proxied=true` in `records` has no such wildcard at the
//! provider yet. The sites of the first round would get the public address without the proxy, and
//! would keep it.

use crate::round::desired::waiting_records::WaitingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RoundRecord;
use dynflare_core::decision::new_name_proxy::starts_proxied;
use dynflare_core::desired::DesiredRrSetOutcome;
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::{ZoneView, has_proxy};
use dynflare_core::record::{Record, RrSetKey};
use std::collections::{BTreeMap, BTreeSet};

/// The address records that the configuration wants for some names.
pub(super) struct PlannedRecords {
    by_name: BTreeMap<DomainName, Vec<Record>>,
    /// The names that get the proxy unless they have records.
    proxied_if_new: BTreeSet<DomainName>,
}

impl PlannedRecords {
    /// Finds the configured records among these.
    pub(super) async fn find(zone: &ReadableZone<'_>, keys: &BTreeSet<RrSetKey>) -> Self {
        let mut configured = RoundRecord::all(zone.context);
        configured.retain(|record| {
            record.account == zone.account
                && !record.template.is_for_app()
                && record.key().rtype.is_address()
                && keys.contains(record.key())
        });

        let mut planned: BTreeMap<DomainName, Vec<Record>> = BTreeMap::new();
        let mut proxied_if_new = BTreeSet::new();
        for record in configured {
            let desired = record.template.empty_rrset();
            if starts_proxied(&record.account_rrset_key(), &desired, &record.state()) {
                proxied_if_new.insert(record.name().clone());
            }

            let attributes = desired.attributes;
            for value in planned_values(record).await {
                let new = Record {
                    attributes: attributes.clone(),
                    ..Record::plain(record.key(), &value)
                };
                planned.entry(record.name().clone()).or_default().push(new);
            }
        }
        Self { by_name: planned, proxied_if_new }
    }

    /// Adds them to a zone. A name that already has records keeps them, and only gains the proxy.
    pub(super) fn add_to(self, zone: &mut ZoneView) {
        for (name, planned) in self.by_name {
            match zone.hostnames().get(&name) {
                Some(existing) if has_proxy(&planned) => {
                    let key = existing[0].key.clone();
                    zone.set_proxy(&key, true);
                }
                Some(_) => {}
                None => {
                    for mut record in planned {
                        if self.proxied_if_new.contains(&name) {
                            record.attributes.proxied = Some(true);
                        }
                        zone.add(record);
                    }
                }
            }
        }
    }
}

/// The addresses that a record will get. It only matters whether they are local, so an empty value
/// stands for the public address, whose detection can be slow.
async fn planned_values(record: RoundRecord<'_>) -> Vec<String> {
    if record.named_source().is_none() {
        return vec![String::new()];
    }

    let mut waiting = WaitingRecords::new(&[record]);
    while let Some(ready) = waiting.next().await {
        if let Some((_, known)) = ready.first()
            && let DesiredRrSetOutcome::Desired(desired) =
                record.template.derive_for_uplinks(&known.addresses)
        {
            return desired.values;
        }
    }
    Vec::new()
}
