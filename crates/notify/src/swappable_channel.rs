//! A channel that a new configuration can replace, even while a message waits for its next attempt.

use super::channel::{NotificationChannel, NotificationJob, NotificationResendEffect};
use super::settings::NotificationSettings;
use dynflare_core::fault::Fault;
use dynflare_net::{BoxFuture, Network};
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

/// A replaceable channel.
pub(super) struct SwappableChannel(Mutex<Arc<dyn NotificationChannel>>);

impl SwappableChannel {
    pub(super) fn new(channel: Box<dyn NotificationChannel>) -> Self {
        Self(Mutex::new(Arc::from(channel)))
    }

    /// Opens the channel again with these settings, for all further attempts.
    pub(super) fn replace(&self, settings: &NotificationSettings, network: &Network) {
        let channel = self.current().reopen(settings, network);
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Arc::from(channel);
    }

    fn current(&self) -> Arc<dyn NotificationChannel> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

impl fmt::Debug for SwappableChannel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SwappableChannel")
    }
}

impl NotificationChannel for Arc<SwappableChannel> {
    fn send<'a>(&'a self, job: &'a NotificationJob) -> BoxFuture<'a, Result<(), Fault>> {
        let channel = self.current();
        Box::pin(async move { channel.send(job).await })
    }

    fn resend_effect(&self, job: &NotificationJob) -> NotificationResendEffect {
        self.current().resend_effect(job)
    }
}
