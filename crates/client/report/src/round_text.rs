//! The output of `dynflare update` and `dynflare plan`.

use crate::address_notes::{self, AddressNote};
use crate::block::Block;
use crate::cause::explain_outcome;
use crate::detection::DetectionReport;
use crate::detection_text::{address_text, answer_blocks};
use crate::dns_text::{difference_error, remark, repeat_obstacle_text};
use crate::event::{AppFinding, KnowledgeOrigin, RecordEvent, RecordOutcome};
use crate::existing_names::{grouped_lines, hostname_text, new_hostname_text};
use crate::history_event::HistoryEvent;
use crate::human::{DetailLevel, min_detail};
use crate::outcome_text::outcome_text;
use crate::record_problem::RecordProblem;
use crate::round_text::counts::HostnameCounts;
use crate::style::Style;
use crate::warning::{
    dns_problem, explain_warnings, has_difference, is_difference, record_warning,
};
use crate::words::{group, record_note};
use dynflare_core::desired::record_policy::GraceState;
use dynflare_core::plan::{PlanNote, UnmanagedReason};
use dynflare_core::saved_state::dns_state::DnsState;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::Explanation;
use dynflare_messages::problem::Problem;
use dynflare_messages::record::RecordIdentity;
use itertools::Itertools;
use std::sync::Arc;

mod counts;
#[cfg(test)]
mod tests;

/// The results of an update or a plan.
#[derive(Clone, Copy, Debug)]
pub struct RoundResults<'a> {
    /// The outcomes of the records, in the order of the configuration.
    pub records: &'a [RecordEvent],
    /// The results of the address detection.
    pub detections: &'a [Arc<DetectionReport>],
    /// The records that were left out, because they are paused.
    pub paused: &'a [RecordIdentity],
    /// The records that are up to date again after an incident.
    pub recovered: &'a [HistoryEvent],
    /// Notes that do not concern a record, as complete texts.
    pub notes: &'a [String],
    /// The notes about other addresses. All of them are shown, so a run from cron passes none.
    pub address_notes: &'a [AddressNote],
}

/// The output of an update: changes, errors, the other records, notes, and a summary.
pub fn update_blocks(
    report: &RoundResults<'_>,
    detail: DetailLevel,
    cleaner: &Cleaner,
) -> Vec<Block> {
    let writer = RoundWriter::new(report, detail, cleaner);
    let mut blocks = Vec::new();
    if detail >= DetailLevel::Changes {
        blocks.extend(writer.changes());
        blocks.extend(writer.existing_names());
    }
    blocks.extend(writer.errors());
    if detail >= DetailLevel::All {
        blocks.extend(writer.other_records());
        blocks.extend(writer.paused_records());
    }
    blocks.extend(writer.notes());
    if detail >= DetailLevel::All {
        blocks.push(Block::Text(writer.summary()));
    }
    blocks
}

/// The output of a plan: the preview of the changes, and how to apply them: `next_step` completes
/// "to apply them, …".
pub fn plan_blocks(
    report: &RoundResults<'_>,
    next_step: &str,
    detail: DetailLevel,
    cleaner: &Cleaner,
) -> Vec<Block> {
    let writer = RoundWriter::new(report, detail, cleaner);
    let mut blocks = planned_blocks(&RoundWriter { is_plan: true, ..writer });
    if detail > DetailLevel::Quiet && report.count(OutcomeKind::Pending) > 0 {
        blocks.push(Block::Text(format!("to apply them, {next_step}")));
    }
    blocks
}

impl RoundResults<'_> {
    fn count(&self, kind: OutcomeKind) -> usize {
        self.records.iter().filter(|record| OutcomeKind::of(record) == kind).count()
    }
}

/// The plan of a task. A question follows it, so records with the same change share a line.
pub fn preview_blocks(report: &RoundResults<'_>, cleaner: &Cleaner) -> Vec<Block> {
    let writer = RoundWriter::new(report, DetailLevel::Changes, cleaner);
    planned_blocks(&RoundWriter { is_plan: true, groups_changes: true, ..writer })
}

/// How many hostnames will change, the changes, errors and notes.
fn planned_blocks(writer: &RoundWriter<'_>) -> Vec<Block> {
    let &RoundWriter { report, detail, cleaner, .. } = writer;
    if detail == DetailLevel::Quiet {
        return writer.errors();
    }

    let counts = HostnameCounts::new(report, cleaner).for_plan();
    let headline = address_notes::text::with_count(&counts, report.address_notes);
    let mut blocks = vec![Block::Text(headline)];
    blocks.extend(writer.changes());
    blocks.extend(writer.existing_names());
    blocks.extend(writer.errors());
    if detail >= DetailLevel::Verbose {
        blocks.extend(writer.other_records());
    }
    blocks.extend(writer.paused_records());
    blocks.extend(writer.notes());
    blocks
}

