//! The commands that change the configuration, where they need a terminal, a real server or the
//! system's resolver.

#[cfg(target_os = "linux")]
mod accounts;
#[cfg(unix)]
mod everyday;
#[cfg(target_os = "linux")]
pub(crate) mod existing_zones;
#[cfg(unix)]
pub(crate) mod init;
#[cfg(target_os = "linux")]
mod random;
#[cfg(target_os = "linux")]
mod safe_changes;
#[cfg(target_os = "linux")]
mod whole_name;
mod zone_search;
#[cfg(target_os = "linux")]
mod zone_ttl;
