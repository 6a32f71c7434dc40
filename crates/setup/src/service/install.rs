//! `dynflare service install`: copies the program, creates configuration and service, starts it, and shows the result.

use super::configuration::{self, ServiceConfig};
use super::files::{CreatedFiles, InstalledFile};
use super::init_system::{InitSystem, succeeds};
use super::secrets::{self, ServiceState};
use crate::edit::EditError;
use crate::edit::draft::ConfigDraft;
use crate::generate::{self, DeploymentKind, SERVICE_CONFIG};
use crate::other_instances;
use dynflare_command::exit::Exit;
use dynflare_command::failure::report_errors;
use dynflare_command::options::{Invocation, OutputFormat, StepMode};
use dynflare_command::output::Output;
use dynflare_config::Diagnostic;
use itertools::Itertools as _;
use serde_json::json;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

/// Additions to the systemd service. The user may have others in the same directory.
pub(super) const DROP_IN_DIRECTORY: &str = "/etc/systemd/system/dynflare.service.d";

/// The additions by this command, if the unit itself belongs to a package or to the user.
pub(super) const DROP_IN: &str = "/etc/systemd/system/dynflare.service.d/service-install.conf";

/// Where packages install the systemd service.
const PACKAGED_UNITS: [&str; 2] =
    ["/usr/lib/systemd/system/dynflare.service", "/lib/systemd/system/dynflare.service"];

/// Programs at these paths are run there, and not copied.
pub(super) const INSTALLED_PROGRAMS: [&str; 2] = ["/usr/bin/dynflare", "/usr/local/bin/dynflare"];

/// The first line of a definition, after the line that names its interpreter or format.
pub(super) const NOTE: &str = "Created by `dynflare service install`, which replaces this file.";

/// What the installation does.
struct InstallPlan {
    init_system: &'static InitSystem,
    /// Its files include the program and the definition, in the order of writing. Those that are up to date are left out.
    config: ServiceConfig,
    /// What earlier installations have created.
    created: CreatedFiles,
}

/// Installs or upgrades the service. The error is the exit code after a reported failure.
pub(super) fn run(
    init_system: &'static InitSystem,
    (draft, notes): (Option<ConfigDraft>, Vec<String>),
    invocation: &Invocation,
    output: &Output,
) -> Result<(), Exit> {
    let _lock = secrets::lock();
    if let Some(draft) = &draft {
        draft.check_unchanged().map_err(|error| error.report("nothing was changed", output))?;
    }
    let mut plan = InstallPlan::new(init_system, draft.as_ref())
        .map_err(|errors| report_errors(&errors, output.format))?;
    plan.config.notes.splice(..0, notes);
    let names =
        draft.map_or_else(other_instances::service_names, |draft| other_instances::names_in(&draft.file));
    for other in other_instances::find(invocation.is_command, &names) {
        plan.config.notes.push(format!("{}; {}", other.message(), other.hint()));
    }
    if invocation.steps == StepMode::Show {
        let steps: Vec<String> = plan.steps().collect();
        report(&steps, &plan.config.notes, "nothing was changed", output);
        return Ok(());
    }
    let mut done = plan.apply_or_restore(output)?;
    done.push("started the service, which also starts with the system".to_owned());
    report(&done, &plan.config.notes, "", output);
    Ok(())
}

/// Restarts the service if it does not have the current secrets, and changes its definition if it needs others. An invalid
/// configuration has no effect.
pub(super) fn refresh(init_system: &'static InitSystem, output: &Output) {
    let plan = InstallPlan::new(init_system, None).map_err(|errors| report_errors(&errors, output.format));
    let Ok(mut plan) = plan else { return };
    let changed = secrets::changed(&plan.config.credentials);
    let reason = match ServiceState::current() {
        // The user has stopped it. The changes are applied when it starts.
        ServiceState::Stopped => {
            let is_written = plan.config.files.iter().all(|file| plan.created.install(file).is_ok());
            if is_written && !plan.config.files.is_empty() {
                init_system.forget.iter().for_each(|command| drop(command.run()));
            }
            return;
        }
        ServiceState::Failed => "the service had failed".to_owned(),
        ServiceState::Running if changed.is_empty() && plan.config.files.is_empty() => return,
        ServiceState::Running if changed.is_empty() => "its definition has changed".to_owned(),
        ServiceState::Running => format!("{} changed", changed.iter().map(|path| path.display()).join(", ")),
    };
    // Several changes in a row are no reason for systemd to give up (`StartLimitBurst=`).
    init_system.forget.iter().for_each(|command| drop(command.run()));
    if plan.apply_or_restore(output).is_ok() {
        output.line(&format!("restarted the service, because {reason}"));
    }
}

