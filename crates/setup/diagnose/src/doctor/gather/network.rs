//! The checks that need no account: the sources, the connection, plain DNS and the trusted
//! certificate authorities.

use crate::doctor::Args;
use crate::doctor::gather::{CheckResults, spawn_check, value_or_report};
use crate::findings::FindingSubject::Sources;
use crate::findings::{Finding, connection, ipv6, offline, quorum, resolver, sources, trust};
use dynflare_cli_common::detection::{ask_router, ask_router_briefly, detect_all, detect_nat};
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::address::Family;
use dynflare_core::desired::record_policy::FamilyRequirement;
use dynflare_core::quorum::AddressPart;
use dynflare_core::quorum::uplink::UplinkSelection;
use dynflare_core::saved_state::SavedState;
use dynflare_daemon::trigger::sentinel;
use dynflare_engine::round::{DetectionPath, DetectionSetup};
use dynflare_messages::clean::Cleaner;
use dynflare_net::connection::tls;
use dynflare_net::{Network, RequestEffect};
use dynflare_report::detection::DetectionReport;
use dynflare_report::network_state::explain_dead_line;
use dynflare_round_setup as round_setup;
use dynflare_source::interception::{self, InterceptionProbes};
use dynflare_source::{AddressFilters, SourceQuestion, detection, interface};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

/// The timeout of the queries that detect intercepted DNS traffic: at least one of them is never
/// answered.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// The operators whose servers are needed for that.
const PROBED_OPERATORS: [&str; 2] = ["google", "opendns"];

/// What the router says about its address.
#[derive(Default)]
struct RouterAnswer {
    /// Its address, if the user has asked for it. Only this can cause a warning.
    requested: Option<IpAddr>,
    /// Any answer, also an empty one.
    reported: Option<IpAddr>,
}

/// Queries the sources and the router, and judges what their answers show about this machine's
/// network.
pub(super) async fn check_network(
    settings: &Settings,
    arguments: Args,
    network: &Network,
    cleaner: &Cleaner,
) -> CheckResults {
    let needs = detection_needs(settings);
    let has_ipv4 = needs.contains_key(&DetectionPath { family: Family::V4, uplink: None });
    let ((mut results, reports), router) = tokio::join!(
        check_sources(settings, &needs, network, cleaner),
        router_answer(settings, arguments, has_ipv4, network),
    );

    let established = detect_nat(&reports, router.requested).await;
    let complete = detect_nat(&reports, router.reported).await;
    let record = settings.records.iter().find(|record| {
        record.key().rtype.family() == Some(Family::V4)
            && record.option_keys().all(|key| key != "source")
    });
    for (established, complete) in established.iter().zip(&complete) {
        if let Some(report) = default_report(&reports, complete.observation.family)
            && report.detour.is_none()
        {
            results.findings.extend(connection::judge_reachability(established, complete, record));
        }
    }
    results
}

/// Without the user's request, the router is only asked if a record `has_ipv4` through it.
async fn router_answer(
    settings: &Settings,
    arguments: Args,
    has_ipv4: bool,
    network: &Network,
) -> RouterAnswer {
    match ask_router(settings, arguments.router, network).await {
        Some(report) => RouterAnswer { requested: report.external, reported: report.reported },
        None if has_ipv4 => {
            let reported = ask_router_briefly(settings, network.clone()).await;
            RouterAnswer { requested: None, reported }
        }
        None => RouterAnswer::default(),
    }
}

/// The checks that do not need the router, and the detections on which they are based.
async fn check_sources(
    settings: &Settings,
    needs: &BTreeMap<DetectionPath, FamilyRequirement>,
    network: &Network,
    cleaner: &Cleaner,
) -> (CheckResults, Vec<DetectionReport>) {
    let paths: Vec<DetectionPath> = needs.keys().cloned().collect();
    let setup = round_setup::detection_setup(settings, network, &SavedState::default());
    let history = round_setup::detection_history(settings);
    let (detections, named, trust) = tokio::join!(
        spawn_check(Sources, detect_all(settings, setup.clone(), paths, history)),
        round_setup::ask_named_sources(settings, &setup),
        check_trust(settings, network, cleaner),
    );

    let mut findings = vec![trust];
    let reports = value_or_report(detections, &mut findings);
    findings.extend(named.iter().map(|report| sources::judge_named_source(report, cleaner)));
    if needs.is_empty() {
        if named.is_empty() {
            findings.push(
                Finding::note(Sources, "skipped: no record needs an IP address")
                    .hint("add a hostname"),
            );
        }
        return (CheckResults { findings, is_offline: false, dead_line: None }, reports);
    }

    // Each report is for one of the paths in `needs`.
    for report in &reports {
        findings.extend(judge_detection(report, needs[&report.path()], settings, &setup, cleaner));
    }

    let (ipv6_address, plain_dns) = tokio::join!(
        check_ipv6_address(settings, &setup.filters, default_report(&reports, Family::V6)),
        check_plain_dns(settings, network, &reports),
    );
    findings.extend(ipv6_address);
    findings.push(plain_dns);
    findings.extend(settings.proxies.default_proxy().map(connection::describe_proxy));

    // If a proxy is configured, the findings explain that the sources do not use it.
    let is_offline = settings.proxies.name().is_none() && offline::is_offline(&reports);
    let dead_line = reports.iter().find_map(explain_dead_line);
    (CheckResults { findings, is_offline, dead_line }, reports)
}

