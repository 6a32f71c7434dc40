//! Users often list only `example.org`, and expect `www.example.org` to follow. If that name has an
//! A record of its own, it keeps the old address.
//!
//! This module finds the names of a zone that have this machine's address, but that Dynflare does
//! not update.

use crate::lookup::{self, PARALLEL_REQUESTS, RecordPlace};
use dynflare_config::{Origin, RecordSettings, Settings};
use dynflare_core::desired::Ownership;
use dynflare_core::name::DomainName;
use dynflare_core::record::{Record, RecordType};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::event::RecordEvent;
use dynflare_messages::hint::Hint;
use dynflare_messages::shell::quote;
use dynflare_provider::{Adapter, RecordFilter};
use dynflare_report::words::join_and;
use dynflare_round_setup::open_adapters::OpenAdapters;
use futures_util::{StreamExt as _, stream};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

/// How long the listings of all zones may take. They only lead to a note.
const TIMEOUT: Duration = Duration::from_secs(3);

const MAX_SHOWN: usize = 5;

/// One or more such names, in order.
pub struct UnlistedNames(Vec<String>);

impl UnlistedNames {
    /// Lists the zones of these planned records. A zone that cannot be read in time adds no names.
    pub async fn find(
        events: &[RecordEvent],
        settings: &Settings,
        state: &SavedState,
        adapters: &OpenAdapters,
    ) -> Option<Self> {
        let address = public_address(events)?;
        let zones = one_place_per_zone(events, settings, adapters);
        let listings = stream::iter(zones).map(list_zone).buffer_unordered(PARALLEL_REQUESTS);
        let listings: Vec<_> = listings.take_until(tokio::time::sleep(TIMEOUT)).collect().await;

        let claimed = claimed_names(settings, state);
        let is_unlisted = |record: &Record| {
            let comment = record.attributes.comment.as_deref().unwrap_or_default();
            record.key.rtype == RecordType::A
                && record.content.parse() == Ok(address)
                && !claimed.contains(&record.key.name)
                && settings.owner.value.ownership_of(comment) == Ownership::None
        };

        let records = listings.into_iter().flatten().flatten().filter(is_unlisted);
        let names =
            records.map(|record| record.key.name.to_string()).sorted().dedup().collect_vec();
        (!names.is_empty()).then_some(Self(names))
    }

    /// What the user should know.
    pub fn message(&self) -> String {
        let mut names = self.shown().to_vec();
        if self.0.len() > MAX_SHOWN {
            names.push(format!("{} more", self.0.len() - MAX_SHOWN));
        }

        let verb = if names.len() == 1 { "has" } else { "have" };
        format!(
            "{} also {verb} your IP address, but will not be updated when it changes",
            join_and(&names)
        )
    }

    /// How to let them follow.
    pub fn hint(&self, settings: &Settings) -> Hint {
        let pronoun = if self.0.len() == 1 { "it" } else { "them" };
        let step = match &settings.records_origin {
            Origin::Variable(variable) => format!("add {pronoun} to {variable}"),
            Origin::Argument(_) if !settings.has_record_list => {
                format!("add {pronoun} to the hostnames in your command")
            }
            // Without the type, a mail server could get an IPv6 address at which it does not answer.
            Origin::Argument(_) | Origin::Default | Origin::File { .. } => {
                let names = self.shown().iter().map(|name| quote(name)).join(" ");
                format!(
                    "run `dynflare add {names} --type A`{}",
                    settings.same_options_clause(false)
                )
            }
        };
        format!("unless another client updates {pronoun}, {step}").into()
    }

    fn shown(&self) -> &[String] {
        &self.0[..self.0.len().min(MAX_SHOWN)]
    }
}

/// The IPv4 address that a new name would get.
fn public_address(events: &[RecordEvent]) -> Option<IpAddr> {
    let from_pool = events.iter().filter(|event| event.entry.named_source.is_none());
    let reports = from_pool.flat_map(|event| &event.detections);
    let usual = reports.filter(|report| report.uplink.is_none() && !report.is_held());
    usual.filter_map(|report| report.address()).find(IpAddr::is_ipv4)
}

/// The zones in which the round has read a record.
fn one_place_per_zone(
    events: &[RecordEvent],
    settings: &Settings,
    adapters: &OpenAdapters,
) -> Vec<RecordPlace> {
    let read = events.iter().filter(|event| event.existing.is_some());
    let zones: BTreeMap<_, _> =
        read.filter_map(|event| Some((event.account_rrset_key(), event.zone.clone()?))).collect();

    let mut places = BTreeMap::new();
    for place in lookup::places(&settings.records, settings, adapters) {
        if let Some(Adapter::Records(adapter)) = &place.adapter
            && adapter.info().capabilities.zone_listing
            && let Some(zone) = zones.get(&place.key)
        {
            places.entry(zone).or_insert(RecordPlace { zone: Some(zone.clone()), ..place });
        }
    }
    places.into_values().collect()
}

async fn list_zone(place: RecordPlace) -> Option<Vec<Record>> {
    let adapter @ Adapter::Records(records) = place.adapter.as_ref()? else { return None };
    let known = (place.zone.as_ref(), place.zone_id.as_deref());
    let zone = lookup::zone(adapter, known, &place.key.key.name).await.ok()??;
    records.list_records(&zone, RecordFilter::All).await.ok()
}

/// The names that the user has decided about. Those in the state belong to another job, or have
/// their own note.
fn claimed_names(settings: &Settings, state: &SavedState) -> BTreeSet<DomainName> {
    let mut keys = settings.known_records().map(RecordSettings::key).collect_vec();
    keys.extend(state.kept_records().map(|(key, _)| &key.key));
    let written = state.entries().filter(|(_, entry)| !entry.published.is_empty());
    keys.extend(written.map(|(key, _)| &key.key));
    keys.retain(|key| key.rtype.is_address());

    let mut names: BTreeSet<_> = keys.into_iter().map(|key| key.name.clone()).collect();
    names.extend(state.services.requests(u64::MAX).into_keys());
    names
}
