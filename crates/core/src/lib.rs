//! The decisions of Dynflare, without any side effects. `examples/minimal` in the repository is a
//! small client that uses them.
//!
//! A *round* detects this machine's IP address, compares it with the DNS records, and updates those
//! that differ. The modules belong to its steps.
//!
//! **The basic types.** Input is parsed once, into types that cannot contain invalid values.
//!
//! * [`name`], [`address`], [`record`]: domain names, IP addresses and DNS records.
//! * [`account_field`]: which settings of an account are required, and which are secret.
//! * [`quantity`]: counts, sizes and durations as text.
//!
//! **1. When does a round start?**
//!
//! * [`scheduler`]: what the daemon does next after each event.
//! * [`pacing`]: delays, jitter and request budgets. [`random`] provides their random numbers.
//! * [`lease`]: which of several replicas may write.
//!
//! **2. What is the address?**
//!
//! * [`quorum`]: which sources are asked, and which address is accepted.
//! * [`breaker`]: which sources are asked last because of earlier failures.
//! * [`uplink`]: which Internet connection counts if there are several, and whether the address of
//!   a VPN is published.
//!
//! **3. What should the records contain?**
//!
//! * [`service_names`]: the hostnames that apps, such as containers, request.
//! * [`desired`]: the values of a record, derived from the accepted addresses.
//! * [`record_policy`]: optional behaviour, such as deleting a record without an address.
//!
//! **4. What do they contain now?**
//!
//! * [`known_zones`]: the zone of each record, as its provider identifies it.
//! * [`record::zone`] **decides what a zone answers** for a hostname, through wildcards, aliases and
//!   the proxy, and whether a change reveals a hidden address.
//!
//! **5. What changes?**
//!
//! * [`decision`]: what happens to the records of one name and type. All commands use it.
//! * [`plan`]: the steps from the current to the desired records, for each kind of provider API.
//! * [`safety`]: limits that are checked before a change is made.
//!
//! **6. What if that fails?**
//!
//! * [`fault`]: external failures in nine classes, and the reaction to each.
//! * [`suspension`]: requests that a provider has forbidden. [`suspension::waits`] **decides each
//!   wait:** whether an update may be sent after a failure, and if not, until when.
//! * [`incident`]: a failing record, from the first failure to the recovery. The [`scheduler`]
//!   **starts and ends each incident,** and [`incident::impact`] decides whether the record is
//!   outdated meanwhile.
//! * [`problem`]: the failures with the same cause, which the status and the history both show.
//!
//! **7. What is kept for the next round?**
//!
//! * [`saved_state`]: everything that is stored between rounds and processes.
//! * [`notice`]: the hints about the configuration that have already been shown.
//!
//! The crate only needs `alloc`: it has no I/O, no clock, no source of randomness and no required
//! dependencies. The caller passes the time and a random seed, so every decision can be reproduced.
//! The feature `serde` makes [`saved_state`] serializable.
//!
//! # What is stable
//!
//! These items, which `examples/minimal` uses, keep working in later versions. Everything else may
//! change in any version, and the changelog then says what to do.
//!
//! | module | stable items |
//! |---|---|
//! | [`address`] | `Family` with `of`, and `check_publishable` |
//! | [`name`] | `DomainName` with `parse`, `parse_in` and `as_str` |
//! | [`record`] | `Record`, `RecordAttributes`, `RecordType` and `RrSetKey` |
//! | [`quorum`] | `Ballot`, `Opinion`, `QuorumRules::default`, `count_votes`, and `agreed` of its result |
//! | [`desired`] | `DesiredRrSet::for_address`, and the field `key` |
//! | [`plan`] | `KnownValues::default`, `PlanRefusal`, `RecordChange`, `plan_record_changes`, and `steps` of its result |
//!
//! Their enums can gain variants, so end each `match` with `_`. `RecordAttributes` can gain fields,
//! so create it with `..Default::default()`.
//!
//! A [`saved_state::SavedState`] that any version has serialized stays readable.
#![no_std]

extern crate alloc;

pub mod account_field;
pub mod address;
pub mod breaker;
pub mod decision;
pub mod desired;
pub mod fault;
pub mod incident;
pub mod known_zones;
pub mod lease;
mod map_changes;
pub mod name;
pub mod notice;
pub mod pacing;
pub mod plan;
pub mod problem;
pub mod quantity;
pub mod quorum;
pub mod random;
pub mod record;
pub mod record_policy;
pub mod safety;
pub mod saved_state;
pub mod scheduler;
#[cfg(feature = "serde")]
mod serialization;
pub mod service_names;
pub mod suspension;
pub mod uplink;
