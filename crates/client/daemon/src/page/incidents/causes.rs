//! The causes of an incident, and how long each has lasted.
//!
//! The text of a cause can differ between two attempts, because it quotes a server's reply. Causes
//! are therefore compared by their short form, which is saved with each alarm.

use crate::page::incidents::ONE_CHECK;
use dynflare_messages::duration::format_rounded_duration;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::words::group;
use itertools::Itertools as _;
use std::borrow::Cow;
use std::ops::Range;

/// A cause, from its report until that of the next one.
#[derive(Clone, Debug)]
pub(in crate::page) struct IncidentCause<'a> {
    pub(in crate::page) text: &'a str,
    /// The text without technical details. Versions before 0.12 have not saved it.
    pub(super) short: Option<&'a str>,
    pub(in crate::page) time: Range<u64>,
}

impl<'a> IncidentCause<'a> {
    pub(in crate::page) fn seconds(&self) -> u64 {
        self.time.end.saturating_sub(self.time.start)
    }

    /// What introduces one of several causes: `For 8 hours: `.
    pub(in crate::page) fn duration_label(&self) -> String {
        match self.seconds() {
            0 => "Last error: ".to_owned(),
            seconds => format!("For {}: ", format_rounded_duration(seconds)),
        }
    }

    pub(in crate::page) fn short_text(&self) -> Cow<'a, str> {
        self.short.map_or_else(|| without_reply(self.text), Cow::Borrowed)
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
) -> Vec<IncidentCause<'a>> {
    let checks = reports.chunk_by(|first, second| first.at == second.at).collect_vec();

    let mut causes = Vec::new();
    for (index, check) in checks.iter().enumerate() {
        let start = if index == 0 { time.start } else { check[0].at };
        let end = checks.get(index + 1).map_or(time.end, |next| next[0].at);

        for &report in *check {
            let Some(text) = report.details.cause() else { continue };
            let short = report.short_cause.as_deref();
            causes.push(IncidentCause { text, short, time: start..end });
        }
    }
    causes
}

/// Joins the causes that are the same and have no gap between them, oldest first. A cause that
/// returns after another one stays apart.
pub(super) fn join_causes<'a>(
    causes: impl Iterator<Item = IncidentCause<'a>>,
) -> Vec<IncidentCause<'a>> {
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
    joined
}
