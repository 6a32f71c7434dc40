//! Accounts for every setting of a file, so that none is lost silently.
//!
//! Readers get settings only from a [`SettingTable`], and each table enters all of its settings in
//! the [`Ledger`]. Closing the ledger reports every setting that no reader has asked for: with its
//! remark in a list of [`KnownSettings`], or as unknown. A reader should therefore only ask for a
//! setting when it uses the value. The tables also report values of the wrong type, and values that
//! depend on unknown variables.

mod table;

use crate::error::ImportError;
use crate::files::EXPANSION_LIMIT;
use crate::finding::{ImportFinding, ImportRemark};
use crate::place::ImportPlace;
use crate::text::split_pair;
use crate::tree::{NamedScalar, Node, NodeEntry};
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;
pub(crate) use table::{ImportedCredential, ImportedCredentials, SettingTable};

/// The remarks for settings that no reader asks for. The first matching row applies.
///
/// A row has patterns that are separated by spaces: `KEY`, `PREFIX*` or `KEY=VALUE`. Keys match
/// regardless of case, `-` and `_`, except for options such as `-x`. The values `true` and `false`
/// match all their spellings.
pub(crate) type KnownSettings = &'static [(&'static str, ImportRemark, &'static str)];

/// A setting in the ledger.
struct Setting {
    /// The name in findings, with those of the tables that contain it.
    name: String,
    entry: NodeEntry,
    is_read: Cell<bool>,
    /// The remark that replaces the usual one if the setting is not read.
    remark: Cell<Option<(ImportRemark, &'static str)>>,
}

#[derive(Default)]
struct LedgerState {
    settings: Vec<Rc<Setting>>,
    /// The places of the variables that are replaced in other settings.
    substituted: BTreeSet<ImportPlace>,
    findings: Vec<ImportFinding>,
    error: Option<ImportError>,
    used_bytes: usize,
}

/// The settings of a file or a container. Its copies share them.
#[derive(Clone, Default)]
pub(crate) struct Ledger(Rc<RefCell<LedgerState>>);

impl Ledger {
    /// Enters a setting that no reader will ask for.
    pub(crate) fn note_unread(&self, entry: NodeEntry) {
        self.enter("", entry);
    }

    /// Notes a variable that is replaced in other settings, so it is not reported as unknown.
    pub(crate) fn note_substituted(&self, place: ImportPlace) {
        self.0.borrow_mut().substituted.insert(place);
    }

    fn enter(&self, path: &str, entry: NodeEntry) -> Rc<Setting> {
        let name = format!("{path}{}", entry.key);
        let setting =
            Rc::new(Setting { name, entry, is_read: Cell::new(false), remark: Cell::new(None) });
        self.0.borrow_mut().settings.push(Rc::clone(&setting));
        setting
    }

    fn report(&self, remark: ImportRemark, setting: &str, place: ImportPlace, reason: &str) {
        self.0.borrow_mut().findings.extend(remark.finding(setting, place, reason));
    }

    /// Makes the import fail. The first error is kept.
    pub(crate) fn fail(&self, place: ImportPlace, message: String) {
        self.0.borrow_mut().error.get_or_insert(ImportError::at(place, message));
    }

    /// Counts the bytes of a copy of a value. Returns false, and makes the import fail, if there
    /// are too many.
    pub(crate) fn count_copy(&self, place: ImportPlace, bytes: usize) -> bool {
        self.0.borrow_mut().used_bytes += bytes;
        let is_allowed = self.0.borrow().used_bytes <= EXPANSION_LIMIT;
        if !is_allowed {
            self.fail(place, "the settings expand to more than 16 MiB".to_owned());
        }
        is_allowed
    }

    /// The place and the key of each setting, in lower case.
    pub(crate) fn keys(&self) -> Vec<(ImportPlace, String)> {
        let state = self.0.borrow();
        state
            .settings
            .iter()
            .map(|setting| (setting.entry.place, setting.entry.key.to_lowercase()))
            .collect()
    }

    /// Returns the findings for all settings since the last call. `owner` is the program that
    /// defines the settings.
    pub(crate) fn close(
        &self,
        known: &[KnownSettings],
        owner: &str,
    ) -> Result<Vec<ImportFinding>, ImportError> {
        let state = &mut *self.0.borrow_mut();
        if let Some(error) = state.error.take() {
            return Err(error);
        }

        let unknown = format!("not a known setting of {owner}");
        for setting in state.settings.drain(..) {
            if setting.is_read.get() || setting.entry.node.is_empty() {
                continue;
            }
            let (remark, reason) = setting
                .remark
                .get()
                .or_else(|| known_remark(known, &setting.entry))
                .unwrap_or((ImportRemark::Unknown, &unknown));
            if remark == ImportRemark::Unknown && state.substituted.contains(&setting.entry.place) {
                continue;
            }
            state.findings.extend(remark.finding(&setting.name, setting.entry.place, reason));
        }
        Ok(std::mem::take(&mut state.findings))
    }
}

/// A key in lower case, without `-` and `_`.
pub(crate) fn simplified(key: &str) -> String {
    key.to_ascii_lowercase().replace(['-', '_'], "")
}

/// The remark and the reason of the first row that matches a setting.
fn known_remark(
    known: &[KnownSettings],
    entry: &NodeEntry,
) -> Option<(ImportRemark, &'static str)> {
    let simplified_key = simplified(&entry.key);
    let is_match = |pattern: &str| {
        let (name, value) = split_pair(pattern, '=');
        matches_key(name, &entry.key, &simplified_key) && matches_value(value, &entry.node)
    };

    for (patterns, remark, reason) in known.iter().copied().flatten() {
        if patterns.split_whitespace().any(is_match) {
            return Some((*remark, reason));
        }
    }
    None
}

/// Whether the `KEY` or `PREFIX*` of a pattern matches a key.
fn matches_key(name: &str, key: &str, simplified_key: &str) -> bool {
    let is_short_option = key.len() == 2 && key.starts_with('-');
    if name.starts_with('-') || is_short_option {
        return name == key;
    }

    // Compares without `simplified(name)`, which would allocate for each pattern and setting.
    let mut letters =
        name.trim_end_matches('*').bytes().filter(|byte| !matches!(byte, b'-' | b'_'));
    let mut key_letters = simplified_key.bytes();
    let has_prefix = letters.all(|letter| key_letters.next() == Some(letter.to_ascii_lowercase()));
    has_prefix && (name.ends_with('*') || key_letters.next().is_none())
}

/// Whether the `VALUE` of a pattern matches a value. An empty one matches all.
fn matches_value(expected: &str, node: &Node) -> bool {
    if expected.is_empty() {
        return true;
    }
    let Some(text) = node.scalar() else { return false };
    match NamedScalar::new("", node.place, &text).as_bool() {
        Some(flag) => flag.to_string().eq_ignore_ascii_case(expected),
        None => text.eq_ignore_ascii_case(expected),
    }
}
