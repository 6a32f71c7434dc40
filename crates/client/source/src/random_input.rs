//! Random input for the tests of parsers. It is the same in every run.

use dynflare_core::pacing::random::Random;

/// A number below a bound; 0 if the bound is 0.
pub(crate) fn below(random: &mut Random, bound: usize) -> usize {
    usize::try_from(random.below(bound as u64)).expect("less than a usize")
}

/// Random octets, fewer than `bound`.
pub(crate) fn noise(random: &mut Random, bound: usize) -> Vec<u8> {
    (0..below(random, bound)).map(|_| octet(random)).collect()
}

/// Makes one change: cuts off the end, repeats it, or inserts or changes an octet.
pub(crate) fn damage(random: &mut Random, octets: &mut Vec<u8>) {
    let index = below(random, octets.len() + 1);
    match random.below(5) {
        0 => octets.truncate(index),
        1 => octets.extend_from_within(index..),
        2 => octets.insert(index, octet(random)),
        _ if index == octets.len() => octets.push(octet(random)),
        3 => octets[index] ^= 1 << random.below(8),
        _ => octets[index] = octet(random),
    }
}

fn octet(random: &mut Random) -> u8 {
    random.next_u64().to_be_bytes()[0]
}
