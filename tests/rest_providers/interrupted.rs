//! Fails each request of an update in turn, in whole rounds. No round may report a success before
//! the name servers would return exactly the desired records, and the next process must reach them
//! with the state that was saved.

mod providers;

use crate::fake::{Fake, Reply};
use crate::overload::is_typical;
use crate::running_fake::{NAME, ZONE, key, name};
use dynflare_core::Timestamp;
use dynflare_core::address::DetectedAddress;
use dynflare_core::decision::safety::SafetyLimits;
use dynflare_core::desired::record_policy::{CleanupPolicy, FamilyRequirement, RecordPolicy};
use dynflare_core::desired::{AgreedAddresses, OwnerMark, RecordTemplate};
use dynflare_core::plan::KnownValues;
use dynflare_core::quorum::uplink::UplinkSelection;
use dynflare_core::quorum::{QuorumRules, VotingRule};
use dynflare_core::record::{AccountRrSetKey, RecordType};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::event::{OutcomeSeverity, RecordOutcome};
use dynflare_engine::round::{
    AddressInput, AdmissionInput, DetectionSetup, Interrupt, ManagedRecord, ReviewSetup, Round,
    RoundMode, UnsavedFailures, VoteScope,
};
use dynflare_engine::state::{StateHandle, StateStore};
use dynflare_engine::state_file;
use dynflare_net::{BoxFuture, Network, NetworkSettings};
use dynflare_provider::{Adapter, registry};
use dynflare_source::AddressFilters;
use dynflare_testkit::cloudflare::FakeCloudflare;
use dynflare_testkit::http_server::{TestHttpServer, handler, loopback};
use dynflare_testkit::length::is_long_run;
use hyper::Request;
use hyper::body::Bytes;
use providers::{NEIGHBOUR, NameServer, Provider, RestFake, sorted};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::sync::Notify;

const OLD: &str = "192.0.2.1";
const NEW: &str = "192.0.2.2";
const NOW: Timestamp = Timestamp::from_secs(1_780_000_000);

/// The record before the update.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Origin {
    Missing,
    /// A record set without values, which only the fake of Azure supports.
    EmptySet,
    User,
    Dynflare,
}

#[derive(Clone, Copy, Debug)]
struct Update {
    name: &'static str,
    origin: Origin,
    /// `None` deletes the record.
    address: Option<&'static str>,
}

const UPDATES: [Update; 6] = [
    Update { name: NAME, origin: Origin::User, address: Some(NEW) },
    Update { name: NAME, origin: Origin::Dynflare, address: Some(NEW) },
    Update { name: NAME, origin: Origin::Dynflare, address: None },
    Update { name: NAME, origin: Origin::Missing, address: Some(NEW) },
    Update { name: ZONE, origin: Origin::User, address: Some(NEW) },
    Update { name: "*.example.org", origin: Origin::Dynflare, address: Some(NEW) },
];

/// How a request fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Failure {
    Refused,
    RateLimited,
    /// This request and all later writes get a server error.
    Outage,
    /// It is processed, but the connection closes without a response.
    Unanswered,
    KilledBefore,
    KilledAfter,
}

const FAILURES: [Failure; 6] = [
    Failure::Refused,
    Failure::RateLimited,
    Failure::Outage,
    Failure::Unanswered,
    Failure::KilledBefore,
    Failure::KilledAfter,
];

struct Server {
    provider: Box<dyn Provider>,
    /// The position of the request that fails.
    failure: Option<(usize, Failure)>,
    /// Whether each request of this run was a write.
    requests: Vec<bool>,
}

impl Server {
    /// The response, or the failure that prevents one.
    fn respond(&mut self, request: &Request<Bytes>) -> Result<Reply, Failure> {
        let (position, is_write) = (self.requests.len(), self.provider.is_write(request));
        self.requests.push(is_write);
        let failure = self.failure.filter(|(first, failure)| {
            position == *first || (*failure == Failure::Outage && is_write && position > *first)
        });
        match failure.map(|(_, failure)| failure) {
            None => Ok(self.provider.process(request)),
            Some(Failure::KilledBefore) => Err(Failure::KilledBefore),
            Some(failure @ (Failure::Unanswered | Failure::KilledAfter)) => {
                self.provider.process(request);
                Err(failure)
            }
            Some(Failure::RateLimited) => {
                let mut response = self.provider.error(request, Failure::RateLimited);
                // Longer than any run waits.
                response.headers_mut().insert("retry-after", 3600.into());
                Ok(response)
            }
            Some(failure) => Ok(self.provider.error(request, failure)),
        }
    }
}

