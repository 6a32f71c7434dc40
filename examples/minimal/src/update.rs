//! Compares the records with the address, and changes those that differ.

use crate::Result;
use crate::address::Vote;
use crate::arguments::WantedRecord;
use crate::cloudflare::CloudflareApi;
use dynflare_core::address::Family;
use dynflare_core::desired::DesiredRrSet;
use dynflare_core::plan::{KnownValues, PlanRefusal, RecordChange, plan_record_changes};
use dynflare_core::record::{Record, RrSetKey};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// The addresses on which the services have agreed.
type Addresses = BTreeMap<Family, IpAddr>;

/// A wanted record, with everything that its name has at Cloudflare.
struct ListedRecord<'a> {
    wanted: &'a WantedRecord,
    zone_id: String,
    existing: Vec<Record>,
}

/// Updates the records, and returns the errors. A record that fails does not stop the others.
pub(crate) fn update_all(
    api: &CloudflareApi,
    records: &BTreeSet<WantedRecord>,
    services: &BTreeSet<String>,
) -> Vec<String> {
    let families: BTreeSet<Family> = records.iter().map(|record| record.family).collect();
    let start = |family| (family, Vote::start(&api.agent, family, services));
    let votes: Vec<_> = families.into_iter().map(start).collect();

    // The services answer while the records are read.
    let mut errors = Vec::new();
    let mut listed = Vec::new();
    for wanted in records {
        match ListedRecord::read(api, wanted) {
            Ok(record) => listed.push(record),
            Err(error) => errors.push(format!("{} ({}): {error}", wanted.name, wanted.family)),
        }
    }

    let mut addresses = Addresses::new();
    for (family, vote) in votes {
        match vote.wait() {
            Ok(address) => drop(addresses.insert(family, address)),
            Err(error) => errors.push(format!("the {family} address is unknown: {error}")),
        }
    }

    // New records come last, because only the updated ones show whether the address is hidden.
    listed.sort_by_key(ListedRecord::is_new);
    for record in listed.iter().filter(|record| addresses.contains_key(&record.wanted.family)) {
        if let Err(error) = record.update(api, &addresses) {
            errors.push(format!("{} ({}): {error}", record.wanted.name, record.wanted.family));
        }
    }
    errors
}

impl<'a> ListedRecord<'a> {
    fn read(api: &CloudflareApi, wanted: &'a WantedRecord) -> Result<Self> {
        let zone_id = api.find_zone(&wanted.zone)?;
        let existing = api.list(&zone_id, Some(&wanted.name))?;
        Ok(Self { wanted, zone_id, existing })
    }

    fn is_new(&self) -> bool {
        !self.existing.iter().any(|record| record.key.rtype == self.wanted.family.into())
    }

    /// Plans the change, and makes it.
    fn update(&self, api: &CloudflareApi, addresses: &Addresses) -> Result<()> {
        let address = addresses[&self.wanted.family];
        let desired = DesiredRrSet::for_address(self.wanted.name.clone(), address);

        // This program saves nothing, so it knows no values from earlier runs.
        let ambiguous = "the name has several records of this type; delete all but one";
        let plan = match plan_record_changes(&self.existing, &desired, &KnownValues::default()) {
            Ok(plan) => plan,
            Err(PlanRefusal::Cname(_)) => return Err("the name is an alias (CNAME)".into()),
            Err(_) => return Err(ambiguous.into()),
        };

        match plan.steps.as_slice() {
            [] => return Ok(()),
            [RecordChange::Update { record, .. }] => api.change(&self.zone_id, record, address)?,
            [RecordChange::Create { key, .. }] => self.create(api, key, addresses)?,
            _ => return Err(ambiguous.into()),
        }

        println!("{}: {address}", desired.key);
        Ok(())
    }

    fn create(&self, api: &CloudflareApi, key: &RrSetKey, addresses: &Addresses) -> Result<()> {
        // If Cloudflare's proxy hides the name's other address, it must also hide this one.
        let is_proxied = self.existing.iter().any(has_proxy);
        if !is_proxied && is_hidden(&api.list(&self.zone_id, None)?, addresses) {
            return Err("only proxied records have your IP address, and a direct record would \
                        make it public; create the record in Cloudflare's dashboard"
                .into());
        }

        api.add(&self.zone_id, key, addresses[&self.wanted.family], is_proxied)
    }
}

/// Whether the zone has one of these addresses, and only behind the proxy. One proxied record hides
/// all addresses of its name.
fn is_hidden(zone: &[Record], addresses: &Addresses) -> bool {
    let proxied = zone.iter().filter(|record| has_proxy(record));
    let proxied_names: BTreeSet<_> = proxied.map(|record| &record.key.name).collect();

    let is_ours = |record: &&Record| addresses.values().any(|ip| record.content.parse() == Ok(*ip));
    let ours: Vec<_> = zone.iter().filter(is_ours).collect();
    !ours.is_empty() && ours.iter().all(|record| proxied_names.contains(&record.key.name))
}

fn has_proxy(record: &Record) -> bool {
    record.attributes.proxied == Some(true)
}
