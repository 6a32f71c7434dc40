//! `dynflare service upgrade`, which a package runs after it has replaced the binary.

use crate::service::files::CreatedFiles;
use crate::service::init_system::{InitSystem, succeeds};
use crate::service::install::{self, StartPolicy};
use crate::service::report::InstallReport;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::Invocation;
use dynflare_cli_common::output::Output;
use dynflare_config::{self as config, SERVICE_CONFIG, SERVICE_CONFIG_DIR};
use dynflare_messages::problem::Problem;
use std::fs;
use std::os::unix::fs::MetadataExt as _;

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
