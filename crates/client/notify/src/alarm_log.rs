//! What happens to the messages that need the user's action, on their way to each target. For
//! people, a recovery is treated like an alarm, because they would otherwise keep worrying.
//!
//! An alarm is missing from the moment it is queued, except during an attempt and after one that
//! may have succeeded. That includes those that a full queue drops, or that still wait at the end.

use crate::message::NotificationMessage;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;

/// The steps that [`MessageLosses`](crate::losses::MessageLosses) has not saved yet. Its clones
/// refer to the same list.
#[derive(Clone, Debug, Default)]
pub struct AlarmLog(Arc<Mutex<Vec<AlarmStep>>>);

#[derive(Debug)]
pub(super) struct AlarmStep {
    pub(super) target: Arc<str>,
    pub(super) message: Arc<NotificationMessage>,
    pub(super) state: AlarmState,
}

/// Whether a target has an alarm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AlarmState {
    /// Certainly not. Contains the wait that the target has asked for.
    Missing(Option<Duration>),
    /// Certainly not, because this machine is offline.
    Offline,
    /// It has or may have arrived.
    Sent,
}

impl AlarmLog {
    /// Notes the state of a message, if it is an alarm.
    pub(super) fn note(
        &self,
        target: &Arc<str>,
        message: &Arc<NotificationMessage>,
        state: AlarmState,
    ) {
        if message.is_urgent || message.essential_events().next().is_some() {
            let (target, message) = (Arc::clone(target), Arc::clone(message));
            self.0.lock().push(AlarmStep { target, message, state });
        }
    }

    /// Removes the steps, the oldest first.
    pub(super) fn take(&self) -> Vec<AlarmStep> {
        std::mem::take(&mut self.0.lock())
    }
}
