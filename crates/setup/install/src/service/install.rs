//! `dynflare service install`: copies the program, creates configuration and service, starts it,
//! and shows the result.

use crate::generate::DeploymentKind;
use crate::service::configuration::{self, ServiceConfig};
use crate::service::daemon::{self, daemon_status, wait_until};
use crate::service::files::{self, CreatedFiles};
use crate::service::init_system::{
    InitSystem, InitSystemCommand, START_TIMEOUT, printed_text, succeeds,
};
use crate::service::report::InstallReport;
use crate::service::steps::{EarlierFiles, InstallStep, undo_instructions};
use crate::service::systemd;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::failure::report_errors;
use dynflare_cli_common::obsolete_units::obsolete_units;
use dynflare_cli_common::options::{Invocation, StepMode};
use dynflare_cli_common::other_instances;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::output_file::{self, FileError, FileToWrite, StagedFiles, WrittenFiles};
use dynflare_cli_common::privileges::handover::hand_over;
use dynflare_cli_common::privileges::service_access::share;
use dynflare_config::{Diagnostic, Installation, SERVICE_STATE_DIR, ServiceUser};
use dynflare_edit::EditError;
use dynflare_edit::draft::ConfigDraft;
use dynflare_engine::config_lock::ConfigLock;
use dynflare_messages::shell::{self, INSTALLED_PROGRAMS};
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::lchown;
use std::path::{Path, PathBuf};

/// The first line of a definition, after the line that names its interpreter or format. It also
/// identifies the files that earlier releases have installed, so its wording must not change.
pub(super) const NOTE: &str = "Created by `dynflare service install`, which replaces this file.";

/// How many lines of the log are shown after a failed start.
const LOG_LINES: usize = 15;

const NO_NAMESPACES: &str = "systemd cannot set up its namespaces";
const TURN_ON_NESTING: &str =
    "if this is an LXC container, as in Proxmox or Incus, turn on nesting for it";

/// What happens after the files were written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum StartPolicy {
    /// The service starts now and with the system.
    Enable,
    /// It starts again.
    Restart,
    /// It does not start.
    KeepStopped,
}

/// What the installation does.
struct InstallPlan {
    init_system: &'static InitSystem,
    policy: StartPolicy,
    /// Its files include the program and the definition, in the order of writing. Those that are up
    /// to date are left out.
    config: ServiceConfig,
    /// Whether the definition belongs to a package or to the user.
    is_foreign: bool,
    /// What earlier installations have created.
    created: CreatedFiles,
    /// The secrets among them that get the group of the service back.
    wrong_group: BTreeSet<PathBuf>,
}

/// Installs or upgrades the service. The error is the exit code after a reported failure.
pub(super) fn run(
    init_system: &'static InitSystem,
    draft: Option<&ConfigDraft>,
    policy: StartPolicy,
    sudo_marker: Option<FileToWrite>,
    invocation: &Invocation,
    output: &Output,
) -> Result<InstallReport, Exit> {
    // A task takes the two locks in the same order.
    let config_lock = match draft {
        Some(draft) if invocation.steps == StepMode::Apply => daemon::lock(draft, output)?,
        _ => ConfigLock::default(),
    };
    let _lock = files::lock();
    // Another installation may have created the user in the meantime.
    Installation::detect();

    if let Some(draft) = draft {
        draft.check_unchanged().map_err(|error| error.report("nothing was changed", output))?;
    }
    let mut plan = InstallPlan::new(init_system, draft, policy, sudo_marker)
        .map_err(|errors| report_errors(&errors, output.format))?;

    let names = match draft {
        Some(draft) => other_instances::names_in(&draft.file),
        None => other_instances::service_names(),
    };
    for other in other_instances::find(&invocation.command_names, &names) {
        plan.config.notes.push(format!("{}; {}", other.message(), other.hint()));
    }

    if invocation.steps == StepMode::Show {
        let steps = plan.steps();
        return Ok(InstallReport { steps, notes: plan.config.notes, has_changed: false });
    }

    let is_newly_enabled = policy == StartPolicy::Enable
        && init_system.is_enabled.is_some_and(|command| !succeeds(command));
    let done = plan.apply_or_restore(config_lock, output)?;
    Ok(InstallReport {
        steps: done.iter().map(InstallStep::to_string).collect(),
        notes: plan.config.notes,
        has_changed: is_newly_enabled || !done.iter().all(InstallStep::is_restart),
    })
}

