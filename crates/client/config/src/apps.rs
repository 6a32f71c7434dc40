//! The records of the names that apps request.
//!
//! A domain can have several accounts, such as Cloudflare for visitors and Pi-hole for the home
//! network. Each gets the name independently of the others, with the options of its own entry.

pub(crate) mod discovery_advice;
mod entry_records;
mod options;
mod stranded;

pub use stranded::StrandedRecord;

use crate::discovery::{DiscoveryDomain, DiscoverySettings, PlatformSettings};
use crate::records::record::RecordSettings;
use crate::settings::Settings;
use crate::values::diagnostic::Diagnostic;
use dynflare_core::desired::app_rules::AppRules;
use dynflare_core::desired::apps::{AppNames, AppNeed, AppRequest};
use dynflare_core::name::DomainName;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::SavedState;
use itertools::Itertools;
use options::AppOptions;
use std::collections::{BTreeMap, BTreeSet};

impl Settings {
    /// The names of the records in the configuration.
    fn configured_names(&self) -> BTreeSet<&DomainName> {
        let configured = self.known_records().filter(|record| record.app.is_none());
        configured.map(RecordSettings::name).collect()
    }

    /// Forgets the names that apps cannot request any more. The name of a stopped app is also
    /// forgotten if it is configured: its record must stay when it is removed from the
    /// configuration.
    pub fn retain_app_names(&self, names: &mut AppNames) {
        let platforms = self.platforms().iter().map(PlatformSettings::id).collect_vec();
        let configured = self.configured_names();
        names.retain(&platforms, |name, is_running| {
            self.discovery.as_ref().is_some_and(|discovery| discovery.has_domain_of(name))
                && (is_running || !configured.contains(name))
        });
    }

    /// The excluded records in the state that Dynflare has never written.
    pub fn unwritten_excluded_records(&self, state: &SavedState) -> Vec<AccountRrSetKey> {
        let Some(discovery) = &self.discovery else { return Vec::new() };
        let configured = self.configured_names();
        let is_obsolete = |key: &&AccountRrSetKey| {
            let name = &key.key.name;
            (discovery.is_excluded(name) || discovery.is_excluded_at(&key.account, name))
                && !configured.contains(name)
                && state.managed_values(key).is_empty()
                && state.changes(key).is_empty()
                && state.last_push(key).is_none()
        };

        let keys = state.all_details().map(|(key, _)| key);
        keys.filter(is_obsolete).cloned().collect()
    }

    /// Replaces the records of apps with those that the state requests. Those of stopped apps are
    /// paused, because another machine may use their names now. Returns a message for each invalid
    /// option, which is ignored. A name with an invalid `source` gets no record.
    pub fn set_apps(&mut self, state: &SavedState) -> Vec<String> {
        self.set_requests(&state.apps.requests(self.app_grace()), state)
    }

    pub(super) fn set_requests(
        &mut self,
        requests: &BTreeMap<DomainName, AppRequest>,
        state: &SavedState,
    ) -> Vec<String> {
        self.records.retain(|record| record.app.is_none());
        self.paused.retain(|record| record.app.is_none());
        self.refused_app_names.clear();
        let Some(discovery) = &self.discovery else { return Vec::new() };
        let configured = self.configured_names();
        let stopped_containers = state.apps.stopped_containers();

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

            let mut found = self.records_at(&entries, name, request, state);
            for entry in excluded {
                found.records.extend(entry.excluded_records(name, request, state));
            }

            let stopped = stopped_containers.get(name);
            for record in &mut found.records {
                record.stopped_container = stopped.map(ToString::to_string);
            }

            let app = origin_of_labels(request, stopped.copied());
            let errors = app_messages(&app, &found.name_errors);
            if !errors.is_empty() && request.need == AppNeed::Running {
                refused.push(format!("{name} of {}", errors.join("; ")));
            }
            problems.extend(errors);
            problems.extend(app_messages(&app, &found.label_errors));
            records.extend(found.records);
        }

        self.refused_app_names = refused;
        for mut record in records {
            let rules = discovery.rules_of(&record);
            record.template = record.template.for_app(rules);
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
        request: &AppRequest,
        state: &SavedState,
    ) -> NameRecords {
        let mut found = NameRecords::default();
        let mut used_labels = BTreeSet::new();
        let mut unused_labels = Vec::new();
        let mut wildcard_errors = Vec::new();

        for entry in entries {
            let options = AppOptions::with_labels(entry, &request.options);
            let mut records = match entry.records(name, request, &options) {
                Ok(records) => records,
                Err(errors) if name.is_wildcard() => {
                    wildcard_errors.extend(errors);
                    continue;
                }
                Err(errors) => {
                    found.name_errors.extend(errors);
                    continue;
                }
            };
            used_labels.extend(options.used_labels.into_keys());
            unused_labels.extend(options.invalid_labels);

            // Without its source, a name that is meant for a private network would get the public
            // address.
            let source_errors = self.record_sources.assign(&mut records);
            if source_errors.is_empty() {
                entry.end_records_without_address(&mut records, state);
                found.records.extend(records);
            }
            found.name_errors.extend(source_errors);
        }

        unused_labels.retain(|(key, _)| !used_labels.contains(key));
        found.label_errors = unused_labels.into_iter().flat_map(|(_, errors)| errors).collect();
        if found.records.is_empty() {
            found.name_errors.extend(wildcard_errors);
        }
        found
    }
}

impl DiscoverySettings {
    /// The settings with which a round treats what the provider already has for a record.
    fn rules_of(&self, record: &RecordSettings) -> AppRules {
        let entries = self.entries_for(record.name());
        let entry = entries.iter().find(|entry| entry.account == record.account);
        let source_label = record.app.as_ref().and_then(|app| app.options.get("source"));

        AppRules {
            source_label: source_label.cloned(),
            can_delete: entry.is_some_and(|entry| entry.can_delete),
            ..self.app_rules
        }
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

/// The app to name in an error. The labels of a stopped container are to blame, and not the proxy
/// that lists the name.
fn origin_of_labels(request: &AppRequest, stopped_container: Option<&str>) -> String {
    match stopped_container {
        Some(container) => format!(
            "the stopped {container} (to drop its labels, start it with only `dynflare.name`)"
        ),
        None => request.app.clone(),
    }
}

/// The messages of the errors, each with the name of the app.
fn app_messages(app: &str, errors: &[Diagnostic]) -> Vec<String> {
    errors.iter().map(|error| format!("{app}: {}", error.message())).unique().collect()
}
