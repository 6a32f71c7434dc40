//! Creates all output from events ([`event`]).
//!
//! Each command has a function that turns its data into text: [`round_text`] for `update` and
//! `plan`, [`detection_text`], [`status::text`], and [`human`] for the log of the daemon. [`json`]
//! creates machine-readable output. `dynflare_messages::clean` prepares external text: it limits
//! the length and removes control characters and known secrets.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

pub mod address_notes;
pub mod block;
pub mod breakers;
pub mod cause;
pub mod credential_text;
pub mod detection_text;
pub mod dns_text;
pub mod event;
pub mod event_group;
pub mod existing_names;
pub mod fault_text;
pub mod follow_status;
pub mod forwarded_https;
pub mod history;
pub mod history_entries;
pub mod history_event;
pub mod hostname_search;
pub mod human;
pub mod impact;
pub mod journal;
pub mod json;
pub mod left_behind;
pub mod line_state;
pub mod logged_addresses;
pub mod nat;
pub mod network_state;
mod option_place;
pub mod outcome_text;
pub mod record_problem;
pub mod result_causes;
pub mod revealed_address;
pub mod round_text;
pub mod status;
pub mod style;
pub mod time_format;
pub mod warning;
pub mod words;

pub use dynflare_engine::detection;
