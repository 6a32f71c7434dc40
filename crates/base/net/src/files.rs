//! Writes files so that they survive a crash, and notices changes to them.

pub mod atomic_file;
pub mod file_versions;
pub mod rotating_file;
