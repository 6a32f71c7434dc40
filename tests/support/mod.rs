//! What tests of several subjects share: the program with its servers, on loopback or in a
//! simulated network.

#[cfg(unix)]
pub(crate) mod daemon;
pub(crate) mod lab;
mod network_lab;
pub(crate) mod program;
#[cfg(unix)]
pub(crate) mod receiver;
pub(crate) mod state;
