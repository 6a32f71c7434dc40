//! Counts the outcomes of an update or a plan. Users add hostnames, so each one counts once, with
//! the most important outcome of its records. An AAAA record that it never had is not mentioned.

use crate::event::RecordOutcome;
use crate::existing_names::hostname_text;
use crate::round_text::{OutcomeKind, RoundResults};
use crate::style::Style;
use crate::words::pluralize;
use dynflare_core::address::Family;
use dynflare_messages::clean::Cleaner;
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};

/// How many hostnames have which outcome.
#[derive(Default)]
pub(super) struct HostnameCounts {
    counts: BTreeMap<OutcomeKind, usize>,
    /// How many of the failed hostnames have another record that changes.
    partly_changed: usize,
    /// The families for whose lack whole hostnames are skipped.
    missing_families: BTreeSet<Family>,
}

impl HostnameCounts {
    pub(super) fn new(report: &RoundResults<'_>, cleaner: &Cleaner) -> Self {
        let mut outcomes = Vec::new();
        for record in report.records {
            if !record.outcome.is_left_alone() || hostname_text(record, cleaner).is_some() {
                outcomes.push((record.key.name.as_str(), OutcomeKind::of(record)));
            }
        }
        for record in report.paused {
            outcomes.push((record.name.as_str(), OutcomeKind::Paused));
        }
        let by_hostname = outcomes.iter().copied().into_grouping_map().min();

        let changes = outcomes
            .iter()
            .filter(|(_, kind)| matches!(kind, OutcomeKind::Updated | OutcomeKind::Pending));
        let partial = changes.filter(|(name, _)| by_hostname[name] == OutcomeKind::Failed);

        let mut result = Self {
            partly_changed: partial.unique_by(|(name, _)| *name).count(),
            ..Self::default()
        };
        for kind in by_hostname.values() {
            *result.counts.entry(*kind).or_default() += 1;
        }
        for record in report.records {
            if let RecordOutcome::Absent(family) = record.outcome
                && by_hostname[record.key.name.as_str()] == OutcomeKind::Skipped
            {
                result.missing_families.insert(family);
            }
        }
        result
    }

    /// `1 hostname updated, 3 up to date`. `None` if there are no hostnames.
    pub(super) fn for_update(&self) -> Option<String> {
        self.list(|kind, _| match kind {
            OutcomeKind::Failed => self.describe_failed("partly updated"),
            _ => self.describe(kind),
        })
    }

    /// `2 hostnames will change, 1 is paused`.
    pub(super) fn for_plan(&self) -> String {
        let list = self.list(|kind, count| match (kind, count) {
            (OutcomeKind::Failed, _) => self.describe_failed("will partly change"),
            (OutcomeKind::Pending, _) => self.describe(kind),
            (_, 1) => format!("is {}", self.describe(kind)),
            _ => format!("are {}", self.describe(kind)),
        });

        let mut parts = Vec::new();
        let has = |kind| self.counts.contains_key(&kind);
        if !has(OutcomeKind::Pending) && !has(OutcomeKind::Failed) {
            parts.push(Style::Strong.paint("no changes pending"));
        }
        parts.extend(list);
        parts.join(" · ")
    }

    /// Each number with its text. Only the first one says what is counted.
    fn list(&self, text: impl Fn(OutcomeKind, usize) -> String) -> Option<String> {
        let mut parts = Vec::new();
        for (&kind, &count) in &self.counts {
            let number =
                if parts.is_empty() { pluralize(count, "hostname") } else { count.to_string() };
            parts.push(format!("{number} {}", text(kind, count)));
        }
        (!parts.is_empty()).then(|| parts.join(", "))
    }

    /// `failed`, or `failed (1 partly updated)`, so that a failure never hides a change.
    fn describe_failed(&self, partial_change: &str) -> String {
        let failed = self.describe(OutcomeKind::Failed);
        match self.partly_changed {
            0 => failed,
            count => format!("{failed} ({count} {partial_change})"),
        }
    }

    fn describe(&self, kind: OutcomeKind) -> String {
        match kind {
            OutcomeKind::Failed => Style::Bad.paint("failed"),
            OutcomeKind::Updated => Style::Good.paint("updated"),
            OutcomeKind::Pending => Style::Strong.paint("will change"),
            OutcomeKind::Different => Style::Warning.paint("not up to date"),
            OutcomeKind::Outdated => Style::Warning.paint("outdated"),
            OutcomeKind::NotConfirmed => Style::Warning.paint("not confirmed by DNS"),
            OutcomeKind::UpToDate => Style::Good.paint("up to date"),
            OutcomeKind::LeftAlone => "left alone".to_owned(),
            OutcomeKind::Paused => "paused".to_owned(),
            OutcomeKind::Skipped if self.missing_families.is_empty() => "skipped".to_owned(),
            OutcomeKind::Skipped => {
                format!("skipped (no {})", self.missing_families.iter().join(" or "))
            }
        }
    }
}
