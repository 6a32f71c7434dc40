//! What a caller knows when it closes a check.

use dynflare_config::Settings;
use dynflare_core::Timestamp;
use dynflare_core::pacing::MonotonicTime;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::scheduler::CurrentTime;
use dynflare_core::scheduler::lease::LeaseRole;
use dynflare_engine::round::RoundOutcome;
use dynflare_messages::clean::Cleaner;
use dynflare_report::detection::DetectionReport;
use dynflare_report::event::RecordEvent;
use dynflare_report::status::DaemonProblem;
use std::collections::BTreeSet;
use std::sync::Arc;

/// What a round has found.
pub struct CheckFacts<'a> {
    /// The settings of the round, with the records of apps.
    pub settings: &'a Settings,
    /// Removes the secrets of these settings from texts.
    pub cleaner: &'a Cleaner,
    /// When the round began.
    pub started: Timestamp,
    /// When the check is closed.
    pub now: CurrentTime,
    /// Its votes.
    pub detections: &'a [Arc<DetectionReport>],
    /// The results of the records, as far as they have arrived. Those of a daemon get what it
    /// remembers from earlier rounds, such as the wait after a failure.
    pub records: &'a mut [RecordEvent],
}

/// Who closes a check.
#[derive(Clone, Copy)]
pub enum Closer<'a> {
    /// The daemon.
    Daemon {
        /// Without a lease, it is the writer.
        role: LeaseRole,
        /// How the results have reached it.
        arrival: ResultArrival<'a>,
    },
    /// `dynflare update`.
    Cron {
        /// Whether the next run will have the state of this one.
        has_state_file: bool,
        /// The platforms that did not answer in the search for apps.
        silent_platforms: &'a [DaemonProblem],
    },
    /// A task such as `dynflare add`.
    Task {
        /// The records that it has taken out of the configuration.
        removed: &'a BTreeSet<AccountRrSetKey>,
    },
}

/// How results reach the daemon.
#[derive(Clone, Copy)]
pub enum ResultArrival<'a> {
    /// A round has ended.
    EndOfRound {
        /// The indexes of its records. Those without a result have a slow provider.
        records: &'a [usize],
        /// Whether it has stopped asking for the address, because another round follows.
        was_interrupted: bool,
    },
    /// A slow provider has answered after the end of its round.
    Late,
}

impl<'a> CheckFacts<'a> {
    /// The facts of a process that ends after this round.
    pub fn of_single_round(
        settings: &'a Settings,
        cleaner: &'a Cleaner,
        round: &'a mut RoundOutcome,
        now: Timestamp,
    ) -> Self {
        let RoundOutcome { started, detections, records, .. } = round;
        let now = CurrentTime { at: MonotonicTime::START, wall: now };
        Self { settings, cleaner, started: *started, now, detections, records }
    }
}

impl Closer<'_> {
    /// Whether later checks continue with this state. Another replica may have its own, and without
    /// a state file, each run would find the same again.
    pub(crate) fn has_lasting_state(self) -> bool {
        match self {
            Self::Daemon { role, .. } => role == LeaseRole::Writer,
            Self::Cron { has_state_file, .. } => has_state_file,
            Self::Task { .. } => true,
        }
    }

    /// Whether another replica sends the notifications.
    pub(crate) fn is_standby(self) -> bool {
        matches!(self, Self::Daemon { role: LeaseRole::Standby, .. })
    }

    pub(crate) fn has_late_results(self) -> bool {
        matches!(self, Self::Daemon { arrival: ResultArrival::Late, .. })
    }
}
