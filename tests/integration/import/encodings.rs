//! Files that editors have saved in other encodings have the same result as in UTF-8.

use super::{further, names};
use crate::support::import::samples;
use dynflare_import::{ImportFile, ImportOptions, SecretPlacement, import};
use std::fs;

/// The configuration and the report for a file.
fn read(name: &str, bytes: Vec<u8>) -> (String, String) {
    let file = ImportFile { path: name.into(), bytes };
    let zones = further(name).iter().filter(|argument| **argument != "--zone");
    let options = ImportOptions {
        zones: zones.map(|zone| (*zone).to_owned()).collect(),
        ..ImportOptions::default()
    };
    let imported = import(&[file], &options);
    let imported = imported.unwrap_or_else(|(_, error)| panic!("{name}: {error:?}"));
    (imported.configuration(&SecretPlacement::Inline), imported.report())
}

#[test]
fn samples_of_every_client_can_be_utf16_or_have_comments_in_another_encoding() {
    for name in names() {
        let text = fs::read_to_string(samples().join(&name)).expect("a sample");
        let expected = read(&name, text.clone().into_bytes());
        let with_mark = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        for unit in [u16::to_le_bytes, u16::to_be_bytes] {
            let bytes = with_mark.encode_utf16().flat_map(unit).collect();
            assert_eq!(read(&name, bytes), expected, "{name}");
        }
        let comment: &[u8] =
            if text.starts_with('{') { b"\n// B\xfcro\n" } else { b"\n# B\xfcro\n" };
        assert_eq!(read(&name, [text.as_bytes(), comment].concat()), expected, "{name}");
    }
}
