//! `dynflare service refresh`: lets the running service use changed and new secrets.
//!
//! systemd only passes secrets to a service when it starts, and only those that its unit names. A second unit therefore
//! runs this command whenever a file next to the configuration has changed, and if the service asks it to save a change.

use super::files::InstalledFile;
use super::init_system::{InitSystem, SYSTEMD};
use super::{install, requested_edits};
use crate::generate::{SERVICE_CONFIG, SERVICE_CONFIG_DIR, quote_for_unit};
use crate::output_file::paths_in;
use dynflare_command::exit::Exit;
use dynflare_command::output::Output;
use dynflare_config::{SECRETS_WATCHER, secret_file_names, service_credential};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant, SystemTime};

const WATCHER: &str = include_str!("../../../../etc/systemd/dynflare-secrets.path");
const SERVICE: &str = include_str!("../../../../etc/systemd/dynflare-secrets.service");

/// The units that run this command, for the program at this path.
pub(super) fn units(program: &str) -> [InstalledFile; 3] {
    // The second check has the same limits, but starts no third one.
    let (once, _) = SERVICE
        .split_once("# dynflare-secrets.path notices nothing")
        .expect("invariant: the unit has this comment");
    let units = [
        (SECRETS_WATCHER, WATCHER),
        ("/etc/systemd/system/dynflare-secrets.service", SERVICE),
        ("/etc/systemd/system/dynflare-secrets-again.service", once),
    ];
    // If the configuration is a link, a change in the browser replaces its target.
    let config = Path::new(SERVICE_CONFIG).canonicalize().unwrap_or_default();
    let target = config.parent().filter(|directory| *directory != Path::new(SERVICE_CONFIG_DIR));
    let target = target.map(|directory| quote_for_unit(&format!("-{}", directory.display())) + " ");
    let writable = format!("ReadWritePaths={}", target.unwrap_or_default());
    units.map(|(path, text)| {
        let text = text.replace("/usr/bin/dynflare", program).replace("ReadWritePaths=", &writable);
        InstalledFile::new(path, format!("# {}\n{text}", install::NOTE), 0o644)
    })
}

/// How long to wait for the lock. Every user can lock a directory, but must not block the installation.
const LOCK_TIMEOUT: Duration = Duration::from_secs(30);

/// Waits until no other process changes the service. The lock ends with the returned file.
pub(super) fn lock() -> Option<File> {
    let directory = File::open(SERVICE_CONFIG_DIR).ok()?;
    let end = Instant::now() + LOCK_TIMEOUT;
    while directory.try_lock().is_err() && Instant::now() < end {
        sleep(Duration::from_millis(100));
    }
    Some(directory)
}

/// Passes the secrets to the service again, if that is necessary.
pub(super) fn refresh(init_system: &'static InitSystem, output: &Output) -> Exit {
    let _lock = lock();
    // The service may have been removed while this command waited.
    while Path::new(SECRETS_WATCHER).exists() {
        let before = times();
        if let Some(reason) = reason_to_wait() {
            output.line(&format!("the secrets were not checked: {reason}"));
            return Exit::Success;
        }
        requested_edits::answer(init_system, output);
        if let Some(problem) = missing_secret() {
            output.line(&format!("the service was not restarted: {problem}; save the secret in this file"));
            return Exit::Success;
        }
        install::refresh(init_system, output);
        // There may have been another change meanwhile.
        if times() == before {
            break;
        }
    }
    Exit::Success
}

/// Why the configuration cannot be applied as root without a command by the user.
fn reason_to_wait() -> Option<String> {
    let can_only_root_change =
        |path: &str| fs::metadata(path).map(|metadata| metadata.uid() == 0 && metadata.mode() & 0o022 == 0);
    [SERVICE_CONFIG_DIR, SERVICE_CONFIG].into_iter().find_map(|path| match can_only_root_change(path) {
        Ok(true) => None,
        Ok(false) => Some(format!(
            "other users than root can change {path}; after a change, run `sudo dynflare service install`"
        )),
        Err(error) => Some(format!("{path}: {error}")),
    })
}

