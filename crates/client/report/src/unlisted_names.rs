//! Users often list only `example.org`, and expect `www.example.org` to follow. If that name has an
//! A record of its own, it keeps the old address.
//!
//! This module finds the names of a zone that have this machine's address, or a previous one, but
//! that Dynflare does not update. The setup, `doctor` and [`crate::left_behind`] all use it.

use crate::address_notes::is_from_configuration_tab;
use crate::words::{join_and, pluralize};
use dynflare_config::record::{complete_notation, parse_typed, with_options};
use dynflare_config::{DiscoverySettings, Origin, RecordSettings, Settings};
use dynflare_core::address::Family;
use dynflare_core::desired::Ownership;
use dynflare_core::name::DomainName;
use dynflare_core::record::{Record, RecordType};
use dynflare_core::saved_state::{RecordListKind, SavedState};
use dynflare_engine::zone_listing::{ZoneListing, has_proxy};
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::shell::quote;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// The most hostnames that a question offers, or that one command or button adds.
pub const MAX_OFFERED: usize = 50;

/// One such hostname.
#[derive(Clone)]
pub struct UnlistedHostname {
    /// The account, as in the configuration.
    pub account: String,
    /// Its zone.
    pub zone: DomainName,
    /// The option `zone_id`, if the user's entries need it.
    pub zone_id: Option<String>,
    /// The hostname.
    pub name: DomainName,
    /// Whether the proxy answers for it.
    pub is_proxied: bool,
    /// The longest TTL of its records.
    pub ttl: Option<u32>,
    /// The current addresses that it has.
    pub current: Vec<IpAddr>,
    /// The previous addresses that it has.
    pub previous: Vec<IpAddr>,
}

impl UnlistedHostname {
    /// The types with one of our addresses. With both types, a mail server could get an IPv6
    /// address at which it does not answer.
    pub fn types(&self) -> Vec<RecordType> {
        let addresses = self.current.iter().chain(&self.previous);
        addresses.map(|address| RecordType::from(Family::of(*address))).sorted().collect()
    }

    /// The entry of `records` that updates it.
    pub fn entry(&self) -> String {
        let record = complete_notation(&self.account, Some(&self.zone), &self.types(), &self.name);
        with_zone_id(&record, self.zone_id.as_deref())
    }
}

/// Adds the option `zone_id` to an entry, if there is one.
pub(crate) fn with_zone_id(record: &str, zone_id: Option<&str>) -> String {
    with_options(record, &zone_id.map(|id| format!("zone_id={id}")).unwrap_or_default())
}

/// The addresses by which the user's hostnames are recognized.
#[derive(Clone, Copy)]
pub struct SearchedAddresses<'a> {
    /// Those that this machine has.
    pub current: &'a BTreeSet<IpAddr>,
    /// Those that it had before.
    pub previous: &'a BTreeSet<IpAddr>,
}

impl SearchedAddresses<'_> {
    /// Whether this machine has an address of this family to publish.
    fn has_family(self, family: Family) -> bool {
        self.current.iter().any(|address| Family::of(*address) == family)
    }
}

/// The names that the user has decided about: Dynflare updates, pauses or excludes them. Those that
/// are only in the state belong to another job, or have their own note.
pub struct ClaimedNames<'a> {
    of_records: BTreeSet<&'a DomainName>,
    of_apps: BTreeSet<DomainName>,
    discovery: Option<&'a DiscoverySettings>,
}

impl<'a> ClaimedNames<'a> {
    /// Without settings, only the state is used.
    pub fn new(settings: Option<&'a Settings>, state: &'a SavedState) -> Self {
        let configured = settings.into_iter().flat_map(Settings::known_records);
        let mut keys = configured.map(RecordSettings::key).collect_vec();
        keys.extend(state.kept_records().map(|(key, _)| &key.key));
        let written = state.entries().filter(|(_, entry)| !entry.published.is_empty());
        keys.extend(written.map(|(key, _)| &key.key));
        keys.retain(|key| key.rtype.is_address());

        Self {
            of_records: keys.into_iter().map(|key| &key.name).collect(),
            of_apps: state.services.requests(u64::MAX).into_keys().collect(),
            discovery: settings.and_then(|settings| settings.discovery.as_ref()),
        }
    }

    /// Whether a hostname in a zone of this account is one of them.
    pub fn contains(&self, account: &str, name: &DomainName) -> bool {
        let is_excluded = self.discovery.is_some_and(|discovery| {
            discovery.is_excluded(name) || discovery.is_excluded_at(account, name)
        });
        is_excluded || self.of_records.contains(name) || self.of_apps.contains(name)
    }
}

