//! The kinds of deployment, and their files in `etc/`.

use dynflare_config::UNIX_SERVICE_CONFIG;
use dynflare_messages::shell;
use dynflare_net::text::suggest::did_you_mean;
use dynflare_net::text::xml;
use itertools::Itertools as _;
use std::path::{Path, PathBuf, absolute};
use strum::{Display, EnumString, VariantArray, VariantNames};

/// The path of the program in the files.
const DEFAULT_PROGRAM: &str = "/usr/bin/dynflare";

/// The name of the example secret in the files.
pub const EXAMPLE_SECRET: &str = "cloudflare-token";

/// The path of the configuration in the file for Windows.
const WINDOWS_CONFIG: &str = r"C:\ProgramData\dynflare\dynflare.toml";

/// The directories that are hidden from the systemd service by `ProtectHome=` and `PrivateTmp=`
/// (systemd.exec(5)).
const HIDDEN_DIRECTORIES: [&str; 5] = ["/home", "/root", "/run/user", "/tmp", "/var/tmp"];

/// Where a program from one of these directories must be installed.
const INSTALLED_PROGRAM: &str = "/usr/local/bin/dynflare";

/// Where a program in the profile of a Windows user must be installed. Only administrators can
/// replace it there.
const WINDOWS_PROGRAM_DIR: &str = r"C:\Program Files\Dynflare";

/// A kind of deployment. They are sorted by name.
#[derive(Clone, Copy, Debug, Display, PartialEq, Eq, EnumString, VariantArray, VariantNames)]
#[strum(serialize_all = "lowercase")]
pub enum DeploymentKind {
    /// A container with Docker Compose.
    Compose,
    /// A line in a crontab.
    Cron,
    /// A deployment in a Kubernetes cluster.
    Kubernetes,
    /// A daemon on macOS.
    Launchd,
    /// An init script for `openrc-run`.
    Openrc,
    /// An init script for routers with procd.
    Procd,
    /// A service and its socket for systemd.
    Systemd,
    /// A task for the Task Scheduler of Windows.
    Windows,
}

impl DeploymentKind {
    /// All kinds.
    pub const ALL: &[Self] = <Self as VariantArray>::VARIANTS;
    /// Their names on the command line.
    pub const NAMES: &[&str] = <Self as VariantNames>::VARIANTS;

    /// Reads the name on the command line.
    pub(super) fn from_argument(name: &str) -> Result<Self, String> {
        let suggestion = did_you_mean(name, Self::NAMES.iter().copied());
        name.parse().map_err(|_| format!("expected one of {}{suggestion}", Self::NAMES.join(", ")))
    }

