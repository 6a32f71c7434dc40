//! The facts about a record that its settings and the saved state give.

use crate::round::context::RoundContext;
use crate::round::managed_record::ManagedRecord;
use crate::round::readable::admission::apps::is_running_app;
use crate::round::readable::zone::{ReadableAdapter, ReadableZone};
use crate::round::record::RoundRecord;
use dynflare_core::decision::admission::{
    HostAddress, HostnameFacts, HostnameRole, RecordHistory, WildcardFact,
};
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_core::saved_state::left_name::{LeftName, LeftReason};
use std::collections::BTreeMap;

/// What the saved state knew about the records of a zone when they were listed. After the first
/// write, the state no longer matches the listing.
pub(crate) struct RecordHistories<'a> {
    by_record: BTreeMap<RoundRecord<'a>, KnownRecord<'a>>,
    /// The whole state, which only apps need.
    for_apps: SavedState,
}

/// A configured A or AAAA record with its history.
pub(super) struct KnownRecord<'a> {
    settings: &'a ManagedRecord,
    origin: String,
    has_other_type: bool,
    history: RecordHistory,
}

impl<'a> RecordHistories<'a> {
    pub(crate) fn capture(zone: &ReadableZone, records: &[RoundRecord<'a>]) -> Self {
        let has_apps = records.iter().any(|record| is_running_app(*record));
        let for_apps = if has_apps { zone.context.state().clone() } else { SavedState::default() };

        let mut by_record = BTreeMap::new();
        for &record in records.iter().filter(|record| may_get_address_record(**record)) {
            by_record.insert(record, KnownRecord::new(zone, record.settings()));
        }
        Self { by_record, for_apps }
    }

    /// The facts about a record before anything has been read or detected.
    pub(super) fn facts(
        &self,
        zone: &ReadableZone<'a>,
        record: RoundRecord<'a>,
    ) -> HostnameFacts<'_> {
        let mut facts = self.by_record[&record].facts(zone);
        if is_running_app(record) {
            facts.role = HostnameRole::App(&self.for_apps);
        }
        facts
    }
}

impl<'a> KnownRecord<'a> {
    pub(super) fn new(zone: &ReadableZone, settings: &'a ManagedRecord) -> Self {
        let key = settings.account_rrset_key();
        let family = key.key.rtype.family().expect("invariant: it is an address record");
        let other_key = key.with_type(family.other().into());

        let state = zone.context.state();
        let other_values = match zone.adapter {
            ReadableAdapter::RrSets(_) => state.known_rrset_values(&other_key),
            ReadableAdapter::Records(_) => state.known_values(&other_key),
        };
        let history = RecordHistory {
            was_published: state.was_published(&key),
            other_was_published: state.was_published(&other_key),
            was_direct: state.was_direct(&key),
            other_created: other_values.created,
            omission: saved_omission(settings, &key, &state),
        };

        let has_other_type = zone.context.round.listed_records.contains(&other_key);
        Self { settings, origin: settings.origin(), has_other_type, history }
    }

    /// Its facts as a listed record, before anything has been read or detected.
    pub(super) fn facts(&self, zone: &ReadableZone<'a>) -> HostnameFacts<'_> {
        let settings = self.settings;
        HostnameFacts {
            account: &settings.account,
            template: &settings.template,
            role: HostnameRole::Listed,
            has_automatic_types: settings.has_automatic_types,
            has_other_type: self.has_other_type,
            origin: &self.origin,
            has_named_source: settings.named_source().is_some(),
            can_be_proxied: zone.adapter.has_proxy(),
            allowed: &zone.context.round.limits.allow,
            history: &self.history,
            address: &HostAddress::Pending,
            other_address: &HostAddress::Pending,
            records: None,
            wildcard: WildcardFact::Unread,
            update: None,
            detected: &[],
        }
    }
}

/// Whether a record needs a verdict. Those of other types need none, and neither do deletions.
pub(super) fn may_get_address_record(record: RoundRecord) -> bool {
    let is_requested = record.is_requested() && !record.template.is_for_app();
    record.key().rtype.is_address() && (record.is_detected() || is_requested)
}

/// Whether a configured record is left out, which need not be one of this round.
pub(super) fn is_omitted(context: &RoundContext, record: &ManagedRecord) -> bool {
    record.has_automatic_types && context.has_omitted(&record.account_rrset_key())
}

/// An app that hides its LAN address is judged again in each round that reads it.
fn saved_omission(
    record: &ManagedRecord,
    key: &AccountRrSetKey,
    state: &SavedState,
) -> Option<LeftName> {
    let left = state.left_name(key).filter(|left| left.is_single_family()).cloned();
    if record.template.is_for_app() {
        return left.filter(|left| left.reason == LeftReason::OmittedFamily);
    }

    let is_omitted = state.details(key).is_some_and(|details| details.omitted);
    is_omitted.then(|| left.unwrap_or(LeftName::OMITTED_FAMILY))
}