/// The state as the next process reads it.
#[derive(Default)]
struct Disk(Mutex<String>);

impl StateStore for Disk {
    fn save(&self, state: SavedState) -> BoxFuture<'_, ()> {
        *self.0.lock().expect("the mutex is not poisoned") = state_file::to_text(&state);
        Box::pin(std::future::ready(()))
    }
}

struct InterruptedHost {
    server: Arc<Mutex<Server>>,
    http: TestHttpServer,
    kill: Arc<Notify>,
    disk: Arc<Disk>,
}

impl InterruptedHost {
    async fn new(provider: impl Provider) -> Self {
        let server = Server { provider: Box::new(provider), failure: None, requests: Vec::new() };
        let (server, kill) = (Arc::new(Mutex::new(server)), Arc::new(Notify::new()));
        let shared = (Arc::clone(&server), Arc::clone(&kill));
        let handler = handler(move |request| {
            let response = shared.0.lock().expect("the mutex is not poisoned").respond(&request);
            let kill = Arc::clone(&shared.1);
            async move {
                match response {
                    Ok(response) => response,
                    // This closes the connection without printing a message.
                    Err(Failure::Unanswered) => std::panic::resume_unwind(Box::new(())),
                    Err(_) => {
                        kill.notify_one();
                        std::future::pending().await
                    }
                }
            }
        });
        let listener = loopback().await;
        let http =
            server.lock().expect("the mutex is not poisoned").provider.serve(listener, handler);
        Self { server, http, kill, disk: Arc::default() }
    }

    async fn with_fake(fake: &'static dyn Fake) -> Self {
        Self::new(RestFake::new(fake)).await
    }

    fn server(&self) -> MutexGuard<'_, Server> {
        self.server.lock().expect("the mutex is not poisoned")
    }

    fn saved_state(&self) -> SavedState {
        state_file::from_text(&self.disk.0.lock().expect("the mutex is not poisoned"))
            .expect("a state")
    }

    async fn reset(&self, update: Update) {
        self.server().provider.reset(update);
        let mut state = SavedState::default();
        if update.origin == Origin::Dynflare {
            let created = KnownValues::new(vec![OLD.to_owned()], vec![OLD.to_owned()]);
            state.note_known(&record_key(update), &created, NOW);
        }
        self.disk.save(state).await;
    }

    /// Runs a round like a new process. `None` if it is killed.
    async fn run(
        &self,
        update: Update,
        mode: RoundMode,
        failure: Option<(usize, Failure)>,
    ) -> Option<RecordOutcome> {
        let network = Network::new(NetworkSettings::default());
        let adapter = {
            let mut server = self.server();
            (server.failure, server.requests) = (failure, Vec::new());
            server.provider.open(&self.http, &network)
        };
        let state = StateHandle::new(self.saved_state(), None).with_store(self.disk.clone());
        let round = Round { mode, ..round(update, adapter, network, state.clone()) };
        let outcome = tokio::select! {
            mut outcome = Box::pin(round.run()) => outcome.records.pop()?.outcome,
            () = self.kill.notified() => return None,
        };
        state.save().await;
        Some(outcome)
    }

    /// Checks that the name servers return exactly the desired records.
    #[track_caller]
    fn assert_published(&self, update: Update, case: &str) {
        let desired =
            update.address.map(|address| (update.name, address)).into_iter().chain([NEIGHBOUR]);
        let desired = sorted(desired.map(|(name, value)| (name.to_owned(), value.to_owned())));
        let published = self.server().provider.published();
        assert_eq!(published, desired, "{case}");
    }

    /// Runs a round without a failure, which must reach the desired records.
    async fn complete(&self, update: Update, case: &str) -> RecordOutcome {
        let outcome = self.run(update, RoundMode::Apply, None).await.expect("the round ends");
        assert!(is_success(&outcome), "{case}: {outcome:?}");
        self.assert_published(update, case);
        outcome
    }

    async fn fail_each_request(&self, update: Update) {
        self.reset(update).await;
        self.complete(update, &format!("{update:?}")).await;
        let requests = self.server().requests.clone();
        // A read has no effect, so each one only fails in one way.
        let mut read_failures =
            FAILURES.into_iter().cycle().skip(update.name.len() + update.origin as usize);
        for (position, is_write) in requests.into_iter().enumerate() {
            let failures = if is_write {
                FAILURES.to_vec()
            } else {
                read_failures.next().into_iter().collect()
            };
            for failure in failures {
                self.reset(update).await;
                let outcome = self.run(update, RoundMode::Apply, Some((position, failure))).await;
                let case = format!("{update:?}, request {position} {failure:?}, {outcome:?}");
                if outcome.as_ref().is_some_and(is_success) {
                    self.assert_published(update, &case);
                    continue;
                }
                let has_address =
                    self.server().provider.published().iter().any(|(name, _)| name == update.name);
                assert!(
                    has_address || update.origin == Origin::Missing || update.address.is_none(),
                    "{case}"
                );
                self.complete(update, &format!("the round after {case}")).await;
                let created = self.saved_state().known_values(&record_key(update)).created;
                assert!(
                    update.origin != Origin::User || created.is_empty(),
                    "it could be deleted: {case}"
                );
            }
        }
    }
}

