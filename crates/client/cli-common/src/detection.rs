//! Asks all sources and the router, for the commands that examine the connection.

use dynflare_config::Settings;
use dynflare_core::address::Family;
use dynflare_core::quorum::AddressPart;
pub use dynflare_daemon::nat_facts::{ask_router_briefly, has_public_ipv6_interface};
use dynflare_engine::round::{DetectionHistory, DetectionPath, DetectionSetup};
use dynflare_net::ConnectionRoute;
use dynflare_net::Network;
use dynflare_report::detection::DetectionReport;
use dynflare_report::nat::{NatObservation, NatReport, Reachability};
use dynflare_source::interface;
use dynflare_source::router::RouterReport;
use dynflare_source::{Source, router};
use std::collections::BTreeMap;
use std::net::IpAddr;
use tokio::task::JoinSet;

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
