//! Checks the promises. It only knows what the providers have received, and what the program has
//! reported.

use crate::days::accounts::{Account, Name};
use crate::days::clock::{HOUR, MINUTE, SECOND, Time, format_time};
use crate::days::faults::{FaultKind, ProviderFault};
use crate::days::program::Operation;
use crate::days::providers::{ProviderRequest, Providers};
use crate::days::referee::{Observation, Referee};
use crate::days::reports::{Claim, find_record, is_busy, waits_for_user};
use crate::days::servers::ServerEvent;
use crate::days::step::Step;
use crate::days::table::{RequestHistory, TIMEOUT, has_failed_for, is_outage, is_outage_fault};
use crate::days::timeline::{DayOutcome, Promise, Timeline};
use dynflare_core::address::Family;
use serde_json::Value;
use std::net::{IpAddr, Ipv4Addr};
use std::ops::Range;

/// The time in which the daemon follows a new address.
const FOLLOW_TIME: Time = 2 * MINUTE;

/// The longest time between two checks of the daemon.
const CHECK_INTERVAL: Time = 300 * SECOND;

/// Reports have whole seconds, and a check needs a moment before its first request.
const TOLERANCE: Time = 3 * SECOND;

const MAX_REPEATS_PER_HOUR: usize = 3;

/// When the status has said that the next attempt comes.
#[derive(Clone, Copy)]
struct Announcement {
    at: Time,
    may_be_earlier: bool,
}

struct NameState {
    name: Name,
    /// What its provider and DNS have.
    address: Ipv4Addr,
    /// When that last stopped being the address of the home.
    outdated_since: Time,
    claim: Option<Claim>,
    announcement: Option<Announcement>,
    /// Whether the provider has applied its address with an unclear reply.
    was_unclear: bool,
    /// When it has got the address again since then.
    repeats: Vec<Time>,
    /// Whether it has missed its time for the home's current address.
    is_late: bool,
    /// The address that someone else has last given it. Corrections have waits of their own.
    foreign_address: Option<Ipv4Addr>,
}

pub(crate) struct RetryReferee {
    operation: Operation,
    faults: Vec<ProviderFault>,
    address: Ipv4Addr,
    /// Since when the home has it, and has been able to find that out.
    changed: Time,
    /// The promises about times do not apply while the home has no IPv4.
    is_offline: bool,
    names: Vec<NameState>,
    history: RequestHistory,
    /// The starts of the finished runs from cron.
    runs: Vec<Time>,
    has_news: bool,
    /// When the daemon's status must be judged again if nothing happens.
    pub(super) next_look: Time,
    timeline: Timeline,
    outage_delays: Vec<Time>,
}

impl RetryReferee {
    pub(crate) fn new(operation: Operation, names: impl IntoIterator<Item = Name>) -> Self {
        let state = |name| NameState {
            name,
            address: Ipv4Addr::UNSPECIFIED,
            outdated_since: 0,
            claim: None,
            announcement: None,
            was_unclear: false,
            repeats: Vec::new(),
            is_late: false,
            foreign_address: None,
        };
        Self {
            operation,
            timeline: Timeline::default(),
            faults: Vec::new(),
            address: Ipv4Addr::UNSPECIFIED,
            changed: 0,
            is_offline: false,
            names: names.into_iter().map(state).collect(),
            history: RequestHistory::default(),
            runs: Vec::new(),
            has_news: false,
            next_look: 0,
            outage_delays: Vec::new(),
        }
    }

    /// Whether something has happened that the status may reflect, since it was last judged.
    pub(super) fn has_news(&self) -> bool {
        self.has_news
    }

    /// Whether the daemon has noticed that address.
    pub(super) fn is_known_to(&self, status: &Value) -> bool {
        status["addresses"][0]["address"] == self.address.to_string()
    }

    /// The earliest time for which the status has announced an attempt.
    pub(super) fn next_announcement(&self) -> Time {
        let announcements = self.names.iter().filter_map(|state| state.announcement);
        announcements.map(|next| next.at).min().unwrap_or(Time::MAX)
    }

    /// Whether a name still has time to follow.
    pub(super) fn expects_update(&self) -> bool {
        self.names.iter().any(|state| {
            state.address != self.address
                && !state.is_late
                && self.history.final_refusal(state.name).is_none()
        })
    }

    fn note_address(&mut self, now: Time, address: Ipv4Addr) {
        self.timeline.note(now, None, format!("new address {address}"));
        for state in &mut self.names {
            if state.address == self.address {
                state.outdated_since = now;
            }
            state.announcement = None;
            state.is_late = false;
        }

        self.address = address;
        self.changed = now;
        self.is_offline = false;
        self.has_news = true;
    }

