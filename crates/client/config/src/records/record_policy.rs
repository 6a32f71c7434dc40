//! When Dynflare deletes its records, and when it reads or writes records that are up to date.
//!
//! A record can set `confirm`, `on_no_address`, `on_stop` and `refresh_after`. The defaults of the
//! first three are top-level settings, the default of the last is in the account.

use crate::keys::general::GeneralSettings;
use crate::keys::layers::Layers;
use crate::keys::reader::ConfigReader;
use crate::records::options::parse_refresh_interval;
use crate::records::record::RecordSettings;
use crate::values::diagnostic::{ConfigNotice, Diagnostic};
use dynflare_core::desired::record_policy::{CleanupPolicy, RecordPolicy};
use dynflare_core::whole_seconds;
use dynflare_provider::update_url;
use dynflare_source::Source;
use std::collections::{BTreeMap, BTreeSet};

/// Sets the policies of all records. The general settings apply to records without their own.
pub(crate) fn apply_to_records(
    general: &GeneralSettings,
    records: &mut [RecordSettings],
    reader: &mut ConfigReader<'_>,
) {
    let mut of_accounts = BTreeMap::new();
    for (name, table) in &reader.layers.providers {
        if let Some(interval) = reader.read(table, "refresh_after", parse_refresh_interval) {
            of_accounts.insert(name, interval);
        }
    }

    for record in &mut *records {
        let account_default = of_accounts.get(&record.account).copied();
        record.policy = RecordPolicy {
            on_no_address: record.options.on_no_address.unwrap_or(general.on_no_address.value),
            grace: whole_seconds(general.no_address_grace.value),
            on_stop: record.options.on_stop.unwrap_or(general.on_stop.value),
            refresh_after: record.options.refresh_after.or(account_default),
        };
        record.is_compared_with_dns = record.options.confirm.unwrap_or(general.confirm.value);
    }
    keep_undeletable_records(records, reader);
}

/// Earlier versions accepted `delete` for a provider whose deletion does not work. Such a
/// configuration stays valid, with one note for each account.
fn keep_undeletable_records(records: &mut [RecordSettings], reader: &mut ConfigReader<'_>) {
    let mut noted_accounts = BTreeSet::new();
    for record in records {
        let Some(option) = deleting_option(record) else { continue };
        let provider = reader.layers.provider(&record.account);
        if !provider.is_some_and(|info| update_url::ignores_deletions(info.id)) {
            continue;
        }

        record.policy.on_no_address = CleanupPolicy::Keep;
        record.policy.on_stop = CleanupPolicy::Keep;
        if noted_accounts.insert(record.account.clone()) {
            let message = format!(
                "`{option}` has no effect: {} cannot delete records, so they keep their last IP \
                 address",
                record.account
            );
            let hint = format!("{} for the records of this account", keep_step(option, record));
            reader.add_note(message, &record.location, hint);
        }
    }
}

/// Whether the record's provider can delete it.
pub(crate) fn can_delete(record: &RecordSettings, layers: &Layers) -> bool {
    let account = &record.account;
    let Some(info) = layers.provider(account) else { return true };
    if info.id == update_url::OWN.id {
        return layers.providers.get(account).is_some_and(|table| table.has("offline"));
    }

    let Some(definition) = update_url::find(info.id) else { return true };
    record.key().rtype.family().is_none_or(|family| definition.can_remove(family))
}

/// The first option that requests the deletion of a record.
fn deleting_option(record: &RecordSettings) -> Option<&'static str> {
    if record.policy.on_no_address == CleanupPolicy::Delete {
        Some("on_no_address")
    } else if record.policy.on_stop == CleanupPolicy::Delete {
        Some("on_stop")
    } else {
        None
    }
}

/// Only the file can have a record as a table.
fn keep_step(option: &str, record: &RecordSettings) -> String {
    if record.location.file().is_some() {
        format!("set `{option} = \"keep\"`")
    } else {
        format!("use the option `{option}=keep`")
    }
}

/// Reports contradictory settings: records are to be deleted, but deletions are not possible, not
/// allowed, or would undo the work of another replica.
pub(crate) fn check_cleanup_policies(
    general: &GeneralSettings,
    records: &[RecordSettings],
    reader: &mut ConfigReader<'_>,
) {
    let layers = reader.layers;
    for record in records {
        if let Some(option) = deleting_option(record)
            && !can_delete(record, layers)
        {
            let message =
                format!("`{option}`: {} does not support deleting records", record.account);
            let hint = format!("{} for this record", keep_step(option, record));
            reader.add_error(message, &record.location, hint);
        }
    }

    // The message names the first option in alphabetical order.
    if general.max_deletions.value == 0
        && let Some(option) = records.iter().filter_map(deleting_option).min()
        && let Some(location) = layers.location("max_deletions")
    {
        let message =
            format!("`max_deletions`: 0 allows no deletions, but `{option}` requires them");
        let hint = format!("set `max_deletions` to 1 or more, or `{option}` to `keep`");
        reader.add_error(message, location, hint);
    }

    let deletes_on_stop =
        records.iter().any(|record| record.policy.on_stop == CleanupPolicy::Delete);
    if general.lease.value.is_some()
        && deletes_on_stop
        && let Some(location) = layers.location("lease")
    {
        let message = "`lease` cannot be combined with `on_stop = \"delete\"`";
        let hint = "set `on_stop` to `keep`: when one replica stops, another one keeps the records \
                    up to date";
        reader.add_error(message, location, hint);
    }
}

/// Returns a notice if `on_no_address` has no effect, because web sources cannot know that there is
/// no address.
pub(crate) fn ineffective_on_no_address_notice(
    records: &[RecordSettings],
    pool: &[Source],
) -> Option<ConfigNotice> {
    let is_ineffective = |record: &&RecordSettings| {
        let sources = record.source.as_ref().map_or(pool, std::slice::from_ref);
        record.policy.on_no_address == CleanupPolicy::Delete
            && sources.iter().all(Source::is_remote)
    };
    let record = records.iter().find(is_ineffective)?;
    let subject =
        if record.source.is_some() { "this source cannot" } else { "no source in `pool` can" };
    let message =
        format!("`on_no_address` has no effect: {subject} detect that there is no IP address");
    let hint = "add a source that reads the addresses of this machine, such as `interface:eth0`";
    Some(Diagnostic::note(message, &record.location).with_hint(hint))
}
