//! A user removes a notification target, whose topic or token Dynflare has saved in a file. That
//! file would stay behind, and a user of the web UI may have no way to delete it.
//!
//! It is therefore deleted. Nothing records which files Dynflare has written, so they are recognized
//! by their names and their place. Any other file stays, as does one that is still in use.

use crate::draft::ConfigDraft;
use std::fs;
use std::path::Path;

/// The name of the file for a secret of a target, before [`ConfigDraft::add_secret`] makes it
/// unique.
pub(crate) fn default_file_name(target: &str, key: &str) -> String {
    format!("notify-{target}-{key}").replace(|c: char| !c.is_ascii_alphanumeric(), "-")
}

impl ConfigDraft {
    /// Call this once the change can no longer be undone. A file that cannot be deleted remains
    /// among the [abandoned secrets](Self::abandoned_secrets).
    pub(crate) fn delete_secrets_of_removed_targets(&self) {
        let abandoned = self.abandoned_secrets();
        for name in self.own_files_of_targets() {
            let path = self.path.with_file_name(&name);
            if abandoned.contains(&path) && !path.is_symlink() && !self.is_named_elsewhere(&name) {
                fs::remove_file(path).ok();
            }
        }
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

    /// Whether another configuration in the same directory mentions a file, such as a copy for a
    /// second job.
    fn is_named_elsewhere(&self, name: &str) -> bool {
        let Ok(own) = std::path::absolute(&self.path) else { return true };
        let Ok(entries) = fs::read_dir(own.with_file_name(".")) else { return true };

        let is_other_config = |path: &Path| {
            path.extension().is_some_and(|extension| extension == "toml")
                && path.file_name() != own.file_name()
        };
        let mut others =
            entries.flatten().map(|entry| entry.path()).filter(|path| is_other_config(path));
        others.any(|path| fs::read_to_string(path).ok().is_none_or(|text| text.contains(name)))
    }
}

/// Whether a name is the default one, or that with a number.
fn is_variant(name: &str, default: &str) -> bool {
    let Some(rest) = name.strip_prefix(default) else { return false };
    rest.is_empty() || rest.strip_prefix('-').is_some_and(|number| number.parse::<u32>().is_ok())
}
