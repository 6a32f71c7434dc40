//! The intermediate result of an import, before it is written as a configuration: records, accounts, sources,
//! targets, settings and findings.

use crate::error::ImportError;
use crate::files::{InputFiles, locate};
use crate::finding::{ImportFinding, ImportFindingKind, ImportRemark};
use crate::ledger::{KnownSettings, Ledger};
use crate::tool::Tool;
use crate::tree::NamedScalar;
pub(crate) use crate::value::DraftValue;
use dynflare_core::account_field::FieldVisibility;
use dynflare_core::desired::OwnerMark;
use dynflare_provider::registry::ProviderInfo;
use std::collections::{BTreeMap, BTreeSet};

/// A key of an account or of a notification target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DraftEntry {
    /// The key.
    pub(crate) key: String,
    /// Its value.
    pub(crate) value: DraftValue,
    /// Whether the value is secret.
    pub(crate) visibility: FieldVisibility,
    /// The line from which it was read.
    pub(crate) line: usize,
}

impl DraftEntry {
    /// An entry with a secret value.
    pub(crate) fn secret(key: &str, text: &str, line: usize) -> Self {
        let value = DraftValue::Literal(text.to_owned());
        Self { key: key.to_owned(), value, visibility: FieldVisibility::Secret, line }
    }
}

/// An account at one of Dynflare's providers.
#[derive(Clone, Debug)]
pub(crate) struct DraftAccount {
    /// The provider.
    pub(crate) provider: &'static ProviderInfo,
    /// Its keys.
    pub(crate) entries: Vec<DraftEntry>,
    /// More lines of the table, written unchanged.
    pub(crate) verbatim: Vec<String>,
    /// The line from which it was read.
    pub(crate) line: usize,
    /// The index of its file.
    pub(crate) file: usize,
}

/// The address families of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Families {
    /// IPv4.
    V4,
    /// IPv6.
    V6,
    /// Both, as far as the machine has them.
    Both,
}

impl Families {
    /// The families that are switched on. `None` if both are off.
    pub(crate) fn from_switches(v4: Switch, v6: Switch) -> Option<Self> {
        match (v4, v6) {
            (Switch::On, Switch::On) => Some(Self::Both),
            (Switch::On, Switch::Off) => Some(Self::V4),
            (Switch::Off, Switch::On) => Some(Self::V6),
            (Switch::Off, Switch::Off) => None,
        }
    }

    pub(crate) fn v4(self) -> bool {
        matches!(self, Self::V4 | Self::Both)
    }

    pub(crate) fn v6(self) -> bool {
        matches!(self, Self::V6 | Self::Both)
    }

    /// Whether they have a family in common.
    pub(crate) fn overlaps(self, other: Self) -> bool {
        (self.v4() && other.v4()) || (self.v6() && other.v6())
    }
}

/// Whether something is enabled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Switch {
    /// Enabled.
    On,
    /// Disabled.
    Off,
}

impl From<bool> for Switch {
    fn from(is_on: bool) -> Self {
        if is_on { Self::On } else { Self::Off }
    }
}

/// The key of a record option whose value is the whole option, in Dynflare's own syntax.
pub(crate) const VERBATIM_OPTION: &str = "";

/// A record for the new configuration.
#[derive(Clone, Debug)]
pub(crate) struct DraftRecord {
    /// The index of its account.
    pub(crate) account: usize,
    /// The zone, or `auto`.
    pub(crate) zone: String,
    /// The name: absolute, or relative to the zone.
    pub(crate) name: String,
    /// Its families, which determine the record types.
    pub(crate) families: Families,
    /// The options after the `?` of the record string.
    pub(crate) options: Vec<(&'static str, String)>,
    /// The sections that determine the sources of its IPv4 and its IPv6 address.
    pub(crate) sections: [usize; 2],
    /// The name and line of the setting from which it was read.
    pub(crate) label: NamedScalar,
    /// The index of its file.
    pub(crate) file: usize,
}

impl DraftRecord {
    /// The absolute name.
    pub(crate) fn full_name(&self) -> String {
        match (self.zone.as_str(), self.name.as_str()) {
            ("auto", name) => name.to_owned(),
            (zone, "@") => zone.to_owned(),
            (zone, name) => format!("{name}.{zone}"),
        }
    }
}

/// An address source of the other program.
#[derive(Clone, Debug)]
pub(crate) struct ImportedSource {
    /// The families for which it was used.
    pub(crate) families: Families,
    /// The source.
    pub(crate) source: AddressSource,
    /// The setting that names it.
    pub(crate) scalar: NamedScalar,
    /// The index of its file.
    pub(crate) file: usize,
    /// The section whose records use it.
    pub(crate) section: usize,
}

/// The kinds of address sources.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum AddressSource {
    /// A well-known public service, by name.
    Public(String),
    /// The user's own source in Dynflare's syntax: `interface:eth0`.
    Custom(String),
    /// The user's own web page with the address inside a line: URL and pattern.
    Page(String, String),
    /// The user's own command, which needs a shell.
    Script(String),
    /// A source that Dynflare does not support. This has already been reported.
    Unsupported,
}

