//! The systemd credentials that a configuration file refers to with `credential:NAME`.

use super::file;
use std::collections::BTreeSet;
use std::path::Path;
use toml::de::{DeTable, DeValue};

/// The names of the credentials, sorted. A file that cannot be read has none.
pub fn systemd_credentials(path: &Path) -> BTreeSet<String> {
    names(path, |text| text.strip_prefix("credential:"))
}

/// The names of the credentials and of the files with secrets, without their directories. The installed service gets all
/// of them from systemd, under these names.
pub fn secret_file_names(path: &Path) -> BTreeSet<String> {
    names(path, |text| {
        let target = text.strip_prefix("credential:").or_else(|| text.strip_prefix("file:"))?;
        target.rsplit('/').next()
    })
}

/// The valid names that `find` returns for the texts in the file.
fn names(path: &Path, find: fn(&str) -> Option<&str>) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    if let Ok((text, _)) = file::load(path) {
        let (document, _) = DeTable::parse_recoverable(&text);
        document.get_ref().values().for_each(|value| add_names(value.get_ref(), find, &mut names));
    }
    names
}

fn add_names(value: &DeValue<'_>, find: fn(&str) -> Option<&str>, names: &mut BTreeSet<String>) {
    match value {
        DeValue::String(text) => {
            let name = find(text.trim()).map(str::trim);
            names.extend(name.filter(|name| is_valid_name(name)).map(str::to_owned));
        }
        DeValue::Array(items) => items.iter().for_each(|item| add_names(item.get_ref(), find, names)),
        DeValue::Table(table) => table.values().for_each(|value| add_names(value.get_ref(), find, names)),
        DeValue::Integer(_) | DeValue::Float(_) | DeValue::Boolean(_) | DeValue::Datetime(_) => {}
    }
}

/// Whether systemd accepts the name (systemd.exec(5), `LoadCredential=`).
fn is_valid_name(name: &str) -> bool {
    let is_valid = |c: char| c.is_ascii_graphic() && !matches!(c, '/' | ':');
    !matches!(name, "" | "." | "..") && name.len() <= 255 && name.chars().all(is_valid)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_credentials_in_all_tables() {
        let path = std::env::temp_dir().join(format!("dynflare-credentials-{}.toml", std::process::id()));
        let text = "version = 1\nrecords = []\n[providers.cloudflare]\ntoken = \"credential:cloudflare-token\"\n\
                    [providers.own]\ntype = \"exec\"\ntoken = \"file:token\"\nkey = \"credential:../x\"\n\
                    [notify.mail]\npassword = ' credential:mail '\nheaders = { a = [\"credential:a\"] }\n";
        std::fs::write(&path, text).expect("the temporary directory can be written");
        let names = systemd_credentials(&path);
        assert_eq!(names.iter().map(String::as_str).collect::<Vec<_>>(), ["a", "cloudflare-token", "mail"]);
        let names = secret_file_names(&path);
        let expected = ["a", "cloudflare-token", "mail", "token", "x"];
        assert_eq!(names.iter().map(String::as_str).collect::<Vec<_>>(), expected);
        std::fs::remove_file(&path).expect("the file exists");
        assert!(systemd_credentials(&path).is_empty());
    }
}
