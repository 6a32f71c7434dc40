//! Tests of the Cloudflare adapter with a stateful fake of its API over real sockets.

mod budget;
mod failures;
mod fixture;
mod reading;
mod writing;
mod zones;
