//! What is stored about a record in addition to its values: its options, and what the status shows
//! about it.

use crate::Timestamp;
use crate::record::{AccountRrSetKey, RecordAttributes};
use crate::saved_state::SavedState;
use crate::saved_state::notice::wording::Wording;
#[cfg(feature = "serde")]
use crate::serialization::is_default;
use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec::Vec;
use core::net::IpAddr;

/// The details of one record set.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct RecordDetails {
    /// The options with which the record was last updated or read. `None` if they are unknown.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub options: Option<RecordAttributes>,
    /// Whether the provider's proxy answers for the record.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub proxied: bool,
    /// The source that the record names. `None` if it has the public address.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub source: Option<String>,
    /// Whether the record needs no value, because this machine has no address for it.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub skipped: bool,
    /// Whether the record is left out, because its hostname keeps only the other IP version.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub omitted: bool,
    /// The addresses that the record was not allowed to reveal. The proxied sites can keep one of
    /// them after this machine's address has changed.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub hidden: BTreeSet<IpAddr>,
    /// While the record fails: the values that were last read at the provider.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub values: Option<Vec<String>>,
    /// While the record fails, and cannot be read at the provider: the last look at DNS.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub dns_look: Option<DnsLook>,
    /// While an A or AAAA record fails: the addresses that it should have, if they are known.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub desired: Vec<String>,
    /// While the record fails: what the user can do.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub hint: Option<String>,
    /// The current warnings.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub warnings: Vec<RecordWarning>,
    /// When the user was last notified that a change must wait.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub delay_notified: Option<Timestamp>,
}

impl RecordDetails {
    /// Whether the last round has skipped the record, or left it out.
    pub fn needs_no_value(&self) -> bool {
        self.skipped || self.omitted
    }

    /// The values that were last seen during the record's failure, at the provider or in DNS.
    pub fn seen_values(&self) -> Option<&[String]> {
        let in_dns = self.dns_look.as_ref().and_then(|look| look.values.as_deref());
        in_dns.or(self.values.as_deref())
    }
}

/// What the name servers have returned for a failing record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct DnsLook {
    /// When they were asked. Further looks within the hour do not change this.
    pub at: Timestamp,
    /// The last answer that has shown the record's values.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub values: Option<Vec<String>>,
}

/// Something that the user should know about a record, although its update did not fail.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct RecordWarning {
    /// What was found, in one line and without secrets.
    pub cause: String,
    /// What the user can do.
    pub hint: Option<String>,
    /// Whether DNS differs from what the user asked for. The record is then not up to date.
    pub differs: bool,
}

/// Values of others that a record set had next to the managed ones.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct UnmanagedValues {
    values: Vec<String>,
}

impl SavedState {
    /// The values of others that a record set had next to the managed ones.
    pub fn unmanaged_values(&self, key: &AccountRrSetKey) -> &[String] {
        self.shared.unmanaged.get(key).map_or(&[], |unmanaged| &unmanaged.values)
    }

    /// Replaces them.
    pub fn note_unmanaged(&mut self, key: &AccountRrSetKey, values: Vec<String>) {
        self.shared.unmanaged.remove(key);
        if !values.is_empty() {
            self.shared.unmanaged.insert(key.clone(), UnmanagedValues { values });
        }
    }

    /// The details of a record set.
    pub fn details(&self, key: &AccountRrSetKey) -> Option<&RecordDetails> {
        self.shared.details.get(key)
    }

    /// The same, for changing them.
    pub fn details_mut(&mut self, key: &AccountRrSetKey) -> &mut RecordDetails {
        self.shared.details.entry(key.clone()).or_default()
    }

    /// The addresses that an A or AAAA record last had, as far as Dynflare knows.
    pub fn last_known_values(&self, key: &AccountRrSetKey) -> Option<&[String]> {
        self.details(key).and_then(RecordDetails::seen_values).or(self.published(key))
    }

    /// Whether this version has written all saved warnings of a record set.
    pub fn has_current_wording(&self, key: &AccountRrSetKey) -> bool {
        self.shared.wordings.get(key).is_some_and(Wording::is_current)
    }

    /// Replaces the warnings of a record set by some that this version has written.
    pub fn note_warnings(&mut self, key: &AccountRrSetKey, warnings: Vec<RecordWarning>) {
        if warnings.is_empty() {
            self.shared.wordings.remove(key);
        } else {
            self.shared.wordings.insert(key.clone(), Wording::current());
        }
        self.details_mut(key).warnings = warnings;
    }

    /// The details of all record sets, in order.
    pub fn all_details(&self) -> impl Iterator<Item = (&AccountRrSetKey, &RecordDetails)> {
        self.shared.details.iter()
    }

    /// Notes the configured options, so that a later run can see which of them the user has
    /// changed.
    ///
    /// `proxied=false` is remembered even if the option is missing now. Otherwise, a single run
    /// without options would make it look new to the service, which would turn off a proxy that was
    /// turned on at the provider.
    pub fn note_options(&mut self, key: &AccountRrSetKey, options: &RecordAttributes) {
        let saved = &mut self.details_mut(key).options;
        let proxy_off = saved.as_ref().and_then(|saved| saved.proxied).filter(|proxied| !proxied);
        *saved =
            Some(RecordAttributes { proxied: options.proxied.or(proxy_off), ..options.clone() });
    }
}
