//! The log of `dynflare run` and `dynflare serve`: text lines, JSON lines, or journal entries if
//! standard output is connected to the journal.

#[cfg(target_os = "linux")]
use crate::background_writer::BackgroundWriter;
use crate::options::OutputFormat;
use crate::output::Output;
use dynflare_config::Environment;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::shell::adapt_commands;
use dynflare_report::event::LogEvent;
use dynflare_report::event_group;
use dynflare_report::human::{DetailLevel, StandardStream};
#[cfg(target_os = "linux")]
use dynflare_report::journal;
use dynflare_report::json;
use dynflare_report::logged_addresses::LoggedAddresses;
use dynflare_report::time_format::TimeFormatter;
use parking_lot::Mutex;
use std::slice;
#[cfg(target_os = "linux")]
use std::sync::atomic::{AtomicBool, Ordering};

/// Logs the events of the daemon.
#[derive(Debug)]
pub struct EventLogger {
    output: Output,
    destination: LogDestination,
    addresses: Mutex<LoggedAddresses>,
}

#[derive(Debug)]
enum LogDestination {
    /// Text lines that start with the time.
    Timestamped(TimeFormatter),
    /// Journal entries, which have their own time. Contains whether the last one was not accepted.
    #[cfg(target_os = "linux")]
    Journal(std::os::unix::net::UnixDatagram, AtomicBool),
}

impl EventLogger {
    /// Logs to the journal if standard output is connected to it, otherwise to standard output.
    pub fn new(output: &Output, environment: &Environment) -> Self {
        Self {
            output: output.clone(),
            destination: LogDestination::find(environment),
            addresses: Mutex::default(),
        }
    }

    /// Logs an event, unless the verbosity excludes it. `cleaner` belongs to the current
    /// configuration, which may have been reloaded since the start.
    pub fn event(&self, event: &LogEvent, cleaner: &Cleaner) {
        self.events(slice::from_ref(event), cleaner);
    }

    /// Logs events that belong together. Records with the same problem share a text.
    pub fn events(&self, events: &[LogEvent], cleaner: &Cleaner) {
        let output = Output { cleaner: cleaner.clone(), ..self.output.clone() };
        if output.format == OutputFormat::Json {
            let is_shown = |event: &&LogEvent| {
                !event.is_repeated_problem() || output.detail >= DetailLevel::Verbose
            };
            for event in events.iter().filter(is_shown) {
                output.json_line(&json::event(event, dynflare_engine::now(), cleaner));
            }
            return;
        }
        for group in event_group::group_events(events, cleaner) {
            self.log_group(&group, &output);
        }
    }

    /// Logs events with a common text.
    fn log_group(&self, events: &[&LogEvent], output: &Output) {
        let rendered = event_group::render_group(
            events,
            output.detail,
            &mut self.addresses.lock(),
            &output.cleaner,
        );
        let Some((stream, text)) = rendered else { return };
        let text = adapt_commands(&text);
        let text = match &self.destination {
            LogDestination::Timestamped(formatter) => {
                format!("{} {text}", formatter.format(dynflare_engine::now()))
            }
            #[cfg(target_os = "linux")]
            LogDestination::Journal(socket, was_refused) => {
                let entry = journal::encode_systemd_entry(events, stream, &text);
                // An entry that the journal does not accept is printed as text, and must be written
                // before later entries.
                let is_written = output.writer.as_ref().is_none_or(BackgroundWriter::is_empty);
                let is_next = is_written || !was_refused.load(Ordering::Relaxed);
                let is_accepted = is_next && socket.send_to(&entry, journal::SOCKET).is_ok();
                was_refused.store(!is_accepted, Ordering::Relaxed);
                if is_accepted {
                    return;
                }
                text
            }
        };
        match stream {
            StandardStream::Out => output.line(&text),
            StandardStream::Err => output.error(&text),
        }
    }
}

impl LogDestination {
    fn find(environment: &Environment) -> Self {
        // A slow journal must not block the daemon.
        #[cfg(target_os = "linux")]
        if environment.get("JOURNAL_STREAM").is_some_and(is_standard_output)
            && let Ok(socket) = std::os::unix::net::UnixDatagram::unbound()
            && socket.set_nonblocking(true).is_ok()
        {
            return Self::Journal(socket, AtomicBool::new(false));
        }

        let _ = environment;
        Self::Timestamped(TimeFormatter::local())
    }
}

/// Whether standard output is the stream that systemd names by device and inode (`$JOURNAL_STREAM`,
/// systemd.exec(5)).
#[cfg(target_os = "linux")]
fn is_standard_output(stream: &str) -> bool {
    let Some((device, inode)) = stream.split_once(':') else { return false };
    let Ok(stdout) = rustix::fs::fstat(std::io::stdout()) else { return false };
    device.parse() == Ok(stdout.st_dev) && inode.parse() == Ok(stdout.st_ino)
}