/// The unlisted hostnames of these zones, in their order.
pub fn find<'a>(
    listings: &'a [ZoneListing],
    addresses: SearchedAddresses<'a>,
    claimed: &'a ClaimedNames<'a>,
    settings: &'a Settings,
) -> impl Iterator<Item = UnlistedHostname> {
    unclaimed_names(listings, claimed)
        .filter_map(move |(listing, name)| examine(name, listing, addresses, settings))
        // A zone can contain names that the configuration would reject.
        .filter(|hostname| parse_typed(&hostname.entry(), &settings.owner.value).is_ok())
}

/// The families of the records that [`find`] examines. It needs this machine's address for each.
pub fn needed_families(listings: &[ZoneListing], claimed: &ClaimedNames<'_>) -> BTreeSet<Family> {
    let records = unclaimed_names(listings, claimed).flat_map(|(zone, name)| &zone.names[name]);
    records.filter_map(|record| record.key.rtype.family()).collect()
}

fn unclaimed_names<'a>(
    listings: &'a [ZoneListing],
    claimed: &'a ClaimedNames<'a>,
) -> impl Iterator<Item = (&'a ZoneListing, &'a DomainName)> {
    let names_of = |listing: &'a ZoneListing| listing.names.keys().map(move |name| (listing, name));
    let names = listings.iter().flat_map(names_of);

    // Two accounts can have the same zone, so a name is only examined once.
    names.filter(|(listing, name)| !claimed.contains(&listing.account, name)).unique_by(|one| one.1)
}

/// The hostname, if it has one of the addresses in a record without an owner.
fn examine(
    name: &DomainName,
    listing: &ZoneListing,
    addresses: SearchedAddresses<'_>,
    settings: &Settings,
) -> Option<UnlistedHostname> {
    let records = &listing.names[name];
    let mut current = Vec::new();
    let mut previous = Vec::new();

    for family in Family::BOTH {
        let set = records.iter().filter(|record| record.key.rtype == family.into()).collect_vec();
        let values =
            set.iter().filter_map(|record| unowned_address(record, settings)).collect_vec();

        if let Some(address) = values.iter().find(|value| addresses.current.contains(value)) {
            current.push(*address);
        } else if let [address] = values[..]
            // Among several records, an update could not tell which one to replace.
            && set.len() == 1
            && addresses.previous.contains(&address)
            && addresses.has_family(family)
        {
            previous.push(address);
        }
    }

    if current.is_empty() && previous.is_empty() {
        return None;
    }
    Some(UnlistedHostname {
        account: listing.account.clone(),
        zone: listing.zone.clone(),
        zone_id: listing.zone_id.clone(),
        name: name.clone(),
        is_proxied: has_proxy(records),
        ttl: records.iter().filter_map(|record| record.attributes.ttl).max(),
        current,
        previous,
    })
}

/// The address of a record, unless its comment has the mark of a Dynflare instance.
fn unowned_address(record: &Record, settings: &Settings) -> Option<IpAddr> {
    let comment = record.attributes.comment.as_deref().unwrap_or_default();
    if settings.owner.value.ownership_of(comment) != Ownership::None {
        return None;
    }
    record.content.parse().ok()
}

/// Where the user adds a hostname to these settings.
pub fn record_list(settings: &Settings) -> RecordListKind {
    match &settings.records_origin {
        _ if is_from_configuration_tab(settings) => RecordListKind::ConfigurationTab,
        Origin::Variable(variable) => RecordListKind::Variable(variable.to_string()),
        Origin::Argument(_) if !settings.has_record_list => RecordListKind::Arguments,
        Origin::Argument(_) | Origin::Default | Origin::File { .. } => RecordListKind::File,
    }
}

/// How to add `count` hostnames, of which `entries` are the first. The hint starts with
/// `condition`. Without the settings, it cannot say which options a command needs.
pub fn adding_hint(
    condition: &str,
    entries: &[String],
    count: usize,
    list: &RecordListKind,
    settings: Option<&Settings>,
) -> Hint {
    let words = entries.iter().map(|entry| quote(entry)).join(" ");

    let hint = match list {
        RecordListKind::Variable(variable) => {
            Hint::from(format!("{condition}, add `{}` to {variable}", entries.join(",")))
        }
        RecordListKind::Arguments => {
            Hint::from(format!("{condition}, add `{words}` to the hostnames in your command"))
        }
        RecordListKind::ConfigurationTab => {
            let items = join_and(&entries.iter().map(|entry| format!("`{entry}`")).collect_vec());
            format!("{condition}, add {items} to the hostnames on the app's Configuration tab")
                .into()
        }
        RecordListKind::File => {
            let options = settings.map(|own| own.same_options_clause(false)).unwrap_or_default();
            let command = format!("{condition}, run `dynflare add {words}`{options}");
            let pronoun = if count == 1 { "it" } else { "them" };
            Hint::command(command, HintAction::AddName(entries.join(" ")))
                .with_advice(format!("{condition}, add {pronoun}"))
        }
    };

    if count > entries.len() {
        return hint.and(format!("this adds the first {}", pluralize(entries.len(), "hostname")));
    }
    hint
}
