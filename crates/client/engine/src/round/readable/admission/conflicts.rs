//! Explains that the hostname of an app already leads elsewhere.
//!
//! The hint never advises deleting an address record, because its replacement would lack the proxy.
//! It names the account for `exclude`, because the bare hostname would also delete the app's
//! records at other accounts.

use crate::event::{RecordEvent, RecordOutcome};
use crate::round::readable::admission::addresses::NameAddresses;
use crate::round::readable::admission::apps::rules;
use crate::round::record::RoundRecord;
use dynflare_core::address::Family;
use dynflare_core::decision::app_names::NameConflict;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::{ObservedValue, PlanRefusal};
use dynflare_core::record::zone::has_proxy;
use dynflare_core::record::{Record, RecordType};
use dynflare_messages::step::HintStep;
use itertools::Itertools;

pub(super) fn conflict_event(
    record: RoundRecord,
    conflict: &NameConflict,
    addresses: &NameAddresses,
) -> RecordEvent {
    let first @ Record { key, content, .. } = &conflict.records[0];
    let is_parked = key.rtype == RecordType::Cname;
    let hint = if is_parked {
        format!("delete the alias {} at the provider, which only leads to a parking page", key.name)
    } else {
        conflict_hint(record, conflict, addresses)
    };

    let mut event = if key.name != *record.name() {
        let cause = format!("the hostname already leads to {content} through the wildcard {key}");
        record.failed_event(Fault::invalid(cause).with_hint(hint.clone()))
    } else if is_parked {
        record.event(RecordOutcome::Refused(PlanRefusal::Cname(first.into())))
    } else {
        let values = conflict.records.iter().map(ObservedValue::from).collect();
        record.event(RecordOutcome::Refused(PlanRefusal::NotManaged(values)))
    };
    event.refusal.conflict_hint = Some(hint);
    event
}

/// The fault of a record whose hostname has an address that cannot be compared now.
pub(super) fn undecided_fault(record: RoundRecord, family: Family) -> Fault {
    let cause = format!(
        "the hostname already has an {family} address, which cannot be compared while this \
         machine's {family} address is unknown"
    );
    let mut hint = "run `dynflare detect` to see why the address is unknown".to_owned();
    if !record.template.is_for_app() {
        let types = RecordType::from(family.other()).as_str();
        let step = HintStep::WriteTypes(record.account.clone(), types).current_words();
        hint = format!("{hint}; to publish only {}, {step}", family.other());
    }
    Fault::new(FaultClass::Unexpected, cause).with_hint(hint)
}

fn conflict_hint(
    record: RoundRecord,
    conflict: &NameConflict,
    addresses: &NameAddresses,
) -> String {
    let mut steps = Vec::new();
    if conflict.may_adopt {
        steps.push(adoption_step(record, conflict, addresses));
    }
    steps.push(exclusion_step(record));

    let setting = if rules(record).is_from_variables {
        "`DYNFLARE_DISCOVERY_TAKE_OVER=true`"
    } else {
        "`take_over = true` in `[discovery]`"
    };
    steps
        .push(format!("to let all apps replace existing addresses at all accounts, set {setting}"));
    steps.join("; ")
}

fn adoption_step(
    record: RoundRecord,
    conflict: &NameConflict,
    addresses: &NameAddresses,
) -> String {
    let known = |family| addresses.of_family(family).values();

    // The hostname keeps its families if the app has them.
    let families = conflict.records.iter().filter_map(|record| record.key.rtype.family());
    let mut values = families.sorted().dedup().flat_map(known).join(" and ");
    if values.is_empty() {
        values = addresses.own.values().join(" and ");
    }

    let proxy = if has_proxy(&conflict.records) { ", with the proxy on" } else { "" };
    let has_record = conflict.records[0].key.name == *record.name();
    let step = if has_record { "set it" } else { "create a record for it, and set it" };
    format!(
        "if the hostname should lead to this machine, {step} to {values} at the provider{proxy}"
    )
}

fn exclusion_step(record: RoundRecord) -> String {
    let name = record.name();
    let is_from_variables = rules(record).is_from_variables;

    // In `exclude`, a wildcard stands for all hostnames below it.
    let (entry, list) = if name.is_wildcard() {
        let entry = format!("{}?paused=true", record.text.as_deref().unwrap_or(name.as_str()));
        (entry, if is_from_variables { "`RECORDS`" } else { "`records`" })
    } else if is_from_variables {
        (format!("{}:{name}", record.account), "`DYNFLARE_DISCOVERY_EXCLUDE`")
    } else {
        (format!("{}:{name}", record.account), "`exclude` in `[discovery]`")
    };
    format!("to leave it as it is, add `{entry}` to {list}")
}
