//! The addresses of a day with both families, and what happens in the day of a seed.

use crate::days::accounts::{Account, Name};
use crate::days::clock::{HOUR, Time};
use crate::days::faults::{FaultKind, RefusedAddresses};
use crate::days::home::STEP;
use crate::days::home::config::{FamilyUsage, HomeConfig, NameConfig, TaskCommand, UsageChange};
use crate::days::step::{Step, Trouble};
use crate::days::suite::pick;
use dynflare_core::address::Family;
use dynflare_core::pacing::random::Random;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

const ACCOUNTS: [Account; 4] = [Account::DuckDns, Account::NoIp, Account::Dyndns2, Account::Inwx];

/// How often the user acts, and how often the line changes.
const TURNS: usize = 7;

/// The time after an episode. Some are within the hour after a request, and some are not.
const DURATIONS: [Time; 5] = [STEP, STEP, 2 * STEP, 7 * STEP, 8 * STEP];

const REFUSAL_DURATIONS: [Time; 3] = [3 * STEP, 9 * STEP, 3 * HOUR];

/// How a server refuses an address. The dyndns2 protocol only defines the first one.
const REPLIES: [&str; 2] = ["nohost", "badip"];

/// An IPv4 address of the home. A day starts with number 1.
pub(super) const fn ipv4(number: u8) -> IpAddr {
    IpAddr::V4(Ipv4Addr::new(203, 0, 113, 100 + number))
}

/// The IPv6 address of the home in one of its prefixes. A day starts with number 1.
pub(super) const fn ipv6(number: u16) -> IpAddr {
    IpAddr::V6(Ipv6Addr::new(0x2001, 0xdb8, number, 0, 0, 0, 0, 0x50))
}

/// An address that the home never has.
pub(super) const fn foreign(family: Family) -> IpAddr {
    match family {
        Family::V4 => IpAddr::V4(Ipv4Addr::new(198, 51, 100, 80)),
        Family::V6 => ipv6(0xf0f0),
    }
}

pub(super) struct FamilyScript {
    /// At the start of the day.
    pub(super) config: HomeConfig,
    /// Events that happen together, and the time that passes after them.
    pub(super) episodes: Vec<(Vec<Step>, Time)>,
}

impl FamilyScript {
    pub(super) fn new(seed: u64) -> Self {
        let mut writer = ScriptWriter::new(seed);
        let config = writer.config.clone();

        let mut episodes = vec![(writer.first_refusals(), writer.duration())];
        for _ in 0..TURNS {
            episodes.push((writer.name_events(), writer.duration()));
            episodes.push((writer.line_events(), writer.duration()));
        }
        episodes.push((Vec::new(), HOUR));
        Self { config, episodes }
    }
}

struct ScriptWriter {
    random: Random,
    /// What the configuration is if all commands succeed.
    config: HomeConfig,
    /// For each name, the family that most of its events are about.
    main_families: Vec<Family>,
    last_ipv4: u8,
    last_prefix: u16,
    has_ipv6: bool,
}

impl ScriptWriter {
    fn new(seed: u64) -> Self {
        let mut random = Random::new(seed);
        let mut config = HomeConfig::new(&[]);
        let mut main_families = Vec::new();
        for name in ACCOUNTS.into_iter().flat_map(Account::names) {
            let ipv6 = if random.chance(1, 5) { FamilyUsage::Removed } else { FamilyUsage::Active };
            let has_shared_entry = random.chance(2, 3);
            config.names.push(NameConfig { ipv6, has_shared_entry, ..NameConfig::new(name) });

            let is_ipv4 = ipv6 == FamilyUsage::Active && random.chance(1, 4);
            main_families.push(if is_ipv4 { Family::V4 } else { Family::V6 });
        }
        Self { random, config, main_families, last_ipv4: 1, last_prefix: 1, has_ipv6: true }
    }

    fn duration(&mut self) -> Time {
        pick(&DURATIONS, &mut self.random)
    }

