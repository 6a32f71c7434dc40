//! Writes the output of a service in a separate thread. Otherwise, updates and requests would wait
//! if nothing reads the log: a full pipe, a paused terminal or a collector that hangs.
//!
//! A limited amount of text waits for the reader. If it is exceeded, further lines are dropped
//! until everything else is written. Then, a message with their number is written in their place.

use dynflare_report::human::StandardStream;
use parking_lot::{Condvar, Mutex};
use std::collections::VecDeque;
use std::io;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

/// The maximum size of the waiting text, in bytes: a few thousand lines.
const MAX_SIZE: usize = 512 * 1024;

/// How long the end of the program waits for a reader that has stopped reading.
const FINISH_TIMEOUT: Duration = Duration::from_secs(2);

/// A text without the last line break.
pub type OutputText = (StandardStream, String);

/// The waiting output and the thread that writes it.
#[derive(Clone, Debug)]
pub struct BackgroundWriter(Arc<Queue>);

#[derive(Debug, Default)]
struct Queue {
    state: Mutex<QueueState>,
    changed: Condvar,
}

#[derive(Debug, Default)]
struct QueueState {
    texts: VecDeque<OutputText>,
    /// The total size of `texts`.
    size: usize,
    /// The number of texts that were dropped after those in `texts`.
    dropped_count: usize,
    is_writing: bool,
    written_count: u64,
}

impl QueueState {
    fn is_empty(&self) -> bool {
        self.texts.is_empty() && self.dropped_count == 0 && !self.is_writing
    }
}

impl BackgroundWriter {
    /// Starts the thread. `describe_gap` creates the message about this number of dropped texts.
    pub fn start(
        write: impl Fn(&OutputText) + Send + 'static,
        describe_gap: impl Fn(usize) -> OutputText + Send + 'static,
    ) -> io::Result<Self> {
        let queue = Arc::new(Queue::default());
        let writer = Self(Arc::clone(&queue));
        thread::Builder::new().name("log".to_owned()).spawn(move || {
            loop {
                write(&queue.next(&describe_gap));
                let mut state = queue.state.lock();
                state.is_writing = false;
                state.written_count += 1;
                queue.changed.notify_all();
            }
        })?;
        Ok(writer)
    }

    /// Adds a text to the output. Never waits for the reader.
    pub fn add(&self, text: OutputText) {
        let mut state = self.0.state.lock();
        let size = text.1.len();
        if state.dropped_count > 0 || (state.size + size > MAX_SIZE && !state.texts.is_empty()) {
            state.dropped_count += 1;
        } else {
            state.size += size;
            state.texts.push_back(text);
        }
        self.0.changed.notify_all();
    }

    /// Whether everything is written.
    #[cfg(any(target_os = "linux", test))]
    pub fn is_empty(&self) -> bool {
        self.0.state.lock().is_empty()
    }

    /// Waits until everything is written, or until the reader has stopped reading.
    pub fn finish(&self) {
        let mut state = self.0.state.lock();
        while !state.is_empty() {
            let written_count = state.written_count;
            let is_unchanged = |state: &mut QueueState| state.written_count == written_count;
            if self.0.changed.wait_while_for(&mut state, is_unchanged, FINISH_TIMEOUT).timed_out() {
                return;
            }
        }
    }
}

impl Queue {
    /// Waits for the next text to write.
    fn next(&self, describe_gap: &impl Fn(usize) -> OutputText) -> OutputText {
        let mut state = self.state.lock();
        self.changed
            .wait_while(&mut state, |state| state.texts.is_empty() && state.dropped_count == 0);
        state.is_writing = true;
        if let Some(text) = state.texts.pop_front() {
            state.size -= text.1.len();
            return text;
        }
        describe_gap(std::mem::take(&mut state.dropped_count))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc;

    /// A writer whose reader accepts a text each time it receives one.
    fn start() -> (BackgroundWriter, mpsc::Receiver<String>) {
        let (sender, reader) = mpsc::sync_channel(0);
        let write =
            move |(_, text): &OutputText| sender.send(text.clone()).expect("the test reads");
        let describe_gap = |count| (StandardStream::Err, format!("{count} missing"));
        (BackgroundWriter::start(write, describe_gap).expect("a thread"), reader)
    }

    #[test]
    fn a_reader_that_pauses_gets_the_first_texts_in_order_and_the_number_of_the_others() {
        let (writer, reader) = start();
        let text = |index: usize| format!("{index:01024}");
        // Twice as much as may wait. One of the texts may already be on its way to the reader.
        let count = 2 * MAX_SIZE / 1024;
        (0..count).for_each(|index| writer.add((StandardStream::Out, text(index))));
        let mut kept = 0;
        let gap = loop {
            let line = reader.recv().expect("the thread writes");
            if line != text(kept) {
                break line;
            }
            kept += 1;
        };
        assert!((count / 2..=count / 2 + 1).contains(&kept), "{kept}");
        assert_eq!(gap, format!("{} missing", count - kept));
        writer.add((StandardStream::Out, "later".to_owned()));
        assert_eq!(reader.recv().as_deref(), Ok("later"));
        writer.finish();
        assert!(writer.is_empty());
    }

    #[test]
    fn the_end_waits_for_a_slow_reader_but_not_for_one_that_has_stopped() {
        let (writer, reader) = start();
        (0..100).for_each(|index| writer.add((StandardStream::Out, index.to_string())));
        let reading = thread::spawn(move || {
            let read: Vec<String> = reader.iter().take(100).collect();
            (read, reader)
        });
        writer.finish();
        let (read, _reader) = reading.join().expect("the reader ends");
        assert_eq!(read.last().map(String::as_str), Some("99"));
        writer.add((StandardStream::Out, "unread".to_owned()));
        writer.finish();
        assert!(!writer.is_empty());
    }
}
