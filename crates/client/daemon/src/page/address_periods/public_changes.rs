//! Selects the changes that concern the connection's public addresses.
//!
//! A hostname for the LAN gets 192.168.1.2 from an interface, and another one has the fixed address
//! of a rented server. On the timeline, both would look like addresses of the connection.

use crate::page::PageContent;
use crate::page::tasks::find_tasks;
use dynflare_core::address::is_local_address;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::DaemonStatus;
use std::collections::{BTreeMap, BTreeSet};
use std::ptr;

/// Why a record was changed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ChangeReason {
    /// A check has found another address.
    Check,
    /// A check has replaced an address that this machine is not known to have had.
    Correction,
    /// The user has changed the configuration.
    Task,
}

/// The change of an A or AAAA record. Times are in seconds since 1970-01-01 UTC.
pub(super) struct AddressChange<'a> {
    pub(super) record: &'a RecordIdentity,
    /// `None` if the provider cannot list its records.
    pub(super) from: Option<&'a [String]>,
    /// `None` if the record no longer has a public address.
    pub(super) to: Option<&'a str>,
    pub(super) at: u64,
    pub(super) reason: ChangeReason,
    /// Until when the record is known to have been in use.
    pub(super) in_use_until: u64,
}

impl<'a> AddressChange<'a> {
    pub(super) fn replaced(&self) -> Option<&'a str> {
        self.from?.first().map(String::as_str)
    }
}

/// What is needed to read the changes of a page.
pub(super) struct PublicChanges<'a> {
    /// The records that have another address than the connection's.
    unrelated: BTreeSet<&'a RecordIdentity>,
    /// The user can allow a private address as the public one, for example in a company's network.
    has_private_connection: bool,
    of_tasks: BTreeSet<*const HistoryEvent>,
    last_uses: BTreeMap<&'a RecordIdentity, u64>,
}

impl<'a> PublicChanges<'a> {
    pub(super) fn new(page: PageContent<'a>) -> Self {
        let PageContent { events, status, .. } = page;

        let mut last_uses = BTreeMap::new();
        last_uses.extend(events.iter().filter_map(|one| Some((one.record.as_ref()?, one.at))));
        last_uses.extend(status.records.iter().map(|record| (&record.record, u64::MAX)));

        let mut addresses = status.addresses.iter().filter_map(|status| status.address);
        let of_tasks = find_tasks(events).into_iter().flat_map(|task| task.changes);
        Self {
            unrelated: unrelated_records(status),
            has_private_connection: addresses.any(is_local_address),
            of_tasks: of_tasks.map(ptr::from_ref).collect(),
            last_uses,
        }
    }

    /// The change, if the event is one of an A or AAAA record.
    pub(super) fn read(&self, event: &'a HistoryEvent) -> Option<AddressChange<'a>> {
        let HistoryEventDetails::Changed { from, to } = &event.details else { return None };
        let record = event.record.as_ref()?;
        if !matches!(record.rtype.as_str(), "A" | "AAAA") {
            return None;
        }

        let reason = if self.of_tasks.contains(&ptr::from_ref(event)) {
            ChangeReason::Task
        } else if event.is_correction || from.iter().flatten().any(|old| self.is_local(old)) {
            ChangeReason::Correction
        } else {
            ChangeReason::Check
        };
        let is_public = |to: &&str| !self.unrelated.contains(record) && !self.is_local(to);

        Some(AddressChange {
            record,
            from: from.as_deref(),
            to: to.first().map(String::as_str).filter(is_public),
            at: event.at,
            reason,
            in_use_until: self.last_uses.get(record).copied().unwrap_or_default(),
        })
    }

    /// The history does not say which source a record had at the time, but a local address shows
    /// that it was not the connection.
    fn is_local(&self, address: &str) -> bool {
        !self.has_private_connection && address.parse().is_ok_and(is_local_address)
    }
}

/// The records with a source of their own. If all records of a type have one, such as the WAN
/// interface of a router, those sources stand for the connection, unless they are fixed.
fn unrelated_records(status: &DaemonStatus) -> BTreeSet<&RecordIdentity> {
    let without_source = status.records.iter().filter(|record| record.source.is_none());
    let public_types: BTreeSet<_> = without_source.map(|record| &record.record.rtype).collect();

    let mut unrelated = BTreeSet::new();
    for record in &status.records {
        let Some(source) = &record.source else { continue };
        if source.starts_with("static:") || public_types.contains(&record.record.rtype) {
            unrelated.insert(&record.record);
        }
    }
    unrelated
}
