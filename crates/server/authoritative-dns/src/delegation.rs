//! Delegations between served zones.
//!
//! If a served zone is inside another one, the outer zone needs its NS records and the addresses of
//! its name servers (RFC 1034 §4.2.1). This server answers for both zones, but the copies at
//! secondaries and queries for DS records depend on them. They are written when settings are
//! applied, and deleted once when the inner zone is no longer served. A client can then create a
//! new delegation, even to the same name servers. So that it stays, the NS records of the inner
//! zone are deleted from the store at the same time.

use crate::draft::{PendingNames, ZoneDraft};
use crate::name::{self, NameKey};
use crate::rdata::code;
use crate::rrsets::RecordLimitError;
use crate::zone::ZoneContents;

/// The records about a zone that belong in the zone above it. The first set is the NS set.
pub(crate) struct ZoneDelegation(Vec<DelegationRrSet>);

struct DelegationRrSet {
    /// The key of the full name.
    key: Box<[u8]>,
    rtype: u16,
    ttl: u32,
    data: Vec<Vec<u8>>,
}

impl ZoneDelegation {
    /// The delegation to a zone with these changes.
    pub(crate) fn to(zone: &ZoneContents, pending: &PendingNames) -> Self {
        let contents = ZoneDraft::new(zone, pending);
        let set = |key: &[u8], rtype| {
            let set = contents.rrset(name::relative(key, zone.origin_key())?, rtype)?;
            let data = set.records().map(<[u8]>::to_vec).collect();
            Some(DelegationRrSet { key: key.into(), rtype, ttl: set.ttl, data })
        };
        let servers = set(zone.origin_key(), code::NS);
        let hosts: Vec<NameKey> = servers
            .iter()
            .flat_map(|servers| &servers.data)
            .map(|host| NameKey::from_wire(host))
            .collect();
        let addresses =
            hosts.iter().flat_map(|host| [set(host, code::A), set(host, code::AAAA)]).flatten();
        Self(servers.into_iter().chain(addresses).collect())
    }

    /// Whether the zone has no NS records, because its delegation was already deleted.
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds the delegation to the zone above, whose key is `parent`.
    pub(crate) fn add(
        &self,
        draft: &mut ZoneDraft<'_>,
        parent: &[u8],
    ) -> Result<(), RecordLimitError> {
        for set in &self.0 {
            let Some(key) = name::relative(&set.key, parent) else { continue };
            // A CNAME record excludes all others. Queries for this name do not reach it any more.
            draft.replace_rrset(key, code::CNAME, 0, &[])?;
            draft.replace_rrset(key, set.rtype, set.ttl, &set.data)?;
        }
        Ok(())
    }

    /// Deletes the delegation from the zone above. A delegation to other name servers stays,
    /// because a client has created it.
    pub(crate) fn remove(
        &self,
        draft: &mut ZoneDraft<'_>,
        parent: &[u8],
    ) -> Result<(), RecordLimitError> {
        for set in &self.0 {
            let Some(key) = name::relative(&set.key, parent) else { continue };
            if draft.has_exactly(key, set.rtype, &set.data) {
                draft.replace_rrset(key, set.rtype, 0, &[])?;
            } else if set.rtype == code::NS {
                return Ok(());
            }
        }
        Ok(())
    }
}
