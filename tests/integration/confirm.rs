//! A change is confirmed once every authoritative server returns it. The servers are simulated.

mod lookup;
mod outages;
pub(crate) mod simulated;
