//! The rules for retries in `docs/reference/retries.md`, applied to the requests that the providers
//! have received. It says how long a name may wait, and shares no code with the program.

use super::accounts::{Account, Name};
use super::clock::{HOUR, MINUTE, SECOND, Time};
use super::faults::{FaultKind, ProviderFault};
use super::program::Operation;
use super::providers::ProviderRequest;
use std::net::Ipv4Addr;

/// The longest time for which the program waits for an answer.
pub(super) const TIMEOUT: Time = 20 * SECOND;

/// The longest time between two attempts during an outage.
const OUTAGE_WAIT: Time = 5 * MINUTE;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Row {
    Stated(Time),
    Final,
    Rare,
    Outage,
    Frequent,
}

struct Entry {
    request: ProviderRequest,
    /// The address in the request. For a read, the one that the home had.
    address: Ipv4Addr,
    /// Whether this process had not met the fault in an earlier attempt.
    is_first: bool,
}

#[derive(Default)]
pub(super) struct RequestHistory {
    entries: Vec<Entry>,
    process_start: Time,
}

impl RequestHistory {
    pub(super) fn note_request(&mut self, request: ProviderRequest, home_address: Ipv4Addr) {
        let earlier = self.process_start..request.at;
        let is_first = !self
            .requests()
            .any(|other| other.fault == request.fault && earlier.contains(&other.at));
        let address = request.ipv4().unwrap_or(home_address);
        self.entries.push(Entry { request, address, is_first });
    }

    pub(super) fn note_restart(&mut self, now: Time) {
        self.process_start = now;
    }

    fn requests(&self) -> impl Iterator<Item = &ProviderRequest> {
        self.entries.iter().map(|entry| &entry.request)
    }

    /// Whether the provider has clearly accepted an update of this name.
    pub(super) fn has_worked(&self, name: Name) -> bool {
        self.requests().any(|request| {
            let is_accepted = request
                .fault
                .is_none_or(|fault| name.account == Account::NoIp && !fault.affects(name));
            is_accepted && request.names.contains(&name)
        })
    }

    /// The time of the refusal after which the provider must get no request for this name.
    pub(super) fn final_refusal(&self, name: Name) -> Option<Time> {
        let (entry, _) = self.failures(name).find(|(entry, row)| {
            // Credentials that are refused for new names still count for the others.
            let is_for_new_names = !entry.request.names.iter().any(|name| self.has_worked(*name));
            *row == Row::Final && !(is_for_new_names && self.has_worked(name))
        })?;
        Some(entry.request.at)
    }

    /// Until when the table lets this address wait.
    pub(super) fn end_of_wait(&self, name: Name, address: Ipv4Addr, operation: Operation) -> Time {
        let last_update = self.requests().filter(|request| request.names.contains(&name)).last();
        let mut end = last_update.map_or(0, |request| request.at + name.account.minimum_interval());

        let mut first_refusal = None;
        for (entry, row) in self.failures(name) {
            let at = entry.request.at;
            let is_this_address = entry.address == address;
            if is_this_address && !is_outage(&entry.request) {
                first_refusal.get_or_insert(at);
            }

            let refused_for = at - first_refusal.unwrap_or(at);
            let wait = match (row, operation) {
                (Row::Stated(wait), _) => wait,
                _ if !is_this_address => 0,
                (Row::Outage, Operation::Daemon) => TIMEOUT + OUTAGE_WAIT,
                (Row::Outage | Row::Final, _) => 0,
                (_, Operation::Cron) if name.account.is_readable() => 0,
                (Row::Rare, _) => refused_for.clamp(HOUR, 12 * HOUR),
                (Row::Frequent, _) => refused_for.clamp(2 * MINUTE, HOUR),
            };
            end = end.max(at + wait);
        }

        if operation == Operation::Daemon
            && let Some(at) = self.prolonged_outage(name, address)
        {
            end = end.max(at + TIMEOUT + OUTAGE_WAIT);
        }
        end
    }

    /// The time of the attempt after a name's outage, if it has ended with the outage of another
    /// name. To the program, that is the same outage. Only one attempt counts, because the next one
    /// must start with another name.
    fn prolonged_outage(&self, name: Name, address: Ipv4Addr) -> Option<Time> {
        let (last, row) = self.failures(name).last()?;
        if row != Row::Outage || last.address != address {
            return None;
        }

        let is_later = |request: &&ProviderRequest| {
            request.account == name.account && request.at > last.request.at
        };
        self.requests().find(is_later).filter(|next| is_outage(next)).map(|next| next.at)
    }

    /// Whether the last failure of this name was an outage, or the name may be behind one.
    pub(super) fn is_in_outage(&self, name: Name) -> bool {
        let last = self.failures(name).last();
        let since = last.map_or(0, |(entry, _)| entry.request.at);
        last.is_some_and(|(_, row)| row == Row::Outage) || self.has_outage(name.account, since)
    }

    /// Whether a request of the account has met an outage since then. That ends its check.
    pub(super) fn has_outage(&self, account: Account, since: Time) -> bool {
        self.requests()
            .any(|request| request.account == account && request.at >= since && is_outage(request))
    }

    /// The failed requests that count for this name.
    fn failures(&self, name: Name) -> impl Iterator<Item = (&Entry, Row)> {
        self.entries
            .iter()
            .filter(move |entry| has_failed_for(&entry.request, name))
            .filter_map(|entry| Some((entry, self.row(entry.request.fault?, entry.is_first))))
    }

    fn row(&self, fault: ProviderFault, is_first: bool) -> Row {
        let has_worked = || fault.account.names().any(|name| self.has_worked(name));
        match (fault.kind, fault.account) {
            (FaultKind::Wait(wait), _) => Row::Stated(wait),
            (FaultKind::Refusal, Account::Dynv6 | Account::EasyDns) if has_worked() => Row::Rare,
            (FaultKind::Refusal, Account::DuckDns) if !has_worked() => Row::Rare,
            (FaultKind::Refusal, Account::DuckDns) => Row::Frequent,
            (FaultKind::Refusal, account) if !account.is_readable() => Row::Final,
            (FaultKind::Refusal, Account::Cloudflare)
                if fault.name.is_none() && is_first && has_worked() =>
            {
                Row::Outage
            }
            _ if is_outage_fault(fault) => Row::Outage,
            _ => Row::Frequent,
        }
    }
}

/// Whether a request has failed for this name, or in a way that concerns its whole account.
pub(super) fn has_failed_for(request: &ProviderRequest, name: Name) -> bool {
    let Some(fault) = request.fault.filter(|fault| fault.affects(name)) else { return false };
    let is_about_account = match fault.kind {
        FaultKind::Refusal => fault.account != Account::DuckDns,
        FaultKind::NewWording | FaultKind::Maintenance => fault.account.is_readable(),
        _ => true,
    };
    is_about_account || request.names.contains(&name)
}

pub(super) fn is_outage(request: &ProviderRequest) -> bool {
    request.fault.is_some_and(is_outage_fault)
}

pub(super) fn is_outage_fault(fault: ProviderFault) -> bool {
    match fault.kind {
        FaultKind::Slow | FaultKind::Silence | FaultKind::Error(_) => true,
        FaultKind::NewWording | FaultKind::Maintenance => fault.account.is_readable(),
        FaultKind::Refusal
        | FaultKind::BadAddress(..)
        | FaultKind::Block
        | FaultKind::DeletedZone
        | FaultKind::Wait(_) => false,
    }
}
