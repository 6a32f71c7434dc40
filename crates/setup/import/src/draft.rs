//! The intermediate result of an import, before it is written as a configuration: records,
//! accounts, sources, targets, settings and findings.

use crate::error::ImportError;
use crate::files::InputFiles;
use crate::finding::{ImportFinding, ImportFindingKind, ImportRemark};
use crate::ledger::{KnownSettings, Ledger};
use crate::place::ImportPlace;
use crate::provider::{address_types, finds_zones};
use crate::script::ScriptReading;
use crate::target::DraftTarget;
use crate::toml_text::{TomlValues, assignment};
use crate::tool::Tool;
use crate::tree::NamedScalar;
pub(crate) use crate::value::{DraftEntry, DraftValue};
use dynflare_core::desired::OwnerMark;
use dynflare_provider::registry::ProviderInfo;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::Path;
use toml_edit::Value;

/// The settings for the times of checks. They exclude each other.
pub(crate) const TIME_SETTINGS: [&str; 2] = ["interval", "schedule"];

/// An account at one of Dynflare's providers.
#[derive(Clone)]
pub(crate) struct DraftAccount {
    /// The provider.
    pub(crate) provider: &'static ProviderInfo,
    /// Its keys.
    pub(crate) entries: Vec<DraftEntry>,
    /// The definition of a custom provider.
    pub(crate) values: TomlValues,
    /// Where it was read.
    pub(crate) place: ImportPlace,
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
    pub(crate) fn from_switches(v4: bool, v6: bool) -> Option<Self> {
        match (v4, v6) {
            (true, true) => Some(Self::Both),
            (true, false) => Some(Self::V4),
            (false, true) => Some(Self::V6),
            (false, false) => None,
        }
    }

    /// The record types.
    pub(crate) fn types(self) -> &'static str {
        match self {
            Self::V4 => "A",
            Self::V6 => "AAAA",
            Self::Both => "A+AAAA",
        }
    }

    pub(crate) fn v4(self) -> bool {
        self != Self::V6
    }

    pub(crate) fn v6(self) -> bool {
        self != Self::V4
    }

    /// Whether they have a family in common.
    pub(crate) fn overlaps(self, other: Self) -> bool {
        (self.v4() && other.v4()) || (self.v6() && other.v6())
    }
}

/// The key of a record option whose value is the whole option, in Dynflare's own syntax.
pub(crate) const VERBATIM_OPTION: &str = "";

/// A record for the new configuration.
#[derive(Clone)]
pub(crate) struct DraftRecord {
    /// The index of its account.
    pub(crate) account: usize,
    /// The zone, or `auto`.
    pub(crate) zone: String,
    /// The name: absolute, or relative to the zone.
    pub(crate) name: String,
    /// Its families, which determine the record types.
    pub(crate) families: Families,
    /// Whether the user has asked for each of its types separately.
    pub(crate) has_written_types: bool,
    /// The options after the `?` of the record string.
    pub(crate) options: Vec<(&'static str, String)>,
    /// The sections that determine the sources of its IPv4 and its IPv6 address.
    pub(crate) sections: [usize; 2],
    /// The name and place of the setting from which it was read.
    pub(crate) label: NamedScalar,
}

impl DraftRecord {
    /// The value of an option.
    pub(crate) fn option(&self, key: &str) -> Option<&str> {
        self.options.iter().find(|(other, _)| *other == key).map(|(_, value)| value.as_str())
    }

