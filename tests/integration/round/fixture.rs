//! Scripted adapters and sources, and rounds that use them.

use async_trait::async_trait;
use dynflare_core::Timestamp;
use dynflare_core::address::{Family, Prefix};
use dynflare_core::decision::safety::SafetyLimits;
use dynflare_core::desired::record_policy::{FamilyRequirement, RecordPolicy};
use dynflare_core::desired::{DesiredRrSet, OwnerMark, RecordTemplate};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::{RecordChange, RrSetReplacement};
use dynflare_core::quorum::uplink::UplinkSelection;
use dynflare_core::quorum::{Opinion, QuorumRules, VotingRule};
use dynflare_core::record::{
    AccountRrSetKey, Record, RecordAttributes, RecordType, RrSet, RrSetKey,
};
use dynflare_core::saved_state::SavedState;
use dynflare_daemon::{LateResultSender, run_with_late_results};
use dynflare_engine::confirm::Confirmer;
use dynflare_engine::detection::DetectionReport;
use dynflare_engine::event::RecordEvent;
use dynflare_engine::round::{
    AddressInput, AdmissionInput, DetectionSetup, DnsAccess, Interrupt, ManagedRecord, ReviewSetup,
    Round, RoundMode, UnsavedFailures, Uplink, VoteScope,
};
use dynflare_engine::state::{StateHandle, StateStore};
use dynflare_net::{Network, NetworkSettings, SocketBinding};
use dynflare_provider::cloudflare;
use dynflare_provider::registry::ProviderInfo;
use dynflare_provider::{
    Adapter, ProviderZone, PushAdapter, RecordAdapter, RecordFilter, RrSetAdapter,
};
use dynflare_report::event::RecordOutcome;
use dynflare_source::{AddressFilters, Engine, Source, SourceError, SourceQuestion};
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

pub(crate) fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

pub(crate) fn key(text: &str, rtype: RecordType) -> RrSetKey {
    RrSetKey { name: name(text), rtype }
}

/// What an adapter does with a write request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Write {
    /// It applies all changes.
    Done,
    /// It applies all changes and then panics.
    DonePanic,
    /// It panics without applying a change.
    Panic,
    /// It applies no change and returns no result.
    Forgotten,
    /// It applies only the first change and reports an unknown result.
    FirstUnclear,
    /// It refuses the request.
    Denied,
    /// It applies all changes after a minute.
    Late,
}

impl Write {
    async fn begin(self) {
        if self == Self::Late {
            sleep(Duration::from_secs(60)).await;
        }
    }
}

/// The records of an account and the behaviours of its adapter for consecutive writes. The last
/// behaviour repeats.
#[derive(Default)]
pub(crate) struct Held {
    pub(crate) records: Vec<Record>,
    pub(crate) sets: BTreeMap<RrSetKey, RrSet>,
    pub(crate) writes: BTreeMap<String, Vec<Write>>,
    pub(crate) lists_that_panic: Vec<String>,
    pub(crate) written: usize,
    /// The names for which a round asked whether they are aliases.
    pub(crate) examined: Vec<DomainName>,
}

#[derive(Clone, Default)]
pub(crate) struct Account(pub(crate) Arc<Mutex<Held>>);

impl Account {
    /// Sets the behaviour of writes to a zone, or to the RRsets of a name.
    pub(crate) fn writing(&self, what: &str, behaviour: &[Write]) {
        self.held().writes.insert(what.to_owned(), behaviour.to_vec());
    }

    pub(crate) fn record(&self, at: &str, content: &str) {
        let id = format!("id{}", self.held().records.len());
        let attributes = RecordAttributes {
            comment: Some("dynflare".to_owned()),
            ..RecordAttributes::default()
        };
        let record =
            Record { id, key: key(at, RecordType::A), content: content.to_owned(), attributes };
        self.held().records.push(record);
    }

    pub(crate) fn contents(&self, at: &str) -> Vec<String> {
        let held = self.held();
        let records = held.records.iter().filter(|record| record.key.name == name(at));
        let mut contents: Vec<String> = records.map(|record| record.content.clone()).collect();
        contents.sort();
        contents
    }

    pub(crate) fn held(&self) -> MutexGuard<'_, Held> {
        self.0.lock()
    }

    fn behaviour(&self, what: &str) -> Write {
        let mut held = self.held();
        held.written += 1;
        match held.writes.get_mut(what) {
            None => Write::Done,
            Some(list) if list.len() > 1 => list.remove(0),
            Some(list) => list[0],
        }
    }

    fn take(&self, change: &RecordChange) {
        let mut held = self.held();
        match change {
            RecordChange::Update { record, content, .. } => {
                let found = held
                    .records
                    .iter_mut()
                    .find(|other| other.id == record.id)
                    .expect("the record exists");
                if let Some(content) = content {
                    found.content.clone_from(content);
                }
            }
            RecordChange::Create { key, content, attributes } => {
                let id = format!("id{}", held.records.len());
                let (key, content, attributes) = (key.clone(), content.clone(), attributes.clone());
                held.records.push(Record { id, key, content, attributes });
            }
            RecordChange::Delete { record } => held.records.retain(|other| other.id != record.id),
        }
    }
}