    /// The names and contents of the files.
    fn templates(self) -> &'static [(&'static str, &'static str)] {
        match self {
            Self::Compose => {
                &[("compose.yaml", include_str!("../../../../../etc/container/compose.yaml"))]
            }
            Self::Cron => &[("crontab", include_str!("../../../../../etc/cron/dynflare"))],
            Self::Kubernetes => &[
                (
                    "cloudflare-token",
                    include_str!("../../../../../etc/kubernetes/base/cloudflare-token"),
                ),
                (
                    "deployment.yaml",
                    include_str!("../../../../../etc/kubernetes/base/deployment.yaml"),
                ),
                (
                    "discovery.yaml",
                    include_str!("../../../../../etc/kubernetes/base/discovery.yaml"),
                ),
                ("dynflare.toml", include_str!("../../../../../etc/kubernetes/base/dynflare.toml")),
                (
                    "kustomization.yaml",
                    include_str!("../../../../../etc/kubernetes/base/kustomization.yaml"),
                ),
                ("lease.yaml", include_str!("../../../../../etc/kubernetes/base/lease.yaml")),
                (
                    "namespace.yaml",
                    include_str!("../../../../../etc/kubernetes/base/namespace.yaml"),
                ),
                ("replicas.yaml", include_str!("../../../../../etc/kubernetes/base/replicas.yaml")),
            ],
            Self::Launchd => &[(
                "io.github.dynflare.plist",
                include_str!("../../../../../etc/launchd/io.github.dynflare.plist"),
            )],
            Self::Openrc => &[("dynflare", include_str!("../../../../../etc/openrc/dynflare"))],
            Self::Procd => &[("dynflare", include_str!("../../../../../etc/procd/dynflare"))],
            Self::Systemd => &[
                ("dynflare.service", include_str!("../../../../../etc/systemd/dynflare.service")),
                ("dynflare.socket", include_str!("../../../../../etc/systemd/dynflare.socket")),
            ],
            Self::Windows => {
                &[("dynflare.xml", include_str!("../../../../../etc/windows/dynflare.xml"))]
            }
        }
    }

    /// The files for the program at this path. A container image contains its own program.
    pub fn files_for(self, program: &str) -> Vec<(&'static str, String)> {
        let program = match self {
            Self::Compose | Self::Kubernetes => DEFAULT_PROGRAM.to_owned(),
            Self::Cron => shell::quote_for_crontab(program),
            Self::Launchd => xml::escaped(program),
            Self::Openrc => shell::quote_for_unix(&quote_for_eval(program)),
            Self::Procd => shell::quote_for_unix(program),
            Self::Systemd if self.install_command(program).is_some() => {
                INSTALLED_PROGRAM.to_owned()
            }
            Self::Systemd => exec_start_program(program),
            Self::Windows => match split_in_user_profile(program) {
                Some((_, name)) => xml::escaped(&format!(r"{WINDOWS_PROGRAM_DIR}\{name}")),
                None => xml::escaped(program),
            },
        };
        self.templates()
            .iter()
            .map(|(name, text)| (*name, text.replace(DEFAULT_PROGRAM, &program)))
            .collect()
    }

    /// Adapts a file to the configuration at this path.
    pub fn with_config(self, text: &str, config: &Path) -> String {
        let config = absolute_path(config).display().to_string();
        match self {
            Self::Compose | Self::Kubernetes | Self::Systemd => text.to_owned(),
            Self::Cron => {
                with_arguments(text, &format!("--config {}", shell::quote_for_crontab(&config)))
            }
            Self::Launchd => text.replace(UNIX_SERVICE_CONFIG, &xml::escaped(&config)),
            Self::Openrc => {
                text.replace(UNIX_SERVICE_CONFIG, &quote_in_string(&quote_for_eval(&config)))
            }
            Self::Procd => text.replace(UNIX_SERVICE_CONFIG, &shell::quote_for_unix(&config)),
            Self::Windows => text.replace(WINDOWS_CONFIG, &xml::escaped(&config)),
        }
    }

    /// How the references to secrets begin if the service uses its own copies of them and of the
    /// configuration.
    pub fn secret_prefix(self) -> Option<&'static str> {
        match self {
            Self::Kubernetes => Some("file:/run/secrets/dynflare/"),
            Self::Compose | Self::Systemd => Some("file:"),
            Self::Cron | Self::Launchd | Self::Openrc | Self::Procd | Self::Windows => None,
        }
    }

    /// The command that installs the program where the service can run it, if it cannot run it at
    /// this path.
    pub(super) fn install_command(self, program: &str) -> Option<String> {
        match self {
            Self::Systemd if is_hidden_from_service(Path::new(program)) => Some(format!(
                "install -m 755 {} {INSTALLED_PROGRAM}",
                shell::quote_for_unix(program)
            )),
            // Unlike `copy`, this creates the folder, and is the same in cmd and PowerShell.
            Self::Windows => split_in_user_profile(program).map(|(folder, name)| {
                format!(r#"robocopy "{folder}" "{WINDOWS_PROGRAM_DIR}" "{name}""#)
            }),
            _ => None,
        }
    }
}

