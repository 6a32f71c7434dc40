//! Saves the changes that the service [asks root for](crate::edit::request).

use super::configuration::service_arguments;
use super::files::CreatedFiles;
use super::init_system::InitSystem;
use crate::edit::EditError;
use crate::edit::draft::ConfigDraft;
use crate::edit::file_edit::FileEdit;
use crate::edit::request::{REJECTED, REQUEST};
use crate::output_file::WrittenFiles;
use dynflare_command::output::Output;
use dynflare_config::{Environment, SecretsToRead};
use rustix::fs::{Mode, OFlags, open};
use std::fs;
use std::io::Read as _;
use std::time::Duration;

/// The maximum size of a request in bytes.
const MAX_SIZE: u64 = 1024 * 1024;

/// Each change can create a file.
const MAX_EDITS: usize = 256;

/// How long the service may need to show the result of a change in the browser, before it is restarted.
const RESPONSE_TIME: Duration = Duration::from_secs(1);

/// Answers the request, if there is one. Neither its removal nor its renaming follows a link in its place.
pub(super) fn answer(init_system: &InitSystem, output: &Output) {
    if fs::symlink_metadata(REQUEST).is_err() {
        return;
    }
    match save() {
        Ok(written) => {
            fs::remove_file(REQUEST).ok();
            // Without the list, `service uninstall --purge` keeps the new files and names them.
            CreatedFiles::load(init_system).and_then(|mut created| created.adopt(&written)).ok();
            output.line("saved a change that was made in the browser");
            std::thread::sleep(RESPONSE_TIME);
        }
        Err(error) => {
            fs::rename(REQUEST, REJECTED).ok();
            output.error(&error.text());
        }
    }
}

fn save() -> Result<WrittenFiles, EditError> {
    let error =
        |cause| EditError::failed("cannot make the change that the service has requested", cause, None);
    // A link could lead to a file that only root may read, and a named pipe could block.
    let file =
        open(REQUEST, OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC, Mode::empty());
    let edits = file.ok().and_then(|file| serde_json::from_reader(fs::File::from(file).take(MAX_SIZE)).ok());
    let edits = edits.filter(|edits: &Vec<FileEdit>| edits.len() <= MAX_EDITS);
    let edits = edits.ok_or_else(|| error("the request is invalid"))?;
    let mut draft = ConfigDraft::open(&Environment::default(), &service_arguments())?;
    if draft.file.get(&["page_password"]).is_none() {
        return Err(error("changes in the browser are turned off"));
    }
    draft.is_for_browser = true;
    edits.iter().try_for_each(|edit| edit.apply(&mut draft))?;
    draft.settings(SecretsToRead::None)?;
    draft.save()
}
