//! Complete rounds with scripted adapters and sources.

mod absence;
mod aliases;
mod detours;
mod faulty_adapters;
mod fixture;
mod ipv6_choice;
mod new_names;
mod push;
mod record_policies;
mod refusing_providers;
mod restoration;
mod saved_state;
mod second_resolver;
mod suspensions;
mod temporary_ipv6;
mod unlisted_addresses;
mod uplinks;
