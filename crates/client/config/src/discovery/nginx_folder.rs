//! Which files of an nginx folder can contain sites.
//!
//! `include` is not followed, because the main file of Nginx Proxy Manager is outside of its
//! volume, and it includes files that only its container has. So the usual places are listed here.

use dynflare_core::name::DomainName;
use dynflare_net::error::os_error_text;
use itertools::Itertools as _;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// The subfolders of Debian, Alpine, Nginx Proxy Manager and SWAG.
const SUBFOLDERS: [&str; 7] = [
    "conf.d",
    "http.d",
    "proxy-confs",
    "proxy_host",
    "redirection_host",
    "site-confs",
    ENABLED_SITES,
];

/// The subfolder whose files need no extension.
const ENABLED_SITES: &str = "sites-enabled";

/// The maximum number of files.
const MAX_FILES: usize = 20_000;

/// The setting `nginx`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NginxFolder {
    /// The absolute path.
    pub path: PathBuf,
    /// The domains of `[discovery]`, in their order.
    pub domains: Vec<DomainName>,
}

impl NginxFolder {
    /// The subfolders that are searched, for messages.
    pub fn subfolders() -> &'static [&'static str] {
        &SUBFOLDERS
    }

    /// The paths of the files, which can be links. The error names the path that causes it.
    pub fn files(&self) -> Result<Vec<PathBuf>, String> {
        let unreadable = |path: &Path, error: io::Error| {
            format!("cannot read {}: {}", path.display(), os_error_text(&error))
        };

        let mut files = Vec::new();
        add_files(&self.path, &mut files).map_err(|error| unreadable(&self.path, error))?;

        let mut has_subfolder = false;
        for folder in SUBFOLDERS.map(|name| self.path.join(name)) {
            match add_files(&folder, &mut files) {
                Ok(()) => has_subfolder = true,
                Err(error) if error.kind() == ErrorKind::NotFound && !folder.is_symlink() => {}
                Err(error) => return Err(unreadable(&folder, error)),
            }
        }

        // Docker creates an empty folder if the source of a mount is missing.
        if files.is_empty() && !has_subfolder {
            return Err(format!("{} has no nginx configuration", self.path.display()));
        }
        if files.len() > MAX_FILES {
            return Err(format!("{} has more than {MAX_FILES} files", self.path.display()));
        }
        Ok(files)
    }

    /// What the sandbox must allow: the folder, and the other folders to which its links lead.
    pub(super) fn readable_paths(&self) -> impl Iterator<Item = PathBuf> {
        let own = self.path.canonicalize().unwrap_or_default();
        let links = self.files().unwrap_or_default().into_iter().filter(|file| file.is_symlink());
        let targets = links.filter_map(|link| link.canonicalize().ok());
        let subfolders = SUBFOLDERS.map(|name| self.path.join(name).canonicalize().ok());

        let others = subfolders.into_iter().flatten().chain(targets);
        let others = others.filter(move |path| !path.starts_with(&own)).unique();
        std::iter::once(self.path.clone()).chain(others)
    }
}

/// Adds the files of one folder, but stops soon after the limit.
fn add_files(folder: &Path, files: &mut Vec<PathBuf>) -> io::Result<()> {
    let takes_all = folder.ends_with(ENABLED_SITES);
    for entry in std::fs::read_dir(folder)? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().as_encoded_bytes();
        if !name.starts_with(b".") && (takes_all || name.ends_with(b".conf")) {
            files.push(path);
        }
        if files.len() > MAX_FILES {
            break;
        }
    }
    Ok(())
}
