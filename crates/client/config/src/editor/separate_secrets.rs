//! Moves the secrets of a configuration to files of their own, so that every user may read the
//! rest. The system service needs this: systemd passes the secrets to it, and it reads the
//! configuration again whenever that changes.

use crate::editor::ConfigEditor;
use crate::secrets::secret::{SecretReference, SecretReferenceFormat, secret_from_variables};
use crate::values::diagnostic::Diagnostic;
use crate::values::environment::Environment;
use crate::values::numbered_names::unused_name;
use crate::values::origin::{ConfigInput, ConfigLocation, ConfigText};
use crate::{accounts, file, file::mask};
use dynflare_net::secret::Secret;
use dynflare_provider::AccountSettings;
use dynflare_provider::registry::{FieldLines, FieldVisibility};
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use toml::Spanned;
use toml::de::{DeTable, DeValue};
use toml_edit::Value;

/// A configuration without its secrets, and the secrets.
#[derive(Clone, Debug, Default)]
pub struct SeparatedConfig {
    /// The configuration, which refers to the secrets with `file:NAME`.
    pub file: ConfigEditor,
    /// The secrets with their names, which are valid names of files.
    pub secrets: Vec<(String, Secret)>,
}

impl SeparatedConfig {
    /// Adds a secret, and returns the reference to it. If another secret has the same name, its
    /// name gets a number.
    fn add_secret(&mut self, default_name: &str, secret: &Secret) -> String {
        let is_free = |name: &str| {
            self.secrets
                .iter()
                .all(|(other, value)| other != name || value.expose() == secret.expose())
        };
        let name = unused_name(default_name, is_free);

        if self.secrets.iter().all(|(other, _)| *other != name) {
            self.secrets.push((name.clone(), secret.clone()));
        }
        format!("file:{name}")
    }

    /// The secret to which a text refers, with its name.
    pub fn secret(&self, reference: &str) -> Option<&(String, Secret)> {
        let wanted = reference.strip_prefix("file:")?;
        self.secrets.iter().find(|(name, _)| name == wanted)
    }

    /// Adds a table for each account that has none, with its credentials from variables and
    /// arguments.
    pub fn add_accounts(
        &mut self,
        accounts: &BTreeMap<String, AccountSettings>,
        environment: &Environment,
    ) {
        for (name, account) in accounts {
            if self.file.get(&["providers", name]).is_some() {
                continue;
            }
            self.file.add_table(&["providers", name]);
            for (key, value, visibility) in unfiled_credentials(name, account, environment) {
                let value = match visibility {
                    FieldVisibility::Plain => value.expose().to_owned(),
                    FieldVisibility::Secret => {
                        self.add_secret(&format!("{name}-{}", key.replace('_', "-")), &value)
                    }
                };
                self.file.set(&["providers", name, key], value);
            }
        }
    }
}

/// Reads a configuration file and all of its secrets. Programs that print a secret (`cmd:`) are not
/// run. The file must be valid.
pub fn separate_secrets(
    path: &Path,
    environment: &Environment,
) -> Result<SeparatedConfig, Vec<Diagnostic>> {
    let text = file::read_config_text(path).map_err(|reason| {
        let message = format!("cannot read the configuration file `{}`: {reason}", path.display());
        vec![Diagnostic::without_location(message)]
    })?;

    let (document, syntax_errors) = DeTable::parse_recoverable(&text);
    let format_error = || {
        let message = format!("{} is not in Dynflare's own format", path.display());
        let hint = "run `dynflare import FILE --output dynflare.toml`, and use the new file";
        vec![Diagnostic::without_location(message).with_hint(hint)]
    };
    if !syntax_errors.is_empty() || !document.get_ref().contains_key("version") {
        return Err(format_error());
    }

    let input = ConfigInput::File(path.to_string_lossy().into());
    let mut separator = SecretSeparator {
        text: &text,
        config_text: ConfigText::hiding(input, &text, mask::hidden_ranges(&text)),
        environment,
        replaced: Vec::new(),
        errors: Vec::new(),
        multi_line_strings: Vec::new(),
    };
    separator.visit_document(document.get_ref());
    separator.remove_disabled_secrets();
    if !separator.errors.is_empty() {
        return Err(separator.errors);
    }

    let mut replaced = separator.replaced;
    replaced.sort_by_key(|(range, _)| range.start);
    // The ranges are replaced before the editor reads the text, because it knows neither locations
    // nor single comments.
    let mut config = SeparatedConfig::default();
    let mut separated = String::new();
    let mut position = 0;
    for (range, secret) in replaced {
        separated.push_str(&text[position..range.start]);
        if let Some((name, secret)) = secret {
            let reference = config.add_secret(&name, &secret);
            separated.push_str(&Value::from(reference).to_string());
        }
        position = range.end;
    }
    separated.push_str(&text[position..]);

    config.file = ConfigEditor::parse(&separated).ok_or_else(format_error)?;
    Ok(config)
}

