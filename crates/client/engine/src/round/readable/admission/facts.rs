//! The facts about a record that its settings and the saved state give.

use crate::round::readable::admission::apps::is_running_app;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RoundRecord;
use dynflare_core::decision::admission::{
    HostAddress, HostnameFacts, HostnameRole, RecordHistory, WildcardFact,
};
use dynflare_core::saved_state::SavedState;
use dynflare_core::saved_state::left_name::LeftName;
use dynflare_provider::registry::AttributeKind;
use std::collections::BTreeMap;

/// What the saved state knew about the records of a zone when they were listed. After the first
/// write, the state no longer matches the listing.
pub(crate) struct RecordHistories<'a> {
    by_record: BTreeMap<RoundRecord<'a>, RecordHistory>,
    /// The whole state, which only apps need.
    for_apps: SavedState,
}

impl<'a> RecordHistories<'a> {
    pub(crate) fn capture(zone: &ReadableZone, records: &[RoundRecord<'a>]) -> Self {
        let has_apps = records.iter().any(|record| is_running_app(*record));
        let for_apps = if has_apps { zone.context.state().clone() } else { SavedState::default() };

        let judged = records.iter().copied().filter(|record| may_get_address_record(*record));
        Self { by_record: judged.map(|record| (record, history(record))).collect(), for_apps }
    }

    /// The facts about a record before anything has been read or detected.
    pub(super) fn facts(&self, zone: &ReadableZone, record: RoundRecord<'a>) -> HostnameFacts<'_> {
        let settings = record.settings();
        let role = if is_running_app(record) {
            HostnameRole::App(&self.for_apps)
        } else if record.is_requested() {
            HostnameRole::Requested
        } else {
            HostnameRole::Listed
        };

        let chosen_sources = &record.round().admission.chosen_sources;
        HostnameFacts {
            account: &settings.account,
            template: &settings.template,
            role,
            has_automatic_types: has_automatic_types(record),
            has_named_source: record.named_source().is_some(),
            can_be_proxied: zone.has_attribute(AttributeKind::Proxied),
            has_chosen_source: chosen_sources.contains(&record.account_rrset_key()),
            history: &self.by_record[&record],
            address: &HostAddress::Pending,
            other_address: &HostAddress::Pending,
            records: None,
            wildcard: WildcardFact::Unread,
            update: None,
        }
    }
}

/// Whether a record needs a verdict. Those of other types need none, and neither do deletions.
pub(super) fn may_get_address_record(record: RoundRecord) -> bool {
    let is_requested = record.is_requested() && !record.template.is_for_app();
    record.key().rtype.is_address() && (record.is_detected() || is_requested)
}

/// Whether the hostname could get both types, and the user has written neither.
pub(super) fn has_automatic_types(record: RoundRecord) -> bool {
    record.has_automatic_types && record.other_family_key().is_some()
}

fn history(record: RoundRecord) -> RecordHistory {
    let key = record.account_rrset_key();
    let other_created = record.other_family_key().map(|other| record.created_values(&other));
    let omission = record.is_omitted().then(|| record.left_name());

    let state = record.state();
    RecordHistory {
        was_published: state.was_published(&key),
        was_direct: state.was_direct(&key),
        other_created: other_created.unwrap_or_default(),
        omission: omission.map(|left| left.unwrap_or(LeftName::OMITTED_FAMILY)),
    }
}