/// The zone consists of the last two labels.
fn zone_of(at: &DomainName) -> ProviderZone {
    let labels: Vec<&str> = at.labels().collect();
    let zone = name(&labels[labels.len() - 2..].join("."));
    ProviderZone { id: zone.to_string(), name: zone }
}

#[async_trait]
impl RecordAdapter for Account {
    fn info(&self) -> &'static ProviderInfo {
        &cloudflare::INFO
    }

    async fn preconnect(&self) {}

    async fn find_zone(
        &self,
        _: Option<&DomainName>,
        at: &DomainName,
    ) -> Result<ProviderZone, Fault> {
        Ok(zone_of(at))
    }

    async fn list_records(
        &self,
        zone: &ProviderZone,
        scope: RecordFilter<'_>,
    ) -> Result<Vec<Record>, Fault> {
        assert!(
            !self.held().lists_that_panic.contains(&zone.id),
            "planted in the list of {}",
            zone.id
        );

        let mut records = self.held().records.clone();
        if let RecordFilter::Keys(keys) = scope {
            records.retain(|record| keys.contains(&record.key));
        }
        Ok(records)
    }

    async fn apply(&self, zone: &ProviderZone, changes: &[RecordChange]) -> Vec<Result<(), Fault>> {
        let behaviour = self.behaviour(&zone.id);
        behaviour.begin().await;
        let unclear = || Err(Fault::new(FaultClass::Unconfirmed, "the line was cut"));
        match behaviour {
            Write::Done | Write::DonePanic | Write::Late => {
                for change in changes {
                    self.take(change);
                }
            }
            Write::FirstUnclear => self.take(&changes[0]),
            Write::Panic | Write::Forgotten | Write::Denied => {}
        }
        match behaviour {
            Write::Done | Write::Late => changes.iter().map(|_| Ok(())).collect(),
            Write::DonePanic | Write::Panic => panic!("planted in the writing to {}", zone.id),
            Write::Forgotten => Vec::new(),
            Write::FirstUnclear => changes.iter().map(|_| unclear()).collect(),
            Write::Denied => {
                changes.iter().map(|_| Err(Fault::new(FaultClass::Denied, "refused"))).collect()
            }
        }
    }
}

#[async_trait]
impl RrSetAdapter for Account {
    async fn find_zone(
        &self,
        _: Option<&DomainName>,
        at: &DomainName,
    ) -> Result<ProviderZone, Fault> {
        Ok(zone_of(at))
    }

    async fn get(&self, _: &ProviderZone, key: &RrSetKey) -> Result<RrSet, Fault> {
        let empty = || RrSet { key: key.clone(), ttl: None, values: Vec::new() };
        Ok(self.held().sets.get(key).cloned().unwrap_or_else(empty))
    }

    async fn find_alias(&self, _: &ProviderZone, at: &DomainName) -> Option<String> {
        let mut held = self.held();
        held.examined.push(at.clone());
        let alias = held.sets.get(&RrSetKey { name: at.clone(), rtype: RecordType::Cname });
        alias.and_then(|alias| alias.values.first().cloned())
    }

    fn has_public_zones(&self) -> bool {
        true
    }

    async fn replace(&self, _: &ProviderZone, step: &RrSetReplacement) -> Result<(), Fault> {
        let key = &step.expect.key;
        let behaviour = self.behaviour(key.name.as_str());
        behaviour.begin().await;
        if matches!(behaviour, Write::Done | Write::DonePanic | Write::Late) {
            let set = RrSet { key: key.clone(), ttl: Some(step.ttl), values: step.values.clone() };
            self.held().sets.insert(key.clone(), set);
        }
        match behaviour {
            Write::Done | Write::Late => Ok(()),
            Write::DonePanic | Write::Panic => panic!("planted in the writing of {key}"),
            Write::Forgotten | Write::FirstUnclear => {
                Err(Fault::new(FaultClass::Unconfirmed, "cut"))
            }
            Write::Denied => Err(Fault::new(FaultClass::Denied, "refused")),
        }
    }
}

