//! A home with zones at Cloudflare. It gives the facts for typed hostnames, and updates its records
//! as a decision says. [`home_zones`] explains the notation.

use crate::add::decision::tests::verdicts::note_verdicts;
use crate::add::decision::{AddDecision, ProxyDecision};
use crate::add::facts::{
    AddFacts, NewHostname, NewRecordFacts, RecordContent, TypeRequest, ZoneFacts,
};
use crate::address_visibility::AddressVisibility;
use crate::file_edit::tests::draft;
use crate::name_answer::ADDRESS_TYPES;
use crate::own_addresses::OwnAddresses;
use crate::unlisted_names;
use dynflare_config::Settings;
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::PlannedAddresses;
use dynflare_core::record::{Record, RecordAttributes, RecordType, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::zone_listing::ZoneListing;
use dynflare_report::nat::{NatObservation, NatReport};
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::home_zones::{self, ZONES, full_name, value, zone_of};
use dynflare_testkit::ordinary_homes::LAN_LABEL;
use futures_util::FutureExt as _;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::{Arc, LazyLock};

const ACCOUNT: &str = "cloudflare";

static SETTINGS: LazyLock<Arc<Settings>> = LazyLock::new(|| {
    draft("version = 1\nrecords = []\n").settings_without_secrets().expect("valid settings")
});

pub(super) struct Home {
    pub(super) records: Vec<FakeRecord>,
    pub(super) has_ipv6: bool,
    pub(super) is_behind_cgnat: bool,
}

impl Home {
    pub(super) fn new(records: &str) -> Self {
        Self { records: home_zones::parse(records), has_ipv6: true, is_behind_cgnat: false }
    }

    /// The facts for the first hostnames of an account, whose labels are separated by spaces.
    pub(super) fn facts(&self, typed: &str) -> AddFacts {
        let hostnames = typed.split(' ').map(|label| self.hostname(label)).collect_vec();

        let mut addresses = OwnAddresses::default();
        let records = hostnames.iter().flat_map(|hostname| hostname.records.values());
        for record in records.filter(|record| record.has_public_address) {
            addresses.current.extend(&record.desired);
            if record.content == RecordContent::OtherAddress && !record.desired.is_empty() {
                addresses.previous.extend(&record.existing);
            }
        }

        let listings = ZONES.map(|zone| self.listing(zone));
        let state = SavedState::default();
        let search = unlisted_names::find(&listings, &mut addresses, &SETTINGS, &state);
        let mut unlisted = search.now_or_never().expect("all addresses are known");
        unlisted.retain(|other| hostnames.iter().all(|typed| typed.name != other.name));

        let visibility = AddressVisibility::of_zones(listings.iter().map(|one| &one.zone));
        let zones = listings.into_iter().map(ZoneFacts::from).collect();
        let mut facts = AddFacts {
            hostnames,
            zones,
            unlisted,
            addresses,
            allowed: ["198.51.100.0/24", "203.0.113.0/24", "2001:db8::/32"]
                .map(|block| block.parse().expect(block))
                .into(),
            visibility,
            nat: self.is_behind_cgnat.then(carrier_grade_nat),
            is_address_shared: self.is_behind_cgnat,
            ..AddFacts::default()
        };
        note_verdicts(&mut facts);
        facts
    }

    /// Updates the decided entries after both addresses have changed.
    pub(super) fn change_addresses(&mut self, decision: &AddDecision<'_>) {
        for entry in &decision.entries {
            self.update(&entry.hostname.name, &entry.types, entry.proxy == ProxyDecision::On);
        }
        for further in &decision.further {
            self.update(&further.name, &further.types(), false);
        }
    }

    /// A new record inherits the proxy from the other record of its hostname.
    fn update(&mut self, name: &DomainName, types: &[RecordType], gets_proxy: bool) {
        let is_alias = |one: &FakeRecord| one.name == name.as_str() && one.rtype == "CNAME";
        assert!(!self.records.iter().any(is_alias), "the entry of the alias {name} would fail");

        let proxied = gets_proxy || self.is_proxied(name.as_str());
        for rtype in types {
            let content = match rtype {
                RecordType::A if name.as_str() == full_name(LAN_LABEL) => value("LAN"),
                RecordType::A => value("44"),
                _ if self.has_ipv6 => value("66"),
                _ => continue,
            };

            self.records.retain(|old| old.name != name.as_str() || old.rtype != rtype.as_str());
            let record = FakeRecord::new(rtype.as_str(), name.as_str(), content);
            self.records.push(FakeRecord { proxied, ..record });
        }
    }

    fn is_proxied(&self, name: &str) -> bool {
        self.records.iter().any(|record| record.name == name && record.proxied)
    }

    /// An alias is replaced with its target, as in the search for the account.
    fn hostname(&self, label: &str) -> NewHostname {
        let typed = full_name(label);
        let alias = self.records.iter().find(|one| one.name == typed && one.rtype == "CNAME");
        let name = alias.map_or(&typed, |alias| &alias.content).clone();

        NewHostname {
            typed_alias: alias.map(|_| parse_name(&typed)),
            is_proxied: self.is_proxied(&name),
            account: ACCOUNT.to_owned(),
            name: parse_name(&name),
            zone: zone_of(&name).map(parse_name),
            is_first_in_zone: true,
            type_request: TypeRequest::Automatic,
            is_name_only: false,
            records: ADDRESS_TYPES.map(|rtype| (rtype, self.record_facts(&name, rtype))).into(),
            label: name,
        }
    }

    fn record_facts(&self, name: &str, rtype: RecordType) -> NewRecordFacts {
        let own = self.records.iter().filter(|one| one.name == name && one.rtype == rtype.as_str());
        let existing: BTreeSet<_> = own.map(|record| parse_address(&record.content)).collect();
        let is_for_lan = name == full_name(LAN_LABEL);
        let desired: BTreeSet<_> = match rtype {
            RecordType::A if is_for_lan => [parse_address(value("LAN"))].into(),
            RecordType::A => [parse_address(value("4"))].into(),
            _ if self.has_ipv6 => [parse_address(value("6"))].into(),
            _ => BTreeSet::new(),
        };

        let content = if existing.is_empty() {
            RecordContent::Nothing
        } else if existing.is_disjoint(&desired) {
            RecordContent::OtherAddress
        } else {
            RecordContent::OwnAddress
        };
        let is_created = existing.is_empty() && !desired.is_empty();
        let replaced = if desired.is_empty() { BTreeSet::new() } else { &existing - &desired };
        let first_update = PlannedAddresses {
            has_own_source: false,
            name: parse_name(name),
            addresses: desired.clone(),
            is_new: is_created || replaced.contains(&parse_address(value("LAN"))),
            replaced,
            proxy: (is_created && self.is_proxied(name)).then_some(true),
        };

        NewRecordFacts {
            content,
            existing,
            desired,
            has_public_address: !is_for_lan,
            finds_no_address: false,
            first_update,
            objection: None,
        }
    }

    fn listing(&self, zone: &str) -> ZoneListing {
        let mut records = Vec::new();
        for fake in self.records.iter().filter(|record| zone_of(&record.name) == Some(zone)) {
            let name = parse_name(&fake.name);
            let rtype = fake.rtype.parse().expect("a type");
            let attributes = RecordAttributes {
                ttl: Some(fake.ttl),
                proxied: Some(fake.proxied),
                ..RecordAttributes::default()
            };

            let key = RrSetKey { name, rtype };
            records.push(Record { attributes, ..Record::plain(&key, &fake.content) });
        }
        ZoneListing::new(ACCOUNT, &parse_name(zone), records)
    }
}

fn carrier_grade_nat() -> NatReport {
    let observation = NatObservation {
        family: Family::V4,
        router: Some(parse_address("100.64.9.2")),
        local_addresses: Vec::new(),
        public: Some(parse_address(value("4"))),
    };
    observation.judge()
}

fn parse_name(name: &str) -> DomainName {
    DomainName::parse(name).expect(name)
}

fn parse_address(text: &str) -> IpAddr {
    text.parse().expect(text)
}