impl InstallPlan {
    fn new(
        init_system: &'static InitSystem,
        draft: Option<&ConfigDraft>,
        policy: StartPolicy,
        sudo_marker: Option<FileToWrite>,
    ) -> Result<Self, Vec<Diagnostic>> {
        let error = |message: String| vec![Diagnostic::without_location(message)];
        let created = CreatedFiles::load(init_system).map_err(|reason| {
            error(format!("cannot read the list of installed files: {reason}"))
        })?;
        let mut config = configuration::prepare(init_system, draft)?;
        let ServiceConfig { files, secrets, notes, .. } = &mut config;

        let program = plan_program(init_system, files).map_err(error)?;
        files.extend(sudo_marker);

        let path = init_system.definition_path;
        let foreign = if created.contains(Path::new(path)) {
            None
        } else {
            init_system.existing_definition()
        };
        if let Some(existing) = foreign {
            notes.push(format!("kept the existing {existing}"));
            if init_system.is_systemd() {
                let unit = fs::read_to_string(existing).unwrap_or_default();
                files.push(systemd::unit_drop_in(&unit, program));
            }
        } else {
            let text = definition(init_system.kind, program);
            files.push(FileToWrite::installed(path, text, init_system.definition_mode));
        }

        // The upgrade of a package runs unattended, and must not take a file from a group that the
        // user has chosen.
        let can_repair = |path: &PathBuf| policy == StartPolicy::Enable && created.contains(path);
        let wrong_group: BTreeSet<_> =
            files::secrets_of_other_groups().filter(can_repair).collect();
        if init_system.is_systemd() {
            files.extend(systemd::link_drop_in().map_err(error)?);
            let passed = match secrets {
                Some(all) => all
                    .difference(&wrong_group)
                    .filter(|path| systemd::needs_credential(path))
                    .cloned()
                    .collect(),
                None => systemd::passed_files(),
            };
            files.extend(systemd::files_drop_ins(&passed));
            files.extend(systemd::access_units(program));
        }

        files.retain(|file| !file.is_up_to_date());
        Ok(Self {
            init_system,
            policy,
            config,
            is_foreign: foreign.is_some(),
            created,
            wrong_group,
        })
    }

    fn needs_user(&self) -> bool {
        self.init_system.is_systemd() && Installation::current().service_user.is_none()
    }

