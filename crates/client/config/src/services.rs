//! The records of the names that services request.

use crate::diagnostic::Diagnostic;
use crate::discovery::{DiscoveryDomain, PlatformSettings};
use crate::origin::ConfigLocation;
use crate::provider_support::check_provider_support;
use crate::record::{self, RecordSettings};
use crate::settings::Settings;
use crate::value::{LocatedValue, TableEntry};
use dynflare_core::name::DomainName;
use dynflare_core::record_policy::CleanupPolicy;
use dynflare_core::service_names::{ServiceNames, ServiceNeed, ServiceRequest};
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};

impl Settings {
    /// The names of the records in the configuration.
    fn configured_names(&self) -> BTreeSet<&DomainName> {
        let configured = self.known_records().filter(|record| record.service.is_none());
        configured.map(RecordSettings::name).collect()
    }

    /// Forgets the names that services cannot request any more. The name of a stopped service is
    /// also forgotten if it is configured: its record must stay when it is removed from the
    /// configuration.
    pub fn retain_service_names(&self, names: &mut ServiceNames) {
        let platforms = self.platforms().iter().map(PlatformSettings::id).collect_vec();
        let configured = self.configured_names();
        names.retain(&platforms, |name, is_running| {
            let domain = self.discovery.as_ref().and_then(|discovery| discovery.domain_of(name));
            domain.is_some() && (is_running || !configured.contains(name))
        });
    }

    /// Replaces the records of services. Those of stopped services are paused, because another
    /// machine may use their names now. Returns a message for each invalid option, which is
    /// ignored. A name with an invalid `source` gets no record.
    pub fn set_services(&mut self, requests: &BTreeMap<DomainName, ServiceRequest>) -> Vec<String> {
        self.records.retain(|record| record.service.is_none());
        self.paused.retain(|record| record.service.is_none());
        self.refused_service_names.clear();
        let Some(discovery) = &self.discovery else { return Vec::new() };
        let configured = self.configured_names();

        let mut records = Vec::new();
        let mut problems = Vec::new();
        let mut refused = Vec::new();
        for (name, request) in requests.iter().filter(|(name, _)| !configured.contains(name)) {
            let Some(domain) = discovery.domain_of(name) else { continue };
            let options = domain.valid_options(name, request, &mut problems);
            let request = ServiceRequest { options, ..request.clone() };
            match self.service_records(domain, name, &request) {
                Ok(created) => records.extend(created),
                Err(errors) => {
                    let messages = service_messages(&request, &errors);
                    if request.need == ServiceNeed::Running {
                        refused.push(format!("{name} of {}", messages.join("; ")));
                    }
                    problems.extend(messages);
                }
            }
        }

        self.refused_service_names = refused;
        for mut record in records {
            record.template = record.template.with_takeover(discovery.takeover).for_service();
            if record.is_paused {
                self.paused.push(record);
            } else {
                self.records.push(record);
            }
        }

        problems.sort();
        problems.dedup();
        problems
    }

    /// Creates the records of a name, with their sources.
    fn service_records(
        &self,
        domain: &DiscoveryDomain,
        name: &DomainName,
        request: &ServiceRequest,
    ) -> Result<Vec<RecordSettings>, Vec<Diagnostic>> {
        let mut records = domain.records(name, request)?;
        // Without its source, a name that is meant for a private network would get the public
        // address.
        let errors = self.record_sources.assign(&mut records);
        if errors.is_empty() { Ok(records) } else { Err(errors) }
    }
}

/// The messages of the errors, each with the name of the service.
fn service_messages(request: &ServiceRequest, errors: &[Diagnostic]) -> Vec<String> {
    errors.iter().map(|error| format!("{}: {}", request.service, error.message())).collect()
}

impl DiscoveryDomain {
    /// The options of a name that are valid. Adds a message for each of the others. If the name
    /// itself is invalid, there are no options.
    fn valid_options(
        &self,
        name: &DomainName,
        request: &ServiceRequest,
        problems: &mut Vec<String>,
    ) -> BTreeMap<String, String> {
        let try_options =
            |options| self.records(name, &ServiceRequest { options, ..request.clone() });
        if try_options(BTreeMap::new()).is_err() {
            return BTreeMap::new();
        }

        let mut valid = BTreeMap::new();
        for (key, value) in &request.options {
            if let Err(errors) = try_options(BTreeMap::from([(key.clone(), value.clone())])) {
                problems.extend(service_messages(request, &errors));
            } else {
                valid.insert(key.clone(), value.clone());
            }
        }
        valid
    }

    /// Creates the records of a name.
    fn records(
        &self,
        name: &DomainName,
        request: &ServiceRequest,
    ) -> Result<Vec<RecordSettings>, Vec<Diagnostic>> {
        let Some(example) = self.examples.first() else { return Ok(Vec::new()) };

        let location = example.location.clone().into_indivisible();
        let text = |text: &str| LocatedValue::new_untyped(text, location.clone());
        let entry = |(key, value): (&String, &String)| TableEntry {
            key: key.clone(),
            key_location: ConfigLocation::of_text(location.config_text().input.clone(), key),
            value: text(value),
        };
        let options = request.options.iter().map(entry).collect_vec();
        let record = self.record_text(example, name);
        let parsed =
            record::parse_record_settings(&text(&record), &options, example.template.owner())?;

        let mut need = request.need;
        if need == ServiceNeed::Ended && !self.can_delete {
            need = ServiceNeed::Stopped;
        }

        let mut records = Vec::new();
        for mut record in parsed {
            let of_type = |example: &&RecordSettings| example.key().rtype == record.key().rtype;
            let Some(example) = self.examples.iter().find(of_type) else { continue };

            record.family_requirement = example.family_requirement;
            record.policy = example.policy;
            record.is_compared_with_dns =
                record.options.confirm.unwrap_or(example.is_compared_with_dns);
            record.is_paused = need == ServiceNeed::Stopped;
            if need == ServiceNeed::Ended {
                // The grace period is over.
                record.policy.on_no_address = CleanupPolicy::Delete;
                record.policy.grace = 0;
            }
            record.service = Some(ServiceRequest { need, ..request.clone() });

            let errors =
                self.provider.map(|info| check_provider_support(&record, info)).unwrap_or_default();
            if !errors.is_empty() {
                return Err(errors);
            }
            records.push(record);
        }
        Ok(records)
    }

    /// The name as a record, in the form of the example.
    fn record_text(&self, example: &RecordSettings, name: &DomainName) -> String {
        match &example.zone {
            None => format!("{}:{name}", example.account),
            Some(zone) => {
                let types =
                    self.examples.iter().map(|example| example.key().rtype.as_str()).join("+");
                let host = name.relative_to(zone).unwrap_or("@");
                format!("{}:{zone}:{types}:{host}", example.account)
            }
        }
    }
}
