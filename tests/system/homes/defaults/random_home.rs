//! A random home: its zones at Cloudflare, the hostnames that its user asks for, and what happens
//! to its connection. [`home_zones`] explains the notation of the records.

use super::network::{Connection, DetourKind};
use super::paths::SetupPath;
use dynflare_core::pacing::random::Random;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::home_zones::{self, full_name, zone_of};
use itertools::Itertools as _;

/// The mark of a record that Dynflare has created.
pub(super) const OWN_MARK: &str = "dynflare";

/// The mark of another instance, which shares its hostname.
pub(super) const NAMED_OWNER: &str = "dynflare:office";

/// Comments that tell Dynflare to leave a record alone.
pub(super) const OTHER_MARKS: [&str; 3] =
    ["dynflare:other", "Dynflare: Other", "my router (dynflare:other)"];

pub(super) const BOTH_TYPES: &[&str] = &["A", "AAAA"];

/// What the user has written about the proxy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum ProxyOption {
    #[default]
    Unset,
    On,
    Off,
    /// `PROXIED=true` of favonia's client, which only applies to new records.
    IfNew,
}

/// A hostname that the user asks for.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Wish {
    pub(super) label: &'static str,
    /// The written types.
    pub(super) types: Option<&'static [&'static str]>,
    pub(super) proxy: ProxyOption,
}

impl Wish {
    pub(super) fn name(&self) -> String {
        full_name(self.label)
    }

    /// As in the list `records`.
    pub(super) fn entry(&self) -> String {
        let record = match self.types {
            Some(types) => {
                let zone = zone_of(&self.name()).expect("a zone");
                format!(
                    "cloudflare:{zone}:{}:{}",
                    types.join("+"),
                    self.label.trim_end_matches(".net")
                )
            }
            None => self.name(),
        };
        match self.proxy {
            ProxyOption::On => record + "?proxied=true",
            ProxyOption::Off => record + "?proxied=false",
            ProxyOption::Unset | ProxyOption::IfNew => record,
        }
    }
}

/// What happens to the connection before an update check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Event {
    Nothing,
    NewAddresses,
    Ipv6Arrives,
    VpnStarts,
    VpnEnds,
}

/// The situation of one update check.
#[derive(Clone, Copy, Debug)]
pub(super) struct Step {
    pub(super) connection: Connection,
    /// Whether the state directory is deleted first, as in a new container.
    pub(super) loses_state: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct RandomHome {
    /// Its seed, for the report of a failure.
    pub(super) origin: String,
    pub(super) zone: String,
    /// The labels whose records have a comment.
    pub(super) comments: Vec<(&'static str, &'static str)>,
    pub(super) wishes: Vec<Wish>,
    pub(super) allows_vpn: bool,
    /// The connection during the setup and the first check.
    pub(super) connection: Connection,
    /// One for each further check.
    pub(super) events: Vec<Event>,
    /// How many checks find the state of the previous one, counting the first.
    pub(super) checks_with_state: usize,
}

impl RandomHome {
    /// The most important situations, which a few random homes could miss.
    pub(super) fn examples() -> Vec<Self> {
        let usual = Connection { has_ipv6: true, ..Connection::default() };
        let behind_proxy =
            Connection { has_vpn: true, detour: DetourKind::TransparentProxy, ..usual };
        let example = |zone: &str, labels: &[&'static str], connection| Self {
            origin: "example".to_owned(),
            zone: zone.to_owned(),
            comments: vec![("router", OTHER_MARKS[0])],
            wishes: labels.iter().map(|label| Wish { label, ..Wish::default() }).collect(),
            allows_vpn: false,
            connection,
            events: vec![Event::Nothing, Event::NewAddresses, Event::NewAddresses],
            checks_with_state: 3,
        };

        vec![
            example("", &["new"], usual),
            example("@=VPS+", &["new"], usual),
            example("@=4+", &["new"], Connection { fails_ipv4_lookup: true, ..usual }),
            example("@=4+ vpn=4", &["vpn"], usual),
            example("@=OLD4+ old=VPS", &["old"], usual),
            example(
                "vpn=4 nas=PLACEHOLDER",
                &["vpn", "nas"],
                Connection { has_vpn: true, ..usual },
            ),
            example("router=4", &["router"], usual),
            example("app=TUNNEL+", &["new"], usual),
            example("vpn=4", &["vpn"], behind_proxy),
            example("", &["new"], behind_proxy),
        ]
    }

