//! Decides what a request of an authenticated client updates: its names, and the devices behind the
//! router if the request contains the IPv6 prefix of the home network.

use crate::update::account::UpdateAccount;
use crate::update::handler::{DesiredAddress, HostnameUpdate};
use crate::update::request::{self, Dyndns2Request, RequestedAddresses, SentAddress};
use crate::update::return_codes::{Dyndns2Code, Dyndns2Line};
use dynflare_core::address::{Family, Prefix, check_publishable};
use dynflare_core::name::DomainName;
use dynflare_net::http_server::client_address::TrustedProxies;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The client and the rules for its updates.
pub(super) struct UpdateClient<'a> {
    pub(super) account: &'a UpdateAccount,
    pub(super) address: IpAddr,
    pub(super) trusted_proxies: &'a TrustedProxies,
    /// Special-purpose prefixes whose addresses may be published.
    pub(super) allow: &'a [Prefix],
}

/// The updates of a request.
#[derive(Default)]
pub(super) struct RequestedUpdates {
    /// At most one for each name.
    pub(super) updates: Vec<HostnameUpdate>,
    /// One for each line of the response.
    pub(super) results: Vec<NameInRequest>,
    /// Whether the request updates devices behind the router.
    pub(super) has_devices: bool,
}

/// What happens to a name. It has both an update and a refusal if only one address family can be
/// published.
pub(super) struct NameInRequest {
    /// `None` if it is not a valid name.
    pub(super) name: Option<DomainName>,
    /// The index of its update.
    pub(super) update: Option<usize>,
    pub(super) refusal: Option<Dyndns2Line>,
}

/// The addresses for a name, and the reason why the others of the request are not used.
#[derive(Clone, Default)]
struct DesiredAddresses {
    v4: DesiredAddress<Ipv4Addr>,
    v6: DesiredAddress<Ipv6Addr>,
    refusal: Option<Dyndns2Line>,
}

impl DesiredAddresses {
    fn refused(line: Dyndns2Line) -> Self {
        Self { refusal: Some(line), ..Self::default() }
    }

    fn is_empty(&self) -> bool {
        (self.v4, self.v6) == (DesiredAddress::Keep, DesiredAddress::Keep)
    }
}

impl RequestedUpdates {
    /// Checks all names of a request and their addresses.
    pub(super) fn of(form: &Dyndns2Request, client: &UpdateClient<'_>) -> Self {
        let devices = client.device_addresses(form);
        let desired = client.desired_addresses(form, !devices.is_empty());
        let mut requested = Self { has_devices: !devices.is_empty(), ..Self::default() };
        for text in &form.names {
            let name = request::parse_hostname(text);
            let desired = match name.as_ref().map(|name| client.account.matching_pattern(name)) {
                None => DesiredAddresses::refused(Dyndns2Line::from_code(Dyndns2Code::NotFqdn)),
                Some(None) => {
                    DesiredAddresses::refused(Dyndns2Line::from_code(Dyndns2Code::Nohost))
                }
                Some(Some(_)) => desired.clone(),
            };
            requested.add(client, name, desired);
        }
        for (name, address) in devices {
            match (address, requested.updates.iter_mut().find(|update| update.name == name)) {
                (Ok(address), Some(update)) => update.v6 = DesiredAddress::Address(address),
                (Ok(address), None) => {
                    let desired = DesiredAddresses {
                        v6: DesiredAddress::Address(address),
                        ..Default::default()
                    };
                    requested.add(client, Some(name), desired);
                }
                (Err(line), _) => {
                    requested.add(client, Some(name), DesiredAddresses::refused(line));
                }
            }
        }
        requested
    }

    /// Adds a name, unless there is nothing to change and nothing to report.
    fn add(
        &mut self,
        client: &UpdateClient<'_>,
        name: Option<DomainName>,
        desired: DesiredAddresses,
    ) {
        let DesiredAddresses { v4, v6, .. } = desired;
        let update = name.clone().filter(|_| !desired.is_empty()).map(|name| {
            self.updates.iter().position(|update| update.name == name).unwrap_or_else(|| {
                let (identity, client_address) = (client.account.identity(), client.address);
                self.updates.push(HostnameUpdate { identity, name, v4, v6, client_address });
                self.updates.len() - 1
            })
        });
        if update.is_some() || desired.refusal.is_some() {
            self.results.push(NameInRequest { name, update, refusal: desired.refusal });
        }
    }
}

