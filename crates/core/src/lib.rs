//! The decisions of Dynflare, without any side effects.
//!
//! A *round* detects this machine's IP address, compares it with the DNS records, and updates those
//! that differ. The modules belong to its steps.
//!
//! | step | module | what it decides or holds |
//! |---|---|---|
//! | | [`name`], [`address`], [`record`] | Input is parsed once, into types that cannot contain invalid values. |
//! | 1. When does a round start? | [`scheduler`] | what the daemon does next after each event, and which replica may write |
//! | | [`pacing`] | delays, jitter and request budgets |
//! | 2. What is the address? | [`quorum`] | which sources are asked, which address is accepted, and which connection or VPN counts |
//! | 3. What should the records contain? | [`desired`] | the hostnames that apps request, and the values of each record |
//! | 4. What do they contain now? | [`record::zone`] | what a zone answers for a hostname, through wildcards, aliases and the proxy |
//! | 5. What changes? | [`decision`] | whether a hostname gets a record, what happens to it, and which limits apply |
//! | | [`plan`] | the steps from the current to the desired records, for each kind of provider API |
//! | 6. What if that fails? | [`fault`] | external failures in nine classes, and the reaction to each |
//! | | [`failure`] | waits, alarms, and the problems that the status and the history show |
//! | 7. What is kept? | [`saved_state`] | everything that is stored between rounds and processes |
//!
//! The crate only needs `alloc`: it has no I/O, no clock, no source of randomness and no required
//! dependencies. The caller passes the time as a [`Timestamp`], and a random seed, so every
//! decision can be reproduced. The feature `serde` makes [`saved_state`] serializable.
//!
//! # What is stable
//!
//! These items keep working in later versions, so that you can build your own client on them.
//! Everything else may change in any version, and the changelog then says what to do.
//!
//! | module | stable items |
//! |---|---|
//! | [`address`] | `Family` with `of`, and `check_publishable` |
//! | [`name`] | `DomainName` with `parse`, `parse_in` and `as_str` |
//! | [`record`] | `Record`, `RecordAttributes`, `RecordType` and `RrSetKey` |
//! | [`quorum`] | `Ballot`, `Opinion`, `QuorumRules` with `default` and `new`, `VotingRule`, `count_votes`, and `agreed` of its result |
//! | [`desired`] | `DesiredRrSet::for_address`, and the field `key` |
//! | [`plan`] | `KnownValues::default`, `PlanRefusal`, `RecordChange`, `plan_record_changes`, and `steps` of its result |
//!
//! Their enums can gain variants, so end each `match` with `_`. `RecordAttributes` can gain fields,
//! so create it with `..Default::default()`.
//!
//! A [`saved_state::SavedState`] that any version has serialized stays readable.
#![no_std]

extern crate alloc;

pub mod address;
pub mod decision;
pub mod desired;
pub mod failure;
pub mod fault;
pub mod name;
pub mod pacing;
pub mod plan;
pub mod quorum;
pub mod record;
pub mod saved_state;
pub mod scheduler;
mod serialization;
mod timestamp;

pub use timestamp::{Timestamp, whole_seconds};
