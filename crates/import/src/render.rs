//! Writes the configuration and the report. Secrets are kept separate from the configuration.

use crate::draft::{
    DraftAccount, DraftEntry, DraftRecord, DraftValue, Families, ImportDraft, VERBATIM_OPTION,
};
use crate::files::locate;
use crate::finding::{ImportFinding, ImportFindingKind, ImportRemark, group_findings, single_line};
use crate::provider::{address_types, finds_zones};
use crate::tool::Tool;
use crate::tree::NamedScalar;
use dynflare_core::account_field::FieldVisibility;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Write};
use toml_writer::{ToTomlValue, TomlStringBuilder};

/// The result of an import.
#[derive(Clone, Debug)]
pub struct ImportedConfig {
    /// The programs of each file.
    pub tools: Vec<Vec<Tool>>,
    /// The secrets, in the order in which the configuration uses them.
    pub secrets: Vec<ExtractedSecret>,
    /// The findings, most important first.
    pub findings: Vec<ImportFinding>,
    /// The number of records in the configuration.
    pub records: usize,
    /// For each line of the configuration, the index of the file and the line from which it was created.
    pub origin_lines: Vec<(usize, usize)>,
    /// The names of the files. Those of the user are followed by those that they refer to.
    pub files: Vec<String>,
    /// The lines of the configuration, each with the index of the secret that it ends with.
    lines: Vec<(String, Option<usize>)>,
}

/// A secret that the configuration refers to.
#[derive(Clone)]
pub struct ExtractedSecret {
    /// The name of its file.
    pub file: String,
    /// The key that uses it: `providers.cloudflare.token`.
    pub config_key: String,
    /// Where it was read: `ddclient.conf:12`. If it is missing, a description of what the user must fill in.
    pub origin: String,
    text: Option<String>,
}

impl ExtractedSecret {
    /// The secret itself. `None` if the user must fill it in.
    pub fn expose(&self) -> Option<&str> {
        self.text.as_deref()
    }
}

impl fmt::Debug for ExtractedSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ExtractedSecret")
            .field("file", &self.file)
            .field("config_key", &self.config_key)
            .finish_non_exhaustive()
    }
}

/// Where secrets are stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SecretPlacement {
    /// Each in its own file in this folder. The configuration refers to the files.
    Files(String),
    /// In systemd credentials with the names of the files.
    Credentials,
    /// In the configuration itself.
    Inline,
}

impl ImportedConfig {
    /// The configuration as text.
    pub fn configuration(&self, placement: &SecretPlacement) -> String {
        let mut text = String::new();
        for (line, secret) in &self.lines {
            let value = secret.map(|index| {
                let secret = &self.secrets[index];
                // A secret that looks like a reference would be interpreted as one, so it needs a file.
                quoted(&match (placement, secret.expose().filter(|text| !is_reference(text))) {
                    (SecretPlacement::Inline, Some(inline)) => inline.to_owned(),
                    (SecretPlacement::Inline, None) => format!("file:/etc/dynflare/{}", secret.file),
                    (SecretPlacement::Files(folder), _) => format!("file:{folder}{}", secret.file),
                    (SecretPlacement::Credentials, _) => format!("credential:{}", secret.file),
                })
            });
            let _ = writeln!(text, "{line}{}", value.unwrap_or_default());
        }
        text
    }

    /// Adds a finding for an error that Dynflare finds in a line of the configuration.
    pub fn note_error(&mut self, line: usize, message: &str) {
        let (file, line) = self.origin_lines.get(line.saturating_sub(1)).copied().unwrap_or((0, 1));
        let reason = format!("correct this in the new configuration: {message}");
        let finding = ImportRemark::Missing.finding("value", line, &reason);
        self.findings.extend(finding.map(|finding| ImportFinding { file, ..finding }));
        self.findings.sort_by_key(|finding| (finding.kind, finding.file, finding.line));
    }

    /// The programs of a file, by its index: ` (ddclient)`. Empty for a file that only contains variables for others.
    pub fn tool_names(&self, file: usize) -> String {
        let names: Vec<&str> = self.tools.get(file).into_iter().flatten().map(|tool| tool.name()).collect();
        if names.is_empty() { String::new() } else { format!(" ({})", names.join(" and ")) }
    }

    /// The findings as text, grouped under a heading for each kind.
    pub fn report(&self) -> String {
        let mut text = String::new();
        let mut last = None;
        for group in group_findings(&self.findings) {
            let kind = group.first.kind;
            if last.replace(kind) != Some(kind) {
                let _ = writeln!(text, "{}{}:", if text.is_empty() { "" } else { "\n" }, kind.heading());
            }
            let _ = writeln!(text, "  {}", group.text(&self.files));
        }
        text
    }
}

/// Quotes a text as a TOML 1.0 basic string.
pub(crate) fn quoted(text: &str) -> String {
    TomlStringBuilder::new(text).as_basic().to_toml_value()
}

