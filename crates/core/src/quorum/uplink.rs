//! Selects the uplink for a record if there are several.
//!
//! A record can use one uplink, the first working one of a list, or all of them. With a list, a
//! record returns to a preferred uplink only after that has worked for its hold-down time, so that
//! an unstable connection does not move records. An uplink whose state is unknown does not move
//! them either. [`choose`] makes this decision, and [`UplinkHistory`] stores what later rounds
//! need. The caller binds sockets to the uplinks.

use crate::Timestamp;
use crate::address::Family;
#[cfg(feature = "serde")]
use crate::serialization::{is_default, rows};
use alloc::borrow::ToOwned;
use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::IpAddr;
use core::time::Duration;

pub mod detour;
pub mod new_vpn;

/// The uplinks of a record, by name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum UplinkSelection {
    /// The default route of the system.
    #[default]
    Default,
    /// The first working one of these; at least one.
    InTurn(Vec<Arc<str>>),
    /// All of these, with one value each; at least one.
    All(Vec<Arc<str>>),
}

impl UplinkSelection {
    /// The names; empty for the default route.
    pub fn names(&self) -> &[Arc<str>] {
        match self {
            Self::Default => &[],
            Self::InTurn(names) | Self::All(names) => names,
        }
    }

    /// The key of the list in the saved state.
    pub fn key(&self) -> String {
        self.names().join(",")
    }
}

/// An address family and an uplink, over which one detection runs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DetectionPath {
    /// The family.
    pub family: Family,
    /// The uplink; `None` for the default route.
    pub uplink: Option<Arc<str>>,
}

/// The state of an uplink in this round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UplinkState {
    /// An address was accepted over it.
    Agreed,
    /// It is down.
    Silent,
    /// It may work, but its address is unknown.
    Unclear,
    /// Its detection is still running.
    Pending,
}

/// An uplink of a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UplinkCandidate {
    /// Its state in this round.
    pub standing: UplinkState,
    /// Since when every round has accepted an address; `None` if the last round did not.
    pub since: Option<Timestamp>,
    /// How long it must have worked before records return to it.
    pub hold_down: Duration,
}

/// The selection from a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UplinkChoice {
    /// Use the uplink with this index. If its state is unclear, the address is unknown.
    Follow(usize),
    /// All uplinks are down.
    Nowhere,
    /// The selection depends on a detection that is still running.
    Wait,
}

/// Selects one of the candidates, which are in order of preference. `current` is the one used in
/// the previous round.
///
/// An unclear state is no reason to leave an uplink or to return to one. The selection is made as
/// soon as no further result can change it.
pub fn choose(
    candidates: &[UplinkCandidate],
    current: Option<usize>,
    now: Timestamp,
) -> UplinkChoice {
    let choose_if = |own: UplinkState, others: UplinkState| {
        let state = |index: usize| match (candidates[index].standing, Some(index) == current) {
            (UplinkState::Pending, true) => own,
            (UplinkState::Pending, false) => others,
            (state, _) => state,
        };
        let is_usable = |index: &usize| state(*index) != UplinkState::Silent;
        let is_stable = |index: &usize| {
            let UplinkCandidate { since, hold_down, .. } = candidates[*index];
            let has_settled =
                since.map_or(hold_down.is_zero(), |since| now.since(since) >= hold_down);
            has_settled && state(*index) == UplinkState::Agreed
        };
        match current.filter(|index| *index < candidates.len() && is_usable(index)) {
            Some(current) => (0..current).find(is_stable).or(Some(current)),
            None => (0..candidates.len()).find(is_usable),
        }
    };
    // With a fixed state of the current uplink, additional working uplinks can only lead to an
    // earlier candidate. So the two extreme cases are enough.
    let mut possible = [UplinkState::Agreed, UplinkState::Silent]
        .into_iter()
        .flat_map(|own| [choose_if(own, UplinkState::Agreed), choose_if(own, UplinkState::Silent)]);
    let chosen = possible.next().flatten();
    match chosen {
        _ if possible.any(|other| other != chosen) => UplinkChoice::Wait,
        Some(index) => UplinkChoice::Follow(index),
        None => UplinkChoice::Nowhere,
    }
}

