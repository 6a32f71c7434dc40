//! `dynflare run`, and the commands that ask it.

#[cfg(target_os = "linux")]
mod clock;
#[cfg(target_os = "linux")]
mod credentials;
mod discovery;
#[cfg(target_os = "linux")]
mod idle;
mod killed;
#[cfg(unix)]
mod log;
#[cfg(target_os = "linux")]
mod memory_use;
#[cfg(unix)]
mod metrics;
pub(crate) mod networks;
#[cfg(unix)]
mod observation;
mod schedule;
#[cfg(unix)]
mod silent_parts;
mod silent_provider;
#[cfg(unix)]
mod single_runs;
#[cfg(unix)]
mod status;
