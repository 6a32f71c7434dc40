//! The status page in a real browser: its content, appearance and protection.

mod appearance;
mod fixture;
mod interaction;
