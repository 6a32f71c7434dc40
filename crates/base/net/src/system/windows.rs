//! What several crates need to know about Windows: who may use a file, and the state of the
//! service.

pub mod access;
pub mod service;
