//! Writes the configuration and the report. Secrets are kept separate from the configuration.

use crate::draft::{DraftEntry, DraftRecord, DraftValue, ImportDraft, VERBATIM_OPTION};
use crate::finding::{
    ImportFinding, ImportFindingKind, ImportRemark, report_sections, single_line,
};
use crate::numbering::NameCounts;
use crate::place::ImportPlace;
use crate::pool::{ImportedPool, PublicLookups};
use crate::source::{PLACEHOLDER, PLACEHOLDER_EXAMPLE};
use crate::toml_text::{TomlValues, assignment, quoted};
use crate::tool::Tool;
use crate::tree::NamedScalar;
use crate::value::is_name;
use dynflare_net::account_field::FieldVisibility;
use itertools::Itertools as _;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

/// The result of an import.
#[derive(Debug, Default)]
pub struct ImportedConfig {
    /// The programs of each file.
    pub tools: Vec<Vec<Tool>>,
    /// Whether one of the files is a Compose file.
    pub has_compose_file: bool,
    /// Whether the other client's container has the option `no-new-privileges`.
    pub forbids_new_privileges: bool,
    /// The value of the variable `TZ` for the other client.
    pub time_zone: Option<String>,
    /// The secrets, in the order in which the configuration uses them.
    pub secrets: Vec<ExtractedSecret>,
    /// The findings, most important first.
    pub findings: Vec<ImportFinding>,
    /// The number of records in the configuration.
    pub records: usize,
    /// The zones that the user has specified, and that no record has.
    pub unused_zones: Vec<String>,
    /// For each line of the configuration, the place from which it was created.
    pub origins: Vec<ImportPlace>,
    /// The environment variables from which the configuration reads values.
    pub variables: BTreeSet<String>,
    /// The names of the files. Those of the user are followed by those that they refer to.
    pub files: Vec<String>,
    /// The key of each setting in lower case, after its place.
    pub keys: BTreeSet<(ImportPlace, String)>,
    pub(crate) lookups: PublicLookups,
    /// The lines of the configuration, each with the index of the secret that it ends with.
    lines: Vec<(String, Option<usize>)>,
}

/// A secret that the configuration refers to.
#[derive(derive_more::Debug)]
pub struct ExtractedSecret {
    /// The name of its file.
    pub file: String,
    /// The key that uses it: `providers.cloudflare.token`.
    pub config_key: String,
    /// Where it was read: `ddclient.conf:12`. If it is missing, a description of what the user must
    /// fill in.
    #[debug(skip)]
    pub origin: String,
    #[debug(skip)]
    text: Option<String>,
}

impl ExtractedSecret {
    /// The secret itself. `None` if the user must fill it in.
    pub fn expose(&self) -> Option<&str> {
        self.text.as_deref()
    }

    /// Its value in the configuration: the secret itself, or a reference to its file.
    fn config_value(&self, placement: &SecretPlacement) -> String {
        match (placement, self.expose()) {
            (SecretPlacement::Files(folder), _) => format!("file:{folder}{}", self.file),
            // A secret that looks like a reference would be interpreted as one, so it needs a file.
            (SecretPlacement::Inline, Some(text)) if !is_reference(text) => text.to_owned(),
            (SecretPlacement::Inline, _) => format!("file:/etc/dynflare/{}", self.file),
        }
    }
}

/// Where secrets are stored.
#[derive(Debug)]
pub enum SecretPlacement {
    /// Each in its own file in this folder. The configuration refers to the files.
    Files(String),
    /// In the configuration itself.
    Inline,
}

impl ImportedConfig {
    /// The configuration as text.
    pub fn configuration(&self, placement: &SecretPlacement) -> String {
        let mut text = String::new();
        for (line, secret) in &self.lines {
            let value = secret.map(|index| quoted(&self.secrets[index].config_value(placement)));
            let _ = writeln!(text, "{line}{}", value.unwrap_or_default());
        }
        text
    }

    /// The offset of each line in the text of the configuration, with its origin.
    pub(crate) fn line_origins(&self, text: &str) -> impl Iterator<Item = (usize, ImportPlace)> {
        let starts = std::iter::once(0).chain(text.match_indices('\n').map(|(end, _)| end + 1));
        starts.zip(self.origins.iter().copied())
    }

