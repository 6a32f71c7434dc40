//! `dynflare generate KIND`: the files in `etc/` that run Dynflare as a service on various systems.

use dynflare_command::exit::Exit;
use dynflare_command::options::{Invocation, OutputFormat};
use dynflare_command::output::Output;
use dynflare_config::{Environment, belongs_to_other_client, default_config_paths, systemd_credentials};
use dynflare_net::suggest::{self, did_you_mean};
use dynflare_net::xml;
use dynflare_report::human::error_text;
use dynflare_report::shell;
use serde_json::{Map, json};
use std::collections::BTreeSet;
use std::fs::OpenOptions;
use std::io::Write as _;
use std::path::{Path, PathBuf, absolute};

mod credentials;

pub(crate) use credentials::{
    EXAMPLE_SECRET, SERVICE_CONFIG_DIR, load_credential_lines, replace_all, with_credentials,
};
#[cfg(unix)]
pub(crate) use credentials::{credential_lines, with_credential_lines};

/// The arguments of `dynflare generate`.
#[derive(clap::Args, Clone, Debug, PartialEq, Eq)]
pub struct Args {
    /// systemd, openrc, procd, launchd, windows, cron, compose or kubernetes
    #[arg(value_name = "KIND", value_parser = kind)]
    pub(crate) kind: &'static DeploymentKind,
    /// Path of the dynflare program in the files [default: the running one]
    #[arg(long, value_name = "PATH")]
    pub program: Option<String>,
    /// Write the files to this directory; existing files are never overwritten
    #[arg(long, value_name = "DIRECTORY")]
    pub output: Option<PathBuf>,
}

/// A kind of deployment.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct DeploymentKind {
    /// The name on the command line.
    id: &'static str,
    /// The names and contents of the files.
    files: &'static [(&'static str, &'static str)],
}

/// The path of the program in the files.
const DEFAULT_PROGRAM: &str = "/usr/bin/dynflare";

/// The path of the configuration in the files, and the one that the systemd service uses.
pub(crate) const SERVICE_CONFIG: &str = "/etc/dynflare/dynflare.toml";

/// The path of the configuration in the file for Windows.
const WINDOWS_CONFIG: &str = r"C:\ProgramData\dynflare\dynflare.toml";

/// How to build the container image.
const IMAGE_GUIDE: &str =
    "https://github.com/dynflare/dynflare/blob/main/docs/guide/installation.md#container-image";

/// The directories that are hidden from the systemd service by `ProtectHome=` and `PrivateTmp=` (systemd.exec(5)).
const HIDDEN_DIRECTORIES: [&str; 5] = ["/home", "/root", "/run/user", "/tmp", "/var/tmp"];

/// Where a program from one of these directories must be installed.
const INSTALLED_PROGRAM: &str = "/usr/local/bin/dynflare";

/// All kinds, sorted by name.
const KINDS: &[DeploymentKind] = &[
    DeploymentKind {
        id: "compose",
        files: &[("compose.yaml", include_str!("../../../etc/container/compose.yaml"))],
    },
    DeploymentKind { id: "cron", files: &[("crontab", include_str!("../../../etc/cron/dynflare"))] },
    DeploymentKind {
        id: "kubernetes",
        files: &[
            ("cloudflare-token", include_str!("../../../etc/kubernetes/base/cloudflare-token")),
            ("deployment.yaml", include_str!("../../../etc/kubernetes/base/deployment.yaml")),
            ("discovery.yaml", include_str!("../../../etc/kubernetes/base/discovery.yaml")),
            ("dynflare.toml", include_str!("../../../etc/kubernetes/base/dynflare.toml")),
            ("kustomization.yaml", include_str!("../../../etc/kubernetes/base/kustomization.yaml")),
            ("lease.yaml", include_str!("../../../etc/kubernetes/base/lease.yaml")),
            ("namespace.yaml", include_str!("../../../etc/kubernetes/base/namespace.yaml")),
            ("replicas.yaml", include_str!("../../../etc/kubernetes/base/replicas.yaml")),
        ],
    },
    DeploymentKind {
        id: "launchd",
        files: &[("io.github.dynflare.plist", include_str!("../../../etc/launchd/io.github.dynflare.plist"))],
    },
    DeploymentKind { id: "openrc", files: &[("dynflare", include_str!("../../../etc/openrc/dynflare"))] },
    DeploymentKind { id: "procd", files: &[("dynflare", include_str!("../../../etc/procd/dynflare"))] },
    DeploymentKind {
        id: "systemd",
        files: &[
            ("dynflare.service", include_str!("../../../etc/systemd/dynflare.service")),
            ("dynflare.socket", include_str!("../../../etc/systemd/dynflare.socket")),
        ],
    },
    DeploymentKind {
        id: "windows",
        files: &[("dynflare.xml", include_str!("../../../etc/windows/dynflare.xml"))],
    },
];

