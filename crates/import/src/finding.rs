//! Findings: what the user should know about the import.

use std::collections::BTreeMap;

/// A note about one setting. It never contains a value that could be secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImportFinding {
    /// The index of the file.
    pub file: usize,
    /// The line, from 1.
    pub line: usize,
    /// The name of the setting in the other program.
    pub setting: String,
    /// What happened to the setting.
    pub kind: ImportFindingKind,
    /// The reason, and what the user can do.
    pub reason: String,
    /// Whether Dynflare could update other records without the setting, or use another address. This is assumed
    /// of unknown settings as well.
    pub affects_records: bool,
}

impl ImportFinding {
    /// The name of the setting without the names of the tables and lists that contain it.
    pub fn key(&self) -> &str {
        self.setting.rsplit('.').next().unwrap_or_default()
    }
}

/// A text without control characters, for a terminal or a comment.
pub(crate) fn single_line(text: &str) -> String {
    text.replace(char::is_control, " ")
}

/// What the user must know about a setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ImportRemark {
    /// Nothing, because it has no effect.
    None,
    /// Dynflare does not need it.
    Needless,
    /// It was imported, but behaves slightly differently.
    Changed,
    /// It was imported, but the records or their addresses may not be those of the other program.
    Uncertain,
    /// It was not imported, and affects neither records nor addresses.
    Ignored,
    /// It was not imported.
    Lost,
    /// The user must add a value.
    Missing,
    /// Its meaning is not known.
    Unknown,
}

impl ImportRemark {
    /// The finding for a setting in the current file.
    pub(crate) fn finding(self, setting: &str, line: usize, reason: &str) -> Option<ImportFinding> {
        let (kind, affects_records) = match self {
            Self::None => return None,
            Self::Needless => (ImportFindingKind::Needless, false),
            Self::Changed => (ImportFindingKind::Changed, false),
            Self::Uncertain => (ImportFindingKind::Changed, true),
            Self::Ignored => (ImportFindingKind::Lost, false),
            Self::Lost => (ImportFindingKind::Lost, true),
            Self::Missing => (ImportFindingKind::Missing, true),
            Self::Unknown => (ImportFindingKind::Unknown, true),
        };
        let (setting, reason) = (single_line(setting), single_line(reason));
        Some(ImportFinding { file: 0, line, setting, kind, reason, affects_records })
    }
}

/// The same finding about the same setting in several lines, for example of every record.
pub(crate) struct FindingGroup<'f> {
    pub(crate) first: &'f ImportFinding,
    lines: Vec<usize>,
}

/// The maximum number of lines that a group names.
const MAX_LINES: usize = 3;

impl FindingGroup<'_> {
    /// One line of text: `ddclient.conf:3, 5 and 8 `mx`: …`.
    pub(crate) fn text(&self, files: &[String]) -> String {
        let ImportFinding { file, setting, reason, .. } = self.first;
        let file = files.get(*file).map_or("", String::as_str);
        let setting = if self.lines.len() == 1 { setting } else { self.first.key() };
        single_line(&format!("{file}:{} `{setting}`: {reason}", self.line_numbers()))
    }

    fn line_numbers(&self) -> String {
        let numbers: Vec<String> = self.lines.iter().take(MAX_LINES).map(usize::to_string).collect();
        match (self.lines.len().saturating_sub(MAX_LINES), numbers.split_last()) {
            (more @ 1.., _) => format!("{} and {more} more", numbers.join(", ")),
            (0, Some((last, first))) if !first.is_empty() => format!("{} and {last}", first.join(", ")),
            _ => numbers.concat(),
        }
    }
}

/// Groups findings, in the order of the first of each group.
pub(crate) fn group_findings(findings: &[ImportFinding]) -> Vec<FindingGroup<'_>> {
    let mut groups: Vec<FindingGroup<'_>> = Vec::new();
    let mut positions: BTreeMap<_, usize> = BTreeMap::new();
    for finding in findings {
        let key = (finding.kind, finding.file, finding.key(), finding.reason.as_str());
        let position = *positions.entry(key).or_insert(groups.len());
        match groups.get_mut(position) {
            Some(group) => group.lines.push(finding.line),
            None => groups.push(FindingGroup { first: finding, lines: vec![finding.line] }),
        }
    }
    groups
}

/// What happened to a setting, in the order of the report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ImportFindingKind {
    /// A value is missing. The configuration does not work without it.
    Missing,
    /// Dynflare does not support it.
    Lost,
    /// It is not documented for the other program, or not at this place.
    Unknown,
    /// It was imported, but behaves slightly differently.
    Changed,
    /// Dynflare does not need it, or always behaves like this.
    Needless,
}

impl ImportFindingKind {
    /// All kinds, in the order of the report.
    pub const ALL: [Self; 5] = [Self::Missing, Self::Lost, Self::Unknown, Self::Changed, Self::Needless];

    /// The identifier in `--json` output.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Missing => "missing",
            Self::Lost => "lost",
            Self::Unknown => "unknown",
            Self::Changed => "changed",
            Self::Needless => "needless",
        }
    }

    /// The heading in a report.
    pub fn heading(self) -> &'static str {
        match self {
            Self::Missing => "Action required",
            Self::Lost => "Not imported",
            Self::Unknown => "Unknown settings",
            Self::Changed => "Imported with changes",
            Self::Needless => "Not needed",
        }
    }
}
