//! Users often list only `example.org`, and expect `www.example.org` to follow. If that name has an
//! A record of its own, it keeps the old address.
//!
//! This module finds the names of a zone that have this machine's address, or a previous one, but
//! that Dynflare does not update. The setup, `doctor` and the search after a change all use it.

pub mod held_back;
pub mod notes;

use crate::words::pluralize;
use dynflare_config::record::{complete_notation, parse_typed, with_options};
use dynflare_config::{ClaimedNames, Origin, Settings};
use dynflare_core::address::{Family, Prefix};
use dynflare_core::desired::{OwnerMark, Ownership};
use dynflare_core::name::DomainName;
use dynflare_core::record::notation::split_options;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::record::zone::has_proxy;
use dynflare_core::record::{Record, RecordType};
use dynflare_core::saved_state::{PreviousNetworks, RecordListKind};
use dynflare_engine::zone_listing::ZoneListing;
use dynflare_messages::container;
use dynflare_messages::hint::Hint;
use dynflare_messages::step::HintStep;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv6Addr};

/// The most hostnames that a question offers, or that one command or button adds.
pub const MAX_OFFERED: usize = 50;

/// The most hostnames that the hint of a notification adds. Services cut off a longer text.
const MAX_IN_NOTIFICATION: usize = 10;

/// What the user must know before adding the entry for another device.
pub(crate) const HOST_ID_ADVICE: &str = "`host_id` is for another device in your network, and only \
                                         works if that device keeps the second half of its IPv6 \
                                         address";

/// One such hostname.
#[derive(Clone, Debug)]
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
    /// If its previous IPv6 address is another device's: this machine's last one in that network.
    pub neighbour_of: Option<IpAddr>,
    /// Whether a record with a previous address has the mark of a Dynflare instance.
    pub is_marked: bool,
    /// Whether the hostname alone, in the variable with the records, would update the same records
    /// as its complete entry.
    pub is_name_enough: bool,
}

impl UnlistedHostname {
    /// A hostname whose records are not known yet.
    fn new(zone: &ZoneQuery, zone_id: Option<String>, name: &DomainName) -> Self {
        Self {
            account: zone.account.clone(),
            zone: zone.name.clone(),
            zone_id,
            name: name.clone(),
            is_proxied: false,
            ttl: None,
            current: Vec::new(),
            previous: Vec::new(),
            neighbour_of: None,
            is_marked: false,
            is_name_enough: false,
        }
    }

    /// A zone can contain names that the configuration would reject.
    fn can_be_listed(&self) -> bool {
        parse_typed(&self.entry(), &OwnerMark::unnamed()).is_ok()
    }

    /// The types with one of our addresses. With both types, a mail server could get an IPv6
    /// address at which it does not answer.
    pub fn types(&self) -> Vec<RecordType> {
        let addresses = self.current.iter().chain(&self.previous);
        addresses.map(|address| RecordType::from(Family::of(*address))).sorted().collect()
    }

    /// The entry of `records` that updates it.
    pub fn entry(&self) -> String {
        if self.is_name_enough {
            return self.name.to_string();
        }

        let record = complete_notation(&self.account, Some(&self.zone), &self.types(), &self.name);
        let record = if self.neighbour_of.is_some() {
            with_host_id(&record, &self.previous)
        } else {
            record
        };
        with_zone_id(&record, self.zone_id.as_deref())
    }
}

/// Adds the option `host_id` to the entry for a device with these addresses.
pub(crate) fn with_host_id(record: &str, addresses: &[IpAddr]) -> String {
    let Some(IpAddr::V6(address)) = addresses.iter().find(|address| address.is_ipv6()) else {
        return record.to_owned();
    };

    let second_half = Ipv6Addr::from_bits(address.to_bits() & u128::from(u64::MAX));
    with_options(record, &format!("host_id={second_half}"))
}

/// Adds the option `zone_id` to an entry, if there is one.
pub(crate) fn with_zone_id(record: &str, zone_id: Option<&str>) -> String {
    with_options(record, &zone_id.map_or_default(|id| format!("zone_id={id}")))
}