/// The kinds of outcomes that the summary counts, the most important one first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum OutcomeKind {
    Failed,
    Updated,
    Pending,
    /// The record has the current address, but DNS or one of its options differs.
    Different,
    /// The record still has an address that the machine no longer has.
    Outdated,
    /// The provider has the current address, and there is a warning about DNS.
    NotConfirmed,
    UpToDate,
    /// The hostname already works without the record.
    LeftAlone,
    Paused,
    /// The machine has no address for the record.
    Skipped,
}

impl OutcomeKind {
    fn of(record: &RecordEvent) -> Self {
        match record.outcome {
            RecordOutcome::Changed(..) => Self::Updated,
            RecordOutcome::Pending(..) => Self::Pending,
            RecordOutcome::LeftAlone(_) => Self::LeftAlone,
            RecordOutcome::Unchanged(_) if has_difference(record) => Self::Different,
            RecordOutcome::Unchanged(_) if record.dns.has_warning() => Self::NotConfirmed,
            RecordOutcome::Unchanged(_) => Self::UpToDate,
            RecordOutcome::Absent(_) | RecordOutcome::LeftOver(_, _, GraceState::NotYet) => {
                Self::Skipped
            }
            RecordOutcome::LeftOver(..) | RecordOutcome::Grace(..) => Self::Outdated,
            RecordOutcome::NotAgreed(_)
            | RecordOutcome::Refused(_)
            | RecordOutcome::Guarded(_)
            | RecordOutcome::Failed(..)
            | RecordOutcome::Unconfirmed(_) => Self::Failed,
        }
    }
}

struct RoundWriter<'a> {
    report: &'a RoundResults<'a>,
    detail: DetailLevel,
    cleaner: &'a Cleaner,
    /// Whether no record is updated.
    is_plan: bool,
    /// Whether records with the same change share a line.
    groups_changes: bool,
    has_several_accounts: bool,
}

impl<'a> RoundWriter<'a> {
    fn new(report: &'a RoundResults<'a>, detail: DetailLevel, cleaner: &'a Cleaner) -> Self {
        let has_several_accounts = !report.records.iter().map(|record| &record.account).all_equal();
        Self {
            report,
            detail,
            cleaner,
            is_plan: false,
            groups_changes: false,
            has_several_accounts,
        }
    }

    fn is_verbose(&self) -> bool {
        self.detail >= DetailLevel::Verbose
    }

    /// The names of records, with their accounts if the configuration uses several.
    fn names(&self, records: &[RecordIdentity]) -> String {
        let name = |record: &RecordIdentity| {
            if self.has_several_accounts { record.to_string() } else { record.name_and_type() }
        };
        self.detail.list_length().join(&records.iter().map(name).collect_vec())
    }

    fn line(&self, records: &[RecordIdentity], text: &str) -> Block {
        Block::Text(format!("{}: {text}", self.names(records)))
    }

    /// The records with these kinds of outcomes, each with its description.
    fn outcomes(&self, kinds: [OutcomeKind; 2]) -> impl Iterator<Item = (String, RecordIdentity)> {
        let records = self
            .report
            .records
            .iter()
            .filter(move |record| kinds.contains(&OutcomeKind::of(record)));
        records.filter_map(|record| Some((outcome_text(record, self.cleaner)?, record.identity())))
    }

    /// One line for each change, and for each record that is up to date again.
    fn changes(&self) -> Vec<Block> {
        let mut changes = self.outcomes([OutcomeKind::Updated, OutcomeKind::Pending]).collect_vec();
        if self.is_plan {
            // The hostnames that become public must not get lost among those for Pi-hole.
            changes.sort_by(|(_, one), (_, other)| one.account.cmp(&other.account));
        }
        let changes = if self.groups_changes {
            group(changes)
        } else {
            changes.into_iter().map(|(text, record)| (text, vec![record])).collect()
        };
        // The user agrees to these changes, so no list is shortened.
        let changes = changes.into_iter().map(|(text, records)| {
            let names = records.chunks(1).map(|record| self.names(record)).join(", ");
            Block::Text(format!("{names}: {}", Style::Good.paint(text)))
        });

        let recovered = self.report.recovered.iter();
        let recovered =
            group(recovered.filter_map(|event| {
                Some((event.details.sentence(event.at), event.record.clone()?))
            }));
        let recovered = recovered.into_iter().map(|(text, records)| self.line(&records, &text));

        changes.chain(recovered).collect()
    }

    /// Whether the output may end up in a mail from cron, which must not repeat itself.
    fn is_unattended(&self) -> bool {
        !self.is_plan && self.detail < DetailLevel::All
    }

