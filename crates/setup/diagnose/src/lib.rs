//! Finds problems: [`doctor`] collects facts, [`findings`] judges them, and [`reach`] follows a
//! visitor to a port.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

mod coverage;
pub mod doctor;
pub mod findings;
pub mod reach;
