//! The interface between the update endpoint and the code that writes records.
//!
//! When a [`HostnameUpdate`] is created, the account is authenticated and has the necessary
//! permissions, and all addresses can be published. The [`UpdateHandler`] is responsible for
//! everything else: zones, plans, safety checks, batches, providers, saved state and retries.

use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_net::BoxFuture;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::Arc;
use std::time::Duration;

/// The requested state of one address family of a name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DesiredAddress<A> {
    /// Keep the current addresses.
    #[default]
    Keep,
    /// Replace all addresses with this one.
    Address(A),
    /// Remove the addresses.
    Offline,
}

/// The account that requested an update, with its credentials at that time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UpdateAccountIdentity {
    /// The name in the configuration.
    pub account: Arc<str>,
    /// A digest of the credentials. If they have changed since, the account may have a new owner.
    pub credentials: u64,
}

/// An update of one name. At least one family is not [`DesiredAddress::Keep`].
#[derive(Clone, Debug)]
pub struct HostnameUpdate {
    /// The account that requested it.
    pub identity: UpdateAccountIdentity,
    /// The host name, possibly a wildcard.
    pub name: DomainName,
    /// The requested A record.
    pub v4: DesiredAddress<Ipv4Addr>,
    /// The requested AAAA record.
    pub v6: DesiredAddress<Ipv6Addr>,
    /// The client's address, determined with trusted proxies.
    pub client_address: IpAddr,
}

impl HostnameUpdate {
    /// The requested state of one family.
    pub fn for_family(&self, family: Family) -> DesiredAddress<IpAddr> {
        match family {
            Family::V4 => self.v4.of_any_family(),
            Family::V6 => self.v6.of_any_family(),
        }
    }

    /// The requested addresses, IPv4 first.
    pub fn addresses(&self) -> impl Iterator<Item = IpAddr> {
        let address_for = |family| match self.for_family(family) {
            DesiredAddress::Address(address) => Some(address),
            DesiredAddress::Keep | DesiredAddress::Offline => None,
        };
        Family::BOTH.into_iter().filter_map(address_for)
    }
}

impl<A: Into<IpAddr>> DesiredAddress<A> {
    fn of_any_family(self) -> DesiredAddress<IpAddr> {
        match self {
            Self::Keep => DesiredAddress::Keep,
            Self::Address(address) => DesiredAddress::Address(address.into()),
            Self::Offline => DesiredAddress::Offline,
        }
    }
}

/// The time limit of an [`UpdateHandler`]. Clients wait at least 20 seconds, and the endpoint needs
/// some time for its response.
pub const PATIENCE: Duration = Duration::from_secs(13);

/// The outcome of an update.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UpdateOutcome {
    /// The record is written. The response is `good`.
    Changed,
    /// The record already had the requested value. The response is `nochg`.
    Unchanged,
    /// The update is refused permanently, even if it is repeated.
    Refused(UpdateRefusal),
    /// The record is not written yet. The update is stored, and retried until it succeeds or a
    /// newer one replaces it. The response is `911`.
    ///
    /// The response cannot be `good`: ddclient and inadyn would store the address and not send it
    /// again for weeks, although the provider may never accept the update, for example because of
    /// an invalid token. A FRITZ!Box would show the name as updated, although it does not resolve.
    /// After `911`, clients retry within minutes. During the provider's cooldown this causes no API
    /// call, and they get `good` or `nochg` as soon as it is true.
    Postponed(Fault),
}

/// Why an update is refused permanently. The texts are for the audit log, not for the client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UpdateRefusal {
    /// No configured zone contains the name. The response is `nohost`.
    NoZone,
    /// The existing record is not managed by this server, or is a CNAME. The response is `!yours`.
    Foreign(String),
    /// A safety check or the provider rejected the update. The response is `dnserr`.
    Rejected(String),
}

/// Applies updates to the records.
pub trait UpdateHandler: Send + Sync {
    /// Applies the updates and returns one [`UpdateOutcome`] for each, in the same order. A name
    /// must not occur twice. [`UpdateOutcome::Changed`] means that the change survives the end of
    /// the process. The method must return soon, because clients are waiting. If the future is
    /// dropped because the client disconnected, each update may or may not be applied, but never in
    /// part.
    fn set(&self, updates: Vec<HostnameUpdate>) -> BoxFuture<'_, Vec<UpdateOutcome>>;
}

/// Writes the records of all served zones. The program implements it.
pub trait ZoneWriter: UpdateHandler {
    /// The status of each zone.
    fn status(&self) -> Vec<(DomainName, ZoneQueueStatus)>;

