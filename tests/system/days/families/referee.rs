//! Checks the promises of a day with both families. It only knows what has happened in the home and
//! at the providers, and what the program has reported. It ignores the names at Cloudflare.

use crate::days::accounts::{Account, Name};
use crate::days::clock::{HOUR, SECOND, Time, format_time};
use crate::days::faults::FaultKind;
use crate::days::home::EVENT_TIME;
use crate::days::home::config::{FamilyUsage, HomeConfig, TaskCommand, UsageChange, record_type};
use crate::days::providers::{ProviderRequest, Providers};
use crate::days::referee::{Observation, Referee};
use crate::days::servers::{DnsBehavior, ServerEvent};
use crate::days::step::Step;
use crate::days::timeline::{DayOutcome, Promise, Timeline};
use domain::base::Rtype;
use dynflare_core::address::Family;
use serde_json::Value;
use std::collections::BTreeMap;
use std::net::IpAddr;

const MAX_NEEDLESS_REQUESTS: usize = 3;

/// The providers of these days publish at once, but the program's times have whole seconds.
const PUBLICATION_TIME: Time = SECOND;

/// One family of a name.
#[derive(Clone, Copy)]
struct FamilyRecord {
    name: Name,
    family: Family,
    usage: FamilyUsage,
    /// What the provider has.
    address: Option<IpAddr>,
    /// What the provider has last accepted, unless the user has released it with `set`.
    accepted: Option<IpAddr>,
    /// When a request last had its current address. A saved address that is only sent along does
    /// not count.
    last_request: Option<Time>,
    /// When the user has deleted it, if it is still missing.
    deleted: Option<Time>,
    /// When the provider last got back the accepted address, after having another one or none.
    matching_since: Time,
    /// Whether the user has changed it since it last had the current address.
    is_changed_outside: bool,
}

impl FamilyRecord {
    fn has_accepted_address(self) -> bool {
        self.address.is_some() && self.address == self.accepted
    }
}

pub(crate) struct FamilyReferee {
    records: Vec<FamilyRecord>,
    /// The addresses that the home has now.
    addresses: BTreeMap<Family, IpAddr>,
    /// When an address of the home or of a record has last changed.
    last_change: Time,
    confirm: bool,
    dns: DnsBehavior,
    needless_requests: Vec<(Name, Time)>,
    pub(super) requests: Vec<ProviderRequest>,
    /// How many of them came before the user last asked for another attempt.
    requests_before_retry: usize,
    /// The queries for the addresses of the names.
    pub(super) queries: Vec<(Time, Family)>,
    /// The records in the report of the last run from cron.
    pub(super) last_results: Value,
    /// The record that the last task was about, as it was before.
    before_task: Option<FamilyRecord>,
    pub(super) timeline: Timeline,
}

impl FamilyReferee {
    pub(crate) fn new(config: &HomeConfig) -> Self {
        let mut records = Vec::new();
        for own in &config.names {
            records.extend(Family::BOTH.map(|family| FamilyRecord {
                name: own.name,
                family,
                usage: own.usage(family),
                address: None,
                accepted: None,
                last_request: None,
                deleted: None,
                matching_since: 0,
                is_changed_outside: false,
            }));
        }
        Self {
            records,
            addresses: BTreeMap::new(),
            last_change: 0,
            confirm: config.confirm,
            dns: DnsBehavior::Current,
            needless_requests: Vec::new(),
            requests: Vec::new(),
            requests_before_retry: 0,
            queries: Vec::new(),
            last_results: Value::Null,
            before_task: None,
            timeline: Timeline::default(),
        }
    }

    fn note_address(&mut self, now: Time, family: Family, address: Option<IpAddr>) {
        self.last_change = now;
        let text = if let Some(address) = address {
            self.addresses.insert(family, address);
            format!("new address {address}")
        } else {
            self.addresses.remove(&family);
            format!("the home loses {family}")
        };
        self.timeline.note(now, None, text);
    }

    fn note_usage(&mut self, now: Time, change: UsageChange, origin: &str) {
        let UsageChange { name, family, usage } = change;
        self.record_mut(name, family).usage = usage;
        self.note(now, name, family, &format!("becomes {usage:?} {origin}"));
    }

    /// A reload, `--retry-stopped` and `set` each allow another request after `nohost`.
    fn note_retry(&mut self) {
        self.requests_before_retry = self.requests.len();
    }

    /// A new password must be tried, so the count of needless requests starts again.
    fn note_password(&mut self, account: Account) {
        self.needless_requests.retain(|(name, _)| name.account != account);
        self.note_retry();
    }

