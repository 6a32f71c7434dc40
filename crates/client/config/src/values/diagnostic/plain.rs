//! Formats a diagnostic as plain text, for builds without the library that shows the lines of the
//! file.

use crate::values::diagnostic::{ColourMode, Diagnostic};

pub(super) fn render(diagnostic: &Diagnostic, _: ColourMode) -> String {
    let excerpt = diagnostic.location.as_ref().map_or_default(crate::values::diagnostic::excerpt);

    format!("{}: {}{excerpt}", diagnostic.problem.level, diagnostic.message())
}
