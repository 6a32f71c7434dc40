//! Follows the aliases of listed hostnames, whose updates have been refused because of them. The
//! core decides whether such a hostname is [up to date anyway](dynflare_core::decision::listed_alias).

use crate::event::{RecordEvent, RecordOutcome};
use crate::round::managed_record::ManagedRecord;
use crate::round::readable::admission::facts::is_omitted;
use crate::round::readable::admission::own_records::listed_records;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::readable::zone_lookup::ZoneFinder;
use crate::round::record::{RecordEvents, RoundRecord};
use dynflare_core::decision::listed_alias::{AliasFacts, AliasRecord, is_up_to_date};
use dynflare_core::name::DomainName;
use dynflare_core::plan::PlanRefusal;
use dynflare_core::record::zone::{MAX_ALIASES, answering_keys, find_alias, has_proxy};
use dynflare_core::record::{Record, RecordType, RrSetKey, contains_content};
use dynflare_core::saved_state::left_name::{LeftName, LeftReason};
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::slice;

/// One hostname on the way.
#[derive(Clone, Default)]
struct AliasLink {
    /// The target of its alias. `None` at the end.
    next: Option<DomainName>,
    is_proxied: bool,
    /// The hostname's records, if they were read for this.
    records: Vec<Record>,
}

/// The hostnames that have been looked at. `None` if one could not be read.
struct KnownLinks<'a, 'z> {
    zone: &'z ReadableZone<'a>,
    by_name: BTreeMap<DomainName, Option<AliasLink>>,
}

/// The records among these events whose alias leads to an equal listed hostname.
pub(super) async fn find<'a>(
    zone: &ReadableZone<'a>,
    listing: &ExistingRecords,
    events: &RecordEvents<'a>,
) -> Vec<(RoundRecord<'a>, LeftName)> {
    let mut aliases = Vec::new();
    for (&record, event) in events {
        if let Some(alias) = blocking_alias(zone, listing, record, event) {
            aliases.push((record, AliasLink::of(slice::from_ref(&alias))));
        }
    }
    if aliases.is_empty() {
        return Vec::new();
    }

    let mut links = KnownLinks::new(zone, events);
    let mut found = Vec::new();
    for (record, first) in aliases {
        if let Some(left) = links.follow(record, &events[&record], first).await {
            found.push((record, left));
        }
    }
    found
}

/// Some providers only show an alias when a record is about to be created beside it.
fn blocking_alias(
    zone: &ReadableZone,
    listing: &ExistingRecords,
    record: RoundRecord,
    event: &RecordEvent,
) -> Option<Record> {
    let is_listed = event.is_address() && record.is_detected() && !record.template.is_for_app();
    if !is_listed || !(event.outcome.is_refused() || event.outcome.is_failed()) {
        return None;
    }

    let records = listed_records(zone, listing, record).unwrap_or_default();
    find_alias(&records).cloned().or_else(|| {
        let RecordOutcome::Refused(PlanRefusal::Cname(alias)) = &event.outcome else { return None };
        let key = RrSetKey { name: record.name().clone(), rtype: RecordType::Cname };
        Some(Record::plain(&key, &alias.content))
    })
}

impl AliasLink {
    fn of(records: &[Record]) -> Self {
        let next = find_alias(records).and_then(|alias| DomainName::parse(&alias.content).ok());
        Self { next, is_proxied: has_proxy(records), records: records.to_vec() }
    }
}

impl<'a, 'z> KnownLinks<'a, 'z> {
    /// A hostname whose addresses the round has just found or planned is no alias, so the usual
    /// case needs no request.
    fn new(zone: &'z ReadableZone<'a>, events: &RecordEvents<'a>) -> Self {
        let mut by_name = BTreeMap::new();
        for event in events.values().filter(|event| event.is_address()) {
            let planned = event.planned_addresses();
            if !planned.addresses.is_empty() {
                let is_proxied = planned.proxy == Some(true) || event.is_proxied() == Some(true);
                by_name.insert(
                    event.key.name.clone(),
                    Some(AliasLink { is_proxied, ..AliasLink::default() }),
                );
            }
        }
        Self { zone, by_name }
    }

