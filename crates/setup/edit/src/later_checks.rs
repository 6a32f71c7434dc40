//! Finds out whether later checks would undo a change, because they have other settings.
//!
//! The answer follows from the plan. A second round with their settings would be more exact, but
//! it would ask the services that `--source` or `--privacy` are meant to avoid.

pub mod daemon;

use crate::draft::ConfigDraft;
use crate::later_checks::daemon::DaemonOptions;
use crate::plan::DnsEffect;
use crate::prepared::PreparedEdit;
use dynflare_config::{DECIDING_SETTINGS, RecordSettings, SecretsToRead, Settings, load_text};
use dynflare_core::address::{Family, Prefix};
use dynflare_core::plan::RecordChange;
use dynflare_core::quorum::check_address;
use dynflare_engine::detection::DetectionReport;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_engine::round::accepted_blocks;
use dynflare_provider::registry::AttributeKind;
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::net::IpAddr;

/// What it means for a change that later checks lack an option.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum OptionEffect {
    /// The change is the same without it.
    Unused,
    /// The change may need it, but later checks keep the result.
    Harmless,
    /// Later checks may write other values, or none.
    Contradicted,
}

/// A planned record.
struct PlannedRecord<'p> {
    settings: &'p RecordSettings,
    event: &'p RecordEvent,
    /// Whether this change decides its values: they change, or checks have not written them so far.
    is_decided: bool,
    /// Whether its provider has comments, which contain the mark of the owner.
    has_mark: bool,
}

/// Compares the settings of a change with those of later checks.
struct OptionComparison<'c> {
    given: &'c Settings,
    saved: &'c Settings,
    /// The addresses of this machine, among which an interface source chooses.
    local_addresses: Vec<IpAddr>,
}

/// The effect of each option that neither the configuration nor a running daemon has, by the key
/// of its setting.
pub fn unsaved_options(
    edit: &PreparedEdit,
    planned: &DnsEffect,
    daemon: &DaemonOptions,
) -> Vec<(&'static str, OptionEffect)> {
    let arguments = &edit.draft.arguments;
    let mut keys: Vec<&str> = DECIDING_SETTINGS.into();
    keys.retain(|key| arguments.values().any(|(given, _)| given == *key));
    if keys.is_empty() {
        return Vec::new();
    }
    let Ok(given) = edit.draft.settings_without_secrets() else { return Vec::new() };

    let mut draft = edit.draft.clone();
    draft.arguments = arguments.only_file();
    let saved = draft.load(SecretsToRead::None).ok().map(|(saved, _)| saved);

    let values = given.deciding_values();
    let later = [saved.as_ref().map(Settings::deciding_values), daemon.values().cloned()];
    keys.retain(|key| later.iter().flatten().all(|later| later.get(*key) != values.get(*key)));

    // If the file has needed the options before, the checks have them. Otherwise, none would work.
    let Some(saved) = &saved else {
        if !draft.is_new() && !was_valid(&draft) {
            return Vec::new();
        }
        return keys.into_iter().map(|key| (key, OptionEffect::Contradicted)).collect();
    };

    let comparison = OptionComparison { given: &given, saved, local_addresses: local_addresses() };
    let records = planned_records(edit, planned, &given);

    let effect_of = |key| {
        let effects = records.iter().map(|record| comparison.effect(key, record));
        effects.max().unwrap_or(OptionEffect::Unused)
    };
    keys.into_iter().map(|key| (key, effect_of(key))).collect()
}

fn local_addresses() -> Vec<IpAddr> {
    let snapshot = dynflare_net::interfaces::network_snapshot().unwrap_or_default();
    snapshot.addresses.iter().map(|local| local.address).collect()
}

fn was_valid(draft: &ConfigDraft) -> bool {
    let file = (draft.path.as_path(), &*draft.previous_text());
    load_text(&draft.environment, &draft.arguments, file, SecretsToRead::None).is_ok()
}

fn planned_records<'p>(
    edit: &PreparedEdit,
    planned: &'p DnsEffect,
    given: &'p Settings,
) -> Vec<PlannedRecord<'p>> {
    let by_key: BTreeMap<_, _> =
        given.records.iter().map(|record| (record.account_rrset_key(), record)).collect();

    let mut records = Vec::new();
    for event in planned.events.iter().filter(|event| !event.outcome.is_absent()) {
        let key = event.account_rrset_key();
        let Some(settings) = by_key.get(&key) else { continue };

        let is_new = edit.named.get(&key).is_some_and(|named| !named.keeps_values);
        let provider = edit.draft.provider_of(&settings.account);
        let has_mark = provider.is_some_and(|provider| provider.supports(AttributeKind::Comment));
        records.push(PlannedRecord {
            settings,
            event,
            is_decided: is_new || gets_values(event),
            has_mark,
        });
    }
    records
}

