//! Reads the configuration files of other clients like `dynflare import`, but without writing a new
//! file.
//!
//! If Dynflare ignored a setting that could affect records or addresses, it could publish a wrong
//! address. This is an error. Other ignored settings are only noted.

use crate::draft::ImportPurpose;
use crate::notification_urls::{NotificationTable, notification_tables};
use crate::{
    ImportError, ImportFile, ImportFinding, ImportFindingKind, ImportNoteKind, ImportOptions,
    ImportPlace, ImportedConfig, SecretPlacement,
};
use dynflare_config::converters::{ConvertedFile, ConvertedTarget, FileConversion};
use dynflare_config::origin::{ConfigInput, ConfigLocation, ConfigText};
use dynflare_config::{ConfigNotice, Diagnostic};
use dynflare_messages::shell::quote;
use itertools::Itertools;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

/// The maximum number of ignored settings that the note names.
const MAX_NAMED: usize = 5;

const HOOK_HINT: &str =
    "check that your script or webhook still works; this note ends when you import the file";

/// The characters around the key of a setting.
const SEPARATORS: [char; 7] = [' ', '\t', '"', ',', ':', '=', '('];

/// Converts the text of a file, whose lines end with `\n`.
pub(crate) fn convert_file(name: &str, text: &str) -> FileConversion {
    let result = import(name, text);
    let file = OtherFile::new(name, text, result.as_ref().ok());

    let imported = match result {
        Ok(imported) => imported,
        Err(error) if error.is_unknown_client => {
            return FileConversion::UnknownClient(file.import_error(&error));
        }
        Err(error) => return FileConversion::Refused(vec![file.import_error(&error)]),
    };

    let errors = file.errors(&imported);
    if errors.is_empty() {
        FileConversion::Converted(file.converted(&imported))
    } else {
        FileConversion::Refused(errors)
    }
}

/// Converts a list of notification URLs.
pub(crate) fn convert_urls(urls: &str) -> Result<Vec<ConvertedTarget>, String> {
    let convert =
        |NotificationTable { kind, toml, remarks, .. }| ConvertedTarget { kind, toml, remarks };
    Ok(notification_tables(urls)?.into_iter().map(convert).collect())
}

/// The differences from the other client that the user must know.
fn differences(imported: &ImportedConfig) -> impl Iterator<Item = ConfigNotice> {
    let notices = imported.findings.iter().filter_map(finding_notice);
    notices.unique_by(|notice| notice.message().to_owned())
}

fn finding_notice(finding: &ImportFinding) -> Option<ConfigNotice> {
    let kind = finding.note_kind?;
    let message = format!("`{}`: {}", finding.key(), finding.reason);

    let notice = ConfigNotice::new_note(message, None);
    Some(match kind {
        ImportNoteKind::Record => notice,
        ImportNoteKind::Hook => notice.with_hint(HOOK_HINT).before_changes().prominent(),
    })
}

/// The part of a message that names the ignored settings. Empty if there are none.
fn ignored_settings(imported: &ImportedConfig) -> String {
    let findings =
        imported.findings.iter().filter(|finding| finding.kind < ImportFindingKind::Changed);
    let keys: Vec<String> =
        findings.map(|finding| format!("`{}`", finding.key())).unique().collect();

    if keys.is_empty() {
        String::new()
    } else if keys.len() <= MAX_NAMED {
        format!(", ignoring {}", keys.join(", "))
    } else {
        let more = keys.len() - MAX_NAMED;
        format!(", ignoring {} and {more} more", keys[..MAX_NAMED].join(", "))
    }
}

/// The range of each line, without the spaces around its text.
fn line_ranges(text: &str) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut line_start = 0;
    for line in text.split_inclusive('\n') {
        let trimmed = line.trim();
        let start = line_start + line.find(trimmed).unwrap_or_default();
        ranges.push(start..start + trimmed.len());
        line_start += line.len();
    }
    ranges
}

/// The words that begin an assignment such as `password = …` or `token: …`, for a file whose keys
/// are not known.
fn leading_keys(text: &str) -> BTreeSet<(ImportPlace, String)> {
    let mut keys = BTreeSet::new();
    for (text, line) in text.lines().zip(1..) {
        let text = text.trim_start_matches([' ', '\t', '-', '"']);
        let rest =
            text.trim_start_matches(|c: char| c.is_ascii_alphabetic() || matches!(c, '-' | '_'));
        let key = &text[..text.len() - rest.len()];

        // A line of a secret in Base64 can end with `=`.
        let has_value =
            rest.starts_with('=') && !rest.trim_start_matches(['=', '"', '\'']).is_empty();
        if has_value || [" =", ": ", "\":"].iter().any(|sign| rest.starts_with(sign)) {
            keys.insert((ImportPlace { file: 0, line }, key.to_lowercase()));
        }
    }
    keys
}

fn import(name: &str, text: &str) -> Result<ImportedConfig, ImportError> {
    let file = ImportFile { path: name.into(), bytes: text.as_bytes().to_vec() };
    let options = ImportOptions { opens_files: true, ..ImportOptions::default() };
    crate::convert(&[file], &options, ImportPurpose::DirectUse).map_err(|(_, error)| error)
}

/// A file of another client.
struct OtherFile<'f> {
    name: &'f str,
    text: Arc<ConfigText>,
    lines: Vec<Range<usize>>,
}