impl UpdateClient<'_> {
    fn is_allowed(&self, family: Family) -> bool {
        self.account.families.contains(&family)
    }

    fn is_in_allowed_block(&self, address: IpAddr) -> bool {
        self.allow.iter().any(|block| block.contains(address))
    }

    fn check_publishable(&self, address: IpAddr) -> Result<(), Dyndns2Line> {
        match check_publishable(address) {
            Err(special) if !self.is_in_allowed_block(address) => {
                Err(Dyndns2Line::dns_error(format!("{address} is not public: {special}")))
            }
            Ok(()) | Err(_) => Ok(()),
        }
    }

    /// The addresses of the devices behind the router, if the request contains a prefix.
    fn device_addresses(
        &self,
        form: &Dyndns2Request,
    ) -> Vec<(DomainName, Result<Ipv6Addr, Dyndns2Line>)> {
        let Some(prefix) = form.lan_prefix().filter(|_| self.is_allowed(Family::V6)) else {
            return Vec::new();
        };
        let address = |host_id| {
            let prefix = prefix.as_ref().map_err(Dyndns2Line::dns_error)?;
            let address = prefix.address_of(host_id).ok_or_else(|| {
                let details =
                    format!("the host ID {host_id} does not fit into the prefix of the router");
                Dyndns2Line::dns_error(details)
            })?;
            self.check_publishable(address.into()).map(|()| address)
        };
        self.account.devices().map(|(name, host_id)| (name.clone(), address(host_id))).collect()
    }

    /// The addresses for the names in the request. Families that the account may not update are
    /// left out.
    fn desired_addresses(&self, form: &Dyndns2Request, has_devices: bool) -> DesiredAddresses {
        let error = |reason: &str| DesiredAddresses::refused(Dyndns2Line::dns_error(reason));
        let desired = match form.requested_addresses() {
            Err(reason) => return DesiredAddresses::refused(Dyndns2Line::dns_error(reason)),
            Ok(RequestedAddresses::None) if has_devices => return DesiredAddresses::default(),
            Ok(RequestedAddresses::None) => {
                return error(
                    "the prefix cannot be used, because no name of this account has a host ID",
                );
            }
            Ok(RequestedAddresses::Offline(families)) => {
                let is_offline = |family| self.is_allowed(family) && families.contains(&family);
                let mut desired = DesiredAddresses::default();
                if is_offline(Family::V4) {
                    desired.v4 = DesiredAddress::Offline;
                }
                if is_offline(Family::V6) {
                    desired.v6 = DesiredAddress::Offline;
                }
                desired
            }
            Ok(RequestedAddresses::Addresses(Some(Ok(v4)), None))
                if v4.is_private() && form.lan_prefix().is_none() =>
            {
                self.for_private_address(v4)
            }
            Ok(RequestedAddresses::Addresses(v4, v6)) => self.publishable(v4, v6),
            // Clients can be in the same private network as the proxies. A public address can only
            // be that of a proxy.
            Ok(RequestedAddresses::Sender)
                if self.trusted_proxies.is_trusted(self.address)
                    && !self.is_in_allowed_block(self.address) =>
            {
                return error("the proxy does not forward the client's address");
            }
            Ok(RequestedAddresses::Sender) => match self.address {
                IpAddr::V4(v4) => self.publishable(Some(Ok(v4)), None),
                IpAddr::V6(v6) => self.publishable(None, Some(Ok(v6))),
            },
        };
        if desired.is_empty() && desired.refusal.is_none() {
            return error("this account may not set addresses of this family");
        }
        desired
    }

    /// A router behind another one only knows a private address. Its request comes from the public
    /// one, which a request without addresses would publish.
    fn for_private_address(&self, sent: Ipv4Addr) -> DesiredAddresses {
        let mut desired = self.publishable(Some(Ok(sent)), None);
        let is_sender_usable = self.address.is_ipv4()
            && self.check_publishable(self.address).is_ok()
            && !self.trusted_proxies.is_trusted(self.address);

        if is_sender_usable && let Some(refusal) = &mut desired.refusal {
            refusal.details.push_str("; behind another router, remove myip from the update URL");
        }
        desired
    }

    /// The sent addresses that can be published. The records of the others are kept.
    fn publishable(
        &self,
        v4: SentAddress<Ipv4Addr>,
        v6: SentAddress<Ipv6Addr>,
    ) -> DesiredAddresses {
        let v4 = self.check(Family::V4, v4);
        let v6 = self.check(Family::V6, v6);
        let refusal = v4.as_ref().err().or(v6.as_ref().err()).cloned();
        DesiredAddresses { v4: v4.unwrap_or_default(), v6: v6.unwrap_or_default(), refusal }
    }

    fn check<A: Copy + Into<IpAddr>>(
        &self,
        family: Family,
        sent: SentAddress<A>,
    ) -> Result<DesiredAddress<A>, Dyndns2Line> {
        let Some(sent) = sent.filter(|_| self.is_allowed(family)) else {
            return Ok(DesiredAddress::Keep);
        };
        let address = sent.map_err(Dyndns2Line::dns_error)?;
        self.check_publishable(address.into()).map(|()| DesiredAddress::Address(address))
    }
}
