//! Lets the systemd service change its configuration, which only root can write.
//!
//! The service leaves a list of [`FileEdit`]s in its state directory, and systemd then starts `dynflare service refresh` as
//! root. That command does not trust the list: it only makes the changes that the browser may make.

use super::EditError;
use super::draft::ConfigDraft;
use super::file_edit::FileEdit;
use super::prepared::PreparedEdit;
use crate::generate::SERVICE_CONFIG;
use dynflare_config::SECRETS_WATCHER;
use dynflare_net::atomic_file;
use std::fs;
use std::path::Path;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The request. Root deletes it after saving the changes. `dynflare-secrets.path` also contains this path.
const REQUEST: &str = "/var/lib/dynflare/edit.json";

/// The name that root gives to a request whose changes it has not saved.
const REJECTED: &str = "/var/lib/dynflare/edit-rejected.json";

/// How long the service waits for root.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Whether the draft is saved through root.
pub(crate) fn is_necessary(draft: &ConfigDraft) -> bool {
    draft.check_user().is_err()
        && fs::read_to_string(SECRETS_WATCHER).is_ok_and(|unit| unit.contains(REQUEST))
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

/// Saves the changes that the service has requested, as root. `None` if there is no request.
#[cfg(unix)]
pub(crate) fn answer() -> Option<Result<crate::output_file::WrittenFiles, EditError>> {
    Path::new(REQUEST).symlink_metadata().ok()?;
    let result = save_requested();
    // Neither call follows a link in the place of the request.
    let _answered = if result.is_ok() { fs::remove_file(REQUEST) } else { fs::rename(REQUEST, REJECTED) };
    Some(result)
}

#[cfg(unix)]
fn save_requested() -> Result<crate::output_file::WrittenFiles, EditError> {
    use dynflare_config::{ConfigArguments, Environment, SecretsToRead};
    use rustix::fs::{Mode, OFlags, open};
    use std::io::Read as _;
    /// The maximum size of a request in bytes.
    const MAX_SIZE: u64 = 1024 * 1024;
    /// Each change can create a file.
    const MAX_EDITS: usize = 256;
    let error =
        |cause| EditError::failed("cannot make the change that the service has requested", cause, None);
    // A link could lead to a file that only root may read, and a named pipe could block.
    let file =
        open(REQUEST, OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC, Mode::empty());
    let edits = file.ok().and_then(|file| serde_json::from_reader(fs::File::from(file).take(MAX_SIZE)).ok());
    let edits = edits.filter(|edits: &Vec<FileEdit>| edits.len() <= MAX_EDITS);
    let edits = edits.ok_or_else(|| error("the request is invalid"))?;
    let mut arguments = ConfigArguments::default();
    arguments.set_config(Some(SERVICE_CONFIG.into()));
    let mut draft = ConfigDraft::open(&Environment::default(), &arguments)?;
    if draft.file.get(&["page_password"]).is_none() {
        return Err(error("changes in the browser are turned off"));
    }
    draft.is_for_browser = true;
    edits.iter().try_for_each(|edit| edit.apply(&mut draft))?;
    draft.settings(SecretsToRead::None)?;
    draft.save()
}
