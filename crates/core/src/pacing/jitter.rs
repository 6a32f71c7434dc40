//! Varies regular times, so that clients that started together do not send their requests together.

use crate::pacing::millis;
use crate::pacing::random::within;
use core::time::Duration;

/// A random delay of up to `max`.
#[must_use]
pub fn random_delay(max: Duration, random: u64) -> Duration {
    Duration::from_millis(within(random, 0..=millis(max)))
}

/// Between 87 and 97 % of an interval. Users give a monitor such as Uptime Kuma the same interval,
/// and it raises an alarm for each ping that comes later. The rest is left for a slower round.
#[must_use]
pub fn shortened_interval(interval: Duration, random: u64) -> Duration {
    let percent = interval / 100;
    percent * 87 + random_delay(percent * 10, random)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pacing::random::Random;

    #[test]
    fn an_interval_is_always_shortened_and_varies_by_a_tenth() {
        let mut random = Random::new(3);
        let wait = |_| shortened_interval(Duration::from_secs(300), random.next_u64()).as_secs();
        let waits: alloc::collections::BTreeSet<u64> = (0..1_000).map(wait).collect();

        assert!(waits.iter().copied().eq(261..291), "{waits:?}");
    }

    #[test]
    fn a_random_delay_is_never_negative_and_evenly_distributed() {
        let mut random = Random::new(9);
        let mut thirds = [0_u32; 3];
        for _ in 0..9_000 {
            let late = random_delay(Duration::from_secs(30), random.next_u64());
            assert!(late <= Duration::from_secs(30), "{late:?}");
            thirds[usize::try_from(late.as_millis() / 10_001).expect("the number fits")] += 1;
        }
        assert!(thirds.iter().all(|times| (2_800..3_200).contains(times)), "{thirds:?}");
        assert_eq!(random_delay(Duration::ZERO, random.next_u64()), Duration::ZERO);
    }
}
