//! The lookups of the interactive setup: zones and records at the provider, and the addresses of this
//! machine. They change nothing.

use super::dialogue::{
    AddressPresence, Dialogue, FamilySummary, RecordSummary, SetupLookup, SetupLookupError,
    SetupLookupErrorKind, SetupLookupOutcome,
};
use super::draft::{self, InitContext};
use dynflare_command::detection;
use dynflare_command::output::Output;
use dynflare_command::progress;
use dynflare_config::round_setup;
use dynflare_config::{ColourMode, Diagnostic, Settings};
use dynflare_core::address::Family;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::quorum::{Opinion, QuorumOutcome};
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::round::DetectionPath;
use dynflare_provider::registry::ProviderInfo;
use dynflare_provider::{Adapter, ProviderZone, RecordFilter, RrSetAdapter};
use dynflare_report::clean::Cleaner;
use dynflare_report::detection_text::detection_text;
use dynflare_report::human::fault_block;
use dynflare_report::style;

pub(super) async fn run_dialogue_lookup(
    lookup: SetupLookup,
    dialogue: &Dialogue,
    init_context: &InitContext,
    output: &Output,
) -> SetupLookupOutcome {
    let settings = match draft::load_settings(dialogue, init_context) {
        Ok(settings) => settings,
        Err(errors) => return config_failure(lookup, &errors),
    };
    let output = Output { cleaner: Cleaner::new(settings.secrets()), ..output.clone() };
    let context = LookupContext { settings: &settings, dialogue, cleaner: &output.cleaner };
    match lookup {
        SetupLookup::Zones => SetupLookupOutcome::Zones(
            progress::show_while("reading the zones", &output, context.zones()).await,
        ),
        SetupLookup::Records => SetupLookupOutcome::Records(
            progress::show_while("reading the records", &output, context.list_records()).await,
        ),
        SetupLookup::ChosenNames => SetupLookupOutcome::ChosenNames(
            progress::show_while("reading the records", &output, context.find_existing_records()).await,
        ),
        SetupLookup::Detect => SetupLookupOutcome::Detect(
            progress::show_while("detecting this machine's addresses", &output, context.detect_addresses())
                .await,
        ),
    }
}

/// The outcome if the answers so far do not make a valid configuration.
fn config_failure(lookup: SetupLookup, errors: &[Diagnostic]) -> SetupLookupOutcome {
    let text = errors.iter().map(render_without_location).collect::<Vec<_>>().join("\n");
    let error = SetupLookupError { kind: SetupLookupErrorKind::Refused, text };
    match lookup {
        SetupLookup::Zones => SetupLookupOutcome::Zones(Err(error)),
        SetupLookup::Records => SetupLookupOutcome::Records(Err(error)),
        SetupLookup::ChosenNames | SetupLookup::Detect => SetupLookupOutcome::ChosenNames(Err(error)),
    }
}

/// Renders an error without its location: the user has not written that file.
pub(super) fn render_without_location(error: &Diagnostic) -> String {
    Diagnostic { location: None, label: None, ..error.clone() }.render(ColourMode::Never)
}

struct LookupContext<'a> {
    settings: &'a Settings,
    dialogue: &'a Dialogue,
    cleaner: &'a Cleaner,
}

