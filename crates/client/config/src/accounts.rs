//! Provider accounts: the provider, its address and the credentials.
//!
//! An account is a table `[providers.NAME]`. Without a table, the name is the identifier of a
//! built-in provider, and the credentials are in environment variables. All tables are checked.
//! Only the accounts that a record uses are opened, so only their secrets are read.

mod cloudflare;
mod custom_api;
mod exec;
mod fields;
mod program_variables;
mod rfc2136;
mod update_url;

pub(super) use program_variables::all_credential_variables;

use crate::keys::key::{ConfigKey, key_names};
use crate::keys::layers::Credentials;
use crate::keys::reader::ConfigReader;
use crate::secrets::secret::SecretReference;
use crate::values::diagnostic::Diagnostic;
use crate::values::origin::ConfigLocation;
use crate::values::table::ConfigTable;
use crate::values::value::LocatedValue;
use dynflare_messages::container;
use dynflare_net::files::atomic_file::check_writable;
use dynflare_net::secret::Secret;
use dynflare_net::text::suggest;
use dynflare_provider::AccountSettings;
use dynflare_provider::credential_source::CredentialSource;
use dynflare_provider::registry::{self, ProviderInfo};
use itertools::Itertools;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::Display;

const PROXY: ConfigKey =
    ConfigKey::plain("proxy", "proxy for this account, or `none` (default: the setting `proxy`)");
const REFRESH_AFTER: ConfigKey = ConfigKey::plain(
    "refresh_after",
    "time after which unchanged records are written again, 1h to 365d",
);
const TYPE: ConfigKey =
    ConfigKey::plain("type", "ID of the provider; required if the table has another name");

/// The keys that accounts at most providers have.
pub const ACCOUNT_KEYS: &[ConfigKey] = &[fields::KEYS[0], PROXY, REFRESH_AFTER, TYPE];

/// The keys of an account, and the function that reads them.
pub(super) struct AccountFormat {
    /// The ID of the provider. Empty for all providers without a format of their own.
    provider: &'static str,
    keys: &'static [ConfigKey],
    /// The keys that are read for all accounts alike.
    common_keys: &'static [ConfigKey],
    /// The credentials that only exist as variables.
    variable_keys: &'static [ConfigKey],
    /// The tables that contain all secrets, if the other keys cannot refer to any.
    #[cfg_attr(not(feature = "setup"), expect(dead_code, reason = "only the setup moves secrets"))]
    pub(super) secret_tables: Option<&'static [&'static str]>,
    read: fn(&mut AccountReader<'_, '_>) -> Option<AccountSettings>,
}

/// The format of accounts that consist of the fields in their provider's definition.
const FIELDS: AccountFormat = AccountFormat {
    provider: "",
    keys: fields::KEYS,
    common_keys: &[PROXY, REFRESH_AFTER, TYPE],
    variable_keys: &[],
    secret_tables: None,
    read: fields::read,
};

/// The providers whose accounts have a format of their own.
const FORMATS: &[AccountFormat] =
    &[cloudflare::FORMAT, exec::FORMAT, update_url::FORMAT, custom_api::FORMAT, rfc2136::FORMAT];

pub(super) fn format_of(provider: &str) -> &'static AccountFormat {
    FORMATS.iter().find(|format| format.provider == provider).unwrap_or(&FIELDS)
}

/// The names of the keys that the usual accounts have.
pub(super) fn usual_key_names() -> Vec<&'static str> {
    key_names(&[cloudflare::KEYS, rfc2136::KEYS, ACCOUNT_KEYS].concat())
}

/// The keys of an account at this provider, except for the provider's fields. Sorted.
pub fn account_keys(provider: &ProviderInfo) -> Vec<ConfigKey> {
    let format = format_of(provider.id);
    let mut keys = [format.keys, format.common_keys].concat();
    keys.sort_by_key(|key| key.name);
    keys
}