    /// Some servers never accept IPv6, or two addresses.
    fn first_refusals(&mut self) -> Vec<Step> {
        let mut events = Vec::new();
        for NameConfig { name, .. } in &self.config.names {
            if self.random.chance(1, 8) {
                let refused =
                    pick(&[RefusedAddresses::Ipv6, RefusedAddresses::Two], &mut self.random);
                let reply = pick(&REPLIES, &mut self.random);
                events.push(Step::NameFault(
                    *name,
                    FaultKind::BadAddress(refused, reply),
                    24 * HOUR,
                ));
            }
        }
        events
    }

    fn line_events(&mut self) -> Vec<Step> {
        let mut events = Vec::new();
        if self.random.chance(2, 3) {
            self.last_ipv4 += 1;
            events.push(Step::NewAddress(ipv4(self.last_ipv4)));
        }

        if self.has_ipv6 && self.random.chance(1, 3) {
            self.has_ipv6 = false;
            events.push(Step::Begin(Trouble::Ipv6Loss));
        } else if events.is_empty() || self.random.chance(1, 4) {
            // IPv6 can come back with its previous prefix.
            if self.has_ipv6 || self.random.chance(2, 3) {
                self.last_prefix += 1;
            }
            self.has_ipv6 = true;
            events.push(Step::NewAddress(ipv6(self.last_prefix)));
        }

        if self.random.chance(1, 6) {
            events.push(Step::Restart);
        }
        events
    }

    fn name_events(&mut self) -> Vec<Step> {
        let mut events = Vec::new();
        for (own, family) in self.config.names.clone().into_iter().zip(self.main_families.clone()) {
            let name = own.name;
            let changed_family = if self.random.chance(1, 8) { family.other() } else { family };
            match self.random.below(16) {
                0..4 | 11 => {
                    events.push(self.usage_event(own, family));
                    self.repeat_sometimes(&mut events);
                }
                4..8 => events.push(Step::Deletion(name, changed_family)),
                8..10 => events.push(Step::Replacement(name, foreign(changed_family))),
                10 => events.push(self.refusal(name)),
                _ => {}
            }
        }

        for account in ACCOUNTS {
            match self.random.below(12) {
                0 => events.push(Step::NewPassword(account)),
                1 => {
                    events.push(Step::Login(account));
                    self.repeat_sometimes(&mut events);
                }
                _ => {}
            }
        }

        if self.random.chance(1, 6) {
            events.push(Step::Retry);
        }
        events
    }

    fn repeat_sometimes(&mut self, events: &mut Vec<Step>) {
        if self.random.chance(1, 3) {
            events.push(Step::Repeat);
        }
    }

    fn usage_event(&mut self, own: NameConfig, family: Family) -> Step {
        use FamilyUsage::{Active, Paused, Removed};
        use TaskCommand::{Add, Remove, Set, SetKeepingRecords};

        let choices: &[FamilyUsage] = match own.usage(family) {
            Active => &[Paused, Removed],
            Paused => &[Active, Active, Removed],
            Removed => &[Active],
        };
        let usage = pick(choices, &mut self.random);
        let change = UsageChange { name: own.name, family, usage };

        let mut commands = vec![Set, SetKeepingRecords, Add, Remove];
        commands.retain(|command| self.config.command_line(change, *command).is_some());
        if commands.is_empty() || self.random.chance(1, 3) {
            self.config.apply(change);
            return Step::Edit(own.name, family, usage);
        }

        let command = pick(&commands, &mut self.random);
        self.config.apply_task(change, command);
        Step::Task(change, command)
    }

    fn refusal(&mut self, name: Name) -> Step {
        let reply = pick(&REPLIES, &mut self.random);
        let kinds = [
            FaultKind::Refusal,
            FaultKind::Refusal,
            FaultKind::BadAddress(RefusedAddresses::Ipv6, reply),
            FaultKind::BadAddress(RefusedAddresses::Only(ipv6(self.last_prefix + 1)), reply),
        ];
        let kind = pick(&kinds, &mut self.random);
        Step::NameFault(name, kind, pick(&REFUSAL_DURATIONS, &mut self.random))
    }
}
