//! The accounts, keys and secondary name servers, and what each may do.

use crate::name_pattern::NamePattern;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_net::secret::Secret;
use dynflare_record_data::TsigAlgorithm;
use std::net::SocketAddr;

/// An account of the update endpoint.
#[derive(Clone, Debug)]
pub struct UpdateAccountOptions {
    /// The hash of its password.
    pub password: Option<Secret>,
    /// The hash of its token.
    pub token: Option<Secret>,
    /// The names it may update.
    pub names: Vec<NamePattern>,
    /// The types it may update.
    pub types: Vec<RecordType>,
}

/// A key that signs DNS messages.
#[derive(Clone, Debug)]
pub struct DnsKeyOptions {
    /// The key.
    pub key: DnsKey,
    /// The names it may update, or none if it only transfers zones.
    pub names: Vec<NamePattern>,
    /// The types it may update. An empty list means all types.
    pub types: Vec<RecordType>,
    /// Whether it may transfer zones.
    pub transfer: bool,
}

/// A secondary name server.
#[derive(Clone, Debug)]
pub struct ServeSecondarySettings {
    /// The address for notifications about changes (NOTIFY).
    pub address: SocketAddr,
    /// The table of the key that signs the messages in both directions.
    pub key: Option<String>,
}

/// A TSIG key.
#[derive(Clone, derive_more::Debug)]
pub struct DnsKey {
    /// The name by which both sides refer to it.
    pub name: DomainName,
    /// The algorithm of its signatures.
    pub algorithm: TsigAlgorithm,
    /// The secret, which is not empty.
    #[debug(skip)]
    pub secret: Vec<u8>,
}
