//! Simulates the environment of the scheduler: the addresses of this machine, the sources that
//! report them, the providers with their records, and the faults of all of these.

use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::desired::record_policy::{CleanupPolicy, RecordPolicy};
use dynflare_core::failure::suspension::waits::{Wait, WaitReason};
use dynflare_core::fault::{FaultClass, RetryCondition};
use dynflare_core::pacing::random::Random;
use dynflare_core::pacing::{MonotonicTime, RequestBudget};
use dynflare_core::plan::RefreshState;
use dynflare_core::quorum::{Ballot, Opinion, QuorumOutcome, QuorumRules, count_votes};
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_core::scheduler::{
    AttemptOutcome, DetectionPath, ReadPolicy, RoundReport, ScheduledRecord, WaitOutcome,
};
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::Duration;

/// How an operator or a witness answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Voice {
    True,
    Silent,
    /// It returns a wrong address, the same as all others that do.
    Lies,
}

/// How a provider reacts to requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mood {
    Fine,
    /// It returns a fault of this class.
    Fails(FaultClass),
    /// It writes the record, but its answer is lost.
    Mute,
    /// It rejects every request and asks the client to wait for this number of seconds.
    Limits(u64),
    /// A safety check or the existing records prevent the update.
    Held(AttemptOutcome),
}

/// The address of this machine on one detection path, and the sources that report it.
#[derive(Clone, Debug)]
pub(crate) struct Side {
    pub(crate) truth: u32,
    /// All addresses since the start of the active round.
    since_round: BTreeSet<u32>,
    /// Whether there is no address. A local source reports this reliably.
    pub(crate) gone: bool,
    /// Whether there was an address, and whether there was none, since the start of the active
    /// round.
    been: [bool; 2],
    pub(crate) operators: [Voice; 5],
    pub(crate) witness: Voice,
}

/// The values of a record at its provider, and what the scheduler's caller remembers about it.
#[derive(Clone, Debug, Default)]
struct Held {
    published: Option<Vec<IpAddr>>,
    found_right: Option<Vec<IpAddr>>,
    /// When it was last written, in system time.
    written: Option<Timestamp>,
    /// The number of successive rounds that found no address.
    looks: u32,
}

/// The end of a round.
#[derive(Clone, Copy, Debug)]
pub(crate) struct When {
    pub(crate) at: MonotonicTime,
    pub(crate) wall: Timestamp,
    /// Whether its detections were stopped early.
    pub(crate) stopped: bool,
    /// Whether all faults have ended.
    pub(crate) healed: bool,
}

pub(crate) struct World {
    pub(crate) sides: BTreeMap<DetectionPath, Side>,
    pub(crate) moods: BTreeMap<String, Mood>,
    held: BTreeMap<AccountRrSetKey, Held>,
    conditions: BTreeMap<AccountRrSetKey, RecordPolicy>,
    /// The saved state, which is only used for the time without an address.
    memory: SavedState,
    budgets: BTreeMap<String, RequestBudget>,
    pub(crate) offline: bool,
    next_address: u32,
}

pub(crate) fn line(family: Family) -> DetectionPath {
    DetectionPath { family, uplink: None }
}

fn address(family: Family, number: u32) -> IpAddr {
    match family {
        Family::V4 => Ipv4Addr::from(0xcb00_7100 | (number & 0xff)).into(),
        Family::V6 => Ipv6Addr::from(0x2001_0db8 << 96 | u128::from(number)).into(),
    }
}

/// The number of the wrong address. No correct address has it.
const LIE: u32 = 255;

impl World {
    pub(crate) fn new(accounts: &[String]) -> Self {
        let side = || Side {
            truth: 1,
            since_round: [1].into(),
            gone: false,
            been: [true, false],
            operators: [Voice::True; 5],
            witness: Voice::True,
        };
        Self {
            sides: [Family::V4, Family::V6].map(|family| (line(family), side())).into(),
            moods: accounts.iter().map(|account| (account.clone(), Mood::Fine)).collect(),
            held: BTreeMap::new(),
            conditions: BTreeMap::new(),
            memory: SavedState::default(),
            // Cloudflare's limit: 1,200 requests in five minutes.
            budgets: accounts
                .iter()
                .map(|account| {
                    (account.clone(), RequestBudget::new(1_200, Duration::from_secs(300)))
                })
                .collect(),
            offline: false,
            next_address: 1,
        }
    }

