//! The files of `dynflare generate`, adapted to the new configuration and written to a directory next to it.
//!
//! If the program will not be able to read the user's files (a service with its own user, a container), the
//! directory also contains the secrets, and a configuration that refers to them in the way of that system.

use crate::edit::draft::ConfigDraft;
use crate::generate::{
    self, EXAMPLE_SECRET, SERVICE_CONFIG, SERVICE_CONFIG_DIR, absolute_path, with_credentials,
};
use crate::output_file::FileToWrite;
use dynflare_command::file_mode::FileMode;
use dynflare_report::shell;
use std::path::{Path, PathBuf};

/// How a system provides a secret to the program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SecretDelivery {
    /// As a systemd credential.
    Credential,
    /// As a file in this directory.
    Directory(&'static str),
    /// It does not: the program reads the original configuration and the files next to it.
    Nothing,
}

fn secret_delivery(kind: &str) -> SecretDelivery {
    match kind {
        "systemd" => SecretDelivery::Credential,
        "compose" => SecretDelivery::Directory("/run/secrets"),
        "kubernetes" => SecretDelivery::Directory("/run/secrets/dynflare"),
        _ => SecretDelivery::Nothing,
    }
}

/// The files for one kind of deployment, and the remaining steps for the user.
#[derive(Debug)]
pub(super) struct DeploymentFiles {
    pub(super) files: Vec<FileToWrite>,
    pub(super) next_steps: String,
}

/// Creates the files for a kind of deployment, next to the configuration.
pub(super) fn generate_files(kind: &str, draft: &ConfigDraft) -> DeploymentFiles {
    let (path, secrets) = (&draft.path, &draft.secrets);
    // `dynflare-systemd` next to `dynflare.toml`: each configuration has its own directory.
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    let folder = path.with_file_name(format!("{stem}-{kind}"));
    let delivery = secret_delivery(kind);
    let names: Vec<String> = secrets.iter().map(|(name, _)| name.clone()).collect();
    let mut files = Vec::new();
    if delivery != SecretDelivery::Nothing {
        for (name, secret) in secrets {
            files.push(FileToWrite {
                path: folder.join(name),
                text: format!("{}\n", secret.expose()),
                mode: FileMode::Secret,
            });
        }
        let text = draft.text_with_references(|name| match delivery {
            SecretDelivery::Credential => format!("credential:{name}"),
            SecretDelivery::Directory(directory) => format!("file:{directory}/{name}"),
            SecretDelivery::Nothing => format!("file:{name}"),
        });
        files.push(FileToWrite { path: folder.join("dynflare.toml"), text, mode: FileMode::Usual });
    }
    let paths: Vec<PathBuf> = files.iter().map(|file| file.path.clone()).collect();
    for (name, text) in generate::deployment_files(kind) {
        let target = folder.join(name);
        // The example configuration and the example secret are left out: `files` already contains the real
        // ones.
        if !paths.contains(&target) && name != EXAMPLE_SECRET {
            files.push(FileToWrite {
                path: target,
                text: customize(kind, &text, &names, path),
                mode: FileMode::Usual,
            });
        }
    }
    DeploymentFiles { next_steps: next_steps(kind, &folder, &names, path), files }
}

/// Replaces the example secret and the example path in a generated file.
fn customize(kind: &str, text: &str, names: &[String], path: &Path) -> String {
    match kind {
        "systemd" => with_credentials(text, names),
        "compose" => {
            let list: Vec<String> =
                names.iter().map(|name| format!("  {name}:\n    file: ./{name}\n")).collect();
            let section =
                if list.is_empty() { String::new() } else { format!("secrets:\n{}", list.concat()) };
            let example = format!("secrets:\n  {EXAMPLE_SECRET}:\n    file: ./{EXAMPLE_SECRET}\n");
            let [example_list, list] =
                [EXAMPLE_SECRET, &names.join(", ")].map(|names| format!("secrets: [{names}]"));
            let rows = [(&*example, &*section), (&*example_list, &*list)];
            if let Some(name) = names.first() {
                return generate::replace_all(text, &[&rows[..], &[(EXAMPLE_SECRET, name)]].concat());
            }
            // The remaining lines with this name explain how to provide the secret.
            let text = generate::replace_all(text, &rows);
            text.split_inclusive('\n').filter(|line| !line.contains(EXAMPLE_SECRET)).collect()
        }
        "kubernetes" => {
            let [example, list] =
                [EXAMPLE_SECRET, &names.join(", ")].map(|names| format!("files: [{names}]"));
            let first = names.first().map_or("the secrets", String::as_str);
            generate::replace_all(text, &[(&example, &list), (EXAMPLE_SECRET, first)])
        }
        _ => generate::with_config(kind, text, path),
    }
}