pub(crate) fn find_fake(id: &str) -> &'static dyn Fake {
    crate::fakes::all().into_iter().find(|fake| fake.id() == id).expect("a fake")
}

pub(crate) fn is_success(outcome: &RecordOutcome) -> bool {
    matches!(outcome.severity(), OutcomeSeverity::UpToDate | OutcomeSeverity::Updated)
}

fn record_key(update: Update) -> AccountRrSetKey {
    AccountRrSetKey { account: "account".to_owned(), key: key(update.name, RecordType::A) }
}

/// A round that creates one record, for other tests to adapt.
pub(crate) fn basic_round(adapter: Adapter, state: StateHandle) -> Round {
    round(UPDATES[3], adapter, Network::new(NetworkSettings::default()), state)
}

/// A round that gives an A record a new address.
pub(crate) fn address_round(adapter: Adapter, state: StateHandle) -> Round {
    round(UPDATES[0], adapter, Network::new(NetworkSettings::default()), state)
}

fn round(update: Update, adapter: Adapter, network: Network, state: StateHandle) -> Round {
    let AccountRrSetKey { account, key } = record_key(update);
    let detected = |address: &str| DetectedAddress::Address(address.parse().expect("an address"));
    let address = update.address.map_or(DetectedAddress::NoAddress, detected);
    let record = ManagedRecord {
        account: account.clone(),
        zone: Some(name(ZONE)),
        zone_id: None,
        template: RecordTemplate::new(key, OwnerMark::unnamed(), Vec::new()).expect("a template"),
        text: None,
        family_requirement: FamilyRequirement::Required,
        uplink_selection: UplinkSelection::Default,
        provider_uplink: None,
        addresses: AddressInput::Given(AgreedAddresses::new(address, DetectedAddress::NoAddress)),
        up_to_date_rrset: None,
        is_compared_with_dns: false,
        has_automatic_types: false,
        policy: RecordPolicy {
            on_no_address: CleanupPolicy::Delete,
            grace: Duration::ZERO,
            ..RecordPolicy::default()
        },
    };
    let detection = DetectionSetup {
        sources: Vec::new().into(),
        rules: QuorumRules::new(None, None, VotingRule::Majority).expect("rules"),
        filters: AddressFilters::default(),
        network,
        uplinks: BTreeMap::new(),
        seed: 1,
        scope: VoteScope::Panel,
        review: ReviewSetup::default(),
    };
    Round {
        records: vec![record],
        accounts: Arc::new([(account, adapter)].into()),
        credential_sources: Arc::default(),
        detection,
        limits: SafetyLimits {
            allow: vec!["192.0.2.0/24".parse().expect("a prefix")],
            ..SafetyLimits::default()
        },
        state,
        now: NOW,
        mode: RoundMode::Apply,
        interrupt: Interrupt::default(),
        dns: None,
        is_forced: false,
        failures: UnsavedFailures::default(),
        regular_check: None,
        admission: AdmissionInput::default(),
        listed_records: Arc::default(),
    }
}

