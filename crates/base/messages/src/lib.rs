//! The parts of which Dynflare's messages are made: a [`problem`] with its [`hint`], the [`record`]
//! or the [`event_kind`] that it is about, the [`step`] that it advises, and the commands that it
//! names ([`shell`], [`container`]). [`clean`] prepares external text.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

pub mod clean;
pub mod container;
pub mod duration;
pub mod event_kind;
pub mod explanation;
pub mod hint;
pub mod problem;
mod quoting;
pub mod record;
pub mod shell;
pub mod step;
