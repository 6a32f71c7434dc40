//! The questions of the sentinel that have got no answer.
//!
//! If the connection drops just after a check, the next one is five minutes away. The status warns
//! of the silence meanwhile. No check is started for it, because a nightly reconnect of three
//! minutes would then cause alarms.

use dynflare_core::Timestamp;
use dynflare_core::scheduler::DetectionPath;
use std::collections::BTreeMap;

/// A single packet can get lost, so only this many questions in a row are shown.
const MIN_QUESTIONS: u32 = 2;

#[derive(Debug, Default)]
pub(crate) struct Silences(BTreeMap<DetectionPath, Silence>);

#[derive(Debug)]
struct Silence {
    /// When the first question was sent.
    since: Timestamp,
    questions: u32,
}

impl Silences {
    pub(super) fn note_question(&mut self, path: DetectionPath, asked: Timestamp) {
        let silence = self.0.entry(path).or_insert(Silence { since: asked, questions: 0 });
        silence.questions = silence.questions.saturating_add(1);
    }

    pub(super) fn end(&mut self, path: &DetectionPath) {
        self.0.remove(path);
    }

    /// `keep` gets the start of each silence.
    pub(crate) fn retain(&mut self, mut keep: impl FnMut(&DetectionPath, Timestamp) -> bool) {
        self.0.retain(|path, silence| keep(path, silence.since));
    }

    /// The start of a silence that the status shows.
    pub(super) fn shown_since(&self, path: &DetectionPath) -> Option<Timestamp> {
        let silence = self.0.get(path)?;
        (silence.questions >= MIN_QUESTIONS).then_some(silence.since)
    }
}
