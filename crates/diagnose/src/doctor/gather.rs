//! Collects the facts for the diagnosis. All checks run concurrently, each in its own task and with the usual
//! timeouts. [`crate::findings`] evaluates the results.

mod local;
mod providers;

use super::Args;
use crate::findings::FindingSubject::{self, Configuration, Credential, Record, Sources};
use crate::findings::{
    Finding, clock, connection, files, ipv6, last_run, offline, other_clients, quorum, record, resolver,
    sources, trust,
};
use dynflare_command::detection::{ask_router, detect_all, detect_nat};
use dynflare_config::{Diagnostic, RecordSettings, Settings, round_setup};
use dynflare_core::address::Family;
use dynflare_core::quorum::AddressPart;
use dynflare_core::record_policy::FamilyRequirement;
use dynflare_core::saved_state::SavedState;
use dynflare_core::uplink::UplinkSelection;
use dynflare_daemon::discovery;
use dynflare_daemon::trigger::sentinel;
use dynflare_engine::round::{DetectionPath, DetectionSetup};
use dynflare_engine::state_file::LoadedState;
use dynflare_net::server_clocks::ServerClocks;
use dynflare_net::{Network, RequestEffect, tls};
use dynflare_report::clean::Cleaner;
use dynflare_report::detection::DetectionReport;
use dynflare_report::hint::Hint;
use dynflare_report::history;
use dynflare_source::interception::{self, InterceptionProbes};
use dynflare_source::{AddressFilters, SourceQuestion, detection, interface};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Mutex;
use std::time::Duration;

/// The timeout of the queries that detect intercepted DNS traffic: at least one of them is never answered.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// The operators whose servers are needed for that.
const PROBED_OPERATORS: [&str; 2] = ["google", "opendns"];

/// Checks the sources and this machine, and the providers if the settings `has_accounts`.
pub(super) async fn gather(
    settings: &Settings,
    notices: &[Diagnostic],
    has_accounts: bool,
    arguments: Args,
    cleaner: &Cleaner,
) -> Vec<Finding> {
    let mut settings = settings.clone();
    let clocks = ServerClocks::listening();
    let network = round_setup::network(&settings).with_server_clocks(clocks.clone());
    let (results, is_offline) = if has_accounts {
        check_with_accounts(&mut settings, arguments, &network, cleaner).await
    } else {
        check_detection(&settings, arguments, &network, cleaner).await
    };
    let mut findings = local::check_files(&settings, notices, has_accounts, cleaner);
    findings.extend(results);
    let servers = clocks.offsets();
    findings.extend(clock::judge(
        dynflare_engine::now(),
        &servers,
        &providers::signed_accounts(&settings),
        cleaner,
    ));
    if is_offline && servers.is_empty() { offline::summarize(findings) } else { findings }
}

/// The checks of sources and providers, and whether this machine seems to be offline. Adds the names of services.
async fn check_with_accounts(
    settings: &mut Settings,
    arguments: Args,
    network: &Network,
    cleaner: &Cleaner,
) -> (Vec<Finding>, bool) {
    let now = dynflare_engine::now();
    let LoadedState { mut saved_state, warning, .. } = round_setup::read_saved_state(settings);
    let problems = discovery::find_services(settings, network, &mut saved_state, now).await;
    let (history, history_error) = match settings.state_dir.value.as_deref().map(history::read).transpose() {
        Ok(history) => (history.unwrap_or_default(), None),
        Err(error) => {
            (history::HistoryContents::default(), Some(format!("cannot read the history: {error}")))
        }
    };
    let ((mut findings, is_offline), (events, plan_error), (permissions, permissions_error)) = tokio::join!(
        check_detection(settings, arguments, network, cleaner),
        spawn_check(Record, providers::plan_changes(settings, saved_state.clone(), network)),
        spawn_check(Credential, providers::query_permissions(settings, network)),
    );
    findings.extend(plan_error.into_iter().chain(permissions_error));
    findings
        .extend(problems.notes.iter().map(|problem| Finding::warning(Configuration, cleaner.clean(problem))));
    findings.extend(problems.failures.iter().map(|failure| Finding {
        hint: failure.hint.clone().map(Hint::from),
        ..Finding::error(Configuration, cleaner.clean(&failure.sentence()))
    }));
    findings.extend(providers::check_credentials(settings, &events, &permissions, cleaner));
    findings.extend(last_run::judge(&events, &saved_state.troubles, now, cleaner));
    findings.extend(last_run::judge_outdated(&events, &saved_state));
    findings.extend(record::judge(&events, cleaner));
    findings.extend(providers::check_skipped_families(settings, &events, cleaner).await);
    findings.extend(other_clients::judge(&events, &history.events, now, cleaner));
    let read_errors = warning.iter().map(ToString::to_string).chain(history_error);
    findings.extend(read_errors.map(|reason| files::judge_read_error(&reason, cleaner)));
    (findings, is_offline && !events.iter().any(providers::has_answered))
}

