//! Checks the promises. It only knows what the servers have received and answered, and what the
//! program has reported.

use super::alarms::IncidentAlarms;
use super::knowledge::RecordKnowledge;
use super::statements::{Statement, Verdict, is_alarm, named_family};
use crate::days::accounts::Name;
use crate::days::clock::{Time, format_time};
use crate::days::home::FURTHER_ADDRESS;
use crate::days::home::config::HomeRecord;
use crate::days::program::Operation;
use crate::days::providers::{ProviderRequest, Providers};
use crate::days::referee::{Observation, Referee};
use crate::days::reports::parse_time;
use crate::days::servers::ServerEvent;
use crate::days::step::Step;
use crate::days::timeline::{DayOutcome, Promise, Timeline};
use dynflare_core::address::Family;
use serde_json::{Value, json};
use std::net::IpAddr;
use std::ops::Range;

/// A phone gets messages about hostnames, and a webhook gets an event for each record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Target {
    Phone,
    Webhook,
}

impl Target {
    const ALL: [Self; 2] = [Self::Phone, Self::Webhook];
}

struct RecordState {
    knowledge: RecordKnowledge,
    /// For each target.
    alarms: [IncidentAlarms; 2],
}

pub(crate) struct MessageReferee {
    operation: Operation,
    records: Vec<RecordState>,
    timeline: Timeline,
    /// The JSON of the last status.
    status: Value,
    /// The hostname of a running task. Without a daemon, a task checks no other one.
    task_subject: Option<Name>,
    /// The messages for people, each as `TITLE: TEXT`.
    pub(super) phone: Vec<String>,
}

impl MessageReferee {
    pub(crate) fn new(operation: Operation, records: &[HomeRecord]) -> Self {
        let state = |record: &HomeRecord| RecordState {
            knowledge: RecordKnowledge::new(*record, operation),
            alarms: Default::default(),
        };
        let records = records.iter().map(state).collect();
        Self {
            operation,
            records,
            timeline: Timeline::default(),
            status: Value::Null,
            task_subject: None,
            phone: Vec::new(),
        }
    }

    /// Whether an alarm still has time to arrive.
    pub(super) fn expects_alarm(&self) -> bool {
        self.records.iter().flat_map(|state| &state.alarms).any(IncidentAlarms::is_owed)
    }

    /// Notes that a run from cron has ended.
    fn note_run(&mut self) {
        for alarms in self.records.iter_mut().flat_map(|state| &mut state.alarms) {
            alarms.note_run();
        }
    }

    /// Checks that no alarm is overdue.
    fn judge_silence(&mut self, now: Time) {
        for RecordState { knowledge, alarms } in &mut self.records {
            for (target, alarms) in Target::ALL.into_iter().zip(alarms) {
                let Some(start) = alarms.take_overdue(self.operation, now) else { continue };
                let text = format!(
                    "{} lacks the address that was detected at {}, and no alarm has told the \
                     {target:?}",
                    knowledge.record.record_type(),
                    format_time(start)
                );
                let promise = Promise::UnpublishedAddressRaisesAlarm;
                self.timeline.note_breach(now, promise, knowledge.record.name, &text);
            }
        }
    }

    /// Judges the JSON of the status.
    fn judge_status(&mut self, now: Time, status: &Value, providers: &Providers) {
        for index in 0..self.records.len() {
            let record = self.record(index);
            let reported = find_record(status, record);
            if reported["right"] == true {
                self.note_reported_success(index, now, providers);
            }
            if let Some(text) = self.find_wrong_impact(index, now, reported) {
                self.note_untruth(
                    index,
                    now,
                    &format!("has the impact {}, {text}", reported["impact"]),
                );
            }
            if let Some(note) = find_wrong_note(status, record.name, providers) {
                self.note_untruth(index, now, &format!("has the needless note {note}"));
            }
        }
    }

