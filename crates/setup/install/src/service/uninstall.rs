//! `dynflare service uninstall`: stops the service, and deletes the files that `service install`
//! has created.

use crate::service::daemon;
use crate::service::files::{self, CreatedFiles};
use crate::service::init_system::{InitSystem, InitSystemCommand, succeeds};
use crate::service::report::print_removal;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::{Invocation, StepMode};
use dynflare_cli_common::other_instances;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::output_file::{FileError, paths_in};
use dynflare_cli_common::state_dirs::SERVICE_FILE_LIST;
use dynflare_config::{Environment, SERVICE_CONFIG, SERVICE_CONFIG_DIR};
use dynflare_messages::problem::Problem;
use dynflare_messages::shell::INSTALLED_PROGRAMS;
use dynflare_net::error::os_error_text;
use dynflare_net::files::atomic_file;
use dynflare_report::words::join_and;
use itertools::Itertools as _;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// Where the steps of `dynflare generate systemd` install the optional unit for the status page.
const SOCKET_UNIT: &str = "/etc/systemd/system/dynflare.socket";

/// Removes the service. With `purge`, also its configuration and its state.
pub(super) fn run(
    init_system: &InitSystem,
    purge: bool,
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
) -> Result<Exit, Problem> {
    let _lock = files::lock();
    let mut created = CreatedFiles::load(init_system).map_err(|error| {
        Problem::error("cannot read the list of installed files").with_cause(error)
    })?;

    // A package or the user can have installed the service, too.
    let is_installed = !created.unneeded(false).is_empty()
        || init_system.existing_definition().is_some()
        || succeeds(init_system.is_running);
    if !is_installed && created.unneeded(purge).is_empty() {
        let note = "nothing to remove: `dynflare service install` has not installed the service";
        let notes = describe_kept_files(init_system, &created, purge, environment);
        return Ok(print_removal(&[note.to_owned()], &notes, output));
    }

    let mut steps = Vec::new();
    if invocation.steps == StepMode::Show {
        if is_installed {
            steps.extend(init_system.stop.iter().map(|command| format!("run {}", command.text())));
        }
        steps.extend(
            created.unneeded(purge).iter().map(|path| format!("delete {}", path.display())),
        );
        steps.push("nothing was changed".to_owned());
        return Ok(print_removal(&steps, &[], output));
    }

    check_can_delete(&created.unneeded(purge))?;
    if is_installed {
        stop(init_system)?;
        steps.push("stopped the service".to_owned());
    }

    let deleted = created.delete(purge).map_err(|FileError { path, error }| {
        let head = format!("cannot delete {}", path.display());
        let end = "the service is stopped; run this command again to continue";
        Problem::error(head).with_cause(error).with_line(end)
    })?;
    steps.extend(deleted.iter().map(|path| format!("deleted {}", path.display())));

    // Errors have no consequences: the init system reads its files again after the next start at
    // the latest.
    for command in init_system.reload {
        command.run().ok();
    }

    let mut notes = describe_kept_files(init_system, &created, purge, environment);
    for other in other_instances::find(&invocation.command_names, &[]) {
        notes.push(format!("{} still updates records; {}", other.name, other.removal));
    }
    Ok(print_removal(&steps, &notes, output))
}

/// Fails if one of the files is on a read-only file system. The service would otherwise lose its
/// state, and stay enabled.
fn check_can_delete(paths: &[PathBuf]) -> Result<(), Problem> {
    for path in paths {
        if let Err(error) = atomic_file::check_writable(path.parent().unwrap_or(path))
            && error.kind() == ErrorKind::ReadOnlyFilesystem
        {
            let problem = Problem::error(format!("cannot delete {}", path.display()));
            return Err(problem.with_cause(os_error_text(&error)).with_line("nothing was changed"));
        }
    }
    Ok(())
}

/// Stops the service. A failed command is only an error if the service is still running.
fn stop(init_system: &InitSystem) -> Result<(), Problem> {
    let stopped = init_system.stop.iter().try_for_each(InitSystemCommand::run);
    if !succeeds(init_system.is_running) {
        return Ok(());
    }

    let cause = stopped.err().unwrap_or_else(|| "it is still running".to_owned());
    Err(Problem::error("cannot stop the service")
        .with_cause(cause)
        .with_line("nothing was deleted"))
}

/// What the user may also want to delete.
fn other_files(created: &CreatedFiles, environment: &Environment) -> Vec<String> {
    let home =
        daemon::sudo_home(environment).or_else(|| environment.get("HOME").map(str::to_owned));

    let mut files = Vec::new();
    if let Some(home) = home {
        files.push(Path::new(&home).join(".config/dynflare"));
        files.push(Path::new(&home).join(".local/state/dynflare"));
    }
    files.extend(INSTALLED_PROGRAMS.map(PathBuf::from));

    files.retain(|path| path.exists() && !created.contains(path));
    files.iter().map(|path| path.display().to_string()).collect()
}

/// What is left, and why.
fn describe_kept_files(
    init_system: &InitSystem,
    created: &CreatedFiles,
    purge: bool,
    environment: &Environment,
) -> Vec<String> {
    let paths =
        [SERVICE_CONFIG, init_system.state_dirs[0], init_system.definition_path, SOCKET_UNIT];
    let left = paths.into_iter().filter(|path| Path::new(path).symlink_metadata().is_ok());
    let (own, foreign): (Vec<&str>, Vec<&str>) =
        left.partition(|path| created.contains(Path::new(path)));

    // Secrets that the user has added, and all those of a configuration that is the user's.
    let keeps_config = foreign.contains(&SERVICE_CONFIG);
    let is_added = |path: &PathBuf| {
        let is_known =
            [SERVICE_CONFIG, SERVICE_FILE_LIST].iter().any(|known| path == Path::new(known));
        !is_known && (keeps_config || !created.contains(path))
    };
    let added = paths_in(SERVICE_CONFIG_DIR)
        .filter(is_added)
        .map(|path| path.display().to_string())
        .sorted();
    let mut foreign: Vec<String> = foreign.into_iter().map(str::to_owned).chain(added).collect();
    if purge {
        foreign.extend(other_files(created, environment));
    }

    let mut notes = Vec::new();
    if !own.is_empty() {
        let paths = own.join(" and ");
        notes.push(format!(
            "kept {paths}; to delete the configuration and the state directory, add `--purge`"
        ));
    }
    if !foreign.is_empty() {
        notes.push(format!("kept {}, which `service install` did not create", join_and(&foreign)));
    }
    notes
}
