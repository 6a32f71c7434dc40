//! A simulation of the scheduler and its environment, with random events.

mod healing;

use crate::laws::{Laws, PASSING, STAYING};
use crate::world::{Mood, REFUSAL_WAIT, Voice, When, World, line, start_waits, timed_wait};
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::desired::record_policy::CleanupPolicy;
use dynflare_core::failure::suspension::waits::WaitReason;
use dynflare_core::fault::FaultClass;
use dynflare_core::name::DomainName;
use dynflare_core::pacing::MonotonicTime;
use dynflare_core::pacing::random::Random;
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_core::scheduler::{
    AttemptOutcome, CalendarSchedule, CurrentTime, DaemonEvent, DetectionPath, ReadPolicy,
    RegularSchedule, RoundTrigger, ScheduledRecord, Scheduler, SchedulerAction, SchedulerSettings,
    SchedulerTiming,
};
use std::collections::BTreeMap;
use std::time::Duration;

const MINUTE: u64 = 60_000;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;

/// How often rounds and faults occur in a simulation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Habit {
    /// Hours between rounds and a few faults per day, so that many days can be simulated quickly.
    Calm,
    /// The intervals of the default configuration.
    Default,
    /// A fault every few minutes.
    Wild,
}

/// An event that the simulation has planned.
#[derive(Debug)]
enum Happening {
    RoundEnds,
    /// Results that providers return after the end of the round.
    Answered(Vec<(AccountRrSetKey, AttemptOutcome)>),
    Sighted(DetectionPath),
    Noticed(RoundTrigger),
    Loaded,
    Withdrawn,
    /// A random fault or user action.
    Turn,
    /// All faults end, without a notification.
    Mend,
    /// All faults end, and no others begin until all records are up to date.
    Heal,
    /// All records must be up to date.
    Converged,
}

/// A schedule with one round per day, a minute after midnight.
#[derive(Debug)]
struct Daily;

impl CalendarSchedule for Daily {
    fn next(&self, after: Timestamp) -> Option<Timestamp> {
        let day =
            after.plus(Duration::from_hours(24)).minus(Duration::from_mins(1)).as_secs() / 86_400;
        Some(Timestamp::from_secs(day * 86_400 + 60)).filter(|next| *next > after)
    }
}

/// The active round.
struct Running {
    records: Vec<(usize, ReadPolicy)>,
    /// Whether its detections were stopped early.
    stopped: bool,
    began: u64,
}

pub(crate) struct Walker {
    habit: Habit,
    scheduler: Scheduler,
    world: World,
    laws: Laws,
    random: Random,
    at: u64,
    /// The difference between the system time and the monotonic clock, in seconds.
    wall: Timestamp,
    agenda: BTreeMap<(u64, u64), Happening>,
    entries: u64,
    round: Option<Running>,
    /// The time at which the scheduler is stopped.
    stop: u64,
    /// When the faults ended, until all records are up to date.
    healed: Option<u64>,
    ended: bool,
}

impl Walker {
    pub(crate) fn new(habit: Habit, seed: u64) -> Self {
        let mut random = Random::new(seed);
        let wants = wants(habit, &mut random);
        let start = Timestamp::from_secs(1_750_000_000);
        let accounts: Vec<String> = ACCOUNTS.map(str::to_owned).to_vec();
        let mut world = World::new(&accounts);
        world.wish(&wants.records, &mut random);
        let now = CurrentTime { at: MonotonicTime::START, wall: start };
        Self {
            habit,
            scheduler: Scheduler::new(wants, now, seed),
            world,
            laws: Laws::default(),
            random,
            at: 0,
            wall: start,
            agenda: BTreeMap::new(),
            entries: 0,
            round: None,
            stop: 0,
            healed: None,
            ended: false,
        }
    }

    pub(crate) fn walk(mut self, days: u64) {
        self.stop = days * DAY + self.random.below(HOUR);
        self.plan(0, Happening::Turn);
        let mut stopped = false;
        while !self.ended {
            let due = self.scheduler.next_wake_up().map_or(u64::MAX, MonotonicTime::millis);
            let next = self.agenda.first_key_value().map_or(u64::MAX, |((at, _), _)| *at);
            if !stopped && self.stop <= due.min(next) {
                stopped = true;
                self.at = self.at.max(self.stop);
                if self.random.chance(1, 2) {
                    // The shutdown begins during a round.
                    self.on(DaemonEvent::Noticed(RoundTrigger::Kick));
                    self.at += self.random.below(200);
                    if self.random.chance(1, 2) {
                        // The round does not end by itself before the shutdown.
                        self.agenda
                            .retain(|_, happening| !matches!(happening, Happening::RoundEnds));
                    }
                }
                self.laws.stop(MonotonicTime::from_millis(self.at));
                self.on(DaemonEvent::Stop);
                continue;
            }
            assert!(due.min(next) < u64::MAX, "no further event is planned");
            if next <= due {
                let (_, happening) = self.agenda.pop_first().expect("there is one");
                self.at = self.at.max(next);
                self.happens(happening, stopped);
            } else {
                // A real timer fires slightly late.
                self.at = self.at.max(due) + self.random.below(3);
                self.on(DaemonEvent::Tick);
            }
        }
    }

