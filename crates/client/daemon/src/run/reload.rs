//! Reloads the configuration in the background and applies it if it is valid.

use crate::actions::{ConfigLoadError, ConfigLoadResult};
use crate::run::{BackgroundOutcome, Daemon, sentinel};
use dynflare_check::translate;
use dynflare_config::Settings;
use dynflare_core::scheduler::{CurrentTime, DaemonEvent, SchedulerAction};
use dynflare_report::status::ConfigStatus;
use dynflare_round_setup::RoundSetup;
use std::sync::Arc;

impl Daemon {
    /// Requests a reload that no watcher has announced. Not every change of a file causes an event,
    /// and the secrets of a rejected configuration are not watched at all.
    pub(super) fn reload_if_outdated(&mut self, now: CurrentTime) -> Vec<SchedulerAction> {
        if !self.guard.is_outdated() && self.recorder.daemon.config_mistake.is_none() {
            return Vec::new();
        }

        self.reload.is_config_changed = true;
        self.recorder.scheduler.handle_event(now, DaemonEvent::ConfigChanged)
    }

    /// Whether the files are still as a task has saved them, and are loaded or being loaded. The
    /// watcher can report that change after the task, which must not cause a second reload.
    pub(super) fn has_loaded_task_files(&self) -> bool {
        let is_accepted =
            !self.guard.is_outdated() && self.recorder.daemon.config_mistake.is_none();
        let is_loaded = is_accepted || self.recorder.scheduler.is_loading_config();
        is_loaded && self.reload.task_files.as_ref().is_some_and(|files| !files.have_changed())
    }

    /// Lets the next round retry the stopped updates, if the user has requested a reload.
    pub(super) fn lift_suspensions_if_requested(&mut self) {
        if std::mem::take(&mut self.reload.lifts_suspensions) {
            self.state.lock().lift_suspensions_in(&self.settings.release_scope());
        }
    }

    /// Starts to load the configuration.
    pub(super) fn load(&mut self) {
        if !std::mem::take(&mut self.reload.is_config_changed) {
            self.replace_apps();
            return;
        }
        self.dependencies.service.reloading();
        self.reload.files = self.guard.files().current();
        let result = self.dependencies.actions.load(Arc::clone(&self.dependencies.load_config));
        self.background.spawn(async move { BackgroundOutcome::Loaded(Box::new(result.await)) });
    }

    /// Applies the loaded configuration, or reports the error.
    pub(super) fn apply_loaded_config(&mut self, result: ConfigLoadResult) -> DaemonEvent {
        self.dependencies.service.ready();
        let was_requested = std::mem::take(&mut self.reload.is_requested);
        match result {
            Err(ConfigLoadError { reason, hint }) => {
                self.guard.note_rejected(std::mem::take(&mut self.reload.files));
                self.note_config_status();
                self.recorder.daemon.config_hint = hint;
                let previous = self.recorder.daemon.config_mistake.replace(reason.clone());
                // The scheduler reports a new error, so only a repeated one is logged here.
                if was_requested && previous.as_ref() == Some(&reason) {
                    self.log_notice(format!("the configuration is still invalid: {reason}"));
                }
                DaemonEvent::Loaded(Err(reason))
            }
            Ok((mut settings, notices)) => {
                self.recorder.daemon.config_mistake = None;
                self.recorder.daemon.config_hint = None;
                self.cleaner = settings.cleaner();
                self.dependencies.host.borrow_mut().reconfigure(&settings);
                for notice in notices {
                    self.log_notice(notice);
                }
                self.check_lease_setting(&settings);
                self.repeat_app_reports(&settings);
                self.add_apps(&mut settings);
                // A task has saved which of the records that it removes are kept.
                self.state.refresh();
                self.replace_settings(RoundSetup::new(&settings, &self.budgets), settings);
                self.guard = dynflare_round_setup::guard(&self.settings);
                self.note_config_status();
                self.compare_state_with_config();
                self.sentinel = Arc::new(sentinel(&self.settings, &self.setup));
                self.detect_for_first_screen();
                if !self.dependencies.host.borrow().is_changing_config() {
                    self.log_lifecycle("the configuration was reloaded".to_owned());
                }
                DaemonEvent::Loaded(Ok(Box::new(translate::scheduler_settings(
                    &self.settings,
                    &self.setup,
                ))))
            }
        }
    }

    /// Notes in the status which configuration was read.
    pub(super) fn note_config_status(&mut self) {
        let pause = crate::trigger::sentinel::longest_pause(&self.settings);
        self.recorder.daemon.sentinel_interval = pause.map(|pause| pause.as_secs());

        let (path, files) = (self.settings.config_file(), self.guard.files());
        self.recorder.daemon.config = ConfigStatus {
            path: path.and_then(|path| std::path::absolute(path).ok()),
            version: path.and_then(|path| files.get(path)).map(str::to_owned),
            records_override: self.settings.records_override.clone(),
            has_no_saved_records: !self.settings.has_saved_records,
            credential_overrides: self.settings.credential_overrides.clone(),
            variable_accounts: self.settings.variable_accounts.clone(),
            listen_override: self.settings.listen_override(),
            deciding_values: self.settings.deciding_values(),
            restart_reason: self.settings.restart_reason.clone(),
            files,
        };
    }

    /// Continues with other records or settings.
    pub(super) fn replace_settings(&mut self, setup: RoundSetup, settings: Settings) {
        let previous = std::mem::replace(&mut self.setup, setup);
        self.background.spawn(async move {
            previous.close().await;
            BackgroundOutcome::None
        });
        self.settings = settings;
        self.doubt_credentials();
        self.recorder.configure(
            &self.settings,
            &self.setup,
            &self.state.lock(),
            self.clock.now().wall,
        );
    }
}
