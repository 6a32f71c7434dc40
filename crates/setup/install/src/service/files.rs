//! The files that `dynflare service install` creates. A list of them makes it possible to delete
//! exactly these files.

use crate::service::daemon::wait_until;
use crate::service::init_system::InitSystem;
use dynflare_cli_common::output_file::{self, FileError, FileToWrite, WrittenFiles, paths_in};
use dynflare_cli_common::privileges::service_access::can_share;
use dynflare_cli_common::privileges::service_secrets::{SECRET_LIST, files_of_server};
use dynflare_cli_common::state_dirs::SERVICE_FILE_LIST;
use dynflare_config::{
    Installation, MANAGED_DIR, SERVICE_CONFIG, SERVICE_CONFIG_DIR, SERVICE_STATE_DIR,
};
use dynflare_engine::state_file;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How long to wait for the lock. Every user can lock a directory, but must not block the
/// installation.
const LOCK_TIMEOUT: Duration = Duration::from_secs(30);

/// How long a repair or a deletion may take. Any user can hold their lock.
const REPAIR_TIMEOUT: Duration = Duration::from_secs(5);

/// Waits until no other process changes the service. The lock ends with the returned file.
pub(super) fn lock() -> Option<fs::File> {
    // The directory of the configuration does not exist before the first installation.
    lock_directory(Path::new(SERVICE_CONFIG_DIR).parent()?, LOCK_TIMEOUT)
}

/// Keeps `service repair` from creating files while they are deleted. It cannot wait for [`lock`],
/// because it is a part of each start of the service.
pub(super) fn lock_for_repair() -> Option<fs::File> {
    lock_directory(Path::new(SERVICE_CONFIG_DIR), REPAIR_TIMEOUT)
}

fn lock_directory(path: &Path, timeout: Duration) -> Option<fs::File> {
    let directory = fs::File::open(path).ok()?;
    wait_until(timeout, || directory.try_lock().is_ok());
    Some(directory)
}

/// The private files next to the configuration that another group than the service's can read. A
/// backup from another machine has the group IDs of that one. The files of `dynflare serve` need
/// their group.
pub(super) fn secrets_of_other_groups() -> impl Iterator<Item = PathBuf> {
    let user = Installation::current().service_user;
    // A hard link can be another name of a file of the system, whose group must stay.
    let is_for_group = |metadata: fs::Metadata| {
        metadata.is_file() && metadata.nlink() == 1 && metadata.mode() & 0o044 == 0o040
    };
    let of_server = files_of_server();
    paths_in(SERVICE_CONFIG_DIR)
        .filter(|path| !of_server.contains(path))
        .filter(move |path| {
            path.symlink_metadata().is_ok_and(is_for_group) && !can_share(path, user)
        })
        .sorted()
}

/// What the installation has created: files and directories, and those that the running service
/// creates.
pub(super) struct CreatedFiles {
    paths: BTreeSet<PathBuf>,
    /// The directories of the service's state, which can contain anything.
    state_dirs: &'static [&'static str],
}

impl CreatedFiles {
    /// Reads the list. Without one, nothing was created.
    pub(super) fn load(init_system: &InitSystem) -> io::Result<Self> {
        let text = match fs::read_to_string(SERVICE_FILE_LIST) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
            result => result?,
        };
        let mut paths: BTreeSet<_> =
            text.lines().filter(|line| line.starts_with('/')).map(PathBuf::from).collect();

