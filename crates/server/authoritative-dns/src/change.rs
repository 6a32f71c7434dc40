//! Changes made by the program itself: whole sets, with values in presentation form.

use crate::draft::{ZoneDraft, ZoneDraftOutcome};
use crate::name::{self, NameKey};
use crate::rdata::code;
use crate::rrsets::{self, RecordLimitError, RrSetRef};
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSet;

/// The TTL of a set that is given without one, in seconds.
const TTL: u32 = 60;

/// Replaces the set with the same name and type.
#[derive(Clone, Debug)]
pub struct ZoneRrSetChange {
    /// The new set. Without values, the existing set is deleted.
    pub set: RrSet,
    /// Makes the change only if the zone contains exactly these values now. With an empty list,
    /// only if the set does not exist.
    pub expect: Option<Vec<String>>,
}

impl ZoneRrSetChange {
    /// Replaces the set, whatever it contains now.
    pub fn unconditional(set: RrSet) -> Self {
        Self { set, expect: None }
    }
}

/// Why a change was not made. The changes submitted together with it were not made either.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChangeError {
    /// The server has no such zone.
    #[error("this server has no zone {0}")]
    NoZone(DomainName),
    /// The name is outside the zone.
    #[error("{0} is not in the zone")]
    OutsideZone(DomainName),
    /// A value is not valid data of its type.
    #[error("{rrset}: {reason}")]
    Malformed {
        /// Name and type.
        rrset: String,
        /// The reason, as a clause.
        reason: String,
    },
    /// A name with a CNAME record cannot have other records (RFC 1034 §3.6.2).
    #[error("{0} cannot have other records besides a CNAME record")]
    CnameConflict(DomainName),
    /// The current set differs from the expected one.
    #[error("{rrset} has changed in the meantime; current values: {}", there(.values))]
    Unexpected {
        /// Name and type.
        rrset: String,
        /// The current values, in presentation form.
        values: Vec<String>,
    },
    /// The records of one name would not fit into an answer, or secondaries would refuse them.
    #[error(
        "one name cannot have more than {} bytes of data, or more than {} records of one type",
        rrsets::MAX_SIZE,
        rrsets::RECORDS
    )]
    TooManyRecords,
    /// The change could not be written to the store. It has no effect.
    #[error("cannot write the change: {0}")]
    Store(String),
    /// The name server has stopped.
    #[error("the name server has stopped")]
    Stopped,
}

fn there(values: &[String]) -> String {
    if values.is_empty() { "none".to_owned() } else { values.join(", ") }
}

impl From<RecordLimitError> for ChangeError {
    fn from(_: RecordLimitError) -> Self {
        Self::TooManyRecords
    }
}

/// A change with its values in wire form, checked as far as possible without the zone.
pub(crate) struct EncodedRrSetChange {
    rrset: RrSet,
    key: Box<[u8]>,
    values: Vec<Vec<u8>>,
    expect: Option<Vec<Vec<u8>>>,
}

impl EncodedRrSetChange {
    /// Converts a change for the zone with this key.
    pub(crate) fn encode(zone: &[u8], change: ZoneRrSetChange) -> Result<Self, ChangeError> {
        let ZoneRrSetChange { set, expect } = change;
        let key = NameKey::from_name(&set.key.name);
        let Some(key) = name::relative(&key, zone).map(Into::into) else {
            return Err(ChangeError::OutsideZone(set.key.name));
        };
        let wire = |values: &[String]| {
            let mut data = Vec::with_capacity(values.len());
            for value in values {
                let one = dynflare_record_data::to_wire(set.key.rtype, value).map_err(|error| {
                    ChangeError::Malformed { rrset: set.key.to_string(), reason: error.to_string() }
                })?;
                if !data.contains(&one) {
                    data.push(one);
                }
            }
            Ok::<_, ChangeError>(data)
        };
        let values = wire(&set.values)?;
        let expect = expect.as_deref().map(wire).transpose()?;
        Ok(Self { rrset: set, key, values, expect })
    }

    fn apply(&self, draft: &mut ZoneDraft<'_>) -> Result<(), ChangeError> {
        let rtype = self.rrset.key.rtype.code();
        if self.expect.as_ref().is_some_and(|expect| !draft.has_exactly(&self.key, rtype, expect)) {
            let current = draft.rrset(&self.key, rtype);
            let text = |data| {
                dynflare_record_data::to_text(self.rrset.key.rtype, data).unwrap_or_default()
            };
            let values = current.into_iter().flat_map(RrSetRef::records).map(text).collect();
            return Err(ChangeError::Unexpected { rrset: self.rrset.key.to_string(), values });
        }
        // The TTL is an unsigned number below 2^31 (RFC 2181 §8).
        let ttl = self.rrset.ttl.unwrap_or(TTL).min(u32::MAX >> 1);
        draft.replace_rrset(&self.key, rtype, ttl, &self.values)?;
        Ok(())
    }
}

/// Makes all changes or none.
pub(crate) fn apply(
    mut draft: ZoneDraft<'_>,
    changes: &[EncodedRrSetChange],
) -> Result<ZoneDraftOutcome, ChangeError> {
    apply_to(&mut draft, changes)?;
    Ok(draft.finish()?)
}

/// Makes all changes in a draft. After an error, the draft must be dropped.
pub(crate) fn apply_to(
    draft: &mut ZoneDraft<'_>,
    changes: &[EncodedRrSetChange],
) -> Result<(), ChangeError> {
    for change in changes {
        change.apply(draft)?;
    }
    // Checked after all changes: one change may delete the records that conflict with the next.
    for change in changes {
        let sets = draft.sets(&change.key);
        if rrsets::find(sets, code::CNAME)
            .is_some_and(|alias| rrsets::iter(sets).count() > 1 || alias.records().count() > 1)
        {
            return Err(ChangeError::CnameConflict(change.rrset.key.name.clone()));
        }
    }
    Ok(())
}