/// The checks that need no accounts, and whether this machine seems to be offline.
async fn check_detection(
    settings: &Settings,
    arguments: Args,
    network: &Network,
    cleaner: &Cleaner,
) -> (Vec<Finding>, bool) {
    let needs = detection_needs(settings);
    let paths: Vec<DetectionPath> = needs.keys().cloned().collect();
    let setup = round_setup::detection_setup(settings, network, &SavedState::default());
    let ((reports, detection_error), router, named, trust) = tokio::join!(
        spawn_check(Sources, run_detections(settings, setup.clone(), paths)),
        ask_router(settings, arguments.router, network),
        round_setup::ask_named_sources(settings, &setup),
        check_trust(settings, network, cleaner),
    );
    let mut findings = vec![trust];
    findings.extend(detection_error);
    findings.extend(named.iter().map(|report| sources::judge_named_source(report, cleaner)));
    if needs.is_empty() {
        let skipped = Finding::note(Sources, "skipped: no record needs an address");
        findings.extend(named.is_empty().then(|| skipped.hint("add a record")));
        return (findings, false);
    }
    let need_of = |report: &DetectionReport| needs.get(&report.path()).copied();
    for report in &reports {
        if let Some(finding) = connection::judge_detour(report, cleaner) {
            // The answers describe the detour, not the connection.
            findings.push(finding);
            continue;
        }
        findings.extend(sources::judge(report, cleaner));
        let need = need_of(report);
        // A round makes the same check before it queries the sources.
        let can_tell = setup.detection_context().check_source_count(report.family()).is_ok();
        findings.extend(match need {
            Some(FamilyRequirement::IfPresent) if !can_tell => Some(quorum::judge_uncovered_family(report)),
            None | Some(FamilyRequirement::IfPresent | FamilyRequirement::Required) => {
                quorum::judge(report, need, cleaner)
            }
        });
    }
    let connection = detect_nat(&reports, router.and_then(|view| view.external)).await;
    let default_report =
        |family: Family| reports.iter().find(|report| report.uplink.is_none() && report.family() == family);
    for report in &connection {
        let direct = default_report(report.observation.family).filter(|report| report.detour.is_none());
        let need = direct.and_then(need_of);
        findings.extend(connection::judge_reachability(report, need));
    }
    let address = |family: Family| default_report(family).and_then(DetectionReport::address);
    let (chosen, plain) = tokio::join!(
        check_ipv6_address(settings, default_report(Family::V6)),
        check_plain_dns(settings, network, Family::BOTH.map(|family| (family, address(family)))),
    );
    findings.extend(chosen);
    findings.push(plain);
    findings.extend(settings.proxies.default_proxy().map(connection::describe_proxy));
    // If a proxy is configured, the findings explain that the sources do not use it.
    (findings, settings.proxies.name().is_none() && offline::is_offline(&reports))
}

