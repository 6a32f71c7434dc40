//! What happens in the day of a seed. The program has no influence on it, so all versions and both
//! ways to run them get the same day.

use crate::days::accounts::{Account, Name};
use crate::days::clock::{MINUTE, SECOND, Time};
use crate::days::faults::{FaultKind, ProviderFault};
use crate::days::step::Step;
use crate::days::suite::pick;
use dynflare_core::pacing::random::Random;
use std::net::Ipv4Addr;
use std::ops::Range;

/// The address that all names have before the day.
pub(super) const OLD_ADDRESS: Ipv4Addr = Ipv4Addr::new(203, 0, 113, 100);

const ADDRESSES: u8 = 6;
const RESTARTS: usize = 3;

/// The minutes for which the home keeps an address. The shortest ones stay within the safety
/// limits, and the longest ones let a wait grow to an hour.
const ADDRESS_MINUTES: [Range<u64>; 4] = [4..10, 10..25, 25..50, 70..140];

const FAULT_MINUTES: [Range<u64>; 3] = [1..8, 8..40, 40..140];

pub(super) struct DayScript {
    /// In order. The first one is the address at the start.
    pub(super) events: Vec<(Time, Step)>,
    /// An account has one at a time.
    pub(super) faults: Vec<ProviderFault>,
}

impl DayScript {
    pub(super) fn new(seed: u64) -> Self {
        let mut random = Random::new(seed);
        let mut script = Self { events: Vec::new(), faults: Vec::new() };

        let mut changes = Vec::new();
        let mut time = 0;
        for number in 1..=ADDRESSES {
            changes.push(time);
            let address = Ipv4Addr::new(203, 0, 113, 100 + number);
            script.events.push((time, Step::NewAddress(address.into())));
            for account in Account::WITH_FAULTS {
                script.add_faults(account, time, &mut random);
            }
            time += duration(&ADDRESS_MINUTES, &mut random);
        }

        for _ in 0..RESTARTS {
            let time = pick(&changes, &mut random) + duration(&[0..3, 3..30], &mut random);
            script.events.push((time, Step::Restart));
        }
        script.events.sort_by_key(|(time, _)| *time);
        script
    }

    /// When the last event or fault is over.
    pub(super) fn end(&self) -> Time {
        let events = self.events.iter().map(|(time, _)| *time);
        events.chain(self.faults.iter().map(|fault| fault.end)).max().unwrap_or_default()
    }

    /// Faults start shortly before a new address, because otherwise few requests would meet them.
    fn add_faults(&mut self, account: Account, change: Time, random: &mut Random) {
        let mut start = change.saturating_sub(random.below(180) * SECOND);
        let is_busy = self.faults.iter().any(|fault| fault.account == account && fault.end > start);
        let is_first_update = change == 0;
        if is_busy || !random.chance(if is_first_update { 1 } else { 5 }, 8) {
            return;
        }

        let count = if random.chance(1, 4) { 2 } else { 1 };
        for _ in 0..count {
            let names: Vec<Name> = account.names().collect();
            let is_for_name = !is_first_update && random.chance(1, 2);
            let name = is_for_name.then(|| pick(&names, random));
            let kind = pick(&fault_kinds(account, is_for_name), random);

            let end = start.max(change) + duration(&FAULT_MINUTES, random);
            self.faults.push(ProviderFault { account, name, kind, start, end });
            start = end;
        }
    }
}

/// The faults that a provider can have, for one name or for the account.
fn fault_kinds(account: Account, is_for_name: bool) -> Vec<FaultKind> {
    use Account::{Cloudflare, DuckDns, Dyndns2, Dynv6, EasyDns, HurricaneElectric, Inwx, NoIp};
    use FaultKind::{Block, Error, Maintenance, NewWording, Refusal, Silence, Slow, Wait};

    let mut kinds = match (account, is_for_name) {
        (HurricaneElectric, true) => vec![Wait(5 * MINUTE); 2],
        // A refusal is final there, and so ends the day for the account.
        (HurricaneElectric | NoIp, false) => vec![Wait(30 * MINUTE); 2],
        (Cloudflare, false) => vec![Wait(10 * MINUTE), Refusal, Block, Block, Error(503)],
        (DuckDns | Dynv6, false) => vec![Wait(15 * MINUTE), Refusal, Error(429)],
        (EasyDns, false) => vec![Wait(10 * MINUTE)],
        (Dyndns2 | Inwx, false) | (_, true) => Vec::new(),
    };
    kinds.push(Refusal);

    // In a batch, these would be faults of the other names, too.
    if !is_for_name || !account.has_batches() {
        let status = if is_for_name { 500 } else { 502 };
        kinds.extend([Slow, NewWording, Maintenance, Error(status), Silence]);
    }
    kinds
}

/// Whole seconds from one of these ranges of minutes.
fn duration(minutes: &[Range<u64>], random: &mut Random) -> Time {
    let range = pick(minutes, random);
    range.start * MINUTE + random.below((range.end - range.start) * 60) * SECOND
}