    /// The commands that start the service.
    fn start_commands(&self) -> Vec<&'static InitSystemCommand> {
        let InitSystem { reload, enable, restart, .. } = *self.init_system;
        match self.policy {
            StartPolicy::Enable => reload.iter().chain(enable).chain(restart).collect(),
            StartPolicy::Restart => reload.iter().chain(restart).collect(),
            StartPolicy::KeepStopped => reload.iter().collect(),
        }
    }

    /// The steps, for `--dry-run`.
    fn steps(&self) -> Vec<String> {
        let mut steps = Vec::new();
        if self.needs_user() {
            steps.push(format!("create the user {}", ServiceUser::NAME));
        }

        for file in &self.config.files {
            let verb = if file.path.exists() { "replace" } else { "create" };
            steps.push(format!("{verb} {}", file.path.display()));
        }
        for path in &self.wrong_group {
            steps.push(format!("correct the group of {}", path.display()));
        }

        for command in self.start_commands() {
            steps.push(format!("run {}", command.text()));
        }
        for path in obsolete_units() {
            steps.push(format!("delete {path}"));
        }
        steps
    }

    /// Writes the files and starts the service, and returns the completed steps. If the service ran
    /// before and does not start any more, its files are restored. The error is the exit code after
    /// a reported failure.
    fn apply_or_restore(
        &mut self,
        lock: ConfigLock,
        output: &Output,
    ) -> Result<Vec<InstallStep>, Exit> {
        let earlier = EarlierFiles::of(&self.created);
        let was_running = succeeds(self.init_system.is_running);

        let mut done = Vec::new();
        let saved = self.write_files(&mut done);
        drop(lock);
        let mut saved =
            saved.map_err(|error| error.report(&undo_instructions(&done, earlier), output))?;

        let Err(error) = self.prepare_start(&saved, &mut done).and_then(|()| self.start()) else {
            // The other init systems have just created the user.
            Installation::detect();
            self.finish(was_running, &mut done);
            return Ok(done);
        };

        let is_restored = was_running && !done.is_empty() && saved.restore().is_ok();
        let end = if is_restored && self.start().is_ok() {
            "the previous version of the service was restored, and is running again".to_owned()
        } else if is_restored {
            "the previous files were restored, but the service does not start with them either, \
             and updates no records"
                .to_owned()
        } else if was_running
            && done.is_empty()
            && daemon_status(self.init_system.state_dir()).is_none()
        {
            "no file was changed, but the service was stopped, and updates no records until it \
             starts again"
                .to_owned()
        } else {
            undo_instructions(&done, earlier)
        };
        Err(error.report(&end, output))
    }

    /// Creates the user, and all files or none. `done` lists the completed steps.
    fn write_files(&mut self, done: &mut Vec<InstallStep>) -> Result<StagedFiles, EditError> {
        if self.needs_user() {
            systemd::create_user().map_err(|cause| {
                EditError::failed("cannot create the user of the service", &cause, None)
            })?;
            done.push(InstallStep::CreatedUser);
        }

        // A running service loads each file at once. The other init systems create the user when
        // the service starts.
        let user = Installation::current().service_user;
        self.share_secrets(user);

        let mut steps = Vec::new();
        for FileToWrite { path, .. } in &self.config.files {
            steps.push(if path.exists() {
                InstallStep::Replaced(path.clone())
            } else {
                InstallStep::Created(path.clone())
            });
            self.created.prepare(path).map_err(|error| FileError { path: path.clone(), error })?;
        }
        let saved = output_file::write(&self.config.files)?;
        self.share_secrets(user);

        done.extend(
            saved.written().backups.into_iter().map(|(_, backup)| InstallStep::Created(backup)),
        );
        done.extend(steps);
        Ok(saved)
    }

    fn share_secrets(&self, user: Option<ServiceUser>) {
        if let Some(user) = user
            && let Some(secrets) = &self.config.secrets
        {
            share(user, secrets);
        }
    }

    /// Corrects the groups of secrets, and completes the list of created files.
    fn prepare_start(
        &mut self,
        saved: &StagedFiles,
        done: &mut Vec<InstallStep>,
    ) -> Result<(), EditError> {
        let group = Installation::current().service_user.map_or(0, |user| user.group);
        for path in &self.wrong_group {
            let head = format!("cannot correct the group of {}", path.display());
            lchown(path, None, Some(group))
                .map_err(|error| EditError::failed(&head, &error.to_string(), None))?;
            done.push(InstallStep::CorrectedGroup(path.clone()));
        }

        self.complete_list(saved).map_err(|error| {
            EditError::failed("cannot start the service", &error.to_string(), None)
        })
    }

    /// Adds to the list what the init system will create, and the backups of replaced files.
    fn complete_list(&mut self, saved: &StagedFiles) -> std::io::Result<()> {
        let mut later = vec![self.init_system.state_dir()];
        if let Some(log_file) = self.init_system.log_file {
            later.push(Path::new(log_file));
        }
        self.created.announce(later)?;

        let backups = WrittenFiles { new_files: Vec::new(), ..saved.written() };
        self.created.adopt(&backups)
    }

    fn start(&self) -> Result<(), EditError> {
        for command in self.start_commands() {
            let Err(reason) = command.run() else { continue };
            let cause = format!("`{}`: {reason}", command.text());
            if self.init_system.restart.contains(command) {
                return Err(self.start_error(&cause));
            }
            return Err(EditError::failed("cannot start the service", &cause, None));
        }

        // Only systemd waits until the daemon is ready. Another definition may have another state
        // directory.
        let must_wait = !self.init_system.is_systemd()
            && !self.is_foreign
            && self.policy != StartPolicy::KeepStopped;
        if must_wait
            && !wait_until(START_TIMEOUT, || daemon_status(self.init_system.state_dir()).is_some())
        {
            return Err(self.start_error("it was started, but does not answer"));
        }
        Ok(())
    }

    /// The error with the end of the log, which has the reason.
    fn start_error(&self, cause: &str) -> EditError {
        let error = |cause: &str, hint: Option<&str>| {
            EditError::failed("cannot start the service", cause, hint)
        };
        let is_systemd = self.init_system.is_systemd();
        let log = if is_systemd {
            systemd::log_of_last_start()
        } else {
            printed_text(self.init_system.show_log)
        };
        let log = log.unwrap_or_default();

        // The service chooses these lines, and must not control root's terminal.
        let lines = log
            .lines()
            .tail(LOG_LINES)
            .map(|line| format!("    {}", line.replace(char::is_control, " ")))
            .collect_vec();

        let lacks_namespaces = is_systemd && systemd::has_namespace_failure();
        match (lacks_namespaces, log.trim().is_empty()) {
            (true, true) => error(NO_NAMESPACES, Some(TURN_ON_NESTING)),
            (true, false) => {
                let hint = format!("{TURN_ON_NESTING}; otherwise, see the end of the log:");
                error(NO_NAMESPACES, Some(&hint)).with_listing(&lines)
            }
            (false, true) => error(cause, None),
            (false, false) => {
                // `systemctl` only refers to the log.
                let cause = if is_systemd { "it has failed" } else { cause };
                error(&format!("{cause}; its log ends with:"), None).with_listing(&lines)
            }
        }
    }

    /// Lets the service's user change the configuration, so that the page can save it.
    fn hand_over_config(&mut self) {
        let Some(user) = Installation::current().service_user else { return };
        let Some(secrets) = self.config.secrets.take() else { return };

        // With the other init systems, the service may have kept root.
        let runs_as_user = self.init_system.is_systemd() || user.owns(Path::new(SERVICE_STATE_DIR));
        if runs_as_user && let Err(reason) = hand_over(user, secrets) {
            self.config.notes.push(reason);
        }
    }

    /// The steps after a successful start. They come last, because a restored earlier version would
    /// not work after them.
    fn finish(&mut self, was_running: bool, done: &mut Vec<InstallStep>) {
        match self.policy {
            StartPolicy::Enable => done.push(InstallStep::Enabled { was_running }),
            StartPolicy::Restart => done.push(InstallStep::Restarted),
            StartPolicy::KeepStopped => {}
        }

        if obsolete_units().next().is_some() {
            succeeds(&["systemctl", "disable", "--now", "dynflare-secrets.path"]);
            succeeds(&["systemctl", "reset-failed", "dynflare-secrets*", "dynflare-upgrade*"]);
            for path in obsolete_units() {
                if fs::remove_file(path).is_ok() {
                    done.push(InstallStep::Deleted(path));
                }
            }
            for command in self.init_system.reload {
                command.run().ok();
            }
        }

        if self.config.has_page {
            self.hand_over_config();
        }

        for path in files::secrets_of_other_groups() {
            let path = shell::quote_path(&path);
            let note = format!(
                "another group can read {path}; unless it needs to, run `sudo chgrp dynflare \
                 {path}`"
            );
            self.config.notes.push(note);
        }
    }
}