/// The names of all keys of an account at this provider. Sorted.
pub(super) fn account_key_names(provider: &ProviderInfo) -> Vec<&'static str> {
    let mut names = key_names(&account_keys(provider));
    for field in provider.fields {
        names.push(field.key);
        names.extend(field.aliases);
    }
    names.sort_unstable();
    names
}

/// The keys of all formats of accounts.
pub(super) fn all_keys() -> impl Iterator<Item = &'static ConfigKey> {
    FORMATS.iter().flat_map(|format| format.keys).chain(ACCOUNT_KEYS)
}

/// The keys that have environment variables, each with its built-in account. Sorted by variable.
pub(super) fn variable_keys() -> Vec<(&'static str, &'static ConfigKey)> {
    let mut keys = Vec::new();
    for format in FORMATS {
        for key in format.keys.iter().chain(format.variable_keys) {
            if !key.variables.is_empty() {
                keys.push((format.provider, key));
            }
        }
    }
    keys.sort_by_key(|(_, key)| key.variables);
    keys
}

/// The variables of these keys, without the suffix `_FILE`.
pub(super) fn key_variables() -> impl Iterator<Item = &'static str> {
    variable_keys().into_iter().flat_map(|(_, key)| key.variables).copied()
}

/// The accounts that are used. See [`Settings`](crate::Settings) for the fields.
#[derive(Default)]
pub(super) struct Accounts {
    pub(super) accounts: BTreeMap<String, AccountSettings>,
    pub(super) credential_sources: BTreeMap<String, CredentialSource>,
    pub(super) credential_overrides: BTreeMap<String, String>,
}

/// Opens the accounts that are used, and checks the tables of all others. `used` has the location
/// of a record or zone for each name.
pub(super) fn read(used: &[(&str, &ConfigLocation)], reader: &mut ConfigReader<'_>) -> Accounts {
    let layers = reader.layers;
    // Missing credentials would be reported as a second error with the same cause.
    let used = if layers.has_misplaced_credentials { &[] } else { used };
    let used = used.iter().map(|&(name, location)| (name, location, true));
    let with_table =
        layers.providers.iter().map(|(name, table)| (name.as_str(), &table.location, false));

    let mut found = Accounts::default();
    // An account that is in both lists counts as used.
    for (name, location, is_used) in used.chain(with_table).unique_by(|(name, ..)| *name) {
        let table = layers.providers.get(name);
        let Some(provider) = layers.provider(name) else {
            // An unknown account without a table is reported with its record.
            reader.add_all(table.map(|table| unknown_provider_error(name, table)));
            continue;
        };

        let empty = ConfigTable::empty(location);
        let table = table.unwrap_or(&empty);
        let mut account = AccountReader {
            name,
            provider,
            table,
            is_used,
            sources: BTreeMap::new(),
            overriding: None,
            reader,
        };
        let settings = (format_of(provider.id).read)(&mut account);

        if let Some(source) = account.describe_sources(settings.as_ref()) {
            found.credential_sources.insert(name.to_owned(), source);
        }
        if let Some(settings) = settings {
            found.accounts.insert(name.to_owned(), settings);
        }
        if let Some(origin) = account.overriding {
            found.credential_overrides.insert(name.to_owned(), origin);
        }
    }
    found
}

/// An account while it is read.
struct AccountReader<'r, 'c> {
    name: &'r str,
    provider: &'static ProviderInfo,
    /// Its table in the file. Without one, an empty table at the first record that uses the
    /// account.
    table: &'r ConfigTable,
    /// Whether the command needs the account. Otherwise, only its table is checked.
    is_used: bool,
    /// The credentials that were read: the name of each in messages, and where it is set.
    sources: BTreeMap<String, String>,
    /// The variable or argument that sets one of them.
    overriding: Option<String>,
    reader: &'r mut ConfigReader<'c>,
}

