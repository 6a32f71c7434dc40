//! The files of `dynflare generate`, adapted to the new configuration and written to a directory
//! next to it.
//!
//! If the program will not be able to read the user's files (a service with its own user, a
//! container), the directory also contains the secrets, and a configuration that refers to them in
//! the way of that system.

use dynflare_cli_common::output_file::FileToWrite;
use dynflare_edit::draft::ConfigDraft;
use dynflare_install::generate::steps::{self, DeploymentContent};
use dynflare_install::generate::{self, DeploymentKind, EXAMPLE_SECRET};
use dynflare_messages::shell::{CommandReader, quote_path};
use itertools::Itertools as _;
use std::path::Path;

/// The files for a kind of deployment, next to the configuration, and the remaining steps for the
/// user.
pub(super) fn generate_files(
    kind: DeploymentKind,
    draft: &ConfigDraft,
) -> (Vec<FileToWrite>, String) {
    let path = &draft.path;
    let secrets = &draft.secrets;
    // `dynflare-systemd` next to `dynflare.toml`: each configuration has its own directory.
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    let folder = path.with_file_name(format!("{stem}-{kind}"));
    let names: Vec<String> = secrets.iter().map(|(name, _)| name.clone()).collect();

    let mut files = Vec::new();
    if let Some(prefix) = kind.secret_prefix() {
        // A container mounts a folder, because it would not see that a single file was replaced.
        let folder =
            if kind == DeploymentKind::Compose { folder.join("config") } else { folder.clone() };
        for (name, secret) in secrets {
            files.push(FileToWrite::secret(folder.join(name), secret.expose()));
        }
        let text = draft.text_with_references(|name| format!("{prefix}{name}"));
        files.push(FileToWrite::usual(folder.join("dynflare.toml"), text));
    }

    for (name, text) in kind.files_for(&generate::current_program()) {
        // The example configuration and the example secret are left out: `files` already contains
        // the real ones.
        if files.iter().all(|file| file.path != folder.join(name)) && name != EXAMPLE_SECRET {
            files.push(FileToWrite::usual(folder.join(name), customize(kind, &text, &names, path)));
        }
    }

    let mut steps = steps::next_steps(kind, &folder, path, DeploymentContent::Complete(&names));
    if let Some(line) = cron_line(&files) {
        let update = format!("dynflare update --config {}", quote_path(path));
        let update = CommandReader::current().command_line(&update);
        steps.extend([" It is:\n  ", &line, "\nTo update the records now, run:\n  ", &update]);
    }

    // The user may have agreed to a change, and must not think that it has been made.
    (files, format!("Your IP address is only published once Dynflare runs.\n{steps}"))
}

/// The job in the generated crontab, if there is one.
fn cron_line(files: &[FileToWrite]) -> Option<String> {
    let crontab = files.iter().find(|file| file.path.ends_with("crontab"))?.text();
    crontab.lines().find(|line| !line.starts_with('#')).map(str::to_owned)
}