    /// The hostnames that are adopted, left alone, or keep one IP version.
    fn existing_names(&self) -> Vec<Block> {
        let records = self.report.records.iter();
        let texts = records.filter_map(|record| {
            let text = if self.is_said_once(record) { new_hostname_text } else { hostname_text };
            Some((text(record, self.cleaner)?, record.identity()))
        });

        grouped_lines(texts, self.detail.list_length()).into_iter().map(Block::Text).collect()
    }

    /// Whether the text about this hostname ends once an update has shown it.
    fn is_said_once(&self, record: &RecordEvent) -> bool {
        let keeps_one_version =
            matches!(&record.outcome, RecordOutcome::LeftAlone(left) if left.is_single_family());
        self.is_unattended() || (self.is_plan && keeps_one_version && !self.is_verbose())
    }

    /// The records that are up to date or were skipped. Those with the same outcome share a line.
    fn other_records(&self) -> Vec<Block> {
        let outcomes = self.outcomes([OutcomeKind::UpToDate, OutcomeKind::Skipped]);
        group(outcomes).into_iter().map(|(text, records)| self.line(&records, &text)).collect()
    }

    fn paused_records(&self) -> Option<Block> {
        if self.report.paused.is_empty() {
            return None;
        }
        Some(self.line(self.report.paused, "paused"))
    }

    /// The errors. Records with the same error share one message.
    fn errors(&self) -> Vec<Block> {
        let errors = self.report.records.iter().filter_map(|record| {
            let mut problem = RecordProblem::of(record, self.cleaner)?;
            let is_read_error = record.outcome.is_failed()
                && record.knowledge_origin == KnowledgeOrigin::Provider
                && record.existing.is_none();
            if self.is_plan && is_read_error {
                problem.action = "cannot read";
            }
            Some((problem, record.identity()))
        });

        let mut blocks = Vec::new();
        for (problem, records) in group(errors) {
            blocks.push(Block::Problem(problem.for_records(&records, self.detail.list_length())));
        }

        // These records have not failed, but visitors do not get them.
        for (problem, names) in self.dns_problems(|record| record.dns.error().is_some()) {
            let error = difference_error(&names, &problem.cause, problem.hint.as_deref());
            blocks.push(Block::Problem(error));
        }
        blocks
    }

    /// The warnings about what DNS shows. Runs from cron only print each of them once.
    fn dns_warnings(&self) -> Vec<Block> {
        let is_shown = |record: &RecordEvent| {
            let is_new = record.dns.state().is_some_and(DnsState::has_new_warning);
            record.dns.has_warning() && (is_new || self.is_plan || self.detail >= DetailLevel::All)
        };

        let mut warnings = Vec::new();
        for (problem, names) in self.dns_problems(is_shown) {
            warnings.push(Block::Problem(record_warning(&names, &problem.cause, problem.hint)));
        }
        warnings
    }

    /// Each cause that DNS shows for the selected records, with their names. Failed records have
    /// their own errors.
    fn dns_problems(
        &self,
        is_selected: impl Fn(&RecordEvent) -> bool,
    ) -> Vec<(Explanation, String)> {
        let mut problems = Vec::new();
        for record in self.report.records {
            if is_selected(record)
                && OutcomeKind::of(record) != OutcomeKind::Failed
                && let Some(problem) = dns_problem(record, self.cleaner)
            {
                problems.push((problem.cause.clone(), (problem, record.identity())));
            }
        }

        let shared = |members: Vec<(Explanation, RecordIdentity)>| {
            let (mut problems, records): (Vec<_>, Vec<_>) = members.into_iter().unzip();
            (problems.swap_remove(0), self.names(&records))
        };
        group(problems).into_iter().map(|(_, members)| shared(members)).collect()
    }

    /// Warnings and notes, and with [`DetailLevel::Verbose`] the answers of the services.
    fn notes(&self) -> Vec<Block> {
        if self.detail == DetailLevel::Quiet {
            return Vec::new();
        }

        let mut blocks = self.dns_warnings();
        blocks.extend(self.record_warnings());
        blocks.extend(self.record_notes());
        let other_addresses = address_notes::text::problems(self.report.address_notes, self.detail);
        blocks.extend(other_addresses.into_iter().map(Block::Problem));
        blocks.extend(self.report.notes.iter().cloned().map(Block::Remark));

        if self.is_verbose() {
            let detections = self.report.detections.iter().map(Arc::as_ref).collect_vec();
            blocks.extend(answer_blocks(&detections, self.cleaner));
        }
        blocks
    }

