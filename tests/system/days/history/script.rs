//! The hostnames of the home, and what happens to them in the day of a seed.

use crate::days::accounts::{Account, Name};
use Step::{
    Begin, CheckNow, CorrectListed, CorrectUnlisted, Diagnose, End, NewAddresses, Overwrite, Pause,
    PowerCut, Rest, Restart, SecondCronLine, Task, Wait,
};
use Trouble::{FullOutage, Ipv4Outage, Ipv6Loss, ProviderOutage, ReadOnlyDomain, RevokedToken};
use dynflare_core::address::Family;
use dynflare_core::pacing::random::Random;

pub(super) const HOME: Name = Name { account: Account::Cloudflare, label: "home" };
/// It is behind Cloudflare's proxy.
pub(super) const NAS: Name = Name { account: Account::Cloudflare, label: "nas" };

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Hostnames {
    Ipv4,
    DualStack,
    /// Only [`HOME`] has an AAAA record.
    Mixed,
}

impl Hostnames {
    pub(super) fn types(self, name: Name) -> &'static str {
        match self {
            Self::DualStack => "A+AAAA",
            Self::Mixed if name == HOME => "A+AAAA",
            Self::Mixed | Self::Ipv4 => "A",
        }
    }

    pub(super) fn families(self) -> &'static [Family] {
        if self == Self::Ipv4 { &[Family::V4] } else { &Family::BOTH }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Trouble {
    /// The packets of IPv4 are lost, and the provider has no IPv6.
    Ipv4Outage,
    /// All packets are lost.
    FullOutage,
    /// The machine has no IPv6 address and no route.
    Ipv6Loss,
    /// The provider answers with the status 502.
    ProviderOutage,
    RevokedToken,
    /// The token may not write in the domain that only has an unlisted hostname.
    ReadOnlyDomain,
}

