//! `dynflare run`, and the commands that ask it.

#[cfg(target_os = "linux")]
mod credentials;
mod discovery;
#[cfg(target_os = "linux")]
mod idle;
#[cfg(unix)]
mod log;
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
