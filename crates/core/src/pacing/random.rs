//! A reproducible random number generator: a seed gives the same numbers on every machine.

use core::ops::RangeInclusive;

/// `SplitMix64` (Steele, Lea, Flood 2014, "Fast splittable pseudorandom number generators"). Only
/// for selections and jitter, never for secrets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Random(u64);

impl Random {
    /// Creates a generator. All seeds are equally suitable.
    pub const fn new(seed: u64) -> Self {
        Self(seed)
    }

    /// The next random number, evenly distributed.
    pub fn next_u64(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// The next random number below a bound; 0 if the bound is 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        scale(self.next_u64(), bound)
    }

    /// Returns true with a probability of `times` in `total`.
    pub fn chance(&mut self, times: u64, total: u64) -> bool {
        self.below(total) < times
    }
}

/// Scales a random number to a range below a bound by taking the high half of their product. The
/// distribution is even enough for practical bounds.
fn scale(random: u64, bound: u64) -> u64 {
    let high = (u128::from(random) * u128::from(bound)) >> 64;
    u64::try_from(high)
        .expect("invariant: the high half of a product of two 64-bit numbers has 64 bits")
}

/// Scales a random number to a range. If the range is empty, returns its start.
pub(crate) fn within(random: u64, range: RangeInclusive<u64>) -> u64 {
    let (start, end) = range.into_inner();
    // For the range of all numbers, the largest one never occurs, which does not matter.
    start.saturating_add(scale(random, end.saturating_sub(start).saturating_add(1)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seed_0_gives_the_published_numbers() {
        let mut random = Random::new(0);
        // The first three numbers of the reference implementation (Vigna, splitmix64.c).
        let row = [random.next_u64(), random.next_u64(), random.next_u64()];
        assert_eq!(row, [0xe220_a839_7b1d_cdaf, 0x6e78_9e6a_a1b9_65f4, 0x06c4_5d18_8009_454f]);
    }

    #[test]
    fn below_returns_all_numbers_below_the_bound() {
        let mut random = Random::new(7);
        let mut seen = [0_u32; 6];
        for _ in 0..6_000 {
            seen[usize::try_from(random.below(6)).expect("the number fits")] += 1;
        }
        assert!(seen.iter().all(|times| (850..1_150).contains(times)), "{seen:?}");
        assert_eq!(random.below(0), 0);
    }

    #[test]
    fn within_includes_both_ends_of_the_range() {
        assert_eq!((within(0, 3..=5), within(u64::MAX, 3..=5)), (3, 5));
        let empty = RangeInclusive::new(5, 3);
        assert_eq!((within(u64::MAX, 5..=5), within(1, empty)), (5, 5));
        assert!(within(u64::MAX, 0..=u64::MAX) >= u64::MAX - 1);
    }
}
