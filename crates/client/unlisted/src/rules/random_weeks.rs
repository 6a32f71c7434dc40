//! Plays random weeks against the rules, with two promises:
//!
//! 1. No hostname of another machine changes, and each hostname of the home follows or is reported.
//! 2. The forecast names exactly the hostnames that follow the next change to a new address.
//!
//! The weeks avoid two documented limits: another machine's hostname does not get an address while
//! Dynflare counts that as its own, and a replica only takes over within one IPv6 network. They do
//! meet the third: the hostnames that have this machine's address when the setting is turned on can
//! count as the home's ([`FirstAddress`]).

use super::stays::note_finished;
use super::{AddressFacts, ConfigFacts, Replacement, forecast, is_due, note_check, plan_zone};
use crate::rules::tests::{ACCOUNT, OFF, ON, name, record};
use dynflare_core::Timestamp;
use dynflare_core::address::{DetectedAddress, Family, Prefix};
use dynflare_core::decision::safety::SafetyLimits;
use dynflare_core::decision::{
    DecisionInput, ExistingAddress, RecordDecision, RecordFacts, RecordRole, UpdateDecision,
    decide_record,
};
use dynflare_core::desired::record_policy::RecordPolicy;
use dynflare_core::desired::{AgreedAddresses, DesiredRrSetOutcome};
use dynflare_core::name::DomainName;
use dynflare_core::pacing::random::Random;
use dynflare_core::plan::ObservedRecords;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::record::{AccountRrSetKey, Record};
use dynflare_core::saved_state::{
    AddressDoubt, LeftBehindName, RecordListKind, SavedState, UnlistedState, ZoneFindings,
};
use dynflare_engine::zone_listing::ZoneListing;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::ops::Range;
use std::time::Duration;

const SEEDS: Range<u64> = 0..120;
const START: Timestamp = Timestamp::from_secs(1_800_000_000);
const MINUTE: u64 = 60;
const DAY: u64 = 24 * 60 * MINUTE;
const WEEK: u64 = 7 * DAY;

/// How long the manual says that a zone is tried again.
const RETRY_TIME: Duration = Duration::from_mins(65);

const ZONES: [&str; 2] = ["example.org", "example.net"];

/// The network of the VPS. The homes get the others.
const VPS_NETWORK: u8 = 250;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Machine {
    /// One of the two replicas at home. With IPv4, there is only the first one.
    Home(u8),
    Vps,
    SecondHome,
}

#[derive(Clone, Debug)]
struct Site {
    zone: usize,
    machine: Machine,
    address: IpAddr,
    /// Whether Dynflare has created it before a reinstallation.
    has_mark: bool,
}

/// What the manual says about the hostnames that have the first address of the setting.
struct FirstAddress {
    address: IpAddr,
    /// Those that count as the home's, whatever machine they belong to.
    hostnames: BTreeSet<DomainName>,
    /// The address that it has replaced, whose return shows that it was a detour.
    replaced: Option<IpAddr>,
    /// Until a check finds it at this time or later, none of them counts.
    held_until: Option<Timestamp>,
}

/// What the weeks have covered.
#[derive(Debug, Default)]
struct Counts {
    writes: usize,
    forecasts: usize,
    /// The home's hostnames that were forecast although the first check had replaced a placeholder.
    freed: usize,
    /// The hostnames that have followed because the first address had lasted for a day.
    released: usize,
}

/// Whether the user edits a zone while its hostnames follow.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ZoneEdits {
    None,
    Occasional,
}

/// The process has ended without saving its state.
struct Killed;

#[expect(clippy::struct_excessive_bools, reason = "these facts are independent of each other")]
struct Week<'a> {
    seed: u64,
    random: Random,
    now: Timestamp,
    is_ipv6: bool,
    /// Whether all requests succeed, and no process is killed.
    is_calm: bool,
    /// Whether the user turns the setting on and off.
    is_undecided: bool,
    is_on: bool,
    /// Whether a check has seen the setting since it was turned on.
    has_started: bool,
    /// Turning the setting off and on again does not undo an earlier start at the same address.
    starts: Vec<FirstAddress>,
    /// The address of the last check, unless its source was static.
    last_detected: Option<IpAddr>,

    network: u8,
    networks_so_far: u8,
    second_home: Option<u8>,
    replica: u8,
    is_on_detour: bool,

    sites: BTreeMap<DomainName, Site>,
    /// The address of the configured record.
    listed: IpAddr,
    /// What it had before, and until when.
    last_change: Option<(IpAddr, Timestamp)>,
    /// Until when the limits allow Dynflare to take an address for its own in a zone.
    claims: BTreeMap<(IpAddr, usize), Timestamp>,

    unlisted: UnlistedState,
    saved: UnlistedState,
    /// The hostnames that have followed since the last forecast.
    followed: BTreeSet<DomainName>,
    counts: &'a mut Counts,
}

