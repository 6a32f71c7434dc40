//! Addresses of this machine's network interfaces, as the operating system reports them.
//!
//! [`selection`] evaluates the addresses. This module reads them and turns the result into an
//! opinion. It reports "no address" only if no existing address can ever qualify.

pub mod local_network;
pub mod selection;
pub mod stale_prefix;

use crate::failure::{unavailable, unexpected};
use crate::refusal::allow_hint;
use crate::text::{spec_excerpt, split_spec};
use crate::{AddressFilters, Engine, SourceError, SourceQuestion};
use async_trait::async_trait;
use dynflare_core::address::{Family, Prefix};
use dynflare_core::fault::Fault;
use dynflare_core::quorum::{AddressRefusal, Opinion};
use dynflare_messages::step::HintStep;
use dynflare_net::connection::socket_binding::InterfaceName;
use dynflare_net::interfaces::{InterfaceAddress, NetworkLink, NetworkSnapshot};
use itertools::Itertools;
use selection::{AddressCriteria, AddressSelection, NoInterface, UnselectedReason};
use std::net::IpAddr;
use std::sync::Arc;

/// A named interface, or the one of the default route.
#[derive(Debug)]
pub(super) struct InterfaceEngine {
    criteria: AddressCriteria,
}

/// Why the text after `interface` is invalid. The messages are shown to the user.
#[derive(Debug, thiserror::Error)]
pub enum InterfaceSpecError {
    /// The option is unknown.
    #[error("unknown option `{0}` of `interface`; use all, prefix or temporary")]
    Option(String),
    /// The value of `prefix=` is invalid.
    #[error("invalid prefix `{0}`; use a prefix such as 2001:db8::/32")]
    Prefix(String),
    /// The value of `temporary=` is invalid.
    #[error("`temporary` must be allow or skip, not `{0}`")]
    Temporary(String),
    /// The name is missing after the colon, or cannot be an interface name.
    #[error(
        "missing interface name; write interface:eth0, or just interface for the one with the \
         default route"
    )]
    Name,
}

impl InterfaceEngine {
    /// Parses what follows `interface`: nothing, `:eth0`,
    /// `:eth0?prefix=2001:db8::/32&temporary=allow`, `?all`.
    pub(super) fn parse(text: &str) -> Result<Self, InterfaceSpecError> {
        let (name, options) = split_spec(text, '?');
        let name = match name.strip_prefix(':') {
            Some(name) if is_name(name) => Some(name.to_owned()),
            None if name.is_empty() => None,
            _ => return Err(InterfaceSpecError::Name),
        };
        let mut criteria = AddressCriteria { name, ..AddressCriteria::default() };
        for option in options.into_iter().flat_map(|options| options.split('&')) {
            match option.split_once('=') {
                None if option == "all" => criteria.selects_all = true,
                Some(("prefix", value)) => {
                    let prefix = value
                        .parse()
                        .map_err(|_| InterfaceSpecError::Prefix(spec_excerpt(value)))?;
                    criteria.prefixes.push(prefix);
                }
                Some(("temporary", "allow")) => criteria.allows_temporary = true,
                Some(("temporary", "skip")) => criteria.allows_temporary = false,
                Some(("temporary", other)) => {
                    return Err(InterfaceSpecError::Temporary(spec_excerpt(other)));
                }
                _ => return Err(InterfaceSpecError::Option(spec_excerpt(option))),
            }
        }
        Ok(Self { criteria })
    }
}

/// Interface names on Windows can contain spaces, such as `Ethernet 2`.
fn is_name(name: &str) -> bool {
    let shown = || !name.trim().is_empty() && name.len() <= 256 && !name.contains(char::is_control);
    InterfaceName::new(name).is_some() || (cfg!(windows) && shown())
}

#[async_trait]
impl Engine for InterfaceEngine {
    fn kind(&self) -> &'static str {
        "interface"
    }

    fn is_remote(&self) -> bool {
        false
    }

    fn with_published_addresses(&self, published: &[IpAddr]) -> Option<Arc<dyn Engine>> {
        let criteria = AddressCriteria { published: published.to_vec(), ..self.criteria.clone() };
        Some(Arc::new(Self { criteria }))
    }

    async fn ask(&self, question: SourceQuestion<'_>) -> Result<Opinion, SourceError> {
        let snapshot = snapshot().await?;
        let mut criteria = self.criteria.clone();
        // For a source of an uplink, the default is the uplink's interface.
        let device = question.route.binding.device;
        criteria.name = criteria.name.or_else(|| device.map(|device| device.name().to_owned()));
        let selection = criteria.judge(&snapshot, question.family, question.filters)?;
        let mut details = question.details.lock();
        if criteria.name.is_none()
            && snapshot.link(&selection.link).is_some_and(NetworkLink::is_vpn)
        {
            details.vpn_interface = Some(selection.link.clone());
        }
        details.notes.extend(notes(&selection));
        if let Some(chosen) = selection.chosen {
            let network = Prefix::covering(chosen.address, chosen.length);
            details.network =
                Some(network.expect("invariant: prefix lengths are checked when they are read"));
            details.additional_addresses =
                selection.additional.iter().map(|candidate| candidate.address).collect();
            details.equivalent_addresses = selection.equivalents();
            return Ok(Opinion::Address(chosen.address));
        }
        if selection.is_certainly_none() {
            return Ok(Opinion::NoAddress);
        }
        Err(no_address_fault(&selection, question.family).into())
    }
}

