//! The web UI in a real browser, and in a simulated network.

#[cfg(unix)]
mod all_pages;
mod appearance;
#[cfg(unix)]
mod daemon_status;
#[cfg(target_os = "linux")]
mod detours;
#[cfg(target_os = "linux")]
mod failures;
mod fixture;
#[cfg(target_os = "linux")]
mod forms;
#[cfg(unix)]
mod hidden_addresses;
mod interaction;
#[cfg(target_os = "linux")]
mod live_forms;
#[cfg(target_os = "linux")]
mod port;
#[cfg(unix)]
mod setup;
#[cfg(target_os = "linux")]
mod slow_check;
#[cfg(unix)]
pub(crate) mod tasks;
mod timeline;
#[cfg(unix)]
mod unlisted;
#[cfg(unix)]
pub(crate) mod visitor;