impl PlannedRecord<'_> {
    /// The detections of the public address.
    fn votes(&self) -> impl Iterator<Item = &DetectionReport> {
        self.event.detections.iter().map(AsRef::as_ref).filter(|vote| vote.named_source.is_none())
    }
}

impl OptionComparison<'_> {
    fn effect(&self, key: &str, record: &PlannedRecord<'_>) -> OptionEffect {
        let (given, saved) = (&self.given.general, &self.saved.general);
        let has_vote = record.votes().next().is_some();

        let (is_used, changes_result) = match key {
            "allow" => {
                let is_used = self.changes_addresses(record, &saved.allow.value, &given.deny.value);
                (is_used, is_used)
            }
            "deny" => {
                let is_used = self.changes_addresses(record, &given.allow.value, &saved.deny.value)
                    || self.may_have_denied_answers(record.event);
                (is_used, is_used)
            }
            "owner" if writes_comment(record.event) => return OptionEffect::Contradicted,
            "owner" => (record.has_mark, true),
            "pool" | "panel" | "quorum" | "rule" => {
                (has_vote, record.votes().any(|vote| self.may_vote_differently(vote)))
            }
            "privacy" => {
                let [given, saved] = [self.given, self.saved]
                    .map(|settings| settings.pool.value.iter().map(|source| &source.id));
                let may_differ = record.votes().any(|vote| self.may_vote_differently(vote));
                (has_vote, given.ne(saved) || may_differ)
            }
            _ => (true, true),
        };

        match (is_used, changes_result && record.is_decided) {
            (false, _) => OptionEffect::Unused,
            (true, false) => OptionEffect::Harmless,
            (true, true) => OptionEffect::Contradicted,
        }
    }

    /// Whether these blocks judge a possible address of the record differently than the given ones.
    fn changes_addresses(
        &self,
        PlannedRecord { settings, event, .. }: &PlannedRecord<'_>,
        allow: &[Prefix],
        deny: &[Prefix],
    ) -> bool {
        let mut addresses: Vec<IpAddr> =
            event.desired_values().iter().filter_map(|value| value.parse().ok()).collect();
        for vote in &event.detections {
            addresses.extend(vote.address());
            if vote.sources.iter().any(|source| source.kind() == "interface") {
                let local = self.local_addresses.iter();
                addresses.extend(local.filter(|local| Family::of(**local) == vote.family()));
            }
        }

        let of_source = settings.source.iter().flat_map(accepted_blocks).collect_vec();
        let accepts = |address, allow: &[Prefix], deny| {
            check_address(address, &[allow, &of_source].concat(), deny).is_ok()
        };
        let given = &self.given.general;
        addresses.into_iter().any(|address| {
            accepts(address, allow, deny) != accepts(address, &given.allow.value, &given.deny.value)
        })
    }

    /// A vote does not keep the addresses that it has refused.
    fn may_have_denied_answers(&self, event: &RecordEvent) -> bool {
        let RecordOutcome::NotAgreed(family) = event.outcome else { return false };
        self.given.general.deny.value.iter().any(|block| Family::of(block.address()) == family)
    }

    /// Whether a result without the saved quorum comes from other sources, or was not unanimous.
    fn may_vote_differently(&self, vote: &DetectionReport) -> bool {
        let verdict = vote.verdict();
        let is_saved = |id: &str| self.saved.pool.value.iter().any(|source| source.id == id);
        let agreeing = verdict.agreeing().map(|ballot| &vote.source(ballot.source).id);
        let from_saved = agreeing.filter(|id| is_saved(id)).count();

        let is_clear = from_saved == verdict.ballots.len()
            && verdict.failed.is_empty()
            && verdict.late.is_empty();
        vote.has_result() && from_saved < self.saved.rules.quorum() && !is_clear
    }
}

fn gets_values(event: &RecordEvent) -> bool {
    matches!(&event.outcome, RecordOutcome::Pending(_, effect) if !effect.added.is_empty())
}

/// The comment contains the mark of the owner.
fn writes_comment(event: &RecordEvent) -> bool {
    let RecordOutcome::Pending(steps, _) = &event.outcome else { return false };
    steps.changes().iter().any(|change| match change {
        RecordChange::Create { attributes, .. } | RecordChange::Update { attributes, .. } => {
            attributes.comment.is_some()
        }
        RecordChange::Delete { .. } => false,
    })
}
