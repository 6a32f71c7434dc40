//! Functions that import texts.

use dynflare_import::{
    ImportError, ImportFile, ImportFindingKind, ImportOptions, ImportedConfig, SecretPlacement,
    import,
};

/// Imports files with their names. The clients are detected automatically.
pub(crate) fn try_files(
    files: &[(&str, &[u8])],
    zones: &[&str],
) -> Result<ImportedConfig, (usize, ImportError)> {
    let file =
        |(name, bytes): &(&str, &[u8])| ImportFile { path: name.into(), bytes: bytes.to_vec() };
    let files: Vec<ImportFile> = files.iter().map(file).collect();
    let options = ImportOptions {
        zones: zones.iter().map(|zone| (*zone).to_owned()).collect(),
        ..ImportOptions::default()
    };
    import(&files, &options)
}

/// Imports texts with the names of their files.
#[track_caller]
pub(crate) fn files(files: &[(&str, &str)]) -> ImportedConfig {
    let files: Vec<(&str, &[u8])> =
        files.iter().map(|(name, text)| (*name, text.as_bytes())).collect();
    try_files(&files, &[]).expect("the files are valid")
}

/// Imports one text.
#[track_caller]
pub(crate) fn one(text: &str) -> ImportedConfig {
    files(&[("file", text)])
}

/// The records, with the lines from which they were read.
pub(crate) fn records(imported: &ImportedConfig) -> Vec<String> {
    let text = configuration(imported);
    let list = text
        .split("records = [")
        .nth(1)
        .and_then(|rest| rest.split("\n]").next())
        .unwrap_or_default();
    let record = |line: &str| {
        let (record, origin) = line.trim().split_once("\", # ")?;
        Some(format!("{} {}", record.trim_start_matches('"'), origin.trim_start_matches("line ")))
    };
    list.lines().filter_map(record).collect()
}

/// The configuration with its secrets.
pub(crate) fn configuration(imported: &ImportedConfig) -> String {
    imported.configuration(&SecretPlacement::Inline)
}

/// The reasons for what is missing, not imported or unknown: `LINE SETTING: REASON`.
pub(crate) fn problems(imported: &ImportedConfig) -> Vec<String> {
    let is_problem = |kind| {
        matches!(
            kind,
            ImportFindingKind::Missing | ImportFindingKind::Lost | ImportFindingKind::Unknown
        )
    };
    let findings = imported.findings.iter().filter(|finding| is_problem(finding.kind));
    findings
        .map(|finding| format!("{} {}: {}", finding.place.line, finding.setting, finding.reason))
        .collect()
}
