//! A change that is ready to be made, and the round that updates its records.

use super::EditError;
use super::deletion::DeletionRequest;
use super::draft::ConfigDraft;
use super::entries::record_labels;
use super::entry_parts::EntryOptions;
use super::file_edit::FileEdit;
use super::long_ttl::LongTtl;
use super::name_answer::NameAnswer;
use super::options::{self, OptionRequest};
use super::summary::TaskSummary;
use dynflare_command::exit::Exit;
use dynflare_config::record::removes_option;
use dynflare_config::round_setup::{self, RoundSetup};
use dynflare_config::{SecretsToRead, Settings};
use dynflare_core::fault::FaultClass;
use dynflare_core::name::DomainName;
use dynflare_core::quantity::format_rounded_duration;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_engine::round::{Interrupt, ManagedRecord, RoundMode};
use dynflare_engine::state::StateHandle;
use dynflare_report::block::{Block, plain_text};
use dynflare_report::clean::Cleaner;
use dynflare_report::hint::Hint;
use dynflare_report::human::DetailLevel;
use dynflare_report::outcome_text::step_lines;
use dynflare_report::problem::{Problem, ProblemLevel};
use dynflare_report::round_text::{self, RoundResults};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// What the user wants, as far as the steps of a task depend on it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TaskKind {
    /// Adds or moves names. The user also repeats this to try a name again.
    Add,
    /// Replaces the credentials of an account.
    Login,
    /// Replaces or removes the password of the page. That is never undone, because the previous one may have leaked.
    PagePassword,
    /// Changes or removes names, accounts or notification targets.
    #[default]
    Change,
}

/// A change to the configuration, and the records that it concerns.
#[derive(Clone, Default)]
pub struct PreparedEdit {
    pub kind: TaskKind,
    pub draft: ConfigDraft,
    /// What has been done once the draft is saved, such as "added home.example.org". Empty if that is nothing.
    pub summary: TaskSummary,
    pub notes: Vec<Hint>,
    /// The consequences to which the user must agree, apart from those in DNS.
    pub consequences: Vec<String>,
    /// The records that the user has named. They are updated unless they are paused.
    pub(super) named: BTreeMap<AccountRrSetKey, NamedRecord>,
    /// The records that Dynflare no longer manages.
    pub(super) removed: BTreeSet<AccountRrSetKey>,
    /// The names that move, with what their previous account answers if that is known.
    pub(super) moved: BTreeMap<DomainName, Option<NameAnswer>>,
    /// The records that are deleted.
    pub(crate) deletion: Option<DeletionRequest>,
    /// The account that gets new credentials. All its records are updated.
    pub(crate) new_credentials: Option<String>,
    /// The new names whose existing records have a long TTL.
    pub long_ttls: Vec<LongTtl>,
    /// The outcomes of a round that has planned the current draft, so that the providers need not be asked again.
    pub planned: Option<Vec<RecordEvent>>,
}

/// What the user has asked for one record.
#[derive(Clone, Debug, Default)]
pub(super) struct NamedRecord {
    /// The keys of the options. They are applied even if the file has them already.
    pub(super) options: Vec<String>,
    /// Whether a check with the previous configuration would write the same values.
    pub(super) keeps_values: bool,
    /// Whether the user has asked for `proxied=false` in this task.
    pub(super) turns_proxy_off: bool,
    /// Whether only its provider suggests that the account has this name.
    pub(super) is_account_guessed: bool,
}

impl NamedRecord {
    /// A record that the previous configuration updates, too.
    pub(super) fn existing() -> Self {
        Self { keeps_values: true, ..Self::default() }
    }

    /// Notes the options that the user has given.
    pub(super) fn note_options(&mut self, options: &EntryOptions) {
        let set = options.pairs().filter(|option| !removes_option(*option));
        self.options.extend(set.map(|(key, _)| key.to_owned()));
        self.turns_proxy_off |= options.get("proxied") == Some("false");
    }
}

impl PreparedEdit {
    pub fn new(draft: ConfigDraft) -> Self {
        Self { draft, ..Self::default() }
    }

    /// Adds something that the user should know afterwards.
    pub fn note(&mut self, note: impl Into<Hint>) {
        self.notes.push(note.into());
    }

    /// Adds several such notes.
    pub fn note_all(&mut self, notes: impl IntoIterator<Item = impl Into<Hint>>) {
        self.notes.extend(notes.into_iter().map(Into::into));
    }

