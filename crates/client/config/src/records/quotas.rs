//! Tells the user beforehand if a configuration would exceed the request quota of a provider.
//!
//! For example, easyDNS allows 500 requests a day. The generated cron line runs 288 times a day and
//! reads each zone every time, so updates of two zones would start to fail in the evening. The
//! daemon only reads the records once in each `audit_interval`.
//!
//! The estimates include one new IP address a day, as many home connections have.

use crate::keys::layers::Layers;
use crate::records::record::RecordSettings;
use crate::values::diagnostic::Diagnostic;
use dynflare_core::address::Family;
use dynflare_messages::problem::Problem;
use dynflare_messages::step::HintStep;
use dynflare_provider::RequestQuota;
use dynflare_provider::rest::{self, RequestEstimate};
use std::collections::BTreeMap;
use std::time::Duration;

const HOURS_PER_DAY: usize = 24;
const DAY: Duration = Duration::from_hours(24);

/// The generated cron line runs every five minutes.
const CRON_RUNS_PER_DAY: usize = 288;

/// The advice if no interval is long enough.
const FEWER_HOSTNAMES: &str =
    "let Dynflare update only one hostname, and make the others CNAME records that point to it";

/// The quota of an account, and the requests that its records need.
#[derive(Clone, Debug)]
pub(crate) struct QuotaUsage {
    account: String,
    provider: &'static str,
    quota: RequestQuota,
    estimate: RequestEstimate,
}

impl QuotaUsage {
    /// The usage of each account that has a quota.
    pub(crate) fn of_accounts(records: &[RecordSettings], layers: &Layers) -> Vec<Self> {
        let mut by_account: BTreeMap<&str, Vec<_>> = BTreeMap::new();
        for record in records.iter().filter(|record| !record.is_paused) {
            by_account
                .entry(&record.account)
                .or_default()
                .push((record.zone.as_ref(), record.key()));
        }

        let mut all = Vec::new();
        for (account, records) in by_account {
            if let Some(info) = layers.provider(account)
                && let Some(quota) = info.quota
                && let Some(row) = rest::find(info.id)
            {
                let estimate = row.estimate_requests(records);
                all.push(Self {
                    account: account.to_owned(),
                    provider: info.name,
                    quota,
                    estimate,
                });
            }
        }
        all
    }

    pub(crate) fn add_reads(&mut self, by_account: &BTreeMap<String, usize>) {
        self.estimate.reads += by_account.get(&self.account).copied().unwrap_or_default();
    }

    /// The requests of a day with this number of single runs.
    fn cron_requests(&self, runs: usize) -> usize {
        let RequestEstimate { zone_lookups, reads, address_change } = self.estimate;
        runs * (zone_lookups + reads) + address_change
    }

    /// The requests of a day with this number of audits. A new IPv4 and a new IPv6 address each
    /// cause another read.
    fn daemon_requests(&self, audits: usize) -> usize {
        (audits + Family::BOTH.len()) * self.estimate.reads + self.estimate.address_change
    }

    fn allows(&self, daily_requests: usize) -> bool {
        daily_requests <= self.quota.requests_per_day()
    }

    /// The message if `sender` exceeds the quota with these requests.
    fn describe_excess(&self, sender: &str, daily_requests: usize) -> Option<String> {
        if self.allows(daily_requests) {
            return None;
        }

        let Self { account, provider, quota, .. } = self;
        let total = daily_requests * quota.days();
        Some(format!(
            "{provider} allows {quota}, but {sender} needs about {total} for the account \
             `{account}`, including one change of your IP address a day"
        ))
    }

    /// The shortest `audit_interval` in hours with which the daemon stays within the quota.
    fn shortest_audit_hours(&self) -> Option<usize> {
        (1..=HOURS_PER_DAY)
            .find(|hours| self.allows(self.daemon_requests(HOURS_PER_DAY.div_ceil(*hours))))
    }

    /// The warning if the generated cron line would exceed the quota.
    pub(crate) fn cron_warning(&self) -> Option<Problem> {
        let requests = self.cron_requests(CRON_RUNS_PER_DAY);
        let message = self.describe_excess("a cron job that runs every five minutes", requests)?;

        let service = "run Dynflare as a service, which needs far fewer requests";
        let hint = match self.shortest_audit_hours() {
            Some(1) if self.allows(self.cron_requests(HOURS_PER_DAY)) => {
                format!(
                    "{service}, or run the job hourly: start its line with `0` instead of `*/5`"
                )
            }
            Some(1) => service.to_owned(),
            Some(hours) => format!("{service}, and {}", audit_step(hours)),
            None => format!("{FEWER_HOSTNAMES}; then {service}"),
        };
        Some(Problem::warning(message).with_hint(hint))
    }

    /// The note if a daemon that reads the records at this interval would exceed the quota.
    pub(crate) fn daemon_note(&self, interval: Duration) -> Option<Diagnostic> {
        let audits = usize::try_from(DAY.as_secs() / interval.as_secs()).ok()?;
        let message =
            self.describe_excess("running Dynflare as a service", self.daemon_requests(audits))?;
        let hint = match self.shortest_audit_hours() {
            Some(hours) => audit_step(hours),
            None => FEWER_HOSTNAMES.to_owned(),
        };
        Some(Diagnostic::new_note(message, None).with_hint(hint))
    }
}

fn audit_step(hours: usize) -> String {
    HintStep::Setting("audit_interval", format!("{hours}h")).current_words()
}
