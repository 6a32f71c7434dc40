//! `dynflare doctor`: checks everything in parallel without changing anything, and suggests fixes. A check
//! that cannot be run is a finding, too. With `--write`, it runs [`write_test`] instead.

mod gather;
mod render;
mod scratch_record;
mod write_test;

use crate::findings::FindingSubject::{OtherClients, Record, Service, Sources};
use crate::findings::{Finding, FindingLevel, configuration, sorted, worst};
use dynflare_command::daemon_config::DaemonConfig;
use dynflare_command::exit::Exit;
use dynflare_command::options::Invocation;
use dynflare_command::output::Output;
use dynflare_command::state_dirs::StateDirs;
use dynflare_command::{progress, status};
use dynflare_config::{self as config, ConfigArguments, Diagnostic, Environment, SecretsToRead, Settings};
pub use dynflare_install::machine_report::MachineReport;
use dynflare_report::clean::Cleaner;
use dynflare_report::hint::Hint;

/// The options of `dynflare doctor`.
#[derive(clap::Args, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Args {
    /// Also ask the router for its address, to detect double NAT
    #[arg(long)]
    pub router: bool,
    /// Test writing instead: create, change and delete the name dynflare-write-test at each provider
    #[arg(long, conflicts_with = "router")]
    pub write: bool,
    /// Do not ask before writing
    #[arg(long, requires = "write")]
    pub yes: bool,
}

/// The configuration, as far as it can be loaded, and the findings about it.
struct LoadedConfig {
    /// The settings and their notices.
    loaded: Option<Box<(Settings, Vec<Diagnostic>)>>,
    /// After an error, the configuration may still be usable without its accounts.
    has_accounts: bool,
    findings: Vec<Finding>,
    cleaner: Cleaner,
}

impl LoadedConfig {
    fn load(environment: &Environment, arguments: &ConfigArguments) -> Self {
        let load = |secrets| config::load(environment, arguments, secrets).map(Box::new);
        let (loaded, errors, has_accounts) = match load(SecretsToRead::All) {
            Ok(loaded) => (Some(loaded), Vec::new(), true),
            Err(errors) => (load(SecretsToRead::Sources).ok(), errors, false),
        };

        let cleaner =
            loaded.as_deref().map(|(settings, _)| Cleaner::new(settings.secrets())).unwrap_or_default();
        let findings = match loaded.as_deref().filter(|_| has_accounts) {
            Some((settings, notices)) => configuration::judge(settings, notices, &cleaner),
            None => configuration::error_findings(&errors, &cleaner),
        };
        Self { loaded, has_accounts, findings, cleaner }
    }

    fn settings(&self) -> Option<&Settings> {
        self.loaded.as_deref().map(|(settings, _)| settings)
    }

    /// Adds the findings about the sources, the accounts and this machine.
    async fn check(self, arguments: Args) -> Vec<Finding> {
        let Self { loaded, has_accounts, mut findings, cleaner } = self;
        if let Some((settings, notices)) = loaded.as_deref() {
            findings
                .extend(Box::pin(gather::gather(settings, notices, has_accounts, arguments, &cleaner)).await);
        }

        if !has_accounts {
            let subject = if loaded.is_some() { Record } else { Sources };
            let message = "not checked, because the configuration is invalid";
            findings.push(Finding::note(subject, message).hint("see `configuration`"));
        }
        findings
    }
}

/// The findings for the page of a daemon, which shows its own problems elsewhere.
pub async fn check_configuration((environment, arguments): (&Environment, &ConfigArguments)) -> Vec<Finding> {
    sorted(LoadedConfig::load(environment, arguments).check(Args::default()).await)
}

/// Runs all checks and shows the findings. `confine` limits the process before the first connection.
/// `ask` asks for consent, if there is a terminal.
pub async fn run(
    arguments: Args,
    (invocation, environment): (&Invocation, &Environment),
    machine: &MachineReport,
    confine: impl FnOnce(&Settings),
    ask: Option<impl AsyncFn(&str) -> bool>,
) -> Exit {
    let config = LoadedConfig::load(environment, &invocation.arguments);
    let detail = Output::detail_level(invocation.verbosity);
    let output = Output { detail, format: invocation.output, cleaner: config.cleaner.clone(), writer: None };

    // For every command, it is an error if there is nothing to do.
    let is_usable = worst(&config.findings) < FindingLevel::Error;
    if arguments.write {
        if let Some(settings) = config.settings().filter(|_| config.has_accounts && is_usable) {
            return Box::pin(write_test::run(settings, arguments.yes, ask, &output)).await;
        }
        render::print_findings(&config.findings, &[], Exit::Usage, &output);
        return Exit::Usage;
    }

    if let Some(settings) = config.settings() {
        confine(settings);
    }
    let message =
        if config.has_accounts { "running all checks" } else { "running the checks that need no account" };
    let mut findings = progress::show_while(message, &output, config.check(arguments)).await;

    let folders = StateDirs::find(environment, &invocation.arguments);
    let daemon = status::of_daemon(&folders).await;
    if folders.have_installed_service() && daemon.is_none() {
        findings.push(Finding::error(Service, status::silent_service()).hint(status::STOPPED_SERVICE_HINT));
    }
    for problem in daemon.into_iter().flat_map(|status| status.problems) {
        let level = if problem.is_failure { FindingLevel::Error } else { FindingLevel::Warning };
        let finding = Finding {
            hint: problem.hint.clone().map(Hint::from),
            ..Finding::new(level, Service, problem.sentence())
        };
        if findings.iter().all(|known| known.message != finding.message) {
            findings.push(finding);
        }
    }

    let daemon_config = DaemonConfig::find(environment, &invocation.arguments).await;
    if let Some((message, hint)) = daemon_config.problem().filter(|_| !daemon_config.needs_restart()) {
        let level = match daemon_config {
            DaemonConfig::Rejected { .. } => FindingLevel::Error,
            DaemonConfig::Outdated => FindingLevel::Warning,
            // The user may have chosen this.
            _ => FindingLevel::Note,
        };
        findings.push(Finding::new(level, Service, message).hint(hint));
    }
    if machine.runs_replaced_program {
        let message = "the program was replaced, but the service still runs the previous one";
        findings.push(Finding::warning(Service, message).hint("run `sudo dynflare service install`"));
    }
    #[cfg(unix)]
    if dynflare_install::service::obsolete_units().next().is_some() {
        let message = "the service still has the units of an earlier version";
        findings.push(Finding::warning(Service, message).hint("run `sudo dynflare service install`"));
    }
    if folders.have_installed_service() {
        for other in &machine.other_instances {
            // This contradicts that there is no sign of another client.
            findings.retain(|finding| (finding.subject, finding.level) != (OtherClients, FindingLevel::Ok));
            findings.push(Finding::warning(OtherClients, other.message()).hint(other.hint()));
        }
    }
    let findings = sorted(findings);
    let exit = exit(&findings, is_usable);
    render::print_findings(&findings, &[], exit, &output);
    folders.show_service_hint("doctor", &output);
    exit
}

/// The exit code. An unusable configuration has the same code for every command.
fn exit(findings: &[Finding], is_usable: bool) -> Exit {
    match worst(findings) {
        _ if !is_usable => Exit::Usage,
        FindingLevel::Ok | FindingLevel::Note => Exit::Success,
        FindingLevel::Warning => Exit::Warnings,
        FindingLevel::Error => Exit::Failed,
    }
}
