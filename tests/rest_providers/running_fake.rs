//! A running fake provider, and an adapter for an account there.

use crate::fake::{Fake, SECRET};
use crate::fake_request::Asked;
use crate::store::{FakeRecord, Store};
use dynflare_core::Timestamp;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_net::secret::Secret;
use dynflare_net::{Network, NetworkSettings};
use dynflare_provider::registry::{self, ProviderInfo};
use dynflare_provider::{
    Adapter, ProviderAccount, ProviderZone, RequestBudgets, RrSetAdapter, rest,
};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use std::sync::{Arc, Mutex};
use tokio::sync::{Notify, watch};

/// The zone that every fake has.
pub(crate) const ZONE: &str = "example.org";

/// How a request fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Trouble {
    /// The credentials are refused.
    ShutOut,
    /// The response has this status and an empty body.
    Status(u16),
    /// The account has sent too many requests.
    Busy,
    /// The API has an outage.
    Broken,
    /// The connection closes without a response.
    Cut,
    /// The response is an HTML page of another server.
    Garbage,
    /// There is no response.
    Silence,
    /// The response only comes after another request has tried to change something.
    SilenceUntilWrite,
}

/// Which requests fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum With {
    Everything,
    Writes,
    /// Those whose path contains this text.
    Path(&'static str),
}

impl With {
    fn includes(self, asked: &Asked, writes: bool) -> bool {
        match self {
            Self::Everything => true,
            Self::Writes => writes,
            Self::Path(part) => asked.path.contains(part),
        }
    }
}

/// The state of the fake server.
pub(crate) struct State {
    pub(crate) store: Store,
    pub(crate) trouble: Option<(With, Trouble)>,
    /// Whether wrong credentials are refused. Signatures are only valid at the time of
    /// [`open_adapter`], so a test with the real clock turns this off.
    pub(crate) checks_credentials: bool,
    /// All requests, and whether each could change something.
    pub(crate) asked: Vec<(Asked, bool)>,
    /// The A records of [`NAME`] after each request.
    pub(crate) seen: Vec<Vec<String>>,
}

pub(crate) struct RunningFake {
    pub(crate) info: &'static ProviderInfo,
    pub(crate) state: Arc<Mutex<State>>,
    pub(crate) adapter: Arc<dyn RrSetAdapter>,
    /// Notified about each request that gets no response.
    pub(crate) silent: Arc<Notify>,
    server: TestHttpServer,
}

/// The name that the test cases use.
pub(crate) const NAME: &str = "home.example.org";

impl RunningFake {
    pub(crate) async fn new(fake: &'static dyn Fake) -> Self {
        Self::filled(fake, |_| {}).await
    }

    /// Creates a fake with additional zones and records.
    pub(crate) async fn filled(fake: &'static dyn Fake, fill: impl FnOnce(&mut Store)) -> Self {
        let world = Self::behind(fake, fill, async |server| Some(server.base().to_owned())).await;
        world.expect("there is no other server")
    }

    /// Creates a fake behind another server, whose base URL the adapter uses.
    pub(crate) async fn behind(
        fake: &'static dyn Fake,
        fill: impl FnOnce(&mut Store),
        front: impl AsyncFnOnce(&TestHttpServer) -> Option<String>,
    ) -> Option<Self> {
        let info = registry::find(fake.id()).expect("a provider of this id");
        let mut store = Store::default();
        store.add_zone(ZONE);
        // Other records that no test case may change.
        store.add("other.example.org", "A", "192.0.2.200", 3600);
        store.add("xhome.example.org", "A", "192.0.2.201", 3600);
        store.add("home.example.org", "TXT", "neighbour", 3600);
        fill(&mut store);
        let state = State {
            store,
            trouble: None,
            checks_credentials: true,
            asked: Vec::new(),
            seen: Vec::new(),
        };
        let state = Arc::new(Mutex::new(state));
        let silent = Arc::new(Notify::new());
        let (shared, told) = (Arc::clone(&state), Arc::clone(&silent));
        let written = watch::Sender::new(false);
        let server = TestHttpServer::http(handler(move |request| {
            let written = written.clone();
            let (state, told) = (Arc::clone(&shared), Arc::clone(&told));
            async move {
                let asked = Asked::new(&request);
                let checks_credentials =
                    state.lock().expect("the mutex is not poisoned").checks_credentials;
                let trouble = {
                    let mut state = state.lock().expect("the mutex is not poisoned");
                    let writes = fake.writes(&asked);
                    state.asked.push((asked.clone(), writes));
                    if writes {
                        written.send_replace(true);
                    }
                    state.trouble.filter(|(with, _)| with.includes(&asked, writes)).map(|row| row.1)
                };
                if trouble == Some(Trouble::SilenceUntilWrite) {
                    written.subscribe().wait_for(|is_written| *is_written).await.expect("a sender");
                }

                match trouble {
                    Some(Trouble::ShutOut) => fake.shut_out(),
                    Some(Trouble::Status(status)) => reply(status, ""),
                    Some(Trouble::Busy) => fake.busy(),
                    Some(Trouble::Broken) => fake.broken(),
                    Some(Trouble::Cut) => panic!("this ends the connection"),
                    Some(Trouble::Garbage) => reply(200, "<html>a page of another server</html>"),
                    Some(Trouble::Silence) => {
                        told.notify_one();
                        std::future::pending().await
                    }
                    None if checks_credentials && !fake.lets_in(&asked) => fake.shut_out(),
                    None | Some(Trouble::SilenceUntilWrite) => {
                        let mut state = state.lock().expect("the mutex is not poisoned");
                        let answer = fake.answer(&mut state.store, &asked);
                        let values = state.store.values(NAME, "A");
                        state.seen.push(values);
                        answer
                    }
                }
            }
        }))
        .await;
        let fields = fake.fields().iter().map(|(key, value)| (*key, Secret::new(*value))).collect();
        let base = front(&server).await?.parse().expect("a base");
        let account = ProviderAccount { provider: info, base: Some(base), fields };
        for secret in account.secrets() {
            assert!(
                secret.expose().contains(SECRET) || secret.expose().contains("PRIVATE KEY"),
                "{}",
                info.id
            );
        }
        let adapter = open_adapter(&account);
        Some(Self { info, state, adapter, silent, server })
    }

