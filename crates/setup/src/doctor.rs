//! `dynflare doctor`: checks everything in parallel without changing anything, and suggests fixes. A check
//! that cannot be run is a finding, too. With `--write`, it runs [`write_test`] instead.

mod gather;
mod render;
mod scratch_record;
mod write_test;

use crate::findings::{Finding, FindingLevel, FindingSubject, configuration, sorted, worst};
use crate::other_instances::{self, OtherInstance};
use dynflare_command::exit::Exit;
use dynflare_command::options::{Invocation, OutputFormat};
use dynflare_command::output::Output;
use dynflare_command::progress;
use dynflare_command::state_dirs::StateDirs;
use dynflare_command::status;
use dynflare_config::{self as config, Diagnostic, Environment, SecretsToRead, Settings};
use dynflare_report::clean::Cleaner;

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

/// The usable part of the configuration.
enum UsableConfig {
    /// The complete configuration.
    Complete(Box<Settings>, Vec<Diagnostic>),
    /// The configuration without accounts, because it has other errors or their secrets cannot be read.
    WithoutAccounts { settings: Box<Settings>, notices: Vec<Diagnostic>, mistakes: Vec<Diagnostic> },
    /// The configuration cannot be used.
    Unusable(Vec<Diagnostic>),
}

impl UsableConfig {
    fn of(environment: &Environment, arguments: &config::ConfigArguments) -> Self {
        let errors = match config::load(environment, arguments, SecretsToRead::All) {
            Ok((settings, notices)) => return Self::Complete(Box::new(settings), notices),
            Err(errors) => errors,
        };
        match config::load(environment, arguments, SecretsToRead::Sources) {
            Ok((settings, notices)) => {
                Self::WithoutAccounts { settings: Box::new(settings), notices, mistakes: errors }
            }
            Err(_) => Self::Unusable(errors),
        }
    }

    fn cleaner(&self) -> Cleaner {
        match self {
            Self::Complete(settings, _) | Self::WithoutAccounts { settings, .. } => {
                Cleaner::new(settings.secrets())
            }
            Self::Unusable(_) => Cleaner::default(),
        }
    }
}

/// Runs all checks and shows the findings.
pub async fn run(
    arguments: Args,
    invocation: &Invocation,
    environment: &Environment,
    format: OutputFormat,
) -> Exit {
    let config = UsableConfig::of(environment, &invocation.arguments);
    let cleaner = config.cleaner();
    let detail = Output::detail_level(invocation.verbosity);
    let output = Output { detail, format, cleaner: cleaner.clone(), writer: None };
    let mut findings = match &config {
        UsableConfig::Complete(settings, notices) => configuration::judge(settings, notices, &cleaner),
        UsableConfig::WithoutAccounts { mistakes: errors, .. } | UsableConfig::Unusable(errors) => {
            configuration::error_findings(errors, &cleaner)
        }
    };
    // For every command, it is an error if there is nothing to do.
    let is_usable = worst(&findings) < FindingLevel::Error;
    match &config {
        UsableConfig::Complete(settings, _) if arguments.write && is_usable => {
            return Box::pin(write_test::run(settings, arguments.yes, &output)).await;
        }
        _ if arguments.write => {
            render::print_findings(&findings, &[], Exit::Usage, &output);
            return Exit::Usage;
        }
        UsableConfig::Complete(settings, notices) => {
            let checks = Box::pin(gather::gather_all_findings(settings, arguments, notices, &cleaner));
            findings.extend(progress::show_while("running all checks", &output, checks).await);
        }
        UsableConfig::WithoutAccounts { settings, notices, .. } => {
            let checks = gather::gather_without_accounts(settings, arguments, notices, &cleaner);
            findings.extend(
                progress::show_while("running the checks that need no account", &output, checks).await,
            );
            let message = "not checked, because the configuration is invalid";
            findings.push(
                Finding::new(FindingLevel::Note, FindingSubject::Record, message).hint("see `configuration`"),
            );
        }
        UsableConfig::Unusable(_) => {
            let message = "not checked, because the configuration is invalid";
            findings.push(
                Finding::new(FindingLevel::Note, FindingSubject::Sources, message)
                    .hint("see `configuration`"),
            );
        }
    }
    let folders = StateDirs::find(environment, &invocation.arguments);
    if folders.have_installed_service() && !status::is_daemon_running(&folders).await {
        let finding =
            Finding::new(FindingLevel::Error, FindingSubject::Service, "the service is not running");
        findings.push(finding.hint(status::STOPPED_SERVICE_HINT));
    }
    if other_instances::runs_replaced_program() {
        let message = "the program was replaced, but the service still runs the previous one";
        let finding = Finding::new(FindingLevel::Warning, FindingSubject::Service, message);
        findings.push(finding.hint("run `sudo dynflare service install`"));
    }
    if folders.have_installed_service() {
        let to_finding = |other: OtherInstance| {
            Finding::new(FindingLevel::Warning, FindingSubject::OtherClients, other.message())
                .hint(other.hint())
        };
        let others = other_instances::find(invocation.is_command, &other_instances::service_names());
        let is_contradicted = |finding: &Finding| {
            finding.subject == FindingSubject::OtherClients && finding.level == FindingLevel::Ok
        };
        findings.retain(|finding| others.is_empty() || !is_contradicted(finding));
        findings.extend(others.into_iter().map(to_finding));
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
