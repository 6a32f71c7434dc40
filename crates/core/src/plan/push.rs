//! Plans for write-only providers. Their records cannot be read, so the plan compares the desired
//! values with the saved state.

use crate::Timestamp;
use crate::desired::DesiredRrSet;
use crate::record::{RrSetKey, comparison_form};
use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

/// Whether values must be written again although they have not changed. Some providers delete names
/// that are not refreshed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RefreshState {
    /// They must be written again.
    Due,
    /// They need not be written again.
    NotDue,
}

impl RefreshState {
    /// Whether a refresh is due. `after` is the configured interval, and `written` the time of the
    /// last write. If that is unknown or in the future (the clock was set back), a refresh is due,
    /// which costs at most one unnecessary write.
    pub fn of(after: Option<Duration>, written: Option<Timestamp>, now: Timestamp) -> Self {
        let Some(after) = after else { return Self::NotDue };
        match written.and_then(|written| now.checked_since(written)) {
            Some(age) if age < after => Self::NotDue,
            Some(_) | None => Self::Due,
        }
    }
}

/// The only change at a write-only provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PushStep {
    /// The name and type.
    pub key: RrSetKey,
    /// The new values in presentation form, in order.
    pub values: Vec<String>,
    /// Why the push is sent.
    pub reason: PushReason,
}

/// Why a push is sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PushReason {
    /// There is no known earlier push.
    First,
    /// The last push had other values.
    Changed(Vec<String>),
    /// The last push had the same values, but is too old.
    Refresh(Vec<String>),
    /// The last push had the same values, but may not be in effect.
    Repeat(Vec<String>, RepeatCause),
}

/// Why the last push may not be in effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RepeatCause {
    /// It is unknown whether the provider accepted it.
    Unclear,
    /// This machine was offline, and another one may have updated the name.
    Outage,
    /// The name servers return other values.
    Overwritten,
}

impl PushReason {
    /// Whether the push is not urgent, because the provider has accepted the same values before.
    pub fn can_wait(&self) -> bool {
        matches!(self, Self::Repeat(_, RepeatCause::Outage | RepeatCause::Overwritten))
    }

    /// Whether the push replaces the values of another client.
    pub fn is_correction(&self) -> bool {
        matches!(self, Self::Repeat(_, RepeatCause::Overwritten))
    }

    /// The values of the last push.
    pub fn previous_values(&self) -> &[String] {
        match self {
            Self::First => &[],
            Self::Changed(before) | Self::Refresh(before) | Self::Repeat(before, _) => before,
        }
    }
}

/// Plans the push from the remembered values to `desired`, if one is needed. If the saved state was
/// lost, there is at most one unnecessary push. If nothing was pushed, nothing is deleted.
pub fn plan_push(
    desired: &DesiredRrSet,
    remembered: Option<&[String]>,
    refresh: RefreshState,
) -> Option<PushStep> {
    let reason = match remembered {
        None | Some([]) if desired.values.is_empty() => return None,
        None => PushReason::First,
        Some(before) if !is_same(desired, before) => PushReason::Changed(before.to_vec()),
        Some(before) => match refresh {
            RefreshState::Due => PushReason::Refresh(before.to_vec()),
            RefreshState::NotDue => return None,
        },
    };
    Some(PushStep { key: desired.key.clone(), values: desired.values.clone(), reason })
}

/// Plans a push although the remembered values equal the desired ones.
pub fn plan_forced_push(
    desired: &DesiredRrSet,
    remembered: Option<&[String]>,
    cause: RepeatCause,
) -> PushStep {
    let reason = match remembered {
        None => PushReason::First,
        Some(before) if is_same(desired, before) => PushReason::Repeat(before.to_vec(), cause),
        Some(before) => PushReason::Changed(before.to_vec()),
    };
    PushStep { key: desired.key.clone(), values: desired.values.clone(), reason }
}

impl PushStep {
    /// Whether the values equal those of the last push.
    pub fn is_refresh(&self) -> bool {
        matches!(self.reason, PushReason::Refresh(_) | PushReason::Repeat(..))
    }
}

fn is_same(desired: &DesiredRrSet, before: &[String]) -> bool {
    let comparable = |values: &[String]| -> BTreeSet<String> {
        values.iter().map(|value| comparison_form(desired.key.rtype, value)).collect()
    };
    comparable(&desired.values) == comparable(before)
}