    /// Why a record is left alone, if its aliases end at a hostname that is as good as its own.
    async fn follow(
        &mut self,
        record: RoundRecord<'a>,
        event: &RecordEvent,
        first: AliasLink,
    ) -> Option<LeftName> {
        let mut is_proxied = first.is_proxied;
        let mut name = first.next?;
        for _ in 0..MAX_ALIASES {
            let link = self.link(&name).await?;
            is_proxied |= link.is_proxied;
            match link.next {
                Some(next) => name = next,
                None if self.stays_outdated(&name, &link, event) => return None,
                None => return self.judge(record, &name, is_proxied),
            }
        }
        None
    }

    /// Whether the hostname at the end has another address than the alias should, and the command
    /// line has left it out of this run.
    fn stays_outdated(&self, end: &DomainName, link: &AliasLink, alias: &RecordEvent) -> bool {
        let selected = &self.zone.context.round.listed_records;
        let is_selected = |record: &&ManagedRecord| selected.contains(&record.account_rrset_key());
        if self.listed(end).iter().any(is_selected) {
            return false;
        }

        let rtype = alias.key.rtype;
        let mut existing = link.records.iter().filter(|record| record.key.rtype == rtype);
        existing.any(|record| !contains_content(rtype, alias.desired_values(), &record.content))
    }

    fn judge(&self, record: RoundRecord, end: &DomainName, is_proxied: bool) -> Option<LeftName> {
        let mut target = self.listed(end);
        target.retain(|other| !is_omitted(self.zone.context, other));
        let origins = target.iter().map(|other| other.origin()).collect_vec();
        let target = target.iter().zip(&origins);

        let facts = AliasFacts {
            record: AliasRecord { template: &record.template, origin: &record.origin() },
            has_automatic_types: record.has_automatic_types,
            target: &target
                .map(|(other, origin)| AliasRecord { template: &other.template, origin })
                .collect_vec(),
            is_proxied,
        };
        is_up_to_date(&facts).then(|| LeftName {
            reason: LeftReason::Alias,
            target: end.to_string(),
            wildcard: None,
            is_proxied,
            is_target_updated: true,
        })
    }

    /// The configured records of a hostname. If several accounts have it, that of the alias counts.
    fn listed(&self, name: &DomainName) -> Vec<&'a ManagedRecord> {
        let all = self.zone.context.configured().of_name(name);
        let mut records = all.map(|record| record.settings).collect_vec();
        if records.iter().any(|record| record.account == self.zone.account) {
            records.retain(|record| record.account == self.zone.account);
        }
        records
    }

    async fn link(&mut self, name: &DomainName) -> Option<AliasLink> {
        if !self.by_name.contains_key(name) {
            let link = self.read(name).await;
            self.by_name.insert(name.clone(), link);
        }
        self.by_name[name].clone()
    }

    /// A hostname in another zone can only be read if it is listed.
    async fn read(&self, name: &DomainName) -> Option<AliasLink> {
        if name.is_within(&self.zone.identity.name) {
            return read_link(self.zone, name).await;
        }

        let search = ZoneFinder::of(self.listed(name).first()?);
        match ReadableZone::find(self.zone.context, &search).await {
            Some(zone) => read_link(&zone.ok()?, name).await,
            // A provider such as Duck DNS cannot list its records, and has no aliases.
            None => Some(AliasLink::default()),
        }
    }
}

async fn read_link(zone: &ReadableZone<'_>, name: &DomainName) -> Option<AliasLink> {
    let keys = answering_keys(name);
    let records = zone.records_in(&zone.read(keys.to_vec()).await, &keys).ok()?;
    Some(AliasLink::of(&records))
}