/// The history of one uplink for one family.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct UplinkObservation {
    /// The last address that a round has accepted.
    pub address: IpAddr,
    /// When a round last accepted an address.
    #[cfg_attr(feature = "serde", serde(default))]
    pub last: Timestamp,
    /// Since when every round has accepted an address; `None` if the last round did not.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub since: Option<Timestamp>,
}

/// The history of all uplinks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct UplinkHistory {
    #[cfg_attr(
        feature = "serde",
        serde(rename = "uplinks", skip_serializing_if = "is_default", with = "seen")
    )]
    seen: BTreeMap<(String, Family), UplinkObservation>,
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default", with = "rows"))]
    followed: BTreeMap<ListKey, Followed>,
}

/// A list of uplinks, and an address family.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
struct ListKey {
    list: String,
    family: Family,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
struct Followed {
    uplink: String,
}

/// The saved state does not contain the family, because the address determines it.
#[cfg(feature = "serde")]
mod seen {
    use super::{Family, UplinkObservation};
    use alloc::collections::BTreeMap;
    use alloc::string::String;
    use alloc::vec::Vec;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    #[derive(Serialize, Deserialize)]
    struct Row {
        uplink: String,
        #[serde(flatten)]
        seen: UplinkObservation,
    }

    pub(super) fn serialize<S: Serializer>(
        all: &BTreeMap<(String, Family), UplinkObservation>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(
            all.iter().map(|((uplink, _), observation)| Row {
                uplink: uplink.clone(),
                seen: *observation,
            }),
        )
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<BTreeMap<(String, Family), UplinkObservation>, D::Error> {
        let entry = |Row { uplink, seen: observation }: Row| {
            // Old files do not contain `last`. `since` is the latest time for which they prove an
            // accepted address.
            let last = observation.last.max(observation.since.unwrap_or_default());
            ((uplink, Family::of(observation.address)), UplinkObservation { last, ..observation })
        };
        Ok(Vec::deserialize(deserializer)?.into_iter().map(entry).collect())
    }
}

impl UplinkHistory {
    /// Notes that a round accepted only the network over an uplink, not the address. The uplink
    /// works, and the previous address is kept.
    pub fn note_network_only(&mut self, uplink: &str, family: Family, now: Timestamp) {
        if let Some(observation) = self.observation(uplink, family) {
            self.note(uplink, family, Some(observation.address), now);
        }
    }

    /// Notes the accepted address of an uplink, or that there was none.
    pub fn note(&mut self, uplink: &str, family: Family, found: Option<IpAddr>, now: Timestamp) {
        let key = (uplink.to_owned(), family);
        if let Some(address) = found {
            let since = self.seen.get(&key).and_then(|earlier| earlier.since);
            let since = Some(since.unwrap_or(now).min(now));
            self.seen.insert(key, UplinkObservation { address, last: now, since });
        } else if let Some(observation) = self.seen.get_mut(&key) {
            observation.since = None;
        }
    }

    /// The history of an uplink.
    pub fn observation(&self, uplink: &str, family: Family) -> Option<UplinkObservation> {
        self.seen.get(&(uplink.to_owned(), family)).copied()
    }

    /// Notes which uplink of a list is used.
    pub fn note_selected(&mut self, list: &str, family: Family, uplink: &str) {
        let followed = Followed { uplink: uplink.to_owned() };
        self.followed.insert(ListKey { list: list.to_owned(), family }, followed);
    }

    /// The uplink of a list that was last used.
    pub fn selected_uplink(&self, list: &str, family: Family) -> Option<&str> {
        let key = ListKey { list: list.to_owned(), family };
        self.followed.get(&key).map(|followed| followed.uplink.as_str())
    }