/// Whether a text is a reference to a value instead of the value itself.
pub(crate) fn is_reference(text: &str) -> bool {
    ["file:", "env:", "cmd:", "credential:"].iter().any(|kind| text.trim_start().starts_with(kind))
}

/// Converts a draft to the final result.
pub(crate) fn render_draft(mut draft: ImportDraft<'_>) -> ImportedConfig {
    let pool = draft.render_pool();
    let files: Vec<String> = draft.files.list.iter().map(|file| file.name.clone()).collect();
    if draft.records.is_empty() && !draft.findings.iter().any(|finding| finding.affects_records) {
        draft.file = 0;
        let label = NamedScalar::new(files.first().map_or("", String::as_str), 1, "");
        draft.report_lost(&label, "it contains no names to update");
    }
    let mut findings = std::mem::take(&mut draft.findings);
    findings.sort_by_key(|finding| (finding.kind, finding.file, finding.line));
    let (tools, records) = (draft.tools.clone(), draft.records.len());
    let config = ImportedConfig {
        tools,
        secrets: Vec::new(),
        findings,
        records,
        origin_lines: Vec::new(),
        files,
        lines: Vec::new(),
    };
    let mut writer = Writer { draft: &draft, config, taken: BTreeMap::new(), origin: (0, 1) };
    let files = writer.config.files.iter().enumerate();
    let from: Vec<String> =
        files.map(|(index, file)| file.clone() + &writer.config.tool_names(index)).collect();
    writer.commented("", &format!("Created by `dynflare import` from {}.", from.join(", ")));
    writer.line("# Run `dynflare check` to check this file, then `dynflare plan` to see pending changes.");
    writer.line("version = 1");
    writer.line("");
    for setting in &draft.settings {
        writer.begin(setting.file, setting.label.line);
        writer.commented(&format!("{} = {} ", setting.key, setting.value), &draft.origin_of_setting(setting));
    }
    let (source_file, source_line) =
        draft.sources.first().map_or((0, 1), |source| (source.file, source.scalar.line));
    writer.begin(source_file, source_line);
    let tables =
        pool.iter().position(|line| line.starts_with('[')).map_or(pool.len(), |at| at.saturating_sub(1));
    for line in &pool[..tables] {
        writer.line(line);
    }
    // Omits accounts without a record.
    let used: BTreeSet<usize> = draft.records.iter().map(|record| record.account).collect();
    let names = names(&draft.accounts, &used);
    writer.records(&draft.records, &names);
    for index in used {
        writer.account(&draft.accounts[index], &names[&index]);
    }
    writer.begin(source_file, source_line);
    for line in &pool[tables..] {
        writer.line(line);
    }
    let mut kinds: BTreeMap<&str, usize> = BTreeMap::new();
    for target in &draft.targets {
        let count = kinds.entry(target.kind).or_default();
        *count += 1;
        let name = if *count == 1 { target.kind.to_owned() } else { format!("{}-{count}", target.kind) };
        writer.table(&format!("notify.{name}"), target.file, target.line);
        writer.line(&format!("type = {}", quoted(target.kind)));
        for (key, value) in &target.toml_values {
            writer.line(&format!("{key} = {value}"));
        }
        for entry in &target.entries {
            writer.part(entry, &format!("notify.{name}"), target.file);
        }
    }
    writer.left_out();
    writer.config
}

/// Names the accounts after their providers, with a number if there are several.
fn names(accounts: &[DraftAccount], used: &BTreeSet<usize>) -> BTreeMap<usize, String> {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    let mut names = BTreeMap::new();
    for index in used {
        let provider = accounts[*index].provider.id;
        // These identifiers denote custom requests, and are not suitable as names.
        let base = if matches!(provider, "get" | "http") { "custom" } else { provider };
        let count = counts.entry(base).or_default();
        *count += 1;
        names.insert(*index, if *count == 1 { base.to_owned() } else { format!("{base}-{count}") });
    }
    names
}

struct Writer<'d> {
    draft: &'d ImportDraft<'d>,
    config: ImportedConfig,
    /// The number of secrets with each file name.
    taken: BTreeMap<String, usize>,
    /// The file and line from which the next lines are created.
    origin: (usize, usize),
}

