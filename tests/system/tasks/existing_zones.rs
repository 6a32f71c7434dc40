//! Adds hostnames to a zone at Cloudflare that already has records, and checks what visitors get.

mod aliases;
mod answers;
mod further_zones;
mod owner;
mod random_homes;
mod table;
