//! Root's list of the files that it has shared with the service, once the web UI is on.
//!
//! A replaced file no longer shows which access the service had, so the list remembers that, in
//! lines such as `read /etc/dynflare/token`. A file only gets on the list through an action of
//! root, which has saved it for the service, shared it, or named it in a new configuration.

use crate::output_file::paths_in;
use crate::privileges::service_secrets::restore::EarlierUser;
use crate::privileges::service_secrets::trust::{safe_file, secrets_of_replaced_config};
use crate::state_dirs::SERVICE_FILE_LIST;
use dynflare_config::{MANAGED_DIR, SERVICE_CONFIG, SERVICE_CONFIG_DIR, ServiceUser};
use dynflare_net::files::atomic_file;
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// Where the list is saved.
pub const SECRET_LIST: &str = "/etc/dynflare/service-secrets";

const HEADING: &str = "# The service gets this access again if you replace one of these files.\n";

/// The permission bit that lets a file's group read it.
const GROUP_CAN_READ: u32 = 0o040;

#[derive(Clone, Copy, Debug, derive_more::Display, PartialEq, Eq)]
pub(super) enum Access {
    #[display("read")]
    Read,
    #[display("write")]
    Write,
}

type AccessList = BTreeMap<PathBuf, Access>;

/// Adds the files that root has shared since the last time, saves the list, and returns it.
pub(super) fn update(user: ServiceUser, earlier: EarlierUser) -> AccessList {
    let saved = fs::read_to_string(SECRET_LIST).ok();
    let mut list = saved.as_deref().map_or_else(first_list, parse);

    list.insert(SERVICE_CONFIG.into(), Access::Write);
    for path in secrets_of_replaced_config(user) {
        list.entry(path).or_insert(Access::Read);
    }
    add_accessible_files(&mut list, user, earlier);
    list.retain(|path, _| can_be_listed(path));

    let text = to_text(&list);
    if saved.as_ref() != Some(&text) {
        // `output_file::write` would delete the staged files of a task that is running.
        atomic_file::replace(Path::new(SECRET_LIST), text.as_bytes()).ok();
    }
    list
}

/// The content of a new list: the secrets that root's commands have saved for the service. Their
/// owners are no guide, because root may already have replaced one.
fn first_list() -> AccessList {
    let installed = fs::read_to_string(SERVICE_FILE_LIST).unwrap_or_default();

    let mut list = AccessList::new();
    for path in installed.lines() {
        let is_secret = path != SECRET_LIST && !path.contains(".backup");
        if is_secret && safe_file(Path::new(path)).is_some() {
            list.insert(path.into(), Access::Write);
        }
    }
    list
}

/// Adds the files that the service owns or can read. Only root can have given it that access,
/// because the service cannot create files in these directories.
fn add_accessible_files(list: &mut AccessList, user: ServiceUser, earlier: EarlierUser) {
    // An import saves its secrets in a subdirectory.
    let mut directories: Vec<PathBuf> = paths_in(SERVICE_CONFIG_DIR).collect();
    directories.retain(|path| path != Path::new(MANAGED_DIR));
    directories.push(SERVICE_CONFIG_DIR.into());

    for path in directories.into_iter().flat_map(paths_in) {
        let Some(metadata) = safe_file(&path) else { continue };
        let is_readable = metadata.gid() == user.group && metadata.mode() & GROUP_CAN_READ != 0;

        // After a restore, the number of the group may have stood for another one on the old
        // machine, so it proves nothing.
        if earlier.owns(&metadata) {
            list.insert(path, Access::Write);
        } else if is_readable && earlier.is_current(user) {
            list.entry(path).or_insert(Access::Read);
        }
    }
}

/// Whether the path fits on a line, and is not hidden like the temporary files of editors and tasks.
fn can_be_listed(path: &Path) -> bool {
    path.to_str().is_some_and(|text| !text.contains('\n') && !text.contains("/."))
}

fn parse(text: &str) -> AccessList {
    let entry = |line: &str| match line.split_once(' ')? {
        ("read", path) => Some((path.into(), Access::Read)),
        ("write", path) => Some((path.into(), Access::Write)),
        _ => None,
    };
    text.lines().filter_map(entry).collect()
}

fn to_text(list: &AccessList) -> String {
    let lines: Vec<String> =
        list.iter().map(|(path, access)| format!("{access} {}\n", path.display())).collect();
    format!("{HEADING}{}", lines.concat())
}
