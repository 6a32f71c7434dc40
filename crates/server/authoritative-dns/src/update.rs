//! Applies dynamic updates (RFC 2136 §3) to a zone, completely or not at all, and checks that the
//! key permits them.

use crate::draft::{ZoneDraft, ZoneDraftOutcome};
use crate::message::{ANY, DnsMessageRecord, IN, NONE, ParsedDnsRequest, Rcode};
use crate::name::{self, NameKey, WireName};
use crate::rdata::{self, code};
use crate::rrsets::{self, RecordLimitError, RrSetRef};
use crate::settings::{DnsUpdateGrant, KeySettings, NameMatcher};
use crate::{rdata_rules, zone};
use std::collections::BTreeMap;
use std::slice;
use std::sync::Arc;

/// Types that a key can only change if a grant lists them.
const LISTED_ONLY: &[u16] = &[
    code::NS,
    code::SOA,
    code::DS,
    code::RRSIG,
    code::NSEC,
    code::DNSKEY,
    code::NSEC3,
    code::NSEC3PARAM,
];
/// Types that cannot be changed: storing them is not enough, and the server does not implement the
/// rest.
const UNSUPPORTED: &[u16] = &[code::DNAME, code::RRSIG, code::NSEC, code::NSEC3];

/// One record of an update message.
struct Entry {
    /// The key of the name relative to the zone; `None` if the name is outside.
    key: Option<Box<[u8]>>,
    name: WireName,
    rtype: u16,
    class: u16,
    ttl: u32,
    /// Uncompressed data; may be empty.
    data: Vec<u8>,
    /// Whether the record has no data, which means "any data" or "no such set".
    empty: bool,
}

/// A parsed update.
pub(crate) struct DnsUpdateRequest {
    prerequisites: Vec<Entry>,
    updates: Vec<Entry>,
    key_settings: Arc<KeySettings>,
}

impl DnsUpdateRequest {
    /// Parses the records of a request for the zone with this key.
    pub(crate) fn read(
        request: &ParsedDnsRequest<'_>,
        zone: &[u8],
        sender: Arc<KeySettings>,
    ) -> Result<Self, Rcode> {
        let read = |section| {
            let entry = |record| Entry::read(request.octets, zone, &record);
            request.section(section).map(entry).collect::<Option<Vec<_>>>().ok_or(Rcode::FormErr)
        };
        Ok(Self { prerequisites: read(1)?, updates: read(2)?, key_settings: sender })
    }

    /// Applies the update to a draft.
    pub(crate) fn apply(&self, mut draft: ZoneDraft<'_>) -> Result<ZoneDraftOutcome, Rcode> {
        self.check_prerequisites(&draft)?;
        self.check_permission(&draft)?;
        prescan(&self.updates)?;
        for entry in &self.updates {
            let Some(key) = &entry.key else { return Err(Rcode::NotZone) };
            // A name that would hold too much is an error of the client, not of the server.
            entry.apply(key, &mut draft).map_err(|_too_large| Rcode::Refused)?;
        }
        draft.finish().map_err(|_too_large| Rcode::Refused)
    }

    /// Checks the prerequisites (§3.2).
    fn check_prerequisites(&self, draft: &ZoneDraft<'_>) -> Result<(), Rcode> {
        let mut expected: BTreeMap<(&[u8], u16), Vec<Vec<u8>>> = BTreeMap::new();
        for entry in &self.prerequisites {
            if entry.ttl != 0 {
                return Err(Rcode::FormErr);
            }
            let Some(key) = &entry.key else { return Err(Rcode::NotZone) };
            let any = entry.rtype == code::ANY;
            let exists = if any {
                !draft.sets(key).is_empty()
            } else {
                draft.rrset(key, entry.rtype).is_some()
            };
            match entry.class {
                ANY | NONE if !entry.empty => return Err(Rcode::FormErr),
                ANY if !exists => return Err(if any { Rcode::NxDomain } else { Rcode::NxRrSet }),
                NONE if exists => return Err(if any { Rcode::YxDomain } else { Rcode::YxRrSet }),
                ANY | NONE => {}
                IN if any || rdata::is_meta(entry.rtype) => return Err(Rcode::FormErr),
                // Checked for each record, so that a message cannot make the comparison below
                // longer than the set.
                IN if !draft.rrset(key, entry.rtype).is_some_and(|set| set.has(&entry.data)) => {
                    return Err(Rcode::NxRrSet);
                }
                IN => {
                    let data = expected.entry((key, entry.rtype)).or_default();
                    if !data
                        .iter()
                        .any(|current| rdata::is_equal(entry.rtype, current, &entry.data))
                    {
                        data.push(entry.data.clone());
                    }
                }
                _ => return Err(Rcode::FormErr),
            }
        }
        for ((key, rtype), data) in expected {
            if !draft.has_exactly(key, rtype, &data) {
                return Err(Rcode::NxRrSet);
            }
        }
        Ok(())
    }

    /// Checks that the key may change every name and type that the update affects (§3.3).
    fn check_permission(&self, draft: &ZoneDraft<'_>) -> Result<(), Rcode> {
        let grants = &self.key_settings.grants;
        for entry in &self.updates {
            let Some(key) = &entry.key else { return Err(Rcode::NotZone) };
            let granted = |rtype| {
                !UNSUPPORTED.contains(&rtype)
                    && grants.iter().any(|grant| grant.allows(&entry.name, rtype, entry.class))
            };
            let all = if entry.rtype == code::ANY {
                let sets = draft.sets(key);
                let mut changed_types =
                    rrsets::iter(sets).map(|set| set.rtype).filter(|rtype| !stays(key, *rtype));
                // The name is checked first, so that a key without permission for it cannot find
                // out which records exist.
                grants.iter().any(|grant| grant.names.is_match(&entry.name))
                    && changed_types.all(granted)
            } else {
                granted(entry.rtype)
            };
            if !all {
                return Err(Rcode::Refused);
            }
        }
        Ok(())
    }
}