pub(crate) async fn completes_an_update_after_each_failed_request(fake: &'static dyn Fake) {
    let lab = InterruptedHost::with_fake(fake).await;
    let capabilities = registry::find(fake.id()).expect("a provider").capabilities;
    for update in UPDATES {
        let is_supported = (update.name != ZONE || capabilities.apex)
            && (!update.name.starts_with('*') || capabilities.wildcard);
        if is_supported && (update.name == NAME || is_typical(fake) || is_long_run()) {
            lab.fail_each_request(update).await;
        }
    }
}

#[dynflare_testkit::test]
async fn cloudflare_completes_an_update_after_each_failed_request() {
    let lab = InterruptedHost::new(FakeCloudflare::new()).await;
    for update in UPDATES {
        lab.fail_each_request(update).await;
    }
}

#[dynflare_testkit::test]
async fn azure_fills_an_empty_set_after_each_failed_request() {
    let lab = InterruptedHost::with_fake(find_fake("azure")).await;
    lab.fail_each_request(Update { name: NAME, origin: Origin::EmptySet, address: Some(NEW) })
        .await;
}

#[dynflare_testkit::test]
#[ignore = "needs Knot"]
async fn rfc2136_completes_an_update_after_each_failed_request() {
    let Some(server) = NameServer::start() else { return };
    let lab = InterruptedHost::new(server).await;
    for update in UPDATES {
        lab.fail_each_request(update).await;
    }
}

/// A lab whose last round has failed at the last request of this update.
async fn after_failed_last_request(
    id: &str,
    update: Update,
    failure: Failure,
) -> (InterruptedHost, Option<RecordOutcome>) {
    let lab = InterruptedHost::with_fake(find_fake(id)).await;
    lab.reset(update).await;
    lab.complete(update, id).await;
    let last = lab.server().requests.len() - 1;
    lab.reset(update).await;
    let outcome = lab.run(update, RoundMode::Apply, Some((last, failure))).await;
    (lab, outcome)
}

#[track_caller]
fn assert_replaced(outcome: &RecordOutcome) {
    let (RecordOutcome::Changed(_, effect) | RecordOutcome::Pending(_, effect)) = outcome else {
        panic!("{outcome:?}")
    };
    assert_eq!([&effect.removed, &effect.added], [&[OLD], &[NEW]]);
}

#[dynflare_testkit::test]
async fn a_change_is_only_reported_when_the_zone_is_published() {
    let update = UPDATES[1];
    let (lab, outcome) = after_failed_last_request("ovh", update, Failure::Refused).await;
    let Some(RecordOutcome::Failed(fault, _)) = outcome else { panic!("{outcome:?}") };
    assert!(
        fault.what.starts_with("the record is saved, but publishing the zone failed: "),
        "{fault}"
    );
    assert_eq!(lab.saved_state().changes(&record_key(update)), []);
    let planned = lab.run(update, RoundMode::Plan, None).await.expect("the round ends");
    assert_replaced(&planned);
    assert!(!lab.server().requests.contains(&true), "a plan publishes nothing");
    assert_replaced(&lab.complete(update, "the next round").await);
    assert_eq!(lab.saved_state().known_values(&record_key(update)).created, [NEW]);
    assert_eq!(lab.complete(update, "a later round").await.as_str(), "unchanged");
    assert!(!lab.server().requests.contains(&true), "the zone is not published again");
}

#[dynflare_testkit::test]
async fn a_replacement_in_two_requests_is_completed_with_any_address() {
    for update in &UPDATES[..2] {
        for address in [NEW, OLD, "192.0.2.3"] {
            let (lab, _) = after_failed_last_request("dreamhost", *update, Failure::Outage).await;
            assert_eq!(lab.server().provider.published().len(), 3, "both addresses exist");
            let outcome = lab.complete(Update { address: Some(address), ..*update }, address).await;
            if address == NEW {
                assert_replaced(&outcome);
            }
        }
    }
}
