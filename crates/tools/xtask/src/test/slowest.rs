//! Finds the slowest tests from the times at which their results are printed.
//!
//! The test harness only measures tests on nightly Rust. But it starts them in the order of their
//! names, and the next one whenever one has ended.

use std::time::Duration;

/// How many tests are listed.
const LISTED: usize = 10;

/// The results of all test programs so far.
#[derive(Default)]
pub(super) struct TestTimes(Vec<Program>);

struct Program {
    start: Duration,
    /// How many tests have run at once.
    threads: usize,
    /// The tests in the order in which they have ended.
    ends: Vec<(String, Duration)>,
}

impl TestTimes {
    /// Adds a line of the output, which a run with this many threads has printed at this time.
    pub(super) fn note(&mut self, line: &str, time: Duration, threads: usize) {
        if line.starts_with("running ") {
            self.0.push(Program { start: time, threads, ends: Vec::new() });
        }

        let result = line.strip_prefix("test ").and_then(|rest| rest.split_once(" ... "));
        if let (Some((name, _)), Some(program)) = (result, self.0.last_mut()) {
            program.ends.push((name.to_owned(), time));
        }
    }

    /// The slowest tests, with their durations.
    pub(super) fn slowest(&self) -> Vec<(Duration, &str)> {
        let mut durations = Vec::new();
        for program in &self.0 {
            let mut by_name: Vec<_> = program.ends.iter().collect();
            by_name.sort();

            for (position, (name, end)) in by_name.into_iter().enumerate() {
                let start = position
                    .checked_sub(program.threads)
                    .map_or(program.start, |ended| program.ends[ended].1);
                durations.push((end.saturating_sub(start), name.as_str()));
            }
        }

        durations.sort_by(|first, second| second.cmp(first));
        durations.truncate(LISTED);
        durations
    }
}

#[cfg(test)]
mod tests {
    use super::{Duration, TestTimes};

    #[test]
    fn a_test_starts_when_another_one_has_ended() {
        let mut times = TestTimes::default();
        for (line, seconds) in [
            ("running 3 tests", 10),
            ("test b ... ok", 12),
            ("test c ... FAILED", 17),
            ("test a ... ok", 19),
        ] {
            times.note(line, Duration::from_secs(seconds), 2);
        }

        let expected = [(9, "a"), (5, "c"), (2, "b")]
            .map(|(seconds, name)| (Duration::from_secs(seconds), name));
        assert_eq!(times.slowest(), expected);
    }
}
