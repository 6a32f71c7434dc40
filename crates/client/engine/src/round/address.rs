//! Finds the addresses of this machine.

pub(super) mod breakers;
pub(super) mod detection_history;
pub(super) mod detections;
pub(super) mod detours;
pub(super) mod expected_addresses;
pub(super) mod named_source;
pub(super) mod record_address;
pub(super) mod review;
