//! Collects the facts that [`super::effect`] needs to decide whether an unsaved option matters for
//! a record. For example, `--quorum` only matters if the record's address comes from a vote.

use crate::later_checks::effect::{LaterVote, MarkUsage, OptionFacts};
use crate::later_checks::planned_record::{PlannedRecord, planned_records, writes_comment};
use crate::plan::DnsEffect;
use crate::prepared::PreparedEdit;
use dynflare_config::Settings;
use dynflare_core::address::{Family, Prefix};
use dynflare_core::quorum::check_address;
use dynflare_engine::detection::DetectionReport;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_engine::round::accepted_blocks;
use itertools::Itertools as _;
use std::net::IpAddr;

/// The facts about each planned record. `given` has the options, and `saved` only the file.
pub(super) fn of_plan(
    edit: &PreparedEdit,
    planned: &DnsEffect,
    given: &Settings,
    saved: &Settings,
) -> Vec<OptionFacts> {
    let comparison = OptionComparison { given, saved, local_addresses: local_addresses() };
    let facts = |record: &PlannedRecord<'_>| OptionFacts {
        is_decided: record.is_decided,
        needs_allow: comparison.needs_allow(record),
        needs_deny: comparison.needs_deny(record),
        vote: comparison.later_vote(record),
        mark: mark_usage(record),
    };
    planned_records(edit, planned, given).iter().map(facts).collect()
}

pub(super) fn local_addresses() -> Vec<IpAddr> {
    let snapshot = dynflare_net::interfaces::network_snapshot().unwrap_or_default();
    snapshot.addresses.iter().map(|local| local.address).collect()
}

fn mark_usage(record: &PlannedRecord<'_>) -> MarkUsage {
    if writes_comment(record.event) {
        MarkUsage::Written
    } else if record.has_mark {
        MarkUsage::Read
    } else {
        MarkUsage::Unsupported
    }
}

/// Compares the settings of a change with those of later checks.
struct OptionComparison<'c> {
    given: &'c Settings,
    saved: &'c Settings,
    /// The addresses of this machine, among which an interface source chooses.
    local_addresses: Vec<IpAddr>,
}

impl OptionComparison<'_> {
    fn needs_allow(&self, record: &PlannedRecord<'_>) -> bool {
        let saved_allow = &self.saved.general.allow.value;
        self.changes_addresses(record, saved_allow, &self.given.general.deny.value)
    }

    fn needs_deny(&self, record: &PlannedRecord<'_>) -> bool {
        let saved_deny = &self.saved.general.deny.value;
        self.changes_addresses(record, &self.given.general.allow.value, saved_deny)
            || self.may_have_denied_answers(record.event)
    }

    fn later_vote(&self, record: &PlannedRecord<'_>) -> LaterVote {
        let votes = record.votes().collect_vec();
        let [given_pool, saved_pool] = [self.given, self.saved]
            .map(|settings| settings.pool.value.iter().map(|source| &source.id));

        if votes.is_empty() {
            LaterVote::NotNeeded
        } else if votes.iter().any(|vote| self.may_vote_differently(vote)) {
            LaterVote::MayDiffer
        } else if given_pool.eq(saved_pool) {
            LaterVote::Same
        } else {
            LaterVote::SameFromOtherPool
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
