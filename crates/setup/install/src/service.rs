//! `dynflare service`: installs Dynflare as a service of the system, shows it, and removes it.

#[cfg(unix)]
mod commands;
#[cfg(unix)]
mod configuration;
pub mod daemon;
#[cfg(unix)]
mod files;
mod first_check;
mod from_setup;
#[cfg(unix)]
mod init_system;
#[cfg(unix)]
mod install;
mod report;
#[cfg(unix)]
mod steps;
#[cfg(unix)]
mod sudo_marker;
#[cfg(unix)]
mod systemd;
#[cfg(unix)]
mod tasks;
#[cfg(unix)]
mod uninstall;
#[cfg(target_os = "linux")]
pub mod unit_command;
#[cfg(unix)]
mod upgrade;
#[cfg(windows)]
mod windows;

use crate::generate::DeploymentKind;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::Invocation;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::output_file::StagedFiles;
use dynflare_config::{Environment, Installation, SERVICE_CONFIG, chosen_config_path};
use dynflare_edit::draft::ConfigDraft;
use dynflare_messages::problem::Problem;
use std::path::{Path, PathBuf};

/// The commands of `dynflare service`.
#[derive(clap::Subcommand, Debug, PartialEq, Eq)]
pub enum ServiceCommand {
    /// Install or upgrade the service, and start or restart it
    #[command(after_help = "Examples:\n  sudo dynflare service install\n  sudo \
                      CLOUDFLARE_API_TOKEN_FILE=token.txt dynflare service install home.example.org")]
    Install {
        /// Hostnames to update, such as home.example.org [default: those in the configuration]
        #[arg(value_name = "NAME")]
        names: Vec<String>,
        /// Do not ask before changing the IP address of an existing record
        #[arg(short, long)]
        yes: bool,
        /// Only fail if the service is not installed; `init` runs this, and undoes its own changes
        /// after a failure
        #[arg(long, hide = true)]
        from_setup: bool,
    },
    /// Stop and remove the service, but keep its configuration and data
    Uninstall {
        /// Also delete the configuration, secrets and state directory that the installation created
        #[arg(long)]
        purge: bool,
    },
    /// Upgrade the service, and only restart it if it is running; packages run this
    #[command(hide = true)]
    Upgrade,
    /// Let the service use the files that root has replaced; its units run this
    #[command(hide = true)]
    Repair,
    /// Show whether the service is running, and the status of the records
    Status,
    /// Show the latest lines of the service's log
    Logs {
        /// Keep showing new lines as they are logged
        #[arg(short, long)]
        follow: bool,
    },
}

/// What the command adds to the configuration.
#[derive(Default)]
pub struct ConfigChange {
    /// Whether the configuration or a secret is another one than before.
    pub has_changed_files: bool,
    /// What the installation must save.
    pub draft: Option<ConfigDraft>,
    /// What was already saved, because only the service's user may do that.
    pub steps: Vec<String>,
    /// What the user should know.
    pub notes: Vec<String>,
}

/// Prepares the configuration for `service install`, with the questions that this needs. The
/// argument is whether the user has agreed in advance. The error is the exit code after a reported
/// failure.
pub type ConfigChanger<'c> = &'c dyn Fn(bool) -> Result<ConfigChange, Exit>;

/// The kind of `dynflare generate` for the init system of this system, if `dynflare service`
/// supports it. Windows has no `sudo`, so only an administrator gets one there.
pub fn init_system_kind() -> Option<DeploymentKind> {
    #[cfg(unix)]
    return init_system::InitSystem::find().map(|init_system| init_system.kind);
    #[cfg(windows)]
    dynflare_config::is_root().then_some(DeploymentKind::Windows)
}

/// A configuration that `dynflare init` has written for the service.
pub struct NewServiceConfig {
    /// The configuration file.
    pub path: PathBuf,
    /// What is undone if the service cannot start with it.
    pub files: StagedFiles,
    /// The files that are deleted once the service has its copies.
    pub obsolete: Vec<PathBuf>,
    /// What the user needs once the service runs.
    pub last_notes: Vec<String>,
    /// The notes about the names. They are printed even if the installation fails.
    pub name_notes: Vec<Problem>,
    /// The variables of the user who reads them.
    pub environment: Environment,
}

/// What [`install_without_password`] has done.
#[derive(Debug)]
pub enum ServiceInstallation {
    /// The service is running.
    Done,
    /// Nothing, because only this command may install the service.
    Command(String),
    /// It has failed.
    Failed {
        /// The error messages. The last one describes the state of the configuration and the
        /// service.
        errors: String,
    },
}

pub use from_setup::{
    add_names, install_again, install_new_config, install_without_password, is_missing,
};
#[cfg(unix)]
pub use systemd::has_additions;
#[cfg(unix)]
pub use tasks::{apply_saved_config, check_page_is_possible, let_page_save, share_files};
#[cfg(windows)]
pub use windows::tasks::{
    apply_saved_config, check_page_is_possible, has_additions, let_page_save, prepare_config_dir,
};

/// Runs the command, if this system has a supported init system.
pub fn run(
    command: &ServiceCommand,
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
    change_config: ConfigChanger<'_>,
) -> Exit {
    if let Some(container) = Installation::current().container() {
        let problem = Problem::error("there is no system service inside a container")
            .with_hint(container.platform.service_hint());
        return output.fail(&problem, Exit::Failed);
    }

    // The command in a later error has no `--config`, so this comes first.
    if matches!(command, ServiceCommand::Uninstall { purge: true })
        && let Err(problem) = check_chosen_config(invocation, environment)
    {
        return output.fail(&problem, Exit::Usage);
    }

    #[cfg(windows)]
    return windows::run(command, invocation, environment, output, change_config);

    #[cfg(unix)]
    if let Some(init_system) = init_system::InitSystem::find() {
        commands::run(init_system, command, invocation, environment, output, change_config)
    } else {
        let problem = Problem::error("cannot manage services on this system")
            .with_cause("found neither systemd, OpenRC, procd nor launchd")
            .with_hint("run `dynflare generate cron`, which creates a line for your crontab");
        output.fail(&problem, Exit::Failed)
    }
}

/// Fails if the user has chosen another configuration than the one that `--purge` deletes.
fn check_chosen_config(invocation: &Invocation, environment: &Environment) -> Result<(), Problem> {
    let Some(path) = chosen_config_path(environment, &invocation.arguments) else { return Ok(()) };
    let is_same_file = path
        .canonicalize()
        .is_ok_and(|path| Path::new(SERVICE_CONFIG).canonicalize().is_ok_and(|own| own == path));
    if is_same_file || Installation::current().is_service_config(&path) {
        return Ok(());
    }

    let hint = if invocation.arguments.file().is_some() {
        "to delete the files of the service, leave out `--config`"
    } else {
        "to delete the files of the service, unset DYNFLARE_CONFIG"
    };
    Err(Problem::error(format!("cannot purge {}", path.display()))
        .with_cause(format!(
            "`--purge` only deletes the service's own {SERVICE_CONFIG} and state directory"
        ))
        .with_hint(hint)
        .with_line("nothing was changed"))
}
