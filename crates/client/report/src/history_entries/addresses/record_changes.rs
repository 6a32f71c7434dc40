//! What the change of a record says about the address of the connection.

use crate::history_event::{HistoryEvent, HistoryEventDetails};
use crate::status::{DaemonStatus, RecordStatus};
use dynflare_core::address::is_local_address;
use dynflare_messages::record::RecordIdentity;
use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv6Addr};

/// The change of an A or AAAA record to one address.
pub(super) struct AddressChange<'a> {
    pub(super) event: &'a HistoryEvent,
    pub(super) record: &'a RecordIdentity,
    /// `None` if the record was created, or if its provider cannot list its records.
    pub(super) from: Option<IpAddr>,
    pub(super) to: IpAddr,
    pub(super) is_creation: bool,
    pub(super) is_of_task: bool,
}

impl<'a> AddressChange<'a> {
    /// `None` for any other event.
    pub(super) fn of(event: &'a HistoryEvent, is_of_task: bool) -> Option<Self> {
        let HistoryEventDetails::Changed { from, to } = &event.details else { return None };
        let record = event.record.as_ref().filter(|one| matches!(&*one.rtype, "A" | "AAAA"))?;
        let [to] = to.as_slice() else { return None };

        let replaced = match from.as_deref() {
            None | Some([]) => None,
            Some([from]) => Some(from.parse().ok()?),
            Some(_) => return None,
        };
        Some(Self {
            event,
            record,
            from: replaced,
            to: to.parse().ok()?,
            is_creation: from.as_ref().is_some_and(Vec::is_empty),
            is_of_task,
        })
    }

    /// Whether the connection has got another address than `current`. Several hosts get their
    /// addresses in a new IPv6 network, which is one change.
    pub(super) fn shows_new_address(&self, current: Option<IpAddr>) -> bool {
        let leaves_current = current.is_some() && self.from == current;
        let has_other_network = current.map(network) != Some(network(self.to));

        !is_local_address(self.to)
            && (leaves_current || (has_other_network && !self.event.is_correction))
    }

    /// The replaced address, if the connection has probably had it. A task can replace anything.
    pub(super) fn replaced_public_address(&self) -> Option<IpAddr> {
        self.from.filter(|from| !is_local_address(*from) && !self.is_of_task)
    }
}

/// The records with a fixed address, or with another source than that of the connection.
pub(super) fn unrelated_records(status: &DaemonStatus) -> BTreeSet<&RecordIdentity> {
    let without_source = status.records.iter().filter(|record| record.source.is_none());
    let public_types: BTreeSet<_> = without_source.map(|record| &record.record.rtype).collect();

    let is_unrelated = |RecordStatus { record, source, .. }: &&RecordStatus| {
        let Some(source) = source else { return false };
        source.starts_with("static:") || public_types.contains(&record.rtype)
    };
    status.records.iter().filter(is_unrelated).map(|status| &status.record).collect()
}

/// An IPv4 address, or the /64 network of an IPv6 address.
pub(super) fn network(address: IpAddr) -> IpAddr {
    match address {
        IpAddr::V4(_) => address,
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
    }
}