/// A notification target.
#[derive(Clone, Debug)]
pub(crate) struct DraftNotificationTarget {
    /// Its type.
    pub(crate) kind: &'static str,
    /// Its keys.
    pub(crate) entries: Vec<DraftEntry>,
    /// Keys whose value is not a string, as TOML.
    pub(crate) toml_values: Vec<(&'static str, String)>,
    /// The line from which it was read.
    pub(crate) line: usize,
    /// The index of its file.
    pub(crate) file: usize,
}

/// A global setting.
#[derive(Clone, Debug)]
pub(crate) struct DraftSetting {
    /// The key.
    pub(crate) key: &'static str,
    /// The value, as TOML.
    pub(crate) value: String,
    /// The name and line of the setting from which it was read.
    pub(crate) label: NamedScalar,
    /// The index of its file.
    pub(crate) file: usize,
}

/// Account, zone, name and options of a record.
type RecordKey = (usize, String, String, Vec<(&'static str, String)>);

/// Finds records and accounts that have already been added.
#[derive(Debug, Default)]
pub(crate) struct RecordIndex {
    pub(crate) positions: BTreeMap<RecordKey, usize>,
    /// What each account updates, if its credentials do not reach all records.
    pub(crate) subjects: BTreeMap<usize, String>,
    /// The accounts that were created because the credentials of another one do not reach a record.
    pub(crate) further_accounts: BTreeMap<(usize, String), usize>,
}

/// The intermediate result of an import.
#[derive(Debug)]
pub(crate) struct ImportDraft<'c> {
    /// The program that uses the current file.
    pub(crate) tool: Tool,
    /// Zones that the user specified.
    pub(crate) zones: &'c [String],
    pub(crate) files: InputFiles,
    /// The settings of the current file or container.
    pub(crate) ledger: Ledger,
    /// The programs of each file, by its index.
    pub(crate) tools: Vec<Vec<Tool>>,
    /// The mark in the comments of all records.
    pub(crate) owner: OwnerMark,
    pub(crate) settings: Vec<DraftSetting>,
    pub(crate) accounts: Vec<DraftAccount>,
    pub(crate) records: Vec<DraftRecord>,
    pub(crate) sources: Vec<ImportedSource>,
    /// Uplinks by the name of their interface, and whether requests to providers use them too.
    pub(crate) uplinks: BTreeMap<String, Switch>,
    /// Texts that the user must fill in, because they contain secrets or cannot be expressed in the
    /// configuration.
    pub(crate) placeholders: BTreeMap<String, usize>,
    pub(crate) targets: Vec<DraftNotificationTarget>,
    pub(crate) findings: Vec<ImportFinding>,
    /// The index of the current file.
    pub(crate) file: usize,
    /// The current section of the file. Address sources only apply to the records of their section.
    pub(crate) section: usize,
    pub(crate) index: RecordIndex,
    sections: usize,
    reported: BTreeSet<(usize, usize, ImportFindingKind, String, String)>,
    account_indexes: BTreeMap<AccountKey, usize>,
}

/// Provider, verbatim lines and entries of an account.
type AccountKey = (&'static str, Vec<String>, Vec<(String, DraftValue)>);

impl<'c> ImportDraft<'c> {
    /// Creates an empty draft.
    pub(crate) fn new(tool: Tool, zones: &'c [String], files: InputFiles) -> Self {
        Self {
            tool,
            zones,
            files,
            ledger: Ledger::default(),
            tools: Vec::new(),
            owner: OwnerMark::unnamed(),
            settings: Vec::new(),
            accounts: Vec::new(),
            records: Vec::new(),
            sources: Vec::new(),
            uplinks: BTreeMap::new(),
            placeholders: BTreeMap::new(),
            targets: Vec::new(),
            findings: Vec::new(),
            file: 0,
            section: 0,
            index: RecordIndex::default(),
            sections: 0,
            reported: BTreeSet::new(),
            account_indexes: BTreeMap::new(),
        }
    }

    /// Begins a section.
    pub(crate) fn begin_input_section(&mut self) {
        self.sections += 1;
        self.section = self.sections;
    }

    /// Reports that the settings of a container are in another file, unless that is imported as well.
    pub(crate) fn report_settings_file(&mut self, label: &NamedScalar) {
        let is_other = |(file, tools): (usize, &Vec<Tool>)| file != self.file && tools.contains(&self.tool);
        let is_imported = self.tools.iter().enumerate().any(is_other);
        if let Some(file) = self.tool.settings_file().filter(|_| !is_imported) {
            let name = self.tool.name();
            self.report_lost(
                label,
                format!("the settings of {name} are in `{file}`: import that file as well"),
            );
        }
    }

    /// Reports all settings in the ledger that no reader has asked for. `owner` is the program that defines them.
    pub(crate) fn close_ledger(&mut self, known: &[KnownSettings], owner: &str) -> Result<(), ImportError> {
        for finding in self.ledger.close(known, owner)? {
            self.add_finding(finding);
        }
        Ok(())
    }

    fn add_finding(&mut self, mut finding: ImportFinding) {
        (finding.file, finding.line) = locate(self.file, finding.line);
        // A value that several accounts inherit is reported once.
        let key =
            (finding.file, finding.line, finding.kind, finding.key().to_owned(), finding.reason.clone());
        if self.reported.insert(key) {
            self.findings.push(finding);
        }
    }

    /// Adds a remark about a setting.
    pub(crate) fn report(&mut self, remark: ImportRemark, scalar: &NamedScalar, reason: impl Into<String>) {
        if let Some(finding) = remark.finding(&scalar.key, scalar.line, &reason.into()) {
            self.add_finding(finding);
        }
    }

    /// Reports a setting that Dynflare does not support.
    pub(crate) fn report_lost(&mut self, scalar: &NamedScalar, reason: impl Into<String>) {
        self.report(ImportRemark::Lost, scalar, reason);
    }

    /// Reports a setting that Dynflare does not support, and that affects neither records nor addresses.
    pub(crate) fn report_ignored(&mut self, scalar: &NamedScalar, reason: impl Into<String>) {
        self.report(ImportRemark::Ignored, scalar, reason);
    }

    /// Reports a setting that was imported but behaves differently.
    pub(crate) fn report_changed(&mut self, scalar: &NamedScalar, reason: impl Into<String>) {
        self.report(ImportRemark::Changed, scalar, reason);
    }

    /// Reports a setting that Dynflare does not need.
    pub(crate) fn report_needless(&mut self, scalar: &NamedScalar, reason: impl Into<String>) {
        self.report(ImportRemark::Needless, scalar, reason);
    }

    /// Sets a global setting. The first value is kept.
    pub(crate) fn set(&mut self, key: &'static str, value: String, scalar: &NamedScalar) {
        match self.settings.iter().find(|setting| setting.key == key) {
            Some(known) if known.value == value => {}
            Some(known) => {
                let origin = self.origin_of_setting(known);
                let reason = format!("`{key}` applies to all records and is already set ({origin})");
                self.report_ignored(scalar, reason);
            }
            None => {
                self.settings.push(DraftSetting { key, value, label: scalar.with_text(""), file: self.file });
            }
        }
    }

    /// Where a global setting was read: "line 3: daemon".
    pub(crate) fn origin_of_setting(&self, setting: &DraftSetting) -> String {
        format!("{}: {}", self.position_text(setting.file, setting.label.line), setting.label.key)
    }

    /// The position in a file: the line, and the file name if there are several files.
    pub(crate) fn position_text(&self, file: usize, line: usize) -> String {
        let (file, line) = locate(file, line);
        match self.files.list.as_slice() {
            [_] | [] => format!("line {line}"),
            several => format!("{}:{line}", several[file].name),
        }
    }

    /// Returns the index of an account. Accounts with the same values are stored once.
    pub(crate) fn add_account(
        &mut self,
        (provider, line): (&'static ProviderInfo, usize),
        verbatim: Vec<String>,
        entries: Vec<DraftEntry>,
    ) -> usize {
        let account = DraftAccount { provider, entries, verbatim, line, file: self.file };
        let entries = account.entries.iter().map(|entry| (entry.key.clone(), entry.value.clone()));
        let key = (provider.id, account.verbatim.clone(), entries.collect());
        if let Some(index) = self.account_indexes.get(&key) {
            return *index;
        }
        let values = account.entries.iter().filter_map(|entry| entry.value.literal());
        if !self.ledger.count_copy(line, values.map(str::len).sum()) && !self.accounts.is_empty() {
            return 0;
        }
        self.accounts.push(account);
        self.account_indexes.insert(key, self.accounts.len() - 1);
        self.accounts.len() - 1
    }

    /// Adds a notification target.
    pub(crate) fn add_notification_target(&mut self, target: DraftNotificationTarget) {
        self.targets.push(DraftNotificationTarget { file: self.file, ..target });
    }
}