    /// Judges the text of the status. Its JSON must have been read at the same time.
    fn judge_status_text(&mut self, now: Time, text: &str) {
        let statements = Statement::all_in(text);
        let verdicts: Vec<Option<Verdict>> = (0..self.records.len())
            .map(|index| Verdict::of_record(find_record(&self.status, self.record(index))))
            .collect();
        let failing: Vec<usize> =
            (0..verdicts.len()).filter(|index| verdicts[*index].is_some()).collect();
        let shown = text.lines().take(4).collect::<Vec<_>>().join(" | ");

        for statement in &statements {
            let has_wrong_tense = statement.verdict == Verdict::Same
                && statement.is_in_past_tense != (self.operation == Operation::Cron);
            if has_wrong_tense || !self.is_true(statement, &failing, now) {
                let index = failing.first().copied().unwrap_or_default();
                self.note_untruth(
                    index,
                    now,
                    &format!("is in a status with a false {statement:?}: {shown}"),
                );
            }
        }

        for &index in &failing {
            // A hostname is described by the worst of its records.
            let record = self.record(index);
            let is_covered = |statement: &Statement| {
                let is_own_family = statement.family.is_none_or(|family| family == record.family);
                match verdicts[index] {
                    Some(Verdict::Unpublished) => {
                        statement.verdict == Verdict::Unpublished && is_own_family
                    }
                    verdict => Some(statement.verdict) <= verdict,
                }
            };
            if !statements.iter().any(is_covered) {
                self.note_untruth(
                    index,
                    now,
                    &format!("fails, but the status lacks its sentence: {shown}"),
                );
            }
        }
    }

    fn record(&self, index: usize) -> HomeRecord {
        self.records[index].knowledge.record
    }

    fn has_ipv6(&self, name: Name) -> bool {
        !self.indexes_where(|record| record == HomeRecord { name, family: Family::V6 }).is_empty()
    }

    fn indexes_where(&self, matches: impl Fn(HomeRecord) -> bool) -> Vec<usize> {
        (0..self.records.len()).filter(|index| matches(self.record(*index))).collect()
    }

    fn note_untruth(&mut self, index: usize, now: Time, text: &str) {
        self.note_breach(index, now, Promise::StatementsAreTrue, text);
    }

    fn note_breach(&mut self, index: usize, now: Time, promise: Promise, text: &str) {
        let record = self.record(index);
        let text = format!("{} {text}", record.record_type());
        self.timeline.note_breach(now, promise, record.name, &text);
    }

    fn learn(&mut self, index: usize, now: Time, learn: impl FnOnce(&mut RecordKnowledge)) {
        let RecordState { knowledge, alarms } = &mut self.records[index];
        if self.task_subject.is_some_and(|name| name != knowledge.record.name) {
            return;
        }

        learn(knowledge);
        for alarms in alarms {
            alarms.follow(knowledge, now);
        }
    }

    /// The program can also learn from DNS that a record has its address.
    fn note_reported_success(&mut self, index: usize, now: Time, providers: &Providers) {
        let address = address_of(providers, self.record(index));
        if address == self.records[index].knowledge.detected() {
            self.learn(index, now, |knowledge| knowledge.note_reported_success(address, now));
        }
    }

    fn note_request(&mut self, request: &ProviderRequest, providers: &Providers) {
        self.timeline.note_request(request);
        for index in self.indexes_where(|record| record.name.account == request.account) {
            let address = address_of(providers, self.record(index));
            self.learn(index, request.at, |knowledge| knowledge.note_request(request, address));

            let RecordState { knowledge, alarms } = &mut self.records[index];
            for alarms in alarms {
                alarms.note_request(request, knowledge);
            }
        }
    }

    fn find_wrong_impact(&self, index: usize, now: Time, reported: &Value) -> Option<String> {
        let knowledge = &self.records[index].knowledge;
        let Some(verdict) = Verdict::of_record(reported) else {
            return knowledge.needs_impact(now).then(|| "although its update fails".to_owned());
        };
        if !knowledge.supports(verdict, now) {
            return Some("which contradicts what the program has seen".to_owned());
        }

        let since = parse_time(&reported["impact"]["since"])?;
        let is_true = knowledge.unpublished_for(now).contains(&(now - since));
        (!is_true).then(|| format!("which starts at the wrong time, {}", format_time(since)))
    }

