//! When Dynflare deletes its records, and when it reads or writes records that are up to date.
//!
//! A record can set `on_no_address`, `on_stop` and `refresh_after`. The defaults of the first two are
//! top-level settings, the default of the last is in the account.

use super::accounts;
use super::diagnostic::{ConfigNotice, Diagnostic};
use super::general::GeneralSettings;
use super::layers::Layers;
use super::origin::Setting;
use super::record::RecordSettings;
use super::value::LocatedValue;
use dynflare_core::record_policy::{CleanupPolicy, RecordPolicy};
use dynflare_provider::update_url;
use dynflare_source::Source;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

/// The allowed time after which values are written again. No provider expires records so fast that more than
/// one write per hour is necessary.
const REFRESH_INTERVALS: RangeInclusive<Duration> =
    Duration::from_secs(60 * 60)..=Duration::from_secs(365 * 24 * 60 * 60);

/// The values of `on_no_address` and `on_stop`.
pub(super) const CLEANUP_POLICIES: &[(&str, CleanupPolicy)] =
    &[("delete", CleanupPolicy::Delete), ("keep", CleanupPolicy::Keep)];

/// The settings of a single record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct RecordPolicyOverrides {
    pub(super) on_no_address: Option<CleanupPolicy>,
    pub(super) on_stop: Option<CleanupPolicy>,
    pub(super) refresh_after: Option<u64>,
}

/// Parses `keep` or `delete`.
pub(super) fn parse_cleanup_policy(value: &LocatedValue) -> Result<CleanupPolicy, Diagnostic> {
    value.one_of(CLEANUP_POLICIES)
}

/// Parses the number of seconds after which values are written again.
pub(super) fn parse_refresh_interval(value: &LocatedValue) -> Result<u64, Diagnostic> {
    value.duration(REFRESH_INTERVALS).map(|interval| interval.as_secs())
}

/// Sets the policies of all records. The general settings apply to records without their own.
pub(super) fn apply_to_records(
    general: &GeneralSettings,
    records: &mut [RecordSettings],
    layers: &Layers,
    errors: &mut Vec<Diagnostic>,
) {
    let of_accounts: BTreeMap<&String, u64> = layers
        .providers
        .iter()
        .filter_map(|(name, table)| {
            Some((name, table.read("refresh_after", parse_refresh_interval, errors)?))
        })
        .collect();
    for record in records {
        let account_default = of_accounts.get(&record.account).copied();
        record.policy = RecordPolicy {
            on_no_address: record.overrides.on_no_address.unwrap_or(general.on_no_address.value),
            grace: general.no_address_grace.value.as_secs(),
            on_stop: record.overrides.on_stop.unwrap_or(general.on_stop.value),
            refresh_after: record.overrides.refresh_after.or(account_default),
        };
    }
}

/// Whether the record's provider can delete it.
pub(super) fn can_delete(record: &RecordSettings, layers: &Layers) -> bool {
    let account = &record.account;
    match accounts::provider_of(account, layers) {
        Ok(provider) if provider == update_url::OWN.id => {
            layers.providers.get(account).is_some_and(|table| table.has("offline"))
        }
        Ok(provider) => update_url::find(provider).is_none_or(|definition| {
            record.key().rtype.family().is_none_or(|family| definition.can_remove(family))
        }),
        Err(_) => true,
    }
}

/// Reports contradictory settings: records are to be deleted, but deletions are not possible or not allowed.
pub(super) fn check_cleanup_policies(
    records: &[RecordSettings],
    max_deletions: &Setting<u32>,
    layers: &Layers,
    errors: &mut Vec<Diagnostic>,
) {
    let deletes_any = |policy: fn(&RecordPolicy) -> CleanupPolicy| {
        records.iter().any(|record| policy(&record.policy) == CleanupPolicy::Delete)
    };
    for record in records {
        let policies = [("on_no_address", record.policy.on_no_address), ("on_stop", record.policy.on_stop)];
        let policies = policies.into_iter().find(|(_, policy)| *policy == CleanupPolicy::Delete);
        if let Some((option, _)) = policies.filter(|_| !can_delete(record, layers)) {
            let message = format!("`{option}`: {} does not support deleting records", record.account);
            let hint = format!("set `{option} = \"keep\"` for this record");
            errors.push(Diagnostic::error(message, &record.location).with_hint(hint));
        }
    }
    let option = match (deletes_any(|policy| policy.on_no_address), deletes_any(|policy| policy.on_stop)) {
        (true, _) => "on_no_address",
        (false, true) => "on_stop",
        (false, false) => return,
    };
    if let (0, Some(location)) = (max_deletions.value, layers.location("max_deletions")) {
        let message = format!("`max_deletions`: 0 allows no deletions, but `{option}` requires them");
        let hint = format!("set `max_deletions` to 1 or more, or `{option}` to `keep`");
        errors.push(Diagnostic::error(message, location).with_hint(hint));
    }
}

/// Returns a notice if `on_no_address` has no effect, because web sources cannot know that there is no
/// address.
pub(super) fn ineffective_on_no_address_notice(
    records: &[RecordSettings],
    pool: &[Source],
) -> Option<ConfigNotice> {
    let is_ineffective = |record: &&RecordSettings| {
        let sources = record.source.as_ref().map_or(pool, std::slice::from_ref);
        record.policy.on_no_address == CleanupPolicy::Delete && sources.iter().all(Source::is_remote)
    };
    let record = records.iter().find(is_ineffective)?;
    let subject = if record.source.is_some() { "this source cannot" } else { "no source in the pool can" };
    let message = format!("`on_no_address` has no effect: {subject} detect that there is no address");
    let hint = "add a source that reads the addresses of this machine, such as `interface:eth0`";
    Some(ConfigNotice::new_note(message, Some(&record.location)).with_hint(hint))
}
