//! Lets episodes pass, and skips the middle of the long ones.

use super::referee::MessageReferee;
use crate::days::clock::{HOUR, MINUTE, Time};
use crate::days::home::{SimulatedHome, TICK};
use crate::days::program::Operation;
use crate::days::step::Step;

/// In longer episodes, the clock skips the middle.
const LONGEST_FULL_EPISODE: Time = 20 * MINUTE;

pub(super) type MessageHome<'a> = SimulatedHome<'a, MessageReferee>;

impl MessageHome<'_> {
    /// The messages that the phone has received since the last call.
    pub(super) fn take_messages(&mut self) -> Vec<String> {
        std::mem::take(&mut self.referee.phone)
    }

    /// Takes steps, and lets at least this time pass. It never skips the time of an alarm.
    pub(super) fn live_through(&mut self, steps: &[Step], duration: Time) {
        let end = self.now + duration;
        self.take(steps);

        if duration <= LONGEST_FULL_EPISODE {
            while self.now < end {
                self.tick();
            }
        } else {
            self.tick();
            self.wait_for_alarms();
            self.show_both_forms_of_status();

            self.now = self.now.max(end - TICK);
            self.tick();
            self.wait_for_alarms();
        }
        self.show_both_forms_of_status();
    }

    fn tick(&mut self) {
        self.pass(TICK);
        if self.day.operation == Operation::Daemon {
            self.show_status();
        }
    }

    fn wait_for_alarms(&mut self) {
        let limit = self.now + 2 * HOUR;
        while self.referee.expects_alarm() {
            assert!(self.now < limit, "the time for an alarm never ends");
            self.tick();
        }
    }

    fn show_both_forms_of_status(&mut self) {
        self.show_status();
        self.show_status_text();
    }
}