/// Prints the steps and the notes.
fn report(steps: &[String], notes: &[String], end: &str, output: &Output) {
    match output.format {
        OutputFormat::Json => output.json(&json!({ "steps": steps, "notes": notes, "exit": 0 })),
        OutputFormat::Text => {
            for line in steps.iter().map(String::as_str).chain([end]).filter(|line| !line.is_empty()) {
                output.line(line);
            }
            for note in notes {
                output.error(&format!("note: {note}"));
            }
        }
    }
}

/// What was already done, and how to undo it.
fn undo_instructions(done: &[String]) -> String {
    if done.is_empty() {
        return "nothing was changed".to_owned();
    }
    let mut text = format!("already done: {}", done.join(", "));
    if done.iter().any(|step| step.starts_with("created ")) {
        let purge = if done.iter().any(|step| step.contains(SERVICE_CONFIG)) { " --purge" } else { "" };
        let _ = write!(text, "\nto undo this, run `sudo dynflare service uninstall{purge}`");
    } else if done.iter().any(|step| step.starts_with("replaced ")) {
        text.push_str("\nto undo this, run `service install` with the previous version of the program");
    }
    text
}

impl InstallPlan {
    fn new(init_system: &'static InitSystem, draft: Option<&ConfigDraft>) -> Result<Self, Vec<Diagnostic>> {
        let error = |message: String| vec![Diagnostic::without_location(message)];
        let created = CreatedFiles::load(init_system)
            .map_err(|reason| error(format!("cannot read the list of installed files: {reason}")))?;
        let mut config = configuration::prepare(init_system, draft)?;
        let ServiceConfig { files, credentials, notes } = &mut config;
        let running = std::env::current_exe()
            .map_err(|reason| error(format!("cannot find this program's own file: {reason}")))?;
        let installed = INSTALLED_PROGRAMS.into_iter().find(|path| Path::new(path) == running);
        let program = installed.unwrap_or(init_system.program);
        if installed.is_none() {
            let content = fs::read(&running)
                .map_err(|reason| error(format!("cannot read {}: {reason}", running.display())))?;
            files.insert(0, InstalledFile::new(program, content, 0o755));
        }
        let (path, mode) = init_system.definition;
        let packaged = PACKAGED_UNITS.into_iter().filter(|_| init_system.passes_secrets());
        let is_foreign = |path: &&str| Path::new(path).exists() && !created.contains(Path::new(path));
        let foreign = std::iter::once(path).chain(packaged).find(is_foreign);
        match foreign.filter(|_| !created.contains(Path::new(path))) {
            None => files.push(InstalledFile::new(path, definition(init_system, program, credentials), mode)),
            Some(existing) => {
                notes.push(format!("kept the existing {existing}"));
                let unit = fs::read_to_string(existing).unwrap_or_default();
                let additions = additions(&unit, program, credentials);
                // Additions that are no longer necessary are replaced with none.
                if init_system.passes_secrets() && (!additions.is_empty() || Path::new(DROP_IN).exists()) {
                    let text = format!("# {NOTE}\n[Service]\n{additions}");
                    files.push(InstalledFile::new(DROP_IN, text, 0o644));
                }
            }
        }
        if init_system.passes_secrets() {
            files.extend(secrets::units(program));
        }
        files.retain(|file| !file.is_up_to_date());
        Ok(Self { init_system, config, created })
    }

    /// The steps, for `--dry-run`.
    fn steps(&self) -> impl Iterator<Item = String> {
        let files = self.config.files.iter().map(|file| {
            let verb = if file.path.exists() { "replace" } else { "create" };
            format!("{verb} {}", file.path.display())
        });
        files.chain(self.init_system.start.iter().map(|command| format!("run {}", command.text())))
    }