/// Replaces the example secret and the example path in a generated file.
fn customize(kind: DeploymentKind, text: &str, names: &[String], path: &Path) -> String {
    match kind {
        DeploymentKind::Systemd => {
            text.replace(EXAMPLE_SECRET, names.first().map_or("NAME", String::as_str))
        }
        DeploymentKind::Compose => {
            text.replace("    volumes:\n", "    volumes:\n      - ./config:/etc/dynflare\n")
        }
        DeploymentKind::Kubernetes => {
            let example = format!("files: [{EXAMPLE_SECRET}]");
            let list = format!("files: [{}]", names.join(", "));
            let first = names.first().map_or("the secrets", String::as_str);
            // The list is not searched again: the name of a secret can contain that of the example.
            text.split(&example).map(|part| part.replace(EXAMPLE_SECRET, first)).join(&list)
        }
        _ => kind.with_config(text, path),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_config::SERVICE_CONFIG;

    /// All files of a kind, as one text.
    fn customized(kind: &str, names: &[String], path: &Path) -> String {
        let kind: DeploymentKind = kind.parse().expect("a kind");
        kind.files_for("/usr/bin/dynflare")
            .iter()
            .map(|(_, text)| customize(kind, text, names, path))
            .collect()
    }

    fn next_steps(kind: &str, folder: &Path, names: &[String], path: &Path) -> String {
        steps::next_steps(
            kind.parse().expect("a kind"),
            folder,
            path,
            DeploymentContent::Complete(names),
        )
    }

    #[test]
    fn replaces_the_example_secret_and_path_in_all_files() {
        let names = ["desec-token".to_owned()];
        for &kind in DeploymentKind::NAMES {
            let text = customized(kind, &names, Path::new("/x/y.toml"));
            assert!(!text.contains(EXAMPLE_SECRET), "{kind}: {text}");
            let (present, removed) = match kind {
                "systemd" => (" /etc/dynflare/desec-token\n", "LoadCredential"),
                "compose" => ("- ./config:/etc/dynflare\n", "secrets"),
                "kubernetes" => ("files: [desec-token]", EXAMPLE_SECRET),
                "launchd" => ("/x/y.toml", SERVICE_CONFIG),
                "windows" => (
                    "run --config \"/x/y.toml\" --state-dir ",
                    r"C:\ProgramData\dynflare\dynflare.toml",
                ),
                "cron" => (" --config /x/y.toml\n", EXAMPLE_SECRET),
                _ => continue,
            };
            assert!(text.contains(present) && !text.contains(removed), "{kind}: {text}");
        }
    }

    #[test]
    fn supports_several_secrets() {
        let text = |kind: &str, names: &[String]| customized(kind, names, Path::new("x"));
        let names = ["a-user".to_owned(), "a-key".to_owned()];
        assert!(text("kubernetes", &names).contains("files: [a-user, a-key]"));
        let similar = ["my-cloudflare-token".to_owned()];
        for (kind, line) in [
            ("kubernetes", "files: [my-cloudflare-token]"),
            ("systemd", " /etc/dynflare/my-cloudflare-token\n"),
        ] {
            assert!(text(kind, &similar).contains(line), "{kind}: {}", text(kind, &similar));
        }
    }

    #[test]
    fn the_next_steps_name_the_service_configuration_and_the_missing_image() {
        let steps = |kind| {
            next_steps(
                kind,
                Path::new("new/x-y"),
                &["a-token".to_owned()],
                Path::new("/new/x.toml"),
            )
        };
        let note = "The service uses /etc/dynflare/dynflare.toml. Edit that file from now on, not \
                    /new/x.toml.";
        assert!(steps("systemd").ends_with(note), "{}", steps("systemd"));
        let as_root = next_steps("systemd", Path::new("x"), &[], Path::new(SERVICE_CONFIG));
        assert!(as_root.ends_with("Edit that file from now on."), "{as_root}");
        assert_eq!(steps("cron"), "Run `crontab -e` and add the line from new/x-y/crontab.");
        assert!(steps("compose").contains("chown -R 65532:65532 new/x-y/config\n"));
        assert!(
            steps("kubernetes")
                .contains("In new/x-y/deployment.yaml, set `image:` to the name of your image")
        );
    }

    #[test]
    fn escapes_paths_in_xml_and_gives_the_task_user_access() {
        let path = Path::new("/x & y/dynflare.toml");
        for kind in ["launchd", "windows"] {
            let text = customized(kind, &[], path);
            assert!(text.contains("/x &amp; y/dynflare.toml"), "{kind}: {text}");
        }
        let next = next_steps("windows", Path::new("/x & y/dynflare-windows"), &[], path);
        assert!(next.contains("icacls \"/x & y\" /grant \"*S-1-5-19:"), "{next}");
    }
}
