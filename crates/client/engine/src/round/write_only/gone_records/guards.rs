//! DNS can lack a record for other reasons than a deletion: the provider is slow, or the zone is
//! private. Forgetting the address by mistake would make the next request delete the record.
//!
//! This module decides whether DNS proves that a record is gone. It compares the record with that
//! of the name's other family, which is called its *witness*. All of these guards must hold:
//!
//! | guard | without it |
//! |---|---|
//! | Its last request is an hour old, plus the provider's time to publish. | Slow DNS looks like a deletion. |
//! | All answers have the address of the witness. | Private zones and parked domains lose records. |
//! | The last look at the witness met no obstacle. | Behind a firewall, each update waits for DNS. |
//! | DNS has not always lacked it, even after a repeat. | An address that the provider ignores is sent again. |
//! | No answer may come from one of our own requests. | The warning about a dead address ends. |

use crate::round::write_only::MAX_DNS_LAG;
use dynflare_core::Timestamp;
use dynflare_core::record::RrSet;
use std::slice;
use std::time::Duration;

/// What is known before a lookup.
pub(super) struct LookFacts {
    /// When the record was last sent.
    pub(super) last_request: Option<Timestamp>,
    /// The unusually long time that the provider needs to publish, or 0.
    pub(super) publication_time: Duration,
    /// Whether DNS has never returned it, not even after a repeat.
    pub(super) has_never_appeared: bool,
    /// Whether the witness is compared with DNS, and its last look met no obstacle.
    pub(super) can_see_witness: bool,
    pub(super) now: Timestamp,
}

/// Whether a lookup can prove anything.
pub(super) fn may_look(facts: &LookFacts) -> bool {
    let age = facts.last_request.map_or(Duration::ZERO, |at| facts.now.since(at));
    facts.can_see_witness
        && !facts.has_never_appeared
        && age >= MAX_DNS_LAG + facts.publication_time
}

/// What Dynflare may have written into a record.
pub(super) enum SentValues {
    /// The saved values, and those that they have replaced.
    Known(Vec<String>),
    /// The result of the last request is unclear, and its values may not be saved.
    Any,
}

/// Whether there are answers, and none of them has a value that Dynflare may have sent.
pub(super) fn is_missing_everywhere(sent: &SentValues, answers: &[RrSet]) -> bool {
    let has_sent_value = |answer: &RrSet| match sent {
        SentValues::Known(values) => {
            values.iter().any(|value| answer.contains_all(slice::from_ref(value)))
        }
        SentValues::Any => !answer.values.is_empty(),
    };
    !answers.is_empty() && !answers.iter().any(has_sent_value)
}

/// Whether all answers have the witness's `accepted` address. Its `current` one proves the same,
/// and is there first if the router has sent it, or a run that could not save its state.
pub(crate) fn follows_provider(accepted: &[String], current: &[String], answers: &[RrSet]) -> bool {
    let has = |answer: &RrSet, values: &[String]| !values.is_empty() && answer.contains_all(values);
    !answers.is_empty()
        && answers.iter().all(|answer| has(answer, accepted) || has(answer, current))
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::name::DomainName;
    use dynflare_core::record::{RecordType, RrSetKey};

    const NOW: Timestamp = Timestamp::from_secs(1_800_000_000);

    /// The addresses whose last numbers are these digits.
    fn values(hosts: &str) -> Vec<String> {
        hosts.chars().map(|host| format!("192.0.2.{host}")).collect()
    }

    fn answers(servers: &[&str]) -> Vec<RrSet> {
        let name = DomainName::parse("home.example.org").expect("a name");
        let key = RrSetKey { name, rtype: RecordType::A };
        let answer = |hosts: &&str| RrSet { key: key.clone(), ttl: None, values: values(hosts) };
        servers.iter().map(answer).collect()
    }

    #[test]
    fn a_lookup_needs_an_old_request_and_a_visible_witness() {
        for (last_request, publication_time, can_see_witness, expected) in [
            (Some(NOW.minus(Duration::from_hours(1))), 0, true, true),
            (Some(NOW.minus(Duration::from_secs(3599))), 0, true, false),
            (Some(NOW.minus(Duration::from_hours(1))), 0, false, false),
            (Some(NOW.minus(Duration::from_secs(5399))), 1800, true, false),
            (Some(NOW.minus(Duration::from_mins(90))), 1800, true, true),
            // The clock was set back.
            (Some(NOW.plus(Duration::from_hours(2))), 0, true, false),
            (None, 0, true, false),
        ] {
            let facts = LookFacts {
                last_request,
                publication_time: Duration::from_secs(publication_time),
                has_never_appeared: false,
                can_see_witness,
                now: NOW,
            };
            assert_eq!(may_look(&facts), expected, "{last_request:?}, {publication_time}");
            assert!(!may_look(&LookFacts { has_never_appeared: true, ..facts }));
        }
    }

    #[test]
    fn one_server_with_the_saved_address_keeps_it() {
        for (servers, expected) in [
            (&["", ""][..], true),
            (&["2", ""], true),
            (&["", "1"], false),
            (&["21"], false),
            (&[], false),
        ] {
            assert_eq!(
                is_missing_everywhere(&SentValues::Known(values("1")), &answers(servers)),
                expected,
                "{servers:?}"
            );
        }
    }

    #[test]
    fn after_an_unclear_request_only_empty_answers_count() {
        assert!(is_missing_everywhere(&SentValues::Any, &answers(&["", ""])));
        assert!(!is_missing_everywhere(&SentValues::Any, &answers(&["", "2"])));
    }

    #[test]
    fn each_server_must_have_an_address_of_the_witness() {
        for (accepted, current, servers, expected) in [
            ("1", "2", &["1", "1"][..], true),
            ("1", "2", &["1", "2"], true),
            ("1", "2", &["1", ""], false),
            ("1", "2", &["9", "9"], false),
            ("1", "2", &[], false),
            ("", "", &["9"], false),
        ] {
            let follows = follows_provider(&values(accepted), &values(current), &answers(servers));
            assert_eq!(follows, expected, "{accepted}, {current}, {servers:?}");
        }
    }
}
