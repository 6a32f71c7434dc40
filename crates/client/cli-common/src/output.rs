//! Standard output and standard error. A closed pipe (`dynflare records | head`) is not an error.

use crate::background_writer::{BackgroundWriter, OutputText};
use crate::options::OutputFormat;
use crate::table::{table, wrap_text, wrap_text_to_terminal};
use crate::terminal;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::problem::{Problem, hint_text};
use dynflare_messages::shell::adapt_commands;
use dynflare_net::error::os_error_text;
use dynflare_report::block::Block;
use dynflare_report::event::LogEvent;
use dynflare_report::human::{self, DetailLevel, StandardStream};
use dynflare_report::logged_addresses::LoggedAddresses;
use dynflare_report::time_format::TimeFormatter;
use dynflare_report::{json, words};
use parking_lot::Mutex;
use serde_json::Value;
use std::io::{self, IsTerminal, Write};

/// The fields of JSON whose texts can contain commands.
const ADVICE_FIELDS: [&str; 4] = ["config_hint", "hint", "notes", "short_hint"];

/// Prints text or JSON, with secrets masked and commands adapted to the reader.
#[derive(Clone, Debug)]
pub struct Output {
    /// The amount of output.
    pub detail: DetailLevel,
    /// Text or JSON.
    pub format: OutputFormat,
    /// Masks the secrets.
    pub cleaner: Cleaner,
    /// Writes the output of a service. Other commands write it themselves, so it is always
    /// complete.
    pub writer: Option<BackgroundWriter>,
}

impl Output {
    /// Output without secrets to mask, for example before the configuration is loaded.
    pub fn without_masking(format: OutputFormat) -> Self {
        Self { detail: Self::usual_detail(), format, cleaner: Cleaner::default(), writer: None }
    }

    /// The same output for a service, which never waits for the reader. At the end, call
    /// [`Self::finish`].
    #[must_use]
    pub fn in_background(&self) -> Self {
        let (format, time) = (self.format, TimeFormatter::local());
        let describe_gap = move |count| {
            let lines = words::pluralize(count, "line");
            let text = format!("the log was not read, so {lines} could not be written");
            let now = dynflare_engine::now();
            match format {
                OutputFormat::Json => {
                    let event = json::event(&LogEvent::Notice(text), now, &Cleaner::default());
                    (StandardStream::Out, event.to_string())
                }
                OutputFormat::Text => {
                    (StandardStream::Err, format!("{} note: {text}", time.format(now)))
                }
            }
        };
        // Without a thread, the service writes its output itself.
        Self { writer: BackgroundWriter::start(write, describe_gap).ok(), ..self.clone() }
    }

    /// Waits until the output of a service is written, unless nothing reads it.
    pub fn finish(&self) {
        if let Some(writer) = &self.writer {
            writer.finish();
        }
    }

    fn write(&self, stream: StandardStream, text: String) {
        match &self.writer {
            Some(writer) => writer.add((stream, text)),
            None => write(&(stream, text)),
        }
    }

    /// The amount of output without `-q` or `-v`: everything on a terminal, and only changes
    /// elsewhere.
    pub fn usual_detail() -> DetailLevel {
        if io::stdout().is_terminal() { DetailLevel::All } else { DetailLevel::Changes }
    }

    /// Prints an event, unless the format or the verbosity excludes it.
    pub fn event(&self, event: &LogEvent) {
        if self.format == OutputFormat::Json && !event.is_notice() {
            return;
        }
        match human::render(event, self.detail, &mut LoggedAddresses::default(), &self.cleaner) {
            Some((StandardStream::Out, text)) => self.blocks(&[Block::Text(text)]),
            Some((StandardStream::Err, text)) => self.error(&text),
            None => {}
        }
    }

