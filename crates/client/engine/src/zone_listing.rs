//! All hostnames of a zone at one account, with their addresses and aliases.

use dynflare_core::name::DomainName;
use dynflare_core::record::Record;
use dynflare_core::record::zone::ZoneView;

/// A zone that a provider has listed.
pub struct ZoneListing {
    /// The account, as in the configuration.
    pub account: String,
    /// The name of the zone, and its records.
    pub zone: ZoneView,
    /// The option `zone_id`, if the user's entries need it.
    pub zone_id: Option<String>,
}

impl ZoneListing {
    /// The listing of a zone with these records.
    pub fn new(account: &str, zone: &DomainName, records: Vec<Record>) -> Self {
        let zone = ZoneView::complete(zone.clone(), records);
        Self { account: account.to_owned(), zone, zone_id: None }
    }
}
