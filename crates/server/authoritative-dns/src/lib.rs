//! Dynflare's embedded authoritative name server.
//!
//! [`NameServer`] receives a request in wire form and returns the answer in wire form. It owns the
//! zones, the keys and their store, but no sockets: [`net`] contains the listener, rate limits and
//! NOTIFY. It never offers recursion.
//!
//! All zones are in memory; a name with one address takes 87 bytes. One thread makes all changes.
//! It applies waiting changes together, writes them with one sync, and then answers. Readers see a
//! change from then on and never wait for the disk.
//!
//! No library can replace this crate without a migration: it stores the zones in a released file
//! format, which every later version must read.
//!
//! Limits:
//!
//! * It does not sign zones (DNSSEC). A secondary can do that, for example Knot or BIND with inline
//!   signing; list that server as the name server at the parent zone.
//! * It does not support DNAME. Updates that would add such a record are refused.
//! * It does not remember signed updates. An attacker who records one can send it again while its
//!   time is valid, which is five minutes. RFC 8945 §5.2.3 leaves that to the server; prerequisites
//!   in the update prevent it.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

mod answer;
mod change;
mod commit;
mod counted;
mod delegation;
mod draft;
mod edns_options;
#[doc(hidden)]
pub mod fuzzing;
mod journal;
mod message;
mod name;
pub mod net;
mod open;
mod rdata;
mod rdata_rules;
mod rrsets;
mod server;
mod settings;
mod state;
mod transfer;
mod tsig;
mod update;
mod zone;

pub use change::{ChangeError, ZoneRrSetChange};
pub use dynflare_record_data::TsigAlgorithm;
pub use server::{DnsRequestOutcome, DnsTransport, NameServer, ServedZoneInfo};
pub use settings::{
    DnsUpdateGrant, KeySettings, NameMatcher, NameServerSettings, NameServerSetupError,
    ServedZoneSettings, Soa, StorageLocation, TransferPermission,
};
pub use state::ZoneSerials;
pub use transfer::Transfer;
pub use tsig::TsigHmacKey;
