//! Helpers for the tests of all plans: names, records, and a simulated provider.

use super::{
    KnownValues, PlanRefusal, RecordChange, RecordsPlan, RrSetPlan, plan_record_changes,
    plan_replacement,
};
use crate::desired::{
    ContentTemplate, DesiredRrSet, DriftPolicy, OwnerMark, Ownership, TakeoverPolicy,
};
use crate::name::DomainName;
use crate::record::{Record, RecordAttributes, RecordType, RrSet, RrSetKey};
use alloc::borrow::ToOwned;
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec;
use alloc::vec::Vec;

mod applied;
mod attributes;
mod properties;
mod push;
mod refresh;
mod rrset;
mod single_value;
mod takeover;
mod two_instances;
mod user_cases;
mod withdraw;

pub(crate) const OURS: &str = "dynflare";
pub(crate) const OTHERS: &str = "dynflare:other";

pub(crate) fn key(rtype: RecordType) -> RrSetKey {
    RrSetKey { name: DomainName::parse("www.example.org").expect("a name"), rtype }
}

pub(crate) fn record(id: &str, content: &str, comment: &str) -> Record {
    let comment = (!comment.is_empty()).then(|| comment.to_owned());
    let attributes = RecordAttributes { ttl: Some(300), proxied: Some(false), comment, tags: None };
    Record { id: id.to_owned(), key: key(RecordType::A), content: content.to_owned(), attributes }
}

pub(crate) fn txt(id: &str, content: &str, comment: &str) -> Record {
    Record { key: key(RecordType::Txt), ..record(id, content, comment) }
}

pub(crate) fn desired(values: &[&str]) -> DesiredRrSet {
    DesiredRrSet {
        key: key(RecordType::A),
        values: values.iter().map(ToString::to_string).collect(),
        attributes: RecordAttributes::default(),
        proxies_new_name: false,
        on_drift: DriftPolicy::Leave,
        takeover: TakeoverPolicy::Allowed,
        owner: OwnerMark::unnamed(),
        templates: vec![ContentTemplate::address(crate::address::Family::V4)],
    }
}

pub(crate) fn spf(address: &str) -> DesiredRrSet {
    DesiredRrSet {
        key: key(RecordType::Txt),
        values: vec![format!("\"v=spf1 ip4:{address} -all\"")],
        templates: vec![ContentTemplate::parse("v=spf1 ip4:{ipv4} -all").expect("a template")],
        ..desired(&[])
    }
}

pub(crate) fn rrset(ttl: u32, values: &[&str]) -> RrSet {
    RrSet {
        key: key(RecordType::A),
        ttl: (!values.is_empty()).then_some(ttl),
        values: values.iter().map(ToString::to_string).collect(),
    }
}

/// Plans with a complete saved state: Dynflare created all records with its mark.
pub(crate) fn plan_records(
    observed: &[Record],
    desired: &DesiredRrSet,
) -> Result<RecordsPlan, PlanRefusal> {
    let is_marked = |record: &&Record| {
        let comment = record.attributes.comment.as_deref().unwrap_or_default();
        record.key == desired.key && desired.owner.ownership_of(comment) == Ownership::Ours
    };
    let marked: Vec<String> =
        observed.iter().filter(is_marked).map(|record| record.content.clone()).collect();
    plan_record_changes(observed, desired, &KnownValues::new(marked.clone(), marked))
}

/// Plans with a complete saved state: Dynflare created the values in `published`.
pub(crate) fn plan_rrset(
    observed: &RrSet,
    desired: &DesiredRrSet,
    published: &[String],
) -> Result<RrSetPlan, PlanRefusal> {
    plan_replacement(observed, desired, &KnownValues::new(published.to_vec(), published.to_vec()))
}

/// The records after one change. A new record gets an unused identifier.
pub(crate) fn after(records: &[Record], step: &RecordChange) -> Vec<Record> {
    let mut records = records.to_vec();
    match step {
        RecordChange::Update { record, content, attributes } => {
            let current = records
                .iter_mut()
                .find(|current| current.id == record.id)
                .expect("the record is there");
            assert_eq!(current, record, "the change must contain the current record");
            let RecordAttributes { ttl, proxied, comment, tags } = attributes.clone();
            let old = current.attributes.clone();
            current.content = content.clone().unwrap_or_else(|| current.content.clone());
            current.attributes = RecordAttributes {
                ttl: ttl.or(old.ttl),
                proxied: proxied.or(old.proxied),
                comment: comment.or(old.comment),
                tags: tags.or(old.tags),
            };
        }
        RecordChange::Create { key, content, attributes } => {
            let free = |id: &String| records.iter().all(|current| current.id != *id);
            let id =
                (0..=records.len()).map(|id| format!("new-{id}")).find(free).expect("a free id");
            let (key, content, attributes) = (key.clone(), content.clone(), attributes.clone());
            records.push(Record { id, key, content, attributes });
        }
        RecordChange::Delete { record } => {
            let before = records.len();
            records.retain(|current| current != record);
            assert_eq!(records.len() + 1, before, "the change must contain the current record");
        }
    }
    records
}

pub(crate) fn after_all(records: &[Record], plan: &RecordsPlan) -> Vec<Record> {
    plan.steps.iter().fold(records.to_vec(), |records, step| after(&records, step))
}

pub(crate) fn contents(records: &[Record]) -> Vec<String> {
    let mut contents: Vec<String> = records.iter().map(|record| record.content.clone()).collect();
    contents.sort();
    contents
}
