//! The messages that a client and an echo or STUN server must both understand.

pub mod connect_back;
pub mod echo_signature;
pub mod stun;
