//! ACME certificates from Pebble, a real certificate authority for tests.

mod attempts;
mod challenges;
mod handshakes;
mod renewal_information;
mod site;
