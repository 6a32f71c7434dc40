//! The decisions of Dynflare, without any side effects. `examples/minimal` in the repository is a
//! small client that uses them.
//!
//! The modules in the order in which a round uses them:
//!
//! * [`name`], [`address`], [`record`]: the basic types. Input is parsed once into types that
//!   cannot contain invalid values.
//! * [`quorum`]: which sources are asked, and which address is accepted. A state machine without
//!   I/O, and the function that counts votes.
//! * [`breaker`]: which sources are asked last because of earlier failures.
//! * [`uplink`]: which uplink is used if there are several.
//! * `detour`: whether an address from behind a VPN or a transparent proxy is published.
//! * [`desired`]: the values that a name should have, derived from the accepted addresses.
//! * [`record_policy`]: optional behaviour, such as deleting records without an address.
//! * [`plan`]: the changes from the current to the desired records, for each of the three kinds of
//!   provider APIs.
//! * [`safety`]: limits that are checked before a change is made.
//! * [`decision`]: what happens to the records of one name and type. All commands use it.
//! * [`fault`]: external failures in nine classes, and the reaction to each.
//! * `waits`: whether values may be sent after a failure, and if not, why and until when.
//! * [`incident`]: failing records, from the first failure to the recovery, across processes.
//! * [`notice`]: hints about the configuration that have already been shown.
//! * [`pacing`]: delays, jitter, rates and request budgets. [`random`] provides their random
//!   numbers.
//! * [`scheduler`]: what the daemon does next after each event.
//! * [`lease`]: which of several replicas may write.
//! * [`service_names`]: the names that containers and other services request, and when their
//!   records are deleted.
//! * [`known_zones`]: the zones of records, as the providers identify them.
//! * [`suspension`]: requests that stay suspended after a permanent error.
//! * [`saved_state`]: what is stored between rounds and processes.
//! * [`account_field`]: which settings of an account are required, and which are secret.
//! * [`quantity`]: formats counts and durations.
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
