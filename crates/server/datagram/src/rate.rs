//! A rate limiter for a bounded number of keys.
//!
//! It does no I/O; the caller passes the time. Every key has a token bucket, stored as the time at
//! which it will be full again (the generic cell rate algorithm). Buckets are in groups of eight,
//! selected by the hash of their key. A new key replaces the fullest bucket of its group, so that
//! many keys that occur once do not displace a frequent one. Each [`KeyedRateLimiter`] has its own
//! random hash key. Otherwise an attacker could choose keys of the same group.

use parking_lot::Mutex;
use std::hash::{BuildHasher, Hash, RandomState};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::Duration;

/// Buckets in a group. All of them are searched for a key.
const GROUP_SIZE: usize = 8;
/// Units of time in a second. The time wraps around after 74 hours, which [`Slot::time_until_full`]
/// handles.
const UNITS_PER_SECOND: u64 = 16_000;

/// The permitted rate of one key.
#[derive(Clone, Copy, Debug)]
pub struct AllowedRate {
    /// Tokens added per second, 1 to 16,000.
    pub per_second: u32,
    /// Capacity of the bucket, which limits bursts. At least 1, and at most the tokens of an hour.
    pub burst: u32,
}

/// Token buckets for a bounded number of keys. Each takes 8 bytes, and each group of eight has a
/// lock.
#[derive(Debug)]
pub struct KeyedRateLimiter {
    groups: Box<[Mutex<[Slot; GROUP_SIZE]>]>,
    hasher: RandomState,
}

#[derive(Clone, Copy, Debug, Default)]
struct Slot {
    tag: u32,
    /// When the bucket will be full.
    full: u32,
}

impl Slot {
    /// How long until the bucket is full. A value above `max` means that it has been full for a
    /// long time.
    fn time_until_full(self, now: u32, max: u64) -> u64 {
        let delay = u64::from(self.full.wrapping_sub(now));
        if delay > max { 0 } else { delay }
    }
}

impl KeyedRateLimiter {
    /// Creates buckets for about `keys` keys.
    pub fn new(keys: usize) -> Self {
        let groups = keys.div_ceil(GROUP_SIZE).next_power_of_two();
        Self { groups: (0..groups).map(|_| Mutex::default()).collect(), hasher: RandomState::new() }
    }

    /// Takes a token of `key`. `now` is the time since a fixed moment. Returns false if the bucket
    /// is empty.
    ///
    /// Each key must always be used with the same rate. With more keys than buckets, a key may get
    /// tokens too early.
    pub fn take(&self, key: impl Hash, now: Duration, rate: AllowedRate) -> bool {
        let hash = self.hasher.hash_one(key);
        let [tag, position] =
            [hash >> 32, hash & 0xffff_ffff].map(|half| u32::try_from(half).unwrap_or_default());
        // The time wraps around.
        let now = u32::try_from(units(now) & 0xffff_ffff).unwrap_or_default();
        let cost = UNITS_PER_SECOND.div_ceil(u64::from(rate.per_second.max(1)));
        let capacity = cost * u64::from(rate.burst.max(1));
        let index = position as usize & (self.groups.len() - 1);
        let mut group = self.groups[index].lock();
        let same = group.iter().position(|slot| slot.tag == tag);
        let fullest = || {
            (0..GROUP_SIZE)
                .min_by_key(|index| group[*index].time_until_full(now, HOUR))
                .unwrap_or_default()
        };
        let slot = same.unwrap_or_else(fullest);
        // A new key starts with a full bucket.
        let delay = if same.is_some() { group[slot].time_until_full(now, capacity) } else { 0 };
        let is_allowed = delay + cost <= capacity;
        if is_allowed {
            let full = u32::try_from(delay + cost).unwrap_or(u32::MAX);
            group[slot] = Slot { tag, full: now.wrapping_add(full) };
        }
        is_allowed
    }
}

const HOUR: u64 = UNITS_PER_SECOND * 3600;

fn units(time: Duration) -> u64 {
    time.as_secs()
        .wrapping_mul(UNITS_PER_SECOND)
        .wrapping_add(u64::from(time.subsec_nanos()) * UNITS_PER_SECOND / 1_000_000_000)
}

/// The network by which clients are counted, as in other name servers: a /24 for IPv4, a /56 for
/// IPv6.
pub fn client_subnet(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V4(address) => Ipv4Addr::from_bits(address.to_bits() & (!0 << 8)).into(),
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() & (!0 << 72)).into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RATE: AllowedRate = AllowedRate { per_second: 5, burst: 5 };

    fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    /// How many of `tries` attempts are permitted.
    fn count(rates: &KeyedRateLimiter, key: &str, now: Duration, tries: usize) -> usize {
        (0..tries).filter(|_| rates.take(key, now, RATE)).count()
    }

    #[test]
    fn a_key_can_use_its_burst_and_then_its_rate() {
        let rates = KeyedRateLimiter::new(1024);
        assert_eq!(count(&rates, "a", ms(0), 100), 5);
        assert_eq!(count(&rates, "b", ms(0), 100), 5, "each key has its own bucket");
        assert_eq!(count(&rates, "a", ms(199), 100), 0);
        assert_eq!(count(&rates, "a", ms(200), 100), 1);
        assert_eq!(count(&rates, "a", ms(800), 100), 3);
        assert_eq!(count(&rates, "a", ms(60_000), 100), 5, "a bucket never exceeds its capacity");
    }

    #[test]
    fn limits_a_flood_to_the_rate() {
        let rates = KeyedRateLimiter::new(1024);
        let through = (0..100_000).filter(|ms| rates.take("a", self::ms(*ms), RATE)).count();
        assert!((500..=505).contains(&through), "{through} in 100 seconds");
    }

    #[test]
    fn works_when_the_time_wraps_around() {
        let rates = KeyedRateLimiter::new(8);
        let wrap = (1_u64 << 32) / 16;
        assert_eq!(count(&rates, "a", ms(wrap - 100), 100), 5);
        assert_eq!(
            count(&rates, "a", ms(wrap + 100), 100),
            1,
            "the bucket is kept across the wrap"
        );
        assert_eq!(count(&rates, "a", ms(wrap * 3), 100), 5);
    }

    #[test]
    fn keys_used_once_do_not_displace_a_frequent_key() {
        let rates = KeyedRateLimiter::new(64);
        assert_eq!(count(&rates, "loud", ms(0), 100), 5);
        for other_key in 0..10_000_u64 {
            let now = ms(1 + other_key / 100);
            assert!(rates.take(other_key, now, RATE), "a new key has a full bucket");
        }
        assert_eq!(count(&rates, "loud", ms(102), 100), 0, "the frequent key still has its bucket");
    }

    #[test]
    fn groups_clients_by_24_and_56_bit_networks() {
        for (address, expected) in [
            ("192.0.2.77", "192.0.2.0"),
            ("::ffff:192.0.2.77", "192.0.2.0"),
            ("2001:db8:1:2ff:3::4", "2001:db8:1:200::"),
        ] {
            let address: IpAddr = address.parse().expect("an address");
            assert_eq!(client_subnet(address).to_string(), expected);
        }
    }
}