    /// The configuration with its secrets, and with examples for the sources that the user must
    /// fill in. Its errors are those of the imported values.
    pub fn configuration_with_examples(&self) -> String {
        self.configuration(&SecretPlacement::Inline).replace(PLACEHOLDER, PLACEHOLDER_EXAMPLE)
    }

    /// Whether the configuration needs a secret that the imported files do not contain, such as one
    /// in a variable.
    pub fn has_other_secrets(&self) -> bool {
        self.configuration(&SecretPlacement::Inline).split(['"', '\'']).any(is_reference)
    }

    /// Adds a finding for an error that Dynflare finds in a line of the configuration.
    pub fn note_error(&mut self, line: usize, message: &str) {
        let place =
            self.origins.get(line.saturating_sub(1)).copied().unwrap_or(ImportPlace::start_of(0));
        let reason = format!("the new configuration would be invalid: {message}");
        self.findings.extend(ImportRemark::Missing.finding("value", place, &reason));
        self.findings.sort_by_key(|finding| (finding.kind, finding.place));
    }

    /// The programs of a file, by its index: ` (ddclient)`. Empty for a file that only contains
    /// variables for others.
    pub fn tool_names(&self, file: usize) -> String {
        let names =
            self.tools.get(file).into_iter().flatten().map(|tool| tool.name()).join(" and ");
        if names.is_empty() { names } else { format!(" ({names})") }
    }

    /// The findings as text, grouped under a heading for each kind.
    pub fn report(&self) -> String {
        self.report_of(|_| true)
    }

    /// Like [`Self::report`], but the findings that need no action are only counted.
    pub fn short_report(&self) -> String {
        let is_needless = |finding: &ImportFinding| finding.kind == ImportFindingKind::Needless;
        let report = self.report_of(|finding| !is_needless(finding));

        let settings = match self.findings.iter().filter(|finding| is_needless(finding)).count() {
            0 => return report,
            1 => "1 setting".to_owned(),
            count => format!("{count} settings"),
        };
        let gap = if report.is_empty() { "" } else { "\n" };
        let heading = ImportFindingKind::Needless.heading();
        format!("{report}{gap}{heading}: {settings}; use `--report FILE` for the list\n")
    }

    fn report_of(&self, is_shown: impl Fn(&ImportFinding) -> bool) -> String {
        let sections = report_sections(&self.findings, &self.files, is_shown);
        sections
            .iter()
            .map(|(kind, lines)| format!("{}:\n  {}\n", kind.heading(), lines.join("\n  ")))
            .join("\n")
    }
}

/// Whether a text is a reference to a value instead of the value itself.
pub(crate) fn is_reference(text: &str) -> bool {
    ["file:", "env:", "cmd:", "credential:"].iter().any(|kind| text.trim_start().starts_with(kind))
}

/// Converts a draft to the final result.
pub(crate) fn render_draft(mut draft: ImportDraft) -> ImportedConfig {
    let pool = draft.choose_pool();
    let config = ImportedConfig { lookups: pool.lookups, ..config_without_lines(&mut draft) };
    let accounts = account_names(&draft);
    let source_place =
        draft.sources.first().map_or(ImportPlace::start_of(0), |source| source.scalar.place);

    let mut writer = Writer {
        draft: &draft,
        config,
        secret_files: NameCounts::default(),
        origin: ImportPlace::start_of(0),
    };
    writer.header();
    writer.global_settings();
    writer.origin = source_place;
    writer.values(&pool.settings);
    writer.records(&accounts);
    writer.account_tables(&accounts);
    writer.source_tables(&pool, source_place);
    writer.target_tables();
    writer.left_out_settings();
    writer.config
}