    /// Prints the blocks of a command's output. Tables with headings are surrounded by blank lines.
    pub fn blocks(&self, blocks: &[Block]) {
        let mut follows_table = false;
        for (index, block) in blocks.iter().enumerate() {
            let is_table = matches!(block, Block::Table(headings, _) if !headings.is_empty());
            if index > 0 && (is_table || follows_table) {
                self.line("");
            }
            follows_table = is_table;
            match block {
                Block::Text(text) => self.line(&wrap_text_to_terminal(&adapt_commands(text))),
                Block::Problem(problem) => self.problem(problem),
                Block::Remark(text) => self.error(text),
                Block::Table(headings, rows) => self.line(&table(headings, rows.clone())),
            }
        }
    }

    /// Prints a text to standard output without changes, because it may be the content of a file.
    /// It is not wrapped, so that it can be copied.
    pub fn line(&self, text: &str) {
        let colour = terminal::colour(&io::stdout());
        self.write(
            StandardStream::Out,
            terminal::colourize(&self.cleaner.mask_secrets(text), colour),
        );
    }

    /// Prints a problem to standard error.
    pub fn problem(&self, problem: &Problem) {
        let problem =
            if self.detail.is_brief() { problem.clone().shortened() } else { problem.clone() };
        self.error(&problem.to_string());
    }

    /// Prints a text to standard error, wrapped at the width of the terminal.
    pub fn error(&self, text: &str) {
        let text = self.cleaner.mask_secrets(&adapt_commands(text));
        let text = terminal::colourize(&text, terminal::colour(&io::stderr()));
        self.write(StandardStream::Err, wrap_text(&text, terminal::width(StandardStream::Err)));
    }

    /// Prints a hint that belongs to no problem to standard error.
    pub fn hint(&self, hint: &str) {
        self.error(&hint_text(hint));
    }

    /// Prints the only value of `--json`.
    pub fn json(&self, value: &Value) {
        self.write(StandardStream::Out, format!("{:#}", self.without_secrets(value)));
    }

    /// Prints one of several values of `--json`, on a single line.
    pub fn json_line(&self, value: &Value) {
        self.write(StandardStream::Out, self.without_secrets(value).to_string());
    }

    /// Masks each string before serialization: JSON escapes a quote inside a secret, and the secret
    /// would not be found.
    fn without_secrets(&self, value: &Value) -> Value {
        match value {
            Value::String(text) => Value::String(self.cleaner.mask_secrets(text)),
            Value::Array(items) => items.iter().map(|item| self.without_secrets(item)).collect(),
            Value::Object(fields) => {
                let field = |(key, value): (&String, &Value)| {
                    let is_advice = ADVICE_FIELDS.contains(&key.as_str());
                    let value =
                        if is_advice { with_adapted_commands(value) } else { value.clone() };
                    (key.clone(), self.without_secrets(&value))
                };
                fields.iter().map(field).collect()
            }
            _ => value.clone(),
        }
    }
}

fn with_adapted_commands(value: &Value) -> Value {
    match value {
        Value::String(text) => adapt_commands(text).into(),
        Value::Array(items) => items.iter().map(with_adapted_commands).collect(),
        _ => value.clone(),
    }
}

pub(crate) fn write((stream, text): &OutputText) {
    #[cfg(windows)]
    if crate::service_log::write(text) {
        return;
    }

    let write = |stream: &mut dyn Write| writeln!(stream, "{text}").and_then(|()| stream.flush());
    match stream {
        StandardStream::Out => {
            write(&mut io::stdout().lock()).unwrap_or_else(|error| note_write_error(&error));
        }
        // There is no other place to report an error.
        StandardStream::Err => drop(write(&mut io::stderr().lock())),
    }
}

/// Why standard output could not be written.
static WRITE_ERROR: Mutex<Option<String>> = Mutex::new(None);

/// Notes an error of standard output, unless the reader has closed it.
pub fn note_write_error(error: &io::Error) {
    if error.kind() != io::ErrorKind::BrokenPipe {
        *WRITE_ERROR.lock() = Some(os_error_text(error));
    }
}

/// Why a part of the standard output was lost since the last call.
pub fn take_write_error() -> Option<String> {
    WRITE_ERROR.lock().take()
}
