//! Routes requests by path and method.

use crate::cloudflare::access::{FakePermissions, TokenOwner};
use crate::cloudflare::envelope::{FakeApiError, page, success};
use crate::cloudflare::query::FakeQuery;
use crate::cloudflare::record::FakeRecord;
use crate::cloudflare::{FakeState, batch};
use hyper::body::Bytes;
use hyper::{Method, Request, Response};
use serde_json::{Value, json};

/// Processes a request. A refused request changes nothing.
pub(super) fn answer(state: &mut FakeState, request: &Request<Bytes>) -> Response<Bytes> {
    dispatch(state, request).unwrap_or_else(|refusal| refusal.response())
}

fn dispatch(
    state: &mut FakeState,
    request: &Request<Bytes>,
) -> Result<Response<Bytes>, FakeApiError> {
    let grant = state.access.grant(request.headers())?;
    let path = request.uri().path();
    let path = path.strip_prefix("/client/v4").unwrap_or(path);
    let query = FakeQuery::parse(request.uri().query().unwrap_or(""));
    let segments: Vec<&str> = path.trim_start_matches('/').split('/').collect();
    match (request.method(), segments.as_slice()) {
        (&Method::GET, ["user", "tokens", "verify"]) => verify(&grant, TokenOwner::ByUser),
        (&Method::GET, ["accounts", _, "tokens", "verify"]) => {
            verify(&grant, TokenOwner::ByAccount)
        }
        (&Method::GET, ["zones"]) => list_zones(state, &grant, &query),
        (_, ["zones", id, "dns_records", rest @ ..]) => {
            let zone = zone_position(state, id)?;
            records(state, &grant, zone, (request, &query, rest))
        }
        (_, ["zones" | "user", ..]) => Err(not_allowed(request.method())),
        _ => Err(FakeApiError::new(404, 7000, "No route for that URI")),
    }
}

fn not_allowed(method: &Method) -> FakeApiError {
    FakeApiError::new(405, 7001, format!("Method {method} not available for that URI."))
}

fn verify(grant: &FakePermissions, owned: TokenOwner) -> Result<Response<Bytes>, FakeApiError> {
    grant.may_verify(owned)?;
    Ok(success(&grant.verification()))
}

fn list_zones(
    state: &FakeState,
    grant: &FakePermissions,
    query: &FakeQuery,
) -> Result<Response<Bytes>, FakeApiError> {
    grant.may_list()?;
    let (number, per_page) = query.page(5, 20, 50)?;
    let hits: Vec<Value> = state
        .zones
        .iter()
        .filter(|zone| grant.lists(zone))
        .filter(|zone| query.get("name").is_none_or(|name| zone.name == name))
        .filter(|zone| query.get("status").is_none_or(|status| zone.status == status))
        .map(|zone| zone.json(&grant.permissions()))
        .collect();
    Ok(slice(hits, number, per_page))
}

fn slice(hits: Vec<Value>, number: usize, per_page: usize) -> Response<Bytes> {
    let total = hits.len();
    let result: Vec<Value> =
        hits.into_iter().skip((number - 1) * per_page).take(per_page).collect();
    page(&result, number, per_page, total)
}

fn zone_position(state: &FakeState, id: &str) -> Result<usize, FakeApiError> {
    if id.len() != 32 || !id.bytes().all(|b| b.is_ascii_hexdigit()) {
        let words = format!(
            "Could not route to /client/v4/zones/{id}/dns_records, perhaps your object identifier \
             is invalid?"
        );
        return Err(FakeApiError::new(400, 7003, words));
    }
    let unknown = || FakeApiError::new(403, 9109, "Unauthorized to access requested resource");
    state.zones.iter().position(|zone| zone.id == id).ok_or_else(unknown)
}

