//! The files in the state directory.

#[cfg(unix)]
mod files;
mod history;
mod released;
