//! Notes the services of platforms such as Docker, and replaces their records when they change.

use super::Daemon;
use crate::discovery;
use crate::translate;
use crate::trigger::{ServiceReport, TriggerKind};
use dynflare_config::round_setup::RoundSetup;
use dynflare_config::{PlatformSettings, Settings};
use dynflare_core::name::DomainName;
use dynflare_core::quantity::format_wait;
use dynflare_core::saved_state::SavedState;
use dynflare_core::scheduler::{AttemptOutcome, RoundReport};
use dynflare_core::service_names::{ServiceNeed, ServiceRequest};
use dynflare_report::event::LogEvent;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The problems that have been reported, by platform. The last entry, without a platform, contains those of options.
#[derive(Debug, Default)]
pub(super) struct ServiceProblems(BTreeMap<String, BTreeSet<String>>);

impl ServiceProblems {
    /// Replaces the problems of a platform, and returns the new ones.
    fn replace(&mut self, platform: &str, problems: Vec<String>) -> Vec<String> {
        let problems: BTreeSet<String> = problems.into_iter().collect();
        let known = self.0.insert(platform.to_owned(), problems.clone()).unwrap_or_default();
        problems.difference(&known).cloned().collect()
    }
}

/// The last answer of each platform, with its time in seconds since 1970-01-01 UTC.
pub(super) type ServiceReports = BTreeMap<TriggerKind, (u64, Arc<ServiceReport>)>;

/// Adds the records of the services that an earlier process has noted. They stay up to date until the platforms answer.
pub(super) fn restore(settings: &mut Settings, state: &mut SavedState) {
    settings.retain_service_names(&mut state.services);
    let grace = settings.discovery.as_ref().map_or(0, |discovery| discovery.grace);
    // Services may have started since then.
    state.services.note_interruption(grace);
    // The first report of the platform repeats the problems.
    let _reported_later = settings.set_services(&state.services.requests(grace));
}

impl Daemon {
    /// Notes the services of a platform. Returns whether they request other names or options.
    pub(super) fn note_services(&mut self, report: &Arc<ServiceReport>) -> bool {
        let Some(grace) = self.settings.discovery.as_ref().map(|discovery| discovery.grace) else {
            return false;
        };
        let now = self.clock.now();
        let before = self.service_requests();
        self.service_reports.insert(report.kind, (now.wall, Arc::clone(report)));
        let groups = (report.platform.as_str(), &report.groups[..]);
        let problems = discovery::note_groups(&self.settings, &mut self.state.get(), groups, now.wall);
        if !report.groups.is_empty() {
            self.report_service_problems(&report.platform, problems);
        }
        let after = self.service_requests();
        let has_changed = before != after;
        if has_changed {
            self.report_stopped_services(&before, &after, grace);
            self.scheduler.note_services_changed(now);
        }
        self.warn(self.state.save_if_changed());
        has_changed
    }

    /// Notes the last answers of the platforms again, because the configuration or the saved state has changed.
    pub(super) fn repeat_service_reports(&mut self, settings: &Settings) {
        let platforms = settings.discovery.iter().flat_map(|discovery| &discovery.platforms);
        let platforms: BTreeSet<String> = platforms.map(PlatformSettings::id).collect();
        self.service_reports.retain(|_, (_, report)| platforms.contains(&report.platform));
        for (time, report) in self.service_reports.clone().into_values() {
            let groups = (report.platform.as_str(), &report.groups[..]);
            let problems = discovery::note_groups(settings, &mut self.state.get(), groups, time);
            self.report_service_problems(&report.platform, problems);
        }
    }

    /// Reports that a platform does not answer, once, and that it answers again.
    pub(super) fn report_platform_state(&self, name: &str, previous: Option<&str>, reason: Option<&String>) {
        let text = match (previous, reason) {
            (None, Some(reason)) => {
                format!("cannot ask {name} for services, so their records are kept: {reason}")
            }
            (Some(_), None) => format!("{name} answers again"),
            (None, None) | (Some(_), Some(_)) => return,
        };
        self.report(&LogEvent::Notice(text));
    }

    fn service_requests(&self) -> BTreeMap<DomainName, ServiceRequest> {
        let Some(discovery) = &self.settings.discovery else { return BTreeMap::new() };
        self.state.get().services.requests(discovery.grace)
    }

    fn report_service_problems(&mut self, platform: &str, problems: Vec<String>) {
        for problem in self.service_problems.replace(platform, problems) {
            self.report(&LogEvent::Notice(self.cleaner.clean(&problem)));
        }
    }