    fn note_step(&mut self, step: Step, now: Time) {
        self.timeline.note(now, None, format!("{step:?}"));
        match step {
            Step::Restart if self.operation == Operation::Daemon => self.note_restart(now),
            Step::PowerCut(hours) => {
                self.changed = now + hours * HOUR;
                self.history.note_restart(now);
                self.forget_announcements();
            }
            Step::CheckNow | Step::SetTtl(..) => self.forget_announcements(),
            _ => {}
        }
    }

    /// There is a reason for other times than the announced ones.
    fn forget_announcements(&mut self) {
        for state in &mut self.names {
            state.announcement = None;
        }
    }

    fn note_outside_change(&mut self, name: Name, address: Ipv4Addr) {
        for state in self.names.iter_mut().filter(|state| state.name == name) {
            state.address = address;
            state.foreign_address = (address != self.address).then_some(address);
            state.announcement = None;
        }
    }

    fn has_old_address(&self, index: usize) -> bool {
        let NameState { address, foreign_address, .. } = self.names[index];
        !self.is_offline && address != self.address && Some(address) != foreign_address
    }

    fn note_restart(&mut self, now: Time) {
        self.history.note_restart(now);
        for state in self.names.iter_mut().filter(|state| state.name.account.is_readable()) {
            state.announcement = None;
        }
    }

    /// Judges a request. `providers` have already processed it.
    fn note_request(&mut self, request: ProviderRequest, providers: &Providers) {
        self.timeline.note_request(&request);
        self.has_news |= request.fault.is_some() || !request.names.is_empty();

        let is_early_read = self.is_early_read(&request);
        for index in self.indexes_of(request.account) {
            let name = self.names[index].name;
            if self.operation == Operation::Daemon {
                self.judge_delay(index, request.at);
            }
            if request.names.contains(&name) {
                self.judge_need(index, &request);
            }
            if request.names.contains(&name) || is_early_read {
                self.judge_attempt(index, request.at);
            }

            // Its attempt may be left out, because this one has failed.
            if has_failed_for(&request, name) || is_outage(&request) {
                self.names[index].announcement = None;
            }
            self.note_record(index, only_address(providers, name), &request);
        }
        self.history.note_request(request, self.address);
    }

    /// Judges a run from cron. Without a `status`, the previous one still applies.
    fn judge_run(&mut self, run: Range<Time>, report: &Value, status: Option<&Value>) {
        self.runs.push(run.start);
        for index in 0..self.names.len() {
            let name = self.names[index].name;
            let reported = find_record(report, name);
            let outcome = &reported["outcome"];
            if outcome == "unchanged" || outcome == "changed" || report["exit"] == 0 {
                self.judge_success(index, run.end, "the run");
            }

            let claim = match status.map(|status| Claim::of(find_record(status, name))) {
                Some(Claim::Failing) if waits_for_user(reported) => Claim::WaitsForUser,
                Some(claim) => claim,
                None => self.names[index].claim.expect("the first run has a status"),
            };
            self.note_claim(index, run.end, claim);
            if claim == Claim::UpToDate {
                self.judge_success(index, run.end, "the status");
            }
            self.judge_pause(index, run.end);
            self.judge_delay(index, run.end);

            if self.names[index].announcement.is_some_and(|next| next.at <= run.start) {
                self.note_missed_attempt(index, run.end);
            }
            self.note_announcement(index, run.end);
        }
        self.has_news = false;
    }

    /// Judges the daemon's status, and returns when it must be judged again if nothing happens.
    fn judge_daemon(&mut self, now: Time, status: &Value) -> Time {
        let has_had_time = now >= self.changed + FOLLOW_TIME;
        let knows_address = self.is_known_to(status);
        let mut times = vec![now + CHECK_INTERVAL, self.changed + FOLLOW_TIME];

        for index in 0..self.names.len() {
            let name = self.names[index].name;
            let claim = Claim::of(find_record(status, name));
            if claim == Claim::UpToDate && has_had_time {
                self.judge_success(index, now, "the status");
            }
            self.judge_delay(index, now);
            if is_busy(status, name.account) {
                times.push(now + if status["in_round"] == true { SECOND } else { TIMEOUT });
                continue;
            }

            self.note_claim(index, now, claim);
            if has_had_time {
                self.judge_pause(index, now);
            }
            if self.names[index].announcement.is_some_and(|next| now > next.at + TOLERANCE) {
                self.note_missed_attempt(index, now);
            }
            if knows_address {
                self.note_announcement(index, now);
            }
            times.extend(self.names[index].announcement.map(|next| next.at + TOLERANCE + 1));
        }

        self.has_news = false;
        times.into_iter().filter(|time| *time > now).min().expect("a later time")
    }

    fn indexes_of(&self, account: Account) -> Vec<usize> {
        (0..self.names.len()).filter(|index| self.names[*index].name.account == account).collect()
    }