/// Returns the path at which the service runs this program. If that needs a copy, it becomes the
/// first of the `files`.
fn plan_program(
    init_system: &InitSystem,
    files: &mut Vec<FileToWrite>,
) -> Result<&'static str, String> {
    let running = std::env::current_exe()
        .map_err(|reason| format!("cannot find the path of this binary: {reason}"))?;
    if let Some(installed) = INSTALLED_PROGRAMS.into_iter().find(|path| Path::new(path) == running)
    {
        return Ok(installed);
    }

    let content = fs::read(&running)
        .map_err(|reason| format!("cannot read {}: {reason}", running.display()))?;
    files.insert(0, FileToWrite::installed(init_system.program, content, 0o755));
    Ok(init_system.program)
}

/// The definition of the service for the program at this path.
fn definition(kind: DeploymentKind, program: &str) -> String {
    let (_, text) = kind.files_for(program).swap_remove(0);
    match kind {
        DeploymentKind::Systemd => {
            format!(
                "# {NOTE}\n# To change the service, run: systemctl edit dynflare\n#\n{text}\n{}",
                systemd::WANTS_ACCESS
            )
        }
        // The first line must stay the first one, and a comment of XML has no effect.
        DeploymentKind::Launchd => text.replacen('\n', &format!("\n<!-- {NOTE} -->\n"), 1),
        _ => text.replacen('\n', &format!("\n# {NOTE}\n"), 1),
    }
}

#[cfg(test)]
mod tests;
