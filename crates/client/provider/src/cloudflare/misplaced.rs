//! Detects and deletes records that the API created at a wrong name.
//!
//! The API appends the zone's name to every name that does not end with it. If the configured zone
//! ID belongs to another zone, a new record is created at `www.example.org.example.com`, and the
//! response is a success.

use crate::ProviderZone;
use crate::cloudflare::client::{CloudflareClient, CloudflareRequest};
use crate::cloudflare::records::record_path;
use crate::rest::parse_name;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_net::http::Method;
use serde_json::Value;

/// The ID and name of a new record, if its name is a requested name with a suffix.
fn as_misplaced(record: &Value, requested: &[&DomainName]) -> Option<(String, DomainName)> {
    let name = parse_name(record.get("name")?.as_str()?)?;
    let id = record.get("id")?.as_str()?.to_owned();
    if requested.contains(&&name) {
        return None;
    }

    let has_suffix = requested.iter().any(|requested| {
        name.as_str().strip_prefix(requested.as_str()).is_some_and(|rest| rest.starts_with('.'))
    });
    if has_suffix { Some((id, name)) } else { None }
}

/// Deletes new records at wrong names. It fails if there were any.
pub(super) async fn delete_misplaced(
    api: &CloudflareClient,
    zone: &ProviderZone,
    created: &[Value],
    requested: &[&DomainName],
) -> Result<(), Fault> {
    let misplaced: Vec<_> =
        created.iter().filter_map(|record| as_misplaced(record, requested)).collect();
    let Some((_, first)) = misplaced.first() else { return Ok(()) };
    let description =
        format!("the zone ID {} belongs to another zone: the API created {first}", zone.id);

    let mut remaining = Vec::new();
    for (id, name) in &misplaced {
        let request =
            CloudflareRequest::new(Method::DELETE, record_path(zone, id), Some(zone.name.as_str()));
        if api.write(request).await.is_err() {
            remaining.push(name.as_str());
        }
    }

    if remaining.is_empty() {
        let description = format!("{description}, which was deleted again");
        let hint = format!("set `zone_id` to the ID on the overview page of {}", zone.name);
        return Err(Fault::invalid(description).with_hint(hint));
    }
    let hint = format!("correct `zone_id`, and delete the new record at {}", remaining.join(", "));
    Err(Fault::invalid(description).with_hint(hint))
}
