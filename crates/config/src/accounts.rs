//! Provider accounts: the provider, its address and the credentials.
//!
//! An account is a table `[providers.NAME]`. Without a table, the name is the identifier of a built-in
//! provider, and the credentials are in environment variables. All tables are checked. Only the accounts that
//! a record uses are opened, so only their secrets are read.

use super::credential_source::CredentialSources;
use super::diagnostic::{ConfigNotice, Diagnostic};
use super::environment::Environment;
use super::key::{ConfigKey, key_names};
use super::layers::{ConfigTable, Credentials, Layers};
use super::secret::SecretReference;
use super::value::{ConfigValue, LocatedValue};
use super::{cloudflare, custom_api, exec, fields, rfc2136, update_url};
use dynflare_net::secret::Secret;
use dynflare_net::suggest;
use dynflare_provider::AccountSettings;
use dynflare_provider::registry::{self, ProviderInfo};
use std::borrow::Cow;

pub(super) const PROXY: ConfigKey =
    ConfigKey::plain("proxy", "proxy for this account, or `none` (default: the setting `proxy`)");
pub(super) const REFRESH_AFTER: ConfigKey =
    ConfigKey::plain("refresh_after", "time after which unchanged records are written again, 1h to 365d");
pub(super) const TYPE: ConfigKey =
    ConfigKey::plain("type", "ID of the provider; required if the table has another name");

/// The keys that accounts at most providers have.
pub const ACCOUNT_KEYS: &[ConfigKey] = &[fields::KEYS[0], PROXY, REFRESH_AFTER, TYPE];

/// The keys of an account, and the function that reads them.
pub(super) struct AccountFormat {
    pub(super) keys: &'static [ConfigKey],
    /// The keys that are read for all accounts alike.
    pub(super) common_keys: &'static [ConfigKey],
    /// The credentials that only exist as variables.
    pub(super) variable_keys: &'static [ConfigKey],
    /// The tables that contain all secrets, if the other keys cannot refer to any.
    #[cfg_attr(not(feature = "setup"), expect(dead_code, reason = "only the setup moves secrets"))]
    pub(super) secret_tables: Option<&'static [&'static str]>,
    pub(super) read: fn(&mut AccountReader<'_>) -> Option<AccountSettings>,
}

/// The format of accounts that consist of the fields in their provider's definition.
pub(super) const FIELDS: AccountFormat = AccountFormat {
    keys: fields::KEYS,
    common_keys: &[PROXY, REFRESH_AFTER, TYPE],
    variable_keys: &[],
    secret_tables: None,
    read: fields::read,
};

/// The providers whose accounts have a format of their own.
const FORMATS: &[(&ProviderInfo, AccountFormat)] =
    &[cloudflare::FORMAT, exec::FORMAT, update_url::FORMAT, custom_api::FORMAT, rfc2136::FORMAT];

pub(super) fn format_of(provider: &str) -> &'static AccountFormat {
    FORMATS.iter().find(|(info, _)| info.id == provider).map_or(&FIELDS, |(_, format)| format)
}

/// Whether the usual accounts have this key.
pub(super) fn is_account_key(name: &str) -> bool {
    [cloudflare::KEYS, rfc2136::KEYS, ACCOUNT_KEYS].into_iter().flatten().any(|key| key.name == name)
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
    FORMATS.iter().flat_map(|(_, format)| format.keys).chain(ACCOUNT_KEYS)
}

/// The keys that have environment variables, each with its built-in account. Sorted by variable.
pub(super) fn variable_keys() -> Vec<(&'static str, &'static ConfigKey)> {
    let keys = FORMATS
        .iter()
        .flat_map(|(info, format)| format.keys.iter().chain(format.variable_keys).map(|key| (info.id, key)));
    let mut keys: Vec<_> = keys.filter(|(_, key)| !key.variables.is_empty()).collect();
    keys.sort_by_key(|(_, key)| key.variables);
    keys
}

/// The variables of these keys, without the suffix `_FILE`.
pub(super) fn key_variables() -> impl Iterator<Item = &'static str> {
    variable_keys().into_iter().flat_map(|(_, key)| key.variables).copied()
}

/// The identifiers of the built-in providers, sorted.
pub(super) fn built_in() -> Vec<&'static str> {
    registry::all().into_iter().map(|info| info.id).collect()
}

/// The sources from which an account is read, and the results.
pub(super) struct AccountReader<'r> {
    /// The account's name.
    pub(super) name: &'r str,
    pub(super) provider: &'static ProviderInfo,
    /// Its table in the file. Without one, an empty table at the first record that uses the account.
    pub(super) table: &'r ConfigTable,
    /// Whether the command needs the account. Otherwise, only its table is checked.
    pub(super) is_used: bool,
    pub(super) layers: &'r Layers,
    /// The environment, for references to variables.
    pub(super) environment: &'r Environment,
    /// Where the credentials of the account are set, as far as they were read.
    pub(super) credential_sources: CredentialSources,
    pub(super) errors: &'r mut Vec<Diagnostic>,
    pub(super) notes: &'r mut Vec<ConfigNotice>,
}

