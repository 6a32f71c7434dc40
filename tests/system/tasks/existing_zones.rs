//! Adds hostnames to a zone at Cloudflare that already has records, and checks what visitors get.

mod aliases;
mod answers;
mod confirmed_plans;
mod further_zones;
mod hidden_address;
mod new_domains;
mod offers;
mod open_offer;
mod other_owners;
pub(crate) mod owner;
mod random_homes;
mod record_types;
mod remaining_records;
mod retries;
mod table;