impl Trouble {
    pub(super) fn is_outage(self) -> bool {
        matches!(self, Self::Ipv4Outage | Self::FullOutage)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Begin(Trouble),
    End(Trouble),
    /// Lets this many minutes pass.
    Wait(u64),
    /// Ends what has happened so far. The clock jumps, because the safety limits count the changes
    /// in an hour.
    Rest,
    NewAddresses,
    Restart,
    /// The machine is off for this many hours.
    PowerCut(u64),
    /// The user pauses [`NAS`], or resumes it.
    Pause(bool),
    /// The user enters the current addresses of [`HOME`] in the dashboard.
    CorrectListed,
    /// The same for the unlisted hostname.
    CorrectUnlisted,
    /// The user gives [`HOME`] a wrong address in the dashboard.
    Overwrite,
    CheckNow,
    /// The user checks the port of each hostname.
    Diagnose,
    /// The user gives [`HOME`] this TTL with `dynflare set`.
    Task(u32),
    /// From now on, cron also runs a job for another hostname, with the same state directory.
    SecondCronLine,
}

/// Each kind of episode once, in a random order.
pub(super) fn random_day(seed: u64, hostnames: Hostnames) -> Vec<Step> {
    let mut random = Random::new(seed * 3 + hostnames as u64);
    let random = &mut random;

    let mut episodes = vec![
        chain(random, [FullOutage, ProviderOutage]),
        overlap(random, [RevokedToken, FullOutage]),
        correction(random),
        power_cut(random),
        read_only_domain(),
        vec![Overwrite, Wait(6), Begin(FullOutage), Wait(random.below(5)), End(FullOutage)],
    ];
    if hostnames != Hostnames::Ipv4 {
        let other = pick(random, [FullOutage, ProviderOutage, RevokedToken]);
        episodes.extend([
            withdrawn_prefix(random),
            vec![Begin(Ipv4Outage), Wait(2), CheckNow, Wait(18), Diagnose, End(Ipv4Outage)],
            vec![
                Begin(Ipv6Loss),
                Wait(22),
                Begin(other),
                Wait(15),
                End(other),
                Wait(8),
                End(Ipv6Loss),
            ],
        ]);
    }

    in_random_order(episodes, random)
}

/// Troubles that interrupt each other, with tasks and power cuts in between. In the second half of
/// the day, two cron lines share them.
pub(super) fn mixed_day(seed: u64) -> Vec<Step> {
    let random = &mut Random::new(seed);

    let one_job = vec![short_drop(random), outdated_power_cut(random), repair_by_task(random)];
    let two_jobs = vec![
        short_drop(random),
        chain(random, [FullOutage, ProviderOutage]),
        vec![NewAddresses, Task(600)],
    ];

    let mut steps = in_random_order(one_job, random);
    steps.extend([SecondCronLine, Wait(6)]);
    steps.extend(in_random_order(two_jobs, random));
    steps
}

fn in_random_order(mut episodes: Vec<Vec<Step>>, random: &mut Random) -> Vec<Step> {
    episodes.sort_by_cached_key(|_| random.below(1000));
    episodes.into_iter().flat_map(|steps| steps.into_iter().chain([Wait(11), Rest])).collect()
}

fn pick<T: Copy, const N: usize>(random: &mut Random, choices: [T; N]) -> T {
    choices[usize::try_from(random.below(N as u64)).expect("a small number")]
}

fn shuffle(random: &mut Random, [one, other]: [Trouble; 2]) -> [Trouble; 2] {
    pick(random, [[one, other], [other, one]])
}

/// Something that happens during a trouble, or nothing.
fn interruption(random: &mut Random) -> Step {
    pick(random, [Restart, Diagnose, Wait(0)])
}

/// An idle daemon only notices a fault of the provider if it has something to write.
fn begin(trouble: Trouble) -> Vec<Step> {
    if trouble.is_outage() { vec![Begin(trouble)] } else { vec![Begin(trouble), NewAddresses] }
}

/// The second trouble begins when the first one ends.
fn chain(random: &mut Random, troubles: [Trouble; 2]) -> Vec<Step> {
    let mut steps = Vec::new();
    for trouble in shuffle(random, troubles) {
        steps.extend(begin(trouble));
        steps.extend([Wait(15), interruption(random), Wait(1 + random.below(8)), End(trouble)]);
    }
    steps
}

/// The second trouble begins during the first one, and either can end first.
fn overlap(random: &mut Random, troubles: [Trouble; 2]) -> Vec<Step> {
    let mut steps = begin(troubles[0]);
    steps.push(Wait(8));
    steps.extend(begin(troubles[1]));
    steps.extend([Wait(17), interruption(random), Wait(2)]);

    let [first, last] = shuffle(random, troubles);
    steps.extend([End(first), Wait(8), End(last)]);
    steps
}

/// The user enters the new address by hand, and then it changes again.
fn correction(random: &mut Random) -> Vec<Step> {
    let mut steps = vec![Begin(RevokedToken), CheckNow, Wait(6), NewAddresses, Wait(11), Diagnose];
    steps.extend([Pause(true), CorrectListed, Wait(11), interruption(random), NewAddresses]);
    steps.extend([Wait(11), End(RevokedToken), Wait(6), Pause(false)]);
    steps
}

/// The power is cut, with or without a problem.
fn power_cut(random: &mut Random) -> Vec<Step> {
    let cut = PowerCut(pick(random, [4, 9, 72]));
    let trouble = pick(random, [RevokedToken, ProviderOutage]);
    if random.chance(1, 3) {
        return vec![cut, NewAddresses];
    }
    [begin(trouble), vec![Wait(16), cut, Wait(11), End(trouble)]].concat()
}

/// The token is dead and the address has changed when the power is cut.
fn outdated_power_cut(random: &mut Random) -> Vec<Step> {
    let cut = PowerCut(pick(random, [9, 24]));
    [begin(RevokedToken), vec![Wait(6), cut, Wait(6), End(RevokedToken)]].concat()
}

/// The line drops for a single check while the provider fails.
fn short_drop(random: &mut Random) -> Vec<Step> {
    let mut steps = begin(ProviderOutage);
    steps.extend([Wait(17), Begin(FullOutage), CheckNow, Wait(1), End(FullOutage)]);
    steps.extend([Wait(pick(random, [6, 16])), End(ProviderOutage)]);
    steps
}

/// A task is the first to find that a trouble is over.
fn repair_by_task(random: &mut Random) -> Vec<Step> {
    let trouble = pick(random, [FullOutage, ProviderOutage]);
    [begin(trouble), vec![Wait(17), End(trouble), Task(120)]].concat()
}

fn read_only_domain() -> Vec<Step> {
    let mut steps = vec![CorrectUnlisted, Begin(ReadOnlyDomain), NewAddresses, Wait(16)];
    steps.extend([End(ReadOnlyDomain), CorrectUnlisted, CheckNow]);
    steps
}

/// The router withdraws the prefix, which can return a little later than IPv4.
fn withdrawn_prefix(random: &mut Random) -> Vec<Step> {
    let mut steps = vec![Begin(FullOutage), Begin(Ipv6Loss), Wait(22), interruption(random)];
    steps.extend([Wait(2), End(FullOutage), NewAddresses, Wait(random.below(3)), End(Ipv6Loss)]);
    steps
}
