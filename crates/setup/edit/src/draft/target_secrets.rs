//! A user removes a notification target in the web UI, and has no way to delete the file in which
//! Dynflare has saved its topic or token. That file is therefore deleted with the target.
//!
//! Nothing records which files Dynflare has written, so they are recognized by their names and their
//! place. Any other file stays, as does one that is still in use. A command deletes none, because
//! its user can do that, and may have a further use for the file that Dynflare cannot see.

use crate::draft::ConfigDraft;
use std::fs;
use std::path::{Path, PathBuf};

/// The name of the file for a secret of a target, before [`ConfigDraft::add_secret`] makes it
/// unique.
pub(crate) fn default_file_name(target: &str, key: &str) -> String {
    format!("notify-{target}-{key}").replace(|c: char| !c.is_ascii_alphanumeric(), "-")
}

impl ConfigDraft {
    /// Call this once the change is saved for good. Returns the deleted files; the others remain
    /// among the [abandoned secrets](Self::abandoned_secrets).
    pub(crate) fn delete_secrets_of_removed_targets(&self) -> Vec<PathBuf> {
        if !self.is_for_browser {
            return Vec::new();
        }

        let abandoned = self.abandoned_secrets();
        let mut deleted = Vec::new();
        for name in self.own_files_of_targets() {
            let path = self.path.with_file_name(&name);
            let is_unused =
                abandoned.contains(&path) && !path.is_symlink() && !self.is_still_named(&name);
            if is_unused && fs::remove_file(&path).is_ok() {
                deleted.push(path);
            }
        }
        deleted
    }

    /// The files that Dynflare has written for the targets of the previous configuration.
    fn own_files_of_targets(&self) -> Vec<String> {
        let previous = self.previous_file();
        let mut default_names = Vec::new();
        for target in previous.keys(&["notify"]) {
            let keys = previous.keys(&["notify", target]);
            default_names.extend(keys.into_iter().map(|key| default_file_name(target, key)));
        }

        let is_own = |name: &&str| {
            let file = name.strip_prefix("managed/").unwrap_or(name);
            default_names.iter().any(|default| is_variant(file, default))
        };
        let texts = previous.strings();
        let names = texts.iter().filter_map(|text| text.strip_prefix("file:"));
        names.filter(is_own).map(str::to_owned).collect()
    }

    /// Whether a link in the configuration's directory leads to a file, or a configuration there
    /// mentions it, for example in a command or for a second job.
    fn is_still_named(&self, name: &str) -> bool {
        let Ok(own) = std::path::absolute(&self.path) else { return true };
        let Ok(entries) = fs::read_dir(own.with_file_name(".")) else { return true };
        let secret = fs::canonicalize(own.with_file_name(name)).ok();

        let is_link = |path: &Path| path.is_symlink() && fs::canonicalize(path).ok() == secret;
        let mentions = |path: &Path| {
            let is_config = path.extension().is_some_and(|extension| extension == "toml")
                || path.file_name() == own.file_name();
            is_config && fs::read_to_string(path).ok().is_none_or(|text| text.contains(name))
        };
        entries.flatten().map(|entry| entry.path()).any(|path| is_link(&path) || mentions(&path))
    }
}

/// Whether a name is the default one, or that with a number.
fn is_variant(name: &str, default: &str) -> bool {
    let Some(rest) = name.strip_prefix(default) else { return false };
    rest.is_empty() || rest.strip_prefix('-').is_some_and(|number| number.parse::<u32>().is_ok())
}
