//! The setting `update_unlisted`: when this machine's address changes, the records at Cloudflare
//! that have the old address get the new one.
//!
//! The module `rules` decides, and `update` sends the requests. A failure changes no exit code,
//! health check or ping, because each hostname that has not followed is reported later.

mod forecast;
mod update;

pub use forecast::{
    FollowingHostnames, following_hostnames, ineffective_setting_note, is_effective,
};
pub use update::FollowNews;
pub(crate) use update::FollowUp;
