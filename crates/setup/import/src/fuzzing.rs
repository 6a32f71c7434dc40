//! Checks for the fuzz targets in `fuzz/`: properties that hold for any input.

use crate::{ImportFile, ImportOptions, ImportedConfig, SecretPlacement, Tool, import};

/// Imports any bytes as a file of each of these programs, and once more with automatic detection.
///
/// # Panics
/// If the configuration is not valid TOML, or if a finding refers to a line that does not exist.
pub fn read(octets: &[u8], tools: &[Tool]) {
    let line_count = String::from_utf8_lossy(octets).matches(['\n', '\r']).count() + 1;
    let valid_lines = 1..=line_count + 1;

    for from in tools.iter().copied().map(Some).chain([None]) {
        let file = ImportFile { path: "file".into(), bytes: octets.to_vec() };
        let options =
            ImportOptions { from, zones: vec!["example.org".to_owned()], opens_files: false };

        match import(&[file], &options) {
            Ok(imported) => {
                check_configuration(&imported, &SecretPlacement::Inline);
                check_configuration(&imported, &SecretPlacement::Files("x/".to_owned()));
                for finding in &imported.findings {
                    assert!(valid_lines.contains(&finding.place.line));
                }
                assert_eq!(imported.report().is_empty(), imported.findings.is_empty());
            }
            Err((_, error)) => {
                assert!(error.line().is_none_or(|line| valid_lines.contains(&line)), "{error:?}");
                assert_ne!(error.message, "");
            }
        }
    }
}

/// Checks that the configuration is valid TOML, and that each of its lines has an origin.
fn check_configuration(imported: &ImportedConfig, placement: &SecretPlacement) {
    let text = imported.configuration(placement);
    assert!(toml::de::DeTable::parse(&text).is_ok(), "{text}");
    assert_eq!(text.lines().count(), imported.origins.len(), "{text}");
}
