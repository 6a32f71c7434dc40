//! The records of the names that services request.
//!
//! A domain can have several accounts, such as Cloudflare for visitors and Pi-hole for the home
//! network. Each gets the name independently of the others, with the options of its own entry.

use crate::diagnostic::Diagnostic;
use crate::discovery::{DiscoveryDomain, PlatformSettings};
use crate::origin::ConfigLocation;
use crate::provider_support::check_provider_support;
use crate::record::{self, RecordSettings};
use crate::settings::Settings;
use crate::value::{LocatedValue, TableEntry};
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_core::record_policy::CleanupPolicy;
use dynflare_core::saved_state::SavedState;
use dynflare_core::service_names::{ServiceNames, ServiceNeed, ServiceRequest};
use dynflare_provider::registry::ProviderInfo;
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
            self.discovery.as_ref().is_some_and(|discovery| discovery.has_domain_of(name))
                && (is_running || !configured.contains(name))
        });
    }

    /// Replaces the records of services with those that the state requests. Those of stopped
    /// services are paused, because another machine may use their names now. Returns a message for
    /// each invalid option, which is ignored. A name with an invalid `source` gets no record.
    pub fn set_services(&mut self, state: &SavedState) -> Vec<String> {
        self.set_requests(&state.services.requests(self.service_grace()), state)
    }

    pub(super) fn set_requests(
        &mut self,
        requests: &BTreeMap<DomainName, ServiceRequest>,
        state: &SavedState,
    ) -> Vec<String> {
        self.records.retain(|record| record.service.is_none());
        self.paused.retain(|record| record.service.is_none());
        self.refused_service_names.clear();
        let Some(discovery) = &self.discovery else { return Vec::new() };
        let configured = self.configured_names();
        let stopped_containers = state.services.stopped_containers();

        let mut records = Vec::new();
        let mut problems = Vec::new();
        let mut refused = Vec::new();
        for (name, request) in requests {
            if configured.contains(name) {
                continue;
            }
            let (entries, excluded): (Vec<_>, Vec<_>) = discovery
                .entries_for(name)
                .into_iter()
                .partition(|entry| !discovery.is_excluded_at(&entry.account, name));

            let mut found = self.records_at(&entries, name, request);
            for entry in entries {
                entry.end_records_without_address(&mut found.records, name, state);
            }
            for entry in excluded {
                found.records.extend(entry.records_to_delete(name, state));
            }
            let stopped = stopped_containers.get(name);
            for record in &mut found.records {
                record.stopped_container = stopped.map(ToString::to_string);
            }

            // The labels are to blame for an error, and not the proxy that lists the name.
            let service = stopped.map_or_else(
                || request.service.clone(),
                |container| {
                    format!(
                        "the stopped {container} (to drop its labels, start it with only \
                         `dynflare.name`)"
                    )
                },
            );
            let errors = service_messages(&service, &found.name_errors);
            if !errors.is_empty() && request.need == ServiceNeed::Running {
                refused.push(format!("{name} of {}", errors.join("; ")));
            }
            problems.extend(errors);
            problems.extend(service_messages(&service, &found.label_errors));
            records.extend(found.records);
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

    /// Creates the records of a name at the accounts of these entries. If one account can use a
    /// label or a wildcard, the others skip it silently: Pi-hole has no proxy and no wildcards.
    fn records_at(
        &self,
        entries: &[&DiscoveryDomain],
        name: &DomainName,
        request: &ServiceRequest,
    ) -> NameRecords {
        let mut found = NameRecords::default();
        let mut used_labels = BTreeSet::new();
        let mut unused_labels = Vec::new();
        let mut wildcard_errors = Vec::new();

        for entry in entries {
            let (options, invalid) = entry.sort_labels(name, request);
            used_labels.extend(options.keys().cloned());
            unused_labels.extend(invalid);

            match entry.records(name, &ServiceRequest { options, ..request.clone() }) {
                // Without its source, a name that is meant for a private network would get the
                // public address.
                Ok(mut records) => match self.record_sources.assign(&mut records) {
                    errors if errors.is_empty() => found.records.extend(records),
                    errors => found.name_errors.extend(errors),
                },
                Err(errors) if name.is_wildcard() => wildcard_errors.extend(errors),
                Err(errors) => found.name_errors.extend(errors),
            }
        }

        unused_labels.retain(|(key, _)| !used_labels.contains(key));
        found.label_errors = unused_labels.into_iter().flat_map(|(_, errors)| errors).collect();
        if found.records.is_empty() {
            found.name_errors.extend(wildcard_errors);
        }
        found
    }
}

/// The records of one name at all accounts, and what could not be used.
#[derive(Default)]
struct NameRecords {
    records: Vec<RecordSettings>,
    /// Why an account gets no record.
    name_errors: Vec<Diagnostic>,
    /// Why labels are ignored.
    label_errors: Vec<Diagnostic>,
}

/// A label that an account cannot use, with the reasons.
type InvalidLabel = (String, Vec<Diagnostic>);

/// Whether Dynflare has created a value of this record, or has tried to. A value that it has only
/// taken over is never deleted, so the user must be told that it remains.
fn may_have_created(record: &RecordSettings, state: &SavedState) -> bool {
    let key = record.account_rrset_key();
    let known = state.known_rrset_values(&key);
    let is_unconfirmed = !known.managed.is_empty() && state.published(&key).is_none();
    !known.created.is_empty() || is_unconfirmed
}

/// Whether the source of an active record is a fixed address of the other IP version.
fn can_never_get_address(record: &RecordSettings) -> bool {
    let Some(source) = record.source_name() else { return false };
    let Ok(address) = source.trim_start_matches("static:").parse() else { return false };
    !record.is_paused && record.key().rtype.family() != Some(Family::of(address))
}

/// The messages of the errors, each with the name of the service.
fn service_messages(service: &str, errors: &[Diagnostic]) -> Vec<String> {
    errors.iter().map(|error| format!("{service}: {}", error.message())).unique().collect()
}

impl DiscoveryDomain {
    /// Sorts the labels of a service into those that apply at this account, and the invalid ones.
    /// If the name itself is invalid, there are neither.
    fn sort_labels(
        &self,
        name: &DomainName,
        request: &ServiceRequest,
    ) -> (BTreeMap<String, String>, Vec<InvalidLabel>) {
        let try_options =
            |options| self.records(name, &ServiceRequest { options, ..request.clone() });
        let (mut valid, mut invalid) = (BTreeMap::new(), Vec::new());
        if request.options.is_empty() || try_options(BTreeMap::new()).is_err() {
            return (valid, invalid);
        }

        // A label is meant for visitors, and the home network always gets the entry's address.
        let keeps_source = self.provider.is_some_and(ProviderInfo::is_resolver)
            && self.options.contains_key("source");
        for (key, value) in &request.options {
            if key == "source" && keeps_source {
                continue;
            }
            match try_options(BTreeMap::from([(key.clone(), value.clone())])) {
                Ok(_) => drop(valid.insert(key.clone(), value.clone())),
                Err(errors) => invalid.push((key.clone(), errors)),
            }
        }
        (valid, invalid)
    }

    /// If the user gives a name a fixed IPv4 address, its AAAA record would keep the last public
    /// address forever. So that record is deleted, as is the A record with a fixed IPv6 address.
    fn end_records_without_address(
        &self,
        records: &mut [RecordSettings],
        name: &DomainName,
        state: &SavedState,
    ) {
        if !self.can_delete || !records.iter().any(can_never_get_address) {
            return;
        }

        for ended in self.records_to_delete(name, state) {
            let key = ended.account_rrset_key();
            let same = records.iter_mut().find(|record| record.account_rrset_key() == key);
            if let Some(record) = same.filter(|record| can_never_get_address(record)) {
                *record = ended;
            }
        }
    }

    /// The records that Dynflare has created for a name at this account, in the form that deletes
    /// them. After the user has excluded the name, they would otherwise keep it public.
    fn records_to_delete(&self, name: &DomainName, state: &SavedState) -> Vec<RecordSettings> {
        // The service still requests the name, so the messages must not blame it.
        let service = "the configuration".to_owned();
        let ended = ServiceRequest { service, options: BTreeMap::new(), need: ServiceNeed::Ended };

        let mut records = self.records(name, &ended).unwrap_or_default();
        records.retain(|record| may_have_created(record, state));
        records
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
        let record = self.record_text(example, name, request);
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
            if need != ServiceNeed::Ended && !request.options.contains_key("source") {
                record.source.clone_from(&example.source);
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

    /// The name as a record in the form of the example, with the options that no label overrides.
    fn record_text(
        &self,
        example: &RecordSettings,
        name: &DomainName,
        request: &ServiceRequest,
    ) -> String {
        let head = match &example.zone {
            None => format!("{}:{name}", self.account),
            Some(zone) => {
                let types =
                    self.examples.iter().map(|example| example.key().rtype.as_str()).join("+");
                let host = name.relative_to(zone).unwrap_or("@");
                format!("{}:{zone}:{types}:{host}", self.account)
            }
        };

        let options = self.options.iter().filter(|(key, _)| !request.options.contains_key(*key));
        let options = options.map(|(key, value)| format!("{key}={value}")).join("&");
        if options.is_empty() { head } else { format!("{head}?{options}") }
    }
}