/// The address families that records use on each uplink, and whether they need them.
fn detection_needs(settings: &Settings) -> BTreeMap<DetectionPath, FamilyRequirement> {
    let mut needs = BTreeMap::new();
    for record in round_setup::managed_records(settings) {
        for path in record.pool_paths() {
            // With several uplinks, one of them may be down.
            let need =
                if path.uplink.is_none() { record.family_requirement } else { FamilyRequirement::IfPresent };
            let entry = needs.entry(path).or_insert(need);
            *entry = need.max(*entry);
        }
    }
    needs
}

/// The answers of all sources about the addresses that the records need.
fn run_detections(
    settings: &Settings,
    setup: DetectionSetup,
    paths: Vec<DetectionPath>,
) -> impl Future<Output = Vec<DetectionReport>> + Send + use<> {
    let needs: Vec<(Family, AddressPart)> =
        settings.records.iter().flat_map(|record| record.template.needs()).collect();
    let history = round_setup::detection_history(settings);
    async move { detect_all(&setup, paths, &needs, &history).await }
}

/// Checks the trusted certificate authorities.
async fn check_trust(settings: &Settings, network: &Network, cleaner: &Cleaner) -> Finding {
    let authorities = tokio::task::spawn_blocking(tls::count_system_authorities);
    let (config, system) = tokio::join!(network.trust_store().config(tls::HTTP), authorities);
    let fault = config.err().map(|error| error.into_fault(RequestEffect::Read));
    // If reading the system's store panics, it counts as empty.
    trust::judge(system.unwrap_or_default(), settings.ca_files.len(), fault.as_ref(), cleaner)
}

/// Checks which of this machine's IPv6 addresses the sources see, if a record contains the whole address.
async fn check_ipv6_address(settings: &Settings, report: Option<&DetectionReport>) -> Option<Finding> {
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
    let filters = AddressFilters {
        allow: settings.general.allow.value.clone(),
        deny: settings.general.deny.value.clone(),
    };
    let addresses = interface::judge_default_interface(Family::V6, &filters).await?;
    Some(ipv6::judge_address_selection(&addresses, report.and_then(DetectionReport::address)))
}

/// Checks whether DNS queries are answered by the intended servers. It only queries operators that are
/// sources anyway.
async fn check_plain_dns(
    settings: &Settings,
    network: &Network,
    agreed: [(Family, Option<IpAddr>); 2],
) -> Finding {
    let asked = sentinel::sources(&settings.pool, settings.general.privacy.value);
    if !PROBED_OPERATORS.iter().all(|operator| asked.iter().any(|source| source.operator == *operator)) {
        return resolver::judge_interception(None);
    }
    let [first, second] = agreed;
    let (family, agreed) = if first.1.is_none() && second.1.is_some() { second } else { first };
    let (addresses_seen, filters) = (Mutex::default(), AddressFilters::default());
    let route = detection::route(family, network.socket_binding());
    let question = SourceQuestion {
        family,
        route,
        network,
        timeout: PROBE_TIMEOUT,
        filters: &filters,
        details: &addresses_seen,
    };
    let observed = interception::observe(&InterceptionProbes::built_in(), agreed, question).await;
    let finding = resolver::judge_interception(Some((family, &interception::judge(&observed))));

    let has_plain_source =
        settings.pool.value.iter().any(|source| matches!(source.kind(), "dns-udp" | "dns-tcp"));
    if has_plain_source { finding } else { resolver::without_plain_sources(finding) }
}

/// Runs one check in its own task. If it panics, that is a finding, and the other checks continue.
async fn spawn_check<T: Default + Send + 'static>(
    subject: FindingSubject,
    check: impl Future<Output = T> + Send + 'static,
) -> (T, Option<Finding>) {
    let error =
        Finding::error(subject, "an internal error interrupted this check").hint("please report this error");
    tokio::spawn(check).await.map_or((T::default(), Some(error)), |result| (result, None))
}
