//! The records of the home, and what happens to them in the days of a seed.

use crate::days::accounts::{Account, Name};
use crate::days::clock::{HOUR, MINUTE, Time};
use crate::days::script::{FaultKind, pick};
use dynflare_core::address::Family;
use dynflare_core::pacing::random::Random;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

pub(super) const HOME: Name = Name { account: Account::Cloudflare, label: "home" };
pub(super) const NAS: Name = Name { account: Account::Cloudflare, label: "nas" };
const DUCK_DNS: Name = Name { account: Account::DuckDns, label: "home" };
const NO_IP: Name = Name { account: Account::NoIp, label: "home" };

pub(super) const RECORDS: [HomeRecord; 5] = [
    HomeRecord { name: HOME, family: Family::V4 },
    HomeRecord { name: HOME, family: Family::V6 },
    HomeRecord { name: NAS, family: Family::V4 },
    HomeRecord { name: DUCK_DNS, family: Family::V4 },
    HomeRecord { name: NO_IP, family: Family::V4 },
];

/// The records at Cloudflare.
pub(super) const LISTED_RECORDS: &[HomeRecord] = RECORDS.split_at(3).0;

/// The address of a provider's forwarding.
pub(super) const FURTHER_ADDRESS: IpAddr = IpAddr::V4(Ipv4Addr::new(198, 51, 100, 77));

const TROUBLES: usize = 3;

/// How long the user ignores a trouble before the next thing happens.
const DURATIONS: [Time; 5] = [5 * MINUTE, 10 * MINUTE, 20 * MINUTE, 3 * HOUR, 48 * HOUR];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct HomeRecord {
    pub(super) name: Name,
    pub(super) family: Family,
}

impl HomeRecord {
    pub(super) fn record_type(self) -> &'static str {
        if self.family == Family::V4 { "A" } else { "AAAA" }
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) enum HomeEvent {
    /// The home gets an address that it has never had.
    NewAddress(Family),
    /// The home gets its previous address back.
    OldAddress(Family),
    /// The packets of this IP version are lost.
    Break(Family),
    Reconnect(Family),
    /// An account fails until its repair. This replaces its earlier fault.
    Fault(Account, FaultKind),
    /// Cloudflare lists the records of this name, but refuses to change them.
    Lock(Name),
    /// The fault ends, and the user asks the program to try again.
    Repair(Account),
    /// The user enters the home's addresses in the provider's dashboard.
    Correction(Account),
    /// The A record gets the address of a parked domain.
    Parking(Name),
    /// The name servers start to return [`FURTHER_ADDRESS`], too.
    Forwarding(Name),
    Restart,
}

/// Events, and the time that passes after them.
pub(super) type Episode = (Vec<HomeEvent>, Time);

pub(super) fn home_address(family: Family, number: u8) -> IpAddr {
    match family {
        Family::V4 => Ipv4Addr::new(203, 0, 113, number).into(),
        Family::V6 => Ipv6Addr::new(0x2001, 0xdb8, number.into(), 0, 0, 0, 0, 0x50).into(),
    }
}

pub(super) fn random_episodes(seed: u64) -> Vec<Episode> {
    let mut random = Random::new(seed);
    let mut episodes = vec![(Vec::new(), 5 * MINUTE)];
    if random.chance(1, 2) {
        let name = pick(&RECORDS, &mut random).name;
        episodes.push((vec![HomeEvent::Forwarding(name)], 3 * HOUR));
    }

    for _ in 0..TROUBLES {
        episodes.extend(trouble(&mut random));
    }
    episodes
}

/// An account fails, other things happen in the meantime, and then everything is repaired.
fn trouble(random: &mut Random) -> Vec<Episode> {
    let name = pick(&RECORDS, random).name;
    let start = vec![random_fault(name, random)];
    // The program reads unchanged records once an hour.
    let mut episodes = vec![(start, pick(&[5 * MINUTE, 3 * HOUR, 48 * HOUR], random))];

    let mut broken = None;
    for _ in 0..3 + random.below(2) {
        let family = pick(&Family::BOTH, random);
        let mut events = match random.below(10) {
            0 | 1 => vec![HomeEvent::NewAddress(Family::V4)],
            2 => vec![HomeEvent::NewAddress(Family::V6)],
            3 | 4 => Family::BOTH.map(HomeEvent::NewAddress).into(),
            5 => vec![HomeEvent::Correction(name.account)],
            6 => vec![HomeEvent::Parking(name)],
            7 => vec![random_fault(name, random)],
            _ if broken.is_some() => Vec::new(),
            _ => vec![HomeEvent::Break(*broken.insert(family))],
        };

        let is_break = matches!(events[..], [HomeEvent::Break(_)]);
        if !is_break && random.chance(1, 2) {
            events.extend(broken.take().map(HomeEvent::Reconnect));
        }
        if random.chance(1, 4) {
            events.push(HomeEvent::Restart);
        }
        episodes.push((events, pick(&DURATIONS, random)));
    }

    let mut repairs = Vec::from_iter(broken.map(HomeEvent::Reconnect));
    repairs.push(HomeEvent::Repair(name.account));
    // The safety limits count the changes in an hour.
    episodes.push((repairs, 2 * HOUR));
    episodes
}

fn random_fault(name: Name, random: &mut Random) -> HomeEvent {
    use FaultKind::{DeletedZone, Error, Maintenance, Refusal, Silence, Slow, Wait};

    let mut kinds = vec![Refusal, Refusal, Refusal, Error(502), Silence, Maintenance, Slow];
    match name.account {
        Account::Cloudflare if random.chance(1, 8) => return HomeEvent::Lock(name),
        Account::Cloudflare => kinds.extend([DeletedZone, DeletedZone, Wait(10 * MINUTE)]),
        _ => kinds.push(Wait(30 * MINUTE)),
    }
    HomeEvent::Fault(name.account, pick(&kinds, random))
}
