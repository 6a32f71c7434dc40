//! Adds hostnames to a zone at Cloudflare that already has records, and checks what visitors get.

mod answers;
mod owner;
mod table;