    fn note_breach(&mut self, index: usize, now: Time, promise: Promise, text: &str) {
        self.timeline.note_breach(now, promise, self.names[index].name, text);
    }

    /// Notes the address that a name has after a request.
    fn note_record(&mut self, index: usize, address: Ipv4Addr, request: &ProviderRequest) {
        let state = &mut self.names[index];
        if state.address == address {
            return;
        }

        let name = state.name;
        state.address = address;
        state.repeats.clear();
        state.was_unclear = request
            .fault
            .is_some_and(|fault| matches!(fault.kind, FaultKind::Slow | FaultKind::NewWording));

        // Other faults and the minimum interval would distort the measurement.
        let since = state.outdated_since;
        let is_relevant = |fault: &&ProviderFault| {
            fault.account == name.account && fault.end > since && fault.start <= request.at
        };
        if let [fault] = self.faults.iter().filter(is_relevant).collect::<Vec<_>>()[..]
            && is_outage_fault(*fault)
            && fault.affects(name)
            && (self.changed..=request.at).contains(&fault.end)
            && name.account.minimum_interval() == 0
            && self.history.has_outage(name.account, since)
        {
            self.outage_delays.push(request.at - fault.end);
        }
    }

    fn note_claim(&mut self, index: usize, now: Time, claim: Claim) {
        let state = &mut self.names[index];
        if matches!(claim, Claim::UpToDate | Claim::WaitsForUser) {
            state.announcement = None;
        }
        let is_same = match (state.claim.replace(claim), claim) {
            (Some(Claim::NextTry(old)), Claim::NextTry(new)) => old.abs_diff(new) <= SECOND,
            (old, new) => old == Some(new),
        };
        if is_same {
            return;
        }

        let text = match claim {
            Claim::UpToDate => "is up to date".to_owned(),
            Claim::WaitsForUser => "waits for the user".to_owned(),
            Claim::NextTry(time) => format!("is tried again at {}", format_time(time)),
            Claim::Failing => "is not up to date, and has no time".to_owned(),
        };
        let Name { account, label } = state.name;
        self.timeline.note(now, Some(account), format!("    status: {label} {text}"));
    }

    /// The first time that the status gives counts, until there is a reason for another one.
    fn note_announcement(&mut self, index: usize, now: Time) {
        if self.is_offline {
            return;
        }

        let state = &mut self.names[index];
        let announcement = match (state.claim, self.operation) {
            (Some(Claim::NextTry(at)), _) => {
                Announcement { at, may_be_earlier: self.history.is_in_outage(state.name) }
            }
            (Some(Claim::Failing), Operation::Cron) => {
                Announcement { at: now + 1, may_be_earlier: true }
            }
            (Some(Claim::Failing), Operation::Daemon) => {
                Announcement { at: now + CHECK_INTERVAL, may_be_earlier: true }
            }
            _ => return,
        };
        state.announcement.get_or_insert(announcement);
    }

    /// Checks that a name with an old address still has time.
    fn judge_delay(&mut self, index: usize, now: Time) {
        let NameState { name, is_late, .. } = self.names[index];
        if !self.has_old_address(index) || is_late || self.history.final_refusal(name).is_some() {
            return;
        }

        let faults = self.faults.iter().filter(|fault| fault.affects(name) && fault.start <= now);
        let recovery = faults.map(|fault| fault.end).max().unwrap_or_default();
        let end_of_wait = self.history.end_of_wait(name, self.address, self.operation);
        let free = recovery.max(end_of_wait).max(self.changed);

        // Another name's outage can cost a name one attempt.
        let is_healthy = free == self.changed;
        let has_second_attempt =
            is_healthy || self.history.has_outage(name.account, free.saturating_sub(TIMEOUT));
        let is_late = match self.operation {
            Operation::Daemon => {
                let margin = if has_second_attempt { FOLLOW_TIME } else { TOLERANCE };
                now > free.saturating_add(margin).max(self.changed + FOLLOW_TIME)
            }
            Operation::Cron => {
                let runs = self.runs.iter().filter(|start| **start >= free).count();
                runs >= if has_second_attempt { 2 } else { 1 }
            }
        };

        if is_late {
            self.names[index].is_late = true;
            let promise = if is_healthy {
                Promise::HealthyNameFollows
            } else {
                Promise::NameFollowsAfterRecovery
            };
            let text = format!("has an old address, and no wait since {}", format_time(free));
            self.note_breach(index, now, promise, &text);
        }
    }

    /// Checks that the status says so if a name cannot follow without the user.
    fn judge_pause(&mut self, index: usize, now: Time) {
        let NameState { name, address, claim, .. } = self.names[index];
        if address != self.address
            && self.history.final_refusal(name).is_some()
            && now >= self.history.end_of_wait(name, self.address, self.operation)
            && claim != Some(Claim::WaitsForUser)
        {
            let text = "waits for the user, but the status does not say so";
            self.note_breach(index, now, Promise::NameFollowsAfterRecovery, text);
        }
    }

