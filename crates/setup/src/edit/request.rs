//! Lets the systemd service change its configuration, which only root can write.
//!
//! The service leaves a list of [changes](super::file_edit::FileEdit) in its state directory, and systemd then starts `dynflare service refresh` as
//! root. That command does not trust the list: it only makes the changes that the browser may make.

use super::EditError;
use super::draft::ConfigDraft;
use super::prepared::PreparedEdit;
use crate::generate::SERVICE_CONFIG;
use dynflare_config::SECRETS_WATCHER;
use dynflare_net::atomic_file;
use std::fs;
use std::path::Path;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The request. Root deletes it after saving the changes. `dynflare-secrets.path` also contains this path.
pub(crate) const REQUEST: &str = "/var/lib/dynflare/edit.json";

/// The name that root gives to a request whose changes it has not saved.
pub(crate) const REJECTED: &str = "/var/lib/dynflare/edit-rejected.json";

/// How long the service waits for root.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Whether the draft is saved through root.
pub(crate) fn is_necessary(draft: &ConfigDraft) -> bool {
    draft.check_user().is_err()
        && fs::read_to_string(SECRETS_WATCHER).is_ok_and(|unit| unit.contains(REQUEST))
}

/// Keeps root from saving the changes of a task that was cancelled and undone.
struct RequestWithdrawal;

impl Drop for RequestWithdrawal {
    fn drop(&mut self) {
        fs::remove_file(REQUEST).ok();
    }
}

/// Asks root to save the changes, and waits for the result.
pub(crate) async fn send(edit: &PreparedEdit) -> Result<(), EditError> {
    let error = |cause: &str| {
        let hint = "`sudo dynflare service logs` may show the reason";
        EditError::failed(&format!("cannot change {SERVICE_CONFIG}"), cause, Some(hint))
    };
    let request = serde_json::to_vec(&edit.edits).expect("invariant: the changes only contain texts");
    fs::remove_file(REJECTED).ok();
    atomic_file::replace(Path::new(REQUEST), &request).map_err(|reason| error(&reason.to_string()))?;
    let _withdrawal = RequestWithdrawal;
    let end = Instant::now() + TIMEOUT;
    while Path::new(REQUEST).exists() && Instant::now() < end {
        sleep(Duration::from_millis(50)).await;
    }
    match (fs::remove_file(REQUEST), fs::remove_file(REJECTED)) {
        (Ok(()), _) => Err(error("dynflare-secrets.service has not started")),
        (_, Ok(())) => Err(error("dynflare-secrets.service has rejected the change")),
        (Err(_), Err(_)) => Ok(()),
    }
}