/// The names of all kinds.
pub(crate) fn kind_names() -> Vec<&'static str> {
    KINDS.iter().map(|kind| kind.id).collect()
}

/// The path of the running program.
fn current_program() -> String {
    let path = std::env::current_exe().ok().and_then(|path| path.to_str().map(str::to_owned));
    path.filter(|path| check_path(path).is_ok()).unwrap_or_else(|| DEFAULT_PROGRAM.to_owned())
}

/// The files of a kind, with the path of this program if necessary.
pub(crate) fn deployment_files(id: &str) -> Vec<(&'static str, String)> {
    kind(id).map(|kind| kind.files_for(&current_program())).unwrap_or_default()
}

/// The first file of a kind, which defines the service, for the program at this path.
#[cfg(unix)]
pub(crate) fn service_definition(id: &str, program: &str) -> String {
    let files = kind(id).map(|kind| kind.files_for(program)).unwrap_or_default();
    files.into_iter().next().map(|(_, text)| text).unwrap_or_default()
}

/// The command that installs this program where a service of this kind can run it, if it cannot run it here.
pub(crate) fn install_command(id: &str) -> Option<String> {
    kind(id).ok()?.install_command(&current_program())
}

/// Adapts a file of a kind to the configuration at this path.
pub(crate) fn with_config(id: &str, text: &str, config: &Path) -> String {
    let config = absolute_path(config).display().to_string();
    match id {
        "cron" => with_arguments(text, &format!("--config {}", shell::quote_for_crontab(&config))),
        "launchd" => text.replace(SERVICE_CONFIG, &xml::escaped(&config)),
        "openrc" => text.replace(SERVICE_CONFIG, &quote_in_string(&quote_for_eval(&config))),
        "procd" => text.replace(SERVICE_CONFIG, &shell::quote(&config)),
        "windows" => text.replace(WINDOWS_CONFIG, &xml::escaped(&config)),
        _ => text.to_owned(),
    }
}

/// Quotes a word in a variable that `openrc-run` expands without quotes and passes to `eval`. That would join consecutive
/// spaces, so an empty text separates them.
fn quote_for_eval(word: &str) -> String {
    shell::quote(word).replace("  ", " '' ").replace("  ", " '' ")
}

/// Escapes a text inside the double quotes of a shell script.
fn quote_in_string(text: &str) -> String {
    let escape = |c: char| if "\\\"$`".contains(c) { format!("\\{c}") } else { c.to_string() };
    text.chars().map(escape).collect()
}

/// The absolute path, which is valid in every working directory.
pub(crate) fn absolute_path(path: &Path) -> PathBuf {
    absolute(path).unwrap_or_else(|_| path.to_owned())
}

/// Appends arguments to each command of a crontab.
fn with_arguments(crontab: &str, arguments: &str) -> String {
    let is_command = |line: &str| !line.is_empty() && !line.starts_with('#');
    let lines: Vec<String> = crontab
        .lines()
        .map(|line| if is_command(line) { format!("{line} {arguments}\n") } else { format!("{line}\n") })
        .collect();
    lines.concat()
}