/// A range of the text, and the secret that belongs there, with its default name. Without one, the
/// range is removed.
type ReplacedRange = (Range<usize>, Option<(String, Secret)>);

struct SecretSeparator<'t> {
    text: &'t str,
    config_text: Arc<ConfigText>,
    environment: &'t Environment,
    replaced: Vec<ReplacedRange>,
    errors: Vec<Diagnostic>,
    multi_line_strings: Vec<Range<usize>>,
}

impl SecretSeparator<'_> {
    fn visit_document(&mut self, document: &DeTable<'_>) {
        for (section, value) in document {
            let section: &str = section.get_ref();
            match value.get_ref() {
                DeValue::String(text) if mask::is_secret(section) => {
                    self.replace_secret(&[section], text, value.span());
                }
                DeValue::Table(tables) => {
                    for (name, table) in tables {
                        let kind = type_of(table.get_ref()).unwrap_or(name.get_ref());
                        self.visit_value(section, kind, &[name.get_ref()], table);
                    }
                }
                _ => {}
            }
        }
    }

    /// Handles a value below a table such as `[providers.NAME]`. `section` is the first part of the
    /// table's name, `kind` is its type, and `path` consists of `NAME` and all keys.
    fn visit_value(
        &mut self,
        section: &str,
        kind: &str,
        path: &[&str],
        value: &Spanned<DeValue<'_>>,
    ) {
        match value.get_ref() {
            DeValue::Table(table) => {
                for (key, value) in table {
                    self.visit_value(section, kind, &[path, &[key.get_ref()]].concat(), value);
                }
            }
            DeValue::Array(items) => {
                for item in items {
                    self.visit_value(section, kind, path, item);
                }
            }
            DeValue::String(text) => {
                if self.text[value.span()].contains('\n') {
                    self.multi_line_strings.push(value.span());
                }
                if is_secret(section, kind, path, text) {
                    self.replace_secret(path, text, value.span());
                }
            }
            DeValue::Integer(_)
            | DeValue::Float(_)
            | DeValue::Boolean(_)
            | DeValue::Datetime(_) => {}
        }
    }

    /// Reads a secret, and notes what to write in its place.
    fn replace_secret(&mut self, path: &[&str], text: &str, span: Range<usize>) {
        let is_header = path.contains(&"headers");
        let reference = SecretReference {
            text: Secret::new(text),
            kind: if is_header {
                SecretReferenceFormat::Header
            } else {
                SecretReferenceFormat::Value
            },
            // The secret's field decides this when the result is loaded.
            lines: FieldLines::Several,
            location: ConfigLocation::indivisible(&self.config_text, span.clone()),
            noun: format!("`{}`", path.last().copied().unwrap_or_default()).into(),
        };

        match reference.read(self.environment, &mut Vec::new()) {
            Ok(secret) => {
                let name = text
                    .trim()
                    .strip_prefix("credential:")
                    .map_or_else(|| path.join("-"), str::to_owned);
                self.replaced.push((span, Some((file_name(name.trim()), secret))));
            }
            Err(error) => self.errors.push(error),
        }
    }

    /// Removes settings in comments that may contain a secret, such as an old token.
    fn remove_disabled_secrets(&mut self) {
        let mut start = 0;
        for line in self.text.split_inclusive('\n') {
            let range = start..start + line.len();
            start = range.end;
            let Some(comment) = line.trim_start().strip_prefix('#') else { continue };
            let Some((key, value)) = comment.split_once('=') else { continue };

            let key = key.trim().rsplit('.').next().unwrap_or_default();
            let is_name = !key.is_empty() && !key.contains(char::is_whitespace);
            let is_harmless = mask::is_text_key(key)
                || mask::is_reference(value.trim().trim_start_matches(['"', '\'']));
            let is_in_string =
                self.multi_line_strings.iter().any(|string| string.contains(&range.start));
            if is_name && !is_harmless && !is_in_string {
                self.replaced.push((range, None));
            }
        }
    }
}

/// The value of `type` in a table.
fn type_of<'v>(value: &'v DeValue<'_>) -> Option<&'v str> {
    value.get("type")?.get_ref().as_str()
}

/// Whether a string in a table is a secret or a reference to one that can be replaced with another
/// reference.
fn is_secret(section: &str, kind: &str, path: &[&str], text: &str) -> bool {
    let key = path.last().copied().unwrap_or_default();
    let is_in = |table: &str| path[..path.len() - 1].contains(&table);
    if text.trim().is_empty() || text.trim_start().starts_with("cmd:") {
        return false;
    }
    match (section, accounts::format_of(kind).secret_tables) {
        ("providers", Some(tables)) => tables.iter().any(|table| is_in(table)),
        // Passwords and tokens of its accounts are hashes.
        ("serve", _) => matches!(key, "eab_key" | "echo_key" | "key"),
        ("notify" | "providers" | "sources", _) => {
            let is_reference = mask::is_reference(text.trim()) && key != "spec";
            is_reference || is_in("headers") || !mask::is_text_key(key)
        }
        _ => false,
    }
}