    /// Changes the address on a detection path.
    pub(crate) fn renumber(&mut self, line: &DetectionPath) {
        self.next_address = self.next_address % 200 + 1;
        let side = self.sides.get_mut(line).expect("a known line");
        side.truth = self.next_address;
        side.since_round.insert(side.truth);
    }

    /// Chooses random policies for these records.
    pub(crate) fn wish(&mut self, wants: &[ScheduledRecord], random: &mut Random) {
        for scheduled in wants {
            let hour = Duration::from_hours(1);
            let grace =
                [Duration::ZERO, hour / 6, hour][usize::try_from(random.below(3)).expect("small")];
            let refresh_after = [None, Some(hour), Some(7 * 24 * hour)]
                [usize::try_from(random.below(3)).expect("small")];
            let on_no_address =
                if random.chance(1, 2) { CleanupPolicy::Keep } else { CleanupPolicy::Delete };
            let conditions =
                RecordPolicy { on_no_address, grace, refresh_after, ..RecordPolicy::default() };
            self.conditions.insert(scheduled.place.clone(), conditions);
        }
    }

    /// Removes or restores the address on a detection path.
    pub(crate) fn come_or_go(&mut self, line: &DetectionPath, gone: bool) {
        let side = self.sides.get_mut(line).expect("a known line");
        side.gone = gone;
        side.been[usize::from(gone)] = true;
    }

    /// The age of a record's values and the age at which they must be written again, in seconds.
    /// `None` if they are not written again.
    pub(crate) fn age(&self, scheduled: &ScheduledRecord, wall: Timestamp) -> Option<(u64, u64)> {
        let after = self.conditions.get(&scheduled.place)?.refresh_after?;
        let held = self.held.get(&scheduled.place).filter(|held| held.published.is_some())?;
        Some((
            held.written.map_or(u64::MAX, |written| wall.since(written).as_secs()),
            after.as_secs(),
        ))
    }

    /// Another client changes the record at its provider.
    pub(crate) fn drift(&mut self, place: &AccountRrSetKey) {
        self.held.entry(place.clone()).or_default().published = None;
    }

    /// Ends all faults of sources and providers.
    pub(crate) fn heal(&mut self) {
        self.offline = false;
        for side in self.sides.values_mut() {
            side.operators = [Voice::True; 5];
            side.witness = Voice::True;
        }
        self.moods.values_mut().for_each(|mood| *mood = Mood::Fine);
    }

    /// Whether a record has the correct values.
    pub(crate) fn is_right(&self, scheduled: &ScheduledRecord) -> bool {
        if scheduled.lines.iter().any(|line| self.sides[line].gone) {
            let published =
                self.held.get(&scheduled.place).is_some_and(|held| held.published.is_some());
            return self.conditions[&scheduled.place].on_no_address == CleanupPolicy::Keep
                || !published;
        }
        let truth: Vec<IpAddr> = scheduled
            .lines
            .iter()
            .map(|line| address(line.family, self.sides[line].truth))
            .collect();
        self.held.get(&scheduled.place).is_some_and(|held| held.published == Some(truth))
    }

    /// The address that the witness of a detection path reports.
    pub(crate) fn witness(&self, line: &DetectionPath) -> Option<IpAddr> {
        let side = &self.sides[line];
        match side.witness {
            _ if self.offline || side.gone => None,
            Voice::Silent => None,
            Voice::True => Some(address(line.family, side.truth)),
            Voice::Lies => Some(address(line.family, LIE)),
        }
    }

    /// Notes the start of a round.
    pub(crate) fn begin(&mut self) {
        for side in self.sides.values_mut() {
            side.since_round = [side.truth].into();
            side.been = [!side.gone, side.gone];
        }
    }