    /// Applies a change to the draft.
    pub(crate) fn apply(&mut self, edit: &FileEdit) -> Result<(), EditError> {
        edit.apply(&mut self.draft)?;
        self.planned = None;
        Ok(())
    }

    /// Gives the records with a long TTL the recommended one.
    pub fn shorten_ttls(&mut self) -> Result<(), EditError> {
        let request = |LongTtl { selector, recommended, .. }| OptionRequest {
            selector,
            options: EntryOptions::one("ttl", recommended),
            types: None,
        };
        let requests = std::mem::take(&mut self.long_ttls).into_iter().map(request).collect_vec();
        options::apply(self, &requests)
    }

    /// Whether Dynflare no longer manages some records afterwards.
    pub fn removes_records(&self) -> bool {
        !self.removed.is_empty()
    }

    /// Whether a record is removed from the configuration, or deleted at the user's request.
    pub(super) fn gives_up(&self, key: &AccountRrSetKey) -> bool {
        self.removed.contains(key)
            || self.deletion.as_ref().is_some_and(|request| request.chosen_values.contains_key(key))
    }

    /// A copy of the saved state, which is never written.
    pub(super) fn saved_state(&self) -> Result<StateHandle, EditError> {
        let settings = self.draft.settings(SecretsToRead::None)?;
        Ok(StateHandle::new(round_setup::read_saved_state(&settings).saved_state, None))
    }

    /// The settings with the secrets that the round needs.
    pub(super) fn round_settings(&self) -> Result<Arc<Settings>, EditError> {
        let accounts: BTreeSet<&str> = self
            .named
            .keys()
            .map(|key| key.account.as_str())
            .chain(self.new_credentials.as_deref())
            .collect();
        self.draft.settings_for(|account| accounts.contains(account))
    }

    /// Whether the providers are asked. Pausing also works while they do not.
    pub(super) fn updates_records(&self) -> bool {
        let has_updated = |settings: &Settings| {
            settings.records.iter().any(|record| self.is_updated(&record.account_rrset_key()))
        };
        self.draft.settings(SecretsToRead::None).is_ok_and(|settings| has_updated(&settings))
    }

    pub(super) fn is_updated(&self, key: &AccountRrSetKey) -> bool {
        self.named.contains_key(key) || self.new_credentials.as_ref() == Some(&key.account)
    }

    /// Runs a round for the records of this change.
    pub(super) async fn round(
        &self,
        settings: &Settings,
        state: &StateHandle,
        mode: RoundMode,
        interrupt: &Interrupt,
    ) -> Vec<RecordEvent> {
        let setup = RoundSetup::with_adapters(round_setup::network(settings), settings, &self.draft.adapters);
        let is_updated = |record: &&ManagedRecord| self.is_updated(&record.account_rrset_key());
        let mut round = setup.round(
            settings,
            setup.records.iter().filter(is_updated).cloned().collect(),
            state.clone().for_task(),
            mode,
        );
        round.skip_waiting_times();
        round.interrupt = interrupt.clone();
        self.forget_named_options(settings, &mut state.lock());
        self.lift_suspensions(&mut state.lock());
        Arc::make_mut(&mut round.credential_sources)
            .retain(|account, _| self.new_credentials.as_ref() != Some(account));

        let mut events = round.run().await.records;

        // A task that fails is not saved, so only the user can try again.
        for event in &mut events {
            if let RecordOutcome::Failed(fault, _) | RecordOutcome::Unconfirmed(fault) = &mut event.outcome
                && let Some(wait) = fault.retry_after.take()
            {
                fault.hint = Some(format!("try again in {}", format_rounded_duration(wait.as_secs().max(1))));
            }
        }
        events
    }

    /// Lets the provider judge new credentials and added names again. Its waiting times stay.
    fn lift_suspensions(&self, state: &mut SavedState) {
        if let Some(account) = &self.new_credentials {
            state.lift_suspensions_of(account);
        }

        if self.kind == TaskKind::Add {
            let added: BTreeSet<_> =
                self.named.keys().map(|key| (&key.account, Some(&key.key.name))).collect();
            state.stops.retain(|scope, stop| {
                stop.until.is_some() || !added.contains(&(&scope.account, scope.name.as_ref()))
            });
        }
    }

