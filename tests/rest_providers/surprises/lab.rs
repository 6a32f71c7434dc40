//! Runs whole rounds against a fake API that deviates from its documentation. The clock is paused.

use crate::fake::{Fake, Reply, with};
use crate::fake_request::Asked;
use crate::interrupted::address_round;
use crate::running_fake::{NAME, ZONE, key};
use crate::store::{FakeRecord, Store};
use dynflare_core::Timestamp;
use dynflare_core::address::DetectedAddress;
use dynflare_core::desired::{AgreedAddresses, OwnerMark, RecordTemplate};
use dynflare_core::record::RecordType;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::event::RecordEvent;
use dynflare_engine::round::{AddressInput, Round};
use dynflare_engine::state::StateHandle;
use dynflare_net::secret::Secret;
use dynflare_net::{Network, NetworkSettings};
use dynflare_provider::{ProviderAccount, RequestBudgets, registry, rest};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use serde_json::{Value, json};
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::time::Instant;

/// The addresses of a run.
pub(super) type Addresses = [&'static str; 2];

/// How the API deviates.
#[derive(Clone, Copy)]
pub(super) enum Surprise {
    None,
    /// Lists lack a new record for this many seconds.
    LateListing(u64),
    /// Lists contain the records of [`NAME`] twice, as if they had shifted between two pages.
    DoubleListing,
    /// Every response has this text in `warnings`.
    Warning(&'static str),
    /// A write that affects such a record gets this status.
    Refusal(fn(&FakeRecord) -> bool, u16),
}

pub(super) struct Api {
    fake: &'static dyn Fake,
    pub(super) surprise: Surprise,
    pub(super) store: Store,
    /// The identifier of each created record, and when it was created.
    pub(super) created: Vec<(String, Instant)>,
}

impl Api {
    /// The response with each record of [`NAME`] twice, if it shows their identifiers.
    fn double_listing(&self, asked: &Asked) -> Option<Reply> {
        let repeated = self.store.of(ZONE, Some(NAME), None);
        let mut store = self.store.clone();
        store.records.extend(repeated.iter().copied().cloned());

        let response = self.fake.answer(&mut store, asked);
        let body = String::from_utf8_lossy(response.body());
        let has_ids = repeated.iter().any(|record| body.matches(&record.id).count() > 1);
        has_ids.then_some(response)
    }

    fn respond(&mut self, asked: &Asked) -> Reply {
        if matches!(self.surprise, Surprise::DoubleListing)
            && !self.fake.writes(asked)
            && let Some(response) = self.double_listing(asked)
        {
            return response;
        }

        let before = self.store.clone();
        let is_hidden = |record: &mut FakeRecord| {
            let Surprise::LateListing(seconds) = self.surprise else { return false };
            let is_new =
                |(id, at): &(String, Instant)| *id == record.id && at.elapsed().as_secs() < seconds;
            !self.fake.writes(asked) && self.created.iter().any(is_new)
        };
        let hidden: Vec<FakeRecord> = self.store.records.extract_if(.., is_hidden).collect();

        let response = self.fake.answer(&mut self.store, asked);
        self.store.records.extend(hidden);

        if let Surprise::Refusal(is_refused, status) = self.surprise
            && self
                .store
                .records
                .iter()
                .any(|record| is_refused(record) && !before.records.contains(record))
        {
            self.store = before;
            return reply(status, "");
        }

        for record in &self.store.records {
            if before.records.iter().all(|old| old.id != record.id) {
                self.created.push((record.id.clone(), Instant::now()));
            }
        }

        if let Surprise::Warning(text) = self.surprise {
            let mut body: Value = serde_json::from_slice(response.body()).expect("JSON");
            body["warnings"] = json!([text]);
            return with(response.status().as_u16(), &body);
        }
        response
    }
}

pub(super) struct SurpriseLab {
    api: Arc<Mutex<Api>>,
    server: TestHttpServer,
    state: SavedState,
}

impl SurpriseLab {
    pub(super) async fn new(fake: &'static dyn Fake, surprise: Surprise) -> Self {
        // The tests of easyDNS start with a paused clock.
        if fake.id() != "easydns" {
            tokio::time::pause();
        }

        let mut store = Store::default();
        store.add_zone(ZONE);
        store.add("other.example.org", "A", "192.0.2.200", 3600);
        let api = Arc::new(Mutex::new(Api { fake, surprise, store, created: Vec::new() }));

        let shared = Arc::clone(&api);
        let server = TestHttpServer::http(handler(move |request| {
            std::future::ready(
                shared.lock().expect("the mutex is not poisoned").respond(&Asked::new(&request)),
            )
        }))
        .await;
        Self { api, server, state: SavedState::default() }
    }

    pub(super) fn api(&self) -> MutexGuard<'_, Api> {
        self.api.lock().expect("the mutex is not poisoned")
    }

    pub(super) fn values(&self, name: &str, rtype: RecordType) -> Vec<String> {
        self.api().store.values(name, rtype.as_str())
    }

    /// A round of a new process.
    pub(super) fn round(&self, records: &[(&str, RecordType)], addresses: Addresses) -> Round {
        let fake = self.api().fake;
        let account = ProviderAccount {
            provider: registry::find(fake.id()).expect("a provider"),
            base: Some(self.server.base().parse().expect("a base")),
            fields: fake.fields().iter().map(|(key, value)| (*key, Secret::new(*value))).collect(),
        };
        let network = Network::new(NetworkSettings::default());
        let adapter = rest::open(&account, &network, &RequestBudgets::new(), || {
            Timestamp::from_secs(1_780_000_000)
        });

        let state = StateHandle::new(self.state.clone(), None);
        let mut round = address_round(adapter.expect("a REST provider"), state);
        round.limits.allow.push("2001:db8::/32".parse().expect("a prefix"));

        let [ipv4, ipv6] =
            addresses.map(|text| DetectedAddress::Address(text.parse().expect("an address")));
        let model = round.records.remove(0);
        for (name, rtype) in records {
            let mut record = model.clone();
            record.template =
                RecordTemplate::new(key(name, *rtype), OwnerMark::unnamed(), Vec::new())
                    .expect("a template");
            record.addresses =
                AddressInput::Given(AgreedAddresses::new(ipv4.clone(), ipv6.clone()));
            round.records.push(record);
        }
        round
    }

    /// Runs a round, and keeps its state for the next one. The events are in the order of the
    /// records.
    pub(super) async fn run(
        &mut self,
        records: &[(&str, RecordType)],
        addresses: Addresses,
    ) -> Vec<RecordEvent> {
        let round = self.round(records, addresses);
        let state = round.state.clone();

        let events = Box::pin(round.run()).await.records;
        self.state = state.lock().clone();
        events
    }
}
