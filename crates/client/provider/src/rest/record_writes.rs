//! Writes edits to an API that changes single records.

use crate::rest::api_client::{ApiClient, RequestSubject};
use crate::rest::current_records::{RecordEdit, RecordEdits};
use crate::rest::records::{NewRecord, RecordQuery};
use crate::rest::response::ApiResponse;
use crate::rest::row::RecordWrites;
use dynflare_core::fault::Fault;

/// Changes records in place, or creates the new ones before the old ones are deleted. `done` counts
/// the requests that have succeeded.
pub(super) async fn write_records(
    client: &ApiClient,
    writes: RecordWrites,
    query: &RecordQuery<'_>,
    edits: &RecordEdits<'_>,
    done: &mut usize,
) -> Result<(), Fault> {
    let mut obstacle = edits.obstacle.clone();
    let mut outdated = Vec::new();
    for edited in edits.in_write_order() {
        let (value, ttl) = match &edited.edit {
            RecordEdit::Keep => continue,
            RecordEdit::Delete => {
                outdated.push(edited.record);
                continue;
            }
            RecordEdit::Write { value, ttl } => (value, *ttl),
        };

        let new = NewRecord { query: *query, value, ttl, previous: Some(edited.record) };
        let (request, subject) = match writes.update(&new, edited.record) {
            Some(request) => (request, RequestSubject::Record),
            // The API cannot create a second record with the same value, and deleting the record
            // first just to change its TTL would interrupt the service.
            None if *value == edited.record.value => {
                obstacle = Some(unchangeable_ttl_fault(client.info.name));
                continue;
            }
            None => {
                outdated.push(edited.record);
                (writes.create(&new), RequestSubject::Zone)
            }
        };
        let response = client.write(request, subject).await?;
        require_effect(client, &response)?;
        *done += 1;
    }

    for value in &edits.additions {
        let new = NewRecord { query: *query, value, ttl: edits.ttl, previous: None };
        let response = client.write(writes.create(&new), RequestSubject::Zone).await?;
        require_effect(client, &response)?;
        *done += 1;
    }

    for record in outdated {
        client.write(writes.delete(query, record), RequestSubject::Record).await?;
        *done += 1;
    }
    obstacle.map_or(Ok(()), Err)
}

/// Fails if the response shows that a written value has no effect. Deletions need no effect.
fn require_effect(client: &ApiClient, response: &ApiResponse) -> Result<(), Fault> {
    client.api.extras.ineffective_zone_fault(response).map_or(Ok(()), Err)
}

fn unchangeable_ttl_fault(name: &str) -> Fault {
    let description = format!("{name} cannot change the TTL of a record without deleting it first");
    let hint = "change the TTL at the provider, or remove the options `ttl` and `enforce`";
    Fault::invalid(description).with_hint(hint)
}
