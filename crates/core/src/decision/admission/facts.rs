//! What the verdict about a hostname's record depends on, apart from the rest of its zone.

use crate::address::{Family, Prefix};
use crate::decision::app_names::CoveringWildcard;
use crate::desired::RecordTemplate;
use crate::name::DomainName;
use crate::record::Record;
use crate::record::zone::PlannedAddresses;
use crate::saved_state::SavedState;
use crate::saved_state::left_name::LeftName;
use alloc::string::String;
use alloc::vec::Vec;
use core::net::IpAddr;

/// The facts about the A or the AAAA record of a hostname.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "these facts are independent of each other")]
pub struct HostnameFacts<'a> {
    /// The account.
    pub account: &'a str,
    /// The settings of the record.
    pub template: &'a RecordTemplate,
    /// Who asks for the hostname.
    pub role: HostnameRole<'a>,
    /// Whether the user has listed the hostname without a type.
    pub has_automatic_types: bool,
    /// Whether the configuration also has the hostname's record of the other family.
    pub has_other_type: bool,
    /// Its source and its uplinks. Records with the same origin get the same address. It is empty
    /// for the machine's usual public address.
    pub origin: &'a str,
    /// Whether it names a source, which may have a private address of only one family.
    pub has_named_source: bool,
    /// Whether the provider has a proxy.
    pub can_be_proxied: bool,
    /// The special blocks that the user has declared to be public.
    pub allowed: &'a [Prefix],
    /// What the saved state knew when the records were listed.
    pub history: &'a RecordHistory,
    /// The address that the record should have.
    pub address: &'a HostAddress,
    /// That of the hostname's record of the other family.
    pub other_address: &'a HostAddress,
    /// The alias or the addresses that the hostname has. `None` if they could not be read.
    pub records: Option<&'a [Record]>,
    /// The wildcard that answers if the hostname has no records.
    pub wildcard: WildcardFact<'a>,
    /// What the update would do if the record were admitted. `None` until it has been planned.
    pub update: Option<&'a PlannedAddresses>,
    /// The addresses of the round's other zones. Two sources can give the same one.
    pub detected: &'a [OriginAddress],
}

/// An address that a round has detected.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct OriginAddress {
    /// See [`HostnameFacts::origin`].
    pub origin: String,
    /// The address.
    pub address: IpAddr,
}

/// Who asks for a hostname.
#[derive(Clone, Copy, Debug)]
pub enum HostnameRole<'a> {
    /// The user has listed it, or a client of `dynflare serve` requests it.
    Listed,
    /// An app. Contains the saved state from the time of the listing: once the A record is written,
    /// a later state no longer knows its listed value, and the hostname would look foreign.
    App(&'a SavedState),
}

/// What is known about a hostname's address of one family.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostAddress {
    /// The values that its record should have.
    Known(Vec<String>),
    /// It certainly has none.
    Absent,
    /// The detection is still running.
    Pending,
    /// The detection has failed.
    Unknown,
}

/// What is known about the wildcard above a hostname.
#[derive(Clone, Copy, Debug)]
pub enum WildcardFact<'a> {
    /// It has not been read, or that has failed.
    Unread,
    /// There is none.
    Absent,
    /// This one would answer for the hostname.
    Found(&'a CoveringWildcard),
}

/// What the saved state knows about a record.
#[derive(Clone, Debug, Default)]
pub struct RecordHistory {
    /// Whether Dynflare has ever published it.
    pub was_published: bool,
    /// The same for the hostname's record of the other family.
    pub other_was_published: bool,
    /// See [`SavedState::was_direct`].
    pub was_direct: bool,
    /// The values that Dynflare has created in the record of the other family.
    pub other_created: Vec<String>,
    /// Why an earlier round has left it out.
    pub omission: Option<LeftName>,
}

impl HostAddress {
    /// The values. There are none unless the address is known.
    pub fn values(&self) -> &[String] {
        if let Self::Known(values) = self { values } else { &[] }
    }

    /// Whether the record has values.
    pub fn is_known(&self) -> bool {
        matches!(self, Self::Known(_))
    }
}

impl<'a> HostnameFacts<'a> {
    /// The hostname.
    pub fn name(&self) -> &'a DomainName {
        &self.template.key().name
    }

    /// The family of the record.
    pub fn family(&self) -> Family {
        self.template.key().rtype.family().expect("invariant: it is an A or AAAA record")
    }

    /// The hostname's address of a family.
    pub fn address_of(&self, family: Family) -> &'a HostAddress {
        if family == self.family() { self.address } else { self.other_address }
    }

    /// The option `proxied`, if it is `true` or `false`.
    pub(super) fn proxy_option(&self) -> Option<bool> {
        self.template.empty_rrset().attributes.proxied
    }
}