/// What a source answers for a family.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Says {
    Address(&'static str),
    /// This address, after a delay of one second.
    Late(&'static str),
    /// Two addresses.
    Both(&'static str, &'static str),
    /// This address, from a server at the second one.
    FromServer(&'static str, &'static str),
    NoAddress,
    NoRoute,
    Nothing,
    /// The source does not support this family.
    Unasked,
}

#[derive(Debug)]
struct Scripted {
    v4: Says,
    v6: Says,
    /// The answers over the uplinks, indexed by their marks.
    uplinks: Vec<Says>,
}

#[async_trait]
impl Engine for Scripted {
    fn kind(&self) -> &'static str {
        "scripted"
    }

    fn supports_family(&self, family: Family) -> bool {
        let says = match family {
            Family::V4 => self.v4,
            Family::V6 => self.v6,
        };
        !matches!(says, Says::Unasked)
    }

    fn is_remote(&self) -> bool {
        true
    }

    async fn ask(&self, question: SourceQuestion<'_>) -> Result<Opinion, SourceError> {
        let says = match (question.route.binding.mark, question.family) {
            (Some(mark), _) => self.uplinks[usize::try_from(mark).expect("small")],
            (None, Family::V4) => self.v4,
            (None, Family::V6) => self.v6,
        };
        match says {
            Says::Address(text) => Ok(Opinion::Address(text.parse().expect("an address"))),
            Says::Late(text) => {
                tokio::time::sleep(Duration::from_secs(1)).await;
                Ok(Opinion::Address(text.parse().expect("an address")))
            }
            Says::Both(text, other) => {
                question.details.lock().additional_addresses =
                    vec![other.parse().expect("an address")];
                Ok(Opinion::Address(text.parse().expect("an address")))
            }
            Says::FromServer(text, server) => {
                question.network.note_connection(
                    std::net::SocketAddr::new(server.parse().expect("an address"), 443),
                    None,
                );
                Ok(Opinion::Address(text.parse().expect("an address")))
            }
            Says::NoAddress => Ok(Opinion::NoAddress),
            Says::NoRoute => {
                let fault = Fault::new(FaultClass::Unavailable, "this machine has no way out");
                Err(SourceError { fault, no_route: true })
            }
            Says::Nothing | Says::Unasked => pending().await,
        }
    }
}

/// The number of sources, each with its own operator, if records follow uplinks.
pub(crate) const VOICES: usize = 3;

/// A round for `A` or `AAAA` records of one account.
pub(crate) struct Play {
    pub(crate) account: Account,
    pub(crate) v4: Says,
    pub(crate) v6: Says,
    /// The uplinks in the order of preference, with the answers of the [`VOICES`] sources over
    /// each.
    pub(crate) uplinks: Vec<(&'static str, [Says; VOICES])>,
    pub(crate) addresses: AddressInput,
    pub(crate) interrupt: Interrupt,
    pub(crate) need: FamilyRequirement,
    pub(crate) mode: RoundMode,
    pub(crate) memory: SavedState,
    pub(crate) conditions: RecordPolicy,
    pub(crate) now: Timestamp,
    pub(crate) keeper: Option<Arc<dyn StateStore>>,
    pub(crate) late: Option<LateResultSender>,
    /// The values that the records had at the last check, if known.
    pub(crate) settled: Vec<DesiredRrSet>,
    /// The record type whose provider is contacted over another uplink.
    pub(crate) by_uplink: Option<RecordType>,
    /// Asks the name servers of the records.
    pub(crate) name_servers: Option<Confirmer>,
    /// The records with `confirm=false`.
    pub(crate) not_compared: Vec<RrSetKey>,
    pub(crate) is_forced: bool,
    /// The zone that the records name.
    pub(crate) zone: Option<DomainName>,
    pub(crate) review: ReviewSetup,
}

impl Play {
    pub(crate) fn new(account: &Account) -> Self {
        Self {
            account: account.clone(),
            v4: Says::Address("203.0.113.7"),
            v6: Says::Address("2001:db8::7"),
            uplinks: Vec::new(),
            addresses: AddressInput::Pool,
            interrupt: Interrupt::default(),
            need: FamilyRequirement::Required,
            mode: RoundMode::Apply,
            memory: SavedState::default(),
            conditions: RecordPolicy::default(),
            now: Timestamp::from_secs(1_000_000),
            keeper: None,
            late: None,
            settled: Vec::new(),
            by_uplink: None,
            name_servers: None,
            not_compared: Vec::new(),
            is_forced: false,
            zone: None,
            review: ReviewSetup::default(),
        }
    }

    pub(crate) async fn records(self, keys: &[RrSetKey]) -> FinishedRound {
        let adapter = Adapter::Records(Arc::new(self.account.clone()));
        self.run(keys, [adapter].into()).await
    }

    pub(crate) async fn sets(self, keys: &[RrSetKey]) -> FinishedRound {
        let adapter = Adapter::RrSets(Arc::new(self.account.clone()));
        self.run(keys, [adapter].into()).await
    }

