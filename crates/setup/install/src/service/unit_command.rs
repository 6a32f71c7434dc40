//! Runs a command of root in a temporary unit that has the settings of the service: its user,
//! groups, variables and limits.
//!
//! If the service can change the configuration, the programs that it names may only start there.
//! The unit gets neither root's terminal nor its open files. Its arguments and secrets are in a
//! private file, because all users can see a unit's command line.
//!
//! Specifiers such as `%d` in the user's additions to the service's unit are not replaced.

use crate::generate::is_hidden_from_service;
use crate::service::init_system::{InitSystem, printed_text, succeeds};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::machine_report::MachineReport;
use dynflare_cli_common::options::Invocation;
use dynflare_cli_common::output::{Output, note_write_error};
use dynflare_cli_common::privileges::sandbox::needs_more_than_files;
use dynflare_cli_common::privileges::service_identity::{IdentityScope, with_rights_for};
use dynflare_cli_common::runtime::block_on;
use dynflare_config::{self as config, Environment, SecretsToRead, ServiceInput};
use dynflare_edit::signals::wait_for_interrupt;
use dynflare_messages::problem::Problem;
use dynflare_messages::shell::CommandReader;
use dynflare_net::files::atomic_file;
use dynflare_net::system::process_limits::UNIT_INPUT_VARIABLE;
use dynflare_net::text::encoding::{from_percent, percent};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::io::{self, IsTerminal as _, Read, Write};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::thread::JoinHandle;

/// The only argument of the program in the unit.
const CONTINUE: &str = "--continue-in-unit";

/// `systemd-run` needs this socket to wait for a unit.
const SYSTEM_BUS: &str = "/run/dbus/system_bus_socket";

/// Where distributions install the service manager.
const SYSTEMD_PROGRAMS: [&str; 2] = ["/usr/lib/systemd/systemd", "/lib/systemd/systemd"];

/// The exit codes of a shell whose command was ended by SIGHUP, SIGINT or SIGTERM.
const INTERRUPTED: [i32; 3] = [129, 130, 143];

/// The beginnings of the settings that say how the daemon is started and watched. All others apply
/// to a command, too.
const DAEMON_SETTINGS: [&str; 13] = [
    "ExecCondition",
    "ExecReload",
    "ExecStart",
    "ExecStop",
    "PIDFile",
    "RemainAfterExit",
    "Restart",
    "RuntimeDirectory",
    "Sockets",
    "Standard",
    "SuccessExitStatus",
    "Type",
    "Watchdog",
];

/// What root passes to the command in the unit.
#[derive(derive_more::Debug, Deserialize, Serialize)]
#[debug("UnitInput {{ .. }}")]
pub struct UnitInput {
    /// The command line.
    pub words: Vec<String>,
    /// Root's variables for Dynflare, and the secrets that the command line refers to.
    pub environment: ServiceInput,
    /// What only root can find out for `doctor`.
    pub machine: MachineReport,
    /// How the user runs commands, which the variables of the unit do not show.
    pub reader: CommandReader,
}

impl UnitInput {
    /// The input of this process, if it runs in such a unit.
    pub fn receive(words: &[OsString], environment: &Environment) -> Option<Self> {
        if words.get(1)? != CONTINUE {
            return None;
        }
        serde_json::from_str(&from_percent(environment.get(UNIT_INPUT_VARIABLE)?)).ok()
    }
}

/// A unit that can be started.
#[derive(Debug)]
pub struct CommandUnit {
    name: String,
    program: PathBuf,
    settings: Vec<String>,
}

