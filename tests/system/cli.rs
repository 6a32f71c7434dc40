//! The command line at a terminal, in the sandbox, with large inputs, and as the manual shows it.

#[cfg(target_os = "linux")]
mod container_ids;
#[cfg(unix)]
mod daemon_options;
#[cfg(unix)]
mod debug;
#[cfg(unix)]
mod documented;
#[cfg(unix)]
mod general_options;
#[cfg(target_os = "linux")]
mod limits;
#[cfg(unix)]
mod ordinary_input;
mod original_wishes;
mod providers;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod sandbox;
#[cfg(target_os = "linux")]
mod search_domain;
#[cfg(unix)]
pub(crate) mod terminal;
