//! Decides whether an address is published that was detected through a VPN or a transparent proxy.
//!
//! All services see the same wrong address then, so the quorum cannot notice it. But some users
//! publish the address of a tunnel on purpose. [`RouteHistory`] distinguishes them by the way on
//! which their earlier addresses were detected. The caller observes the interfaces and the
//! connections.

use crate::Timestamp;
use crate::address::{Family, Prefix};
use crate::quorum::uplink::DetectionPath;
#[cfg(feature = "serde")]
use crate::serialization::{is_default, rows};
use alloc::borrow::ToOwned;
use alloc::collections::BTreeMap;
use alloc::string::String;
use core::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use core::time::Duration;

#[cfg(test)]
mod tests;

/// How long a detour must be in use before it may be interrupted, and how long it may then be
/// interrupted.
const DAY: Duration = Duration::from_hours(24);
const HOUR: Duration = Duration::from_hours(1);

/// For how many hours two lines are assumed after the last sign of them. Many votes only reach one
/// by chance.
const TWO_LINES_HOURS: u64 = 3;

/// The blocks from which transparent proxies invent an address for each host name ("fake IP"). No
/// server on the Internet has such an address. The IPv6 blocks are the usual ones of sing-box and
/// mihomo.
const PROXY_BLOCKS: [(IpAddr, u8); 3] = [
    (IpAddr::V4(Ipv4Addr::new(198, 18, 0, 0)), 15),
    (IpAddr::V6(Ipv6Addr::new(0xfc00, 0, 0, 0, 0, 0, 0, 0)), 18),
    (IpAddr::V6(Ipv6Addr::new(0xfdfe, 0xdcba, 0x9876, 0, 0, 0, 0, 0)), 48),
];

/// A way to the Internet on which services see another address than that of the connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Detour {
    /// A VPN with this interface.
    Vpn(String),
    /// A transparent proxy, which gives the services addresses in this block.
    TransparentProxy(Prefix),
}

impl Detour {
    /// The detour, if a service was reached at an address that only a transparent proxy uses.
    pub fn of_server(server: IpAddr) -> Option<Self> {
        let mut blocks =
            PROXY_BLOCKS.iter().filter_map(|(address, length)| Prefix::new(*address, *length).ok());
        blocks.find(|block| block.contains(server)).map(Self::TransparentProxy)
    }

    /// The name in the saved state.
    fn name(&self) -> &str {
        match self {
            Self::Vpn(interface) => interface,
            Self::TransparentProxy(_) => "transparent proxy",
        }
    }
}

/// How a detected address relates to those that Dynflare has published.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PublishedMatch {
    /// The records have this address already.
    Same,
    /// A record has another address of this family.
    Different,
    /// The records only have addresses of the other family.
    OtherFamily,
    /// No published address is known.
    Nothing,
}

/// What happens to the result of a detection that a detour has affected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DetourDecision {
    /// It is used, because the user has allowed detours.
    Allow,
    /// It is used, with a warning.
    Warn,
    /// It is not used, and the records keep their addresses.
    Hold,
}

/// The way on which the addresses of each detection path are usually detected.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct RouteHistory(
    #[cfg_attr(feature = "serde", serde(with = "rows"))] BTreeMap<PathKey, UsualRoute>,
);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct PathKey {
    family: Family,
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    uplink: Option<String>,
}

impl PathKey {
    pub(crate) fn of(path: &DetectionPath) -> Self {
        Self { family: path.family, uplink: path.uplink.as_deref().map(str::to_owned) }
    }
}

/// The default is the direct way.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
struct UsualRoute {
    /// The name of the detour.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    detour: Option<String>,
    /// When the detour was first used, if that was less than a day ago. It may have been on by
    /// accident.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    new_since: Option<Timestamp>,
    /// Since when the direct way has been used instead.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    interrupted_since: Option<Timestamp>,
    /// In which hour since 1970 services last saw a second address next to the published one.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    second_address_hour: Option<u64>,
}

impl UsualRoute {
    fn is_through(&self, detour: &Detour) -> bool {
        self.detour.as_deref() == Some(detour.name())
    }
}

impl RouteHistory {
    /// Decides about an address that was detected through a detour which the user has not allowed.
    pub fn decide(
        &self,
        path: &DetectionPath,
        detour: &Detour,
        published: PublishedMatch,
    ) -> DetourDecision {
        let is_expected = match self.usual_route(path) {
            Some(usual) => usual.is_through(detour),
            None => published == PublishedMatch::Nothing,
        };
        if is_expected || published == PublishedMatch::Same {
            DetourDecision::Warn
        } else {
            DetourDecision::Hold
        }
    }

