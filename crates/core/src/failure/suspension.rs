//! Suspends requests after an answer that forbids further ones, permanently or for a while.
//!
//! The answer of a write-only provider may forbid further requests, and clients that continue are
//! blocked. A suspension is therefore saved beyond the process, since cron starts a new one every
//! few minutes. It ends after its time, or when the refused settings have changed, which a digest
//! of them shows.

use crate::Timestamp;
use crate::failure::suspension::waits::WaitPeriod;
use crate::fault::{Fault, FaultClass};
use crate::name::DomainName;
#[cfg(feature = "serde")]
use crate::serialization::{is_default, rows};
use alloc::collections::BTreeMap;
use alloc::string::String;
use core::time::Duration;

pub mod waits;

/// What a suspension applies to: an account, or one name in it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct SuspensionScope {
    /// The identifier of the account, as in the configuration.
    pub account: String,
    /// The name; `None` for the whole account.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub name: Option<DomainName>,
}

/// The answer that caused the suspension, and its end.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Suspension {
    /// The class of the answer.
    pub class: FaultClass,
    /// What happened, in Dynflare's words.
    pub what: String,
    /// The reply of the provider, without secrets.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub said: Option<String>,
    /// The time of the answer. If retries got the same answer, the time of the first.
    pub since: Timestamp,
    /// When it ends; `None` if it does not end by itself.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub until: Option<Timestamp>,
    /// The salt of the digest.
    pub salt: u64,
    /// A short salted digest of the refused settings. It shows whether they have changed, but is
    /// too short to reveal them.
    pub mark: [u8; 3],
}

impl Suspension {
    /// The remaining period at `now`; `None` if the suspension has ended. If the clock was set
    /// back, the period is at most the original one. If it was set back by more than that, the
    /// suspension has ended.
    pub fn remaining(&self, now: Timestamp) -> Option<SuspensionPeriod> {
        let Some(period) = self.period() else { return Some(SuspensionPeriod::UntilChanged) };
        let remaining = period.end().since(now).min(period.length);
        period.is_running(now).then_some(SuspensionPeriod::For(remaining))
    }

    /// Its start and its length. `None` if it does not end by itself.
    pub fn period(&self) -> Option<WaitPeriod> {
        Some(WaitPeriod { start: self.since, length: self.until?.since(self.since) })
    }

    /// The answer as a fault, without its time.
    pub fn fault(&self) -> Fault {
        Fault { said: self.said.clone(), ..Fault::new(self.class, &self.what) }
    }
}

/// How long a suspension lasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SuspensionPeriod {
    /// Until the user changes the settings or the account.
    UntilChanged,
    /// For this time.
    For(Duration),
}

/// All suspensions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Suspensions(
    #[cfg_attr(feature = "serde", serde(with = "rows"))]
    pub(crate)  BTreeMap<SuspensionScope, Suspension>,
);

impl Suspensions {
    /// The suspension that applies to a name: the one of its account, otherwise its own.
    pub fn of(
        &self,
        account: &str,
        name: &DomainName,
        now: Timestamp,
    ) -> Option<(&SuspensionScope, &Suspension)> {
        self.of_name(account, name).find(|(_, suspension)| suspension.remaining(now).is_some())
    }

    /// The one of them that does not end by itself.
    pub fn lasting(
        &self,
        account: &str,
        name: &DomainName,
    ) -> Option<(&SuspensionScope, &Suspension)> {
        self.of_name(account, name).find(|(_, suspension)| suspension.until.is_none())
    }

    /// The wait that the provider has named for a name or its account, and that ends last.
    pub fn requested(
        &self,
        account: &str,
        name: &DomainName,
        now: Timestamp,
    ) -> Option<&Suspension> {
        let suspensions = self.of_name(account, name).map(|(_, suspension)| suspension);
        suspensions
            .filter(|suspension| suspension.period().is_some_and(|period| period.is_running(now)))
            .max_by_key(|suspension| suspension.until)
    }

