//! The hostnames of the home, and what happens to them in the day of a seed.

use crate::days::accounts::{Account, Name};
use crate::days::script::FaultKind;
use dynflare_core::address::Family;
use dynflare_core::random::Random;

pub(super) const HOME: Name = Name { account: Account::Cloudflare, label: "home" };
pub(super) const NAS: Name = Name { account: Account::Cloudflare, label: "nas" };

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Hostnames {
    Ipv4,
    DualStack,
    /// Only [`HOME`] has an AAAA record.
    Mixed,
}

impl Hostnames {
    pub(super) fn types(self, name: Name) -> &'static str {
        match self {
            Self::DualStack => "A+AAAA",
            Self::Mixed if name == HOME => "A+AAAA",
            Self::Mixed | Self::Ipv4 => "A",
        }
    }

    pub(super) fn families(self) -> &'static [Family] {
        if self == Self::Ipv4 { &[Family::V4] } else { &Family::BOTH }
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) enum TroubleKind {
    /// The packets of these IP versions are lost.
    Outage(&'static [Family]),
    /// The machine has no IPv6 address and no route.
    Ipv6Loss,
    /// The provider fails, and the address changes in the meantime.
    Provider(FaultKind),
    /// The user changes one record in the dashboard, and deletes another.
    Edits,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Trouble {
    pub(super) kind: TroubleKind,
    /// Whether the connection returns with new addresses.
    pub(super) ends_with_new_address: bool,
    /// Whether the daemon restarts while it lasts.
    pub(super) has_restart: bool,
    /// Whether the user pauses [`NAS`] while it lasts, and resumes it afterwards.
    pub(super) has_pause: bool,
}

/// Each kind of trouble once, in a random order.
pub(super) fn random_troubles(seed: u64, hostnames: Hostnames) -> Vec<Trouble> {
    use TroubleKind::{Edits, Ipv6Loss, Outage, Provider};

    let mut kinds = vec![
        Outage(&[Family::V4]),
        Provider(FaultKind::Error(502)),
        Provider(FaultKind::Refusal),
        Edits,
    ];
    if hostnames != Hostnames::Ipv4 {
        kinds.extend([Outage(&Family::BOTH), Ipv6Loss]);
    }

    let mut random = Random::new(seed);
    let mut keyed: Vec<_> = kinds.into_iter().map(|kind| (random.below(1000), kind)).collect();
    keyed.sort_by_key(|(key, _)| *key);

    let trouble = |(_, kind)| Trouble {
        kind,
        ends_with_new_address: random.chance(2, 3),
        has_restart: random.chance(1, 2),
        has_pause: matches!(kind, Provider(FaultKind::Refusal)) || random.chance(1, 4),
    };
    keyed.into_iter().map(trouble).collect()
}
