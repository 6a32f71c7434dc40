//! Compares [`ZoneView`] with a small model, on all zones of four names.

use super::*;
use alloc::vec;

const NAMES: [&str; 5] =
    ["example.org", "www.example.org", "*.example.org", "host.example.org", "example.net"];
const WWW: usize = 1;
const WILDCARD: usize = 2;
const HOST: usize = 3;
const OUTSIDE: usize = 4;

const LOCAL: &str = "192.168.1.2";
const OURS: &str = "203.0.113.7";
const FOREIGN: &str = "198.51.100.4";

/// What one name has. The flag is the proxy.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Entry {
    Unread,
    Absent,
    Address(&'static str, bool),
    Alias(usize, bool),
}

/// An answer or the end of a chain, with the position of a name in [`NAMES`].
#[derive(Debug, PartialEq)]
enum Found {
    Records(usize),
    Nothing,
    Unread(usize),
    Outside,
    Loop,
}

#[derive(Debug)]
struct Model([Entry; 4]);

impl Model {
    fn all() -> impl Iterator<Item = Self> {
        let mut entries = vec![Entry::Unread, Entry::Absent];
        for is_proxied in [false, true] {
            entries.extend([LOCAL, OURS, FOREIGN].map(|value| Entry::Address(value, is_proxied)));
            entries.extend((0..=OUTSIDE).map(|target| Entry::Alias(target, is_proxied)));
        }

        let count = entries.len();
        (0..count.pow(4))
            .map(move |n| Self([0, 1, 2, 3].map(|digit| entries[n / count.pow(digit) % count])))
    }

    fn is_proxied(&self, at: usize) -> bool {
        matches!(self.0[at], Entry::Address(_, true) | Entry::Alias(_, true))
    }

    fn answer(&self, at: usize) -> Found {
        match self.0[at] {
            Entry::Unread => Found::Unread(at),
            Entry::Absent if at == WWW || at == HOST => self.answer(WILDCARD),
            Entry::Absent => Found::Nothing,
            Entry::Address(..) | Entry::Alias(..) => Found::Records(at),
        }
    }

    /// The end of the aliases, and the first proxied name on the way.
    fn follow(&self, mut at: usize) -> (Found, Option<usize>) {
        let mut proxied = None;
        for _ in 0..self.0.len() {
            proxied = proxied.or(self.is_proxied(at).then_some(at));
            match self.0[at] {
                Entry::Unread => return (Found::Unread(at), proxied),
                Entry::Absent => return (Found::Nothing, proxied),
                Entry::Address(..) => return (Found::Records(at), proxied),
                Entry::Alias(OUTSIDE, _) => return (Found::Outside, proxied),
                Entry::Alias(target, _) => at = target,
            }
        }
        (Found::Loop, proxied)
    }

    /// The proxied name whose protection a direct record of `host` with our address would end.
    fn hiding_name(&self) -> Option<usize> {
        let with_ours = |proxy| self.0.iter().position(|one| *one == Entry::Address(OURS, proxy));
        if with_ours(false).is_none() && with_ours(true).is_some() {
            let proxied = (0..4).filter(|at| self.0[*at] == Entry::Address(OURS, true));
            return proxied.min_by_key(|at| NAMES[*at]);
        }
        self.follow(WILDCARD).1
    }

    fn zone(&self, names: &[DomainName]) -> ZoneView {
        let records = names.iter().zip(self.0).filter_map(|(name, entry)| match entry {
            Entry::Unread | Entry::Absent => None,
            Entry::Address(value, proxy) => Some(record(name, RecordType::A, value, proxy)),
            Entry::Alias(to, proxy) => Some(record(name, RecordType::Cname, NAMES[to], proxy)),
        });
        if !self.0.contains(&Entry::Unread) {
            return ZoneView::complete(names[0].clone(), records);
        }

        let read = names.iter().zip(self.0).filter(|(_, entry)| *entry != Entry::Unread);
        let keys: Vec<_> = read.flat_map(|(name, _)| answering_keys(name)).collect();
        let mut zone = ZoneView::unread(names[0].clone());
        zone.note_read(&keys, records);
        zone
    }
}

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

fn position(name: &DomainName) -> usize {
    NAMES.iter().position(|known| *known == name.as_str()).expect("a name of the model")
}