/// Which configuration to edit after the installation with systemd. `path` is the original one.
pub(crate) fn service_config_note(path: &Path) -> String {
    let original = absolute_path(path);
    let suffix = if original == Path::new(SERVICE_CONFIG) {
        String::new()
    } else {
        format!(", not {}", original.display())
    };
    format!("The service uses {SERVICE_CONFIG}. Edit that file from now on{suffix}.")
}

/// A numbered list of steps for the user.
pub(crate) fn numbered_steps(title: &str, steps: &[String]) -> String {
    let lines = steps.iter().enumerate().map(|(index, step)| format!("\n  {}. {step}", index + 1));
    format!("{title}:{}", lines.collect::<String>())
}

/// The step that provides the image for a Compose file or a Kubernetes manifest, which contains an example name.
pub(crate) fn image_step(id: &str, folder: &Path) -> String {
    let (build, file) = match id {
        "kubernetes" => ("Build the image and push it to your registry", "deployment.yaml"),
        _ => ("Build the image", "compose.yaml"),
    };
    let file = shell::quote_path(&folder.join(file));
    format!("{build} ({IMAGE_GUIDE}). In {file}, replace the name after `image:` with its name.")
}

/// The steps for cron, which are the same for each configuration.
pub(crate) fn cron_steps(folder: &Path) -> String {
    format!("Run `crontab -e` and add the line from {}.", shell::quote_path(&folder.join("crontab")))
}

/// The steps for launchd, which are the same for each configuration.
pub(crate) fn launchd_steps(folder: &Path) -> String {
    let name = "io.github.dynflare.plist";
    format!(
        "To run it with launchd, as root:\n  install -m 644 {} /Library/LaunchDaemons/\n  \
         launchctl bootstrap system /Library/LaunchDaemons/{name}",
        shell::quote_path(&folder.join(name))
    )
}

/// The steps for init scripts, which are the same for each configuration.
pub(crate) fn init_script_steps(id: &str, folder: &Path) -> String {
    let script = shell::quote_path(&folder.join("dynflare"));
    if id == "openrc" {
        format!(
            "To run it with OpenRC, as root:\n  install -m 755 {script} /etc/init.d/dynflare\n  rc-update add dynflare default\n  rc-service dynflare start"
        )
    } else {
        format!(
            "To run it on OpenWrt:\n  cp {script} /etc/init.d/dynflare\n  chmod 755 /etc/init.d/dynflare\n  \
             /etc/init.d/dynflare enable\n  /etc/init.d/dynflare start"
        )
    }
}

/// Whether a path can be inserted into all files. The error is the first invalid character.
fn check_path(path: &str) -> Result<(), char> {
    path.chars().find(|c| c.is_control()).map_or(Ok(()), Err)
}

/// Quotes a word in a systemd unit (systemd.syntax(7)), where `%` starts a specifier.
pub(crate) fn quote_for_unit(word: &str) -> String {
    format!("\"{}\"", word.replace('\\', r"\\").replace('"', "\\\"").replace('%', "%%"))
}

/// The path of the program in `ExecStart=` (systemd.service(5)).
fn exec_start_program(path: &str) -> String {
    if path.contains(['"', '\'', '\\']) {
        // systemd only accepts these characters in arguments, where `$` starts a variable.
        format!("/usr/bin/env {}", quote_for_unit(&path.replace('$', "$$")))
    } else if path.chars().all(|c| c.is_alphanumeric() || "/._-+".contains(c)) {
        path.to_owned()
    } else {
        quote_for_unit(path)
    }
}

