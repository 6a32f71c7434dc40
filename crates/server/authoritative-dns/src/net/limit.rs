//! Limits how often each network gets answers over UDP, where source addresses can be forged.
//!
//! This module does no I/O: it looks only at answers, and the caller passes the time. The answers
//! to one question share a limit per network. So do all NXDOMAIN answers, all empty answers, and
//! all errors. Another limit applies to all answers to the network together. Answers above a limit
//! are dropped, except that one in [`SLIP`] is replaced by a truncated answer no longer than the
//! query. A real client then repeats the query over TCP, and a victim with a forged address
//! receives little.

use crate::message::HEADER_SIZE;
use crate::name;
use dynflare_core::address::Prefix;
use dynflare_datagram::{AllowedRate, KeyedRateLimiter, client_subnet};
use std::net::IpAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

/// Size of the type and class after the name in the question.
const TYPE_AND_CLASS_SIZE: usize = 4;
/// The longest question: a name, type and class.
const MAX_QUESTION: usize = 255 + TYPE_AND_CLASS_SIZE;

/// How many networks and questions can be tracked. Each takes nine bytes.
const CAPACITY: usize = 1 << 16;
/// One in this many answers above a limit is replaced by a truncated one, which makes the client
/// use TCP.
const SLIP: usize = 2;

/// Limits of answers per second for one network (an IPv4 /24, an IPv6 /56). Bursts may be twice as
/// large.
#[derive(Debug)]
pub struct ResponseRateLimits {
    /// For one question: name and type.
    pub per_question: u32,
    /// Networks without limits.
    pub exempt: Vec<Prefix>,
}

impl Default for ResponseRateLimits {
    /// Loopback addresses are exempt.
    fn default() -> Self {
        let loopback = ["127.0.0.0/8", "::1/128"].map(|prefix| prefix.parse().expect("a prefix"));
        Self { per_question: 20, exempt: loopback.into() }
    }
}

/// What to do with an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RateLimitAction {
    /// Send it.
    Send,
    /// Send a truncated answer instead, which makes the client use TCP.
    Slip,
    /// Send nothing.
    Drop,
}

/// Counts the answers per network.
pub(super) struct ResponseRateLimiter {
    limit: ResponseRateLimits,
    rates: KeyedRateLimiter,
    over_limit: AtomicUsize,
}

/// The kinds of answers that have separate limits.
#[derive(Clone, Copy, Debug, Hash)]
enum Class {
    /// Records for one question: name and type.
    Question,
    /// No records of the requested type, or a referral.
    NoData,
    NxDomain,
    /// A refusal or an error.
    Error,
    /// All answers together.
    All,
}

impl ResponseRateLimiter {
    pub(super) fn new(limit: ResponseRateLimits) -> Self {
        Self { limit, rates: KeyedRateLimiter::new(CAPACITY), over_limit: AtomicUsize::new(0) }
    }

    /// Decides about an answer to `to`. `now` is the time since a fixed moment.
    pub(super) fn decide(&self, answer: &[u8], to: IpAddr, now: Duration) -> RateLimitAction {
        if self.limit.exempt.iter().any(|prefix| prefix.contains(to)) {
            return RateLimitAction::Send;
        }
        let class = class(answer);
        let mut question = [0; MAX_QUESTION];
        let length = match (class, question_end(answer)) {
            (Class::Question, Some(end)) => {
                let question_bytes = &answer[HEADER_SIZE..end];
                question[..question_bytes.len()].copy_from_slice(question_bytes);
                // Resolvers may mix upper and lower case at random.
                question.make_ascii_lowercase();
                question_bytes.len()
            }
            _ => 0,
        };
        let network = client_subnet(to);
        let is_allowed =
            self.rates.take((network, class, &question[..length]), now, self.rate(class))
                && self.rates.take((network, Class::All), now, self.rate(Class::All));
        if is_allowed {
            return RateLimitAction::Send;
        }
        let over_limit = self.over_limit.fetch_add(1, Ordering::Relaxed);
        if over_limit.is_multiple_of(SLIP) { RateLimitAction::Slip } else { RateLimitAction::Drop }
    }

    /// The limits are similar to the recommendations of other name servers.
    fn rate(&self, class: Class) -> AllowedRate {
        let per_second = match class {
            Class::Question => self.limit.per_question,
            Class::NoData | Class::NxDomain => 20,
            Class::Error => 10,
            Class::All => 500,
        };
        AllowedRate { per_second, burst: per_second.saturating_mul(2) }
    }
}

fn class(answer: &[u8]) -> Class {
    match answer.first_chunk::<HEADER_SIZE>().map(|head| (head[3] & 15, [head[6], head[7]])) {
        Some((0, [0, 0])) => Class::NoData,
        Some((0, _)) => Class::Question,
        Some((3, _)) => Class::NxDomain,
        _ => Class::Error,
    }
}

/// Offset after the question of an answer from this server, whose name is never compressed.
fn question_end(answer: &[u8]) -> Option<usize> {
    if answer.get(4..6)? != [0, 1] {
        return None;
    }
    let end = HEADER_SIZE + name::length(answer.get(HEADER_SIZE..)?)? + TYPE_AND_CLASS_SIZE;
    (end <= answer.len()).then_some(end)
}

