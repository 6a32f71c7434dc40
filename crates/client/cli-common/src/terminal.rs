//! The terminal: its width, and whether and how text is coloured.
//!
//! `NO_COLOR` (<https://no-color.org>) disables colours and `CLICOLOR_FORCE`
//! (<https://bixense.com/clicolors/>) enables them without a terminal. `NO_COLOR` wins. Both are
//! read once, when the program starts.

use dynflare_config::{ColourMode, Environment};
use dynflare_report::human::StandardStream;
use dynflare_report::style::{self, Style};
use itertools::Itertools;
use std::io::{self, IsTerminal};
use std::sync::OnceLock;

/// The environment variables that concern the terminal.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct TerminalSettings {
    no_color: bool,
    force_color: bool,
    /// Whether the terminal supports escape sequences. `None` if its type is unknown.
    has_sequences: Option<bool>,
    columns: Option<u16>,
}

static SETTINGS: OnceLock<TerminalSettings> = OnceLock::new();

impl TerminalSettings {
    fn of(environment: &Environment) -> Self {
        Self {
            no_color: environment.get("NO_COLOR").is_some(),
            force_color: environment.get("CLICOLOR_FORCE").is_some_and(|value| value != "0"),
            has_sequences: environment.get("TERM").map(|term| term != "dumb"),
            columns: environment.get("COLUMNS").and_then(|columns| columns.parse().ok()),
        }
    }

    fn colour(self, is_terminal: bool) -> ColourMode {
        let is_supported = is_terminal && self.has_sequences != Some(false);
        if !self.no_color && (self.force_color || is_supported) {
            ColourMode::Ansi
        } else {
            ColourMode::Never
        }
    }
}

/// Reads the environment once for the whole process.
pub fn read_environment(environment: &Environment) {
    SETTINGS.get_or_init(|| {
        let settings = TerminalSettings::of(environment);
        #[cfg(windows)]
        if !enable_sequences() {
            return TerminalSettings { has_sequences: Some(false), ..settings };
        }
        settings
    });
}

/// The classic console of Windows prints escape sequences as text, unless a program turns them on.
/// Returns false if the output goes to a console that cannot do that.
#[cfg(windows)]
fn enable_sequences() -> bool {
    use winapi_util::{HandleRef, console};
    const ENABLE_VIRTUAL_TERMINAL_PROCESSING: u32 = 0x4;

    [HandleRef::stdout(), HandleRef::stderr()].iter().all(|stream| {
        let Ok(mode) = console::mode(stream) else { return true };
        console::set_mode(stream, mode | ENABLE_VIRTUAL_TERMINAL_PROCESSING).is_ok()
    })
}

fn settings() -> TerminalSettings {
    SETTINGS.get().copied().unwrap_or_default()
}

/// Whether to colour the text of this stream.
pub fn colour(stream: &impl IsTerminal) -> ColourMode {
    settings().colour(stream.is_terminal())
}

/// Whether a program can read single keys and move the cursor. On other systems than Unix, the
/// terminal itself provides the editing of lines.
pub fn supports_cursor() -> bool {
    cfg!(unix) && settings().has_sequences == Some(true)
}

/// The number of columns of the terminal, or `None` if the stream is not a terminal and nothing is
/// to be wrapped.
pub fn width(stream: StandardStream) -> Option<usize> {
    let is_terminal = match stream {
        StandardStream::Out => io::stdout().is_terminal(),
        StandardStream::Err => io::stderr().is_terminal(),
    };
    let columns = columns(stream).or(settings().columns).filter(|columns| *columns > 0);
    columns.filter(|_| is_terminal).map(usize::from)
}

/// The maximum length of a progress line on standard error, or `None` if the line could not be
/// overwritten.
pub(crate) fn progress_width() -> Option<usize> {
    if !io::stderr().is_terminal() || settings().has_sequences == Some(false) {
        return None;
    }
    Some(width(StandardStream::Err).unwrap_or(80).saturating_sub(1))
}

#[cfg(unix)]
fn columns(stream: StandardStream) -> Option<u16> {
    let size = match stream {
        StandardStream::Out => rustix::termios::tcgetwinsize(io::stdout()),
        StandardStream::Err => rustix::termios::tcgetwinsize(io::stderr()),
    };
    size.ok().map(|size| size.ws_col).filter(|columns| *columns > 0)
}

