//! Serves the status of the daemon over HTTP: [`status_pages`] for browsers, and [`metrics`] for
//! other programs.

pub mod metrics;
mod page_events;
pub mod page_thread;
pub mod status_pages;
