//! The files that systemd needs to run an imported configuration.
//!
//! The service has its own user, which can read neither the original configuration nor its secrets. It gets a
//! copy that refers to the secrets as systemd credentials, the units, and a drop-in that provides the secrets.

use super::secrets_folder;
use crate::generate::{self, SERVICE_CONFIG, SERVICE_CONFIG_DIR, load_credential_lines};
use crate::output_file::FileToWrite;
use dynflare_command::file_mode::FileMode;
use dynflare_import::{ImportedConfig, SecretPlacement};
use dynflare_report::shell;
use std::path::{Path, PathBuf};

/// The drop-in for the unit.
const DROP_IN: &str = "/etc/systemd/system/dynflare.service.d/credentials.conf";

/// The directory of these files: `dynflare.systemd` next to `dynflare.toml`.
pub(super) fn folder(path: &Path) -> PathBuf {
    path.with_extension("systemd")
}

/// The copy of the configuration at `path`, the drop-in, and the units.
pub(super) fn files(path: &Path, imported: &ImportedConfig) -> Vec<FileToWrite> {
    let folder = folder(path);
    let lines = load_credential_lines(imported.secrets.iter().map(|secret| &secret.file));
    let configuration = imported.configuration(&SecretPlacement::Credentials);
    let mut files = vec![
        FileToWrite { path: folder.join("dynflare.toml"), text: configuration, mode: FileMode::Secret },
        FileToWrite {
            path: folder.join("credentials.conf"),
            text: format!("[Service]\n{lines}"),
            mode: FileMode::Usual,
        },
    ];
    files.extend(generate::deployment_files("systemd").into_iter().map(|(name, text)| FileToWrite {
        path: folder.join(name),
        text,
        mode: FileMode::Usual,
    }));
    files
}

/// The remaining steps for the user.
pub(super) fn next_steps(path: &Path, imported: &ImportedConfig) -> String {
    let folder = folder(path);
    let directory = shell::quote_path(&folder);
    let mut lines: Vec<String> = generate::install_command("systemd").into_iter().collect();
    lines.push(format!("install -m 644 -D {directory}/dynflare.toml {SERVICE_CONFIG}"));
    if !imported.secrets.is_empty() {
        lines.push(format!(
            "install -m 600 -t {SERVICE_CONFIG_DIR} {}/*",
            shell::quote_path(&secrets_folder(path))
        ));
        lines.push(format!("install -m 644 -D {directory}/credentials.conf {DROP_IN}"));
    }
    lines.push(format!(
        "install -m 644 {directory}/dynflare.service {directory}/dynflare.socket /etc/systemd/system/"
    ));
    lines.push("systemctl enable --now dynflare".to_owned());
    format!(
        "To run it with systemd, as root:\n  {}\n\
         {}",
        lines.join("\n  "),
        generate::service_config_note(path)
    )
}