/// Replaces an answer by a truncated one without records.
pub(super) fn truncate_answer(answer: &mut Vec<u8>) {
    if let Some(end) = question_end(answer) {
        answer.truncate(end);
    } else {
        answer.truncate(HEADER_SIZE);
        answer.get_mut(4..6).unwrap_or_default().fill(0);
    }
    if let Some(head) = answer.first_chunk_mut::<HEADER_SIZE>() {
        // Removes the response code: the client gets the real answer over TCP.
        head[2] |= 0x02;
        head[3] &= 0xf0;
        head[6..].fill(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An answer with this response code and number of records, to a question for a name with one
    /// label.
    fn answer(rcode: u8, records: u8, name: &str) -> Vec<u8> {
        let mut octets = vec![0, 7, 0x84, rcode, 0, 1, 0, records, 0, 0, 0, 1];
        octets.push(u8::try_from(name.len()).expect("a label"));
        octets.extend(name.bytes());
        octets.extend([0, 0, 1, 0, 1]);
        octets.extend([0xc0, 12, 0, 1, 0, 1]);
        octets
    }

    fn limiter() -> ResponseRateLimiter {
        ResponseRateLimiter::new(ResponseRateLimits {
            per_question: 5,
            ..ResponseRateLimits::default()
        })
    }

    fn sent(limiter: &ResponseRateLimiter, answer: &[u8], to: &str, tries: usize) -> usize {
        let to = to.parse().expect("an address");
        (0..tries)
            .filter(|_| limiter.decide(answer, to, Duration::ZERO) == RateLimitAction::Send)
            .count()
    }

    #[test]
    fn each_kind_of_answer_has_its_own_limit_per_network() {
        let limiter = limiter();
        for (answer, expected) in [
            (answer(0, 1, "a"), 10),
            (answer(0, 1, "b"), 10),
            (answer(0, 0, "a"), 40),
            (answer(3, 0, "x"), 40),
            (answer(5, 0, "a"), 20),
        ] {
            assert_eq!(sent(&limiter, &answer, "192.0.2.1", 200), expected);
            assert_eq!(sent(&limiter, &answer, "192.0.2.200", 200), 0, "the same network");
        }
        assert_eq!(
            sent(&limiter, &answer(0, 0, "other"), "192.0.2.1", 9),
            0,
            "the limit does not depend on the name"
        );
        assert_eq!(
            sent(&limiter, &answer(3, 0, "y"), "192.0.2.1", 9),
            0,
            "the limit does not depend on the name"
        );
        assert_eq!(
            sent(&limiter, &answer(0, 1, "A"), "192.0.2.1", 9),
            0,
            "the name is compared without case"
        );
        assert_eq!(sent(&limiter, &answer(0, 1, "a"), "198.51.100.1", 9), 9, "another network");
    }

    #[test]
    fn limits_all_answers_to_a_network_together() {
        let limiter = limiter();
        let all: usize = (0..2000)
            .map(|n| sent(&limiter, &answer(0, 1, &format!("n{n}")), "2001:db8:1:2::1", 1))
            .sum();
        assert_eq!(all, 1000);
    }

    #[test]
    fn truncates_every_second_answer_above_the_limit() {
        let to = "192.0.2.1".parse().expect("an address");
        let limiter = limiter();
        let answer = answer(0, 1, "a");
        let verdicts: Vec<_> =
            (0..100).map(|_| limiter.decide(&answer, to, Duration::ZERO)).collect();
        let count = |wanted| verdicts.iter().filter(|action| **action == wanted).count();
        assert_eq!([count(RateLimitAction::Slip), count(RateLimitAction::Drop)], [45, 45]);
    }

    #[test]
    fn does_not_limit_exempt_networks() {
        let limiter = limiter();
        assert_eq!(sent(&limiter, &answer(0, 1, "a"), "127.0.0.1", 1000), 1000);
        assert_eq!(sent(&limiter, &answer(5, 0, "a"), "::1", 1000), 1000);
    }

    #[test]
    fn limits_answers_to_unauthorized_updates() {
        let limiter = limiter();
        let mut message = answer(9, 0, "a");
        message[2] = 0xa8;
        assert_eq!(sent(&limiter, &message, "192.0.2.1", 1000), 20);
        // BADVERS, whose upper bits are in the OPT record (RFC 6891 §6.1.3).
        message[3] = 0;
        assert_eq!(sent(&limiter, &message, "192.0.2.1", 1000), 40);
    }

    #[test]
    fn the_limit_recovers_over_time() {
        let (limiter, answer) = (limiter(), answer(0, 1, "a"));
        assert_eq!(sent(&limiter, &answer, "192.0.2.1", 200), 10);
        let to = "192.0.2.1".parse().expect("an address");
        let later = |ms| limiter.decide(&answer, to, Duration::from_millis(ms));
        assert_ne!(later(199), RateLimitAction::Send);
        assert_eq!(later(200), RateLimitAction::Send);
        assert_ne!(later(201), RateLimitAction::Send);
    }

    #[test]
    fn a_truncated_answer_contains_only_the_question() {
        let mut no = answer(3, 0, "a");
        truncate_answer(&mut no);
        assert_eq!(no, [0, 7, 0x86, 0, 0, 1, 0, 0, 0, 0, 0, 0, 1, b'a', 0, 0, 1, 0, 1]);
        let mut broken = vec![0, 7, 0x84, 1, 0, 1, 0, 0, 0, 0, 0, 0, 70];
        truncate_answer(&mut broken);
        assert_eq!(broken, [0, 7, 0x86, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
    }
}
