//! Notices that files were changed since they were read.
//!
//! Only metadata is compared. That is cheap enough for every write to DNS, and a confined process
//! may still read it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// A text that changes when the file is written or replaced. `None` if the path is no regular file.
pub fn file_version(path: &Path) -> Option<String> {
    let metadata = path.metadata().ok().filter(std::fs::Metadata::is_file)?;
    let modified =
        metadata.modified().ok()?.duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    let inode = cfg_select! {
        unix => std::os::unix::fs::MetadataExt::ino(&metadata),
        _ => 0,
    };
    Some(format!("{inode}-{}-{}", metadata.len(), modified.as_nanos()))
}

/// Files with their versions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FileVersions(BTreeMap<PathBuf, Option<String>>);

impl FileVersions {
    /// Adds a file. Call it before reading the file, so that no later change is missed.
    pub fn note(&mut self, path: &Path) {
        self.0.entry(path.to_owned()).or_insert_with(|| file_version(path));
    }

    /// The paths, sorted.
    pub fn paths(&self) -> impl Iterator<Item = &PathBuf> {
        self.0.keys()
    }

    /// The version of one file.
    pub fn get(&self, path: &Path) -> Option<&str> {
        self.0.get(path)?.as_deref()
    }

    /// The same files with the versions that they have now.
    #[must_use]
    pub fn current(&self) -> Self {
        Self(self.paths().map(|path| (path.clone(), file_version(path))).collect())
    }

    /// Whether one of the files has another version now. A deleted file does not count, because
    /// nothing replaces it.
    pub fn have_changed(&self) -> bool {
        self.0.iter().any(|(path, noted)| file_version(path).is_some_and(|now| Some(now) != *noted))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn notices_new_and_replaced_files_but_not_deleted_ones() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = folder.path().join("file");
        let mut versions = FileVersions::default();
        versions.note(&path);
        assert!(!versions.have_changed());

        for text in ["new", "replaced"] {
            fs::write(&path, text).expect("the temporary directory can be written");
            assert!(versions.have_changed(), "{text}");
            versions = versions.current();
            assert!(!versions.have_changed(), "{text}");
        }

        fs::remove_file(&path).expect("the file exists");
        assert!(!versions.have_changed());
    }
}
