//! Decides whether the round of a change has succeeded, and describes its outcomes.

use crate::EditError;
use crate::entries::record_labels;
use crate::prepared::{PreparedEdit, TaskKind};
use dynflare_cli_common::exit::Exit;
use dynflare_config::Settings;
use dynflare_core::fault::FaultClass;
use dynflare_core::name::DomainName;
use dynflare_core::plan::{PlanNote, PlanRefusal, UnmanagedReason};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_engine::round::RoundMode;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::problem::{Problem, ProblemLevel};
use dynflare_report::address_notes::{self, AddressNote, AddressNoteKind, LookedUpRecords};
use dynflare_report::block::{Block, plain_text};
use dynflare_report::human::DetailLevel;
use dynflare_report::outcome_text::step_lines;
use dynflare_report::round_text::{self, RoundResults};
use itertools::Itertools as _;
use std::collections::BTreeSet;

impl PreparedEdit {
    /// The lines about the outcomes of a round. If it has failed, they are the error.
    pub(crate) fn describe(
        &self,
        events: &[RecordEvent],
        mode: RoundMode,
        settings: &Settings,
    ) -> Result<Vec<Block>, EditError> {
        // A new name gets the addresses that this machine has, so a missing family is no loss.
        let with_address = names_with_address(events);
        let is_needless = |event: &RecordEvent| {
            self.kind == TaskKind::Add
                && event.outcome.is_absent()
                && with_address.contains(&event.key.name)
        };
        let mut shown = events.iter().filter(|event| !is_needless(event)).cloned().collect_vec();

        // After an update, the task prints the notes about further values below its result. These
        // lines then leave them out, together with the plan's own notes about the same values.
        let mut notes = self.address_notes(events, settings);
        if mode == RoundMode::Apply && !notes.is_empty() {
            notes.clear();
            for event in shown.iter_mut().filter(|event| event.is_address()) {
                event
                    .notes
                    .retain(|note| !matches!(note, PlanNote::Left(_, UnmanagedReason::Unmarked)));
            }
        }
        let lines = lines(&shown, &notes, mode, &settings.cleaner());

        let exit = Exit::for_round(&self.relevant_events(events)?);
        if exit == Exit::Success {
            return Ok(lines.into_iter().map(without_error).collect());
        }

        // After `NameNotAllowed`, the caller offers to add an account for the names. That only
        // helps if they were all meant for the same account.
        let has_one_account = self.named.keys().map(|key| &key.account).all_equal();
        let problems = task_errors(&lines);
        if events.iter().any(|event| self.rejects_new_credentials(event)) {
            Err(EditError::Denied(problems))
        } else if has_one_account && events.iter().any(|event| self.rejects_new_name(event)) {
            let advice = "check the spelling, and whether the hostname exists at the provider";
            let error = EditError::NameNotAllowed(problems);
            let needs_existing_name = events.iter().any(|event| event.provider.is_write_only());
            Err(if needs_existing_name { error.with_line(advice) } else { error })
        } else {
            Err(EditError::Failed(problems, exit))
        }
    }

    /// Fails if one of these hostnames is marked for another owner. That also ends a task which
    /// tolerates other failures, because it has new credentials or only saves the entries.
    pub(crate) fn check_owners(
        &self,
        events: &[RecordEvent],
        settings: &Settings,
    ) -> Result<(), EditError> {
        let marked = events.iter().filter(|event| has_other_owner(event)).cloned().collect_vec();
        if !marked.is_empty() {
            self.describe(&marked, RoundMode::Plan, settings)?;
        }
        Ok(())
    }

    /// The notes about further values of added names. The other family of a name is a
    /// [concern](crate::concerns) instead, unless it comes from an entry such as a template.
    pub(crate) fn address_notes(
        &self,
        events: &[RecordEvent],
        settings: &Settings,
    ) -> Vec<AddressNote> {
        if self.kind != TaskKind::Add {
            return Vec::new();
        }

        let mut seen = SavedState::default();
        address_notes::saving::note_events(&mut seen, events, settings, &settings.cleaner());
        let mut notes = address_notes::find(&seen, None, &LookedUpRecords::new());
        notes.retain(|note| note.kind == AddressNoteKind::Unmanaged || note.term.is_some());
        notes
    }

    /// The events that decide whether the task succeeds.
    fn relevant_events(&self, events: &[RecordEvent]) -> Result<Vec<RecordEvent>, EditError> {
        let state = self.saved_state()?;
        let mut relevant = events.to_vec();

        // An unknown address of one family says nothing about this change, if the other one works.
        let tested = names_with_address(events);
        relevant
            .retain(|event| !event.outcome.is_not_agreed() || !tested.contains(&event.key.name));

        // One mistyped name or one alias must not keep all others from getting working credentials.
        if self.new_credentials.is_some() && events.iter().any(has_reached_provider) {
            relevant.retain(|event| {
                let is_refused_entry = self.kind == TaskKind::Add && has_other_owner(event);
                is_refused_entry || !fails_with_any_credentials(event, &state)
            });
        }
        Ok(relevant)
    }