impl LookupContext<'_> {
    fn adapter(&self) -> Option<Adapter> {
        let network = round_setup::network(self.settings);
        round_setup::open_accounts(self.settings, &network).into_values().next()
    }

    fn zone(&self) -> Option<&DomainName> {
        self.dialogue.zone.get()
    }

    fn lookup_error(&self, head: &str, fault: &Fault) -> SetupLookupError {
        let kind = match fault.class {
            FaultClass::Denied => SetupLookupErrorKind::Refused,
            FaultClass::NoSuchZone => SetupLookupErrorKind::NoZone,
            FaultClass::NoSuchName
            | FaultClass::Invalid
            | FaultClass::RateLimited
            | FaultClass::Barred
            | FaultClass::Unavailable
            | FaultClass::Unconfirmed
            | FaultClass::Unexpected => SetupLookupErrorKind::Unknown,
        };
        SetupLookupError { kind, text: fault_block(head, fault, self.cleaner) }
    }

    async fn zones(&self) -> Result<Option<Vec<DomainName>>, SetupLookupError> {
        let adapter = self.adapter();
        let request = match &adapter {
            Some(Adapter::Records(records)) => records.list_zones(),
            Some(Adapter::RrSets(rrsets)) => rrsets.list_zones(),
            Some(Adapter::Push(_)) | None => None,
        };
        let Some(request) = request else { return Ok(None) };
        let zones = request.await.map_err(|fault| self.lookup_error("cannot list the zones", &fault))?;
        Ok(Some(zones.into_iter().map(|zone| zone.name).collect()))
    }

    async fn list_records(&self) -> Result<Option<Vec<RecordSummary>>, SetupLookupError> {
        let (Some(Adapter::Records(records)), Some(zone)) = (self.adapter(), self.zone()) else {
            return Ok(None);
        };
        let error = |fault: Fault| self.lookup_error(&format!("cannot read the records of {zone}"), &fault);
        let provider_zone = records.find_zone(Some(zone), zone).await.map_err(error)?;
        let all = records.list_records(&provider_zone, RecordFilter::All).await.map_err(error)?;
        let is_listed = |rtype: RecordType| rtype.family().is_some() || rtype == RecordType::Cname;
        let summaries =
            all.into_iter().filter(|record| is_listed(record.key.rtype)).map(|record| RecordSummary {
                name: record.key.name,
                rtype: record.key.rtype,
                content: self.cleaner.excerpt(&record.content),
            });
        Ok(Some(summaries.collect()))
    }

    async fn find_existing_records(&self) -> Result<Option<Vec<RecordSummary>>, SetupLookupError> {
        let (Some(Adapter::RrSets(rrsets)), Some(zone)) = (self.adapter(), self.zone()) else {
            return Ok(None);
        };
        let found = self.read_names(rrsets.as_ref(), zone).await;
        rrsets.close().await;
        found.map(Some)
    }

    async fn read_names(
        &self,
        rrsets: &dyn RrSetAdapter,
        zone: &DomainName,
    ) -> Result<Vec<RecordSummary>, SetupLookupError> {
        let error = |fault: Fault| self.lookup_error(&format!("cannot read the records of {zone}"), &fault);
        let provider_zone: ProviderZone = rrsets.find_zone(Some(zone), zone).await.map_err(error)?;
        let mut found = Vec::new();
        for name in &self.dialogue.names {
            for family in self.dialogue.info.into_iter().flat_map(ProviderInfo::families) {
                let key = RrSetKey { name: name.clone(), rtype: family.into() };
                let set = rrsets.get(&provider_zone, &key).await.map_err(error)?;
                found.extend(set.values.into_iter().map(|value| RecordSummary {
                    name: name.clone(),
                    rtype: key.rtype,
                    content: self.cleaner.excerpt(&value),
                }));
            }
        }
        Ok(found)
    }

    async fn detect_addresses(&self) -> Vec<FamilySummary> {
        let network = round_setup::network(self.settings);
        let setup = round_setup::detection_setup(self.settings, &network, &SavedState::default());
        let paths = Family::BOTH.map(|family| DetectionPath { family, uplink: None });
        let reports =
            detection::detect_all(&setup, paths.into(), &[], &round_setup::detection_history(self.settings))
                .await;
        let summary = |report: &dynflare_report::detection::DetectionReport| {
            let presence = match report.verdict().outcome {
                QuorumOutcome::Agreed(Opinion::Address(_)) => AddressPresence::Present,
                _ if report.is_absent() => AddressPresence::Absent,
                QuorumOutcome::Agreed(Opinion::NoAddress)
                | QuorumOutcome::Split
                | QuorumOutcome::TooFew
                | QuorumOutcome::Unknown => AddressPresence::Unknown,
            };
            FamilySummary {
                family: report.family(),
                presence,
                verdict: style::plain(&detection_text(report, self.cleaner)),
            }
        };
        reports.iter().map(summary).collect()
    }
}
