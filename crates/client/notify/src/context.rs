//! What the last update check has shown besides its events. Messages for people need it, for
//! example to say which error has ended. The events cannot carry it, because programs and the
//! history rely on their fields.

use dynflare_core::address::Family;
use dynflare_core::address::has_only_local_addresses;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::{DaemonStatus, EndedFailure, RecordCondition, RecordStatus};
use dynflare_report::words::group;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

/// The circumstances of events.
#[derive(Clone, Debug, Default)]
pub(crate) struct CheckContext {
    pub(crate) is_offline: bool,
    /// Whether the check continues, because a provider has not answered yet, or because unlisted
    /// hostnames are about to follow. People then get all changes in one message.
    pub(crate) awaits_provider: bool,
    /// The addresses that Dynflare had published before the check, and the fixed ones in the
    /// configuration. They are not called new, for example when an overwritten record is restored.
    pub(crate) known_addresses: Arc<BTreeSet<IpAddr>>,
    /// The public addresses that the check has found.
    pub(crate) public_addresses: Vec<IpAddr>,
    /// The records with the addresses that Dynflare had published in them before the check.
    pub(crate) published: Arc<BTreeSet<(RecordIdentity, IpAddr)>>,
    /// The hostnames that have failed in this check, or still wait after an earlier failure.
    pub(crate) failing_hostnames: Arc<BTreeSet<String>>,
    pub(crate) records: BTreeMap<RecordIdentity, RecordContext>,
}

/// The circumstances of one record.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent of each other")]
pub(crate) struct RecordContext {
    pub(crate) ended_failure: Option<EndedFailure>,
    /// Whether it fails, and the user can only wait.
    pub(crate) only_needs_time: bool,
    /// Whether its hostname uses both IPv4 and IPv6.
    pub(crate) is_dual_stack: bool,
    /// Whether any record of its hostname fails, or keeps an address that the machine has lost.
    pub(crate) is_hostname_outdated: bool,
    /// Its address, if it has exactly one, and the target may learn it.
    pub(crate) address: Option<IpAddr>,
    /// Whether the target must not learn its addresses.
    pub(crate) hides_addresses: bool,
}

impl CheckContext {
    pub(crate) fn of(status: &DaemonStatus) -> Self {
        let hostnames = group(status.records.iter().map(|record| (&record.record.name, record)));

        let mut records = BTreeMap::new();
        for (_, siblings) in hostnames {
            let is_dual_stack = uses(&siblings, Family::V4) && uses(&siblings, Family::V6);
            let is_hostname_outdated = siblings.iter().any(|record| is_outdated(record));

            for record in siblings {
                let context = RecordContext {
                    ended_failure: record.ended_failure.clone(),
                    only_needs_time: record.cause.is_some() && record.hint.is_none(),
                    is_dual_stack,
                    is_hostname_outdated,
                    address: only_address(record),
                    hides_addresses: false,
                };
                records.insert(record.record.clone(), context);
            }
        }

        let awaits_provider = status.awaits_unlisted
            || status.records.iter().any(|record| record.unanswered.is_some());
        let answered = status.records.iter().filter(|record| record.unanswered.is_none());
        let failing = answered.filter(|record| record.condition().is_failure());
        Self {
            is_offline: is_offline(status),
            awaits_provider,
            known_addresses: Arc::default(),
            public_addresses: status.addresses.iter().filter_map(|one| one.address).collect(),
            published: Arc::default(),
            failing_hostnames: Arc::new(failing.map(|record| record.record.name.clone()).collect()),
            records,
        }
    }

    /// The part that concerns these events.
    pub(crate) fn for_events(&self, events: &[HistoryEvent]) -> Self {
        let entry =
            |event: &HistoryEvent| Some((event.record.clone()?, self.record(event)?.clone()));
        Self {
            records: events.iter().filter_map(entry).collect(),
            known_addresses: Arc::clone(&self.known_addresses),
            public_addresses: self.public_addresses.clone(),
            published: Arc::clone(&self.published),
            failing_hostnames: Arc::clone(&self.failing_hostnames),
            ..*self
        }
    }

    /// Removes the addresses of the records that fulfil a condition.
    pub(crate) fn hide_addresses(&mut self, is_hidden: impl Fn(&RecordIdentity) -> bool) {
        for (record, context) in &mut self.records {
            if is_hidden(record) {
                context.address = None;
                context.hides_addresses = true;
            }
        }
    }

    /// The new public address of this machine, if that alone explains a change. Any other change
    /// is described with its record, such as a LAN address, or the repair of a foreign value.
    pub(crate) fn new_own_address(&self, event: &HistoryEvent) -> Option<IpAddr> {
        let HistoryEventDetails::Changed { from, to } = &event.details else { return None };
        let known = &self.known_addresses;

        // Without a saved state, the record is the only sign of the previous address.
        let mut replaced = from.iter().flatten().filter_map(|value| value.parse::<IpAddr>().ok());
        let was_overwritten = !known.is_empty() && replaced.any(|old| !known.contains(&old));
        if was_overwritten || has_only_local_addresses(to) {
            return None;
        }
        event.new_address().filter(|address| !known.contains(address))
    }

    /// Whether a change has given a record the address back that it had before someone changed or
    /// deleted it at the provider.
    pub(crate) fn is_restoration(&self, event: &HistoryEvent) -> bool {
        let HistoryEventDetails::Changed { from: Some(_), to } = &event.details else {
            return false;
        };
        let (Some(record), [value]) = (&event.record, to.as_slice()) else { return false };
        let was_published = |address| self.published.contains(&(record.clone(), address));

        // The change of a task is reported by the next check, when its address is already saved.
        event.has_vote() && value.parse().is_ok_and(was_published)
    }

    pub(crate) fn record(&self, event: &HistoryEvent) -> Option<&RecordContext> {
        self.records.get(event.record.as_ref()?)
    }

    pub(crate) fn ended_failure(&self, event: &HistoryEvent) -> Option<&EndedFailure> {
        self.record(event)?.ended_failure.as_ref()
    }
}

/// Whether sources were asked, and none has answered. This includes a machine without a route, such
/// as one whose router has no power.
pub(crate) fn is_offline(status: &DaemonStatus) -> bool {
    !status.addresses.is_empty() && !status.has_source_answer()
}

/// The IP version of an A or AAAA record.
pub(crate) fn family_of(record: &RecordIdentity) -> Option<Family> {
    match record.rtype.as_str() {
        "A" => Some(Family::V4),
        "AAAA" => Some(Family::V6),
        _ => None,
    }
}

/// Whether visitors may get a wrong address from this record.
fn is_outdated(record: &RecordStatus) -> bool {
    use RecordCondition::{AddressGone, EndsSoon, Outdated};

    let condition = record.condition();
    condition.is_failure() || matches!(condition, AddressGone | EndsSoon | Outdated)
}

/// The address of an A or AAAA record, unless it has several.
fn only_address(record: &RecordStatus) -> Option<IpAddr> {
    match record.values.as_deref()? {
        [value] if family_of(&record.record).is_some() => value.parse().ok(),
        _ => None,
    }
}

fn uses(records: &[&RecordStatus], family: Family) -> bool {
    records.iter().any(|record| {
        family_of(&record.record) == Some(family) && record.condition() != RecordCondition::Skipped
    })
}
