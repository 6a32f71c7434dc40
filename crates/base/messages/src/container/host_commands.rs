//! How a command reaches Dynflare from the host of its container.
//!
//! Our image has no shell, so the reader of a log, a notification or the page always types on the
//! host, where `dynflare login` is "command not found". Such a command needs `docker exec` while
//! the container runs, and a new container if this one has ended.

use crate::quoting::quote;
use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

/// The name of the image and of the Compose service in the manual.
const NAME: &str = "dynflare";

/// Where a command sees the host's current folder, unless the user has chosen another place.
const WORK_FOLDER: &str = "/work";

/// What a new container with the daemon needs in addition to the configuration.
const DAEMON_OPTIONS: &str = "--detach --name dynflare --restart unless-stopped --read-only \
                              --cap-drop ALL --volume dynflare:/var/lib/dynflare";

/// The commands that make no sense in a container, or that start a further daemon.
const UNCHANGED_COMMANDS: [&str; 3] = ["completions", "run", "service"];

/// What a new container needs to run the daemon. All paths are absolute, as this container sees
/// them.
#[derive(Debug)]
pub struct DaemonContainer {
    /// The configuration file.
    pub config: PathBuf,
    /// The existing files from which the configuration reads secrets.
    pub secret_files: Vec<PathBuf>,
    /// The value for the variable `TZ`.
    pub time_zone: Option<String>,
    /// Whether it runs as root. Without `DAC_OVERRIDE`, root cannot read the secrets of other users.
    pub is_root: bool,
    /// Whether it gets `no-new-privileges`. Docker from Ubuntu's snap starts no container with that
    /// option, so it is only kept where it is known to work.
    pub forbids_new_privileges: bool,
}

impl DaemonContainer {
    /// Its mounts, in the short syntax of Compose. The host's current folder is mounted at
    /// `work_folder` here. That folder can hold the secrets of other apps, so the daemon only gets
    /// the folder of its configuration, and may read its own secrets.
    fn mounts(&self, work_folder: &str) -> Vec<String> {
        let mount = |path: &Path| match path.strip_prefix(work_folder) {
            Ok(relative) if relative == Path::new("") => format!(".:{work_folder}"),
            Ok(relative) => format!("./{}:{}", relative.display(), path.display()),
            Err(_) => format!("{0}:{0}", path.display()),
        };
        let config_folder = self.config.parent().unwrap_or(&self.config);

        let mut mounts = Vec::new();
        // Any other folder is in a volume, such as that of the state directory.
        if config_folder.starts_with(work_folder) {
            mounts.push(mount(config_folder));
        }
        for file in self.secret_files.iter().filter(|file| !file.starts_with(config_folder)) {
            mounts.push(format!("{}:ro", mount(file)));
        }
        mounts
    }

    /// Its variables with their values. Unlike an argument, a variable for the configuration also
    /// applies to later commands in the container.
    fn variables(&self) -> Vec<(&'static str, String)> {
        let mut variables = vec![("DYNFLARE_CONFIG", self.config.display().to_string())];
        if let Some(time_zone) = &self.time_zone {
            variables.push(("TZ", time_zone.clone()));
        }
        variables
    }
}

/// What the host needs to know about this container.
#[derive(Debug)]
pub struct HostCommands {
    /// `docker` or `podman`.
    pub(super) program: &'static str,
    /// The ID works whatever the container is called.
    pub(super) id: String,
    /// Without root, the container's root is the user who runs the engine.
    pub(super) is_rootless: bool,
    /// The working directory, if the user has set one. The host's folder is then mounted there.
    pub(super) work_folder: Option<String>,
    /// Whether the container still runs when the user reads the message.
    pub(super) keeps_running: AtomicBool,
    /// The variables that a new container gets from the user's shell.
    pub(super) variables: OnceLock<Vec<String>>,
}

impl HostCommands {
    /// Lets all later commands pass these variables to their new containers, because the
    /// configuration reads them. Returns whether there are such commands and variables. The names
    /// must need no quotes.
    pub fn pass_variables(&self, names: Vec<String>) -> bool {
        let is_passed = !names.is_empty() && !self.keeps_running() && self.work_folder.is_some();
        is_passed && self.variables.set(names).is_ok()
    }

    /// The complete command for these arguments of Dynflare. `None` if the command stays as it is.
    /// A command that `reads_pipe` cannot have a terminal.
    pub fn command_line(&self, arguments: &str, reads_pipe: bool) -> Option<String> {
        let Self { program, id, .. } = self;
        let words: Vec<&str> = arguments.split(' ').collect();
        let starts_server = words[0] == "serve" && words.get(1) != Some(&"account");
        if starts_server || UNCHANGED_COMMANDS.contains(&words[0]) {
            return None;
        }

        let input = if reads_pipe { "-i" } else { "-it" };
        let names_host_file = matches!(words[..], ["import", file, ..] if file != "-");
        let start = if self.keeps_running() && !names_host_file {
            format!("{program} exec {input} {id}")
        } else if words[0] == "providers" {
            // This needs no configuration, so it also works for a user without Compose.
            format!("{program} run --rm")
        } else if names_host_file || self.work_folder.is_some() {
            format!("{program} run --rm {input} {}", self.folder_options())
        } else {
            format!("{program} compose run --rm{}", if reads_pipe { " -T" } else { "" })
        };
        Some(format!("{start} {NAME} {arguments}"))
    }

