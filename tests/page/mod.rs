//! The page and its forms, over HTTP and in a real browser.

#[cfg(unix)]
mod all_pages;
mod appearance;
#[cfg(unix)]
mod daemon_status;
mod fixture;
#[cfg(target_os = "linux")]
mod forms;
mod interaction;
#[cfg(unix)]
mod login;
#[cfg(target_os = "linux")]
mod port;
#[cfg(unix)]
mod setup;
#[cfg(unix)]
pub(crate) mod tasks;
#[cfg(unix)]
pub(crate) mod visitor;
