//! The round that plans or updates the records of a change.

use crate::EditError;
use crate::prepared::{PreparedEdit, TaskKind};
use dynflare_config::Settings;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_engine::round::{Interrupt, ManagedRecord, RoundMode, RoundOutcome};
use dynflare_engine::state::StateHandle;
use dynflare_messages::duration::format_rounded_duration;
use dynflare_round_setup::{self as round_setup, RoundSetup};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

impl PreparedEdit {
    /// The plan of a round for this change. The next [plan](Self::take_plan) uses it, too.
    pub(crate) async fn verdicts(&mut self) -> Result<Vec<RecordEvent>, EditError> {
        if !self.updates_records() {
            return Ok(Vec::new());
        }

        let settings = self.round_settings()?;
        let events = self.take_plan(&settings).await?;
        self.planned = Some(events.clone());
        Ok(events)
    }

    /// The plan that was made in advance, or a new one. The first is only returned once, because a
    /// caller who plans again wants to know whether the records have changed.
    pub(crate) async fn take_plan(
        &mut self,
        settings: &Settings,
    ) -> Result<Vec<RecordEvent>, EditError> {
        if let Some(events) = self.planned.take() {
            return Ok(events);
        }

        let started = Instant::now();
        let outcome = self.plan_round(settings).await?;
        self.detections.note(&outcome.detections, started);
        Ok(outcome.records)
    }

    /// Plans the records of this change with a copy of the saved state.
    pub(crate) async fn plan_round(&self, settings: &Settings) -> Result<RoundOutcome, EditError> {
        let state = StateHandle::new(self.saved_state()?, None);
        Ok(self.round(settings, &state, RoundMode::Plan, &Interrupt::default()).await)
    }

    /// Runs a round for the records of this change.
    pub(crate) async fn round(
        &self,
        settings: &Settings,
        state: &StateHandle,
        mode: RoundMode,
        interrupt: &Interrupt,
    ) -> RoundOutcome {
        let setup = RoundSetup::with_adapters(
            round_setup::network(settings),
            settings,
            &self.draft.adapters,
        );
        let records =
            setup.records.iter().filter(|record| self.is_updated(&record.account_rrset_key()));
        let records = records.map(|record| self.with_typed_types(record.clone())).collect();
        let mut round = setup.round(settings, records, state.clone().for_task(), mode);
        round.skip_waiting_times();
        self.zone_listings.forget_failures();
        round.admission.zone_listings = self.zone_listings.clone();
        round.admission.previewed = self.named.keys().cloned().collect();
        round.interrupt = interrupt.clone();

        // A check does not know what the user has named, so its plan must not promise that.
        if !self.is_left_to_checks {
            self.forget_named_options(settings, &mut state.lock());
        }
        self.lift_suspensions(&mut state.lock());
        self.repeat_returning_families(&mut state.lock());
        Arc::make_mut(&mut round.credential_sources)
            .retain(|account, _| !self.has_new_credentials(account));

        let mut outcome = round.run_reusing(self.detections.valid()).await;
        replace_retries_with_hints(&mut outcome.records);
        outcome
    }

    /// The first entry of a hostname may need both types only because it names its zone. The user
    /// has not written them, so they override no rule.
    fn with_typed_types(&self, mut record: ManagedRecord) -> ManagedRecord {
        let named = self.named.get(&record.account_rrset_key());
        record.has_automatic_types |= named.is_some_and(|named| named.has_automatic_types);
        record
    }

    /// Lets the provider judge new credentials and added names again. Its waiting times stay.
    fn lift_suspensions(&self, state: &mut SavedState) {
        if let Some(account) = &self.new_credentials {
            state.lift_suspensions_of(account);
        }

        if self.kind == TaskKind::Add {
            let added: BTreeSet<_> =
                self.named.keys().map(|key| (&key.account, Some(&key.key.name))).collect();
            state.suspensions.retain(|scope, stop| {
                stop.until.is_some() || !added.contains(&(&scope.account, scope.name.as_ref()))
            });
            for key in self.named.keys() {
                state.lift_refusal(key);
            }
        }
    }

    /// A family that `set` has dropped may have been deleted since, although its address is saved.
    fn repeat_returning_families(&self, state: &mut SavedState) {
        for key in self.named.keys() {
            if state.is_kept_by_set(key) {
                state.note_repeat_due(key);
            }
        }
    }

    /// Makes the named options look new, so that the round applies them. Other options stay as they
    /// are at the provider, except for the proxy of a record's first update.
    fn forget_named_options(&self, settings: &Settings, state: &mut SavedState) {
        for record in &settings.records {
            let key = record.account_rrset_key();
            let Some(named) = self.named.get(&key).filter(|named| !named.options.is_empty()) else {
                continue;
            };

            let mut applied = record.attributes.clone();
            if state.published(&key).is_none() && applied.proxied == Some(true) {
                applied.proxied = None;
            }

            let saved = state.details_mut(&key).options.get_or_insert(applied);
            for option in &named.options {
                match option.as_str() {
                    "comment" => saved.comment = None,
                    "proxied" => saved.proxied = None,
                    "tags" => saved.tags = None,
                    "ttl" => saved.ttl = None,
                    _ => {}
                }
            }
        }
    }
}

/// A task that fails is not saved, so only the user can try again.
fn replace_retries_with_hints(events: &mut [RecordEvent]) {
    for event in events {
        if let RecordOutcome::Failed(fault, _) | RecordOutcome::Unconfirmed(fault) =
            &mut event.outcome
            && let Some(wait) = fault.retry_after.take()
        {
            fault.hint = Some(format!(
                "try again in {}",
                format_rounded_duration(wait.max(Duration::from_secs(1)))
            ));
        }
    }
}
