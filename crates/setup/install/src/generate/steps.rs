//! What the user must do with the files of a deployment.

use crate::generate::kind::{DeploymentKind, EXAMPLE_SECRET, absolute_path, current_program};
use dynflare_config::{
    UNIX_SERVICE_CONFIG as SERVICE_CONFIG, UNIX_SERVICE_CONFIG_DIR as SERVICE_CONFIG_DIR,
    read_config_text, secret_files,
};
use dynflare_messages::shell;
use std::path::{Path, PathBuf};

/// How to build the container image.
const IMAGE_GUIDE: &str =
    "https://github.com/dynflare/dynflare/blob/main/docs/guide/installation.md#container-image";

/// The user of the systemd service, as a line of sysusers.d(5).
pub(crate) const SYSTEMD_USER: &str =
    include_str!("../../../../../etc/systemd/dynflare.sysusers").trim_ascii();

/// What the directory with the files contains besides them.
#[derive(Clone, Copy)]
pub enum DeploymentContent<'a> {
    /// Only examples.
    Examples {
        /// The path of the program that the service runs.
        program: &'a str,
    },
    /// A copy of the configuration and the secrets with these names, if the service needs its own.
    Complete(&'a [String]),
}

/// The remaining steps for the files in `folder`. `config` is the user's configuration.
pub fn next_steps(
    kind: DeploymentKind,
    folder: &Path,
    config: &Path,
    content: DeploymentContent<'_>,
) -> String {
    use DeploymentContent::{Complete, Examples};
    let file = |name: &str| quote_file(folder, name);
    let script = file("dynflare");

    match (kind, content) {
        (DeploymentKind::Compose, _) => compose_steps(folder, content),
        (DeploymentKind::Cron, _) => {
            format!("Run `crontab -e` and add the line from {}.", file("crontab"))
        }
        (DeploymentKind::Kubernetes, _) => kubernetes_steps(folder, content),
        (DeploymentKind::Launchd, _) => format!(
            "To run it with launchd, as root:\n  install -m 644 {} /Library/LaunchDaemons/\n  \
             launchctl bootstrap system /Library/LaunchDaemons/io.github.dynflare.plist",
            file("io.github.dynflare.plist")
        ),
        (DeploymentKind::Openrc, _) => format!(
            "To run it with OpenRC, as root:\n  install -m 755 {script} /etc/init.d/dynflare\n  \
             rc-update add dynflare default\n  rc-service dynflare start"
        ),
        (DeploymentKind::Procd, _) => format!(
            "To run it on OpenWrt:\n  cp {script} /etc/init.d/dynflare\n  chmod 755 \
             /etc/init.d/dynflare\n  /etc/init.d/dynflare enable\n  /etc/init.d/dynflare start"
        ),
        (DeploymentKind::Systemd, Examples { program }) => {
            let secrets = secret_files(config, &read_config_text(config).unwrap_or_default());
            let secrets = secrets.into_iter().filter(|path| path.parent() == config.parent());
            systemd_steps(folder, program, (config, config), secrets)
        }
        (DeploymentKind::Systemd, Complete(secrets)) => {
            let secrets = secrets.iter().map(|name| folder.join(name));
            systemd_steps(
                folder,
                &current_program(),
                (config, &folder.join("dynflare.toml")),
                secrets,
            )
        }
        (DeploymentKind::Windows, _) => windows_steps(folder, config, content),
    }
}

