//! The commands that change the configuration.

#[cfg(target_os = "linux")]
mod accounts;
#[cfg(unix)]
mod everyday;
#[cfg(unix)]
mod init;
#[cfg(unix)]
mod requests;
#[cfg(target_os = "linux")]
mod safe_changes;
#[cfg(unix)]
mod shared_state;
#[cfg(unix)]
mod variable_references;
#[cfg(target_os = "linux")]
pub(crate) mod whole_name;
#[cfg(target_os = "linux")]
mod with_apps;
