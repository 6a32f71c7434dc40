//! The values from the file, the environment and the arguments, before they are interpreted.
//!
//! Each layer adds its values here, in this order. Every value is checked, even if a higher layer
//! overrides it. Otherwise, an error in the file would only show up when the variable is removed.

use crate::secrets::secret::SecretReference;
use crate::values::diagnostic::Diagnostic;
use crate::values::origin::ConfigLocation;
use crate::values::table::ConfigTable;
use crate::values::value::LocatedValue;
use dynflare_messages::step::ReplacedClient;
use dynflare_provider::registry::{self, ProviderInfo};
use std::collections::BTreeMap;
use std::path::PathBuf;

/// Values by key, lowest layer first.
#[derive(Debug, Default)]
pub(crate) struct Layers {
    pub(crate) values: Vec<(&'static str, LocatedValue)>,
    /// The errors and notes from creating the layers.
    pub(crate) diagnostics: Vec<Diagnostic>,
    /// The path of the configuration file.
    pub(crate) file: Option<PathBuf>,
    /// Whether the file belongs to another client, so that no command can change it.
    pub(crate) is_converted: bool,
    /// The client whose variables take the place of the file. Only its credentials are used,
    /// because an `env_file` that several containers share can have others.
    pub(crate) replaced_client: Option<ReplacedClient>,
    /// Whether the file has a syntax error, so that its values may be incomplete.
    pub(crate) has_syntax_error: bool,
    /// Whether the file has an unknown key or table that may contain the credentials of an account.
    pub(crate) has_misplaced_credentials: bool,
    /// The credentials of built-in accounts from variables and arguments, by account.
    pub(crate) credentials: BTreeMap<&'static str, Credentials>,
    /// The tables `[providers.NAME]`.
    pub(crate) providers: BTreeMap<String, ConfigTable>,
    /// The tables `[notify.NAME]`.
    pub(crate) notify: BTreeMap<String, ConfigTable>,
    /// The URLs of more notification targets, from a variable.
    pub(crate) notification_urls: Option<SecretReference>,
    /// The tables `[sources.NAME]`.
    pub(crate) sources: BTreeMap<String, ConfigTable>,
    /// The tables `[uplink.NAME]`.
    pub(crate) uplinks: BTreeMap<String, ConfigTable>,
    /// The table `[discovery]`.
    pub(crate) discovery: Option<ConfigTable>,
    /// The table `[serve]` with its subtables.
    pub(crate) serve: Option<ConfigTable>,
}

/// The credentials of one account outside the file, by name.
#[derive(Debug, Default)]
pub(crate) struct Credentials {
    /// From variables.
    pub(crate) environment: BTreeMap<&'static str, SecretReference>,
    /// From arguments.
    pub(crate) arguments: BTreeMap<&'static str, SecretReference>,
}

impl Credentials {
    /// All credentials with their names, lowest layer first.
    pub(crate) fn all(&self) -> impl Iterator<Item = (&&'static str, &SecretReference)> {
        self.environment.iter().chain(&self.arguments)
    }
}

impl Layers {
    /// Every value of a key, lowest layer first.
    pub(crate) fn values(&self, key: &str) -> impl Iterator<Item = &LocatedValue> {
        self.values.iter().filter(move |(name, _)| *name == key).map(|(_, value)| value)
    }

    /// The location of the topmost value of a key.
    pub(crate) fn location(&self, key: &str) -> Option<&ConfigLocation> {
        self.values(key).last().map(|value| &value.location)
    }

    /// The provider of an account, if it is known. A table with the name of a built-in provider
    /// needs no `type`.
    pub(crate) fn provider(&self, account: &str) -> Option<&'static ProviderInfo> {
        match self.providers.get(account).and_then(|table| table.get("type")) {
            Some(value) => registry::find(value.text().ok()?),
            None => registry::find(account),
        }
    }

    /// The names that an account can have: those of the built-in providers, and those of the
    /// tables.
    pub(crate) fn account_names(&self) -> impl Iterator<Item = &str> {
        registry::all()
            .into_iter()
            .map(|info| info.id)
            .chain(self.providers.keys().map(String::as_str))
    }
}
