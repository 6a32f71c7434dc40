//! Finds the typed hostnames of a person that would make the address public without Cloudflare's
//! proxy.
//!
//! The verdicts of the planned round show the certain cases. A person is also asked in
//! [doubtful ones](crate::address_visibility), for example if the proxied sites still have an older
//! address, which is usual after the previous client has stopped.

use crate::add::decision::DecidedEntry;
use crate::add::facts::{AddFacts, NewRecordFacts, Objection};
use crate::add::questions::ProxyReason;
use dynflare_core::name::DomainName;
use std::collections::{BTreeMap, BTreeSet};

/// The hostnames that certainly reveal an address, or leave a proxied wildcard. A round does not
/// know the account's unlisted zones, so these count too.
pub(super) fn find_revealing<'f>(
    entries: &[DecidedEntry<'f>],
    facts: &AddFacts,
) -> BTreeSet<&'f DomainName> {
    let is_revealing = |record: &NewRecordFacts| {
        record.objection == Some(Objection::RevealsAddress)
            || (record.first_update.may_reveal_address()
                && facts.hides_everywhere(&record.desired)
                && facts.visibility.may_hide(&facts.addresses.current))
    };

    let revealing = entries.iter().filter(|entry| entry.records().any(is_revealing));
    revealing.map(|entry| &entry.hostname.name).collect()
}

/// The hostnames whose direct record may be the first with its address, while the user hides other
/// hostnames behind the proxy. They can also be [revealing](find_revealing).
pub(super) fn find_doubtful<'f>(
    entries: &[DecidedEntry<'f>],
    facts: &AddFacts,
) -> BTreeMap<&'f DomainName, ProxyReason> {
    let mut doubtful = BTreeMap::new();
    for entry in entries {
        let hostname = entry.hostname;
        let is_public = entry.records().any(NewRecordFacts::shows_own_address);
        if hostname.is_proxied
            || is_public
            || !entry.records().any(NewRecordFacts::gets_direct_address)
        {
            continue;
        }

        let addresses = entry.records().flat_map(|record| record.desired.iter().copied()).collect();
        if facts.is_zone_unread(hostname) {
            doubtful.insert(&hostname.name, ProxyReason::UnreadZone);
        } else if facts.visibility.may_hide(&addresses) {
            doubtful.insert(&hostname.name, ProxyReason::OtherProxiedNames);
        }
    }
    doubtful
}