impl DeploymentKind {
    /// The files for the program at this path. A container image contains its own program.
    fn files_for(&self, program: &str) -> Vec<(&'static str, String)> {
        let program = match self.id {
            "cron" => shell::quote_for_crontab(program),
            "launchd" | "windows" => xml::escaped(program),
            "openrc" => shell::quote(&quote_for_eval(program)),
            "procd" => shell::quote(program),
            "systemd" if self.install_command(program).is_some() => INSTALLED_PROGRAM.to_owned(),
            "systemd" => exec_start_program(program),
            _ => DEFAULT_PROGRAM.to_owned(),
        };
        self.files.iter().map(|(name, text)| (*name, text.replace(DEFAULT_PROGRAM, &program))).collect()
    }

    /// Whether the service uses its own copy of the configuration.
    fn installs_config(&self) -> bool {
        matches!(self.id, "compose" | "kubernetes" | "systemd")
    }

    /// The command that installs the program where the service can run it, if it cannot run it at this path.
    fn install_command(&self, program: &str) -> Option<String> {
        let is_hidden = HIDDEN_DIRECTORIES.iter().any(|directory| Path::new(program).starts_with(directory));
        (self.id == "systemd" && is_hidden)
            .then(|| format!("install -m 755 {} {INSTALLED_PROGRAM}", shell::quote(program)))
    }

    /// The remaining steps for the user. `folder` contains the files, and `config` is the user's configuration, which
    /// refers to these systemd credentials.
    fn next_steps(
        &self,
        folder: &Path,
        program: &str,
        (config, credentials): (&Path, &BTreeSet<String>),
    ) -> String {
        let directory = if folder == Path::new("") { ".".to_owned() } else { shell::quote_path(folder) };
        let file = |name: &str| shell::quote_path(&folder.join(name));
        match self.id {
            "compose" => numbered_steps(
                "To run it with Docker Compose",
                &[
                    image_step(self.id, folder),
                    format!(
                        "Copy your configuration to {}, and set: token = \"file:/run/secrets/cloudflare-token\"",
                        file("dynflare.toml")
                    ),
                    format!(
                        "Write the token to {0}. Then run as root: chown 65532 {0}",
                        file("cloudflare-token")
                    ),
                    format!("docker compose --project-directory {directory} up -d"),
                ],
            ),
            "cron" => cron_steps(folder),
            "kubernetes" => numbered_steps(
                "To run it in a cluster",
                &[
                    image_step(self.id, folder),
                    format!("Write your records into {}.", file("dynflare.toml")),
                    format!("Write the token into {}.", file("cloudflare-token")),
                    format!("kubectl apply -k {directory}"),
                ],
            ),
            "launchd" => launchd_steps(folder),
            "openrc" | "procd" => init_script_steps(self.id, folder),
            "systemd" => {
                let mut commands: Vec<String> = self.install_command(program).into_iter().collect();
                if config != Path::new(SERVICE_CONFIG) {
                    commands
                        .push(format!("install -m 644 -D {} {SERVICE_CONFIG}", shell::quote_path(config)));
                    let example = EXAMPLE_SECRET.to_owned();
                    let names =
                        if credentials.is_empty() { vec![&example] } else { credentials.iter().collect() };
                    commands.extend(names.into_iter().map(|name| {
                        let source = shell::quote_path(&config.with_file_name(name));
                        let target = shell::quote(&format!("{SERVICE_CONFIG_DIR}/{name}"));
                        format!("install -m 600 {source} {target}")
                    }));
                }
                let (service, socket) = (file("dynflare.service"), file("dynflare.socket"));
                commands.push(format!("install -m 644 {service} {socket} /etc/systemd/system/"));
                let mut steps = vec![format!("Run as root:\n     {}", commands.join("\n     "))];
                if credentials.is_empty() {
                    steps.push(format!("In {SERVICE_CONFIG}, set: token = \"credential:{EXAMPLE_SECRET}\""));
                    let unit = "/etc/systemd/system/dynflare.service";
                    steps.push(format!("In {unit}, remove the `#` before `LoadCredential`."));
                }
                steps.push("Run as root: systemctl enable --now dynflare".to_owned());
                numbered_steps("To run it with systemd", &steps)
            }
            _ => format!(
                "To run it at system start, as administrator:\n  schtasks /Create /TN Dynflare /XML \"{}\"",
                folder.join("dynflare.xml").display()
            ),
        }
    }
}

