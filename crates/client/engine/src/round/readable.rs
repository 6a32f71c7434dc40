//! Updates the records at providers that can be read.

pub(super) mod attempt;
pub(super) mod decisions;
pub(super) mod existing_records;
pub(super) mod failed_writes;
pub(super) mod new_names;
pub(super) mod non_addresses;
pub(super) mod proxied_names;
pub(super) mod proxied_wildcards;
pub(super) mod publication;
pub(super) mod read_back;
pub(super) mod reconcile;
pub(super) mod restoration;
pub(super) mod saved_results;
pub(super) mod service_checks;
pub(super) mod writes;
pub(super) mod zone;
pub(super) mod zone_lookup;