impl<'a> Week<'a> {
    fn start(seed: u64, counts: &'a mut Counts) -> Self {
        let mut week = Self {
            seed,
            random: Random::new(seed),
            now: START,
            is_ipv6: seed % 3 == 2,
            is_calm: true,
            is_undecided: seed % 4 >= 2,
            is_on: seed % 4 != 3,
            has_started: false,
            starts: Vec::new(),
            last_detected: None,
            network: 0,
            networks_so_far: 1,
            second_home: None,
            replica: 0,
            is_on_detour: false,
            sites: BTreeMap::new(),
            listed: IpAddr::from([0; 4]),
            last_change: None,
            claims: BTreeMap::new(),
            unlisted: UnlistedState::default(),
            saved: UnlistedState::default(),
            followed: BTreeSet::new(),
            counts,
        };
        week.listed = week.own_address();

        // After a first start through the VPS, the home's sites would be outdated from the start.
        week.is_on_detour = week.random.chance(1, 4);
        for _ in 0..2 {
            week.add_site(Machine::Vps);
            if !week.is_on_detour {
                week.add_site(Machine::Home(0));
            }
        }
        if week.random.chance(1, 2) {
            week.listed = week.placeholder();
        }

        week.check();
        week.is_calm = seed.is_multiple_of(3);
        week
    }

    fn address(&self, network: u8, host: u8) -> IpAddr {
        if self.is_ipv6 {
            [0x2001, 0xdb8, network.into(), 0, 0, 0, 0, u16::from(host) + 1].into()
        } else {
            [203, 0, 113, network].into()
        }
    }

    fn placeholder(&mut self) -> IpAddr {
        let usual: &[&str] =
            if self.is_ipv6 { &["100::", "::1"] } else { &["1.1.1.1", "10.0.0.1"] };
        self.pick(usual).and_then(|text| text.parse().ok()).expect("an address")
    }

    fn own_address(&self) -> IpAddr {
        if self.is_on_detour {
            self.address(VPS_NETWORK, 0)
        } else {
            self.address(self.network, self.replica)
        }
    }

    fn pick<T: Clone>(&mut self, items: &[T]) -> Option<T> {
        let count = u64::try_from(items.len()).ok().filter(|count| *count > 0)?;
        items.get(usize::try_from(self.random.below(count)).ok()?).cloned()
    }

    fn goes_wrong(&mut self, once_in: u64) -> bool {
        !self.is_calm && self.random.chance(1, once_in)
    }

    fn step(&mut self) {
        self.now = self.now.plus(Duration::from_secs(
            self.pick(&[1, 5, 5, 20, 70, 600]).expect("a choice") * MINUTE,
        ));
        match self.random.below(15) {
            0 | 1 => self.change_address(),
            2 => self.return_to_earlier_address(),
            3 => self.is_on_detour = !self.is_on_detour,
            4 => self.add_site(Machine::Home(self.replica)),
            5 => self.add_site(Machine::Vps),
            6 | 7 => self.give_old_address_to_second_home(),
            8 => {
                if let Some(name) = self.pick(&self.sites.keys().cloned().collect_vec()) {
                    self.move_or_delete(&name);
                }
            }
            9 if self.is_ipv6 => self.take_over(),
            10 if !self.is_calm => self.update_with_static_source(),
            11 => self.compare_forecast(),
            12 | 13 if self.is_undecided => self.switch_setting(),
            _ => {}
        }

        if self.random.chance(4, 5) {
            self.check();
        }
    }

    fn change_address(&mut self) {
        self.network = self.networks_so_far;
        self.networks_so_far += 1;
    }

    /// Users often turn the setting on just after a change, when they have repaired their sites.
    fn switch_setting(&mut self) {
        if !self.is_on && self.random.chance(1, 2) {
            if self.random.chance(1, 2) {
                self.change_address();
            } else {
                self.is_on_detour = !self.is_on_detour;
            }
            self.check();

            let address = self.own_address();
            for site in self.sites.values_mut() {
                if site.machine == Machine::Home(self.replica) {
                    site.address = address;
                }
            }
        }
        self.is_on = !self.is_on;
    }