/// The addresses by which the user's hostnames are recognized.
#[derive(Clone, Copy)]
pub struct SearchedAddresses<'a> {
    /// Those that this machine has.
    pub current: &'a BTreeSet<IpAddr>,
    /// Those that it had before.
    pub previous: &'a BTreeSet<IpAddr>,
    /// The networks in which the addresses of other devices count as previous ones, too.
    pub previous_networks: &'a PreviousNetworks,
    /// Whether a record with a previous address counts although it has the plain mark or our own.
    /// A running Dynflare would have updated it, so it is probably from before a reinstallation.
    pub includes_marked: bool,
}

impl SearchedAddresses<'_> {
    /// Whether this machine has an address of this family to publish.
    fn has_family(self, family: Family) -> bool {
        self.current.iter().any(|address| Family::of(*address) == family)
    }

    /// This machine's last address in the network of another device, if it has left that network.
    fn previous_neighbour(self, device: IpAddr) -> Option<IpAddr> {
        let network = Prefix::of_connection(device);
        let is_current = self.current.iter().any(|address| network.contains(*address));
        self.previous_networks.get(&network).copied().filter(|_| !is_current)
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
        .filter(UnlistedHostname::can_be_listed)
}

/// The families of the records that [`find`] examines. It needs this machine's address for each.
pub fn needed_families(listings: &[ZoneListing], claimed: &ClaimedNames<'_>) -> BTreeSet<Family> {
    let records = unclaimed_names(listings, claimed)
        .flat_map(|(listing, name)| &listing.zone.hostnames()[name]);
    records.filter_map(|record| record.key.rtype.family()).collect()
}

fn unclaimed_names<'a>(
    listings: &'a [ZoneListing],
    claimed: &'a ClaimedNames<'a>,
) -> impl Iterator<Item = (&'a ZoneListing, &'a DomainName)> {
    let names_of =
        |listing: &'a ZoneListing| listing.zone.hostnames().keys().map(move |name| (listing, name));
    let names = listings.iter().flat_map(names_of);

    // Two accounts can have the same zone, so a name is only examined once.
    names.filter(|(listing, name)| !claimed.contains(&listing.account, name)).unique_by(|one| one.1)
}

/// The hostname, if it has one of the addresses in a record that no other Dynflare updates.
fn examine(
    name: &DomainName,
    listing: &ZoneListing,
    addresses: SearchedAddresses<'_>,
    settings: &Settings,
) -> Option<UnlistedHostname> {
    let records = &listing.zone.hostnames()[name];
    let owner = &settings.owner.value;
    let has_other_owner = |record: &Record| owner.is_other_owner_named(comment_of(record));
    let has_mark = |record: &Record| {
        has_other_owner(record) || owner.ownership_of(comment_of(record)) != Ownership::None
    };

    let mut found = find_addresses(records, addresses, has_other_owner);
    if !addresses.includes_marked || found.previous.is_empty() {
        found = find_addresses(records, addresses, has_mark);
    }

    let FoundAddresses { current, previous, neighbour_of } = found;
    if current.is_empty() && previous.is_empty() {
        return None;
    }

    let is_outdated =
        |record: &Record| record.content.parse().is_ok_and(|value| previous.contains(&value));
    let is_marked = records.iter().any(|record| is_outdated(record) && has_mark(record));

    // Without types, an entry would also take over another device's record, and give a hostname
    // that Dynflare has created both IP versions.
    let address_count = records.iter().filter(|record| record.key.rtype.family().is_some()).count();
    let is_name_enough = address_count == current.len() + previous.len()
        && !records.iter().any(has_mark)
        && neighbour_of.is_none()
        && listing.zone_id.is_none()
        && variable_has_plain_name(settings, &listing.account);

    let zone = ZoneQuery::new(&listing.account, listing.zone.name());
    Some(UnlistedHostname {
        is_proxied: has_proxy(records),
        ttl: records.iter().filter_map(|record| record.attributes.ttl).max(),
        current,
        previous,
        neighbour_of,
        is_marked,
        is_name_enough,
        ..UnlistedHostname::new(&zone, listing.zone_id.clone(), name)
    })
}

/// Whether the records are in a variable, in which a plain hostname belongs to this account.
fn variable_has_plain_name(settings: &Settings, account: &str) -> bool {
    let is_plain = |text: &str| !split_options(text).0.contains(':');
    matches!(settings.records_origin, Origin::Variable(_))
        && settings.all_records().any(|record| {
            record.account == account && record.app.is_none() && is_plain(&record.text)
        })
}

