//! Whole rounds for the address records of several names, with a paused clock.

use crate::fake::Fake;
use crate::interrupted::{basic_round, is_success};
use crate::running_fake::{RunningFake, key};
use dynflare_core::address::DetectedAddress;
use dynflare_core::desired::{AgreedAddresses, OwnerMark, RecordTemplate};
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_engine::round::{AddressInput, ManagedRecord};
use dynflare_engine::state::StateHandle;
use dynflare_provider::{Adapter, registry};
use std::sync::Arc;

/// An IPv4 and an IPv6 address.
pub(crate) type Addresses = [&'static str; 2];

pub(crate) const OLD: Addresses = ["192.0.2.1", "2001:db8::1"];
pub(crate) const NEW: Addresses = ["192.0.2.2", "2001:db8::2"];

/// An account with its records and state. All of its rounds are those of one process.
pub(crate) struct ZoneRounds {
    pub(crate) world: RunningFake,
    pub(crate) keys: Vec<RrSetKey>,
    state: StateHandle,
}

impl ZoneRounds {
    /// Manages this number of names. The first `existing` ones have the [`OLD`] addresses.
    pub(crate) async fn new(fake: &'static dyn Fake, names: usize, existing: usize) -> Self {
        let mut types = vec![RecordType::A, RecordType::Aaaa];
        types.retain(|rtype| registry::find(fake.id()).expect("a provider").types.contains(rtype));

        let mut keys = Vec::new();
        for number in 0..names {
            keys.extend(
                types.iter().map(|rtype| key(&format!("host{number}.example.org"), *rtype)),
            );
        }

        let world = RunningFake::filled(fake, |store| {
            for key in &keys[..existing * types.len()] {
                store.add(key.name.as_str(), key.rtype.as_str(), address_of(key, OLD), 3600);
            }
        })
        .await;
        Self { world, keys, state: StateHandle::default() }
    }

    /// Runs a round, which looks up the zone if the provider can do that.
    pub(crate) async fn run(&self, addresses: Addresses) -> Vec<RecordOutcome> {
        self.events(addresses).await.into_iter().map(|event| event.outcome).collect()
    }

    /// Like [`Self::run`], with the whole events.
    pub(crate) async fn events(&self, addresses: Addresses) -> Vec<RecordEvent> {
        let mut round =
            basic_round(Adapter::RrSets(Arc::clone(&self.world.adapter)), self.state.clone());
        round.limits.allow.push("2001:db8::/32".parse().expect("a prefix"));

        let basic = round.records.remove(0);
        let [v4, v6] =
            addresses.map(|address| DetectedAddress::Address(address.parse().expect("an address")));
        for key in &self.keys {
            round.records.push(ManagedRecord {
                zone: basic.zone.clone().filter(|_| !self.world.info.capabilities.zone_lookup),
                template: RecordTemplate::new(key.clone(), OwnerMark::unnamed(), Vec::new())
                    .expect("a template"),
                addresses: AddressInput::Given(AgreedAddresses::new(v4.clone(), v6.clone())),
                ..basic.clone()
            });
        }

        Box::pin(round.run()).await.records
    }

    /// Runs a round, after which each record must have exactly its address.
    pub(crate) async fn complete(&self, addresses: Addresses) {
        let outcomes = self.run(addresses).await;
        assert!(outcomes.iter().all(is_success), "{outcomes:?}");
        self.assert_addresses(addresses);
    }

    #[track_caller]
    pub(crate) fn assert_addresses(&self, addresses: Addresses) {
        for key in &self.keys {
            let values = self.world.values(key.name.as_str(), key.rtype.as_str());
            assert_eq!(values, [address_of(key, addresses)], "{key:?}");
        }
    }

    /// The number of requests so far.
    pub(crate) fn requests(&self) -> usize {
        self.world.state.lock().expect("the mutex is not poisoned").asked.len()
    }
}

fn address_of(key: &RrSetKey, [v4, v6]: Addresses) -> &'static str {
    if key.rtype == RecordType::A { v4 } else { v6 }
}