    /// The result of a detection. The votes are counted by the function that Dynflare uses.
    fn agree(&self, line: &DetectionPath, random: &mut Random) -> Option<Opinion> {
        let side = &self.sides[line];
        // A source that was asked before a change may have seen the previous state.
        if if side.been == [true, true] { random.chance(1, 2) } else { side.gone } {
            return Some(Opinion::NoAddress);
        }
        let old = side.since_round.iter().next().copied().unwrap_or(side.truth);
        let ballot = |(operator, voice): (usize, &Voice)| {
            // A source that was asked before a change returns the previous address.
            let answer = if random.chance(1, 2) { old } else { side.truth };
            let answer = match voice {
                Voice::True => answer,
                Voice::Lies => LIE,
                Voice::Silent => return None,
            };
            Some(Ballot {
                operator,
                source: operator,
                opinion: Opinion::Address(address(line.family, answer)),
            })
        };
        if self.offline {
            return None;
        }
        let ballots: Vec<Ballot> = side.operators.iter().enumerate().filter_map(ballot).collect();
        match count_votes(&ballots, &QuorumRules::default()) {
            QuorumOutcome::Agreed(Opinion::Address(agreed)) => Some(Opinion::Address(agreed)),
            _ => None,
        }
    }

    /// Runs a round. Asserts that an agreed address was correct at some time during the round, and
    /// that no other address is written.
    pub(crate) fn round(
        &mut self,
        records: &[(usize, ReadPolicy)],
        wants: &[ScheduledRecord],
        when: When,
        random: &mut Random,
    ) -> RoundReport {
        let lines: BTreeSet<&DetectionPath> =
            records.iter().flat_map(|(record, _)| &wants[*record].lines).collect();
        let mut agreed: BTreeMap<DetectionPath, Opinion> = BTreeMap::new();
        for line in lines {
            let cut_off = when.stopped && random.chance(1, 2);
            let found = if cut_off { None } else { self.agree(line, random) };
            if let Some(found) = found {
                let side = &self.sides[line];
                let is_true = match found {
                    Opinion::Address(found) => {
                        side.since_round.iter().any(|number| address(line.family, *number) == found)
                    }
                    Opinion::NoAddress => side.been[1],
                };
                assert!(is_true, "two wrong answers of five were accepted");
                agreed.insert(line.clone(), found);
            }
        }
        let mut endings = Vec::new();
        for (record, look) in records {
            if when.healed || !random.chance(1, 5_000) {
                endings.push((*record, self.settle(&wants[*record], *look, &agreed, when)));
            }
        }
        RoundReport { endings, agreed: agreed.into_iter().collect() }
    }

    /// The desired values of a record: none if its address has been missing for the grace period.
    fn desire(
        &mut self,
        scheduled: &ScheduledRecord,
        agreed: &BTreeMap<DetectionPath, Opinion>,
        wall: Timestamp,
    ) -> Result<Option<Vec<IpAddr>>, AttemptOutcome> {
        let known: Option<Vec<Opinion>> =
            scheduled.lines.iter().map(|line| agreed.get(line).copied()).collect();
        let addresses = |known: Vec<Opinion>| {
            let address = |one: Opinion| match one {
                Opinion::Address(address) => Some(address),
                Opinion::NoAddress => None,
            };
            known.into_iter().map(address).collect::<Option<Vec<IpAddr>>>()
        };
        let held = self.held.entry(scheduled.place.clone()).or_default();
        let conditions = self.conditions[&scheduled.place];
        let without = if held.published.is_some() {
            AttemptOutcome::LeftOver
        } else {
            AttemptOutcome::Absent
        };
        match known.map(addresses) {
            None => {
                held.looks = 0;
                self.memory.end_absence(&scheduled.place);
                Ok(None)
            }
            Some(Some(addresses)) => {
                held.looks = 0;
                self.memory.end_absence(&scheduled.place);
                Ok(Some(addresses))
            }
            Some(None) => match conditions.on_no_address {
                CleanupPolicy::Keep => Err(without),
                CleanupPolicy::Delete => {
                    held.looks += 1;
                    match self.memory.note_absence(&scheduled.place, wall, conditions.grace) {
                        Duration::ZERO => Ok(Some(Vec::new())),
                        _ => Err(without),
                    }
                }
            },
        }
    }

