//! Reaches the configuration and the daemon of the service, in the same way on every system.

use crate::argument_settings::arguments_for;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::privileges::service_identity::{IdentityScope, with_rights_for};
use dynflare_cli_common::runtime::try_block_on;
use dynflare_config::{self as config, ConfigArguments, Environment, Origin, SERVICE_CONFIG};
use dynflare_daemon::control::{ControlRequest, ask};
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::transaction::lock_for_saving;
use dynflare_engine::config_lock::ConfigLock;
use dynflare_messages::problem::Problem;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The arguments that select the configuration of the service.
pub fn service_arguments() -> ConfigArguments {
    arguments_for(Path::new(SERVICE_CONFIG))
}

/// Runs `work` as the service's user if that can change the configuration. It gets no variables of
/// this command.
pub fn with_service_rights<T: Send>(
    work: impl FnOnce(&Environment) -> T + Send,
) -> Result<T, Problem> {
    with_rights_for(
        Path::new(SERVICE_CONFIG),
        (&Environment::default(), &[]),
        IdentityScope::Thread,
        work,
    )
}

/// The state directory of the service: the `default` one, unless its configuration sets another.
pub(super) fn state_dir(default: &Path, environment: &Environment) -> PathBuf {
    let (configured, _) = config::state_dir(environment, &service_arguments());
    match configured.value {
        Some(directory) if matches!(configured.origin, Origin::File { .. }) => directory,
        _ => default.to_owned(),
    }
}

/// The status of the service, if it answers.
pub(super) fn daemon_status(default_dir: &Path) -> Option<serde_json::Value> {
    with_service_rights(|environment| ask_for_status(default_dir, environment)).ok()?
}

/// The same for a caller that already has the rights of the service.
pub(super) fn ask_for_status(
    default_dir: &Path,
    environment: &Environment,
) -> Option<serde_json::Value> {
    let directory = state_dir(default_dir, environment);
    let answer = try_block_on(OutputFormat::Text, ask(&directory, ControlRequest::Status)).ok()?;
    answer.ok()
}

/// Waits until the running service writes no record, and no other command changes its
/// configuration. The error is the exit code after a reported failure.
pub fn lock(draft: &ConfigDraft, output: &Output) -> Result<ConfigLock, Exit> {
    let locked =
        try_block_on(output.format, lock_for_saving(&draft.environment, &service_arguments()))?;
    locked.map_err(|error| error.report("the service was not changed", output))
}

/// The home directory of the user who runs this command with `sudo`, according to `/etc/passwd`
/// (passwd(5)).
pub fn sudo_home(environment: &Environment) -> Option<String> {
    let user = environment.get("SUDO_USER")?;
    let users = fs::read_to_string("/etc/passwd").ok()?;
    let line = users.lines().find(|line| line.split(':').next() == Some(user))?;
    line.split(':').nth(5).map(str::to_owned)
}

/// Returns whether the condition is met in time.
pub(super) fn wait_until(timeout: Duration, mut is_met: impl FnMut() -> bool) -> bool {
    let end = Instant::now() + timeout;
    while !is_met() {
        if Instant::now() > end {
            return false;
        }
        std::thread::sleep(Duration::from_millis(100));
    }
    true
}