    /// The warnings, first those about outdated records. Records with the same warning share one
    /// message.
    fn record_warnings(&self) -> Vec<Block> {
        let is_outdated = |record: &&RecordEvent| {
            OutcomeKind::of(record) == OutcomeKind::Outdated
                && self.detail >= min_detail(&record.outcome)
        };
        let outdated = self.report.records.iter().filter(is_outdated);
        let outdated =
            outdated.filter_map(|record| Some((outcome_text(record, self.cleaner)?, record)));

        // A hint can contain the hostname, so records with the same cause share the first one.
        let mut blocks = Vec::new();
        for (cause, records) in group(outdated) {
            let hint = explain_outcome(records[0], self.cleaner).and_then(|reason| reason.hint);
            let records = records.iter().map(|record| record.identity()).collect_vec();
            blocks.push(Block::Problem(record_warning(&self.names(&records), &cause, hint)));
        }

        // An adopted record may differ from its options on purpose.
        let is_due = |record: &&RecordEvent| {
            let is_known = record.provider.app_finding() == Some(&AppFinding::Adopted);
            !(is_known && record.outcome.is_unchanged() && self.is_unattended())
        };
        let others = self.report.records.iter().filter(is_due).flat_map(|record| {
            let warnings = explain_warnings(record, self.cleaner).into_iter();
            warnings.map(|warning| ((warning.cause, warning.hint), record.identity()))
        });

        for ((cause, hint), records) in group(others) {
            blocks.push(Block::Problem(record_warning(&self.names(&records), &cause, hint)));
        }
        blocks
    }

    /// The notes about records. Records with the same note share one message.
    fn record_notes(&self) -> Vec<Block> {
        let notes = self.report.records.iter().flat_map(|record| {
            let notes = record.notes.iter().filter(|note| self.shows_note(record, note));
            notes.filter_map(|plan_note| {
                Some((record_note(record, plan_note, self.cleaner)?, record.identity()))
            })
        });

        let remarks = self
            .report
            .records
            .iter()
            .filter_map(|record| Some((self.dns_remark(record)?, record.identity())));

        // Runs from cron stay silent.
        let obstacles = self.report.records.iter().filter(|_| self.detail >= DetailLevel::All);
        let obstacles = obstacles.filter_map(|record| {
            Some((repeat_obstacle_text(record.provider.repeat_obstacle()?), record.identity()))
        });

        let mut blocks = Vec::new();
        for (text, records) in group(notes.chain(remarks).chain(obstacles)) {
            blocks.push(Block::Problem(Problem::note(format!("{}: {text}", self.names(&records)))));
        }
        blocks
    }

    /// What DNS adds to "up to date". Runs from cron stay silent.
    fn dns_remark(&self, record: &RecordEvent) -> Option<String> {
        let finding = record.dns.finding()?;
        let remark = remark(finding, self.cleaner)?;
        if record.dns.has_warning() || OutcomeKind::of(record) == OutcomeKind::Failed {
            return None;
        }

        match finding.other_values() {
            Some(_) if self.is_plan || self.detail >= DetailLevel::All => {
                Some(format!("not confirmed by DNS: {remark}"))
            }
            None if record.outcome.is_unchanged() && self.is_verbose() => {
                Some(format!("up to date {remark}"))
            }
            _ => None,
        }
    }

    /// Whether a note is shown. An arrow between two values already shows that a record was
    /// replaced. Most names have no address of the other family that an update could delete.
    fn shows_note(&self, record: &RecordEvent, note: &PlanNote) -> bool {
        let is_useful = match OutcomeKind::of(record) {
            OutcomeKind::Updated if matches!(note, PlanNote::Replaces(_)) => {
                record.provider.loses_other_family()
            }
            OutcomeKind::Pending | OutcomeKind::Updated => !matches!(note, PlanNote::Adopted(_)),
            OutcomeKind::Outdated => self.detail >= min_detail(&record.outcome),
            OutcomeKind::UpToDate
            | OutcomeKind::Different
            | OutcomeKind::NotConfirmed
            | OutcomeKind::Skipped
            | OutcomeKind::LeftAlone
            | OutcomeKind::Paused
            | OutcomeKind::Failed => false,
        };
        let has_address_note = record.is_address()
            && matches!(note, PlanNote::Left(_, UnmanagedReason::Unmarked))
            && !self.report.address_notes.is_empty();
        (is_useful || self.is_verbose()) && !is_difference(record, note) && !has_address_note
    }

    /// `1 hostname updated, 3 up to date · IPv4 203.0.113.7 (3 services agree)`.
    fn summary(&self) -> String {
        let detections = self.report.detections.iter();
        let addresses = detections
            .filter_map(|report| Some(format!("{} {}", report.label(), address_text(report)?)));
        let counts = HostnameCounts::new(self.report, self.cleaner)
            .for_update()
            .map(|counts| address_notes::text::with_count(&counts, self.report.address_notes));
        counts.into_iter().chain(addresses).join(" · ")
    }
}
