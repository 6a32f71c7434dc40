//! During a simulated day, the user runs commands such as `add`, `set` and `login`. A command for
//! one record must not change how any other record is treated, and repeating a command at once must
//! change nothing.
//!
//! This module runs these commands, and checks both promises.

use super::{FamilyDay, MAIN};
use crate::days::accounts::{Account, Name};
use crate::days::families::config::{FamilyUsage, TaskCommand, UsageChange, record_type};
use crate::days::timeline::Promise;
use dynflare_core::address::Family;
use serde_json::Value;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// What the program's files say about a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Treatment {
    Updated,
    Paused,
    Kept,
    Unlisted,
}

impl FamilyDay<'_> {
    /// Edits the file instead if the command cannot make this change.
    pub(super) fn change_with_task(&mut self, change: UsageChange, command: TaskCommand) {
        let Some(line) = self.config.command_line(change, command) else {
            return self.edit(change);
        };
        let UsageChange { name, family, usage } = change;
        let is_removal = usage == FamilyUsage::Removed;

        // The command can already send a request with the new configuration.
        let referee = &mut self.processes.observer;
        let earlier = referee.record(name, family);
        referee.note_usage(self.processes.now, change, &format!("with `{line}`"));
        referee.note_retry();
        if is_removal && command == TaskCommand::Set {
            referee.note_release(name, family);
        }

        if !self.run_task(&line, Some((name, family))) {
            return self.processes.observer.undo_usage(self.processes.now, earlier);
        }
        self.config.apply_task(change, command);

        let is_released_afterwards = match command {
            TaskCommand::Add => is_removal,
            TaskCommand::SetKeepingRecords => name.account != Account::Inwx,
            TaskCommand::Set | TaskCommand::Remove => false,
        };
        if is_released_afterwards {
            self.processes.observer.note_release(name, family);
        }
        if command != TaskCommand::Remove {
            self.last_task = Some((line, name.account));
        }
    }

    pub(super) fn log_in(&mut self, account: Account) {
        self.processes.observer.note_password(self.processes.now, account, "with `login`");
        self.config.password_changes.push(account);
        let file = self.installations[MAIN].write_secret(&self.config.password(account));

        let line = format!("login {} --token-file {file} --yes", account.provider());
        if self.run_task(&line, None) {
            self.last_task = Some((line, account));
        } else {
            self.config.password_changes.pop();
        }
    }

    /// Checks that a task changes nothing if it is repeated at once.
    pub(super) fn repeat(&mut self, line: &str, account: Account) {
        let referee = &mut self.processes.observer;
        if referee.is_update_due(account) {
            return;
        }
        referee.timeline.note(self.processes.now, Some(account), "the task is repeated".into());
        referee.note_retry();

        let before = self.config_and_addresses(account);
        self.run_task(line, None);

        let after = self.config_and_addresses(account);
        if after != before {
            let name = account.names().next().expect("an account has names");
            let text = format!("changes from {before:?} to {after:?}");
            self.note_breach(Promise::RepeatedTaskChangesNothing, name, &text);
        }
    }

    /// Returns whether the task has succeeded. Checks that it leaves all records alone except its
    /// `subject`; the referee sees whether their addresses stay.
    fn run_task(&mut self, line: &str, subject: Option<(Name, Family)>) -> bool {
        let before = self.treatments();
        let has_succeeded = self.run_command(&line.split(' ').collect::<Vec<_>>()) == 0;

        // It fails if a name lacks an address, or if the provider refuses it.
        assert!(has_succeeded || self.errors().contains("update"), "{line}: {}", self.errors());

        for ((name, family, old), (.., new)) in before.into_iter().zip(self.treatments()) {
            let may_change = has_succeeded && subject == Some((name, family));
            if new != old && !may_change {
                let text = format!("{} was {old:?}, and is {new:?}", record_type(family));
                self.note_breach(Promise::TaskLeavesOtherRecords, name, &text);
            }
        }
        has_succeeded
    }

    fn treatments(&self) -> Vec<(Name, Family, Treatment)> {
        let installation = &self.installations[MAIN];
        let config: Value = toml::from_str(&installation.config()).expect("valid TOML");
        let state: Value = serde_json::from_str(&installation.saved_state()).unwrap_or_default();

        let mut treatments = Vec::new();
        for own in &self.config.names {
            for family in Family::BOTH {
                treatments.push((own.name, family, treatment(own.name, family, &config, &state)));
            }
        }
        treatments
    }

    fn config_and_addresses(&self, account: Account) -> (String, Vec<BTreeSet<IpAddr>>) {
        let providers = &self.processes.servers.providers;
        let addresses =
            account.names().map(|name| BTreeSet::from_iter(providers.addresses_of(name)));
        (self.installations[MAIN].config(), addresses.collect())
    }

    fn note_breach(&mut self, promise: Promise, name: Name, text: &str) {
        self.processes.observer.timeline.note_breach(self.processes.now, promise, name, text);
    }
}

fn treatment(name: Name, family: Family, config: &Value, state: &Value) -> Treatment {
    let rtype = record_type(family);
    let full_name = name.to_string();

    for entry in config["records"].as_array().expect("a list").iter().filter_map(Value::as_str) {
        let fields: Vec<&str> = entry.split([':', '?']).collect();
        let [_, zone, types, label, ..] = fields[..] else { panic!("{entry} is not complete") };
        if format!("{label}.{zone}") == full_name && types.split('+').any(|own| own == rtype) {
            return if entry.contains("paused=true") {
                Treatment::Paused
            } else {
                Treatment::Updated
            };
        }
    }

    let mut kept = state["kept"].as_array().into_iter().flatten();
    if kept.any(|row| row["name"] == full_name && row["type"] == rtype) {
        Treatment::Kept
    } else {
        Treatment::Unlisted
    }
}
