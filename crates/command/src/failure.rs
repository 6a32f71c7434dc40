//! Prints errors of commands: as text in the common form ([`error_text`]), or as one JSON value whose
//! `mistakes` always have the same fields.
//!
//! [`error_text`]: dynflare_report::human::error_text

use crate::exit::Exit;
use crate::options::OutputFormat;
use crate::output::Output;
use crate::terminal::colour;
use dynflare_config::{ConfigNotice, Diagnostic};
use dynflare_report::words::pluralize;
use serde_json::{Value, json};
use std::io;

/// How many errors are printed as text. More do not help, because later ones often follow from the first.
const MAX_ERRORS: usize = 50;

impl Output {
    /// Prints why the command failed and returns the exit code. `text` contains one or more errors in the
    /// common form.
    pub fn fail(&self, text: &str, exit: Exit) -> Exit {
        match self.format {
            OutputFormat::Text => self.error(text),
            OutputFormat::Json => self.json_line(&value(&parse_error_text(text), exit)),
        }
        exit
    }
}

/// Prints the errors in the configuration or the command line.
pub fn report_errors(errors: &[Diagnostic], format: OutputFormat) -> Exit {
    let output = Output::without_masking(format);
    match format {
        OutputFormat::Json => {
            let mut value = value(errors, Exit::Usage);
            // The same field as in the output of `check`.
            value["right"] = false.into();
            output.json_line(&value);
        }
        OutputFormat::Text => {
            for error in errors.iter().take(MAX_ERRORS) {
                output.error(&error.render(colour(&io::stderr())));
            }
            match errors.len() {
                0 | 1 => {}
                count @ ..=MAX_ERRORS => output.error(&pluralize(count, "error")),
                count => output.error(&format!("{count} errors; only the first {MAX_ERRORS} are shown")),
            }
        }
    }
    Exit::Usage
}

/// Prints the notices about the configuration.
pub fn print_notices(notices: &[ConfigNotice], output: &Output) {
    for notice in notices {
        output.error(&output.cleaner.mask_secrets(&notice.render(colour(&io::stderr()))));
    }
}

/// The JSON value is on one line, because some commands print one event per line.
fn value(errors: &[Diagnostic], exit: Exit) -> Value {
    json!({
        "mistakes": errors.iter().map(Diagnostic::to_json).collect::<Vec<_>>(),
        "exit": exit.code(),
    })
}

/// Extracts the errors from a text in the common form.
fn parse_error_text(text: &str) -> Vec<Diagnostic> {
    let diagnostic = |head: &str| Diagnostic { message: head.to_owned(), ..Diagnostic::without_location("") };
    let mut diagnostics: Vec<Diagnostic> = Vec::new();
    for line in text.lines().filter(|line| !line.trim().is_empty()) {
        if let Some(head) = line.strip_prefix("error: ") {
            diagnostics.push(diagnostic(head));
            continue;
        }
        let Some(last) = diagnostics.last_mut() else {
            diagnostics.push(diagnostic(line.trim()));
            continue;
        };
        if let Some(hint) = line.strip_prefix("  hint: ") {
            last.hint = Some(hint.to_owned());
        } else if let Some(cause) = line.strip_prefix("  cause: ") {
            last.message.extend([": ", cause]);
        } else {
            last.message.extend(["; ", line.trim()]);
        }
    }
    diagnostics
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_report::human::error_text;

    #[test]
    fn each_part_of_an_error_has_its_field() {
        let first =
            error_text("cannot write x", "it already exists", Some("use `--force`"), "nothing was written");
        let text = format!("{first}\nerror: there is no zone");
        let errors: Vec<(String, Option<String>)> =
            parse_error_text(&text).into_iter().map(|error| (error.message, error.hint)).collect();
        assert_eq!(
            errors,
            [
                (
                    "cannot write x: it already exists; nothing was written".to_owned(),
                    Some("use `--force`".to_owned())
                ),
                ("there is no zone".to_owned(), None),
            ]
        );
        assert_eq!(super::parse_error_text("\nended\n")[0].message, "ended");
    }
}