    /// Whether a sentence about these records agrees with what the program could see.
    fn is_true(&self, statement: &Statement, indexes: &[usize], now: Time) -> bool {
        let mut supporting: Vec<&RecordKnowledge> =
            indexes.iter().map(|index| &self.records[*index].knowledge).collect();
        supporting.retain(|knowledge| knowledge.supports(statement.verdict, now));
        if statement.verdict != Verdict::Unpublished {
            return !supporting.is_empty();
        }

        let has_family = |family| supporting.iter().any(|one| one.record.family == family);
        let is_dual_stack = supporting.iter().any(|one| self.has_ipv6(one.record.name));
        let has_true_family = match statement.family {
            Some(family) => has_family(family),
            None => has_family(Family::V4) && (has_family(Family::V6) || !is_dual_stack),
        };
        let has_true_duration = supporting.iter().any(|knowledge| {
            let possible = knowledge.unpublished_for(now);
            let overlaps =
                |said: &Range<Time>| said.start <= *possible.end() && *possible.start() < said.end;
            statement.duration.as_ref().map_or(*possible.start() == 0, overlaps)
        });
        has_true_family && has_true_duration
    }

    fn note_phone_message(&mut self, message: &Value, now: Time) {
        let [title, text] = ["title", "message"].map(|key| message[key].as_str().expect(key));
        let line = format!("{title}: {}", text.replace('\n', " | "));
        self.timeline.note(now, None, format!("    phone: {line}"));

        if is_alarm(title) {
            let affected = text.split_once("Affected: ").map_or(title, |(_, names)| names);
            // The title "Cannot publish" only names the urgent part of the message.
            let family = named_family(title).filter(|_| title.starts_with("Cannot update"));
            let indexes = self.indexes_where(|record| {
                affected.contains(&record.name.to_string())
                    && family.is_none_or(|own| own == record.family)
            });
            self.judge_alarm(Target::Phone, "alarm", text, &indexes, now);
        }
        self.phone.push(line);
    }

    fn note_webhook_event(&mut self, event: &Value, now: Time, providers: &Providers) {
        let indexes = self.indexes_where(|record| is_record(&event["record"], record));
        let [kind, text] = ["kind", "text"].map(|key| event[key].as_str().expect(key));
        let &[index] = &indexes[..] else { return };
        let account = self.record(index).name.account;

        match kind {
            // A warning has the kind `refused`, although no update has failed.
            "refused" if event["what"] == "warning" => {}
            "failing" | "refused" => {
                self.timeline.note(
                    now,
                    Some(account),
                    format!("    webhook: {kind}: {}", text.lines().next().unwrap_or_default()),
                );
                self.judge_alarm(Target::Webhook, kind, text, &indexes, now);
            }
            "changed" | "recovered" => self.note_reported_success(index, now, providers),
            _ => {}
        }
    }

    fn judge_alarm(
        &mut self,
        target: Target,
        kind: &str,
        text: &str,
        indexes: &[usize],
        now: Time,
    ) {
        let first = *indexes.first().unwrap_or_else(|| panic!("an alarm names no record: {text}"));
        if !indexes.iter().any(|index| self.records[*index].knowledge.has_failed(now)) {
            self.note_breach(
                first,
                now,
                Promise::NoNeedlessAlarm,
                "causes an alarm without a failure",
            );
        }

        let statements = Statement::all_in(text);
        if statements.is_empty() {
            self.note_untruth(
                first,
                now,
                &format!("is in an alarm to the {target:?} without a sentence about the address"),
            );
        }
        if let Some(statement) = statements.iter().find(|one| !self.is_true(one, indexes, now)) {
            self.note_untruth(
                first,
                now,
                &format!("is in an alarm to the {target:?} with a false {statement:?}"),
            );
        }

        for &index in indexes {
            let RecordState { knowledge, alarms } = &mut self.records[index];
            let is_about_record = |statement: &&Statement| {
                statement.family.is_none_or(|family| family == knowledge.record.family)
            };
            let verdict = statements.iter().find(is_about_record).map(|one| one.verdict);
            if verdict.is_none() && !statements.is_empty() {
                continue;
            }

            // A phone does not show whether the user must act, which justifies a second alarm.
            let is_repeat = alarms[target as usize].note_alarm(kind, verdict, knowledge);
            if is_repeat && target == Target::Webhook {
                self.note_breach(
                    index,
                    now,
                    Promise::NoNeedlessAlarm,
                    "causes the same alarm twice",
                );
            }
        }
    }

