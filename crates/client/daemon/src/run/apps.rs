//! Notes the apps of platforms such as Docker, and replaces their records when they change.

use crate::discovery;
use crate::run::Daemon;
use crate::trigger::{AppReport, TriggerKind};
use dynflare_check::translate;
use dynflare_config::{PlatformSettings, Settings};
use dynflare_core::Timestamp;
use dynflare_core::desired::apps::AppRequest;
use dynflare_core::name::DomainName;
use dynflare_core::saved_state::SavedState;
use dynflare_round_setup::RoundSetup;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The last answer of each platform, with its time.
pub(super) type AppReports = BTreeMap<TriggerKind, (Timestamp, Arc<AppReport>)>;

/// Adds the records of the apps that an earlier process has noted. Their addresses stay up to date
/// until the platforms answer.
pub(super) fn restore(settings: &mut Settings, state: &mut SavedState) {
    settings.retain_app_names(&mut state.apps);
    let grace = settings.app_grace();
    // Apps may have started since then.
    state.apps.note_interruption(grace);
    // The first report of the platform repeats the problems.
    let _reported_later = settings.set_apps(state);
}

/// Notes the last answers of the configured platforms, and forgets those of others. Returns a
/// message for each problem.
fn note_reports(
    reports: &mut AppReports,
    settings: &Settings,
    state: &mut SavedState,
) -> BTreeSet<String> {
    let platforms: BTreeSet<String> =
        settings.platforms().iter().map(PlatformSettings::id).collect();
    reports.retain(|_, (_, report)| platforms.contains(&report.platform));
    let listings =
        reports.values().map(|(time, report)| (report.platform.as_str(), &report.listing, *time));
    let notes = discovery::note_listings(settings, state, &listings.collect::<Vec<_>>());
    notes.problems.into_iter().chain(notes.stops).collect()
}

impl Daemon {
    /// Notes the apps of a platform. Returns whether they request other names or options.
    pub(super) fn note_apps(&mut self, report: &Arc<AppReport>) -> bool {
        let now = self.clock.now();
        let before = self.app_requests(&self.settings);
        let confirmed = self.confirmed_failures();
        let previous = self.app_reports.insert(report.kind, (now.wall, Arc::clone(report)));
        if previous.is_none()
            && let Some(note) = self.empty_platform_note(report)
        {
            self.log_notice(note);
        }

        let problems = note_reports(&mut self.app_reports, &self.settings, &mut self.state.lock());
        self.log_new_problems(&problems, &self.app_problems);
        self.app_problems = problems;
        let has_changed = before != self.app_requests(&self.settings);
        // A record may have failed because its app was not known to run.
        if has_changed || self.confirmed_failures() > confirmed {
            self.recorder.scheduler.note_apps_changed(now);
        }
        self.save_state_if_changed();
        has_changed
    }

    /// The line for the log if a platform has no name in the domains.
    fn empty_platform_note(&self, report: &AppReport) -> Option<String> {
        let settings = self.settings.discovery.as_ref()?;
        let platform = settings.platforms.iter().find(|one| one.id() == report.platform)?;
        let note =
            discovery::empty_platform_note(settings, platform, &report.listing, &self.cleaner)?;
        Some(format!("{}; {}", note.sentence(), note.hint()?))
    }

    /// Notes the last answers of the platforms again, because the configuration or the saved state
    /// has changed.
    pub(super) fn repeat_app_reports(&mut self, settings: &Settings) {
        let problems = note_reports(&mut self.app_reports, settings, &mut self.state.lock());
        self.log_new_problems(&problems, &self.app_problems);
        self.app_problems = problems;
    }

    /// The number of failing records whose app is known to run.
    fn confirmed_failures(&self) -> usize {
        let state = self.state.lock();
        let records = self.settings.records.iter().enumerate();
        let failing = records.filter(|(index, _)| self.recorder.scheduler.failures(*index) > 0);
        failing.filter(|(_, record)| state.apps.is_confirmed(record.name())).count()
    }

    fn app_requests(&self, settings: &Settings) -> BTreeMap<DomainName, AppRequest> {
        let Some(discovery) = &settings.discovery else { return BTreeMap::new() };
        self.state.lock().apps.requests(discovery.grace)
    }

    /// Logs the problems that are not known yet.
    fn log_new_problems(&self, problems: &BTreeSet<String>, known: &BTreeSet<String>) {
        for problem in problems.difference(known) {
            self.log_notice(discovery::quote_labels(problem, &self.cleaner));
        }
    }

    /// Adds the records of the apps to the configuration.
    pub(super) fn add_apps(&mut self, settings: &mut Settings) {
        settings.retain_app_names(&mut self.state.lock().apps);
        let problems = settings.set_apps(&self.state.lock()).into_iter().collect();
        self.log_new_problems(&problems, &self.option_problems);
        self.option_problems = problems;
    }

