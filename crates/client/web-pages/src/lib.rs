//! The pages of the web UI that only show something, such as the status and the history.
//!
//! [`page`] renders the daemon's status report, and [`status_server`] serves it. The pages that
//! change something are in `dynflare-web-forms`, which the small build leaves out.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

pub mod page;
pub mod status_server;
