//! Decides what a difference in DNS means. An error needs proof, every other overdue difference is
//! a warning, and silence is no news.
//!
//! [`DnsFacts::verdict`] has the rules of "What DNS shows" in `docs/reference/health.md`.
//! [`DnsFacts::judge`] in `next_state.rs` turns the verdict into the state for the next check. No
//! function changes its arguments, so callers may use them in any order.
//!
//! A *look* asks the name servers of a record once, and has an *answer* from each that replies. A
//! check makes one look, or more as [`DnsFacts::missing_looks`] says. An *alarm* is an error or an
//! overdue warning. A record is *proven* at Cloudflare, or once a public name server has returned
//! it.

use crate::Timestamp;
use crate::address::has_only_local_addresses;
use crate::address::is_proxy_address;
use crate::decision::PUBLICATION_TIME;
use crate::record::{RecordType, RrSet};
use crate::saved_state::PushRepeats;
use crate::saved_state::dns_finding::{DnsAnswers, DnsObstacle};
use crate::saved_state::dns_state::{DnsState, DnsWarningKind};
use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

mod next_state;
#[cfg(test)]
mod tests;

const DAY: Duration = Duration::from_hours(24);

/// How often one check must get only wrong answers. One address can lead to several servers that
/// disagree.
const REQUIRED_LOOKS: usize = 3;

/// How long providers may need that publish whole zones. Some only do that every 15 minutes.
const ZONE_PUBLICATION_TIME: Duration = Duration::from_mins(30);

/// The kinds of providers that the rule distinguishes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DnsProvider {
    /// It publishes at once, and all its zones are public.
    Cloudflare,
    /// Its records can be read. The zone may be private.
    Readable,
    /// It does not return records.
    WriteOnly,
}

/// What a check has learned about a record.
#[derive(Clone, Copy, Debug)]
pub enum DnsObservation<'a> {
    /// It has kept its values. Contains the result of each look, and none if DNS was not asked.
    Unchanged(&'a [DnsAnswers]),
    /// It was changed.
    Changed,
    /// Its update has failed, or its address is unknown.
    Failed,
    /// It needs no values.
    NoValues,
}

/// What is known about a record without DNS.
#[derive(Clone, Copy, Debug)]
pub struct DnsFacts<'a> {
    /// The values that the provider has.
    pub values: &'a [String],
    /// The provider.
    pub provider: DnsProvider,
    /// Whether the provider's proxy answers for the name.
    pub is_proxied: bool,
    /// Whether the provider gives other visitors other records, by weight, location or health.
    pub has_routing_lines: bool,
    /// Whether this is an AAAA record, and the A record of its name [works](DnsState::is_working).
    pub has_working_ipv4: bool,
    /// How long a write-only provider may need to publish, if that is unusually long.
    pub publication_time: Option<Duration>,
    /// When these values were written or first read, if that is known.
    pub written: Option<Timestamp>,
    /// The current time.
    pub now: Timestamp,
}

/// What the looks of one check show.
#[derive(Clone, Copy, PartialEq, Eq)]
enum DnsVerdict {
    /// All answers have the record's values.
    Agrees,
    /// All answers are right, and some are those of the provider's proxy.
    BehindProxy,
    CannotTell(DnsObstacle),
    /// There are no answers, and the earlier alarm stays.
    AsBefore,
    /// An answer is wrong, but the provider still has time to publish.
    Recent,
    Warning(DnsWarningKind),
    Error,
}