        // A configuration that stays needs the secrets that the page has saved.
        if paths.contains(Path::new(SERVICE_CONFIG)) {
            paths.extend([MANAGED_DIR.into(), SECRET_LIST.into()]);
        }
        Ok(Self { paths, state_dirs: init_system.state_dirs })
    }

    pub(super) fn contains(&self, path: &Path) -> bool {
        self.paths.contains(path)
    }

    /// Adds missing files to the list before they are created, so that a failure leaves nothing
    /// unknown.
    pub(super) fn announce<'p>(
        &mut self,
        paths: impl IntoIterator<Item = &'p Path>,
    ) -> io::Result<()> {
        let directory = Path::new(SERVICE_CONFIG_DIR);
        // A command that continues as the service's user has already created an empty state
        // directory.
        let is_empty_state =
            |path: &Path| path == Path::new(SERVICE_STATE_DIR) && !state_file::exists(path);
        let is_missing = |path: &&Path| path.symlink_metadata().is_err() || is_empty_state(path);
        let missing: Vec<&Path> = paths.into_iter().filter(is_missing).collect();
        if missing.is_empty() {
            return Ok(());
        }

        self.paths.extend(missing.into_iter().map(Path::to_owned));
        if is_missing(&directory) {
            self.paths.insert(directory.to_owned());
        }
        self.save()
    }

    /// Announces a file, and creates its directory if necessary.
    pub(super) fn prepare(&mut self, path: &Path) -> io::Result<()> {
        self.announce(path.ancestors())?;
        make_directory(path)
    }

    /// Adds the files that the setup has written next to the configuration of the service. What the
    /// user has created stays unknown, and so do its copies.
    pub(super) fn adopt(&mut self, written: &WrittenFiles) -> io::Result<()> {
        let directory = Path::new(SERVICE_CONFIG_DIR);
        let backups = written
            .backups
            .iter()
            .filter(|(path, _)| self.contains(path))
            .map(|(_, backup)| backup);
        let files = backups.chain(&written.new_files).filter(|path| path.starts_with(directory));
        let files: Vec<PathBuf> = files.cloned().collect();
        if files.is_empty() {
            return Ok(());
        }

        self.paths.extend(files);
        if !self.has_unknown_files(directory) {
            self.paths.insert(directory.to_owned());
        }
        self.save()
    }

    /// Whether a directory contains files that are not in the list.
    fn has_unknown_files(&self, directory: &Path) -> bool {
        paths_in(directory)
            .any(|path| path != Path::new(SERVICE_FILE_LIST) && !self.contains(&path))
    }

    fn save(&self) -> io::Result<()> {
        let lines = self.paths.iter().map(|path| format!("{}\n", path.display())).join("");
        let text = format!(
            "# Created by `dynflare service install`. `dynflare service uninstall` deletes these \
             files, and keeps configuration and state unless `--purge` is set.\n{lines}"
        );
        make_directory(Path::new(SERVICE_FILE_LIST))?;
        output_file::write(&[FileToWrite::installed(SERVICE_FILE_LIST, text, 0o644)])
            .map(drop)
            .map_err(|failure| failure.error)
    }

    /// Whether a path belongs to the configuration or the state, which are only deleted on request.
    fn is_data(&self, path: &Path) -> bool {
        path.starts_with(SERVICE_CONFIG_DIR) || self.is_state(path)
    }

    /// Whether the service can create files in this directory.
    fn is_state(&self, path: &Path) -> bool {
        self.state_dirs.iter().chain([&MANAGED_DIR]).any(|directory| path == Path::new(directory))
    }

    /// What to delete, with or without configuration and state. Files come before their
    /// directories.
    pub(super) fn unneeded(&self, purge: bool) -> Vec<PathBuf> {
        // A configuration that stays needs its secrets.
        let keeps_config =
            Path::new(SERVICE_CONFIG).exists() && !self.contains(Path::new(SERVICE_CONFIG));

        let mut unneeded = Vec::new();
        for path in self.paths.iter().rev() {
            let is_requested = purge || !self.is_data(path);
            let is_still_used = keeps_config && path.starts_with(SERVICE_CONFIG_DIR);
            if is_requested
                && path.symlink_metadata().is_ok()
                && !is_still_used
                && !self.has_user_files(path)
            {
                unneeded.push(path.clone());
            }
        }
        unneeded
    }

    /// Whether this is a directory with files that neither the installation nor the service has
    /// created.
    fn has_user_files(&self, path: &Path) -> bool {
        path.is_dir() && !self.is_state(path) && self.has_unknown_files(path)
    }

    /// Deletes what [`CreatedFiles::unneeded`] returns, and returns it. The list is kept until
    /// everything is deleted.
    pub(super) fn delete(&mut self, purge: bool) -> Result<Vec<PathBuf>, FileError> {
        let _lock = lock_for_repair();

        let mut deleted = Vec::new();
        for path in self.unneeded(purge) {
            let is_directory = path.symlink_metadata().is_ok_and(|metadata| metadata.is_dir());
            if is_directory && !self.is_state(&path) {
                // A directory with other files is kept. `shorten_list` deletes that of the list.
                fs::remove_dir(&path).ok();
                continue;
            }

            let result =
                if is_directory { fs::remove_dir_all(&path) } else { fs::remove_file(&path) };
            match result {
                Err(error) if error.kind() != io::ErrorKind::NotFound => {
                    return Err(FileError { path, error });
                }
                Ok(()) | Err(_) => deleted.push(path),
            }
        }

        self.shorten_list().map_err(|error| FileError { path: SERVICE_FILE_LIST.into(), error })?;
        Ok(deleted)
    }

    /// Limits the list to the remaining configuration and state. If nothing remains, deletes it and
    /// its directory.
    fn shorten_list(&mut self) -> io::Result<()> {
        let is_own_directory = self.paths.contains(Path::new(SERVICE_CONFIG_DIR));
        let paths = std::mem::take(&mut self.paths).into_iter();
        self.paths =
            paths.filter(|path| self.is_data(path) && path.symlink_metadata().is_ok()).collect();
        if self.paths.iter().any(|path| path != Path::new(SERVICE_CONFIG_DIR)) {
            return self.save();
        }

        match fs::remove_file(SERVICE_FILE_LIST) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            Ok(()) | Err(_) => {}
        }
        if is_own_directory {
            fs::remove_dir(SERVICE_CONFIG_DIR).ok();
        }
        Ok(())
    }
}

/// Creates the directory of a file, which every user may enter.
fn make_directory(file: &Path) -> io::Result<()> {
    let Some(directory) = file.parent().filter(|directory| !directory.exists()) else {
        return Ok(());
    };
    make_directory(directory)?;
    fs::create_dir(directory)?;
    fs::set_permissions(directory, Permissions::from_mode(0o755))
}
