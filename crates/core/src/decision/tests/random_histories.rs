//! Random lives of a name: rounds, lost writes, crashes, lost states, and changes by other
//! programs. Dynflare must never delete a record that it did not create.

use crate::Timestamp;
use crate::decision::safety::SafetyLimits;
use crate::decision::{DecisionInput, RemovalCause, UpdateDecision, decide};
use crate::desired::record_policy::{CleanupPolicy, RecordPolicy};
use crate::pacing::random::Random;
use crate::plan::tests::{OURS, after, desired, key, record, rrset};
use crate::plan::{ObservedRecords, PlannedChange, RecordChange, RrSetReplacement, Steps};
use crate::record::{AccountRrSetKey, Record, RecordType};
use crate::saved_state::{SavedRrSetState, SavedState};
use alloc::borrow::ToOwned;
use alloc::collections::BTreeSet;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

const LIVES: u64 = 1_500;
const STEPS: u64 = 40;
const VALUES: [&str; 4] = ["192.0.2.1", "192.0.2.2", "192.0.2.3", "192.0.2.4"];

/// The kind of provider API.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Api {
    Records,
    RrSet,
}

/// What happens to a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Write {
    Confirmed,
    /// Only the first change is made and confirmed, and the others are refused.
    Partial,
    Refused,
    /// The process ends before it can save the result. Contains whether the changes were made.
    Crash(bool),
}

struct Life {
    api: Api,
    dice: Random,
    /// Sorted by identifier. The provider accepts no two records with the same value.
    records: Vec<Record>,
    /// The identifiers of the records that Dynflare created.
    created: Vec<String>,
    next_id: u32,
    state: SavedState,
    now: Timestamp,
    log: Vec<String>,
}

impl Life {
    fn new(api: Api, seed: u64) -> Self {
        Self {
            api,
            dice: Random::new(seed),
            records: Vec::new(),
            created: Vec::new(),
            next_id: 0,
            state: SavedState::default(),
            now: Timestamp::from_secs(1_800_000_000),
            log: Vec::new(),
        }
    }

    fn pick<T: Copy>(&mut self, items: &[T]) -> T {
        items[usize::try_from(self.dice.below(items.len() as u64)).expect("few items")]
    }

    fn id(&mut self) -> String {
        self.next_id += 1;
        format!("{:04}", self.next_id)
    }

    fn values(&self) -> Vec<String> {
        let mut values: Vec<String> =
            self.records.iter().map(|record| record.content.clone()).collect();
        values.sort();
        values
    }

    fn account_key() -> AccountRrSetKey {
        AccountRrSetKey { account: "home".to_owned(), key: key(RecordType::A) }
    }

    /// Another program creates or deletes a record, or adds the mark to one.
    fn others_act(&mut self) {
        if !self.records.is_empty() && self.dice.chance(1, 2) {
            let index =
                usize::try_from(self.dice.below(self.records.len() as u64)).expect("few records");
            if self.dice.chance(1, 2) {
                self.records.remove(index);
            } else {
                self.records[index].attributes.comment = Some(OURS.to_owned());
            }
            return;
        }
        let (value, comment) = (self.pick(&VALUES), self.pick(&["", "web server", OURS]));
        // A value that Dynflare has created, and that is created again before Dynflare sees that it
        // was deleted, cannot be distinguished.
        let known = self.state.known_rrset_values(&Self::account_key());
        // Neither can a value of an interrupted write that appears next to the one that it should
        // replace.
        let is_known =
            known.created.iter().any(|created| created == value) || self.is_in_replacement(value);
        if !is_known && !self.values().iter().any(|current| current == value) {
            let id = self.id();
            self.records.push(record(&id, value, comment));
        }
    }

    /// Whether an unfinished write of a set replaces values, and this is one of the old or new
    /// ones.
    fn is_in_replacement(&self, value: &str) -> bool {
        let is_replacing = |entry: &SavedRrSetState| {
            !entry.intended.is_empty()
                && entry.published.iter().any(|old| !entry.intended.contains(old))
        };
        self.api == Api::RrSet
            && self.state.entries().any(|(_, entry)| is_replacing(entry))
            && self
                .state
                .managed_values(&Self::account_key())
                .iter()
                .any(|managed| managed == value)
    }

    fn decide(&self, values: &[&str], removal: Option<RemovalCause>) -> UpdateDecision {
        let current = self.values();
        let set = rrset(300, &current.iter().map(String::as_str).collect::<Vec<_>>());
        let observed = match self.api {
            Api::Records => ObservedRecords::Records(&self.records),
            Api::RrSet => ObservedRecords::RrSet(&set),
        };
        let limits = SafetyLimits {
            deletions: 9,
            changes_per_hour: usize::MAX,
            flap_window: Duration::ZERO,
            allow: Vec::from(["192.0.2.0/24".parse().expect("a prefix")]),
            deny: Vec::new(),
        };
        let policy = RecordPolicy {
            on_no_address: CleanupPolicy::Delete,
            on_stop: CleanupPolicy::Delete,
            grace: Duration::ZERO,
            ..RecordPolicy::default()
        };
        decide(&DecisionInput {
            key: &Self::account_key(),
            observed,
            desired: &desired(values),
            removal,
            state: &self.state,
            policy,
            limits: &limits,
            last_attempt: None,
            now: self.now,
        })
    }

