//! Interrupts the detections of a round when their results are no longer needed.

use std::future::pending;
use tokio::sync::watch;

/// Interrupts the detections of one round.
#[derive(Debug)]
pub struct Interrupter(watch::Sender<bool>);

impl Interrupter {
    /// Ends the detections. Running writes are completed. Addresses without a result stay unknown.
    pub fn interrupt(&self) {
        self.0.send_replace(true);
    }
}

/// The receiver for a round.
#[derive(Clone, Debug)]
pub struct Interrupt(Option<watch::Receiver<bool>>);

impl Interrupt {
    /// A receiver for a round that is never interrupted.
    pub fn never() -> Self {
        Self(None)
    }

    /// Creates a connected pair.
    pub fn new() -> (Interrupter, Self) {
        let (sender, receiver) = watch::channel(false);
        (Interrupter(sender), Self(Some(receiver)))
    }

    /// Waits until the round is interrupted.
    pub async fn wait(mut self) {
        if let Some(receiver) = &mut self.0
            && receiver.wait_for(|interrupted| *interrupted).await.is_ok()
        {
            return;
        }
        // The round cannot be interrupted.
        pending::<()>().await;
    }
}
