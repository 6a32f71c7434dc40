//! Finds the records that the user means, and the entries of the list `records` that they come
//! from.

use crate::EditError;
use crate::entry_parts::{EntryEdit, EntryHead};
use dynflare_cli_common::status::missing_name_hint;
use dynflare_config::{RecordSelector, RecordSettings, Settings};
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_messages::record::RecordIdentity;
use dynflare_report::words::join_some;
use dynflare_round_setup as round_setup;
use itertools::Itertools as _;
use std::collections::{BTreeSet, HashMap};
use std::fmt::Display;
use std::hash::Hash;
use std::time::Duration;

/// Why a task cannot act on a hostname that discovery has found.
const REQUESTED_BY_APP: &str = "this hostname comes from a discovered app";

/// The entries of a configuration, by name.
pub struct ConfigEntries<'s> {
    settings: &'s Settings,
    by_name: HashMap<&'s str, Vec<&'s RecordSettings>>,
}

/// One entry, which has two records if its types are `A+AAAA`.
pub struct ConfigEntry<'s> {
    /// The first selected record. The account, the name and the options are the same for all.
    pub record: &'s RecordSettings,
    /// The records that the user has selected.
    pub(crate) selected: Vec<&'s RecordSettings>,
    /// The types of all its records.
    pub types: Vec<RecordType>,
    /// The name in messages. It has the account if the name is in several.
    pub(crate) label: String,
}

impl<'s> ConfigEntries<'s> {
    /// Indexes all records, including the paused ones.
    pub fn new(settings: &'s Settings) -> Self {
        let by_name = settings.all_records().into_group_map_by(|record| record.name().as_str());
        Self { settings, by_name }
    }

    /// The entries that have a selected record.
    pub fn find(&self, selector: &RecordSelector) -> Vec<ConfigEntry<'s>> {
        let Some(records) = self.by_name.get(selector.name.as_str()) else { return Vec::new() };
        let has_one_account = records.iter().map(|record| &record.account).all_equal();

        let mut entries = Vec::new();
        for text in records.iter().map(|record| &record.text).unique() {
            let own = records.iter().copied().filter(|record| record.text == *text);
            let selected = own.clone().filter(|record| selector.selects(record)).collect_vec();
            let Some(&record) = selected.first() else { continue };

            let name = record.name();
            let label = if has_one_account {
                name.to_string()
            } else {
                format!("{}:{name}", record.account)
            };
            let types = own.map(|record| record.key().rtype).collect();
            entries.push(ConfigEntry { record, selected, types, label });
        }
        entries
    }

    /// The same for a text of the user, which must select something. `verb` is the task in the
    /// error.
    pub fn require(&self, text: &str, verb: &str) -> Result<Vec<ConfigEntry<'s>>, EditError> {
        let found = self.find(&RecordSelector::parse(text));
        if found.is_empty() { Err(self.missing_error(text, verb)) } else { Ok(found) }
    }

    /// The error for a text that selects nothing.
    pub(crate) fn missing_error(&self, text: &str, verb: &str) -> EditError {
        let selector = RecordSelector::parse(text);
        let head = format!("cannot {verb} {text}");
        if self.is_requested_by_app(&selector.name) {
            let hint = "set its account and options in `domains` of `[discovery]`, or give its \
                        container the label `dynflare.name` and a label for each option";
            return EditError::usage(&head, REQUESTED_BY_APP, Some(hint));
        }

        let records = self.settings.all_records().map(RecordSettings::identity).collect_vec();
        let hint = missing_name_hint(&selector, records.iter());
        let file = self
            .settings
            .config_file()
            .map_or("the configuration".into(), |path| path.to_string_lossy());
        EditError::usage(&head, &format!("it is not in {file}"), Some(&hint))
    }

    /// The same for `remove`. Its hint must affect no other hostname or account.
    pub(crate) fn removal_error(&self, text: &str) -> EditError {
        let selector = RecordSelector::parse(text);
        if !self.is_requested_by_app(&selector.name) {
            return self.missing_error(text, "remove");
        }

        let mut hint = "remove the hostname from the app's labels or sites".to_owned();
        if let Some(step) = self.step_to_skip(&selector) {
            hint.extend([", or ", &step]);
        }
        EditError::usage(&format!("cannot remove {text}"), REQUESTED_BY_APP, Some(&hint))
    }

    /// The error for pausing the hostname of an app, which only an entry of `records` can do.
    /// `None` for other hostnames.
    pub(crate) fn pausing_error(&self, text: &str) -> Option<EditError> {
        let name = DomainName::parse(&RecordSelector::parse(text).name).ok()?;
        if self.by_name.contains_key(name.as_str()) || !self.is_requested_by_app(name.as_str()) {
            return None;
        }

        let entry = self.settings.discovery.as_ref()?.pausing_entry(&name)?;
        let hint = format!("add `{entry}` to `records`, and remove that entry to resume");
        Some(EditError::usage(&format!("cannot pause {text}"), REQUESTED_BY_APP, Some(&hint)))
    }

    /// How to make discovery skip the selected hostname.
    fn step_to_skip(&self, selector: &RecordSelector) -> Option<String> {
        let name = DomainName::parse(&selector.name).ok()?;
        if name.is_wildcard() {
            let entry = self.settings.discovery.as_ref()?.pausing_entry(&name)?;
            return Some(format!(
                "add `{entry}` to `records`, and then delete the record at the provider"
            ));
        }

        let entry = match &selector.account {
            Some(account) => format!("{account}:{name}"),
            None => name.to_string(),
        };
        Some(format!("add `{entry}` to `exclude` in `[discovery]`"))
    }

    /// Whether an app has requested this name in an earlier check.
    pub(crate) fn is_requested_by_app(&self, name: &str) -> bool {
        if self.settings.discovery.is_none() {
            return false;
        }

        let requests =
            round_setup::read_saved_state(self.settings).saved_state.apps.requests(Duration::ZERO);
        requests.keys().any(|requested| requested.as_str() == name)
    }
}

