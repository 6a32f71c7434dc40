//! Some providers accept a record that has no effect, or that even stops their name server. Their
//! adapters recognize that in the listing, so that such a record is reported instead of written.

use crate::RrSetAdapter;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::RrSetKey;
use itertools::Itertools;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Finds the restriction of a record, which can depend on what happens to other records. Right
/// before a write, it gets an empty plan, so that only the provider's real records count.
pub type RestrictionRule =
    Arc<dyn Fn(&AccountPlan, &ServedNames) -> Option<RecordRestriction> + Send + Sync>;

/// The names for which the provider's name server answers now, including those that its listing
/// lacks, such as hosts from DHCP. Empty if they are unknown.
pub type ServedNames = BTreeSet<DomainName>;

/// What a run or a task intends to do at one account.
#[derive(Default)]
pub struct AccountPlan {
    /// The names that get or keep values.
    pub needed: BTreeSet<DomainName>,
    /// The RRsets that lose all their values.
    pub deleted: BTreeSet<RrSetKey>,
}

/// What prevents certain changes of a record. Its values can always be read.
#[derive(Clone, Debug)]
pub enum RecordRestriction {
    /// The wildcard with this name answers for the hostname, and allows no exception.
    BelowWildcard(DomainName, Fault),
    /// Another entry or a setting at the provider is in the way.
    Conflict(Fault),
    /// Other records depend on this one. It can get new values, but cannot be deleted.
    Required(Fault),
    /// Another entry adds these values to the same answer, so the record can have no other ones.
    SharedValues(BTreeSet<String>, Fault),
}

impl RecordRestriction {
    /// The rule for a restriction that no other change can lift.
    pub(crate) fn into_rule(self) -> RestrictionRule {
        Arc::new(move |_, _| Some(self.clone()))
    }

    /// Why the record cannot get these values now. `None` if it can.
    pub fn into_fault(self, values: &[String]) -> Option<Fault> {
        match self {
            Self::BelowWildcard(_, fault) | Self::Conflict(fault) => Some(fault),
            Self::SharedValues(shared, fault) => {
                shared.iter().ne(values.iter().sorted()).then_some(fault)
            }
            Self::Required(_) => None,
        }
    }

    /// Why this write must not be sent. `None` if it may.
    pub(crate) fn into_fault_for(self, step: &RrSetReplacement) -> Option<Fault> {
        let adds_value = step.values.iter().any(|value| !step.expect.values.contains(value));
        match self {
            Self::Required(fault) if step.values.is_empty() => Some(fault),
            _ if adds_value => self.into_fault(&step.values),
            _ => None,
        }
    }
}

/// The restriction of a record that has just been read, and is about to be created or deleted. This
/// can need a request, and fails if the provider has an outage.
pub async fn find_restriction(
    adapter: &dyn RrSetAdapter,
    key: &RrSetKey,
    plan: &AccountPlan,
) -> Result<Option<RecordRestriction>, Fault> {
    let Some(rule) = adapter.restriction(key) else { return Ok(None) };
    let served = match adapter.served_names() {
        Some(request) => request.await?,
        None => ServedNames::new(),
    };
    Ok(rule(plan, &served))
}

/// Whether `wildcard` is a wildcard, and `name` is another name at any depth below its domain.
pub fn is_below_wildcard(name: &DomainName, wildcard: &DomainName) -> bool {
    wildcard.is_wildcard()
        && name != wildcard
        && wildcard.parent().is_some_and(|domain| name.relative_to(&domain).is_some())
}
