//! `dynflare service uninstall` on Windows: removes the service, and deletes the files that
//! `service install` has created.

use crate::service::daemon::wait_until;
use crate::service::report::print_removal;
use crate::service::windows::install::previous_program;
use crate::service::windows::{created_files, folders, manager};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::{Invocation, StepMode};
use dynflare_cli_common::output::Output;
use dynflare_cli_common::output_file::paths_in;
use dynflare_config::windows_owner::check_owner;
use dynflare_config::{SERVICE_CONFIG, SERVICE_CONFIG_DIR, SERVICE_STATE_DIR};
use dynflare_messages::problem::Problem;
use dynflare_net::error::os_error_text;
use dynflare_net::system::windows::service::{self, HANDOVER_MARK, PROGRAM};
use dynflare_report::words::join_and;
use itertools::Itertools as _;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How long a file may stay in use. The service reports its end just before its process ends.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(10);

/// Removes the service. With `purge`, also its configuration and its state.
pub(super) fn run(purge: bool, invocation: &Invocation, output: &Output) -> Result<Exit, Problem> {
    let is_installed = service::is_installed();
    let mut paths = Vec::new();
    if is_installed {
        paths.extend([PathBuf::from(PROGRAM), previous_program()]);
    }
    // Another user's list must not decide what an administrator deletes.
    let has_own_folder = check_owner(Path::new(SERVICE_CONFIG_DIR)).is_ok();
    if purge && has_own_folder {
        paths.push(SERVICE_STATE_DIR.into());
        paths.extend(created_files::existing());

        // A configuration that stays may still contain the service's changes.
        let config = PathBuf::from(SERVICE_CONFIG);
        if paths.contains(&config) || !config.exists() {
            paths.push(HANDOVER_MARK.into());
        }
    }
    paths.retain(|path| path.exists());

    let mut steps = Vec::new();
    if !is_installed && paths.is_empty() {
        let note = "nothing to remove: `dynflare service install` has not installed the service";
        return Ok(print_removal(&[note.to_owned()], &describe_kept_files(purge), output));
    }
    if invocation.steps == StepMode::Show {
        if is_installed {
            steps.push("stop and remove the service".to_owned());
        }
        steps.extend(paths.iter().map(|path| format!("delete {}", path.display())));
        steps.push("nothing was changed".to_owned());
        return Ok(print_removal(&steps, &[], output));
    }

    if is_installed {
        manager::stop().and_then(|()| manager::unregister()).map_err(|error| {
            Problem::error("cannot remove the service")
                .with_cause(os_error_text(&error))
                .with_line("nothing was deleted")
        })?;
        steps.push("stopped and removed the service".to_owned());
    }

    let mut notes = Vec::new();
    let running = std::env::current_exe().and_then(fs::canonicalize).ok();
    for path in paths {
        if path.canonicalize().ok() == running {
            notes.push(format!("kept {PROGRAM}, because a running binary cannot delete itself"));
            continue;
        }

        match delete(&path) {
            Ok(()) => steps.push(format!("deleted {}", path.display())),
            // A command such as `service logs --follow` may still run it.
            Err(error) if path.starts_with(folders::program_dir()) => notes.push(format!(
                "cannot delete {}: {}; close the commands that still run it, and delete it yourself",
                path.display(),
                os_error_text(&error)
            )),
            Err(error) => {
                return Err(Problem::error(format!("cannot delete {}", path.display()))
                    .with_cause(os_error_text(&error))
                    .with_line("the service was removed"));
            }
        }
    }

    // Only an empty folder can be removed.
    fs::remove_dir(folders::program_dir()).ok();
    if purge && has_own_folder {
        fs::remove_dir(SERVICE_CONFIG_DIR).ok();
    }
    notes.extend(describe_kept_files(purge));
    Ok(print_removal(&steps, &notes, output))
}

fn delete(path: &Path) -> io::Result<()> {
    let mut result = Ok(());
    wait_until(RELEASE_TIMEOUT, || {
        result = if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) };
        result.is_ok()
    });
    result
}

/// What is left, and why.
fn describe_kept_files(purge: bool) -> Vec<String> {
    let left = paths_in(SERVICE_CONFIG_DIR).filter(|path| path != Path::new(HANDOVER_MARK));
    let left = left.map(|path| path.display().to_string()).collect_vec();
    if left.is_empty() {
        Vec::new()
    } else if purge {
        vec![format!("kept {}, which `service install` did not create", join_and(&left))]
    } else {
        vec![format!(
            "kept {SERVICE_CONFIG_DIR}; to delete the configuration and the state directory, add \
             `--purge`"
        )]
    }
}
