//! Finds the files with secrets that a configuration refers to, without reading them.

use crate::secrets::secret::split_reference;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use toml::de::{DeTable, DeValue};

/// The keys whose values are not secrets of the client, although they can look like references.
const OTHER_KEYS: [&str; 4] = ["pool", "records", "serve", "spec"];

/// The files of all `file:` and `credential:` references in the text of the configuration at
/// `path`.
pub fn secret_files(path: &Path, text: &str) -> BTreeSet<PathBuf> {
    let (document, _) = DeTable::parse_recoverable(text);
    let directory = path.parent().unwrap_or(path);
    let mut files = BTreeSet::new();
    for text in strings(&DeValue::Table(document.into_inner()), &OTHER_KEYS) {
        if let Some(("credential" | "file", target)) = split_reference(text) {
            files.insert(directory.join(target));
        }
    }
    files
}

/// The files that the table `[serve]` may name, as references or as paths. `None` if the text has
/// no such table.
pub fn server_files(path: &Path, text: &str) -> Option<BTreeSet<PathBuf>> {
    let (document, _) = DeTable::parse_recoverable(text);
    let table = document.get_ref().get("serve")?;

    let directory = path.parent().unwrap_or(path);
    let file = |text| directory.join(split_reference(text).map_or(text, |(_, target)| target));
    Some(strings(table.get_ref(), &[]).into_iter().map(file).collect())
}

/// All strings in a value, except those below one of `skipped_keys`.
fn strings<'v>(value: &'v DeValue<'_>, skipped_keys: &[&str]) -> Vec<&'v str> {
    match value {
        DeValue::String(text) => vec![text],
        DeValue::Array(items) => {
            items.iter().flat_map(|item| strings(item.get_ref(), skipped_keys)).collect()
        }
        DeValue::Table(table) => {
            let entries =
                table.iter().filter(|(key, _)| !skipped_keys.contains(&key.get_ref().as_ref()));
            entries.flat_map(|(_, value)| strings(value.get_ref(), skipped_keys)).collect()
        }
        DeValue::Integer(_) | DeValue::Float(_) | DeValue::Boolean(_) | DeValue::Datetime(_) => {
            Vec::new()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_secrets_of_the_client_in_all_tables() {
        let text = "version = 1\n\
                    records = [\"credential:echo.key\"]\n\
                    page_password = \"file:/root/password\"\n\
                    [providers.cloudflare]\n\
                    token = \"credential:token\"\n\
                    [sources.own]\n\
                    spec = \"file:/run/address\"\n\
                    [notify.mail]\n\
                    password = ' file:mail '\n\
                    headers = { a = [\"credential:a\"] }\n\
                    [serve]\n\
                    echo_key = \"file:echo.key\"\n";
        let expected = ["/etc/a", "/etc/mail", "/etc/token", "/root/password"].map(PathBuf::from);
        assert_eq!(secret_files(Path::new("/etc/dynflare.toml"), text), expected.into());
    }

    #[test]
    fn finds_the_references_and_paths_of_the_server() {
        let text = "[serve]\n\
                    echo_key = 'file:echo.key'\n\
                    [serve.tls]\n\
                    key = '/etc/key.pem'\n\
                    [notify.a]\n\
                    topic = 'file:a'";
        let path = Path::new("/etc/serve.toml");
        assert_eq!(
            server_files(path, text),
            Some(["/etc/echo.key", "/etc/key.pem"].map(PathBuf::from).into())
        );
        assert_eq!(server_files(path, "version = 1"), None);
    }
}
