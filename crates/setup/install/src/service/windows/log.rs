//! Shows the log of the service.

use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::service_log::{current_file, previous_file};
use dynflare_messages::problem::Problem;
use dynflare_net::error::os_error_text;
use itertools::Itertools as _;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read as _, Seek as _, SeekFrom};
use std::time::Duration;

/// How many lines `service logs` shows.
const SHOWN_LINES: usize = 50;

/// How often `--follow` looks for new lines.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Reads the lines that the service adds to its log.
#[derive(Default)]
pub(super) struct LogReader {
    /// The number of bytes of the current file that were read.
    position: u64,
}

impl LogReader {
    /// A reader that skips the existing lines.
    pub(super) fn at_end() -> Self {
        Self { position: current_file().metadata().map_or(0, |metadata| metadata.len()) }
    }

    /// The complete lines since the last call.
    pub(super) fn new_lines(&mut self) -> io::Result<Vec<String>> {
        let mut file = match File::open(current_file()) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
            opened => opened?,
        };

        let mut bytes = Vec::new();
        if file.metadata()?.len() < self.position {
            // The file was rotated.
            let mut previous = File::open(previous_file())?;
            previous.seek(SeekFrom::Start(self.position))?;
            previous.read_to_end(&mut bytes)?;
            self.position = 0;
        }
        let mut lines = to_lines(&bytes);

        bytes.clear();
        file.seek(SeekFrom::Start(self.position))?;
        file.read_to_end(&mut bytes)?;
        let end = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1);
        self.position += end as u64;

        lines.extend(to_lines(&bytes[..end]));
        Ok(lines)
    }
}

/// The service chooses these lines, and must not control the administrator's terminal.
fn to_lines(bytes: &[u8]) -> Vec<String> {
    String::from_utf8_lossy(bytes).lines().map(|line| line.replace(char::is_control, " ")).collect()
}

/// Prints the latest lines. With `follow`, it only returns after an error.
pub(super) fn show(follow: bool, output: &Output) -> Exit {
    let Err(error) = print_lines(follow, output) else { return Exit::Success };
    let problem = Problem::error(format!("cannot read {}", current_file().display()));
    output.fail(&problem.with_cause(os_error_text(&error)), Exit::Failed)
}

fn print_lines(follow: bool, output: &Output) -> io::Result<()> {
    let mut reader = LogReader::default();
    let mut lines = to_lines(&fs::read(previous_file()).unwrap_or_default());
    lines.extend(reader.new_lines()?);
    if lines.is_empty() {
        output.error("note: the service has not logged anything");
    }
    for line in lines.iter().tail(SHOWN_LINES) {
        output.line(line);
    }
    if !follow {
        return Ok(());
    }

    loop {
        std::thread::sleep(POLL_INTERVAL);
        for line in reader.new_lines()? {
            output.line(&line);
        }
    }
}