    /// After `set NAME type=…`, the record of the other type is no longer the program's.
    fn note_task_start(&mut self, now: Time, change: UsageChange, command: TaskCommand) {
        self.before_task = Some(self.record(change.name, change.family));
        self.note_usage(now, change, "with a task");
        self.note_retry();

        if change.usage == FamilyUsage::Removed && command == TaskCommand::Set {
            self.record_mut(change.name, change.family).accepted = None;
        }
    }

    /// Other commands only release that record after their own update.
    fn note_task_success(&mut self, change: UsageChange, command: TaskCommand) {
        let is_released = match command {
            TaskCommand::Add => change.usage == FamilyUsage::Removed,
            TaskCommand::SetKeepingRecords => change.name.account != Account::Inwx,
            TaskCommand::Set | TaskCommand::Remove => false,
        };
        if is_released {
            self.record_mut(change.name, change.family).accepted = None;
        }
    }

    /// Takes back the new usage and the release.
    fn note_task_failure(&mut self, now: Time) {
        let earlier = self.before_task.take().expect("the task has started");
        let FamilyRecord { name, family, usage, accepted, .. } = earlier;
        self.note_usage(now, UsageChange { name, family, usage }, "again");

        let record = self.record_mut(name, family);
        record.accepted = record.accepted.or(accepted);
    }

    fn note_outside_change(
        &mut self,
        now: Time,
        name: Name,
        family: Family,
        address: Option<IpAddr>,
    ) {
        self.last_change = now;
        let record = self.record_mut(name, family);
        if record.address == address {
            return;
        }

        record.address = address;
        record.deleted = address.is_none().then_some(now);
        record.is_changed_outside = true;
        let text = address.map_or("is deleted".to_owned(), |address| format!("gets {address}"));
        self.note(now, name, family, &format!("{text} at the provider"));
    }

    /// Judges the JSON of a run or of the status.
    fn judge_report(&mut self, now: Time, report: &Value, origin: &str) {
        let entries = report["records"].as_array().filter(|entries| !entries.is_empty());
        for entry in entries.unwrap_or_else(|| panic!("no records: {report}")) {
            let name = entry["name"].as_str().expect("a name");
            if name.ends_with(Account::Cloudflare.zone()) {
                continue;
            }

            let name = Name::find(name).expect("a name of the day");
            let family = if entry["type"] == "A" { Family::V4 } else { Family::V6 };
            let record = self.record(name, family);

            self.judge_delay(now, record);
            if is_called_up_to_date(entry) {
                self.judge_success(now, record, entry, origin);
            }
            if is_called_left_over(entry) {
                self.judge_warning(now, record, origin);
            }
        }
    }

    fn judge_request(&mut self, request: &ProviderRequest, name: Name, providers: &Providers) {
        let now = request.at;
        let is_accepted = request.fault.is_none();
        let addresses = providers.addresses_of(name);
        let before = Family::BOTH.map(|family| self.record(name, family));

        for record in before {
            match find_address(&request.addresses, record.family) {
                Some(sent) if is_accepted => self.judge_write(now, record, sent),
                Some(_) => {}
                None => self.judge_loss(now, record, find_address(&addresses, record.family)),
            }
        }

        let has_changes =
            before.iter().any(|record| record.address != find_address(&addresses, record.family));
        if (is_accepted && !has_changes) || self.is_repeat_after_nohost(request, name) {
            self.judge_needless_request(now, name);
        }

        for family in Family::BOTH {
            self.note_request(request, name, family, find_address(&addresses, family));
        }
    }

    /// `address` is what the record has afterwards.
    fn note_request(
        &mut self,
        request: &ProviderRequest,
        name: Name,
        family: Family,
        address: Option<IpAddr>,
    ) {
        let current = self.current_address(self.record(name, family));
        let sent = find_address(&request.addresses, family);
        let record = self.record_mut(name, family);
        if !record.has_accepted_address() {
            record.matching_since = request.at;
        }

        record.address = address;
        if address.is_some() {
            record.deleted = None;
        }
        if sent.is_some() && request.fault.is_none() {
            record.accepted = sent;
            record.is_changed_outside = false;
        }
        if sent.is_some() && sent == current {
            record.last_request = Some(request.at);
        }
    }

    /// A request only writes a current address, or one that is already there.
    fn judge_write(&mut self, now: Time, record: FamilyRecord, sent: IpAddr) {
        if Some(sent) == record.address || Some(sent) == self.current_address(record) {
            return;
        }

        let is_saved = Some(sent) == record.accepted;
        if !(is_saved && self.may_keep_saved_address(now, record)) {
            let text = format!("has {:?}, and gets the outdated {sent}", record.address);
            self.note_breach(now, Promise::NoOutdatedWrite, record, &text);
        }
    }

