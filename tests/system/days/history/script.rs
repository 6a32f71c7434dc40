//! The hostnames of the home, and what happens to them in the day of a seed.

use crate::days::accounts::{HOME, NAS};
use crate::days::step::Step::{
    self, Begin, CheckNow, CorrectListed, CorrectUnlisted, Diagnose, End, NewAddresses, Parking,
    Pause, PowerCut, Rest, Restart, SetTtl, Wait, WaitSeconds,
};
use crate::days::step::Trouble::{
    self, FullOutage, Ipv4Outage, Ipv6Loss, ProviderOutage, ReadOnlyDomain, RevokedToken,
};
use crate::days::suite::pick;
use dynflare_core::pacing::random::Random;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hostnames {
    Ipv4,
    DualStack,
    /// Only [`HOME`] has an AAAA record.
    Mixed,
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
        vec![Parking(HOME), Wait(6), Begin(FullOutage), Wait(random.below(5)), End(FullOutage)],
    ];
    if hostnames != Hostnames::Ipv4 {
        let other = pick(&[FullOutage, ProviderOutage, RevokedToken], random);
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

pub(crate) fn in_random_order(mut episodes: Vec<Vec<Step>>, random: &mut Random) -> Vec<Step> {
    episodes.sort_by_cached_key(|_| random.below(1000));
    episodes.into_iter().flat_map(|steps| steps.into_iter().chain([Wait(11), Rest])).collect()
}

fn shuffle(random: &mut Random, [one, other]: [Trouble; 2]) -> [Trouble; 2] {
    pick(&[[one, other], [other, one]], random)
}

/// Something that happens during a trouble, or nothing.
fn interruption(random: &mut Random) -> Step {
    pick(&[Restart, Diagnose, Wait(0)], random)
}

/// An idle daemon only notices a fault of the provider if it has something to write.
fn begin(trouble: Trouble) -> Vec<Step> {
    if trouble.is_outage() { vec![Begin(trouble)] } else { vec![Begin(trouble), NewAddresses] }
}

/// The second trouble begins when the first one ends.
pub(crate) fn chain(random: &mut Random, troubles: [Trouble; 2]) -> Vec<Step> {
    let mut steps = Vec::new();
    for trouble in shuffle(random, troubles) {
        steps.extend(begin(trouble));
        steps.extend([Wait(15), interruption(random), Wait(1 + random.below(8)), End(trouble)]);
    }
    steps
}

/// The second trouble begins during the first one, and either can end first.
pub(crate) fn overlap(random: &mut Random, troubles: [Trouble; 2]) -> Vec<Step> {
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
    steps.extend([
        Pause(NAS, true),
        CorrectListed(HOME),
        Wait(11),
        interruption(random),
        NewAddresses,
    ]);
    steps.extend([Wait(11), End(RevokedToken), Wait(6), Pause(NAS, false)]);
    steps
}

/// The power is cut, with or without a problem.
pub(crate) fn power_cut(random: &mut Random) -> Vec<Step> {
    let cut = PowerCut(pick(&[4, 9, 72], random));
    let trouble = pick(&[RevokedToken, ProviderOutage], random);
    if random.chance(1, 3) {
        return vec![cut, NewAddresses];
    }
    [begin(trouble), vec![Wait(16), cut, Wait(11), End(trouble)]].concat()
}

/// The token is dead and the address has changed when the power is cut.
pub(crate) fn outdated_power_cut(random: &mut Random) -> Vec<Step> {
    let cut = PowerCut(pick(&[9, 24], random));
    [begin(RevokedToken), vec![Wait(6), cut, Wait(6), End(RevokedToken)]].concat()
}

/// The line drops for a single check while the provider fails.
pub(crate) fn short_drop(random: &mut Random) -> Vec<Step> {
    let mut steps = begin(ProviderOutage);
    steps.extend([Wait(17), Begin(FullOutage), CheckNow, WaitSeconds(30), End(FullOutage)]);
    steps.extend([Wait(pick(&[6, 16], random)), End(ProviderOutage)]);
    steps
}

/// A task is the first to find that a trouble is over.
pub(crate) fn repair_by_task(random: &mut Random) -> Vec<Step> {
    let trouble = pick(&[FullOutage, ProviderOutage], random);
    [begin(trouble), vec![Wait(17), End(trouble), SetTtl(HOME, 120)]].concat()
}

pub(crate) fn read_only_domain() -> Vec<Step> {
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
