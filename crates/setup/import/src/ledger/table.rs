//! Tables from which readers get settings. Empty values count as not set.

use crate::finding::ImportRemark;
use crate::ledger::{Ledger, Setting};
use crate::place::ImportPlace;
use crate::tree::{NamedScalar, Node, NodeEntry, NodeValue};
use crate::value::DraftValue;
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::rc::Rc;

/// A credential from the other program.
#[derive(Clone)]
pub(crate) struct ImportedCredential {
    /// The value, or a reference to it.
    pub(crate) value: DraftValue,
    /// Its name and place. The text is not used.
    pub(crate) scalar: NamedScalar,
}

/// Credentials by their names in lower case.
pub(crate) type ImportedCredentials = BTreeMap<&'static str, ImportedCredential>;

type SettingsByKey = BTreeMap<String, Rc<Setting>>;

/// Settings by their keys. Asking for one marks it as read.
#[derive(Clone)]
pub(crate) struct SettingTable {
    ledger: Ledger,
    /// The prefix of the names in findings: `dnsconf[0].`.
    path: String,
    /// Where it begins.
    pub(crate) place: ImportPlace,
    /// The own settings, followed by the defaults.
    layers: Vec<Rc<SettingsByKey>>,
    /// Whether the case of keys matters, as for variables. Otherwise, readers ask for them in lower
    /// case.
    is_case_sensitive: bool,
    /// Whether further settings are in a file that cannot be read.
    pub(crate) is_incomplete: bool,
    /// Whether these are the variables of a container, which can use those of other imported files.
    pub(crate) is_of_container: bool,
}

impl Ledger {
    /// A table of settings whose keys can have any case.
    pub(crate) fn table(&self, place: ImportPlace, entries: Vec<NodeEntry>) -> SettingTable {
        self.new_table("", place, entries, false)
    }

    /// A table of variables.
    pub(crate) fn variables(&self, place: ImportPlace, entries: Vec<NodeEntry>) -> SettingTable {
        self.new_table("", place, entries, true)
    }

    /// The table in a node. `path` precedes the names of its keys in findings.
    pub(crate) fn table_of(&self, node: &Node, path: &str) -> SettingTable {
        let entries = if let NodeValue::Map(entries) = &node.value {
            entries.clone()
        } else {
            let subject = path
                .strip_suffix('.')
                .map_or("the document".to_owned(), |name| format!("`{name}`"));
            self.fail(node.place, format!("{subject} must be a table, not {}", node.noun()));
            Vec::new()
        };
        self.new_table(path, node.place, entries, false)
    }

    fn new_table(
        &self,
        path: &str,
        place: ImportPlace,
        entries: Vec<NodeEntry>,
        is_case_sensitive: bool,
    ) -> SettingTable {
        let mut settings = SettingsByKey::new();
        for entry in entries {
            let key = if is_case_sensitive { entry.key.clone() } else { entry.key.to_lowercase() };
            let file = entry.place.file;
            let Some(replaced) = settings.insert(key, self.enter(path, entry)) else { continue };

            // It is usual that one file overrides another.
            let is_same_file = replaced.entry.place.file == file;
            let remark = if is_same_file { ImportRemark::Ignored } else { ImportRemark::None };
            let reason = "it is set more than once, and only the last value is used";
            replaced.remark.set(Some((remark, reason)));
        }

        SettingTable {
            ledger: self.clone(),
            path: path.to_owned(),
            place,
            layers: vec![Rc::new(settings)],
            is_case_sensitive,
            is_incomplete: false,
            is_of_container: false,
        }
    }
}

impl SettingTable {
    /// This table, with the settings of another one for the keys that it does not have.
    pub(crate) fn with_defaults(&self, defaults: &Self) -> Self {
        Self { layers: [self.layers.as_slice(), &defaults.layers].concat(), ..self.clone() }
    }

    /// Adds the settings of another table, which replace those with the same keys.
    pub(crate) fn extend(&mut self, other: &Self) {
        let settings = SettingsByKey::clone(&other.layers[0]);
        Rc::make_mut(&mut self.layers[0]).extend(settings);
    }

    /// The variables whose names have a prefix, by the rest of their names in lower case.
    pub(crate) fn without_prefix(&self, prefix: &str) -> Self {
        let settings = self.layers[0].iter().filter_map(|(key, setting)| {
            Some((key.strip_prefix(prefix)?.to_lowercase(), Rc::clone(setting)))
        });
        let layers = vec![Rc::new(settings.collect())];
        Self { path: prefix.to_owned(), layers, is_case_sensitive: false, ..self.clone() }
    }