    /// Whether its name is enough in the configuration: it has all address types of the provider,
    /// and the provider finds its zone.
    pub(crate) fn is_name_only(&self, provider: &ProviderInfo) -> bool {
        // A zone between the name and its zone would be found instead.
        let is_in_zone =
            self.zone == "auto" || !self.name.contains('.') && self.option("zone_id").is_none();
        let has_all_types = address_types(provider) == [self.families.v4(), self.families.v6()];

        self.full_name().contains('.')
            && has_all_types
            && !self.has_written_types
            && is_in_zone
            && finds_zones(provider)
            && !provider.needs_account_per_record()
    }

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
#[derive(Clone)]
pub(crate) struct ImportedSource {
    /// The families for which it was used.
    pub(crate) families: Families,
    /// The source.
    pub(crate) source: AddressSource,
    /// The setting that names it.
    pub(crate) scalar: NamedScalar,
    /// The section whose records use it.
    pub(crate) section: usize,
    /// Whether it is on this machine, and the other program publishes a private address from it.
    pub(crate) accepts_private: bool,
}

/// The kinds of address sources.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum AddressSource {
    /// A well-known public service, by name.
    Public(String),
    /// The user's own source in Dynflare's syntax: `interface:eth0`.
    Custom(String),
    /// The user's own web page with the address inside a line: URL and pattern.
    Page(String, String),
    /// The user's own web service or page, with the value of the header `Authorization`.
    WithLogin(Box<Self>, DraftValue),
    /// The user's own command, which needs a shell.
    Script(String),
    /// A source that the user must name, with its placeholder. This has already been reported.
    Unknown(String),
    /// A source that Dynflare does not support. This has already been reported.
    Unsupported,
}

/// A global setting.
pub(crate) struct DraftSetting {
    /// The key.
    pub(crate) key: &'static str,
    /// The value.
    pub(crate) value: Value,
    /// The name and place of the setting from which it was read.
    pub(crate) label: NamedScalar,
}

/// Account, zone, name and options of a record.
type RecordKey = (usize, String, String, Vec<(&'static str, String)>);

/// Finds records and accounts that have already been added.
#[derive(Default)]
pub(crate) struct RecordIndex {
    pub(crate) positions: BTreeMap<RecordKey, usize>,
    /// What each account updates, if its credentials do not reach all records.
    pub(crate) subjects: BTreeMap<usize, String>,
    /// The accounts that were created because the credentials of another one do not reach a record.
    pub(crate) further_accounts: BTreeMap<(usize, String), usize>,
}

/// The network in which the other client runs, from the most to the least like Dynflare's.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ClientNetwork {
    /// That of the machine.
    Host,
    /// The files do not say whether it runs in a container.
    Unknown,
    /// A network of its container, with IPv6.
    WithIpv6,
    /// A network of its container, for which IPv6 is not turned on.
    WithoutIpv6,
}

/// What the result of an import is used for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ImportPurpose {
    /// A new configuration file, which the user can complete.
    #[default]
    NewFile,
    /// The configuration of this run, as with `--config`.
    DirectUse,
    /// The configuration of a container that has the other client's variables. The options of its
    /// records only apply to those that Dynflare creates.
    Switch,
}

/// The intermediate result of an import.
#[derive(Default)]
pub(crate) struct ImportDraft {
    pub(crate) purpose: ImportPurpose,
    /// The program that uses the current file.
    pub(crate) tool: Tool,
    /// The sources on this machine from which the other program only accepts public addresses.
    pub(crate) public_only: BTreeSet<AddressSource>,
    /// The sources on this machine that records name even if all have the same one, because the
    /// pool would refuse a private address.
    pub(crate) named_sources: BTreeSet<AddressSource>,
    /// The names of Dynflare's own variables that are set next to those of the clients.
    pub(crate) own_variables: BTreeSet<String>,
    /// The sections of a client that promises to ask no other IP lookup service than Cloudflare's,
    /// unless its settings name one.
    pub(crate) private_sections: BTreeSet<usize>,
    /// The variables of the containers, to which a file with settings can refer. `None` if the
    /// value is unknown, or differs between them.
    pub(crate) container_variables: BTreeMap<String, Option<String>>,
    /// Zones that the user specified.
    pub(crate) zones: Vec<String>,
    pub(crate) files: InputFiles,
    /// The settings of the current file or container.
    pub(crate) ledger: Ledger,
    /// The programs of each file, by its index.
    pub(crate) tools: Vec<Vec<Tool>>,
    /// Whether one of the files is a Compose file.
    pub(crate) has_compose_file: bool,
    /// Whether the other client's container has the option `no-new-privileges`.
    pub(crate) forbids_new_privileges: bool,
    /// How the conditions in scripts are decided.
    pub(crate) scripts: ScriptReading,
    /// The value of the variable `TZ` for the other client.
    pub(crate) time_zone: Option<String>,
    /// The networks of the programs' containers, whose settings can be in another file. If a program
    /// has several, the one that is least like Dynflare's.
    pub(crate) networks: HashMap<Tool, ClientNetwork>,
    /// The mark in the comments of all records.
    pub(crate) owner: OwnerMark,
    pub(crate) settings: Vec<DraftSetting>,
    pub(crate) page_password: Option<DraftEntry>,
    pub(crate) accounts: Vec<DraftAccount>,
    pub(crate) records: Vec<DraftRecord>,
    pub(crate) sources: Vec<ImportedSource>,
    /// Texts that the user must fill in, because they contain secrets or cannot be expressed in the
    /// configuration.
    pub(crate) placeholders: BTreeMap<String, usize>,
    pub(crate) targets: Vec<DraftTarget>,
    pub(crate) findings: Vec<ImportFinding>,
    /// The key of each setting in lower case, after its place.
    pub(crate) keys: Vec<(ImportPlace, String)>,
    /// The index of the current file.
    pub(crate) file: usize,
    /// The current section of the file. Address sources only apply to the records of their section.
    pub(crate) section: usize,
    pub(crate) index: RecordIndex,
    sections: usize,
    reported: BTreeSet<(ImportPlace, ImportFindingKind, String, String)>,
    account_indexes: BTreeMap<AccountKey, usize>,
}

/// Provider, definition and entries of an account.
type AccountKey = (&'static str, Vec<String>, Vec<(String, DraftValue)>);

impl ImportDraft {
    /// Creates an empty draft.
    pub(crate) fn new(purpose: ImportPurpose, zones: Vec<String>, files: InputFiles) -> Self {
        Self { purpose, zones, files, ..Self::default() }
    }

    /// The first line of the current file.
    pub(crate) fn start(&self) -> ImportPlace {
        ImportPlace::start_of(self.file)
    }

    /// Begins a section.
    pub(crate) fn begin_input_section(&mut self) {
        self.sections += 1;
        self.section = self.sections;
    }

    /// Reports that the settings of a container are in another file, unless that is imported as
    /// well.
    pub(crate) fn report_settings_file(&mut self, label: &NamedScalar) {
        let is_other =
            |(file, tools): (usize, &Vec<Tool>)| file != self.file && tools.contains(&self.tool);
        let is_imported = self.tools.iter().enumerate().any(is_other);
        if !is_imported && let Some(file) = self.tool.settings_file() {
            let reason = format!(
                "the settings of {} are in `{file}`: import that file as well",
                self.tool.name()
            );
            self.report_lost(label, reason);
        }
    }

    /// Reports all settings in the ledger that no reader has asked for. `owner` is the program that
    /// defines them.
    pub(crate) fn close_ledger(
        &mut self,
        known: &[KnownSettings],
        owner: &str,
    ) -> Result<(), ImportError> {
        self.keys.extend(self.ledger.keys());
        self.report_all(self.ledger.close(known, owner)?);
        Ok(())
    }

    /// Adds findings.
    pub(crate) fn report_all(&mut self, findings: impl IntoIterator<Item = ImportFinding>) {
        for finding in findings {
            // A value that several accounts inherit is reported once.
            let key =
                (finding.place, finding.kind, finding.key().to_owned(), finding.reason.clone());
            if self.reported.insert(key) {
                self.findings.push(finding);
            }
        }
    }

    /// Adds a remark about a setting.
    pub(crate) fn report(
        &mut self,
        remark: ImportRemark,
        scalar: &NamedScalar,
        reason: impl Into<String>,
    ) {
        self.report_all(remark.finding(&scalar.key, scalar.place, &reason.into()));
    }

    /// Reports a setting that Dynflare does not support.
    pub(crate) fn report_lost(&mut self, scalar: &NamedScalar, reason: impl Into<String>) {
        self.report(ImportRemark::Lost, scalar, reason);
    }

    /// Passes a value on. If there is none, the setting is reported as lost for this reason.
    pub(crate) fn require<T>(
        &mut self,
        value: Option<T>,
        scalar: &NamedScalar,
        reason: &str,
    ) -> Option<T> {
        if value.is_none() {
            self.report_lost(scalar, reason);
        }
        value
    }

    /// Reports a setting that Dynflare does not support, and that affects neither records nor
    /// addresses.
    pub(crate) fn report_ignored(&mut self, scalar: &NamedScalar, reason: impl Into<String>) {
        self.report(ImportRemark::Ignored, scalar, reason);
    }

    /// Reports a setting that was imported but behaves differently.
    pub(crate) fn report_changed(&mut self, scalar: &NamedScalar, reason: impl Into<String>) {
        self.report(ImportRemark::Changed, scalar, reason);
    }

    /// Like [`Self::report_changed`], for a remark about the configuration file. A switched
    /// container has none.
    pub(crate) fn report_in_file(&mut self, scalar: &NamedScalar, reason: impl Into<String>) {
        if self.purpose != ImportPurpose::Switch {
            self.report_changed(scalar, reason);
        }
    }

    /// Like [`Self::report_changed`], for a remark that only a switched container gets.
    pub(crate) fn report_switched(&mut self, scalar: &NamedScalar, reason: impl Into<String>) {
        if self.purpose == ImportPurpose::Switch {
            self.report_changed(scalar, reason);
        }
    }

    /// Reports a setting that Dynflare does not need.
    pub(crate) fn report_needless(&mut self, scalar: &NamedScalar, reason: impl Into<String>) {
        self.report(ImportRemark::Needless, scalar, reason);
    }

    /// Sets a global setting. The first value is kept. `interval` and `schedule` count as one
    /// setting.
    pub(crate) fn set(&mut self, key: &'static str, value: impl Into<Value>, scalar: &NamedScalar) {
        let value = value.into();
        let keys: &[&str] = if TIME_SETTINGS.contains(&key) { &TIME_SETTINGS } else { &[key] };
        let Some(known) = self.settings.iter().find(|setting| keys.contains(&setting.key)) else {
            return self.settings.push(DraftSetting { key, value, label: scalar.with_text("") });
        };

        let origin = self.origin_of_setting(known);
        if known.key != key {
            let reason = format!(
                "Dynflare checks all records at the same times, and these are already set \
                 ({origin})"
            );
            self.report_ignored(scalar, reason);
        } else if assignment(key, &known.value) != assignment(key, &value) {
            let reason = format!("`{key}` applies to all records and is already set ({origin})");
            self.report_ignored(scalar, reason);
        }
    }

    /// Sets `ca_file`, unless its file is missing, as after copying the settings from a router.
    pub(crate) fn set_ca_file(&mut self, path: &NamedScalar) {
        if self.files.exists(Path::new(&path.text)) {
            self.set("ca_file", Value::from_iter([&path.text]), path);
        } else {
            let reason = "this file does not exist here, so the system's CA certificates are used; \
                          to trust your own, list it in `ca_file`";
            self.report_ignored(path, reason);
        }
    }

    /// Where a global setting was read: "line 3: daemon".
    pub(crate) fn origin_of_setting(&self, setting: &DraftSetting) -> String {
        format!("{}: {}", self.position_text(setting.label.place), setting.label.key)
    }

    /// A place as text: the line, and the file name if there are several files.
    pub(crate) fn position_text(&self, place: ImportPlace) -> String {
        let ImportPlace { file, line } = place;
        match self.files.list.as_slice() {
            [_] | [] => format!("line {line}"),
            several => format!("{}:{line}", several[file].name),
        }
    }

    /// Returns the index of an account. Accounts with the same values are stored once.
    pub(crate) fn add_account(
        &mut self,
        provider: &'static ProviderInfo,
        place: ImportPlace,
        values: TomlValues,
        entries: Vec<DraftEntry>,
    ) -> usize {
        let definition = values.iter().map(|(key, value)| assignment(key, value)).collect();
        let contents = entries.iter().map(|entry| (entry.key.clone(), entry.value.clone()));
        let key = (provider.id, definition, contents.collect());
        if let Some(index) = self.account_indexes.get(&key) {
            return *index;
        }

        let texts = entries.iter().filter_map(|entry| entry.value.literal());
        let is_within_limit = self.ledger.count_copy(place, texts.map(str::len).sum());
        if !is_within_limit && !self.accounts.is_empty() {
            // The import fails, so any existing account is good enough.
            return 0;
        }

        let index = self.accounts.len();
        self.accounts.push(DraftAccount { provider, entries, values, place });
        self.account_indexes.insert(key, index);
        index
    }

    /// Adds a notification target that was read at this place.
    pub(crate) fn add_target(&mut self, place: ImportPlace, target: DraftTarget) {
        self.targets.push(DraftTarget { place, ..target });
    }
}