/// The error for the table of an account whose provider is unknown.
fn unknown_provider_error(name: &str, table: &ConfigTable) -> Diagnostic {
    let providers = registry::all().into_iter().map(|info| info.id);
    let Some(value) = table.get("type") else {
        let instruction = "set `type` to one of the providers that `dynflare providers` lists";
        let hint = suggest::nearest(name, providers).map(|suggestion| {
            format!("did you mean `[providers.{suggestion}]`? if not, {instruction}")
        });
        return table
            .error(format!("the account `{name}` has no `type`"), instruction)
            .with_optional_hint(hint);
    };
    match value.text() {
        Ok(text) => value
            .error(format!("`type`: unknown provider `{text}`"))
            .with_hint("run `dynflare providers` to list all providers")
            .with_suggestion(text, providers),
        Err(error) => error,
    }
}

impl<'c> AccountReader<'_, 'c> {
    /// Whether the file has a table for the account.
    fn has_table(&self) -> bool {
        self.reader.layers.providers.contains_key(self.name)
    }

    /// Whether variables and arguments apply to the account, because it has its provider's name.
    fn is_built_in(&self) -> bool {
        self.name == self.provider.id
    }

    /// Reads a value that can be a reference, or adds the error.
    fn read_value(&mut self, reference: &SecretReference) -> Option<Secret> {
        let result = self.reader.resolve(reference);
        self.reader.report(result)
    }

    /// Notes where a credential is set. `noun` is its name in messages.
    fn note_source(&mut self, noun: &str, reference: &SecretReference) {
        self.sources.insert(noun.to_owned(), reference.source(self.reader.environment));
        if self.overriding.is_none() {
            self.overriding = reference.location.overriding_origin();
        }
    }

    /// Where the credentials are set.
    fn describe_sources(&self, settings: Option<&AccountSettings>) -> Option<CredentialSource> {
        if self.sources.is_empty() {
            return None;
        }

        let description =
            self.sources.iter().map(|(noun, source)| format!("{noun} from {source}")).join(" and ");
        let can_log_in = cfg!(feature = "setup")
            && self.overriding.is_none()
            && !self.provider.setup_fields().is_empty()
            && !self.is_file_fixed();
        let general_advice = match settings {
            Some(AccountSettings::Cloudflare(settings)) => settings.credential.replacement_hint(),
            _ => self.provider.credentials_hint(),
        };
        Some(CredentialSource { description, can_log_in, general_advice })
    }

    /// Whether no command can change the file: it belongs to another client, or a pod has mounted
    /// it from a `ConfigMap`. Elsewhere, root may be able to write a file that this process cannot.
    fn is_file_fixed(&self) -> bool {
        let layers = self.reader.layers;
        let is_read_only =
            || layers.file.as_ref().is_some_and(|path| check_writable(path).is_err());
        layers.is_converted || (container::is_pod() && is_read_only())
    }

    /// Reads a credential, and notes where it is set.
    fn read_credential(&mut self, reference: &SecretReference) -> Option<Secret> {
        self.note_source(&reference.noun, reference);
        self.read_value(reference)
    }

    /// A credential from an environment variable.
    fn variable(&self, key: &str) -> Option<&'c SecretReference> {
        self.credentials()?.environment.get(key)
    }

    /// The credentials from variables and arguments.
    fn credentials(&self) -> Option<&'c Credentials> {
        if !self.is_built_in() {
            return None;
        }
        self.reader.layers.credentials.get(self.name)
    }

    /// Adds an error about the whole account.
    fn refuse<T>(&mut self, message: impl Display, hint: impl Into<String>) -> Option<T> {
        self.reader.report(Err(self.table.error(message, hint)))
    }
}

/// Parses a credential in the table of an account, without reading it. `noun` is its name in later
/// messages.
fn parse_credential(
    value: &LocatedValue,
    noun: impl Into<Cow<'static, str>>,
) -> Result<SecretReference, Diagnostic> {
    Ok(SecretReference { noun: noun.into(), ..SecretReference::parse(value, "the value")? })
}
