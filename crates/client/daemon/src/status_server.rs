//! Shows the status of the daemon to other programs and to browsers.
//!
//! [`status_pages`] serves the status page and [`metrics`] over HTTP, and [`control`] is the
//! socket for `dynflare status` and `dynflare kick`.

mod config_report;
pub mod control;
pub mod metrics;
mod page_events;
pub mod page_thread;
pub mod status_pages;

pub use config_report::ConfigReport;
