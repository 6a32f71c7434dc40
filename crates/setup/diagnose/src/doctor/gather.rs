//! Collects the facts for the diagnosis. All checks run concurrently, each in its own task and with
//! the usual timeouts. [`crate::findings`] evaluates the results.

mod forwarded_https;
mod local;
mod network;
mod other_addresses;
mod paused;
mod providers;
mod resolution;

use crate::coverage::NameCoverage;
use crate::doctor::Args;
use crate::findings::FindingSubject::{self, Configuration, Credential, Record};
use crate::findings::{
    Finding, clock, files, last_run, offline, other_clients, record, unconfigured,
};
use dynflare_cli_common::notification_targets;
use dynflare_config::{Diagnostic, Settings};
use dynflare_core::saved_state::SavedState;
use dynflare_daemon::discovery;
use dynflare_edit::unlisted_names;
use dynflare_engine::state_file::LoadedState;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::Explanation;
use dynflare_net::Network;
use dynflare_net::time::server_clocks::ServerClocks;
use dynflare_report::event::RecordEvent;
use dynflare_report::history::{self, HistoryContents};
use dynflare_report::history_event::HistoryEvent;
use dynflare_round_setup as round_setup;
use dynflare_round_setup::open_adapters::OpenAdapters;
use network::check_network;

/// The results of the checks that use the network.
struct CheckResults {
    findings: Vec<Finding>,
    /// Whether this machine seems to be offline.
    is_offline: bool,
    /// What to say then, if the line is down.
    dead_line: Option<Explanation>,
}

/// Checks the sources and this machine, and the providers if the settings `has_accounts`. The
/// settings get the discovered hostnames, and the requests that large zones need.
pub(super) async fn gather(
    settings: &mut Settings,
    notices: &[Diagnostic],
    has_accounts: bool,
    arguments: Args,
    cleaner: &Cleaner,
) -> Vec<Finding> {
    let clocks = ServerClocks::listening();
    let network = round_setup::network(settings).with_server_clocks(clocks.clone());

    let results = if has_accounts {
        check_with_accounts(settings, arguments, &network, cleaner).await
    } else {
        check_network(settings, arguments, &network, cleaner).await
    };
    let mut findings = local::check_files(settings, notices, has_accounts, cleaner);
    findings.extend(results.findings);
    for warning in notification_targets::warnings(settings).into_values() {
        let finding = Finding::warning(Configuration, warning.sentence());
        findings.push(finding.optional_hint(warning.page_hint));
    }

    let servers = clocks.offsets();
    findings.extend(clock::judge(
        dynflare_engine::now(),
        &servers,
        &providers::signed_accounts(settings),
        cleaner,
    ));

    if results.is_offline && servers.is_empty() {
        offline::summarize(findings, results.dead_line)
    } else {
        findings
    }
}