    /// Sets the remark for the settings that are not read, such as those of a disabled section.
    pub(crate) fn explain_rest(&self, remark: ImportRemark, reason: &'static str) {
        for setting in self.layers[0].values() {
            setting.remark.set(Some((remark, reason)));
        }
    }

    /// The text of a setting, which does not count as read.
    pub(crate) fn peek(&self, key: &str) -> Option<String> {
        self.find(key)?.entry.node.scalar()
    }

    fn find(&self, key: &str) -> Option<&Setting> {
        debug_assert!(self.is_case_sensitive || key == key.to_lowercase(), "{key}");
        let setting = self.layers.iter().find_map(|layer| layer.get(key))?;
        if setting.entry.node.is_empty() { None } else { Some(setting) }
    }

    fn read(&self, key: &str) -> Option<&Setting> {
        let setting = self.find(key)?;
        setting.is_read.set(true);
        let bytes = setting.entry.node.text_size();
        let is_within_limit = self.ledger.count_copy(setting.entry.place, bytes);
        is_within_limit.then_some(setting)
    }

    /// Whether a key has a value. This does not mark it as read.
    pub(crate) fn has(&self, key: &str) -> bool {
        self.find(key).is_some()
    }

    /// Whether the value of a key depends on something unknown, such as a variable.
    pub(crate) fn is_unknown(&self, key: &str) -> bool {
        self.find(key)
            .is_some_and(|setting| matches!(setting.entry.node.value, NodeValue::Indirect(_)))
    }

    /// The keys, in the order of their lines.
    pub(crate) fn keys(&self) -> Vec<&str> {
        let count = self.layers.iter().map(|layer| layer.len()).sum();
        if !self.ledger.count_copy(self.place, count) {
            return Vec::new();
        }

        let settings = self.layers.iter().flat_map(|layer| layer.iter());
        let ordered = settings.sorted_by_key(|(_, setting)| setting.entry.place);
        ordered.map(|(key, _)| key.as_str()).collect()
    }

    /// The name and place of a key for a finding, even if it has no value.
    pub(crate) fn label(&self, key: &str) -> NamedScalar {
        match self.layers.iter().find_map(|layer| layer.get(key)) {
            Some(setting) => NamedScalar::new(&setting.name, setting.entry.place, ""),
            None => NamedScalar::new(&format!("{}{key}", self.path), self.place, ""),
        }
    }

    /// A single value. An unknown one is reported with this remark, and a list or table is an
    /// error.
    fn single_value(
        &self,
        name: &str,
        node: &Node,
        place: ImportPlace,
        remark: ImportRemark,
    ) -> Option<NamedScalar> {
        match &node.value {
            NodeValue::Indirect(value) => {
                let reason = value.unknown_reason(self.is_of_container);
                self.ledger.report(remark, name, place, &reason);
            }
            NodeValue::List(_) | NodeValue::Map(_) => {
                self.ledger.fail(
                    node.place,
                    format!("`{name}` must be a single value, not {}", node.noun()),
                );
            }
            NodeValue::Null | NodeValue::Flag(_) | NodeValue::Number(_) | NodeValue::Text(_) => {}
        }
        node.scalar().map(|text| NamedScalar::new(name, place, text.trim()))
    }

    /// A single value.
    pub(crate) fn scalar(&self, key: &str) -> Option<NamedScalar> {
        let setting = self.read(key)?;
        self.single_value(
            &setting.name,
            &setting.entry.node,
            setting.entry.place,
            ImportRemark::Lost,
        )
    }

    /// A single value that affects neither records nor addresses.
    pub(crate) fn harmless_scalar(&self, key: &str) -> Option<NamedScalar> {
        let setting = self.read(key)?;
        self.single_value(
            &setting.name,
            &setting.entry.node,
            setting.entry.place,
            ImportRemark::Ignored,
        )
    }

    /// Like [`Self::scalar`], but with a default for a value that is missing or not known.
    pub(crate) fn scalar_or(&self, key: &str, default: &str) -> NamedScalar {
        self.scalar(key).unwrap_or_else(|| self.label(key).with_text(default))
    }

    /// A single value without which the import fails.
    pub(crate) fn required(&self, key: &str) -> Option<NamedScalar> {
        if !self.has(key) {
            self.ledger.fail(self.place, format!("`{}` is missing", self.label(key).key));
        }
        self.scalar(key)
    }

    /// The meaning of a value, or `default` if there is none. `None` if it is not understood, which
    /// is reported.
    fn parsed<T>(
        &self,
        key: &str,
        default: T,
        expected: &str,
        parse: impl FnOnce(&NamedScalar) -> Option<T>,
    ) -> Option<T> {
        if !self.has(key) {
            return Some(default);
        }

        let scalar = self.scalar(key)?;
        let meaning = parse(&scalar);
        if meaning.is_none() {
            self.ledger.report(
                ImportRemark::Lost,
                &scalar.key,
                scalar.place,
                &format!("expected {expected}"),
            );
        }
        meaning
    }

