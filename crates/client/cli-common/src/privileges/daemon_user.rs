//! `dynflare run --user NAME`: gives up root if the configuration works without it.
//!
//! The init scripts in `etc` use this, because only Dynflare knows what a configuration needs. The
//! process starts itself again as the user. If that user can change the configuration, root does
//! not load it before.

use crate::exit::Exit;
use crate::output::Output;
use crate::privileges::handover::hand_over;
use crate::privileges::sandbox::{PathAccess, SandboxPolicy};
use crate::privileges::service_access::{EXECUTE, READ, WRITE, grant};
use dynflare_config::{
    self as config, ConfigArguments, Environment, Installation, SERVICE_STATE_DIR, SecretsToRead,
    ServiceControl, ServiceUser, Settings,
};
use dynflare_messages::problem::Problem;
use dynflare_net::error::os_error_text;
use std::fs;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;

/// Whether only root can listen on this port.
pub fn is_privileged_port(port: u16) -> bool {
    (1..1024).contains(&port)
}

/// Continues as this user, with the same arguments. Returns `None` if the daemon must start as it
/// is, after a note with the reason.
pub fn switch_user(
    name: &str,
    arguments: &ConfigArguments,
    environment: &Environment,
    output: &Output,
) -> Option<Exit> {
    let (user, current) = (ServiceUser::find(name), rustix::process::geteuid());
    if user.is_some_and(|user| user.id == current.as_raw()) {
        return None;
    }

    let path = config::config_path(environment, arguments).unwrap_or_default();
    let prepared = match user {
        None => Err("/etc/passwd does not contain this user".to_owned()),
        Some(_) if !current.is_root() => Err("only root can change the user".to_owned()),
        Some(user)
            if user.owns(&path)
                || ServiceControl::of_user(user, &path) != ServiceControl::None
                || name == ServiceUser::NAME && config::is_forbidden_for_root(&path) =>
        {
            if config::is_forbidden_for_root(&path) {
                crate::privileges::service_secrets::repair();
            }

            // The daemon reports if it cannot save its state.
            grant(user, Path::new(SERVICE_STATE_DIR), 0).ok();
            Ok(user)
        }
        Some(user) => {
            // The daemon reports the errors of the configuration.
            let (settings, _) = config::load(environment, arguments, SecretsToRead::Run).ok()?;
            prepare(user, &settings).map(|()| user)
        }
    };

    match prepared {
        Ok(user) => {
            let mut command = Command::new(std::env::current_exe().unwrap_or_default());
            command
                .args(std::env::args_os().skip(1))
                .env("USER", name)
                .uid(user.id)
                .gid(user.group);
            let cause = os_error_text(&command.exec());
            Some(output.fail(
                &Problem::error(format!("cannot run as {name}")).with_cause(cause),
                Exit::Failed,
            ))
        }
        Err(reason) => {
            output.error(&format!("note: the daemon does not run as the user {name}: {reason}"));
            None
        }
    }
}

/// Why only root can use these settings, whatever the permissions of their files.
pub fn need_for_root(settings: &Settings) -> Option<&'static str> {
    let policy = SandboxPolicy::of_configuration(settings);
    let mut bindings = settings.uplinks.values().map(|uplink| uplink.binding);
    let mut ports =
        settings.page_addresses().into_iter().map(|address| address.port()).chain(policy.ports);
    Some(if !policy.programs.is_empty() || !settings.secret_programs.is_empty() {
        "the configuration names a program, which may need root"
    } else if policy.rules.iter().any(|rule| rule.access == PathAccess::Connect) {
        "`[discovery]` uses a socket, which may need root"
    } else if bindings
        .any(|binding| binding.mark.is_some() || (binding.device.is_some() && is_old_kernel()))
    {
        "only root can use the `mark` of an uplink, or its `interface` before Linux 5.7"
    } else if ports.any(is_privileged_port) {
        "only root can listen on a port below 1024"
    } else {
        return None;
    })
}

/// Whether binding a socket to an interface needs a privilege.
fn is_old_kernel() -> bool {
    let release = fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default();
    release.split('.').map_while(|number| number.parse::<u32>().ok()).lt([5, 7])
}

/// Gives the user access to the secrets and the state, and for the page to the configuration. The
/// error says why the daemon needs root.
fn prepare(user: ServiceUser, settings: &Settings) -> Result<(), String> {
    if let Some(reason) = need_for_root(settings) {
        return Err(reason.to_owned());
    }

    let program = std::env::current_exe().map_err(|error| os_error_text(&error))?;
    let policy = SandboxPolicy::of_configuration(settings);
    let files = settings.loaded_files.paths().chain(policy.rules.iter().map(|rule| &rule.path));
    let state =
        settings.state_dir.value.iter().map(|directory| (directory, READ | WRITE | EXECUTE));
    for (path, rights) in files.map(|file| (file, READ)).chain([(&program, EXECUTE)]).chain(state) {
        grant(user, path, rights)
            .map_err(|error| format!("{}: {}", path.display(), os_error_text(&error)))?;
    }

    let installation = Installation::current();
    let is_service =
        settings.config_file().is_some_and(|path| installation.is_service_config(path))
            && installation.service_user == Some(user);
    if is_service && settings.page_password.is_some() {
        hand_over(user, settings.loaded_files.paths().cloned())?;
    }
    Ok(())
}
