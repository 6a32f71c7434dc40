//! Replaces files in two steps. The first one does everything that can fail, and changes nothing.
//!
//! A file is normally replaced by a new one, so that a crash leaves either the old or the new
//! content. It is overwritten instead if no new file can take its place: if it is mounted alone or
//! has hard links, if its directory is read-only, or if this user cannot give a file the same
//! owner.

use crate::output_file::{FileMode, FileToWrite, WrittenFiles, metadata, paths_in, unused_name};
use dynflare_net::files::atomic_file;
use itertools::Itertools as _;
use std::fs::{self, File, OpenOptions};
use std::hash::{BuildHasher as _, RandomState};
use std::io::{self, ErrorKind, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// The end of the names of temporary files.
const SUFFIX: &str = ".dynflare-tmp";

/// A file that cannot be written.
#[derive(Debug)]
pub struct FileError {
    /// The path as the caller has given it.
    pub path: PathBuf,
    /// The reason.
    pub error: io::Error,
}

/// Files that are ready to be replaced. Dropping them deletes the temporary files.
#[derive(Default, derive_more::Debug)]
#[debug("StagedFiles {{ .. }}")]
pub struct StagedFiles(Vec<StagedFile>);

struct StagedFile {
    file: FileToWrite,
    /// The path without symbolic links, which stay.
    target: PathBuf,
    /// The previous content, if the file exists.
    previous: Option<Vec<u8>>,
    /// The file with the new content. `None` if the target is overwritten.
    replacement: Option<TemporaryFile>,
    /// A link to the previous file, or a copy of it.
    original: Option<TemporaryFile>,
    /// Where the original is, once it has become the backup.
    backup: Option<PathBuf>,
    /// The previous permissions, if the file becomes private.
    public_permissions: Option<fs::Permissions>,
    is_committed: bool,
}

/// A hidden file next to another one, which is deleted when this is dropped.
struct TemporaryFile(PathBuf);

impl StagedFiles {
    /// Prepares the files whose content changes.
    pub fn prepare(files: &[FileToWrite]) -> Result<Self, FileError> {
        let target = |file: &FileToWrite| match file.mode {
            FileMode::Installed(_) => std::path::absolute(&file.path),
            _ => file.path.canonicalize().or_else(|_| std::path::absolute(&file.path)),
        };
        for directory in
            files.iter().filter_map(|file| Some(target(file).ok()?.parent()?.to_owned())).unique()
        {
            remove_abandoned_files(&directory);
        }

        let stage = |file: &FileToWrite| {
            let staged = target(file).and_then(|target| StagedFile::prepare(file, target));
            staged.map_err(|error| FileError { path: file.path.clone(), error }).transpose()
        };
        files.iter().filter_map(stage).collect::<Result<_, _>>().map(Self)
    }

    /// Replaces the files in their order. After an error, the caller restores them.
    pub fn commit(&mut self) -> Result<(), FileError> {
        for staged in &mut self.0 {
            staged.commit().map_err(|error| FileError { path: staged.file.path.clone(), error })?;
        }
        Ok(())
    }

    /// The new files and the backups that exist now.
    pub fn written(&self) -> WrittenFiles {
        let mut written = WrittenFiles::default();
        for StagedFile { file, previous, backup, .. } in
            self.0.iter().filter(|staged| staged.is_committed)
        {
            if previous.is_none() {
                written.new_files.push(file.path.clone());
            }
            if let Some(backup) = backup {
                written.backups.push((file.path.clone(), backup.clone()));
            }
        }
        written
    }

    /// Whether all files have their new content.
    pub fn is_committed(&self) -> bool {
        self.0.iter().all(|staged| staged.is_committed)
    }

    /// Undoes the replacements. Stops at the first file that cannot be restored, because it may
    /// refer to earlier ones.
    pub fn restore(&mut self) -> Result<(), FileError> {
        for staged in self.0.iter_mut().rev().filter(|staged| staged.is_committed) {
            staged
                .restore()
                .map_err(|error| FileError { path: staged.file.path.clone(), error })?;
        }
        Ok(())
    }
}

impl StagedFile {
    /// `None` if the file already has its content.
    fn prepare(file: &FileToWrite, target: PathBuf) -> io::Result<Option<Self>> {
        let previous = match atomic_file::open_regular(&target).and_then(|_| fs::read(&target)) {
            Ok(previous) if previous == file.content && file.has_right_mode() => return Ok(None),
            Ok(previous) => Some(previous),
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            Err(error) => return Err(error),
        };
        let mut staged = Self {
            file: file.clone(),
            target,
            previous,
            replacement: None,
            original: None,
            backup: None,
            public_permissions: None,
            is_committed: false,
        };

        if file.mode == FileMode::Private && !file.has_right_mode() {
            staged.public_permissions =
                fs::metadata(&staged.target).ok().map(|metadata| metadata.permissions());
        }

        if let FileMode::Installed(mode) = file.mode {
            staged.prepare_installation(mode)?;
        } else if staged.previous.is_none() {
            staged.prepare_creation()?;
        } else if !staged.prepare_replacement()? {
            staged.prepare_overwriting()?;
        }
        Ok(Some(staged))
    }

    /// Such a file is never overwritten, because it may be a running program.
    fn prepare_installation(&mut self, mode: u32) -> io::Result<()> {
        let (temporary, new) = TemporaryFile::create(&self.target, "new", self.file.mode)?;
        metadata::set_mode(&new, mode)?;
        atomic_file::write_and_sync(new, &self.file.content)?;
        self.replacement = Some(temporary);

        let original = TemporaryFile::beside(&self.target, "old");
        self.original = fs::hard_link(&self.target, &original.0).is_ok().then_some(original);
        Ok(())
    }

    fn prepare_creation(&mut self) -> io::Result<()> {
        self.target.parent().map_or(Ok(()), fs::create_dir_all)?;
        let (temporary, new) = TemporaryFile::create(&self.target, "new", self.file.mode)?;

        if let Some(group) = self.file.group {
            metadata::share(&new, group)?;
        } else if let Some(model) =
            self.file.model.as_ref().and_then(|model| File::open(model).ok())
        {
            metadata::copy(&model, &new);
        } else {
            #[cfg(unix)]
            if let Some((user, group)) = atomic_file::foreign_owner(&self.target) {
                std::os::unix::fs::fchown(&new, Some(user), Some(group)).ok();
            }
        }

        atomic_file::write_and_sync(new, &self.file.content)?;
        self.replacement = Some(temporary);
        Ok(())
    }

    /// Returns whether a new file can take the place of the existing one.
    fn prepare_replacement(&mut self) -> io::Result<bool> {
        let existing = File::open(&self.target)?;
        // Like renaming, a link fails for a mounted file and in a read-only directory. It also
        // needs no space for the undo.
        let original = TemporaryFile::beside(&self.target, "old");
        if metadata::has_hard_links(&existing) || fs::hard_link(&self.target, &original.0).is_err()
        {
            return Ok(false);
        }

        // The file can contain secrets, so its replacement is private until it has the same
        // permissions.
        let (temporary, new) = TemporaryFile::create(&self.target, "new", FileMode::Secret)?;
        if !metadata::copy(&existing, &new) {
            return Ok(false);
        }
        if self.public_permissions.is_some() {
            metadata::set_mode(&new, 0o600)?;
        }

        atomic_file::write_and_sync(new, &self.file.content)?;
        self.replacement = Some(temporary);
        self.original = Some(original);
        Ok(true)
    }

    fn prepare_overwriting(&mut self) -> io::Result<()> {
        let existing = OpenOptions::new().write(true).open(&self.target)?;
        metadata::reserve(&existing, self.file.content.len())?;

        if let Some(previous) = self.previous.as_ref().filter(|_| self.file.needs_backup) {
            let (temporary, copy) =
                TemporaryFile::create(&self.backup_place(), "old", FileMode::Secret)?;
            atomic_file::write_and_sync(copy, previous)?;
            self.original = Some(temporary);
        }
        Ok(())
    }

    /// The path next to which the copies of the file are.
    fn backup_place(&self) -> PathBuf {
        let name = self.target.file_name().unwrap_or_default();
        self.file
            .backup_dir
            .as_ref()
            .map_or_else(|| self.target.clone(), |directory| directory.join(name))
    }

    fn commit(&mut self) -> io::Result<()> {
        if self.public_permissions.is_some() {
            metadata::set_mode(&File::open(&self.target)?, 0o600)?;
        }

        match &self.replacement {
            Some(replacement) => fs::rename(&replacement.0, &self.target)?,
            None => overwrite(&self.target, &self.file.content).inspect_err(|_| {
                // A part may have been written. The caller reports the first error.
                overwrite(&self.target, self.previous.as_deref().unwrap_or_default()).ok();
            })?,
        }
        self.is_committed = true;

        if let Some(original) = self.original.as_ref().filter(|_| self.file.needs_backup) {
            let place = self.backup_place();
            let name = format!("{}.backup", place.file_name().unwrap_or_default().display());
            let is_free = |name: &str| place.with_file_name(name).symlink_metadata().is_err();
            let backup = place.with_file_name(unused_name(&name, is_free));
            fs::rename(&original.0, &backup)?;
            self.backup = Some(backup);
        }

        atomic_file::sync_directory_of(&self.target);
        Ok(())
    }

    fn restore(&mut self) -> io::Result<()> {
        if fs::read(&self.target)? != self.file.content {
            return Err(io::Error::other("it was edited in the meantime"));
        }

        let original = self.backup.as_ref().or(self.original.as_ref().map(|original| &original.0));
        match (&self.previous, original.filter(|_| self.replacement.is_some())) {
            (None, _) => fs::remove_file(&self.target)?,
            (Some(_), Some(original)) => fs::rename(original, &self.target)?,
            (Some(previous), None) => {
                overwrite(&self.target, previous)?;
                self.backup.as_ref().map_or(Ok(()), fs::remove_file)?;
            }
        }
        if let Some(permissions) = &self.public_permissions {
            fs::set_permissions(&self.target, permissions.clone())?;
        }
        self.is_committed = false;
        Ok(())
    }
}

/// Changes the content of a file with a single write, so that a killed process leaves no mixture.
/// Until the file is shortened, it ends with empty lines.
fn overwrite(path: &Path, content: &[u8]) -> io::Result<()> {
    let mut file = OpenOptions::new().write(true).open(path)?;
    let length = usize::try_from(file.seek(SeekFrom::End(0))?).unwrap_or_default();

    // The file grows first. Otherwise, a power failure could leave the new content with the old
    // length.
    file.write_all(&vec![b'\n'; content.len().saturating_sub(length)])?;
    file.sync_all()?;

    let mut padded = content.to_vec();
    padded.resize(content.len().max(length), b'\n');
    file.rewind()?;
    file.write_all(&padded)?;
    file.sync_all()?;

    file.set_len(content.len() as u64)?;
    file.sync_all()
}

/// Deletes the temporary files of a killed process, which can contain secrets. If they belong to a
/// running one after all, it fails without changing anything.
fn remove_abandoned_files(directory: &Path) {
    let own = own_suffix();
    for path in paths_in(directory) {
        let name = path.to_string_lossy();
        if name.ends_with(SUFFIX) && !name.ends_with(own) {
            drop(TemporaryFile(path));
        }
    }
}

/// The end of the names of this process's temporary files. In a container, a killed process can
/// have had the same ID.
fn own_suffix() -> &'static str {
    static OWN: LazyLock<String> =
        LazyLock::new(|| format!(".{:x}{SUFFIX}", RandomState::new().hash_one(std::process::id())));
    &OWN
}

impl TemporaryFile {
    fn beside(target: &Path, role: &str) -> Self {
        let name = target.file_name().unwrap_or_default().display();
        Self(target.with_file_name(format!(".{name}.{role}{}", own_suffix())))
    }

    fn create(target: &Path, role: &str, mode: FileMode) -> io::Result<(Self, File)> {
        let temporary = Self::beside(target, role);
        let mut options = OpenOptions::new();
        mode.apply(&mut options);
        let file = options.write(true).create_new(true).open(&temporary.0)?;
        Ok((temporary, file))
    }
}

impl Drop for TemporaryFile {
    fn drop(&mut self) {
        // It may have been renamed. Otherwise, the next change deletes it.
        fs::remove_file(&self.0).ok();
    }
}
