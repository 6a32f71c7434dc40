//! The commands that change the configuration.

#[cfg(target_os = "linux")]
mod accounts;
#[cfg(unix)]
pub(crate) mod everyday;
#[cfg(unix)]
pub(crate) mod init;
#[cfg(target_os = "linux")]
mod random;
#[cfg(target_os = "linux")]
mod safe_changes;
#[cfg(unix)]
mod shared_state;
#[cfg(target_os = "linux")]
pub(crate) mod whole_name;
mod zone_search;
#[cfg(target_os = "linux")]
mod zone_ttl;
