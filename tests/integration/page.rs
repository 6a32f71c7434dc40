//! The web UI and its forms, over HTTP.

#[cfg(target_os = "linux")]
mod drafts;
#[cfg(target_os = "linux")]
mod forms;
#[cfg(unix)]
mod hints;
#[cfg(unix)]
mod login;
#[cfg(unix)]
mod notifications;
#[cfg(target_os = "linux")]
mod platforms;
#[cfg(target_os = "linux")]
mod port;
#[cfg(target_os = "linux")]
mod removed_hostnames;
#[cfg(unix)]
mod repairs;
#[cfg(unix)]
mod setup;
#[cfg(unix)]
mod tasks;
#[cfg(unix)]
mod unlisted;
