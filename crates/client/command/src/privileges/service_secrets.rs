//! Gives the service its access again after root has replaced its files, or has restored them from
//! another machine.
//!
//! Root only touches files that it has chosen itself, and follows no link. Without the page, those
//! are the files that the configuration names. With the page, the service could name any file, so
//! root keeps a list instead. A configuration that root has replaced adds its secrets to that list.

use crate::output_file::paths_in;
use crate::privileges::service_access::share;
use crate::state_dirs::SERVICE_FILE_LIST;
use dynflare_config::{
    self as config, Installation, MANAGED_DIR, SERVICE_CONFIG, SERVICE_CONFIG_DIR, ServiceControl,
    ServiceUser,
};
use dynflare_net::atomic_file;
use dynflare_net::file_versions::file_version;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::os::unix::fs::{MetadataExt, lchown};
use std::path::{Path, PathBuf};

/// The list of the files that root has shared with the service, once the page is on.
pub const SECRET_LIST: &str = "/etc/dynflare/service-secrets";

const HEADING: &str = "# The service gets this access again if you replace one of these files.\n";

#[derive(Clone, Copy, Debug, derive_more::Display, PartialEq, Eq)]
enum Access {
    #[display("read")]
    Read,
    #[display("write")]
    Write,
}

/// Corrects owners and permissions. The service reports the files that it still cannot use.
pub fn repair() {
    let Some(user) = Installation::current().service_user else { return };
    if !config::is_handed_over() {
        return share_named_files(user);
    }

    // On a new machine, the files can have the numbers that the user had on the old one.
    let managed = Path::new(MANAGED_DIR);
    let earlier = match managed.symlink_metadata() {
        Ok(metadata) if metadata.uid() != 0 => {
            ServiceUser { id: metadata.uid(), group: metadata.gid() }
        }
        _ => user,
    };

    let config = Path::new(SERVICE_CONFIG);
    let version = file_version(config);
    for (path, access) in update_list(user, earlier) {
        let Some(metadata) = plain_file(&path) else { continue };
        // Root may be replacing the configuration right now. It must stay root's until the next
        // repair has added its secrets to the list.
        let is_unread = path == config && (metadata.len() == 0 || file_version(config) != version);
        if access == Access::Write && !is_unread {
            give(user, &path, &metadata);
        } else if earlier != user && metadata.gid() == earlier.group {
            lchown(&path, None, Some(user.group)).ok();
        }
        share(user, [&path]);
    }

    if !user.owns(managed) && atomic_file::make_directory(managed).is_ok() {
        give_directory(user, managed);
    }
}

fn share_named_files(user: ServiceUser) {
    let path = Path::new(SERVICE_CONFIG);
    let text = config::read_config_text(path).unwrap_or_default();

    // The page may have been turned on in the meantime.
    if !config::is_handed_over() {
        let mut files = config::secret_files(path, &text);
        files.insert(path.to_owned());
        share(user, files.iter().filter(|file| plain_file(file).is_some()));
    }
}

/// Adds the files to the list that the service can use now, and returns it. Only root can have
/// given it that access.
fn update_list(user: ServiceUser, earlier: ServiceUser) -> BTreeMap<PathBuf, Access> {
    let saved = fs::read_to_string(SECRET_LIST).ok();
    let mut list = saved.as_deref().map_or_else(installed_files, parse_list);
    list.insert(SERVICE_CONFIG.into(), Access::Write);
    for path in secrets_of_replaced_config(user) {
        list.entry(path).or_insert(Access::Read);
    }

    // An import has a directory for its secrets.
    let directories = paths_in(SERVICE_CONFIG_DIR).filter(|path| path != Path::new(MANAGED_DIR));
    for path in directories.chain([SERVICE_CONFIG_DIR.into()]).flat_map(paths_in) {
        let Some(metadata) = plain_file(&path) else { continue };
        if metadata.uid() == earlier.id {
            list.insert(path, Access::Write);
        } else if earlier == user && metadata.gid() == user.group && metadata.mode() & 0o040 != 0 {
            list.entry(path).or_insert(Access::Read);
        }
    }

    // Editors and tasks have hidden temporary files.
    list.retain(|path, _| {
        path.to_str().is_some_and(|text| !text.contains('\n') && !text.contains("/."))
    });
    let lines: Vec<String> =
        list.iter().map(|(path, access)| format!("{access} {}\n", path.display())).collect();
    let text = format!("{HEADING}{}", lines.concat());
    if saved.as_ref() != Some(&text) {
        // The staged files of `output_file` would delete those of a task that is running.
        atomic_file::replace(Path::new(SECRET_LIST), text.as_bytes()).ok();
    }
    list
}