impl Writer<'_> {
    /// Notes where the values of the next lines were read.
    fn begin(&mut self, file: usize, line: usize) {
        self.origin = locate(file, line);
    }

    /// Writes a line whose strings are quoted, so that it contains no line break.
    fn line(&mut self, line: &str) {
        self.config.lines.push((line.to_owned(), None));
        self.config.origin_lines.push(self.origin);
    }

    /// Writes a line that ends with a comment of any text.
    fn commented(&mut self, line: &str, comment: &str) {
        self.line(&format!("{line}# {}", single_line(comment)));
    }

    /// Begins a table.
    fn table(&mut self, name: &str, file: usize, line: usize) {
        self.begin(file, line);
        self.line("");
        self.commented(&format!("[{name}] "), &self.draft.position_text(file, line));
    }

    fn records(&mut self, records: &[DraftRecord], names: &BTreeMap<usize, String>) {
        if records.is_empty() {
            self.line("records = [] # no record could be imported");
            return;
        }
        self.line("records = [");
        for record in records {
            let options: Vec<String> =
                record.options.iter().map(|(key, value)| option_text(key, value)).collect();
            let options = if options.is_empty() { String::new() } else { format!("?{}", options.join("&")) };
            let text = format!("{}{options}", self.record_text(record, names));
            self.begin(record.file, record.label.line);
            let origin = self.draft.position_text(record.file, record.label.line);
            self.commented(&format!("    {}, ", quoted(&text)), &origin);
        }
        self.line("]");
    }

    /// The notation of a record without its options. A name is enough if it has all address types of the provider, and if
    /// the provider finds its zone.
    fn record_text(&self, record: &DraftRecord, accounts: &BTreeMap<usize, String>) -> String {
        let account = accounts.get(&record.account).map_or("", String::as_str);
        let provider = self.draft.accounts[record.account].provider;
        // A zone between the name and its zone would be found instead.
        let is_in_zone = record.zone == "auto"
            || !record.name.contains('.') && record.options.iter().all(|(key, _)| *key != "zone_id");
        let has_all_types = address_types(provider) == [record.families.v4(), record.families.v6()];
        let name = record.full_name();
        if name.contains('.')
            && has_all_types
            && is_in_zone
            && finds_zones(provider)
            && !provider.needs_account_per_record()
        {
            return if accounts.len() == 1 { name } else { format!("{account}:{name}") };
        }
        let types = match record.families {
            Families::V4 => "A",
            Families::V6 => "AAAA",
            Families::Both => "A+AAAA",
        };
        format!("{account}:{}:{types}:{}", record.zone, record.name)
    }

    fn account(&mut self, account: &DraftAccount, name: &str) {
        self.table(&format!("providers.{name}"), account.file, account.line);
        if name != account.provider.id {
            self.line(&format!("type = {}", quoted(account.provider.id)));
        }
        for line in &account.verbatim {
            self.line(line);
        }
        for entry in &account.entries {
            self.part(entry, &format!("providers.{name}"), account.file);
        }
    }

    fn part(&mut self, entry: &DraftEntry, table: &str, file: usize) {
        self.begin(file, entry.line);
        let (text, origin) = match (&entry.value, entry.visibility) {
            (DraftValue::Reference(text), _) => {
                return self.line(&format!("{} = {}", entry.key, quoted(text)));
            }
            (DraftValue::Literal(text), FieldVisibility::Plain) if !is_reference(text) => {
                return self.line(&format!("{} = {}", entry.key, quoted(text)));
            }
            (DraftValue::Literal(text), _) => {
                (Some(text.clone()), format!("{}:{}", self.config.files[self.origin.0], self.origin.1))
            }
            (DraftValue::Absent(description), _) => {
                self.commented("", &format!("Fill in: {description}."));
                (None, description.clone())
            }
        };
        let config_key = format!("{table}.{}", entry.key);
        self.secret(&entry.key, ExtractedSecret { file: String::new(), config_key, origin, text });
    }

    /// Writes a key whose value is a secret. The file of the secret is named after the key.
    fn secret(&mut self, key: &str, mut secret: ExtractedSecret) {
        let base: String = secret
            .config_key
            .trim_start_matches("providers.")
            .replace("credentials.", "")
            .replace("secrets.", "")
            .chars()
            .filter(|c| *c != '"')
            .map(|c| if c.is_ascii_alphanumeric() || c == '-' || c == '_' { c } else { '-' })
            .collect();
        let count = self.taken.entry(base.clone()).or_default();
        *count += 1;
        secret.file = if *count == 1 { base } else { format!("{base}-{count}") };
        self.config.lines.push((format!("{key} = "), Some(self.config.secrets.len())));
        self.config.origin_lines.push(self.origin);
        self.config.secrets.push(secret);
    }

    /// Lists the settings that were not imported as comments at the end of the configuration.
    fn left_out(&mut self) {
        let findings = self.config.findings.clone();
        let mut last = None;
        for group in group_findings(&findings) {
            let kind = group.first.kind;
            if kind >= ImportFindingKind::Changed && !group.first.affects_records {
                continue;
            }
            if last.replace(kind) != Some(kind) {
                self.line("");
                self.line(&format!("# {}:", kind.heading()));
            }
            self.commented("", &format!("  {}", group.text(&self.config.files)));
        }
    }
}

/// The characters that are encoded in the options of a record.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b' ')
    .remove(b'-')
    .remove(b'_')
    .remove(b'.')
    .remove(b'*')
    .remove(b':')
    .remove(b'(')
    .remove(b')');

/// An option after the `?` of a record (<https://url.spec.whatwg.org/#application/x-www-form-urlencoded>).
fn option_text(key: &str, value: &str) -> String {
    if key == VERBATIM_OPTION {
        return value.to_owned();
    }
    format!("{key}={}", utf8_percent_encode(value, ENCODED)).replace(' ', "+")
}