#[cfg(windows)]
fn columns(stream: StandardStream) -> Option<u16> {
    let handle = match stream {
        StandardStream::Out => winapi_util::HandleRef::stdout(),
        StandardStream::Err => winapi_util::HandleRef::stderr(),
    };
    let window = winapi_util::console::screen_buffer_info(handle).ok()?.window_rect();
    u16::try_from(window.right - window.left + 1).ok()
}

/// The labels at the start of a line, which have the same colours in the output of every command.
const LABELS: [(&str, Style); 6] = [
    ("ok:", Style::Good),
    ("error:", Style::Bad),
    ("warning:", Style::Warning),
    ("note:", Style::Warning),
    ("  cause:", Style::Strong),
    ("  hint:", Style::Hint),
];

/// Colours the labels in a text that may already contain colours, or removes all colours.
pub(crate) fn colourize(text: &str, colour: ColourMode) -> String {
    match colour {
        ColourMode::Ansi => text.split('\n').map(colourize_line).join("\n"),
        ColourMode::Never => style::plain(text),
    }
}

fn colourize_line(line: &str) -> String {
    // Skips the time at the start of the daemon's log lines.
    let (timestamp, rest) = match line.split_at_checked(TIMESTAMP_LENGTH) {
        Some((timestamp, rest)) if is_timestamp(timestamp) => (timestamp, rest),
        _ => ("", line),
    };
    for (label, style) in LABELS {
        if let Some(remainder) = rest.strip_prefix(label) {
            return format!("{timestamp}{}{remainder}", style.paint(label));
        }
    }
    line.to_owned()
}

/// The length of `2026-11-23 05:49:08+00:00 `.
const TIMESTAMP_LENGTH: usize = 26;

fn is_timestamp(text: &str) -> bool {
    [(4, b'-'), (10, b' '), (13, b':'), (25, b' ')]
        .iter()
        .all(|(at, byte)| text.as_bytes().get(*at) == Some(byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_color_wins_over_clicolor_force_which_wins_over_a_pipe() {
        let of = |variables: [(&str, &str); 3], is_terminal| {
            TerminalSettings::of(&Environment::from(variables)).colour(is_terminal)
        };
        for (variables, piped, is_terminal) in [
            ([("A", "1"), ("B", "1"), ("TERM", "xterm")], ColourMode::Never, ColourMode::Ansi),
            (
                [("NO_COLOR", "1"), ("CLICOLOR_FORCE", "1"), ("TERM", "xterm")],
                ColourMode::Never,
                ColourMode::Never,
            ),
            // The convention treats an empty value as not set.
            (
                [("NO_COLOR", ""), ("CLICOLOR_FORCE", "1"), ("TERM", "dumb")],
                ColourMode::Ansi,
                ColourMode::Ansi,
            ),
            (
                [("NO_COLOR", ""), ("CLICOLOR_FORCE", "0"), ("TERM", "dumb")],
                ColourMode::Never,
                ColourMode::Never,
            ),
        ] {
            assert_eq!(
                (of(variables, false), of(variables, true)),
                (piped, is_terminal),
                "{variables:?}"
            );
        }
    }

    #[test]
    fn colours_labels_only_at_the_start_of_a_line() {
        let text =
            "error: cannot start\n  cause: an error: of sorts\n2026-11-23 05:49:08+00:00 error: x";
        let expected = "\u{1b}[1;31merror:\u{1b}[0m cannot start\n  \u{1b}[1mcause:\u{1b}[0m an \
                        error: of sorts\n\
                        2026-11-23 05:49:08+00:00 \u{1b}[1;31merror:\u{1b}[0m x";
        assert_eq!(colourize(text, ColourMode::Ansi), expected);
        assert_eq!(colourize(expected, ColourMode::Never), text);
        for plain in
            ["home.example.org A: up to date", "", "ä 6-11-23 05:49:08+00:00 \u{e4}rror: x"]
        {
            assert_eq!(colourize(plain, ColourMode::Ansi), plain);
        }
    }
}
