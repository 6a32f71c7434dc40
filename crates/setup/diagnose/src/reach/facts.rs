//! What is known about the way to a service. `gather.rs` collects it.

use crate::coverage::AppCoverage;
use crate::reach::provider::ProviderAnswer;
use crate::reach::saved::SavedFacts;
use dynflare_config::RecordSettings;
use dynflare_core::address::{Family, check_publishable};
use dynflare_core::name::DomainName;
use dynflare_core::record::{Record, RecordType, RrSetKey};
use dynflare_engine::confirm::ResolverAnswer;
use dynflare_engine::round::ExpectedAddresses;
use dynflare_messages::container;
use dynflare_net::connection::local_address::is_in_local_network;
use dynflare_net::connection::port_probe::PortState;
use dynflare_report::nat::NatReport;
use std::net::{IpAddr, SocketAddr};

/// What is known about one address family of the name.
pub(super) struct VisitorFacts {
    pub(super) family: Family,
    /// The record with the addresses. If the name is an alias, this is its target.
    pub(super) key: RrSetKey,
    /// Its settings, if it is in the configuration or belongs to an app.
    pub(super) record: Option<RecordSettings>,
    /// What discovery does with the hostname.
    pub(super) app: Option<AppCoverage>,
    /// The configured record that answers for the other family.
    pub(super) other_family: Option<RecordSettings>,
    /// The configured name that the user may have meant.
    pub(super) similar_name: Option<String>,
    /// The addresses at each name server that has answered.
    pub(super) published: Vec<Vec<IpAddr>>,
    /// The answer of the resolver, or its error. `None` if it could not be asked in time.
    pub(super) resolved: Option<Result<ResolverAnswer, String>>,
    pub(super) expected: ExpectedAddresses,
    pub(super) provider: ProviderAnswer,
    pub(super) saved: SavedFacts,
    /// The zone of the name that the visitor enters. It is only looked up for a proxied name.
    pub(super) proxied_zone: Option<DomainName>,
    /// `None` if there is no address to test.
    pub(super) port: Option<PortFacts>,
}

/// What is known about the port.
pub(super) struct PortFacts {
    /// The address at which visitors should find the service.
    pub(super) address: IpAddr,
    /// Whether the user has chosen an address that is not public.
    pub(super) is_private: bool,
    /// How the default connection reaches the Internet, if the record uses it.
    pub(super) nat: Option<NatReport>,
    /// Where the service should listen.
    pub(super) device: SocketAddr,
    /// Whether it does.
    pub(super) device_state: PortState,
    /// Whether the router has reported that it forwards the port there.
    pub(super) is_forwarded: bool,
    /// Another address of this machine at which a program has the port.
    pub(super) elsewhere: Option<IpAddr>,
    /// Whether the user's server could connect, or why it has not tried.
    pub(super) outside: Result<bool, String>,
    /// Whether the port answers this machine at `address`.
    pub(super) answers_at_address: bool,
    /// The address that devices at home use.
    pub(super) inside: IpAddr,
    /// Whether the port answers there.
    pub(super) inside_state: PortState,
    /// The interface with the address of the device, if that is this machine.
    pub(super) interface: Option<String>,
}

impl PortFacts {
    /// Whether the device is this container in its own network, which only its host can reach.
    pub(super) fn has_own_network(&self) -> bool {
        self.interface.is_some() && container::is_engine_address(self.device.ip())
    }

    /// The connection, if a port forwarding in the nearest router is not enough for it.
    pub(super) fn obstruction(&self) -> Option<&NatReport> {
        self.nat.as_ref().filter(|nat| nat.is_obstructed())
    }
}

impl VisitorFacts {
    /// The addresses that the name servers return, or else those of the resolver.
    pub(super) fn addresses(&self) -> Vec<IpAddr> {
        if self.published.is_empty() {
            self.resolved_addresses().to_vec()
        } else {
            self.published.concat()
        }
    }

    fn resolved_addresses(&self) -> &[IpAddr] {
        if let Some(Ok(answer)) = &self.resolved { &answer.addresses } else { &[] }
    }