type RecordsRequest<'a> = (&'a Request<Bytes>, &'a FakeQuery, &'a [&'a str]);

fn records(
    state: &mut FakeState,
    grant: &FakePermissions,
    zone: usize,
    (request, query, rest): RecordsRequest<'_>,
) -> Result<Response<Bytes>, FakeApiError> {
    let method = request.method();
    if method == Method::GET {
        grant.may_read(&state.zones[zone])?;
        return match rest {
            [] => list_records(state, zone, query),
            [id] => Ok(success(&state.zones[zone].records[position(state, zone, id)?].json())),
            _ => Err(not_allowed(method)),
        };
    }
    grant.may_write(&state.zones[zone])?;
    if state.zones[zone].is_free_tld() {
        let words = "You cannot use this API for domains with a .cf, .ga, .gq, .ml, or .tk TLD \
                     (top-level domain). To configure the DNS settings for this domain, use the \
                     Cloudflare Dashboard.";
        return Err(FakeApiError::new(403, 1038, words));
    }
    let body = || -> Result<Value, FakeApiError> {
        serde_json::from_slice(request.body())
            .map_err(|_| FakeApiError::new(400, 9207, "Request body is invalid: it is not JSON."))
    };
    match (method, rest) {
        (&Method::POST, []) => create(state, zone, &body()?).map(|created| success(&created)),
        (&Method::POST, ["batch"]) if !state.script.no_batch => {
            batch::take(state, zone, &body()?).map(|done| success(&done))
        }
        (&Method::PATCH, [id]) => patch(state, zone, id, &body()?).map(|done| success(&done)),
        (&Method::PUT, [id]) => put(state, zone, id, &body()?).map(|done| success(&done)),
        (&Method::DELETE, [id]) => delete(state, zone, id).map(|_| success(&json!({ "id": id }))),
        _ => Err(not_allowed(method)),
    }
}

fn list_records(
    state: &FakeState,
    zone: usize,
    query: &FakeQuery,
) -> Result<Response<Bytes>, FakeApiError> {
    let (number, per_page) = query.page(1, 100, 5_000_000)?;
    let name = query.get("name.exact").or_else(|| query.get("name")).map(str::to_ascii_lowercase);
    let is_proxied = query.get("proxied").map(|value| value == "true");
    let hits: Vec<Value> = state.zones[zone]
        .records
        .iter()
        .filter(|record| name.as_ref().is_none_or(|name| record.name.eq_ignore_ascii_case(name)))
        .filter(|record| query.get("type").is_none_or(|rtype| record.rtype == rtype))
        .filter(|record| query.get("content").is_none_or(|content| record.content == content))
        .filter(|record| is_proxied.is_none_or(|is_proxied| record.proxied == is_proxied))
        .map(FakeRecord::json)
        .collect();
    Ok(slice(hits, number, per_page))
}

fn position(state: &FakeState, zone: usize, id: &str) -> Result<usize, FakeApiError> {
    let unknown = || FakeApiError::new(404, 81044, "Record does not exist.");
    state.zones[zone].records.iter().position(|record| record.id == id).ok_or_else(unknown)
}

/// Handles POST for a single record.
pub(super) fn create(
    state: &mut FakeState,
    zone: usize,
    body: &Value,
) -> Result<Value, FakeApiError> {
    let id = state.identifier();
    let empty = FakeRecord { id, ..FakeRecord::new("", "", "") };
    let created = empty.with(body, &state.zones[zone])?;
    created.check_beside(&state.zones[zone].records)?;
    let json = created.json();
    state.zones[zone].records.push(created);
    Ok(json)
}

/// Handles PATCH: missing fields keep their values.
pub(super) fn patch(
    state: &mut FakeState,
    zone: usize,
    id: &str,
    body: &Value,
) -> Result<Value, FakeApiError> {
    let at = position(state, zone, id)?;
    if state.script.whole_records_only
        && ["name", "type", "ttl"].iter().any(|key| body.get(key).is_none())
    {
        let words = "Invalid TTL. Must be between 60 and 86400 seconds, or 1 for Automatic.";
        return Err(FakeApiError::new(400, 1004, "DNS Validation Error").because(9021, words));
    }
    let before = state.zones[zone].records[at].clone();
    store(state, zone, at, before.with(body, &state.zones[zone]))
}

/// Handles PUT: missing fields get their default values.
pub(super) fn put(
    state: &mut FakeState,
    zone: usize,
    id: &str,
    body: &Value,
) -> Result<Value, FakeApiError> {
    let at = position(state, zone, id)?;
    let empty = FakeRecord { id: id.to_owned(), ..FakeRecord::new("", "", "") };
    store(state, zone, at, empty.with(body, &state.zones[zone]))
}

fn store(
    state: &mut FakeState,
    zone: usize,
    at: usize,
    record: Result<FakeRecord, FakeApiError>,
) -> Result<Value, FakeApiError> {
    let record = record?;
    record.check_beside(&state.zones[zone].records)?;
    let json = record.json();
    state.zones[zone].records[at] = record;
    Ok(json)
}

/// Handles DELETE and returns the deleted record.
pub(super) fn delete(state: &mut FakeState, zone: usize, id: &str) -> Result<Value, FakeApiError> {
    let at = position(state, zone, id)?;
    Ok(state.zones[zone].records.remove(at).json())
}
