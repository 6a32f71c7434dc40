//! Resumes the updates of a name that a write-only provider did not know, once DNS has lacked it
//! and has it again. Free names expire, and their owners confirm them at the provider without
//! thinking of Dynflare.

use crate::event::RecordEvent;
use crate::round::dns::look::{TIME_LIMIT, run_lookups};
use crate::round::readable::reconcile::{RecordTarget, RepeatReasons};
use crate::round::{IndexedRecordEvents, RecordGroup, RoundContext};
use dynflare_core::dns_finding::DnsAnswers;
use dynflare_core::dns_rule::DnsObservation;
use dynflare_core::fault::FaultClass;
use dynflare_core::name::DomainName;
use dynflare_core::saved_state::MIN_REPEAT_INTERVAL;
use std::collections::{BTreeMap, BTreeSet};
use tokio::time::Instant;

impl RoundContext {
    /// Looks up the records whose names the provider has not known, and updates those that are
    /// back.
    pub(crate) async fn resume_restored_names(
        &self,
        group: &RecordGroup,
        events: &mut IndexedRecordEvents,
    ) {
        let mut restored: BTreeSet<DomainName> = BTreeSet::new();
        for (index, answers) in self.look_at_unknown_names(events).await {
            let Some(event) = events.get_mut(&index) else { continue };
            if self.note_presence(index, event, answers) {
                restored.insert(event.key.name.clone());
            }
        }

        let mut targets = Vec::new();
        for (&index, event) in &*events {
            if let Some(desired) = &event.desired
                && restored.contains(&event.key.name)
                && self.is_unknown_name(event)
            {
                self.state().lift_refusal(&event.account_rrset_key());
                targets.push(RecordTarget { index, desired: desired.clone(), absent: None });
            }
        }

        self.update_again(group, targets, RepeatReasons::default(), events).await;
    }

    async fn look_at_unknown_names(
        &self,
        events: &IndexedRecordEvents,
    ) -> BTreeMap<usize, DnsAnswers> {
        let round = &self.round;
        let deadline = Instant::now() + TIME_LIMIT;

        let mut lookups = Vec::new();
        for (&index, event) in events {
            let Some(desired) = &event.desired else { continue };
            let is_too_soon =
                round.spares_looks() && !round.dns_state(index).is_look_due(round.now);
            if self.is_unknown_name(event) && round.dns_view(index).is_ok() && !is_too_soon {
                let facts = round.dns_facts(index, &desired.values, None);
                lookups.push((index, async move {
                    Some(round.look_once(index, None, facts, deadline).await)
                }));
            }
        }
        self.wait_for_dns(run_lookups(lookups, deadline)).await
    }

    /// Notes whether DNS has a record. Returns whether its updates may resume.
    fn note_presence(&self, index: usize, event: &mut RecordEvent, answers: DnsAnswers) -> bool {
        let key = event.account_rrset_key();
        let Ok(answers) = answers else {
            // The next runs need not wait for DNS.
            let earlier = self.round.dns_state(index);
            let facts = self.round.dns_facts(index, earlier.expected(), None);
            event.dns = Some(facts.judge(&earlier, DnsObservation::Unchanged(&[answers])));
            return false;
        };

        if answers.iter().all(|answer| answer.values.is_empty()) {
            self.note(|state| state.note_refused_record_missing(&key));
            return false;
        }

        self.state().refusal(&key).is_some_and(|refusal| {
            refusal.was_missing
                && refusal.suspension.since.abs_diff(self.round.now) >= MIN_REPEAT_INTERVAL
        })
    }

    fn is_unknown_name(&self, event: &RecordEvent) -> bool {
        let state = self.state();
        let refusal = state.refusal(&event.account_rrset_key());
        event.is_suspended
            && refusal.is_some_and(|refusal| refusal.suspension.class == FaultClass::NoSuchName)
    }
}