    fn settle(
        &mut self,
        scheduled: &ScheduledRecord,
        look: ReadPolicy,
        agreed: &BTreeMap<DetectionPath, Opinion>,
        When { at, wall, .. }: When,
    ) -> AttemptOutcome {
        let desired = match self.desire(scheduled, agreed, wall) {
            Ok(desired) => desired,
            Err(absent) => return absent,
        };
        let conditions = self.conditions[&scheduled.place];
        let held = self.held.entry(scheduled.place.clone()).or_default();
        let refresh =
            RefreshState::of(conditions.refresh_after, held.written, wall) == RefreshState::Due;
        if look == ReadPolicy::IfChanged
            && !refresh
            && desired.is_some()
            && held.found_right == desired
        {
            return AttemptOutcome::AsBefore;
        }
        let account = &scheduled.place.account;
        let budget = self.budgets.get_mut(account).expect("a known account");
        // One request reads the record, and a second one may write it.
        for _ in 0..2 {
            assert_eq!(budget.take(at), Ok(()), "the request limit of {account} is exceeded");
        }
        let mood =
            if self.offline { Mood::Fails(FaultClass::Unavailable) } else { self.moods[account] };
        match (mood, desired) {
            (Mood::Fails(class), _) => {
                let wait = match class.policy().again {
                    RetryCondition::Later => WaitOutcome::OUTAGE,
                    RetryCondition::AfterChange => timed_wait(REFUSAL_WAIT, WaitReason::Failure),
                    RetryCondition::AfterHuman => WaitOutcome::Failed(Some(Wait::ForUser)),
                };
                AttemptOutcome::Failed(class, wait)
            }
            (Mood::Limits(seconds), _) => AttemptOutcome::Failed(
                FaultClass::RateLimited,
                timed_wait(seconds, WaitReason::Requested),
            ),
            (Mood::Fine | Mood::Mute | Mood::Held(_), None) => AttemptOutcome::NotAgreed,
            (Mood::Held(ending), Some(_)) => ending,
            (Mood::Mute, Some(desired)) => {
                held.write(desired, conditions, wall);
                held.found_right = None;
                AttemptOutcome::Failed(FaultClass::Unconfirmed, WaitOutcome::OUTAGE)
            }
            (Mood::Fine, Some(desired)) => {
                let there = held.published.clone().unwrap_or_default();
                if there == desired && (!refresh || desired.is_empty()) {
                    held.found_right = Some(desired);
                    return AttemptOutcome::Right;
                }
                held.write(desired.clone(), conditions, wall);
                held.found_right = Some(desired);
                AttemptOutcome::Changed
            }
        }
    }
}

impl Held {
    /// Stores the values. Asserts that a record is only deleted if its policy allows it, after the
    /// grace period.
    fn write(&mut self, desired: Vec<IpAddr>, conditions: RecordPolicy, wall: Timestamp) {
        if desired.is_empty() {
            assert_eq!(
                conditions.on_no_address,
                CleanupPolicy::Delete,
                "the record may only be deleted if its policy allows it"
            );
            assert!(
                conditions.grace.is_zero() || self.looks >= 3,
                "deleted after only {} rounds without an address",
                self.looks
            );
            self.published = None;
        } else {
            self.published = Some(desired);
            self.written = Some(wall);
        }
    }
}

/// How many seconds a record waits after a refusal.
pub(crate) const REFUSAL_WAIT: u64 = 300;

/// A wait of this length. It gets its end from [`start_waits`].
pub(crate) fn timed_wait(seconds: u64, reason: WaitReason) -> WaitOutcome {
    WaitOutcome::Failed(Some(Wait::Timed {
        until: Timestamp::EPOCH,
        remaining: Duration::from_secs(seconds),
        reason,
    }))
}

/// Lets the waits of these results start now, as the daemon does when it receives them.
pub(crate) fn start_waits(endings: &mut [(usize, AttemptOutcome)], wall: Timestamp) {
    for (_, ending) in endings {
        if let AttemptOutcome::Refused(wait) | AttemptOutcome::Failed(_, wait) = ending
            && let WaitOutcome::Failed(Some(Wait::Timed { until, remaining, .. })) = wait
        {
            *until = wall.plus(*remaining);
        }
    }
}
