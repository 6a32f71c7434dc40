//! Adds hostnames to a zone at Cloudflare that already has records, and checks what visitors get.

mod aliases;
mod answers;
mod confirmed_plans;
mod further_zones;
mod new_domains;
mod open_offer;
pub(crate) mod owner;
mod random_homes;
mod table;