impl CommandUnit {
    /// The unit for a command with this configuration. `None` if changing the user is enough, or if
    /// there can be no unit.
    pub fn find(config: &Path, invocation: &Invocation) -> Option<Self> {
        if !config::is_forbidden_for_root(config) {
            return None;
        }
        let program =
            std::env::current_exe().ok().filter(|program| !is_hidden_from_service(program))?;
        if !InitSystem::find()?.is_systemd() || !Path::new(SYSTEM_BUS).exists() {
            return None;
        }

        let check = |environment: &Environment| needs_unit(config, invocation, environment);
        if !with_rights_for(config, (&Environment::default(), &[]), IdentityScope::Thread, check)
            .ok()?
        {
            return None;
        }

        // A masked unit has no settings, so the command would run as root.
        let mut settings =
            command_settings(&printed_text(&["systemctl", "cat", "dynflare.service"])?);
        remove_unknown(&mut settings);
        let user = settings.iter().rev().find_map(|setting| setting.strip_prefix("User="))?;
        let name = format!("dynflare-command-{}", std::process::id());
        (user == config::ServiceUser::NAME).then_some(Self { name, program, settings })
    }

    /// Runs the command, and returns its exit code. It only gets standard input at a terminal, or
    /// if it `reads_input`.
    pub fn run(&self, input: &UnitInput, reads_input: bool, output: &Output) -> Exit {
        let file = Path::new("/run").join(&self.name);
        let json = serde_json::to_string(input).expect("invariant: all keys are texts");

        block_on(output.format, async {
            let status = self.start_and_wait(&file, &json, reads_input).await;
            std::fs::remove_file(&file).ok();

            let cause = match status {
                Ok(status) if status.code().is_some_and(|code| INTERRUPTED.contains(&code)) => {
                    return output
                        .fail(&Problem::error("the command was interrupted"), Exit::Failed);
                }
                Ok(status) => match status.code().and_then(Exit::from_code) {
                    Some(exit) => return exit,
                    None => status.to_string(),
                },
                Err(error) => error.to_string(),
            };
            let problem = Problem::error("the command has failed in the unit of the service")
                .with_cause(cause)
                .with_hint(format!("`sudo journalctl --unit {}` may show the reason", self.name));
            output.fail(&problem, Exit::Failed)
        })
    }

    /// Passes `json` to the unit in `file`, and waits for its end. An interruption stops the unit.
    async fn start_and_wait(
        &self,
        file: &Path,
        json: &str,
        reads_input: bool,
    ) -> io::Result<ExitStatus> {
        let interrupt = wait_for_interrupt();
        atomic_file::replace(
            file,
            format!("{UNIT_INPUT_VARIABLE}={}\n", percent(json)).as_bytes(),
        )?;

        let command = self.command(file);
        let mut ended = tokio::task::spawn_blocking(move || run_to_end(command, reads_input));
        tokio::select! {
            status = &mut ended => return status?,
            () = interrupt => succeeds(&["systemctl", "stop", &self.name]),
        };
        ended.await?
    }

    fn command(&self, input: &Path) -> Command {
        let mut command = Command::new("systemd-run");
        command.args(["--quiet", "--wait", "--collect", "--unit", &self.name]);

        // Relative paths among the arguments keep their meaning.
        let directory = std::env::current_dir().unwrap_or_else(|_| "/".into());
        let own = [
            format!("EnvironmentFile={}", input.display()),
            format!("WorkingDirectory=-{}", directory.display()),
        ];
        for setting in self.settings.iter().chain(&own) {
            command.arg(format!("--property={setting}"));
        }

        command.arg(if is_at_terminal() { "--pty" } else { "--pipe" });

        // For systemd, the end through a signal is a success. The shell turns it into an exit code.
        command
            .args(["/bin/sh", "-c", "trap : HUP INT TERM; \"$$0\" $$1; exit $$?"])
            .arg(&self.program)
            .arg(CONTINUE);
        command
    }
}

/// Whether a configuration needs the programs, variables, groups or capabilities of the service.
fn needs_unit(config: &Path, invocation: &Invocation, environment: &Environment) -> bool {
    let mut arguments = invocation.arguments.clone();
    arguments.set_config(Some(config.to_owned()));

    // Credentials can also be in variables that the configuration does not name.
    match config::load(environment, &arguments, SecretsToRead::All) {
        Ok((settings, _)) => needs_more_than_files(&settings),
        Err(_) => config::file_errors(environment, &arguments).is_empty(),
    }
}