#[derive(Default)]
struct FoundAddresses {
    current: Vec<IpAddr>,
    previous: Vec<IpAddr>,
    neighbour_of: Option<IpAddr>,
}

/// The searched addresses in the records of one hostname, at most one of each family.
fn find_addresses(
    records: &[Record],
    addresses: SearchedAddresses<'_>,
    is_skipped: impl Fn(&Record) -> bool,
) -> FoundAddresses {
    let mut found = FoundAddresses::default();
    for family in Family::BOTH {
        let set = records.iter().filter(|record| record.key.rtype == family.into()).collect_vec();
        let usable = set.iter().filter(|record| !is_skipped(record));
        let values: Vec<IpAddr> = usable.filter_map(|record| record.content.parse().ok()).collect();

        if let Some(address) = values.iter().find(|value| addresses.current.contains(value)) {
            found.current.push(*address);
        } else if let [address] = values[..]
            // Among several records, an update could not tell which one to replace.
            && set.len() == 1
            && addresses.has_family(family)
        {
            if addresses.previous.contains(&address) {
                found.previous.push(address);
            } else if let Some(own) = addresses.previous_neighbour(address) {
                found.previous.push(address);
                found.neighbour_of = Some(own);
            }
        }
    }
    found
}

/// The comment of a record, or an empty text.
pub fn comment_of(record: &Record) -> &str {
    record.attributes.comment.as_deref().unwrap_or_default()
}

/// The mark that keeps Dynflare away from a record. This instance may be called `other` itself.
pub fn foreign_mark(settings: Option<&Settings>) -> &'static str {
    const USUAL: &str = "dynflare:other";
    let is_own = settings.is_some_and(|own| !own.owner.value.is_other_owner_named(USUAL));
    if is_own { "dynflare:manual" } else { USUAL }
}

/// How to end the note about `count` hostnames without adding them, if `marked` of them have a
/// mark. With another comment, a second Dynflare would not recognize its record, and would
/// create a new one.
pub fn dismissal_hint(count: usize, marked: usize, settings: Option<&Settings>) -> String {
    let mark = foreign_mark(settings);
    let write = format!("to end this note, write `{mark}` into the comment of");

    match (count, marked) {
        (1, 0) => format!("{write} its record"),
        (_, 0) => format!("{write} each record"),
        (1, _) => "if another Dynflare updates it, this note ends when that one runs".to_owned(),
        _ if marked == count => {
            "if another Dynflare updates them, this note ends when that one runs".to_owned()
        }
        _ => format!(
            "{write} each record that lacks the mark `dynflare`; if another Dynflare updates the \
             others, their note ends when that one runs"
        ),
    }
}

/// Whether the hostnames on Home Assistant's Configuration tab replace those of the web UI.
pub(crate) fn is_from_configuration_tab(settings: &Settings) -> bool {
    container::is_home_assistant() && matches!(settings.records_origin, Origin::Argument(_))
}

/// Where the user adds a hostname to these settings.
pub fn record_list(settings: &Settings) -> RecordListKind {
    match settings.records_origin.record_list() {
        RecordListKind::Arguments if settings.has_record_list => RecordListKind::File,
        list => list,
    }
}

/// What a notification says instead of [`adding_hint`] if there are too many hostnames for it.
pub(crate) fn short_adding_hint(condition: &str, count: usize) -> Option<Hint> {
    let is_too_long = count > MAX_IN_NOTIFICATION;
    is_too_long.then(|| format!("{condition}, add them; `dynflare status` shows how").into())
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
    let step = HintStep::Add(entries.to_vec());
    let options = settings.map_or_default(|own| own.same_options_clause(false));
    let words = step.words_with(list, |arguments| format!("run `dynflare {arguments}`{options}"));

    let pronoun = if count == 1 { "it" } else { "them" };
    let advice = format!("{condition}, add {pronoun}");
    let hint = step.hint_in(format!("{condition}, {words}")).with_advice(advice);

    if count > entries.len() {
        return hint.and(format!("this adds the first {}", pluralize(entries.len(), "hostname")));
    }
    hint
}