/// The provider of an account. A table with the name of a built-in provider needs no `type`.
pub(super) fn provider_of(name: &str, layers: &Layers) -> Result<&'static str, Diagnostic> {
    let table = layers.providers.get(name);
    let type_value = table.and_then(|table| table.get("type"));
    if let Some(value) = type_value {
        let text = value.text()?;
        return registry::find(text).map(|info| info.id).ok_or_else(|| {
            let hint = suggest::nearest(text, built_in()).map_or_else(
                || "run `dynflare providers` to list all providers".to_owned(),
                |word| format!("did you mean `{word}`?"),
            );
            Diagnostic::error(format!("`type`: unknown provider `{text}`"), &value.location).with_hint(hint)
        });
    }
    match (registry::find(name), table) {
        (Some(info), _) => Ok(info.id),
        (None, Some(table)) => {
            let message = format!("the account `{name}` has no `type`");
            let instruction = "set `type` to one of the providers that `dynflare providers` lists";
            let hint = suggest::nearest(name, built_in()).map_or_else(
                || instruction.to_owned(),
                |suggestion| format!("did you mean `[providers.{suggestion}]`? if not, {instruction}"),
            );
            Err(Diagnostic::error(message, &table.location).with_hint(hint))
        }
        (None, None) => Err(Diagnostic::without_location(format!("unknown account `{name}`"))),
    }
}

impl Layers {
    /// The provider of an account, if it is known.
    pub(super) fn provider(&self, account: &str) -> Option<&'static ProviderInfo> {
        registry::find(provider_of(account, self).ok()?)
    }
}

impl<'r> AccountReader<'r> {
    /// Checks the table. If the account is used, also reads its secrets and opens it.
    pub(super) fn read(&mut self) -> Option<AccountSettings> {
        (format_of(self.provider.id).read)(self)
    }

    /// Whether the file has a table for the account.
    pub(super) fn has_table(&self) -> bool {
        self.layers.providers.contains_key(self.name)
    }

    /// Whether variables and arguments apply to the account, because it has its provider's name.
    pub(super) fn is_built_in(&self) -> bool {
        self.name == self.provider.id
    }

    /// Returns a value, or adds the error.
    pub(super) fn report<T>(&mut self, result: Result<T, Diagnostic>) -> Option<T> {
        result.map_err(|error| self.errors.push(error)).ok()
    }

    /// Reads a value that can be a reference.
    pub(super) fn read_value(&mut self, reference: &SecretReference) -> Option<Secret> {
        let result = reference.read(self.environment, self.notes);
        self.report(result)
    }

    /// Reads a credential, and notes where it is set.
    pub(super) fn read_credential(&mut self, reference: &SecretReference) -> Result<Secret, Diagnostic> {
        self.note_credential(&reference.noun, reference.source(self.environment));
        reference.read(self.environment, self.notes)
    }

    /// Notes where a credential is set.
    pub(super) fn note_credential(&mut self, noun: &str, source: String) {
        self.credential_sources.insert(noun.to_owned(), source);
    }

    /// A credential from an environment variable.
    pub(super) fn variable(&self, key: &str) -> Option<&'r SecretReference> {
        self.credentials()?.environment.get(key)
    }

    /// A credential from an argument.
    pub(super) fn argument(&self, key: &str) -> Option<&'r SecretReference> {
        self.credentials()?.arguments.get(key)
    }

    fn credentials(&self) -> Option<&'r Credentials> {
        self.layers.credentials.get(self.name).filter(|_| self.is_built_in())
    }
}

/// Parses a credential in the table of an account, without reading it. `noun` is its name in later messages.
pub(super) fn parse_credential(
    value: &LocatedValue,
    noun: impl Into<Cow<'static, str>>,
) -> Result<SecretReference, Diagnostic> {
    Ok(SecretReference { noun: noun.into(), ..parse_secret_reference(value, "the value")? })
}

/// Interprets the value of a key as a secret.
pub(super) fn parse_secret_reference(
    value: &LocatedValue,
    noun: impl Into<Cow<'static, str>>,
) -> Result<SecretReference, Diagnostic> {
    let noun = noun.into();
    let text = match &value.value {
        ConfigValue::Secret(text) => text.expose(),
        ConfigValue::Text(text) | ConfigValue::Untyped(text) => text,
        _ => return Err(Diagnostic::error(format!("{noun} must be a string"), &value.location)),
    };
    Ok(SecretReference::new(text, value.location.clone(), noun))
}