/// The settings of the section `[Service]` in a unit and its drop-ins that apply to a command
/// (systemd.syntax(7)).
fn command_settings(files: &str) -> Vec<String> {
    let lines: Vec<&str> =
        files.lines().map(str::trim).filter(|line| !line.starts_with(['#', ';'])).collect();
    let text = lines.join("\n").replace("\\\n", " ");

    let mut section = "";
    let mut settings = Vec::new();
    for line in text.lines() {
        if line.starts_with('[') {
            section = line;
        } else if let Some((key, value)) = line.split_once('=')
            && section == "[Service]"
            && !DAEMON_SETTINGS.iter().any(|start| key.starts_with(start))
        {
            settings.push(format!("{}={}", key.trim(), value.trim().replace("%%", "%")));
        }
    }
    settings
}

/// Removes the settings that this version of systemd does not know. It ignores them in a unit, but
/// `systemd-run` fails.
fn remove_unknown(settings: &mut Vec<String>) {
    let list = |program: &&str| printed_text(&[program, "--dump-configuration-items"]);
    let Some(items) = SYSTEMD_PROGRAMS.iter().find_map(list) else { return };
    let known: BTreeSet<&str> =
        items.lines().filter_map(|line| Some(line.split_once('=')?.0)).collect();

    // Anything else is not the list.
    if known.contains("User") {
        settings
            .retain(|setting| setting.split_once('=').is_some_and(|(key, _)| known.contains(key)));
    }
}

fn is_at_terminal() -> bool {
    io::stdin().is_terminal() && io::stdout().is_terminal() && io::stderr().is_terminal()
}

/// At a terminal, `systemd-run` gives the unit a new one. Otherwise, it would pass on root's files,
/// so it gets pipes.
fn run_to_end(mut command: Command, reads_input: bool) -> io::Result<ExitStatus> {
    if is_at_terminal() {
        return command.status();
    }

    // Ctrl-C must end the unit, and not only the program that waits for it.
    command.process_group(0).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child =
        command.stdin(if reads_input { Stdio::piped() } else { Stdio::null() }).spawn()?;
    if let Some(pipe) = child.stdin.take() {
        copy(io::stdin(), pipe);
    }
    let outputs = [
        child.stdout.take().map(|mut pipe| {
            std::thread::spawn(move || {
                if let Err(error) = io::copy(&mut pipe, &mut io::stdout()) {
                    note_write_error(&error);
                }
            })
        }),
        child.stderr.take().map(|pipe| copy(pipe, io::stderr())),
    ];

    let status = child.wait();
    for thread in outputs.into_iter().flatten() {
        thread.join().ok();
    }
    status
}

fn copy(
    mut from: impl Read + Send + 'static,
    mut to: impl Write + Send + 'static,
) -> JoinHandle<()> {
    // An error means that the reader has ended.
    std::thread::spawn(move || drop(io::copy(&mut from, &mut to)))
}

#[cfg(test)]
mod tests {
    use super::command_settings;

    #[test]
    fn a_command_gets_the_rights_and_limits_of_all_files_but_not_the_start_of_the_daemon() {
        let files = "# /unit\n\
                     [Unit]\n\
                     After=x\n\
                     [Service]\n\
                     ExecStartPre=+id\n\
                     Restart=always\n\
                     RestrictRealtime=yes\n\
                     [Install]\n\
                     WantedBy=y\n\
                     \n\
                     # /drop-in\n\
                     [Service]\n\
                     ; User=root\n\
                     Environment = A=1%% \\\n  B=2\n\
                     ReadWritePaths=\n";
        assert_eq!(
            command_settings(files),
            ["RestrictRealtime=yes", "Environment=A=1%  B=2", "ReadWritePaths="]
        );
    }
}
