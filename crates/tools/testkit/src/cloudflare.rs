//! A fake Cloudflare API within the test process: the part of
//! <https://developers.cloudflare.com/api/> for zones and DNS records, with state, permissions,
//! paging, transactions and the error codes of the real API.
//!
//! The JSON follows exchanges recorded in August 2025. If the behaviour of the real API is not
//! known, the fake returns an error: an unknown path causes error 7000. Unknown filters are
//! ignored, as in the real API. Tests can request failures ([`ScriptedFailure`]) and read the log
//! of requests ([`FakeCloudflare::log`]).
//!
//! [`FakeCloudflare::reply`] processes a request without a network. [`FakeCloudflare::serve`]
//! listens on a socket.

mod access;
mod batch;
mod envelope;
mod failures;
mod query;
mod record;
mod route;
pub mod schema;
mod serve;
#[cfg(test)]
mod tests;
mod zone;

pub use access::FakePermissions;
pub use failures::{RequestFilter, ScriptedFailure};
pub use record::FakeRecord;
pub use zone::FakeZone;

use hyper::body::Bytes;
use hyper::{Method, Request, Response};
use std::sync::{Arc, Mutex, MutexGuard};

/// The response of the fake.
#[derive(Debug)]
pub enum FakeResponse {
    /// A complete response.
    Answer(Response<Bytes>),
    /// A response whose body is shorter than announced.
    Cut(Response<Bytes>),
    /// No response. The connection stays open.
    Silence,
}

/// A recorded request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordedRequest {
    /// The HTTP method.
    pub method: Method,
    /// Path and query, without the prefix `/client/v4`.
    pub path: String,
    /// The body as text, or an empty string.
    pub body: String,
    /// The token, or an empty string.
    pub token: String,
}

/// The fake API. Clones share the same state.
#[derive(Clone, Default)]
pub struct FakeCloudflare {
    state: Arc<Mutex<FakeState>>,
}

#[derive(Default)]
struct FakeState {
    access: access::FakeCredentials,
    zones: Vec<zone::FakeZone>,
    script: failures::FailureScript,
    log: Vec<RecordedRequest>,
    made: u64,
}

impl FakeState {
    /// An identifier in the format of the real API: 32 hexadecimal digits.
    fn identifier(&mut self) -> String {
        self.made += 1;
        let scattered =
            u128::from(self.made).wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835);
        format!("{scattered:032x}")
    }
}

impl FakeCloudflare {
    /// Creates a fake without zones and credentials.
    pub fn new() -> Self {
        Self::default()
    }

    /// Accepts `Authorization: Bearer <token>` with these permissions.
    pub fn add_token(&self, token: &str, grant: FakePermissions) {
        self.state().access.tokens.insert(token.to_owned(), grant);
    }

    /// Deletes a token, like its owner in the dashboard.
    pub fn remove_token(&self, token: &str) {
        self.state().access.tokens.remove(token);
    }

    /// Accepts this pair of `X-Auth-Email` and `X-Auth-Key` with these permissions.
    pub fn global_key(&self, email: &str, key: &str, grant: FakePermissions) {
        self.state().access.keys.insert((email.to_owned(), key.to_owned()), grant);
    }

    /// Adds a zone and returns its identifier.
    pub fn add_zone(&self, zone: FakeZone) -> String {
        let mut state = self.state();
        let id = state.identifier();
        state.zones.push(FakeZone { id: id.clone(), ..zone });
        id
    }

    /// Deletes a zone, like its owner in the dashboard.
    pub fn remove_zone(&self, name: &str) {
        self.state().zones.retain(|zone| zone.name != name);
    }

    /// Adds a record to a zone without validation and returns its identifier.
    pub fn add_record(&self, zone: &str, record: FakeRecord) -> String {
        let mut state = self.state();
        let id = state.identifier();
        let zone = state
            .zones
            .iter_mut()
            .find(|known| known.name == zone)
            .expect("the test adds the zone first");
        zone.records.push(FakeRecord { id: id.clone(), ..record });
        id
    }

    /// Deletes a record, like another client.
    pub fn remove_record(&self, id: &str) {
        for zone in &mut self.state().zones {
            zone.records.retain(|record| record.id != id);
        }
    }

    /// The records of a zone in the order of their creation.
    pub fn records(&self, zone: &str) -> Vec<FakeRecord> {
        let state = self.state();
        let zone = state
            .zones
            .iter()
            .find(|known| known.name == zone)
            .expect("the test adds the zone first");
        zone.records.clone()
    }

    /// The sorted contents of the records with this name and type.
    pub fn contents(&self, zone: &str, name: &str, rtype: &str) -> Vec<String> {
        let mut contents: Vec<_> = self
            .records(zone)
            .into_iter()
            .filter(|record| record.name == name && record.rtype == rtype)
            .map(|record| record.content)
            .collect();
        contents.sort();
        contents
    }

    /// Makes the next matching request fail. Several failures for the same kind of request happen
    /// one after the other.
    pub fn fail_next(&self, on: RequestFilter, failure: ScriptedFailure) {
        self.state().script.once(on, failure);
    }

    /// Makes every request fail, until this is called with `None`.
    pub fn fail_all(&self, failure: Option<ScriptedFailure>) {
        self.state().script.lasting = failure;
    }

    /// From now on, refuses a PATCH without name, type and TTL with code 1004, and 9021 in its
    /// chain. Cloudflare did this on 2020-01-21.
    pub fn refuse_partial_patches(&self) {
        self.state().script.whole_records_only = true;
    }

    /// From now on, there is no batch endpoint.
    pub fn refuse_batches(&self) {
        self.state().script.no_batch = true;
    }

    /// All requests so far, in the order of their arrival.
    pub fn log(&self) -> Vec<RecordedRequest> {
        self.state().log.clone()
    }

    /// All requests so far that could change something.
    pub fn writes(&self) -> Vec<RecordedRequest> {
        self.log().into_iter().filter(|seen| seen.method != Method::GET).collect()
    }

    /// Clears the log of requests.
    pub fn clear_log(&self) {
        self.state().log.clear();
    }

    /// Processes a request and returns the response.
    pub fn reply(&self, request: &Request<Bytes>) -> FakeResponse {
        let path = request.uri().path_and_query().map_or("/", |both| both.as_str());
        let path = path.strip_prefix("/client/v4").unwrap_or(path).to_owned();
        let body = String::from_utf8_lossy(request.body()).into_owned();
        let mut state = self.state();
        let token = request
            .headers()
            .get("authorization")
            .and_then(|value| value.to_str().ok())
            .unwrap_or_default();
        let token = token.trim_start_matches("Bearer ").to_owned();
        state.log.push(RecordedRequest { method: request.method().clone(), path, body, token });
        match state.script.next(request.method()) {
            Some(failure) => failure.reply(&mut state, request),
            None => FakeResponse::Answer(route::answer(&mut state, request)),
        }
    }

    fn state(&self) -> MutexGuard<'_, FakeState> {
        self.state.lock().expect("the mutex is not poisoned")
    }
}