    fn plan(&mut self, after: u64, happening: Happening) {
        self.entries += 1;
        self.agenda.insert((self.at + after, self.entries), happening);
    }

    fn now(&self) -> CurrentTime {
        CurrentTime {
            at: MonotonicTime::from_millis(self.at),
            wall: self.wall.plus(Duration::from_secs(self.at / 1_000)),
        }
    }

    fn on(&mut self, event: DaemonEvent) {
        if let DaemonEvent::Noticed(
            RoundTrigger::Interfaces
            | RoundTrigger::Resumed
            | RoundTrigger::ClockSet
            | RoundTrigger::Kick,
        ) = event
        {
            self.laws.noticed(MonotonicTime::from_millis(self.at));
        }
        let actions = self.scheduler.handle_event(self.now(), event);
        self.laws.step(&self.scheduler, &actions, MonotonicTime::from_millis(self.at));
        for action in actions {
            self.perform(action);
        }
    }

    fn perform(&mut self, action: SchedulerAction) {
        match action {
            SchedulerAction::Round { records, .. } => {
                self.world.begin();
                self.round = Some(Running { records, stopped: false, began: self.at });
                // One round in 3,000 never ends by itself.
                if self.healed.is_some() || !self.random.chance(1, 3_000) {
                    let lasts = 100
                        + self.random.below(if self.random.clone().chance(1, 20) {
                            60_000
                        } else {
                            3_000
                        });
                    self.plan(lasts, Happening::RoundEnds);
                }
            }
            SchedulerAction::StopAsking => {
                if let Some(round) = &mut self.round {
                    round.stopped = true;
                }
            }
            SchedulerAction::DropRound => {
                self.round = None;
                self.agenda.retain(|_, happening| !matches!(happening, Happening::RoundEnds));
            }
            SchedulerAction::Ask(line) => {
                let after = 20 + self.random.below(3_000);
                self.plan(after, Happening::Sighted(line));
            }
            SchedulerAction::Load => self.plan(5, Happening::Loaded),
            SchedulerAction::Withdraw => {
                let after = self.random.below(4_000);
                self.plan(after, Happening::Withdrawn);
            }
            SchedulerAction::Tell(_) => {}
            SchedulerAction::End => self.ended = true,
        }
    }

    fn happens(&mut self, happening: Happening, stopped: bool) {
        match happening {
            Happening::RoundEnds => self.round_ends(),
            Happening::Answered(late) => self.answered(&late),
            Happening::Sighted(line) => {
                let address = self.world.witness(&line);
                self.on(DaemonEvent::Sighted(line, address));
            }
            Happening::Noticed(notice) => self.on(DaemonEvent::Noticed(notice)),
            Happening::Loaded => self.loaded(),
            Happening::Withdrawn => self.on(DaemonEvent::Withdrawn),
            Happening::Turn if stopped => {}
            Happening::Turn => self.turn(),
            Happening::Mend => self.world.heal(),
            Happening::Heal => self.heal(),
            Happening::Converged => self.converged(),
        }
    }

    fn round_ends(&mut self) {
        let Some(Running { records, stopped, began }) = self.round.take() else { return };
        let wants = &self.scheduler.settings().records;
        let CurrentTime { at, wall } = self.now();
        let healed = self.healed.is_some_and(|healed| healed <= began);
        let when = When { at, wall, stopped, healed: self.healed.is_some() };
        let mut report = self.world.round(&records, wants, when, &mut self.random);
        let late = if self.healed.is_none() && self.random.chance(1, 50) {
            let account =
                ACCOUNTS[usize::try_from(self.random.below(ACCOUNTS.len() as u64)).expect("small")];
            let late = report
                .endings
                .iter_mut()
                .filter(|(record, _)| wants[*record].place.account == account);
            let late = late.map(|(record, ending)| {
                (
                    wants[*record].place.clone(),
                    std::mem::replace(ending, AttemptOutcome::Unanswered),
                )
            });
            late.collect()
        } else {
            Vec::new()
        };
        start_waits(&mut report.endings, wall);
        self.laws.report(&report, wants, (at, stopped));
        if healed && !stopped {
            self.one_round_is_enough(&report);
        }
        self.on(DaemonEvent::RoundEnded(report));
        if !late.is_empty() {
            let after = self.random.below(MINUTE);
            self.plan(after, Happening::Answered(late));
        }
    }