    /// Replaces the records of the apps without loading the configuration.
    pub(super) fn replace_apps(&mut self) {
        let mut settings = self.settings.clone();
        self.add_apps(&mut settings);
        let setup =
            RoundSetup::with_network(self.setup.network().clone(), &settings, &self.budgets);
        self.replace_settings(setup, settings);
        let now = self.clock.now();
        self.recorder
            .scheduler
            .replace_records(translate::scheduler_settings(&self.settings, &self.setup), now);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::discovery::{App, AppGroup, AppListing};
    use dynflare_config::{ConfigArguments, Environment, SecretsToRead, load_text};
    use dynflare_core::desired::apps::AppNeed;
    use dynflare_core::plan::PlanEffect;
    use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
    use std::path::Path;
    use std::time::Duration;

    const CONFIG: &str =
        "version = 1\n[discovery]\ndomains = [\"example.org\"]\ndocker = \"http://192.0.2.1\"\n";

    #[test]
    fn after_a_restart_no_record_is_deleted_before_the_platform_answers() {
        let environment = Environment::default().with("CLOUDFLARE_API_TOKEN", &"0".repeat(40));
        let file = (Path::new("dynflare.toml"), CONFIG);
        let loaded = load_text(&environment, &ConfigArguments::default(), file, SecretsToRead::Run);
        let (mut settings, _) = loaded.expect("valid");
        let web = App {
            title: "container web".to_owned(),
            names: vec!["web.example.org".to_owned()],
            ..App::default()
        };
        let mut state = SavedState::default();
        let note = |state: &mut SavedState, apps: &[App], minutes: std::ops::Range<u64>| {
            for minute in minutes {
                let group = AppGroup { part: String::new(), apps: apps.to_vec() };
                let listing = AppListing { groups: vec![group], ..AppListing::default() };
                let listings =
                    [("docker http://192.0.2.1", &listing, Timestamp::from_secs(minute * 60))];
                let stops = discovery::note_listings(&settings, state, &listings).stops;
                assert_eq!(
                    stops.len(),
                    usize::from(minute == 1),
                    "the stop is reported once: {stops:?}"
                );
            }
        };
        note(&mut state, &[web], 0..1);
        // Otherwise, there is nothing to delete.
        state.note_published(
            &address_record("web.example.org"),
            &["203.0.113.7".to_owned()],
            Timestamp::EPOCH,
        );
        note(&mut state, &[], 1..30);
        let requests = |state: &SavedState| state.apps.requests(Duration::from_mins(10));
        assert_eq!(
            requests(&state).values().next().map(|request| request.need),
            Some(AppNeed::Ended)
        );
        restore(&mut settings, &mut state);
        assert_eq!(
            (settings.records.len(), settings.paused.len()),
            (0, 2),
            "nothing is deleted or created"
        );
    }

    #[test]
    fn names_that_an_earlier_version_has_saved_keep_their_state() {
        let saved = r#"{ "places": [], "services": [
            { "name": "a.example.org", "group": "traefik http://192.0.2.1 file", "service": "a", "options": { "ttl": "60" } },
            { "name": "b.example.org", "group": "traefik http://192.0.2.1 file", "service": "b",
              "absence": { "seen": 900, "lasted": 600 } }
        ] }"#;
        let state: SavedState = serde_json::from_str(saved).expect("a state");
        let requests = state.apps.requests(Duration::from_mins(10)).into_values();
        let found: Vec<_> = requests.map(|request| (request.need, request.options.len())).collect();
        assert_eq!(found, [(AppNeed::Running, 1), (AppNeed::Ended, 0)]);
    }

    #[test]
    fn an_ended_app_is_only_forgotten_after_its_deletion_was_reported() {
        let saved = r#"{ "places": [], "services": [
            { "name": "web.example.org", "group": "docker http://192.0.2.1", "service": "web",
              "absence": { "seen": 900, "lasted": 600 } }
        ] }"#;
        let mut state: SavedState = serde_json::from_str(saved).expect("a state");
        let record = address_record("web.example.org");
        let removed = vec!["203.0.113.7".to_owned()];
        let effect = PlanEffect { key: record.key.clone(), added: vec![], removed, deletions: 1 };
        state.note_change(&record, &effect, Timestamp::from_secs(900));

        // A platform answers while the round is still busy with other records.
        state.forget_ended_apps(Duration::from_mins(10));
        assert_eq!(state.apps.requests(Duration::from_mins(10)).len(), 1);

        assert_eq!(state.take_unreported_changes(&record).len(), 1);
        state.forget_ended_apps(Duration::from_mins(10));
        assert_eq!(state.apps.requests(Duration::from_mins(10)).len(), 0);
    }

    fn address_record(name: &str) -> AccountRrSetKey {
        let name = DomainName::parse(name).expect("a name");
        AccountRrSetKey {
            account: "cloudflare".to_owned(),
            key: RrSetKey { name, rtype: RecordType::A },
        }
    }
}