fn record(name: &DomainName, rtype: RecordType, content: &str, is_proxied: bool) -> Record {
    let mut record = Record::plain(&RrSetKey { name: name.clone(), rtype }, content);
    record.attributes.proxied = Some(is_proxied);
    record
}

fn first_name(records: &[Record]) -> Found {
    records.first().map_or(Found::Nothing, |first| Found::Records(position(&first.key.name)))
}

fn check_name(model: &Model, zone: &ZoneView, name: &DomainName) {
    let at = position(name);
    let records = match zone.answer(name) {
        ZoneAnswer::Own(records) => {
            assert_eq!(first_name(records), Found::Records(at), "{model:?}");
            records
        }
        ZoneAnswer::Wildcard(records) => {
            assert_eq!(model.0[at], Entry::Absent, "{model:?}");
            records
        }
        ZoneAnswer::Nothing => &[],
        ZoneAnswer::Unread(keys) => {
            assert_eq!(Found::Unread(position(&keys[0].name)), model.answer(at), "{model:?}");
            return;
        }
    };
    assert_eq!(first_name(records), model.answer(at), "{name} in {model:?}");

    let Found::Records(start) = model.answer(at) else { return };
    let chain = zone.follow(records);
    let end = match &chain.end {
        AliasEnd::Addresses(records) => first_name(records),
        AliasEnd::OtherZone(_) => Found::Outside,
        AliasEnd::Broken => Found::Loop,
        AliasEnd::Unread(keys) => Found::Unread(position(&keys[0].name)),
    };
    assert_eq!((end, chain.proxied_name().map(position)), model.follow(start), "{model:?}");
}

#[test]
fn all_zones_of_four_names_answer_like_the_model() {
    let names = NAMES.map(name);
    let new_host = [PlannedAddresses {
        name: names[HOST].clone(),
        addresses: [OURS.parse().expect("an address")].into(),
        replaced: BTreeSet::new(),
        is_new: true,
        proxy: None,
        has_own_source: false,
    }];

    for model in Model::all() {
        let zone = model.zone(&names);
        for name in &names[..OUTSIDE] {
            check_name(&model, &zone, name);
        }

        if model.0[HOST] == Entry::Absent && !model.0.contains(&Entry::Unread) {
            let hiding_name = match &zone.exposures(&new_host, &BTreeSet::new())[&names[HOST]] {
                Exposure::Hidden(revealed) | Exposure::BehindWildcard(revealed) => {
                    Some(position(&revealed.proxied_name))
                }
                Exposure::Public | Exposure::Absent => None,
            };
            assert_eq!(hiding_name, model.hiding_name(), "{model:?}");
        }
    }
}

#[test]
fn a_name_between_a_hostname_and_a_wildcard_hides_the_wildcard() {
    let [domain, www, wildcard, ..] = NAMES.map(name);
    let below_www = name("a.www.example.org");
    let of_wildcard = [record(&wildcard, RecordType::A, OURS, false)];
    let mut zone = ZoneView::complete(domain, of_wildcard.clone());
    assert_eq!(zone.covering_names(&below_www), [name("*.www.example.org"), www.clone(), wildcard]);
    assert_eq!(zone.answer(&below_www), ZoneAnswer::Wildcard(&of_wildcard));

    zone.add(record(&www, RecordType::Aaaa, "2001:db8::1", false));
    assert_eq!(zone.answer(&below_www), ZoneAnswer::Nothing);
}

#[test]
fn a_change_does_not_make_an_unread_key_known() {
    let [domain, www, ..] = NAMES.map(name);
    let [alias, ipv4, ipv6] = answering_keys(&www);
    let mut zone = ZoneView::unread(domain.clone());
    zone.note_read(&[alias, ipv4], [record(&www, RecordType::A, OURS, false)]);
    zone.add(Record::plain(&ipv6, "2001:db8::1"));
    assert_eq!(zone.rrset(&ipv6), None);
    assert_eq!(zone.answer(&www), ZoneAnswer::Unread(vec![ipv6]));

    let mut zone = ZoneView::complete(domain, [record(&www, RecordType::A, OURS, false)]);
    zone.retain(|records| has_proxy(records));
    assert_eq!(zone.answer(&www), ZoneAnswer::Unread(answering_keys(&www).into()));
}
