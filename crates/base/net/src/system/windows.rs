//! What several crates need to know about Windows: who may use a file, and the state of the
//! service.

#[cfg(windows)]
pub mod access;
pub mod rights;
#[cfg(windows)]
pub mod service;