    /// No record that is updated or paused is lost. This also covers a record that was only removed
    /// from the file.
    fn judge_loss(&mut self, now: Time, record: FamilyRecord, address: Option<IpAddr>) {
        // Limit: a provider that deletes what is left out also deletes a foreign address.
        let is_foreign = !record.has_accepted_address();

        if address != record.address && !is_foreign {
            let text = format!("is {:?}, and loses {:?}", record.usage, record.address);
            self.note_breach(now, Promise::NoLostRecord, record, &text);
        }
    }

    /// A report only calls a record up to date if it has the current address.
    fn judge_success(&mut self, now: Time, record: FamilyRecord, entry: &Value, origin: &str) {
        let reported = entry["values"][0].as_str().and_then(|value| value.parse().ok());
        let expected = self.current_address(record).or(reported);
        let is_true = record.address.is_some() && record.address == expected;
        let is_hidden = record.is_changed_outside && self.is_dns_unusable();

        if !is_true && !is_hidden {
            let text = format!("has {:?}, but {origin} calls it up to date", record.address);
            self.note_breach(now, Promise::NoFalseSuccess, record, &text);
        }
    }

    /// No warning names a record that was deleted more than an hour ago.
    fn judge_warning(&mut self, now: Time, record: FamilyRecord, origin: &str) {
        let Some(deleted) = record.deleted else { return };

        // The hour only starts when DNS can show the deletion.
        let other = self.record(record.name, record.family.other());
        let is_overdue = now > deleted.max(other.matching_since) + HOUR;

        if is_overdue && !self.may_keep_saved_address(now, record) {
            let text = format!("was deleted at {}, but {origin} warns of it", format_time(deleted));
            self.note_breach(now, Promise::NoOutdatedWarning, record, &text);
        }
    }

    /// A name gets at most three needless requests in an hour.
    fn judge_needless_request(&mut self, now: Time, name: Name) {
        self.needless_requests.retain(|(_, at)| now < at + HOUR);
        self.needless_requests.push((name, now));

        let count = self.needless_requests.iter().filter(|(own, _)| *own == name).count();
        if count > MAX_NEEDLESS_REQUESTS {
            let text = format!("gets {count} needless requests in an hour");
            self.timeline.note_breach(now, Promise::NoNeedlessRequests, name, &text);
        }
    }

    /// Each report comes minutes after the last event, so a healthy record has followed.
    fn judge_delay(&mut self, now: Time, record: FamilyRecord) {
        let Some(current) = self.current_address(record) else { return };
        let has_refused = |request: &ProviderRequest| {
            request.account == record.name.account && request.fault.is_some()
        };
        // Corrections have waits of their own.
        let awaits_correction = record.is_changed_outside && record.accepted == Some(current);

        if record.address != Some(current)
            && !awaits_correction
            && !self.requests.iter().any(has_refused)
        {
            let text = format!("has {:?} instead of {current}", record.address);
            self.note_breach(now, Promise::HealthyNameFollows, record, &text);
        }
    }

    /// Other refusals are retried as the table of retries says, but `nohost` forbids a repeat.
    fn is_repeat_after_nohost(&self, request: &ProviderRequest, name: Name) -> bool {
        let is_nohost = |request: &ProviderRequest| {
            let kind = request.fault.map(|fault| fault.kind);
            request.account != Account::DuckDns
                && matches!(kind, Some(FaultKind::Refusal | FaultKind::BadAddress(_, "nohost")))
        };
        let since_retry = &self.requests[self.requests_before_retry..];
        let previous = since_retry.iter().rfind(|earlier| earlier.names.contains(&name));
        is_nohost(request) && previous.is_some_and(is_nohost)
    }

    /// Whether a limit lets the program believe in a saved address that the provider no longer has.
    fn may_keep_saved_address(&self, now: Time, record: FamilyRecord) -> bool {
        // Limit: slow DNS may not show the last request yet.
        let is_within_the_hour =
            record.last_request.is_some_and(|at| now <= at + HOUR + PUBLICATION_TIME);

        // Limit: only the accepted address of the other family proves that DNS shows the name.
        let is_other_family_unproven =
            !self.record(record.name, record.family.other()).has_accepted_address();

        // Limit: without an IPv4 address in the request, INWX would publish 127.0.0.1.
        let is_required = record.name.account == Account::Inwx && record.family == Family::V4;

        is_within_the_hour || is_other_family_unproven || is_required || self.is_dns_unusable()
    }

    /// Limit: with `confirm=false` or without public answers, the program cannot see a change.
    fn is_dns_unusable(&self) -> bool {
        !self.confirm
            || matches!(self.dns, DnsBehavior::Empty | DnsBehavior::Parked | DnsBehavior::Silent)
    }

