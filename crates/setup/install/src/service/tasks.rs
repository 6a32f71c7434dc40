//! Adapts the installed service to the changes that a task has made to its configuration.

use crate::generate::DeploymentKind;
use crate::service::from_setup::adopt;
use crate::service::init_system::{InitSystem, succeeds};
use crate::service::systemd;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::output_file::WrittenFiles;
use dynflare_cli_common::privileges::daemon_user::{is_privileged_port, need_for_root};
use dynflare_cli_common::privileges::handover::hand_over;
use dynflare_cli_common::privileges::sandbox::is_root;
use dynflare_cli_common::privileges::service_access::share;
use dynflare_config::{
    Installation, SERVICE_CONFIG, SERVICE_STATE_DIR, SecretsToRead, is_service_running,
};
use dynflare_daemon::control;
use dynflare_edit::EditError;
use dynflare_edit::draft::ConfigDraft;
use dynflare_messages::problem::Problem;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};

const NO_PAGE: &str = "cannot turn on the web UI";

const NOT_RUNNING: &str =
    "the service is not running; start it with `sudo dynflare service install`";

/// Tells the service about the files of a task. Returns a note if the user must do something.
pub fn apply_saved_config(
    draft: &ConfigDraft,
    written: &WrittenFiles,
    output: &Output,
) -> Option<String> {
    let init_system = InitSystem::find()?;
    if init_system.state_dir().symlink_metadata().is_err() {
        let note = "to keep your hostnames up to date, run `sudo dynflare service install`";
        return draft.is_new().then(|| note.to_owned());
    }
    if !draft.is_of_service() {
        return None;
    }

    // As the service's user, a command can neither change the list of files nor ask the init
    // system.
    if !is_root() {
        let is_running = is_service_running()
            || UnixStream::connect(init_system.state_dir().join(control::NAME)).is_ok();
        return (!is_running).then(|| NOT_RUNNING.to_owned());
    }
    adopt(written, output);
    if !succeeds(init_system.is_running) {
        return Some(NOT_RUNNING.to_owned());
    }

    // systemd only copies credentials when the service starts.
    if draft.secrets.iter().any(|(name, _)| systemd::is_passed(&draft.path.with_file_name(name))) {
        for command in init_system.reload.iter().chain(init_system.restart) {
            if let Err(reason) = command.run() {
                return Some(format!("cannot restart the service for the new secret: {reason}"));
            }
        }
    }
    None
}

/// Fails if the service could not open the page with this configuration.
pub fn check_page_is_possible(draft: &ConfigDraft) -> Result<(), EditError> {
    let Some(init_system) = InitSystem::find() else { return Ok(()) };
    if !draft.is_of_service() {
        return Ok(());
    }

    let refuse = |cause: &str, hint| Err(EditError::failed(NO_PAGE, cause, Some(hint)));
    let settings = draft.settings_without_secrets()?;

    // The user's additions to the unit can allow this.
    let addresses = settings.page_addresses_with_password();
    let has_low_port = addresses.iter().any(|address| is_privileged_port(address.port()));
    if has_low_port && init_system.kind != DeploymentKind::Launchd && !systemd::has_additions() {
        return refuse(
            "the service cannot listen on a port below 1024",
            "choose another one with `--listen`",
        );
    }

    if init_system.is_systemd() && Installation::current().system_state_dir.is_some() {
        systemd::link_drop_in().map_err(|cause| EditError::failed(NO_PAGE, &cause, None))?;
    }

    let chooses_user = matches!(init_system.kind, DeploymentKind::Openrc | DeploymentKind::Procd);
    if chooses_user
        && draft.service_user().is_some()
        && let Some(reason) = need_for_root(&draft.settings(SecretsToRead::Run).unwrap_or(settings))
    {
        return refuse(
            &format!("the service would run as root: {reason}"),
            "remove this setting first",
        );
    }
    Ok(())
}

/// Lets the installed service change its configuration, after the page was turned on.
pub fn let_page_save(draft: &ConfigDraft) -> Result<(), EditError> {
    let incomplete = |problem: Problem| {
        EditError::Incomplete(vec![problem.with_line("the web UI is on, but cannot save changes")])
    };
    if let Some(user) = draft.service_user().filter(|user| user.owns(Path::new(SERVICE_STATE_DIR)))
    {
        hand_over(user, draft.referenced_secrets())
            .map_err(|reason| incomplete(Problem::error(reason)))?;
    }

    let is_installed = draft.is_of_service() && Installation::current().system_state_dir.is_some();
    if !is_installed || !InitSystem::find().is_some_and(InitSystem::is_systemd) {
        return Ok(());
    }

    let drop_in = systemd::link_drop_in().map_err(|reason| incomplete(Problem::error(reason)))?;
    if drop_in.is_some_and(|file| !file.is_up_to_date()) {
        let problem = Problem::error(format!("{SERVICE_CONFIG} is a new link"));
        return Err(incomplete(problem.with_hint("run `sudo dynflare service install`")));
    }
    Ok(())
}

/// Lets the service read those of these new files that are in its directory.
pub fn share_files(paths: &[PathBuf]) {
    if let Some(user) = Installation::current().service_user
        && is_root()
    {
        share(user, paths);
    }
}
