//! Stores certificates and the ACME state in a separate directory: `certificate.pem` (key and chain
//! in one file, so that they always match) and `acme.json` (accounts, the pending order and
//! failures).
//!
//! Both files are replaced atomically and can only be read by their owner. An invalid `acme.json`
//! is renamed to `acme.json.bad`. This only loses the account, which is created again without cost.
//! A file of a newer version of Dynflare is never changed: the stored certificate stays in use, but
//! none can be ordered.

use crate::acme::certificate::AcmeCertificate;
use crate::acme::schedule::AcmeFailures;
use dynflare_core::Timestamp;
use dynflare_net::files::atomic_file;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The current version of the file format.
const VERSION: u32 = 1;

/// The directory and the loaded state.
pub(super) struct AcmeStore {
    folder: PathBuf,
    pub(super) state: StoredAcmeState,
    is_newer: bool,
}

/// The version alone, to distinguish a file of a newer version from an invalid one.
#[derive(Deserialize)]
struct StoredVersion {
    version: u64,
}

/// The content of `acme.json`.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct StoredAcmeState {
    version: u32,
    /// The accounts, by the URL of the directory.
    #[serde(default)]
    pub(super) accounts: BTreeMap<String, StoredAcmeAccount>,
    pub(super) order: Option<StoredOrder>,
    /// The directory URL of the authority that issued `certificate.pem`.
    pub(super) issued_by: Option<String>,
    /// The earliest renewal.
    #[serde(default)]
    pub(super) rest_until: Timestamp,
    #[serde(default)]
    pub(super) failures: AcmeFailures,
    /// The number of refused attempts since the last success. It selects the challenge type.
    #[serde(default)]
    pub(super) turn: u32,
}

/// An account. The credentials contain its private key.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct StoredAcmeAccount {
    pub(super) credentials: serde_json::Value,
    pub(super) contact: Vec<String>,
}

/// An order that is not finished.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct StoredOrder {
    pub(super) directory: String,
    pub(super) subjects: Vec<String>,
    pub(super) url: String,
    /// The private key for the certificate, in PEM.
    pub(super) key: String,
}

impl AcmeStore {
    /// Loads the state and creates the directory if it is missing. The second value describes a
    /// state file that cannot be used.
    pub(super) fn open(folder: &Path) -> io::Result<(Self, Option<String>)> {
        atomic_file::make_directory(folder)?;
        let path = folder.join("acme.json");
        let mut store =
            Self { folder: folder.to_owned(), state: StoredAcmeState::default(), is_newer: false };
        let bytes = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok((store, None)),
            bytes => bytes?,
        };

        store.is_newer = serde_json::from_slice(&bytes)
            .is_ok_and(|StoredVersion { version }| version > u64::from(VERSION));
        let mut warning = store.version_error();
        match serde_json::from_slice(&bytes) {
            // Also for a newer file: the parts that this version understands show whether the
            // certificate matches the settings.
            Ok(state) => store.state = state,
            Err(_) if store.is_newer => {}
            Err(_) => {
                fs::rename(&path, folder.join("acme.json.bad"))?;
                warning = Some(format!("{0} is invalid; it was moved to {0}.bad", path.display()));
            }
        }
        Ok((store, warning))
    }

    /// Why no certificate can be ordered, if the state was written by a newer version.
    pub(super) fn version_error(&self) -> Option<String> {
        self.is_newer.then(|| {
            format!(
                "{} was written by a newer version of Dynflare; to order certificates, install \
                 that version, or move the file away",
                self.folder.join("acme.json").display()
            )
        })
    }

    /// The stored certificate, or the reason why it cannot be used.
    pub(super) fn certificate(&self) -> Result<Option<AcmeCertificate>, String> {
        let path = self.certificate_path();
        match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(format!("cannot read {}: {error}", path.display())),
            Ok(pem) => {
                let certificate = AcmeCertificate::parse(&pem).map(Some);
                certificate.map_err(|reason| format!("cannot use {}: {reason}", path.display()))
            }
        }
    }

    /// Stores the certificate, then the state.
    pub(super) async fn save_certificate(&self, pem: String) -> Result<(), String> {
        write(self.certificate_path(), pem.into_bytes()).await?;
        self.save().await
    }

    /// Stores the state, unless the file was written by a newer version.
    pub(super) async fn save(&self) -> Result<(), String> {
        if self.is_newer {
            return Ok(());
        }
        let state = StoredAcmeState { version: VERSION, ..self.state.clone() };
        let bytes = serde_json::to_vec_pretty(&state).map_err(|error| error.to_string())?;
        write(self.folder.join("acme.json"), bytes).await
    }

    /// Acquires the lock for orders. `None` if another process has it.
    pub(super) fn lock(&self) -> io::Result<Option<File>> {
        let file = atomic_file::open_lock(&self.folder.join("acme.lock"))?;
        Ok(file.try_lock().is_ok().then_some(file))
    }

    /// Loads the state again, because another process may have changed it.
    pub(super) fn reload(&mut self) {
        if let Ok((store, _)) = Self::open(&self.folder) {
            *self = store;
        }
    }

    fn certificate_path(&self) -> PathBuf {
        self.folder.join("certificate.pem")
    }
}

/// Writes a file without blocking the runtime, because disks can be slow.
async fn write(path: PathBuf, bytes: Vec<u8>) -> Result<(), String> {
    let path_text = path.display().to_string();
    let result = tokio::task::spawn_blocking(move || atomic_file::replace(&path, &bytes)).await;
    let result = result.unwrap_or_else(|join_error| Err(io::Error::other(join_error)));
    result.map_err(|error| format!("cannot write {path_text}: {error}"))
}

impl StoredAcmeState {
    /// The earliest renewal. A time too far in the future comes from a wrong clock and is ignored.
    pub(super) fn earliest_allowed_renewal(&self, now: SystemTime) -> SystemTime {
        let until = UNIX_EPOCH.checked_add(Duration::from_secs(self.rest_until.as_secs()));
        until.filter(|until| *until <= now + Duration::from_hours(24)).unwrap_or(UNIX_EPOCH)
    }
}