    /// The suspension of an account, followed by that of one of its names.
    fn of_name(
        &self,
        account: &str,
        name: &DomainName,
    ) -> impl Iterator<Item = (&SuspensionScope, &Suspension)> + use<'_> {
        let scopes = [None, Some(name.clone())]
            .map(|name| SuspensionScope { account: String::from(account), name });
        scopes.into_iter().filter_map(|scope| self.0.get_key_value(&scope))
    }

    /// Adds a suspension.
    pub fn put(&mut self, subject: SuspensionScope, suspension: Suspension) {
        self.0.insert(subject, suspension);
    }

    /// Removes a suspension, because the refused settings have changed or were accepted.
    pub fn lift(&mut self, subject: &SuspensionScope) {
        self.0.remove(subject);
    }

    /// Keeps only the suspensions that meet a condition.
    pub fn retain(&mut self, predicate: impl Fn(&SuspensionScope, &Suspension) -> bool) {
        self.0.retain(|subject, suspension| predicate(subject, suspension));
    }

    /// All entries in order, for saving.
    pub fn all(&self) -> impl Iterator<Item = (&SuspensionScope, &Suspension)> {
        self.0.iter()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stop(until: Option<Timestamp>) -> Suspension {
        let description = String::from("refused");
        Suspension {
            class: FaultClass::Denied,
            what: description,
            said: None,
            since: Timestamp::from_secs(1_000),
            until,
            salt: 7,
            mark: [1, 2, 3],
        }
    }

    #[test]
    fn a_suspension_ends_at_its_time_or_never() {
        let half_an_hour = stop(Some(Timestamp::from_secs(2_800)));
        assert_eq!(
            half_an_hour.remaining(Timestamp::from_secs(1_000)),
            Some(SuspensionPeriod::For(Duration::from_mins(30)))
        );
        assert_eq!(
            half_an_hour.remaining(Timestamp::from_secs(2_799)),
            Some(SuspensionPeriod::For(Duration::from_secs(1)))
        );
        assert_eq!(half_an_hour.remaining(Timestamp::from_secs(2_800)), None);
        assert_eq!(
            half_an_hour.remaining(Timestamp::EPOCH),
            Some(SuspensionPeriod::For(Duration::from_mins(30))),
            "the clock was set back"
        );
        let from_the_future = Suspension {
            since: Timestamp::from_secs(200_000),
            ..stop(Some(Timestamp::from_secs(201_800)))
        };
        assert_eq!(
            from_the_future.remaining(Timestamp::from_secs(1_000)),
            None,
            "the clock was two days ahead"
        );
        assert_eq!(stop(None).remaining(Timestamp::MAX), Some(SuspensionPeriod::UntilChanged));
    }

    #[test]
    fn a_suspension_applies_to_its_whole_account_or_a_single_name() {
        let name = |text: &str| DomainName::parse(text).expect("a name");
        let mut suspensions = Suspensions::default();
        let one = SuspensionScope { account: "noip".into(), name: Some(name("a.example.org")) };
        suspensions.put(one.clone(), stop(None));
        assert!(suspensions.of("noip", &name("a.example.org"), Timestamp::EPOCH).is_some());
        assert!(suspensions.of("noip", &name("b.example.org"), Timestamp::EPOCH).is_none());
        assert!(suspensions.of("other", &name("a.example.org"), Timestamp::EPOCH).is_none());
        suspensions.put(
            SuspensionScope { account: "noip".into(), name: None },
            stop(Some(Timestamp::from_secs(2_000))),
        );
        assert!(
            suspensions.of("noip", &name("b.example.org"), Timestamp::from_secs(1_500)).is_some()
        );
        assert!(
            suspensions.of("noip", &name("b.example.org"), Timestamp::from_secs(2_500)).is_none()
        );
        assert_eq!(
            suspensions
                .of("noip", &name("a.example.org"), Timestamp::from_secs(2_500))
                .map(|found| found.0),
            Some(&one)
        );
    }
}
