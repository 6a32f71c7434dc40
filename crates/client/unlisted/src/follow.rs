//! The setting `update_unlisted`: when this machine's address changes, the records at Cloudflare
//! that have the old address get the new one.
//!
//! The module `rules` decides, and `update` sends the requests. A failure changes no exit code,
//! health check or ping, because each hostname that has not followed is reported later.

mod forecast;
mod update;

pub use crate::rules::FollowingHostnames;
pub use forecast::{FollowForecast, forecast, ineffective_setting_note, note_plan};
pub use update::FollowNews;
pub(crate) use update::FollowUp;