    /// The second promise. The user may ask before a check has noticed the current address.
    fn compare_forecast(&mut self) {
        if !self.is_on || self.networks_so_far >= VPS_NETWORK - 1 {
            return;
        }
        let expected = self.forecast();

        let was_calm = std::mem::replace(&mut self.is_calm, true);
        self.followed.clear();
        self.check_with(ZoneEdits::None);
        self.is_on_detour = false;
        self.change_address();
        self.check_with(ZoneEdits::None);
        self.is_calm = was_calm;

        assert_eq!(self.followed, expected, "seed {}", self.seed);
        self.counts.forecasts += usize::from(!expected.is_empty());
    }

    fn forecast(&self) -> BTreeSet<DomainName> {
        let mut state = SavedState::default();
        *state.unlisted_mut() = self.unlisted.clone();
        let listings = (0..ZONES.len()).map(|zone| self.listing(zone)).collect_vec();

        let facts = self.facts(self.own_address());
        forecast(&state, &ON, &facts, &listings, self.now).following.into_keys().collect()
    }

    fn return_to_earlier_address(&mut self) {
        let free = (0..self.networks_so_far).filter(|network| Some(*network) != self.second_home);
        self.network = self.pick(&free.tail(3).collect_vec()).expect("the home has one");
    }

    /// The address for a site of this machine, unless that would be one of the limits.
    fn usable_address(&self, machine: Machine, zone: usize) -> Option<IpAddr> {
        let address = match machine {
            // The user copies it from the configured record.
            Machine::Home(_) => return Some(self.listed).filter(|at| *at == self.own_address()),
            Machine::Vps => self.address(VPS_NETWORK, 0),
            Machine::SecondHome => self.address(self.second_home?, 0),
        };
        self.claims.get(&(address, zone)).is_none_or(|end| *end <= self.now).then_some(address)
    }

    fn add_site(&mut self, machine: Machine) {
        let zone = usize::from(self.random.chance(1, 2));
        let Some(address) = self.usable_address(machine, zone) else { return };

        let name = name(&format!("site{}.{}", self.random.next_u64(), ZONES[zone]));
        let has_mark = self.random.chance(1, 3);
        self.sites.insert(name, Site { zone, machine, address, has_mark });
    }

    /// Its earlier sites stay outdated, so they keep addresses that the home may get again.
    fn give_old_address_to_second_home(&mut self) {
        let earlier = (0..self.networks_so_far).filter(|network| *network != self.network);
        self.second_home = self.pick(&earlier.tail(2).collect_vec());
        self.add_site(Machine::SecondHome);
    }

    fn move_or_delete(&mut self, name: &DomainName) {
        let site = self.sites.remove(name).expect("an existing site");
        let machine = match site.machine {
            Machine::Home(_) => Machine::Vps,
            Machine::Vps | Machine::SecondHome => Machine::Home(self.replica),
        };

        if self.random.chance(2, 3)
            && let Some(address) = self.usable_address(machine, site.zone)
            && address != site.address
        {
            self.sites.insert(name.clone(), Site { machine, address, ..site });
        }
    }

    fn take_over(&mut self) {
        let is_noticed = self.saved.current_addresses() == [self.own_address()].into();
        if is_noticed && !self.is_on_detour {
            self.replica = 1 - self.replica;
            self.publish(self.own_address(), false);
            self.saved = self.unlisted.clone();
        }
    }

    fn update_with_static_source(&mut self) {
        let targets = self.publish(self.address(VPS_NETWORK + 1, 0), true);
        assert_eq!(targets.len(), 0, "seed {}", self.seed);
        self.saved = self.unlisted.clone();
    }

    /// What the configured record has had within the last 65 minutes, once it has this address.
    fn recent_change(&self, address: IpAddr) -> Option<(IpAddr, Timestamp)> {
        if self.listed != address {
            return Some((self.listed, self.now));
        }
        self.last_change.filter(|(_, at)| self.now.since(*at) < RETRY_TIME)
    }

    fn facts(&self, address: IpAddr) -> AddressFacts {
        match self.recent_change(address) {
            Some((old, at)) => AddressFacts::replacing(old, address, at),
            None => AddressFacts::publishing(address),
        }
    }

    /// Updates the configured record, and passes the result to the rules.
    fn publish(&mut self, address: IpAddr, is_static: bool) -> Vec<IpAddr> {
        let mut facts = self.facts(address);
        if is_static {
            facts.doubts.insert(Family::of(address), AddressDoubt::Static);
        }

        // A start ends with a new stay at its address.
        let has_arrived = !is_static && self.last_detected.replace(address) != Some(address);
        if has_arrived {
            self.starts.retain(|start| start.address != address);
        }

        let network = Prefix::of_connection(address);
        self.starts.retain(|start| {
            let is_back = start.replaced.is_some_and(|old| network.contains(old));
            !is_back || network.contains(start.address)
        });
        for start in self.starts.iter_mut().filter(|start| start.address == address) {
            start.held_until.take_if(|end| *end <= self.now);
        }

        if !self.is_on {
            self.has_started = false;
        } else if !self.has_started && !is_static {
            self.has_started = true;
            let start = self.first_address(address);
            self.starts.push(start);
        }

        self.last_change = self.recent_change(address);
        self.listed = address;
        note_check(&mut self.unlisted, if self.is_on { &ON } else { &OFF }, &facts, self.now)
    }

