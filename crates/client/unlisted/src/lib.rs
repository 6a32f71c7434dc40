//! A user lists `example.org`, and months later adds `cloud.example.org` in Cloudflare's dashboard.
//! When the address changes, that hostname stops working, although every update succeeds.
//!
//! This crate runs after a round, and changes nothing about that round:
//!
//! 1. `address_facts` saves which addresses this machine has published, and when others have
//!    replaced them.
//! 2. With `update_unlisted`, [`follow`] gives the new address to the records with the old one.
//!    `rules` decides which ones, without any input or output.
//! 3. After 65 minutes, `due_listings` reports the hostnames that still have the old address.
//!
//! Without a saved state, neither is possible, and `first_run` names such hostnames at once.
//! Every forecast, as in `doctor` or the web UI, runs the same rules on a copy of the state.
//!
//! The last two steps list the zones of the configured records (`zones`), and the
//! [further ones](zone_search) of their accounts. The daemon uses [`UnlistedWorker`], and an update
//! from cron calls [`after_single_run`].
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

mod address_facts;
mod daemon;
mod due_listings;
mod first_run;
pub mod follow;
mod rules;
mod single_run;
pub mod zone_search;
mod zones;

pub use daemon::{UnlistedEvent, UnlistedWorker};
pub use due_listings::{CheckOrigin, DueListings, LeftBehindAnnouncement};
pub use single_run::{UnlistedOutcome, after_single_run};
pub use zones::UnlistedContext;