/// The result without the text of the configuration. Takes the findings and keys of the draft.
fn config_without_lines(draft: &mut ImportDraft) -> ImportedConfig {
    let files = draft.files.list.iter().map(|file| file.name.clone()).collect_vec();
    if draft.records.is_empty() && !draft.findings.iter().any(|finding| finding.affects_records) {
        let first_file = files.first().map_or("", String::as_str);
        let label = NamedScalar::new(first_file, ImportPlace::start_of(0), "");
        draft.report_lost(&label, "it contains no hostnames to update");
    }

    let mut findings = std::mem::take(&mut draft.findings);
    findings.sort_by_key(|finding| (finding.kind, finding.place));

    // Some findings are about keys that are not in the ledger, such as the titles of sections.
    let finding_keys = findings.iter().map(|finding| (finding.place, finding.key().to_lowercase()));
    let keys = draft.keys.drain(..).chain(finding_keys).collect();

    ImportedConfig {
        tools: draft.tools.clone(),
        has_compose_file: draft.has_compose_file,
        forbids_new_privileges: draft.forbids_new_privileges,
        time_zone: draft.time_zone.take(),
        findings,
        records: draft.records.len(),
        unused_zones: draft.unused_zones(),
        files,
        keys,
        ..ImportedConfig::default()
    }
}

/// Names the accounts after their providers, by their indexes. Omits accounts without a record.
fn account_names(draft: &ImportDraft) -> BTreeMap<usize, String> {
    let used: BTreeSet<usize> = draft.records.iter().map(|record| record.account).collect();
    let mut counts = NameCounts::default();
    let name = |index: usize| match draft.accounts[index].provider.id {
        // These identifiers denote custom requests, and are not suitable as names.
        "get" | "http" => (index, counts.next("custom")),
        provider => (index, counts.next(provider)),
    };
    used.into_iter().map(name).collect()
}

/// Appends lines to the configuration. Its methods are named after what they write.
struct Writer<'d> {
    draft: &'d ImportDraft,
    config: ImportedConfig,
    secret_files: NameCounts,
    /// The place from which the next lines are created.
    origin: ImportPlace,
}

