//! Adapts the service to the changes that the setup or a task makes to its configuration.

use crate::service::windows::created_files::adopt;
use crate::service::windows::folders;
use crate::service::windows::has_scheduled_task;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::output_file::WrittenFiles;
use dynflare_config::{ConfigEditor, Settings, is_root};
use dynflare_edit::EditError;
use dynflare_edit::draft::ConfigDraft;
use dynflare_net::error::os_error_text;
use dynflare_net::system::windows::rights::ServiceRights;
use dynflare_net::system::windows::service::{self, PROGRAM};
use itertools::Itertools as _;
use std::net::SocketAddr;

/// Protects the folder of the service before the setup saves a secret in it.
pub fn prepare_config_dir(draft: &ConfigDraft) -> Result<(), EditError> {
    // The task could no longer read its configuration. The installation refuses this later.
    if !draft.is_of_service() || has_scheduled_task() {
        return Ok(());
    }

    folders::protect_config_dir(ServiceRights::for_config(has_page(&draft.file))).map_err(|error| {
        EditError::failed("cannot save the configuration", &os_error_text(&error), None)
    })
}

/// Tells the service about the files of a task. Returns a note if the user must do something.
pub fn apply_saved_config(
    draft: &ConfigDraft,
    written: &WrittenFiles,
    output: &Output,
) -> Option<String> {
    if !service::is_installed() {
        let note = "to keep your hostnames up to date, run `sudo dynflare service install`";
        return draft.is_new().then(|| note.to_owned());
    }
    if !draft.is_of_service() || !is_root() {
        return None;
    }
    adopt(written, output);

    let previous = ConfigEditor::parse(&draft.previous_text()).unwrap_or_default();
    let is_page_switched = has_page(&previous) != has_page(&draft.file);
    if is_page_switched
        && let Err(error) =
            folders::protect_config_dir(ServiceRights::for_config(has_page(&draft.file)))
    {
        let cause = os_error_text(&error);
        return Some(format!("{cause}; then run `sudo dynflare service install`"));
    }

    if !service::is_running() {
        let note = "the service is not running; start it with `sudo dynflare service install`";
        return Some(note.to_owned());
    }

    let listen = |file: &ConfigEditor| file.get(&["listen"]).map(ToString::to_string);
    if !is_page_switched && listen(&previous) == listen(&draft.file) {
        return None;
    }
    let settings = draft.settings_without_secrets().ok()?;
    firewall_note(&settings)
}

/// Whether the browser can change this configuration.
pub(super) fn has_page(file: &ConfigEditor) -> bool {
    file.get(&["page_password"]).is_some()
}

/// How to open the firewall, if the web UI is meant for other machines. Windows blocks the port of
/// a service without asking.
pub(super) fn firewall_note(settings: &Settings) -> Option<String> {
    let mut addresses = settings.page_addresses();
    addresses.retain(|address| !address.ip().to_canonical().is_loopback());
    if addresses.is_empty() {
        return None;
    }

    let ports = addresses.iter().map(SocketAddr::port).unique().join(",");
    Some(format!(
        "to open the web UI from other devices in your local network, allow it in the firewall: \
         `netsh advfirewall firewall add rule name=Dynflare dir=in action=allow protocol=TCP \
         localport=\"{ports}\" remoteip=localsubnet program=\"{PROGRAM}\"`"
    ))
}

/// Does nothing: every account may listen on every port.
pub fn check_page_is_possible(_: &ConfigDraft) -> Result<(), EditError> {
    Ok(())
}

/// Does nothing, because [`apply_saved_config`] has already changed the rights.
pub fn let_page_save(_: &ConfigDraft) -> Result<(), EditError> {
    Ok(())
}

/// Always false: only a systemd unit can be extended.
pub fn has_additions() -> bool {
    false
}