    /// The address that the program should give a record now.
    fn current_address(&self, record: FamilyRecord) -> Option<IpAddr> {
        if record.usage != FamilyUsage::Active {
            return None;
        }
        self.addresses.get(&record.family).copied()
    }

    fn index_of(&self, name: Name, family: Family) -> usize {
        let is_record = |record: &FamilyRecord| record.name == name && record.family == family;
        self.records.iter().position(is_record).expect("a configured name")
    }

    fn record(&self, name: Name, family: Family) -> FamilyRecord {
        self.records[self.index_of(name, family)]
    }

    fn record_mut(&mut self, name: Name, family: Family) -> &mut FamilyRecord {
        let index = self.index_of(name, family);
        &mut self.records[index]
    }

    fn note(&mut self, now: Time, name: Name, family: Family, text: &str) {
        let line = format!("{} {} {text}", name.label, record_type(family));
        self.timeline.note(now, Some(name.account), line);
    }

    fn note_breach(&mut self, now: Time, promise: Promise, record: FamilyRecord, text: &str) {
        let text = format!("{} {text}", record_type(record.family));
        self.timeline.note_breach(now, promise, record.name, &text);
    }

    fn note_server_event(&mut self, event: &ServerEvent, now: Time, providers: &Providers) {
        match event {
            ServerEvent::Provider(request) if request.account.is_readable() => {}
            ServerEvent::Provider(request) => {
                self.timeline.note_request(request);
                for name in &request.names {
                    self.judge_request(request, *name, providers);
                }
                self.requests.push(request.clone());
            }
            ServerEvent::DnsQuery(name, rtype) => {
                if Name::find(name).is_some() && *rtype != Rtype::NS {
                    let family = if *rtype == Rtype::A { Family::V4 } else { Family::V6 };
                    self.queries.push((now, family));
                }
            }
            ServerEvent::Lookup(..) | ServerEvent::Notification(_) | ServerEvent::Ping(_) => {}
        }
    }
}

impl Referee for FamilyReferee {
    fn observe(&mut self, observation: Observation, now: Time, providers: &Providers) {
        match observation {
            Observation::Step(step) => {
                self.timeline.note(now, None, format!("{step:?}"));
                if let Step::Dns(behavior) = step {
                    self.dns = behavior;
                }
            }
            Observation::Address(family, address) => self.note_address(now, family, address),
            Observation::Fault(fault) => self.timeline.note_fault(fault),
            Observation::OutsideChange(name, family, address) if !name.account.is_readable() => {
                self.note_outside_change(now, name, family, address);
            }
            Observation::Server(event) => self.note_server_event(event, now, providers),
            Observation::Edit(change) => self.note_usage(now, change, "in the file"),
            Observation::NewPassword(account) => self.note_password(account),
            Observation::Retry => self.note_retry(),
            Observation::TaskStart(change, command) => self.note_task_start(now, change, command),
            Observation::TaskSuccess(change, command) => self.note_task_success(change, command),
            Observation::TaskFailure => self.note_task_failure(now),
            Observation::SideEffect(name, text) => {
                self.timeline.note_breach(now, Promise::TaskLeavesOtherRecords, name, text);
            }
            Observation::RepeatEffect(name, text) => {
                self.timeline.note_breach(now, Promise::RepeatedTaskChangesNothing, name, text);
            }
            Observation::Run { report: Some(report), .. } => {
                self.judge_report(now, report, "the run");
                self.last_results = report["records"].clone();
            }
            Observation::Status(status) if now >= self.last_change + EVENT_TIME => {
                self.judge_report(now, status, "the status");
            }
            _ => {}
        }
    }

    fn finish(&mut self) -> DayOutcome {
        self.timeline.take_outcome()
    }
}

fn find_address(addresses: &[IpAddr], family: Family) -> Option<IpAddr> {
    addresses.iter().copied().find(|address| Family::of(*address) == family)
}

/// A run has an `outcome`, and the status has a `state`.
fn state_of(entry: &Value) -> &str {
    let state = entry["outcome"].as_str().or(entry["state"].as_str());
    state.unwrap_or_else(|| panic!("no state: {entry}"))
}

/// "Not confirmed by DNS" and "wrong in DNS" are not "up to date".
fn is_called_up_to_date(entry: &Value) -> bool {
    let differs = entry["dns"]["result"] == "publishing" || entry["dns"]["result"] == "differs";
    match state_of(entry) {
        "changed" if entry["outcome"].is_string() => true,
        "changed" | "unchanged" => !differs && entry["right"] != false,
        _ => false,
    }
}

/// Within `no_address_grace`, a run calls such a record absent, but lists its values.
pub(super) fn is_called_left_over(entry: &Value) -> bool {
    let has_values = entry["values"][0].is_string();
    state_of(entry) == "left-over" || (entry["outcome"] == "absent" && has_values)
}