    /// Makes the named options look new, so that the round applies them. Other options stay as they are at the provider.
    fn forget_named_options(&self, settings: &Settings, state: &mut SavedState) {
        for record in &settings.records {
            let key = record.account_rrset_key();
            let Some(named) = self.named.get(&key).filter(|named| !named.options.is_empty()) else {
                continue;
            };
            let is_unnamed = |option: &str| named.options.iter().all(|named| named != option);

            let saved = state.details_mut(&key).options.get_or_insert_with(|| record.attributes.clone());
            saved.comment = saved.comment.take().filter(|_| is_unnamed("comment"));
            saved.proxied = saved.proxied.filter(|_| is_unnamed("proxied"));
            saved.tags = saved.tags.take().filter(|_| is_unnamed("tags"));
            saved.ttl = saved.ttl.filter(|_| is_unnamed("ttl"));
        }
    }

    /// The lines about the outcomes of a round. If it has failed, they are the error.
    pub(super) fn describe(
        &self,
        events: &[RecordEvent],
        mode: RoundMode,
        settings: &Settings,
    ) -> Result<Vec<Block>, EditError> {
        let lines = lines(events, mode, &Cleaner::new(settings.secrets()));

        // An unknown address of one family says nothing about this change, if the other one works.
        let is_unknown = |event: &&RecordEvent| matches!(event.outcome, RecordOutcome::NotAgreed(_));
        let is_skipped = |event: &&RecordEvent| matches!(event.outcome, RecordOutcome::Absent(_));
        let tested = events.iter().filter(|event| !is_unknown(event) && !is_skipped(event));
        let tested: BTreeSet<_> = tested.map(|event| &event.key.name).collect();
        let relevant = events.iter().filter(|event| !is_unknown(event) || !tested.contains(&event.key.name));

        // Otherwise, one mistyped name or one alias would keep all others from getting working credentials.
        let state = self.saved_state()?;
        let can_skip_names = self.new_credentials.is_some() && events.iter().any(has_reached_provider);
        let relevant =
            relevant.filter(|event| !(can_skip_names && fails_with_any_credentials(event, &state.lock())));

        let denied = events
            .iter()
            .filter(|event| event.outcome.fault().is_some_and(|fault| fault.class == FaultClass::Denied));
        let has_new_credentials = |event: &RecordEvent| self.new_credentials.as_ref() == Some(&event.account);
        let is_new = |event: &RecordEvent| {
            self.named.get(&event.account_rrset_key()).is_some_and(|named| !named.keeps_values)
        };
        let is_in_other_account = |event: &RecordEvent| {
            self.named.get(&event.account_rrset_key()).is_some_and(|named| named.is_account_guessed)
                && event.outcome.fault().is_some_and(|fault| fault.class == FaultClass::NoSuchName)
        };

        let error = || task_errors(&lines);
        match Exit::for_round(&relevant.cloned().collect::<Vec<_>>()) {
            Exit::Success => Ok(lines),
            _ if denied.clone().any(has_new_credentials) => Err(EditError::Denied(error())),
            _ if denied.clone().any(is_new) || events.iter().any(is_in_other_account) => {
                Err(EditError::NameNotAllowed(error()))
            }
            exit => Err(EditError::Failed(error(), exit)),
        }
    }
}

fn has_reached_provider(event: &RecordEvent) -> bool {
    matches!(
        event.outcome,
        RecordOutcome::Unchanged(_) | RecordOutcome::Changed(..) | RecordOutcome::Pending(..)
    )
}

/// Whether other records or a limit prevent an update, or the provider does not know a name that has never worked.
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

/// The errors of a round, or else its warnings. They lose what they say about the record and the next check, because a
/// task that fails is undone.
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

fn lines(events: &[RecordEvent], mode: RoundMode, cleaner: &Cleaner) -> Vec<Block> {
    // A check calls it a correction if only options change, but here the user has asked for it.
    let mut lines = Vec::new();
    let mut others = Vec::new();
    let label = record_labels(events.iter().map(|event| &event.key));
    for event in events {
        match &event.outcome {
            RecordOutcome::Changed(steps, effect) if effect.added.is_empty() && effect.removed.is_empty() => {
                let changes = step_lines(steps, cleaner).join("; ");
                let line = format!("{}: {changes}", label(&event.account_rrset_key()));
                lines.push(Block::Text(cleaner.mask_secrets(&line)));
            }
            _ => others.push(event.clone()),
        }
    }

    let results = RoundResults { records: &others, detections: &[], recovered: &[], notes: &[], paused: &[] };
    let blocks = match mode {
        RoundMode::Plan => round_text::preview_blocks(&results, DetailLevel::Changes, cleaner),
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
