//! The causes of a problem, and how long each has lasted.
//!
//! The text of a cause can differ between two attempts, because it quotes a server's reply. Causes
//! are therefore compared by their short form, which is saved with each alarm.

use crate::history_entries::ONE_CHECK;
use crate::history_event::HistoryEvent;
use crate::words::group;
use dynflare_messages::duration::format_rounded_duration;
use itertools::Itertools as _;
use std::borrow::Cow;
use std::ops::Range;

/// A cause, from its report until that of the next one.
#[derive(Clone, Debug)]
pub struct ProblemCause<'a> {
    text: &'a str,
    /// The text without technical details. Versions before 0.12 have not saved it.
    short: Option<&'a str>,
    /// The text for the other IP version, if that has had the same cause at the same time.
    other_version: Option<&'a str>,
    /// In seconds since 1970-01-01 UTC.
    pub time: Range<u64>,
}

impl<'a> ProblemCause<'a> {
    pub(super) fn new(text: &'a str, short: Option<&'a str>, time: Range<u64>) -> Self {
        Self { text, short, other_version: None, time }
    }

    /// How long it has lasted.
    pub fn seconds(&self) -> u64 {
        self.time.end.saturating_sub(self.time.start)
    }

    /// What introduces one of several causes: `For 8 hours: `.
    pub fn duration_label(&self) -> String {
        match self.seconds() {
            0 => "Last error: ".to_owned(),
            seconds => format!("For {}: ", format_rounded_duration(seconds)),
        }
    }

    /// The text without technical details.
    pub fn short_text(&self) -> Cow<'a, str> {
        if self.other_version.is_some() {
            return self.for_both_versions().into();
        }
        self.own_short_text()
    }

    /// The complete text, or one for each IP version.
    pub fn texts(&self) -> impl Iterator<Item = &'a str> {
        std::iter::once(self.text).chain(self.other_version)
    }

    fn own_short_text(&self) -> Cow<'a, str> {
        self.short.map_or_else(|| without_reply(self.text), Cow::Borrowed)
    }

    /// The short text, which is the same for IPv4 and IPv6.
    pub(super) fn for_both_versions(&self) -> String {
        self.own_short_text().replace("IPv6", "IPv4").replace("IPv4", "IPv4 or IPv6")
    }

    /// Whether one sentence is true for both, because they only differ in the IP version.
    fn is_twin_of(&self, other: &Self) -> bool {
        let tolerance = ONE_CHECK.max(self.seconds() / 10);
        self.other_version.is_none()
            && self.time.start.abs_diff(other.time.start) <= tolerance
            && self.time.end.abs_diff(other.time.end) <= tolerance
            && self.own_short_text() != other.own_short_text()
    }

    /// Whether both describe the same problem.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        match (self.short, other.short) {
            (Some(short), Some(other)) => short == other,
            _ => without_reply(self.text) == without_reply(other.text),
        }
    }
}

/// Stands in for the short form of an older event: `it is locked (HTTP 403 "go away")` becomes
/// `it is locked (HTTP 403)`.
fn without_reply(text: &str) -> Cow<'_, str> {
    let Some((before, rest)) = text.split_once('"') else { return text.into() };
    let Some((_, after)) = rest.rsplit_once("\")") else { return text.into() };

    match before.strip_suffix(" (") {
        Some(without_bracket) => format!("{without_bracket}{after}").into(),
        None => format!("{}){after}", before.trim_end_matches([' ', ','])).into(),
    }
}

/// The causes in the reports about one failure. The first one starts with the failure, and each
/// lasts until the next check that has reported one.
pub(super) fn read_causes<'a>(
    reports: &[&'a HistoryEvent],
    time: &Range<u64>,
) -> Vec<ProblemCause<'a>> {
    let checks = reports.chunk_by(|first, second| first.at == second.at).collect_vec();

    let mut causes = Vec::new();
    for (index, check) in checks.iter().enumerate() {
        let start = if index == 0 { time.start } else { check[0].at };
        let end = checks.get(index + 1).map_or(time.end, |next| next[0].at);

        for &report in *check {
            let Some(text) = report.details.cause() else { continue };
            let short = report.short_cause.as_deref();
            causes.push(ProblemCause::new(text, short, start..end));
        }
    }
    causes
}

/// Joins the causes that are the same and have no gap between them, oldest first. A cause that
/// returns after another one stays apart.
#[expect(clippy::result_large_err, reason = "`coalesce` returns both causes as its error")]
pub(super) fn join_causes<'a>(
    causes: impl Iterator<Item = ProblemCause<'a>>,
) -> Vec<ProblemCause<'a>> {
    let oldest_first = causes.sorted_by_key(|cause| cause.time.start);

    let mut joined = Vec::new();
    for (_, same) in group(oldest_first.map(|cause| (cause.short_text(), cause))) {
        joined.extend(same.into_iter().coalesce(|mut earlier, later| {
            if later.time.start.saturating_sub(earlier.time.end) > ONE_CHECK {
                return Err((earlier, later));
            }
            earlier.time.end = earlier.time.end.max(later.time.end);
            Ok(earlier)
        }));
    }
    joined.sort_by_key(|cause| cause.time.start);
    join_versions(joined)
}

/// If the connection is down, IPv4 and IPv6 each have their own text for that.
#[expect(clippy::result_large_err, reason = "`coalesce` returns both causes as its error")]
fn join_versions(causes: Vec<ProblemCause<'_>>) -> Vec<ProblemCause<'_>> {
    let mut joined = Vec::new();
    for (_, similar) in group(causes.into_iter().map(|cause| (cause.for_both_versions(), cause))) {
        joined.extend(similar.into_iter().coalesce(|earlier, later| {
            if !earlier.is_twin_of(&later) {
                return Err((earlier, later));
            }
            let time = earlier.time.start..earlier.time.end.max(later.time.end);
            Ok(ProblemCause { other_version: Some(later.text), time, ..earlier })
        }));
    }
    joined.sort_by_key(|cause| cause.time.start);
    joined
}