/// The secrets that the configuration names, also missing ones, if root has just replaced it.
/// A copy by root also makes the service's text look like root's own, so these are only files
/// directly in the directory, and none of the server.
fn secrets_of_replaced_config(user: ServiceUser) -> Vec<PathBuf> {
    let config = Path::new(SERVICE_CONFIG);
    // After a restore, the directory has another owner.
    let is_replaced = user.owns(Path::new(MANAGED_DIR))
        && plain_file(config).is_some_and(|metadata| metadata.uid() == 0)
        && ServiceControl::of_user(user, config) == ServiceControl::None;
    if !is_replaced {
        return Vec::new();
    }

    let of_server = files_of_server();
    let is_shareable = |path: &PathBuf| {
        let is_plain_or_missing = plain_file(path).is_some() || path.symlink_metadata().is_err();
        path.parent() == Some(Path::new(SERVICE_CONFIG_DIR))
            && is_plain_or_missing
            && !of_server.contains(path)
    };
    let text = config::read_config_text(config).unwrap_or_default();
    config::secret_files(config, &text).into_iter().filter(is_shareable).collect()
}

/// The files next to the configuration that belong to `dynflare serve`: its configurations, the
/// files that they name, those of its group, and those with the names from the guide.
pub fn files_of_server() -> BTreeSet<PathBuf> {
    let directory = Path::new(SERVICE_CONFIG_DIR);
    let group = ServiceUser::find("dynflare-serve").map(|user| user.group);

    let mut files = BTreeSet::from(["echo.key", "serve.toml"].map(|name| directory.join(name)));
    for path in paths_in(SERVICE_CONFIG_DIR) {
        let Some(metadata) = path.metadata().ok().filter(Metadata::is_file) else { continue };
        if Some(metadata.gid()) == group {
            files.insert(path.clone());
        }
        if !path.to_string_lossy().contains(".toml") {
            continue;
        }

        let text = config::read_config_text(&path).unwrap_or_default();
        let Some(named) = config::server_files(&path, &text) else { continue };
        files.extend(named);
        // The secrets of the server's accounts. Those in the service's configuration and its copies
        // are shared.
        if !path.to_string_lossy().starts_with(SERVICE_CONFIG) {
            files.extend(config::secret_files(&path, &text));
            files.insert(path);
        }
    }
    files
}

fn parse_list(text: &str) -> BTreeMap<PathBuf, Access> {
    let entry = |line: &str| match line.split_once(' ')? {
        ("read", path) => Some((path.into(), Access::Read)),
        ("write", path) => Some((path.into(), Access::Write)),
        _ => None,
    };
    text.lines().filter_map(entry).collect()
}

/// The secrets that root's commands have saved for the service. Root may have replaced one before
/// there was a list.
fn installed_files() -> BTreeMap<PathBuf, Access> {
    let text = fs::read_to_string(SERVICE_FILE_LIST).unwrap_or_default();
    let paths = text
        .lines()
        .filter(|line| *line != SECRET_LIST && !line.contains(".backup"))
        .map(PathBuf::from);
    paths.filter(|path| plain_file(path).is_some()).map(|path| (path, Access::Write)).collect()
}

/// The metadata of a regular file with one name, in a part of the configuration's directory that
/// only root can change.
fn plain_file(path: &Path) -> Option<Metadata> {
    let relative = path.strip_prefix(SERVICE_CONFIG_DIR).ok()?;
    let directory = Path::new(SERVICE_CONFIG_DIR).canonicalize().ok()?;
    let real = path.canonicalize().ok()?;
    if path.starts_with(MANAGED_DIR) || real != directory.join(relative) {
        return None;
    }

    let is_of_root = |parent: &Path| parent.metadata().is_ok_and(|found| found.uid() == 0);
    let mut parents = real.ancestors().skip(1).take_while(|parent| parent.starts_with(&directory));
    if !parents.all(is_of_root) || ServiceControl::of(path) == ServiceControl::Target {
        return None;
    }
    path.symlink_metadata().ok().filter(has_one_name)
}

fn has_one_name(metadata: &Metadata) -> bool {
    metadata.is_file() && metadata.nlink() == 1
}

/// A file that the user has already stays untouched, because the daemon reloads after each change.
fn give(user: ServiceUser, path: &Path, metadata: &Metadata) {
    if metadata.uid() != user.id {
        lchown(path, Some(user.id), Some(user.group)).ok();
    }
}

/// The directory changes last, so the user cannot replace its files in the meantime.
fn give_directory(user: ServiceUser, directory: &Path) {
    for path in paths_in(directory) {
        if let Some(metadata) = path.symlink_metadata().ok().filter(has_one_name) {
            give(user, &path, &metadata);
        }
    }
    lchown(directory, Some(user.id), Some(user.group)).ok();
}
