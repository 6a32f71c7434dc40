//! Carries out the verdicts: a record either goes on to its update, or gets its event here.

use crate::event::{RecordEvent, RecordOutcome};
use crate::round::desired::waiting_records::ReadyRecords;
use crate::round::readable::admission::apps::{self, AdmittedApp};
use crate::round::readable::admission::{Candidate, ZoneAdmission, conflicts, omissions};
use crate::round::record::{RecordEvents, RoundRecord};
use dynflare_core::decision::admission::{Admission, AdmissionRefusal, HostAddress, MissingFact};
use dynflare_core::decision::app_names::{AppDecision, AppTreatment};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::PlanRefusal;
use dynflare_core::saved_state::left_name::{LeftName, LeftReason};
use dynflare_messages::step::HintStep;
use std::collections::BTreeMap;

/// The records that may be updated now. Only the admission can create this list.
#[derive(Default)]
pub(crate) struct AdmittedRecords<'a> {
    pub(crate) ready: ReadyRecords<'a>,
    /// The records whose created values are deleted.
    pub(crate) deletions: ReadyRecords<'a>,
    pub(crate) terms: AdmittedTerms<'a>,
}

/// What the verdicts have said besides admitting the records.
#[derive(Default)]
pub(crate) struct AdmittedTerms<'a> {
    apps: BTreeMap<RoundRecord<'a>, AdmittedApp>,
}

impl<'a> AdmittedTerms<'a> {
    /// How the changes of a record are planned, if it belongs to an app.
    pub(crate) fn treatment(&self, record: RoundRecord<'a>) -> Option<AppTreatment> {
        self.apps.get(&record).map(|app| app.treatment)
    }

    /// Adds what the user should know about the verdicts to the records' events.
    pub(crate) fn add_to(self, events: &mut RecordEvents<'a>) {
        for (record, app) in self.apps {
            events.entry(record).and_modify(|event| app.add_to(event));
        }
    }
}

impl<'a> AdmittedRecords<'a> {
    fn add(&mut self, candidate: Candidate<'a>, app: Option<AppDecision>) {
        let Candidate { record, known, addresses, .. } = candidate;
        if let Some(decision) = app {
            let app = AdmittedApp::new(record, &decision, addresses.own.values());
            self.terms.apps.insert(record, app);
        }
        self.ready.push((record, known));
    }
}

impl<'a> ZoneAdmission<'a, '_> {
    /// Only a record with an address can fail here. The update of any other record reports that its
    /// address is missing.
    pub(super) fn apply_verdict(
        &mut self,
        candidate: Candidate<'a>,
        verdict: Admission,
        admitted: &mut AdmittedRecords<'a>,
    ) {
        let Candidate { record, ref addresses, .. } = candidate;
        if let Admission::Refuse(AdmissionRefusal::Conflict(_)) = verdict {
            apps::release_ended_adoption(record);
        }
        omissions::save(
            record,
            record.has_automatic_types && matches!(verdict, Admission::Leave(_)),
        );

        match verdict {
            Admission::Write(app) => admitted.add(candidate, app),
            Admission::Leave(left) if is_worth_reporting(&left, &candidate) => {
                self.leave(candidate, left);
            }

            _ if apps::has_lost_family_with_source(record, addresses) => {
                admitted.deletions.push((record, candidate.known));
            }
            Admission::Leave(_) => admitted.ready.push((record, candidate.known)),
            _ if !addresses.own.is_known() => admitted.ready.push((record, candidate.known)),

            Admission::Refuse(refusal) => {
                let event = self.refusal_event(&candidate, refusal);
                self.unwritten.add_failed(record, event, candidate.known);
            }
            Admission::Needs(fact) => {
                let event = record.failed_event(self.fault_behind(fact, record));
                self.unwritten.add_failed(record, event, candidate.known);
            }
        }
    }

    fn leave(&mut self, candidate: Candidate<'a>, left: LeftName) {
        let record = candidate.record;
        if left.reason == LeftReason::HiddenAddress {
            self.proxy.note_hidden_addresses(&candidate);
        } else if record.template.is_for_app() {
            // If the record had managed values, the user has replaced them.
            apps::release_record(record);
        }
        self.unwritten.add_left(record, left, candidate.known);
    }

    fn refusal_event(&self, candidate: &Candidate, refusal: AdmissionRefusal) -> RecordEvent {
        let record = candidate.record;
        match refusal {
            AdmissionRefusal::Conflict(conflict) => {
                conflicts::conflict_event(record, &conflict, &candidate.addresses)
            }
            AdmissionRefusal::RevealsAddress(revealed) => {
                self.proxy.note_hidden_addresses(candidate);
                record.event(RecordOutcome::Refused(PlanRefusal::RevealsAddress(revealed)))
            }
        }
    }

    /// Why a fact is missing. A later round asks again.
    fn fault_behind(&self, fact: MissingFact, record: RoundRecord<'a>) -> Fault {
        let fault = match fact {
            MissingFact::Address(family) => Some(conflicts::undecided_fault(record, family)),
            MissingFact::Ipv4OfProxiedSites => Some(unknown_ipv4_fault(record)),
            MissingFact::Records => self.names.records(self.zone, self.listing, record).err(),
            MissingFact::Wildcard => self.names.wildcard_fault(record.name()),
            MissingFact::WholeZone => {
                self.proxy.listing_fault().map(|fault| with_proxy_hint(fault, record))
            }
            MissingFact::Update(_) | MissingFact::OtherUpdates | MissingFact::OtherZones => None,
        };
        fault.expect("invariant: only a failure keeps a fact missing")
    }
}

/// An omitted IP version is only mentioned once the machine has had it. The reason then outlasts an
/// outage, so that the user only reads it once.
fn is_worth_reporting(left: &LeftName, candidate: &Candidate) -> bool {
    let Candidate { record, addresses, .. } = candidate;
    let has_address = addresses.own.is_known()
        || (record.template.is_for_app() && addresses.own != HostAddress::Absent);
    !left.is_single_family() || has_address || record.left_name().is_some()
}

/// Says why a record needs the listing of its whole zone, unless the provider's error has a hint.
/// A client of `dynflare serve` has no options.
fn with_proxy_hint(fault: Fault, record: RoundRecord) -> Fault {
    if fault.hint.is_some() || record.is_requested() {
        return fault;
    }
    fault.with_hint(format!(
        "without the zone's other records, Dynflare cannot tell whether this one would reveal what \
         Cloudflare's proxy hides; try again, or {}",
        proxy_choice(record)
    ))
}

fn unknown_ipv4_fault(record: RoundRecord) -> Fault {
    let cause = "the IPv4 address is unknown, so Dynflare cannot tell whether this record would \
                 reveal what Cloudflare's proxy hides";
    Fault::new(FaultClass::Unavailable, cause)
        .with_hint(format!("wait until IPv4 works, or {}", proxy_choice(record)))
}

fn proxy_choice(record: RoundRecord) -> String {
    let on = HintStep::ChooseProxy(true).current_words();
    let off = HintStep::BypassProxy(record.name().to_string()).current_words();
    format!("decide about the hostname: for a website, {on}; otherwise, {off}")
}
