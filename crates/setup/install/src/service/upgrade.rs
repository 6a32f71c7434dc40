//! Upgrades a service whose program was replaced without `service install`.
//!
//! Earlier versions had a temporary user, and units that ran `dynflare service refresh` as root
//! after each change in `/etc/dynflare`. That command now replaces them.

use crate::service::files::{self, CreatedFiles};
use crate::service::init_system::{InitSystem, succeeds};
use crate::service::install::{self, StartPolicy};
use crate::service::report::InstallReport;
use dynflare_command::exit::Exit;
use dynflare_command::obsolete_units::obsolete_units;
use dynflare_command::options::{Invocation, OutputFormat, StepMode};
use dynflare_command::output::Output;
use dynflare_command::privileges::sandbox::is_root;
use dynflare_config::{
    self as config, Environment, Installation, SERVICE_CONFIG, SERVICE_CONFIG_DIR,
    SERVICE_STATE_DIR,
};
use dynflare_messages::problem::Problem;
use dynflare_messages::shell::INSTALLED_PROGRAMS;
use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

/// Runs `service upgrade` in a temporary unit, because the units of earlier versions may not create
/// a user. If the upgrade fails, its unit stays, which prevents another try until the user changes
/// the configuration or a secret.
pub(super) fn start_in_own_unit() -> Exit {
    // Waits for a running upgrade, which may have caused the change.
    drop(files::lock());

    // The page of a running earlier version waits for root to save a change, which a restart would
    // interrupt. So it gets a refusal, and the earlier units call this again two seconds later.
    let state = Path::new(SERVICE_STATE_DIR);
    if fs::rename(state.join("edit.json"), state.join("edit-rejected.json")).is_ok() {
        return Exit::Success;
    }

    if obsolete_units().next().is_some() {
        let program = std::env::current_exe().unwrap_or_default().display().to_string();
        let log = "--property=LogExtraFields=OBJECT_SYSTEMD_UNIT=dynflare.service";
        let unit = format!("--unit=dynflare-upgrade-{}", last_config_change());
        succeeds(&["systemd-run", "--quiet", &unit, log, &program, "service", "upgrade"]);
    }
    Exit::Success
}

/// A text that changes with the content of the configuration and of its secrets.
fn last_config_change() -> String {
    let path = Path::new(SERVICE_CONFIG);
    let secrets = config::secret_files(path, &config::read_config_text(path).unwrap_or_default());

    let files = secrets.into_iter().chain([path.to_owned()]);
    let times: Vec<i64> = files.filter_map(|file| Some(file.metadata().ok()?.mtime())).collect();
    format!("{}-{}", times.iter().max().unwrap_or(&0), times.len())
}

/// Upgrades the service before root changes its configuration, because an earlier one would not get
/// new secrets.
pub fn upgrade_before_task(invocation: &Invocation, environment: &Environment) {
    let has_temporary_user =
        Path::new(SERVICE_STATE_DIR).is_symlink() && Installation::current().service_user.is_none();
    let is_outdated = has_temporary_user || obsolete_units().next().is_some();
    let is_installed_program = std::env::current_exe()
        .is_ok_and(|program| INSTALLED_PROGRAMS.iter().any(|path| program == Path::new(path)));
    let changes_service = is_root()
        && invocation.steps == StepMode::Apply
        && config::config_path(environment, &invocation.arguments)
            .is_some_and(|path| Installation::current().is_service_config(&path));

    if !is_outdated || !is_installed_program || !changes_service {
        return;
    }

    // If this fails, the task may be what corrects the configuration.
    let output = Output::without_masking(OutputFormat::Text);
    if let Some(init_system) = InitSystem::find()
        && run(init_system, invocation, &output).is_ok()
    {
        output.error("note: upgraded the service, which now reads its secrets itself");
    }
}

/// Upgrades the service, if it is installed. The error is the exit code after a reported failure.
pub(super) fn run(
    init_system: &'static InitSystem,
    invocation: &Invocation,
    output: &Output,
) -> Result<InstallReport, Exit> {
    let is_running = succeeds(init_system.is_running);
    let is_listed =
        CreatedFiles::load(init_system).is_ok_and(|created| !created.unneeded(false).is_empty());
    if !is_running && !is_listed {
        return Ok(InstallReport::default());
    }

    // Root loads the configuration, although the user has not asked for that.
    let can_others_change = |path: &&str| {
        fs::metadata(path).is_ok_and(|metadata| metadata.uid() != 0 || metadata.mode() & 0o022 != 0)
    };
    let shared = [SERVICE_CONFIG_DIR, SERVICE_CONFIG].into_iter().find(can_others_change);
    if let Some(path) = shared
        && !config::is_handed_over()
    {
        let problem = Problem::error(format!(
            "the service was not upgraded, because other users than root can change {path}"
        ))
        .with_hint("run `sudo dynflare service install`");
        return Err(output.fail(&problem, Exit::Failed));
    }

    // The user has not stopped a service that has failed.
    let has_failed =
        init_system.is_systemd() && succeeds(&["systemctl", "is-failed", "dynflare.service"]);
    let policy =
        if is_running || has_failed { StartPolicy::Restart } else { StartPolicy::KeepStopped };
    install::run(init_system, None, policy, None, invocation, output)
}