    fn note_server_event(&mut self, event: &ServerEvent, now: Time, providers: &Providers) {
        if self.operation == Operation::Daemon {
            self.judge_silence(now);
        }

        match event {
            ServerEvent::Provider(request) => self.note_request(request, providers),
            &ServerEvent::Lookup(family, answer) => {
                for index in self.indexes_where(|record| record.family == family) {
                    self.learn(index, now, |knowledge| knowledge.note_lookup(answer, now));
                }
            }
            ServerEvent::DnsQuery(name, rtype) => {
                let question = json!({ "name": name, "type": rtype.to_string() });
                // The addresses of a proxy say nothing about the record.
                let is_shown = |record: HomeRecord| {
                    is_record(&question, record) && !providers.is_proxied(record.name)
                };
                for index in self.indexes_where(is_shown) {
                    let answer = providers.served_addresses(self.record(index).name, now);
                    self.learn(index, now, |knowledge| knowledge.note_dns_answer(&answer, now));
                }
            }
            ServerEvent::Notification(body) => {
                let message: Value = serde_json::from_str(body).expect("JSON");
                if message["topic"] == "phone" {
                    self.note_phone_message(&message, now);
                } else {
                    self.note_webhook_event(&message, now, providers);
                }
            }
            ServerEvent::Ping(_) => {}
        }
    }
}

impl Referee for MessageReferee {
    fn observe(&mut self, observation: Observation, now: Time, providers: &Providers) {
        match observation {
            Observation::Step(step) => {
                self.timeline.note(now, None, format!("{step:?}"));
                self.task_subject = match (step, self.operation) {
                    (Step::SetTtl(name, _), Operation::Cron) => Some(name),
                    _ => None,
                };
            }
            Observation::Server(event) => self.note_server_event(event, now, providers),
            Observation::Run { .. } => self.note_run(),
            Observation::Status(status) => {
                self.judge_status(now, status, providers);
                self.status = status.clone();
            }
            Observation::StatusText(text) => self.judge_status_text(now, text),
            Observation::TimePassed => self.judge_silence(now),
            _ => {}
        }
    }

    fn finish(&mut self) -> DayOutcome {
        self.timeline.take_outcome()
    }
}

fn is_record(reported: &Value, record: HomeRecord) -> bool {
    reported["name"] == record.name.to_string() && reported["type"] == record.record_type()
}

fn find_record(status: &Value, record: HomeRecord) -> &Value {
    let mut records = status["records"].as_array().into_iter().flatten();
    records.find(|one| is_record(one, record)).unwrap_or_else(|| panic!("no {record:?}: {status}"))
}

/// A note about other addresses of a name, unless it is about the name's forwarding.
fn find_wrong_note<'a>(status: &'a Value, name: Name, providers: &Providers) -> Option<&'a Value> {
    let has_forwarding = providers.further_addresses.contains(&(name, FURTHER_ADDRESS));
    let mut notes = status["other_addresses"].as_array().into_iter().flatten();
    notes.find(|note| {
        let is_forwarding = has_forwarding && note["values"] == json!([FURTHER_ADDRESS]);
        note["name"] == name.to_string() && !is_forwarding
    })
}

fn address_of(providers: &Providers, record: HomeRecord) -> Option<IpAddr> {
    let mut addresses = providers.addresses_of(record.name).into_iter();
    addresses.find(|address| Family::of(*address) == record.family)
}
