//! Asks the providers what a change would do to DNS. Nothing is written.

use crate::concerns::{self, ConcernKind, DeletableRecords, NameConcern};
use crate::deletion::{DeletionRequest, describe_remains};
use crate::entries::{ConfigEntries, list_names};
use crate::entry_parts::{EntryEdit, EntryOptions};
use crate::file_edit::FileEdit;
use crate::name_answer::NameAnswer;
use crate::name_change::{self, AnswerChange};
use crate::prepared::{NamedRecord, PreparedEdit};
use crate::preview::{self, NamePreviews};
use crate::returning_names;
use crate::{EditError, broken_aliases};
use dynflare_config::{RecordSelector, RecordSettings};
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::ANSWERING_TYPES;
use dynflare_core::record::{AccountRrSetKey, Record, contains_content};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_engine::round::RoundMode;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::hint::Hint;
use dynflare_report::block::Block;
use std::collections::{BTreeMap, BTreeSet};

/// What a change would do to DNS.
#[derive(Clone, Default)]
pub struct DnsEffect {
    /// The changes and what they mean for visitors, without secrets.
    pub lines: Vec<Block>,
    /// The same changes, by name.
    pub previews: NamePreviews,
    /// Whether an existing record that Dynflare does not manage gets another address.
    pub replaces_address: bool,
    /// Whether a record is deleted.
    pub deletes_records: bool,
    /// The effects on whole names that the user may not expect.
    pub concerns: Vec<NameConcern>,
    /// The hostnames that a wildcard answers for once their records are deleted.
    pub wildcard_fallbacks: Vec<DomainName>,
    pub(super) events: Vec<RecordEvent>,
    /// The records whose saved addresses the update must not restore.
    pub(super) gone_records: Vec<AccountRrSetKey>,
    /// The records that a deleted hostname keeps, because the configuration never had their types.
    pub(super) unlisted_remains: Vec<Record>,
}

impl DnsEffect {
    /// Whether a record is deleted, or gets other values or options.
    pub fn has_changes(&self) -> bool {
        self.deletes_records || self.events.iter().any(|event| event.outcome.is_pending())
    }

    /// Whether a name leads elsewhere afterwards.
    pub fn redirects(&self) -> bool {
        self.concerns.iter().any(|concern| matches!(concern.kind, ConcernKind::Redirects { .. }))
    }

    /// Says why the proxy stays on, although the user has turned it off.
    pub fn remaining_proxy(&self) -> Option<&str> {
        let concern = self.concerns.iter().find(|one| matches!(one.kind, ConcernKind::ProxyStays));
        Some(&concern?.message)
    }

    /// Whether `add` stops the updates of a record.
    pub fn gives_up_record(&self) -> bool {
        self.concerns.iter().any(|concern| matches!(concern.kind, ConcernKind::GivesUpRecord))
    }

    /// Whether a record gets an address beside a value that stands for one of the provider's own
    /// products, such as a website builder. The lines have a warning with that value.
    pub fn adds_beside_other_server(&self) -> bool {
        self.events.iter().any(|event| {
            let RecordOutcome::Pending(_, effect) = &event.outcome else { return false };
            let is_first_address = !effect.added.is_empty() && effect.removed.is_empty();
            is_first_address && !event.provider.non_addresses().is_empty()
        })
    }

    /// Whether it changes further hostnames, or has further concerns, than an earlier plan. The
    /// user already knows that the `agreed` hostnames change.
    pub(crate) fn goes_beyond(&self, earlier: &Self, agreed: &BTreeSet<&DomainName>) -> bool {
        let known: BTreeSet<_> = earlier.concerns.iter().map(|concern| &concern.message).collect();
        self.previews
            .keys()
            .any(|name| !earlier.previews.contains_key(name) && !agreed.contains(name))
            || self.concerns.iter().any(|concern| !known.contains(&concern.message))
    }

    /// Whether the user would see the same as for an earlier plan of the same change.
    pub(crate) fn is_same_as(&self, earlier: &Self) -> bool {
        self.lines == earlier.lines && self.previews == earlier.previews
    }
}

impl PreparedEdit {
    /// Asks the providers what would change. A name that would lose the proxy with a deleted record
    /// gets `proxied=true`. A record that reveals an address is shown as it would be with the user's
    /// consent, for which the [review](crate::review) asks.
    pub async fn plan(&mut self) -> Result<DnsEffect, EditError> {
        let (mut effect, mut changes) = Box::pin(self.plan_records()).await?;
        if self.keep_proxy(&changes)? {
            (effect, changes) = Box::pin(self.plan_records()).await?;
        }

        let state = self.saved_state()?;
        let cleaner = self.draft.settings_without_secrets()?.cleaner();
        for line in changes.iter().filter_map(AnswerChange::line) {
            effect.lines.push(Block::Text(cleaner.clean(&line)));
        }

        let fallbacks = changes.iter().filter(|change| change.falls_back_to_wildcard());
        effect.wildcard_fallbacks = fallbacks.map(|change| change.name().clone()).collect();

        effect.concerns = concerns::find(self, &changes, &effect.events, &state)?;
        if effect.deletes_records {
            effect.concerns.extend(Box::pin(broken_aliases::find(&changes)).await);
        }
        Ok(effect)
    }

