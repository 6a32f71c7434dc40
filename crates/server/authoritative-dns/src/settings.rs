//! Settings of the name server: zones, keys, and where it stores changes.

use crate::tsig::TsigHmacKey;
use dynflare_core::address::Prefix;
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSet;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

/// All settings of a name server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NameServerSettings {
    /// The zones that it answers for.
    pub zones: Vec<ServedZoneSettings>,
    /// The keys that can change or transfer zones (RFC 8945).
    pub keys: Vec<KeySettings>,
    /// Where changes are stored.
    pub store: StorageLocation,
}

/// Where changes are stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StorageLocation {
    /// Only in memory: changes are lost when the program ends.
    Memory,
    /// In this file, which is created if it does not exist. A lock file with `.lock` appended to
    /// the name is created next to it.
    File(PathBuf),
}

/// One zone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServedZoneSettings {
    /// Its name.
    pub name: DomainName,
    /// Its SOA record, except for the serial number.
    pub soa: Soa,
    /// Its NS records.
    pub servers: Vec<DomainName>,
    /// Sets that the settings define, such as the addresses of the zone's own name servers. They
    /// are written each time the settings are applied. An empty set deletes one that earlier
    /// settings defined.
    pub fixed: Vec<RrSet>,
    /// Initial sets of a new zone. Ignored if the store already contains the zone.
    pub initial: Vec<RrSet>,
    /// The clients that can transfer the zone. All others are refused.
    pub transfer: Vec<TransferPermission>,
    /// The serial number of a zone that is not in the store. `None` uses the seconds since 1970, so
    /// that a zone that had to be recreated is newer than the copies of its secondaries.
    pub first_serial: Option<u32>,
}

/// The fields of an SOA record (RFC 1035 §3.3.13), except for the serial number. Times are in
/// seconds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Soa {
    /// The primary name server.
    pub primary: DomainName,
    /// The mailbox of the person responsible for the zone, with a dot instead of the `@`.
    pub contact: DomainName,
    /// How often secondaries check for changes.
    pub refresh: u32,
    /// How soon secondaries check again after a failure.
    pub retry: u32,
    /// After how long without an answer secondaries discard the zone.
    pub expire: u32,
    /// For how long negative answers can be cached (RFC 2308 §4).
    pub minimum: u32,
    /// The TTL of the SOA and the NS records.
    pub ttl: u32,
}

/// Permits zone transfers. If both conditions are given, a request must meet both.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransferPermission {
    /// The key with which the request must be signed.
    pub key: Option<DomainName>,
    /// The network from which the request must come.
    pub from: Option<Prefix>,
}

/// A server that transfers zones from this one and is notified of changes.
#[derive(Clone, Debug)]
pub struct SecondaryServer {
    /// Its address.
    pub address: SocketAddr,
    /// The zones for which it is notified.
    pub zones: Vec<DomainName>,
    /// The key that signs the notifications.
    pub key: Option<TsigHmacKey>,
}

/// A key and what it can change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeySettings {
    /// Name, algorithm and secret.
    pub key: TsigHmacKey,
    /// What the key can change. A key without grants can still sign queries, and transfers where
    /// permitted.
    pub grants: Vec<DnsUpdateGrant>,
}

/// Names and types that a key can change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DnsUpdateGrant {
    /// The names.
    pub names: NameMatcher,
    /// The types, by their codes. `None` permits all types except those that the zone depends on
    /// (SOA, NS and DNSSEC types). Types whose data cannot be validated can then be deleted, but
    /// not added.
    pub types: Option<Vec<u16>>,
}

/// Selects names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NameMatcher {
    /// Exactly this name.
    Exactly(DomainName),
    /// The names below `above`, but not `above` itself, and none of those in `except`.
    Below {
        /// The name above the selected ones.
        above: DomainName,
        /// Excluded names. A key can change them only through an `Exactly` grant.
        except: Vec<DomainName>,
    },
    /// This name and all names below it.
    Within(DomainName),
}

/// Why a name server cannot be opened or reconfigured.
#[derive(Debug, thiserror::Error)]
pub enum NameServerSetupError {
    /// A zone is given twice.
    #[error("the zone {0} is given twice")]
    DuplicateZone(DomainName),
    /// A key is given twice.
    #[error("the key {0} is given twice")]
    DuplicateKey(String),
    /// A set is outside its zone, or its values are invalid.
    #[error("the zone {zone} cannot contain {rrset}: {reason}")]
    InvalidRrSet {
        /// The zone.
        zone: DomainName,
        /// Name and type.
        rrset: String,
        /// The reason, as a clause.
        reason: String,
    },
    /// The store cannot be used at the moment.
    #[error("the store {} {reason}", .path.display())]
    Store {
        /// The path of the store.
        path: PathBuf,
        /// The problem, as the rest of the sentence.
        reason: String,
    },
    /// The store cannot be used, and trying again does not help: a newer version of the program has
    /// written it, it is damaged, or it is another kind of file. It was not changed.
    #[error("the store {} {reason}", .path.display())]
    InvalidStore {
        /// The path of the store.
        path: PathBuf,
        /// The problem, as the rest of the sentence.
        reason: String,
    },
    /// The commit thread could not be started, or has ended.
    #[error("the thread that writes changes is not running: {0}")]
    Thread(std::io::Error),
}

impl ServedZoneSettings {
    /// A zone with one name server and no secondaries. The times suit names whose addresses change
    /// often.
    pub fn new(name: DomainName, primary: DomainName) -> Self {
        let contact =
            DomainName::parse(&format!("hostmaster.{name}")).unwrap_or_else(|_| name.clone());
        let soa = Soa {
            primary: primary.clone(),
            contact,
            refresh: 3600,
            retry: 600,
            expire: 1_209_600,
            minimum: 60,
            ttl: 3600,
        };
        Self {
            name,
            soa,
            servers: vec![primary],
            fixed: Vec::new(),
            initial: Vec::new(),
            transfer: Vec::new(),
            first_serial: None,
        }
    }
}

impl TransferPermission {
    /// Whether a request from this address, signed with this key or unsigned, is permitted.
    pub(crate) fn is_permitted(&self, from: IpAddr, signed: Option<&DomainName>) -> bool {
        let key = self.key.as_ref().is_none_or(|key| signed == Some(key));
        let address = self.from.is_none_or(|prefix| prefix.contains(from.to_canonical()));
        // A permission without conditions would by mistake permit everyone, so it permits no one.
        key && address && (self.key.is_some() || self.from.is_some())
    }
}
