//! Asks the source that a record names instead of the pool.
//!
//! The user has chosen it for this record, so it decides alone. If it is on this machine, it may
//! also report an address of a private network.

use crate::round::address::detections::DetectionSetup;
use dynflare_core::address::{Family, Prefix};
use dynflare_core::quorum::{AddressPart, Opinion, QuorumRules, VotingRule};
use dynflare_source::{Detection, Source};

/// The blocks of private networks (RFC 1918, RFC 4193), and the shared one that Tailscale uses (RFC
/// 6598).
const PRIVATE_BLOCKS: [&str; 5] =
    ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7"];

/// The blocks that are accepted from a named source in addition to `allow`. A private address from
/// a service or from the router only shows that there is another NAT.
pub fn accepted_blocks(source: &Source) -> impl Iterator<Item = Prefix> + use<> {
    let is_local = source.allows_private && !source.is_remote() && !source.is_router();
    let blocks: &[&str] = if is_local { &PRIVATE_BLOCKS } else { &[] };
    blocks.iter().map(|block| block.parse().expect("invariant: the blocks are valid"))
}

impl DetectionSetup {
    /// The setup in which only this source is asked.
    pub(super) fn for_single_source(&self, source: &Source) -> Self {
        let rules = QuorumRules::new(Some(1), Some(1), VotingRule::Majority)
            .and_then(|rules| rules.with_timeouts(self.rules.times()))
            .expect("invariant: one source is a majority, and the times are from valid rules");
        Self { sources: [source.clone()].into(), rules, ..self.clone() }
    }

    /// Asks the only source of a setup from [`Self::for_single_source`].
    pub(super) async fn ask_named_source(
        &self,
        family: Family,
        parts: &[AddressPart],
    ) -> Option<Detection> {
        let source = self.sources.first()?;
        // An interface can have private addresses next to a public one, which is then the better
        // choice.
        if source.kind() == "interface" {
            let public = self.ask_panel(family, parts).await?;
            match (public.verdict.outcome.agreed(), family) {
                // Without a result, a public IPv6 address exists but cannot be used now, as during
                // a change of the prefix.
                (Some(Opinion::Address(_)), _) | (None, Family::V6) => return Some(public),
                (Some(Opinion::NoAddress), _) | (None, Family::V4) => {}
            }
        }

        let mut setup = self.clone();
        setup.filters.allow.extend(accepted_blocks(source));
        setup.ask_panel(family, parts).await
    }
}