impl Writer<'_> {
    /// Writes a line whose strings are quoted, so that it contains no line break.
    fn line(&mut self, line: &str) {
        self.config.lines.push((line.to_owned(), None));
        self.config.origins.push(self.origin);
    }

    /// Writes a line that ends with a comment of any text.
    fn commented_line(&mut self, line: &str, comment: &str) {
        self.line(&format!("{line}# {}", single_line(comment)));
    }

    fn values(&mut self, values: &TomlValues) {
        for (key, value) in values {
            self.line(&assignment(key, value));
        }
    }

    fn header(&mut self) {
        let files = self.config.files.iter().enumerate();
        let from = files.map(|(index, file)| file.clone() + &self.config.tool_names(index));
        let heading = format!("Created by `dynflare import` from {}.", from.format(", "));

        self.commented_line("", &heading);
        self.line(
            "# Check this file with `dynflare check --config FILE`; `plan` then shows pending \
             changes.",
        );
        self.line("version = 1");
        self.line("");
    }

    fn global_settings(&mut self) {
        for setting in &self.draft.settings {
            self.origin = setting.label.place;
            let line = assignment(setting.key, &setting.value) + " ";
            self.commented_line(&line, &self.draft.origin_of_setting(setting));
        }
        if let Some(password) = &self.draft.page_password {
            self.entry("", password);
        }
    }

    fn account_tables(&mut self, names: &BTreeMap<usize, String>) {
        for (index, name) in names {
            let account = &self.draft.accounts[*index];
            let table = format!("providers.{name}");
            let kind = if account.provider.id == name { None } else { Some(account.provider.id) };
            self.table(&table, account.place, kind, &account.values, &account.entries);
        }
    }

    fn source_tables(&mut self, pool: &ImportedPool, source_place: ImportPlace) {
        for (table, values) in &pool.tables {
            self.origin = source_place;
            self.line("");
            self.line(&format!("[{table}]"));
            self.values(values);
            if let Some(login) = pool.logins.get(table) {
                self.entry(table, login);
            }
        }
    }

    fn target_tables(&mut self) {
        let mut kinds = NameCounts::default();
        for target in &self.draft.targets {
            let table = format!("notify.{}", kinds.next(target.kind));
            self.table(&table, target.place, Some(target.kind), &target.values, &target.entries);
        }
    }

    /// Writes the table of an account or a notification target, with its `type` if it needs one.
    fn table(
        &mut self,
        table: &str,
        place: ImportPlace,
        kind: Option<&str>,
        values: &TomlValues,
        entries: &[DraftEntry],
    ) {
        self.origin = place;
        self.line("");
        self.commented_line(&format!("[{table}] "), &self.draft.position_text(place));
        if let Some(kind) = kind {
            self.line(&assignment("type", &kind.into()));
        }
        self.values(values);
        for entry in entries {
            self.entry(table, entry);
        }
    }

    fn records(&mut self, names: &BTreeMap<usize, String>) {
        if self.draft.records.is_empty() {
            self.line("records = [] # no record could be imported");
            return;
        }
        self.origin = self.draft.records[0].label.place;
        self.line("records = [");
        for record in &self.draft.records {
            let mut text = self.record_text(record, names);
            if !record.options.is_empty() {
                let mut options = record.options.iter().map(|(key, value)| option_text(key, value));
                text.extend(["?", &options.join("&")]);
            }
            self.origin = record.label.place;
            let origin = self.draft.position_text(record.label.place);
            self.commented_line(&format!("    {}, ", quoted(&text)), &origin);
        }
        self.line("]");
    }

    /// The notation of a record without its options.
    fn record_text(&self, record: &DraftRecord, accounts: &BTreeMap<usize, String>) -> String {
        let account = &accounts[&record.account];
        let provider = self.draft.accounts[record.account].provider;

        if record.is_name_only(provider) {
            let name = record.full_name();
            return if accounts.len() == 1 { name } else { format!("{account}:{name}") };
        }
        format!("{account}:{}:{}:{}", record.zone, record.families.types(), record.name)
    }

    /// Writes a key, of a table unless that is empty. The file of a secret is named after it.
    fn entry(&mut self, table: &str, DraftEntry { key, value, visibility, place }: &DraftEntry) {
        self.origin = *place;
        let (text, origin) = match value {
            DraftValue::Reference(text) => {
                if let Some(name) = text.strip_prefix("env:").filter(|name| is_name(name)) {
                    self.config.variables.insert(name.to_owned());
                }
                return self.line(&assignment(key, &text.into()));
            }
            DraftValue::Literal(text)
                if *visibility == FieldVisibility::Plain && !is_reference(text) =>
            {
                return self.line(&assignment(key, &text.into()));
            }
            DraftValue::Literal(text) => {
                (Some(text.clone()), format!("{}:{}", self.config.files[place.file], place.line))
            }
            DraftValue::Absent(description) => {
                self.commented_line("", &format!("Fill in: {description}."));
                (None, single_line(description))
            }
        };

        let config_key = if table.is_empty() { key.clone() } else { format!("{table}.{key}") };
        let file = self.secret_files.next(&secret_file_name(&config_key));
        self.config.lines.push((format!("{key} = "), Some(self.config.secrets.len())));
        self.config.origins.push(self.origin);

        self.config.secrets.push(ExtractedSecret { file, config_key, origin, text });
    }

    /// Lists the settings that were not imported as comments at the end of the configuration.
    fn left_out_settings(&mut self) {
        let is_shown = |finding: &ImportFinding| {
            finding.kind < ImportFindingKind::Changed || finding.affects_records
        };
        for (kind, lines) in report_sections(&self.config.findings, &self.config.files, is_shown) {
            self.line("");
            self.line(&format!("# {}:", kind.heading()));
            for line in lines {
                self.line(&format!("#   {line}"));
            }
        }
    }
}

/// The name of the file for a key: `cloudflare-token` for `providers.cloudflare.token`.
fn secret_file_name(config_key: &str) -> String {
    let key = config_key.trim_start_matches("providers.");
    let short_key = key.replace("credentials.", "").replace("secrets.", "").replace('"', "");
    short_key.replace(|c: char| !c.is_ascii_alphanumeric() && c != '_', "-")
}

/// The characters that are encoded in the options of a record.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b' ')
    .remove(b'-')
    .remove(b'_')
    .remove(b'.')
    .remove(b'*')
    .remove(b':')
    .remove(b'?')
    .remove(b'(')
    .remove(b')');

/// An option after the `?` of a record
/// (<https://url.spec.whatwg.org/#application/x-www-form-urlencoded>).
fn option_text(key: &str, value: &str) -> String {
    if key == VERBATIM_OPTION {
        return value.to_owned();
    }
    format!("{key}={}", utf8_percent_encode(value, ENCODED)).replace(' ', "+")
}