impl<'f> OtherFile<'f> {
    /// Excerpts only show the keys of settings, because any value may be a secret, even that of
    /// `username`.
    fn new(name: &'f str, text: &str, imported: Option<&ImportedConfig>) -> Self {
        let lines = line_ranges(text);
        let mut keys =
            imported.map_or_else(|| leading_keys(text), |imported| imported.keys.clone());

        let mut hidden = Vec::new();
        for (line, number) in lines.iter().zip(1..) {
            let place = ImportPlace { file: 0, line: number };
            let mut hidden_start = line.start;
            let mut start = line.start;
            for part in text[line.clone()].split_inclusive(SEPARATORS) {
                let word = part.trim_end_matches(SEPARATORS).to_lowercase();
                // Each key is shown once, because its value can be the same word.
                let is_key = keys.remove(&(place, word));
                if is_key {
                    hidden.push(hidden_start..start.saturating_sub(1));
                    hidden_start = start + part.len();
                }
                start += part.len();
            }
            hidden.push(hidden_start..line.end);
        }
        hidden.retain(|range| !range.is_empty());

        let text = ConfigText::hiding(ConfigInput::File(name.into()), text, hidden);
        Self { name, text, lines }
    }

    /// The range of a line, counted from 1.
    fn line(&self, line: usize) -> Range<usize> {
        line.checked_sub(1).and_then(|index| self.lines.get(index)).cloned().unwrap_or_default()
    }

    fn location(&self, line: usize) -> ConfigLocation {
        ConfigLocation::indivisible(&self.text, self.line(line))
    }

    /// The command that converts the file.
    fn import_command(&self) -> String {
        format!("dynflare import {} --output dynflare.toml", quote(self.name))
    }

    /// The error for a file that cannot be converted.
    fn import_error(&self, error: &ImportError) -> Diagnostic {
        let hint = if error.is_unknown_client {
            Some(format!("convert it with `{} --from CLIENT`", self.import_command()))
        } else {
            // Without a file of its own, the command would be completed with the other client's.
            let init = "`dynflare init --config dynflare.toml`";
            error.hint.as_ref().map(|hint| hint.replace("`dynflare init`", init))
        };
        let diagnostic = match (error.line(), &error.other_file) {
            (Some(line), Some(path)) => Diagnostic::without_location(format!(
                "cannot read `{}`, line {line}: {error}",
                path.display()
            )),
            (Some(line), None) => Diagnostic::error(error, &self.location(line)),
            (None, _) => Diagnostic::without_location(format!(
                "cannot read the configuration file `{}`: {error}",
                self.name
            )),
        };
        diagnostic.with_optional_hint(hint)
    }

    /// The errors for settings that are not supported and could affect records or addresses.
    fn errors(&self, imported: &ImportedConfig) -> Vec<Diagnostic> {
        let findings = imported.findings.iter().filter(|finding| finding.affects_records);
        let ordered = findings.sorted_by_key(|finding| finding.place);
        // Some files repeat a setting for each name.
        let ordered = ordered.unique_by(|finding| (&finding.setting, &finding.reason));

        let mut errors = ordered.map(|finding| self.finding_error(finding, imported)).collect_vec();
        if let Some(last) = errors.last_mut() {
            let hint = format!(
                "change these settings, or convert the file with `{}` and edit the result",
                self.import_command()
            );
            last.problem.explanation.hint = Some(hint.into());
        }
        errors
    }

    /// The error for one setting. Only the lines of this file can be shown as an excerpt.
    fn finding_error(&self, finding: &ImportFinding, imported: &ImportedConfig) -> Diagnostic {
        let ImportFinding { setting, reason, .. } = finding;
        let ImportPlace { file, line } = finding.place;
        if file == 0 {
            let message = format!("cannot use `{setting}`: {reason}");
            return Diagnostic::error(message, &self.location(line));
        }
        let message =
            format!("cannot use `{setting}` in `{}`, line {line}: {reason}", imported.files[file]);
        Diagnostic::without_location(message)
    }

    /// The note that the file belongs to another client, with the ignored settings.
    fn notice(&self, imported: &ImportedConfig) -> ConfigNotice {
        let clients = imported.tools.iter().flatten().map(|tool| tool.name()).join(" and ");
        let ignored = ignored_settings(imported);
        let message = format!(
            "using the settings of {clients} in `{}`{ignored}; to convert the file, run `{}`",
            self.name,
            self.import_command()
        );
        ConfigNotice::new_note(message, None)
    }

    /// The converted configuration. Its values have the locations of the original ones.
    fn converted(self, imported: &ImportedConfig) -> ConvertedFile {
        let document = imported.configuration(&SecretPlacement::Inline);

        let mut lines = Vec::new();
        for (start, origin) in imported.line_origins(&document) {
            // Only the lines of this file can be shown, not those of a file that it refers to.
            lines.push((start, self.line(if origin.file == 0 { origin.line } else { 1 })));
        }

        let mut notices = vec![self.notice(imported)];
        notices.extend(differences(imported));

        let prefix = format!("{}:", imported.files[0]);
        let has_secret = imported.secrets.iter().any(|secret| secret.origin.starts_with(&prefix));
        ConvertedFile { document, original: self.text, lines, has_secret, notices }
    }
}
