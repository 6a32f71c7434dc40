//! During a simulated day, the user runs commands such as `add`, `set` and `login`. A command for
//! one record must not change how any other record is treated, and repeating a command at once must
//! change nothing.
//!
//! This module runs these commands, and shows the referee any such change.

use super::SimulatedHome;
use super::config::{TaskCommand, UsageChange, record_type};
use crate::days::accounts::{Account, Name};
use crate::days::referee::{Observation, Referee};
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

impl<R: Referee> SimulatedHome<'_, R> {
    /// Edits the file instead if the command cannot make this change.
    pub(super) fn change_with_task(&mut self, change: UsageChange, command: TaskCommand) {
        let Some(line) = self.config.command_line(change, command) else {
            return self.edit(change);
        };
        let UsageChange { name, family, .. } = change;

        self.observe(Observation::TaskStart(change, command));
        if !self.run_task(&line, Some((name, family))) {
            return self.observe(Observation::TaskFailure);
        }
        self.config.apply_task(change, command);
        self.observe(Observation::TaskSuccess(change, command));

        if command != TaskCommand::Remove {
            self.last_task = Some((line, name.account));
        }
    }

    pub(super) fn set_ttl(&mut self, name: Name, ttl: u32) {
        self.command(&["set", &name.to_string(), &format!("ttl={ttl}"), "--yes"]);
        self.read_reports();
    }

    pub(super) fn log_in(&mut self, account: Account) {
        self.observe(Observation::NewPassword(account));
        self.config.password_changes.push(account);
        let file = self.installation().write_secret(&self.config.password(account));

        let line = format!("login {} --token-file {file} --yes", account.provider());
        if self.run_task(&line, None) {
            self.last_task = Some((line, account));
        } else {
            self.config.password_changes.pop();
        }
    }

    /// Checks that a task changes nothing if it is repeated at once.
    pub(super) fn repeat(&mut self, line: &str, account: Account) {
        if self.is_update_due(account) {
            return;
        }
        self.observe(Observation::Retry);

        let before = self.config_and_addresses(account);
        self.run_task(line, None);

        let after = self.config_and_addresses(account);
        if after != before {
            let name = account.names().next().expect("an account has names");
            let text = format!("changes from {before:?} to {after:?}");
            self.observe(Observation::RepeatEffect(name, &text));
        }
    }

    /// Returns whether the task has succeeded. Checks that it leaves all records alone except its
    /// `subject`; the referee sees whether their addresses stay.
    fn run_task(&mut self, line: &str, subject: Option<(Name, Family)>) -> bool {
        let before = self.treatments();
        let has_succeeded = self.run_command(&line.split(' ').collect::<Vec<_>>()) == 0;

        let errors = self.installation().errors();
        // It fails if a name lacks an address, or if the provider refuses it.
        assert!(has_succeeded || errors.contains("update"), "{line}: {errors}");

        for ((name, family, old), (.., new)) in before.into_iter().zip(self.treatments()) {
            let may_change = has_succeeded && subject == Some((name, family));
            if new != old && !may_change {
                let text = format!("{} was {old:?}, and is {new:?}", record_type(family));
                self.observe(Observation::SideEffect(name, &text));
            }
        }
        has_succeeded
    }

    fn treatments(&self) -> Vec<(Name, Family, Treatment)> {
        let installation = self.installation();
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
        let providers = &self.servers.providers;
        let addresses =
            account.names().map(|name| BTreeSet::from_iter(providers.addresses_of(name)));
        (self.installation().config(), addresses.collect())
    }

    /// Whether a record of the account lacks its current address.
    fn is_update_due(&self, account: Account) -> bool {
        let mut records = self.config.active_records();
        records.retain(|record| record.name.account == account);
        records.iter().any(|record| {
            let published = self.servers.providers.addresses_of(record.name);
            self.address(record.family).is_some_and(|current| !published.contains(&current))
        })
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