/// The folder and the name of a file in the profile of a Windows user, which the account of the
/// scheduled task cannot read. `None` for other files.
fn split_in_user_profile(path: &str) -> Option<(&str, &str)> {
    let path = path.strip_prefix(r"\\?\").unwrap_or(path);
    let (folder, name) = path.rsplit_once(['\\', '/'])?;

    let (_drive, on_drive) = folder.split_once(':')?;
    let is_in_profile = on_drive.replace('/', r"\").to_ascii_lowercase().starts_with(r"\users\");
    is_in_profile.then_some((folder, name))
}

/// Whether systemd hides this path from the service.
pub(crate) fn is_hidden_from_service(path: &Path) -> bool {
    HIDDEN_DIRECTORIES.iter().any(|directory| path.starts_with(directory))
}

/// The path of the running program.
pub fn current_program() -> String {
    let path = std::env::current_exe().ok().and_then(|path| path.to_str().map(str::to_owned));
    path.filter(|path| !path.contains(char::is_control))
        .unwrap_or_else(|| DEFAULT_PROGRAM.to_owned())
}

/// The absolute path, which is valid in every working directory.
pub fn absolute_path(path: &Path) -> PathBuf {
    absolute(path).unwrap_or_else(|_| path.to_owned())
}

/// Quotes a word in a variable that `openrc-run` expands without quotes and passes to `eval`. That
/// would join consecutive spaces, so an empty text separates them.
fn quote_for_eval(word: &str) -> String {
    shell::quote_for_unix(word).replace("  ", " '' ").replace("  ", " '' ")
}

/// Escapes a text inside the double quotes of a shell script.
fn quote_in_string(text: &str) -> String {
    let escape = |c: char| if "\\\"$`".contains(c) { format!("\\{c}") } else { c.to_string() };
    text.chars().map(escape).collect()
}

/// Appends arguments to each command of a crontab.
fn with_arguments(crontab: &str, arguments: &str) -> String {
    let is_command = |line: &str| !line.is_empty() && !line.starts_with('#');
    let extend =
        |line| if is_command(line) { format!("{line} {arguments}\n") } else { format!("{line}\n") };
    crontab.lines().map(extend).join("")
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

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(target_os = "linux")]
    #[test]
    #[ignore = "needs systemd"]
    fn systemd_finds_a_program_with_special_characters_in_its_path() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        for name in ["a b;c", "it's $HOME", "100%n \"x\" \\y"] {
            let program = folder.path().join(name).join("dynflare");
            std::fs::create_dir_all(folder.path().join(name))
                .expect("the temporary directory can be written");
            std::os::unix::fs::symlink("/bin/true", &program).expect("a new path");
            let unit = folder.path().join("test.service");
            let exec_start = exec_start_program(program.to_str().expect("UTF-8"));
            std::fs::write(&unit, format!("[Service]\nExecStart={exec_start} run\n"))
                .expect("a file");
            let Some(output) =
                dynflare_testkit::machine::analyze(&["verify", unit.to_str().expect("UTF-8")])
            else {
                break;
            };
            assert!(output.code == 0 && output.stderr.is_empty(), "{exec_start}: {output:?}");
        }
    }

    #[test]
    fn adds_arguments_to_crontab_commands_and_quotes_paths() {
        let crontab =
            "# Every hour.\n\n0 * * * * /usr/bin/dynflare\n5 * * * * /usr/bin/dynflare -v\n";
        assert_eq!(
            with_arguments(crontab, "--config /x"),
            "# Every hour.\n\
             \n\
             0 * * * * /usr/bin/dynflare --config /x\n\
             5 * * * * /usr/bin/dynflare -v --config /x\n"
        );
        let path = Path::new("/a b/100%/it's");
        assert!(
            DeploymentKind::Cron
                .with_config(crontab, path)
                .ends_with(" --config '/a b/100\\%/it'\\''s'\n")
        );
    }

    #[test]
    fn the_scheduled_task_runs_a_copy_of_a_binary_in_a_users_profile() {
        let kind = DeploymentKind::Windows;
        let runs = |given, expected| {
            kind.files_for(given)[0].1.contains(&format!("<Command>{expected}</Command>"))
        };

        let download = r"C:\Users\Ada L\Downloads\ddns.exe";
        let copy = r#"robocopy "C:\Users\Ada L\Downloads" "C:\Program Files\Dynflare" "ddns.exe""#;
        assert_eq!(kind.install_command(download).as_deref(), Some(copy));
        for in_profile in [download, r"\\?\d:\users\ada\ddns.exe", "C:/Users/ada/ddns.exe"] {
            assert!(runs(in_profile, r"C:\Program Files\Dynflare\ddns.exe"), "{in_profile}");
        }

        for elsewhere in [r"C:\Tools\Users\ddns.exe", r"C:\Users old\ddns.exe", "/Users/a/ddns"] {
            assert_eq!(kind.install_command(elsewhere), None);
            assert!(runs(elsewhere, elsewhere), "{elsewhere}");
        }
    }

    #[test]
    fn kinds_are_sorted_and_their_files_contain_the_program_path() {
        assert!(DeploymentKind::NAMES.is_sorted());
        for kind in DeploymentKind::ALL {
            assert!(kind.templates().is_sorted_by_key(|file| file.0), "{kind}");
            if !matches!(kind, DeploymentKind::Compose | DeploymentKind::Kubernetes) {
                assert!(
                    kind.templates().iter().any(|(_, text)| text.contains(DEFAULT_PROGRAM)),
                    "{kind}"
                );
            }
        }
        let error = |name| DeploymentKind::from_argument(name).expect_err(name);
        assert!(error("sysv").ends_with("systemd, windows"));
        assert!(error("systmd").ends_with("did you mean `systemd`?"));
    }
}
