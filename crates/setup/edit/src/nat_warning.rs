//! Behind carrier-grade NAT or a second router, the public address does not belong to the user's
//! router. A new name would get a correct record, and visitors could still not connect.
//!
//! This module asks the router for its address while a name is added, and warns about that.

use dynflare_cli_common::detection::{ask_router_briefly, detect_nat};
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::record::RecordType;
use dynflare_daemon::nat_facts::has_answer_from_internet;
use dynflare_engine::event::RecordEvent;
use dynflare_messages::hint::Hint;
use dynflare_report::nat::{NatReport, Reachability};
use dynflare_round_setup as round_setup;
use std::net::IpAddr;
use std::slice;
use tokio::task::JoinSet;

/// A question to the router that runs beside the other steps of a task. Dropping it ends it.
pub(super) struct NatCheck {
    question: JoinSet<Option<IpAddr>>,
}

impl NatCheck {
    pub(super) fn start(settings: &Settings) -> Self {
        let mut question = JoinSet::new();
        question.spawn(ask_router_briefly(settings, round_setup::network(settings)));
        Self { question }
    }

    /// How IPv4 is connected, according to a round with the new names.
    pub(super) async fn finish(mut self, events: &[RecordEvent]) -> Option<NatReport> {
        let event = events
            .iter()
            .find(|event| event.key.rtype == RecordType::A && event.entry.named_source.is_none())?;
        let report = event.detections.first()?;
        if !has_answer_from_internet(report) {
            return None;
        }

        let router = self.question.join_next().await.and_then(Result::ok).flatten();
        detect_nat(slice::from_ref(report.as_ref()), router).await.pop()
    }
}

/// The warning for a new hostname with this A record.
pub(super) fn warning(nat: &NatReport, record: Option<&RecordSettings>) -> Option<Hint> {
    // The round itself reports a VPN.
    if !nat.is_obstructed() || nat.reachability == Reachability::VpnOrProxy {
        return None;
    }

    let warning = format!("visitors may not reach the hostname over IPv4: {}", nat.description());
    Some(Hint::from(warning).and(nat.advice_for(record)?))
}

/// Whether CGNAT or a VPN gives other connections the same address. A second router does not.
pub(super) fn is_address_shared(nat: Option<&NatReport>, events: &[RecordEvent]) -> bool {
    let mut reports = events.iter().flat_map(|event| &event.detections);
    reports.any(|report| report.detour.is_some())
        || nat.is_some_and(|nat| nat.is_obstructed() && nat.reachability != Reachability::DoubleNat)
}
