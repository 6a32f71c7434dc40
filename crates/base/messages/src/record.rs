//! The record that a message is about.

use crate::step::HintStep;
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

/// What the user can change so that an AAAA record no longer fails without IPv6. Records only share
/// a message if they have the same hint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ipv6Remedy {
    /// Join the separate entries for A and AAAA, which makes IPv6 optional.
    JoinEntries(HintStep),
    /// Only publish IPv4, by changing the variable with the records.
    ChangeVariable(HintStep),
}