/// Refuses invalid updates before anything is changed (§3.4.1).
fn prescan(entries: &[Entry]) -> Result<(), Rcode> {
    for entry in entries {
        let meta = rdata::is_meta(entry.rtype);
        let any = entry.rtype == code::ANY;
        let is_valid = match entry.class {
            IN => !any && !meta && rdata_rules::is_acceptable(entry.rtype, &entry.data),
            ANY => entry.ttl == 0 && entry.empty && !meta,
            NONE => entry.ttl == 0 && !any && !meta,
            _ => false,
        };
        if !is_valid {
            return Err(Rcode::FormErr);
        }
    }
    Ok(())
}

/// Whether a set remains when all sets of the zone's own name are deleted (§3.4.2.3).
fn stays(key: &[u8], rtype: u16) -> bool {
    key.is_empty() && matches!(rtype, code::SOA | code::NS)
}

impl Entry {
    /// `None` if the data is not valid for its type.
    fn read(octets: &[u8], zone: &[u8], record: &DnsMessageRecord) -> Option<Self> {
        let name_key = NameKey::from_wire(&record.name);
        let key = name::relative(&name_key, zone).map(Into::into);
        let empty = record.data_start == record.data_end;
        // A record without data means all records or no records. With class IN, it must still be
        // valid data of its type.
        let data = if empty && record.class != IN {
            Vec::new()
        } else {
            rdata::read(octets, record.rtype, record.data_start, record.data_end)?
        };
        // RFC 2181 §8.
        let ttl = if record.ttl > u32::MAX >> 1 { 0 } else { record.ttl };
        let (rtype, class) = (record.rtype, record.class);
        Some(Self { key, name: record.name, rtype, class, ttl, data, empty })
    }

    /// Applies the change of one record (§3.4.2).
    fn apply(&self, key: &[u8], draft: &mut ZoneDraft<'_>) -> Result<(), RecordLimitError> {
        let rtype = self.rtype;
        match self.class {
            IN => self.add(key, draft),
            ANY if rtype == code::ANY => {
                let types: Vec<u16> = rrsets::iter(draft.sets(key)).map(|set| set.rtype).collect();
                for rtype in types.into_iter().filter(|rtype| !stays(key, *rtype)) {
                    draft.replace_rrset(key, rtype, 0, &[])?;
                }
                Ok(())
            }
            ANY if !stays(key, rtype) => draft.replace_rrset(key, rtype, 0, &[]),
            NONE if rtype != code::SOA => {
                let Some(set) = draft.rrset(key, rtype) else { return Ok(()) };
                let remaining = self.others(set);
                // The last NS record of the zone is not deleted (§3.4.2.4).
                if remaining.is_empty() && stays(key, rtype) {
                    return Ok(());
                }
                draft.replace_rrset(key, rtype, set.ttl, &remaining)
            }
            _ => Ok(()),
        }
    }

    /// Adds a record (§3.4.2.2). Conflicting records are silently ignored.
    fn add(&self, key: &[u8], draft: &mut ZoneDraft<'_>) -> Result<(), RecordLimitError> {
        let sets = draft.sets(key);
        let alias = rrsets::find(sets, code::CNAME).is_some();
        let others = rrsets::iter(sets).any(|set| set.rtype != code::CNAME);
        match self.rtype {
            code::CNAME if others => Ok(()),
            code::CNAME => {
                draft.replace_rrset(key, code::CNAME, self.ttl, slice::from_ref(&self.data))
            }
            _ if alias => Ok(()),
            // A delegation cannot be a wildcard (RFC 4592 §4.2), and BIND would reject the zone.
            code::NS if zone::is_wildcard(key) => Ok(()),
            code::SOA => {
                if key.is_empty() && zone::is_newer(zone::serial_of(&self.data), draft.serial()) {
                    draft.replace_rrset(key, code::SOA, self.ttl, slice::from_ref(&self.data))?;
                }
                Ok(())
            }
            rtype => {
                // The whole set gets the new TTL (RFC 2181 §5.2). A value that differs only in case
                // is replaced.
                let mut records = rrsets::find(sets, rtype).map_or_default(|set| self.others(set));
                records.push(self.data.clone());
                draft.replace_rrset(key, rtype, self.ttl, &records)
            }
        }
    }

    /// The records of a set of the same type that differ from this one.
    fn others(&self, set: RrSetRef<'_>) -> Vec<Vec<u8>> {
        let others = set.records().filter(|data| !rdata::is_equal(self.rtype, data, &self.data));
        others.map(<[u8]>::to_vec).collect()
    }
}

impl DnsUpdateGrant {
    fn allows(&self, name: &WireName, rtype: u16, class: u16) -> bool {
        let typed = match &self.types {
            Some(types) => types.contains(&rtype),
            // Data of unknown types is not validated here, and a secondary that knows the type may
            // reject it.
            None => !LISTED_ONLY.contains(&rtype) && (class != IN || rdata::is_known(rtype)),
        };
        typed && self.names.is_match(name)
    }
}

impl NameMatcher {
    fn is_match(&self, name: &WireName) -> bool {
        let key = NameKey::from_wire(name);
        match self {
            Self::Exactly(one) => *key == *NameKey::from_name(one),
            Self::Below { above, except } => {
                name::is_below(&key, &NameKey::from_name(above))
                    && !except.iter().any(|one| *key == *NameKey::from_name(one))
            }
            Self::Within(zone) => name::relative(&key, &NameKey::from_name(zone)).is_some(),
        }
    }
}