fn windows_steps(folder: &Path, config: &Path, content: DeploymentContent<'_>) -> String {
    let mut commands = Vec::new();
    let mut task = folder.join("dynflare.xml");
    let mut explanation = "";

    match content {
        DeploymentContent::Examples { program } => {
            commands.extend(DeploymentKind::Windows.install_command(program));
        }
        DeploymentContent::Complete(_) => {
            commands.extend(DeploymentKind::Windows.install_command(&current_program()));

            let config = absolute_path(config);
            let config_dir = config.parent().unwrap_or(&config).display();
            commands.push(format!(r#"icacls "{config_dir}" /grant "*S-1-5-19:(OI)(CI)RX""#));
            explanation = "\nThe task runs as Local Service. `icacls` lets that account read the \
                           configuration.";
            task = absolute_path(&task);
        }
    }

    commands.push(format!(r#"schtasks /Create /TN Dynflare /XML "{}""#, task.display()));
    format!(
        "To run it at system start, as administrator:\n  {}{explanation}",
        commands.join("\n  ")
    )
}

fn compose_steps(folder: &Path, content: DeploymentContent<'_>) -> String {
    let build = format!("Build the image ({IMAGE_GUIDE}).");
    let configure = match content {
        DeploymentContent::Examples { .. } => format!(
            "In {}, set DYNFLARE_PAGE_PASSWORD. You will add your hostnames in the web UI.",
            quote_file(folder, "compose.yaml")
        ),
        DeploymentContent::Complete(_) => format!(
            "As root, let the container's user own the configuration: chown -R 65532:65532 \
             {}\n     With rootless Podman or Docker, run it as your own user, with `podman \
             unshare` or `rootlesskit` in front.",
            quote_file(folder, "config")
        ),
    };
    let start = format!("docker compose --project-directory {} up -d", quote_folder(folder));

    numbered_steps("To run it with Docker Compose", &[build, configure, start])
}

fn kubernetes_steps(folder: &Path, content: DeploymentContent<'_>) -> String {
    let mut steps = vec![format!(
        "Build the image and push it to your registry ({IMAGE_GUIDE}). In {}, set `image:` to \
         the name of your image.",
        quote_file(folder, "deployment.yaml")
    )];
    if let DeploymentContent::Examples { .. } = content {
        steps.push(format!("Write your hostnames into {}.", quote_file(folder, "dynflare.toml")));
        steps.push(format!("Write the token into {}.", quote_file(folder, EXAMPLE_SECRET)));
    }
    steps.push(format!("kubectl apply -k {}", quote_folder(folder)));

    numbered_steps("To run it in a cluster", &steps)
}

fn quote_folder(folder: &Path) -> String {
    if folder == Path::new("") { ".".to_owned() } else { shell::quote_path(folder) }
}

fn quote_file(folder: &Path, name: &str) -> String {
    shell::quote_path(&folder.join(name))
}

fn numbered_steps(title: &str, steps: &[String]) -> String {
    let lines = steps.iter().zip(1..).map(|(step, number)| format!("\n  {number}. {step}"));
    format!("{title}:{}", lines.collect::<String>())
}

/// The steps for the units in `folder`. They install `copy` in place of the user's configuration,
/// and these secrets.
pub fn systemd_steps(
    folder: &Path,
    program: &str,
    (original, copy): (&Path, &Path),
    secrets: impl Iterator<Item = PathBuf>,
) -> String {
    let mut commands = Vec::from_iter(DeploymentKind::Systemd.install_command(program));
    commands.push(format!("systemd-sysusers --inline '{SYSTEMD_USER}'"));

    // The configuration can contain secrets, too.
    let share_in_place = |path: &str| format!("chgrp dynflare {path} && chmod 640 {path}");
    commands.push(if copy == Path::new(SERVICE_CONFIG) {
        share_in_place(SERVICE_CONFIG)
    } else {
        format!("install -m 640 -g dynflare -D {} {SERVICE_CONFIG}", shell::quote_path(copy))
    });
    for secret in secrets {
        let path = shell::quote_path(&secret);
        commands.push(if secret.parent() == Some(Path::new(SERVICE_CONFIG_DIR)) {
            share_in_place(&path)
        } else {
            format!("install -m 640 -g dynflare {path} {SERVICE_CONFIG_DIR}/")
        });
    }

    let units = ["dynflare.service", "dynflare.socket"].map(|name| quote_file(folder, name));
    commands.push(format!("install -m 644 {} /etc/systemd/system/", units.join(" ")));
    commands.push("systemctl enable --now dynflare".to_owned());

    let original = absolute_path(original);
    let suffix = if original == Path::new(SERVICE_CONFIG) {
        String::new()
    } else {
        format!(", not {}", original.display())
    };
    format!(
        "To run it with systemd, as root:\n  {}\n\
         The service uses {SERVICE_CONFIG}. Edit that file from now on{suffix}.",
        commands.join("\n  ")
    )
}
