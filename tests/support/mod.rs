//! What tests of several subjects share: the program with its servers, on loopback or in a
//! simulated network.

#[cfg(unix)]
pub(crate) mod daemon;
pub(crate) mod lab;
pub(crate) mod network;
mod network_lab;
#[cfg(unix)]
pub(crate) mod receiver;
pub(crate) mod state;