    pub(super) fn generate(seed: u64) -> Self {
        let random = &mut Random::new(seed);
        let mut home = Self { origin: format!("seed {seed}"), ..Self::default() };

        home.choose_connection(random);
        home.choose_zone(random);
        home.choose_wishes(random);
        home.choose_proxied_alias(random);
        home.choose_detour(random);
        home
    }

    fn choose_connection(&mut self, random: &mut Random) {
        let has_ipv6 = random.chance(2, 3);
        let other_event = match random.below(8) {
            0 | 1 => Some(Event::VpnEnds),
            2 => Some(Event::VpnStarts),
            3..6 if !has_ipv6 => Some(Event::Ipv6Arrives),
            _ => None,
        };

        self.allows_vpn = random.chance(1, 6);
        self.connection = Connection {
            changes: 0,
            has_ipv6,
            has_vpn: other_event == Some(Event::VpnEnds),
            detour: DetourKind::Vpn,
            fails_ipv4_lookup: has_ipv6 && other_event.is_none() && random.chance(1, 3),
        };

        // A second check without a change finds what the first one has saved by mistake.
        self.events = vec![Event::Nothing, Event::NewAddresses, Event::NewAddresses];
        if let Some(event) = other_event {
            self.events.insert(pick(random, &[1, 2]), event);
        }
        self.checks_with_state = pick(random, &[1, 2, self.events.len(), self.events.len()]);
    }

    fn choose_zone(&mut self, random: &mut Random) {
        let has_ipv6 = self.connection.has_ipv6;
        let here = |random: &mut Random| {
            pick(random, if has_ipv6 { &["4", "4", "4,6", "6"] } else { &["4", "4", "4", "OLD6"] })
        };
        let elsewhere =
            |random: &mut Random| pick(random, &["OLD4", "OLD4,OLD6", "VPS", "VPS,VPS6"]);
        let mut names = Vec::new();

        // The websites, which are all on one server.
        let server = if random.chance(3, 4) { here(random) } else { elsewhere(random) };
        let proxy = if random.chance(4, 5) { "+" } else { "" };
        let sites = server.split(',').map(|value| format!("{value}{proxy}")).join(",");
        if random.chance(7, 8) {
            names.push(("@", sites.clone()));
            for (label, share) in [("www", 3), ("*", 1)] {
                if random.chance(share, 6) {
                    let is_alias = random.chance(1, 2);
                    names
                        .push((label, if is_alias { format!(">@{proxy}") } else { sites.clone() }));
                }
            }
        } else if random.chance(1, 2) {
            names.push(("@.net", sites));
        }

        // The hostnames for other protocols, and those of other machines.
        if random.chance(1, 3) {
            let values = if random.chance(2, 3) { here(random) } else { elsewhere(random) };
            names.push(("vpn", values.to_owned()));
        }
        if random.chance(1, 4) {
            names.push(("old", elsewhere(random).to_owned()));
        }
        if random.chance(1, 4) {
            names.push(("nas", pick(random, &["PLACEHOLDER", "PLACEHOLDER+", "LAN"]).to_owned()));
        }
        if random.chance(1, 4) {
            let values = if random.chance(1, 3) { here(random) } else { elsewhere(random) };
            names.push(("router", values.to_owned()));
            self.comments.push(("router", pick(random, &OTHER_MARKS)));
        }
        if random.chance(1, 8) {
            names.push(("shared", "VPS".to_owned()));
            self.comments.push(("shared", NAMED_OWNER));
        }
        if random.chance(1, 8) {
            names.push(("earlier", pick(random, &["4", "4+", "OLD4"]).to_owned()));
            self.comments.push(("earlier", OWN_MARK));
        }

        self.zone = names.iter().map(|(label, values)| format!("{label}={values}")).join(" ");
    }

