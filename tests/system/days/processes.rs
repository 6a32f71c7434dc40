//! Lets daemons and commands work side by side, in a day that passes in steps.
//!
//! The daemon varies its intervals at random, and each build draws other numbers. So the clock
//! jumps in steps that are longer than any such interval, and each step has one regular check.
//! A shorter interval therefore goes unnoticed.

use super::clock::{MINUTE, SECOND, SteppedProcess, Time, format_time};
use super::program::Installation;
use super::providers::Providers;
use super::servers::{ServerEvent, Servers};
use dynflare_testkit::deadline::LoopDeadline;
use std::collections::BTreeMap;
use std::rc::Rc;

pub(super) const STEP: Time = 10 * MINUTE;

/// How long all timers run after a check, so that its notifications arrive.
pub(super) const CHECK_TIME: Time = 20 * SECOND;

/// How long all timers run after an event, so that the daemon notices it before its next check.
/// The limit of pings per minute has recovered by then, and two events still end before that check.
pub(super) const EVENT_TIME: Time = 100 * SECOND;

/// The longest time that a command may take.
const COMMAND_TIME: Time = MINUTE;

pub(super) trait ServerObserver {
    /// `providers` have already processed the event.
    fn note_server_event(&mut self, event: ServerEvent, now: Time, providers: &Providers);
}

pub(super) struct DayProcesses<O> {
    pub(super) now: Time,
    pub(super) servers: Servers,
    pub(super) observer: O,
    /// The caller chooses their numbers.
    daemons: BTreeMap<usize, (SteppedProcess, Rc<Installation>)>,
}

impl<O: ServerObserver> DayProcesses<O> {
    pub(super) fn new(servers: Servers, observer: O) -> Self {
        Self { now: 0, servers, observer, daemons: BTreeMap::new() }
    }

    pub(super) fn daemon(&self, number: usize) -> Option<&SteppedProcess> {
        self.daemons.get(&number).map(|(daemon, _)| daemon)
    }

    pub(super) fn add_daemon(
        &mut self,
        number: usize,
        daemon: SteppedProcess,
        installation: Rc<Installation>,
    ) {
        self.daemons.insert(number, (daemon, installation));
    }

    /// Returns its exit code, or `None` if there is no such daemon.
    pub(super) fn stop_daemon(&mut self, number: usize) -> Option<i32> {
        let (daemon, _) = self.daemons.remove(&number)?;
        daemon.terminate();
        Some(self.wait_for_end(daemon))
    }

    /// Ends a daemon as a power cut does.
    pub(super) fn kill_daemon(&mut self, number: usize) {
        self.daemons.remove(&number);
    }

    /// Lets all timers of the daemons run for this time.
    pub(super) fn wait(&mut self, duration: Time) {
        let end = self.now + duration;
        while self.now < end {
            self.now = self.work(None).map_or(end, |next_timer| next_timer.min(end));
        }
    }

    /// Returns the exit code.
    pub(super) fn wait_for_end(&mut self, mut process: SteppedProcess) -> i32 {
        let limit = self.now + COMMAND_TIME;
        while let Some(next_timer) = self.work(Some(&mut process)) {
            assert!(next_timer < limit, "the program does not end at {}", format_time(self.now));
            self.now = next_timer;
        }

        let status = process.exit_status();
        status.code().unwrap_or_else(|| panic!("{status}"))
    }

    /// Lets the daemons and a command work until all of them rest. Returns the time of their next
    /// timer, or `None` if the command has ended.
    pub(super) fn work(&mut self, mut command: Option<&mut SteppedProcess>) -> Option<Time> {
        let Self { now, servers, observer, daemons } = self;
        let mut serve = || {
            servers
                .serve(*now, |event, providers| observer.note_server_event(event, *now, providers))
        };
        let deadline = LoopDeadline::start();
        loop {
            deadline.check();
            let mut next_timer = Time::MAX;
            let mut has_worked = false;
            let mut work = |process: &mut SteppedProcess| {
                let count = process.work_count();
                next_timer = next_timer.min(process.work(*now, &mut serve)?);
                has_worked |= process.work_count() > count;
                Some(())
            };

            for (daemon, installation) in daemons.values_mut() {
                assert!(work(daemon).is_some(), "the daemon has ended: {}", installation.errors());
            }
            if let Some(command) = &mut command {
                work(command)?;
            }
            if !has_worked {
                return Some(next_timer);
            }
        }
    }
}
