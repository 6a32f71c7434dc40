//! nginx, Nginx Proxy Manager and SWAG: the names of their sites, read from the configuration
//! files.
//!
//! nginx has no API, so the folder is polled. A file is only read again after it has changed. Any
//! file that cannot be read is a failure, because its sites would otherwise lose their records.

mod server_names;
mod tokens;

use crate::discovery::{App, AppGroup, AppListing, AppPlatform};
use async_trait::async_trait;
use dynflare_config::NginxFolder;
use dynflare_core::desired::apps::PlatformProcess;
use dynflare_core::name::DomainName;
use dynflare_net::error::os_error_text;
use dynflare_net::text::quantity::format_size;
use itertools::Itertools as _;
use parking_lot::Mutex;
use server_names::{may_have_sites, server_names};
use std::collections::{BTreeSet, HashMap};
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

/// The maximum size of a file in bytes. Lists of blocked bots and countries have a few megabytes.
const MAX_FILE_SIZE: u64 = 16 * 1024 * 1024;

/// The maximum number of hostnames in the domains. Twice as many would exhaust 1 GB of memory.
const MAX_NAMES: usize = 50_000;

/// Some file systems only store whole seconds, so a file this new can change again unnoticed.
const TIME_RESOLUTION: Duration = Duration::from_secs(2);

/// The reader of a folder.
pub(super) struct Nginx(Arc<Mutex<FolderReader>>);

struct FolderReader {
    folder: NginxFolder,
    /// The files of the last poll.
    known: HashMap<PathBuf, SiteFile>,
}

struct SiteFile {
    /// The size and the time of the last change. `None` if that time is too recent to rely on.
    version: Option<(u64, SystemTime)>,
    /// The names in the allowed domains.
    names: Vec<String>,
}

impl Nginx {
    pub(super) fn new(folder: &NginxFolder) -> Self {
        Self(Arc::new(Mutex::new(FolderReader { folder: folder.clone(), known: HashMap::new() })))
    }
}

#[async_trait]
impl AppPlatform for Nginx {
    async fn list(&mut self) -> Result<AppListing, String> {
        // The folder can be on a network drive.
        let reader = Arc::clone(&self.0);
        let listing = tokio::task::spawn_blocking(move || reader.lock().read_listing()).await;
        listing.map_err(|_| "an internal error interrupted it".to_owned())?
    }
}

impl FolderReader {
    fn read_listing(&mut self) -> Result<AppListing, String> {
        let names = self.read_names()?;

        // Without any name, the files may be about to be written again.
        let process = PlatformProcess { start: None, may_have_restarted: names.is_empty() };
        let mut listing = AppListing::complete(Vec::new(), process);
        if names.is_empty() {
            let files = self.known.keys().flat_map(|path| path.strip_prefix(&self.folder.path));
            listing.searched_files = files.map(shown_path).sorted().collect();
        } else {
            let app = App { title: "nginx".to_owned(), names, ..App::default() };
            listing.groups.push(AppGroup { part: String::new(), apps: vec![app] });
        }
        Ok(listing)
    }

    /// The names of all sites, sorted.
    fn read_names(&mut self) -> Result<Vec<String>, String> {
        let mut previous = std::mem::take(&mut self.known);
        let mut names = BTreeSet::new();
        for path in self.folder.files()? {
            let file = match self.read_file(&path, previous.remove(&path)) {
                Ok(Some(file)) => file,
                Ok(None) => continue,
                // The site was removed since the folder was listed.
                Err(error) if error.kind() == ErrorKind::NotFound && !path.is_symlink() => continue,
                Err(error) => return Err(describe_error(&path, &error)),
            };

            names.extend(file.names.iter().cloned());
            if names.len() > MAX_NAMES {
                let path = shown_path(&path);
                return Err(format!("with {path}, the sites have more than {MAX_NAMES} hostnames"));
            }
            self.known.insert(path, file);
        }
        Ok(names.into_iter().collect())
    }

    /// `None` for a folder or a pipe.
    fn read_file(&self, path: &Path, previous: Option<SiteFile>) -> io::Result<Option<SiteFile>> {
        let metadata = fs::metadata(path)?;
        if !metadata.is_file() {
            return Ok(None);
        }
        if metadata.len() > MAX_FILE_SIZE {
            return Err(io::Error::other(format!(
                "it is larger than {}",
                format_size(MAX_FILE_SIZE)
            )));
        }

        let is_settled = |time: &SystemTime| time.elapsed().is_ok_and(|age| age > TIME_RESOLUTION);
        let version =
            metadata.modified().ok().filter(is_settled).map(|time| (metadata.len(), time));
        if version.is_some() && previous.as_ref().is_some_and(|file| file.version == version) {
            return Ok(previous);
        }

        let mut text = Vec::new();
        File::open(path)?.take(MAX_FILE_SIZE).read_to_end(&mut text)?;
        let written = match server_names(&text) {
            Ok(written) => written,
            Err(error) if may_have_sites(&text) => return Err(io::Error::other(error)),
            // Debian puts `modsecurity.conf`, which has another syntax, next to `nginx.conf`.
            Err(_) => Vec::new(),
        };
        let names = written.iter().flat_map(|name| hostnames(name, &self.folder.domains)).collect();
        Ok(Some(SiteFile { version, names }))
    }
}

fn describe_error(path: &Path, error: &io::Error) -> String {
    match fs::read_link(path) {
        Ok(target) if error.kind() == ErrorKind::NotFound => {
            format!(
                "{} is a link to {}, which does not exist",
                shown_path(path),
                shown_path(&target)
            )
        }
        _ => format!("cannot read {}: {}", shown_path(path), os_error_text(error)),
    }
}

/// The output would complete a command between backquotes as if it were Dynflare's own advice.
fn shown_path(path: &Path) -> String {
    path.to_string_lossy().replace('`', "'")
}

/// The hostnames in these domains for which a value of `server_name` stands
/// (<https://nginx.org/en/docs/http/server_names.html>).
fn hostnames(written: &str, domains: &[DomainName]) -> Vec<String> {
    let name = written.to_ascii_lowercase();
    if name.starts_with('~') || name.contains('$') {
        return Vec::new();
    }

    let mut names = if let Some(parent) = name.strip_prefix('.') {
        vec![parent.to_owned(), format!("*.{parent}")]
    } else if let Some(label) = name.strip_suffix(".*") {
        // SWAG writes `app.*`. In contrast, `www.example.*` already contains a domain.
        let domain = domains.first().filter(|_| !label.contains('.'));
        Vec::from_iter(domain.map(|domain| format!("{label}.{domain}")))
    } else {
        vec![name]
    };

    let is_allowed = |name: DomainName| domains.iter().any(|domain| name.is_within(domain));
    names.retain(|name| DomainName::parse(name).is_ok_and(is_allowed));
    names
}

/// The entry point of the fuzz target.
#[doc(hidden)]
pub fn fuzz(text: &[u8]) {
    let names = server_names(text).unwrap_or_default();
    assert!(names.len() <= text.len(), "more names than bytes");
}

#[cfg(test)]
mod tests;
