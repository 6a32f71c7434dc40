//! The ways in which a provider can fail.

use super::accounts::{Account, Name};
use super::clock::Time;
use std::net::IpAddr;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FaultKind {
    /// The provider refuses the name, or the credentials.
    Refusal,
    /// It refuses the updates with certain addresses, with this reply. Duck DNS only has `KO`.
    BadAddress(RefusedAddresses, &'static str),
    /// Cloudflare blocks the machine.
    Block,
    /// The zone is gone from Cloudflare and from DNS. It returns with its records.
    DeletedZone,
    /// The provider asks to wait for this time.
    Wait(Time),
    /// It applies an update, but does not answer before the timeout.
    Slow,
    /// It applies an update, and answers with unknown text.
    NewWording,
    /// It ignores a request, and answers with unknown text.
    Maintenance,
    /// It ignores a request, and answers with this status.
    Error(u16),
    /// It ignores a request, and does not answer.
    Silence,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RefusedAddresses {
    Ipv6,
    /// Both families in one request.
    Two,
    Only(IpAddr),
}

impl FaultKind {
    /// Whether a request with these addresses can meet it.
    pub(super) fn concerns(self, addresses: &[IpAddr]) -> bool {
        let Self::BadAddress(refused, _) = self else { return true };
        match refused {
            RefusedAddresses::Ipv6 => addresses.iter().any(IpAddr::is_ipv6),
            RefusedAddresses::Two => addresses.len() > 1,
            RefusedAddresses::Only(address) => addresses.contains(&address),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ProviderFault {
    pub(super) account: Account,
    /// `None` for the whole account.
    pub(super) name: Option<Name>,
    pub(super) kind: FaultKind,
    pub(super) start: Time,
    pub(super) end: Time,
}

impl ProviderFault {
    pub(super) fn affects(&self, name: Name) -> bool {
        self.account == name.account && self.name.is_none_or(|own| own == name)
    }

    pub(super) fn is_active(&self, time: Time) -> bool {
        (self.start..self.end).contains(&time)
    }
}
