//! `dynflare detect`: asks all services for the public address.

use super::args;
use super::args::OutputFormat;
use super::exit::Exit;
use super::output::Output;
use super::progress;
use crate::config::Settings;
use crate::report::block::Block;
use crate::report::detection::DetectionReport;
use crate::report::detection_text::{answer_blocks, detection_text};
use crate::report::human::DetailLevel;
use crate::report::nat::{self, NatObservation, NatReport, Reachability};
use crate::report::{json, words};
use crate::round::{DetectionHistory, DetectionPath, DetectionSetup};
use crate::setup;
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_core::quorum::AddressPart;
use dynflare_core::record_policy::FamilyRequirement;
use dynflare_core::saved_state::SavedState;
use dynflare_net::ConnectionRoute;
use dynflare_net::Network;
use dynflare_source::interface;
use dynflare_source::router::{RouterProtocol, RouterReport};
use dynflare_source::{Source, router};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;
use tokio::task::JoinSet;

/// Asks all sources for both address families.
pub(super) async fn run(settings: &Settings, arguments: args::DetectArgs, output: &Output) -> Exit {
    let network = setup::network(settings);
    let setup = setup::detection_setup(settings, &network, &SavedState::default());
    let needs: Vec<(Family, AddressPart)> =
        settings.records.iter().flat_map(|record| record.template.needs()).collect();
    let tasks = async {
        let reports = detect_everything(&setup, &needs, &setup::detection_history(settings)).await;
        (reports, router(settings, arguments, &network).await)
    };
    let (reports, router) = progress::show_while("asking all services", output, tasks).await;
    let connection = detect_nat(&reports, router.as_ref().and_then(|report| report.external)).await;
    let exit = exit(settings, &reports);
    match output.format {
        OutputFormat::Json => {
            let detections: Vec<Value> =
                reports.iter().map(|report| json::detection(report, &output.cleaner)).collect();
            let nat: Vec<Value> = connection.iter().map(json::nat).collect();
            let router = router.as_ref().map(|report| router_value(report, output));
            output.json(
                &json!({ "detections": detections, "router": router, "nat": nat, "exit": exit.code() }),
            );
        }
        OutputFormat::Text => output.blocks(&blocks(&reports, router.as_ref(), &connection, output)),
    }
    exit
}

/// The result for each address family, how this machine is connected, and with `-v` the answers of all services.
fn blocks(
    reports: &[DetectionReport],
    router: Option<&RouterReport>,
    connection: &[NatReport],
    output: &Output,
) -> Vec<Block> {
    let results = reports.iter().map(|report| detection_text(report, &output.cleaner));
    let unanswered = router.filter(|report| report.external.is_none());
    let router = unanswered.map(|report| router_failure(report, output));
    let is_disconnected = reports.iter().all(|report| report.detection.has_no_route());
    let hint = is_disconnected.then(|| "hint: connect this machine to a network".to_owned());
    let lines = results.chain(router).chain(nat::lines(connection)).chain(hint);
    let mut blocks: Vec<Block> = lines.map(Block::Text).collect();
    if output.detail >= DetailLevel::Verbose {
        blocks.extend(answer_blocks(&reports.iter().collect::<Vec<_>>(), &output.cleaner));
    }
    blocks
}

/// Whether the required addresses are known: those of the families that a record requires, or of any family
/// if none is required. If records only need the network, that is sufficient. Certainty that there is no
/// address does not count.
fn exit(settings: &Settings, reports: &[DetectionReport]) -> Exit {
    let has_address =
        |family: &Family| reports.iter().any(|report| report.family() == *family && report.has_result());
    let required =
        settings.records.iter().filter(|record| record.family_requirement == FamilyRequirement::Required);
    let required: BTreeSet<Family> = required.flat_map(|record| record.template.families()).collect();
    if Family::BOTH.iter().any(has_address) && required.iter().all(has_address) {
        Exit::Success
    } else {
        Exit::NotAgreed
    }
}

/// The router's report, if the user has requested it or the pool contains the router.
pub(super) async fn router(
    settings: &Settings,
    arguments: args::DetectArgs,
    network: &Network,
) -> Option<RouterReport> {
    let is_in_pool = settings.pool.value.iter().any(Source::is_router);
    let timeout = settings.rules.times().source_timeout;
    if !is_in_pool && !arguments.router {
        return None;
    }
    Some(router::query_router(network, ConnectionRoute::for_family(Family::V4), timeout).await)
}

/// Explains why the router's address is unknown.
fn router_failure(report: &RouterReport, output: &Output) -> String {
    let Some(gateway) = report.gateway else {
        return "router: not found (no IPv4 default route with a gateway)".to_owned();
    };
    let failure = |(protocol, fault): &(RouterProtocol, Fault)| {
        format!("{}: {}", protocol.as_str(), words::fault_cause(fault, &output.cleaner))
    };
    let failures: Vec<String> = report.faults.iter().map(failure).collect();
    format!("router: {gateway} does not report its external address ({})", failures.join("; "))
}

fn router_value(report: &RouterReport, output: &Output) -> Value {
    let faults = report.faults.iter().map(
        |(protocol, fault)| json!({ "protocol": protocol.as_str(), "fault": json::fault(fault, &output.cleaner) }),
    );
    json!({
        "gateway": report.gateway.map(|address| address.to_string()),
        "external": report.external.map(|address| address.to_string()),
        "protocol": report.protocol.map(RouterProtocol::as_str),
        "faults": faults.collect::<Vec<_>>(),
    })
}

/// Determines how this machine is connected, using the IPv4 address that the router reports, if any.
pub(super) async fn detect_nat(detections: &[DetectionReport], router: Option<IpAddr>) -> Vec<NatReport> {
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
        reports.push(connection);
    }
    reports
}

/// The answers of all sources over the default route and every uplink.
async fn detect_everything(
    setup: &DetectionSetup,
    needs: &[(Family, AddressPart)],
    history: &DetectionHistory,
) -> Vec<DetectionReport> {
    let uplinks = [None].into_iter().chain(setup.uplinks.keys().cloned().map(Some));
    let paths_of = |uplink: Option<Arc<str>>| {
        Family::BOTH.map(|family| DetectionPath { family, uplink: uplink.clone() })
    };
    detect_all(setup, uplinks.flat_map(paths_of).collect(), needs, history).await
}

/// The answers of all sources for these detection paths, requested in parallel.
pub(super) async fn detect_all(
    setup: &DetectionSetup,
    paths: Vec<DetectionPath>,
    needs: &[(Family, AddressPart)],
    history: &DetectionHistory,
) -> Vec<DetectionReport> {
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