    /// Applies rule 5 as the manual has it. If that frees the sites, the forecast must name them.
    fn first_address(&mut self, address: IpAddr) -> FirstAddress {
        let replaced = self.recent_change(address).map(|(old, _)| old);
        let with_address = self.sites.iter().filter(|(_, site)| site.address == address);
        let hostnames: BTreeSet<_> = with_address.map(|(name, _)| name.clone()).collect();
        if replaced.is_some_and(is_in_a_network) {
            return FirstAddress {
                address,
                hostnames,
                replaced,
                held_until: Some(self.now.plus(Duration::from_hours(24))),
            };
        }

        if !self.unlisted.following().stays.contains_key(&address) {
            assert!(hostnames.is_subset(&self.forecast()), "seed {}: {replaced:?}", self.seed);
            self.counts.freed += if replaced.is_some() { hostnames.len() } else { 0 };
        }

        FirstAddress { address, hostnames, replaced: None, held_until: None }
    }

    fn check(&mut self) {
        self.check_with(ZoneEdits::Occasional);
    }

    fn check_with(&mut self, edits: ZoneEdits) {
        let address = self.own_address();
        let targets = self.publish(address, false);
        self.claims.extend((0..ZONES.len()).map(|zone| ((address, zone), Timestamp::MAX)));

        let mut finished = Vec::new();
        for zone in 0..ZONES.len() {
            match self.update_zone(zone, &targets, edits) {
                Ok(true) => finished.push(zone),
                Ok(false) => {}
                Err(Killed) => {
                    self.unlisted = self.saved.clone();
                    return;
                }
            }
            self.look_for_left_behind(zone);
        }
        self.saved = self.unlisted.clone();

        for ((other, zone), end) in &mut self.claims {
            if *other != address {
                let remaining = if finished.contains(zone) { Duration::ZERO } else { RETRY_TIME };
                *end = (*end).min(self.now.plus(remaining));
            }
        }
    }

    fn records(&self, name: &DomainName) -> Vec<Record> {
        let as_record = |site: &Site| {
            record(name.as_str(), site.address, if site.has_mark { "dynflare" } else { "" })
        };
        self.sites.get(name).map(as_record).into_iter().collect()
    }

    fn listing(&self, zone: usize) -> ZoneListing {
        let sites = self.sites.iter().filter(|(_, site)| site.zone == zone);
        let records = sites.flat_map(|(name, _)| self.records(name)).collect();
        ZoneListing::new(ACCOUNT, &name(ZONES[zone]), records)
    }

    /// Returns whether all requests have succeeded.
    fn update_zone(
        &mut self,
        zone: usize,
        targets: &[IpAddr],
        edits: ZoneEdits,
    ) -> Result<bool, Killed> {
        let query = ZoneQuery::new(ACCOUNT, &name(ZONES[zone]));
        if !self.is_on
            || !targets.iter().any(|target| is_due(&self.unlisted, &query, *target, self.now))
        {
            return Ok(true);
        }
        if self.goes_wrong(4) {
            return Ok(false);
        }

        let listing = self.listing(zone);
        let config = ConfigFacts::new(&ON, &SavedState::default());
        let plan = plan_zone(&mut self.unlisted, &listing, targets, &config, self.now);
        self.saved = self.unlisted.clone();

        let mut has_succeeded = true;
        for replacement in &plan.replacements {
            if self.goes_wrong(25) {
                return Err(Killed);
            }
            if self.goes_wrong(10) {
                has_succeeded = false;
                continue;
            }
            if edits == ZoneEdits::Occasional && self.random.chance(1, 12) {
                self.move_or_delete(&replacement.key.name);
            }
            self.write(replacement);
        }

        if has_succeeded {
            note_finished(self.unlisted.following_mut(), &query, &plan.sources);
        }
        Ok(has_succeeded)
    }