/// The checks of sources and providers. Adds the names of discovered apps to the settings.
async fn check_with_accounts(
    settings: &mut Settings,
    arguments: Args,
    network: &Network,
    cleaner: &Cleaner,
) -> CheckResults {
    let now = dynflare_engine::now();
    let LoadedState { mut saved_state, warning, .. } = round_setup::read_saved_state(settings);
    let problems = discovery::find_apps(settings, network, &mut saved_state, now).await;
    let history = read_history(settings, cleaner);
    let adapters = OpenAdapters::default();

    // The checks that depend on the plan do not wait for those of the network.
    let record_checks = async {
        let plan = providers::plan_changes(settings, saved_state.clone(), network, &adapters);
        let plan = spawn_check(Record, plan).await;
        let unforeseen_reads = providers::unforeseen_reads(settings, network, &adapters);

        let events = plan.as_deref().unwrap_or_default();
        let history = history.as_ref().map_or_default(|history| &history.events[..]);
        let checks = check_after_plan(events, history, settings, &saved_state, &adapters, network);
        let further = Box::pin(checks).await;
        (plan, unforeseen_reads, further)
    };
    let (network_results, (plan, unforeseen_reads, further), permissions) = tokio::join!(
        check_network(settings, arguments, network, cleaner),
        Box::pin(record_checks),
        spawn_check(Credential, providers::query_permissions(settings, network)),
    );
    adapters.close().await;

    let CheckResults { mut findings, is_offline, dead_line } = network_results;
    let events = value_or_report(plan, &mut findings);
    let permissions = value_or_report(permissions, &mut findings);
    settings.add_unforeseen_reads(&unforeseen_reads);

    for note in problems.notes.iter().chain(&problems.stops) {
        findings.push(Finding::warning(Configuration, note));
    }
    for problem in problems.empty_platforms {
        findings.push(Finding { subject: Configuration, problem, is_prominent: true });
    }
    for failure in &problems.failures {
        let finding = Finding::error(Configuration, cleaner.clean(&failure.sentence()));
        findings.push(finding.optional_hint(failure.hint.clone()));
    }

    findings.extend(providers::check_credentials(settings, &events, &permissions, cleaner));
    findings.extend(last_run::judge(&events, saved_state.incidents(), now, cleaner));
    findings.extend(last_run::judge_outdated(&events, &saved_state));
    findings.extend(last_run::judge_unread(&events, &saved_state));
    findings.extend(last_run::judge_unlisted(&saved_state, cleaner));
    let has_silent_platform = !problems.failures.is_empty();
    let coverage = NameCoverage { settings, state: &saved_state, has_silent_platform };
    findings.extend(judge_records(coverage, &events, cleaner));

    let history = value_or_report(history, &mut findings);
    findings.extend(further);

    if let Some(warning) = warning {
        findings.push(files::judge_read_error(&warning.to_string(), cleaner));
    }
    findings.extend(other_clients::judge(&events, &history.events, now, cleaner));

    let is_offline = is_offline && !events.iter().any(providers::has_answered);
    CheckResults { findings, is_offline, dead_line }
}

/// The checks that need the planned records.
async fn check_after_plan(
    events: &[RecordEvent],
    history: &[HistoryEvent],
    settings: &Settings,
    state: &SavedState,
    adapters: &OpenAdapters,
    network: &Network,
) -> Vec<Finding> {
    let cleaner = settings.cleaner();
    let (mut findings, unlisted, resolution, forwarded, paused) = tokio::join!(
        other_addresses::check(settings, state.clone(), events, adapters, &cleaner),
        unlisted_names::diagnose(events, history, settings, state, adapters),
        resolution::check_resolution(settings, events, network),
        forwarded_https::check(settings, events, state, network),
        paused::check(settings, state, network, adapters),
    );

    for note in unlisted {
        findings.push(Finding::prominent_note(Record, note.message).hint(note.hint));
    }
    findings.extend(resolution);
    findings.extend(forwarded);
    findings.extend(paused);
    findings
}

/// The finding about a hostname that is not configured replaces those about its pending changes.
fn judge_records(
    coverage: NameCoverage,
    events: &[RecordEvent],
    cleaner: &Cleaner,
) -> Vec<Finding> {
    let unconfigured = unconfigured::judge(coverage, events);

    let mut others = events.to_vec();
    others
        .retain(|event| !event.outcome.is_pending() || !unconfigured.contains_key(&event.key.name));

    unconfigured.into_values().chain(record::judge(&others, cleaner)).collect()
}

fn read_history(settings: &Settings, cleaner: &Cleaner) -> Result<HistoryContents, Finding> {
    let Some(directory) = &settings.state_dir.value else { return Ok(HistoryContents::default()) };
    history::read(directory).map_err(|error| {
        files::judge_read_error(&format!("cannot read the history: {error}"), cleaner)
    })
}

/// Runs one check in its own task. If it panics, that is a finding, and the other checks continue.
async fn spawn_check<T: Send + 'static>(
    subject: FindingSubject,
    check: impl Future<Output = T> + Send + 'static,
) -> Result<T, Finding> {
    tokio::spawn(check).await.map_err(|_| {
        Finding::error(subject, "an internal error interrupted this check")
            .hint("please report this error")
    })
}

/// The value of a check. After a failure, it is empty, and the error is added to the findings.
fn value_or_report<T: Default>(result: Result<T, Finding>, findings: &mut Vec<Finding>) -> T {
    match result {
        Ok(value) => value,
        Err(finding) => {
            findings.push(finding);
            T::default()
        }
    }
}
