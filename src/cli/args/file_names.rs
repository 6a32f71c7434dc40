//! Recognizes a file that is given as a name. `new.toml` is a valid DNS name, so a command would
//! otherwise work on that name, and never open the file.

use crate::cli::general_options::CommandOptions;
use dynflare_messages::clean::Cleaner;

/// None of these is a top-level domain.
const EXTENSIONS: [&str; 7] = ["toml", "conf", "json", "yaml", "yml", "ini", "env"];

/// The error if a name of this command is meant as a file.
pub(super) fn error(name: &str, path: &str) -> Option<String> {
    let has_extension = name.rsplit_once('.').is_some_and(|(_, end)| {
        EXTENSIONS.iter().any(|extension| extension.eq_ignore_ascii_case(end))
    });
    if name.contains([':', '?', '=']) || !has_extension && !name.contains('/') {
        return None;
    }

    let has_no_config =
        CommandOptions::find(path, |_| false).is_some_and(|(_, row)| !row.uses("config"));
    let advice = if has_no_config {
        "this command reads no configuration"
    } else {
        "for a configuration, use `--config`"
    };
    Some(format!(
        "`{}` looks like a path, not a hostname; {advice}",
        Cleaner::default().excerpt(name)
    ))
}
