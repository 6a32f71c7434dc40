//! Dynflare as a client of the dyndns2 protocol.

mod families;