    fn answered(&mut self, late: &[(AccountRrSetKey, AttemptOutcome)]) {
        let wants = &self.scheduler.settings().records;
        let position =
            |place: &AccountRrSetKey| wants.iter().position(|scheduled| scheduled.place == *place);
        let mut endings: Vec<_> =
            late.iter().filter_map(|(place, ending)| Some((position(place)?, *ending))).collect();
        start_waits(&mut endings, self.now().wall);
        self.laws.answered(&endings, wants, MonotonicTime::from_millis(self.at));
        self.on(DaemonEvent::Answered(endings));
    }

    fn loaded(&mut self) {
        if self.healed.is_none() && self.random.chance(1, 3) {
            let line = self.random.below(3);
            self.on(DaemonEvent::Loaded(Err(format!("line {line} is wrong"))));
            return;
        }
        let wants = wants(self.habit, &mut self.random);
        self.laws.reloaded(&wants.records);
        if self.healed.is_some() && matches!(wants.timing.regular, RegularSchedule::EventsOnly) {
            self.addresses_come_back();
        }
        self.world.wish(&wants.records, &mut self.random);
        self.on(DaemonEvent::Loaded(Ok(Box::new(wants))));
        if self.healed.is_some() {
            // The time until all records must be up to date starts again.
            self.agenda.retain(|_, happening| !matches!(happening, Happening::Converged));
            self.waits();
        }
    }

    /// Causes a random fault or user action.
    fn turn(&mut self) {
        let pause = match self.habit {
            Habit::Calm => 8 * HOUR,
            Habit::Default => 2 * HOUR,
            Habit::Wild => 4 * MINUTE,
        };
        if self.random.chance(1, if self.habit == Habit::Wild { 200 } else { 8 }) {
            let after = self.random.below(pause);
            self.plan(after, Happening::Heal);
            return;
        }
        let after = 1 + self.random.below(2 * pause);
        self.plan(after, Happening::Turn);
        if self.habit == Habit::Calm {
            let after = self.random.below(20 * MINUTE);
            self.plan(after, Happening::Mend);
        }
        let family = if self.random.chance(1, 2) { Family::V4 } else { Family::V6 };
        let at = line(family);
        match self.random.below(18) {
            0 | 1 => {
                self.world.renumber(&at);
                self.told_of_change(&at);
            }
            2 => self.sources(&at),
            3 => self.world.sides.get_mut(&at).expect("a line").witness = self.voice(),
            4 => self.world.offline = true,
            5 => {
                self.world.offline = false;
                self.on(DaemonEvent::Noticed(RoundTrigger::Interfaces));
            }
            6 | 7 => self.provider(),
            8 => {
                // During a suspend, the monotonic clock stops.
                self.wall = self.wall.plus(Duration::from_secs(self.random.below(12 * 3_600)));
                self.on(DaemonEvent::Noticed(RoundTrigger::Resumed));
            }
            9 => {
                let years = 10 * 365 * 86_400;
                self.wall = if self.random.chance(1, 2) {
                    self.wall.plus(Duration::from_secs(self.random.below(years)))
                } else {
                    self.wall.minus(Duration::from_secs(self.random.below(years)))
                };
                self.on(DaemonEvent::Noticed(RoundTrigger::ClockSet));
            }
            10 => self.on(DaemonEvent::ConfigChanged),
            11 => self.flood(RoundTrigger::Kick, 5),
            12 => self.flood(RoundTrigger::Interfaces, 200),
            13 => {
                let address = self.world.witness(&at);
                self.flood(RoundTrigger::Router(address), 50);
            }
            14 => self.flood(RoundTrigger::Router(None), 50),
            15 | 16 => {
                let gone = self.world.sides[&at].gone;
                self.world.come_or_go(&at, !gone);
                self.told_of_change(&at);
            }
            _ => {
                let record = self.random.below(self.scheduler.settings().records.len() as u64);
                let place = self.scheduler.settings().records
                    [usize::try_from(record).expect("small")]
                .place
                .clone();
                self.world.drift(&place);
            }
        }
    }