    /// The URL of the fake.
    pub(crate) fn base(&self) -> &str {
        self.server.base()
    }

    pub(crate) fn trouble(&self, with: With, trouble: Trouble) {
        self.state.lock().expect("the mutex is not poisoned").trouble = Some((with, trouble));
    }

    pub(crate) fn at_peace(&self) {
        self.state.lock().expect("the mutex is not poisoned").trouble = None;
    }

    /// The number of requests that could change something.
    pub(crate) fn writes(&self) -> usize {
        self.state
            .lock()
            .expect("the mutex is not poisoned")
            .asked
            .iter()
            .filter(|(_, writes)| *writes)
            .count()
    }

    pub(crate) fn values(&self, name: &str, rtype: &str) -> Vec<String> {
        self.state.lock().expect("the mutex is not poisoned").store.values(name, rtype)
    }

    /// All records except those of this name and type.
    pub(crate) fn neighbours(&self, name: &str, rtype: &str) -> Vec<FakeRecord> {
        let state = self.state.lock().expect("the mutex is not poisoned");
        let others = state
            .store
            .records
            .iter()
            .filter(|record| record.name != name || record.rtype != rtype);
        others.cloned().collect()
    }

    pub(crate) fn records(&self, name: &str, rtype: &str) -> Vec<FakeRecord> {
        let state = self.state.lock().expect("the mutex is not poisoned");
        let own = state
            .store
            .records
            .iter()
            .filter(|record| record.name == name && record.rtype == rtype);
        own.cloned().collect()
    }

    pub(crate) async fn zone(&self) -> ProviderZone {
        self.adapter.find_zone(Some(&name(ZONE)), &name(NAME)).await.expect("the zone is there")
    }

    pub(crate) async fn get(&self, key: &RrSetKey) -> RrSet {
        self.adapter.get(&self.zone().await, key).await.expect("the set can be read")
    }

    /// Reads the RRset and replaces its values like the program does if no TTL is enforced.
    pub(crate) async fn change(&self, key: &RrSetKey, values: &[&str]) -> Result<(), Fault> {
        let ttl = self.get(key).await.ttl.expect("every RRset has a TTL");
        self.put(key, values, ttl).await
    }

    /// Reads the RRset and replaces it with these values.
    pub(crate) async fn put(&self, key: &RrSetKey, values: &[&str], ttl: u32) -> Result<(), Fault> {
        let zone = self
            .adapter
            .find_zone(Some(&name(ZONE)), &key.name)
            .await
            .inspect_err(keeps_secrets)?;
        let expect = self.adapter.get(&zone, key).await.inspect_err(keeps_secrets)?;
        let mut values: Vec<String> = values.iter().map(|value| (*value).to_owned()).collect();
        values.sort();
        let step = RrSetReplacement { expect, values, ttl };
        self.adapter.replace(&zone, &step).await.inspect_err(keeps_secrets)
    }
}

/// The adapter of an account, at the time that all fakes expect.
pub(crate) fn open_adapter(account: &ProviderAccount) -> Arc<dyn RrSetAdapter> {
    let network = Network::new(NetworkSettings::default());
    match rest::open(account, &network, &RequestBudgets::new(), || {
        Timestamp::from_secs(1_780_000_000)
    }) {
        Some(Adapter::RrSets(adapter)) => adapter,
        _ => panic!("{} is not a REST provider", account.provider.id),
    }
}

/// Checks that an error contains no secret.
pub(crate) fn keeps_secrets(fault: &Fault) {
    let shown = format!("{fault} {fault:?}");
    assert!(!shown.contains(SECRET), "{shown}");
}

pub(crate) fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

pub(crate) fn key(text: &str, rtype: RecordType) -> RrSetKey {
    RrSetKey { name: name(text), rtype }
}