    /// Whether the existing records must [decide about a detour](crate::quorum::uplink::new_vpn)
    /// instead. That is so unless the saved route of the path does. `has_published` is whether
    /// Dynflare has published any address, because the route of a round that could not reach its
    /// provider proves nothing.
    pub fn is_new_vpn(
        &self,
        path: &DetectionPath,
        (detour, published): (&Detour, PublishedMatch),
        has_published: bool,
    ) -> bool {
        let proven_route = self.usual_route(path).filter(|_| has_published);
        let is_held = self.decide(path, detour, published) == DetourDecision::Hold;

        match detour {
            Detour::Vpn(_) => {
                let is_refused = is_held && self.0.contains_key(&PathKey::of(path));
                !is_refused && !proven_route.is_some_and(|usual| usual.is_through(detour))
            }
            // A missing record accepts a proxy, which must not overrule the history.
            Detour::TransparentProxy(_) => !is_held && proven_route.is_none(),
        }
    }

    /// The saved way of a path, or else that of its other family.
    fn usual_route(&self, path: &DetectionPath) -> Option<&UsualRoute> {
        let key = PathKey::of(path);
        let other_family = PathKey { family: key.family.other(), ..key.clone() };
        self.0.get(&key).or(self.0.get(&other_family))
    }

    /// Whether a VPN that the user has not allowed may be the reason that an address family is
    /// missing. Many VPNs turn off IPv6. Its records must then be kept.
    pub fn may_block_family(&self, vpn: &Detour, published: PublishedMatch) -> bool {
        let has_records = matches!(published, PublishedMatch::Same | PublishedMatch::Different);
        has_records && !self.0.values().any(|usual| usual.is_through(vpn))
    }

    /// Notes that an address was detected without a detour. A tunnel that has been in use for a day
    /// stays the usual way for another day, because it also ends briefly at each restart.
    pub fn note_direct(&mut self, path: &DetectionPath, now: Timestamp) {
        let usual = self.0.entry(PathKey::of(path)).or_default();
        let is_established = usual.detour.is_some() && usual.new_since.is_none();
        if !is_established || usual.interrupted_since.get_or_insert(now).distance(now) >= DAY {
            *usual = UsualRoute {
                second_address_hour: usual.second_address_hour,
                ..UsualRoute::default()
            };
        }
    }

    /// Whether services have recently seen two addresses at the same time, as behind a router that
    /// balances two lines.
    pub fn has_two_lines(&self, path: &DetectionPath) -> bool {
        self.0.get(&PathKey::of(path)).is_some_and(|usual| usual.second_address_hour.is_some())
    }

    /// Notes whether that is still assumed after a direct vote, and whether this vote has shown it.
    pub fn note_two_lines(
        &mut self,
        path: &DetectionPath,
        (is_assumed, was_seen): (bool, bool),
        now: Timestamp,
    ) {
        let Some(usual) = self.0.get_mut(&PathKey::of(path)) else { return };
        let hour = now.as_secs() / HOUR.as_secs();

        let last = if was_seen { Some(hour) } else { usual.second_address_hour };
        usual.second_address_hour =
            last.filter(|last| is_assumed && last.abs_diff(hour) <= TWO_LINES_HOURS);
    }

    /// Notes that an address was detected through a detour, and the decision about it.
    pub fn note_detour(
        &mut self,
        path: &DetectionPath,
        (detour, published): (&Detour, PublishedMatch),
        decision: DetourDecision,
        now: Timestamp,
    ) {
        let key = PathKey::of(path);
        let name = Some(detour.name().to_owned());
        let usual = match (decision, self.0.get(&key)) {
            (DetourDecision::Hold, _) => return,
            // As soon as the user removes the permission, no detour is expected.
            (DetourDecision::Allow, _) => UsualRoute::default(),
            // The address is still that of the direct way, so it says nothing about the user's
            // intention.
            (DetourDecision::Warn, Some(usual)) if usual.detour.is_none() => return,
            (DetourDecision::Warn, Some(usual)) => {
                let new_since = usual.new_since.filter(|since| since.distance(now) < DAY);
                UsualRoute { detour: name, new_since, ..UsualRoute::default() }
            }
            // If the address is published already, a version without this history has used the
            // detour.
            (DetourDecision::Warn, None) => {
                let new_since = (published != PublishedMatch::Same).then_some(now);
                UsualRoute { detour: name, new_since, ..UsualRoute::default() }
            }
        };
        self.0.insert(key, usual);
    }

    /// Applies the changes between `base` and `current`.
    pub fn merge(&mut self, base: &Self, current: &Self) {
        let changed = current.0.iter().filter(|(key, usual)| base.0.get(key) != Some(usual));
        self.0.extend(changed.map(|(key, usual)| (key.clone(), usual.clone())));
    }
}