fn kind(id: &str) -> Result<&'static DeploymentKind, String> {
    KINDS.iter().find(|kind| kind.id == id).ok_or_else(|| {
        format!("expected one of {}{}", kind_names().join(", "), did_you_mean(id, kind_names()))
    })
}

/// Prints or writes the files.
pub fn run(arguments: &Args, invocation: &Invocation, environment: &Environment, output: &Output) -> Exit {
    let program = arguments.program.clone().unwrap_or_else(current_program);
    let selected_config =
        invocation.arguments.file().map(|path| ("--config", path.to_owned())).or_else(|| {
            environment.get("DYNFLARE_CONFIG").map(|path| ("DYNFLARE_CONFIG", PathBuf::from(path)))
        });
    let config_path = selected_config.as_ref().map(|(name, path)| (*name, path.display().to_string()));
    for (name, path) in std::iter::once(("--program", program.clone())).chain(config_path) {
        if let Err(character) = check_path(&path) {
            let text = format!("error: `{name}`: the path must not contain {character:?}");
            return output.fail(&text, Exit::Usage);
        }
    }
    if let Some((_, config)) = &selected_config
        && arguments.kind.installs_config()
        && belongs_to_other_client(config)
    {
        let path = shell::quote_path(config);
        let hint = format!("run `dynflare import {path} --output dynflare.toml`, and use the new file");
        let text = error_text(
            &format!("cannot install {} for this service", config.display()),
            "the service can only read configurations in Dynflare's own format",
            Some(&hint),
            "nothing was written",
        );
        return output.fail(&text, Exit::Usage);
    }
    let credentials = invocation.arguments.has_credentials().then_some("the credentials".to_owned());
    let settings = invocation.arguments.values().map(|(key, _)| format!("`{key}`"));
    let unused: Vec<String> = settings.chain(credentials).collect();
    if !unused.is_empty() {
        output.error(&format!(
            "warning: the service does not use {} from the command line\n  \
             hint: it only reads its configuration file; add the values there",
            suggest::list(&unused, "and")
        ));
    }
    let mut files = arguments.kind.files_for(&program);
    if let Some((_, config)) = &selected_config {
        for (_, text) in &mut files {
            *text = with_config(arguments.kind.id, text, config);
        }
    }
    if let Some(command) = arguments.kind.install_command(&program) {
        output.error(&format!(
            "warning: the service cannot run {program}, because systemd hides home and temporary directories from it\n  \
             hint: install the program, as root: {command}"
        ));
    }
    let config = selected_config
        .map(|(_, path)| absolute_path(&path))
        .or_else(|| default_config_paths(environment).into_iter().find(|path| path.exists()))
        .unwrap_or_else(|| PathBuf::from("dynflare.toml"));
    let credentials =
        if arguments.kind.id == "systemd" { systemd_credentials(&config) } else { BTreeSet::new() };
    if !credentials.is_empty() {
        for (_, text) in &mut files {
            *text = with_credentials(text, &credentials);
        }
    }
    let folder = arguments.output.as_deref().unwrap_or(Path::new(""));
    let next_steps = arguments.kind.next_steps(folder, &program, (&config, &credentials));
    if let Some(folder) = &arguments.output {
        return write(folder, &files, &next_steps, output);
    }
    show(&files, &next_steps, output);
    Exit::Success
}

fn show(files: &[(&str, String)], next_steps: &str, output: &Output) {
    match (output.format, files) {
        (OutputFormat::Json, files) => {
            let texts: Map<String, serde_json::Value> =
                files.iter().map(|(name, text)| ((*name).to_owned(), text.as_str().into())).collect();
            output.json(&json!({ "files": texts, "next": next_steps, "exit": 0 }));
        }
        (OutputFormat::Text, [(_, text)]) => output.line(text.trim_end()),
        (OutputFormat::Text, files) => {
            for (name, text) in files {
                output.line(&format!("### {name}\n{}\n", text.trim_end()));
            }
            let hint = "### to write these files, use --output DIRECTORY";
            output.line(hint);
        }
    }
}

