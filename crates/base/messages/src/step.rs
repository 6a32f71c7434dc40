//! A change of the hostnames or the settings that a hint advises.
//!
//! The same change is a command for a user with a configuration file, another entry for one who has
//! `RECORDS`, and a variable of the old client for one who has only replaced its image. A hint
//! therefore names a [`HintStep`], which is worded for the list that has the reader's hostnames. The
//! web UI makes a button from its [action](HintStep::action).

mod entry;
mod replaced_client;

pub use entry::StepHostname;
pub use replaced_client::ReplacedClient;

use crate::hint::{Hint, HintAction};
use crate::shell::{CommandReader, quote};
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_core::saved_state::RecordListKind;
use itertools::Itertools as _;
use std::fmt;

/// The keys and values of a hostname's options, as the command `set` takes them.
pub type StepOptions = Vec<(&'static str, String)>;

/// What the reader of a hint should change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HintStep {
    /// Add these hostnames or entries.
    Add(Vec<String>),
    /// Stop updating this hostname, and keep its records.
    Remove(String),
    /// Give a hostname these options. `type` stands for its record types.
    SetOptions(StepHostname, StepOptions),
    /// Restore these options of a hostname, which were changed at the provider.
    Enforce(StepHostname, StepOptions),
    /// Give each hostname these record types. The hostname is an example.
    SetTypesOfEach(StepHostname, &'static str),
    /// Write these record types for a hostname of this account. The words do not contain the
    /// hostname, so that several can share a message.
    WriteTypes(String, &'static str),
    /// Decide whether a hostname without records gets the proxy. Its name is left out, too.
    ChooseProxy(bool),
    /// Let this hostname without records bypass the proxy, but no later one.
    BypassProxy(String),
    /// Write a record with the zone that really contains it.
    WriteZone {
        /// That zone.
        zone: String,
        /// The hostname within it, or `@` for the zone itself.
        name: String,
        /// The corrected entry.
        entry: String,
    },
    /// Only update this type of a hostname, and leave its record of the other type as it is.
    KeepOtherType(StepHostname, RecordType),
    /// Let a record get its address from an interface.
    ChooseInterface,
    /// Add this option to a source that reads an interface.
    AddSourceOption(&'static str),
    /// Accept the addresses in this network, although they are not public.
    Allow(String),
    /// Give a general setting this value.
    Setting(&'static str, String),
}

impl HintStep {
    /// Sets one option of a hostname.
    pub fn set(
        hostname: impl Into<StepHostname>,
        key: &'static str,
        value: impl fmt::Display,
    ) -> Self {
        Self::SetOptions(hostname.into(), vec![(key, value.to_string())])
    }

    /// Gives a record of this account the zone that contains it.
    pub fn write_zone(account: &str, zone: &DomainName, key: &RrSetKey) -> Self {
        let name = key.name.relative_to(zone).unwrap_or("@").to_owned();
        let entry = format!("{account}:{zone}:{}:{name}", key.rtype);
        Self::WriteZone { zone: zone.to_string(), name, entry }
    }

    /// Turns a general setting on.
    pub fn turn_on(key: &'static str) -> Self {
        Self::Setting(key, true.to_string())
    }

    /// The step as an imperative clause, for a reader whose hostnames are in this list. If that
    /// reader cannot take it, the clause says what to do instead.
    pub fn words(&self, list: &RecordListKind) -> String {
        self.words_with(list, |arguments| format!("run `dynflare {arguments}`"))
    }

    /// The same for the reader of this process, if the hint is about no particular list.
    pub fn current_words(&self) -> String {
        self.words(&current_list())
    }

    /// The same if a command needs more than its arguments. `run` returns the clause for them.
    pub fn words_with(&self, list: &RecordListKind, run: impl Fn(&str) -> String) -> String {
        if let Some(client) = ReplacedClient::of_list(list) {
            return client.words(self, list);
        }

        match (self, list_name(list)) {
            (Self::Add(entries), None) => {
                run(&format!("add {}", entries.iter().map(|entry| quote(entry)).join(" ")))
            }
            (Self::Add(entries), Some(name)) => format!("add {} to {name}", items(entries, list)),

            (Self::Remove(hostname), None) => {
                run(&format!("remove {} --keep-records", quote(hostname)))
            }
            (Self::Remove(hostname), Some(name)) => removal(hostname, name),

            (Self::SetOptions(hostname, options), None) => {
                let command = run(&set_arguments(&hostname.name, options));
                // `status` cannot know whether the hostname is in the file, or in a crontab.
                if matches!(options[..], [("confirm", _)]) {
                    return format!("{command}, or add `?confirm={}` to the record", options[0].1);
                }
                command
            }
            (Self::SetOptions(hostname, options), Some(name)) => hostname.change(options, name),

            (Self::Enforce(hostname, options), None) => {
                let command = run(&set_arguments(&hostname.selector(), options));
                format!("{command}, or write the record as `{}`", hostname.enforced())
            }
            (Self::Enforce(hostname, _), Some(name)) => {
                hostname.change(&[("enforce", true.to_string())], name)
            }

            (Self::SetTypesOfEach(_, types), None) => {
                format!("{} for each hostname", run(&format!("set NAME type={types}")))
            }
            (Self::SetTypesOfEach(example, types), Some(name)) => {
                format!("write each hostname in {name} like `{}`", example.with_types(types))
            }

            (Self::KeepOtherType(hostname, staying), None) => {
                run(&format!("set {} type={staying} --keep-records", quote(&hostname.name)))
            }
            (Self::KeepOtherType(hostname, staying), Some(name)) => match hostname.omitted_type() {
                Some(other) => {
                    format!("add {} to {name}", items(&[hostname.paused_entry(other)], list))
                }
                None => hostname.change(&[("type", staying.to_string())], name),
            },

            (Self::WriteTypes(account, types), _) => {
                format!("write the hostname as `{account}:auto:{types}:HOSTNAME`")
            }
            (Self::ChooseProxy(is_on), _) => {
                format!("give it the option `proxied={is_on}`, as in `HOSTNAME?proxied={is_on}`")
            }
            (Self::BypassProxy(_), _) => Self::ChooseProxy(false).words(list),
            (Self::WriteZone { zone, entry, .. }, _) => {
                format!("write the zone {zone} in the record, such as `{entry}`")
            }
            (Self::ChooseInterface, _) => "add `&source=interface:NAME` to the record".to_owned(),
            (Self::AddSourceOption(option), _) => {
                format!("add `?{option}` to the source, as in `interface:eth0?{option}`")
            }
            (Self::Allow(network), _) => allowing(network, list),
            (Self::Setting(key, value), _) => setting(key, value, list),
        }
    }

    /// What a button of the web UI does for this step, if it has one.
    pub fn action(&self) -> Option<HintAction> {
        match self {
            Self::Add(entries) => Some(HintAction::AddName(entries.join(" "))),
            Self::SetOptions(hostname, options) | Self::Enforce(hostname, options) => {
                let selectors = vec![hostname.selector()];
                Some(HintAction::SetOptions { selectors, options: options.clone() })
            }
            _ => None,
        }
    }

    /// A hint that only consists of this step.
    pub fn hint(&self, list: &RecordListKind) -> Hint {
        self.hint_in(self.words(list))
    }

    /// A hint that first says what the step is for, as in "to resume".
    pub fn hint_for(&self, purpose: &str, list: &RecordListKind) -> Hint {
        self.hint_in(format!("{purpose}, {}", self.words(list)))
    }

    /// A hint with a clause that contains the [words](Self::words). A button replaces all of it.
    pub fn hint_in(&self, clause: String) -> Hint {
        match self.action() {
            Some(action) => Hint::command(clause, action),
            None => clause.into(),
        }
    }
}

/// Where the reader of this process has the hostnames.
pub fn current_list() -> RecordListKind {
    CommandReader::current().hostnames.clone()
}

/// Whether the reader of this process changes a setting with its environment variable.
pub fn uses_variables() -> bool {
    has_variables(&current_list())
}

fn has_variables(list: &RecordListKind) -> bool {
    matches!(list, RecordListKind::Variable(_)) || CommandReader::current().only_has_variables
}

/// What the reader of this process calls a setting: `` `deny` `` or `DYNFLARE_DENY`. A key in a
/// table is written as `discovery.domains`.
pub fn setting_name(key: &str) -> String {
    if uses_variables() {
        return variable(key);
    }
    format!("`{}`", key.trim_start_matches("discovery."))
}

/// How the reader of this process lists an entry for an app, next to the discovery settings.
pub fn listing_step(entry: &str) -> String {
    if uses_variables() {
        return HintStep::Add(vec![entry.to_owned()]).current_words();
    }
    format!("add `{entry}` to `records`")
}

fn variable(key: &str) -> String {
    format!("DYNFLARE_{}", key.to_ascii_uppercase().replace('.', "_"))
}

/// What a hint calls a list that the reader edits by hand. `None` if commands change it.
fn list_name(list: &RecordListKind) -> Option<&str> {
    match list {
        RecordListKind::File => None,
        RecordListKind::Variable(name) => Some(name),
        RecordListKind::Arguments => Some("the hostnames in your command"),
        RecordListKind::ConfigurationTab => Some("the hostnames on the app's Configuration tab"),
    }
}

/// Entries in the form in which they can be pasted into a list.
fn items(entries: &[String], list: &RecordListKind) -> String {
    match list {
        RecordListKind::Variable(_) => format!("`{}`", entries.join(",")),
        RecordListKind::File | RecordListKind::Arguments => {
            format!("`{}`", entries.iter().map(|entry| quote(entry)).join(" "))
        }
        RecordListKind::ConfigurationTab => {
            entries.iter().map(|entry| format!("`{entry}`")).join(" and ")
        }
    }
}

fn set_arguments(selector: &str, options: &StepOptions) -> String {
    let words = options.iter().map(|(key, value)| format!("{key}={}", quote(value))).join(" ");
    format!("set {} {words}", quote(selector))
}

/// Dynflare does not start with an empty list.
fn removal(hostname: &str, list: &str) -> String {
    format!("remove {hostname} from {list}, or stop Dynflare if it has no other hostname")
}

fn allowing(network: &str, list: &RecordListKind) -> String {
    if has_variables(list) {
        return format!("add `{network}` to {}", variable("allow"));
    }
    format!("use `--allow {network}`, or set `allow = [\"{network}\"]` in the configuration file")
}

fn setting(key: &str, value: &str, list: &RecordListKind) -> String {
    if has_variables(list) {
        return format!("set `{}={value}`", variable(key));
    }

    let is_text = value.parse::<bool>().is_err() && value.parse::<u64>().is_err();
    if is_text { format!("set `{key} = {value:?}`") } else { format!("set `{key} = {value}`") }
}

#[cfg(test)]
mod tests;