    fn rejects_new_credentials(&self, event: &RecordEvent) -> bool {
        fault_class(event) == Some(FaultClass::Denied) && self.has_new_credentials(&event.account)
    }

    /// Whether the account may not write a new name, or was guessed and does not have it.
    fn rejects_new_name(&self, event: &RecordEvent) -> bool {
        let Some(named) = self.named.get(&event.account_rrset_key()) else { return false };
        match fault_class(event) {
            Some(FaultClass::Denied) => !named.keeps_values,
            Some(FaultClass::NoSuchName) => named.is_account_guessed,
            _ => false,
        }
    }
}

fn has_other_owner(event: &RecordEvent) -> bool {
    matches!(event.outcome, RecordOutcome::Refused(PlanRefusal::OtherOwner(_)))
}

fn fault_class(event: &RecordEvent) -> Option<FaultClass> {
    event.outcome.fault().map(|fault| fault.class)
}

fn names_with_address(events: &[RecordEvent]) -> BTreeSet<&DomainName> {
    events
        .iter()
        .filter(|event| {
            !matches!(
                event.outcome,
                RecordOutcome::NotAgreed(_)
                    | RecordOutcome::Absent(_)
                    | RecordOutcome::LeftAlone(_)
            )
        })
        .map(|event| &event.key.name)
        .collect()
}

fn has_reached_provider(event: &RecordEvent) -> bool {
    matches!(
        event.outcome,
        RecordOutcome::Unchanged(_) | RecordOutcome::Changed(..) | RecordOutcome::Pending(..)
    )
}

/// Whether other records or a limit prevent an update, or the provider does not know a name that
/// has never worked.
fn fails_with_any_credentials(event: &RecordEvent, state: &SavedState) -> bool {
    match &event.outcome {
        RecordOutcome::Refused(_) | RecordOutcome::Guarded(_) => true,
        RecordOutcome::Failed(fault, _) => {
            matches!(fault.class, FaultClass::NoSuchZone | FaultClass::NoSuchName)
                && state.managed_values(&event.account_rrset_key()).is_empty()
        }
        _ => false,
    }
}

/// A problem that does not make the task fail is a warning.
fn without_error(line: Block) -> Block {
    match line {
        Block::Problem(problem) if problem.level == ProblemLevel::Error => {
            Block::Problem(Problem { level: ProblemLevel::Warning, ..problem })
        }
        line => line,
    }
}

/// The errors of a round, or else its warnings. They lose what they say about the record and the
/// next check, because a task that fails is undone.
fn task_errors(lines: &[Block]) -> Vec<Problem> {
    let mut problems = Vec::new();
    for line in lines {
        if let Block::Problem(problem) = line {
            problems.push(Problem { lines: Vec::new(), ..problem.clone() });
        }
    }

    if problems.iter().any(|problem| problem.level == ProblemLevel::Error) {
        problems.retain(|problem| problem.level == ProblemLevel::Error);
    }
    if problems.is_empty() {
        problems.push(Problem::error("cannot update the records").with_listing(plain_text(lines)));
    }
    problems
}

fn lines(
    events: &[RecordEvent],
    address_notes: &[AddressNote],
    mode: RoundMode,
    cleaner: &Cleaner,
) -> Vec<Block> {
    // A check calls it a correction if only options change, but here the user has asked for it.
    let mut lines = Vec::new();
    let mut others = Vec::new();
    let label = record_labels(events.iter().map(|event| &event.key));
    for event in events {
        match &event.outcome {
            RecordOutcome::Changed(steps, effect)
                if effect.added.is_empty() && effect.removed.is_empty() && !steps.is_refresh() =>
            {
                let changes = step_lines(steps, cleaner).join("; ");
                let line = format!("{}: {changes}", label(&event.account_rrset_key()));
                lines.push(Block::Text(cleaner.mask_secrets(&line)));
            }
            _ => others.push(event.clone()),
        }
    }

    let results = RoundResults {
        records: &others,
        detections: &[],
        recovered: &[],
        notes: &[],
        paused: &[],
        address_notes,
    };
    let blocks = match mode {
        RoundMode::Plan => round_text::preview_blocks(&results, cleaner),
        RoundMode::Apply => round_text::update_blocks(&results, DetailLevel::Changes, cleaner),
    };
    for block in blocks {
        lines.push(match block {
            Block::Problem(problem) => Block::Problem(problem.masked(cleaner)),
            other => Block::Text(cleaner.mask_secrets(&other.plain())),
        });
    }
    lines
}
