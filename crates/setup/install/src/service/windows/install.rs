//! `dynflare service install` on Windows: copies the binary, saves the configuration, and registers
//! and starts the service.

use crate::service::daemon::{self, daemon_status, service_arguments};
use crate::service::report::InstallReport;
use crate::service::windows::folders;
use crate::service::windows::log::LogReader;
use crate::service::windows::tasks::{firewall_note, has_page};
use crate::service::windows::{at_path, created_files, manager};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::failure::report_errors;
use dynflare_cli_common::options::{Invocation, StepMode};
use dynflare_cli_common::output::Output;
use dynflare_cli_common::output_file::{self, FileToWrite, StagedFiles};
use dynflare_config::windows_owner::may_be_written_by_service;
use dynflare_config::{
    self as config, ConfigEditor, ConfigNotice, Diagnostic, Environment, Installation,
    SERVICE_CONFIG, SERVICE_CONFIG_DIR, SERVICE_STATE_DIR, SecretsToRead, Settings,
};
use dynflare_edit::EditError;
use dynflare_edit::draft::ConfigDraft;
use dynflare_net::error::os_error_text;
use dynflare_net::files::atomic_file;
use dynflare_net::system::process_limits::without_programs;
use dynflare_net::system::windows::rights::ServiceRights;
use dynflare_net::system::windows::service::{self, PROGRAM};
use itertools::Itertools as _;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// How many lines of the log are shown after a failed start.
const LOG_LINES: usize = 15;

/// What the installation writes.
struct InstallPlan<'d> {
    /// The new configuration.
    draft: Option<&'d ConfigDraft>,
    /// This binary, unless the service already has it.
    program: Option<Vec<u8>>,
    rights: ServiceRights,
}

/// What a failed installation can undo.
#[derive(Default)]
struct Replaced {
    config: StagedFiles,
    has_moved_program: bool,
}

/// Installs or upgrades the service. The error is the exit code after a reported failure.
pub(super) fn run(
    draft: Option<&ConfigDraft>,
    invocation: &Invocation,
    output: &Output,
) -> Result<InstallReport, Exit> {
    let mut notes = Vec::new();
    check_config(draft, &mut notes).map_err(|errors| report_errors(&errors, output.format))?;
    let plan = InstallPlan::new(draft).map_err(|error| {
        failure("cannot read this binary", &error).report("nothing was changed", output)
    })?;

    let steps = plan.steps(invocation.steps);
    let mut has_changed = false;
    if invocation.steps == StepMode::Apply {
        has_changed = plan.program.is_some()
            || !plan.config_files().is_empty()
            || !config::is_service_running();
        plan.apply_or_restore(output)?;
        Installation::detect();

        // The notes about the rights of files are only true after these were set.
        notes.clear();
        check_config(None, &mut notes).map_err(|errors| report_errors(&errors, output.format))?;
    }
    Ok(InstallReport { steps, notes, has_changed })
}

/// Loads the configuration as the service will, and notes what the user should know about it.
fn check_config(
    draft: Option<&ConfigDraft>,
    notes: &mut Vec<String>,
) -> Result<(), Vec<Diagnostic>> {
    let load = |secrets| match draft {
        Some(draft) => draft.load(secrets),
        None => config::load(&Environment::default(), &service_arguments(), secrets),
    };
    let is_command = |text: &String| text.trim_start().starts_with("cmd:");

    let (settings, notices) = if !may_be_written_by_service(Path::new(SERVICE_CONFIG)) {
        load(SecretsToRead::Run)?
    } else if config_file(draft).strings().iter().any(is_command) {
        // Only the service may start that program, so its start is the test of the secrets.
        load(SecretsToRead::None)?
    } else {
        without_programs(|| load(SecretsToRead::Run))?
    };
    if settings.has_nothing_to_run() {
        return Err(vec![settings.no_records()]);
    }

    notes.extend(notices.iter().map(ConfigNotice::sentence));
    notes.extend(describe_other_state_dir(&settings));
    notes.extend(firewall_note(&settings));
    Ok(())
}

/// The new configuration, or else the existing one.
fn config_file(draft: Option<&ConfigDraft>) -> ConfigEditor {
    let text = match draft {
        Some(draft) => draft.file.to_string(),
        None => config::read_config_text(Path::new(SERVICE_CONFIG)).unwrap_or_default(),
    };
    ConfigEditor::parse(&text).unwrap_or_default()
}

fn describe_other_state_dir(settings: &Settings) -> Option<String> {
    let directory = settings.state_dir.value.as_ref()?;
    if directory.starts_with(SERVICE_STATE_DIR) {
        return None;
    }
    Some(format!(
        "the service may not be able to save its state file in {}; remove `state_dir` from \
         {SERVICE_CONFIG}, or let the account `NT SERVICE\\dynflare` change that directory",
        directory.display()
    ))
}

impl<'d> InstallPlan<'d> {
    fn new(draft: Option<&'d ConfigDraft>) -> io::Result<Self> {
        let running = fs::read(std::env::current_exe()?)?;
        let is_installed = fs::read(PROGRAM).is_ok_and(|installed| installed == running);

        Ok(Self {
            draft,
            program: (!is_installed).then_some(running),
            rights: ServiceRights::for_config(has_page(&config_file(draft))),
        })
    }