fn next_steps(kind: &str, folder: &Path, names: &[String], path: &Path) -> String {
    let directory = shell::quote_path(folder);
    match kind {
        "systemd" => {
            let program = generate::install_command(kind).map(|command| format!("  {command}\n"));
            let secrets: Vec<String> = names
                .iter()
                .map(|name| format!("  install -m 600 {directory}/{name} {SERVICE_CONFIG_DIR}/{name}\n"))
                .collect();
            format!(
                "To run it with systemd, as root:\n{}  install -m 644 -D {directory}/dynflare.toml {SERVICE_CONFIG}\n{}  \
                 install -m 644 {directory}/dynflare.service {directory}/dynflare.socket /etc/systemd/system/\n  \
                 systemctl enable --now dynflare\n\
                 {}",
                program.unwrap_or_default(),
                secrets.concat(),
                generate::service_config_note(path)
            )
        }
        "compose" => {
            let secrets =
                names.iter().map(|name| format!(" {directory}/{name}")).collect::<Vec<_>>().concat();
            let mut steps = vec![generate::image_step(kind, folder)];
            if !secrets.is_empty() {
                steps.push(format!("As root, let the container read the secrets: chown 65532{secrets}"));
            }
            steps.push(format!("docker compose --project-directory {directory} up -d"));
            generate::numbered_steps("To run it with Docker Compose", &steps)
        }
        "kubernetes" => generate::numbered_steps(
            "To run it in a cluster",
            &[generate::image_step(kind, folder), format!("kubectl apply -k {directory}")],
        ),
        "launchd" => generate::launchd_steps(folder),
        "openrc" | "procd" => generate::init_script_steps(kind, folder),
        "windows" => {
            let path = absolute_path(path);
            format!(
                "To run it at system start, as administrator:\n  \
                 icacls \"{}\" /grant \"*S-1-5-19:(OI)(CI)RX\"\n  \
                 schtasks /Create /TN Dynflare /XML \"{}\"\n\
                 The task runs as Local Service. The first command lets it read the configuration. It must also be able to \
                 read the program.",
                path.parent().unwrap_or(&path).display(),
                absolute_path(&folder.join("dynflare.xml")).display()
            )
        }
        _ => generate::cron_steps(folder),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaces_the_example_secret_and_path_in_all_files() {
        let names = ["desec-token".to_owned()];
        for kind in generate::kind_names() {
            let text: String = generate::deployment_files(kind)
                .into_iter()
                .map(|(_, text)| customize(kind, &text, &names, Path::new("/x/y.toml")))
                .collect();
            assert!(!text.contains(EXAMPLE_SECRET), "{kind}: {text}");
            let (present, removed) = match kind {
                "systemd" => ("\nLoadCredential=desec-token:/etc/dynflare/desec-token\n", "#LoadCredential"),
                "compose" => ("secrets: [desec-token]", EXAMPLE_SECRET),
                "kubernetes" => ("files: [desec-token]", EXAMPLE_SECRET),
                "launchd" => ("/x/y.toml", SERVICE_CONFIG),
                "windows" => {
                    ("run --config \"/x/y.toml\" --state-dir ", r"C:\ProgramData\dynflare\dynflare.toml")
                }
                "cron" => (" --config /x/y.toml\n", EXAMPLE_SECRET),
                _ => continue,
            };
            assert!(text.contains(present) && !text.contains(removed), "{kind}: {text}");
        }
    }

    #[test]
    fn supports_several_secrets_and_none() {
        let text = |kind: &str, names: &[String]| {
            let texts = generate::deployment_files(kind).into_iter();
            texts.map(|(_, text)| customize(kind, &text, names, Path::new("x"))).collect::<String>()
        };
        let names = ["a-user".to_owned(), "a-key".to_owned()];
        assert!(
            text("compose", &names)
                .contains("secrets:\n  a-user:\n    file: ./a-user\n  a-key:\n    file: ./a-key\n")
        );
        assert!(text("compose", &names).contains("secrets: [a-user, a-key]"));
        assert!(text("kubernetes", &names).contains("files: [a-user, a-key]"));
        assert_eq!(text("systemd", &names).matches("\nLoadCredential=a-").count(), 2);
        let similar = ["my-cloudflare-token".to_owned()];
        for (kind, line) in [
            ("compose", "\n    file: ./my-cloudflare-token\n"),
            ("kubernetes", "files: [my-cloudflare-token]"),
            ("systemd", "\nLoadCredential=my-cloudflare-token:/etc/dynflare/my-cloudflare-token\n"),
        ] {
            assert!(text(kind, &similar).contains(line), "{kind}: {}", text(kind, &similar));
        }
        assert!(!text("systemd", &[]).contains("LoadCredential=none"));
        let compose = text("compose", &[]);
        assert!(compose.contains("secrets: []") && !compose.contains("chown"), "{compose}");
    }

    #[test]
    fn the_next_steps_name_the_service_configuration_and_the_missing_image() {
        let steps =
            |kind| next_steps(kind, Path::new("new/x-y"), &["a-token".to_owned()], Path::new("/new/x.toml"));
        let note =
            "The service uses /etc/dynflare/dynflare.toml. Edit that file from now on, not /new/x.toml.";
        assert!(steps("systemd").ends_with(note), "{}", steps("systemd"));
        let as_root = next_steps("systemd", Path::new("x"), &[], Path::new(SERVICE_CONFIG));
        assert!(as_root.ends_with("Edit that file from now on."), "{as_root}");
        assert_eq!(steps("cron"), "Run `crontab -e` and add the line from new/x-y/crontab.");
        for (kind, file) in [("compose", "compose.yaml"), ("kubernetes", "deployment.yaml")] {
            let text = steps(kind);
            assert!(text.contains("\n  1. Build the image"), "{text}");
            assert!(text.contains(&format!("In new/x-y/{file}, replace the name after `image:`")), "{text}");
        }
    }

    #[test]
    fn escapes_paths_in_xml_and_gives_the_task_user_access() {
        let path = Path::new("/x & y/dynflare.toml");
        for kind in ["launchd", "windows"] {
            let text: String = generate::deployment_files(kind)
                .into_iter()
                .map(|(_, text)| customize(kind, &text, &[], path))
                .collect();
            assert!(text.contains("/x &amp; y/dynflare.toml"), "{kind}: {text}");
        }
        let next = next_steps("windows", Path::new("/x & y/dynflare-windows"), &[], path);
        assert!(next.contains("icacls \"/x & y\" /grant \"*S-1-5-19:"), "{next}");
    }
}
