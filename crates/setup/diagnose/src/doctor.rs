//! `dynflare doctor`: checks everything in parallel without changing anything, and suggests fixes.
//! A check that cannot be run is a finding, too. With `--write`, it runs [`write_test`] instead.

mod gather;
mod render;
mod scratch_record;
mod service;
mod write_test;

use crate::findings::FindingSubject::{Record, Sources};
use crate::findings::{Finding, configuration, sorted, worst};
use dynflare_cli_common::daemon_config::DaemonConfig;
use dynflare_cli_common::exit::Exit;
pub use dynflare_cli_common::machine_report::MachineReport;
use dynflare_cli_common::options::{Invocation, OutputFormat};
use dynflare_cli_common::output::Output;
use dynflare_cli_common::progress;
use dynflare_cli_common::state_dirs::StateDirs;
use dynflare_config::{
    self as config, ConfigArguments, Diagnostic, Environment, Installation, SecretsToRead, Settings,
};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::problem::{Problem, ProblemLevel};
use dynflare_messages::shell::ADMINISTRATOR;

/// The options of `dynflare doctor`.
#[derive(clap::Args, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Args {
    /// Query the router more thoroughly, and warn about CGNAT or double NAT
    #[arg(long)]
    pub router: bool,
    /// Only test write access: create, change and delete a record named dynflare-write-test at
    /// each provider
    #[arg(long, conflicts_with = "router")]
    pub write: bool,
    /// With --write, do not ask for confirmation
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
        match config::load(environment, arguments, SecretsToRead::All).map(Box::new) {
            Ok(loaded) => {
                let (settings, notices) = &*loaded;
                let cleaner = settings.cleaner();
                let findings = configuration::judge(settings, notices, &cleaner);
                Self { loaded: Some(loaded), has_accounts: true, findings, cleaner }
            }
            Err(errors) => {
                let loaded =
                    config::load(environment, arguments, SecretsToRead::Sources).map(Box::new).ok();
                let cleaner = match loaded.as_deref() {
                    Some((settings, _)) => settings.cleaner(),
                    None => Cleaner::default(),
                };
                let findings = configuration::error_findings(&errors, &cleaner);
                Self { loaded, has_accounts: false, findings, cleaner }
            }
        }
    }

    fn settings(&self) -> Option<&Settings> {
        self.loaded.as_deref().map(|(settings, _)| settings)
    }

    /// Adds the findings about the sources, the accounts and this machine.
    async fn check(&mut self, arguments: Args) -> Vec<Finding> {
        let mut findings = std::mem::take(&mut self.findings);
        if let Some((settings, notices)) = self.loaded.as_deref_mut() {
            let checks =
                gather::gather(settings, notices, self.has_accounts, arguments, &self.cleaner);
            findings.extend(Box::pin(checks).await);
            findings.extend(configuration::judge_quotas(settings));
        }

        if !self.has_accounts {
            let subject = if self.loaded.is_some() { Record } else { Sources };
            let message = "not checked, because the configuration is invalid";
            findings.push(Finding::note(subject, message).hint("correct the configuration first"));
        }
        findings
    }
}

/// The findings for the page of a daemon, which shows its own problems elsewhere.
pub async fn check_configuration(
    environment: &Environment,
    arguments: &ConfigArguments,
) -> Vec<Finding> {
    sorted(LoadedConfig::load(environment, arguments).check(Args::default()).await)
}

/// Runs all checks and shows the findings. `confine` limits the process before the first
/// connection. `ask` asks for consent, if there is a terminal.
pub async fn run(
    arguments: Args,
    invocation: &Invocation,
    environment: &Environment,
    machine: &MachineReport,
    confine: impl FnOnce(&Settings),
    ask: Option<impl AsyncFn(&str) -> bool>,
) -> Exit {
    let mut config = LoadedConfig::load(environment, &invocation.arguments);
    let detail = invocation.detail;
    let output =
        Output { detail, format: invocation.output, cleaner: config.cleaner.clone(), writer: None };

    // For every command, it is an error if there is nothing to do.
    let is_usable = worst(&config.findings) < ProblemLevel::Error;
    let folders = StateDirs::find(environment, &invocation.arguments);
    // The findings would only be about the files that this user cannot read.
    if !is_usable
        && output.format == OutputFormat::Text
        && folders.service_hint("doctor").is_some()
        && config::config_path(environment, &invocation.arguments)
            .is_some_and(|path| Installation::current().is_service_config(&path))
    {
        let problem = Problem::error(format!("only {ADMINISTRATOR} can check the service"))
            .with_hint("run `sudo dynflare doctor`");
        return output.fail(&problem, Exit::Usage);
    }

    if arguments.write {
        if let Some(settings) = config.settings()
            && config.has_accounts
            && is_usable
        {
            return Box::pin(write_test::run(settings, arguments.yes, ask, &output)).await;
        }
        render::print_findings(&config.findings, &[], Exit::Usage, &output);
        return Exit::Usage;
    }

    let taken_ports = config.settings().map_or_default(service::check_server_ports);
    if let Some(settings) = config.settings() {
        confine(settings);
    }
    let message = if config.has_accounts {
        "running all checks"
    } else {
        "running the checks that need no account"
    };
    let mut findings = progress::show_while(message, &output, config.check(arguments)).await;

    let cron_warnings = config.settings().map_or_default(Settings::cron_quota_warnings);
    service::add_daemon_problems(&mut findings, &folders, cron_warnings).await;
    let config_file = config::config_path(environment, &invocation.arguments);
    let daemon_config = DaemonConfig::find_in(&folders, config_file.as_deref()).await;
    findings.extend(service::judge_daemon_config(&daemon_config));
    findings.extend(taken_ports);
    findings.extend(service::check_version(machine));
    #[cfg(unix)]
    findings.extend(service::check_handover());
    if folders.have_installed_service() {
        service::add_other_instances(&mut findings, machine);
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
        ProblemLevel::Ok | ProblemLevel::Note => Exit::Success,
        ProblemLevel::Warning => Exit::Warnings,
        ProblemLevel::Error => Exit::Failed,
    }
}
