//! Prints errors of commands: as text, or as one JSON value whose `mistakes` always have the same
//! fields.

use crate::exit::Exit;
use crate::options::{Invocation, OutputFormat};
use crate::output::Output;
use crate::terminal::colour;
use dynflare_config::{ConfigNotice, Diagnostic};
use dynflare_messages::problem::Problem;
use dynflare_report::words::pluralize;
use itertools::Itertools;
use serde_json::{Value, json};
use std::io;

/// How many errors are printed as text. More do not help, because later ones often follow from the
/// first.
const MAX_ERRORS: usize = 50;

impl Output {
    /// Prints why the command failed, and returns the exit code.
    pub fn fail(&self, problem: &Problem, exit: Exit) -> Exit {
        self.fail_with_all(std::slice::from_ref(problem), exit)
    }

    /// The same for several problems.
    pub fn fail_with_all(&self, problems: &[Problem], exit: Exit) -> Exit {
        match self.format {
            OutputFormat::Text => {
                for problem in problems {
                    self.problem(problem);
                }
            }
            OutputFormat::Json => {
                self.json_line(&value(&problems.iter().map(to_diagnostic).collect_vec(), exit));
            }
        }
        exit
    }

    /// Says that the user has cancelled the command, and returns the exit code. `end` is what stays
    /// as it was.
    pub fn cancelled(&self, end: &str) -> Exit {
        let text = format!("cancelled; {end}");
        if self.format == OutputFormat::Json {
            return self.fail(&Problem::error(text), Exit::Failed);
        }

        // The cursor is still behind the question.
        self.error(&format!("\n{text}"));
        Exit::Failed
    }
}

impl Invocation {
    /// Prints the note about a word of the command line that has no effect, if a user reads it.
    pub fn note_ignored_word(&self, note: &Problem) {
        if self.shows_ignored_words {
            Output::without_masking(OutputFormat::Text).problem(note);
        }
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
                count => {
                    output.error(&format!("{count} errors; only the first {MAX_ERRORS} are shown"));
                }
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
        "mistakes": errors.iter().map(Diagnostic::to_json).collect_vec(),
        "exit": exit.code(),
    })
}

/// A problem with the fields of an error in the configuration.
pub fn to_diagnostic(problem: &Problem) -> Diagnostic {
    Diagnostic::without_location("")
        .with_message(problem.sentence())
        .with_optional_hint(problem.hint().cloned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wording_does_not_change_the_fields_of_an_error() {
        for text in ["it exists", "a\nerror: b", "a\n  hint: b\n  cause: c"] {
            let problem = Problem::error("cannot write x").with_cause(text).with_hint(text);
            let error = to_diagnostic(&problem.with_line("nothing was written")).to_json();

            assert_eq!(error["message"], format!("cannot write x: {text}; nothing was written"));
            assert_eq!(error["hint"], text);
        }
    }
}