    fn report_stopped_services(
        &self,
        before: &BTreeMap<DomainName, ServiceRequest>,
        after: &BTreeMap<DomainName, ServiceRequest>,
        grace: u64,
    ) {
        let is_managed = |name: &DomainName| {
            let mut records = self.settings.records.iter();
            records.any(|record| record.service.is_some() && record.key().name == *name)
        };
        for (name, request) in after.iter().filter(|(_, request)| request.need == ServiceNeed::Stopped) {
            let was_running = before.get(name).is_some_and(|before| before.need == ServiceNeed::Running);
            if was_running && is_managed(name) {
                let (service, wait) = (&request.service, format_wait(grace));
                let can_delete = self.settings.discovery.as_ref().is_some_and(|table| table.can_delete(name));
                let end = if can_delete {
                    format!("deleted in {wait} unless it does so again")
                } else {
                    "kept".to_owned()
                };
                self.report(&LogEvent::Notice(format!(
                    "{service} no longer requests {name}; the record is {end}"
                )));
            }
        }
    }

    /// Adds the records of the services to the configuration.
    pub(super) fn add_services(&mut self, settings: &mut Settings) {
        let requests = {
            let services = &mut self.state.get().services;
            settings.retain_service_names(services);
            let grace = settings.discovery.as_ref().map(|discovery| discovery.grace);
            grace.map(|grace| services.requests(grace)).unwrap_or_default()
        };
        let problems = settings.set_services(&requests);
        self.report_service_problems("", problems);
    }

    /// Replaces the records of the services without loading the configuration.
    pub(super) fn replace_services(&mut self) {
        let mut settings = self.settings.clone();
        self.add_services(&mut settings);
        let setup = RoundSetup::with_network(self.setup.network().clone(), &settings, &self.budgets);
        self.replace_settings(setup, settings);
        let now = self.clock.now();
        self.scheduler.replace_records(translate::scheduler_settings(&self.settings, &self.setup), now);
    }

    /// Forgets the services whose records were deleted in a round.
    pub(super) fn forget_deleted_services(&mut self, report: &RoundReport) {
        let is_done =
            |outcome: AttemptOutcome| matches!(outcome, AttemptOutcome::Right | AttemptOutcome::Changed);
        let done = report.endings.iter().filter(|(_, outcome)| is_done(*outcome));
        let done: BTreeSet<usize> = done.map(|(record, _)| *record).collect();
        let has_changed = {
            let mut state = self.state.get();
            discovery::forget_deleted_names(&self.settings, &mut state, |record| done.contains(&record))
        };
        if has_changed {
            self.scheduler.note_services_changed(self.clock.now());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::discovery::{Service, ServiceGroup};
    use dynflare_config::{ConfigArguments, Environment, SecretsToRead, load_text};
    use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
    use std::path::Path;

    const CONFIG: &str =
        "version = 1\n[discovery]\ndomains = [\"example.org\"]\ndocker = \"http://192.0.2.1\"\n";

    #[test]
    fn after_a_restart_no_record_is_deleted_before_the_platform_answers() {
        let environment = Environment::default().with("CLOUDFLARE_API_TOKEN", &"0".repeat(40));
        let file = (Path::new("dynflare.toml"), CONFIG);
        let loaded = load_text(&environment, &ConfigArguments::default(), file, SecretsToRead::Run);
        let (mut settings, _) = loaded.expect("valid");
        let web = Service {
            title: "container web".to_owned(),
            names: vec!["web.example.org".to_owned()],
            ..Service::default()
        };
        let mut state = SavedState::default();
        let note = |state: &mut SavedState, services: &[Service], minutes: std::ops::Range<u64>| {
            for minute in minutes {
                let group = ServiceGroup { part: String::new(), services: services.to_vec() };
                let groups = ("docker http://192.0.2.1", &[group][..]);
                let problems = discovery::note_groups(&settings, state, groups, minute * 60);
                assert!(problems.is_empty(), "{problems:?}");
            }
        };
        note(&mut state, &[web], 0..1);
        // Otherwise, there is nothing to delete.
        state.note_published(&address_record("web.example.org"), &["203.0.113.7".to_owned()], 0);
        note(&mut state, &[], 1..30);
        let requests = |state: &SavedState| state.services.requests(600);
        assert_eq!(requests(&state).values().next().map(|request| request.need), Some(ServiceNeed::Ended));
        restore(&mut settings, &mut state);
        assert_eq!(settings.records.len(), 2);
        assert!(!settings.records.iter().any(dynflare_config::RecordSettings::has_ended));
    }

    fn address_record(name: &str) -> AccountRrSetKey {
        let name = DomainName::parse(name).expect("a name");
        AccountRrSetKey { account: "cloudflare".to_owned(), key: RrSetKey { name, rtype: RecordType::A } }
    }
}
