//! The time of this machine, and the times that servers report.

pub mod clock;
pub mod http_date;
pub mod server_clocks;