impl ConfigEntry<'_> {
    /// Whether its records are of type A or AAAA.
    pub fn has_addresses(&self) -> bool {
        self.record.key().rtype.is_address()
    }

    /// Whether it stands for both types, although they are not written. A hostname whose records
    /// were made by hand then only keeps the type that it has.
    pub fn has_automatic_types(&self) -> bool {
        self.record.is_name_only() && self.types.len() > 1
    }

    /// Its record of this type, which need not exist.
    pub(crate) fn key(&self, rtype: RecordType) -> AccountRrSetKey {
        let mut key = self.record.account_rrset_key();
        key.key.rtype = rtype;
        key
    }

    /// Whether the user has selected only one of its two records.
    pub(crate) fn is_partly_selected(&self) -> bool {
        self.selected.len() < self.types.len()
    }

    /// The part before the options, for other types.
    pub(crate) fn head_with_types(&self, types: &[RecordType]) -> EntryHead {
        EntryHead::Complete {
            account: self.record.account.clone(),
            zone: self.record.zone.clone(),
            types: types.to_vec(),
            name: self.record.name().clone(),
        }
    }

    /// The change to these types. It removes the options that an A record cannot have.
    pub(crate) fn change_to_types(&self, types: &[RecordType]) -> EntryEdit {
        let mut change = EntryEdit::of_head(self.head_with_types(types));
        if types == [RecordType::A] && self.record.option_keys().contains("host_id") {
            change.options = [("host_id", ""), ("prefix_len", "")].into_iter().collect();
        }
        change
    }

    /// The same change for each of its texts.
    pub(crate) fn edits(&self, edit: EntryEdit) -> impl Iterator<Item = (String, EntryEdit)> {
        entry_texts(self.record).zip(std::iter::repeat(edit))
    }
}

/// The texts of a record in the file. There are several if it lists the same records again.
pub(crate) fn entry_texts(record: &RecordSettings) -> impl Iterator<Item = String> {
    std::iter::once(&record.text).chain(&record.duplicate_texts).cloned()
}

/// Parses the types of address records.
pub fn parse_address_types(text: &str) -> Result<Vec<RecordType>, String> {
    // In the options of a record, a plus stands for a space.
    let normalized =
        text.to_lowercase().split(['+', ' ']).filter(|part| !part.is_empty()).sorted().join("+");
    match normalized.as_str() {
        "a" | "ipv4" => Ok(vec![RecordType::A]),
        "aaaa" | "ipv6" => Ok(vec![RecordType::Aaaa]),
        "a+aaaa" | "both" | "ipv4+ipv6" => Ok(vec![RecordType::A, RecordType::Aaaa]),
        _ => Err(format!("expected A, AAAA or A+AAAA, found `{text}`")),
    }
}

/// Returns the name and the type of a record for messages, with the account if `keys` contains them
/// twice.
pub(super) fn record_labels<'k>(
    keys: impl Iterator<Item = &'k RrSetKey>,
) -> impl Fn(&AccountRrSetKey) -> String {
    let repeated: BTreeSet<RrSetKey> = keys.duplicates().cloned().collect();
    move |record| {
        if repeated.contains(&record.key) {
            RecordIdentity::from(record).to_string()
        } else {
            record.key.to_string()
        }
    }
}

/// Lists names for a message, each of them once.
pub fn list_names(names: impl IntoIterator<Item: Clone + Display + Eq + Hash>) -> String {
    join_some(&names.into_iter().unique().collect_vec())
}

/// Splits what the user has typed into records. A comma in options does not separate.
pub fn split_records(words: impl IntoIterator<Item: AsRef<str>>) -> Vec<String> {
    let mut records = Vec::new();
    for word in words {
        let word = word.as_ref();
        let parts = word.split(|c| c == ',' && !word.contains('?')).map(str::trim);
        records.extend(parts.filter(|part| !part.is_empty()).map(str::to_owned));
    }
    records
}

/// Adds options behind those that each record has.
pub fn append_options(records: &mut [String], options: &str) {
    for record in records {
        record.push(if record.contains('?') { '&' } else { '?' });
        record.push_str(options);
    }
}

/// Fails if the user has only typed empty names. `verb` is the task in the error.
pub fn require_names(names: &[String], verb: &str) -> Result<(), EditError> {
    if names.iter().all(|name| name.trim().is_empty()) {
        let hint = "write the full hostname, such as `home.example.org`";
        return Err(EditError::usage(
            &format!("cannot {verb} a hostname"),
            "it is empty",
            Some(hint),
        ));
    }
    Ok(())
}
