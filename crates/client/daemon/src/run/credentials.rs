//! Warns about a credential that expires soon or cannot write. Checks that change nothing would not
//! show that.

use crate::run::{BackgroundOutcome, Daemon};
use dynflare_core::Timestamp;
use dynflare_provider::CredentialPermissions;
use dynflare_report::credential_text::{
    CredentialWarning, expiry_warning, expiry_warning_start, read_only_warning,
};
use dynflare_report::event::LogEvent;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use std::time::Duration;

/// The time between two questions about a credential that has a problem.
const INTERVAL: Duration = Duration::from_hours(24);

impl Daemon {
    /// Asks about the credential of a record that is up to date: once, and daily while it expires
    /// soon or has another problem. No update waits for the answer.
    pub(super) fn check_credential(&mut self, record: usize) {
        let managed = &self.setup.records[record];
        let Some(adapter) = self.setup.adapter(managed) else { return };

        let now = self.clock.now().wall;
        let account = managed.account.clone();
        let due = self.credential_checks.entry(account.clone()).or_default();
        if now < *due {
            return;
        }
        *due = now.plus(INTERVAL);

        let answer = self.dependencies.actions.read_permissions(adapter.clone());
        self.background.spawn(async move {
            match answer.await {
                Some(permissions) => {
                    BackgroundOutcome::PermissionsRead(account, Box::new(permissions))
                }
                None => BackgroundOutcome::None,
            }
        });
    }

    /// Logs the warnings about a credential, and notifies the user of new ones.
    pub(super) fn report_permissions(
        &mut self,
        account: &str,
        permissions: &CredentialPermissions,
    ) {
        let records = || self.settings.records.iter().filter(|record| record.account == account);
        // The account may have been removed in the meantime.
        let Some(first) = records().next() else { return };
        let subject = first.identity();

        let visible = || permissions.zones.iter().flatten().map(|zone| &zone.name);
        let zones =
            records().filter_map(|record| record.name().longest_zone(visible()).cloned()).collect();
        let now = self.clock.now().wall;
        let warnings = [expiry_warning(permissions, now), read_only_warning(permissions, &zones)];
        let warning_start = expiry_warning_start(permissions).unwrap_or(Timestamp::MAX);

        // A failed request does not show that a problem has ended.
        if permissions.validity.is_ok() && warnings.iter().all(Option::is_none) {
            let due = self.credential_checks.entry(account.to_owned()).or_default();
            *due = warning_start.max(*due);
        }

        for CredentialWarning { cause, hint } in warnings.into_iter().flatten() {
            // The cause contains the remaining time. The date tells credentials apart.
            let notice = format!("{account} {}: {hint}", warning_start.as_secs());
            let is_new = self.state.lock().notices.note_shown(&notice, now);
            self.save_state_if_changed();

            let details = HistoryEventDetails::warning(cause, Some(hint));
            let event = HistoryEvent::new(now, subject.clone(), details);
            if is_new {
                self.notify_incidents(&[event]);
            } else {
                self.log_events(&[LogEvent::Incident(Box::new(event))]);
            }
        }
    }

    /// A new configuration may contain other credentials, so they are checked again, at most a day
    /// later.
    pub(super) fn doubt_credentials(&mut self) {
        let latest = self.clock.now().wall.plus(INTERVAL);
        for due in self.credential_checks.values_mut() {
            *due = latest.min(*due);
        }
    }
}
