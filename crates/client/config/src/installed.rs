//! How Dynflare is installed: its paths, the user of the service, and what a service manager or a
//! cluster passes to it.

pub(crate) mod cluster;
#[cfg(unix)]
pub(crate) mod config_owner;
pub(crate) mod default_paths;
pub(crate) mod inherited;
pub(crate) mod installation;
#[cfg(unix)]
pub(crate) mod service_control;
#[cfg(unix)]
pub(crate) mod service_user;
#[cfg(windows)]
pub mod windows_owner;
