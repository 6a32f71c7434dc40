//! Safety checks before a change is made.
//!
//! A plan can follow correctly from its inputs and still do damage, if the inputs are wrong in a
//! way that only shows over time or in large numbers. A refusal is a normal result: the record
//! stays unchanged, and the report contains the reason.

use crate::Timestamp;
use crate::address::{Family, Prefix};
use crate::plan::PlanEffect;
use crate::quorum;
use crate::record::{RecordType, comparison_form};
use crate::saved_state::PastChange;
use alloc::string::String;
use alloc::vec;
use alloc::vec::Vec;
use core::net::IpAddr;
use core::time::Duration;

#[cfg(test)]
mod tests;

/// The period for [`SafetyLimits::changes_per_hour`].
const HOUR: Duration = Duration::from_hours(1);

/// The limits within which changes are made. They apply to each name and type.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SafetyLimits {
    /// How many values a round may delete without a replacement. The default is 1, which is enough
    /// for a name with a single address that no longer exists. Deleting more would empty a set, and
    /// the user should confirm that.
    pub deletions: usize,
    /// How many changes are permitted in one hour. The default is 10. If the network changes its
    /// address more than every six minutes, waiting is better.
    pub changes_per_hour: usize,
    /// How long a replaced value may not return. The default is 15 minutes. A lasting
    /// return is accepted afterwards.
    pub flap_window: Duration,
    /// Special-purpose blocks whose addresses may be published.
    pub allow: Vec<Prefix>,
    /// Blocks whose addresses must not be published. Has priority over `allow`.
    pub deny: Vec<Prefix>,
}

impl Default for SafetyLimits {
    fn default() -> Self {
        Self {
            deletions: 1,
            changes_per_hour: 10,
            flap_window: Duration::from_mins(15),
            allow: vec![],
            deny: vec![],
        }
    }
}

impl SafetyLimits {
    /// The limits for deleting a record whose template produces this many values. All of them may
    /// be deleted, because the user has requested it. If deletions are forbidden, this stays so.
    #[must_use]
    pub fn for_record_deletion(&self, deletions: usize) -> Self {
        let deletions = if self.deletions == 0 { 0 } else { self.deletions.max(deletions) };
        Self { deletions, ..self.clone() }
    }
}

/// Why a change is not made now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SafetyRefusal {
    /// The address must not be published. The same rule excludes it from votes.
    Address {
        /// The address.
        address: IpAddr,
        /// The reason.
        why: quorum::AddressRefusal,
    },
    /// Too many values would be deleted.
    Deletions {
        /// How many would be deleted.
        count: usize,
        /// The limit.
        limit: usize,
    },
    /// The value was replaced recently and would return.
    Flapping {
        /// The value.
        value: String,
        /// The time until it may return.
        wait: Duration,
    },
    /// Too many changes in an hour.
    Rate {
        /// The limit.
        limit: usize,
        /// The time until the next change may be made.
        wait: Duration,
    },
}

impl SafetyRefusal {
    /// How long to wait until the change is permitted. `None` if the user must change a setting.
    pub fn wait(&self) -> Option<Duration> {
        match self {
            Self::Address { .. } | Self::Deletions { .. } => None,
            Self::Flapping { wait, .. } | Self::Rate { wait, .. } => Some(*wait),
        }
    }
}

/// Checks whether the changes of a plan can be made now. `recent` contains earlier changes of the
/// same record set. Problems that need the user are reported before those that resolve over time.
///
/// If the clock was set back, changes with a future time count as equally far in the past.
pub fn check(
    effect: &PlanEffect,
    recent: &[PastChange],
    now: Timestamp,
    limits: &SafetyLimits,
) -> Result<(), SafetyRefusal> {
    addresses(effect, limits)?;
    if effect.deletions > limits.deletions {
        return Err(SafetyRefusal::Deletions { count: effect.deletions, limit: limits.deletions });
    }
    flapping(effect, recent, now, limits)?;
    rate(effect, recent, now, limits)
}

/// Whether the last replacement of a value was a return: it restored a value that had been replaced
/// less than `window` seconds before. A single return is normal, for example after a failover. Only
/// another one is an alternation.
pub fn has_returned(rtype: RecordType, recent: &[PastChange], window: Duration) -> bool {
    let is_replacement = |change: &&PastChange| !change.from.is_empty() && !change.to.is_empty();
    let mut replacements = recent.iter().rev().filter(is_replacement);
    replacements.next().is_some_and(|last| {
        replacements.any(|change| {
            change.at.distance(last.at) < window
                && restored_value(rtype, &last.to, change).is_some()
        })
    })
}

/// The changes in the last hour that have written the same values as the one before them.
pub fn corrections(recent: &[PastChange], now: Timestamp) -> impl Iterator<Item = &PastChange> {
    let repeats =
        recent.windows(2).filter(|pair| !pair[1].to.is_empty() && pair[0].to == pair[1].to);
    repeats.map(|pair| &pair[1]).filter(move |change| change.at.distance(now) < HOUR)
}

/// The first of the added values that an earlier change has removed.
fn restored_value<'v>(
    rtype: RecordType,
    added: &'v [String],
    earlier: &PastChange,
) -> Option<&'v String> {
    let form = |value: &String| comparison_form(rtype, value);
    added.iter().find(|value| earlier.from.iter().any(|removed| form(removed) == form(value)))
}

/// Checks only address records. In other content, an address is part of a text whose meaning only
/// the user knows.
fn addresses(effect: &PlanEffect, limits: &SafetyLimits) -> Result<(), SafetyRefusal> {
    let family = effect.key.rtype.family();
    let parsed = effect.added.iter().filter_map(|value| value.parse::<IpAddr>().ok());
    let mut of_type = parsed.filter(|address| Some(Family::of(*address)) == family);
    of_type.try_for_each(|address| {
        quorum::check_address(address, &limits.allow, &limits.deny)
            .map_err(|reason| SafetyRefusal::Address { address, why: reason })
    })
}

/// Adding a value without removing one is never refused, since that would leave the name without an
/// address.
fn flapping(
    effect: &PlanEffect,
    recent: &[PastChange],
    now: Timestamp,
    limits: &SafetyLimits,
) -> Result<(), SafetyRefusal> {
    if effect.removed.is_empty() {
        return Ok(());
    }
    for change in recent.iter().rev() {
        let age = change.at.distance(now);
        if let Some(value) = restored_value(effect.key.rtype, &effect.added, change)
            && age < limits.flap_window
        {
            return Err(SafetyRefusal::Flapping {
                value: value.clone(),
                wait: limits.flap_window.saturating_sub(age),
            });
        }
    }
    Ok(())
}

/// Writes that have kept the values, such as those of options, do not hold back a new value.
fn rate(
    effect: &PlanEffect,
    recent: &[PastChange],
    now: Timestamp,
    limits: &SafetyLimits,
) -> Result<(), SafetyRefusal> {
    let counted =
        recent.iter().filter(|change| effect.added.is_empty() || change.from != change.to);
    let mut ages: Vec<Duration> =
        counted.map(|change| change.at.distance(now)).filter(|age| *age < HOUR).collect();
    ages.sort_unstable();
    let Some(last_allowed) = limits.changes_per_hour.checked_sub(1) else {
        return Err(SafetyRefusal::Rate { limit: 0, wait: HOUR });
    };
    // The next change must wait until this one is older than an hour. Then fewer changes than the
    // limit remain.
    match ages.get(last_allowed) {
        Some(age) => Err(SafetyRefusal::Rate {
            limit: limits.changes_per_hour,
            wait: HOUR.saturating_sub(*age),
        }),
        None => Ok(()),
    }
}
