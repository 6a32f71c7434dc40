//! Adds names, accounts and credentials to the installed configuration of the service. Everything else in it is kept,
//! including comments.

use crate::generate::SERVICE_CONFIG_DIR;
use dynflare_config::{ConfigEditor, SeparatedConfig};
use dynflare_net::secret::Secret;
use std::fs;
use std::path::{Path, PathBuf};
use toml_edit::Item;

/// The sections whose tables can be added.
const SECTIONS: [&str; 2] = ["providers", "notify"];

/// What to change in the installed configuration.
#[derive(Debug)]
pub(super) struct ConfigExtension {
    /// The configuration, and the secrets of the added tables.
    pub(super) config: SeparatedConfig,
    /// The added names and tables.
    pub(super) added: Vec<String>,
    /// The files whose secret is different, and the new one.
    pub(super) replaced: Vec<(PathBuf, Secret)>,
}

/// Extends the text of the installed configuration. Returns `None` if it is not a configuration.
pub(super) fn extend(installed: &str, records: &[String], new: &SeparatedConfig) -> Option<ConfigExtension> {
    let mut file = ConfigEditor::parse(installed)?;
    let has_tables = |section: &&str| file.get(&[section]).is_none_or(Item::is_table_like);
    if file.get(&["version"]).is_none() || !SECTIONS.iter().all(has_tables) {
        return None;
    }
    let mut added = file.add_records(records)?;
    let (mut copied, mut replaced) = (ConfigEditor::default(), Vec::new());
    for section in SECTIONS {
        for name in new.file.keys(&[section]) {
            let table = [section, name];
            if file.get(&table).is_some() {
                let keys = new.file.keys(&table).into_iter();
                replaced.extend(keys.filter_map(|key| changed_secret(&file, new, &[section, name, key])));
            } else {
                file.copy_table(&new.file, &table);
                copied.copy_table(&new.file, &table);
                added.push(format!("`[{section}.{name}]`"));
            }
        }
    }
    let copied = copied.to_string();
    let secrets = new.secrets.iter().filter(|(name, _)| copied.contains(&format!("\"credential:{name}\"")));
    Some(ConfigExtension {
        config: SeparatedConfig { file, secrets: secrets.cloned().collect() },
        added,
        replaced,
    })
}

/// The file of an installed secret and the new secret, if they are different.
fn changed_secret(
    installed: &ConfigEditor,
    new: &SeparatedConfig,
    key: &[&str],
) -> Option<(PathBuf, Secret)> {
    let (_, secret) = new.secret(new.file.get(key)?.as_str()?)?;
    let path = secret_path(installed.get(key)?.as_str()?)?;
    fs::read_to_string(&path).is_ok_and(|text| text.trim() != secret.expose()).then(|| (path, secret.clone()))
}

/// The file of a secret to which the installed configuration refers.
fn secret_path(reference: &str) -> Option<PathBuf> {
    let reference = reference.trim();
    let path = reference.strip_prefix("credential:").or_else(|| reference.strip_prefix("file:"))?;
    Some(Path::new(SERVICE_CONFIG_DIR).join(path.trim()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_whose_name_is_in_quotes_is_not_added_again() {
        let table = "[providers.\"my.account\"]\nprovider = \"cloudflare\"\n";
        let installed = format!("version = 1\nrecords = [\"home.example.org\"]\n\n{table}");
        let new = SeparatedConfig { file: ConfigEditor::parse(table).expect("TOML"), secrets: Vec::new() };
        let extension = extend(&installed, &["home.example.org".to_owned()], &new).expect("a valid text");
        assert_eq!((extension.config.file.to_string(), extension.added), (installed, Vec::new()));
    }

    #[test]
    fn adds_names_and_missing_tables_and_keeps_the_rest() {
        let installed = "version = 1\nrecords = [\"home.example.org\"] # mine\n\n[providers.cloudflare]\n# mine\ntoken = \"x\"\n\n\n";
        let text = "version = 1\nrecords = []\nlisten = []\n\
                    # An account.\n[providers.cloudflare]\ntoken = \"credential:cloudflare-token\"\n\n\
                    # Messages.\n[notify.ntfy]\n# The topic.\ntopic = \"credential:ntfy-topic\"\n";
        let secrets = ["cloudflare-token", "ntfy-topic"].map(|name| (name.to_owned(), Secret::new(name)));
        let new = SeparatedConfig { file: ConfigEditor::parse(text).expect("TOML"), secrets: secrets.into() };
        let extension = extend(installed, &["nas.example.org".to_owned()], &new).expect("a valid text");
        assert_eq!(
            extension.config.file.to_string(),
            "version = 1\nrecords = [\"home.example.org\", \"nas.example.org\"] # mine\n\n[providers.cloudflare]\n# mine\n\
             token = \"x\"\n\n[notify.ntfy]\n# The topic.\ntopic = \"credential:ntfy-topic\"\n"
        );
        assert_eq!(extension.added, ["nas.example.org", "`[notify.ntfy]`"]);
        let names: Vec<&str> = extension.config.secrets.iter().map(|(name, _)| name.as_str()).collect();
        assert_eq!((names, extension.replaced.len()), (vec!["ntfy-topic"], 0));
    }
}
