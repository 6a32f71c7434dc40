//! Prints the entries of `--debug` to standard error. Their lines are not wrapped, so that they can
//! be copied into a report or a test.

use crate::background_writer::{BackgroundWriter, OutputText};
use crate::output::write;
use dynflare_net::debug_log;
use dynflare_report::human::StandardStream;
use dynflare_report::time_format::TimeFormatter;
use dynflare_report::words::pluralize;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Comes before the first entry.
const WARNING: &str = "debug: the debug lines hide secrets, but not hostnames and IP addresses; \
                       read all output before you share it\n";

static HAS_WARNED: AtomicBool = AtomicBool::new(false);

/// Prints an entry for each request of the command that starts now, or none.
pub fn start(is_on: bool) {
    HAS_WARNED.store(false, Ordering::Relaxed);
    if is_on {
        print_with(|text| write(&text));
    } else {
        debug_log::set_writer(None);
    }
}

/// Prints the further entries of a service from a thread, so that no request waits for the reader
/// of the log. They have their own queue, so that they never displace ordinary messages. At the
/// end, call [`BackgroundWriter::finish`].
pub fn continue_in_background() -> Option<BackgroundWriter> {
    if !debug_log::is_on() {
        return None;
    }

    let describe_gap = |count| {
        let requests = pluralize(count, "request");
        let text = format!("debug: the log was not read, so {requests} could not be shown");
        (StandardStream::Err, text)
    };
    // Without a thread, the service prints its entries itself.
    let writer = BackgroundWriter::start(write, describe_gap).ok()?;
    let queue = writer.clone();
    print_with(move |text| queue.add(text));
    Some(writer)
}

/// Each entry is one text, so that those of parallel requests do not mix.
fn print_with(print: impl Fn(OutputText) + Send + Sync + 'static) {
    let clock = TimeFormatter::local();
    debug_log::set_writer(Some(Arc::new(move |line, details| {
        let warning = if HAS_WARNED.swap(true, Ordering::Relaxed) { "" } else { WARNING };
        let time = clock.format_time_of_day(dynflare_engine::now());

        let mut text = format!("{warning}debug: {time} {line}");
        for detail in details {
            text.extend(["\ndebug:   ", detail]);
        }
        print((StandardStream::Err, text));
    })));
}
