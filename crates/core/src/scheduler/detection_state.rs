//! The known address of each detection path, and reported addresses that are currently ignored.

use crate::address::Family;
use crate::pacing::MonotonicTime;
use crate::pacing::random::Random;
use crate::quorum::Opinion;
use crate::scheduler::events::DetectionPath;
use crate::scheduler::timing::IGNORED_BACKOFF;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::net::IpAddr;

/// How many addresses can be ignored at the same time. Behind a NAT with several addresses, each
/// request can return another one.
const MAX_IGNORED: usize = 3;

/// The state of one detection path.
#[derive(Clone, Debug, Default)]
pub(super) struct DetectionState {
    /// The last accepted result; `None` if there was none yet.
    agreed: Option<Opinion>,
    /// Addresses that a single source reported and the quorum did not accept, at most
    /// [`MAX_IGNORED`].
    ignored: Vec<IgnoredAddress>,
    /// The number of different ones so far.
    doubted: u32,
}

/// An address that is ignored for a while.
#[derive(Clone, Copy, Debug)]
struct IgnoredAddress {
    address: IpAddr,
    /// How often it was reported. Starts with the number of earlier ignored addresses.
    times: u32,
    until: MonotonicTime,
}

/// The states of all detection paths.
#[derive(Debug, Default)]
pub(super) struct DetectionStates(pub(super) BTreeMap<DetectionPath, DetectionState>);

impl DetectionStates {
    /// Keeps only these paths, with their known state.
    pub(super) fn keep(&mut self, lines: impl Iterator<Item = DetectionPath>) {
        self.0 = lines
            .map(|line| {
                let state = self.0.get(&line).cloned().unwrap_or_default();
                (line, state)
            })
            .collect();
    }

    /// Notes an accepted result, and returns whether it differs from the previous one.
    pub(super) fn note_agreed(&mut self, line: &DetectionPath, agreement: Opinion) -> bool {
        let Some(state) = self.0.get_mut(line) else { return false };
        let other = state.agreed != Some(agreement);
        if other {
            // The earlier doubts no longer apply to the new address.
            *state = DetectionState { agreed: Some(agreement), ..DetectionState::default() };
        }
        other
    }

    /// Whether this address has been reported before, and the quorum has not accepted it.
    pub(super) fn is_doubted(&self, line: &DetectionPath, reported: IpAddr) -> bool {
        let Some(state) = self.0.get(line) else { return false };
        state.ignored.iter().any(|ignored| ignored.address == reported)
    }

    /// Whether an address reported by a single source is a reason for a round.
    ///
    /// An address that the quorum did not accept is ignored for an increasing time. The source may
    /// always see a different address, or be the first to see a new one. Repeating one address does
    /// not extend the time for others.
    pub(super) fn note_sighting(
        &mut self,
        line: &DetectionPath,
        reported: IpAddr,
        now: MonotonicTime,
        random: &mut Random,
    ) -> bool {
        let Some(state) = self.0.get_mut(line) else { return false };
        if state.agreed == Some(Opinion::Address(reported)) {
            return false;
        }
        let times = match state.ignored.iter().position(|ignored| ignored.address == reported) {
            Some(index) if now < state.ignored[index].until => return false,
            Some(index) => state.ignored.remove(index).times.saturating_add(1),
            None => {
                if state.ignored.len() == MAX_IGNORED {
                    let expired = state.ignored.iter().position(|ignored| ignored.until <= now);
                    let Some(expired) = expired else { return false };
                    state.ignored.remove(expired);
                }
                state.doubted = state.doubted.saturating_add(1);
                state.doubted
            }
        };
        state.ignored.push(IgnoredAddress {
            address: reported,
            times,
            until: now + IGNORED_BACKOFF.after(times, random.next_u64()),
        });
        true
    }

    /// Whether the external address reported by the router is a reason for a round. Behind another
    /// NAT, it always differs from the accepted one.
    pub(super) fn note_router_address(
        &mut self,
        reported: IpAddr,
        now: MonotonicTime,
        random: &mut Random,
    ) -> bool {
        let default_route = DetectionPath { family: Family::of(reported), uplink: None };
        self.note_sighting(&default_route, reported, now, random)
    }
}
