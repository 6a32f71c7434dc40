//! The state of updates at write-only providers: the last request, and when unchanged values are
//! sent again because another client may have updated the name.

use crate::Timestamp;
use crate::plan::{PushReason, RepeatCause};
use crate::record::RrSet;
use crate::saved_state::{AccountRrSetKey, SavedState, SettingsFingerprint};
#[cfg(feature = "serde")]
use crate::serialization::is_default;
use alloc::string::String;
use core::time::Duration;

/// The minimum time between two updates with unchanged values. Providers block clients
/// that send them too often.
pub const MIN_REPEAT_INTERVAL: Duration = Duration::from_hours(1);

/// The longest time between two updates that have no effect.
const MAX_REPEAT_INTERVAL: Duration = Duration::from_hours(24);

/// The last request for a record set at a provider whose records cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct LastPush {
    /// When it was sent.
    pub at: Timestamp,
    /// Whether its effect is known.
    #[cfg_attr(
        feature = "serde",
        serde(rename = "unclear", default, skip_serializing_if = "is_default", with = "unclear")
    )]
    pub outcome: PushCertainty,
}

/// Whether the effect of a request is known.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PushCertainty {
    /// It is known.
    #[default]
    Yes,
    /// The provider may or may not have accepted it.
    No,
}

/// Saved state has a flag for what is not known.
#[cfg(feature = "serde")]
mod unclear {
    use super::PushCertainty;
    use serde::{Deserialize, Deserializer, Serializer};

    #[expect(clippy::trivially_copy_pass_by_ref, reason = "the signature is serde's")]
    pub(super) fn serialize<S: Serializer>(
        outcome: &PushCertainty,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.serialize_bool(*outcome == PushCertainty::No)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<PushCertainty, D::Error> {
        Ok(if bool::deserialize(deserializer)? { PushCertainty::No } else { PushCertainty::Yes })
    }
}

/// What decides whether the same values are sent again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(from = "StoredRepeats", into = "StoredRepeats")
)]
pub struct PushRepeats {
    /// Whether the values must be sent again, for example because this machine has been offline
    /// since the last update.
    pub is_due: bool,
    /// When unchanged values were last sent.
    pub last: Option<Timestamp>,
    /// How often they were sent because the name servers returned other values, since those last
    /// returned the sent ones.
    pub without_effect: u32,
    /// Whether a provider that can list its records has accepted the creation of the set, and has
    /// never listed it. The set is then not created again.
    pub is_never_listed: bool,
}

/// The fields of [`PushRepeats`] in the state file.
#[cfg(feature = "serde")]
#[derive(Default, serde::Serialize, serde::Deserialize)]
#[serde(default)]
struct StoredRepeats {
    #[serde(skip_serializing_if = "is_default")]
    was_offline: bool,
    #[serde(skip_serializing_if = "is_default")]
    last: Option<Timestamp>,
    /// The largest number stands for a set that was never listed.
    #[serde(skip_serializing_if = "is_default")]
    without_effect: u32,
}

#[cfg(feature = "serde")]
impl From<PushRepeats> for StoredRepeats {
    fn from(repeats: PushRepeats) -> Self {
        let without_effect =
            if repeats.is_never_listed { u32::MAX } else { repeats.without_effect };
        Self { was_offline: repeats.is_due, last: repeats.last, without_effect }
    }
}

#[cfg(feature = "serde")]
impl From<StoredRepeats> for PushRepeats {
    fn from(stored: StoredRepeats) -> Self {
        let is_never_listed = stored.without_effect == u32::MAX;
        let without_effect = if is_never_listed { 0 } else { stored.without_effect };
        Self { is_due: stored.was_offline, last: stored.last, without_effect, is_never_listed }
    }
}

impl PushRepeats {
    /// Why unchanged values are sent again now. `None` if they are not. `is_overwritten` means that
    /// the name servers return other values.
    pub fn cause(&self, is_overwritten: bool, now: Timestamp) -> Option<RepeatCause> {
        let has_waited = |interval| self.last.is_none_or(|last| now.distance(last) >= interval);
        if self.is_due && has_waited(MIN_REPEAT_INTERVAL) {
            Some(RepeatCause::Outage)
        } else if is_overwritten && has_waited(self.correction_interval()) {
            Some(RepeatCause::Overwritten)
        } else {
            None
        }
    }

