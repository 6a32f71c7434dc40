//! Formats a diagnostic as plain text, for builds without the library that shows the lines of the file.

use super::{ColourMode, Diagnostic, Severity};

pub(super) fn render(diagnostic: &Diagnostic, _: ColourMode) -> String {
    let severity = match diagnostic.severity {
        Severity::Error => "error",
        Severity::Note => "note",
    };
    let excerpt =
        diagnostic.location.as_ref().map(|location| diagnostic.excerpt(location)).unwrap_or_default();
    let hint = diagnostic.hint.as_ref().map(|hint| format!("\n  hint: {hint}")).unwrap_or_default();
    format!("{severity}: {}{excerpt}{hint}", diagnostic.message)
}