/// The table.
impl DnsFacts<'_> {
    /// The first row that applies to these looks.
    fn verdict(&self, earlier: &DnsState, looks: &[DnsAnswers]) -> DnsVerdict {
        if count_answered(looks) == 0 {
            return self.verdict_without_answers(earlier, looks);
        }

        // The name servers return the record, or cannot show it.
        if answers(looks).all(|answer| answer.contains_all(self.values)) {
            return DnsVerdict::Agrees;
        }
        let Some(wrong) = self.wrong_answer(looks) else { return DnsVerdict::BehindProxy };
        if self.may_be_hidden(wrong) {
            return DnsVerdict::CannotTell(DnsObstacle::NotPublic);
        }

        // They return something else, which may be a matter of time. A repeat counts as a write,
        // but must not postpone the verdict again and again, so the earliest time counts.
        let awaited_since = self.written.into_iter().chain(earlier.differs_since).min();
        if !earlier.is_overdue() {
            if self.is_within(awaited_since, self.time_to_publish(wrong)) {
                return DnsVerdict::Recent;
            }
            if awaited_since.is_none() {
                return DnsVerdict::Warning(DnsWarningKind::UnknownAge);
            }
        }

        // The record is overdue. That is a warning as long as there is a doubt.
        let is_missing = is_missing_everywhere(looks);
        let is_proven = self.is_proven(earlier) || self.has_proof(earlier, looks);
        if !self.is_wrong_everywhere(looks) {
            DnsVerdict::Warning(DnsWarningKind::SomeAnswers)
        } else if self.is_proxied && !is_missing {
            // Some customers of the proxy have addresses of their own.
            DnsVerdict::Warning(DnsWarningKind::UnknownProxyAddress)
        } else if !is_proven && self.has_working_ipv4 && is_missing {
            DnsVerdict::Warning(DnsWarningKind::OnlyIpv4Seen)
        } else if !is_proven {
            DnsVerdict::Warning(DnsWarningKind::NeverSeen)
        } else if count_answered(looks) < REQUIRED_LOOKS && earlier.error().is_none() {
            DnsVerdict::Warning(DnsWarningKind::SomeAnswers)
        } else {
            DnsVerdict::Error
        }
    }

    /// Silence keeps an alarm for up to a day. Any other obstacle ends it.
    fn verdict_without_answers(&self, earlier: &DnsState, looks: &[DnsAnswers]) -> DnsVerdict {
        let obstacles = looks.iter().filter_map(|look| look.as_ref().err());
        let obstacle = obstacles.min().copied().unwrap_or(DnsObstacle::Silence);
        let is_silence = matches!(
            obstacle,
            DnsObstacle::LocalAnswer | DnsObstacle::NoServers | DnsObstacle::Silence
        );

        // Earlier versions have not saved this time.
        let last_difference = earlier.last_difference.or(Some(self.now));
        if is_silence && earlier.is_overdue() && self.is_within(last_difference, DAY) {
            DnsVerdict::AsBefore
        } else {
            DnsVerdict::CannotTell(obstacle)
        }
    }
}

/// The requests that follow from the table.
impl DnsFacts<'_> {
    /// How many further looks this check needs, because one look must not start an error, cause a
    /// repeat or end an alarm.
    pub fn missing_looks(&self, earlier: &DnsState, looks: &[DnsAnswers]) -> usize {
        let state = self.judge(earlier, DnsObservation::Unchanged(looks));
        let has_consequence = self.is_proven(&state) || self.provider == DnsProvider::WriteOnly;
        let may_start = state.is_overdue() && has_consequence && self.is_wrong_everywhere(looks);
        let may_end = earlier.is_overdue() && state.is_agreement();

        if may_start || may_end { REQUIRED_LOOKS.saturating_sub(count_answered(looks)) } else { 0 }
    }

    /// Whether a write-only provider gets the same values again, because of these looks.
    pub fn needs_repeat(
        &self,
        earlier: &DnsState,
        looks: &[DnsAnswers],
        repeats: PushRepeats,
    ) -> bool {
        let state = self.judge(earlier, DnsObservation::Unchanged(looks));
        let is_lost = state.is_overdue()
            && self.is_wrong_everywhere(looks)
            && count_answered(looks) >= REQUIRED_LOOKS;

        // The provider probably ignores a record that has not appeared even after a repeat.
        let has_never_appeared = !state.is_proven && is_missing_everywhere(looks);
        let is_futile = has_never_appeared && repeats.without_effect > 0;

        let is_repeat_due = repeats.cause(true, self.now).is_some();
        is_lost && !is_futile && is_repeat_due
    }
}

