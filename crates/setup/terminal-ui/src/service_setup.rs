//! The configuration that `dynflare service install` saves, and the questions about it.

mod extension;
mod new_parts;

pub use new_parts::change_config;
