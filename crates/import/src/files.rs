//! The files of an import: those that the user names, and those that they refer to, such as `.env`.
//!
//! A line number can identify its file as well, so that a value keeps its origin when files are combined.

use crate::error::ImportError;
use dynflare_core::encoding::decode_text;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::{Component, Path, PathBuf};
use std::rc::Rc;

/// The largest file that is read, in bytes.
pub const LIMIT: usize = 4 * 1024 * 1024;

/// The most bytes to which input can grow when its parts are used several times: by aliases, variables, files that
/// several containers use, or values that many records share.
pub(crate) const EXPANSION_LIMIT: usize = 4 * LIMIT;

/// What an additional file counts towards [`EXPANSION_LIMIT`] besides its size. This limits the number of files.
const BYTES_PER_FILE: usize = 64 * 1024;

/// More than the number of lines of any file.
const LINES_PER_FILE: usize = LIMIT + 2;

/// A line number that is unique among the lines of all files.
pub(crate) fn line_of_file(file: usize, line: usize) -> usize {
    (file + 1) * LINES_PER_FILE + line
}

/// The index of the file, and the line in it, for a line number found while reading `file`.
pub(crate) fn locate(file: usize, line: usize) -> (usize, usize) {
    match line / LINES_PER_FILE {
        0 => (file, line),
        other => (other - 1, line % LINES_PER_FILE),
    }
}

/// A file of another program.
#[derive(Clone, Debug)]
pub struct ImportFile {
    /// Its path. Other files that it names are relative to it.
    pub path: PathBuf,
    /// Its contents.
    pub bytes: Vec<u8>,
}

/// A decoded file.
#[derive(Debug)]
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
#[derive(Debug, Default)]
pub(crate) struct InputFiles {
    pub(crate) list: Vec<InputFile>,
    can_read: bool,
    used_bytes: usize,
}

impl InputFiles {
    /// Decodes the files of the user. Others are only opened if `can_read` is true.
    pub(crate) fn new(files: &[ImportFile], can_read: bool) -> Result<Self, (usize, ImportError)> {
        let mut counts: BTreeMap<_, usize> = BTreeMap::new();
        for file in files {
            *counts.entry(file.path.file_name()).or_default() += 1;
        }
        let mut list = Vec::new();
        for (index, ImportFile { path, bytes }) in files.iter().enumerate() {
            let short_name = path.file_name().filter(|name| counts[&Some(*name)] == 1);
            let name = short_name.unwrap_or(path.as_os_str()).to_string_lossy().into_owned();
            let text = decode(bytes).map_err(|error| (index, error))?;
            list.push(InputFile { name, path: normalized(path), text, is_used: false });
        }
        Ok(Self { list, can_read, used_bytes: 0 })
    }

    /// The absolute path for a path in a line.
    pub(crate) fn resolve(&self, line: usize, path: &str) -> PathBuf {
        normalized(&self.list[locate(0, line).0].path.with_file_name("").join(path))
    }

    /// Whether a path exists, even if this user cannot read it.
    pub(crate) fn exists(&self, path: &Path) -> bool {
        self.can_read && path.try_exists().unwrap_or(true)
    }

    /// Opens the file that a line names, and returns its index and its text.
    pub(crate) fn open(&mut self, line: usize, name: &str) -> io::Result<(usize, Rc<str>)> {
        let path = self.resolve(line, name);
        let position = self.list.iter().position(|file| file.path == path);
        // The user may have copied the files from another machine.
        let copy = || {
            let is_copy = |file: &InputFile| !file.is_used && file.path.file_name() == path.file_name();
            let is_elsewhere = name.starts_with(['/', '~', '%']) && !self.exists(&path);
            self.list.iter().position(is_copy).filter(|_| is_elsewhere)
        };
        let index = position.or_else(copy).unwrap_or(self.list.len());
        if self.used_bytes > EXPANSION_LIMIT {
            return Err(io::Error::other("the files that the containers use have more than 16 MiB in all"));
        }
        if index == self.list.len() {
            let text = self.read(&path)?;
            self.used_bytes += BYTES_PER_FILE;
            let name = name.trim_start_matches("./").to_owned();
            self.list.push(InputFile { name, path: path.clone(), text, is_used: true });
        }
        let file = &mut self.list[index];
        (file.path, file.is_used) = (path, true);
        self.used_bytes += file.text.len();
        Ok((index, Rc::clone(&file.text)))
    }

    fn read(&self, path: &Path) -> io::Result<Rc<str>> {
        // Opening a pipe or a device could block.
        if !self.can_read || !path.metadata()?.is_file() {
            return Err(ErrorKind::NotFound.into());
        }
        let mut bytes = Vec::new();
        File::open(path)?.take(LIMIT as u64 + 1).read_to_end(&mut bytes)?;
        decode(&bytes).map_err(|error| io::Error::other(error.message))
    }
}

/// The remark for a file that cannot be opened.
pub(crate) fn unreadable_reason(name: &str, error: &io::Error) -> String {
    let cause = match error.kind() {
        ErrorKind::NotFound => "it does not exist here; pass it to `dynflare import` as well".to_owned(),
        ErrorKind::PermissionDenied => "permission denied".to_owned(),
        _ => error.to_string(),
    };
    format!("cannot read `{name}`: {cause}")
}

/// An absolute path without `..`, which Compose removes without following links.
fn normalized(path: &Path) -> PathBuf {
    let mut result = PathBuf::new();
    for component in std::path::absolute(path).as_deref().unwrap_or(path).components() {
        if component != Component::ParentDir || !result.pop() {
            result.push(component);
        }
    }
    result
}

/// Decodes a file. Characters that are not UTF-8 are only accepted in comments, which each reader checks.
fn decode(bytes: &[u8]) -> Result<Rc<str>, ImportError> {
    if bytes.len() > LIMIT {
        return Err(ImportError::about_file("it is larger than 4 MiB"));
    }
    // Files may have Windows or old Mac line ends. Text copied from a web page contains non-breaking spaces.
    let text = decode_text(bytes).replace("\r\n", "\n").replace('\r', "\n").replace('\u{a0}', " ");
    if let Some(at) = text.find('\0') {
        let line = text[..at].matches('\n').count() + 1;
        let error = ImportError::at_line(line, "it is not a text file: it contains a zero byte");
        return Err(error.with_hint("if it is a text file, save it as UTF-8"));
    }
    Ok(text.into())
}