    /// The time until the next correction. It doubles with each one that has no effect.
    fn correction_interval(&self) -> Duration {
        let factor = 2_u32.saturating_pow(self.without_effect.saturating_sub(1));
        MIN_REPEAT_INTERVAL.saturating_mul(factor).min(MAX_REPEAT_INTERVAL)
    }

    fn note_accepted(&mut self, reason: &PushReason, now: Timestamp) {
        *self = match reason {
            PushReason::First | PushReason::Changed(_) => Self::default(),
            PushReason::Refresh(_) | PushReason::Repeat(..) => {
                let without_effect =
                    self.without_effect.saturating_add(u32::from(reason.is_correction()));
                Self { last: Some(now), without_effect, ..Self::default() }
            }
        };
    }
}

impl SavedState {
    /// The account that accepted the last published values; `None` if unknown.
    pub fn accepting_account(&self, key: &AccountRrSetKey) -> Option<SettingsFingerprint> {
        self.rrsets.get(key)?.taken_by
    }

    /// Notes the values after a push that `account` accepted. It cannot be checked whether another
    /// account has them too.
    pub fn note_accepted_push(
        &mut self,
        key: &AccountRrSetKey,
        values: &[String],
        now: Timestamp,
        account: SettingsFingerprint,
    ) {
        self.note_published(key, values, now);
        self.entry_mut(key).taken_by = Some(account);
    }

    /// Notes that a request is about to be sent to a provider whose records cannot be read. Until
    /// there is an answer, its effect is unknown.
    pub fn note_push(&mut self, key: &AccountRrSetKey, now: Timestamp) {
        self.entry_mut(key).sent = Some(LastPush { at: now, outcome: PushCertainty::No });
    }

    /// Notes that the last request was not sent after all. `earlier` is the request before it.
    pub fn note_push_not_sent(&mut self, key: &AccountRrSetKey, earlier: Option<LastPush>) {
        if let Some(entry) = self.rrsets.get_mut(key) {
            entry.sent = earlier;
        }
    }

    /// Notes that the last request was refused and therefore had no effect. If the effect of the
    /// `earlier` one is unknown, this stays so.
    pub fn note_push_refused(&mut self, key: &AccountRrSetKey, earlier: Option<LastPush>) {
        if let Some(sent) = self.rrsets.get_mut(key).and_then(|entry| entry.sent.as_mut()) {
            sent.outcome = earlier.map_or(PushCertainty::Yes, |earlier| earlier.outcome);
        }
    }

    /// Notes why an accepted request was sent. This determines when the same values may be sent
    /// again.
    pub fn note_push_reason(&mut self, key: &AccountRrSetKey, reason: &PushReason, now: Timestamp) {
        self.entry_mut(key).repeats.note_accepted(reason, now);
    }

    /// Notes that the values must be sent again, even if they stay the same. For example, another
    /// machine may have updated the name while this one was offline.
    pub fn note_repeat_due(&mut self, key: &AccountRrSetKey) {
        if let Some(entry) = self.rrsets.get_mut(key).filter(|entry| entry.sent.is_some()) {
            entry.repeats.is_due = true;
        }
    }

    /// Notes what the name servers return for a record of a write-only provider. If it contains the
    /// sent values, the last update had an effect.
    pub fn note_rrset_in_dns(&mut self, key: &AccountRrSetKey, in_dns: &RrSet) {
        if let Some(entry) =
            self.rrsets.get_mut(key).filter(|entry| in_dns.contains_all(&entry.published))
        {
            entry.repeats.without_effect = 0;
        }
    }

    /// Notes that a record no longer has the values that were sent. The time of that write stays,
    /// so the record is known to be empty, and not new.
    pub fn note_record_gone(&mut self, key: &AccountRrSetKey) {
        if let Some(entry) = self.rrsets.get_mut(key) {
            entry.published.clear();
            entry.left_over = None;
        }
        self.local.other_addresses.remove(key);
    }

    /// The last request for a record set.
    pub fn last_push(&self, key: &AccountRrSetKey) -> Option<LastPush> {
        self.rrsets.get(key)?.sent
    }

    /// Whether the provider may or may not have accepted the last request.
    pub fn has_unclear_push(&self, key: &AccountRrSetKey) -> bool {
        self.last_push(key).is_some_and(|push| push.outcome == PushCertainty::No)
    }

    /// The updates with unchanged values at a write-only provider.
    pub fn push_repeats(&self, key: &AccountRrSetKey) -> PushRepeats {
        self.rrsets.get(key).map_or_default(|entry| entry.repeats)
    }
}