    fn write(&mut self, replacement: &Replacement) {
        if !is_written(replacement, &self.records(&replacement.key.name), self.now) {
            return;
        }

        let seed = self.seed;
        let site = self.sites.get_mut(&replacement.key.name);
        let site = site.unwrap_or_else(|| panic!("seed {seed} restores {replacement:?}"));
        let start = self.starts.iter().find(|start| {
            start.address == replacement.from
                && start.held_until.is_none()
                && start.hostnames.contains(&replacement.key.name)
        });
        if let Some(start) = start {
            self.counts.released += usize::from(start.replaced.is_some());
            site.machine = Machine::Home(self.replica);
        }
        assert_eq!(site.machine, Machine::Home(self.replica), "seed {seed}: {replacement:?}");

        site.address = replacement.to;
        self.followed.insert(replacement.key.name.clone());
        self.counts.writes += 1;
    }

    fn look_for_left_behind(&mut self, zone: usize) {
        let query = ZoneQuery::new(ACCOUNT, &name(ZONES[zone]));
        if !self.unlisted.is_due(&query, self.now) {
            return;
        }

        let sought = self.unlisted.sought_addresses(&query, self.now);
        let mut hostnames = Vec::new();
        for (name, site) in self.sites.iter().filter(|(_, site)| site.zone == zone) {
            if sought.contains(&site.address) {
                let addresses = vec![site.address];
                hostnames.push(LeftBehindName {
                    name: name.clone(),
                    types: Vec::new(),
                    addresses,
                    neighbour_of: None,
                });
            }
        }

        let found = ZoneFindings::new(hostnames, None, RecordListKind::File);
        self.unlisted.note_attempt(&query, self.now);
        self.unlisted.note_listing(&query, found, self.now);
    }

    /// Lets two quiet hours pass, and checks each of the home's sites.
    fn finish(&mut self) {
        let must_all_follow = self.is_calm && !self.is_undecided;
        self.is_calm = true;
        for _ in 0..3 {
            self.now = self.now.plus(RETRY_TIME);
            self.check();
        }

        let reported = self.unlisted.findings().flat_map(|(_, found)| &found.hostnames);
        let reported = reported.map(|hostname| &hostname.name).collect_vec();
        for (name, site) in &self.sites {
            if matches!(site.machine, Machine::Home(_)) && site.address != self.own_address() {
                assert!(reported.contains(&name), "seed {}: {name} is forgotten", self.seed);
                assert!(!must_all_follow, "seed {}: {name} has not followed", self.seed);
            }
        }
    }
}

/// Whether a round with these existing records would write.
fn is_written(replacement: &Replacement, existing: &[Record], now: Timestamp) -> bool {
    let address = DetectedAddress::Address(replacement.to);
    let agreed = AgreedAddresses::new(address.clone(), address);
    let DesiredRrSetOutcome::Desired(desired) = replacement.template().derive(&agreed) else {
        panic!("the address is known")
    };

    let key = AccountRrSetKey { account: ACCOUNT.to_owned(), key: replacement.key.clone() };
    let mut state = SavedState::default();
    state.note_published(&key, &[replacement.from.to_string()], now);
    let allow = ["203.0.113.0/24", "2001:db8::/32"].map(|block| block.parse().expect("a block"));
    let limits = SafetyLimits { allow: allow.into(), ..SafetyLimits::default() };
    let addresses = existing.iter().map(|record| ExistingAddress {
        key: &record.key,
        content: &record.content,
        comment: record.attributes.comment.as_deref(),
    });
    let addresses = addresses.collect_vec();

    let mut facts = RecordFacts::new(DecisionInput {
        key: &key,
        observed: ObservedRecords::Records(existing),
        desired: &desired,
        removal: None,
        state: &state,
        policy: RecordPolicy::default(),
        limits: &limits,
        last_attempt: None,
        now,
    });
    facts.addresses_of_name = &addresses;
    facts.is_requested = true;
    facts.role = RecordRole::Unlisted;
    matches!(decide_record(&facts), RecordDecision::Update(UpdateDecision::Change(_)))
}

/// Whether an address is that of a home or the VPS, and not a placeholder.
fn is_in_a_network(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => address.is_documentation(),
        IpAddr::V6(address) => address.segments()[0] == 0x2001,
    }
}

#[test]
fn only_the_hostnames_of_the_home_change_and_the_forecast_names_them() {
    let mut counts = Counts::default();
    for seed in SEEDS {
        let mut week = Week::start(seed, &mut counts);
        while week.now < START.plus(Duration::from_secs(WEEK)) {
            week.step();
        }
        week.finish();
    }

    let Counts { writes, forecasts, freed, released } = counts;
    assert!(writes > 1_000 && forecasts > 100 && freed > 50 && released > 0, "{counts:?}");
}
