//! Writes records: a single request for one change, and a batch for several. If a batch is
//! rejected, the changes are sent one by one to find the cause.
//!
//! Updates only contain the changed fields, so that proxied, comment, tags and settings stay
//! unchanged. If the API rejects that, the update is repeated with the whole record as it was
//! listed.

use crate::ProviderZone;
use crate::cloudflare::client::{CloudflareClient, CloudflareRequest};
use crate::cloudflare::errors::{CloudflareError, CloudflareErrorKind};
use crate::cloudflare::json::{self, PatchScope};
use crate::cloudflare::records::{conflicting_record, path, record_path};
use crate::cloudflare::{Cloudflare, misplaced};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::RecordChange;
use dynflare_core::record::{RecordAttributes, RrSetKey};
use dynflare_net::http::Method;
use futures_util::future::join_all;
use futures_util::stream::{self, StreamExt};
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::OnceLock;

/// The maximum number of operations per batch, on every plan:
/// <https://developers.cloudflare.com/dns/manage-dns-records/how-to/batch-record-changes/>.
const MAX_BATCH: usize = 200;
/// The number of parallel requests after a batch was rejected.
const MAX_PARALLEL: usize = 8;

type Outcome = Result<(), Fault>;
/// Changes with their indices in the caller's list.
type IndexedChanges<'a> = Vec<(usize, &'a RecordChange)>;

/// Applies the changes in one zone. Returns one outcome per change, in order.
pub(super) async fn apply(
    cloudflare: &Cloudflare,
    zone: &ProviderZone,
    changes: &[RecordChange],
) -> Vec<Outcome> {
    let writer = Writer { api: &cloudflare.api, zone, fatal_fault: OnceLock::new() };
    let mut outcomes = BTreeMap::new();
    let mut steps: IndexedChanges<'_> = Vec::new();
    let mut rejected: BTreeMap<&RrSetKey, Fault> = BTreeMap::new();
    for (index, change) in changes.iter().enumerate() {
        let outcome = match (change, rejected.get(rrset_key(change))) {
            // The name could lose its last record.
            (RecordChange::Delete { .. }, Some(fault)) => Some(Err(unsent_fault(fault))),
            _ => outcome_without_request(change, cloudflare.zones.longest_comment(zone)),
        };
        if let Some(Err(fault)) = &outcome {
            rejected.entry(rrset_key(change)).or_insert_with(|| fault.clone());
        }
        if let Some(outcome) = outcome {
            outcomes.insert(index, outcome);
        } else {
            steps.push((index, change));
        }
    }

    if steps.len() == 1 {
        outcomes.extend(writer.send_group(steps).await);
    } else {
        let batches =
            batches(group_by_key(steps)).into_iter().map(|batch| writer.send_batch_or_each(batch));
        outcomes.extend(join_all(batches).await.concat());
    }

    let unanswered =
        || Err(Fault::new(FaultClass::Unconfirmed, "the result of this change is unknown"));
    (0..changes.len()).map(|index| outcomes.remove(&index).unwrap_or_else(unanswered)).collect()
}

/// The outcome of a change that needs no request; `None` if it must be sent.
fn outcome_without_request(change: &RecordChange, longest: usize) -> Option<Outcome> {
    match change {
        RecordChange::Update { content: None, attributes, .. } if attributes.is_empty() => {
            Some(Ok(()))
        }
        RecordChange::Update { attributes, .. } | RecordChange::Create { attributes, .. } => {
            comment_fault(attributes, longest).map(Err)
        }
        RecordChange::Delete { .. } => None,
    }
}

fn comment_fault(attributes: &RecordAttributes, longest: usize) -> Option<Fault> {
    let comment = attributes.comment.as_ref()?;
    let length = comment.chars().count();
    if length > longest {
        let description =
            format!("the comment has {length} characters, but the zone's plan allows {longest}");
        return Some(Fault::invalid(description).with_hint("shorten the comment"));
    }
    if comment.contains(['\r', '\n']) {
        let fault = Fault::invalid("the comment has a line break, which Cloudflare does not allow");
        return Some(fault.with_hint("write the comment on one line"));
    }
    None
}

