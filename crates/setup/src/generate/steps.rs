//! What the user must do with the files of a deployment.

use super::credentials::{EXAMPLE_SECRET, SERVICE_CONFIG_DIR};
use super::kind::{DeploymentKind, SERVICE_CONFIG, absolute_path, current_program};
use dynflare_report::shell;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::path::Path;

/// How to build the container image.
const IMAGE_GUIDE: &str =
    "https://github.com/dynflare/dynflare/blob/main/docs/guide/installation.md#container-image";

/// What the directory with the files contains besides them.
#[derive(Clone, Copy)]
pub(crate) enum DeploymentContent<'a> {
    /// Only examples. The user's configuration refers to these systemd credentials.
    Examples { program: &'a str, credentials: &'a BTreeSet<String> },
    /// A copy of the configuration and the secrets with these names, if the service needs its own.
    Complete(&'a [String]),
}

/// The remaining steps for the files in `folder`. `config` is the user's configuration.
pub(crate) fn next_steps(
    kind: DeploymentKind,
    folder: &Path,
    config: &Path,
    content: DeploymentContent<'_>,
) -> String {
    use DeploymentContent::{Complete, Examples};
    let directory = if folder == Path::new("") { ".".to_owned() } else { shell::quote_path(folder) };
    let file = |name: &str| shell::quote_path(&folder.join(name));
    // The files contain an example as the name of the image.
    let image_step = |build: &str, name: &str| {
        format!("{build} ({IMAGE_GUIDE}). In {}, replace the name after `image:` with its name.", file(name))
    };
    let [own_config, token, script] = ["dynflare.toml", EXAMPLE_SECRET, "dynflare"].map(file);
    match (kind, content) {
        (DeploymentKind::Compose, _) => {
            let mut steps = vec![image_step("Build the image", "compose.yaml")];
            match content {
                Examples { .. } => steps.extend([
                    format!("Copy your configuration to {own_config}, and set: token = \"file:/run/secrets/cloudflare-token\""),
                    format!("Write the token to {token}. Then run as root: chown 65532 {token}"),
                ]),
                Complete([]) => {}
                Complete(secrets) => {
                    let paths = secrets.iter().map(|name| format!("{directory}/{name}")).join(" ");
                    steps.push(format!("As root, let the container read the secrets: chown 65532 {paths}"));
                }
            }
            steps.push(format!("docker compose --project-directory {directory} up -d"));
            numbered_steps("To run it with Docker Compose", &steps)
        }
        (DeploymentKind::Cron, _) => format!("Run `crontab -e` and add the line from {}.", file("crontab")),
        (DeploymentKind::Kubernetes, _) => {
            let mut steps =
                vec![image_step("Build the image and push it to your registry", "deployment.yaml")];
            if let Examples { .. } = content {
                steps.push(format!("Write your records into {own_config}."));
                steps.push(format!("Write the token into {token}."));
            }
            steps.push(format!("kubectl apply -k {directory}"));
            numbered_steps("To run it in a cluster", &steps)
        }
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
            "To run it on OpenWrt:\n  cp {script} /etc/init.d/dynflare\n  chmod 755 /etc/init.d/dynflare\n  \
             /etc/init.d/dynflare enable\n  /etc/init.d/dynflare start"
        ),
        (DeploymentKind::Systemd, Examples { program, credentials }) => {
            systemd_example_steps(folder, config, program, credentials)
        }
        (DeploymentKind::Systemd, Complete(secrets)) => {
            let install = |name| format!("install -m 600 {directory}/{name} {SERVICE_CONFIG_DIR}/{name}");
            systemd_steps(folder, config, secrets.iter().map(install).collect())
        }
        (DeploymentKind::Windows, Examples { .. }) => format!(
            "To run it at system start, as administrator:\n  schtasks /Create /TN Dynflare /XML \"{}\"",
            folder.join("dynflare.xml").display()
        ),
        (DeploymentKind::Windows, Complete(_)) => {
            let config = absolute_path(config);
            format!(
                "To run it at system start, as administrator:\n  \
                 icacls \"{}\" /grant \"*S-1-5-19:(OI)(CI)RX\"\n  \
                 schtasks /Create /TN Dynflare /XML \"{}\"\n\
                 The task runs as Local Service. The first command lets it read the configuration. It must also be able to \
                 read the program.",
                config.parent().unwrap_or(&config).display(),
                absolute_path(&folder.join("dynflare.xml")).display()
            )
        }
    }
}

fn numbered_steps(title: &str, steps: &[String]) -> String {
    let lines = steps.iter().enumerate().map(|(index, step)| format!("\n  {}. {step}", index + 1));
    format!("{title}:{}", lines.collect::<String>())
}

/// The steps for systemd if `folder` contains a copy of the configuration. The given commands install its secrets.
pub(crate) fn systemd_steps(folder: &Path, config: &Path, secret_commands: Vec<String>) -> String {
    let directory = shell::quote_path(folder);
    let original = absolute_path(config);
    let mut commands = Vec::from_iter(DeploymentKind::Systemd.install_command(&current_program()));
    commands.push(format!("install -m 644 -D {directory}/dynflare.toml {SERVICE_CONFIG}"));
    commands.extend(secret_commands);
    let is_installed = original == Path::new(SERVICE_CONFIG);
    let suffix = if is_installed { String::new() } else { format!(", not {}", original.display()) };
    format!(
        "To run it with systemd, as root:\n  {}\n  \
         install -m 644 {directory}/dynflare.service {directory}/dynflare.socket /etc/systemd/system/\n  \
         systemctl enable --now dynflare\n\
         The service uses {SERVICE_CONFIG}. Edit that file from now on{suffix}.",
        commands.join("\n  ")
    )
}

/// The steps for systemd if `folder` only contains the units.
fn systemd_example_steps(
    folder: &Path,
    config: &Path,
    program: &str,
    credentials: &BTreeSet<String>,
) -> String {
    let mut commands = Vec::from_iter(DeploymentKind::Systemd.install_command(program));
    if config != Path::new(SERVICE_CONFIG) {
        commands.push(format!("install -m 644 -D {} {SERVICE_CONFIG}", shell::quote_path(config)));
        for name in
            credentials.iter().map(String::as_str).chain(credentials.is_empty().then_some(EXAMPLE_SECRET))
        {
            let source = shell::quote_path(&config.with_file_name(name));
            let target = shell::quote(&format!("{SERVICE_CONFIG_DIR}/{name}"));
            commands.push(format!("install -m 600 {source} {target}"));
        }
    }
    let units = ["dynflare.service", "dynflare.socket"].map(|name| shell::quote_path(&folder.join(name)));
    commands.push(format!("install -m 644 {} /etc/systemd/system/", units.join(" ")));
    let mut steps = vec![format!("Run as root:\n     {}", commands.join("\n     "))];
    if credentials.is_empty() {
        steps.push(format!("In {SERVICE_CONFIG}, set: token = \"credential:{EXAMPLE_SECRET}\""));
        let unit = "/etc/systemd/system/dynflare.service";
        steps.push(format!("In {unit}, remove the `#` before `LoadCredential`."));
    }
    steps.push("Run as root: systemctl enable --now dynflare".to_owned());
    numbered_steps("To run it with systemd", &steps)
}