fn write(folder: &Path, files: &[(&str, String)], next_steps: &str, output: &Output) -> Exit {
    let write_error = |path: &Path, error: std::io::Error| {
        output.fail(&format!("error: cannot write {}\n  cause: {error}", path.display()), Exit::Usage)
    };
    if let Err(error) = std::fs::create_dir_all(folder) {
        return write_error(folder, error);
    }
    if let Some((name, _)) = files.iter().find(|(name, _)| folder.join(name).exists()) {
        let path = folder.join(name);
        let text = format!(
            "error: {} already exists\n  hint: choose another directory, or move the file away\nnothing was written",
            path.display()
        );
        return output.fail(&text, Exit::Usage);
    }
    let mut written = Vec::new();
    for (name, text) in files {
        let path = folder.join(name);
        let file = OpenOptions::new().write(true).create_new(true).open(&path);
        if let Err(error) = file.and_then(|mut file| file.write_all(text.as_bytes())) {
            return write_error(&path, error);
        }
        written.push(path.display().to_string());
    }
    match output.format {
        OutputFormat::Json => output.json(&json!({ "written": written, "next": next_steps, "exit": 0 })),
        OutputFormat::Text => {
            output.line(&format!("wrote {}\n\n{next_steps}", written.join(", ")));
        }
    }
    Exit::Success
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(target_os = "linux")]
    #[test]
    fn systemd_finds_a_program_with_special_characters_in_its_path() {
        let folder = std::env::temp_dir().join(format!("dynflare-generate-{}", std::process::id()));
        for name in ["a b;c", "it's $HOME", "100%n \"x\" \\y"] {
            let program = folder.join(name).join("dynflare");
            std::fs::create_dir_all(folder.join(name)).expect("the temporary directory can be written");
            std::os::unix::fs::symlink("/bin/true", &program).expect("a new path");
            let unit = folder.join("test.service");
            let exec_start = exec_start_program(program.to_str().expect("UTF-8"));
            std::fs::write(&unit, format!("[Service]\nExecStart={exec_start} run\n")).expect("a file");
            let Some(output) = dynflare_testkit::machine::analyze(&["verify", unit.to_str().expect("UTF-8")])
            else {
                break;
            };
            assert!(output.status.success() && output.stderr.is_empty(), "{exec_start}: {output:?}");
        }
        std::fs::remove_dir_all(&folder).expect("the directory exists");
    }

    #[test]
    fn adds_arguments_to_crontab_commands_and_quotes_paths() {
        let crontab = "# Every hour.\n\n0 * * * * /usr/bin/dynflare\n5 * * * * /usr/bin/dynflare -v\n";
        assert_eq!(
            with_arguments(crontab, "--config /x"),
            "# Every hour.\n\n0 * * * * /usr/bin/dynflare --config /x\n5 * * * * /usr/bin/dynflare -v --config /x\n"
        );
        let path = Path::new("/a b/100%/it's");
        assert!(with_config("cron", crontab, path).ends_with(" --config '/a b/100\\%/it'\\''s'\n"));
    }

    #[test]
    fn kinds_are_sorted_and_their_files_contain_the_program_path() {
        assert!(KINDS.is_sorted_by_key(|kind| kind.id));
        for kind in KINDS {
            assert!(kind.files.is_sorted_by_key(|file| file.0), "{}", kind.id);
            if !matches!(kind.id, "compose" | "kubernetes") {
                assert!(kind.files.iter().any(|(_, text)| text.contains(DEFAULT_PROGRAM)), "{}", kind.id);
            }
        }
        assert!(kind("sysv").is_err_and(|error| error.ends_with("systemd, windows")));
        assert!(kind("systmd").is_err_and(|error| error.ends_with("did you mean `systemd`?")));
    }
}