/// The findings about the sources and the quorum of one detection.
fn judge_detection(
    report: &DetectionReport,
    need: FamilyRequirement,
    settings: &Settings,
    setup: &DetectionSetup,
    cleaner: &Cleaner,
) -> Vec<Finding> {
    if let Some(finding) = connection::judge_detour(report, cleaner) {
        // The answers describe the detour, not the connection.
        return vec![finding];
    }

    let mut findings = sources::judge(report, &settings.pool.origin, cleaner);

    // A round makes the same check before it queries the sources.
    let has_enough_sources = setup.detection_context().check_source_count(report.family()).is_ok();
    if need == FamilyRequirement::IfPresent && !has_enough_sources {
        findings.push(quorum::judge_uncovered_family(report));
    } else {
        findings.push(quorum::judge(report, need, cleaner));
    }
    findings
}

/// The detection of this family over the default connection.
fn default_report(reports: &[DetectionReport], family: Family) -> Option<&DetectionReport> {
    reports.iter().find(|report| report.uplink.is_none() && report.family() == family)
}

/// The address families that records use on each uplink, and whether they need them.
fn detection_needs(settings: &Settings) -> BTreeMap<DetectionPath, FamilyRequirement> {
    let mut needs = BTreeMap::new();
    for record in round_setup::managed_records(settings) {
        for path in record.pool_paths() {
            // With several uplinks, one of them may be down.
            let need = if path.uplink.is_none() {
                record.family_requirement
            } else {
                FamilyRequirement::IfPresent
            };
            let entry = needs.entry(path).or_insert(need);
            *entry = need.max(*entry);
        }
    }
    needs
}

/// Checks the trusted certificate authorities.
async fn check_trust(settings: &Settings, network: &Network, cleaner: &Cleaner) -> Finding {
    let authorities = tokio::task::spawn_blocking(tls::count_system_authorities);
    let (config, system) = tokio::join!(network.trust_store().config(tls::HTTP), authorities);
    let fault = config.err().map(|error| error.into_fault(RequestEffect::Read));
    // If reading the system's store panics, it counts as empty.
    let system = system.unwrap_or_default();
    trust::judge(
        tls::SystemStore::current(),
        system,
        settings.ca_files.len(),
        fault.as_ref(),
        cleaner,
    )
}

/// Checks which of this machine's IPv6 addresses the sources see, if a record contains the whole
/// address.
async fn check_ipv6_address(
    settings: &Settings,
    filters: &AddressFilters,
    report: Option<&DetectionReport>,
) -> Option<Finding> {
    let is_published = |record: &RecordSettings| {
        record.uplink_selection == UplinkSelection::Default
            && record.source.is_none()
            && record.template.needs().contains(&(Family::V6, AddressPart::Whole))
    };
    if !settings.records.iter().any(is_published) {
        return None;
    }
    if let Some(finding) = report.and_then(ipv6::judge_temporary_address) {
        return Some(finding);
    }

    let addresses = interface::judge_default_interface(Family::V6, filters).await?;
    Some(ipv6::judge_address_selection(&addresses, report.and_then(DetectionReport::address)))
}

/// Checks whether DNS queries are answered by the intended servers. It only queries operators that
/// are sources anyway.
async fn check_plain_dns(
    settings: &Settings,
    network: &Network,
    reports: &[DetectionReport],
) -> Finding {
    let asked = sentinel::sources(&settings.pool, settings.general.privacy.value);
    if !PROBED_OPERATORS
        .iter()
        .all(|operator| asked.iter().any(|source| source.operator == *operator))
    {
        return resolver::describe_skipped_check();
    }

    let address_of = |family| default_report(reports, family).and_then(DetectionReport::address);
    let has_only_ipv6 = address_of(Family::V4).is_none() && address_of(Family::V6).is_some();
    let family = if has_only_ipv6 { Family::V6 } else { Family::V4 };
    let agreed = address_of(family);

    let addresses_seen = Mutex::default();
    let filters = AddressFilters::default();
    let route = detection::route(family, network.socket_binding()).await;
    let question = SourceQuestion {
        family,
        route,
        network,
        timeout: PROBE_TIMEOUT,
        filters: &filters,
        details: &addresses_seen,
    };
    let observed = interception::observe(&InterceptionProbes::built_in(), agreed, question).await;
    let finding = resolver::judge_interception(family, &interception::judge(&observed));

    let has_plain_source =
        settings.pool.value.iter().any(|source| matches!(source.kind(), "dns-udp" | "dns-tcp"));
    if has_plain_source { finding } else { resolver::without_plain_sources(finding) }
}