impl From<NoInterface> for SourceError {
    fn from(error: NoInterface) -> Self {
        match error {
            NoInterface::NoDefaultRoute(family) => Self::unroutable(
                unavailable(format!("there is no {family} default route"))
                    .with_hint("name the interface, as in interface:eth0"),
            ),
            NoInterface::NotFound(name, existing) => {
                let fault = unavailable(format!("interface {name} does not exist"));
                let others = if existing.is_empty() {
                    String::new()
                } else {
                    format!(", or use one of these interfaces: {}", existing.join(", "))
                };
                fault.with_hint(format!("start the connection that creates {name}{others}")).into()
            }
            NoInterface::Down(name) => Self::unroutable(
                unavailable(format!("{name} is down"))
                    .with_hint(format!("start the connection of {name}, and check its cable")),
            ),
        }
    }
}

/// The addresses of the interface with the family's default route, with their prefix lengths. Empty
/// if they cannot be determined.
pub async fn default_interface_addresses(family: Family) -> Vec<(IpAddr, u8)> {
    let Ok(snapshot) = snapshot().await else { return Vec::new() };
    let Some((link, _)) = snapshot.default_route(family) else { return Vec::new() };
    let of_link = |candidate: &&InterfaceAddress| {
        candidate.index == link.index && Family::of(candidate.address) == family
    };
    snapshot
        .addresses
        .iter()
        .filter(of_link)
        .map(|candidate| (candidate.address, candidate.length))
        .collect()
}

/// Evaluates the addresses of the interface with the family's default route. `None` if they cannot
/// be determined.
pub async fn judge_default_interface(
    family: Family,
    filters: &AddressFilters,
) -> Option<AddressSelection> {
    let snapshot = snapshot().await.ok()?;
    AddressCriteria::default().judge(&snapshot, family, filters).ok()
}

/// The address to send from: this one, unless the router has replaced its prefix.
pub(crate) async fn current_source_address(source: IpAddr) -> IpAddr {
    let Ok(snapshot) = snapshot().await else { return source };
    stale_prefix::replacement(&snapshot, source).unwrap_or(source)
}

async fn snapshot() -> Result<NetworkSnapshot, Fault> {
    // The system call is fast unless the kernel's tables are locked. It must not block other tasks.
    let result = tokio::task::spawn_blocking(dynflare_net::interfaces::network_snapshot).await;
    let result =
        result.map_err(|_| unexpected("reading the network interfaces was interrupted"))?;
    result.map_err(|error| unavailable(format!("cannot read the network interfaces: {error}")))
}

/// One line for each address with the reason for or against it.
fn notes(selection: &AddressSelection) -> Vec<String> {
    let link = &selection.link;
    let selected =
        |state: &str, InterfaceAddress { address, length, preferred, .. }: &InterfaceAddress| {
            format!("{link}: {address}/{length} {state} (preferred for {preferred})")
        };
    let chosen = selection.chosen.iter().map(|candidate| selected("selected", candidate));
    let additional =
        selection.additional.iter().map(|candidate| selected("also selected", candidate));
    let skipped = selection.unselected.iter();
    let unselected = skipped
        .map(|(candidate, reason)| format!("{link}: {} skipped: {reason}", candidate.address));
    chosen.chain(additional).chain(unselected).collect()
}

fn no_address_fault(selection: &AddressSelection, family: Family) -> Fault {
    let AddressSelection { link, unselected, .. } = selection;
    let reasons = unselected
        .iter()
        .map(|(candidate, reason)| format!("{}: {reason}", candidate.address))
        .join("; ");
    let fault = unavailable(format!("{link} has no {family} address to publish: {reasons}"));
    if unselected.iter().any(|(_, reason)| *reason == UnselectedReason::Temporary) {
        let step = HintStep::AddSourceOption("temporary=allow").current_words();
        return fault.with_hint(format!("to allow temporary addresses, {step}"));
    }
    let router_hint = (family == Family::V4)
        .then(|| "behind NAT, use the router or an IP lookup service as the source".to_owned());
    let allow_hint = unselected.iter().find_map(|(InterfaceAddress { address, .. }, reason)| {
        let UnselectedReason::Refused(AddressRefusal::Special(special)) = reason else {
            return None;
        };
        Some(format!("to publish {address} anyway, {}", allow_hint(*address, *special)))
    });
    let hints = router_hint.into_iter().chain(allow_hint).join("; ");
    if hints.is_empty() { fault } else { fault.with_hint(hints) }
}

#[cfg(test)]
mod tests;
