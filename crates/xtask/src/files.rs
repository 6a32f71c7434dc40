//! Paths in the repository, and errors that name a file.

use std::fs;
use std::path::Path;

/// The root of the repository.
pub(crate) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this crate is in `crates`")
}

/// Adds the path to an error.
pub(crate) fn with_path(path: &Path) -> impl Fn(std::io::Error) -> String + '_ {
    move |error| format!("{}: {error}", path.display())
}

/// Creates an empty directory. Deletes the one of an earlier run first.
pub(crate) fn empty_directory(path: &Path) -> Result<(), String> {
    if path.exists() {
        fs::remove_dir_all(path).map_err(with_path(path))?;
    }
    fs::create_dir_all(path).map_err(with_path(path))
}

/// The names in a directory, sorted.
pub(crate) fn file_names(directory: &Path) -> Result<Vec<String>, String> {
    let mut names = Vec::new();
    for entry in fs::read_dir(directory).map_err(with_path(directory))? {
        names.push(entry.map_err(with_path(directory))?.file_name().to_string_lossy().into_owned());
    }
    names.sort();
    Ok(names)
}