    async fn plan_records(&mut self) -> Result<(DnsEffect, Vec<AnswerChange>), EditError> {
        let state = self.saved_state()?;
        let mut effect = DnsEffect::default();
        let mut cleaner = Cleaner::default();

        if self.updates_records() {
            let settings = self.round_settings()?;
            cleaner = settings.cleaner();
            let verdicts = self.take_plan(&settings).await?;
            effect.events =
                verdicts.iter().map(RecordEvent::with_assumed_consent).cloned().collect();
            effect.lines = self.describe(&effect.events, RoundMode::Plan, &settings)?;
            effect.replaces_address =
                effect.events.iter().any(|event| replaces_address(event, &state));
        }

        let mut deletions = Vec::new();
        if let Some(request) = &self.deletion {
            cleaner = request.settings.cleaner();
            deletions = request.read(&effect.events, &state, &self.draft.adapters).await?;
            if !effect.has_changes() {
                // The summary of the round would say that nothing changes.
                effect.lines.retain(|line| matches!(line, Block::Problem(_)));
            }
            effect.lines.extend(request.describe(&deletions, "delete"));
            effect.deletes_records = deletions.iter().any(|deletion| !deletion.deleted.is_empty());
        }

        let mut changes = name_change::find(self, &effect.events, &deletions).await?;
        effect.unlisted_remains = self.unlisted_remains(&changes)?;
        effect.lines.extend(describe_remains(&effect.unlisted_remains, &cleaner));
        effect.gone_records = returning_names::leave_out_gone(&mut changes, &effect.events, &state);
        effect.previews = preview::describe(
            &changes,
            &effect.events,
            &deletions,
            &self.undecided_proxies,
            &cleaner,
        );
        Ok((effect, changes))
    }

    /// What still answers for the hostnames that leave the configuration with their records, apart
    /// from the record sets that the deletion has read.
    fn unlisted_remains(&self, changes: &[AnswerChange]) -> Result<Vec<Record>, EditError> {
        let Some(request) = &self.deletion else { return Ok(Vec::new()) };
        let deleted: BTreeSet<_> = request.places.iter().map(|place| &place.key).collect();
        let settings = self.draft.settings_without_secrets()?;
        let listed: BTreeSet<_> =
            settings.all_records().map(RecordSettings::account_rrset_key).collect();

        let mut remains = Vec::new();
        for change in changes {
            let key = |rtype| change.place.with_type(rtype).key;
            let is_listed = ANSWERING_TYPES.into_iter().any(|rtype| listed.contains(&key(rtype)));
            if !is_listed
                && let Some(after) = &change.after
                && after.has_own_records()
            {
                let records = after.records().into_iter();
                remains.extend(records.filter(|record| !deleted.contains(&key(record.key.rtype))));
            }
        }
        Ok(remains)
    }

    /// Passes the proxy of a deleted record to the entries that stay. Returns whether there are
    /// any.
    fn keep_proxy(&mut self, changes: &[AnswerChange]) -> Result<bool, EditError> {
        let settings = self.draft.settings_without_secrets()?;
        let entries = ConfigEntries::new(&settings);

        let mut edits = BTreeMap::new();
        let mut names = Vec::new();
        for change in changes {
            let is_removed = |rtype| self.removed.contains(&change.place.with_type(rtype).key);
            if !change.loses_proxy() || !ANSWERING_TYPES.into_iter().any(is_removed) {
                continue;
            }

            let selector = RecordSelector::for_addresses(
                Some(&change.place.key.account),
                change.name().as_str(),
            );
            for entry in entries.find(&selector) {
                if entry.record.attributes.proxied == Some(false) {
                    continue;
                }
                edits.extend(
                    entry.edits(EntryEdit::of_options(EntryOptions::from_iter([(
                        "proxied", "true",
                    )]))),
                );
                names.push(entry.label.clone());

                // Without an address, the update would fail. The option then applies once there is
                // one.
                if change.after.as_ref().is_some_and(NameAnswer::has_own_records) {
                    let named = self.named.entry(entry.record.account_rrset_key());
                    named.or_insert_with(NamedRecord::existing).options.push("proxied".to_owned());
                }
            }
        }

        if names.is_empty() {
            return Ok(false);
        }
        self.apply(&FileEdit::ChangeEntries(edits))?;
        self.note_kept_proxy(&names);
        Ok(true)
    }

    pub(super) fn note_kept_proxy(&mut self, names: &[String]) {
        let note = format!(
            "added `proxied=true` to {}, so that the IP address stays hidden",
            list_names(names)
        );
        let note = Hint::from(note);
        if !self.notes.contains(&note) {
            self.notes.push(note);
        }
    }

    /// Also deletes a record of the other family, with exactly the values that the concern names.
    pub(crate) fn delete_other_family(&mut self, concern: &NameConcern) -> Result<(), EditError> {
        let ConcernKind::OtherFamily(Some(DeletableRecords { place, values })) = &concern.kind
        else {
            return Ok(());
        };
        let settings = self.round_settings()?;

        let request = self.deletion.get_or_insert_with(|| DeletionRequest::new(settings));
        request.chosen_values.insert(place.key.clone(), values.clone());
        request.places.push(place.clone());
        Ok(())
    }
}

/// Whether an update replaces a value of another origin.
fn replaces_address(event: &RecordEvent, state: &SavedState) -> bool {
    let RecordOutcome::Pending(_, effect) = &event.outcome else { return false };
    let managed = state.managed_values(&event.account_rrset_key());
    effect.removed.iter().any(|value| !contains_content(event.key.rtype, &managed, value))
}