    fn told_of_change(&mut self, at: &DetectionPath) {
        let events_only =
            matches!(self.scheduler.settings().timing.regular, RegularSchedule::EventsOnly);
        match self.random.below(if events_only { 2 } else { 4 }) {
            0 => self.on(DaemonEvent::Noticed(RoundTrigger::Interfaces)),
            1 => self.on(DaemonEvent::Noticed(RoundTrigger::Router(None))),
            2 => {
                let address = self.world.witness(at);
                self.on(DaemonEvent::Sighted(at.clone(), address));
            }
            _ => {}
        }
    }

    fn voice(&mut self) -> Voice {
        [Voice::True, Voice::Silent, Voice::Lies]
            [usize::try_from(self.random.below(3)).expect("small")]
    }

    /// Makes some sources fail, and at most two return a wrong address.
    fn sources(&mut self, at: &DetectionPath) {
        let mut voices = [Voice::True; 5];
        for voice in &mut voices {
            *voice = self.voice();
        }
        for liar in voices.iter_mut().filter(|voice| **voice == Voice::Lies).skip(2) {
            *liar = Voice::True;
        }
        self.world.sides.get_mut(at).expect("a line").operators = voices;
    }

    fn provider(&mut self) {
        let pick = |random: &mut Random, of: &[FaultClass]| {
            of[usize::try_from(random.below(of.len() as u64)).expect("small")]
        };
        let mood = match self.random.below(8) {
            0 | 1 => Mood::Fails(pick(&mut self.random, &PASSING)),
            2 => Mood::Fails(pick(&mut self.random, &STAYING)),
            3 => Mood::Fails(FaultClass::Barred),
            4 => Mood::Mute,
            5 => Mood::Limits(1 + self.random.below(7_200)),
            6 => Mood::Held(match self.random.below(4) {
                0 => AttemptOutcome::Guarded(None),
                1 => {
                    AttemptOutcome::Guarded(Some(Duration::from_secs(1 + self.random.below(3_600))))
                }
                _ => AttemptOutcome::Refused(timed_wait(REFUSAL_WAIT, WaitReason::Failure)),
            }),
            _ => Mood::Fine,
        };
        let account =
            ACCOUNTS[usize::try_from(self.random.below(ACCOUNTS.len() as u64)).expect("small")];
        self.world.moods.insert(account.to_owned(), mood);
    }

    /// Plans up to `most` further triggers in quick succession, over seconds or minutes.
    fn flood(&mut self, notice: RoundTrigger, most: u64) {
        let gap = if self.random.chance(1, 2) { 300 } else { 3_000 };
        let mut after = 0;
        for _ in 0..=self.random.below(most) {
            after += self.random.below(gap);
            self.plan(after, Happening::Noticed(notice));
        }
    }
}

const ACCOUNTS: [&str; 3] = ["one", "two", "three"];

/// A random configuration.
fn wants(habit: Habit, random: &mut Random) -> SchedulerSettings {
    let v4 = || line(Family::V4);
    let v6 = || line(Family::V6);
    let records = (0..=random.below(5)).map(|number| {
        let name = DomainName::parse(&format!("host{number}.example.org")).expect("a name");
        let account = ACCOUNTS[usize::try_from(number).expect("small") % ACCOUNTS.len()];
        let (rtype, lines) = match random.below(3) {
            0 => (RecordType::A, [v4()].into()),
            1 => (RecordType::Aaaa, [v6()].into()),
            _ => (RecordType::Txt, [v4(), v6()].into()),
        };
        ScheduledRecord {
            place: AccountRrSetKey { account: account.to_owned(), key: RrSetKey { name, rtype } },
            lines,
            together: false,
        }
    });
    let records = records.collect();
    let hours = |hours: u64| Duration::from_secs(hours * 3_600);
    let (regular, sentinel) = match (habit, random.below(6)) {
        (Habit::Default | Habit::Wild, _) => {
            (RegularSchedule::Every(Duration::from_secs(300)), Some(Duration::from_secs(30)))
        }
        (Habit::Calm, 0) => (RegularSchedule::EventsOnly, None),
        (Habit::Calm, 1) => (RegularSchedule::Times(Box::new(Daily)), Some(hours(2))),
        (Habit::Calm, 2) => (RegularSchedule::Every(hours(1)), None),
        (Habit::Calm, _) => (RegularSchedule::Every(hours(3)), Some(hours(1))),
    };
    let timing = SchedulerTiming {
        regular,
        audit: hours(1),
        sentinel,
        failing_after: 1 + u32::try_from(random.below(4)).expect("small"),
        on_stop: if random.chance(1, 2) { CleanupPolicy::Keep } else { CleanupPolicy::Delete },
    };
    SchedulerSettings { records, timing }
}