    /// Like [`Self::parsed`], for one of several words in any case. The first one is the default.
    pub(crate) fn choice<T: Copy>(&self, key: &str, words: &[(&str, T)]) -> Option<T> {
        let expected = words.iter().map(|(word, _)| format!("`{word}`")).join(" or ");
        self.parsed(key, words[0].1, &expected, |scalar| {
            let row = words.iter().find(|(word, _)| word.eq_ignore_ascii_case(&scalar.text));
            row.map(|(_, meaning)| *meaning)
        })
    }

    /// Like [`Self::parsed`], for true or false.
    pub(crate) fn flag(&self, key: &str, default: bool) -> Option<bool> {
        self.parsed(key, default, "true or false", NamedScalar::as_bool)
    }

    /// The name and place of a flag, if it is true.
    pub(crate) fn enabled(&self, key: &str) -> Option<NamedScalar> {
        let is_on = self.flag(key, false)?;
        is_on.then(|| self.label(key))
    }

    /// A list of single values. A single value counts as a list.
    pub(crate) fn list(&self, key: &str) -> Vec<NamedScalar> {
        let Some(setting) = self.read(key) else { return Vec::new() };
        let items = setting.entry.node.items().iter().filter(|item| !item.is_empty());
        items
            .filter_map(|item| {
                self.single_value(&setting.name, item, item.place, ImportRemark::Lost)
            })
            .collect()
    }

    /// The items of a list of any values.
    pub(crate) fn items(&self, key: &str) -> &[Node] {
        self.read(key).map_or_default(|setting| setting.entry.node.items())
    }

    /// A nested table, which is empty if the key is not set.
    pub(crate) fn table(&self, key: &str) -> Self {
        let path = format!("{}.", self.label(key).key);
        match self.read(key) {
            Some(setting) => self.ledger.table_of(&setting.entry.node, &path),
            None => self.ledger.new_table(&path, self.place, Vec::new(), false),
        }
    }

    /// A list of tables. Their names contain their index.
    pub(crate) fn tables(&self, key: &str) -> Vec<Self> {
        let name = self.label(key).key;
        let table = |(index, item)| self.ledger.table_of(item, &format!("{name}[{index}]."));
        self.items(key).iter().enumerate().map(table).collect()
    }

    /// A value that can also be a reference. A table is converted to JSON.
    pub(crate) fn credential(&self, key: &str) -> Option<ImportedCredential> {
        let node = &self.read(key)?.entry.node;
        let value = match &node.value {
            NodeValue::Indirect(value) => value.clone(),
            NodeValue::Map(_) => DraftValue::Literal(node.to_json().to_string()),
            _ => DraftValue::literal_or_variable(&self.scalar(key)?.text),
        };
        Some(ImportedCredential { value, scalar: self.label(key) })
    }

    /// Like [`Self::credential`], but the file that the key with the suffix `_file` names has
    /// priority.
    pub(crate) fn credential_or_file(&self, key: &str) -> Option<ImportedCredential> {
        let suffix = if self.is_case_sensitive { "_FILE" } else { "_file" };
        self.credential_or_named_file(key, &format!("{key}{suffix}"))
    }

    /// Like [`Self::credential`], but the file that `file_key` names has priority.
    pub(crate) fn credential_or_named_file(
        &self,
        key: &str,
        file_key: &str,
    ) -> Option<ImportedCredential> {
        let direct = self.credential(key);
        let Some(file) = self.credential(file_key) else { return direct };
        let value = match file.value.literal() {
            Some(path) => DraftValue::Reference(format!("file:{path}")),
            None => DraftValue::Absent(format!(
                "the content of the file that `{}` names",
                file.scalar.key
            )),
        };
        Some(ImportedCredential { value, ..file })
    }

    /// The values of these keys, as the options of a record with the same keys.
    pub(crate) fn options(&self, keys: &[&'static str]) -> Vec<(&'static str, NamedScalar)> {
        keys.iter().filter_map(|key| Some((*key, self.scalar(key)?))).collect()
    }

    /// The credentials with these keys, each as in [`Self::credential_or_file`].
    pub(crate) fn credentials_or_files(&self, keys: &[&'static str]) -> ImportedCredentials {
        keys.iter().filter_map(|key| Some((*key, self.credential_or_file(key)?))).collect()
    }

    /// The credentials with these keys.
    pub(crate) fn credentials(&self, keys: &[&'static str]) -> ImportedCredentials {
        keys.iter().filter_map(|key| Some((*key, self.credential(key)?))).collect()
    }
}
