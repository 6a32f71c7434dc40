//! What a process may do: the [`sandbox`], the user of the service with its files, and the report
//! of `dynflare check -v`.

pub(crate) mod access_report;
pub(crate) mod contacts;
#[cfg(unix)]
pub mod daemon_user;
#[cfg(unix)]
pub mod handover;
pub mod sandbox;
#[cfg(unix)]
pub mod service_access;
pub mod service_identity;
#[cfg(unix)]
pub mod service_secrets;
