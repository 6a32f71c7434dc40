//! Stores the verdict about an app's record in the saved state and in its event, and finds the
//! records that an app no longer needs.

use crate::event::{AppFinding, ProviderFacts, RecordEvent};
use crate::round::readable::admission::addresses::NameAddresses;
use crate::round::readable::admission::own_records::listed_records;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::saved_results;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RoundRecord;
use dynflare_core::decision::admission::HostAddress;
use dynflare_core::decision::app_names::{AppDecision, AppTreatment, WildcardProxy};
use dynflare_core::desired::app_rules::AppRules;
use dynflare_core::plan::KnownValues;
use dynflare_core::record::zone::find_alias;

/// A record of an app that may be written.
pub(super) struct AdmittedApp {
    pub(super) treatment: AppTreatment,
    finding: Option<AppFinding>,
}

impl AdmittedApp {
    /// Saves the start or the end of an adoption. `values` are those that the record should have.
    pub(super) fn new(record: RoundRecord, decision: &AppDecision, values: &[String]) -> Self {
        let treatment = decision.treatment().expect("invariant: the decision allows a write");
        let mut app = Self { treatment, finding: None };
        if app.treatment != AppTreatment::AddressOnly {
            record.context.note(|state| state.forget_adoption(&record.account_rrset_key()));
        }

        match decision {
            AppDecision::Adopt => app.finding = Some(adopt(record, values)),
            AppDecision::UpdateAdopted => app.finding = Some(AppFinding::Adopted),
            AppDecision::Create(WildcardProxy::Inherited(wildcard)) => {
                app.finding = Some(AppFinding::InheritedProxy(wildcard.clone()));
            }
            AppDecision::Create(WildcardProxy::Lost(wildcard)) => {
                app.finding = Some(AppFinding::LostProxy(wildcard.clone()));
            }
            _ => {}
        }
        app
    }

    /// Adds what the user should know about the decision to the record's event.
    pub(super) fn add_to(self, event: &mut RecordEvent) {
        if let ProviderFacts::Readable(facts) = &mut event.provider {
            facts.app_finding = self.finding;
        }
    }
}

pub(super) fn rules(record: RoundRecord<'_>) -> &AppRules {
    record.settings().template.app_rules().expect("invariant: the record belongs to an app")
}

/// Saves the values as managed, but not as created, so that they are never deleted.
fn adopt(record: RoundRecord, values: &[String]) -> AppFinding {
    // While the user's previous client still runs, it may write each new address first.
    let key = record.account_rrset_key();
    let was_adopted = record.state().is_adopted(&key);

    saved_results::note_unchanged(record, &KnownValues::new(values.to_vec(), Vec::new()));
    record.context.note(|state| state.note_adopted(&key, rules(record)));

    if was_adopted {
        AppFinding::Adopted
    } else if record.round().mode.writes() {
        AppFinding::NewlyAdopted
    } else {
        AppFinding::Adoptable
    }
}

/// Gives a record back to the user: its values no longer count as managed or adopted.
pub(super) fn release_record(record: RoundRecord) {
    saved_results::set_managed_values(record, &KnownValues::default());
    record.context.note(|state| state.forget_adoption(&record.account_rrset_key()));
}

/// Gives a record back to the user if a new label has ended its adoption.
pub(super) fn release_ended_adoption(record: RoundRecord) {
    let has_ended = record.state().has_ended_adoption(&record.account_rrset_key(), rules(record));
    if has_ended {
        release_record(record);
    }
}

/// Whether a record belongs to an app, and is not being deleted.
pub(super) fn is_running_app(record: RoundRecord) -> bool {
    record.template.is_for_app() && record.is_detected()
}

/// Whether an app has ended whose hostname is an alias, so that there is no record to delete.
pub(super) fn is_alias_of_ended_app(
    zone: &ReadableZone,
    listing: &ExistingRecords,
    record: RoundRecord,
) -> bool {
    let has_ended = record.template.is_for_app() && !is_running_app(record);
    has_ended && listed_records(zone, listing, record).is_ok_and(|own| find_alias(&own).is_some())
}

/// Whether an app has got a source that only has the other family, such as the interface of a VPN.
/// The record that Dynflare has created would keep the public address forever.
pub(super) fn has_lost_family_with_source(record: RoundRecord, addresses: &NameAddresses) -> bool {
    let has_only_other = addresses.own == HostAddress::Absent && addresses.other.is_known();
    if !has_only_other || !is_running_app(record) || !rules(record).can_delete {
        return false;
    }

    let key = record.account_rrset_key();
    let source = record.named_source().map(|source| &source.id);
    !record.created_values(&key).is_empty()
        && record.state().details(&key).is_some_and(|details| details.source.as_ref() != source)
}
