//! The files of an import: those that the user names, and those that they refer to, such as `.env`.

use crate::error::ImportError;
use crate::place::ImportPlace;
use dynflare_net::text::encoding::decode_text;
use itertools::Itertools as _;
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::{Component, Path, PathBuf};
use std::rc::Rc;

/// The largest file that is read, in bytes.
pub const LIMIT: usize = 4 * 1024 * 1024;

/// The most bytes to which input can grow when its parts are used several times: by aliases,
/// variables, files that are included several times, or values that many records share.
pub(crate) const EXPANSION_LIMIT: usize = 4 * LIMIT;

/// What an additional file counts towards [`EXPANSION_LIMIT`] besides its size. This limits the
/// number of files.
const BYTES_PER_FILE: usize = 64 * 1024;

/// A file of another program.
#[derive(Debug)]
pub struct ImportFile {
    /// Its path. Other files that it names are relative to it.
    pub path: PathBuf,
    /// Its contents.
    pub bytes: Vec<u8>,
}

/// A decoded file.
pub(crate) struct InputFile {
    /// Its name in messages.
    pub(crate) name: String,
    /// Its absolute path.
    pub(crate) path: PathBuf,
    pub(crate) text: Rc<str>,
    /// Whether another file uses it.
    pub(crate) is_used: bool,
}

/// All files, beginning with those of the user.
#[derive(Default)]
pub(crate) struct InputFiles {
    pub(crate) list: Vec<InputFile>,
    /// Whether files may be read from the disk.
    can_read: bool,
    /// What the opened files count towards [`EXPANSION_LIMIT`].
    used_bytes: usize,
}

impl InputFiles {
    /// Decodes the files of the user. Others are only opened if `can_read` is true.
    pub(crate) fn new(files: &[ImportFile], can_read: bool) -> Result<Self, (usize, ImportError)> {
        let name_counts = files.iter().counts_by(|file| file.path.file_name());

        let mut list = Vec::new();
        for (index, ImportFile { path, bytes }) in files.iter().enumerate() {
            // Messages only show the folder if several files have the same name.
            let name = match path.file_name() {
                Some(name) if name_counts[&Some(name)] == 1 => name,
                _ => path.as_os_str(),
            };
            let name = name.to_string_lossy().into_owned();
            let text =
                decode(bytes, ImportPlace::start_of(index)).map_err(|error| (index, error))?;
            list.push(InputFile { name, path: normalized(path), text, is_used: false });
        }
        Ok(Self { list, can_read, used_bytes: 0 })
    }

    /// The absolute path for a path that is written at a place. A relative one begins in the folder
    /// of that file.
    pub(crate) fn resolve(&self, place: ImportPlace, path: &str) -> PathBuf {
        let folder = self.list[place.file].path.with_file_name("");
        normalized(&folder.join(path))
    }

    /// Whether a path exists, even if this user cannot read it.
    pub(crate) fn exists(&self, path: &Path) -> bool {
        self.can_read && path.try_exists().unwrap_or(true)
    }

    /// Opens the file whose name is written at a place. Returns its text, and where that begins.
    pub(crate) fn open(
        &mut self,
        place: ImportPlace,
        name: &str,
    ) -> io::Result<(Rc<str>, ImportPlace)> {
        if self.used_bytes > EXPANSION_LIMIT {
            return Err(io::Error::other(
                "the imported files refer to more than 16 MiB of other files",
            ));
        }

        let path = self.resolve(place, name);
        let index = match self.find(&path).or_else(|| self.find_copy(name, &path)) {
            Some(index) => index,
            None => self.add_from_disk(name, &path)?,
        };

        let file = &mut self.list[index];
        file.is_used = true;
        // A copy takes the place of the original, also for the paths in it.
        file.path = path;
        self.used_bytes += file.text.len();
        Ok((Rc::clone(&file.text), ImportPlace::start_of(index)))
    }

    /// The index of the file with this absolute path.
    fn find(&self, path: &Path) -> Option<usize> {
        self.list.iter().position(|file| file.path == path)
    }

    /// The index of a file that the user has copied from another machine: the original does not
    /// exist here, and the copy has the same name.
    fn find_copy(&self, name: &str, path: &Path) -> Option<usize> {
        let is_absolute = name.starts_with(['/', '~', '%']);
        if !is_absolute || self.exists(path) {
            return None;
        }
        self.list.iter().position(|file| !file.is_used && file.path.file_name() == path.file_name())
    }

    /// Reads a further file, and returns its index.
    fn add_from_disk(&mut self, name: &str, path: &Path) -> io::Result<usize> {
        // Opening a pipe or a device could block.
        if !self.can_read || !path.metadata()?.is_file() {
            return Err(ErrorKind::NotFound.into());
        }

        let index = self.list.len();
        let mut bytes = Vec::new();
        File::open(path)?.take(LIMIT as u64 + 1).read_to_end(&mut bytes)?;
        let text = decode(&bytes, ImportPlace::start_of(index))
            .map_err(|error| io::Error::other(error.message))?;

        let name = name.trim_start_matches("./").to_owned();
        self.list.push(InputFile { name, path: path.to_owned(), text, is_used: true });
        self.used_bytes += BYTES_PER_FILE;
        Ok(index)
    }
}

/// The remark for a file that cannot be opened.
pub(crate) fn unreadable_reason(name: &str, error: &io::Error) -> String {
    let cause = match error.kind() {
        ErrorKind::NotFound => "it does not exist here; pass it to `import` as well".to_owned(),
        ErrorKind::PermissionDenied => "permission denied".to_owned(),
        _ => error.to_string(),
    };
    format!("cannot read `{name}`: {cause}")
}

/// An absolute path without `..`, which Compose removes without following links.
fn normalized(path: &Path) -> PathBuf {
    let mut result = PathBuf::new();
    for component in std::path::absolute(path).as_deref().unwrap_or(path).components() {
        let has_moved_up = component == Component::ParentDir && result.pop();
        if !has_moved_up {
            result.push(component);
        }
    }
    result
}

/// Decodes a file. Characters that are not UTF-8 are only accepted in comments, which each reader
/// checks.
fn decode(bytes: &[u8], start: ImportPlace) -> Result<Rc<str>, ImportError> {
    if bytes.len() > LIMIT {
        return Err(ImportError::about_file("it is larger than 4 MiB"));
    }

    // Files may have Windows or old Mac line ends. Text copied from a web page contains
    // non-breaking spaces.
    let text = decode_text(bytes).replace("\r\n", "\n").replace('\r', "\n").replace('\u{a0}', " ");
    if let Some(at) = text.find('\0') {
        let place = start.down(text[..at].matches('\n').count());
        let error = ImportError::at(place, "it is not a text file: it contains a zero byte");
        return Err(error.with_hint("if it is a text file, save it as UTF-8"));
    }
    Ok(text.into())
}