fn rrset_key(change: &RecordChange) -> &RrSetKey {
    match change {
        RecordChange::Update { record, .. } | RecordChange::Delete { record } => &record.key,
        RecordChange::Create { key, .. } => key,
    }
}

/// Groups the changes by name and type, and keeps their order.
fn group_by_key(steps: IndexedChanges<'_>) -> Vec<IndexedChanges<'_>> {
    let mut groups: BTreeMap<&RrSetKey, IndexedChanges<'_>> = BTreeMap::new();
    for (index, change) in steps {
        groups.entry(rrset_key(change)).or_default().push((index, change));
    }
    groups.into_values().collect()
}

/// Distributes the groups over batches. A group is only split if it is larger than a batch.
fn batches(groups: Vec<IndexedChanges<'_>>) -> Vec<Vec<IndexedChanges<'_>>> {
    let mut batches: Vec<Vec<IndexedChanges<'_>>> = Vec::new();
    let mut room = 0;
    for group in groups {
        for part in group.chunks(MAX_BATCH) {
            if part.len() > room {
                batches.push(Vec::new());
                room = MAX_BATCH;
            }
            room -= part.len();
            batches.last_mut().expect("invariant: there is a batch with room").push(part.to_vec());
        }
    }
    batches
}

/// Writes the changes of one zone.
struct Writer<'a> {
    api: &'a CloudflareClient,
    zone: &'a ProviderZone,
    /// The fault after which nothing more is sent: rejected credentials, a reached limit, or no
    /// response.
    fatal_fault: OnceLock<Fault>,
}

impl Writer<'_> {
    /// Sends all changes in one transaction. If it is rejected, sends them one by one.
    async fn send_batch_or_each(&self, groups: Vec<IndexedChanges<'_>>) -> Vec<(usize, Outcome)> {
        let changes: Vec<&RecordChange> =
            groups.iter().flatten().map(|(_, change)| *change).collect();
        let sent = send_with_fallback(&changes, |scope| self.request_batch(&changes, scope)).await;

        let outcome = match sent {
            Ok(()) => Ok(()),
            Err(failure) if failure.kind == CloudflareErrorKind::Other => Err(*failure.fault),
            // The rejected transaction changed nothing, and its response only contains the
            // first error.
            Err(_) => return self.send_each(groups).await,
        };
        groups.iter().flatten().map(|(index, _)| (*index, outcome.clone())).collect()
    }

    async fn request_batch(
        &self,
        changes: &[&RecordChange],
        scope: PatchScope,
    ) -> Result<(), CloudflareError> {
        let path = format!("{}/batch", path(self.zone));
        let body = Some(json::batch_body(changes.iter().copied(), scope));
        let request = CloudflareRequest::new(Method::POST, path, Some(self.zone.name.as_str()));
        let answer = self.api.write(CloudflareRequest { body, ..request }).await?;

        let created: &[Value] = answer["posts"].as_array().map_or(&[], Vec::as_slice);
        self.check_created(created, changes).await
    }

    /// Sends each change separately. Changes of the same name and type are sent in order, others in
    /// parallel.
    async fn send_each(&self, groups: Vec<IndexedChanges<'_>>) -> Vec<(usize, Outcome)> {
        let groups: Vec<_> = groups.into_iter().map(|group| self.send_group(group)).collect();
        stream::iter(groups).buffer_unordered(MAX_PARALLEL).concat().await
    }

    /// Sends the changes of one name and type. After a failure, nothing more is deleted, because
    /// the name could lose its last record.
    async fn send_group(&self, steps: IndexedChanges<'_>) -> Vec<(usize, Outcome)> {
        let mut outcomes = Vec::new();
        let mut failed: Option<Fault> = None;
        for (index, change) in steps {
            let is_deletion = matches!(change, RecordChange::Delete { .. });
            let outcome = if let Some(fault) = self.fatal_fault.get() {
                Err(unsent_fault(fault))
            } else if is_deletion && let Some(fault) = &failed {
                Err(unsent_fault(fault))
            } else {
                self.send_one(change).await
            };

            if let Err(fault) = &outcome {
                failed.get_or_insert_with(|| fault.clone());
            }
            outcomes.push((index, outcome));
        }
        outcomes
    }

    async fn send_one(&self, change: &RecordChange) -> Outcome {
        let sent = send_with_fallback(&[change], |scope| self.request_single(change, scope)).await;
        let Err(failure) = sent else { return Ok(()) };
        if failure.kind != CloudflareErrorKind::Refused {
            // Parallel requests may fail at the same time. It does not matter which fault is kept.
            let _ = self.fatal_fault.set(*failure.fault.clone());
        }
        if failure.is_clash() {
            return Err(self.explain_clash(*failure.fault, rrset_key(change)).await);
        }
        Err(*failure.fault)
    }

    async fn request_single(
        &self,
        change: &RecordChange,
        scope: PatchScope,
    ) -> Result<(), CloudflareError> {
        let (method, path, body) = match change {
            RecordChange::Update { record, content, attributes } => {
                let body = json::update_body(record, content.as_deref(), attributes, scope);
                (Method::PATCH, record_path(self.zone, &record.id), Some(body))
            }
            RecordChange::Create { key, content, attributes } => {
                (Method::POST, path(self.zone), Some(json::create_body(key, content, attributes)))
            }
            RecordChange::Delete { record } => {
                (Method::DELETE, record_path(self.zone, &record.id), None)
            }
        };

        let zone = Some(self.zone.name.as_str());
        let key = Some(rrset_key(change));
        let answer = self.api.write(CloudflareRequest { method, path, body, zone, key }).await?;
        self.check_created(&[answer], &[change]).await
    }

    /// Checks that new records have the requested names. Those at other names are deleted.
    async fn check_created(
        &self,
        created: &[Value],
        changes: &[&RecordChange],
    ) -> Result<(), CloudflareError> {
        let mut requested: Vec<&DomainName> = Vec::new();
        for change in changes {
            if let RecordChange::Create { key, .. } = change {
                requested.push(&key.name);
            }
        }
        Ok(misplaced::delete_misplaced(self.api, self.zone, created, &requested).await?)
    }

    /// Adds the conflicting record to the fault. This needs another request, so it is only done
    /// after a conflict.
    async fn explain_clash(&self, fault: Fault, key: &RrSetKey) -> Fault {
        let Some(other) = conflicting_record(self.api, self.zone, key).await else {
            return fault;
        };

        let RrSetKey { name, rtype } = key;
        let hint = if other.is_delegation() {
            format!("update {name} at the name servers in its NS records, or delete these records")
        } else {
            format!("delete that record, or remove {key} from the configuration")
        };
        Fault {
            what: format!(
                "{name} has {}, which conflicts with {rtype} records",
                other.description()
            ),
            hint: Some(hint),
            ..fault
        }
    }
}

/// Sends changes with only the changed fields. If the API may have rejected that, sends them with
/// whole records.
async fn send_with_fallback<F: Future<Output = Result<(), CloudflareError>>>(
    changes: &[&RecordChange],
    send: impl Fn(PatchScope) -> F,
) -> Result<(), CloudflareError> {
    let has_update = changes.iter().any(|change| matches!(change, RecordChange::Update { .. }));
    match send(PatchScope::Partial).await {
        Err(failure) if has_update && failure.may_want_whole_record() => {
            send(PatchScope::Whole).await
        }
        sent => sent,
    }
}

/// The fault of a change that was not sent because another one failed. It certainly had no effect.
fn unsent_fault(fault: &Fault) -> Fault {
    let class =
        if fault.class == FaultClass::Unconfirmed { FaultClass::Unavailable } else { fault.class };
    Fault {
        class,
        what: format!("not sent, because another change failed: {}", fault.what),
        ..fault.clone()
    }
}