    pub(crate) async fn pushes(
        self,
        keys: &[RrSetKey],
        adapter: impl PushAdapter + Clone + 'static,
    ) -> FinishedRound {
        let adapter = || Adapter::Push(Arc::new(adapter.clone()));
        self.run(keys, [adapter(), adapter()].into()).await
    }

    /// The saved state's key for a name and type in this account.
    pub(crate) fn place(key: &RrSetKey) -> AccountRrSetKey {
        AccountRrSetKey { account: "account".to_owned(), key: key.clone() }
    }

    /// The uplinks that the records follow.
    pub(crate) fn ways(&self) -> UplinkSelection {
        let names: Vec<Arc<str>> = self.uplinks.iter().map(|(name, _)| Arc::from(*name)).collect();
        if names.is_empty() { UplinkSelection::Default } else { UplinkSelection::InTurn(names) }
    }

    fn detecting(&self, allow: &[Prefix]) -> DetectionSetup {
        let voice = |place: usize| {
            let uplinks = self.uplinks.iter().map(|(_, said)| said[place]).collect();
            Source::new(format!("scripted{place}"), Scripted { v4: self.v4, v6: self.v6, uplinks })
        };
        let voices = if self.uplinks.is_empty() { 1 } else { VOICES };
        let uplink = |(mark, (name, _)): (u32, &(&str, _))| {
            let way = SocketBinding { mark: Some(mark), ..SocketBinding::default() };
            (Arc::from(*name), Uplink { binding: way, hold_down: Duration::from_secs(300) })
        };
        DetectionSetup {
            sources: (0..voices).map(voice).collect(),
            rules: QuorumRules::new(Some(voices), None, VotingRule::Majority).expect("rules"),
            filters: AddressFilters { allow: allow.to_vec(), deny: Vec::new() },
            network: Network::new(NetworkSettings::default()),
            uplinks: (0..).zip(&self.uplinks).map(uplink).collect(),
            seed: 1,
            scope: VoteScope::Panel,
            review: self.review.clone(),
        }
    }

    /// Runs the round with one adapter for the default route, and optionally a second one for the
    /// uplink.
    pub(crate) async fn run(self, keys: &[RrSetKey], adapters: Vec<Adapter>) -> FinishedRound {
        let wanted = |key: &RrSetKey| ManagedRecord {
            account: "account".to_owned(),
            zone: self.zone.clone(),
            zone_id: None,
            template: RecordTemplate::new(key.clone(), OwnerMark::unnamed(), Vec::new())
                .expect("a wish"),
            family_requirement: self.need,
            uplink_selection: self.ways(),
            provider_uplink: (self.by_uplink == Some(key.rtype)).then(|| "fibre".into()),
            text: None,
            up_to_date_rrset: self.settled.iter().find(|desired| desired.key == *key).cloned(),
            addresses: self.addresses.clone(),
            policy: self.conditions,
            is_compared_with_dns: !self.not_compared.contains(key),
            has_automatic_types: false,
        };
        let allow = ["203.0.113.0/24", "198.51.100.0/24", "2001:db8::/32"];
        let allow = allow.map(|block| block.parse().expect("a prefix")).to_vec();
        let detecting = self.detecting(&allow);
        let records = keys.iter().map(wanted).collect();
        let mut state = StateHandle::new(self.memory, None);
        if let Some(keeper) = self.keeper {
            state = state.with_store(keeper);
        }
        let round = Round {
            records,
            accounts: Arc::new(
                ["account", "account by fibre"]
                    .map(str::to_owned)
                    .into_iter()
                    .zip(adapters)
                    .collect(),
            ),
            credential_sources: Arc::default(),
            detection: detecting,
            limits: SafetyLimits { allow, ..SafetyLimits::default() },
            state: state.clone(),
            now: self.now,
            mode: self.mode,
            interrupt: self.interrupt,
            dns: self.name_servers.map(|servers| DnsAccess {
                name_servers: Arc::new(servers),
                views: BTreeMap::new(),
            }),
            is_forced: self.is_forced,
            failures: UnsavedFailures::default(),
            regular_check: None,
            admission: AdmissionInput::default(),
            listed_records: Arc::default(),
        };
        let outcome = match self.late {
            Some(sender) => run_with_late_results(round, sender).await,
            None => round.run().await,
        };
        let saved_state = state.lock().clone();
        FinishedRound { records: outcome.records, detections: outcome.detections, saved_state }
    }
}

/// The outcome of a round, and the state at its end.
pub(crate) struct FinishedRound {
    pub(crate) records: Vec<RecordEvent>,
    pub(crate) detections: Vec<Arc<DetectionReport>>,
    pub(crate) saved_state: SavedState,
}

/// The names of the outcomes, in the order of the records.
pub(crate) fn outcomes(finished: &FinishedRound) -> Vec<&'static str> {
    finished.records.iter().map(|record| RecordOutcome::as_str(&record.outcome)).collect()
}