/// Replaces what cannot be in the name of a file or credential.
fn file_name(text: &str) -> String {
    text.chars().map(|c| if c.is_ascii_alphanumeric() || c == '.' { c } else { '-' }).collect()
}

/// A credential of an account that is not in a configuration file: the key for its table, and its
/// value.
type UnfiledCredential = (&'static str, Secret, FieldVisibility);

/// The credentials of an account whose settings come from variables and arguments.
fn unfiled_credentials(
    name: &str,
    settings: &AccountSettings,
    environment: &Environment,
) -> Vec<UnfiledCredential> {
    let fields = settings.fields();
    if !fields.is_empty() {
        return fields;
    }

    let mut credentials = Vec::new();
    for (account, key) in accounts::variable_keys() {
        if account == name
            && let Some(Ok((secret, _))) =
                secret_from_variables(key.variables, key.noun, FieldLines::Several, environment)
        {
            let visibility =
                if mask::is_text_key(key.name) { FieldVisibility::Plain } else { key.visibility };
            credentials.push((key.name, secret, visibility));
        }
    }
    credentials
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ConfigArguments, SecretsToRead, load_text};
    use std::fs;

    fn separated(text: &str) -> SeparatedConfig {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = folder.path().join("home.toml");
        fs::write(&path, text)
            .and_then(|()| fs::write(folder.path().join("given"), "fr0m-file\n"))
            .expect("a file");
        let environment = Environment::from([("TOPIC", "fr0m-variable")]);
        separate_secrets(&path, &environment).expect("all secrets can be read")
    }

    #[test]
    fn moves_all_secrets_to_files_and_keeps_the_rest() {
        let text = "version = 1 # the file\n\
                    records = [\"cloudflare:example.org:A:home\", \"duckdns:auto:A:x\"]\n\
                    # token = \"0ld-secret\"\n\
                    # a comment with an = sign\n\
                    #panel = 3\n\
                    [providers.cloudflare]\n\
                    token = 'l1teral' # from the web page\n\
                    [providers.duckdns]\n\
                    token = \"file:given\"\n\
                    [notify.ntfy]\n\
                    topic = \"env:TOPIC\"\n\
                    on = [\"failing\"]\n\
                    [sources.one]\n\
                    spec = \"file:/run/address\"\n";
        let separated = separated(text);
        let secrets: Vec<(&str, &str)> = separated
            .secrets
            .iter()
            .map(|(name, secret)| (name.as_str(), secret.expose()))
            .collect();
        let mut sorted = secrets.clone();
        sorted.sort_unstable();
        assert_eq!(
            sorted,
            [
                ("cloudflare-token", "l1teral"),
                ("duckdns-token", "fr0m-file"),
                ("ntfy-topic", "fr0m-variable")
            ]
        );
        let expected = text
            .replace("# token = \"0ld-secret\"\n", "")
            .replace("'l1teral'", "\"file:cloudflare-token\"")
            .replace("\"file:given\"", "\"file:duckdns-token\"")
            .replace("\"env:TOPIC\"", "\"file:ntfy-topic\"");
        assert_eq!(separated.file.to_string(), expected);
    }

    #[test]
    fn a_configuration_with_an_update_url_stays_valid() {
        let text = "version = 1\n\
                    records = [\"own:example.org:A:home\"]\n\
                    [providers.own]\n\
                    type = \"get\"\n\
                    like = \"dyndns2\"\n\
                    url = \"https://dns.example.org/nic/update\"\n\
                    credentials = { username = \"a\", password = \"l1teral\" }\n";
        let separated = separated(text);
        let text = separated.file.to_string().replace("file:", "env:");
        let add = |environment: Environment, (name, secret): &(String, Secret)| {
            environment.with(name, secret.expose())
        };
        let environment = separated.secrets.iter().fold(Environment::default(), add);
        assert!(!text.contains("l1teral") && text.contains("like = \"dyndns2\""), "{text}");
        let loaded = load_text(
            &environment,
            &ConfigArguments::default(),
            (Path::new("x.toml"), &text),
            SecretsToRead::All,
        );
        assert!(loaded.is_ok(), "{:?}", loaded.err());
    }

    #[test]
    fn two_secrets_with_the_same_name_have_separate_files() {
        let text = "version = 1\n[providers.mail]\ntype = \"duckdns\"\ntoken = \"one\"\n\
                    [notify.mail]\ntype = \"ntfy\"\ntoken = \"two\"\n[notify.mail-token]\n";
        let separated = separated(text);
        let names: Vec<&str> = separated.secrets.iter().map(|(name, _)| name.as_str()).collect();
        assert_eq!(names, ["mail-token", "mail-token-2"]);
    }
}
