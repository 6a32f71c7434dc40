//! Findings: what the user should know about the import.

use crate::place::ImportPlace;
use dynflare_messages::clean::Cleaner;
use itertools::Itertools as _;
use std::collections::BTreeMap;

/// A note about one setting. It never contains a value that could be secret.
#[derive(Debug)]
pub struct ImportFinding {
    /// Where the setting is.
    pub place: ImportPlace,
    /// The name of the setting in the other program.
    pub setting: String,
    /// What happened to the setting.
    pub kind: ImportFindingKind,
    /// The reason, and what the user can do.
    pub reason: String,
    /// Whether Dynflare could update other records without the setting, or use another address.
    /// This is assumed of unknown settings as well.
    pub affects_records: bool,
    /// The kind of its note, if the user must also see it when the file is used directly.
    pub note_kind: Option<ImportNoteKind>,
}

/// What the note about a file that is used directly is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ImportNoteKind {
    /// A record may change in another way than with the other client.
    Record,
    /// A script or a webhook gets other input than from the other client.
    Hook,
}

impl ImportFinding {
    /// The name of the setting without the names of the tables and lists that contain it.
    pub fn key(&self) -> &str {
        self.setting.rsplit('.').next().unwrap_or_default()
    }
}

/// A text for a terminal or a comment: without control characters, and without the invisible ones
/// that reverse the direction of what follows.
pub(crate) fn single_line(text: &str) -> String {
    Cleaner::default().clean(text)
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
    /// It was imported, but can change a record in another way, depending on the machine, the
    /// existing records, or the kind of a secret.
    Caution,
    /// It was imported, but a script or a webhook that it calls gets other input than before.
    HookInput,
    /// It was imported, but the records or their addresses may not be those of the other program.
    Uncertain,
    /// It was not imported, and affects neither records nor addresses.
    Ignored,
    /// It was not imported.
    Lost,
    /// The user must add a value.
    Missing,
    /// It was imported, but the user must change the result unless a condition is met. It affects
    /// neither records nor addresses.
    Conditional,
    /// Its meaning is not known.
    Unknown,
}

impl ImportRemark {
    /// The finding for a setting.
    pub(crate) fn finding(
        self,
        setting: &str,
        place: ImportPlace,
        reason: &str,
    ) -> Option<ImportFinding> {
        let (kind, affects_records) = match self {
            Self::None => return None,
            Self::Needless => (ImportFindingKind::Needless, false),
            Self::Changed | Self::Caution | Self::HookInput => (ImportFindingKind::Changed, false),
            Self::Uncertain => (ImportFindingKind::Changed, true),
            Self::Ignored => (ImportFindingKind::Lost, false),
            Self::Lost => (ImportFindingKind::Lost, true),
            Self::Missing => (ImportFindingKind::Missing, true),
            Self::Conditional => (ImportFindingKind::Missing, false),
            Self::Unknown => (ImportFindingKind::Unknown, true),
        };
        let note_kind = match self {
            Self::Caution => Some(ImportNoteKind::Record),
            Self::HookInput => Some(ImportNoteKind::Hook),
            _ => None,
        };

        Some(ImportFinding {
            place,
            setting: single_line(setting),
            kind,
            reason: single_line(reason),
            affects_records,
            note_kind,
        })
    }
}

/// The maximum number of lines that a finding names.
const MAX_LINES: usize = 3;

/// Lists sorted findings under a heading for each kind. Findings that only differ in their lines
/// share one line of text: `ddclient.conf:3, 5 and 8 `mx`: …`. It is left out unless the first of
/// them `is_shown`.
pub(crate) fn report_sections(
    findings: &[ImportFinding],
    files: &[String],
    is_shown: impl Fn(&ImportFinding) -> bool,
) -> BTreeMap<ImportFindingKind, Vec<String>> {
    let mut lines: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for finding in findings {
        lines.entry(group_key(finding)).or_default().push(finding.place.line);
    }

    let mut sections: BTreeMap<_, Vec<String>> = BTreeMap::new();
    for finding in findings {
        // The first finding of a group takes the lines of all of them.
        let Some(lines) = lines.remove(&group_key(finding)) else { continue };
        if !is_shown(finding) {
            continue;
        }

        let file = files.get(finding.place.file).map_or("", String::as_str);
        let setting = if lines.len() == 1 { &finding.setting } else { finding.key() };
        let text = format!("{file}:{} `{setting}`: {}", line_numbers(&lines), finding.reason);
        sections.entry(finding.kind).or_default().push(single_line(&text));
    }
    sections
}

/// What findings must have in common to share a line of text.
fn group_key(finding: &ImportFinding) -> impl Ord {
    (finding.kind, finding.place.file, finding.key(), &finding.reason)
}

fn line_numbers(lines: &[usize]) -> String {
    match lines {
        _ if lines.len() > MAX_LINES => {
            format!("{} and {} more", lines[..MAX_LINES].iter().join(", "), lines.len() - MAX_LINES)
        }
        [first @ .., last] if !first.is_empty() => {
            format!("{} and {last}", first.iter().join(", "))
        }
        _ => lines.iter().join(""),
    }
}

/// What happened to a setting, in the order of the report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum ImportFindingKind {
    /// The user must add a value, or check whether one is needed.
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
    /// The identifier in `--json` output.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// The heading in a report.
    pub(crate) fn heading(self) -> &'static str {
        match self {
            Self::Missing => "Action required",
            Self::Lost => "Not imported",
            Self::Unknown => "Unknown settings",
            Self::Changed => "Imported with changes",
            Self::Needless => "Not needed",
        }
    }
}