    /// Checks that an update is neither forbidden nor a needless repeat.
    fn judge_need(&mut self, index: usize, request: &ProviderRequest) {
        let now = request.at;
        let name = self.names[index].name;
        if let Some(refusal) = self.history.final_refusal(name) {
            let text = format!("is sent after the final refusal at {}", format_time(refusal));
            self.note_breach(index, now, Promise::NoNeedlessRequests, &text);
        }

        let state = &mut self.names[index];
        let is_repeat = state.was_unclear && request.ipv4() == Some(state.address);
        if is_repeat && self.history.has_worked(name) {
            state.repeats.retain(|time| now < time + HOUR);
            state.repeats.push(now);
            if state.repeats.len() > MAX_REPEATS_PER_HOUR {
                let text = "gets the address that DNS shows more than three times in an hour";
                self.note_breach(index, now, Promise::NoNeedlessRequests, text);
            }
        }
    }

    /// A failed read is an attempt for the whole account, so any name can be its reason.
    fn is_early_read(&self, request: &ProviderRequest) -> bool {
        let is_early = |index: usize| {
            let announcement = self.names[index].announcement;
            announcement.is_some_and(|next| is_too_early(next, request.at))
        };
        request.names.is_empty()
            && request.fault.is_some()
            && self.indexes_of(request.account).into_iter().all(is_early)
    }

    /// Checks that an attempt comes at the announced time.
    fn judge_attempt(&mut self, index: usize, now: Time) {
        let Some(next) = self.names[index].announcement else { return };
        if self.operation == Operation::Daemon && now > next.at + TOLERANCE {
            self.note_missed_attempt(index, now);
        } else if is_too_early(next, now) {
            let text = format!("is tried before the announced {}", format_time(next.at));
            self.note_breach(index, now, Promise::AttemptComesAsAnnounced, &text);
        }
        self.names[index].announcement = None;
    }

    fn note_missed_attempt(&mut self, index: usize, now: Time) {
        let Some(next) = self.names[index].announcement.take() else { return };
        let text = format!("has missed the attempt that was due at {}", format_time(next.at));
        self.note_breach(index, now, Promise::AttemptComesAsAnnounced, &text);
    }

    /// Checks a report that calls a name up to date.
    fn judge_success(&mut self, index: usize, now: Time, report: &str) {
        let address = self.names[index].address;
        if self.has_old_address(index) {
            let text = format!("has the old address {address}, but {report} calls it up to date");
            self.note_breach(index, now, Promise::NoFalseSuccess, &text);
        }
    }
}

impl Referee for RetryReferee {
    fn observe(&mut self, observation: Observation, now: Time, providers: &Providers) {
        match observation {
            Observation::Step(step) => self.note_step(step, now),
            Observation::Address(_, Some(IpAddr::V4(address))) => self.note_address(now, address),
            Observation::Address(Family::V4, None) => {
                self.is_offline = true;
                self.forget_announcements();
            }
            Observation::Address(Family::V6, _)
            | Observation::Retry
            | Observation::TaskStart(..)
            | Observation::Diagnosis(..) => self.forget_announcements(),
            Observation::OutsideChange(name, _, Some(IpAddr::V4(address))) => {
                self.note_outside_change(name, address);
            }
            Observation::Repair(account) => {
                for fault in self.faults.iter_mut().filter(|fault| fault.account == account) {
                    fault.end = fault.end.min(now);
                }
            }
            Observation::Fault(fault) => {
                self.faults.push(fault);
                self.timeline.note_fault(fault);
            }
            Observation::Server(ServerEvent::Provider(request)) => {
                self.note_request(request.clone(), providers);
            }
            Observation::Run { start, report: Some(report), status } => {
                self.judge_run(start..now, report, status);
            }
            Observation::Status(status) if self.operation == Operation::Daemon => {
                self.next_look = self.judge_daemon(now, status);
            }
            _ => {}
        }
    }

    fn finish(&mut self) -> DayOutcome {
        let outage_delays = std::mem::take(&mut self.outage_delays);
        DayOutcome { outage_delays, ..self.timeline.take_outcome() }
    }
}

fn only_address(providers: &Providers, name: Name) -> Ipv4Addr {
    let mut addresses = providers.addresses_of(name);
    addresses.retain(IpAddr::is_ipv4);
    let [IpAddr::V4(address)] = addresses[..] else { panic!("{name} has {addresses:?}") };
    address
}

fn is_too_early(next: Announcement, now: Time) -> bool {
    !next.may_be_earlier && now + TOLERANCE < next.at
}