    /// Writes the files and starts the service, and returns the completed steps. If the service ran before and does not
    /// start any more, its files are restored. The error is the exit code after a reported failure.
    fn apply_or_restore(&mut self, output: &Output) -> Result<Vec<String>, Exit> {
        let previous =
            self.config.files.iter().filter_map(|file| InstalledFile::read(&file.path).ok()).collect_vec();
        let was_running = succeeds(self.init_system.is_running);
        let mut done = Vec::new();
        let Err(error) = self.apply(&mut done) else { return Ok(done) };
        let is_restored = was_running
            && previous.iter().all(|file| file.write().is_ok())
            && self.init_system.start.iter().all(|command| command.run().is_ok());
        let end = if is_restored {
            "the previous version of the service was restored, and is running again".to_owned()
        } else {
            undo_instructions(&done)
        };
        Err(error.report(&end, output))
    }

    /// Writes the files and starts the service. `done` lists the completed steps.
    fn apply(&mut self, done: &mut Vec<String>) -> Result<(), EditError> {
        for file in &self.config.files {
            let verb = if file.path.exists() { "replaced" } else { "created" };
            let head = format!("cannot write {}", file.path.display());
            self.created.install(file).map_err(|error| EditError::failed(&head, &error.to_string(), None))?;
            done.push(format!("{verb} {}", file.path.display()));
        }
        let failed = |cause: String, hint| EditError::failed("cannot start the service", &cause, hint);
        // The init system creates these.
        let later = self.init_system.state_dirs.iter().chain(&self.init_system.log_file).map(Path::new);
        self.created.announce(later).map_err(|error| failed(error.to_string(), None))?;
        self.init_system.start.iter().try_for_each(|command| {
            let hint = "`sudo dynflare service logs` may show the reason";
            command.run().map_err(|reason| failed(format!("`{}`: {reason}", command.text()), Some(hint)))
        })
    }
}

/// The definition of the service for the program at this path.
fn definition(init_system: &InitSystem, program: &str, credentials: &[(String, PathBuf)]) -> String {
    let (_, text) = init_system.kind.files_for(program).swap_remove(0);
    match init_system.kind {
        DeploymentKind::Systemd => {
            let text = generate::with_credentials(&text, credentials);
            format!("# {NOTE}\n# To change the service, run: systemctl edit dynflare\n#\n{text}")
        }
        // The first line must stay the first one, and a comment of XML has no effect.
        DeploymentKind::Launchd => text.replacen('\n', &format!("\n<!-- {NOTE} -->\n"), 1),
        _ => text.replacen('\n', &format!("\n# {NOTE}\n"), 1),
    }
}

/// The lines that a systemd unit of a package or of the user lacks.
fn additions(unit: &str, program: &str, credentials: &[(String, PathBuf)]) -> String {
    let mut lines = String::new();
    if !unit.lines().any(|line| line.trim() == format!("ExecStart={program} run")) {
        let _ = write!(lines, "ExecStart=\nExecStart={program} run\n");
    }
    for line in generate::credential_lines(credentials).lines() {
        if !unit.lines().any(|known| known.trim() == line) {
            let _ = writeln!(lines, "{line}");
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::service::init_system::SYSTEMD;

    #[test]
    fn a_unit_of_a_package_only_gets_what_it_lacks() {
        let unit = include_str!("../../../../etc/systemd/dynflare.service");
        let token = [("token".to_owned(), PathBuf::from("/etc/dynflare/token"))];
        assert_eq!(additions(unit, "/usr/bin/dynflare", &[]), "");
        let load = "LoadCredential=token:/etc/dynflare/token\n";
        assert_eq!(additions(unit, "/usr/bin/dynflare", &token), load);
        assert_eq!(additions(&format!("{unit}\n{load}"), "/usr/bin/dynflare", &token), "");
        let other = additions(unit, SYSTEMD.program, &[]);
        assert_eq!(other, "ExecStart=\nExecStart=/usr/local/bin/dynflare run\n");
    }

    #[test]
    fn a_failure_names_the_completed_steps_and_how_to_undo_them() {
        let steps = |steps: &[&str]| {
            undo_instructions(&steps.iter().map(|step| (*step).to_owned()).collect::<Vec<_>>())
        };
        assert_eq!(steps(&[]), "nothing was changed");
        assert_eq!(
            steps(&["replaced /a"]),
            "already done: replaced /a\nto undo this, run `service install` with the previous version of the program"
        );
        assert_eq!(
            steps(&["created /a", "replaced /b"]),
            "already done: created /a, replaced /b\nto undo this, run `sudo dynflare service uninstall`"
        );
        assert!(steps(&["created /etc/dynflare/dynflare.toml"]).ends_with("service uninstall --purge`"));
    }
}
