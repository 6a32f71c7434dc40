//! The files that systemd needs to run an imported configuration.
//!
//! The service has its own user, which can read neither the original configuration nor its secrets.
//! It gets the units, and a copy that refers to secrets in its own directory.

use crate::import::secrets_folder;
use dynflare_cli_common::output_file::{FileMode, FileToWrite};
use dynflare_config::UNIX_SERVICE_CONFIG_DIR;
use dynflare_import::{ImportedConfig, SecretPlacement};
use dynflare_install::generate::{self, DeploymentKind};
use std::path::{Path, PathBuf};

/// The directory of these files: `dynflare.systemd` next to `dynflare.toml`.
pub(super) fn folder(path: &Path) -> PathBuf {
    path.with_extension("systemd")
}

/// The copy of the configuration at `path`, the drop-in, and the units.
pub(super) fn files(path: &Path, imported: &ImportedConfig) -> Vec<FileToWrite> {
    let folder = folder(path);
    let configuration = imported.configuration(&SecretPlacement::Files(String::new()));
    let mut files = vec![
        FileToWrite::new(folder.join("dynflare.toml"), configuration, FileMode::Private),
        FileToWrite::usual(folder.join("credentials.conf"), drop_in(imported)).without_backup(),
    ];
    for (name, text) in DeploymentKind::Systemd.files_for(&generate::current_program()) {
        files.push(FileToWrite::usual(folder.join(name), text).without_backup());
    }
    files
}

/// The drop-in for scripts that create no user, and install the secrets only for root.
fn drop_in(imported: &ImportedConfig) -> String {
    let mut text =
        "# Only needed without the user `dynflare`.\n[Service]\nDynamicUser=yes\n".to_owned();

    let names = imported.secrets.iter().map(|secret| &secret.file);
    text.extend(
        names.map(|name| format!("LoadCredential={name}:{UNIX_SERVICE_CONFIG_DIR}/{name}\n")),
    );
    text
}

/// The remaining steps for the user.
pub(super) fn next_steps(path: &Path, imported: &ImportedConfig) -> String {
    let folder = folder(path);
    let secrets = imported.secrets.iter().map(|secret| secrets_folder(path).join(&secret.file));
    generate::steps::systemd_steps(
        &folder,
        &generate::current_program(),
        (path, &folder.join("dynflare.toml")),
        secrets,
    )
}
