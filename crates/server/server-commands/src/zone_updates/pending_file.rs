//! Saves the updates that are not written yet, so that they continue after a restart or crash.
//!
//! The file is replaced atomically before the provider is called. An update that is reported to a
//! client as accepted is therefore either written or in this file. It also contains the updates
//! with unsettled writes. A file that cannot be read, or that a newer version of Dynflare has
//! written, is never changed. Pending updates are then lost when the process ends, and clients
//! repeat them.

use crate::zone_updates::unsettled::UnsettledWrites;
use crate::zone_updates::zone_round::OpenUpdate;
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_ddns_server::database::RequestedUpdate;
use dynflare_ddns_server::update::handler::UpdateAccountIdentity;
use dynflare_net::error::os_error_text;
use dynflare_net::files::atomic_file::{open_regular, read_at_most, replace};
use serde::{Deserialize, Serialize};
use std::io::{self, ErrorKind};
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

#[cfg(test)]
mod tests;

const VERSION: u32 = 1;

/// The largest file that is read, in bytes: enough for several hundred thousand updates.
const MAX_SIZE: u64 = 16 * 1024 * 1024;

/// The file with the saved updates.
pub(super) struct PendingUpdatesFile {
    path: PathBuf,
    written: Vec<OpenUpdate>,
    /// Whether the file contains other data that must not be lost.
    is_protected: bool,
}

/// Why the file cannot be used.
enum PendingFileError {
    /// It was written by a newer version.
    Newer,
    /// The system reported this error.
    Unreadable(io::Error),
    Invalid(String),
}

#[derive(Serialize, Deserialize)]
struct StoredUpdates {
    version: u32,
    wishes: Vec<StoredUpdate>,
}

#[derive(Serialize, Deserialize)]
struct StoredUpdate {
    name: String,
    #[serde(rename = "type")]
    rtype: String,
    /// `None` if the record is to be deleted.
    #[serde(skip_serializing_if = "Option::is_none")]
    address: Option<IpAddr>,
    account: Arc<str>,
    credentials: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    unsettled: Option<UnsettledWrites>,
}

impl PendingUpdatesFile {
    /// Loads the saved updates. An invalid file is renamed. The error is a sentence for the log.
    pub(super) fn open(folder: &Path) -> (Self, Result<Vec<OpenUpdate>, String>) {
        let path = folder.join("wishes.json");
        let result = read(&path);
        let mut is_protected = result.is_err();

        let shown = path.display();
        let updates = result.map_err(|error| match error {
            PendingFileError::Newer => format!(
                "{shown} was written by a newer version of Dynflare; until you install that \
                 version or move the file away, pending updates are not saved"
            ),
            PendingFileError::Unreadable(error) => format!(
                "cannot read {shown}: {}; pending updates are not saved until you correct this and \
                 restart the server",
                os_error_text(&error)
            ),
            PendingFileError::Invalid(reason) => {
                let backup = path.with_file_name("wishes.json.bad");
                let renamed = std::fs::rename(&path, &backup);
                is_protected = renamed.is_err();
                let moved = match renamed {
                    Ok(()) => format!("it was renamed to {}", backup.display()),
                    Err(error) => format!("and it cannot be renamed: {error}"),
                };
                format!("invalid state file {shown} ({reason}); {moved}")
            }
        });

        (Self { path, written: updates.clone().unwrap_or_default(), is_protected }, updates)
    }

    /// Saves the pending updates if they have changed. Blocks until they are on the disk.
    pub(super) fn write(&mut self, updates: Vec<OpenUpdate>) -> Result<(), String> {
        if self.is_protected || updates == self.written {
            return Ok(());
        }

        let line = |OpenUpdate { request, unsettled }: &OpenUpdate| StoredUpdate {
            name: request.key.name.to_string(),
            rtype: request.key.rtype.to_string(),
            address: request.address,
            account: Arc::clone(&request.identity.account),
            credentials: request.identity.credentials,
            unsettled: unsettled.clone(),
        };
        let stored = StoredUpdates { version: VERSION, wishes: updates.iter().map(line).collect() };
        let mut bytes = serde_json::to_vec(&stored)
            .expect("invariant: strings and numbers can always be serialized");
        bytes.push(b'\n');

        replace(&self.path, &bytes)
            .map_err(|error| format!("cannot write {}: {error}", self.path.display()))?;
        self.written = updates;
        Ok(())
    }
}

/// The version alone, to distinguish a file of a newer version from an invalid one.
#[derive(Deserialize)]
struct StoredVersion {
    version: u64,
}

impl From<String> for PendingFileError {
    fn from(reason: String) -> Self {
        Self::Invalid(reason)
    }
}

fn read(path: &Path) -> Result<Vec<OpenUpdate>, PendingFileError> {
    let bytes = match open_regular(path).and_then(|file| read_at_most(file, MAX_SIZE + 1)) {
        Ok(bytes) if bytes.len() as u64 > MAX_SIZE => {
            return Err(format!("larger than {MAX_SIZE} bytes").into());
        }
        Ok(bytes) => bytes,
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            return Ok(Vec::new());
        }
        Err(error) => return Err(PendingFileError::Unreadable(error)),
    };

    let StoredVersion { version } =
        serde_json::from_slice(&bytes).map_err(|error| error.to_string())?;
    if version > u64::from(VERSION) {
        return Err(PendingFileError::Newer);
    }

    let stored: StoredUpdates =
        serde_json::from_slice(&bytes).map_err(|error| error.to_string())?;
    let parse_update = |line: StoredUpdate| {
        let name =
            DomainName::parse(&line.name).map_err(|error| format!("{:?}: {error}", line.name))?;
        let rtype: RecordType = line
            .rtype
            .parse()
            .map_err(|_| format!("{:?} is not a valid record type", line.rtype))?;
        let identity =
            UpdateAccountIdentity { account: line.account, credentials: line.credentials };
        let request =
            RequestedUpdate { key: RrSetKey { name, rtype }, address: line.address, identity };
        Ok(OpenUpdate { request, unsettled: line.unsettled })
    };
    stored.wishes.into_iter().map(parse_update).collect()
}
