//! Asks all sources and the router, for the commands that examine the connection.

use dynflare_config::Settings;
use dynflare_core::address::Family;
use dynflare_core::quorum::AddressPart;
use dynflare_engine::round::{DetectionHistory, DetectionPath, DetectionSetup};
use dynflare_net::ConnectionRoute;
use dynflare_net::Network;
use dynflare_report::detection::DetectionReport;
use dynflare_report::nat::{self, NatObservation, NatReport, Reachability};
use dynflare_source::interface;
use dynflare_source::router::RouterReport;
use dynflare_source::router::events::RouterEventMode;
use dynflare_source::{Source, router};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;
use tokio::task::JoinSet;

/// The time for a router that the user has not asked for. It may delay its answer to the search by
/// a second.
const BRIEF_TIME: Duration = Duration::from_millis(1500);

/// The router's report, if the user has requested it or the pool contains the router.
pub async fn ask_router(
    settings: &Settings,
    is_requested: bool,
    network: &Network,
) -> Option<RouterReport> {
    let is_in_pool = settings.pool.value.iter().any(Source::is_router);
    let timeout = settings.rules.times().source_timeout;
    if !is_in_pool && !is_requested {
        return None;
    }
    Some(router::query_router(network, ConnectionRoute::for_family(Family::V4), timeout).await)
}

/// The address that the router reports within a short time, unless `router_events` is `off`. Unlike
/// [`ask_router`], this never creates a port mapping.
pub fn ask_router_briefly(
    settings: &Settings,
    network: Network,
) -> impl Future<Output = Option<IpAddr>> + Send + use<> {
    let mode = settings.router_events.value;
    async move {
        match mode {
            RouterEventMode::Off => None,
            RouterEventMode::Listen | RouterEventMode::Subscribe => {
                router::query_forwarding(&network, None, BRIEF_TIME).await.external
            }
        }
    }
}

/// Determines how this machine is connected, using the IPv4 address that the router reports, if
/// any.
pub async fn detect_nat(detections: &[DetectionReport], router: Option<IpAddr>) -> Vec<NatReport> {
    let mut reports = Vec::new();
    for report in detections.iter().filter(|report| report.uplink.is_none()) {
        let family = report.family();
        let public = report.address();
        let router = router.filter(|address| Family::of(*address) == family);
        let local_addresses = interface::default_interface_addresses(family).await;
        let mut connection = NatObservation { family, router, local_addresses, public }.judge();
        if report.detour.is_some() && public.is_some() {
            connection.reachability = Reachability::VpnOrProxy;
        }
        if connection.reachability == Reachability::CarrierGrade {
            connection.has_ipv6 = has_public_ipv6_interface().await;
        }
        reports.push(connection);
    }
    reports
}

/// Whether the interface with the IPv6 default route has an address that visitors can reach.
pub async fn has_public_ipv6_interface() -> bool {
    let addresses = interface::default_interface_addresses(Family::V6).await;
    addresses.iter().any(|(address, _)| nat::is_global(*address))
}

/// The answers of all sources for these detection paths, requested in parallel.
pub fn detect_all(
    settings: &Settings,
    setup: DetectionSetup,
    paths: Vec<DetectionPath>,
    history: DetectionHistory,
) -> impl Future<Output = Vec<DetectionReport>> + Send + use<> {
    let needs: Vec<(Family, AddressPart)> =
        settings.records.iter().flat_map(|record| record.template.needs()).collect();

    async move {
        let mut tasks = JoinSet::new();
        for (index, path) in paths.into_iter().enumerate() {
            let family_needs = needs.iter().filter(|(family, _)| *family == path.family);
            let parts: Vec<AddressPart> = family_needs.map(|(_, part)| *part).collect();
            let (setup, history) = (setup.clone(), history.clone());
            tasks.spawn(async move { (index, setup.ask_all(&path, &parts, &history).await) });
        }
        let mut reports: BTreeMap<usize, DetectionReport> = BTreeMap::new();
        while let Some(result) = tasks.join_next().await {
            if let Ok((index, Some(report))) = result {
                reports.insert(index, report);
            }
        }
        reports.into_values().collect()
    }
}
