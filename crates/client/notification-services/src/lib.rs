//! What a notification target is: the table of services ([`kinds`]), the [`settings`] of one
//! target, and the placeholders in its texts ([`template`]). The crate `notify` sends the messages.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

pub mod kinds;
pub mod settings;
pub mod template;
