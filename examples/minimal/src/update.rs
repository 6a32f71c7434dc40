//! Compares the records with the address, and changes those that differ.

use crate::arguments::{Arguments, WantedRecord};
use crate::cloudflare::{Cloudflare, Record};
use crate::{Result, address, ipv6};
use dynflare_core::address::Family;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::{fs, thread};

/// A wanted record, with everything that its name has at Cloudflare.
struct ListedRecord<'a> {
    wanted: &'a WantedRecord,
    zone_id: String,
    existing: Vec<Record>,
}

/// Prints each change, and returns the errors. A record that fails does not stop the others.
pub(crate) fn update_all(api: &Cloudflare, args: &Arguments, print: impl Fn(&str)) -> Vec<String> {
    let families: BTreeSet<Family> = args.records.iter().map(|record| record.family).collect();
    let mut votes = Vec::new();
    for family in families {
        let (agent, services) = (api.agent.clone(), args.services.clone());
        votes.push((family, thread::spawn(move || address::vote(&agent, family, services))));
    }

    // The services answer while the records are read.
    let mut errors = Vec::new();
    let mut listed = Vec::new();
    for wanted in &args.records {
        match ListedRecord::read(api, wanted) {
            Ok(record) => listed.push(record),
            Err(error) => errors.push(format!("{} {}: {error}", wanted.name, wanted.kind)),
        }
    }

    for (family, vote) in votes {
        let address = match vote.join().expect("a vote does not panic") {
            Ok(address) => address,
            Err(error) => {
                errors.push(format!("the {family} address is unknown: {error}"));
                continue;
            }
        };

        for record in listed.iter().filter(|record| record.wanted.family == family) {
            let title = format!("{} {}", record.wanted.name, record.wanted.kind);
            match record.update(api, address, args.is_dry_run) {
                Ok(None) => {}
                Ok(Some(change)) if args.is_dry_run => print(&format!("{title} would be {change}")),
                Ok(Some(change)) => print(&format!("{title} was {change}")),
                Err(error) => errors.push(format!("{title}: {error}")),
            }
        }
    }
    errors
}

impl<'a> ListedRecord<'a> {
    fn read(api: &Cloudflare, wanted: &'a WantedRecord) -> Result<Self> {
        let zone_id = api.find_zone(&wanted.zone)?;
        let existing = api.list(&zone_id, &format!("name={}&per_page=5000", wanted.name))?;
        Ok(Self { wanted, zone_id, existing })
    }

    /// Creates or changes the record if necessary, and describes that change.
    fn update(&self, api: &Cloudflare, seen: IpAddr, is_dry_run: bool) -> Result<Option<String>> {
        if self.existing.iter().any(|record| record.kind == "CNAME") {
            return Err("the name is an alias (CNAME)".into());
        }
        let mut records = self.existing.iter().filter(|record| record.kind == self.wanted.kind);
        let (record, None) = (records.next(), records.next()) else {
            return Err("the name has several records of this type; delete all but one".into());
        };

        let old = record.and_then(|record| record.content.parse().ok());
        let table = fs::read_to_string(ipv6::TABLE).unwrap_or_default();
        let new = ipv6::prefer_permanent(&table, seen, old);

        match record {
            Some(_) if old == Some(new) => Ok(None),
            Some(record) => {
                if !is_dry_run {
                    api.change(&self.zone_id, record, new)?;
                }
                Ok(Some(format!("changed from {} to {new}", record.content)))
            }
            None => {
                let is_proxied = self.choose_proxy(api)?;
                if !is_dry_run {
                    api.add(&self.zone_id, &self.wanted.name, new, is_proxied)?;
                }
                Ok(Some(format!("created with {new}")))
            }
        }
    }

    /// Returns whether a new record gets Cloudflare's proxy. Refuses to create a direct record
    /// beside proxied ones, because it could reveal the address that they hide.
    fn choose_proxy(&self, api: &Cloudflare) -> Result<bool> {
        if self.existing.iter().any(|record| record.is_proxied) {
            return Ok(true);
        }
        if api.list(&self.zone_id, "proxied=true")?.iter().any(|record| record.is_proxied) {
            return Err("the zone has proxied records, whose address a direct one could reveal; \
                        create this record in Cloudflare's dashboard, with or without the proxy"
                .into());
        }
        Ok(false)
    }
}