    /// The address in the home network that the resolver returns instead of the published one.
    pub(super) fn home_address(&self) -> Option<IpAddr> {
        // Without an answer of the name servers, the published addresses are probably the expected
        // ones.
        let published = match &self.expected.addresses {
            Some(expected) if self.published.is_empty() => expected.clone(),
            _ => self.addresses(),
        };
        let is_own_entry =
            |address: &IpAddr| is_in_local_network(*address) && !published.contains(address);
        self.resolved_addresses().iter().copied().find(is_own_entry)
    }

    /// Whether the name may have an address of this family, or should have one.
    pub(super) fn is_used(&self) -> bool {
        let is_answered = !self.published.is_empty() || matches!(self.resolved, Some(Ok(_)));
        let has_address = !self.addresses().is_empty() || !self.resolved_addresses().is_empty();
        let is_detected =
            self.expected.addresses.as_ref().is_some_and(|addresses| !addresses.is_empty());
        let should_have_address = self.record.is_some() && is_detected;

        !is_answered || has_address || should_have_address
    }

    pub(super) fn is_proxied(&self) -> bool {
        self.addresses().iter().any(|address| is_proxy(*address))
    }

    /// Whether a name server lacks the addresses that the record should have, or has others.
    pub(super) fn is_outdated_in_dns(&self) -> bool {
        let Some(expected) = &self.expected.addresses else { return false };
        self.published.iter().any(|addresses| {
            addresses.is_empty() || !addresses.iter().all(|address| expected.contains(address))
        })
    }

    /// Whether this machine has an address of this family, and the hostname has none.
    pub(super) fn lacks_record(&self) -> bool {
        let is_missing = if self.is_proxied() {
            self.hidden_addresses().is_some_and(|addresses| addresses.is_empty())
        } else {
            !self.published.is_empty() && self.published.iter().all(Vec::is_empty)
        };
        is_missing && self.expected.addresses.as_ref().is_some_and(|own| !own.is_empty())
    }

    /// The records of this type behind the proxy, if the provider has listed them.
    pub(super) fn hidden_records(&self, rtype: RecordType) -> Option<Vec<&Record>> {
        let ProviderAnswer::Records(records) = &self.provider else { return None };
        Some(records.iter().filter(|record| record.key.rtype == rtype).collect())
    }

    /// The addresses of this family behind the proxy, if the provider has listed them.
    pub(super) fn hidden_addresses(&self) -> Option<Vec<IpAddr>> {
        let records = self.hidden_records(self.key.rtype)?;
        Some(records.iter().filter_map(|record| record.content.parse().ok()).collect())
    }

    /// The alias behind the proxy, if the hostname has become one.
    pub(super) fn hidden_alias(&self) -> Option<&Record> {
        self.hidden_records(RecordType::Cname)?.first().copied()
    }

    /// Whether the proxy has an address of this family to connect to. Without the provider's
    /// listing, the configuration decides.
    pub(super) fn has_origin(&self) -> bool {
        let is_listed = self.hidden_addresses().map(|addresses| !addresses.is_empty());
        self.is_proxied() && is_listed.unwrap_or(self.record.is_some())
    }

    /// The address whose port is tested. If the record is wrong, this is the correct address, which
    /// reveals further problems.
    pub(super) fn service_address(&self) -> Option<IpAddr> {
        if !self.is_used() {
            return None;
        }
        // The proxy answers for both families, and a name that Dynflare does not update may lead to
        // a tunnel.
        let is_unlisted = self.record.is_none() && !self.has_origin();
        if self.is_proxied() && is_unlisted || self.hidden_alias().is_some() {
            return None;
        }

        let published = self.addresses();
        match &self.expected.addresses {
            Some(expected) => expected
                .iter()
                .find(|address| published.contains(address))
                .or(expected.first())
                .copied(),
            None => published.into_iter().find(|address| !is_proxy(*address)),
        }
    }
}

/// Whether an address belongs to Cloudflare's proxy.
pub(super) fn is_proxy(address: IpAddr) -> bool {
    check_publishable(address).is_err_and(|special| special.purpose == "Cloudflare")
}