    fn choose_wishes(&mut self, random: &mut Random) {
        let records = self.records();
        let existing = ["@", "www", "*", "vpn", "vpn", "old", "nas", "router", "router"];
        let mut labels = [&existing[..], &["shared", "earlier"]].concat();
        labels.retain(|label| records.iter().any(|record| record.name == full_name(label)));

        let mut wished = Vec::new();
        for new_label in ["new", "next"].into_iter().take(pick(random, &[1, 2])) {
            let is_new = labels.is_empty() || random.chance(2, 5);
            wished.push(if is_new { new_label } else { pick(random, &labels) });
        }

        for label in wished.into_iter().unique() {
            let mut wish = Wish { label, ..Wish::default() };
            let is_alias = self.zone.contains(&format!("{label}=>"));
            if !is_alias && random.chance(1, 4) {
                let only_one: &[&str] = if self.connection.has_ipv6 { &["AAAA"] } else { &["A"] };
                wish.types = Some(pick(random, &[&["A"], only_one, BOTH_TYPES, BOTH_TYPES]));
            }
            if !is_alias && random.chance(1, 5) {
                wish.proxy = pick(random, &[ProxyOption::On, ProxyOption::Off]);
            }
            self.wishes.push(wish);
        }
    }

    /// A site behind a tunnel, or one that leads to another dynamic DNS name. That matters most if
    /// it is the only proxied one.
    fn choose_proxied_alias(&mut self, random: &mut Random) {
        let has_proxy = self.zone.contains('+');
        if random.chance(if has_proxy { 1 } else { 4 }, 8) {
            let target = pick(random, &["TUNNEL", ">home.net"]);
            self.zone = format!("{} app={target}+", self.zone).trim().to_owned();
        }
    }

    fn choose_detour(&mut self, random: &mut Random) {
        if self.connection.has_vpn || self.events.contains(&Event::VpnStarts) {
            self.connection.detour = pick(random, &[DetourKind::Vpn, DetourKind::TransparentProxy]);
        }
    }

    /// The records before the setup.
    pub(super) fn records(&self) -> Vec<FakeRecord> {
        let mut records = home_zones::parse(&self.zone);
        for (label, comment) in &self.comments {
            for record in records.iter_mut().filter(|record| record.name == full_name(label)) {
                record.comment = Some((*comment).to_owned());
            }
        }
        records
    }

    /// The first check, and one for each event.
    pub(super) fn steps(&self, path: SetupPath) -> Vec<Step> {
        let mut connection = self.connection;
        // A setup without an address saves other types, which is not the subject here.
        connection.fails_ipv4_lookup &= !path.is_task();
        let mut steps = vec![Step { connection, loses_state: false }];

        connection.fails_ipv4_lookup = false;
        for event in &self.events {
            match event {
                Event::Nothing => {}
                Event::NewAddresses => connection.changes += 1,
                Event::Ipv6Arrives => connection.has_ipv6 = true,
                Event::VpnStarts => connection.has_vpn = true,
                Event::VpnEnds => connection.has_vpn = false,
            }
            steps.push(Step { connection, loses_state: steps.len() >= self.checks_with_state });
        }
        steps
    }

    pub(super) fn describe(&self, path: SetupPath) -> String {
        let Self { origin, zone, comments, allows_vpn, connection, events, .. } = self;
        let wishes = path.wishes(self).iter().map(Wish::entry).join(" ");
        format!(
            "{origin}, {path:?}: `{wishes}` in the zone `{zone}` with the comments {comments:?}; \
             {connection}, then {events:?}; allow_vpn = {allows_vpn}; no state from check {} on",
            self.checks_with_state
        )
    }
}

pub(super) fn pick<T: Copy>(random: &mut Random, choices: &[T]) -> T {
    let index = random.below(choices.len() as u64);
    choices[usize::try_from(index).expect("it is below the length")]
}