    /// Dynflare updates the name, or deletes its records if there are no `values`.
    fn round(&mut self, values: &[&str], write: Write) {
        self.now = self.now.plus(Duration::from_mins(5));
        let removal = values.is_empty().then_some(RemovalCause::Stop);
        let saved = self.state.clone();
        let current = self.values();
        let set = rrset(300, &current.iter().map(String::as_str).collect::<Vec<_>>());
        let observed = match self.api {
            Api::Records => ObservedRecords::Records(&self.records),
            Api::RrSet => ObservedRecords::RrSet(&set),
        };
        let place = Self::account_key();
        let is_missing = self.state.note_observed(&place, observed);
        let change = match self.decide(values, removal) {
            UpdateDecision::Change(change) => change,
            UpdateDecision::Keep(kept) => {
                return self.state.note_known(&place, &kept.current, self.now);
            }
            UpdateDecision::Refuse(_) => return,
            decision @ (UpdateDecision::DeleteLater(_) | UpdateDecision::Block(_)) => {
                panic!("{decision:?}")
            }
        };
        let fresh = self.state.note_planned(&place, &change);
        let is_saved = is_missing || !change.unmarked.is_empty();
        let before_write = if is_saved { self.state.clone() } else { saved };
        let count = if self.api == Api::Records { change.steps.changes().len() } else { 1 };
        let is_done: Vec<bool> = (0..count)
            .map(|index| match write {
                Write::Confirmed | Write::Crash(true) => true,
                Write::Partial => index == 0,
                Write::Refused | Write::Crash(false) => false,
            })
            .collect();
        self.apply(&change, &is_done);
        match write {
            Write::Crash(_) => self.state = before_write,
            Write::Confirmed => {
                self.state.note_known(&place, &change.after, self.now);
                let again = self.decide(values, removal);
                assert!(
                    matches!(again, UpdateDecision::Keep(_)),
                    "{again:?} after {change:?}: {:#?}",
                    self.log
                );
            }
            Write::Partial | Write::Refused => {
                self.state.forget_intended(&place, &fresh);
                if is_done.contains(&true) {
                    self.state.note_known(&place, &change.after_some(&is_done), self.now);
                }
            }
        }
    }

    fn apply(&mut self, change: &PlannedChange, is_done: &[bool]) {
        match &change.steps {
            Steps::Records(changes) => {
                for (change, _) in changes.iter().zip(is_done).filter(|(_, is_done)| **is_done) {
                    self.apply_change(change);
                }
            }
            Steps::RrSet(replacement) if is_done[0] => self.apply_replacement(replacement),
            Steps::RrSet(_) | Steps::Push(_) => {}
        }
    }

    fn apply_change(&mut self, change: &RecordChange) {
        if let RecordChange::Delete { record } = change {
            assert!(self.created.contains(&record.id), "deletes {record:?}: {:#?}", self.log);
        }
        self.records = after(&self.records, change);
        if let RecordChange::Create { .. } = change {
            let id = self.id();
            self.records.last_mut().expect("the new record").id.clone_from(&id);
            self.created.push(id);
        }
    }

    /// New values replace deleted ones, first those that Dynflare did not create.
    fn apply_replacement(&mut self, replacement: &RrSetReplacement) {
        let (mut removed, kept): (Vec<Record>, Vec<Record>) = self
            .records
            .drain(..)
            .partition(|record| !replacement.values.contains(&record.content));
        removed.sort_by_key(|record| (self.created.contains(&record.id), record.content.clone()));
        let mut removed = removed.into_iter();
        self.records = kept;
        let current: BTreeSet<String> = self.values().into_iter().collect();
        for value in replacement.values.iter().filter(|value| !current.contains(*value)) {
            let id = if let Some(record) = removed.next() {
                record.id
            } else {
                let id = self.id();
                self.created.push(id.clone());
                id
            };
            self.records.push(record(&id, value, ""));
        }
        for record in removed {
            assert!(self.created.contains(&record.id), "deletes {record:?}: {:#?}", self.log);
        }
    }

    fn live(mut self) {
        for _ in 0..STEPS {
            let before =
                format!("{:?} {:?}", self.values(), self.state.known_values(&Self::account_key()));
            let write = match self.dice.below(8) {
                0 => Write::Crash(true),
                1 => Write::Crash(false),
                2 => Write::Refused,
                3 => Write::Partial,
                _ => Write::Confirmed,
            };
            match self.dice.below(10) {
                0 => {
                    self.log.push(format!("{before}: the state is lost"));
                    self.state = SavedState::default();
                }
                1..=3 => {
                    self.others_act();
                    self.log.push(format!("{before}: others act: {:?}", self.values()));
                }
                4 => {
                    self.log.push(format!("{before}: delete, {write:?}"));
                    self.round(&[], write);
                }
                5 => {
                    let first = self.dice.below(3);
                    let first = usize::try_from(first).expect("small");
                    self.log.push(format!("{before}: two values, {write:?}"));
                    self.round(&VALUES[first..first + 2], write);
                }
                _ => {
                    let value = self.pick(&VALUES);
                    self.log.push(format!("{before}: {value}, {write:?}"));
                    self.round(&[value], write);
                }
            }
        }
    }
}

#[test]
fn never_deletes_a_record_that_dynflare_did_not_create() {
    for api in [Api::Records, Api::RrSet] {
        for seed in 0..LIVES {
            Life::new(api, seed).live();
        }
    }
}
