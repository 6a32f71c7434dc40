//! The record that a message is about.

use derive_more::Display;
use dynflare_core::record::AccountRrSetKey;
use serde::{Deserialize, Serialize};

/// A record as identified in events.
#[derive(
    Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Display, Serialize, Deserialize,
)]
#[display("{name} {rtype} at {account}")]
pub struct RecordIdentity {
    /// The account name in the configuration.
    pub account: String,
    /// The absolute name without a trailing dot.
    pub name: String,
    /// The record type: `A`, `AAAA`, `TXT` and so on.
    #[serde(rename = "type")]
    pub rtype: String,
}

impl RecordIdentity {
    /// The record without its account: `home.example.org A`.
    pub fn name_and_type(&self) -> String {
        format!("{} {}", self.name, self.rtype)
    }
}

impl From<&AccountRrSetKey> for RecordIdentity {
    fn from(AccountRrSetKey { account, key }: &AccountRrSetKey) -> Self {
        Self { account: account.clone(), name: key.name.to_string(), rtype: key.rtype.to_string() }
    }
}

/// How many names of a configuration have separate entries for A and AAAA that could be one. Their
/// records only share a message if its hint names none of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JoinableNames {
    /// Only this name.
    One,
    /// This name and others.
    Several,
}