/// What DNS says about a record that cannot be read at its provider.
impl DnsFacts<'_> {
    /// The addresses that the record has, according to these looks. `None` unless all name servers
    /// agree, and show the record itself: not a proxy, not another view of the zone, and not what
    /// it had before its last update. The values of these facts are the desired ones.
    pub fn shown_values(&self, earlier: &DnsState, looks: &[DnsAnswers]) -> Option<Vec<String>> {
        let first = answers(looks).next().filter(|answer| !answer.values.is_empty())?;
        let is_same =
            |other: &RrSet| other.contains_all(&first.values) && first.contains_all(&other.values);
        let is_proxy = first.values.iter().any(|value| value.parse().is_ok_and(is_proxy_address));
        let may_lag = self.is_within(self.written, self.time_to_publish(first));
        if !answers(looks).all(is_same) || is_proxy || may_lag {
            return None;
        }

        let is_public = earlier.is_proven && !self.may_be_hidden(first);
        let mut values = first.values.clone();
        values.sort();
        (is_public || first.contains_all(self.values)).then_some(values)
    }
}

/// The terms of the table.
impl DnsFacts<'_> {
    /// Whether an answer has the record's values, or is what its proxy returns.
    fn is_right(&self, answer: &RrSet) -> bool {
        if answer.contains_all(self.values) {
            return true;
        }

        // The proxy always has IPv4 addresses. It hides aliases, and its IPv6 can be turned off.
        let lacks_ipv4 = answer.values.is_empty() && answer.key.rtype == RecordType::A;
        let has_only_proxy =
            answer.values.iter().all(|value| value.parse().is_ok_and(is_proxy_address));
        self.is_proxied && !lacks_ipv4 && has_only_proxy
    }

    fn wrong_answer<'a>(&self, looks: &'a [DnsAnswers]) -> Option<&'a RrSet> {
        answers(looks).find(|answer| !self.is_right(answer))
    }

    fn is_wrong_everywhere(&self, looks: &[DnsAnswers]) -> bool {
        count_answered(looks) > 0 && !answers(looks).any(|answer| self.is_right(answer))
    }

    fn is_proven(&self, state: &DnsState) -> bool {
        state.is_proven || self.provider == DnsProvider::Cloudflare
    }

    /// Whether an answer is right, or has the record's previous values.
    fn has_proof(&self, earlier: &DnsState, looks: &[DnsAnswers]) -> bool {
        let has_previous =
            |answer: &RrSet| !earlier.previous.is_empty() && answer.contains_all(&earlier.previous);
        answers(looks).any(|answer| self.is_right(answer) || has_previous(answer))
    }

    /// Whether a record that the provider lists can be correct without appearing in public DNS.
    /// Providers resolve aliases and add records of their own, and private addresses are often in
    /// private zones.
    fn may_be_hidden(&self, answer: &RrSet) -> bool {
        let is_address = answer.key.rtype.family().is_some();
        self.provider != DnsProvider::WriteOnly
            && (!is_address || self.has_routing_lines || has_only_local_addresses(self.values))
    }

    /// For how long an update is recent.
    fn time_to_publish(&self, answer: &RrSet) -> Duration {
        match self.provider {
            DnsProvider::Cloudflare => PUBLICATION_TIME,
            DnsProvider::Readable => ZONE_PUBLICATION_TIME,
            // The name servers of some write-only providers are caches.
            DnsProvider::WriteOnly => {
                self.publication_time.unwrap_or(PUBLICATION_TIME)
                    + Duration::from_secs(answer.ttl.unwrap_or_default().into())
            }
        }
    }

    /// Whether there is a time, and it is less than `limit` away. The clock may have been set
    /// back.
    fn is_within(&self, time: Option<Timestamp>, limit: Duration) -> bool {
        time.is_some_and(|time| time.distance(self.now) < limit)
    }
}

fn answers(looks: &[DnsAnswers]) -> impl Iterator<Item = &RrSet> {
    looks.iter().flatten().flatten()
}

fn is_missing_everywhere(looks: &[DnsAnswers]) -> bool {
    answers(looks).all(|answer| answer.values.is_empty())
}

/// How many of the looks have got an answer.
fn count_answered(looks: &[DnsAnswers]) -> usize {
    looks.iter().flatten().filter(|answers| !answers.is_empty()).count()
}
