//! The records that an app gets from one entry of `domains`. Each is a copy of the entry's example,
//! with the app's hostname and options.

use crate::apps::options::AppOptions;
use crate::discovery::DiscoveryDomain;
use crate::records::provider_support::check_provider_support;
use crate::records::record::{AppRemoval, RecordSettings};
use crate::values::diagnostic::Diagnostic;
use dynflare_core::address::Family;
use dynflare_core::desired::apps::{AppNeed, AppRequest};
use dynflare_core::desired::record_policy::CleanupPolicy;
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSetKey;
use dynflare_core::saved_state::SavedState;
use std::sync::Arc;
use std::time::Duration;

impl DiscoveryDomain {
    /// One of the examples. They only differ in their type.
    pub(super) fn example(&self) -> &RecordSettings {
        &self.examples[0]
    }

    /// Creates the records of a hostname, unless the provider does not support that name.
    pub(super) fn records(
        &self,
        name: &DomainName,
        request: &AppRequest,
        options: &AppOptions,
    ) -> Result<Vec<RecordSettings>, Vec<Diagnostic>> {
        let need = match request.need {
            AppNeed::Ended if !self.can_delete => AppNeed::Stopped,
            need => need,
        };

        let mut records = Vec::new();
        for example in &self.examples {
            let mut record = self.copy_example(example, name, options)?;
            record.app = Some(AppRequest {
                app: request.app.clone(),
                options: options.used_labels.clone(),
                need,
            });

            match need {
                AppNeed::Running => {}
                AppNeed::Stopped => record.is_paused = true,
                AppNeed::Ended => schedule_removal(&mut record, AppRemoval::AppEnded),
            }
            records.push(record);
        }
        Ok(records)
    }

    /// The records that Dynflare has created for a hostname before the user excluded it at this
    /// account. They would keep the hostname public, so they are deleted if that is possible.
    pub(super) fn excluded_records(
        &self,
        name: &DomainName,
        request: &AppRequest,
        state: &SavedState,
    ) -> Vec<RecordSettings> {
        let options = AppOptions::of_entry(self);
        let mut records = self.records(name, request, &options).unwrap_or_default();
        records.retain(|record| may_have_created(record, state));

        for record in &mut records {
            schedule_removal(record, AppRemoval::Unwanted);
            record.is_paused = !self.can_delete;
        }
        records
    }

    /// If the user gives a name a fixed IPv4 address, its AAAA record would keep the last public
    /// address forever. So that record is deleted, as is the A record with a fixed IPv6 address.
    pub(super) fn end_records_without_address(
        &self,
        records: &mut [RecordSettings],
        state: &SavedState,
    ) {
        for record in records {
            if self.can_delete && can_never_get_address(record) && may_have_created(record, state) {
                schedule_removal(record, AppRemoval::Unwanted);
            }
        }
    }

    fn copy_example(
        &self,
        example: &RecordSettings,
        name: &DomainName,
        options: &AppOptions,
    ) -> Result<RecordSettings, Vec<Diagnostic>> {
        let values = &options.values;
        let key = RrSetKey { name: name.clone(), rtype: example.key().rtype };
        let template = values
            .to_template(key, example.template.owner(), &example.location)
            .map_err(|error| vec![error])?;

        let mut record = RecordSettings {
            template,
            attributes: values.attributes.clone(),
            options: Arc::clone(values),
            is_compared_with_dns: values.confirm.unwrap_or(example.is_compared_with_dns),
            text: self.notation(name),
            ipv6_remedy: None,
            is_example: false,
            ..example.clone()
        };
        if options.source_label().is_some() {
            // The caller looks up the label's source.
            record.source = None;
        }

        let errors = self.provider.map_or_default(|info| check_provider_support(&record, info));
        if errors.is_empty() { Ok(record) } else { Err(errors) }
    }
}

/// Lets the next round delete a record, without a further grace period.
fn schedule_removal(record: &mut RecordSettings, reason: AppRemoval) {
    record.removal = Some(reason);
    record.source = None;
    record.policy.on_no_address = CleanupPolicy::Delete;
    record.policy.grace = Duration::ZERO;
}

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
