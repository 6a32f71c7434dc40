//! What happens to the records of the home in the days of a seed.

use crate::days::accounts::{Account, DUCK_DNS, HOME, NAS, NO_IP, Name};
use crate::days::clock::{HOUR, MINUTE, Time};
use crate::days::faults::FaultKind;
use crate::days::step::Step;
use crate::days::suite::pick;
use dynflare_core::address::Family;
use dynflare_core::pacing::random::Random;

/// The name of each record, so that one with two records is picked twice as often.
const NAMES: [Name; 5] = [HOME, HOME, NAS, DUCK_DNS, NO_IP];

const TROUBLES: usize = 3;

/// How long the user ignores a trouble before the next thing happens.
const DURATIONS: [Time; 5] = [5 * MINUTE, 10 * MINUTE, 20 * MINUTE, 3 * HOUR, 48 * HOUR];

/// Events, and the time that passes after them.
pub(super) type Episode = (Vec<Step>, Time);

pub(super) fn random_episodes(seed: u64) -> Vec<Episode> {
    let mut random = Random::new(seed);
    let mut episodes = vec![(Vec::new(), 5 * MINUTE)];
    if random.chance(1, 2) {
        let name = pick(&NAMES, &mut random);
        episodes.push((vec![Step::Forwarding(name)], 3 * HOUR));
    }

    for _ in 0..TROUBLES {
        episodes.extend(trouble(&mut random));
    }
    episodes
}

/// An account fails, other things happen in the meantime, and then everything is repaired.
fn trouble(random: &mut Random) -> Vec<Episode> {
    let name = pick(&NAMES, random);
    let start = vec![random_fault(name, random)];
    // The program reads unchanged records once an hour.
    let mut episodes = vec![(start, pick(&[5 * MINUTE, 3 * HOUR, 48 * HOUR], random))];

    let mut broken = None;
    for _ in 0..3 + random.below(2) {
        let family = pick(&Family::BOTH, random);
        let mut events = match random.below(10) {
            0 | 1 => vec![Step::NextAddress(Family::V4)],
            2 => vec![Step::NextAddress(Family::V6)],
            3 | 4 => Family::BOTH.map(Step::NextAddress).into(),
            5 => vec![Step::Correction(name.account)],
            6 => vec![Step::Parking(name)],
            7 => vec![random_fault(name, random)],
            _ if broken.is_some() => Vec::new(),
            _ => vec![Step::Break(*broken.insert(family))],
        };

        let is_break = matches!(events[..], [Step::Break(_)]);
        if !is_break && random.chance(1, 2) {
            events.extend(broken.take().map(Step::Reconnect));
        }
        if random.chance(1, 4) {
            events.push(Step::Restart);
        }
        episodes.push((events, pick(&DURATIONS, random)));
    }

    let mut repairs = Vec::from_iter(broken.map(Step::Reconnect));
    repairs.push(Step::Repair(name.account));
    // The safety limits count the changes in an hour.
    episodes.push((repairs, 2 * HOUR));
    episodes
}

fn random_fault(name: Name, random: &mut Random) -> Step {
    use FaultKind::{DeletedZone, Error, Maintenance, Refusal, Silence, Slow, Wait};

    let mut kinds = vec![Refusal, Refusal, Refusal, Error(502), Silence, Maintenance, Slow];
    match name.account {
        Account::Cloudflare if random.chance(1, 8) => return Step::Lock(name),
        Account::Cloudflare => kinds.extend([DeletedZone, DeletedZone, Wait(10 * MINUTE)]),
        _ => kinds.push(Wait(30 * MINUTE)),
    }
    Step::Fault(name.account, pick(&kinds, random))
}
