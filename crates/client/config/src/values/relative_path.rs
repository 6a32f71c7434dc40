//! Paths that are relative to the home directory, to the configuration file, or to the working
//! directory.

use crate::values::diagnostic::{ConfigNotice, Diagnostic};
use crate::values::environment::Environment;
use crate::values::origin::ConfigLocation;
use crate::values::value::LocatedValue;
use std::path::{Path, PathBuf};

/// Replaces the home directory at the start of a path, like a shell. `None` if that directory is
/// unknown.
pub(crate) fn expand_home(path: &str, environment: &Environment) -> Option<String> {
    let (first, rest) = path.split_at(path.find(std::path::is_separator).unwrap_or(path.len()));
    match first {
        "~" | "$HOME" | "${HOME}" => {
            Some(environment.get("HOME").or(environment.get("USERPROFILE"))?.to_owned() + rest)
        }
        _ if first.starts_with('~') => None,
        _ => Some(path.to_owned()),
    }
}

/// Parses a path as it is written.
pub(crate) fn parse_path(value: &LocatedValue) -> Result<PathBuf, Diagnostic> {
    match value.text()? {
        "" => Err(value.error("the path is empty")),
        path => Ok(PathBuf::from(path)),
    }
}

/// Resolves a path that is relative to the configuration file, if it is in one.
pub(crate) fn beside_config(path: impl AsRef<Path>, location: &ConfigLocation) -> PathBuf {
    location.file().and_then(Path::parent).unwrap_or(Path::new("")).join(path)
}

/// The note for the path in the setting `key`, whose meaning depends on the working directory. It
/// is not relative to the file like other paths, because existing configurations rely on this.
/// `None` if it is absolute or does not come from a file.
pub(crate) fn relative_path_notice(
    key: &str,
    path: &Path,
    location: &ConfigLocation,
) -> Option<ConfigNotice> {
    if location.file().is_none() || path.is_absolute() {
        return None;
    }

    let message = format!(
        "`{key}`: the path `{}` depends on the directory in which Dynflare starts, which is `/` \
         for a service",
        path.display()
    );
    let absolute = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let hint = format!("write the complete path, such as `{}`", absolute.display());
    Some(Diagnostic::note(message, location).with_hint(hint))
}
