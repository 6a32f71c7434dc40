//! The files that systemd needs to run an imported configuration.
//!
//! The service has its own user, which can read neither the original configuration nor its secrets. It gets a
//! copy that refers to the secrets as systemd credentials, the units, and a drop-in that provides the secrets.

use super::secrets_folder;
use crate::generate::{self, DeploymentKind, SERVICE_CONFIG_DIR, credential_lines, installed_credentials};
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
    let lines = credential_lines(&installed_credentials(imported.secrets.iter().map(|secret| &secret.file)));
    let configuration = imported.configuration(&SecretPlacement::Credentials);
    let mut files = vec![
        FileToWrite::new(folder.join("dynflare.toml"), configuration, FileMode::Secret),
        FileToWrite::usual(folder.join("credentials.conf"), format!("[Service]\n{lines}")),
    ];
    for (name, text) in DeploymentKind::Systemd.files_for(&generate::current_program()) {
        files.push(FileToWrite::usual(folder.join(name), text));
    }
    files
}

/// The remaining steps for the user.
pub(super) fn next_steps(path: &Path, imported: &ImportedConfig) -> String {
    let folder = folder(path);
    let mut commands = Vec::new();
    if !imported.secrets.is_empty() {
        let [secrets, directory] = [&secrets_folder(path), &folder].map(|path| shell::quote_path(path));
        commands.push(format!("install -m 600 -t {SERVICE_CONFIG_DIR} {secrets}/*"));
        commands.push(format!("install -m 644 -D {directory}/credentials.conf {DROP_IN}"));
    }
    generate::steps::systemd_steps(&folder, path, commands)
}
