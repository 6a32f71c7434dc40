//! The folders of the service, and who may use them.
//!
//! | folder | the service may | other users may |
//! |---|---|---|
//! | of the binary | run it | run it |
//! | of the configuration | read its files, and change them if the web UI is on | list it |
//! | of the state | change its files | do nothing |
//!
//! Administrators and the system may do everything. No folder inherits rights, because every user
//! can read and create files below `C:\ProgramData`.

use crate::service::windows::at_path;
use dynflare_cli_common::output_file::paths_in;
use dynflare_config::windows_owner::check_owner;
use dynflare_config::{SERVICE_CONFIG_DIR, SERVICE_STATE_DIR};
use dynflare_net::system::windows::access::{AccessInheritance, set_access};
use dynflare_net::system::windows::rights::{READ_AND_EXECUTE, ServiceRights};
use dynflare_net::system::windows::service::{HANDOVER_MARK, PROGRAM};
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

/// Full access for the system and administrators, also to the files (`OI`) and folders (`CI`)
/// below.
const FULL_ACCESS: &str = "(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)";

/// The content of the [`HANDOVER_MARK`].
const HANDOVER_TEXT: &str = "\
    With the web UI, the service can change dynflare.toml. While this file exists, the commands\r\n\
    of administrators therefore start no program that the configuration names.\r\n\
    \r\n\
    To allow that again, run \"dynflare page --off\", check dynflare.toml for changes that are\r\n\
    not yours, and delete this file.\r\n";

/// The folder of the service's binary.
pub(super) fn program_dir() -> &'static Path {
    Path::new(PROGRAM).parent().expect("invariant: the path has a folder")
}

/// Fails if one of the folders, or something in it, belongs to another user.
pub(super) fn check_owners() -> io::Result<()> {
    for folder in [Path::new(SERVICE_CONFIG_DIR), program_dir()] {
        visit(folder, &check_owner)?;
    }
    Ok(())
}

/// Creates the folder of the binary if it is missing, and sets its rights.
pub(super) fn protect_program_dir() -> io::Result<()> {
    let entries = format!("(A;OICI;{READ_AND_EXECUTE:#x};;;BU){}", ServiceRights::Read.entries());
    protect(program_dir(), &entries)
}

/// The same for the folder of the configuration, and the state directory in it.
pub(super) fn protect_config_dir(rights: ServiceRights) -> io::Result<()> {
    // With the list of files, the commands of other users can see that there is a service.
    let grant = |rights: ServiceRights| {
        let entries = format!("(A;;{READ_AND_EXECUTE:#x};;;BU){}", rights.entries());
        protect(Path::new(SERVICE_CONFIG_DIR), &entries)
    };

    // The mark must be out of the service's reach before the service can change anything.
    if rights == ServiceRights::Change {
        if !Path::new(HANDOVER_MARK).exists() {
            grant(ServiceRights::Read)?;
        }
        mark_handover().map_err(at_path(Path::new(HANDOVER_MARK)))?;
    }

    grant(rights)?;
    protect(Path::new(SERVICE_STATE_DIR), &ServiceRights::Change.entries())
}

fn mark_handover() -> io::Result<()> {
    let mark = Path::new(HANDOVER_MARK);
    if mark.exists() {
        check_owner(mark)?;
    } else {
        fs::write(mark, HANDOVER_TEXT)?;
    }
    set_access(mark, "(A;;FA;;;SY)(A;;FA;;;BA)", AccessInheritance::Disabled)
}

fn protect(folder: &Path, entries: &str) -> io::Result<()> {
    match fs::create_dir(folder) {
        Err(error) if error.kind() != ErrorKind::AlreadyExists => {
            return Err(at_path(folder)(error));
        }
        _ => check_owner(folder)?,
    }
    set_access(folder, &format!("{FULL_ACCESS}{entries}"), AccessInheritance::Disabled)
        .map_err(at_path(folder))?;

    // Until now, another user may have been able to create a file. And one that was moved here has
    // kept its rights. The state directory and the mark have their own lists.
    let inherit = |path: &Path| {
        check_owner(path)?;
        set_access(path, "(A;;FA;;;BA)", AccessInheritance::Enabled).map_err(at_path(path))
    };
    for path in paths_in(folder) {
        if path != Path::new(SERVICE_STATE_DIR) && path != Path::new(HANDOVER_MARK) {
            visit(&path, &inherit)?;
        }
    }
    Ok(())
}

/// Calls `action` for a path and everything below it. It must fail for a link. Missing files are
/// skipped, because a running service deletes its temporary ones.
fn visit(path: &Path, action: &dyn Fn(&Path) -> io::Result<()>) -> io::Result<()> {
    match action(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        result => result?,
    }
    paths_in(path).try_for_each(|inner| visit(&inner, action))
}
