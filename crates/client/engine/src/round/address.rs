//! Finds the addresses of this machine, once for each family and uplink or named source:
//!
//! 1. [`detections`] asks the sources until their vote is decided, and more of them for a new
//!    address ([`vote_scope`]). A record that names its own source gets that one's answer instead
//!    ([`named_source`]).
//! 2. [`review`] replaces a temporary IPv6 address, and [`detours`] holds back the address of a
//!    VPN. Both compare the result with earlier rounds ([`detection_history`]).
//! 3. [`record_address`] lets each record choose, if the machine has several IPv6 addresses.
//! 4. [`breakers`] notes which sources have failed.
//!
//! [`expected_addresses`] runs the first three steps without a round.

pub(super) mod breakers;
pub(super) mod detection_history;
pub(super) mod detections;
pub(super) mod detours;
pub(super) mod expected_addresses;
pub(super) mod named_source;
pub(super) mod record_address;
pub(super) mod review;
pub(super) mod vote_scope;