/// A secret without which the service would not start again.
fn missing_secret() -> Option<String> {
    let units = std::iter::once(SYSTEMD.definition.0.into()).chain(paths_in(install::DROP_IN_DIRECTORY));
    let units: String =
        units.filter_map(|path| fs::read_to_string(path).ok()).map(|text| text + "\n").collect();
    secret_file_names(Path::new(SERVICE_CONFIG)).iter().find_map(|name| {
        let mut sources = credential_sources(&units, name);
        if sources.is_empty() {
            // The unit will name this file.
            let path = Path::new(SERVICE_CONFIG_DIR).join(name);
            sources.extend(path.exists().then_some(Some(path)));
        }
        // The user may have replaced one source with another.
        let problems: Option<Vec<String>> =
            sources.iter().map(|source| missing_content(source.as_deref()?)).collect();
        problems?.into_iter().next()
    })
}

/// The files from which these units load a credential. `None` stands for a source that cannot be checked.
fn credential_sources(units: &str, name: &str) -> Vec<Option<PathBuf>> {
    let source = |line: &str| {
        let (setting, value) = line.trim().split_once('=')?;
        let (id, source) = value.split_once(':')?;
        let is_source = setting.contains("Credential") && !setting.starts_with(['#', ';']);
        // `%` starts a specifier, and `%%` is a percent sign (systemd.unit(5)).
        (is_source && id.replace("%%", "%") == name).then(|| {
            let is_path = setting.starts_with("Load") && source.starts_with('/');
            let is_plain = !source.replace("%%", "").contains('%');
            (is_path && is_plain).then(|| PathBuf::from(source.replace("%%", "%")))
        })
    };
    units.lines().filter_map(source).collect()
}

/// Why a file contains no secret.
fn missing_content(path: &Path) -> Option<String> {
    let is_blank = || fs::read(path).is_ok_and(|text| text.trim_ascii().is_empty());
    let problem = match fs::metadata(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => "does not exist",
        Ok(metadata) if metadata.is_file() && is_blank() => "is empty",
        Ok(_) | Err(_) => return None,
    };
    Some(format!("{} {problem}", path.display()))
}

/// The files next to the configuration, with the times of their last changes.
fn times() -> BTreeMap<PathBuf, Option<SystemTime>> {
    let time = |path: &Path| path.symlink_metadata().and_then(|metadata| metadata.modified()).ok();
    paths_in(SERVICE_CONFIG_DIR).map(|path| (path.clone(), time(&path))).collect()
}

/// The files whose content differs from what systemd has passed to the running service.
pub(super) fn changed(credentials: &[(String, PathBuf)]) -> Vec<&Path> {
    let is_changed =
        |(name, path): &&(String, PathBuf)| fs::read(service_credential(name)).ok() != fs::read(path).ok();
    credentials.iter().filter(is_changed).map(|(_, path)| path.as_path()).collect()
}

/// The state of the service of systemd.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ServiceState {
    /// It is running, or systemd tries to start it.
    Running,
    /// The user has stopped it.
    Stopped,
    /// It has ended with an error, such as an invalid configuration.
    Failed,
}

impl ServiceState {
    pub(super) fn current() -> Self {
        let show = ["show", "--value", "--property=ActiveState", "dynflare.service"];
        let output = Command::new("systemctl").args(show).output().map(|output| output.stdout);
        match output.unwrap_or_default().trim_ascii() {
            b"inactive" | b"deactivating" => Self::Stopped,
            b"failed" => Self::Failed,
            _ => Self::Running,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_files_of_a_credential_in_units() {
        let units = "#LoadCredential=token:/etc/example\nLoadCredential=token:/etc/dynflare/token\n\
                     LoadCredentialEncrypted=token:/etc/credstore/100%%\nLoadCredential=token:%E/token\n\
                     SetCredential=token:/secret\nLoadCredential=other:/etc/dynflare/other\nLoadCredential=\n";
        let path = |path: &str| Some(PathBuf::from(path));
        let expected = [path("/etc/dynflare/token"), path("/etc/credstore/100%"), None, None];
        assert_eq!(credential_sources(units, "token"), expected);
        assert_eq!(credential_sources(units, "missing"), []);
    }
}
