//! `dynflare run` with real servers, and in simulated networks.

#[cfg(target_os = "linux")]
pub(crate) mod clock;
mod discovery;
#[cfg(target_os = "linux")]
mod idle;
mod killed;
#[cfg(target_os = "linux")]
mod memory_use;
#[cfg(unix)]
mod metrics;
pub(crate) mod networks;
#[cfg(unix)]
mod single_runs;
#[cfg(unix)]
mod status;
