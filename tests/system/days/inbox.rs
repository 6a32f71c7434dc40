//! Collects the notifications for tests that compare them with a list.

use super::clock::Time;
use super::providers::Providers;
use super::referee::{Observation, Referee};
use super::servers::ServerEvent;
use serde_json::Value;

/// The messages that have arrived, with their times.
#[derive(Default)]
pub(super) struct Inbox(pub(super) Vec<(Time, Value)>);

impl Referee for Inbox {
    fn observe(&mut self, observation: Observation, now: Time, _: &Providers) {
        if let Observation::Server(ServerEvent::Notification(body)) = observation {
            self.0.push((now, serde_json::from_str(body).expect("JSON")));
        }
    }
}
