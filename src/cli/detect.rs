//! `dynflare detect`: asks all services for the public address.

use dynflare_cli_common::detection::{ask_router, detect_all, detect_nat};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::progress;
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::address::Family;
use dynflare_core::desired::record_policy::FamilyRequirement;
use dynflare_core::fault::Fault;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::round::DetectionPath;
use dynflare_messages::explanation::fault_cause;
use dynflare_messages::problem::hint_text;
use dynflare_report::block::Block;
use dynflare_report::detection::DetectionReport;
use dynflare_report::detection_text::{answer_blocks, detection_text};
use dynflare_report::human::DetailLevel;
use dynflare_report::json;
use dynflare_report::nat::{self, NatReport};
use dynflare_round_setup as round_setup;
use dynflare_source::router::{RouterProtocol, RouterReport};
use itertools::Itertools;
use serde_json::{Value, json};

/// The options of `dynflare detect`.
#[derive(clap::Args, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Args {
    /// Also ask your router, to detect CGNAT or double NAT
    #[arg(long)]
    pub router: bool,
}

/// Asks all sources for both address families.
pub(super) async fn run(settings: &Settings, arguments: Args, output: &Output) -> Exit {
    let network = round_setup::network(settings);
    let setup = round_setup::detection_setup(settings, &network, &SavedState::default());
    // The default route, and every uplink.
    let uplinks = [None].into_iter().chain(setup.uplinks.keys().cloned().map(Some));
    let paths = uplinks.flat_map(|uplink| {
        Family::BOTH.map(|family| DetectionPath { family, uplink: uplink.clone() })
    });

    let tasks = async {
        let history = round_setup::detection_history(settings);
        let reports = detect_all(settings, setup.clone(), paths.collect(), history).await;
        let named = round_setup::ask_named_sources(settings, &setup).await;
        (reports, named, ask_router(settings, arguments.router, &network).await)
    };
    let (mut reports, named, router) =
        progress::show_while("looking up your IP address", output, tasks).await;
    let connection = detect_nat(&reports, router.as_ref().and_then(|report| report.reported)).await;
    reports.extend(named);

    let exit = exit(settings, &reports);
    match output.format {
        OutputFormat::Json => {
            let detections =
                reports.iter().map(|report| json::detection(report, &output.cleaner)).collect_vec();
            let nat = connection.iter().map(json::nat).collect_vec();
            let router = router.as_ref().map(|report| router_value(report, output));
            output.json(&json!({
                "detections": detections, "router": router, "nat": nat, "exit": exit.code()
            }));
        }
        OutputFormat::Text => {
            output.blocks(&blocks(&reports, router.as_ref(), &connection, output));
        }
    }
    exit
}

/// The result for each address family, how this machine is connected, and with `-v` the answers of
/// all services.
fn blocks(
    reports: &[DetectionReport],
    router: Option<&RouterReport>,
    connection: &[NatReport],
    output: &Output,
) -> Vec<Block> {
    let mut lines =
        reports.iter().map(|report| detection_text(report, &output.cleaner)).collect_vec();
    if let Some(report) = router
        && report.external.is_none()
    {
        lines.push(router_failure(report, output));
    }
    lines.extend(nat::lines(connection));

    let mut of_pool = reports.iter().filter(|report| report.named_source.is_none());
    if of_pool.all(DetectionReport::has_no_local_route) {
        lines.push(hint_text("connect this machine to a network"));
    }

    let mut blocks = lines.into_iter().map(Block::Text).collect_vec();
    if output.detail >= DetailLevel::Verbose {
        blocks.extend(answer_blocks(&reports.iter().collect_vec(), &output.cleaner));
    }
    blocks
}

/// Whether the required addresses are known: a public one, and those of the families that a record
/// requires. If records only need the network, that is sufficient. Certainty that there is no
/// address does not count.
fn exit(settings: &Settings, reports: &[DetectionReport]) -> Exit {
    let has_address = |source: Option<&String>, family: Family| {
        let is_asked = |report: &&DetectionReport| {
            report.named_source.as_ref() == source && report.family() == family
        };
        reports.iter().filter(is_asked).any(DetectionReport::has_result)
    };
    let has_addresses = |record: &RecordSettings| {
        let source = record.source.as_ref().map(|source| &source.id);
        record.template.families().into_iter().all(|family| has_address(source, family))
    };

    let mut required = settings
        .records
        .iter()
        .filter(|record| record.family_requirement == FamilyRequirement::Required);
    if Family::BOTH.into_iter().any(|family| has_address(None, family))
        && required.all(has_addresses)
    {
        Exit::Success
    } else {
        Exit::NotAgreed
    }
}

/// Explains why the router's address is unknown.
fn router_failure(report: &RouterReport, output: &Output) -> String {
    let Some(gateway) = report.gateway else {
        return "router: not found (no IPv4 default route with a gateway)".to_owned();
    };
    let failure = |(protocol, fault): &(RouterProtocol, Fault)| {
        format!("{}: {}", protocol.as_str(), fault_cause(fault, &output.cleaner))
    };
    let failures = report.faults.iter().map(failure).join("; ");
    format!("router: {gateway} does not report its external IP address ({failures})")
}

fn router_value(report: &RouterReport, output: &Output) -> Value {
    let faults = report.faults.iter().map(|(protocol, fault)| {
        json!({
            "protocol": protocol.as_str(), "fault": json::fault(fault, &output.cleaner)
        })
    });
    json!({
        "gateway": report.gateway,
        "external": report.external,
        "protocol": report.protocol.map(RouterProtocol::as_str),
        "faults": faults.collect_vec(),
    })
}