    fn config_files(&self) -> Vec<FileToWrite> {
        let mut files = self.draft.map_or_default(ConfigDraft::files);
        files.retain(|file| !file.is_up_to_date());
        files
    }

    /// The steps as they will be reported, or as `--dry-run` announces them.
    fn steps(&self, mode: StepMode) -> Vec<String> {
        let [create, replace, restrict, start] = match mode {
            StepMode::Show => ["create", "replace", "restrict", "start"],
            StepMode::Apply => ["created", "replaced", "restricted", "started"],
        };
        let mut paths = self.config_files().into_iter().map(|file| file.path).collect_vec();
        if self.program.is_some() {
            paths.insert(0, PROGRAM.into());
        }

        let mut steps = vec![format!("{restrict} the access to {SERVICE_CONFIG_DIR}")];
        for path in paths {
            let verb = if path.exists() { replace } else { create };
            steps.push(format!("{verb} {}", path.display()));
        }
        steps.push(format!("{start} the service, which also starts with the system"));
        steps
    }

    /// Writes the files and starts the service. If it ran before and does not start any more, its
    /// files are restored. The error is the exit code after a reported failure.
    fn apply_or_restore(&self, output: &Output) -> Result<(), Exit> {
        let was_running = service::is_running();
        manager::stop().map_err(|error| {
            failure("cannot stop the service", &error).report("no file was changed", output)
        })?;

        let mut replaced = Replaced::default();
        let lock = self.draft.map(|draft| daemon::lock(draft, output)).transpose();
        let written = match lock {
            Ok(_lock) => self.write_files(&mut replaced),
            Err(exit) if was_running => {
                return Err(manager::start().map_or(Exit::Failed, |()| exit));
            }
            Err(exit) => return Err(exit),
        };

        let Err(error) = written.and_then(|()| start()) else {
            created_files::adopt(&replaced.config.written(), output);
            // A command may still run it. Then the next installation deletes it.
            fs::remove_file(previous_program()).ok();
            return Ok(());
        };

        let end = if !was_running {
            created_files::adopt(&replaced.config.written(), output);
            "the service is not running; to try again, run `sudo dynflare service install`, or to \
             remove it, `sudo dynflare service uninstall`"
        } else if replaced.restore() && manager::start().is_ok() {
            "the previous version of the service was restored, and is running again"
        } else {
            "the service is not running any more, and updates no records"
        };
        Err(error.report(end, output))
    }

    fn write_files(&self, replaced: &mut Replaced) -> Result<(), EditError> {
        let cannot_install = |error| failure("cannot install the service", &error);
        self.draft.map_or(Ok(()), ConfigDraft::check_unchanged)?;
        folders::protect_config_dir(self.rights).map_err(cannot_install)?;
        folders::protect_program_dir().map_err(cannot_install)?;

        if let Some(content) = &self.program {
            replaced
                .replace_program(content)
                .map_err(at_path(Path::new(PROGRAM)))
                .map_err(cannot_install)?;
        }
        replaced.config = output_file::write(&self.config_files())?;
        Ok(())
    }
}

impl Replaced {
    /// Windows cannot overwrite a running binary, but it can rename one.
    fn replace_program(&mut self, content: &[u8]) -> io::Result<()> {
        if Path::new(PROGRAM).exists() {
            fs::rename(PROGRAM, previous_program())?;
            self.has_moved_program = true;
        }
        atomic_file::replace(Path::new(PROGRAM), content)
    }

    /// Returns whether the previous files are back.
    fn restore(&mut self) -> bool {
        if manager::stop().is_err() || self.config.restore().is_err() {
            return false;
        }
        !self.has_moved_program || fs::rename(previous_program(), PROGRAM).is_ok()
    }
}

/// Where the binary of the service is during an upgrade.
pub(super) fn previous_program() -> PathBuf {
    Path::new(PROGRAM).with_extension("previous.exe")
}

/// Registers and starts the service. The error ends with its log, which has the reason.
fn start() -> Result<(), EditError> {
    let head = "cannot start the service";
    manager::register().map_err(|error| failure("cannot register the service", &error))?;
    // Its answer would look like that of the service.
    if !service::is_running() && daemon_status(Path::new(SERVICE_STATE_DIR)).is_some() {
        let cause = "another daemon uses its state directory";
        return Err(EditError::failed(head, cause, Some("stop the other daemon")));
    }

    let mut log = LogReader::at_end();
    let Err(error) = manager::start() else { return Ok(()) };

    let lines = log.new_lines().unwrap_or_default();
    if lines.is_empty() {
        return Err(failure(head, &error));
    }
    let lines = lines.iter().tail(LOG_LINES).map(|line| format!("    {line}")).collect_vec();
    let cause = format!("{}; its log ends with:", os_error_text(&error));
    Err(EditError::failed(head, &cause, None).with_listing(&lines))
}

fn failure(head: &str, error: &io::Error) -> EditError {
    EditError::failed(head, &os_error_text(error), None)
}