    /// The history of all uplinks in order, for saving.
    pub fn observations(&self) -> impl Iterator<Item = (&str, Family, UplinkObservation)> {
        self.seen
            .iter()
            .map(|((uplink, family), observation)| (uplink.as_str(), *family, *observation))
    }

    /// The used uplinks of all lists in order, for saving.
    pub fn selected_uplinks(&self) -> impl Iterator<Item = (&str, Family, &str)> {
        self.followed
            .iter()
            .map(|(key, followed)| (key.list.as_str(), key.family, followed.uplink.as_str()))
    }

    /// Restores a saved entry.
    pub fn restore(&mut self, uplink: String, family: Family, observation: UplinkObservation) {
        self.seen.insert((uplink, family), observation);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use UplinkState::{Agreed, Pending, Silent, Unclear};
    use alloc::vec;

    const NOW: Timestamp = Timestamp::from_secs(10_000);

    fn one(state: UplinkState, since: Option<Timestamp>) -> UplinkCandidate {
        UplinkCandidate { standing: state, since, hold_down: Duration::from_mins(5) }
    }

    #[test]
    fn selects_the_first_working_uplink() {
        let list = [one(Silent, None), one(Agreed, None), one(Agreed, None)];
        assert_eq!(choose(&list, None, NOW), UplinkChoice::Follow(1));
        assert_eq!(choose(&[one(Silent, None)], Some(0), NOW), UplinkChoice::Nowhere);
        assert_eq!(choose(&[], None, NOW), UplinkChoice::Nowhere);
    }

    #[test]
    fn returns_to_a_preferred_uplink_after_its_hold_down_time() {
        let back = |since| {
            choose(&[one(Agreed, since), one(Agreed, Some(Timestamp::EPOCH))], Some(1), NOW)
        };
        assert_eq!(back(None), UplinkChoice::Follow(1));
        assert_eq!(back(Some(NOW.minus(Duration::from_secs(299)))), UplinkChoice::Follow(1));
        assert_eq!(back(Some(NOW.minus(Duration::from_mins(5)))), UplinkChoice::Follow(0));
        assert_eq!(
            back(Some(NOW.plus(Duration::from_secs(5000)))),
            UplinkChoice::Follow(1),
            "the clock was set back"
        );
    }

    #[test]
    fn a_failed_uplink_is_replaced_without_a_hold_down_time() {
        assert_eq!(
            choose(&[one(Agreed, None), one(Silent, None)], Some(1), NOW),
            UplinkChoice::Follow(0)
        );
    }

    #[test]
    fn selects_without_waiting_if_the_result_is_certain() {
        assert_eq!(
            choose(&[one(Agreed, None), one(Pending, None)], Some(0), NOW),
            UplinkChoice::Follow(0)
        );
        assert_eq!(choose(&[one(Pending, None), one(Agreed, None)], None, NOW), UplinkChoice::Wait);
        assert_eq!(
            choose(&[one(Pending, None), one(Agreed, None)], Some(1), NOW),
            UplinkChoice::Follow(1)
        );
        assert_eq!(
            choose(&[one(Pending, Some(Timestamp::EPOCH)), one(Agreed, None)], Some(1), NOW),
            UplinkChoice::Wait
        );
    }

    #[test]
    fn an_unclear_uplink_is_neither_left_nor_returned_to() {
        let unclear = one(Unclear, Some(Timestamp::EPOCH));
        assert_eq!(choose(&[unclear, one(Agreed, None)], Some(0), NOW), UplinkChoice::Follow(0));
        assert_eq!(choose(&[unclear, one(Agreed, None)], Some(1), NOW), UplinkChoice::Follow(1));
        assert_eq!(choose(&[unclear, one(Agreed, None)], None, NOW), UplinkChoice::Follow(0));
        assert_eq!(choose(&[one(Agreed, None), unclear], Some(1), NOW), UplinkChoice::Follow(1));
        assert_eq!(
            choose(&[one(Agreed, Some(Timestamp::EPOCH)), unclear], Some(1), NOW),
            UplinkChoice::Follow(0)
        );
    }

    /// Checks all lists of three uplinks, with all states and each current uplink.
    #[test]
    fn an_early_selection_equals_the_final_one() {
        let kinds: Vec<UplinkCandidate> = [Agreed, Silent, Unclear, Pending]
            .into_iter()
            .flat_map(|state| [None, Some(Timestamp::EPOCH)].map(|since| one(state, since)))
            .collect();
        for number in 0..kinds.len().pow(3) {
            let list: Vec<UplinkCandidate> =
                [1, 8, 64].iter().map(|divisor| kinds[number / divisor % kinds.len()]).collect();
            for current in [None, Some(0), Some(1), Some(2)] {
                let early = choose(&list, current, NOW);
                if early == UplinkChoice::Wait {
                    continue;
                }
                for outcomes in 0..27_usize {
                    let mut late = list.clone();
                    for (candidate, divisor) in late.iter_mut().zip([1, 3, 9]) {
                        if candidate.standing == Pending {
                            candidate.standing = [Agreed, Silent, Unclear][outcomes / divisor % 3];
                        }
                    }
                    assert_eq!(choose(&late, current, NOW), early, "{list:?} {current:?}");
                }
            }
        }
    }

    #[test]
    fn never_selects_an_uplink_without_an_accepted_address() {
        for states in [vec![Silent, Pending], vec![Silent, Agreed], vec![Pending, Pending]] {
            let list: Vec<UplinkCandidate> =
                states.iter().map(|state| one(*state, Some(Timestamp::EPOCH))).collect();
            for current in [None, Some(0), Some(1)] {
                if let UplinkChoice::Follow(index) = choose(&list, current, NOW) {
                    assert_eq!(list[index].standing, Agreed);
                }
            }
        }
    }

    #[test]
    fn keeps_the_address_if_only_the_network_was_accepted() {
        let mut uplinks = UplinkHistory::default();
        let address = "192.0.2.1".parse().expect("an address");
        uplinks.note("fibre", Family::V4, Some(address), Timestamp::from_secs(100));
        let before = uplinks.observation("fibre", Family::V4).expect("the uplink has a history");
        uplinks.note_network_only("fibre", Family::V4, before.last.plus(Duration::from_secs(7)));
        let observation =
            uplinks.observation("fibre", Family::V4).expect("the uplink has a history");
        assert_eq!(
            (observation.address, observation.last),
            (address, before.last.plus(Duration::from_secs(7)))
        );
        uplinks.note_network_only("copper", Family::V4, Timestamp::from_secs(1));
        assert_eq!(
            uplinks.observation("copper", Family::V4),
            None,
            "no address was accepted over this uplink"
        );
    }

    #[test]
    fn a_failure_restarts_the_working_time_of_an_uplink() {
        let mut uplinks = UplinkHistory::default();
        let address = "192.0.2.1".parse().expect("an address");
        let since = |uplinks: &UplinkHistory| {
            uplinks.observation("fibre", Family::V4).and_then(|observation| observation.since)
        };
        uplinks.note("fibre", Family::V4, None, Timestamp::from_secs(50));
        assert_eq!(uplinks.observation("fibre", Family::V4), None);
        uplinks.note("fibre", Family::V4, Some(address), Timestamp::from_secs(100));
        uplinks.note("fibre", Family::V4, Some(address), Timestamp::from_secs(200));
        assert_eq!(since(&uplinks), Some(Timestamp::from_secs(100)));
        uplinks.note("fibre", Family::V4, None, Timestamp::from_secs(300));
        assert_eq!(since(&uplinks), None);
        assert_eq!(
            uplinks.observation("fibre", Family::V4).map(|seen| seen.address),
            Some(address)
        );
        uplinks.note("fibre", Family::V4, Some(address), Timestamp::from_secs(400));
        assert_eq!(since(&uplinks), Some(Timestamp::from_secs(400)));
    }
}