    /// Stops writing. Changes in progress can finish within this time. Pending updates continue
    /// after the next start.
    fn finish(&self, timeout: Duration) -> BoxFuture<'_, ()>;
}

/// The status of a zone.
#[derive(Clone, Debug, Default)]
pub struct ZoneQueueStatus {
    /// The number of updates that are not written yet.
    pub pending_updates: u64,
    /// The number of rounds since the start.
    pub rounds: u64,
    /// Whether this instance leaves the zone to the others, because it cannot reach the provider.
    pub is_unreachable: bool,
    /// The fault that delays updates, if any.
    pub fault: Option<Fault>,
}

/// A handler for tests that stores the addresses in memory.
#[cfg(test)]
pub(crate) mod fake {
    use super::{DesiredAddress, HostnameUpdate, UpdateHandler, UpdateOutcome};
    use dynflare_core::address::Family;
    use dynflare_core::name::DomainName;
    use dynflare_net::BoxFuture;
    use parking_lot::Mutex;
    use std::collections::BTreeMap;
    use std::net::IpAddr;

    /// The fake handler.
    #[derive(Debug, Default)]
    pub(crate) struct Fake {
        addresses: Mutex<BTreeMap<(DomainName, &'static str), IpAddr>>,
        /// All updates in their order.
        pub(crate) updates: Mutex<Vec<HostnameUpdate>>,
        /// Fixed outcomes for some names.
        pub(crate) outcomes: Mutex<BTreeMap<DomainName, UpdateOutcome>>,
    }

    impl Fake {
        /// The stored address of a name.
        pub(crate) fn address(&self, name: &str, family: Family) -> Option<IpAddr> {
            let name = DomainName::parse(name).expect("a name in a test");
            let addresses = self.addresses.lock();
            addresses.get(&(name, family.as_str())).copied()
        }

        fn one(&self, update: &HostnameUpdate) -> UpdateOutcome {
            let outcomes = self.outcomes.lock();
            if let Some(fixed) = outcomes.get(&update.name) {
                return fixed.clone();
            }
            let mut addresses = self.addresses.lock();
            let mut outcome = UpdateOutcome::Unchanged;
            for family in Family::BOTH {
                let key = (update.name.clone(), family.as_str());
                let previous = addresses.get(&key).copied();
                let new = match update.for_family(family) {
                    DesiredAddress::Keep => previous,
                    DesiredAddress::Address(address) => Some(address),
                    DesiredAddress::Offline => None,
                };
                if previous != new {
                    outcome = UpdateOutcome::Changed;
                    match new {
                        Some(address) => addresses.insert(key, address),
                        None => addresses.remove(&key),
                    };
                }
            }
            outcome
        }
    }

    impl UpdateHandler for Fake {
        fn set(&self, updates: Vec<HostnameUpdate>) -> BoxFuture<'_, Vec<UpdateOutcome>> {
            let outcomes = updates.iter().map(|update| self.one(update)).collect();
            self.updates.lock().extend(updates);
            Box::pin(async move { outcomes })
        }
    }
}

#[cfg(test)]
mod tests {
    use super::fake::Fake;
    use super::*;

    #[dynflare_testkit::test]
    async fn the_fake_keeps_unmentioned_families_and_removes_offline_ones() {
        let fake = Fake::default();
        let v4: Ipv4Addr = "203.0.113.7".parse().expect("an address");
        let v6: Ipv6Addr = "2001:db8::7".parse().expect("an address");
        let update = |v4, v6| HostnameUpdate {
            identity: UpdateAccountIdentity { account: "home".into(), credentials: 0 },
            name: DomainName::parse("home.example.org").expect("a name"),
            v4,
            v6,
            client_address: IpAddr::from([203, 0, 113, 7]),
        };
        let both = update(DesiredAddress::Address(v4), DesiredAddress::Address(v6));
        assert_eq!(both.addresses().collect::<Vec<_>>(), [IpAddr::from(v4), IpAddr::from(v6)]);
        assert_eq!(
            fake.set(vec![both.clone(), both]).await,
            [UpdateOutcome::Changed, UpdateOutcome::Unchanged]
        );
        assert_eq!(
            fake.set(vec![update(DesiredAddress::Offline, DesiredAddress::Keep)]).await,
            [UpdateOutcome::Changed]
        );
        assert_eq!(fake.address("home.example.org", Family::V4), None);
        assert_eq!(fake.address("home.example.org", Family::V6), Some(IpAddr::from(v6)));
    }
}