    /// The command that starts the daemon with a new configuration.
    pub fn start_command(&self, daemon: &DaemonContainer) -> String {
        let program = self.program;
        if self.keeps_running() {
            return format!("{program} restart {}", self.id);
        }
        let Some(folder) = &self.work_folder else { return self.compose_command() };

        let mut options = self.container_options(&daemon.mounts(folder));
        let variables = daemon.variables().into_iter();
        options.extend(variables.map(|(name, value)| format!(" --env {name}={}", quote(&value))));
        if daemon.is_root || self.is_rootless {
            options.push_str(" --cap-add DAC_OVERRIDE");
        }
        if daemon.forbids_new_privileges {
            options.push_str(" --security-opt no-new-privileges:true");
        }
        format!("{program} run {DAEMON_OPTIONS} {options} {NAME}")
    }

    /// A Compose file for the host's current folder, with the same container as
    /// [`Self::start_command`]. `None` if that command uses an existing container or Compose file.
    /// Compose cannot run `id`, so the file names the `user` who has written the configuration.
    pub fn compose_file(&self, daemon: &DaemonContainer, user: impl Display) -> Option<String> {
        if self.keeps_running() {
            return None;
        }

        let folder = self.work_folder.as_deref()?;
        let mounts: String = daemon
            .mounts(folder)
            .iter()
            .map(|mount| ["\n      - ", &quote_for_compose(mount)].concat())
            .collect();
        let folder = quote_for_compose(folder);

        let mut variables = String::new();
        for (name, value) in daemon.variables() {
            variables.extend(["\n      ", name, ": ", &quote_for_compose(&value)]);
        }
        variables.extend(self.variables().map(|name| format!("\n      {name}: ${{{name}}}")));

        let mut rights = String::new();
        if daemon.is_root {
            rights.push_str("\n    cap_add: [DAC_OVERRIDE]");
        }
        if daemon.forbids_new_privileges {
            rights.push_str("\n    security_opt: ['no-new-privileges:true']");
        }

        Some(format!(
            "services:
  {NAME}:
    image: {NAME}
    pull_policy: never
    container_name: {NAME}
    restart: unless-stopped
    network_mode: host
    read_only: true
    cap_drop: [ALL]{rights}
    user: '{user}'
    working_dir: {folder}
    environment:{variables}
    volumes:{mounts}
      - {NAME}:/var/lib/dynflare
volumes:
  {NAME}:"
        ))
    }

    /// The command that starts the services of a Compose file.
    pub fn compose_command(&self) -> String {
        format!("{} compose up --detach", self.program)
    }

    pub(super) fn keeps_running(&self) -> bool {
        self.keeps_running.load(Ordering::Relaxed)
    }

    /// The options with which a new container can use the files in the host's current folder.
    fn folder_options(&self) -> String {
        self.container_options(&[format!(".:{}", self.folder())])
    }

    /// Where a new container sees the host's current folder.
    fn folder(&self) -> &str {
        self.work_folder.as_deref().unwrap_or(WORK_FOLDER)
    }

    /// The options of a new container with these mounts, which have the syntax of Compose.
    fn container_options(&self, mounts: &[String]) -> String {
        let user = if self.is_rootless { "0:0" } else { "\"$(id -u):$(id -g)\"" };
        // Older versions of Docker accept no relative path here.
        let volume = |mount: &String| match mount.strip_prefix('.') {
            Some(rest) => format!(" --volume \"$PWD\"{}", quote(rest)),
            None => format!(" --volume {}", quote(mount)),
        };

        let mut options = format!("--network host --user {user}");
        options.extend(mounts.iter().map(volume));
        options.extend([" --workdir ", &quote(self.folder())]);
        options.extend(self.variables().map(|name| format!(" --env {name}")));
        options
    }

    fn variables(&self) -> impl Iterator<Item = &String> {
        self.variables.get().into_iter().flatten()
    }
}

/// A text as a YAML string in which Compose replaces no variables.
fn quote_for_compose(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''").replace('$', "$$"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const IN_FOLDER: &str =
        "--network host --user \"$(id -u):$(id -g)\" --volume \"$PWD\":/work --workdir /work";

    fn host(keeps_running: bool, work_folder: Option<&str>) -> HostCommands {
        HostCommands {
            program: "docker",
            id: "0123456789ab".into(),
            is_rootless: false,
            work_folder: work_folder.map(str::to_owned),
            keeps_running: keeps_running.into(),
            variables: OnceLock::new(),
        }
    }

    #[test]
    fn a_command_enters_the_running_container_or_starts_a_new_one() {
        let new_container = format!("docker run --rm -it {IN_FOLDER}");
        for (host, arguments, reads_pipe, start) in [
            (host(true, None), "login duckdns", false, "docker exec -it 0123456789ab"),
            (host(true, None), "import -", true, "docker exec -i 0123456789ab"),
            (host(true, None), "serve account add nas", false, "docker exec -it 0123456789ab"),
            (host(true, None), "import FILE", false, &new_container),
            (host(false, None), "providers", false, "docker run --rm"),
            (host(false, None), "init", false, "docker compose run --rm"),
            (host(false, None), "import -", true, "docker compose run --rm -T"),
            (host(false, Some("/work")), "plan --config a.toml", false, &new_container),
        ] {
            let expected = format!("{start} dynflare {arguments}");
            assert_eq!(host.command_line(arguments, reads_pipe), Some(expected));
        }
    }

    #[test]
    fn a_command_that_starts_a_daemon_stays_as_it_is() {
        for arguments in ["run", "serve", "serve --echo", "service install"] {
            assert_eq!(host(true, None).command_line(arguments, false), None);
        }
    }
}
